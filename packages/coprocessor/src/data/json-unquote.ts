/** Resolves the escape sequences in the contents of a JSON string. */
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { QueryError } from '@tessera/datum/eval-error';

const ESCAPES: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };
const ESCAPE = /\\(u[0-9a-fA-F]{4}|.?)/gsu;

/** Returns undefined if the sequence is incomplete or encodes a surrogate. */
function resolved(sequence: string): string | undefined {
  if (!sequence.startsWith('u')) return sequence === '' ? undefined : (ESCAPES[sequence] ?? sequence);
  const code = Number.parseInt(sequence.slice(1), 16);
  return Number.isNaN(code) || (code >= 0xd800 && code < 0xe000) ? undefined : String.fromCharCode(code);
}

/** Unescapes a key of a path. Returns undefined if an escape sequence is invalid. */
export function unescapeJson(text: string): string | undefined {
  let isValid = true;
  const unescaped = text.replace(ESCAPE, (_, sequence: string) => {
    const character = resolved(sequence);
    isValid &&= character !== undefined;
    return character ?? '';
  });
  return isValid ? unescaped : undefined;
}

/** Unescapes a string of any length to UTF-8. Throws {@link QueryError} if an escape sequence is invalid. */
export function* unescapedText(text: string, out: ByteSink, budget: Budget): Work<ByteSink> {
  let last = 0;
  for (const { 0: all, 1: sequence = '', index } of text.matchAll(ESCAPE)) {
    const character = resolved(sequence);
    if (character === undefined)
      throw new QueryError(text.endsWith('\\') ? 'Incomplete escaped sequence' : 'Invalid unicode');
    out.text(text.slice(last, index)).text(character);
    last = index + all.length;
    if (budget.spend(2 * ITEM_UNITS)) yield;
  }
  return out.text(text.slice(last));
}

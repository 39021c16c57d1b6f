/** Resolves the escape sequences in the contents of a JSON string. */
import type { Budget, Work } from '@tessera/datum/budget';
import { QueryError } from '@tessera/datum/eval-error';
import { characterAt, widthOf } from '@tessera/datum/utf8';
import { replaceMatches } from '@tessera/datum/value-writer';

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
export function unescapedText(text: string, budget: Budget): Work<Uint8Array> {
  return replaceMatches(text, ESCAPE, budget, ([, sequence = '']) => {
    const character = resolved(sequence);
    if (character !== undefined) return character;
    throw new QueryError(text.endsWith('\\') ? 'Incomplete escaped sequence' : 'Invalid unicode');
  });
}

export const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const BYTE_ORDER_MARK = 0xfeff;

/** Returns whether `bytes[start, end)` is valid UTF-8 that JSON text contains without any escape sequence. */
export function isPlainText(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; ) {
    const character = characterAt(bytes, at, end);
    if (character < 0x20 || character === QUOTE || character === BACKSLASH) return false;
    if (character === 0x7f || character === 0x2028 || character === 0x2029 || character === BYTE_ORDER_MARK)
      return false;
    at += widthOf(character);
  }
  return true;
}

/** Builds string values whose size depends on the request, within the limit on values and the memory budget. */
import { concatBytes, utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import { checkLimit } from './limits.ts';
import { characterStart } from './utf8.ts';

/** Strings are collected up to this length before they are encoded, because each encoding call is expensive. */
const PENDING_LENGTH_MAX = 4096;
/** The number of bytes that a slow per-character conversion processes between checks of the budget. */
const CHUNK_BYTES = 4096;

export class ValueWriter {
  readonly #budget: Budget;
  readonly #sink = new ByteSink(64);
  #pending = '';

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  bytes(source: Uint8Array, start = 0, end: number = source.length): void {
    if (this.#pending !== '') this.#flush();
    checkLimit('valueBytes', this.#sink.length + end - start);
    // The sink doubles its capacity as it grows.
    this.#budget.allocate(2 * (end - start));
    this.#budget.spend(end - start);
    this.#sink.raw(source, start, end);
  }

  /** Appends a string as UTF-8. */
  text(text: string): void {
    this.#pending += text;
    if (this.#pending.length >= PENDING_LENGTH_MAX) this.#flush();
  }

  take(): Uint8Array {
    if (this.#sink.length === 0) return utf8(this.#pending);
    this.#flush();
    return this.#sink.take();
  }

  #flush(): void {
    const pending = this.#pending;
    this.#pending = '';
    this.bytes(utf8(pending));
  }
}

/** Concatenates a list of any length. Spreading a long list into `concatBytes` would overflow the stack. */
export function joinBytes(parts: readonly Uint8Array[], budget: Budget): Uint8Array {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  budget.allocateValue(length);
  const joined = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

/**
 * Converts a string chunk by chunk. `convert` must process each character independently. `chunkEnd` returns a
 * character boundary near the given offset; the default is for UTF-8.
 */
export function* mapChunks(
  bytes: Uint8Array,
  budget: Budget,
  convert: (chunk: Uint8Array) => Uint8Array,
  chunkEnd: (start: number, near: number) => number = (_, near) => characterStart(bytes, near),
): Work<Uint8Array> {
  if (bytes.length <= CHUNK_BYTES) {
    budget.spend(ITEM_UNITS * bytes.length);
    return convert(bytes);
  }
  const out = new ValueWriter(budget);
  for (let start = 0; start < bytes.length; ) {
    const end = start + CHUNK_BYTES >= bytes.length ? bytes.length : chunkEnd(start, start + CHUNK_BYTES);
    out.bytes(convert(bytes.subarray(start, end)));
    if (budget.spend(ITEM_UNITS * (end - start))) yield;
    start = end;
  }
  return out.take();
}

/** Escapes each byte that `escapes` has an entry for, and encloses the result in `quote`. */
export function* quoteBytes(
  bytes: Uint8Array,
  quote: string,
  escapes: ReadonlyMap<number, string>,
  budget: Budget,
): Work<Uint8Array> {
  const escaped = yield* mapChunks(bytes, budget, (chunk) =>
    Buffer.from(Array.from(chunk, (byte) => escapes.get(byte) ?? String.fromCharCode(byte)).join(''), 'latin1'),
  );
  return concatBytes(utf8(quote), escaped, utf8(quote));
}

/** A resumable `text.replace(pattern, replace)` that returns UTF-8. `pattern` must have the global flag. */
export function* replaceMatches(
  text: string,
  pattern: RegExp,
  budget: Budget,
  replace: (match: RegExpExecArray) => string,
): Work<Uint8Array> {
  const out = new ValueWriter(budget);
  let last = 0;
  for (const match of text.matchAll(pattern)) {
    out.text(text.slice(last, match.index) + replace(match));
    last = match.index + match[0].length;
    if (budget.spend(2 * ITEM_UNITS)) yield;
  }
  out.text(text.slice(last));
  return out.take();
}

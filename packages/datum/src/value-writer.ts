/** Builds string values whose size depends on the request, within the limit on values and the memory budget. */
import { type Budget, ITEM_UNITS, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import { checkLimit } from './limits.ts';
import type { Span } from './span.ts';
import { characterStart } from './utf8.ts';

/** The number of bytes that a slow per-character conversion processes between checks of the budget. */
const CHUNK_BYTES = 4096;

/** Returns a sink that charges its growth as scratch memory. */
export function valueSink(budget: Budget, capacity?: number): ByteSink {
  return new ByteSink(capacity, (neededBytes) => {
    checkLimit('valueBytes', neededBytes);
    // The sink doubles its capacity, and its previous buffer was already charged.
    budget.allocate(neededBytes);
  });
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
 * Converts a string chunk by chunk, and returns `out`. `convert` must process each character independently. `chunkEnd`
 * returns a character boundary near the given offset; the default is for UTF-8.
 */
export function* mapChunks(
  bytes: Uint8Array,
  out: ByteSink,
  budget: Budget,
  convert: (chunk: Uint8Array) => Uint8Array | string,
  chunkEnd: (start: number, near: number) => number = (_, near) => characterStart(bytes, near),
): Work<ByteSink> {
  for (let start = 0; start < bytes.length;) {
    const end = start + CHUNK_BYTES >= bytes.length ? bytes.length : chunkEnd(start, start + CHUNK_BYTES);
    const converted = convert(bytes.subarray(start, end));
    if (typeof converted === 'string') out.text(converted);
    else out.raw(converted);
    if (budget.spend(ITEM_UNITS * (end - start))) yield;
    start = end;
  }
  return out;
}

/** Encloses a string in `quote`, and writes a backslash and `escapes[byte]` for each byte that has such an entry. */
export function quoteBytes({ bytes, start, end }: Span, quote: number, escapes: Uint8Array, out: ByteSink): ByteSink {
  out.u8(quote);
  for (let at = start; at < end; at++) {
    const escaped = escapes[bytes[at] as number] as number;
    if (escaped !== 0) out.u8(0x5c);
    out.u8(escaped !== 0 ? escaped : (bytes[at] as number));
  }
  out.u8(quote);
  return out;
}

/** Builds the table for {@link quoteBytes}. Each of `characters` is escaped with the letter at its index. */
export function escapesOf(characters: string, letters: string): Uint8Array {
  const escapes = new Uint8Array(256);
  for (let i = 0; i < characters.length; i++) escapes[characters.charCodeAt(i)] = letters.charCodeAt(i);
  return escapes;
}

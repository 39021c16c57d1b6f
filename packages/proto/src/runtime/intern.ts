/**
 * Interns short decoded strings. Values such as the column family, request source and resource group repeat across
 * requests, and creating a string costs more than decoding all the varints of a request. A fixed-size, direct-mapped
 * cache holds the last string and its bytes for each hash. Every byte is compared on a hit.
 *
 * HOT: no allocation on a cache hit.
 */
const utf8Slice = (
  Buffer.prototype as unknown as { utf8Slice: (this: Uint8Array, start: number, end: number) => string }
).utf8Slice;

/** Longer strings (addresses, error messages, SQL) seldom repeat and cost more to compare. */
const BYTES_MAX = 32;
const SLOTS = 256;
const texts: string[] = new Array<string>(SLOTS).fill('');
const lengths = new Uint8Array(SLOTS);
const kept = new Uint8Array(SLOTS * BYTES_MAX);

/** Bytes `[start, start + length)` as UTF-8; malformed sequences become U+FFFD. */
export function internedText(buffer: Uint8Array, start: number, length: number): string {
  if (length > BYTES_MAX) return utf8Slice.call(buffer, start, start + length);
  if (length === 0) return '';
  const first = buffer[start] as number;
  const last = buffer[start + length - 1] as number;
  const slot = (length * 37 + first * 11 + last * 5) & (SLOTS - 1);
  const base = slot * BYTES_MAX;
  let known = lengths[slot] === length;
  for (let i = 0; known && i < length; i++) known = kept[base + i] === buffer[start + i];
  if (known) return texts[slot] as string;
  const text = utf8Slice.call(buffer, start, start + length);
  for (let i = 0; i < length; i++) kept[base + i] = buffer[start + i] as number;
  lengths[slot] = length;
  texts[slot] = text;
  return text;
}

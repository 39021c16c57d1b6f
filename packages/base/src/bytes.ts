/**
 * Comparison, search and string forms of keys and values.
 *
 * Keys are ordered as unsigned bytes, and a prefix sorts first. `latin1` strings have the same order under `<`.
 * In-memory indexes hold these strings, because comparing two of them takes 5 ns and a loop over the bytes takes 14 to
 * 22 ns.
 */

export const EMPTY_BYTES: Uint8Array = new Uint8Array(0);

const slice: (this: Uint8Array, start: number, end: number) => string = (
  Buffer.prototype as unknown as { latin1Slice: (start: number, end: number) => string }
).latin1Slice;
const write: (this: Uint8Array, text: string, offset: number, length: number) => number = (
  Buffer.prototype as unknown as { latin1Write: (text: string, offset: number, length: number) => number }
).latin1Write;

/** V8 stores new arrays of up to this size on its heap, and moves them off the heap before passing them to native code. */
const ON_HEAP_BYTES_MAX = 64;
/** Such a move takes 300 ns, whereas copying into this buffer takes 16 ns. */
const short = new Uint8Array(new ArrayBuffer(ON_HEAP_BYTES_MAX));

/**
 * Moves a short array off V8's heap. Call it before a function of Node.js that returns a number or a boolean, such as
 * `Buffer.compare`, `isUtf8` or `crc32`. A move within such a call can start a garbage collection, which aborts the process
 * if it discards the caller's optimized code ("Lazy deopt after a fast API call").
 */
export function offHeap(bytes: Uint8Array): Uint8Array {
  if (bytes.length <= ON_HEAP_BYTES_MAX) void bytes.buffer;
  return bytes;
}

/** Bytes `[start, end)` as a string with one char per byte; same order under `<` as {@link compareBytes}. */
export function latin1(bytes: Uint8Array, start = 0, end = bytes.length): string {
  if (bytes.length > short.length || end > bytes.length) return slice.call(bytes, start, end);
  short.set(bytes);
  return slice.call(short, start, end);
}

/** The inverse of {@link latin1}; the result is owned by the caller. */
export function fromLatin1(text: string): Uint8Array {
  const out = new Uint8Array(text.length);
  if (text.length > short.length) write.call(out, text, 0, text.length);
  else for (let i = 0; i < text.length; i++) out[i] = text.charCodeAt(i);
  return out;
}

/** Writes `text` (one byte per char) at `offset`; returns the number of bytes written. */
export function writeLatin1(target: Uint8Array, text: string, offset: number): number {
  return write.call(offHeap(target), text, offset, text.length);
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Reads a little-endian signed 32-bit integer from a buffer that has no view. */
export function i32leAt(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
  return low | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24);
}

/** Caches the DataView of the most recent buffer, because consecutive calls usually pass the same one. */
export class LastView {
  #bytes: Uint8Array | undefined;
  #view: DataView = new DataView(new ArrayBuffer(0));

  of(bytes: Uint8Array): DataView {
    if (bytes !== this.#bytes) this.#view = viewOf(bytes);
    this.#bytes = bytes;
    return this.#view;
  }
}

/** From this length on, a native call is cheaper than a loop or V8's copy routine for shared memory. */
export const LONG_COPY_BYTES = 256;

const { copy } = Buffer.prototype as {
  copy(this: Uint8Array, to: Uint8Array, at: number, from: number, end: number): number;
};

/**
 * Equivalent to `target.set(source, at)`, but fast if either array is in shared memory, as memtables are. There, `set`
 * copies word by word, or byte by byte if the alignments differ, and 16 KiB take twelve times as long.
 */
export function copyInto(target: Uint8Array, at: number, source: Uint8Array): void {
  if (source.length < LONG_COPY_BYTES) target.set(source, at);
  else copyPart(target, at, source, 0, source.length);
}

/** Copies `source[start, end)` to `target` at offset `at` with a native copy, without creating a view. */
export function copyPart(target: Uint8Array, at: number, source: Uint8Array, start: number, end: number): void {
  if (at + end - start > target.length || end > source.length) throw new RangeError('copy range is out of bounds');
  if (source.length <= ON_HEAP_BYTES_MAX || target.length <= ON_HEAP_BYTES_MAX) {
    for (let i = start; i < end; i++) target[at++] = source[i] as number;
    return;
  }
  // `Buffer.copy` delegates to `set` when it copies a whole source, so the last byte is copied separately.
  const last = start === 0 && end === source.length && end > 0 ? end - 1 : end;
  copy.call(source, target, at, start, last);
  if (last < end) target[at + last] = source[last] as number;
}

/** Negative, zero or positive as `a` sorts before, equal to or after `b`. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  const looped = Math.min(length, ON_HEAP_BYTES_MAX);
  for (let i = 0; i < looped; i++) {
    const diff = (a[i] as number) - (b[i] as number);
    if (diff !== 0) return diff;
  }
  return length > looped ? Buffer.compare(a, b) : a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

export function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  if (prefix.length > bytes.length) return false;
  for (let i = 0; i < prefix.length; i++) if (bytes[i] !== prefix[i]) return false;
  return true;
}

export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const out = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) {
    out.set(part, offset);
    offset += part.length;
  }
  return out;
}

/** An owned copy of borrowed bytes. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

const encoder = new TextEncoder();
// Keep a byte order mark, because it is part of the data.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Decodes UTF-8; malformed sequences become U+FFFD. */
export function fromUtf8(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Upper-case hex of bytes or of a {@link latin1} string, as TiKV and PD print keys. */
export function toHex(key: Uint8Array | string): string {
  const bytes = typeof key === 'string' ? fromLatin1(key) : key;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('hex').toUpperCase();
}

/** Parses hex of either case; undefined when `text` is not hex or has an odd length. */
export function fromHex(text: string): Uint8Array | undefined {
  if (text.length % 2 !== 0 || !/^[0-9a-fA-F]*$/.test(text)) return undefined;
  return new Uint8Array(Buffer.from(text, 'hex'));
}

/** The smallest key after `key[0, length)`. */
export function successor(key: Uint8Array, length = key.length): Uint8Array {
  const next = new Uint8Array(length + 1);
  next.set(length === key.length ? key : key.subarray(0, length));
  return next;
}

/**
 * The smallest key after every key that starts with `prefix`: the exclusive end of a prefix scan.
 * Empty when there is none (`prefix` is empty or all 0xff).
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length--;
  // Not `slice`: on a Buffer that is a view.
  const out = copyBytes(prefix.subarray(0, length));
  if (length > 0) out[length - 1] = (out[length - 1] as number) + 1;
  return out;
}

/**
 * From this length on, creating views for `copyPart` pays off. A caller that already has arrays uses it much earlier.
 */
const VIEWS_BYTES = 768;

/** Copies exactly `length` bytes, eight at a time, with an overlapping final word. The ranges must not overlap. */
export function copyRange(target: DataView, to: number, source: DataView, from: number, length: number): void {
  if (length >= VIEWS_BYTES) {
    const bytes = new Uint8Array(source.buffer, source.byteOffset + from, length);
    copyPart(new Uint8Array(target.buffer, target.byteOffset + to, length), 0, bytes, 0, length);
  } else if (length >= 8) {
    const last = length - 8;
    let i = 0;
    // Unrolled, because the loop overhead exceeds the cost of one copy.
    for (; i < last - 24; i += 32) {
      target.setBigInt64(to + i, source.getBigInt64(from + i, true), true);
      target.setBigInt64(to + i + 8, source.getBigInt64(from + i + 8, true), true);
      target.setBigInt64(to + i + 16, source.getBigInt64(from + i + 16, true), true);
      target.setBigInt64(to + i + 24, source.getBigInt64(from + i + 24, true), true);
    }
    for (; i < last; i += 8) target.setBigInt64(to + i, source.getBigInt64(from + i, true), true);
    target.setBigInt64(to + last, source.getBigInt64(from + last, true), true);
  } else {
    for (let i = 0; i < length; i++) target.setUint8(to + i, source.getUint8(from + i));
  }
}

/** Big-endian 32 bits as an unsigned number. The caller has checked the length. */
export function u32beAt(bytes: Uint8Array, at: number): number {
  return (
    (((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number)) >>>
    0
  );
}

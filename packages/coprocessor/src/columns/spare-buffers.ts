/**
 * Reuses the large arrays of hash aggregations and the chunks of responses. V8 marks its whole heap after every few dozen megabytes of new buffers,
 * which would cost a query with many groups or rows a third of its time.
 */
import { assert } from '@tessera/base';

const BYTES_MIN = 16 * 1024;
const BYTES_MAX = 4 * 2 ** 20;
const SPARE_BYTES_MAX = 16 * 2 ** 20;

/** Oldest first. Callers round their sizes, so there are few sizes. */
const spare: ArrayBuffer[] = [];
let spareBytes = 0;

/** Returns a buffer of zeros. */
export function takeBuffer(bytes: number): ArrayBuffer {
  const at = bytes < BYTES_MIN ? -1 : spare.findLastIndex(({ byteLength }) => byteLength === bytes);
  if (at < 0) return new ArrayBuffer(bytes);
  spareBytes -= bytes;
  return new Uint8Array(spare.splice(at, 1)[0] as ArrayBuffer).fill(0).buffer;
}

/** Returns a copy, which the caller may give up. */
export function copyToSpare(bytes: Uint8Array): Uint8Array {
  if (bytes.length < BYTES_MIN || bytes.length > BYTES_MAX) return bytes.slice();
  // A quarter of the buffer is unused at most.
  const step = 1 << (29 - Math.clz32(bytes.length));
  const copy = new Uint8Array(takeBuffer(Math.ceil(bytes.length / step) * step), 0, bytes.length);
  copy.set(bytes);
  return copy;
}

/** Gives up the whole buffer of an array. */
export function leaveBuffer(array: Uint8Array | Int32Array | Float64Array): void {
  if (array.byteLength < BYTES_MIN || array.buffer.byteLength > BYTES_MAX) return;
  assert(!spare.includes(array.buffer as ArrayBuffer), 'a buffer is given up once, or it would get two owners');
  spare.push(array.buffer as ArrayBuffer);
  spareBytes += array.buffer.byteLength;
  while (spareBytes > SPARE_BYTES_MAX) spareBytes -= (spare.shift() as ArrayBuffer).byteLength;
}

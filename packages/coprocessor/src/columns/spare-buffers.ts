/**
 * Reuses the large arrays of hash aggregations. V8 marks its whole heap after every few dozen megabytes of new buffers,
 * which would cost a query with many groups a third of its time.
 */
const BYTES_MIN = 64 * 1024;
const BYTES_MAX = 4 * 2 ** 20;
const SPARE_BYTES_MAX = 16 * 2 ** 20;

/** Oldest first. Callers double their arrays, so there are few sizes. */
const spare: ArrayBuffer[] = [];
let spareBytes = 0;

/** Returns a buffer of zeros. */
export function takeBuffer(bytes: number): ArrayBuffer {
  const at = bytes < BYTES_MIN ? -1 : spare.findLastIndex(({ byteLength }) => byteLength === bytes);
  if (at < 0) return new ArrayBuffer(bytes);
  spareBytes -= bytes;
  return new Uint8Array(spare.splice(at, 1)[0] as ArrayBuffer).fill(0).buffer;
}

/** Gives up the whole buffer of an array. */
export function leaveBuffer(array: Int32Array | Float64Array): void {
  if (array.byteLength < BYTES_MIN || array.buffer.byteLength > BYTES_MAX) return;
  spare.push(array.buffer as ArrayBuffer);
  spareBytes += array.buffer.byteLength;
  while (spareBytes > SPARE_BYTES_MAX) spareBytes -= (spare.shift() as ArrayBuffer).byteLength;
}

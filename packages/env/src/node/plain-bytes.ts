/**
 * Converts a Buffer to a plain Uint8Array. A Buffer's `slice` is a view, whereas a Uint8Array's is a copy. The ports
 * never return Buffers, because code that is correct with the in-memory ports would then be wrong on Node.
 */
export function plainBytes(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}

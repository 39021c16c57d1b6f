/** Encodings of scalar values in the key-value store, as in TiKV PD. */
import { latin1 } from '@tessera/base';

/** Encodes a counter as eight big-endian bytes. */
export function u64Bytes(value: bigint): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(value);
  return bytes;
}

/** Returns undefined unless there are exactly eight bytes. */
export function readU64(bytes: Uint8Array | undefined): bigint | undefined {
  if (bytes === undefined || bytes.length !== 8) return undefined;
  return Buffer.from(bytes.buffer, bytes.byteOffset, 8).readBigUInt64BE();
}

/**
 * Decodes a timestamp or safe point, which PD stores as a hexadecimal string. Returns 0n if it is absent or malformed.
 */
export function readHex(bytes: Uint8Array | undefined): bigint {
  if (bytes === undefined) return 0n;
  const digits = latin1(bytes);
  return /^[0-9a-fA-F]{1,16}$/.test(digits) ? BigInt(`0x${digits}`) : 0n;
}

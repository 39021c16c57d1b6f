/**
 * Table keys in TiDB's format: `t` and the table ID, followed by either `_r` and a row handle, or `_i`, an index ID and
 * the index entry.
 */
import { concatBytes, prefixEnd, utf8 } from '@tessera/base';
import type { StoreRange } from '@tessera/client-core';
import { tablePrefix } from '@tessera/codec';

const SCRATCH = new DataView(new ArrayBuffer(8));
const SCRATCH_BYTES = new Uint8Array(SCRATCH.buffer);

/** Encodes an integer as eight bytes that sort in numeric order. */
export function orderedInt(value: bigint): Uint8Array {
  SCRATCH.setBigInt64(0, value);
  const bytes = new Uint8Array(8);
  for (let i = 0; i < 8; i++) bytes[i] = SCRATCH_BYTES[i] as number;
  bytes[0] = (bytes[0] as number) ^ 0x80;
  return bytes;
}

/** Decodes the result of {@link orderedInt} at `offset`. */
export function readOrderedInt(bytes: Uint8Array, offset: number): bigint {
  for (let i = 0; i < 8; i++) SCRATCH_BYTES[i] = bytes[offset + i] as number;
  SCRATCH_BYTES[0] = (SCRATCH_BYTES[0] as number) ^ 0x80;
  return SCRATCH.getBigInt64(0);
}

/** The key of metadata that is deleted together with the table, such as its sequence. TiDB has no such keys. */
export function metadataKey(tableId: number, name: string): Uint8Array {
  return concatBytes(tablePrefix(tableId), utf8(`_m${name}`));
}

/** The key of the marker of a table that has at most one writer. See `first-writer.ts`. */
export function writerKey(tableId: number): Uint8Array {
  return metadataKey(tableId, 'writer');
}

/** The marker of a table to which no client has written. */
export const NO_WRITER = 'none';

/** The prefix of the keys that list, by handle, the rows that a rewrite must visit again. */
export function revisitPrefix(tableId: number, rewriteId: number): Uint8Array {
  return metadataKey(tableId, `revisit/${rewriteId}/`);
}

export function rowPrefix(tableId: number): Uint8Array {
  return concatBytes(tablePrefix(tableId), utf8('_r'));
}

export function indexPrefix(tableId: number, indexId: number): Uint8Array {
  return concatBytes(tablePrefix(tableId), utf8('_i'), orderedInt(BigInt(indexId)));
}

/** Returns the range of all keys that start with `prefix`. */
export function rangeOfPrefix(prefix: Uint8Array): StoreRange {
  return { start: prefix, end: prefixEnd(prefix) };
}

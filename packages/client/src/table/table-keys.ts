/**
 * Table keys in TiDB's format: `t` and the table ID, followed by either `_r` and a row handle, or `_i`, an index ID and
 * the index entry.
 */
import { concatBytes, prefixEnd, utf8 } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import { ByteSink } from '@tessera/datum';
import type { StoreRange } from '../fan-out.ts';

const SIGN = 1n << 63n;

/** Encodes an integer as eight bytes that sort in numeric order. */
export function orderedInt(value: bigint): Uint8Array {
  const sink = new ByteSink();
  sink.u64be(value ^ SIGN);
  return sink.take();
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

/** How timestamps, key ranges and keyspaces appear in messages and listings. */

import type { KeyRange } from '@tessera/base';
import { equalBytes, isoTime, prefixEnd, toHex } from '@tessera/base';
import { KEYSPACE_PREFIX_BYTES, physicalMsOf } from '@tessera/codec';

export function timestampText(ts: bigint): string {
  return `${ts} (${isoTime(physicalMsOf(ts))})`;
}

/** Equal ranges give equal strings. */
export function rangesText(ranges: readonly KeyRange[]): string {
  return ranges.map(({ startKey, endKey }) => `[${toHex(startKey)}, ${toHex(endKey)})`).join(' ');
}

/** Describes the key ranges of a backup or log, for example "keyspace 2". */
export function coverageText(apiVersion: number, ranges: readonly KeyRange[]): string {
  const parts = ranges.map((range) => {
    const { startKey, endKey } = range;
    if (startKey.length === 0 && endKey.length === 0) return 'all keys';
    if (apiVersion === 2 && startKey.length > 0 && equalBytes(endKey, prefixEnd(startKey))) {
      if (startKey.length === 1) return 'all keyspaces';
      if (startKey.length === KEYSPACE_PREFIX_BYTES) return `keyspace ${Buffer.from(startKey).readUIntBE(1, 3)}`;
    }
    return `key range ${rangesText([range])}`;
  });
  return parts.length === 0 ? 'unrecorded key ranges' : [...new Set(parts)].join(', ');
}

export function describeRange({ startKey, endKey }: KeyRange): string {
  return `[${describeKey(startKey)}, ${endKey.length === 0 ? 'end' : describeKey(endKey)})`;
}

export function describeKey(key: Uint8Array): string {
  const isPlain = (byte: number): boolean => byte >= 0x20 && byte < 0x7f && byte !== 0x22 && byte !== 0x5c;
  const escaped = (byte: number): string => `\\x${byte.toString(16).padStart(2, '0')}`;
  return `"${Array.from(key, (byte) => (isPlain(byte) ? String.fromCharCode(byte) : escaped(byte))).join('')}"`;
}

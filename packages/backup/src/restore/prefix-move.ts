/**
 * Every key of a keyspace starts with the keyspace id, and the id differs between clusters. A backup of one keyspace is
 * restored into the keyspace of the restoring client, with the prefix rewritten. The same applies to the ID of a table.
 */

import type { KeyRange } from '@tessera/base';
import { compareBytes, concatBytes, prefixEnd, startsWith } from '@tessera/base';
import { encodeBytes, KEYSPACE_PREFIX_BYTES } from '@tessera/codec';
import type { BackupMeta } from '@tessera/proto/backup';

export class PrefixMove {
  /** The key prefix in the backup, and the key prefix in the target. */
  readonly from: Uint8Array;
  readonly to: Uint8Array;

  constructor(from: Uint8Array, to: Uint8Array) {
    this.from = from;
    this.to = to;
  }

  /** Returns undefined if the keys stay unchanged. That includes BR's backups of several keyspaces. */
  static of({ files, rawRanges }: Pick<BackupMeta, 'files' | 'rawRanges'>, to: Uint8Array): PrefixMove | undefined {
    const ranges: readonly KeyRange[] = files.length > 0 ? files : rawRanges;
    const [first] = ranges;
    if (first === undefined || to.length === 0) return undefined;
    const from = first.startKey.subarray(0, KEYSPACE_PREFIX_BYTES);
    if (from.length < KEYSPACE_PREFIX_BYTES || compareBytes(from, to) === 0) return undefined;
    const end = prefixEnd(from);
    const isOfOne = ranges.every(
      ({ startKey, endKey }) => startsWith(startKey, from) && endKey.length > 0 && compareBytes(endKey, end) <= 0,
    );
    return isOfOne ? new PrefixMove(from, to) : undefined;
  }

  /** Returns the same move for memcomparable keys, which have a marker after every eight bytes. */
  encoded(): PrefixMove {
    const encode = (prefix: Uint8Array): Uint8Array =>
      encodeBytes(prefix).subarray(0, prefix.length + (prefix.length >> 3));
    return new PrefixMove(encode(this.from), encode(this.to));
  }

  /** Clamps the range to the prefix and rewrites it. */
  range({ startKey, endKey }: KeyRange): KeyRange {
    const moved = (key: Uint8Array): Uint8Array | undefined =>
      startsWith(key, this.from) ? concatBytes(this.to, key.subarray(this.from.length)) : undefined;
    return { startKey: moved(startKey) ?? this.to, endKey: moved(endKey) ?? prefixEnd(this.to) };
  }
}

/** A key range of the source that is restored with one rewrite rule. */
export interface Slice extends KeyRange {
  readonly move: PrefixMove | undefined;
}

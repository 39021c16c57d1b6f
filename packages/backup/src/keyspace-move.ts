/**
 * Every key of a keyspace starts with the keyspace id, and the id differs between clusters. A backup of one keyspace is
 * restored into the keyspace of the restoring client, with the prefix rewritten.
 */
import { concatBytes, prefixEnd, startsWith } from '@tessera/base';
import type { BackupMeta } from '@tessera/proto/backup';
import type { UserRange } from './bulk-cluster.ts';
import { KEYSPACE_PREFIX_BYTES } from './describe.ts';

export class KeyspaceMove {
  /** The key prefix in the backup, and the key prefix in the target. */
  readonly from: Uint8Array;
  readonly to: Uint8Array;

  private constructor(from: Uint8Array, to: Uint8Array) {
    this.from = from;
    this.to = to;
  }

  /** Returns undefined if the keys stay unchanged. That includes BR's backups of several keyspaces. */
  static of({ files, rawRanges }: Pick<BackupMeta, 'files' | 'rawRanges'>, to: Uint8Array): KeyspaceMove | undefined {
    const ranges: readonly UserRange[] = files.length > 0 ? files : rawRanges;
    const [first] = ranges;
    if (first === undefined || to.length === 0) return undefined;
    const from = first.startKey.subarray(0, KEYSPACE_PREFIX_BYTES);
    if (from.length < KEYSPACE_PREFIX_BYTES || Buffer.compare(from, to) === 0) return undefined;
    const end = prefixEnd(from);
    const isOfOne = ranges.every(
      ({ startKey, endKey }) => startsWith(startKey, from) && endKey.length > 0 && Buffer.compare(endKey, end) <= 0,
    );
    return isOfOne ? new KeyspaceMove(from, to) : undefined;
  }

  /**
   * Clamps the range to the keyspace and rewrites it. Encoded keys work too, because they start with the same bytes.
   */
  range({ startKey, endKey }: UserRange): UserRange {
    const moved = (key: Uint8Array): Uint8Array | undefined =>
      startsWith(key, this.from) ? concatBytes(this.to, key.subarray(this.from.length)) : undefined;
    return { startKey: moved(startKey) ?? this.to, endKey: moved(endKey) ?? prefixEnd(this.to) };
  }
}

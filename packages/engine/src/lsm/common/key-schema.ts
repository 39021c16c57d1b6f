/**
 * Describes how the engine's owner uses its keys, in the role of pebble's `Comparer.Split`.
 *
 * The schema is plain data rather than a callback, because it must reach helper threads and because a call per key
 * would slow down flushes, compactions and point reads.
 */
import { CF, type ColumnFamily } from '../../column-family.ts';

export interface KeySchema {
  /**
   * Column families whose keys end in a version suffix of {@link VERSION_BYTES} bytes that sorts newest first. Their
   * bloom filters hash only the prefix, and each of their SST files records its newest suffix. Other column families
   * hash whole keys.
   */
  readonly versionedFamilies: readonly ColumnFamily[];
  /**
   * The column family whose keys are usually deleted soon after they are written, and usually absent when they are
   * read, such as transaction locks. The memtable drops a deleted key of this column family if the tombstone would hide
   * nothing, and one bloom filter covers all of its SST files. This affects only performance. `undefined` disables it.
   */
  readonly transientFamily: ColumnFamily | undefined;
}

export const DEFAULT_KEY_SCHEMA: KeySchema = { versionedFamilies: [], transientFamily: CF.lock };

/** The length of a version suffix. It is part of the SST file format, so it is not configurable. */
export const VERSION_BYTES = 8;

/** Equals no column family ID. Hot paths use it instead of `undefined`, so that they compare only small integers. */
export const NO_FAMILY = -1;

/** The changes that a watch delivers. */

/** A key was written. */
export interface PutChange {
  readonly kind: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The replaced value, if the watch has `previous: true`. It is absent if there was no value or an empty one. */
  readonly previous?: Uint8Array;
  /** The commit timestamp, which all changes of a transaction share. It is 0 for raw keys of API V1. */
  readonly commitTs: bigint;
}

/** A key was deleted. */
export interface DeleteChange {
  readonly kind: 'delete';
  readonly key: Uint8Array;
  /** The deleted value, if the watch has `previous: true`. It is absent if there was no value or an empty one. */
  readonly previous?: Uint8Array;
  readonly commitTs: bigint;
}

/**
 * Keys in `[start, end)` may have changed without being reported individually, so read the range again. An empty end is
 * unbounded. The cause is a range deletion, an SST ingestion (import or restore), or an interruption of a raw watch in
 * API V1, which keeps no history. The watch reports every change that follows such a read.
 */
export interface GapChange {
  readonly kind: 'gap';
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** A change that {@link Client.watch} delivers. */
export type Change = PutChange | DeleteChange | GapChange;

/**
 * All raw keys in `[start, end)` were deleted. An empty end is unbounded. One deletion may arrive in several parts, which
 * lie within the watched range. This occurs only in API V1; other watches report a range deletion as a {@link GapChange}.
 */
export interface DeleteRangeChange {
  readonly kind: 'deleteRange';
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** A change that {@link RawClient.watch} delivers. */
export type RawChange = Change | DeleteRangeChange;

/** A change with the information that the watch needs to order and buffer it. */
export interface Found {
  readonly change: RawChange;
  readonly commitTs: bigint;
  /** The store key as a latin1 string. It orders changes that have the same timestamp. */
  readonly key: string;
  readonly sizeBytes: number;
}

/** The memory that a change needs in addition to its keys and values: two objects and their arrays. */
export const CHANGE_BYTES = 200;

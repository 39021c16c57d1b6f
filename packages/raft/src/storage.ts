/**
 * The interface through which the core reads the log that the caller stores. All calls are synchronous. Terms must be
 * in memory, but entries need not be: return `fetching` and call `onEntriesFetched` later. The caller writes to the log
 * only what `Ready` specifies.
 *
 * Invariant: firstIndex() <= lastIndex() + 1, and term(i) is known for firstIndex() - 1 <= i <= lastIndex().
 */
import type { ConfState, Entry, HardState, Snapshot } from '@tessera/proto/eraftpb';

/** The entries are below the first index (a snapshot is needed), or are being read from disk. */
export type Unavailable = 'compacted' | 'fetching';

export interface RaftStorage {
  /** Returns the persisted state. There is no hard state on the first start. */
  initialState(): { readonly hardState: HardState | undefined; readonly confState: ConfState };
  /** Returns the index of the first readable entry, which follows the last compaction or snapshot. */
  firstIndex(): number;
  /** Returns `firstIndex() - 1` if the log is empty. */
  lastIndex(): number;
  term(index: number): number | undefined;
  /**
   * Returns the entries [low, high), limited to `maxBytes` but at least one. `low` and `high - 1` are at most
   * `lastIndex()`. `reader` is the peer that will receive the entries, or this node if it will apply them, and must be
   * passed to `onEntriesFetched`. The returned array must not be modified afterwards.
   */
  entries(low: number, high: number, maxBytes: number, reader: number): readonly Entry[] | Unavailable;
  /**
   * Returns a snapshot for peer `to`, or undefined while it is being generated. Its index is at least `firstIndex() -
   * 1`.
   */
  snapshot(to: number): Snapshot | undefined;
}

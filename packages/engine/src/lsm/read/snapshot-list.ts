/** The live snapshots in creation order. Compactions and in-place overwrites preserve the versions that they see. */

import { LsmSnapshot, type SnapshotOwner } from './lsm-snapshot.ts';
import type { View } from './view.ts';

export class SnapshotList {
  #newest: LsmSnapshot | undefined;
  #oldest: LsmSnapshot | undefined;
  /** The number of the most recently created snapshot. */
  last = 0;
  /** How many snapshots are live. */
  count = 0;

  /** The sequence number of the newest live snapshot, or -1 if there is none. */
  get newestSequence(): number {
    return this.#newest?.sequence ?? -1;
  }

  /** The number of the oldest live snapshot, or Infinity if there is none. */
  get oldest(): number {
    return this.#oldest?.number ?? Number.POSITIVE_INFINITY;
  }

  take(owner: SnapshotOwner, view: View, sequence: number, Kind = LsmSnapshot): LsmSnapshot {
    const snapshot = new Kind(owner, view, sequence, this.#newest);
    snapshot.number = ++this.last;
    if (this.#newest !== undefined) this.#newest.newer = snapshot;
    else this.#oldest = snapshot;
    this.#newest = snapshot;
    this.count++;
    return snapshot;
  }

  remove({ older, newer }: LsmSnapshot): void {
    this.count--;
    if (older !== undefined) older.newer = newer;
    else this.#oldest = newer;
    if (newer !== undefined) newer.older = older;
    else this.#newest = older;
  }

  /** Returns the distinct sequence numbers of live snapshots in ascending order. */
  sequences(): number[] {
    const sequences: number[] = [];
    for (let snapshot = this.#newest; snapshot !== undefined; snapshot = snapshot.older) {
      if (sequences.at(-1) !== snapshot.sequence) sequences.push(snapshot.sequence);
    }
    return sequences.reverse();
  }
}

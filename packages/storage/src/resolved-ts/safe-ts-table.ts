/**
 * The safe timestamp of each region, up to which this store can serve stale reads locally. The leader sends it together
 * with the index that must be applied before it is valid.
 *
 * It never decreases while the region keeps its range. After a merge it is the minimum of the two regions. After a
 * restart it is unknown until the leader sends the next one.
 */
import type { metapb } from '../common/messages.ts';

interface Pending {
  readonly appliedIndex: number;
  readonly safeTs: bigint;
}

interface Entry {
  version: number;
  safeTs: bigint;
  /** Updates whose index has not been applied yet, ordered by index. */
  pending: Pending[];
}

/** Maximum number of pending updates for a lagging replica. When the list is full, newer updates are dropped. */
const PENDING_MAX = 16; // DRAWN: 2

export class SafeTsTable {
  readonly #regions = new Map<number, Entry>();

  /** Records an update from the leader for the region at epoch `version`. */
  learn(regionId: number, version: number, safeTs: bigint, appliedIndex: number): void {
    let entry = this.#regions.get(regionId);
    if (entry === undefined || entry.version < version) {
      entry = { version, safeTs: 0n, pending: [] };
      this.#regions.set(regionId, entry);
    }
    if (entry.version !== version || safeTs <= entry.safeTs) return;
    const last = entry.pending.at(-1);
    if (last !== undefined && last.appliedIndex >= appliedIndex) {
      if (last.safeTs < safeTs) entry.pending[entry.pending.length - 1] = { appliedIndex: last.appliedIndex, safeTs };
    } else if (entry.pending.length < PENDING_MAX) {
      entry.pending.push({ appliedIndex, safeTs });
    }
  }

  /** Returns the safe timestamp of the local replica, which has applied up to `appliedIndex`. */
  safeTs(regionId: number, version: number, appliedIndex: number): bigint {
    const entry = this.#regions.get(regionId);
    if (entry === undefined || entry.version !== version) return 0n;
    for (
      let next = entry.pending[0];
      next !== undefined && next.appliedIndex <= appliedIndex;
      next = entry.pending[0]
    ) {
      entry.pending.shift();
      if (next.safeTs > entry.safeTs) entry.safeTs = next.safeTs;
    }
    return entry.safeTs;
  }

  /** The regions that result from a split inherit the parent's safe timestamp. */
  split(derived: metapb.Region, created: readonly metapb.Region[]): void {
    const known = this.#regions.get(derived.id)?.safeTs ?? 0n;
    for (const { id, regionEpoch } of [derived, ...created]) {
      this.#regions.set(id, { version: regionEpoch?.version ?? 0, safeTs: known, pending: [] });
    }
  }

  /** Records a merge. `target` and `source` are the safe timestamps of the two regions before it. */
  merged(merged: metapb.Region, target: bigint, source: bigint): void {
    const safeTs = target < source ? target : source;
    this.#regions.set(merged.id, { version: merged.regionEpoch?.version ?? 0, safeTs, pending: [] });
  }

  forget(regionId: number): void {
    this.#regions.delete(regionId);
  }
}

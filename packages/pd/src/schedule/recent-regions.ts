/**
 * Remembers when regions were last split or merged. A split region is not merged for `split-merge-interval`. The times
 * are only in memory, so a newly started PD merges nothing for that interval.
 */

/** An entry takes about 100 bytes. Beyond the limit the oldest are dropped, which at worst causes a needless merge. */
const REGIONS_MAX = 200_000;

export class RecentRegions {
  /** Monotonic milliseconds by region id, oldest first. */
  readonly #addedMs = new Map<number, number>();

  add(regionId: number, nowMs: number, intervalMs: number): void {
    this.#addedMs.delete(regionId);
    this.#addedMs.set(regionId, nowMs);
    for (const [id, addedMs] of this.#addedMs) {
      if (nowMs - addedMs < intervalMs && this.#addedMs.size <= REGIONS_MAX) return;
      this.#addedMs.delete(id);
    }
  }

  /** Returns the time since the region was added, or Infinity if it is not remembered. */
  sinceMs(regionId: number, nowMs: number): number {
    return nowMs - (this.#addedMs.get(regionId) ?? Number.NEGATIVE_INFINITY);
  }

  forget(regionId: number): void {
    this.#addedMs.delete(regionId);
  }
}

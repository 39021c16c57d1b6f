/**
 * Records the regions of recent splits, which are not merged for `split-merge-interval`. The record is only in memory,
 * so a newly started PD merges nothing for that interval.
 */

/** A mark takes about 100 bytes. Beyond the limit the oldest are dropped, which at worst causes a needless merge. */
const MAX_MARKS = 200_000;

export class SplitMarks {
  /** Monotonic milliseconds by region id, oldest first. */
  readonly #markedMs = new Map<number, number>();

  mark(regionId: number, nowMs: number, intervalMs: number): void {
    this.#markedMs.delete(regionId);
    this.#markedMs.set(regionId, nowMs);
    for (const [id, markedMs] of this.#markedMs) {
      if (nowMs - markedMs < intervalMs && this.#markedMs.size <= MAX_MARKS) return;
      this.#markedMs.delete(id);
    }
  }

  /** Returns the time since the region was marked, or Infinity if no mark is recorded. */
  sinceMs(regionId: number, nowMs: number): number {
    return nowMs - (this.#markedMs.get(regionId) ?? Number.NEGATIVE_INFINITY);
  }

  forget(regionId: number): void {
    this.#markedMs.delete(regionId);
  }
}

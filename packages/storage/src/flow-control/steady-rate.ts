/**
 * The rate limit of a store that has been throttled and whose writers still want more. Flushes and compactions remove
 * their backlog in large steps. If each step lifted the limit, writers would rebuild the backlog at once, and then nearly
 * stop again. This limit stays until writers no longer reach it.
 */

/** The limit as a multiple of the flush throughput, with no waiting memtable and at their threshold. */
const FLUSH_SHARE_MAX = 1.1;
const FLUSH_SHARE_MIN = 0.7;
/** The part of the flush throughput that writers get at the threshold of level 0. Compactions need the rest of the disk. */
const LEVEL0_SHARE_MIN = 0.4;
/** The limit for level 0 takes this long to double, because one compaction removes many files. */
const DOUBLING_MS = 60_000;
/** Compactions have caught up if level 0 has at most this fraction of its threshold. */
const CAUGHT_UP = 0.25;
/** The limit ends after this long without a backlog above the thresholds or a delayed write. */
const UNUSED_MS = 5000;

export class SteadyRate {
  #untilMs = Number.NEGATIVE_INFINITY;
  #updatedMs = 0;
  #level0Share = FLUSH_SHARE_MAX;

  /** Starts the limit, or keeps it in place. */
  extend(nowMs: number): void {
    this.#untilMs = Math.max(this.#untilMs, nowMs + UNUSED_MS);
  }

  /** Records the part of the flush throughput that the files of level 0 allow now. */
  lowerTo(share: number): void {
    this.#level0Share = Math.min(this.#level0Share, share);
  }

  /** Returns the limit, or Infinity. `memtables` and `files` are the backlogs as fractions of their thresholds. */
  update(memtables: number, files: number, flushBytesPerSec: number, nowMs: number): number {
    const isActive = nowMs <= this.#untilMs;
    const grown = this.#level0Share * 2 ** ((nowMs - this.#updatedMs) / DOUBLING_MS);
    this.#level0Share = isActive ? Math.min(FLUSH_SHARE_MAX, grown) : FLUSH_SHARE_MAX;
    this.#updatedMs = nowMs;
    if (!isActive) return Number.POSITIVE_INFINITY;
    const backlog = Math.min(1, (files - CAUGHT_UP) / (1 - CAUGHT_UP));
    if (backlog > 0) this.lowerTo(LEVEL0_SHARE_MIN ** backlog);
    const share = FLUSH_SHARE_MAX - (FLUSH_SHARE_MAX - FLUSH_SHARE_MIN) * Math.min(1, memtables);
    return Math.min(this.#level0Share, share) * flushBytesPerSec;
  }
}

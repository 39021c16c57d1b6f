/**
 * Decides which durable writes of an embedded database run on the event loop. Passing a write to libuv's thread pool and
 * back costs about as much CPU time as the rest of a small commit. That matters only if an application commits in a tight
 * loop, and then the application is waiting for the commit anyway. A write therefore blocks only if it is small, if it
 * directly follows the previous one, and if recent writes were fast.
 */

/** Larger writes hold many commits, which share the cost of the thread pool. */
const BYTES_MAX = 2048;
/** After a longer pause, the application has done something else, and may have more to do. */
const PAUSE_MS_MAX = 0.5;
/** The limit for the mean duration of a write. It equals the time slice of a long read. */
const MEAN_MS_MAX = 1;
/** The weight of the latest write in the mean. */
const WEIGHT = 1 / 16;

export class InlineSyncs {
  /** The initial value makes the first writes asynchronous, until the disk has proved to be fast. */
  #meanMs = 2 * MEAN_MS_MAX;
  #endedMs = Number.NEGATIVE_INFINITY;

  allows(bytes: number, nowMs: number): boolean {
    return bytes <= BYTES_MAX && nowMs - this.#endedMs <= PAUSE_MS_MAX && this.#meanMs <= MEAN_MS_MAX;
  }

  /** Records any write, whether it has blocked or not. */
  record(beganMs: number, endedMs: number): void {
    this.#meanMs += (endedMs - beganMs - this.#meanMs) * WEIGHT;
    this.#endedMs = endedMs;
  }
}

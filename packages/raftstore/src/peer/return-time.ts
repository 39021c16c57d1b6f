/**
 * Estimates the time between a response and the client's next write. It measures from a batch of responses until nearly
 * as many new writes have arrived. A client that only writes returns within a millisecond. A transaction first requests
 * a timestamp or a lock.
 */

/** Shorter times cannot be distinguished between busy machines on one network. */
export const RETURN_MIN_MS = 1;
/** Slower clients arrive at arbitrary times, so waiting for them does not improve batching. */
const RETURN_MAX_MS = 6;
/** The slowest clients return later than the majority. */
const SLACK = 1.25;
/**
 * The weight of each sample in the moving average. About ten rounds change the estimate, but one slow round does not.
 */
const WEIGHT = 1 / 4;

// HOT
export class ReturnTime {
  /** The number of writers in the current measurement, or 0 if there is none. */
  #answered = 0;
  #answeredAtMs = 0;
  #arrived = 0;
  #meanMs = 0;

  /** How long to wait for more writes after sending responses. */
  get waitMs(): number {
    if (this.#meanMs > RETURN_MAX_MS) return RETURN_MIN_MS;
    return Math.max(RETURN_MIN_MS, this.#meanMs * SLACK);
  }

  answered(writers: number, nowMs: number): void {
    // The writers of the previous round have not all returned, so they take at least this long.
    if (this.#answered > 0) this.#learn(Math.max(this.#meanMs, nowMs - this.#answeredAtMs));
    this.#answered = writers;
    this.#answeredAtMs = nowMs;
    this.#arrived = 0;
  }

  arrived(nowMs: number): void {
    if (this.#answered === 0) return;
    this.#arrived++;
    if (this.#arrived * 8 < this.#answered * 7) return;
    this.#learn(nowMs - this.#answeredAtMs);
    this.#answered = 0;
  }

  #learn(returnMs: number): void {
    // Cap the sample. A pause of all clients must not affect the estimate for longer than a slow round does.
    this.#meanMs += (Math.min(returnMs, 2 * RETURN_MAX_MS) - this.#meanMs) * WEIGHT;
  }
}

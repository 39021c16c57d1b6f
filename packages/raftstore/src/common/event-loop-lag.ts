/**
 * Measures event-loop lag, which is caused by CPU contention, a process pause or overload. A lagging store also
 * receives and sends messages late. It therefore announces a grace period (`graceMs`) that all stores add to their
 * timeouts, instead of electing new leaders that would lag just as much.
 *
 * When two ticks within HOLD_MS are more than LATE_TICKS late, the grace period becomes the shorter delay, rounded up to
 * a power of two. A single pause is over by the time that it is measured, and a grace period would only delay the next
 * failover. The period is halved after every HOLD_MS without such delays. It only ever lengthens the time for which a
 * follower rejects votes.
 */

/** A delay of up to this many ticks can be caused by one busy iteration. */
const LATE_TICKS = 3;
export const GRACE_MS_MAX = 16_384;
const HOLD_MS = 10_000;

export class EventLoopLag {
  /** The grace period: how much longer than usual other stores wait for this one, and this one for them. */
  graceMs = 0;
  #tickedMs: number | undefined;
  #heldUntilMs = 0;
  /** The longest recent delay, and when it ended. */
  #longest = { delayMs: 0, atMs: 0 };

  /** Whether the tick that is now due is late. */
  isLate(nowMs: number, tickMs: number): boolean {
    return this.#delayMs(nowMs, tickMs) > LATE_TICKS * tickMs;
  }

  #delayMs(nowMs: number, tickMs: number): number {
    return this.#tickedMs === undefined ? 0 : nowMs - this.#tickedMs - tickMs;
  }

  /** Records a tick. Returns true if the grace period has changed. */
  ticked(nowMs: number, tickMs: number): boolean {
    const before = this.graceMs;
    if (this.isLate(nowMs, tickMs)) {
      const delayMs = this.#delayMs(nowMs, tickMs);
      const earlierMs = nowMs - delayMs - this.#longest.atMs < HOLD_MS ? this.#longest.delayMs : 0;
      if (delayMs >= earlierMs) this.#longest = { delayMs, atMs: nowMs };
      const neededMs = Math.min(GRACE_MS_MAX, 2 ** Math.ceil(Math.log2(Math.min(delayMs, earlierMs))));
      if (neededMs > 0 && neededMs >= before) {
        this.graceMs = neededMs;
        this.#heldUntilMs = nowMs + HOLD_MS;
      }
    }
    if (this.graceMs > 0 && nowMs >= this.#heldUntilMs) {
      const halfMs = this.graceMs / 2;
      this.graceMs = halfMs > LATE_TICKS * tickMs ? halfMs : 0;
      this.#heldUntilMs = nowMs + HOLD_MS;
    }
    this.#tickedMs = nowMs;
    return this.graceMs !== before;
  }
}

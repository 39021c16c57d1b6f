/**
 * Limits the share of a store's time that background work gets. It gets what foreground requests leave of the event
 * loop in each second, but at least a tenth, and never more than the resource groups' `utilization_limit`.
 *
 * One step of a backup can use the budget of many seconds. The backup pauses until that debt is paid, but background
 * requests, such as those of DDL, continue on half of the share, and so prolong its next pause.
 */
import type { Clock } from '@tessera/env';

const WINDOW_MS = 1000;
const SHARE_MIN = 0.1;
/** The maximum burst of background work. */
const BURST_MS = 20;

export class BackgroundTime {
  /** The configured limit in percent. 0 means no limit. */
  percentMax = 0;
  /** The fraction of the store's time that background work currently gets. */
  share = 1;
  /** The cumulative time used by background work. */
  usedMs = 0;
  readonly #clock: Clock;
  #leftMs = BURST_MS;
  /** What requests may still use. Long steps do not count against it. */
  #leftForRequestsMs = BURST_MS;
  #filledMs: number;
  #windowMs: number;
  #requestsMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#filledMs = clock.monotonicMs();
    this.#windowMs = this.#filledMs;
  }

  took(tookMs: number, isBackground: boolean, isStep = false): void {
    if (!isBackground) this.#requestsMs += tookMs;
    else {
      this.usedMs += tookMs;
      this.#leftMs -= tookMs;
      if (!isStep) this.#leftForRequestsMs -= tookMs;
    }
  }

  /** Returns how long a background request, or with `isStep` other work, must wait, or 0 if it may continue. */
  waitMs(isStep = false): number {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#windowMs >= WINDOW_MS) {
      const busy = this.#requestsMs / (nowMs - this.#windowMs);
      this.share = Math.min(this.#shareMax, Math.max(SHARE_MIN, 1 - busy));
      this.#windowMs = nowMs;
      this.#requestsMs = 0;
    }
    const share = Math.min(this.share, this.#shareMax);
    const earnedMs = (nowMs - this.#filledMs) * share;
    const ofRequests = this.#leftMs < this.#leftForRequestsMs - BURST_MS ? 0.5 : 1;
    this.#leftMs = Math.min(BURST_MS, this.#leftMs + earnedMs);
    this.#leftForRequestsMs = Math.min(BURST_MS, this.#leftForRequestsMs + earnedMs * ofRequests);
    this.#filledMs = nowMs;
    const [leftMs, rate] = isStep ? [this.#leftMs, share] : [this.#leftForRequestsMs, share * ofRequests];
    return leftMs > 0 ? 0 : Math.max(1, Math.ceil((1 - leftMs) / rate));
  }

  get #shareMax(): number {
    return this.percentMax > 0 ? Math.min(1, this.percentMax / 100) : 1;
  }
}

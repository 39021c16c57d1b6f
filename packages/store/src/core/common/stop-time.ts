/**
 * Divides `server.graceful-shutdown-timeout` among the steps of a shutdown. The timeout starts with the first step.
 * Leader transfers get up to half of it. Client calls may never complete, so they get only three quarters of what is
 * left. The final flush, which speeds up the next startup, gets half of the remainder.
 */
import type { Clock } from '@tessera/env';
import { ITEMS } from '../../config/items.ts';

const EVICTION_SHARE = 1 / 2;
const CALLS_SHARE = 3 / 4;
const FLUSH_SHARE = 1 / 2;

/** As in TiKV, a timeout of 0 only disables the leader transfers. The other steps then have the default time. */
export function stopLimitMs(timeoutMs: number): number {
  return timeoutMs || ITEMS['server.graceful-shutdown-timeout'].default;
}

export class StopTime {
  readonly #clock: Clock;
  readonly #limitMs: () => number;
  #endMs: number | undefined;

  constructor(clock: Clock, limitMs: () => number) {
    this.#clock = clock;
    this.#limitMs = limitMs;
  }

  get #leftMs(): number {
    const nowMs = this.#clock.monotonicMs();
    this.#endMs ??= nowMs + stopLimitMs(this.#limitMs());
    return Math.max(0, this.#endMs - nowMs);
  }

  /** Returns the time allowed for leader transfers, starting now. */
  evictionMs(): number {
    return this.#limitMs() === 0 ? 0 : this.#leftMs * EVICTION_SHARE;
  }

  /** Returns the time allowed for in-flight calls, starting now. */
  callsMs(): number {
    return this.#leftMs * CALLS_SHARE;
  }

  /** Returns the time allowed for the final flush, starting now. */
  flushMs(): number {
    return this.#leftMs * FLUSH_SHARE;
  }
}

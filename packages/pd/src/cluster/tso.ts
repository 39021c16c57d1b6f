/**
 * The timestamp oracle. A timestamp consists of physical milliseconds and an 18-bit logical counter.
 *
 * Invariants:
 * - Every granted timestamp is greater than all that were granted before, by this process or an earlier one.
 * - No timestamp is granted at or beyond `limitMs`, the end of the persisted window, and a restart begins at that
 *   limit. No timestamp can therefore be granted twice, regardless of the wall clock.
 * - Nothing is granted without a valid leader lease, so no other leader can have granted a later timestamp.
 * - `physical` follows the wall clock. If it is a few seconds ahead, as after a restart, it advances only when the
 *   counter is exhausted, and no faster than the monotonic clock, so clients cannot drive it into the future.
 * - If it is further ahead, the wall clock was set back. TTLs and leases are measured in timestamps and must keep
 *   elapsing, so `physical` then follows the wall clock plus an offset, which shrinks slowly until it is zero.
 * - A restart moves `physical` ahead by up to one window, although no time has passed. The steady time leaves that step
 *   out, and is otherwise equal to `physical`. Clients judge expiry by it, so a restart shortens no lease.
 *
 * Requests that cannot be served wait in FIFO order for the window to be saved or for the next millisecond.
 * HOT: a granted request allocates nothing.
 */

import { assert } from '@tessera/base';
import { composeTimestamp, LOGICAL_BITS } from '@tessera/codec/timestamp';
import type { Clock, Timer } from '@tessera/env';

const LOGICAL_LIMIT = 1 << LOGICAL_BITS;
/** Maximum number of waiting requests. Each holds an object or two, and client-go sends one at a time per stream. */
const MAX_WAITING = 65_536;

/** The leader lease, during which no other member can become the leader. */
export interface TsoLease {
  /** `nowMs` is the current monotonic time. */
  isValidAt(nowMs: number): boolean;
  /** Renews the lease and calls `done` with whether this member is still the leader. */
  confirm(done: (leads: boolean) => void): void;
}

export interface TsoOptions {
  readonly clock: Clock;
  /** If absent, leadership never expires. */
  readonly lease?: TsoLease;
  /** How far ahead the persisted window extends (tso-save-interval). */
  readonly saveIntervalMs: number;
  /** Persists `limitMs` and {@link Tso.catchUpMs}, and reports whether it succeeded. Calls do not overlap. */
  readonly save: (limitMs: number, done: (saved: boolean) => void) => void;
  readonly onEvent?: (event: TsoEvent) => void;
}

export type TsoEvent = 'save' | 'save_failed' | 'logical_overflow' | 'clock_back' | 'clock_jump';

export type TsoError = 'count' | 'busy' | 'stopped';

export interface TsoConsumer {
  /** `logical` is the largest of the `count` granted. */
  granted(physicalMs: number, logical: number, count: number): void;
  refused(reason: TsoError): void;
}

/** A larger clock jump is reported, because the clock was either set manually or is faulty. */
const CLOCK_JUMP_MS = 10_000;
/** The lead over the wall clock, in addition to one window, up to which timestamps wait for the wall clock. */
const LEAD_SLACK_MS = 2000;
/** The offset shrinks by 1 ms in this many, so durations last 1% longer while there is one. */
const SLEW_DIVISOR = 100;
/** The window while timestamps are ahead of the wall clock. It holds millions, and is shorter than any restart. */
const MIN_WINDOW_MS = 20;
/** The delay before a failed save is retried. */
const SAVE_RETRY_MS = 100;

export class Tso {
  readonly #options: TsoOptions;
  readonly #clock: Clock;
  #physicalMs: number;
  #logical = 0;
  /** The first timestamp of the millisecond `#baseMs`. Composing it takes three bigint operations. */
  #baseTs = 0n;
  #baseMs = 0;
  /** The last granted timestamp. At the start, it is the highest that an earlier process may have granted. */
  #grantedMs: number;
  #grantedLogical = LOGICAL_LIMIT;
  #limitMs: number;
  /** Monotonic time of the last change of `#physicalMs`. */
  #changedMs: number;
  /** The wall clock plus the offset, at the last request. */
  #targetMs = 0;
  #steadyMs: number;
  /** Monotonic time of the last change of `#steadyMs`. */
  #steadyChangedMs: number;
  #calendarMs = 0;
  #catchUpMs: number;
  #saving = false;
  #confirming = false;
  #stopped = false;
  #waiting: { count: number; consumer: TsoConsumer }[] = [];
  #timer: Timer | undefined;

  /**
   * `savedLimitMs` is the persisted end of the last window, or 0 in a new cluster. With `savedCatchUpMs`, which must
   * come from the same wall clock, the time for which the oracle was stopped counts as elapsed.
   */
  constructor(options: TsoOptions, savedLimitMs: number, savedCatchUpMs = 0) {
    this.#options = options;
    this.#clock = options.clock;
    // No timestamp at or beyond the saved limit was ever granted, but any earlier one may have been.
    this.#limitMs = savedLimitMs;
    this.#physicalMs = savedLimitMs;
    this.#grantedMs = savedLimitMs - 1;
    this.#catchUpMs = savedCatchUpMs;
    this.#changedMs = options.clock.monotonicMs();
    // This is the time at which the window was saved, which has certainly been reached.
    this.#steadyMs = savedLimitMs - options.saveIntervalMs;
    this.#steadyChangedMs = this.#changedMs;
    this.#physicalMs = Math.max(savedLimitMs, this.#target(this.#changedMs));
  }

  /** The steady time of the last request. It never goes back while this oracle runs, and never exceeds `physical`. */
  get steadyMs(): number {
    return this.#steadyMs;
  }

  /** The date that PD's clock showed at the last request, in Unix milliseconds. */
  get calendarMs(): number {
    return this.#calendarMs;
  }

  /** Whether the timestamps run ahead because the wall clock was set back. */
  get isClockBehind(): boolean {
    return this.#catchUpMs > 0;
  }

  /** The wall-clock time at which the offset reaches zero, or 0 if there is no offset. */
  get catchUpMs(): number {
    return this.#catchUpMs;
  }

  /** An upper bound for the physical part of all granted timestamps. Used by GetMinTS and metrics. */
  get physicalMs(): number {
    return this.#physicalMs;
  }

  /** The present on the scale of the timestamps. Unlike {@link physicalMs}, it advances while none are granted. */
  get nowMs(): number {
    return this.#physicalMs + Math.floor(this.#clock.monotonicMs() - this.#changedMs);
  }

  get limitMs(): number {
    return this.#limitMs;
  }

  /** Persists a window ahead of the first request. */
  prepare(): void {
    this.#saveWindow();
  }

  /** Grants `count` timestamps, immediately or as soon as possible. */
  request(count: number, consumer: TsoConsumer): void {
    if (this.#stopped) consumer.refused('stopped');
    else if (count < 1 || count >= LOGICAL_LIMIT) consumer.refused('count');
    else if (this.#waiting.length > 0 || !this.#grant(count, consumer)) this.#wait(count, consumer);
  }

  /** Grants `count` timestamps if that needs no waiting, and returns the first. */
  tryRequest(count: number): bigint | undefined {
    if (this.#stopped || count < 1 || count >= LOGICAL_LIMIT || this.#waiting.length > 0) return undefined;
    if (!this.#grant(count, undefined)) return undefined;
    if (this.#baseMs !== this.#physicalMs) {
      this.#baseMs = this.#physicalMs;
      this.#baseTs = composeTimestamp(this.#physicalMs, 0);
    }
    return this.#baseTs + BigInt(this.#logical - count + 1);
  }

  #wait(count: number, consumer: TsoConsumer): void {
    if (this.#waiting.length >= MAX_WAITING) consumer.refused('busy');
    else this.#waiting.push({ count, consumer });
  }

  /** Returns false if the request must wait. The code that removes the obstacle then calls `#serve`. */
  #grant(count: number, consumer: TsoConsumer | undefined): boolean {
    this.#clock.idle?.wake();
    const nowMs = this.#clock.monotonicMs();
    if (this.#options.lease !== undefined && !this.#options.lease.isValidAt(nowMs)) {
      this.#confirmLease(this.#options.lease);
      return false;
    }
    this.#advance(count, nowMs);
    const physicalMs = this.#physicalMs;
    if (physicalMs >= this.#limitMs) {
      this.#saveWindow();
      return false;
    }
    if (this.#logical + count >= LOGICAL_LIMIT) {
      this.#options.onEvent?.('logical_overflow');
      this.#timer ??= this.#clock.setTimer(1, () => {
        this.#timer = undefined;
        this.#serve();
      });
      return false;
    }
    if (this.#limitMs - this.#targetMs < this.#options.saveIntervalMs / 2) this.#saveWindow();
    assert(physicalMs < this.#limitMs && physicalMs === this.#physicalMs, 'a timestamp is within the persisted window');
    assert(
      physicalMs > this.#grantedMs || (physicalMs === this.#grantedMs && this.#logical >= this.#grantedLogical),
      'a granted timestamp must be greater than all earlier ones',
    );
    this.#logical += count;
    this.#grantedMs = physicalMs;
    this.#grantedLogical = this.#logical;
    consumer?.granted(physicalMs, this.#logical, count);
    return true;
  }

  /** Advances `physical` with the wall clock or, if the counter is exhausted, with the monotonic clock. */
  #advance(count: number, nowMs: number): void {
    this.#targetMs = this.#target(nowMs);
    this.#raiseSteady(this.#targetMs, nowMs);
    const aheadMs = this.#targetMs - this.#physicalMs;
    if (aheadMs > 0) {
      if (aheadMs > nowMs - this.#changedMs + CLOCK_JUMP_MS) this.#options.onEvent?.('clock_jump');
      this.#set(this.#targetMs, nowMs);
    } else if (this.#logical + count >= LOGICAL_LIMIT && nowMs - this.#changedMs >= 1) {
      this.#set(this.#physicalMs + 1, nowMs);
    }
  }

  /** Returns the wall clock plus the offset, and adjusts the offset if the wall clock has stepped. */
  #target(nowMs: number): number {
    const wallMs = Math.floor(this.#clock.wallMs());
    this.#calendarMs = wallMs + (this.#clock.calendarOffsetMs?.() ?? 0);
    const expectedMs = this.#physicalMs + Math.floor(nowMs - this.#changedMs);
    let offsetMs = 0;
    if (this.#catchUpMs > 0) {
      offsetMs = Math.ceil((this.#catchUpMs - wallMs) / SLEW_DIVISOR);
      // A step over most of the offset may be the repair of a clock that was behind. Adding the offset to the repaired
      // clock would expire live data, whereas dropping it only delays expiry.
      if (offsetMs <= 0 || wallMs + offsetMs - expectedMs > offsetMs / 2) this.#catchUpMs = offsetMs = 0;
    }
    if (this.#physicalMs - wallMs - offsetMs <= this.#options.saveIntervalMs + LEAD_SLACK_MS) return wallMs + offsetMs;
    const steadyMs = this.#steadyMs + Math.floor(nowMs - this.#steadyChangedMs);
    this.#catchUpMs = wallMs + (steadyMs - wallMs) * SLEW_DIVISOR;
    this.#options.onEvent?.('clock_back');
    return steadyMs;
  }

  #raiseSteady(steadyMs: number, nowMs: number): void {
    if (steadyMs <= this.#steadyMs) return;
    this.#steadyMs = steadyMs;
    this.#steadyChangedMs = nowMs;
  }

  #set(physicalMs: number, nowMs: number): void {
    assert(physicalMs > this.#physicalMs, 'physical time must not go back');
    this.#physicalMs = physicalMs;
    this.#logical = 0;
    this.#changedMs = nowMs;
  }

  /** Serves the waiting requests once the lease is renewed. If leadership is lost, {@link stop} is called instead. */
  #confirmLease(lease: TsoLease): void {
    if (this.#confirming) return;
    this.#confirming = true;
    lease.confirm((leads) => {
      this.#confirming = false;
      if (leads && !this.#stopped) this.#serve();
    });
  }

  #saveWindow(): void {
    if (this.#saving || this.#stopped) return;
    this.#saving = true;
    // The window is counted from the wall clock. If it were counted from `physical`, each quick restart would move the
    // timestamps a further interval into the future, and TTLs that are judged by timestamps would end early.
    const wantedMs = this.#target(this.#clock.monotonicMs()) + this.#options.saveIntervalMs;
    const limitMs = Math.max(wantedMs, Math.max(this.#physicalMs, this.#limitMs) + MIN_WINDOW_MS);
    this.#options.save(limitMs, (saved) => this.#saved(limitMs, saved));
  }

  #saved(limitMs: number, saved: boolean): void {
    this.#saving = false;
    this.#options.onEvent?.(saved ? 'save' : 'save_failed');
    if (saved) {
      assert(limitMs > this.#limitMs, 'the window must grow');
      this.#limitMs = limitMs;
      this.#serve();
    } else if (this.#waiting.length > 0 && !this.#stopped) {
      this.#timer ??= this.#clock.setTimer(SAVE_RETRY_MS, () => {
        this.#timer = undefined;
        this.#serve();
      });
    }
  }

  #serve(): void {
    let served = 0;
    const waiting = this.#waiting;
    while (served < waiting.length) {
      const next = waiting[served];
      if (next === undefined || !this.#grant(next.count, next.consumer)) break;
      served++;
    }
    waiting.splice(0, served);
  }

  /**
   * Advances the oracle so that the next timestamp is after (`physicalMs`, `logical`). Returns false if it already is.
   */
  reset(physicalMs: number, logical: number): boolean {
    if (physicalMs < this.#physicalMs || (physicalMs === this.#physicalMs && logical <= this.#logical)) return false;
    if (physicalMs > this.#physicalMs) this.#set(physicalMs, this.#clock.monotonicMs());
    this.#raiseSteady(physicalMs, this.#clock.monotonicMs());
    this.#logical = logical;
    return true;
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    for (const { consumer } of this.#waiting.splice(0)) consumer.refused('stopped');
  }
}

/**
 * Processes region heartbeats in time slices. A store that has just connected to the PD leader reports all its regions
 * at once, and timestamp requests must not wait for all of those heartbeats.
 */
import type { Clock } from '@tessera/env';
import type { ServerCall } from '@tessera/grpc';

/** The maximum size and duration of a slice. A timestamp request waits for at most one slice. */
const SLICE = 1024;
const SLICE_MS = 2;
/** The clock is read once per this many heartbeats. */
const CLOCK_EACH = 16;
/** Streams are paused while this many heartbeats are queued. */
const WAITING_MAX = 512;

export interface HeartbeatTaker {
  /** Throws only on a failed assertion. */
  take(message: Uint8Array): void;
}

export class HeartbeatQueue {
  readonly #clock: Clock;
  /** Alternating handlers and messages. */
  readonly #waiting: (HeartbeatTaker | Uint8Array)[] = [];
  readonly #paused = new Set<ServerCall>();
  #next = 0;
  /** The number of heartbeats processed in the current slice, and its start time. */
  #taken = 0;
  #sinceMs = 0;
  #isArmed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Passes the message to `taker` immediately, or queues it in FIFO order if the slice is used up. */
  add(call: ServerCall, taker: HeartbeatTaker, message: Uint8Array): void {
    this.#arm();
    if (this.#next === this.#waiting.length && this.#hasTime()) {
      taker.take(message);
      return;
    }
    this.#waiting.push(taker, message);
    if (this.#waiting.length - this.#next < 2 * WAITING_MAX || this.#paused.has(call)) return;
    this.#paused.add(call);
    call.pause();
  }

  #arm(): void {
    if (this.#isArmed) return;
    this.#isArmed = true;
    this.#clock.setTimer(0, () => {
      this.#isArmed = false;
      this.#taken = 0;
      this.#slice();
    });
  }

  #hasTime(): boolean {
    if (this.#taken === 0) this.#sinceMs = this.#clock.monotonicMs();
    else if (this.#taken % CLOCK_EACH === 0 && this.#clock.monotonicMs() - this.#sinceMs >= SLICE_MS)
      this.#taken = SLICE;
    return this.#taken < SLICE && ++this.#taken > 0;
  }

  #slice(): void {
    while (this.#next < this.#waiting.length && this.#hasTime()) {
      const taker = this.#waiting[this.#next++] as HeartbeatTaker;
      taker.take(this.#waiting[this.#next++] as Uint8Array);
    }
    if (this.#next < this.#waiting.length) {
      this.#arm();
      return;
    }
    this.#waiting.length = 0;
    this.#next = 0;
    for (const call of this.#paused) call.resume();
    this.#paused.clear();
  }
}

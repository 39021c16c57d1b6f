/**
 * Processes region heartbeats in time slices. A store that has just connected to the PD leader reports all its regions
 * at once, and timestamp requests must not wait for all of those heartbeats.
 */
import type { Clock } from '@tessera/env';
import { type ServerCall, Status } from '@tessera/grpc';

/** The maximum size and the usual duration of a slice. A timestamp request waits for at most one slice. */
const SLICE = 1024;
const SLICE_MS = 1;
/**
 * If other work has kept a backlog waiting for longer, the slice is as long as that wait, up to this. Heartbeats would
 * otherwise get almost no time on a saturated leader.
 */
const SLICE_MS_MAX = 10;
/** The clock is read once per this many heartbeats. */
const CLOCK_EACH = 16;
/** Streams are paused while this many heartbeats are queued. */
const WAITING_MAX = 512;
/**
 * Each stream can send a flow-control window's worth before a pause takes effect. Merely receiving that from a thousand
 * stores would take longer than an election timeout, so beyond this many, streams are closed. Their stores reconnect
 * and report again.
 */
const OVERLOAD = 200_000;
/** Streams are resumed a few per slice, because each may then send a whole window at once. */
const RESUMED_MAX = 4;

export interface HeartbeatTaker {
  /** Throws only on a failed assertion. */
  take(message: Uint8Array): void;
}

/** Consecutive messages of one stream in one receive buffer. An object per message would keep the collector busy. */
interface Batch {
  readonly taker: HeartbeatTaker;
  readonly buffer: ArrayBufferLike;
  /** The offset and the length of each message. */
  readonly bounds: number[];
  /** The position in `bounds` of the next message. */
  next: number;
  following: Batch | undefined;
}

export class HeartbeatQueue {
  readonly #clock: Clock;
  #first: Batch | undefined;
  #last: Batch | undefined;
  #waiting = 0;
  readonly #paused = new Set<ServerCall>();
  /** The number of heartbeats processed in the current slice, and its start time. */
  #taken = 0;
  #sinceMs = 0;
  #sliceMs = SLICE_MS;
  #isArmed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Passes the message to `taker` immediately, or queues it in FIFO order if the slice is used up. */
  add(call: ServerCall, taker: HeartbeatTaker, message: Uint8Array): void {
    this.#arm();
    if (this.#waiting === 0 && this.#hasTime()) {
      taker.take(message);
      return;
    }
    if (this.#waiting >= OVERLOAD) {
      call.finish(Status.RESOURCE_EXHAUSTED, `${OVERLOAD} region heartbeats are waiting: reconnect later`);
      return;
    }
    const { buffer, byteOffset, length } = message;
    if (this.#last?.taker !== taker || this.#last.buffer !== buffer) {
      const batch: Batch = { taker, buffer, bounds: [], next: 0, following: undefined };
      if (this.#last === undefined) this.#first = batch;
      else this.#last.following = batch;
      this.#last = batch;
    }
    this.#last.bounds.push(byteOffset, length);
    if (++this.#waiting < WAITING_MAX || this.#paused.has(call)) return;
    this.#paused.add(call);
    call.pause();
  }

  #arm(): void {
    if (this.#isArmed) return;
    this.#isArmed = true;
    const armedMs = this.#clock.monotonicMs();
    this.#clock.setTimer(0, () => {
      // The timer itself takes a millisecond.
      const waitedMs = this.#waiting < WAITING_MAX ? 0 : this.#clock.monotonicMs() - armedMs - 1;
      this.#sliceMs = Math.min(SLICE_MS_MAX, Math.max(SLICE_MS, waitedMs));
      this.#isArmed = false;
      this.#taken = 0;
      this.#slice();
    });
  }

  #hasTime(): boolean {
    if (this.#taken === 0) this.#sinceMs = this.#clock.monotonicMs();
    else if (this.#taken % CLOCK_EACH === 0 && this.#clock.monotonicMs() - this.#sinceMs >= this.#sliceMs)
      this.#taken = SLICE;
    return this.#taken < SLICE && ++this.#taken > 0;
  }

  #slice(): void {
    for (let batch = this.#first; batch !== undefined && this.#hasTime(); batch = this.#first) {
      const message = new Uint8Array(batch.buffer, batch.bounds[batch.next++], batch.bounds[batch.next++]);
      if (batch.next === batch.bounds.length) this.#first = batch.following;
      if (this.#first === undefined) this.#last = undefined;
      this.#waiting--;
      batch.taker.take(message);
    }
    if (this.#waiting > 0) {
      this.#arm();
      return;
    }
    let left = RESUMED_MAX;
    for (const call of this.#paused) {
      if (left-- === 0) {
        this.#arm();
        return;
      }
      this.#paused.delete(call);
      call.resume();
    }
  }
}

/**
 * Holds region heartbeats until they are scheduled. A store that has just connected to the PD leader reports all its regions
 * at once, and timestamp requests must not wait for all of those heartbeats.
 */
import type { Tasks } from '@tessera/env';
import { type ServerCall, Status } from '@tessera/grpc';

/** Streams are paused while this many heartbeats are queued. */
const WAITING_MAX = 512;
/**
 * Each stream can send a flow-control window's worth before a pause takes effect. Merely receiving that from a thousand
 * stores would take longer than an election timeout, so beyond this many, streams are closed. Their stores reconnect
 * and report again.
 */
const OVERLOAD = 200_000;
/** Streams are resumed a few per iteration, because each may then send a whole window at once. */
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
  readonly #tasks: Tasks;
  #first: Batch | undefined;
  #last: Batch | undefined;
  #waiting = 0;
  readonly #paused = new Set<ServerCall>();
  #isArmed = false;

  constructor(tasks: Tasks) {
    this.#tasks = tasks;
  }

  /** Passes the message to `taker` immediately, or queues it in FIFO order if the slice is used up. */
  add(call: ServerCall, taker: HeartbeatTaker, message: Uint8Array): void {
    if (this.#waiting === 0 && this.#tasks.raft.mayRun()) {
      taker.take(message);
      return;
    }
    if (this.#waiting >= OVERLOAD) {
      call.finish(Status.RESOURCE_EXHAUSTED, `${OVERLOAD} region heartbeats are waiting: reconnect later`);
      return;
    }
    this.#arm();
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
    this.#tasks.raft.enqueue(() => this.#takeWaiting());
  }

  #takeWaiting(): void {
    this.#isArmed = false;
    for (let batch = this.#first; batch !== undefined; batch = this.#first) {
      const message = new Uint8Array(batch.buffer, batch.bounds[batch.next++], batch.bounds[batch.next++]);
      if (batch.next === batch.bounds.length) this.#first = batch.following;
      if (this.#first === undefined) this.#last = undefined;
      this.#waiting--;
      batch.taker.take(message);
      if (!this.#tasks.raft.mayRun()) break;
    }
    if (this.#waiting > 0) {
      this.#arm();
      return;
    }
    let left = RESUMED_MAX;
    for (const call of this.#paused) {
      if (left-- === 0) {
        this.#tasks.defer(() => this.#arm());
        return;
      }
      this.#paused.delete(call);
      call.resume();
    }
  }
}

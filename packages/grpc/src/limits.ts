/** Limits and the counters that enforce them. */
import type { Clock, MemoryShare } from '@tessera/env';
import type { Limits, RequestBudget } from './types.ts';

const MIB = 1024 * 1024;

export const DEFAULT_LIMITS: Limits = {
  // A store receives Raft messages and import requests far above gRPC's usual 4 MiB, but one message must not exhaust
  // its memory.
  receiveMessageBytes: 256 * MIB,
  sendMessageBytes: 1024 * MIB,
  headerListBytes: 64 * 1024,
  concurrentStreams: 1024,
  // Two messages of the maximum size may arrive concurrently.
  assemblyBytes: 512 * MIB,
  streamBufferBytes: MIB,
  connectionBufferBytes: 256 * MIB,
  totalBufferBytes: 1024 * MIB,
  // The window is replenished in halves, so one stream can send 2 MiB per round trip: 2 GiB/s on a LAN with 1 ms.
  streamWindowBytes: 4 * MIB,
  connectionWindowBytes: 16 * MIB,
  controlFramesPerSecond: 10_000,
  resetsPerSecond: 2000,
  stallMs: 60_000,
};

export const DEFAULT_BUDGET: RequestBudget = {
  messageBytes: DEFAULT_LIMITS.receiveMessageBytes,
  // Decompression is one synchronous step of about 2 ms for each MiB.
  decompressedBytes: 64 * MIB,
  // A write of the default maximum size, 8 MiB, holds fewer keys than this.
  elements: 1024 * 1024,
};

/** Messages up to this size are within every budget, so the server does not look theirs up. */
export const SMALL_MESSAGE_BYTES = 4096;

/** Health checks need no token, and their only field is the name of a service. */
export const HEALTH_BUDGET: RequestBudget = {
  messageBytes: SMALL_MESSAGE_BYTES,
  decompressedBytes: SMALL_MESSAGE_BYTES,
  elements: SMALL_MESSAGE_BYTES,
};

/** Beyond this part of a server's budget, an overdraft fails calls, because waiting has not been enough. */
const OVERDRAFT_SHARE = 1 / 8;

/** The bytes that all connections of one server or client buffer for their peers. */
export class BufferedBytes {
  readonly limitBytes: number;
  usedBytes = 0;
  /** The share of a memory budget that records unsent bytes. They are then not part of `usedBytes`. */
  readonly unsent: MemoryShare | undefined;

  constructor(limitBytes: number, unsent: MemoryShare | undefined) {
    this.limitBytes = limitBytes;
    this.unsent = unsent;
  }

  /** Whether a stream may queue no more. Its own queue may exceed the share, as a single large response may. */
  isExhaustedFor(queuedBytes: number): boolean {
    if (this.usedBytes > this.limitBytes) return true;
    const { unsent } = this;
    if (unsent === undefined || unsent.usedBytes - queuedBytes <= unsent.capBytes) return false;
    return unsent.budget.isOverdrawnBy(OVERDRAFT_SHARE);
  }
}

/** The memory that one connection uses for partially received messages. It counts toward the bytes of all. */
export class AssemblyMemory {
  readonly #limitBytes: number;
  readonly #all: BufferedBytes;
  #usedBytes = 0;
  /** The bytes that unfinished messages have received. It shows whether the peer makes progress. */
  receivedBytes = 0;

  constructor(limitBytes: number, all: BufferedBytes) {
    this.#limitBytes = limitBytes;
    this.#all = all;
  }

  /** Returns false and reserves nothing if either limit would be exceeded. */
  reserve(count: number): boolean {
    if (this.#usedBytes + count > this.#limitBytes || this.#all.usedBytes + count > this.#all.limitBytes) return false;
    this.#usedBytes += count;
    this.#all.usedBytes += count;
    return true;
  }

  progressed(count: number): void {
    this.receivedBytes += count;
  }

  release(count: number): void {
    this.#usedBytes -= count;
    this.#all.usedBytes -= count;
  }
}

/** Allows at most `perSecond` events per second. The clock is read only when the allowance is used up. */
export class RateLimit {
  readonly #perSecond: number;
  readonly #clock: Clock;
  #left: number;
  #sinceMs: number;

  constructor(perSecond: number, clock: Clock) {
    this.#perSecond = perSecond;
    this.#clock = clock;
    this.#left = perSecond;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Returns false if the event exceeds the limit. */
  take(): boolean {
    if (--this.#left >= 0) return true;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs < 1000) return false;
    this.#sinceMs = nowMs;
    this.#left = this.#perSecond - 1;
    return true;
  }

  /** Credits one event for useful work, because peers that measure round trips send a ping every few messages. */
  earn(): void {
    if (this.#left < this.#perSecond) this.#left++;
  }
}

/** The real clock, randomness and event loop. */

import { randomFillSync } from 'node:crypto';
// The global `performance` is a getter, which would run on every clock read.
import { performance } from 'node:perf_hooks';
import type { Clock, Random, Tasks, Timer } from '../ports.ts';
import { createTasks } from '../scheduler.ts';
import { realMonotonicMs, realTimers } from './real-timers.ts';

/** setTimeout turns anything larger into 1 ms. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;
/**
 * libuv counts whole milliseconds, so a third of all timers fire slightly early and wake the thread twice. From this delay on,
 * a timer waits one more millisecond instead.
 */
const PADDED_DELAY_MS = 50;

/**
 * setTimeout counts from the start of the current event-loop iteration, so it may fire early after a long iteration.
 * Leases require that timers never fire early, so this timer re-arms itself if it does.
 */
class NodeTimer implements Timer {
  readonly #dueMs: number;
  readonly #callback: () => void;
  #handle: NodeJS.Timeout;

  constructor(delayMs: number, callback: () => void) {
    this.#dueMs = performance.now() + delayMs;
    this.#callback = callback;
    this.#handle = this.#arm(delayMs < PADDED_DELAY_MS ? delayMs : delayMs + 1);
  }

  #arm(delayMs: number): NodeJS.Timeout {
    return setTimeout(() => this.#wake(), Math.min(Math.max(0, Math.ceil(delayMs)), MAX_TIMEOUT_MS));
  }

  #wake(): void {
    const leftMs = this.#dueMs - performance.now();
    if (leftMs > 0) this.#handle = this.#arm(leftMs);
    else this.#callback();
  }

  cancel(): void {
    clearTimeout(this.#handle);
  }
}

export const nodeClock: Clock = {
  isRealTime: true,
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  setTimer: (delayMs, callback) => new NodeTimer(delayMs, callback),
};

/** A system call for each number would cost a microsecond; a pool makes it a few nanoseconds. */
const pool = new Uint32Array(1024);
let poolUsed = pool.length;

export const nodeRandom: Random = {
  u32(): number {
    if (poolUsed === pool.length) {
      randomFillSync(pool);
      poolUsed = 0;
    }
    return pool[poolUsed++] as number;
  },
  fill: (bytes) => randomFillSync(bytes),
};

/** An application has few sockets to poll, and each event-loop iteration costs it CPU time. */
const APPLICATION_SLICE_MS = 1;

const realTime = { monotonicMs: realMonotonicMs };
/** setImmediate runs after the poll phase, in order of submission, with microtasks drained in between. */
const defer = (task: () => void): void => void realTimers.setImmediate(task);

/** The scheduler of a server's thread. */
export const nodeTasks: Tasks = createTasks(realTime, defer);
/** The scheduler of an application's thread, which its clients and embedded databases share. */
export const applicationTasks: Tasks = createTasks(realTime, defer, APPLICATION_SLICE_MS);

/**
 * Synchronous reads on the calling thread, for data that is probably in the page cache. Such a read takes a few
 * microseconds, and going through libuv's thread pool takes ten times as long.
 *
 * Node cannot predict whether a read will block on the device, so each read is timed, and waits are paid for from a
 * budget. Every synchronous read adds what the thread pool would have cost, and so does a tenth of the elapsed time.
 * While the budget is overdrawn, reads are asynchronous. Waiting therefore costs at most a tenth of the thread's time
 * beyond what it saves. With a fast device, most reads stay synchronous even if some of them miss the page cache.
 */
import { readFileSync, readSync } from 'node:fs';

/** Longer than any page cache hit, and shorter than a read from most devices. The time for the copy is added to it. */
const SLOW_MS = 0.1;
const COPIED_BYTES_PER_MS = 4 * 1024 * 1024;
/** The share of elapsed time that is added to the budget. */
const WAIT_SHARE = 0.1;
/** The CPU time that a read through the thread pool costs a busy store, including the second attempt of its request. */
const SAVED_MS = 0.08;
/** Caps the budget, because consecutive waits delay other requests regardless of earlier savings. */
const BUDGET_MS_MAX = 10;

/** The system calls that {@link InlineReads} needs. */
export interface InlineReadsSystem {
  nowMs(): number;
  /** Behaves like `fs.readSync`. */
  read(descriptor: number, target: Uint8Array, offset: number, length: number, position: number): number;
  /**
   * Returns the bytes that this thread has read from storage devices, or undefined if the system does not report them.
   */
  deviceBytes(): number | undefined;
}

const SYSTEM: InlineReadsSystem = {
  nowMs: () => performance.now(),
  read: readSync,
  deviceBytes: () => {
    try {
      const found = /^read_bytes: (\d+)$/m.exec(readFileSync('/proc/thread-self/io', 'latin1'));
      return found === null ? undefined : Number(found[1]);
    } catch {
      return undefined;
    }
  },
};

export class InlineReads {
  readonly #system: InlineReadsSystem;
  #budgetMs = BUDGET_MS_MAX;
  #updatedMs = 0;
  #deviceBytes: number | undefined = 0;

  constructor(system: InlineReadsSystem = SYSTEM) {
    this.#system = system;
  }

  /**
   * Returns false if the caller must use the asynchronous path, which also reports errors. `target` may then hold
   * anything.
   */
  tryRead(descriptor: number, target: Uint8Array, position: number): boolean {
    const beganMs = this.#system.nowMs();
    const budgetMs = Math.min(BUDGET_MS_MAX, this.#budgetMs + (beganMs - this.#updatedMs) * WAIT_SHARE);
    if (budgetMs < 0 || descriptor < 0) return false;
    let count = 0;
    try {
      count = this.#system.read(descriptor, target, 0, target.length, position);
    } catch {
      return false;
    }
    const endedMs = this.#system.nowMs();
    const tookMs = endedMs - beganMs;
    const waitedMs = tookMs > SLOW_MS + count / COPIED_BYTES_PER_MS ? tookMs : 0;
    const isExcused = waitedMs > budgetMs && !this.#waitedForDevice();
    this.#budgetMs = budgetMs + SAVED_MS - (isExcused ? 0 : waitedMs);
    this.#updatedMs = endedMs;
    return count === target.length;
  }

  /** Distinguishes a wait for the device from the thread having been descheduled. */
  #waitedForDevice(): boolean {
    const before = this.#deviceBytes;
    this.#deviceBytes = this.#system.deviceBytes();
    return this.#deviceBytes === undefined || this.#deviceBytes !== before;
  }
}

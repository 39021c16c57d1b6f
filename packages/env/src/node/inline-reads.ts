/**
 * Synchronous reads on the calling thread, for data that is probably in the page cache. Such a read takes a few
 * microseconds, and going through libuv's thread pool takes ten times as long.
 *
 * Node cannot predict whether a read will block on the device, so each read is timed. Fast reads earn credit, which
 * pays for short stalls. A stall that exceeds the credit disables synchronous reads for 100 times its duration. Wrong
 * guesses therefore cost at most 1% of the thread's time beyond what correct guesses saved.
 */
import { readFileSync, readSync } from 'node:fs';

/** Longer than any page cache hit, and shorter than a read from most devices. The time for the copy is added to it. */
const SLOW_MS = 0.1;
const COPIED_BYTES_PER_MS = 4 * 1024 * 1024;
const CLOSED_FACTOR = 100;
/** The minimum CPU time that a read through the thread pool costs the calling thread. */
const SPARED_MS = 0.015;
/** Caps the credit, because consecutive stalls delay other requests regardless of earlier savings. */
const CREDIT_MS_MAX = 2;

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
  #closedUntilMs = 0;
  #creditMs = 0;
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
    if (beganMs < this.#closedUntilMs || descriptor < 0) return false;
    let count = 0;
    try {
      count = this.#system.read(descriptor, target, 0, target.length, position);
    } catch {
      return false;
    }
    const endedMs = this.#system.nowMs();
    const tookMs = endedMs - beganMs;
    const isSlow = tookMs > SLOW_MS + count / COPIED_BYTES_PER_MS;
    if (!isSlow || !this.#waitedForDevice()) this.#creditMs = Math.min(CREDIT_MS_MAX, this.#creditMs + SPARED_MS);
    else if (tookMs <= this.#creditMs) this.#creditMs -= tookMs;
    else this.#closedUntilMs = endedMs + tookMs * CLOSED_FACTOR;
    return count === target.length;
  }

  /** Distinguishes a wait for the device from the thread having been descheduled. */
  #waitedForDevice(): boolean {
    const before = this.#deviceBytes;
    this.#deviceBytes = this.#system.deviceBytes();
    return this.#deviceBytes === undefined || this.#deviceBytes !== before;
  }
}

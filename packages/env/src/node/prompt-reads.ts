/**
 * Reads on the caller's thread, for bytes that the page cache probably holds: a call of the system takes a few microseconds then, a way
 * through libuv's pool with its promise ten times as long. Nothing in Node tells beforehand whether a read will wait for the device. So each
 * read is timed. A short wait is paid from what the reads before it have spared the thread. Any other closes this way for a hundred times as long:
 * wrong guesses take at most a hundredth of the thread more than right ones have given.
 */
import { readFileSync, readSync } from 'node:fs';

/** Longer than any call that finds its bytes in the page cache, shorter than most devices take. The copy comes on top. */
const SLOW_MS = 0.1;
const COPIED_BYTES_PER_MS = 4 * 1024 * 1024;
const CLOSED_FACTOR = 100;
/** What the way through the pool costs the caller's thread alone, at least. */
const SPARED_MS = 0.015;
/** Waits in a row hold up others, however much was spared before. */
const CREDIT_MS_MAX = 2;

/** What {@link PromptReads} needs of the system. */
export interface PromptReadsSystem {
  nowMs(): number;
  /** As `fs.readSync`. */
  read(descriptor: number, target: Uint8Array, offset: number, length: number, position: number): number;
  /** What this thread has read from devices so far, or undefined where the system does not tell. */
  deviceBytes(): number | undefined;
}

const SYSTEM: PromptReadsSystem = {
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

export class PromptReads {
  readonly #system: PromptReadsSystem;
  #closedUntilMs = 0;
  #creditMs = 0;
  #deviceBytes: number | undefined = 0;

  constructor(system: PromptReadsSystem = SYSTEM) {
    this.#system = system;
  }

  /** False: `target` may hold anything, and the caller reads in the slow way, which also tells of errors. */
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

  /** Or the thread only had no processor meanwhile. */
  #waitedForDevice(): boolean {
    const before = this.#deviceBytes;
    this.#deviceBytes = this.#system.deviceBytes();
    return this.#deviceBytes === undefined || this.#deviceBytes !== before;
  }
}

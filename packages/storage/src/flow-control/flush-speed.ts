/**
 * Estimates the flush throughput from the engine's signals. A drop in memtable memory means that a flush has finished,
 * and the freed bytes divided by the time since the previous flush give its speed. Memtables that are flushed together
 * count as one flush.
 */
import type { EngineSignals } from '@tessera/engine';

/** The weight of the latest flush in the moving average. */
const NEWEST_WEIGHT = 0.5;
/** Smaller flushes are ignored, because syncs and the sampling delay dominate their duration. */
const TELLING_BYTES_MIN = 512 * 1024; // DRAWN: 512
/** Sampling stops while there are no writes. After a longer gap, the end time of a flush is unknown. */
const SILENCE_MS_MAX = 1000;

export class FlushSpeed {
  #bytesPerSec = Number.POSITIVE_INFINITY;
  /** The speeds of the last two flushes. */
  #recent: readonly number[] = [Number.POSITIVE_INFINITY];
  #waiting = 0;
  /** The number of memtables in the flush in progress. */
  #flushing = 0;
  #memtableBytes = 0;
  /** The observed start time of the flush in progress. */
  #startMs = 0;
  #observedMs = 0;

  /** Bytes per second, or Infinity until there is a measurement. */
  get bytesPerSec(): number {
    return this.#bytesPerSec;
  }

  /** The higher speed of the last two flushes, or Infinity. A single stall of the disk does not lower it. */
  get sustainedBytesPerSec(): number {
    return Math.max(...this.#recent);
  }

  /** How long the flush in progress had been running at the last observation. */
  get runningMs(): number {
    return this.#observedMs - this.#startMs;
  }

  observe({ immutableMemtables, memtableBytes }: EngineSignals, nowMs: number): void {
    const seconds = (nowMs - this.#startMs) / 1000;
    const freedBytes = this.#memtableBytes - memtableBytes;
    // A flush has started and ended between two observations.
    if (this.#waiting === 0 && freedBytes >= TELLING_BYTES_MIN) this.#recent = [Number.POSITIVE_INFINITY];
    if (this.#waiting === 0 || seconds <= 0) this.#startMs = nowMs;
    else if (immutableMemtables < this.#waiting || freedBytes >= TELLING_BYTES_MIN) {
      const isTelling = freedBytes >= TELLING_BYTES_MIN && nowMs - this.#observedMs <= SILENCE_MS_MAX;
      if (isTelling) this.#learn(freedBytes / seconds);
      this.#startMs = nowMs;
    } else {
      // A flush that is still running already gives an upper bound on the speed.
      const meanBytes = memtableBytes / (immutableMemtables + 1);
      if (meanBytes >= TELLING_BYTES_MIN)
        this.#bytesPerSec = Math.min(this.#bytesPerSec, (this.#flushing * meanBytes) / seconds);
    }
    if (this.#startMs === nowMs) this.#flushing = immutableMemtables;
    this.#observedMs = nowMs;
    this.#waiting = immutableMemtables;
    this.#memtableBytes = memtableBytes;
  }

  #learn(bytesPerSec: number): void {
    const last = this.#bytesPerSec;
    this.#bytesPerSec = Number.isFinite(this.#recent[0]) ? last + (bytesPerSec - last) * NEWEST_WEIGHT : bytesPerSec;
    this.#recent = [bytesPerSec, this.#recent[0] as number];
  }
}

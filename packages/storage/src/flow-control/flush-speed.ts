/**
 * Estimates the flush throughput from the engine's signals. A drop in memtable memory means that a flush has finished,
 * and the freed bytes divided by the time since the previous flush give its speed. Memtables that are flushed together
 * count as one flush.
 */
import type { EngineSignals } from '@tessera/engine';

/** The weight of the latest flush in the moving average. */
const NEWEST_WEIGHT = 0.5;
/** Smaller flushes are ignored, because syncs and the sampling delay dominate their duration. */
const TELLING_BYTES_MIN = 1024 * 1024;
/** Sampling stops while there are no writes. After a longer gap, the end time of a flush is unknown. */
const SILENCE_MS_MAX = 1000;

export class FlushSpeed {
  #bytesPerSec = Number.POSITIVE_INFINITY;
  /** Whether a flush has been timed. Until then, `bytesPerSec` is only an upper bound. */
  isMeasured = false;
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

  /** How long the flush in progress had been running at the last observation. */
  get runningMs(): number {
    return this.#observedMs - this.#startMs;
  }

  observe({ immutableMemtables, memtableBytes }: EngineSignals, nowMs: number): void {
    const seconds = (nowMs - this.#startMs) / 1000;
    const freedBytes = this.#memtableBytes - memtableBytes;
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
    this.#bytesPerSec = this.isMeasured ? last + (bytesPerSec - last) * NEWEST_WEIGHT : bytesPerSec;
    this.isMeasured = true;
  }
}

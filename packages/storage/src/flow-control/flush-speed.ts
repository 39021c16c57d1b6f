/**
 * How fast memtables get to disk, as seen from outside: when they take less memory, a flush has ended, and what it took since the one before is its speed. Flushes of all
 * full memtables together count as one.
 */
import type { EngineSignals } from '@tessera/engine';

/** Weight of the newest flush. */
const NEWEST_WEIGHT = 0.5;
/** The time of a smaller flush is that of its syncs, and of the wait until somebody looks. */
const TELLING_BYTES_MIN = 1024 * 1024;
/** Nobody looks while nobody writes: after a longer silence it is not known when a flush ended. */
const SILENCE_MS_MAX = 1000;

export class FlushSpeed {
  #bytesPerSec = Number.POSITIVE_INFINITY;
  #waiting = 0;
  #memtableBytes = 0;
  /** When the flush under way began, as far as anybody saw. */
  #startMs = 0;
  #observedMs = 0;

  /** Bytes a second; Infinity as long as nobody knows. */
  get bytesPerSec(): number {
    return this.#bytesPerSec;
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
      // One that takes longer than the last ones did: it is slower than they were, whenever it ends.
      const meanBytes = memtableBytes / (immutableMemtables + 1);
      if (meanBytes >= TELLING_BYTES_MIN) this.#bytesPerSec = Math.min(this.#bytesPerSec, meanBytes / seconds);
    }
    this.#observedMs = nowMs;
    this.#waiting = immutableMemtables;
    this.#memtableBytes = memtableBytes;
  }

  #learn(bytesPerSec: number): void {
    const last = this.#bytesPerSec;
    this.#bytesPerSec = last === Number.POSITIVE_INFINITY ? bytesPerSec : last + (bytesPerSec - last) * NEWEST_WEIGHT;
  }
}

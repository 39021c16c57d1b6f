/**
 * The delays that flow control imposes on writes, as TiKV reports RocksDB's write stalls. TiKV's alert fires while
 * a value is higher than ten minutes earlier, so the statistics cover only recent writes and return to zero.
 */
import type { Clock } from '@tessera/env';
import { family } from '@tessera/profiling/metrics';

/** Long enough for the alert, which waits for one minute, to see a single stall. */
const WINDOW_MS = 300_000;
/** Enough for a 99th percentile. Older delays are overwritten. */
const SAMPLES_MAX = 1024;

export class WriteStalls {
  readonly #clock: Clock;
  readonly #samples: { readonly atMs: number; readonly micros: number }[] = [];
  #count = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(delayMs: number): void {
    this.#samples[this.#count++ % SAMPLES_MAX] = { atMs: this.#clock.monotonicMs(), micros: delayMs * 1000 };
  }

  text(): string {
    const sinceMs = this.#clock.monotonicMs() - WINDOW_MS;
    const delays = this.#samples.flatMap(({ atMs, micros }) => (atMs > sinceMs ? [micros] : [])).sort((a, b) => a - b);
    const rank = (share: number): number => delays[Math.ceil(share * delays.length) - 1] ?? 0;
    const average = delays.reduce((sum, micros) => sum + micros, 0) / Math.max(1, delays.length);
    const values = { median: rank(0.5), percentile95: rank(0.95), percentile99: rank(0.99), average, max: rank(1) };
    return family(
      'tikv_engine_write_stall',
      'gauge',
      'Microseconds for which flow control delayed a write, over the delayed writes of the last five minutes',
      Object.entries(values).map(([name, value]) => [`db="kv",type="write_stall_${name}"`, Math.round(value)]),
    );
  }
}

/**
 * Measures event loop lag, under the names of prom-client's default metrics. prom-client reports the time between two
 * timer samples, so an idle loop shows the whole interval as lag, and the values are meaningless if no sample falls
 * between two scrapes.
 */
import { type Clock, setTick, type Timer } from '@tessera/env';
import { Gauge, type Registry } from 'prom-client';

/** Ten samples per second cost an idle store a few hundredths of a percent of a core. A shorter stall may be missed. */
const SAMPLE_MS = 100;
/** One minute of samples. If there is no scrape, only the latest samples are kept. */
const SAMPLES_MAX = 600;
const PREFIX = 'nodejs_eventloop_lag';
const HELP: readonly (readonly [string, string])[] = [
  ['', 'Lag of event loop in seconds.'],
  ['_min', 'The minimum recorded event loop delay.'],
  ['_max', 'The maximum recorded event loop delay.'],
  ['_mean', 'The mean of the recorded event loop delays.'],
  ['_stddev', 'The standard deviation of the recorded event loop delays.'],
  ['_p50', 'The 50th percentile of the recorded event loop delays.'],
  ['_p90', 'The 90th percentile of the recorded event loop delays.'],
  ['_p99', 'The 99th percentile of the recorded event loop delays.'],
];

export class LagMetrics {
  readonly #clock: Clock;
  /** The lag samples since the last scrape, in seconds. */
  #samples: number[] = [];
  #latest = 0;
  #timer: Timer;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#timer = this.#sample();
  }

  #sample(): Timer {
    const dueMs = this.#clock.monotonicMs() + SAMPLE_MS;
    return setTick(this.#clock, SAMPLE_MS, (wasParked) => {
      this.#latest = wasParked === true ? 0 : Math.max(0, this.#clock.monotonicMs() - dueMs) / 1000;
      this.#samples.push(this.#latest);
      if (this.#samples.length > SAMPLES_MAX) this.#samples.shift();
      this.#timer = this.#sample();
    });
  }

  /** Replaces prom-client's event loop metrics in `registry`. */
  register(registry: Registry): void {
    const gauges = new Map<string, Gauge>();
    const show = (): void => {
      for (const [suffix, value] of Object.entries(this.#take())) gauges.get(suffix)?.set(value);
    };
    for (const [suffix, help] of HELP) {
      const name = `${PREFIX}${suffix}_seconds`;
      registry.removeSingleMetric(name);
      // The first gauge is collected first, and sets all of them.
      const collect = suffix === '' ? show : undefined;
      gauges.set(suffix, new Gauge({ name, help, registers: [registry], ...(collect && { collect }) }));
    }
  }

  /** Returns the statistics since the last call, by metric name suffix. */
  #take(): Readonly<Record<string, number>> {
    const sorted = this.#samples.sort((a, b) => a - b);
    this.#samples = [];
    const count = sorted.length;
    const rank = (share: number): number => sorted[Math.max(0, Math.ceil(share * count) - 1)] ?? 0;
    const mean = count === 0 ? 0 : sorted.reduce((sum, lag) => sum + lag, 0) / count;
    const variance = count === 0 ? 0 : sorted.reduce((sum, lag) => sum + (lag - mean) ** 2, 0) / count;
    const ranks = { _min: rank(0), _max: rank(1), _p50: rank(0.5), _p90: rank(0.9), _p99: rank(0.99) };
    return { '': this.#latest, ...ranks, _mean: mean, _stddev: Math.sqrt(variance) };
  }

  close(): void {
    this.#timer.cancel();
  }
}

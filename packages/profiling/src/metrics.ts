/**
 * Prometheus metrics for hot paths. Samples are counted in plain arrays and formatted only on a scrape. By comparison,
 * prom-client hashes the label set on every observation, which takes about 1 us.
 */
import type { Env } from '@tessera/env';

export type Sample = readonly [labels: string, value: number | bigint];

/** Formats a metric family in the Prometheus text format. Each sample's labels are preformatted or empty. */
export function family(name: string, type: 'counter' | 'gauge', help: string, samples: readonly Sample[]): string {
  const lines = samples.map(([labels, value]) => `${name}${labels === '' ? '' : `{${labels}}`} ${value}\n`);
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`;
}

/** Returns the upper bounds of `count` buckets: `start`, `start * factor`, and so on. */
export function exponentialBuckets(start: number, factor: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => start * factor ** i);
}

/** A histogram with one series per label set. All label sets must be known at construction. */
export class HistogramFamily {
  readonly #name: string;
  readonly #help: string;
  readonly #bounds: readonly number[];
  /** The preformatted labels of each series, such as `type="raw_get",priority="unknown"`, or an empty string. */
  readonly #labels: readonly string[];
  readonly #counts: Float64Array;
  readonly #sums: Float64Array;

  constructor(name: string, help: string, bounds: readonly number[], labels: readonly string[] = ['']) {
    this.#name = name;
    this.#help = help;
    this.#bounds = bounds;
    this.#labels = labels;
    this.#counts = new Float64Array(labels.length * (bounds.length + 1));
    this.#sums = new Float64Array(labels.length);
  }

  /** Records `times` observations of `value` in the series with the index `series`. */
  observe(series: number, value: number, times = 1): void {
    const bounds = this.#bounds;
    let bucket = 0;
    while (bucket < bounds.length && value > (bounds[bucket] as number)) bucket++;
    const at = series * (bounds.length + 1) + bucket;
    this.#counts[at] = (this.#counts[at] as number) + times;
    this.#sums[series] = (this.#sums[series] as number) + value * times;
  }

  /** Returns the number of observations in a series. */
  count(series: number): number {
    const width = this.#bounds.length + 1;
    return this.#counts.subarray(series * width, (series + 1) * width).reduce((sum, n) => sum + n, 0);
  }

  /** Returns the number of observations in each bucket, summed over all series except `excluded`. */
  bucketTotals(excluded: number): number[] {
    const width = this.#bounds.length + 1;
    const totals = new Array<number>(width).fill(0);
    for (let at = 0; at < this.#counts.length; at++) {
      if (Math.floor(at / width) === excluded) continue;
      totals[at % width] = (totals[at % width] as number) + (this.#counts[at] as number);
    }
    return totals;
  }

  /** Formats the non-empty series in the Prometheus text format. */
  text(): string {
    let out = `# HELP ${this.#name} ${this.#help}\n# TYPE ${this.#name} histogram\n`;
    const width = this.#bounds.length + 1;
    for (let series = 0; series < this.#labels.length; series++) {
      const labels = this.#labels[series] as string;
      const comma = labels === '' ? '' : ',';
      const braces = labels === '' ? '' : `{${labels}}`;
      const total = this.count(series);
      if (total === 0) continue;
      let below = 0;
      for (let bucket = 0; bucket < width; bucket++) {
        below += this.#counts[series * width + bucket] as number;
        const bound = bucket === width - 1 ? '+Inf' : String(this.#bounds[bucket]);
        out += `${this.#name}_bucket{${labels}${comma}le="${bound}"} ${below}\n`;
      }
      out += `${this.#name}_sum${braces} ${this.#sums[series]}\n${this.#name}_count${braces} ${total}\n`;
    }
    return out;
  }
}

/** A histogram that creates its series on demand. Do not use it on hot paths. */
export class GrowingHistogram {
  readonly #name: string;
  readonly #help: string;
  readonly #bounds: readonly number[];
  readonly #families = new Map<string, HistogramFamily>();

  constructor(name: string, help: string, bounds: readonly number[]) {
    this.#name = name;
    this.#help = help;
    this.#bounds = bounds;
  }

  observe(labels: string, value: number): void {
    let one = this.#families.get(labels);
    if (one === undefined) {
      one = new HistogramFamily(this.#name, this.#help, this.#bounds, [labels]);
      this.#families.set(labels, one);
    }
    one.observe(0, value);
  }

  /** Drops the series whose labels `isWanted` rejects. */
  retain(isWanted: (labels: string) => boolean): void {
    for (const labels of this.#families.keys()) if (!isWanted(labels)) this.#families.delete(labels);
  }

  text(): string {
    return [...this.texts()].join('');
  }

  /** Yields the parts of {@link text}, one for each label set. */
  *texts(): Generator<string, void, undefined> {
    const [first = new HistogramFamily(this.#name, this.#help, this.#bounds), ...others] = this.#families.values();
    yield first.text();
    for (const one of others) yield one.text().replace(/^#.*\n/gm, '');
  }
}

/** Prometheus's standard metrics of a process on which the official dashboards and alerts rely. */
export const PROCESS_METRICS = [
  'process_start_time_seconds',
  'process_cpu_seconds_total',
  'process_resident_memory_bytes',
] as const;

/** Create it when the server starts. A figure that the environment does not measure is left out. */
export class ProcessMetrics {
  readonly #env: Pick<Env, 'machine' | 'memory'>;
  readonly #startSeconds: number;

  constructor(env: Pick<Env, 'clock' | 'machine' | 'memory'>) {
    this.#env = env;
    this.#startSeconds = env.clock.wallMs() / 1000;
  }

  text(): string {
    const [start, cpu, resident] = PROCESS_METRICS;
    const { machine, memory } = this.#env;
    return [
      family(start, 'gauge', 'Start time of the server in Unix seconds', [['', this.#startSeconds]]),
      family(cpu, 'counter', 'CPU time of the process', machine ? [['', machine.processCpuSeconds()]] : []),
      family(resident, 'gauge', 'Resident memory of the process', memory ? [['', memory.usedBytes()]] : []),
    ].join('');
  }
}

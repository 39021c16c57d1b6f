/**
 * Compares schedulers on model stores under the same load and seed. It measures the imbalance between stores, the time
 * that they spend over capacity, and the number of moves.
 */
import { ModelCluster } from '@tessera/pd/testing';
import { HOUR_MS, LOAD_NAMES, LOADS, type LoadName, type RegionLoad } from './loads.ts';

const STORES = ['a', 'b', 'c', 'd'];
const REGIONS = 48;
const STEP_MS = 1000;
const SAMPLE_MS = 10_000;
/** The schedulers learn for two days and are evaluated on the third. */
const LEARN_HOURS = 48;
const JUDGED_HOURS = 24;
/** A store's capacity as a multiple of its share of the highest peak. */
const SPARE = 1.15;

const PLAIN = ['balance-leader-scheduler', 'balance-region-scheduler', 'balance-hot-region-scheduler'];
const CONTESTANTS: Readonly<Record<string, readonly string[]>> = {
  plain: PLAIN,
  forecast: [...PLAIN, 'forecast-leader-scheduler'],
};

interface Verdict {
  /** The 99th percentile over time of the busiest store's load divided by the mean load. */
  readonly p99: number;
  /** The mean of that ratio over time. */
  readonly mean: number;
  /** The fraction of time that stores spend over capacity. */
  readonly overCapacity: number;
  /** Operators that were started. */
  readonly moves: number;
}

/** Returns the peak total load of all regions on the evaluated day. */
function peakOf(load: RegionLoad): number {
  let peak = 0;
  for (let ms = LEARN_HOURS * HOUR_MS; ms < (LEARN_HOURS + JUDGED_HOURS) * HOUR_MS; ms += HOUR_MS / 6) {
    let sum = 0;
    for (let region = 1; region <= REGIONS; region++) sum += load(region, ms);
    peak = Math.max(peak, sum);
  }
  return peak;
}

function judge(load: RegionLoad, schedulers: readonly string[], seed: number): Verdict {
  const sizes = { regions: REGIONS, initial: [1, 2, 3], sizeMib: () => 96 };
  const cluster = new ModelCluster({ seed, stores: STORES, stepMs: STEP_MS, ...sizes });
  cluster.schedule(...schedulers);
  cluster.reads = ({ id }) => load(id, cluster.nowMs);
  cluster.run(LEARN_HOURS * HOUR_MS);
  const capacity = (peakOf(load) / STORES.length) * SPARE;
  const before = cluster.log.length;
  const found: number[] = [];
  let over = 0;
  for (let passedMs = 0; passedMs < JUDGED_HOURS * HOUR_MS; passedMs += SAMPLE_MS) {
    cluster.run(SAMPLE_MS);
    const reads = cluster.readsByStore();
    found.push((Math.max(...reads) * reads.length) / reads.reduce((sum, each) => sum + each, 0));
    over += reads.filter((each) => each > capacity).length / reads.length;
  }
  found.sort((a, b) => a - b);
  return {
    p99: found[Math.floor(found.length * 0.99)] ?? 0,
    mean: found.reduce((sum, each) => sum + each, 0) / found.length,
    overCapacity: over / found.length,
    moves: cluster.log.slice(before).filter((line) => line.includes('operator started')).length,
  };
}

/** Prints the means over all seeds as a Markdown table, row by row. */
export function judgeSchedulers(
  { load, seeds }: { readonly load: LoadName | undefined; readonly seeds: number },
  print: (line: string) => void,
): void {
  print('| load | schedulers | imbalance, p99 | mean | over capacity | moves |\n|---|---|---|---|---|---|');
  for (const name of load === undefined ? LOAD_NAMES : [load]) {
    for (const [contestant, schedulers] of Object.entries(CONTESTANTS)) {
      const found = Array.from({ length: seeds }, (_, at) => judge(LOADS[name].make(at + 1), schedulers, at + 1));
      const mean = (of: (one: Verdict) => number): number => found.reduce((sum, one) => sum + of(one), 0) / seeds;
      const cells = [
        mean(({ p99 }) => p99).toFixed(2),
        mean((one) => one.mean).toFixed(2),
        `${(100 * mean(({ overCapacity }) => overCapacity)).toFixed(2)} %`,
        mean(({ moves }) => moves).toFixed(0),
      ];
      print(`| ${name} | ${contestant} | ${cells.join(' | ')} |`);
    }
  }
}

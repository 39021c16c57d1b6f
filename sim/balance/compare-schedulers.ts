/**
 * Compares schedulers on model stores under the same load and seed. It measures the imbalance between stores, the time
 * that they spend over capacity, and the number of moves. Moves take time and add to the load of the stores involved.
 */
import { ModelCluster } from '@tessera/pd/testing';
import { HOUR_MS, LOAD_NAMES, LOADS, type LoadName, MINUTE_MS, type RegionLoad } from './loads.ts';

const STORES = ['a', 'b', 'c', 'd'];
const REGIONS = 48;
/** Every step of an operator takes at least this long. A snapshot of a region takes another 10 s. */
const STEP_MS = 10_000;
/** The schedulers learn for two days and are evaluated on the third. */
const LEARN_MS = 48 * HOUR_MS;
const MEASURED_MS = 24 * HOUR_MS;
/** A store's capacity as a multiple of its share of the highest peak. */
const SPARE = 1.1;
/** A new leader has a cold block cache, so its requests cost this much more for {@link WARM_UP_MS}. */
const COLD_COST = 0.5;
const WARM_UP_MS = 20_000;
/** The fraction of its capacity that a store spends on sending or receiving one snapshot. */
const SNAPSHOT_COST = 0.1;

const DEFAULT = ['balance-leader-scheduler', 'balance-region-scheduler', 'balance-hot-region-scheduler'];
const CONTESTANTS: Readonly<Record<string, readonly string[]>> = {
  default: DEFAULT,
  forecast: [...DEFAULT, 'forecast-leader-scheduler'],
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

/** Returns the load of every region, by region ID minus one. */
function loadsAt(load: RegionLoad, minute: number): number[] {
  return Array.from({ length: REGIONS }, (_, i) => load(i + 1, minute * MINUTE_MS));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, each) => total + each, 0);
}

/** Returns a function that computes the work of each store, including the cost of moves. Call it after every step. */
function workMeter(cluster: ModelCluster, capacity: number): () => number[] {
  const leaders = new Map([...cluster.regions.values()].map(({ id, leader }) => [id, { leader, warmMs: 0 }]));
  return () => {
    const work = STORES.map(() => 0);
    const charge = (storeId: number, amount: number): void => {
      work[storeId - 1] = (work[storeId - 1] ?? 0) + amount;
    };
    for (const region of cluster.regions.values()) {
      const { id, leader, peers } = region;
      if (leaders.get(id)?.leader !== leader) leaders.set(id, { leader, warmMs: cluster.nowMs + WARM_UP_MS });
      const leaderStore = peers.find((peer) => peer.id === leader)?.storeId ?? 0;
      const isCold = cluster.nowMs < (leaders.get(id)?.warmMs ?? 0);
      charge(leaderStore, cluster.reads(region) * (isCold ? 1 + COLD_COST : 1));
      for (const { storeId, readyMs } of peers) {
        if (readyMs <= cluster.nowMs) continue;
        charge(leaderStore, SNAPSHOT_COST * capacity);
        charge(storeId, SNAPSHOT_COST * capacity);
      }
    }
    return work;
  };
}

/** `minutes` holds the region loads of each minute. */
function measure(minutes: readonly (readonly number[])[], schedulers: readonly string[], seed: number): Verdict {
  const cluster = new ModelCluster({
    seed,
    stores: STORES,
    stepMs: STEP_MS,
    regions: REGIONS,
    initial: [1, 2, 3],
    sizeMib: () => 96,
  });
  cluster.schedule(...schedulers);
  // No store fails, so the checkers would only slow the run down.
  for (const name of ['replica', 'rule', 'merge']) cluster.coordinator.checkers.pause(name, Number.POSITIVE_INFINITY);
  cluster.reads = ({ id }) => minutes[Math.floor(cluster.nowMs / MINUTE_MS)]?.[id - 1] ?? 0;
  cluster.run(LEARN_MS);
  const capacity = (Math.max(...minutes.slice(LEARN_MS / MINUTE_MS).map(sum)) / STORES.length) * SPARE;
  const measure = workMeter(cluster, capacity);
  const before = cluster.log.length;
  const imbalances: number[] = [];
  let over = 0;
  cluster.run(MEASURED_MS, () => {
    const work = measure();
    imbalances.push((Math.max(...work) * work.length) / sum(work));
    over += work.filter((each) => each > capacity).length / work.length;
  });
  imbalances.sort((a, b) => a - b);
  return {
    p99: imbalances[Math.floor(imbalances.length * 0.99)] ?? 0,
    mean: sum(imbalances) / imbalances.length,
    overCapacity: over / imbalances.length,
    moves: cluster.log.slice(before).filter((line) => line.includes('operator started')).length,
  };
}

/** Prints the means over all seeds as a Markdown table, row by row. */
export function compareSchedulers(
  { load, seeds }: { readonly load: LoadName | undefined; readonly seeds: number },
  print: (line: string) => void,
): void {
  print('| load | schedulers | imbalance, p99 | mean | over capacity | moves |\n|---|---|---|---|---|---|');
  for (const name of load === undefined ? LOAD_NAMES : [load]) {
    const bySeed = Array.from({ length: seeds }, (_, at) => {
      const made = LOADS[name].make(at + 1);
      return Array.from({ length: (LEARN_MS + MEASURED_MS) / MINUTE_MS + 1 }, (_, minute) => loadsAt(made, minute));
    });
    for (const [contestant, schedulers] of Object.entries(CONTESTANTS)) {
      const found = bySeed.map((minutes, at) => measure(minutes, schedulers, at + 1));
      const mean = (of: (one: Verdict) => number): number => sum(found.map(of)) / seeds;
      const cells = [
        mean(({ p99 }) => p99).toFixed(3),
        mean((one) => one.mean).toFixed(3),
        `${(100 * mean(({ overCapacity }) => overCapacity)).toFixed(3)} %`,
        mean(({ moves }) => moves).toFixed(0),
      ];
      print(`| ${name} | ${contestant} | ${cells.join(' | ')} |`);
    }
  }
}

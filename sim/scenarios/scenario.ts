/** The scenario type and the settings that most scenarios share. */
import type { LsmOptions } from '@tessera/engine';
import type { RaftstoreConfig } from '@tessera/raftstore';
import type { StoreConfig } from '@tessera/store';
import { type Mix, USUAL_MIX } from '../raw/workload.ts';
import type { Rates } from '../runner/plan.ts';

export type LoadName =
  | 'raw'
  | 'bank'
  | 'ledger'
  | 'lists'
  | 'coordinators'
  | 'counters'
  | 'deadlocks'
  | 'collector'
  | 'modes'
  | 'feeds'
  | 'logs'
  | 'serializable'
  | 'tables'
  | 'constraints'
  /** The key-value API and the client's bulk calls (`app/`). */
  | 'application'
  /** Caches of raw keys that watches keep up to date, without transactions. */
  | 'caches'
  /** Direct requests to each PD member, without transactions. */
  | 'pd';

/** The parts of the workload `application`. */
export const APP_PARTS = ['ordered', 'bulk', 'imports', 'ranges', 'slots', 'counters', 'locks', 'queues'] as const;
export type AppPart = (typeof APP_PARTS)[number] | 'raw' | 'gc' | 'migrations' | 'flashbacks' | 'queries';

export interface Scenario extends Rates {
  readonly about: string;
  /** True runs the real PD, stores and client over gRPC. False runs stores alone. */
  readonly product: boolean;
  /** The workload. All except `raw` need a whole-product run. */
  readonly load: LoadName;
  /** The API version of stores and client. Whole-product runs only. */
  readonly apiVersion: 1 | 2;
  /** Lets PD merge regions that are a second old. Whole-product runs only. */
  readonly merges: boolean;
  /** The number of PD members, by default one. Whole-product runs only. */
  readonly pds?: number;
  /** PD's `max-store-group-size`. Whole-product runs only. */
  readonly storeGroupSize?: number;
  /** The minimum and maximum number of stores. */
  readonly stores: readonly [number, number];
  readonly mix: Mix;
  /** The number of keys that compare-and-swap uses. */
  readonly chains: number;
  readonly memtableKib: readonly number[];
  /** The possible probabilities of losing a message. */
  readonly loss: readonly number[];
  readonly duplication: readonly number[];
  readonly delayMs: readonly number[];
  /** Settings that differ between the stores of one cluster. They are assigned round-robin. */
  readonly paces?: readonly Partial<RaftstoreConfig>[];
  /**
   * The minimum and maximum initial number of regions, by default one. All but the first stay empty. Store-only runs.
   */
  readonly regions?: readonly [number, number];
  /**
   * After the faults end, every region must have a leader within `withinMs`, after at most `elections` elections per
   * region plus two.
   */
  readonly settles?: { readonly withinMs: number; readonly elections: number };
  /** Stores cannot fetch key ranges from each other. Store-only runs. Default false. */
  readonly withoutFetchRange?: boolean;
  /** Makes every third store pose as a TiKV store. Store-only runs. Default false. */
  readonly guests?: boolean;
  /** The probability that a snapshot stream breaks during its last checks. Store-only runs. Default 0. */
  readonly lateBreaks?: number;
  /** The possible sizes of a store's memory budget. Store-only runs. By default, it has no limit. */
  readonly budgetKib?: readonly number[];
  /** The probability that a reservation of memory is denied at first. Whole-product runs. Default 0. */
  readonly memoryDenials?: number;
  /** The share of an application's calls that have a short timeout or are aborted, among those that can. */
  readonly limitShare?: number;
  /** The possible shares of the product's thresholds that get a drawn value (`runner/thresholds.ts`). */
  readonly thresholdShares: readonly number[];
  /** The source files whose thresholds most seeds draw, because their intervals are longer than a run. */
  readonly hurried?: readonly string[];
  /** The share of the blind writes that ingest an SST file. Store-only runs. Default 0. */
  readonly ingestions?: number;
  /** Adds the workload of `raw/engine-load.ts`. Store-only runs. */
  readonly loadsEngine?: boolean;
  /** Lets the seed also draw the faults, operators, topology and further workloads (`draw-scenario.ts`). */
  readonly isDrawn?: boolean;
  /** Overrides the drawn options of the engine. */
  readonly engine?: Partial<LsmOptions>;
  /** Overrides the drawn configuration of the stores. Whole-product runs only. */
  readonly storeConfig?: Partial<StoreConfig>;
  /** Runs the application on an embedded database, which its processes share. */
  readonly isEmbedded?: boolean;
  /** Adds bursts of work that are hours to months apart, over which resources must level off. */
  readonly ages?: boolean;
  /** Ends with the loss of two of three stores and an unsafe recovery. Whole-product runs only. */
  readonly losesQuorum?: boolean;
  /** The parts of the application that run, next to any other `load` and on other keys. Whole-product runs only. */
  readonly parts?: readonly AppPart[];
}

export const BASE: Omit<Scenario, 'about' | 'faults'> = {
  product: false,
  load: 'raw',
  apiVersion: 1,
  merges: false,
  thresholdShares: [0.1, 0.3, 0.5, 0.7],
  stores: [3, 5],
  mix: USUAL_MIX,
  chains: 3,
  faultEveryMs: 2500,
  orderEveryMs: 700,
  orders: { split: 3, transfer: 4, members: 12 },
  callEveryMs: 20,
  memtableKib: [8, 32, 128],
  loss: [0, 0.01, 0.05],
  duplication: [0, 0.02, 0.1],
  delayMs: [2, 10, 40],
};

/** An engine with many levels and a tiny cache, whose compactions run concurrently. */
export const DEEP_ENGINE = {
  compactionsMax: 4,
  level0CompactionTrigger: 2,
  levelBaseBytes: 4096,
  levelSizeFactor: 2,
  tableBytes: 2048,
  blockCacheBytes: 4096,
} as const satisfies Partial<LsmOptions>;

/** CPU stalls and starvation as the only faults. */
export const STALLS = {
  ...BASE,
  stores: [3, 3],
  faultEveryMs: 2500,
  faults: { stall: 3, starve: 1 },
  orderEveryMs: 5000,
  orders: { transfer: 1 },
  callEveryMs: 12,
  mix: { put: 25, get: 50, swap: 15, append: 5, list: 5 },
  loss: [0],
  duplication: [0],
  delayMs: [2, 10],
  settles: { withinMs: 15_000, elections: 1 },
} as const satisfies Partial<Scenario>;

/** Swaps on one key, which read from disk while leadership moves. */
export const SWAPPING = {
  ...BASE,
  callEveryMs: 5,
  chains: 1,
  loss: [0],
  delayMs: [2, 10],
  memtableKib: [1, 2],
} as const satisfies Partial<Scenario>;

/** Replicas that lag and catch up by snapshot. */
export const LAGGING = {
  ...BASE,
  stores: [4, 6],
  faultEveryMs: 600,
  callEveryMs: 8,
  memtableKib: [64, 256],
  loss: [0, 0.01],
} as const;

/** The whole product under drawn faults and operators. */
export const TXN = {
  ...BASE,
  product: true,
  faultEveryMs: 3000,
  isDrawn: true,
  faults: {},
  orderEveryMs: 1000,
  delayMs: [1, 5],
} as const;

/** Three PD members, which get more faults than the stores. */
export const PDS = {
  ...BASE,
  product: true,
  pds: 3,
  stores: [3, 4],
  faultEveryMs: 1200,
  faults: {
    'pd-down': 6,
    'pd-stall': 6,
    'pd-cut': 8,
    'pd-clock': 5,
    'stale-names': 2,
    'slow-lookups': 1,
    kill: 1,
    isolate: 1,
  },
  orderEveryMs: 700,
  orders: { resign: 2, split: 2, transfer: 1, scatter: 3 },
  mix: { swap: 30, get: 40, append: 15, list: 10, scan: 5 },
  callEveryMs: 15,
  delayMs: [1, 5],
} as const satisfies Partial<Scenario>;

/** The scenarios in which the application's API is the workload. */
import { DEEP_ENGINE, type Scenario, TXN } from '../scenarios/scenario.ts';

const APPLICATION = { ...TXN, load: 'application', stores: [3, 4], callEveryMs: 80 } as const;
const EMBEDDED = {
  ...APPLICATION,
  isEmbedded: true,
  orders: { split: 1 },
  orderEveryMs: 5000,
  callEveryMs: 30,
} as const;
const AGING = {
  ages: true,
  isDrawn: false,
  faults: { 'time-jump': 1 },
  parts: ['ordered', 'slots', 'counters', 'locks', 'queues', 'gc'],
  orders: { split: 1 },
  orderEveryMs: 5000,
  callEveryMs: 200,
  stores: [3, 3],
  memtableKib: [32],
  // Bounded caches must fill up, or they would appear to grow.
  thresholdShares: [1],
  engine: { blockCacheBytes: 4096 },
} as const;

export const APP_SCENARIOS = {
  application: { ...APPLICATION, about: 'the key-value API on a cluster' },
  embedded: { ...EMBEDDED, about: 'the key-value API in processes that share an embedded database' },
  overload: {
    ...APPLICATION,
    about: 'raw keys of API V2 and large transactions, on stores with slow or full disks and scarce memory',
    isDrawn: false,
    apiVersion: 2,
    stores: [3, 3],
    parts: ['raw', 'bulk', 'gc'],
    faults: { 'slow-disk': 3, 'disk-lag': 1, 'disk-fills': 2 },
    faultEveryMs: 800,
    orders: { split: 1, transfer: 1 },
    callEveryMs: 40,
    memtableKib: [4, 8],
    memoryDenials: 0.2,
    storeConfig: {
      'storage.flow-control.l0-files-threshold': 4,
      'storage.flow-control.memtables-threshold': 2,
      'gc.enable-compaction-filter': true,
    },
  },
  aborts: {
    ...APPLICATION,
    about: 'overlapping raw calls that time out or are aborted',
    isDrawn: false,
    stores: [1, 1],
    parts: ['raw'],
    faults: {},
    orders: { split: 1 },
    orderEveryMs: 5000,
    callEveryMs: 20,
    limitShare: 0.7,
  },
  flashbacks: {
    ...EMBEDDED,
    about: 'flashbacks of an embedded database next to large transactions, with scarce memory',
    isDrawn: false,
    parts: ['flashbacks', 'bulk'],
    faults: { kill: 1, crash: 1, pause: 1 },
    memoryDenials: 0.2,
  },
  ranges: {
    ...APPLICATION,
    about:
      'deletions, drops, imports, flashbacks and restores, while transactions commit, stall and crash across their borders',
    isDrawn: false,
    parts: ['ranges'],
    stores: [3, 3],
    faults: { kill: 1, pause: 1 },
    faultEveryMs: 5000,
    merges: true,
    callEveryMs: 100,
  },
  migrations: {
    ...EMBEDDED,
    about: 'migrations of entries and rows in an embedded database, while its processes write, stall and are killed',
    isDrawn: false,
    parts: ['migrations'],
    faults: { kill: 2, crash: 1, pause: 1 },
    faultEveryMs: 6000,
    callEveryMs: 100,
  },
  compactions: {
    ...EMBEDDED,
    about: 'large transactions and imports in an engine with many levels, slow concurrent compactions and a tiny cache',
    isDrawn: false,
    parts: ['bulk', 'imports'],
    faults: { 'slow-flush': 6, 'crash-at': 1 },
    faultEveryMs: 1000,
    memtableKib: [8, 16],
    thresholdShares: [0.5, 0.9],
    engine: DEEP_ENGINE,
  },
  months: {
    ...APPLICATION,
    ...AGING,
    about: 'an application on a cluster, whose resources must level off over months',
  },
  'embedded-months': { ...EMBEDDED, ...AGING, about: 'as `months`, on an embedded database' },
} as const satisfies Record<string, Scenario>;

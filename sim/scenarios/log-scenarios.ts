/** Scenarios in which stores lose parts of their Raft logs (`log-faults.ts`), or must truncate them. */
import { BASE, type Scenario } from './scenario.ts';

const OTHER_FAULTS = { crash: 2, 'crash-at': 2, kill: 1, storm: 1, isolate: 2, pause: 1 } as const;
const THREE_STORES = { ...BASE, stores: [3, 3], faultEveryMs: 1500, orders: { transfer: 3, split: 1 } } as const;

export const LOG_SCENARIOS = {
  'log-damage': {
    ...BASE,
    about: 'one store at a time has a corrupt or truncated Raft log, while regions split, merge and move',
    faultEveryMs: 1500,
    faults: { ...OTHER_FAULTS, 'log-damage': 10 },
    orders: { split: 3, merge: 2, transfer: 3, members: 6 },
  },
  'logs-damage': {
    ...THREE_STORES,
    about: 'the Raft logs of several or all stores are damaged at once, and every entry keeps a readable copy',
    faults: { ...OTHER_FAULTS, 'log-damage': 4, 'logs-damage': 10 },
    memtableKib: [32, 256],
  },
  'log-limit': {
    ...BASE,
    about:
      'Raft logs reach their size limits, which differ between stores, while replicas lag and regions split and merge',
    faultEveryMs: 2500,
    faults: { ...OTHER_FAULTS, isolate: 6 },
    orderEveryMs: 200,
    loss: [0, 0.01],
    delayMs: [2, 10],
    orders: { split: 3, merge: 6, transfer: 2, members: 1, truncate: 6 },
    callEveryMs: 6,
    paces: [32, 96, 4096].map((kib) => ({ logBytesMax: kib * 1024, logGcCountLimit: 1e9 })),
  },
  rollbacks: {
    ...THREE_STORES,
    about: 'stores restart on older copies of their disks',
    faults: { crash: 1, isolate: 1, pause: 1, rollback: 10 },
  },
  'log-cluster': {
    ...THREE_STORES,
    about: 'the whole product with damaged Raft logs, older copies of disks, and stores that start while PD is down',
    product: true,
    faults: { crash: 2, kill: 2, 'pd-down': 4, 'log-damage': 4, 'logs-damage': 3, rollback: 5 },
    delayMs: [1, 5],
  },
} as const satisfies Record<string, Scenario>;

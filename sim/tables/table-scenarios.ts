/** The scenarios of the workloads that use tables. */
import { type Scenario, TXN } from '../scenarios/scenario.ts';

const TABLES = {
  ...TXN,
  load: 'tables',
  faultEveryMs: 6000,
  orderEveryMs: 4000,
  callEveryMs: 30,
  delayMs: [1, 2],
  memtableKib: [32, 128],
} as const;

export const TABLE_SCENARIOS = {
  tables: {
    ...TABLES,
    about: 'tables on one store: overlapping calls, schema changes, repairs and crashes, compared with SQLite',
    stores: [1, 1],
    isDrawn: false,
    faults: { crash: 1, kill: 1, pause: 1 },
    orders: { split: 1 },
    loss: [0],
    memtableKib: [128, 512],
  },
  'tables-cluster': {
    ...TABLES,
    about: 'tables on three stores, with partitions and leader changes, compared with SQLite',
    stores: [3, 3],
  },
  constraints: {
    ...TABLES,
    about: 'drawn checks, references and exclusions under concurrent writers, compared with SQLite',
    load: 'constraints',
    stores: [1, 1],
    isDrawn: false,
    faults: { crash: 1, kill: 1, pause: 1 },
    orders: { split: 1 },
    loss: [0],
    callEveryMs: 15,
    memtableKib: [128, 512],
  },
  serializable: {
    ...TABLES,
    about: 'serializable transactions over keys, ranges and table queries, checked for dependency cycles',
    load: 'serializable',
    stores: [3, 3],
    callEveryMs: 10,
  },
} as const satisfies Record<string, Scenario>;

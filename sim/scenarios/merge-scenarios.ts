/**
 * Region merge scenarios: store-only runs with merge operators, and whole-product runs in which PD merges split
 * regions.
 */
import { BASE, type Scenario, TXN } from './scenario.ts';

export const MERGE_SCENARIOS = {
  merges: {
    ...BASE,
    about: 'regions split and merge continuously, while peers and leaders change and stores crash or are partitioned',
    stores: [3, 4],
    faultEveryMs: 1500,
    faults: {
      crash: 4,
      'crash-at': 5,
      kill: 5,
      storm: 1,
      pause: 5,
      isolate: 8,
      'one-way': 4,
      partial: 4,
      'slow-link': 2,
      'slow-disk': 2,
    },
    orderEveryMs: 120,
    orders: { split: 10, merge: 24, transfer: 4, members: 1 },
    callEveryMs: 12,
    loss: [0, 0.01, 0.05],
  },
  'merges-missed': {
    ...BASE,
    about: 'stores miss merges and their log entries, and must catch up from snapshots',
    stores: [3, 3],
    faultEveryMs: 1000,
    faults: { isolate: 10, pause: 4, kill: 2, 'crash-at': 2 },
    orderEveryMs: 100,
    orders: { split: 12, merge: 24, transfer: 1 },
    callEveryMs: 6,
    mix: { put: 70, get: 15, append: 10, list: 5 },
    loss: [0],
    delayMs: [2],
  },
  'merge-handover': {
    ...TXN,
    load: 'counters',
    merges: true,
    isDrawn: false,
    about: 'pessimistic locks while regions are split and merged, and nothing fails',
    faults: {},
    orderEveryMs: 150,
    orders: { split: 12, transfer: 4 },
  },
} as const satisfies Record<string, Scenario>;

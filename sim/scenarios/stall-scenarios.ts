/** Scenarios in which disks hang or are slow (`stall-faults.ts`). */
import { BASE, PDS, type Scenario } from './scenario.ts';

export const STALL_SCENARIOS = {
  'slow-leaders': {
    ...BASE,
    about: 'leaders sync their logs later than their followers, and lose power meanwhile',
    stores: [3, 3],
    memtableKib: [8],
    faults: { 'unsynced-crash': 1 },
    orders: { split: 3, transfer: 1 },
  },
  'slow-apply': {
    ...BASE,
    about: 'leaders wait for flushes with committed entries unapplied, while their followers apply and serve them',
    stores: [3, 3],
    memtableKib: [2, 4],
    faultEveryMs: 700,
    faults: { 'slow-flush': 1 },
    orders: { split: 1, transfer: 2 },
    callEveryMs: 8,
    mix: { put: 40, get: 50, append: 5, list: 5 },
    loss: [0],
    delayMs: [2, 10],
    paces: [{ memtablesMax: 1 }],
  },
  'disk-stalls-pd': {
    ...PDS,
    load: 'pd',
    about: 'direct requests to three PD members whose disks hang or are slow',
    faults: { 'disk-hang': 12, 'disk-lag': 6, 'pd-down': 3, 'pd-cut': 2 },
  },
  'disk-outages': {
    ...PDS,
    about: 'the disk of one store or PD member hangs at a time, and another server must take over meanwhile',
    load: 'bank',
    stores: [3, 3],
    faults: { 'disk-outage': 1 },
    orders: { split: 2, transfer: 1 },
  },
} as const satisfies Record<string, Scenario>;

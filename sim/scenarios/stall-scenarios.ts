/** Scenarios in which disks hang or are slow (`stall-faults.ts`). */
import { BASE, PDS, type Scenario, TXN } from './scenario.ts';

const FAULTS = { 'disk-hang': 8, 'disk-lag': 4, crash: 3, kill: 2, isolate: 2, pause: 1 } as const;

export const STALL_SCENARIOS = {
  'disk-stalls': {
    ...BASE,
    about: 'disks hang or are slow, while stores crash and regions split, merge and move',
    faultEveryMs: 1800,
    faults: FAULTS,
    orders: { split: 3, merge: 2, transfer: 4, members: 6 },
  },
  'slow-leaders': {
    ...BASE,
    about: 'leaders sync their logs later than their followers, and lose power meanwhile',
    stores: [3, 3],
    memtableKib: [8],
    faults: { 'unsynced-crash': 1 },
    orders: { split: 3, transfer: 1 },
  },
  'disk-stalls-bank': {
    ...TXN,
    load: 'bank',
    pds: 3,
    about: 'bank transfers while the disks of stores and of three PD members hang or are slow',
    faults: { ...FAULTS, 'pd-down': 2 },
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

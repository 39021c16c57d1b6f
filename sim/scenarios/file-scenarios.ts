/** Scenarios in which SST and blob files become corrupt, and the cluster has to repair them. */
import { BASE, type Scenario } from './scenario.ts';

const OTHER_FAULTS = { crash: 1, 'crash-at': 1, kill: 1, pause: 1, isolate: 1, 'one-way': 1, 'slow-link': 1 } as const;

const CORRUPTION = {
  ...BASE,
  faultEveryMs: 250,
  faults: { ...OTHER_FAULTS, 'disk-full': 1, 'slow-disk': 1, 'corrupt-file': 60 },
  orders: { split: 3, merge: 3, transfer: 4, members: 6 },
  callEveryMs: 10,
  memtableKib: [4, 16],
} as const satisfies Partial<Scenario>;

export const FILE_SCENARIOS = {
  corruption: { ...CORRUPTION, about: 'corrupt files on any store, with membership changes, splits and merges' },
  'corruption-everywhere': {
    ...CORRUPTION,
    about: 'corrupt files on all three replicas at once, so that keys keep only one intact copy',
    stores: [3, 3],
    faults: { ...OTHER_FAULTS, 'corrupt-files': 60 },
    orderEveryMs: 2000,
    orders: { split: 2, merge: 2, transfer: 4 },
    // A copy that has fallen behind the truncated log is outdated, and so no longer an intact copy.
    paces: [{ logGcCountLimit: 1e9, logBytesMax: 1e9 }],
  },
  'corruption-snapshots': {
    ...CORRUPTION,
    about: 'corrupt files that only raft snapshots can repair, as next to stores of TiKV',
    withoutFetchRange: true,
    faults: { ...OTHER_FAULTS, 'corrupt-store': 60 },
  },
} as const satisfies Record<string, Scenario>;

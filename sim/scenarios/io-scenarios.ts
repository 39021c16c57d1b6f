/** Scenarios in which system calls fail (`io-faults.ts`). */
import { BASE, PDS, type Scenario } from './scenario.ts';

export const IO_SCENARIOS = {
  manifests: {
    ...BASE,
    about: 'stores restart with a truncated manifest or a bad sector in it',
    faultEveryMs: 1000,
    faults: { 'manifest-damage': 6, 'crash-at': 2, kill: 1 },
    memtableKib: [4, 16],
  },
  'pd-journals': {
    ...PDS,
    load: 'pd',
    about: 'one PD member at a time restarts with a bad sector or a misdirected write in its journal',
    faults: { 'journal-damage': 10, 'pd-down': 2, 'pd-cut': 2, 'no-descriptors': 2 },
  },
} as const satisfies Record<string, Scenario>;

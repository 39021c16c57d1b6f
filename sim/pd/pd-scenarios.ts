/** Scenarios of a placement driver of three members. */
import { PDS, type Scenario } from '../scenarios/scenario.ts';

export const PD_SCENARIOS = {
  'pd-members': {
    ...PDS,
    load: 'pd',
    about: 'three PD members each receive direct requests for timestamps, IDs and the etcd API',
  },
  'pd-far': {
    ...PDS,
    load: 'pd',
    about: 'three PD members in locations that are up to 40 ms apart',
    delayMs: [20, 40],
  },
  names: {
    ...PDS,
    about: 'the names of stores and of three PD members resolve slowly, or to each other',
    faults: { 'stale-names': 3, 'slow-lookups': 1 },
    faultEveryMs: 4000,
  },
} as const satisfies Record<string, Scenario>;

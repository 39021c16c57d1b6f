/** The scenarios in which the application's API is the workload. */
import { type Scenario, TXN } from '../scenarios/scenario.ts';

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
} as const;

export const APP_SCENARIOS = {
  application: { ...APPLICATION, about: 'the key-value API on a cluster' },
  embedded: { ...EMBEDDED, about: 'the key-value API in processes that share an embedded database' },
  months: {
    ...APPLICATION,
    ...AGING,
    about: 'an application on a cluster, whose resources must level off over months',
  },
  'embedded-months': { ...EMBEDDED, ...AGING, about: 'as `months`, on an embedded database' },
} as const satisfies Record<string, Scenario>;

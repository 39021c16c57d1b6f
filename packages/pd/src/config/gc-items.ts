/** The keys of garbage collection without a TiDB. TiKV PD has none: TiDB keeps them in its tables. */
import { duration, flag } from '@tessera/base/config';

const MINUTE = 60_000;
const ONLINE = { online: true } as const;

export const GC_ITEMS = {
  'gc.enable': flag(false, {
    about: 'old versions of keys are collected without a TiDB; see docs/guides/transactions.md',
    ...ONLINE,
  }),
  // The least that TiDB allows: clients believe that younger snapshots can always be read.
  'gc.life-time': duration(10 * MINUTE, {
    about: 'how far back snapshots can be read then',
    min: 10 * MINUTE,
    ...ONLINE,
  }),
  'gc.run-interval': duration(10 * MINUTE, { about: 'how often it is done', min: MINUTE, ...ONLINE }),
} as const;

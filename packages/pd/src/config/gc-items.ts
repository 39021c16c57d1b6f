/**
 * Config keys for garbage collection without TiDB. TiKV PD has no such keys, because TiDB stores these settings itself.
 */
import { duration, flag } from '@tessera/base/config';

const MINUTE = 60_000;
const ONLINE = { online: true } as const;

export const GC_ITEMS = {
  'gc.enable': flag(false, {
    about:
      'Let PD run garbage collection of old MVCC versions in a cluster without TiDB. See docs/guides/transactions.md.',
    ...ONLINE,
  }),
  // The minimum is the same as TiDB's, because clients assume that more recent snapshots are always readable.
  'gc.life-time': duration(10 * MINUTE, {
    about: 'Time for which garbage collection retains old versions, which limits the age of readable snapshots.',
    min: 10 * MINUTE,
    ...ONLINE,
  }),
  'gc.max-wait-time': duration(24 * 60 * MINUTE, {
    about:
      "Maximum age up to which an open transaction, listing or query of Tessera's client holds garbage collection back.",
    min: 10 * MINUTE,
    ...ONLINE,
  }),
  'gc.run-interval': duration(10 * MINUTE, {
    about: 'Interval between garbage collection runs.',
    min: MINUTE,
    ...ONLINE,
  }),
} as const;

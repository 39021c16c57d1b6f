/** Configuration keys for bulk loads and backups. See `items.ts`. */
import { duration, HOUR, integer, KIB, MIB, MINUTE, ONLINE, SECOND, size } from './item-kinds.ts';

export const IMPORT_ITEMS = {
  'import.import-mode-timeout': duration(
    10 * MINUTE,
    'The store leaves import mode automatically if no client renews it within this time.',
    {
      min: SECOND,
      max: 24 * HOUR,
    },
  ),
  // BR reads this key. If it were missing, BR would restore with a concurrency of zero and never finish.
  'import.num-threads': integer(
    4,
    'BR derives its concurrency from this value and downloads eight times this many files at once. The store starts no threads for it.',
    {
      min: 1,
      max: 128,
      ...ONLINE,
    },
  ),
  'backup.sst-max-size': size(
    64 * MIB,
    'Maximum amount of data in one SST file of a backup. Each file is built in memory, so a small memory-usage-limit lowers the default. The default in TiKV is 384MB.',
    {
      min: 64 * KIB,
      max: 1024 * MIB,
      ...ONLINE,
    },
  ),
} as const;

/** The import keys that belong to the `raftstore` section. */
export const IMPORT_RAFTSTORE_ITEMS = {
  'raftstore.cleanup-import-sst-interval': duration(
    10 * MINUTE,
    'Interval at which stale imported SST files are removed. A file that is never ingested is removed after six intervals.',
    { orZero: true, min: SECOND, max: 24 * HOUR },
  ),
} as const;

/** Configuration keys for change feeds and log backups. See `items.ts`. */
import { duration, HOUR, integer, MIB, ONLINE, SECOND, size } from './item-kinds.ts';
import { LOG_BACKUP_ITEMS } from './log-backup-items.ts';

export const FEED_ITEMS = {
  'cdc.min-ts-interval': duration(
    SECOND,
    'Maximum interval between the resolved timestamps that a change feed sends.',
    {
      min: 10,
      max: HOUR,
      ...ONLINE,
    },
  ),
  'cdc.incremental-scan-concurrency': integer(
    6,
    'Maximum number of regions that are scanned concurrently for new change feed subscriptions.',
    {
      min: 1,
      max: 1024,
      ...ONLINE,
    },
  ),
  'cdc.incremental-scan-concurrency-limit': integer(
    10_000,
    'Maximum number of subscriptions that may wait for their incremental scan. Further subscriptions are rejected.',
    {
      min: 1,
      ...ONLINE,
    },
  ),
  'cdc.incremental-scan-speed-limit': size(128 * MIB, 'Maximum throughput of incremental scans, in bytes per second.', {
    orZero: true,
    min: 1024,
    ...ONLINE,
  }),
  'cdc.sink-memory-quota': size(
    128 * MIB,
    'Maximum memory of all change feeds, for unread changes and tracked locks. A small memory-usage-limit lowers the default. The default in TiKV is 512MB.',
    {
      min: MIB,
      ...ONLINE,
    },
  ),
  ...LOG_BACKUP_ITEMS,
} as const;

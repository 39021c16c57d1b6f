/** Configuration keys of the `log-backup` section. See `items.ts`. */
import { duration, flag, HOUR, MIB, MINUTE, ONLINE, SECOND, size } from './item-kinds.ts';

export const LOG_BACKUP_ITEMS = {
  'log-backup.enable': flag(true, 'Allow this store to take part in log backups.'),
  'log-backup.max-flush-interval': duration(
    3 * MINUTE,
    'Maximum interval at which changes are flushed to the storage of a log backup. A log that lags by more than 15 minutes is reported as failing.',
    {
      min: 100,
      max: 24 * HOUR,
      ...ONLINE,
    },
  ),
  'log-backup.min-ts-interval': duration(
    10 * SECOND,
    'Interval at which the store polls for log backup tasks and advances their checkpoints.',
    {
      min: 100,
      max: HOUR,
      ...ONLINE,
    },
  ),
  'log-backup.file-size-limit': size(
    32 * MIB,
    'Flush a log backup immediately when this much data is buffered in memory. A small memory-usage-limit lowers the default. The default in TiKV is 256MB.',
    {
      min: MIB,
      ...ONLINE,
    },
  ),
  'log-backup.initial-scan-rate-limit': size(
    60 * MIB,
    'Maximum throughput of the initial scan of a region for a log backup, in bytes per second.',
    {
      min: 1024,
    },
  ),
} as const;

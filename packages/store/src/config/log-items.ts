/** Configuration keys for logging and profiling. Keys without a section come first. See `items.ts`. */
import { duration, HOUR, integer, MIB, ONLINE, SECOND, size, text } from './item-kinds.ts';

export const LOG_ITEMS = {
  'slow-log-threshold': duration(
    SECOND,
    'Log requests that take longer than this, with their cost. 0s disables the slow log.',
    {
      max: HOUR,
      ...ONLINE,
    },
  ),
  'slow-log-file': text('', 'File to which the slow log is written. If empty, slow requests go to the main log.'),

  'log.level': text('info', 'Minimum level of logged messages: debug, info, warn or error.', {
    oneOf: ['debug', 'info', 'warn', 'error'],
    spellings: { trace: 'debug', warning: 'warn', critical: 'error', fatal: 'error' },
    ...ONLINE,
  }),
  'log.format': text('text', 'Format of log lines: text (the unified log format of TiKV) or json.', {
    oneOf: ['text', 'json'],
  }),
  'log.file.filename': text('', 'File to which the log is written. If empty, the log goes to standard error.'),
  'log.file.max-size': integer(300, 'Size in MiB at which the log file is rotated. 0 selects the default.'),
  'log.file.max-days': integer(0, 'Delete rotated log files after this many days. 0 keeps them.'),
  'log.file.max-backups': integer(0, 'Maximum number of rotated log files to keep. 0 keeps all of them.'),

  'profiling.size-limit': size(
    64 * MIB,
    'Maximum disk space for continuous profiles in the data directory. 0 disables continuous profiling. TiKV has no such setting.',
    {
      min: 0,
    },
  ),
} as const;

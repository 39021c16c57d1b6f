/** The placement driver: `createPd(env, config)`. */

export type { RunBackupSchedule } from './backups/scheduler.ts';
export {
  CONFIG,
  ConfigError,
  checkPdConfig,
  defaultPdConfig,
  inertKeys,
  parsePdConfig,
  samplePdConfig,
} from './config/config.ts';
export { CONFIG_KEYS, type ConfigKey, type PdConfig } from './config/items.ts';
export { Router } from './http/router.ts';
export type { PdObserver } from './observer.ts';
export { createPd, type Pd } from './pd.ts';
export { JournalCorruptError } from './state/journal-format.ts';
export { PD_VERSION } from './version.ts';

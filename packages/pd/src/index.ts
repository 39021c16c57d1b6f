/** The placement driver: `createPd(env, config)`. */

export type { RunBackupSchedule } from './backups/scheduler.ts';
export { PD_VERSION } from './common/version.ts';
export {
  CONFIG,
  ConfigError,
  checkPdConfig,
  defaultPdConfig,
  ignoredKeys,
  inertKeys,
  parsePdConfig,
  samplePdConfig,
  unkeptPromisesOf,
} from './config/config.ts';
export { CONFIG_KEYS, type ConfigKey, type PdConfig } from './config/items.ts';
export { createPd, type Pd } from './create-pd.ts';
export type { PdObserver } from './observer.ts';
export { Router } from './port/router.ts';
export { JournalCorruptError } from './state/journal-format.ts';

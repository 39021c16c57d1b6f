/** The placement driver without its services. `createPd` of pd-services starts a member. */

export { PD_VERSION } from './common/version.ts';
export {
  CONFIG,
  ConfigError,
  checkPdConfig,
  dataDirectoryOf,
  defaultPdConfig,
  ignoredKeys,
  inertKeys,
  parsePdConfig,
  samplePdConfig,
  unkeptPromisesOf,
  validatePdConfig,
} from './config/config.ts';
export { CONFIG_KEYS, type ConfigKey, type PdConfig } from './config/items.ts';
export type { PdObserver } from './observer.ts';
export type { Pd, PdOptions } from './pd-api.ts';
export { Router } from './port/router.ts';
export { JournalCorruptError } from './state/journal-format.ts';

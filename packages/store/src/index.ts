/**
 * A TiKV-compatible store: it registers with PD, serves the key-value API over gRPC, and reports its status over HTTP.
 */

export {
  CONFIG,
  ConfigError,
  configJson,
  defaultStoreConfig,
  parseAddress,
  parseStoreConfig,
  sampleStoreConfig,
} from './config/config.ts';
export { configFileEditor } from './config/config-file.ts';
export { openFilesMax } from './config/engine-options.ts';
export { CONFIG_KEYS, type ConfigKey, type StoreConfig } from './config/items.ts';
export { stopLimitMs } from './core/common/stop-time.ts';
export { StoreError } from './core/common/store-ident.ts';
export type { StoreOptions } from './core/common/store-options.ts';
export { STORE_VERSION } from './core/common/version.ts';
export { loadPushDown } from './core/coprocessor/push-down.ts';
export { machineOf, validateSavedConfig } from './core/resources/config-validation.ts';
export { engineMemory, memoryLimit } from './core/resources/memory-plan.ts';
export { createStore, type Store } from './create-store.ts';

/**
 * A TiKV-compatible store: it registers with PD, serves the key-value API over gRPC, and reports its status over HTTP.
 */
export { StoreError } from './boot/store-ident.ts';
export {
  CONFIG,
  ConfigError,
  configJson,
  defaultStoreConfig,
  parseStoreConfig,
  sampleStoreConfig,
} from './config/config.ts';
export { openFilesMax } from './config/engine-options.ts';
export { CONFIG_KEYS, type ConfigKey, type StoreConfig } from './config/items.ts';
export { loadPushDown } from './coprocessor/push-down.ts';
export { engineMemory, memoryLimit } from './memory/memory-budget.ts';
export { createStore, type Store } from './store.ts';
export type { StoreOptions } from './store-options.ts';
export { STORE_VERSION } from './version.ts';

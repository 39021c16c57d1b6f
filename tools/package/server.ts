/** The entry point `tessera-kv/server`, for applications that run PD and stores in their own process. */
export type { Logger } from '@tessera/base';
export { createNodeEnv } from '@tessera/env/node';
export { defaultPdConfig, type Pd, type PdConfig, parsePdConfig, samplePdConfig } from '@tessera/pd';
export { createPd } from '@tessera/pd-services';
export {
  createStore,
  defaultStoreConfig,
  parseStoreConfig,
  type Store,
  type StoreConfig,
  type StoreOptions,
  sampleStoreConfig,
} from '@tessera/store';

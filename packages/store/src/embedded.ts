/** The store of an embedded database. It imports only the core, and loads the optional services on first use. */
import type { Env } from '@tessera/env';
import type { StoreConfig } from './config/items.ts';
import type { StoreOptions } from './core/common/store-options.ts';
import { assembleStore } from './store.ts';
import type { Store } from './store-api.ts';

export { parseStoreConfig } from './config/config.ts';
export { checkMasterKey } from './core/boot/data-directory.ts';
export type { Store, StoreConfig };

export function createEmbeddedStore(env: Env, config: StoreConfig, options: StoreOptions): Promise<Store> {
  return assembleStore(env, config, options, {
    loadDataServices: async () => (await import('./data-services.ts')).openDataServices,
    loadInspection: async () => (await import('./inspection.ts')).openInspection,
    isDeferred: true,
  });
}

/** A store of a cluster, which has all its services from the start. */
import { type Env, withScheduler } from '@tessera/env';
import type { StoreConfig } from './config/items.ts';
import type { StoreOptions } from './core/common/store-options.ts';
import { openDataServices } from './data-services.ts';
import { openInspection } from './inspection.ts';
import { assembleStore } from './store.ts';
import type { Store } from './store-api.ts';

export type { Store };

/**
 * Resolves when the store is serving. Rejects with ConfigError, StoreError, EngineError, RaftLogError, PdError,
 * DiskError or NetworkError, in which case nothing is left running.
 */
export async function createStore(env: Env, config: StoreConfig, options: StoreOptions = {}): Promise<Store> {
  return await assembleStore(withScheduler(env), config, options, {
    loadDataServices: async () => openDataServices,
    loadInspection: async () => openInspection,
    isDeferred: false,
  });
}

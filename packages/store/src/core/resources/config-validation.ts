/**
 * Decides whether a store can start with a complete configuration on its machine. The start, online changes and
 * `--config-check` all use this validation, so that none of them accepts what another one rejects.
 */
import { requireMasterKey } from '@tessera/encryption';
import type { Env } from '@tessera/env';
import { CONFIG, ConfigError, checkStoreConfig } from '../../config/config.ts';
import type { ConfigKey, StoreConfig } from '../../config/items.ts';
import { divideMemory, type MemoryMachine } from './memory-plan.ts';

/** The keys that take memory and can be changed online. */
const CACHE = 'storage.block-cache.capacity';
const MEMTABLES = 'storage.flow-control.memtables-threshold';

export function machineOf({ memory, helpers }: Env, isEmbedded = false): MemoryMachine {
  return {
    totalBytes: memory?.totalBytes ?? Number.POSITIVE_INFINITY,
    helperThreads: helpers.threads ?? 0,
    isEmbedded,
  };
}

/** Returns its argument, or throws {@link ConfigError} or EncryptionError. */
export function validateStoreConfig(config: StoreConfig, machine: MemoryMachine): StoreConfig {
  divideMemory(checkStoreConfig(config), machine);
  requireMasterKey(
    config['storage.data-dir'],
    config['security.encryption.data-encryption-method'],
    config['security.encryption.master-key.type'],
  );
  return config;
}

/**
 * Validates the configuration of a file in which online changes are saved. An earlier release may have saved a size that
 * does not fit, or the memory may have shrunk since. Such values are replaced, and reported as unkept promises.
 */
export function validateSavedConfig(config: StoreConfig, machine: MemoryMachine): StoreConfig {
  let firstError: ConfigError | undefined;
  for (const candidate of reductionsOf(config)) {
    try {
      return validateStoreConfig(candidate, machine);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      firstError ??= error;
    }
  }
  throw firstError;
}

/** Yields `config`, and then configurations that need less and less memory. */
function* reductionsOf(config: StoreConfig): Generator<StoreConfig> {
  const report = (of: StoreConfig, key: ConfigKey, instead: string): StoreConfig => {
    const reason = `The value ${CONFIG.toml(key, config[key])} does not fit into memory-usage-limit, so the store uses ${instead}.`;
    return { ...of, unkeptPromises: [...of.unkeptPromises, { key, reason }] };
  };
  const fewest = config.configuredKeys.includes(MEMTABLES) ? 1 : config[MEMTABLES];
  let reduced = config;
  for (let count = config[MEMTABLES]; ;) {
    yield reduced;
    if (config.configuredKeys.includes(CACHE)) {
      const configuredKeys = config.configuredKeys.filter((key) => key !== CACHE);
      yield report({ ...reduced, configuredKeys }, CACHE, 'the automatic size');
    }
    if (--count < fewest) return;
    reduced = report({ ...config, [MEMTABLES]: count }, MEMTABLES, String(count));
  }
}

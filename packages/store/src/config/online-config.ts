/**
 * The configuration that is in effect. An online change (POST /config) is atomic: all keys are validated before any of
 * them is applied, and the components that use them are then notified.
 */
import type { Disk } from '@tessera/env';
import { CONFIG, ConfigError, checkStoreConfig, normalizeKey, unknownKey } from './config.ts';
import { updateConfigFile } from './config-file.ts';
import { effectiveConfig } from './effective-config.ts';
import type { ConfigKey, StoreConfig } from './items.ts';
import { isKnownTikvKey } from './key-names.ts';

export class OnlineConfig {
  /** The values that the store chose for automatic settings, such as a free port or a memory limit. */
  readonly chosen: { -readonly [K in ConfigKey]?: StoreConfig[K] } = {};
  #config: StoreConfig;
  readonly #memoryBytes: number | undefined;
  readonly #appliers: ((config: StoreConfig) => void)[] = [];

  /** `memoryBytes` is the memory of the machine, for sizes that are given as a percentage. */
  constructor(config: StoreConfig, memoryBytes?: number) {
    this.#config = config;
    this.#memoryBytes = memoryBytes;
  }

  get current(): StoreConfig {
    return this.#config;
  }

  /** Like `current`, but with automatic and inherited settings resolved to their actual values. */
  get effective(): StoreConfig {
    return effectiveConfig({ ...this.#config, ...this.chosen });
  }

  /** Calls `apply` now and after every change. */
  subscribe(apply: (config: StoreConfig) => void): void {
    this.#appliers.push(apply);
    apply(this.#config);
  }

  /** Applies a change by dotted path; '_' may stand for '-'. Throws {@link ConfigError} naming the first wrong key. */
  update(change: Readonly<Record<string, unknown>>): ReadonlyMap<ConfigKey, unknown> {
    const values = new Map<ConfigKey, unknown>();
    for (const [name, value] of Object.entries(change)) {
      const key = normalizeKey(name);
      if (!CONFIG.has(key)) {
        throw isKnownTikvKey(key)
          ? new ConfigError(`${key}: can not be changed: it has no effect here`)
          : unknownKey(key);
      }
      if (CONFIG.item(key).online !== true) throw new ConfigError(`${key}: can not be changed while running`);
      values.set(key, CONFIG.read(key, value, this.#memoryBytes));
    }
    this.#config = checkStoreConfig({ ...this.#config, ...Object.fromEntries(values) });
    for (const apply of this.#appliers) apply(this.#config);
    return values;
  }

  /**
   * Writes the result of {@link update} to the configuration file. Without a file, a change lasts until the store
   * exits.
   */
  async persist(disk: Disk, path: string | undefined, values: ReadonlyMap<ConfigKey, unknown>): Promise<void> {
    if (path !== undefined) await updateConfigFile(disk, path, values, this.#memoryBytes);
  }
}

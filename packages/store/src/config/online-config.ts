/**
 * The configuration that is in effect. An online change (POST /config) is atomic: all keys are validated before any of
 * them is applied, and the components that use them are then notified.
 */
import { describeError } from '@tessera/base';
import { ignoredKeyGroup, type UnkeptPromise, unkeptPromises } from '@tessera/base/config';
import { CONFIG, ConfigError, canonicalKey, checkStoreConfig, regionLimits, unknownKey } from './config.ts';
import { effectiveConfig } from './effective-config.ts';
import type { ConfigKey, StoreConfig } from './items.ts';

/** Where online changes are saved. */
export interface ConfigFile {
  readonly path: string;
  readonly save: (values: ReadonlyMap<ConfigKey, unknown>) => Promise<void>;
  /** The keys for which command-line flags override the file. */
  readonly overriddenKeys: readonly string[];
}

/** Throws {@link ConfigError} unless a store can start with the configuration. */
type Validation = (config: StoreConfig) => unknown;

export class OnlineConfig {
  /** The values that the store chose for automatic settings, such as a free port or a memory limit. */
  readonly chosen: { -readonly [K in ConfigKey]?: StoreConfig[K] } = {};
  #config: StoreConfig;
  readonly #memoryBytes: number | undefined;
  readonly #file: ConfigFile | undefined;
  readonly #validate: Validation;

  readonly #appliers: ((config: StoreConfig) => void)[] = [];

  /** `memoryBytes` is the memory of the machine, for sizes that are given as a percentage. */
  constructor(config: StoreConfig, memoryBytes?: number, file?: ConfigFile, validate: Validation = checkStoreConfig) {
    this.#validate = validate;
    this.#file = file;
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

  /**
   * Applies a change by dotted path; '_' may stand for '-'. Throws {@link ConfigError} naming the first wrong key. A value
   * that only TiKV supports is accepted if its replacement can be reported in `replaced`.
   */
  update(change: Readonly<Record<string, unknown>>, replaced?: UnkeptPromise[]): ReadonlyMap<ConfigKey, unknown> {
    const values = new Map<ConfigKey, unknown>();
    for (const [name, value] of Object.entries(change)) {
      const key = canonicalKey(name);
      if (!CONFIG.has(key)) {
        const group = ignoredKeyGroup('store', key);
        if (group === undefined) throw unknownKey(key);
        throw new ConfigError(`${key}: can not be changed: it has no effect here. ${group.reason}`);
      }
      if (CONFIG.item(key).online !== true) throw new ConfigError(`${key}: can not be changed while running`);
      values.set(key, CONFIG.read(key, value, this.#memoryBytes, replaced));
    }
    const configuredKeys = [...new Set([...this.#config.configuredKeys, ...values.keys()])];
    const next: StoreConfig = { ...this.#config, ...Object.fromEntries(values), configuredKeys };
    // The limits that were not set follow the size of a region, as they will at the next start.
    const given = Object.fromEntries(Object.entries(next).filter(([key]) => configuredKeys.includes(key)));
    const isResized = values.has('coprocessor.region-split-size') || values.has('coprocessor.region-split-keys');
    const complete = { ...next, ...(isResized && regionLimits(given)), ...given };
    this.#validate(complete);
    const unkept = complete.unkeptPromises.filter(({ key }) => !values.has(key as ConfigKey));
    this.#config = { ...complete, unkeptPromises: unkept };
    for (const apply of this.#appliers) apply(this.#config);
    return values;
  }

  /**
   * Like {@link update}, but skips harmless keys without effect, and saves the change in the configuration file.
   * Returns a warning for each respect in which the change is not both effective and permanent.
   */
  async change(change: Readonly<Record<string, unknown>>, isPermanent: boolean): Promise<string[]> {
    const entries = Object.entries(change).map(([name, value]) => [canonicalKey(name), value] as const);
    const skipped = entries.filter(
      ([key, value]) =>
        !CONFIG.has(key) &&
        ignoredKeyGroup('store', key) !== undefined &&
        unkeptPromises('store', [[key, value]]).length === 0,
    );
    const replaced: UnkeptPromise[] = [];
    const values = this.update(Object.fromEntries(entries.filter((entry) => !skipped.includes(entry))), replaced);
    const warnings = skipped.map(([key]) => `${key} has no effect in Tessera`);
    warnings.push(...replaced.map(({ key, reason }) => `${key}: ${reason}`));
    const obstacle = isPermanent && values.size > 0 ? await this.#persist(values) : undefined;
    if (obstacle !== undefined)
      warnings.push(`the change is in effect only until the store stops, because ${obstacle}`);
    return warnings;
  }

  /** Returns the reason why the next start will not have these values, if there is one. */
  async #persist(values: ReadonlyMap<ConfigKey, unknown>): Promise<string | undefined> {
    if (this.#file === undefined) return 'the store has no configuration file of its own';
    const { path, save, overriddenKeys } = this.#file;
    try {
      await save(values);
    } catch (error) {
      return `it cannot be saved: ${describeError(error)}`;
    }
    const overridden = overriddenKeys.filter((key) => CONFIG.has(key) && values.has(key));
    return overridden.length === 0 ? undefined : `a command-line flag overrides ${overridden.join(', ')} in ${path}`;
  }
}

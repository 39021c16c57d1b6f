/**
 * The effective settings. Online changes override the config file, and temporary changes override both. Online changes
 * are stored in the replicated state, so they still override the file after a restart, as in TiKV PD.
 */
import { fromUtf8, type Logger, nearestKey } from '@tessera/base';
import type { PdStorage, Write } from '../state/pd-storage.ts';
import { CONFIG, ConfigError, isolationLevelProblem, readValues, validatePdConfig, withChanges } from './config.ts';
import { CONFIG_KEYS, type ConfigKey, type PdConfig } from './items.ts';
import type { TemporarySettings, Values } from './temporary.ts';

/** The sections that POST /config searches when a key has no section prefix. */
const SECTIONS = ['schedule', 'replication', 'pd-server', 'keyspace'];
/** TiKV PD's names for temporary store limits: per-store limits here, and the defaults in `DEFAULT_LIMITS`. */
const STORE_LIMIT = /^(add|remove)-peer-\d{1,16}$/;
const LOG_LEVEL = 'log.level';
const ISOLATION_LEVEL = 'replication.isolation-level';
const LOCATION_LABELS = 'replication.location-labels';
const DEFAULT_LIMITS: Readonly<Record<string, ConfigKey>> = {
  'default-add-peer': 'schedule.default-store-limit.add-peer',
  'default-remove-peer': 'schedule.default-store-limit.remove-peer',
};

export class Settings {
  #lasting: PdConfig;
  #current: PdConfig;
  /** The temporary values from which `#current` was computed. */
  #overlay: Values | undefined;
  readonly #storage: PdStorage;
  readonly #key: string;
  readonly #temporary: TemporarySettings;
  readonly #log: Logger;
  #changed: Record<string, unknown> = {};
  /**
   * Called before every persistent change. It can reject the change by throwing a {@link ConfigError}, or return
   * additional writes to commit with it.
   */
  onChange: (before: PdConfig, after: PdConfig) => readonly Write[] = () => [];
  /** Applies a change of `log.level`. */
  onLogLevel: (level: string) => void = () => undefined;

  constructor(config: PdConfig, storage: PdStorage, key: string, temporary: TemporarySettings, log: Logger) {
    this.#storage = storage;
    this.#key = key;
    this.#log = log;
    this.#temporary = temporary;
    this.#lasting = config;
    this.#current = config;
    const saved = storage.get(key);
    if (saved === undefined) return;
    try {
      const changed = Object.fromEntries(CONFIG.leaves(JSON.parse(fromUtf8(saved))));
      // A release before `SINCE.isolationLevelCheck` saved any isolation level. An invalid one had no effect, and must
      // not void the location labels.
      const isolation = Object.entries(changed).filter(([name]) => isIsolationKey(name));
      const merged = withChanges(config, readValues(isolation));
      const problem = isolationLevelProblem(merged[ISOLATION_LEVEL], merged[LOCATION_LABELS]);
      if (problem !== undefined) {
        log.warn?.('the saved isolation-level is invalid and is ignored', { problem });
        changed[ISOLATION_LEVEL] = '';
      }
      this.#changed = validChanges(config, changed, log);
      this.#lasting = applyChanges(config, this.#changed);
    } catch (error) {
      log.warn?.('ignoring invalid saved online settings', { error: String(error) });
      this.#changed = {};
    }
  }

  /** The settings in effect now, including temporary changes. */
  get current(): PdConfig {
    const overlay = this.#temporary.values;
    if (overlay !== this.#overlay) {
      const known = Object.entries(overlay).filter(([name]) => CONFIG.has(name));
      const valid = known.length === 0 ? undefined : validChanges(this.#lasting, Object.fromEntries(known), this.#log);
      this.#current = valid === undefined ? this.#lasting : applyChanges(this.#lasting, valid);
      this.#overlay = overlay;
    }
    return this.#current;
  }

  /** The settings without temporary changes. The HTTP API shows these. */
  get lasting(): PdConfig {
    return this.#lasting;
  }

  /** Atomically changes settings, identified by dotted path or bare name. Rejects with {@link ConfigError}. */
  async change(values: Values): Promise<void> {
    await this.#storage.change(async () => {
      const changes = readChanges(values);
      const held = Object.keys(changes).find((key) => key in this.#temporary.values);
      if (held !== undefined) throw new ConfigError(`need to clean up TTL first for ${held}`);
      // As in TiKV's PD, the log level belongs to this member and is not saved.
      const { [LOG_LEVEL]: level, ...changed } = { ...this.#changed, ...changes };
      const next = applyChanges(this.#lasting, changes);
      const more = this.onChange(this.#lasting, next);
      await this.#storage.write([{ key: this.#key, value: JSON.stringify(changed) }, ...more]);
      this.#changed = changed;
      this.#lasting = next;
      this.#overlay = undefined;
      if (level !== undefined) this.onLogLevel(next[LOG_LEVEL]);
    });
  }

  /** Like {@link change}, but the change expires after `seconds`. 0 reverts it immediately. */
  async changeFor(seconds: number, values: Values): Promise<void> {
    await this.#storage.change(async () => {
      const limits = Object.entries(values).filter(([name]) => STORE_LIMIT.test(name));
      const rates = limits.map(([name, value]) => [
        name,
        CONFIG.read(DEFAULT_LIMITS['default-add-peer'] as ConfigKey, value),
      ]);
      const others = Object.entries(values).filter(([name]) => !STORE_LIMIT.test(name));
      const changes = readChanges(
        Object.fromEntries(others.map(([name, value]) => [DEFAULT_LIMITS[name] ?? name, value])),
      );
      if (LOG_LEVEL in changes) throw new ConfigError(`${LOG_LEVEL} cannot be changed temporarily: omit ttlSecond`);
      // Throws if the combination of settings is invalid.
      applyChanges(this.current, changes);
      await this.#temporary.set({ ...changes, ...Object.fromEntries(rates) }, seconds);
    });
  }
}

function readChanges(values: Values): Record<string, unknown> {
  const changes: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(values)) {
    const key = resolveKey(name);
    if (CONFIG.item(key).online !== true) throw new ConfigError(`${key} cannot be changed online`);
    changes[key] = CONFIG.shown(key, CONFIG.read(key, value));
  }
  return changes;
}

function applyChanges(config: PdConfig, changes: Values): PdConfig {
  return validatePdConfig(withChanges(config, readValues(Object.entries(changes))));
}

/**
 * Returns the saved changes that are valid on top of `config`, and warns of each other one. A change was valid when it was
 * made, but the file may differ now, or a temporary setting on which it depended may have expired.
 */
function validChanges(config: PdConfig, changes: Values, log: Logger): Values {
  const problemOf = (values: Values): string | undefined => {
    try {
      applyChanges(config, values);
      return undefined;
    } catch (error) {
      if (error instanceof ConfigError) return error.message;
      throw error;
    }
  };
  if (problemOf(changes) === undefined) return changes;
  // The level and the labels of the file may each rule out the other one's change.
  const isolation = Object.fromEntries(Object.entries(changes).filter(([key]) => isIsolationKey(key)));
  const valid = problemOf(isolation) === undefined ? isolation : {};
  // A change can depend on one that comes later.
  for (const isLastPass of [false, true]) {
    for (const [setting, value] of Object.entries(changes)) {
      const problem = problemOf({ ...valid, [setting]: value });
      if (problem === undefined) valid[setting] = value;
      else if (isLastPass) log.warn?.('ignoring an invalid saved setting', { setting, value: String(value), problem });
    }
  }
  return valid;
}

function isIsolationKey(key: string): boolean {
  return key === ISOLATION_LEVEL || key === LOCATION_LABELS;
}

/** Returns the full path of a key that may lack its section. Throws {@link ConfigError} if there is no such key. */
export function resolveKey(name: string): ConfigKey {
  if (CONFIG.has(name)) return name;
  for (const section of SECTIONS) {
    const path = `${section}.${name}`;
    if (CONFIG.has(path)) return path;
  }
  // Match on the last part of the name, because users rarely include the section.
  const leafOf = (key: string): string => key.slice(key.lastIndexOf('.') + 1);
  const near = nearestKey(leafOf(name).replaceAll('_', '-'), CONFIG_KEYS.map(leafOf));
  const similar = CONFIG_KEYS.find((key) => leafOf(key) === near);
  throw new ConfigError(`config item ${name} not found${similar === undefined ? '' : `, did you mean ${similar}?`}`);
}

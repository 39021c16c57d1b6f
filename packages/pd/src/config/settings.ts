/**
 * The settings in force: the config file, with what was changed online on top, and what was changed for a while above both. Online
 * changes are kept in the cluster's state and so win over the file after a restart, as in TiKV PD.
 */
import { fromUtf8, type Logger, nearestKey } from '@tessera/base';
import type { PdStorage, Write } from '../state/pd-storage.ts';
import { CONFIG, ConfigError, checkPdConfig, isolationLevelProblem, readValues, withChanges } from './config.ts';
import { CONFIG_KEYS, type ConfigKey, type PdConfig } from './items.ts';
import type { TemporarySettings, Values } from './temporary.ts';

/** Sections that POST /config searches for a key without one. */
const SECTIONS = ['schedule', 'replication', 'pd-server', 'keyspace'];
/** Names of TiKV PD for temporary limits: those of one store, and those of stores without their own. */
const STORE_LIMIT = /^(add|remove)-peer-\d{1,16}$/;
const ISOLATION_LEVEL = 'replication.isolation-level';
const DEFAULT_LIMITS: Readonly<Record<string, ConfigKey>> = {
  'default-add-peer': 'schedule.default-store-limit.add-peer',
  'default-remove-peer': 'schedule.default-store-limit.remove-peer',
};

export class Settings {
  #lasting: PdConfig;
  #current: PdConfig;
  /** That `#current` was made with. */
  #overlay: Values | undefined;
  readonly #storage: PdStorage;
  readonly #key: string;
  readonly #temporary: TemporarySettings;
  #changed: Record<string, unknown> = {};
  /** Sees every lasting change before it is made: refuses it with a {@link ConfigError}, or has more written along with it. */
  onChange: (before: PdConfig, after: PdConfig) => readonly Write[] = () => [];

  constructor(config: PdConfig, storage: PdStorage, key: string, temporary: TemporarySettings, log: Logger) {
    this.#storage = storage;
    this.#key = key;
    this.#temporary = temporary;
    this.#lasting = config;
    this.#current = config;
    const saved = storage.get(key);
    if (saved === undefined) return;
    try {
      this.#changed = Object.fromEntries(CONFIG.leaves(JSON.parse(fromUtf8(saved))));
      // Release 0.2.0 saved any isolation level. An invalid one had no effect, and must not void the other settings.
      const merged = withChanges(config, readValues(Object.entries(this.#changed)));
      const problem = isolationLevelProblem(merged[ISOLATION_LEVEL], merged['replication.location-labels']);
      if (problem !== undefined) {
        log.warn?.('the saved isolation-level is invalid and is ignored', { problem });
        this.#changed[ISOLATION_LEVEL] = '';
      }
      this.#lasting = applyChanges(config, this.#changed);
    } catch (error) {
      log.warn?.('settings changed online are not usable, ignored', { error: String(error) });
      this.#changed = {};
    }
  }

  /** In force now. */
  get current(): PdConfig {
    const overlay = this.#temporary.values;
    if (overlay !== this.#overlay) {
      const known = Object.entries(overlay).filter(([name]) => CONFIG.has(name));
      this.#current = known.length === 0 ? this.#lasting : applyChanges(this.#lasting, Object.fromEntries(known));
      this.#overlay = overlay;
    }
    return this.#current;
  }

  /** Without what holds for a while only: what PD shows. */
  get lasting(): PdConfig {
    return this.#lasting;
  }

  /** Changes by dotted path or bare name, all or nothing. Rejects with {@link ConfigError}. */
  async change(values: Values): Promise<void> {
    await this.#storage.change(async () => {
      const changes = readChanges(values);
      const held = Object.keys(changes).find((key) => key in this.#temporary.values);
      if (held !== undefined) throw new ConfigError(`need to clean up TTL first for ${held}`);
      const changed = { ...this.#changed, ...changes };
      const next = applyChanges(this.#lasting, changes);
      const more = this.onChange(this.#lasting, next);
      await this.#storage.write([{ key: this.#key, value: JSON.stringify(changed) }, ...more]);
      this.#changed = changed;
      this.#lasting = next;
      this.#overlay = undefined;
    });
  }

  /** As {@link change}, for `seconds`; 0 ends it now. */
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
      // Refuses what does not go together.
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
  return checkPdConfig(withChanges(config, readValues(Object.entries(changes))));
}

function resolveKey(name: string): ConfigKey {
  if (CONFIG.has(name)) return name;
  for (const section of SECTIONS) {
    const path = `${section}.${name}`;
    if (CONFIG.has(path)) return path;
  }
  // By the last part of its name: the section is seldom written.
  const leafOf = (key: string): string => key.slice(key.lastIndexOf('.') + 1);
  const near = nearestKey(leafOf(name).replaceAll('_', '-'), CONFIG_KEYS.map(leafOf));
  const similar = CONFIG_KEYS.find((key) => leafOf(key) === near);
  throw new ConfigError(`config item ${name} not found${similar === undefined ? '' : `, did you mean ${similar}?`}`);
}

/**
 * Parses, validates and prints the configuration. Invalid input causes a {@link ConfigError} whose message starts with
 * the path of the key.
 */
import { nearestKey, TesseraError } from '@tessera/base';
import {
  ConfigTable,
  ignoredKeyGroup,
  ignoredKeysOf,
  readToml,
  TomlFault,
  type TomlTable,
  type UnkeptPromise,
  unkeptPromises,
} from '@tessera/base/config';
import { masterKeyProblem } from '@tessera/encryption';
import { MIB } from './item-kinds.ts';
import { CONFIG_KEYS, type ConfigKey, ITEMS, type StoreConfig } from './items.ts';
import { TIKV_DOMAINS } from './tikv-domains.ts';

export class ConfigError extends TesseraError {
  override name = 'ConfigError';

  constructor(message: string, cause?: unknown) {
    super('KV:Config:Invalid', message, { cause });
  }
}

/** TiKV accepts '_' for '-' in names. */
export function normalizeKey(path: string): string {
  return path.replaceAll('_', '-');
}

/** The names that TiKV has deprecated, and their replacements. */
const ALIASES: Readonly<Record<string, ConfigKey>> = {
  'log-level': 'log.level',
  'log-file': 'log.file.filename',
  'log-format': 'log.format',
  'raftstore.region-max-size': 'coprocessor.region-max-size',
  'raftstore.region-split-size': 'coprocessor.region-split-size',
  'server.snap-max-write-bytes-per-sec': 'server.snap-io-max-bytes-per-sec',
};

/** Like {@link normalizeKey}, but also replaces a deprecated name. */
export function canonicalKey(path: string): string {
  const key = normalizeKey(path);
  return Object.hasOwn(ALIASES, key) ? (ALIASES[key] as string) : key;
}

export const CONFIG = new ConfigTable(ITEMS, {
  fault: (path, problem) => new ConfigError(`${path}: ${problem}`),
  normalize: normalizeKey,
  // Durations that have already been converted to milliseconds are read by the same code.
  bareDurations: true,
  aliases: ALIASES,
  tikvDomains: TIKV_DOMAINS,
});

/** This assumes about 100 bytes per key-value pair. */
const KEYS_PER_MIB = 10_000;

/** Returns the defaults with `changes` applied, in the units of {@link StoreConfig}. Nothing is validated. */
export function defaultStoreConfig(changes: Partial<StoreConfig> = {}): StoreConfig {
  return {
    ...CONFIG.defaults(),
    ignoredKeys: [],
    unkeptPromises: [],
    configuredKeys: Object.keys(changes),
    ...changes,
  };
}

export interface ConfigSource {
  /** The path of the file. Error messages name it, with the line. */
  readonly file?: string | undefined;
  /** The memory of the machine. Without it, a size that is given as a percentage is rejected. */
  readonly memoryBytes?: number | undefined;
}

/** Parses a config file. `changes` come from the command line, as text or already converted, and override the file. */
export function parseStoreConfig(
  toml: string,
  changes: Readonly<Record<string, unknown>> = {},
  { file, memoryBytes }: ConfigSource = {},
): StoreConfig {
  try {
    return configOf(readToml(toml), changes, memoryBytes);
  } catch (error) {
    if (error instanceof TomlFault) {
      throw new ConfigError(
        `${file ?? 'the configuration is not TOML'}:${file === undefined ? ' line ' : ''}${error.line}: ${error.message}`,
      );
    }
    if (!(error instanceof ConfigError) || file === undefined) throw error;
    throw new ConfigError(CONFIG.placed(error.message, file, toml, changes));
  }
}

function configOf(document: TomlTable, changes: Readonly<Record<string, unknown>>, memoryBytes?: number): StoreConfig {
  const values: Record<string, unknown> = {};
  const ignored = new Map<string, unknown>();
  const replaced: UnkeptPromise[] = [];
  for (const [path, value] of [...CONFIG.leaves(document), ...Object.entries(changes)]) {
    if (!CONFIG.has(path)) {
      if (ignoredKeyGroup('store', path) === undefined) throw unknownKey(path);
      ignored.set(path, value);
      continue;
    }
    values[path] = CONFIG.read(path, value, memoryBytes, replaced);
  }
  const configuredKeys = Object.keys(values).sort();
  replaced.push(...orderLimits(values));
  const given = { ...regionLimits(values), ...(values as Partial<StoreConfig>) };
  const ignoredKeys = [...ignored.keys()];
  const unkept = [...replaced, ...unkeptPromises('store', ignored)];
  return checkStoreConfig(defaultStoreConfig({ ...given, ignoredKeys, unkeptPromises: unkept, configuredKeys }));
}

/** Pairs of a lower and an upper limit whose order TiKV does not check, with the minimum distance between them. */
const ORDERED_LIMITS = [
  [
    'storage.flow-control.soft-pending-compaction-bytes-limit',
    'storage.flow-control.hard-pending-compaction-bytes-limit',
    1,
  ],
  ['causal-ts.renew-batch-min-size', 'causal-ts.renew-batch-max-size', 0],
] as const;

/** Reduces each lower limit in `values` that conflicts with its upper limit, and reports it. */
function orderLimits(values: Record<string, unknown>): UnkeptPromise[] {
  const numberOf = (key: ConfigKey): number => Number(values[key] ?? CONFIG.item(key).default);
  return ORDERED_LIMITS.flatMap(([key, upper, distance]) => {
    const max = numberOf(upper) - distance;
    if (numberOf(key) <= max) return [];
    values[key] = max;
    return [{ key, reason: `It conflicts with ${upper}, so Tessera uses ${CONFIG.toml(key, max)} instead.` }];
  });
}

/** Derives the other region limits from `region-split-size` and `region-split-keys`, as TiKV does. */
export function regionLimits(values: Partial<StoreConfig>): Partial<StoreConfig> {
  const { 'coprocessor.region-split-size': bytes, 'coprocessor.region-split-keys': keys } = values;
  const splitKeys = keys ?? (bytes === undefined ? undefined : Math.max(2, Math.floor((bytes / MIB) * KEYS_PER_MIB)));
  return {
    ...(bytes !== undefined && { 'coprocessor.region-max-size': Math.floor(bytes * 1.5) }),
    ...(splitKeys !== undefined && {
      'coprocessor.region-split-keys': splitKeys,
      'coprocessor.region-max-keys': Math.floor(splitKeys * 1.5),
    }),
  };
}

export function unknownKey(path: string): ConfigError {
  const inner = CONFIG_KEYS.find((key) => key.startsWith(`${path}.`));
  if (inner !== undefined)
    return new ConfigError(`${path}: unknown configuration key; write the whole name, such as ${inner}`);
  const near = nearestKey(path, [...CONFIG_KEYS, ...ignoredKeysOf('store').keys()]);
  const hint = near === undefined ? '; tessera store --print-sample-config lists the keys' : `, did you mean ${near}?`;
  return new ConfigError(`${path}: unknown configuration key${hint}`);
}

const LABEL_KEY = /^\$?[a-zA-Z0-9](?:[-a-zA-Z0-9_./]*[a-zA-Z0-9])?$/;
const LABEL_VALUE = /^[-a-zA-Z0-9_./]*$/;

/** Raft would reject these values too, but its error would not name the key. */
function checkElections(config: StoreConfig): void {
  const ticks = config['raftstore.raft-election-timeout-ticks'];
  const min = config['raftstore.raft-min-election-timeout-ticks'] || ticks;
  const max = config['raftstore.raft-max-election-timeout-ticks'] || 2 * ticks;
  if (config['raftstore.raft-heartbeat-ticks'] >= ticks) {
    throw new ConfigError('raftstore.raft-heartbeat-ticks: must be below raft-election-timeout-ticks');
  }
  if (min < ticks) {
    throw new ConfigError('raftstore.raft-min-election-timeout-ticks: must not be below raft-election-timeout-ticks');
  }
  if (max <= min) {
    throw new ConfigError('raftstore.raft-max-election-timeout-ticks: must be above the minimum election timeout');
  }
}

/** Validates the rules that the item table cannot express, including those between keys. Returns its argument. */
export function checkStoreConfig(config: StoreConfig): StoreConfig {
  checkAddress(config, 'server.addr', true);
  checkAddress(config, 'server.status-addr', true);
  checkAddress(config, 'server.advertise-addr', false);
  checkAddress(config, 'server.advertise-status-addr', false);
  for (const [key, value] of Object.entries(config['server.labels'])) {
    if (!LABEL_KEY.test(key)) throw new ConfigError(`server.labels: "${key}" is not a valid label name`);
    if (!LABEL_VALUE.test(value)) throw new ConfigError(`server.labels.${key}: "${value}" is not a valid label value`);
  }
  if (config['storage.api-version'] === 2 && !config['storage.enable-ttl']) {
    throw new ConfigError('storage.enable-ttl: must be true in API V2, where every value may have a time to live');
  }
  if (config['storage.max-ts.max-drift'] <= config['storage.max-ts.cache-sync-interval']) {
    throw new ConfigError('storage.max-ts.max-drift: must be above cache-sync-interval');
  }
  checkElections(config);
  if (config['split.sample-num'] >= config['split.qps-threshold']) {
    throw new ConfigError('split.sample-num: must be below qps-threshold');
  }
  const bucketBytes = config['coprocessor.region-bucket-size'];
  if (config['coprocessor.enable-region-bucket'] && bucketBytes > config['coprocessor.region-split-size']) {
    throw new ConfigError('coprocessor.region-bucket-size: must not be above region-split-size');
  }
  if (config['causal-ts.renew-batch-min-size'] > config['causal-ts.renew-batch-max-size']) {
    throw new ConfigError('causal-ts.renew-batch-min-size: must not be above renew-batch-max-size');
  }
  if (config['raftstore.consistency-check-interval'] > 0 && config['storage.enable-ttl']) {
    throw new ConfigError(
      'raftstore.consistency-check-interval: cannot be used with storage.enable-ttl, because replicas remove expired values at different times',
    );
  }
  const pending = 'pending-compaction-bytes-limit';
  if (config[`storage.flow-control.soft-${pending}`] >= config[`storage.flow-control.hard-${pending}`]) {
    throw new ConfigError(`storage.flow-control.soft-${pending}: must be below hard-${pending}`);
  }
  if (config['raftstore.consistency-check-interval'] > 0 && config['gc.enable-compaction-filter']) {
    throw new ConfigError(
      'raftstore.consistency-check-interval: requires gc.enable-compaction-filter = false, because replicas run compactions at different times',
    );
  }
  if (config['storage.data-dir'] === '') throw new ConfigError('storage.data-dir: must not be empty');
  if (config['pd.endpoints'].length === 0) throw new ConfigError('pd.endpoints: must name at least one member');
  if (config['storage.kv-engine'] === 'lmdb' && config['security.encryption.data-encryption-method'] !== 'plaintext') {
    throw new ConfigError(
      'storage.kv-engine: lmdb does not support encryption at rest: use lsm, or disable encryption',
    );
  }
  const keyProblem = masterKeyProblem(config);
  if (keyProblem !== undefined) throw new ConfigError(keyProblem);
  const tls = ['security.ca-path', 'security.cert-path', 'security.key-path'] as const;
  const given = tls.filter((key) => config[key] !== '');
  if (given.length > 0 && given.length < tls.length) {
    const missing = tls.find((key) => config[key] === '');
    throw new ConfigError(`${missing}: ca, cert and private key should be all configured.`);
  }
  for (const key of ['security.cert-allowed-cn', 'security.cert-allowed-san'] as const) {
    if (config[key].length > 0 && given.length === 0)
      throw new ConfigError(`${key}: has no effect without ca-path, cert-path and key-path`);
  }
  const hasNames = config['security.cluster-cn'].length > 0;
  if (hasNames && given.length === 0) {
    throw new ConfigError('security.cluster-cn: has no effect without ca-path, cert-path and key-path');
  }
  if (config['security.users'] && config['security.cluster-token-path'] === '' && !hasNames) {
    throw new ConfigError(
      'security.users: needs cluster-token-path or cluster-cn, so that servers can authenticate each other',
    );
  }
  return config;
}

type AddressKey = 'server.addr' | 'server.status-addr' | 'server.advertise-addr' | 'server.advertise-status-addr';

function checkAddress(config: StoreConfig, key: AddressKey, mayPickPort: boolean): void {
  const text = config[key];
  if (text === '' && key !== 'server.addr') return;
  const address = parseAddress(text);
  if (address === undefined || (address.port === 0 && !mayPickPort)) {
    throw new ConfigError(`${key}: must be host:port, got ${JSON.stringify(text)}`);
  }
  const advertised = key === 'server.addr' ? config['server.advertise-addr'] : text;
  if (key === 'server.addr' && advertised === '' && ['0.0.0.0', '::'].includes(address.host)) {
    throw new ConfigError(
      `server.advertise-addr: must be set when server.addr is ${text}: clients cannot connect to it`,
    );
  }
}

/** Parses `host:port`, with an IPv6 host in brackets. Returns undefined if it is malformed. */
export function parseAddress(text: string): { host: string; port: number } | undefined {
  const match = /^(\[[0-9a-fA-F:.]+\]|[^\s:/@[\]]+):(\d{1,5})$/.exec(text);
  const port = Number(match?.[2]);
  if (match === null || port > 65_535) return undefined;
  return { host: (match[1] as string).replace(/^\[|\]$/g, ''), port };
}

/**
 * The nested JSON of GET /config, in TiKV's form. Clients and PD read settings such as `storage.api-version` from it.
 * If `full` is false, only the keys that can be changed online are included.
 */
export function configJson(config: StoreConfig, full = true): Record<string, unknown> {
  return CONFIG.json(config, ({ online }) => full || online === true);
}

/** Returns a config file with every key at its default, for `--print-sample-config`. */
export function sampleStoreConfig(): string {
  return CONFIG.sample(
    'Configuration of a Tessera store. Every key has the same name as in TiKV, and is shown with its default.',
    ({ about, online }) => `${about}${online === true ? ' Can be changed online.' : ''}`,
  );
}

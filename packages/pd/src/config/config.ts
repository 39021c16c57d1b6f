/** Parses, validates and renders the config. Invalid input causes a {@link ConfigError} that names the key. */

import { nearestKey, parseDurationMs, TesseraError } from '@tessera/base';
import {
  ConfigTable,
  ignoredKeyGroup,
  readToml,
  TomlFault,
  type TomlTable,
  type UnkeptPromise,
  unkeptPromises,
} from '@tessera/base/config';
import { KEYSPACE_ID_MAX } from '@tessera/codec';
import { masterKeyProblem, requireMasterKey } from '@tessera/encryption';
import { KEYSPACE_NAME } from '../state/keys.ts';
import {
  BALANCER_NAMES,
  CONFIG_KEYS,
  type ConfigKey,
  EXPLICIT_LEADER_LIMIT,
  EXPLICIT_MAX_REPLICAS,
  EXPLICIT_PLAINTEXT,
  IGNORED_SETTINGS,
  ITEMS,
  type PdConfig,
  REPLACED_SETTINGS,
} from './items.ts';
import { TIKV_DOMAINS } from './tikv-domains.ts';

export class ConfigError extends TesseraError {
  override name = 'ConfigError';
  constructor(message: string, cause?: unknown) {
    super('PD:config:ErrConfig', message, { cause });
  }
}

export const CONFIG = new ConfigTable(ITEMS, {
  fault: (path, problem) => new ConfigError(`${path} ${problem}`),
  tikvDomains: TIKV_DOMAINS,
  aliases: {
    'log-level': 'log.level',
    'log-file': 'log.file.filename',
    // TiKV PD uses the first name in config files and the second in JSON.
    'auto-compaction-retention': 'auto-compaction-retention-v2',
    'pd-server.max-reset-ts-gap': 'pd-server.max-gap-reset-ts',
  },
});

export function defaultPdConfig(changes: Partial<PdConfig> = {}): PdConfig {
  return withChanges(CONFIG.defaults(), changes);
}

export function dataDirectoryOf(config: PdConfig): string {
  return config['data-dir'] === '' ? `default.${config.name}` : config['data-dir'];
}

/** Returns `config` with the values that an operator has set. */
export function withChanges(config: PdConfig, changes: Partial<PdConfig>): PdConfig {
  return {
    ...config,
    ...changes,
    ...('replication.max-replicas' in changes && { [EXPLICIT_MAX_REPLICAS]: true }),
    ...('schedule.leader-schedule-limit' in changes && { [EXPLICIT_LEADER_LIMIT]: true }),
    ...(changes['security.encryption.data-encryption-method'] === 'plaintext' &&
      (changes['security.encryption.master-key.type'] ?? 'plaintext') !== 'plaintext' && {
        [EXPLICIT_PLAINTEXT]: true,
      }),
  };
}

export interface ConfigSource {
  /** The path of the config file. Errors include it, with the line number. */
  readonly file?: string | undefined;
  /** Called for each TiKV PD key that is accepted but discarded. */
  readonly onIgnored?: (key: string) => void;
}

/** Parses a config file. `changes` (from the command line) override it. */
export function parsePdConfig(
  toml: string,
  changes: Partial<PdConfig> = {},
  { file, onIgnored }: ConfigSource = {},
): PdConfig {
  try {
    return configOf(readToml(toml), changes, onIgnored);
  } catch (error) {
    if (error instanceof TomlFault) {
      throw new ConfigError(
        `${file ?? 'the config is not valid TOML'}:${file === undefined ? ' line ' : ''}${error.line}: ${error.message}`,
      );
    }
    if (!(error instanceof ConfigError) || file === undefined) throw error;
    throw new ConfigError(CONFIG.placed(error.message, file, toml, changes));
  }
}

function configOf(document: TomlTable, changes: Partial<PdConfig>, onIgnored?: (key: string) => void): PdConfig {
  const all = withCurrentSwitches(CONFIG.leaves(document));
  const ignored = all.filter(([path]) => !CONFIG.has(path) && ignoredKeyGroup('pd', path) !== undefined);
  for (const [path] of ignored) onIgnored?.(path);
  const leaves = all.filter((leaf) => !ignored.includes(leaf));
  const replaced: UnkeptPromise[] = [];
  const values: Record<string, unknown> = { ...readValues(leaves, replaced), ...changes };
  // Values from the command line are still unparsed strings.
  for (const [key, value] of Object.entries(changes))
    if (typeof value === 'string') Object.assign(values, readValues([[key, value]]));
  // As in TiKV PD, an empty string means that the key is not set.
  for (const [key, value] of Object.entries(values)) if (value === '') delete values[key];
  // TiUP checks a file with certificates on its own, and passes the URLs only when it starts the member.
  if ('security.cert-path' in values && !('client-urls' in values)) {
    const defaults = CONFIG.defaults();
    for (const key of ['client-urls', 'peer-urls'] as const) values[key] ??= defaults[key].replace('http:', 'https:');
  }
  const config = defaultPdConfig({ ...values, ...(replaced.length > 0 && { [REPLACED_SETTINGS]: replaced }) });
  return checkPdConfig(ignored.length === 0 ? config : { ...config, [IGNORED_SETTINGS]: ignored });
}

/** The deprecated switches of TiKV PD, and the setting that each stands for when it is true. */
const DEPRECATED_SWITCHES: ReadonlyMap<string, [key: ConfigKey, value: boolean]> = new Map([
  ['enable-redact-log', ['security.redact-info-log', true]],
  ['schedule.disable-location-replacement', ['schedule.enable-location-replacement', false]],
  ['schedule.disable-make-up-replica', ['schedule.enable-make-up-replica', false]],
  ['schedule.disable-remove-down-replica', ['schedule.enable-remove-down-replica', false]],
  ['schedule.disable-remove-extra-replica', ['schedule.enable-remove-extra-replica', false]],
  ['schedule.disable-replace-offline-replica', ['schedule.enable-replace-offline-replica', false]],
]);

/** Replaces the deprecated switches. Where a file has both names, the current one wins. */
function withCurrentSwitches(leaves: readonly [string, unknown][]): [string, unknown][] {
  const implied = leaves.flatMap(([path, value]): [string, unknown][] => {
    const setting = DEPRECATED_SWITCHES.get(path);
    return setting !== undefined && String(value) === 'true' ? [setting] : [];
  });
  return [...implied, ...leaves.filter(([path]) => !DEPRECATED_SWITCHES.has(path))];
}

/** Converts TOML or JSON values, keyed by path, to the units of {@link PdConfig}. Errors name the path. */
export function readValues(
  values: Iterable<readonly [path: string, value: unknown]>,
  replaced?: UnkeptPromise[],
): Partial<PdConfig> {
  const result: Record<string, unknown> = {};
  for (const [path, value] of values) {
    if (!CONFIG.has(path)) {
      const near = nearestKey(path, CONFIG_KEYS);
      const hint = near === undefined ? '; tessera pd --print-sample-config lists the keys' : `, did you mean ${near}?`;
      throw new ConfigError(`unknown config key ${path}${hint}`);
    }
    // A string may be empty even if it has a `oneOf` list.
    result[path] =
      value === '' && CONFIG.item(path).kind === 'text' ? value : CONFIG.read(path, value, undefined, replaced);
  }
  return result as Partial<PdConfig>;
}

/** Throws unless a member can start with the complete config. The start, online changes and `--config-check` all use it. */
export function validatePdConfig(config: PdConfig): PdConfig {
  checkPdConfig(config);
  requireMasterKey(
    dataDirectoryOf(config),
    config['security.encryption.data-encryption-method'],
    config['security.encryption.master-key.type'],
  );
  return config;
}

/** Validates the bounds of every key and the constraints between keys. Returns its argument. */
export function checkPdConfig(config: PdConfig): PdConfig {
  CONFIG.checkBounds(config);
  if (config.name === '') throw new ConfigError('name must not be empty');
  for (const key of ['client-urls', 'advertise-client-urls', 'peer-urls', 'advertise-peer-urls'] as const) {
    for (const url of splitUrls(config[key])) checkUrl(key, url);
  }
  if (splitUrls(config['client-urls']).length !== 1) throw new ConfigError('client-urls must have exactly one URL');
  const members = initialMembers(config);
  if (members.length > 1 && !members.some(({ name }) => name === config.name)) {
    throw new ConfigError(`initial-cluster must include this member, ${config.name}`);
  }
  checkInitialUrls(config, members);
  if (config.join !== '' && members.length > 1)
    throw new ConfigError('join and initial-cluster are mutually exclusive: set only one of them');
  for (const url of splitUrls(config.join)) checkUrl('join', /^https?:/.test(url) ? url : `http://${url}`);
  checkRebuild(config, members.length);
  checkTakeOver(config);
  const keyProblem = masterKeyProblem(config);
  if (keyProblem !== undefined) throw new ConfigError(keyProblem);
  const security = ['security.cacert-path', 'security.cert-path', 'security.key-path'] as const;
  const given = security.filter((key) => config[key] !== '');
  if (given.length > 0 && given.length < security.length) {
    throw new ConfigError(`${security.join(', ')} must be set together or not at all`);
  }
  const usesTls = config['client-urls'].startsWith('https://');
  if (usesTls !== given.length > 0) {
    throw new ConfigError(
      usesTls
        ? `client-urls uses https but no certificates are configured: set ${security.join(', ')}`
        : 'TLS certificates are configured but client-urls is not https: use an https:// URL',
    );
  }
  const hasNames = config['security.cluster-cn'].length > 0;
  if (hasNames && !usesTls) throw new ConfigError('security.cluster-cn has no effect without certificates');
  if (config['security.cert-allowed-san'].length > 0 && !usesTls) {
    throw new ConfigError('security.cert-allowed-san has no effect without certificates');
  }
  if (config['security.users'] && config['security.cluster-token-path'] === '' && !hasNames) {
    throw new ConfigError(
      'security.users needs cluster-token-path or cluster-cn, so that servers can authenticate to each other',
    );
  }
  if (config['schedule.low-space-ratio'] < config['schedule.high-space-ratio']) {
    throw new ConfigError('schedule.low-space-ratio must not be below schedule.high-space-ratio');
  }
  const isolation = isolationLevelProblem(config['replication.isolation-level'], config['replication.location-labels']);
  if (isolation !== undefined) throw new ConfigError(`replication.isolation-level ${isolation}`);
  const stranger = config['schedule.scheduler-priorities'].find((name) => !BALANCER_NAMES.includes(name));
  if (stranger !== undefined)
    throw new ConfigError(
      `schedule.scheduler-priorities must list some of ${BALANCER_NAMES.join(', ')}, got "${stranger}"`,
    );
  if (compactionRetention(config) === undefined) {
    throw new ConfigError(
      `auto-compaction-retention-v2 must be a duration (periodic) or a count (revision), got ${JSON.stringify(config['auto-compaction-retention-v2'])}`,
    );
  }
  return config;
}

/** An isolation level that is not a location label would isolate nothing. Returns undefined for a valid level. */
export function isolationLevelProblem(level: string, labels: readonly string[]): string | undefined {
  if (level === '' || labels.includes(level)) return undefined;
  const near = nearestKey(level, labels);
  const todo = near === undefined ? 'add it to the location labels first' : `did you mean ${near}?`;
  return `must be empty or one of the location labels (${labels.join(', ') || 'none'}), got ${JSON.stringify(level)}: ${todo}`;
}

/**
 * Returns how much history to retain, in milliseconds or revisions (0 retains all), or undefined if it is malformed.
 */
export function compactionRetention(config: PdConfig): { kind: 'periodic' | 'revision'; amount: number } | undefined {
  const value = config['auto-compaction-retention-v2'];
  const revision = config['auto-compaction-mode'] === 'revision';
  if (/^\d{1,12}$/.test(value)) {
    // In periodic mode, a number without a unit means hours, as in etcd.
    return revision
      ? { kind: 'revision', amount: Number(value) }
      : { kind: 'periodic', amount: Number(value) * 3_600_000 };
  }
  const amount = parseDurationMs(value);
  return revision || amount === undefined ? undefined : { kind: 'periodic', amount };
}

export function splitUrls(urls: string): string[] {
  return urls.split(',').filter((url) => url !== '');
}

/** Parses `initial-cluster`, a comma-separated list of `name=url`. A name may be repeated with another URL. */
export function initialMembers(config: PdConfig): { readonly name: string; readonly peerUrls: readonly string[] }[] {
  const byName = new Map<string, string[]>();
  for (const part of splitUrls(config['initial-cluster'])) {
    const [, name = '', url = ''] = /^([^=]+)=(.+)$/.exec(part.trim()) ?? [];
    if (name === '') throw new ConfigError(`initial-cluster must be name=url,name=url, got ${JSON.stringify(part)}`);
    checkUrl('initial-cluster', url);
    byName.set(name, [...(byName.get(name) ?? []), url]);
  }
  return [...byName].map(([name, peerUrls]) => ({ name, peerUrls }));
}

/** Whether the lists have a URL in common, ignoring case, a trailing slash and the spelling of the loopback address. */
export function sharesUrl(some: readonly string[], others: readonly string[]): boolean {
  const addressOf = (url: string): string =>
    URL.canParse(url) ? new URL(url).host.replace(/^localhost\b(?![.-])/, '127.0.0.1') : url;
  return some.some((url) => others.some((other) => addressOf(url) === addressOf(other)));
}

/** Each URL of `initial-cluster` belongs to one member, and this member's name and URLs belong together. */
function checkInitialUrls(config: PdConfig, members: ReturnType<typeof initialMembers>): void {
  const advertised = splitUrls(config['advertise-peer-urls'] || config['peer-urls']);
  for (const [i, { name, peerUrls }] of members.entries()) {
    const duplicate = members.slice(i + 1).find((other) => sharesUrl(other.peerUrls, peerUrls));
    if (duplicate !== undefined) {
      throw new ConfigError(
        `initial-cluster gives ${name} and ${duplicate.name} the same URL (${peerUrls.join(', ')}): each member needs its own`,
      );
    }
    if (name === config.name && peerUrls.length > 1 && !peerUrls.every((url) => sharesUrl([url], advertised))) {
      throw new ConfigError(
        `initial-cluster lists the name ${name} for ${peerUrls.join(' and ')}, but this member advertises only ` +
          `${advertised.join(', ')}: give each member its own name, or list all its URLs in advertise-peer-urls`,
      );
    }
    if (name !== config.name && members.length > 1 && sharesUrl(peerUrls, advertised)) {
      throw new ConfigError(
        `initial-cluster assigns this member's peer URL (${advertised.join(', ')}) to ${name}, but its name is ` +
          `${config.name}: correct name or advertise-peer-urls`,
      );
    }
  }
}

export function checkUrl(path: string, text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const good = url !== undefined && (url.protocol === 'http:' || url.protocol === 'https:');
  if (!good || (url.pathname !== '/' && url.pathname !== '')) {
    throw new ConfigError(`${path} must be http://host:port or https://host:port, got ${JSON.stringify(text)}`);
  }
  return url;
}

/** Returns the keys that have no effect but are set to a non-default value. */
export function inertKeys(config: PdConfig): ConfigKey[] {
  return CONFIG_KEYS.filter((key) => {
    const item = CONFIG.item(key);
    return item.inert === true && JSON.stringify(config[key]) !== JSON.stringify(item.default);
  });
}

/** Returns all keys that are set but have no effect. */
export function ignoredKeys(config: PdConfig): string[] {
  return [...(config[IGNORED_SETTINGS] ?? []).map(([key]) => key), ...inertKeys(config)];
}

/** Returns the ignored settings that promise security, privacy, durability or a bound on a resource. */
export function unkeptPromisesOf(config: PdConfig): UnkeptPromise[] {
  const inert = inertKeys(config).map((key) => [key, config[key]] as const);
  return [
    ...(config[REPLACED_SETTINGS] ?? []),
    ...unkeptPromises('pd', [...(config[IGNORED_SETTINGS] ?? []), ...inert]),
  ];
}

function place(json: Record<string, unknown>, path: readonly string[], value: unknown): void {
  const [name = '', ...rest] = path;
  if (rest.length === 0) json[name] = value;
  else place(json[name] as Record<string, unknown>, rest, value);
}

/** Formats a duration as Go does. Go's parser has no unit for days. */
export function goDuration(durationMs: number): string {
  if (durationMs > 0 && durationMs < 1000) return `${durationMs}ms`;
  const hours = Math.floor(durationMs / 3_600_000);
  const minutes = Math.floor((durationMs % 3_600_000) / 60_000);
  const seconds = `${(durationMs % 60_000) / 1000}s`;
  if (hours > 0) return `${hours}h${minutes}m${seconds}`;
  return minutes > 0 ? `${minutes}m${seconds}` : seconds;
}

/** The maximum number of keys in a region that may be merged. If it is not set, it is derived from the size limit. */
export function maxMergeKeys(config: PdConfig): number {
  return config['schedule.max-merge-region-keys'] || config['schedule.max-merge-region-size'] * KEYS_PER_MIB;
}

/** The number of small rows per MiB that TiKV PD assumes. */
export const KEYS_PER_MIB = 10_000;

const TEXT_SWITCHES = /^(schedule|replication|replication-mode\.dr-auto-sync|pd-server)\./;

/** Returns the nested JSON for GET /config, optionally only the keys under `prefix` (such as `schedule.`). */
export function configJson(config: PdConfig, prefix = ''): Record<string, unknown> {
  const lists = CONFIG_KEYS.filter((key) => CONFIG.item(key).kind === 'list');
  // In TiKV PD's JSON, a list is one comma-separated string. The flags of these sections are strings too, and Go
  // clients reject them as booleans.
  const joined = lists.map((key) => [key, (config[key] as readonly string[]).join(',')]);
  const switches = CONFIG_KEYS.filter((key) => CONFIG.item(key).kind === 'flag' && TEXT_SWITCHES.test(key));
  const texts = switches.map((key) => [key, String(config[key])]);
  const values = { ...config, ...Object.fromEntries([...joined, ...texts]) };
  const json = CONFIG.json({ ...values, 'schedule.max-merge-region-keys': maxMergeKeys(config) }, undefined, prefix);
  for (const key of CONFIG_KEYS) {
    if (key.startsWith(prefix) && CONFIG.item(key).kind === 'duration') {
      place(json, key.slice(prefix.length).split('.'), goDuration(config[key] as number));
    }
  }
  return json;
}

/** Returns a config file with every key at its default, except for garbage collection. */
export function samplePdConfig(): string {
  const sample = CONFIG.sample(
    'PD configuration with the default values, except for gc.enable.',
    ({ about = '', inert, online }) =>
      inert === true
        ? 'Accepted for compatibility; has no effect.'
        : `${about}${online === true ? ' Can be changed online.' : ''}`,
  );
  // Setting these keys differs from leaving them at their defaults.
  return sample
    .replace(/^(max-replicas|leader-schedule-limit) =/gm, '# $&')
    .replace(/^(\[gc\]\n(?:#.*\n)*enable = )false/m, '$1true');
}

function checkTakeOver(config: PdConfig): void {
  if (config['take-over'] === '') return;
  const urls = splitUrls(config['take-over']);
  for (const url of urls.length === 0 ? [config['take-over']] : urls) checkUrl('take-over', url);
  if (config.join !== '' || config['rebuild-from'] !== '' || config['initial-cluster-state'] === 'existing')
    throw new ConfigError('take-over excludes join, rebuild-from and initial-cluster-state = "existing"');
}

function checkRebuild(config: PdConfig, members: number): void {
  const stores = splitUrls(config['rebuild-from']);
  if (config['rebuild-from'] === '') {
    if (rebuiltKeyspaces(config).size > 0) throw new ConfigError('rebuild-keyspaces needs rebuild-from');
    return;
  }
  if (stores.length === 0 || stores.some((store) => !/^[^/]+:\d+$/.test(store) || !URL.canParse(`http://${store}`)))
    throw new ConfigError(`rebuild-from must list stores as host:port, got ${JSON.stringify(config['rebuild-from'])}`);
  if (config.join !== '' || members > 1 || config['force-new-cluster']) {
    const advice = 'rebuild one member alone, and then add the others with join';
    throw new ConfigError(`rebuild-from excludes join, initial-cluster and force-new-cluster: ${advice}`);
  }
  rebuiltKeyspaces(config);
}

/** Returns the names in `rebuild-keyspaces` by keyspace ID. */
export function rebuiltKeyspaces(config: PdConfig): ReadonlyMap<number, string> {
  const names = new Map<number, string>();
  for (const entry of splitUrls(config['rebuild-keyspaces'])) {
    const [, name = '', digits] = /^(.*)=(\d+)$/.exec(entry) ?? [];
    const id = Number(digits);
    const isNew = name !== 'DEFAULT' && !names.has(id) && ![...names.values()].includes(name);
    if (!KEYSPACE_NAME.test(name) || !(id >= 1 && id <= KEYSPACE_ID_MAX) || !isNew) {
      const rule = `each entry must be name=id with a unique name and a unique ID from 1 to ${KEYSPACE_ID_MAX}`;
      throw new ConfigError(`rebuild-keyspaces: ${rule}, and DEFAULT needs none, got ${JSON.stringify(entry)}`);
    }
    names.set(id, name);
  }
  return names;
}

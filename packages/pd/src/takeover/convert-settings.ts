/**
 * Converts PD's online settings. TiKV's PD stores all of them in one JSON document, together with the store limits, the
 * label properties and the list of schedulers. Tessera's PD stores only the changed settings there.
 */
import { describeError, fromUtf8 } from '@tessera/base';
import type { TakeoverFinding } from '@tessera/proto/pdpeer';
import { CONFIG, checkPdConfig, defaultPdConfig, maxMergeKeys, readValues } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { HOT_REGION } from '../schedule/schedulers/hot-config.ts';
import { BALANCE_RANGE, SCATTER_RANGE, SCATTER_RANGE_PREFIX } from '../schedule/schedulers/range-balance.ts';
import type { SchedulerConfig } from '../schedule/schedulers/scheduler.ts';
import { completeConfig, DEFAULT_SCHEDULERS } from '../schedule/schedulers/schedulers.ts';
import type { Keys } from '../state/keys.ts';
import type { PdState } from '../state/pd-state.ts';
import { blocker, leftBehind } from './common.ts';
import { liveKeys } from './etcd-copy.ts';

type Json = Readonly<Record<string, unknown>>;
type Written = [key: string, value: string];

/** The sections that TiKV's PD persists. The others are in the document too, but with empty values. */
const SECTIONS = ['schedule', 'replication', 'pd-server', 'replication-mode', 'keyspace'];
/** TiKV's PD chooses these values itself, so a difference from the default is not worth a finding. */
export const DERIVED_SETTINGS = [
  'pd-server.dashboard-address',
  'pd-server.enable-gogc-tuner',
  'schedule.store-balance-rate',
];
const MERGE_KEYS = 'schedule.max-merge-region-keys';

export interface TikvConfig extends Json {
  readonly schedule?: Json & {
    readonly 'store-limit'?: Json | null;
    readonly 'schedulers-v2'?: readonly { readonly type: string; readonly disable?: boolean }[] | null;
  };
  readonly 'label-property'?: Json | null;
}

function readJson<T = Json>({ kv }: PdState, key: string): T | undefined {
  const stored = kv.get(key);
  return stored && (JSON.parse(fromUtf8(stored.value)) as T);
}

export const isSameSetting = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Returns the plain settings of a document, without the store limits and the schedulers. */
export function sectionsOf(config: TikvConfig): Json {
  const { 'store-limit': _, 'schedulers-v2': __, ...schedule } = config.schedule ?? {};
  return Object.fromEntries(SECTIONS.map((name) => [name, name === 'schedule' ? schedule : (config[name] ?? {})]));
}

/** Returns Tessera's keys for the settings of TiKV's PD, and adds to `findings` what has no equivalent. */
export function settingsFromTikv(state: PdState, keys: Keys, findings: TakeoverFinding[]): Written[] {
  const config = readJson<TikvConfig>(state, keys.config) ?? {};
  const { 'store-limit': limits, 'schedulers-v2': schedulers } = config.schedule ?? {};
  return [
    [keys.config, JSON.stringify(changedSettings(sectionsOf(config), findings))],
    [keys.storeLimits, JSON.stringify(limits ?? {})],
    [keys.labelProperties, JSON.stringify(config['label-property'] ?? {})],
    ...callLimits(state, keys),
    ...schedulersOf(state, keys, schedulers ?? [], findings),
  ];
}

/** The replication settings are always saved, because a config file must not contradict the default placement rule. */
function changedSettings(sections: Json, findings: TakeoverFinding[]): Json {
  const changed: Record<string, unknown> = {};
  const unused: string[] = [];
  for (const [key, stored] of CONFIG.leaves(sections)) {
    if (stored === null || DERIVED_SETTINGS.includes(key)) continue;
    if (!CONFIG.has(key)) {
      if (![false, 'false', 0, ''].includes(stored as string)) unused.push(key);
      continue;
    }
    try {
      const value = readValues([[key, stored]])[key];
      const { default: usual, online, inert } = CONFIG.item(key);
      const isUsual = isSameSetting(value, usual);
      if (online === true && (!isUsual || key.startsWith('replication.'))) changed[key] = CONFIG.shown(key, value);
      if (!isUsual && (online !== true || inert === true)) unused.push(key);
    } catch (error) {
      findings.push(blocker('settings', `${describeError(error)}: change it in TiKV's PD`));
    }
  }
  try {
    checkPdConfig(defaultPdConfig(readValues(Object.entries(changed))));
  } catch (error) {
    findings.push(blocker('settings', `${describeError(error)}: change it in TiKV's PD`));
  }
  if (unused.length > 0) findings.push(leftBehind(`the effect of the settings ${unused.join(', ')}`));
  return changed;
}

function callLimits(state: PdState, keys: Keys): Written[] {
  type Limits = Readonly<Record<string, { readonly QPS: number; readonly ConcurrencyLimit: number }>>;
  const stored = readJson<Readonly<Record<string, Json | undefined>>>(state, `${keys.root}/service_middleware`);
  if (stored === undefined) return [];
  const { audit, 'rate-limit': http, 'grpc-rate-limit': grpc } = stored;
  const limitsOf = (kind: string, limits: unknown) =>
    Object.entries((limits ?? {}) as Limits)
      .filter(([, limit]) => limit.QPS > 0 || limit.ConcurrencyLimit > 0)
      .map(([label, limit]) => [`${kind}:${label}`, { qps: limit.QPS, concurrency: limit.ConcurrencyLimit }]);
  const limits = [...limitsOf('http', http?.['limiter-config']), ...limitsOf('grpc', grpc?.['grpc-limiter-config'])];
  const enabled = {
    http: http?.['enable-rate-limit'] !== 'false',
    grpc: grpc?.['enable-grpc-rate-limit'] !== 'false',
    audit: audit?.['enable-audit'] !== 'false',
  };
  return [[keys.callLimits, JSON.stringify({ limits: Object.fromEntries(limits), enabled })]];
}

/** TiKV's PD runs a scheduler if the list has its type and neither the list nor its own config disables it. */
function* schedulersOf(
  state: PdState,
  keys: Keys,
  listed: readonly { readonly type: string; readonly disable?: boolean }[],
  findings: TakeoverFinding[],
): Generator<Written> {
  const nameOf = (type: string): string => (type === 'hot-region' ? HOT_REGION : `${type}-scheduler`);
  const stored = liveKeys(state, keys.schedulerPrefix).map(({ key }) => key.slice(keys.schedulerPrefix.length));
  for (const tikvName of new Set([...listed.map(({ type }) => nameOf(type)), ...stored])) {
    const rangeName = /^scatter-range-(?:scheduler-)?(.+)/s.exec(tikvName)?.[1];
    if (tikvName === SCATTER_RANGE) continue;
    const name = rangeName === undefined ? tikvName : SCATTER_RANGE_PREFIX + rangeName;
    const entry = listed.find(({ type }) => nameOf(type) === (rangeName === undefined ? name : SCATTER_RANGE));
    const config = readJson(state, keys.scheduler(tikvName)) ?? {};
    if (entry === undefined && DEFAULT_SCHEDULERS.includes(name)) continue;
    if (entry === undefined || entry.disable === true || config['disabled'] === true) {
      if (DEFAULT_SCHEDULERS.includes(name)) yield [keys.scheduler(name), JSON.stringify({ removed: true })];
      continue;
    }
    try {
      yield [keys.scheduler(name), JSON.stringify({ config: schedulerConfig(name, config), pausedUntilWallMs: 0 })];
    } catch (error) {
      const what = DEFAULT_SCHEDULERS.includes(name) ? `the settings of ${tikvName}` : tikvName;
      findings.push(leftBehind(`${what}: ${describeError(error)}`));
    }
  }
}

function schedulerConfig(name: string, config: Json): SchedulerConfig {
  type Ranges = readonly Json[] | null | undefined;
  if (name === BALANCE_RANGE) throw new Error('its jobs must be added again');
  const byStore = (config['store-id-ranges'] ?? {}) as Readonly<Record<string, Ranges>>;
  const ranges = [config['ranges'] as Ranges, ...Object.values(byStore)].flatMap((list) => list ?? []);
  if (ranges.some((range) => range['start-key'] || range['end-key'])) throw new Error('it is limited to key ranges');
  if (name !== HOT_REGION) return completeConfig(name, { ...config, stores: Object.keys(byStore).map(Number) });
  // This scheduler rejects the settings that it does not know.
  const known = completeConfig(name, {});
  return completeConfig(name, Object.fromEntries(Object.entries(config).filter(([key]) => key in known)));
}

/** Names the settings for which the config file of a successor overrides the value that TiKV's PD has. */
export function overriddenSettings(state: PdState, keys: Keys, config: PdConfig): TakeoverFinding[] {
  const stored = readJson(state, keys.config) ?? {};
  const saved = changedSettings(sectionsOf(stored), []);
  const overridden = CONFIG.leaves(sectionsOf(stored)).flatMap(([key, value]) => {
    if (!CONFIG.has(key) || key in saved || value === null || DERIVED_SETTINGS.includes(key)) return [];
    const { default: usual, online } = CONFIG.item(key);
    if (online !== true || isSameSetting(config[key], usual)) return [];
    return [
      `${key} = ${JSON.stringify(value)}, which its config sets to ${JSON.stringify(CONFIG.shown(key, config[key]))}`,
    ];
  });
  const carried = readValues(Object.entries(saved));
  const [before, after] = [defaultPdConfig(carried), { ...config, ...carried }].map(maxMergeKeys);
  if (before !== after && config[MERGE_KEYS] === 0)
    overridden.push(`${MERGE_KEYS} = ${before}, which follows max-merge-region-size to ${after}`);
  return overridden.map((text) => leftBehind(`while ${config.name} leads, the setting ${text}`));
}

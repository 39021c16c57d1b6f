/** Converts the keys and the settings of Tessera's PD to those of TiKV's, and names in findings what has no equivalent. */
import { fromUtf8, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import {
  CONFIG,
  configJson,
  DERIVED_SETTINGS,
  defaultPdConfig,
  formatBarrier,
  GC_WORKER,
  isSameSetting,
  type Keys,
  keysOf,
  liveKeys,
  nextKeyspaceId,
  ownPart,
  type PdState,
  parseBarrier,
  readHex,
  SHARED_KEYS,
  sectionsOf,
  type TikvConfig,
  u64Bytes,
} from '@tessera/pd/takeover';
import * as metapb from '@tessera/proto/metapb';
import type { PreflightFinding } from '../findings.ts';
import { leftBehind } from './pd-findings.ts';

type Json = Readonly<Record<string, unknown>>;

/** Tessera's PD maintains these, so they would become untrue under another PD. */
const TESSERA_ONLY = /^(\/tessera\/(users$|event|history\/|backup\/schedule|pd-)|tessera\/balance\/)/;
const HALT = 'schedule.halt-scheduling';

/** The responses to `GET /pd/api/v1/config`, which have the effective settings, whether from a file or changed online. */
export interface ShownConfigs {
  readonly own: Json;
  readonly tikv: Json;
}

/** Returns the keys with which an empty PD of TiKV continues the cluster, except for the cluster ID. */
export function convertForTikv(
  state: PdState,
  configs: ShownConfigs,
  findings: PreflightFinding[],
): Map<string, Uint8Array> {
  const keys = keysOf(state);
  findings.push(...lossesForTikv(state, keys, configs));
  const result = new Map<string, Uint8Array>();
  for (const { key, value, lease } of liveKeys(state)) {
    const own = ownPart(keys, key);
    const isKept = own === undefined ? !key.startsWith('/pd/') && !TESSERA_ONLY.test(key) : SHARED_KEYS.test(own);
    if (key === keys.timestamp || (isKept && lease === 0n)) result.set(key, value);
  }
  result.set(keys.config, utf8(settingsForTikv(configs, findings)));
  result.set(`${keys.root}/keyspaces/alloc_id`, u64Bytes(BigInt(nextKeyspaceId(state.kv, keys))));
  for (const [key, value] of safePointsForTikv(state, keys)) result.set(key, utf8(value));
  return result;
}

function* lossesForTikv(state: PdState, keys: Keys, { own }: ShownConfigs): Generator<PreflightFinding> {
  const schedulers = liveKeys(state, keys.schedulerPrefix).map(({ key }) => key.slice(keys.schedulerPrefix.length));
  if (schedulers.length > 0)
    yield leftBehind(
      `the addition, removal or settings of ${schedulers.join(', ')}: TiKV's PD runs its default schedulers`,
    );
  const features = [
    [keys.callLimits, 'the rate limits'],
    [keys.temporaryConfig, 'the temporary settings'],
    [PD_KEYS.users, 'the users'],
    [PD_KEYS.backupSchedule, 'the backup schedule'],
  ] as const;
  for (const [key, what] of features) if (state.kv.get(key) !== undefined) yield leftBehind(what);
  const { 'location-labels': levels = '' } = (own['replication'] ?? {}) as Readonly<Record<string, string>>;
  const unlabeled = liveKeys(state, keys.storePrefix)
    .map(({ value }) => metapb.Store.decode(value))
    .filter((store) => store.state !== metapb.StoreState.Tombstone && !store.labels.some(({ key }) => key === 'host'));
  if (levels.split(',').includes('host') && unlabeled.length > 1) {
    const advice = "TiKV's PD does not derive it from the address, so set the label host where stores share a machine";
    yield leftBehind(`the host of the stores ${unlabeled.map(({ id }) => id).join(', ')}: ${advice}`);
  }
}

function* safePointsForTikv(state: PdState, keys: Keys): Generator<[string, string]> {
  const services = `${keys.gcRoot()}/safe_point/service/`;
  const txnSafePoint = readHex(state.kv.get(`${keys.gcRoot()}/txn_safe_point`)?.value);
  yield [services + GC_WORKER, formatBarrier(GC_WORKER, txnSafePoint, undefined)];
  for (const { key, value } of liveKeys(state, keys.globalBarrierPrefix)) {
    const name = `global-${key.slice(keys.globalBarrierPrefix.length)}`;
    const barrier = parseBarrier(value);
    if (barrier !== undefined)
      yield [services + name, formatBarrier(`global-${barrier.id}`, barrier.ts, barrier.expiresAt)];
  }
  for (const { key, value } of liveKeys(state, `${keys.root}/keyspaces/gc/`)) {
    const [, id, name] = /\/keyspaces\/gc\/(\d+)\/(?:txn_safe_point$|safe_point\/service\/(.*))/s.exec(key) ?? [];
    if (id === undefined) continue;
    const json = name === undefined ? formatBarrier(GC_WORKER, readHex(value), undefined) : fromUtf8(value);
    yield [
      `${keys.root}/keyspaces/service_safe_point/${id}/${name ?? GC_WORKER}`,
      `{"keyspace_id":${Number(id)},${json.slice(1)}`,
    ];
  }
}

/**
 * Returns the document for TiKV's PD. It must have every setting, because that PD ignores its config file once a document
 * is stored, and gives a missing setting a value that is not always its default.
 */
function settingsForTikv({ own, tikv }: ShownConfigs, findings: PreflightFinding[]): string {
  const document = structuredClone(tikv) as Record<string, unknown>;
  const known = new Set(CONFIG.leaves(sectionsOf(tikv)).map(([key]) => key));
  const usual = new Map(CONFIG.leaves(configJson(defaultPdConfig())));
  const lost: string[] = [];
  for (const [key, value] of CONFIG.leaves({ ...sectionsOf(own), gc: own['gc'] ?? {} })) {
    if (DERIVED_SETTINGS.includes(key) || !CONFIG.has(key)) continue;
    // TiKV's PD shows the flag only while it is set.
    if ((known.has(key) || key === HALT) && CONFIG.item(key).online === true) {
      const path = key.split('.');
      const table = path
        .slice(0, -1)
        .reduce((outer, name) => (outer[name] ??= {}) as Record<string, unknown>, document);
      table[path.at(-1) ?? ''] = key === HALT ? String(value) : value;
    } else if (!isSameSetting(value, usual.get(key))) lost.push(`${key} = ${JSON.stringify(value)}`);
  }
  if (lost.length > 0) findings.push(leftBehind(`the settings ${lost.join(', ')}`));
  const { schedule, 'label-property': labelProperties, 'cluster-version': version } = own as TikvConfig;
  return JSON.stringify({
    ...document,
    schedule: { ...(document['schedule'] as Json), 'store-limit': schedule?.['store-limit'] ?? {} },
    'label-property': labelProperties ?? {},
    'cluster-version': version,
  });
}

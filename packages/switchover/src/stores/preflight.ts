/** Checks, without changing anything, whether a cluster can be migrated safely. */

import { type BulkCluster, hasChangefeeds } from '@tessera/backup/cluster';
import {
  describeError,
  EMPTY_BYTES,
  formatSize,
  parseDurationMs,
  parseSize,
  plural,
  prefixEnd,
  runConcurrently,
  utf8,
} from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { error, type PreflightFinding, warning } from '../findings.ts';
import {
  IMPLEMENTATION_NAMES,
  type Implementation,
  type PdAdmin,
  type PlacementRule,
  type Settings,
  type StoreInfo,
} from './pd-admin.ts';
import { describeMissingPdMethods } from './pd-methods.ts';

/** The checks whose errors an operator may override. Overriding any other would corrupt data or could not succeed. */
export const IGNORABLE_CHECKS = [
  'version',
  'store-state',
  'store-config',
  'capacity',
  'placement',
  'encryption',
  'authentication',
  'tidb',
  'checksum',
] as const;

export type IgnorableCheck = (typeof IGNORABLE_CHECKS)[number];

type Check =
  IgnorableCheck | 'api-version' | 'store-count' | 'scheduling' | 'raft-timing' | 'feature' | 'sizes' | 'pd-methods';

export interface PreflightOptions {
  readonly to: Implementation;
  /** The errors of these checks become warnings. */
  readonly ignore: readonly IgnorableCheck[];
  /** False before the new stores have been started. */
  readonly needsTargets: boolean;
}

/** The oldest TiKV whose source code was compared with Tessera's raftstore, as major * 100 + minor. */
const TIKV_VERSION_MIN = 601;
/** The TiKV versions that the interoperability suite has been run with. */
const TIKV_VERSIONS_TESTED = ['8.5.6', '9.0.0-beta.2'];
/** TiKV does not announce its raft timing, so Tessera stores assume its defaults (`remote-stores.ts` in raftstore). */
const TIKV_LEASE_MS_MAX = 9000;
const TIKV_ELECTION_MS_MIN = 10_000;

export function storeText({ id, implementation, address }: StoreInfo): string {
  return `store ${id} (${IMPLEMENTATION_NAMES[implementation]}, ${address})`;
}

export async function preflight(
  cluster: BulkCluster,
  admin: PdAdmin,
  options: PreflightOptions,
): Promise<PreflightFinding<Check>[]> {
  const stores = await admin.stores();
  const pd = await admin.settings();
  const hasRules = isTrue(pd.get('replication.enable-placement-rules'));
  const rules = hasRules ? await admin.placementRules() : [];
  const configs = new Map<StoreInfo, Settings>();
  const findings = [...stores.flatMap(checkStore), ...checkVersions(stores)];
  await runConcurrently(stores, 8, async (store) => {
    try {
      configs.set(store, await admin.settingsOf(store));
    } catch (failure) {
      const reason = `cannot read the configuration of ${storeText(store)}: ${describeError(failure)}`;
      findings.push(error('store-config', `${reason}. Make its server.advertise-status-addr reachable from here`));
    }
  });
  findings.push(
    ...stores.flatMap((store) => checkStoreSettings(store, configs.get(store))),
    ...compareSettings(configs, options.to),
    ...checkPd(pd),
    ...(options.to === 'tessera' ? await describeMissingPdMethods(cluster) : []).map((text) =>
      warning('pd-methods', text),
    ),
    ...(options.needsTargets ? checkTargets(stores, pd, rules, options.to) : []),
    ...(await checkRegions(cluster, stores, options.to)),
    ...(options.to === 'tikv' ? await checkFeeds(cluster) : []),
  );
  const ignored: readonly Check[] = options.ignore;
  return findings.map((finding) => (ignored.includes(finding.check) ? { ...finding, severity: 'warning' } : finding));
}

/** PD encodes most boolean settings as strings. */
function isTrue(value: unknown): boolean {
  return value === true || value === 'true';
}

function checkStore(store: StoreInfo): PreflightFinding<Check>[] {
  const findings: PreflightFinding<Check>[] = [];
  const name = storeText(store);
  const engine = store.labels.get('engine') ?? 'tikv';
  if (engine.startsWith('tiflash')) {
    return [error('feature', `store ${store.id} runs TiFlash, which has never been run with Tessera: remove it first`)];
  }
  if (store.state !== 'Up' && store.state !== 'Offline') {
    findings.push(error('store-state', `${name} is ${store.state}: start it, or remove it from the cluster`));
  }
  return findings;
}

function checkVersions(stores: readonly StoreInfo[]): PreflightFinding<Check>[] {
  const versions = new Set(stores.filter(({ implementation }) => implementation === 'tikv').map((s) => s.version));
  for (const tested of TIKV_VERSIONS_TESTED) versions.delete(tested);
  return [...versions].map((version) => {
    const [, major, minor] = /^v?(\d+)\.(\d+)\./.exec(version) ?? [];
    if (!(Number(major) * 100 + Number(minor) >= TIKV_VERSION_MIN)) {
      return error('version', `the cluster has TiKV stores of version "${version}": upgrade them to 6.1 or later`);
    }
    const text = `migration has been tested with TiKV ${TIKV_VERSIONS_TESTED.join(' and ')}, but not with ${version}`;
    return warning('version', `${text}: rehearse it on a copy of the cluster`);
  });
}

function checkStoreSettings(store: StoreInfo, config: Settings | undefined): PreflightFinding<Check>[] {
  if (config === undefined) return [];
  const name = storeText(store);
  if (store.implementation === 'tessera') return checkNameMatching(name, config);
  const findings: PreflightFinding<Check>[] = [];
  const engine = config.get('storage.engine') ?? 'raft-kv';
  if (engine !== 'raft-kv') {
    const text = `${name} has storage.engine = "${engine}", whose snapshots Tessera cannot read`;
    findings.push(error('feature', `${text}: migrate with backup and restore instead`));
  }
  const durationOf = (key: string): number => parseDurationMs(String(config.get(key))) ?? Number.NaN;
  const leaseMs = durationOf('raftstore.raft-store-max-leader-lease');
  const ticks = Number(config.get('raftstore.raft-election-timeout-ticks'));
  const electionMs = durationOf('raftstore.raft-base-tick-interval') * ticks;
  if (!(leaseMs <= TIKV_LEASE_MS_MAX && electionMs >= TIKV_ELECTION_MS_MIN)) {
    const text =
      `${name} has a leader lease of ${leaseMs} ms and an election timeout of ${electionMs} ms, which could cause ` +
      'stale reads. Set raftstore.raft-store-max-leader-lease to at most 9s, and raft-base-tick-interval times ' +
      'raft-election-timeout-ticks to at least 10s';
    findings.push(error('raft-timing', text));
  }
  return findings;
}

/** Released versions of TiKV compare common names exactly, so the same list must not admit more clients in Tessera. */
function checkNameMatching(name: string, config: Settings): PreflightFinding<Check>[] {
  const isRestricted = String(config.get('security.cert-allowed-cn') ?? '') !== '';
  if (!isRestricted || config.get('security.cert-allowed-match') === 'exact') return [];
  const text = `${name} admits every common name that contains an entry of security.cert-allowed-cn, unlike TiKV`;
  return [error('authentication', `${text}: set security.cert-allowed-match = "exact"`)];
}

function compareSettings(configs: ReadonlyMap<StoreInfo, Settings>, to: Implementation): PreflightFinding<Check>[] {
  const findings: PreflightFinding<Check>[] = [];
  const all = [...configs].sort(([a], [b]) => a.id - b.id);
  /** Describes the first source and target store for whose values of `key` `differs` is true. */
  const find = (key: string, differs: (source: unknown, target: unknown) => boolean): string | undefined => {
    for (const [source, from] of all.filter(([store]) => store.implementation !== to)) {
      for (const [target, into] of all.filter(([store]) => store.implementation === to)) {
        const [a, b] = [from.get(key), into.get(key)];
        if (!differs(a, b)) continue;
        return `${key} is ${a ?? 'unset'} on ${storeText(source)} but ${b ?? 'unset'} on ${storeText(target)}`;
      }
    }
    return undefined;
  };
  const report = (make: typeof error, check: Check, difference: string | undefined, advice: string): void => {
    if (difference !== undefined) findings.push(make(check, `${difference}: ${advice}`));
  };
  const sizeOf = (value: unknown): number => parseSize(String(value)) ?? Number.NaN;
  const isEncrypted = (method: unknown): boolean => method !== undefined && method !== 'plaintext';

  // API V2 implies TTL, whatever the configuration says.
  const isV2 = all.every(([, config]) => config.get('storage.api-version') === 2);
  for (const key of isV2 ? [] : ['storage.api-version', 'storage.enable-ttl']) {
    const advice = 'the stores encode data differently, so replace the new store with one that has the same value';
    report(
      error,
      'api-version',
      find(key, (a, b) => a !== b),
      advice,
    );
  }
  const method = find('security.encryption.data-encryption-method', (a, b) => isEncrypted(a) && !isEncrypted(b));
  report(error, 'encryption', method, 'enable encryption at rest on the new stores');
  const users = find('security.users', (a, b) => isTrue(a) !== isTrue(b));
  report(error, 'authentication', users, 'TiKV stores do not check users, so they serve any client that can connect');
  const entry = find('raftstore.raft-entry-max-size', (a, b) => sizeOf(a) > sizeOf(b));
  report(warning, 'sizes', entry, 'the new stores will reject the largest writes');
  const region = find('coprocessor.region-max-size', (a, b) => sizeOf(a) > sizeOf(b));
  report(warning, 'sizes', region, 'the new stores will split the largest regions');
  return findings;
}

function checkPd(pd: Settings): PreflightFinding<Check>[] {
  const findings: PreflightFinding<Check>[] = [];
  if (isTrue(pd.get('schedule.enable-witness'))) {
    findings.push(error('feature', 'Tessera does not support witness peers: set enable-witness to false in PD'));
  }
  if (pd.get('schedule.replica-schedule-limit') === 0) {
    findings.push(error('scheduling', 'PD cannot drain stores while replica-schedule-limit is 0: raise it'));
  }
  if (!isTrue(pd.get('schedule.enable-replace-offline-replica') ?? true)) {
    findings.push(
      error('scheduling', 'PD cannot drain stores while enable-replace-offline-replica is false: enable it'),
    );
  }
  if (isTrue(pd.get('schedule.halt-scheduling'))) {
    findings.push(error('scheduling', 'PD cannot drain stores while halt-scheduling is true: disable it'));
  }
  return findings;
}

function checkTargets(
  stores: readonly StoreInfo[],
  pd: Settings,
  rules: readonly PlacementRule[],
  to: Implementation,
): PreflightFinding<Check>[] {
  const kind = IMPLEMENTATION_NAMES[to];
  const targets = stores.filter(({ implementation, state }) => implementation === to && state !== 'Offline');
  const replicas = Number(pd.get('replication.max-replicas'));
  if (targets.length < replicas) {
    const text = `max-replicas is ${replicas}, but the cluster has ${plural(targets.length, `${kind} store`)}`;
    return [error('store-count', `${text}: start ${replicas - targets.length} more`)];
  }
  const findings: PreflightFinding<Check>[] = [];
  const sum = (list: readonly StoreInfo[], key: 'usedBytes' | 'availableBytes'): number =>
    list.reduce((total, store) => total + store[key], 0);
  const sources = stores.filter(({ implementation }) => implementation !== to);
  const [neededBytes, freeBytes] = [sum(sources, 'usedBytes'), sum(targets, 'availableBytes')];
  if (neededBytes > freeBytes) {
    const text = `the old stores use ${formatSize(neededBytes)}, but the ${kind} stores have ${formatSize(freeBytes)} free`;
    findings.push(error('capacity', `${text}: add stores or disk space`));
  }
  for (const rule of rules) {
    const matching = targets.filter((store) => matchesRule(store, rule)).length;
    if (matching >= rule.count) continue;
    const text = `placement rule ${rule.group_id}/${rule.id} needs ${plural(rule.count, 'store')}, but ${plural(matching, `${kind} store matches`, `${kind} stores match`)} it`;
    findings.push(error('placement', `${text}: give the new stores the labels of the old ones`));
  }
  return findings;
}

/** See `MatchLabelConstraints` in PD. A store with an exclusive label matches only rules that mention that label. */
function matchesRule({ labels }: StoreInfo, { label_constraints: constraints = [] }: PlacementRule): boolean {
  const exclusive = [...labels.keys()].filter((key) => key.startsWith('$') || key === 'engine' || key === 'exclusive');
  if (!exclusive.every((label) => constraints.some(({ key }) => key === label))) return false;
  return constraints.every(({ key, op, values = [] }) => {
    const isMatch = op === 'in' || op === 'notIn' ? values.includes(labels.get(key) ?? '') : labels.has(key);
    return isMatch !== op.startsWith('not');
  });
}

async function checkRegions(
  cluster: BulkCluster,
  stores: readonly StoreInfo[],
  to: Implementation,
): Promise<PreflightFinding<Check>[]> {
  const findings: PreflightFinding<Check>[] = [];
  const regions = await cluster.regions(EMPTY_BYTES, EMPTY_BYTES);
  const witnessed = regions.find(({ peers }) => peers.some(({ isWitness }) => isWitness));
  if (witnessed !== undefined) {
    const text = `region ${witnessed.id} has a witness peer, which Tessera does not support`;
    findings.push(error('feature', `${text}: convert all witnesses to voters`));
  }
  const sources = new Set(stores.filter(({ implementation }) => implementation !== to).map(({ id }) => id));
  const single = regions.find(({ peers }) => peers.length === 1 && peers.some(({ storeId }) => sources.has(storeId)));
  if (single !== undefined) {
    const text = `region ${single.id} has only one replica, so there is no second copy to compare it with`;
    const advice = 'add stores and raise max-replicas, or take a backup and pass --ignore checksum';
    findings.push(error('checksum', `${text}: ${advice}`));
  }
  return findings;
}

async function checkFeeds(cluster: BulkCluster): Promise<PreflightFinding<Check>[]> {
  const { pd } = cluster.client;
  const tasks = utf8(PD_KEYS.logBackupTasks);
  const { kvs } = await pd.call(MetaStorage.Get, { key: tasks, rangeEnd: prefixEnd(tasks), limit: 1 });
  const names = [...((await hasChangefeeds(pd)) ? ['TiCDC'] : []), ...(kvs.length > 0 ? ['a log backup'] : [])];
  return names.map((name) => {
    const text = `the cluster has ${name}, which has been tested in a migration to Tessera, but not in one to TiKV`;
    return warning('tidb', `${text}: compare its output with the source afterward`);
  });
}

/**
 * Converts the keys of TiKV's PD to those of Tessera's. The keys of clients, and most of PD's own, have the same
 * format on both sides. Every other key of PD is converted, or is dropped and named in a finding.
 *
 * The writes depend only on the copied state, because every member must derive the same ones.
 */
import { describeError, fromUtf8, latin1, must, parseDurationMs, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import * as metapb from '@tessera/proto/metapb';
import type { TakeoverFinding } from '@tessera/proto/pdpeer';
import { formatBarrier, GC_WORKER, parseBarrier, parseGcSafePoint } from '../cluster/gc-records.ts';
import { readClusterId } from '../cluster/identity.ts';
import { PD_GIT_HASH } from '../common/version.ts';
import { readLabelRule } from '../placement/region-labels.ts';
import { readGroup, readRule } from '../placement/rule.ts';
import { RuleSet } from '../placement/rule-set.ts';
import { parseUnixDate, unixDate } from '../placement/unix-date.ts';
import { nextGeneration } from '../state/generation.ts';
import { Keys } from '../state/keys.ts';
import type { PdState } from '../state/pd-state.ts';
import { readU64, u64Bytes } from '../state/stored-values.ts';
import { blocker, leftBehind } from './common.ts';
import { settingsFromTikv } from './convert-settings.ts';
import { type EtcdCopy, liveKeys } from './etcd-copy.ts';
import type { MoveRecord } from './fence.ts';

/** The keys below `/pd/CLUSTER-ID/` that have the same format in both PDs. */
export const SHARED_KEYS = new RegExp(
  '^(alloc_id$|raft($|/s/|/status/|/min_resolved_ts$|/external_timestamp$)|schedule/store_weight/|rules/|rule_group/|' +
    'region_label/|affinity_groups/|gc/safe_point($|/service/)|keyspaces/(meta|id|gc_safe_point)/|replication_mode/|' +
    'cluster/markers/)',
);
/** The keys of TiKV's PD that are converted, or that only describe its members or cache its regions. */
const REPLACED =
  /^(leader$|timestamp$|member\/|raft\/r\/|config$|service_middleware$|scheduler_config\/|keyspaces\/(alloc_id$|service_safe_point\/))/;
/** Keys outside `/pd/` that belong to TiKV's PD: temporary settings, token balances, data keys and the dashboard. */
const TIKV_ONLY = /^(\/config\/ttl\/|resource_group\/states\/|\/?encryption_keys$|\/dashboard\/)/;

export function keysOf(state: PdState): Keys {
  return new Keys(must(readClusterId(state.kv), 'a PD that has had a leader has a cluster ID'));
}

export function ownPart(keys: Keys, key: string): string | undefined {
  return key.startsWith(`${keys.root}/`) ? key.slice(keys.root.length + 1) : undefined;
}

/** Converts a copy of TiKV's PD in place, with one new revision. Clients' keys keep their revisions and leases. */
export function convertFromTikv({ state, etcdClusterId }: EtcdCopy, record: MoveRecord): TakeoverFinding[] {
  const windowEndNs = BigInt(record.windowEndNs);
  const keys = keysOf(state);
  const findings = [...checkCluster(state, keys), ...checkPlacement(state, keys)];
  const writes = new Map<string, Uint8Array | string | undefined>();
  const unknown = new Set<string>();
  for (const { key } of liveKeys(state)) {
    const own = ownPart(keys, key);
    if (own === undefined ? !TIKV_ONLY.test(key) : SHARED_KEYS.test(own)) continue;
    writes.set(key, undefined);
    if (own !== undefined && !REPLACED.test(own)) unknown.add(`${keys.root}/${own.split('/')[0]}`);
  }
  if (unknown.size > 0)
    findings.push(leftBehind(`the keys under ${[...unknown].join(', ')}, which Tessera does not use`));
  const temporary = liveKeys(state, '/config/ttl/').map(({ key }) => key.slice('/config/ttl/'.length));
  if (temporary.length > 0) findings.push(leftBehind(`the temporary values of ${temporary.join(', ')}`));
  const labelRules = labelRulesFromTikv(state, keys, Number(windowEndNs / 1_000_000n), findings);
  for (const [key, value] of [
    ...settingsFromTikv(state, keys, findings),
    ...safePointsFromTikv(state, keys),
    ...labelRules,
  ])
    writes.set(key, value);
  for (const { key, value } of liveKeys(state, keys.storePrefix)) {
    const store = metapb.Store.decode(value);
    if (store.state === metapb.StoreState.Up && store.nodeState === metapb.NodeState.Preparing)
      writes.set(key, metapb.Store.encode({ ...store, nodeState: metapb.NodeState.Serving }));
  }
  const keyspaceIdEnd = readU64(state.kv.get(`${keys.root}/keyspaces/alloc_id`)?.value);
  if (keyspaceIdEnd !== undefined) writes.set(keys.keyspaceIdFloor, u64Bytes(keyspaceIdEnd + 1n));
  writes.set(keys.timestamp, u64Bytes(windowEndNs + 1_000_000n));
  // The stores may have seen a generation of an earlier PD of Tessera, of which TiKV's PD has no record. The window may
  // end far in the future, and a generation from it would exceed that of a later `pd-recover`.
  writes.set(...nextGeneration(state.kv, record.committedMs));
  writes.set(PD_KEYS.etcdClusterId, u64Bytes(etcdClusterId));
  writes.set(PD_KEYS.pdMove, undefined);
  applyWrites(state, writes);
  return findings;
}

export function applyWrites(state: PdState, writes: ReadonlyMap<string, Uint8Array | string | undefined>): void {
  const { kv, leases } = state;
  kv.write(() => {
    for (const [key, value] of writes) {
      leases.move(key, kv.get(key)?.lease ?? 0n, 0n);
      if (value === undefined) kv.deleteRange(key, `${key}\0`);
      else kv.put(key, typeof value === 'string' ? utf8(value) : value, 0n);
    }
  });
}

function checkCluster(state: PdState, keys: Keys): TakeoverFinding[] {
  const findings: TakeoverFinding[] = [];
  if (state.kv.get(keys.cluster) === undefined) findings.push(blocker('stores', 'the cluster has no stores'));
  if (state.kv.get(PD_KEYS.migration) !== undefined)
    findings.push(blocker('stores', 'a migration of the stores is in progress: complete it with "migrate run"'));
  for (const { value } of liveKeys(state, keys.storePrefix)) {
    const { id, address, gitHash, state: storeState } = metapb.Store.decode(value);
    if (storeState === metapb.StoreState.Tombstone) continue;
    const name = `store ${id} (${address})`;
    if (!gitHash.startsWith(PD_GIT_HASH))
      findings.push(blocker('stores', `${name} does not run Tessera: migrate the stores first`));
    else if (storeState === metapb.StoreState.Offline)
      findings.push(blocker('stores', `${name} is being removed: wait until it is a tombstone`));
  }
  // These services issue timestamps from windows that the fence does not cover.
  if (liveKeys(state, '/ms/').some(({ lease }) => lease !== 0n))
    findings.push(blocker('feature', 'PD has microservices: stop them, and run PD in its default mode'));
  if (liveKeys(state, `${keys.root}/dc-location`).length > 0)
    findings.push(blocker('feature', 'PD issues local timestamps: disable enable-local-tso'));
  return findings;
}

/** A leader ignores a rule that it cannot read, and would then move replicas against it. */
function checkPlacement(state: PdState, keys: Keys): TakeoverFinding[] {
  const findings: TakeoverFinding[] = [];
  const attempt = <T>(what: string, work: () => T): T[] => {
    try {
      return [work()];
    } catch (error) {
      findings.push(blocker('placement', `Tessera cannot use ${what}: ${describeError(error)}`));
      return [];
    }
  };
  const read = <T>(prefix: string, parse: (json: unknown) => T): T[] =>
    liveKeys(state, prefix).flatMap(({ key, value }) => attempt(key, () => parse(JSON.parse(fromUtf8(value)))));
  const rules = read(keys.placementRulePrefix, (json) => readRule(json, { keyType: 'raw' }));
  const groups = read(keys.placementGroupPrefix, readGroup);
  if (rules.length > 0 && findings.length === 0) attempt('the placement rules', () => new RuleSet(rules, groups));
  read(keys.regionLabelPrefix, (json) => readLabelRule(json, 0));
  return findings;
}

/** Restates the start of each TTL in UTC. If its zone is ambiguous, the label lasts for the longest time that is possible. */
function* labelRulesFromTikv(
  state: PdState,
  keys: Keys,
  nowMs: number,
  findings: TakeoverFinding[],
): Generator<[string, string]> {
  // The rules may be unreadable.
  if (findings.some(({ check }) => check === 'placement')) return;
  for (const { key, value } of liveKeys(state, keys.regionLabelPrefix)) {
    const rule = JSON.parse(fromUtf8(value)) as { id: string; labels: { ttl?: string; start_at?: string }[] };
    const timed = rule.labels.filter(({ ttl, start_at: startAt }) => ttl && startAt);
    for (const label of timed) {
      const [startMs = nowMs, otherMs] = parseUnixDate(label.start_at ?? '', nowMs);
      if (otherMs !== undefined && otherMs + (parseDurationMs(label.ttl ?? '') ?? 0) > nowMs) {
        const text = `the time zone of the label rule ${rule.id}: "${label.start_at}" is taken for "${unixDate(startMs)}"`;
        findings.push(leftBehind(text));
      }
      label.start_at = unixDate(startMs);
    }
    if (timed.length > 0) yield [key, JSON.stringify(rule)];
  }
}

/** TiKV's PD stores the txn safe point as the service `gc_worker`, which here would be a barrier that never expires. */
function* safePointsFromTikv(state: PdState, keys: Keys): Generator<[string, string | undefined]> {
  const workerKey = `${keys.gcRoot()}/safe_point/service/${GC_WORKER}`;
  const worker = state.kv.get(workerKey);
  if (worker !== undefined) {
    yield [workerKey, undefined];
    yield [`${keys.gcRoot()}/txn_safe_point`, (parseBarrier(worker.value)?.ts ?? 0n).toString(16)];
  }
  for (const { value } of liveKeys(state, keys.keyspaceGcSafePointPrefix)) {
    const stored = parseGcSafePoint(value);
    if (stored !== undefined) yield [`${keys.gcRoot(stored.keyspaceId)}/safe_point`, stored.safePoint.toString(16)];
  }
  const prefix = `${keys.root}/keyspaces/service_safe_point/`;
  for (const { key, value } of liveKeys(state, prefix)) {
    const root = keys.gcRoot(Number.parseInt(key.slice(prefix.length), 10));
    const barrier = parseBarrier(value);
    if (barrier === undefined) continue;
    const { id, ts, expiresAt } = barrier;
    if (id === GC_WORKER) yield [`${root}/txn_safe_point`, ts.toString(16)];
    else yield [`${root}/safe_point/service/${latin1(utf8(id))}`, formatBarrier(id, ts, expiresAt)];
  }
}

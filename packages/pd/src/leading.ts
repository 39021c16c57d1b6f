/**
 * The components that exist only on the PD leader: everything that makes decisions, allocates timestamps or sends
 * commands to stores. They are built from the applied state when leadership begins, and are stopped together.
 */

import { describeError, EMPTY_BYTES, equalBytes, ignoreFault, must, OnDemand } from '@tessera/base';
import { PD_NOT_LEADER } from '@tessera/codec/error-texts';
import { composeTimestamp } from '@tessera/codec/timestamp';
import type { Env, HttpResponse } from '@tessera/env';
import { GrpcError, MethodTable, Status } from '@tessera/grpc';
import { recordOfRestart } from '@tessera/history';
import type { ProfilePages } from '@tessera/profiling';
import type { DiagnosticsParts } from '@tessera/profiling/diagnostics';
import * as pdpb from '@tessera/proto/pdpb';
import { Cluster, type ClusterOptions } from './cluster/cluster.ts';
import { GC_TICK_MS, Gc } from './cluster/gc.ts';
import { HotHistory } from './cluster/hot-history.ts';
import { IdAllocator } from './cluster/id-allocator.ts';
import { loadClusterId } from './cluster/identity.ts';
import { Keyspaces } from './cluster/keyspaces.ts';
import { MinResolvedTs } from './cluster/min-resolved-ts.ts';
import type { RegionCache } from './cluster/region-cache.ts';
import { Tso } from './cluster/tso.ts';
import type { Scope } from './common/scope.ts';
import { compactionRetention } from './config/config.ts';
import type { PdConfig } from './config/items.ts';
import { Settings } from './config/settings.ts';
import { TemporarySettings } from './config/temporary.ts';
import type { ConsoleExtension } from './console/extension.ts';
import type { LeaderContext } from './context.ts';
import { CallLimits } from './limits/call-limits.ts';
import type { Forwarding } from './members/forwarding.ts';
import type { Group } from './members/group.ts';
import type { MemberChannels } from './members/member-channels.ts';
import type { MemberNotices } from './members/member-notices.ts';
import { type Verdicts, Witnesses } from './members/witnesses.ts';
import type { Metrics } from './metrics/metrics.ts';
import type { PdObserver } from './observer.ts';
import { RuleStore } from './placement/rule-store.ts';
import type { UserRequest } from './port/router.ts';
import { openRecovery } from './recovery/open.ts';
import { openReplication } from './replication/open.ts';
import type { PdService, PdServiceHost } from './service-host.ts';
import { registerLeaderServices } from './services/register.ts';
import { Rpc } from './services/rpc.ts';
import { AutoCompactor } from './state/auto-compactor.ts';
import { generationOf, isRecoveredByTool, skipAhead } from './state/generation.ts';
import { Keys } from './state/keys.ts';
import { LeaderLog } from './state/leader-log.ts';
import { LeaseClock } from './state/lease-clock.ts';
import { PdStorage, readU64, u64Bytes, type Write } from './state/pd-storage.ts';
import type { WatchHub } from './state/watch-hub.ts';
import type { Trust } from './trust.ts';
import { UserStore } from './users/user-store.ts';

const KEEP_ALIVE_MS = 60_000;
const TSO_LOG_MS = 10_000;
/** The interval at which PD checks whether a sample for the hot-region history is due. */
const HISTORY_MS = 10_000;
const BURY_MS = 10_000;
/** A deferred management starts after this time if there are regions that it could merge. */
const MERGE_CHECK_MS = 60_000;

/** PD has no slow log. */
export function diagnosticsOf({ env, config }: Pick<MemberParts, 'env' | 'config'>): DiagnosticsParts {
  return { disk: env.disk, machine: env.machine, logFile: config['log.file.filename'], slowLogFile: '' };
}

/** The components that exist on every member, leader or follower. */
export interface MemberParts extends Trust {
  readonly env: Env;
  readonly config: PdConfig;
  readonly group: Group;
  readonly regions: RegionCache;
  readonly forwarding: Forwarding;
  readonly channels: MemberChannels;
  readonly verdicts: Verdicts;
  readonly notices: MemberNotices;
  readonly metrics: Metrics;
  readonly watches: WatchHub;
  readonly profiles: Pick<ProfilePages, 'get'>;
  readonly log: Env['log'];
  readonly startedMs: number;
  readonly isEmbedded: boolean;
  readonly services: readonly PdService[];
  readonly observer: PdObserver | undefined;
  readonly management: ManagementModule;
  readonly splitsDefaultKeyspace: boolean;
}

type HttpHandler = (request: UserRequest) => Promise<HttpResponse>;

/** Starts the components of `management.ts`, and returns the handler of the HTTP API. */
export type StartManagement = (
  parts: MemberParts,
  core: LeaderContext,
  rpc: Rpc,
  extensions: readonly ConsoleExtension[],
  scope: Scope,
) => HttpHandler;

export interface ManagementModule {
  load(): Promise<StartManagement>;
  /** Whether the leader serves without the management components until a request needs them. */
  readonly isDeferred: boolean;
}

/** The running leader and its request handlers. */
export interface Leading {
  readonly pd: LeaderContext;
  readonly methods: MethodTable;
  readonly management: OnDemand<HttpHandler>;
}

/** Rejects if this member loses leadership during initialization. The caller must then end `scope`. */
export async function startLeading(parts: MemberParts, term: number, scope: Scope): Promise<Leading> {
  const { env, config, group, metrics, log } = parts;
  const storage = new PdStorage(new LeaderLog(group.log, term, scope.ending), {
    clock: env.clock,
    written: (durationMs, isOk) => metrics.times.written(durationMs, isOk),
  });
  const clusterId = await loadClusterId(storage, env.clock, env.random);
  if (group.introduction !== undefined) await storage.log.submit(group.introduction);
  const { kv } = storage.log.state;
  if (isRecoveredByTool(kv)) {
    const writes = skipAhead(kv, new Keys(clusterId), env.clock.wallMs() + config['tso-save-interval']);
    await storage.write(writes.map(([key, value]) => ({ key, value })));
  }
  const pd = build(parts, storage, clusterId, scope);
  // The stores request timestamps every few seconds, so the saved window ends when the previous leader stopped. If an
  // embedded database was idle, it ends earlier, which only makes barriers last longer.
  await pd.gc.resume(savedWindowEndMs(storage, pd.keys));
  scope.every(
    GC_TICK_MS,
    () => void pd.gc.tick().catch(ignoreFault),
    () => pd.gc.hasBarriers,
  );
  pd.every(HISTORY_MS, () => void pd.hotHistory.tick());
  await pd.keyspaces.ensure(config['keyspace.pre-alloc']);
  await pd.users.seed(env.disk, config['security.initial-users-path']);
  const methods = new MethodTable();
  const origin = { clusterId, generation: generationOf(kv) };
  const rpc = new Rpc({ server: methods, clock: env.clock, log, ...origin, observer: metrics, limits: pd.limits });
  registerLeaderServices(rpc, pd);
  const extensions = startServices(parts, pd, scope);
  const management = new OnDemand(async () => {
    const start = await parts.management.load();
    if (scope.ending.aborted) throw new GrpcError(Status.UNAVAILABLE, PD_NOT_LEADER.text);
    return start(parts, pd, rpc, extensions, scope);
  });
  if (parts.management.isDeferred) {
    scope.every(MERGE_CHECK_MS, () => {
      if (pd.regions.tree.size < 2) return;
      management.get().catch((error) => log.warn?.('failed to start scheduling', { error: describeError(error) }));
    });
  } else await management.get();
  // There is no need to wait for this write, because the log orders later writes after it.
  const self = pdpb.Member.encode(group.self);
  if (!parts.isEmbedded || !equalBytes(storage.get(pd.keys.leader) ?? EMPTY_BYTES, self))
    storage.writeThen([{ key: pd.keys.leader, value: self }], () => undefined);
  const stopIfRetired = (): void => {
    if (storage.log.state.isRetired) pd.tso.stop();
  };
  stopIfRetired();
  storage.log.onApplied(stopIfRetired);
  if (!group.log.isOnlyVoter) pd.tso.prepare();
  scope.atEnd(() => {
    pd.tso.stop();
    pd.leaseClock.stop();
    rpc.endStreams(Status.UNAVAILABLE, `${PD_NOT_LEADER.text}: this member has stopped or lost leadership`);
  });
  return { pd, methods, management };
}

/** Returns what the services add to the console. */
function startServices(parts: MemberParts, pd: LeaderContext, scope: Scope): ConsoleExtension[] {
  const { env, group, tls, clusterToken, metrics } = parts;
  const extensions: ConsoleExtension[] = [];
  const host: PdServiceHost = {
    ...pd,
    env,
    clientOptions: () => ({
      env,
      pdEndpoints: [must(group.self.clientUrls[0], 'the leader has a client URL')],
      ...(tls && { tls: tls.clientOptions }),
      ...(clusterToken && { token: clusterToken }),
    }),
    addGauge: (gauge) => metrics.addGauge(gauge, scope),
    extendConsole: (extension) => extensions.push(extension),
  };
  // Leadership may have ended while the leader was initializing, and its next term may already have services.
  if (!scope.ending.aborted) for (const start of parts.services) start(host);
  return extensions;
}

function build(parts: MemberParts, storage: PdStorage, clusterId: bigint, scope: Scope): LeaderContext {
  const { env, config, group, metrics, log } = parts;
  const { clock } = env;
  const keys = new Keys(clusterId);
  const temporary = new TemporarySettings(storage, keys.temporaryConfig, clock, log);
  const settings = new Settings(config, storage, keys.config, temporary, log);
  const setLogLevel = (level: string): void => (env.log as { setLevel?: (level: string) => void }).setLevel?.(level);
  settings.onLogLevel = setLogLevel;
  const ids = new IdAllocator(storage, keys);
  const rules = () => storeRules(settings);
  const { lease } = group.log;
  const { regions } = parts;
  regions.lead(storage.log.term);
  const cluster = new Cluster({ storage, regions, keys, clock, log, ids, clusterId, rules, temporary, lease });
  const keyspaces = new Keyspaces(storage, keys, clock);
  const placementRules = new RuleStore({ storage, keys, settings, clock, tasks: env.tasks, log });
  const { random } = env;
  const current = () => settings.current;
  const tso = createTso(parts, storage, keys);
  const recovery = openRecovery({ cluster, clock, ids, log, random, storage, tso });
  followHeat(cluster);
  const replicating = { storage, keys, clock, log, cluster, ids, rules: placementRules, config: current };
  const minResolvedTs = new MinResolvedTs(storage, keys, clock, cluster.stores, cluster.regions.tree);
  const compactor = new AutoCompactor(storage.log, clock, must(compactionRetention(config), 'the config was checked'));
  runPeriodicTasks(parts, { compactor, cluster, settings, minResolvedTs, scope });
  const witnessed = { clusterId, clock, group, storage, keys, cluster, closing: scope.ending };

  return {
    clusterId,
    memberId: group.log.memberId,
    group,
    notices: parts.notices,
    regions,
    clock,
    tasks: env.tasks,
    random,
    storage,
    keys,
    settings,
    cluster,
    ids,
    tso,
    witnesses: parts.isEmbedded ? undefined : new Witnesses(witnessed, parts.channels, parts.verdicts, scope),
    gc: new Gc(storage, keys, clock, () => settings.current['gc.max-wait-time']),
    keyspaces,
    placementRules,
    hotBuckets: cluster.hotBuckets,
    hotHistory: new HotHistory({ storage, keys, clock, tasks: env.tasks, cluster, config: current }),
    recovery,
    replication: openReplication(replicating, scope),
    minResolvedTs,
    watches: parts.watches,
    leaseClock: startLeases(storage, clock),
    compactor,
    limits: new CallLimits(storage, keys.callLimits, clock),
    setLogLevel,
    metrics,
    profiles: parts.profiles,
    gate: parts.users?.http,
    diagnostics: diagnosticsOf(parts),
    users: new UserStore(storage, clock, random),
    startedMs: parts.startedMs,
    closing: scope.ending,
    every: (intervalMs, task, isNeeded) => scope.every(intervalMs, task, isNeeded),
  };
}

function followHeat({ regions, heat, hotBuckets }: Cluster): void {
  regions.onHeartbeat = (previous, region) => heat.regionReported(previous, region);
  regions.onRemoved = (region) => {
    heat.forget(region);
    hotBuckets.forget(region.meta.id);
  };
}

function runPeriodicTasks(
  { env }: MemberParts,
  pd: Pick<LeaderContext, 'compactor' | 'cluster' | 'settings' | 'minResolvedTs'> & { readonly scope: Scope },
): void {
  const { compactor, cluster, settings, minResolvedTs, scope } = pd;
  const { clock } = env;
  scope.every(KEEP_ALIVE_MS, () => cluster.streams.keepAlive());
  scope.every(BURY_MS, () => {
    cluster.drains.sample(clock.monotonicMs());
    void cluster.buryEmptyStores();
  });
  const saveMs = (): number => settings.current['pd-server.min-resolved-ts-persistence-interval'];
  // An interval of 0 disables saving. In that case, check every second whether the setting has changed.
  scope.every(
    () => saveMs() || 1000,
    () => saveMs() > 0 && minResolvedTs.save(),
  );
  compactor.start();
  if (compactor.intervalMs !== undefined) scope.every(compactor.intervalMs, () => compactor.tick());
}

/** Every etcd lease restarts with its full TTL when leadership begins. */
function startLeases({ log }: PdStorage, clock: Env['clock']): LeaseClock {
  const leaseClock = new LeaseClock(clock, (id) => {
    log.propose({ kind: 'lease-revoke', id }, (result) => {
      if (result.kind !== 'refused' || !log.state.leases.has(id)) leaseClock.forget(id);
    });
  });
  for (const lease of log.state.leases.all()) leaseClock.start(lease.id, lease.ttlSeconds);
  return leaseClock;
}

function storeRules(settings: Settings): ReturnType<ClusterOptions['rules']> {
  return {
    maxReplicas: settings.current['replication.max-replicas'],
    maxStoreDownTimeMs: settings.current['schedule.max-store-down-time'],
    strictlyMatchLabel: settings.current['replication.strictly-match-label'],
    locationLabels: settings.current['replication.location-labels'],
    storeLimits: {
      'add-peer': settings.lasting['schedule.default-store-limit.add-peer'],
      'remove-peer': settings.lasting['schedule.default-store-limit.remove-peer'],
    },
  };
}

function savedWindowEndMs(storage: PdStorage, keys: Keys): number {
  return Number((readU64(storage.get(keys.timestamp)) ?? 0n) / 1_000_000n);
}

/**
 * The upper bound of the timestamp window is stored in nanoseconds, as in TiKV PD. The first window of a leader is saved
 * together with the record of its start.
 */
function createTso({ env, config, group, metrics, log }: MemberParts, storage: PdStorage, keys: Keys): Tso {
  const loggedMs = new Map<string, number>();
  const savedCatchUpMs = (): number => Number(readU64(storage.get(keys.timestampCatchUp)) ?? 0n);
  const savedLimitMs = savedWindowEndMs(storage, keys);
  const tso: Tso = new Tso(
    {
      clock: env.clock,
      lease: group.log.lease,
      saveIntervalMs: config['tso-save-interval'],
      save: (limitMs, done) => {
        const writes: Write[] = [...restart, { key: keys.timestamp, value: u64Bytes(BigInt(limitMs) * 1_000_000n) }];
        // Another member has another wall clock, so it must derive its own offset.
        const catchUpMs = group.log.isOnlyVoter ? tso.catchUpMs : 0;
        if (catchUpMs !== savedCatchUpMs())
          writes.push({ key: keys.timestampCatchUp, value: u64Bytes(BigInt(catchUpMs)) });
        storage.writeThen(writes, (isSaved) => {
          if (isSaved) restart = [];
          done(isSaved);
        });
      },
      onEvent: (event) => {
        metrics.tsoEvent(event);
        if (event === 'save') return;
        // Rate-limit the warning: a faulty clock can cause the same event a thousand times per second.
        const nowMs = env.clock.monotonicMs();
        if (nowMs - (loggedMs.get(event) ?? Number.NEGATIVE_INFINITY) < TSO_LOG_MS) return;
        loggedMs.set(event, nowMs);
        log.warn?.('timestamp oracle', { event });
      },
    },
    savedLimitMs,
    savedCatchUpMs(),
  );
  const [limitTs, firstTs] = [composeTimestamp(savedLimitMs, 0), composeTimestamp(tso.physicalMs, 0)];
  let restart = recordOfRestart((prefix) => storage.list(prefix), limitTs, firstTs, env.random.u32());
  return tso;
}

/**
 * Assembles a store. All dependencies are injected as ports and configuration, so that `main`, tests and the simulator
 * build it in the same way. Components start in TiKV's order and stop in reverse order.
 */

import { certificateMetrics, expiriesOf } from '@tessera/access/notices';
import { describeError, ignoreFault, must, redactingLogger } from '@tessera/base';
import { warnOfUnapplied } from '@tessera/base/config';
import { RewritableDisk } from '@tessera/encryption';
import { type Env, endsWithin, orAborted, withDescriptorRetries } from '@tessera/env';
import { Stalls } from '@tessera/profiling/stalls';
import type * as metapb from '@tessera/proto/metapb';
import { configFileEditor } from './config/config-file.ts';
import type { StoreConfig } from './config/items.ts';
import { followLogLevel } from './config/log-level.ts';
import { OnlineConfig } from './config/online-config.ts';
import { apiOf } from './config/storage-api.ts';
import { resolveApiVersion } from './core/boot/api-version.ts';
import { establishIdent, identForStartWithoutPd, registeredStores, retryWhilePdIsDown } from './core/boot/boot.ts';
import { takeDirectory } from './core/boot/data-directory.ts';
import { rejectDuplicateStore, rejectDuplicateStoreAt } from './core/boot/duplicate-store.ts';
import { beginFirstRegion, untilLeadersKnown } from './core/boot/first-region.ts';
import { listenGrpc, listenStatus, statusAddressOf, withPort } from './core/boot/listeners.ts';
import {
  awaitOtherStores,
  checkForOlderCopy,
  confirmOnlyVoters,
  type Registrant,
  register,
  registerLate,
} from './core/boot/registration.ts';
import { beginReplacement, decideReplacement, finishReplacement, isBeyondRepair } from './core/boot/replace.ts';
import { openTrust } from './core/boot/trust.ts';
import { ClusterState } from './core/common/cluster-state.ts';
import { LossRecorder } from './core/common/loss-recorder.ts';
import { Observers, stopOf } from './core/common/observers.ts';
import { StopTime } from './core/common/stop-time.ts';
import { StoreError, writeIdent } from './core/common/store-ident.ts';
import { knownStoreOf } from './core/common/store-kinds.ts';
import type { StoreOptions } from './core/common/store-options.ts';
import { BackgroundMetrics } from './core/metrics/background-metrics.ts';
import { logLossMetrics } from './core/metrics/log-loss-metrics.ts';
import { type EvictionOptions, evictLeaders } from './core/pd/leader-eviction.ts';
import type { LoadMeter } from './core/pd/load-meter.ts';
import { LoadReporter } from './core/pd/load-reporter.ts';
import { watchPdIsolation } from './core/pd/pd-isolation.ts';
import { RegionAdmin } from './core/pd/region-admin.ts';
import { RegionReporter } from './core/pd/region-reporter.ts';
import { ReplicationModes } from './core/pd/replication-mode.ts';
import { StalePeers } from './core/pd/stale-peers.ts';
import { StoreHeartbeat } from './core/pd/store-heartbeat.ts';
import { type Replicated, replicate } from './core/raft/replicate.ts';
import { machineOf, validateSavedConfig, validateStoreConfig } from './core/resources/config-validation.ts';
import { DiskGuard } from './core/resources/disk-guard.ts';
import { diskHealthMetrics, monitorDisk } from './core/resources/disk-monitor.ts';
import { guardMemory, manageCaches, memoryHolders, planMemory } from './core/resources/memory.ts';
import { openStoreMemory } from './core/resources/store-memory.ts';
import { DirectService } from './core/rpc/direct-service.ts';
import { drain } from './core/rpc/drain.ts';
import { openRpc, type Rpc } from './core/rpc/open-rpc.ts';
import { registerRegionService } from './core/rpc/region-service.ts';
import type { ServiceHost } from './core/service-host.ts';
import type { BootOptions, StoreContext } from './core/store-context.ts';
import { OptionalServices, type ServiceModules } from './optional-services.ts';
import { openRangeBalance } from './services/balance/range-balance.ts';
import { openBuckets } from './services/buckets/open.ts';
import { type BusyKeys, openBusyKeys } from './services/busy-keys/busy-keys.ts';
import { ImportFiles } from './services/import/import-files.ts';
import { openLoadSplit } from './services/load-split/open.ts';
import { Reencryption } from './services/reencryption/reencryption.ts';
import { SelfRepair } from './services/repair/self-repair.ts';
import { openResolvedTs } from './services/resolved-ts/resolved-ts.ts';
import { openSpaceReclaimer } from './services/space-reclaimer/space-reclaimer.ts';
import type { Store } from './store-api.ts';

/** If PD fails while a store starts, the store continues after this time with the restores that it has saved. */
const RESTORES_WAIT_MS = 2000;

/** Behaves as `createStore`, with the optional services that the caller supplies. */
export async function assembleStore(
  env: Env,
  given: StoreConfig,
  options: StoreOptions,
  modules: ServiceModules,
): Promise<Store> {
  const validate = options.configPath === undefined ? validateStoreConfig : validateSavedConfig;
  given = validate(given, machineOf(env, options.embedded !== undefined));
  if (given['security.redact-info-log']) {
    env = { ...env, log: redactingLogger(env.log) };
    options = { ...options, ...(options.slowLog && { slowLog: redactingLogger(options.slowLog) }) };
  }
  const open = (chosen: StoreOptions): Promise<Store | undefined> =>
    withDescriptorRetries(env, (ports) => openStore(ports, given, chosen, modules));
  return (await open(options)) ?? must(await open({ ...options, replace: false }), 'the store has started');
}

/** Resolves with undefined if the data must be replaced, which the next start does. */
async function openStore(
  env: Env,
  given: StoreConfig,
  options: StoreOptions,
  modules: ServiceModules,
): Promise<Store | undefined> {
  await using parts = new AsyncDisposableStack();
  const opened = await openContext(env, given, options, parts);
  const { storeContext, rewritable, limitBytes, stopped } = opened;
  const { config, log, signal, memory, stopTime } = storeContext;
  const stores = storeContext.isPdDown ? [] : await registeredStores(storeContext, storeContext.pd);
  const data = await openData(opened, stores);
  if (data === undefined) return undefined;
  const { replication, imports, ident } = data;
  const service = openServices(storeContext, replication, imports, rewritable, modules);
  await service.optional.startDataServices();
  await followWriteRules(storeContext, service);
  const address = await serveGrpc(storeContext, replication, service, limitBytes);
  const reporting = startReporting(storeContext, replication, service);
  const { heartbeat, space } = reporting;
  const statusAddress = await serveStatusPort(storeContext, service, reporting);
  const registrant = { store: replication.store, ident, address, statusAddress };
  await joinCluster(opened, replication, service, reporting, registrant, stores);
  signal.throwIfAborted();
  service.context.health.serving = true;
  void stopped.then((error) => {
    log.error?.('the store stops serving because of a fatal error', { error: describeError(error) });
    service.context.health.serving = false;
    reporting.heartbeat.close();
  });
  log.info?.('store is ready', {
    store: ident.storeId,
    address,
    statusAddress,
    regions: replication.store.replicas.count,
  });
  const direct = new DirectService(service.context, config['raftstore.raft-entry-max-size'], memory.writes);
  const all = parts.move();
  let closing: Promise<void> | undefined;
  return {
    id: ident.storeId,
    address,
    statusAddress,
    direct,
    memory: memory.budget,
    reclaimer: openSpaceReclaimer(service.host, space),
    reencryption: service.reencryption,
    flushLog: () => service.optional.flushLog(),
    stopped,
    evictLeaders: () => {
      replication.store.announceStop();
      heartbeat.expedite();
      return evictLeaders(reporting.eviction, stopTime.evictionMs());
    },
    close: () => (closing ??= all.disposeAsync()),
  };
}

interface OpenedContext {
  readonly storeContext: StoreContext;
  /** What the last run has saved about the cluster. */
  readonly facts: ClusterState['facts'];
  readonly rewritable: RewritableDisk;
  /** The memory limit, if the store has one. */
  readonly limitBytes: number | undefined;
  readonly stopped: Store['stopped'];
}

/** Takes the data directory, connects to PD, and establishes the identity of the store. */
async function openContext(
  env: Env,
  given: StoreConfig,
  options: StoreOptions,
  parts: AsyncDisposableStack,
): Promise<OpenedContext> {
  const log = env.log.child({ name: 'store' });
  const { config, plan } = planMemory(env, given, log, options.embedded !== undefined);
  const bootOptions: BootOptions = { env, config, log, signal: options.signal ?? new AbortController().signal };
  warnOfUnapplied(log, config.ignoredKeys, config.unkeptPromises);
  const { diskHealth, dataDisk } = monitorDisk(env, config, log, options.embedded !== undefined);
  const { encryption, placeholder } = await takeDirectory(
    { ...env, disk: dataDisk },
    config,
    log,
    parts,
    options.embedded !== undefined,
  );
  const background = new BackgroundMetrics();
  const rewritable = new RewritableDisk(encryption.disk);
  const clusterState = await ClusterState.open(env.disk, config['storage.data-dir'], log, rewritable);
  parts.defer(() => clusterState.close());
  const { facts } = clusterState;
  const saved = options.pdClient === undefined ? await identForStartWithoutPd(bootOptions, facts) : undefined;
  const trust = await openTrust(bootOptions, options.pdClient, parts, background, clusterState, saved?.clusterId);
  const { pd, isPdDown } = trust;
  const online = openOnlineConfig(env, config, given, options);
  const memory = openStoreMemory(env, plan, online);
  const memoryGuard = guardMemory(env, plan, memory.budget, online, log);
  parts.defer(() => memoryGuard?.close());
  const observers = new Observers();
  const losses = new LossRecorder({ log, random: env.random, pd, clusterState });
  observers.add(losses);
  const stopTime = new StopTime(env.clock, () => online.current['server.graceful-shutdown-timeout']);
  const stopped = stopOf(observers);
  const { ident: known, isRecovering } = isPdDown
    ? { ident: must(saved, 'a store that starts without PD has an identity'), isRecovering: false }
    : await establishIdent(bootOptions, pd, env.disk);
  if (isPdDown) await rejectDuplicateStoreAt(bootOptions, trust, known, facts.address);
  else await rejectDuplicateStore(bootOptions, trust, known);
  const storeContext: StoreContext = {
    ...bootOptions,
    ...trust,
    encryption,
    diskHealth,
    placeholder,
    options,
    online,
    clusterState,
    ident: known,
    isRecovering,
    observers,
    losses,
    background,
    memory,
    memoryGuard,
    parts,
    stopTime,
  };
  return { storeContext, facts, rewritable, limitBytes: plan?.limitBytes, stopped };
}

/** `config` is `given` with the automatic sizes. */
function openOnlineConfig(env: Env, config: StoreConfig, given: StoreConfig, options: StoreOptions): OnlineConfig {
  const { configPath: path, overriddenKeys = [] } = options;
  const memoryBytes = env.memory?.totalBytes;
  return new OnlineConfig(
    config,
    memoryBytes,
    path === undefined
      ? undefined
      : { path, overriddenKeys, save: options.saveConfig ?? configFileEditor(env.disk, path, memoryBytes) },
    (changed) => {
      // The next start derives the automatic sizes again.
      const { configuredKeys } = changed;
      const configured = Object.entries(changed).filter(([key]) => configuredKeys.includes(key));
      const next = { ...given, ...Object.fromEntries(configured), configuredKeys };
      validateStoreConfig(next, machineOf(env, options.embedded !== undefined));
    },
  );
}

/** Opens the engine and the raftstore. Resolves with undefined if the data must be replaced. */
async function openData(
  { storeContext, facts, rewritable }: OpenedContext,
  stores: readonly metapb.Store[],
): Promise<{ replication: Replicated; imports: ImportFiles; ident: StoreContext['ident'] } | undefined> {
  const {
    env,
    config,
    options,
    log,
    signal,
    parts,
    online,
    memoryGuard,
    losses,
    isPdDown,
    ident: known,
  } = storeContext;
  const isReplacing = await beginReplacement(storeContext);
  let replication: Replicated;
  let imports: ImportFiles;
  try {
    // Raftstore needs these files before any service starts, because it applies committed ingestions as it opens.
    const importDirectory = `${config['storage.data-dir']}/import`;
    imports = await ImportFiles.open(rewritable, importDirectory, log.child({ name: 'import' }));
    parts.defer(async () => imports.close());
    const context = isReplacing ? { ...storeContext, ident: { ...known, engineUsed: false } } : storeContext;
    replication = await replicate(context, isPdDown ? facts.stores : stores.map(knownStoreOf), imports);
    manageCaches(memoryGuard, online, replication);
    if (isReplacing) await finishReplacement(storeContext, replication.store);
    await checkForOlderCopy(storeContext, replication.store, stores);
  } catch (error) {
    if (!isBeyondRepair(error) || options.embedded !== undefined) throw error;
    if (options.replace !== true) {
      log.error?.('the data of this store cannot be opened; `tessera store --replace` gets it from the other stores');
      throw error;
    }
    await decideReplacement(storeContext, error);
    return undefined;
  }
  // Only voters that are withheld can wait for PD, which may yet reject this store instead of accepting the loss.
  if (!isPdDown || !replication.store.amnesia.suspectsAllIds)
    await retryWhilePdIsDown(storeContext, 'record a loss of writes', () => losses.record());
  if (isPdDown && facts.replication !== undefined) {
    const groups = new Map(facts.replication.groups);
    replication.store.replicationMode.switchTo({ ...facts.replication, groups, availableStores: new Set() });
  }
  const ident = { ...(await resolveApiVersion(replication, known, config, options, env.clock)), engineUsed: true };
  if (!known.engineUsed || isReplacing || known.api !== ident.api)
    await writeIdent(env.disk, config['storage.data-dir'], ident);
  // A release before `SINCE.gcThreshold` may have collected garbage without saving a threshold.
  if (!isPdDown) await orAborted(replication.thresholds.refresh().catch(ignoreFault), signal);
  return { replication, imports, ident };
}

/** Reads the write fence and the restores from PD, and keeps following the restores. */
async function followWriteRules({ env, signal, parts, isPdDown }: StoreContext, service: Service): Promise<void> {
  const following = new AbortController();
  const stopFollowing = (): void => following.abort();
  // Node.js keeps a signal from `AbortSignal.any` alive while it has a listener, and with it a store that a simulation has killed.
  signal.addEventListener('abort', stopFollowing, { once: true });
  parts.defer(() => signal.removeEventListener('abort', stopFollowing));
  parts.defer(stopFollowing);
  if (signal.aborted) stopFollowing();
  const restoresKnown = service.storages.history.followRestores(following.signal);
  if (!isPdDown)
    await Promise.all([service.context.fence.poll(), endsWithin(env.clock, RESTORES_WAIT_MS, restoresKnown)]);
}

/** Returns the advertised address. */
async function serveGrpc(
  storeContext: StoreContext,
  replication: Replicated,
  service: Service,
  limitBytes: number | undefined,
): Promise<string> {
  const { env, config, certificates, parts, online, stopTime, isPdDown } = storeContext;
  const listener = await listenGrpc(env, config, certificates, limitBytes, (socket) => service.server.onSocket(socket));
  const serving = { clock: env.clock, ...service };
  parts.defer(() => drain(serving, listener, stopTime.callsMs()));
  if (isPdDown) await awaitOtherStores(storeContext, replication.store);
  const address = config['server.advertise-addr'] || withPort(config['server.addr'], listener.port);
  service.context.forwarder.ownAddress = address;
  online.chosen['server.addr'] = withPort(config['server.addr'], listener.port);
  online.chosen['server.advertise-addr'] = address;
  if (limitBytes !== undefined) online.chosen['memory-usage-limit'] = limitBytes;
  return address;
}

/** Returns the advertised address of the status port. */
async function serveStatusPort(storeContext: StoreContext, service: Service, reporting: Reporting): Promise<string> {
  const { env, config, certificates, parts, online } = storeContext;
  const serveStatus = await service.optional.startInspection({ ...storeContext, ...service, ...reporting });
  const statusListener = await listenStatus(env, config, certificates, serveStatus);
  if (statusListener !== undefined) parts.defer(() => statusListener.close());
  const statusAddress = statusAddressOf(config, statusListener);
  online.chosen['server.advertise-status-addr'] = statusAddress;
  if (statusListener !== undefined) {
    online.chosen['server.status-addr'] = withPort(config['server.status-addr'], statusListener.port);
  }
  return statusAddress;
}

/** Registers the store and starts its heartbeats. If PD is down, that continues in the background. */
async function joinCluster(
  { storeContext, facts }: OpenedContext,
  replication: Replicated,
  service: Service,
  { heartbeat, space }: Reporting,
  registrant: Registrant,
  stores: readonly metapb.Store[],
): Promise<void> {
  const { env, config, signal, parts, isPdDown } = storeContext;
  const { fence } = service.context;
  if (!isPdDown)
    await beginFirstRegion(env.disk, config, replication, await register(storeContext, registrant, stores));
  await space.start(parts);
  parts.defer(async () => heartbeat.close());
  if (isPdDown) {
    const closing = new AbortController();
    const registering = registerLate(storeContext, registrant, closing.signal).then(
      async () => {
        await Promise.all([fence.poll(), heartbeat.start(closing.signal)]);
      },
      (error: unknown) => (closing.signal.aborted ? undefined : replication.store.fail(error)),
    );
    parts.defer(() => {
      closing.abort();
      return registering;
    });
  } else {
    // A fence that was raised just before this store registered has not been announced to it.
    await Promise.all([facts.startSeconds === 0 && fence.poll(), heartbeat.start(signal)]);
    await untilLeadersKnown(storeContext, replication);
  }
}

interface Service extends Rpc {
  readonly host: ServiceHost;
  readonly busyKeys: BusyKeys;
  readonly loadMeter: LoadMeter;
  readonly optional: OptionalServices;
  readonly repair: SelfRepair;
  readonly reencryption: Reencryption;
}

/** Opens the request path of the core, and plugs the services into it. A service is given the services that it needs. */
function openServices(
  storeContext: StoreContext,
  replication: Replicated,
  imports: ImportFiles,
  rewritable: RewritableDisk,
  modules: ServiceModules,
): Service {
  const rpc = openRpc(storeContext, replication);
  const { server, peerStreams, storages, context } = rpc;
  const host: ServiceHost = { ...storeContext, replication, server, peerStreams, storages, requests: context };
  const resolvedTs = openResolvedTs(host);
  const busyKeys = openBusyKeys(host);
  const loadMeter = openLoadSplit(host, storeContext.options.cpuSeconds);
  openBuckets(host);
  const optional = new OptionalServices(modules, host, server, { ...storeContext, resolvedTs, imports });
  return {
    ...rpc,
    loadMeter,
    host,
    busyKeys,
    optional,
    repair: new SelfRepair(host),
    reencryption: new Reencryption(host, rewritable),
  };
}

interface Reporting {
  readonly eviction: EvictionOptions;
  readonly space: DiskGuard;
  readonly heartbeat: StoreHeartbeat;
  readonly reporter: RegionReporter;
}

function startReporting(storeContext: StoreContext, replication: Replicated, service: Service): Reporting {
  const { env, online, options, ident, log, pd, parts, observers, config, background } = storeContext;
  const { clusterState } = storeContext;
  const { store, kv, engine } = replication;
  const { clock, tasks } = env;
  const admin = new RegionAdmin({ store, kv, pd, log: log.child({ name: 'region-admin' }) });
  registerRegionService(service.server, admin, service.context.forwarder, apiOf(config));
  const instruct = admin.instruct.bind(admin);
  const storeCount = (): number => clusterState.facts.stores.length;
  const { loadMeter } = service;
  const reporter = new RegionReporter({ clock, tasks, pd, store, loadMeter, storeCount, instruct, background });
  observers.add({ splitWanted: admin.splitWanted.bind(admin) });
  observers.add(reporter);
  observers.add(new StalePeers({ store, pd, background, log: log.child({ name: 'stale-peers' }) }));
  parts.defer(async () => reporter.close());
  openRangeBalance({ clock, pd, store, log, instruct, hasContact: () => reporter.connected }, parts);
  watchPdIsolation({ clock, pd, store, log, instruct }, parts);
  service.context.health.slowScore = () => store.slowness.value;
  const isEmbedded = options.embedded !== undefined;
  const reportsLoad = !isEmbedded || options.embedded?.hasConsole === true;
  const machine = reportsLoad ? env.machine : undefined;
  const space = new DiskGuard({ ...storeContext, clock, disk: env.disk, machine, engine, store });
  const descriptorsMax = env.machine?.descriptorsMax?.();
  const loadParts = { clock, descriptorsMax, memory: env.memory, requests: service.context.metrics, space, isEmbedded };
  const expiries = () => expiriesOf(storeContext.certificates?.validity);
  const stalls = new Stalls(env, log.child({ store: store.storeId }));
  parts.defer(stalls.close);
  background.more.push(() => certificateMetrics(expiries()) + stalls.metrics());
  const heartbeat = new StoreHeartbeat({
    clock,
    log,
    pd,
    space,
    background,
    load: reportsLoad
      ? new LoadReporter({
          ...loadParts,
          machine: env.machine,
          cpuSeconds: options.cpuSeconds,
          memoryHolders: () => memoryHolders(storeContext.memory.budget, replication),
        })
      : undefined,
    storeId: ident.storeId,
    startSeconds: Math.floor(clock.wallMs() / 1000),
    written: () => store.written,
    takeLoad: () => loadMeter.takeReport(storeCount() + 1),
    takeReads: () => store.commands.takeStoreReads(),
    regions: () => ({ count: store.replicas.count, busy: store.busy }),
    slowScore: () => store.slowness.round(store.nowMs()),
    syncMs: () => store.slowness.meanSyncMs,
    snapshots: store.snapshots,
    repair: service.repair,
    cpuSeconds: options.cpuSeconds,
    recovery: replication.recovery,
    replication: new ReplicationModes(store, pd, log),
    amnesia: store.amnesia,
    diskHealth: store.diskHealth,
    notices: () => ({
      expiries: expiries(),
      unkept: storeContext.online.current.unkeptPromises,
      encryption: service.reencryption.lastStatus,
      stalls: stalls.recent,
    }),
    isStopping: () => store.isStopping,
    splitLimits: () => ({
      maxBytes: store.config.regionMaxBytes,
      splitBytes: store.config.regionSplitBytes,
      maxKeys: store.config.regionMaxKeys,
      splitKeys: store.config.regionSplitKeys,
    }),
    confirmOnlyVoters: () =>
      // The next heartbeat tries again if PD is unreachable.
      confirmOnlyVoters({ ...storeContext, config: { ...config, 'pd.retry-max-count': 0 } }, store).catch((error) => {
        if (error instanceof StoreError) store.fail(error);
        throw error;
      }),
    recordLoss: () => storeContext.losses.record(),
    beforeUnsafeRecovery: () => storeContext.losses.recordUnsafeRecovery(),
    onResponse: () => {
      const { mode } = store.replicationMode;
      void clusterState.update({
        replication: mode && { state: mode.state, stateId: mode.stateId, groups: [...mode.groups] },
        ...(!store.pause.active && !storeContext.isRecovering && { needsPd: undefined }),
      });
    },
    onTombstone: () => {
      void clusterState.update({ needsPd: 'it was removed from the cluster' });
      log.error?.('PD has removed this store: it stops serving', { store: ident.storeId });
      service.context.health.serving = false;
      store.close();
      heartbeat.close();
      reporter.close();
    },
  });
  background.more.push(() => logLossMetrics(store.amnesia));
  background.more.push(() => diskHealthMetrics(store.diskHealth));
  store.diskHealth.onChange(() => heartbeat.expedite());
  // PD has received no heartbeat while the database was idle, and would report the store as down.
  parts.use(clock.idle?.subscribe(() => clock.idle?.isIdle || heartbeat.expedite()));
  parts.use(clock.idle?.addDeadline(() => (store.busy || store.space.isTight ? 0 : Infinity)));
  storeContext.observers.add({ writesLost: async () => heartbeat.expedite() });
  followLogLevel(online, env.log, options.setLogLevel);
  online.subscribe((changed) => {
    heartbeat.intervalMs = changed['raftstore.pd-store-heartbeat-tick-interval'];
    reporter.intervalMs = changed['raftstore.pd-heartbeat-tick-interval'];
  });
  return { eviction: { clock, store, instruct }, heartbeat, space, reporter };
}

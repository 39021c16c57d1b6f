/**
 * Assembles one PD member. The member listens for requests, applies the replicated log, and acts as the placement
 * driver while it is the leader (see leading.ts). The startup order is: directory lock, journal, port, leader election,
 * services. No request is served before the cluster has an ID.
 */

import { describeError, isError, must, redactingLogger } from '@tessera/base';
import { warnOfUnapplied } from '@tessera/base/config';
import {
  type Env,
  endsWithin,
  makeDurableDirectory,
  makeOwnDirectory,
  orAborted,
  withDescriptorRetries,
} from '@tessera/env';
import { Status } from '@tessera/grpc';
import type { ProfilePages, Profiling } from '@tessera/profiling';
import { Stalls } from '@tessera/profiling/stalls';
import * as pdpb from '@tessera/proto/pdpb';
import { readClusterId } from './cluster/identity.ts';
import { RegionCache } from './cluster/region-cache.ts';
import { Lifetime } from './common/lifetime.ts';
import { dataDirectoryOf, ignoredKeys, splitUrls, unkeptPromisesOf, validatePdConfig } from './config/config.ts';
import type { PdConfig } from './config/items.ts';
import type { MemberContext } from './context.ts';
import { openEncryptedFiles } from './encrypted-files.ts';
import { Entrance } from './entrance.ts';
import { Leadership } from './leadership.ts';
import { diagnosticsOf, type MemberParts } from './leading.ts';
import { Forwarding } from './members/forwarding.ts';
import { Group } from './members/group.ts';
import { MemberChannels } from './members/member-channels.ts';
import { MemberNotices, NOTICES_POLL_MS } from './members/member-notices.ts';
import { RegionSync } from './members/region-sync.ts';
import { duplicateError } from './members/rejections.ts';
import { openReplica, type Replica } from './members/replica.ts';
import { Metrics } from './metrics/metrics.ts';
import type { Pd, PdOptions } from './pd-api.ts';
import type { ClientPort } from './port/client-port.ts';
import { StateFile } from './replication/state-file.ts';
import { NOT_FOUND, registerRegionLookups } from './services/region-lookup.ts';
import { registerMemberServices } from './services/register.ts';
import { Rpc } from './services/rpc.ts';
import { generationOf } from './state/generation.ts';
import { Keys } from './state/keys.ts';
import type { ReplicatedLog } from './state/replicated-log.ts';
import { SnapshotMarkers } from './state/snapshot-markers.ts';
import { WatchHub } from './state/watch-hub.ts';
import { openTrust, type Trust } from './trust.ts';

/** The time that in-flight requests get to complete during shutdown. */
const DRAIN_MS = 1000;
/** The maximum time to wait for a leadership transfer during shutdown. */
const HAND_OVER_MS = 1000;
/** The interval at which a member announces itself until the cluster has its current record. */
const INTRODUCTION_MS = 500;
/** The interval at which a member checks that its record is still current. */
const KNOWN_MS = 5000;
/** The interval at which a follower retries syncing regions from the leader. */
const FOLLOW_MS = 1000;
/** The interval at which the `DR_STATE` file is updated, as in TiKV PD. */
const STATE_FILE_MS = 5000;

/** What a member runs in addition to its core. */
export type PdComponents = Pick<MemberParts, 'management' | 'services'>;

/** Starts a member with the given components. Entry points use `assemblePd` of pd-services, which names the services. */
export async function startPd(env: Env, config: PdConfig, options: PdOptions, added: PdComponents): Promise<Pd> {
  const log = config['security.redact-info-log'] ? redactingLogger(env.log) : env.log;
  return await withDescriptorRetries({ ...env, log }, (ports) => openPd(ports, config, options, added));
}

/** What a member has opened before it knows the cluster. */
interface Basics {
  readonly env: Env;
  readonly config: PdConfig;
  readonly directory: string;
  readonly encryptedDisk: Env['disk'];
  readonly log: Env['log'];
  readonly metrics: Metrics;
  readonly lifetime: Lifetime;
  readonly trust: Trust;
  readonly channels: MemberChannels;
  readonly notices: MemberNotices;
  readonly components: AsyncDisposableStack;
  readonly signal: AbortSignal | undefined;
  readonly isEmbedded: boolean;
}

async function openPd(env: Env, config: PdConfig, options: PdOptions, added: PdComponents): Promise<Pd> {
  validatePdConfig(config);
  await using components = new AsyncDisposableStack();
  const basics = await openBasics(env, config, options, components);
  const { directory, log, lifetime, trust } = basics;
  const entrance = new Entrance({ env, config, ...trust, log });
  components.defer(() => entrance.takenPort?.close());
  const { replica, regions } = await openState(basics, entrance, options.marksSnapshots === true);
  const profiles = await takeProfiles(basics);
  const port = await entrance.open();
  components.defer(() => port.close());
  components.defer(() => port.server.drain(DRAIN_MS));
  const parts = openMemberParts(basics, replica, port.url, {
    ...added,
    regions,
    profiles,
    observer: options.observer,
    splitsDefaultKeyspace: options.splitsDefaultKeyspace ?? true,
  });
  const leadership = new Leadership(parts, parts.forwarding);
  entrance.leadership = leadership;
  if (added.management.isDeferred) port.server.loadMethods = async () => await leadership.leading?.management.get();
  components.defer(() => leadership.close());
  components.defer(() => handOver(env, replica.durable, leadership));
  await joinGroup(basics, replica, parts.group, leadership, entrance.takenPort !== undefined);
  const clusterId = serveMember(basics, parts, leadership, port);
  entrance.releaseCalls();
  replica.successor?.serving();
  const fault = await orAborted(
    Promise.race([lifetime.stopping, untilInOffice(parts.group, leadership)]),
    options.signal,
  );
  if (isError(fault)) throw fault;
  log.info?.('PD is ready', { clientUrl: port.url, clusterId: clusterId.toString(), directory });
  const all = components.move();
  const stopped = lifetime.stopping.then(async (error) => {
    await all.disposeAsync().catch((cause) => log.warn?.('PD did not stop cleanly', { error: describeError(cause) }));
    log.info?.('PD stopped', error === undefined ? {} : { error: describeError(error) });
    return error;
  });
  const close = async (): Promise<void> => {
    lifetime.stop(undefined);
    await stopped;
  };
  const tryTimestamps = (count: number): bigint | undefined => leadership.leading?.pd.tso.tryRequest(count);
  const tsoTime: Pd['tsoTime'] = () => leadership.leading?.pd.tso;
  return { clientUrl: port.url, clusterId, tryTimestamps, tsoTime, stopped, close };
}

async function openBasics(
  env: Env,
  config: PdConfig,
  { signal, isEmbedded = false }: PdOptions,
  components: AsyncDisposableStack,
): Promise<Basics> {
  const directory = dataDirectoryOf(config);
  await (isEmbedded ? makeOwnDirectory : makeDurableDirectory)(env.disk, directory);
  const lock = await env.disk.lock(directory);
  components.defer(() => lock.release());
  const log = env.log.child({ component: 'pd' });
  warnOfUnapplied(log, ignoredKeys(config), unkeptPromisesOf(config));
  const metrics = new Metrics(env, config['quota-backend-bytes']);
  const lifetime = new Lifetime(env.clock);
  components.defer(() => lifetime.end());
  const trust = await openTrust(env, config, log, lifetime);
  const channels = new MemberChannels(env, trust);
  components.defer(() => channels.close());
  const { disk: encryptedDisk, pending } = await openEncryptedFiles(env, config, directory, components);
  const stalls = new Stalls(env, log);
  components.defer(stalls.close);
  const notices = new MemberNotices(config, trust.tls, pending, stalls);
  return {
    env,
    config,
    directory,
    encryptedDisk,
    log,
    metrics,
    lifetime,
    trust,
    channels,
    notices,
    components,
    signal,
    isEmbedded,
  };
}

/** Opens the replicated log and the saved regions. */
async function openState(
  basics: Basics,
  entrance: Entrance,
  marksSnapshots: boolean,
): Promise<{ replica: Replica; regions: RegionCache }> {
  const { env, directory, encryptedDisk, log, trust, components } = basics;
  const { users } = trust;
  const markers = marksSnapshots ? new SnapshotMarkers(encryptedDisk, env.disk, directory) : undefined;
  const replica = await openReplica({
    ...basics,
    ...trust,
    journalDisk: markers ?? encryptedDisk,
    listenForClients: () => entrance.takePort(),
  });
  await markers?.markExisting();
  const { durable } = replica;
  users?.learn(durable.state.kv);
  durable.onApplied(() => users?.learn(durable.state.kv));
  const regions = await RegionCache.open({
    ...env,
    disk: encryptedDisk,
    log,
    directory: `${directory}/region-meta`,
    old: durable.state.regions,
  });
  components.defer(() => regions.close());
  return { replica, regions };
}

function openMemberParts(
  basics: Basics,
  replica: Replica,
  url: string,
  more: PdComponents & Pick<MemberParts, 'regions' | 'profiles' | 'observer' | 'splitsDefaultKeyspace'>,
): MemberParts {
  const { env, config, log, metrics, lifetime, trust, channels, notices, isEmbedded } = basics;
  const { durable, verdicts } = replica;
  const group = new Group(durable, withClientUrls(replica.self, config, url), replica.peerUrl);
  if (!isEmbedded) lifetime.every(NOTICES_POLL_MS, () => notices.poll(group, channels, metrics));
  const watches = new WatchHub(durable.state.kv);
  durable.onApplied(() => watches.pump());
  const nowMs = () => env.clock.monotonicMs();
  const forwarding = new Forwarding({ group, channels, network: env.network, trust, nowMs });
  const startedMs = env.clock.wallMs();
  return {
    ...trust,
    ...more,
    env,
    config,
    group,
    forwarding,
    channels,
    verdicts,
    notices,
    metrics,
    watches,
    log,
    startedMs,
    isEmbedded,
  };
}

/** Introduces this member, and waits until the cluster has a leader that serves clients. Rejects if the member must exit. */
async function joinGroup(
  { env, lifetime, signal }: Basics,
  replica: Replica,
  group: Group,
  leadership: Leadership,
  hasTakenPort: boolean,
): Promise<void> {
  const { durable } = replica;
  let isKnown = false;
  const introduce = (): void => {
    // Without a leader, the list of members may be out of date.
    const rival = group.leader === undefined ? undefined : group.rivalOf(group.self);
    if (rival !== undefined) replica.reject(duplicateError(group.self, rival));
    const { introduction } = group;
    isKnown = introduction === undefined && group.leader !== undefined;
    if (introduction !== undefined) durable.forward(introduction);
  };
  lifetime.every(() => (isKnown ? KNOWN_MS : INTRODUCTION_MS), introduce);
  // The cluster is paused until a member that has just taken over its port is listed.
  const endIntroductions = hasTakenPort ? durable.onApplied(introduce) : undefined;
  const served = leadership.until(() => leadership.failure !== undefined || isServed(group, leadership));
  const rejection = await orAborted(Promise.race([replica.rejected, lifetime.stopping, served]), signal);
  if (isError(rejection)) throw rejection;
  const rival = group.rivalOf(group.self);
  if (rival !== undefined) throw duplicateError(group.self, rival);
  if (leadership.failure !== undefined) throw leadership.failure;
  leadership.onFailure = (error) => lifetime.stop(error);
  void replica.rejected.then((error) => lifetime.stop(error));

  if (hasTakenPort) {
    // Clients replace their list of endpoints with the first member list that they receive.
    const isListed = leadership.until(() => group.members.every(({ clientUrls }) => clientUrls.length > 0));
    await endsWithin(env.clock, 2 * INTRODUCTION_MS, isListed);
    endIntroductions?.();
  }
}

/** Registers the services that every member has, and returns the ID of the cluster. */
function serveMember(
  { directory, lifetime }: Basics,
  parts: MemberParts,
  leadership: Leadership,
  port: ClientPort,
): bigint {
  const { env, log, metrics, forwarding, channels } = parts;
  const durable = parts.group.log;
  const clusterId = must(readClusterId(durable.state.kv), 'a cluster with a leader has an id');
  const generation = generationOf(durable.state.kv);
  const rpc = new Rpc({ server: port.server, clock: env.clock, log, clusterId, generation, observer: metrics });
  const member = memberContext(parts, clusterId, lifetime);
  registerMemberServices(rpc, member, forwarding);
  leadership.member = member;
  followRegions(member, forwarding, channels, lifetime, log);
  const key = new Keys(clusterId).replicationMode('dr-auto-sync');
  const stateFile = new StateFile({ disk: env.disk, log, directory, kv: durable.state.kv, key });
  lifetime.every(STATE_FILE_MS, () => void stateFile.refresh());
  lifetime.atEnd(() => rpc.endStreams(Status.UNAVAILABLE, 'server is stopping'));
  return clusterId;
}

async function takeProfiles({
  env,
  config,
  directory,
  components,
  lifetime,
}: Basics): Promise<Pick<ProfilePages, 'get'>> {
  const open = async (): Promise<Profiling> =>
    (await import('@tessera/profiling')).openProfiling(env, env.log.child({ component: 'pd' }), {
      directory: `${directory}/profiles`,
      sizeMax: config['profiling.size-limit'],
      drawn: false,
      secondsDefault: 30,
    });
  // Without a profiler, as in an embedded database, the pages have no state, and only a request needs their code.
  if (env.profiler === undefined) return { get: async (...request) => (await open()).pages.get(...request) };
  const { pages, close } = await open();
  components.defer(close);
  // Stop any requested profile recording first, so that draining the port does not wait for it.
  lifetime.atEnd(() => void close());
  return pages;
}

/** Syncs regions from the leader while this member is a follower, and serves lookups that allow follower handling. */
function followRegions(
  member: MemberContext,
  forwarding: Forwarding,
  channels: MemberChannels,
  lifetime: Lifetime,
  log: Env['log'],
): void {
  const sync = new RegionSync({ ...member, channels, log });
  lifetime.every(FOLLOW_MS, () => sync.follow());
  lifetime.atEnd(() => sync.stop());
  sync.follow();
  const { clock, clusterId, metrics, regions } = member;
  const generation = generationOf(member.group.log.state.kv);
  const rpc = new Rpc({ server: forwarding.own, clock, log, clusterId, generation, observer: metrics });
  registerRegionLookups(rpc, {
    tree: regions.tree,
    clock,
    tasks: member.tasks,
    queried: (query) => metrics.times.regionsQueried(query),
    get missing() {
      return sync.isRunning ? undefined : NOT_FOUND;
    },
    // The leader may know the region, and this error makes clients retry there.
    none: NOT_FOUND,
  });
  lifetime.atEnd(() => rpc.endStreams(Status.UNAVAILABLE, 'server is stopping'));
}

async function handOver({ clock }: Env, log: ReplicatedLog, leadership: Leadership): Promise<void> {
  if (!log.handOver()) return;
  const isDone = leadership.until(() => !log.raft.isLeader);
  await endsWithin(clock, HAND_OVER_MS, isDone);
}

/** Returns whether there is a leader to serve clients: this member once it is ready, or another with a client URL. */
function isServed({ log, leader }: Group, leadership: Leadership): boolean {
  if (readClusterId(log.state.kv) === undefined || leader === undefined) return false;
  return leader.memberId === log.memberId ? leadership.leading !== undefined : leader.clientUrls.length > 0;
}

/**
 * Resolves when the start of this member has had its effect. A leader has consulted the stores, and a member that joins
 * is a voter and will know that after a power loss.
 */
async function untilInOffice(group: Group, leadership: Leadership): Promise<void> {
  const { log } = group;
  if (log.raft.isLeader) await new Promise((resolve) => log.lease.confirm(resolve));
  const awaitsPromotion = (): boolean =>
    group.isLearner(log.memberId) && log.state.members.get(log.memberId)?.staysLearner === false;
  if (!awaitsPromotion()) return;
  await leadership.until(() => !awaitsPromotion());
  await log.idle();
}

function memberContext(parts: MemberParts, clusterId: bigint, lifetime: Lifetime): MemberContext {
  const { env, group, regions, watches, metrics, profiles, startedMs } = parts;
  return {
    clusterId,
    memberId: group.log.memberId,
    group,
    regions,
    clock: env.clock,
    tasks: env.tasks,
    random: env.random,
    watches,
    metrics,
    profiles,
    notices: parts.notices,
    gate: parts.users?.http,
    diagnostics: diagnosticsOf(parts),
    startedMs,
    closing: lifetime.ending,
    every: (intervalMs, task, isNeeded) => lifetime.every(intervalMs, task, isNeeded),
  };
}

/** Sets the member's advertised client URLs. The default is the listening address, `url`. */
function withClientUrls(member: pdpb.MemberInit, config: PdConfig, url: string): pdpb.Member {
  const advertised = splitUrls(config['advertise-client-urls']);
  return pdpb.Member.decode(pdpb.Member.encode({ ...member, clientUrls: advertised.length > 0 ? advertised : [url] }));
}

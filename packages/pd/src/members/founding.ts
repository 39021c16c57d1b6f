/**
 * Bootstraps a member whose data directory is new. It either creates a cluster, alone or with the members in
 * `initial-cluster`, or joins an existing one (with `join`, or with `initial-cluster-state = "existing"` after an
 * operator has added it through the etcd API).
 */
import { ignoreFault, type Logger, must } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec/timestamp';
import { type Clock, sleep } from '@tessera/env';
import { GrpcError, Status } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { Peer } from '@tessera/proto/pdpeer';
import { memberIdOf, readClusterId } from '../cluster/identity.ts';
import { PD_GIT_HASH } from '../common/version.ts';
import { initialMembers, sharesUrl, splitUrls } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { generationOf } from '../state/generation.ts';
import { Keys } from '../state/keys.ts';
import type { Founding, RecoveryBounds } from '../state/log-start.ts';
import type { PdState } from '../state/pd-state.ts';
import type { ReplicatedLog } from '../state/replicated-log.ts';
import type { MemberChannels } from './member-channels.ts';
import { JoinError, type MemberIdentity, ownClusterError } from './rejections.ts';
import { askWitness, isWitness, SEARCH_TIMEOUT_MS } from './witnesses.ts';

const CALL_TIMEOUT_MS = 3000;
const RETRY_MS = 500;
/** A restart is not delayed for longer by a `--join` URL that is unreachable. */
const CHECK_TIMEOUT_MS = 1000;

export interface JoinOptions {
  readonly config: PdConfig;
  readonly channels: MemberChannels;
  readonly clock: Clock;
  readonly log: Logger;
  /** The URLs at which other members will reach this member. */
  readonly peerUrls: readonly string[];
  readonly signal: AbortSignal | undefined;
  /** Records that a store knows of a later generation, and returns the error with which this member exits. */
  readonly supersede: (witness: string, generation: number) => Promise<Error>;
}

/** `self` is this member as its config describes it. */
export function foundingOf(options: JoinOptions, self: pdpb.MemberInit): Founding {
  const { config } = options;
  const recovery = {
    forceNewCluster: config['force-new-cluster'],
    boundsOfRecovery: (state: PdState) => boundsOfRecovery(options, state),
    rebuild:
      config['rebuild-from'] === '' ? undefined : async () => (await import('./rebuild.ts')).rebuildState(options),
  };
  const others = initialMembers(config);
  const isExisting = config['initial-cluster-state'] === 'existing' && others.length > 1;
  if (config.join !== '' || isExisting) {
    return { memberId: 0n, members: [], ...recovery, join: () => join(options) };
  }
  const token = config['initial-cluster-token'];
  const memberId = memberIdOf(config.name, token);
  const members = others.map(({ name, peerUrls }) => ({ name, peerUrls, memberId: memberIdOf(name, token) }));
  return { memberId, members: members.length > 1 ? members : [{ ...self, memberId }], ...recovery };
}

/**
 * Asks the stores what the lost members have issued. Rejects if they are served by a later generation, as when a former
 * member returns with `--force-new-cluster` still among its options.
 */
async function boundsOfRecovery(options: JoinOptions, { kv }: PdState): Promise<RecoveryBounds> {
  const { config, channels, clock } = options;
  const clusterId = must(readClusterId(kv), 'a state that is recovered has a cluster ID');
  const { storePrefix } = new Keys(clusterId);
  const stored = kv.range({ from: storePrefix, to: `${storePrefix}\u0100` });
  const stores = typeof stored === 'string' ? [] : stored.kvs.map(({ value }) => metapb.Store.decode(value));
  let [issuedMs, generationMin] = [0, 0];
  const ask = async (store: metapb.Store): Promise<void> => {
    const seen = await askWitness(channels, clusterId, store, {}, CALL_TIMEOUT_MS);
    if (seen === undefined) return;
    issuedMs = Math.max(issuedMs, physicalMsOf(seen.maxTs));
    generationMin = Math.max(generationMin, seen.generation + 1);
    if (seen.generation <= generationOf(kv)) return;
    if ((await askWitness(channels, clusterId, store, { probesPd: true }, SEARCH_TIMEOUT_MS))?.hasPd === true)
      running = { witness: `store ${store.id} (${store.address})`, generation: seen.generation };
  };
  let running = undefined as { readonly witness: string; readonly generation: number } | undefined;
  await Promise.all(stores.filter(isWitness).map(ask));
  if (running !== undefined) throw await options.supersede(running.witness, running.generation);
  const nowMs = clock.wallMs();
  return {
    reservedUntilMs: Math.max(nowMs + config['tso-save-interval'], issuedMs),
    generationMin: Math.max(nowMs, generationMin),
  };
}

/**
 * Rejects if `--join` or `--initial-cluster` asks for other members while the data directory holds a cluster that has
 * never had any. Such a member would keep serving a cluster of its own.
 */
export function checkClusterOptions(config: PdConfig, durable: ReplicatedLog, identity: MemberIdentity): void {
  if (config['force-new-cluster'] || !durable.isOnlyVoter) return;
  if (!durable.state.members.hasOnlyEverHad(durable.memberId)) return;
  if (config.join !== '') throw ownClusterError(identity, '--join');
  if (initialMembers(config).length > 1) throw ownClusterError(identity, '--initial-cluster');
}

/**
 * A member that has joined keeps `--join` in its configuration, so the option is compared with the cluster in the data
 * directory. The only member of a cluster is rejected on a mismatch. A member of a larger cluster only logs it, because
 * the mistake may be on the other side and its own cluster may need its vote.
 */
export async function checkJoinedCluster(
  options: JoinOptions,
  durable: ReplicatedLog,
  identity: MemberIdentity,
): Promise<void> {
  const { config, channels, log } = options;
  if (config.join === '' || config['force-new-cluster']) return;
  const checks = endpointsOf(options).map(async (url) => {
    const call = channels.to(url).unary(pdpb.PD.GetMembers, {}, { timeoutMs: CHECK_TIMEOUT_MS });
    const theirs = (await call.catch(ignoreFault))?.header?.clusterId ?? 0n;
    const ours = readClusterId(durable.state.kv) ?? 0n;
    if (theirs === 0n || ours === 0n || theirs === ours) return;
    if (durable.isOnlyVoter) throw ownClusterError(identity, '--join');
    log.warn?.('--join names another cluster than the data directory holds, and is ignored', {
      url,
      joinClusterId: `${theirs}`,
      clusterId: `${ours}`,
    });
  });
  await Promise.all(checks);
}

/**
 * Returns the ID that the cluster assigns to this member. Retries until a member responds. Rejects with {@link
 * JoinError} if the cluster denies the request.
 */
async function join(options: JoinOptions): Promise<bigint> {
  const { clock, log, signal } = options;
  for (;;) {
    signal?.throwIfAborted();
    const reasons: string[] = [];
    for (const url of endpointsOf(options)) {
      try {
        return await (options.config.join === '' ? findMemberId(options, url) : addSelf(options, url));
      } catch (error) {
        if (!(error instanceof GrpcError)) throw error;
        if (error.status === Status.FAILED_PRECONDITION) throw new JoinError(error.message);
        reasons.push(`${url}: ${error.message}`);
      }
    }
    log.info?.('the cluster to join is not reachable yet', { reasons: reasons.join('; ') });
    await sleep(clock, RETRY_MS, signal);
  }
}

function endpointsOf({ config, peerUrls }: JoinOptions): string[] {
  if (config.join !== '') return splitUrls(config.join).map((url) => (/^https?:/.test(url) ? url : `http://${url}`));
  return initialMembers(config)
    .flatMap((member) => member.peerUrls)
    .filter((url) => !peerUrls.includes(url));
}

/** Adds this member to the cluster through the client URL of an existing member. */
async function addSelf({ config, channels, peerUrls }: JoinOptions, url: string): Promise<bigint> {
  const call = { timeoutMs: CALL_TIMEOUT_MS };
  const rejectOtherServer = (error: unknown): never => {
    if (!(error instanceof GrpcError) || error.status !== Status.UNIMPLEMENTED) throw error;
    throw new JoinError(`cannot join ${url}: it is not the client URL of a PD. Nothing was changed.`);
  };
  // The etcd of TiKV's PD would accept the new member as a voter, which can cost it its quorum.
  const {
    header,
    members: running,
    leader,
  } = await channels.to(url).unary(pdpb.PD.GetMembers, {}, call).catch(rejectOtherServer);
  if ((header?.clusterId ?? 0n) === 0n) throw new GrpcError(Status.UNAVAILABLE, 'the member is starting');
  if (!running.some(({ gitHash }) => gitHash === PD_GIT_HASH)) {
    throw new JoinError(
      `cannot join ${url}: it runs TiKV's PD, with which Tessera's PD cannot replicate. Nothing was changed. To ` +
        'replace that PD, start this member with --take-over in place of --join, and run "tessera migrate pd".',
    );
  }
  // A follower may not have applied a removal yet, and would list the member whose machine this one reuses.
  const [leaderUrl] = leader?.clientUrls ?? [];
  if (leaderUrl === undefined) throw new GrpcError(Status.UNAVAILABLE, 'the cluster has no leader');
  const { members } = await channels.to(leaderUrl).unary(etcd.Cluster.MemberList, { linearizable: true }, call);
  const known = members.find((member) => sharesUrl(member.peerURLs, peerUrls));
  const clientUrls = splitUrls(config['advertise-client-urls']);
  const named = members.filter(({ name }) => name !== '');
  const namesake =
    named.find((member) => member === known) ??
    named.find((member) => member.name === config.name || sharesUrl(member.clientURLs, clientUrls));
  if (namesake !== undefined) {
    throw new JoinError(
      `the cluster has a member ${namesake.name} at ${namesake.peerURLs.join(', ')} already, with the same name or ` +
        'URL. Give a new member a name and URLs of its own. If this is the same member, start it with its data ' +
        `directory, or first run \`tessera ctl member delete id ${namesake.id}\`.`,
    );
  }
  // An earlier attempt added this member, but it has never started.
  if (known !== undefined) return known.id;
  const added = await channels.to(url).unary(etcd.Cluster.MemberAdd, { peerURLs: peerUrls }, call);
  return added.member?.id ?? 0n;
}

/** Looks up this member's ID through the peer URL of an existing member, after it was added through the etcd API. */
async function findMemberId({ channels, peerUrls }: JoinOptions, url: string): Promise<bigint> {
  const { members } = await channels.to(url).unary(Peer.Members, {}, { timeoutMs: CALL_TIMEOUT_MS });
  const own = members.find(({ member }) => sharesUrl(member?.peerUrls ?? [], peerUrls));
  if (own?.member?.memberId !== undefined) return own.member.memberId;
  throw new JoinError(`no member at ${peerUrls.join(', ')} was added to the cluster: use --join to add it`);
}

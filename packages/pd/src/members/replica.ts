/** This member's replica of the Raft log, together with its peer port. */

import type { ServerTls } from '@tessera/access/tls';
import { describeError, ignoreFault, type Logger, must, TesseraError } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { type Env, SpacePlaceholder, sleep } from '@tessera/env';
import type * as pdpb from '@tessera/proto/pdpb';
import { Peer } from '@tessera/proto/pdpeer';
import { readClusterId } from '../cluster/identity.ts';
import type { Lifetime } from '../common/lifetime.ts';
import { PD_GIT_HASH, PD_VERSION } from '../common/version.ts';
import { initialMembers, splitUrls } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { generationOf } from '../state/generation.ts';
import { JournalCorruptError } from '../state/journal-format.ts';
import type { LogStart } from '../state/log-start.ts';
import { DISK_CHECK_MS } from '../state/member-disks.ts';
import { idOf, raftIdOf } from '../state/members.ts';
import { ReplicatedLog } from '../state/replicated-log.ts';
import type { Successor } from '../takeover/successor.ts';
import type { Users } from '../users/users.ts';
import { checkClusterOptions, checkJoinedCluster, foundingOf } from './founding.ts';
import { JournalRepair } from './journal-repair.ts';
import type { MemberChannels } from './member-channels.ts';
import type { MemberNotices } from './member-notices.ts';
import { openPeerPort } from './peer-port.ts';
import { registerPeerService } from './peer-service.ts';
import { PeerTransport } from './peer-transport.ts';
import { ProgressRecords } from './progress-records.ts';
import { dataLossError, type MemberIdentity, removedError, TruncatedJournalError } from './rejections.ts';
import { RestartGuard } from './restart-guard.ts';
import { recordSuperseded, rejectIfSuperseded } from './superseded.ts';
import type { Verdicts } from './witnesses.ts';

/** The state of an embedded database is tiny, and its journal is replayed at every opening. */
const EMBEDDED_JOURNAL_BYTES = 128 * 1024; // DRAWN: 8192

export interface ReplicaOptions {
  readonly env: Env;
  readonly config: PdConfig;
  readonly directory: string;
  /** The disk for the journal, which is encrypted if encryption at rest is configured. */
  readonly journalDisk: Env['disk'];
  readonly tls: ServerTls | undefined;
  readonly users: Users | undefined;
  readonly log: Logger;
  readonly channels: MemberChannels;
  readonly notices: MemberNotices;
  readonly metrics: Metrics;
  readonly lifetime: Lifetime;
  readonly components: AsyncDisposableStack;
  readonly signal: AbortSignal | undefined;
  readonly isEmbedded: boolean;
  /** Opens the client port early, for a member that takes it over from TiKV's PD. */
  readonly listenForClients: () => Promise<unknown>;
}

export interface Replica {
  readonly durable: ReplicatedLog;
  /** This member's record, without client URLs. */
  readonly self: pdpb.MemberInit;
  /** Undefined if the peer port is not open. */
  readonly peerUrl: string | undefined;
  /** Defined if the cluster has replaced TiKV's PD. */
  readonly successor: Successor | undefined;
  /** Resolves with the reason if this member must exit: it has lost data, was removed, or duplicates another member. */
  readonly rejected: Promise<Error>;
  reject(error: Error): void;
  readonly verdicts: Verdicts;
}

/** The interval at which a member without a leader checks whether it was removed. */
const REMOVAL_CHECK_MS = 2000;
/** The first warning follows the second poll, by when an election has usually ended. */
const POLLS_PER_WARNING = 10;
/** Together they last as long as the default election timeout. */
const EARLY_CAMPAIGNS = 10;
const EARLY_CAMPAIGN_MS = 100;

export async function openReplica(options: ReplicaOptions): Promise<Replica> {
  const { env, config, directory, tls, users, log, channels, metrics, lifetime, components, signal } = options;
  const marker = { disk: env.disk, log, name: config.name, directory };
  await rejectIfSuperseded(marker);
  const supersede = (witness: string, generation: number) => recordSuperseded(marker, witness, generation);
  const isAlone = config.join === '' && splitUrls(config['initial-cluster']).length <= 1;
  const port = await openPeerPort(env, config, { tls, isOptional: isAlone && config['take-over'] === '', users });
  components.defer(() => port.close());
  const advertised = splitUrls(config['advertise-peer-urls']);
  const peerUrls = advertised.length > 0 ? advertised : [port.url ?? config['peer-urls']];
  const about = { name: config.name, peerUrls, binaryVersion: PD_VERSION, gitHash: PD_GIT_HASH };
  const identityOf = (memberId: bigint): MemberIdentity => ({ name: config.name, memberId, directory });
  let durable: ReplicatedLog | undefined;
  let progressRecords: ProgressRecords | undefined;
  let guard: RestartGuard | undefined;
  const onRemoved = (): void => guard?.reject(removedError(identityOf(durable?.memberId ?? 0n)));
  const transport = new PeerTransport({
    channels,
    clock: env.clock,
    log,
    urlOf: (raftId) => durable?.state.members.byRaftId(raftId)?.member?.peerUrls[0],
    ownUrl: peerUrls[0] ?? '',
    origin: () => {
      const kv = durable?.state.kv;
      return { clusterId: (kv && readClusterId(kv)) ?? 0n, generation: kv === undefined ? 0 : generationOf(kv) };
    },
    onSuperseded: (url, generation) => guard?.superseded(`the member at ${url}`, generation),
    receive: (message) => guard?.receive(message),
    progressRecords: () => guard?.progressRecords ?? [],
    onProgressRecords: (received) => guard?.learn(received),
    disk: () => durable?.disks.own,
    onDisk: (raftId, announced) => {
      if (durable?.state.members.byRaftId(raftId) !== undefined) durable.disks.learn(raftId, announced);
    },
    onUnreachable: (raftId) => durable?.raft.reportUnreachable(raftId),
    onSnapshotSent: (raftId, delivered) => {
      durable?.raft.reportSnapshot(raftId, delivered);
      durable?.wake();
    },
    onRemoved,
  });
  components.defer(() => transport.close());
  const { placeholder } = await SpacePlaceholder.open(env, directory);
  const { tasks, clock, random } = env;
  const joinOptions = { config, channels, clock, log, peerUrls, signal, supersede };
  components.defer(() => progressRecords?.close());
  let successor: Successor | undefined;
  let isFirstTurn = false;
  const succeed = async (): Promise<Successor> => {
    const parts = { env, config, log, signal, server: port.server, listen: options.listenForClients };
    const connect = (url: string) => channels.to(url, true);
    successor ??= new (await import('../takeover/successor.ts')).Successor({
      ...parts,
      connect,
      peerUrl: peerUrls[0] ?? '',
    });
    return successor;
  };
  const takeOver = config['take-over'] === '' ? undefined : async () => await (await succeed()).copy();
  const founding = { ...foundingOf(joinOptions, about), takeOver };
  const { journalDisk: disk } = options;
  const repair = new JournalRepair({ disk, log, directory, name: config.name, configuredId: founding.memberId });
  components.defer(() => repair.close());
  const openLog = async (): Promise<ReplicatedLog> => {
    const loss = await repair.resume();
    const forced = config['force-new-cluster'];
    if (
      forced &&
      loss !== undefined &&
      !(await disk.list(`${directory}/journal`)).some((one) => one.endsWith('.snap'))
    ) {
      const text = 'cannot force a new cluster: this member has lost its state; use a member that has data';
      throw new TesseraError('PD:member:ErrForceNewCluster', text);
    }
    const opening = await ReplicatedLog.open({
      placeholder,
      disk,
      tasks,
      clock,
      random,
      log,
      directory: `${directory}/journal`,
      founding,
      isEmbedded: options.isEmbedded,
      snapshotAfterBytes: options.isEmbedded ? EMBEDDED_JOURNAL_BYTES : undefined,
      verify: async (start) => {
        // A member that is recovering from a damaged journal has taken its turn before.
        const isSuccessor = takeOver !== undefined || start.state.kv.get(PD_KEYS.pdTakenOver) !== undefined;
        if (isSuccessor && loss === undefined) await (await succeed()).awaitTurn(start);
        isFirstTurn = isSuccessor && !start.isRestart;
        progressRecords = await openProgressRecords(options, start, identityOf(start.memberId), loss !== undefined);
      },
      transport,
      tickMs: config['tick-interval'],
      electionMs: config['election-interval'],
      onFailure: (error) => lifetime.stop(error),
      onSync: (durationMs) => metrics.sync(durationMs),
    });
    if (loss !== undefined && !forced) {
      opening.raft.beginAmnesia({ ...loss, committed: Math.max(loss.committed, progressRecords?.highestIndex ?? 0) });
    }
    return opening;
  };
  try {
    durable = await openLog();
  } catch (error) {
    const isDamaged = error instanceof JournalCorruptError || error instanceof TruncatedJournalError;
    const hasOthers = !isAlone || (await ProgressRecords.knowsOthers({ disk: env.disk, clock, log, directory }));
    if (!isDamaged || !(await repair.begin(error, hasOthers))) throw error;
    durable = await openLog();
  }
  const opened = durable;
  components.defer(() => opened.close());
  checkClusterOptions(config, durable, identityOf(durable.memberId));
  const joinCheck = checkJoinedCluster(joinOptions, durable, identityOf(durable.memberId));
  if (durable.isOnlyVoter) await joinCheck;
  else joinCheck.catch((error: Error) => guard?.reject(error));
  if (port.url === undefined && !durable.isOnlyVoter) throw port.fault;
  // Members may have moved since their addresses were stored.
  for (const { name, peerUrls: urls } of initialMembers(config)) {
    const member = durable.state.members.all().find((one) => one.member?.name === name)?.member;
    if (member !== undefined) transport.heard(raftIdOf(member.memberId), urls[0] ?? '');
  }
  const rejection = Promise.withResolvers<Error>();
  const restartGuard = new RestartGuard({
    durable,
    progressRecords: must(progressRecords, 'the log was verified'),
    identity: identityOf(durable.memberId),
    channels,
    clock,
    log,
    peerUrls: () => {
      const raftIds = opened.state.members.all().map((record) => raftIdOf(idOf(record)));
      // A member that has no log yet knows the others only from its configuration.
      const configured = raftIds.length > 0 ? [] : initialMembers(config).flatMap((member) => member.peerUrls);
      return [...transport.urlsOf(raftIds, opened.raft.id), ...configured].filter((url) => !peerUrls.includes(url));
    },
    urlOf: (raftId) => transport.urlOf(raftId),
    closing: lifetime.ending,
    onRejected: rejection.resolve,
    onAmnesia: () => repair.record(),
    supersede,
  });
  guard = restartGuard;
  options.notices.serve(port.server);
  registerPeerService(port.server, durable, transport, guard);
  if (isFirstTurn) campaignEarly(opened, clock, lifetime.ending).catch(() => undefined);
  watchOthers(options, opened, restartGuard, onRemoved);
  lifetime.every(DISK_CHECK_MS, () => {
    opened.checkDisk();
    // Once the log is settled, the term and the entries with which the amnesia ended are durable.
    if (!repair.isRecorded || !opened.raft.settled) return;
    repair.end();
    log.info?.('this member has caught up after the loss of journal entries, and votes again');
  });
  return {
    durable,
    self: { ...about, memberId: durable.memberId },
    peerUrl: port.url,
    successor,
    rejected: rejection.promise,
    reject: (error) => restartGuard.reject(error),
    verdicts: restartGuard,
  };
}

/**
 * The cluster is paused until the successors of TiKV's PD have a leader, so the first of them does not wait for an election
 * timeout. The others may begin a moment later. A pre-vote changes no term, so it can be repeated.
 */
async function campaignEarly(log: ReplicatedLog, clock: Env['clock'], ending: AbortSignal): Promise<void> {
  const { raft, term } = log;
  if (raft.id !== Math.min(...log.confState.voters)) return;
  for (let attempt = 0; attempt < EARLY_CAMPAIGNS && raft.term === term && !raft.isLeader; attempt++) {
    raft.campaign();
    log.wake();
    await sleep(clock, EARLY_CAMPAIGN_MS, ending);
  }
}

/** Rejects if the member's own files prove that it has lost data, unless it is recovering from that loss. */
async function openProgressRecords(
  options: ReplicaOptions,
  start: LogStart,
  identity: MemberIdentity,
  isRecovering: boolean,
): Promise<ProgressRecords> {
  const { env, config, log, isEmbedded } = options;
  const directory = isEmbedded ? undefined : options.directory;
  const progressRecords = await ProgressRecords.load(
    { disk: env.disk, clock: env.clock, log, directory },
    raftIdOf(start.memberId),
  );
  if (config['force-new-cluster']) {
    progressRecords.reset();
    log.warn?.('forcing a new cluster with only this member; remove --force-new-cluster before the next start');
  }
  const lastIndex = start.storage.lastIndex();
  const isTruncated = progressRecords.ownIndex > lastIndex && !isRecovering;
  const evidence = isTruncated
    ? `its journal ends at index ${lastIndex}, but it had reached index ${progressRecords.ownIndex}`
    : progressRecords.dataLoss;
  if (evidence === undefined) {
    await progressRecords.begin();
    return progressRecords;
  }
  const isAlone = isTruncated && progressRecords.all().length === 1 && start.state.members.all().length === 1;
  const error = dataLossError(identity, evidence, !isAlone);
  throw isTruncated && progressRecords.dataLoss === undefined ? new TruncatedJournalError(error) : error;
}

/**
 * A member may miss its own removal or a recovery, and is not notified later. It therefore polls the others while it has
 * no leader, and logs which of them it is waiting for. A learner always polls, because it never campaigns and so never
 * forgets its leader. Every member is demoted to a learner before it is removed.
 */
function watchOthers(
  { channels, lifetime, log }: ReplicaOptions,
  durable: ReplicatedLog,
  guard: RestartGuard,
  onRemoved: () => void,
): void {
  let pollsWithoutLeader = 0;
  /** Returns the member's name and the cause if it does not respond. */
  const poll = async ({ name, memberId, peerUrls: [url] }: pdpb.Member): Promise<string[]> => {
    if (url === undefined) return [];
    const call = channels.to(url).unary(Peer.Members, {}, { timeoutMs: REMOVAL_CHECK_MS });
    const response = await call.catch((error: unknown) => ignoreFault(error) ?? describeError(error));
    if (typeof response === 'string') return [`${name} (${url}): ${response}`];
    if (!guard.isSameGeneration(url, response)) return [`${name} (${url})`];
    if (response.removedMemberId.includes(durable.memberId)) onRemoved();
    if (response.node === 0 || response.node === raftIdOf(memberId)) return [];
    channels.to(url).reconnect();
    return [`${name} (${url}): the address leads to another member`];
  };
  lifetime.every(REMOVAL_CHECK_MS, () => {
    const { raft, confState, state } = durable;
    pollsWithoutLeader = raft.leader === 0 ? pollsWithoutLeader + 1 : 0;
    if (raft.leader !== 0 && confState.voters.includes(raft.id)) return;
    const members = state.members.all().flatMap(({ member }) => member ?? []);
    const isLogged = pollsWithoutLeader % POLLS_PER_WARNING === 2;
    void Promise.all(members.filter(({ memberId }) => memberId !== durable.memberId).map(poll)).then((silent) => {
      if (!isLogged || raft.leader !== 0 || lifetime.ending.aborted) return;
      const voters = members.filter(({ memberId }) => confState.voters.includes(raftIdOf(memberId)));
      log.warn?.('PD has no leader: start a majority of its voters, or recover from the quorum loss', {
        voters: voters.map(({ name }) => name).join(', '),
        unreachable: silent.flat().join(', '),
      });
    });
  });
}

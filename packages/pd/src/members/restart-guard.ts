/**
 * Keeps a member that may have forgotten a promise from voting. A member cannot tell from its own directory that the
 * directory is an older copy, so every start begins with a probation, in which the member polls the other members.
 *
 * 1. Until the first poll has finished, the member ignores all raft messages.
 * 2. If a progress record or a heartbeat proves that the member had more entries than it has now, it gets amnesia
 *    and recovers from the others. If the directory does not even know the member's last start, another process may be
 *    using the same id, so the member exits with the steps to rejoin. Progress records and heartbeats are also checked
 *    after the probation.
 * 3. Otherwise the member assumes that it has forgotten something that nobody can prove. It adopts the highest term of
 *    the others, grants no vote in a term that another member has entered, and helps to elect only a candidate whose
 *    log is as complete as that of every reachable voter.
 *
 * The probation ends when the member has caught up with a leader. The rules of step 3 do not block an election,
 * because the reachable voter with the most complete log satisfies them.
 */
import { ignoreFault, type Logger } from '@tessera/base';
import { type Clock, sleep } from '@tessera/env';
import { type MembersResponse, Peer } from '@tessera/proto/pdpeer';
import { type Message, MessageType, newMessage } from '@tessera/raft';
import { readClusterId } from '../cluster/identity.ts';
import { generationOf } from '../state/generation.ts';
import { Keys } from '../state/keys.ts';
import { idOf, raftIdOf } from '../state/members.ts';
import type { ReplicatedLog } from '../state/replicated-log.ts';
import type { MemberChannels } from './member-channels.ts';
import { defectOf } from './message-check.ts';
import type { ProgressRecord, ProgressRecords } from './progress-records.ts';
import { dataLossError, type MemberIdentity, removedError, strangerError } from './rejections.ts';
import type { Verdicts } from './witnesses.ts';

export interface RestartGuardOptions {
  readonly durable: ReplicatedLog;
  readonly progressRecords: ProgressRecords;
  readonly identity: MemberIdentity;
  readonly channels: MemberChannels;
  readonly clock: Clock;
  readonly log: Logger;
  /** Returns the peer URLs of the other members. */
  readonly peerUrls: () => readonly string[];
  /** Returns the peer URL of a member, if it is known. */
  readonly urlOf: (raftId: number) => string | undefined;
  readonly closing: AbortSignal;
  /** Called once, with the error with which this member must exit. */
  readonly onRejected: (error: Error) => void;
  /** Called when this member has turned out to lack entries. The loss must be recorded on disk. */
  readonly onAmnesia: () => void;
  /** Records that a later generation exists, and returns the error with which this member must exit. */
  readonly supersede: (witness: string, generation: number) => Promise<Error>;
}

interface LogEnd {
  readonly lastTerm: number;
  readonly lastIndex: number;
}

const POLL_INTERVAL_MS = 100;
/** A member that does not respond within an election timeout counts as unreachable. */
const POLL_TIMEOUT_MS = 1000;
/** A leader resends a dropped message several times per second, so the log lines are limited. */
const DEFECT_LOG_INTERVAL_MS = 10_000;

export class RestartGuard implements Verdicts {
  readonly #options: RestartGuardOptions;
  readonly #termAtStart: number;
  #phase: 'polling' | 'catching-up' | 'trusted' | 'rejected';
  /** The latest response of each reachable member, by peer URL. */
  readonly #responses = new Map<string, MembersResponse>();
  readonly #foreignUrls = new Set<string>();
  #hasReceived = false;
  #hasAcknowledged = false;
  #nextDefectLogMs = 0;

  constructor(options: RestartGuardOptions) {
    this.#options = options;
    const { durable } = options;
    this.#termAtStart = durable.term;
    // A member that joins has a new id and no other members to poll.
    this.#phase = durable.isOnlyVoter || options.peerUrls().length === 0 ? 'trusted' : 'polling';
    durable.onApplied(() => this.#advance());
    this.#advance();
    void this.#poll();
  }

  /** The progress records to attach to messages and responses. */
  get progressRecords(): readonly ProgressRecord[] {
    const { progressRecords, durable } = this.#options;
    progressRecords.forget(durable.state.members.removed().map(raftIdOf));
    return progressRecords.all();
  }

  /** Checks the progress records that arrived with raft messages. */
  learn(progressRecords: readonly ProgressRecord[]): void {
    const { durable } = this.#options;
    const own = progressRecords.find(({ node }) => node === durable.raft.id);
    if (own !== undefined && this.#options.progressRecords.isUnknownStart(own.start)) {
      this.#lostData('the other members know of a start of this member that the directory does not record');
    } else if (this.#phase !== 'rejected') {
      const { lastIndex } = durable.raft;
      if (own !== undefined && own.index > lastIndex) {
        this.#lostEntries(`its log ends at index ${lastIndex}, but it acknowledged index ${own.index} before`);
      }
      // The progress record of a node that is no member would block elections after the next restart. On probation,
      // however, the member list may be outdated.
      const isMember = ({ node }: ProgressRecord): boolean => durable.state.members.byRaftId(node) !== undefined;
      this.#options.progressRecords.learn(
        this.#phase === 'trusted' ? progressRecords.filter(isMember) : progressRecords,
      );
    }
  }

  /** Passes a message of another member to raft, if that is safe. */
  receive(message: Message): void {
    const { durable } = this.#options;
    if (message.to !== durable.raft.id || this.#isInvalid(message)) return;
    if (durable.state.members.hasOnlyEverHad(durable.memberId)) {
      this.addressedByOtherCluster(message);
      return;
    }
    this.#hasReceived = true;
    if (message.msgType === MessageType.MsgHeartbeat) this.#checkHeartbeat(message);
    if (this.#phase === 'polling' || this.#phase === 'rejected') return;
    if (this.#phase === 'catching-up' && this.#isUnsafeVote(message)) return;
    if (message.msgType === MessageType.MsgAppend || message.msgType === MessageType.MsgSnapshot) {
      this.#hasAcknowledged = true;
    }
    durable.receive(message);
  }

  /**
   * The first member of a cluster needs neither `--join` nor `--initial-cluster`, so with an empty directory it creates
   * a new cluster. It finds out when its former cluster sends it a message.
   */
  addressedByOtherCluster(message: Message): void {
    const { memberId, raft, state } = this.#options.durable;
    if (message.to !== raft.id || !state.members.hasOnlyEverHad(memberId)) return;
    const clusterId = readClusterId(state.kv);
    if (clusterId !== undefined && state.kv.get(new Keys(clusterId).cluster) !== undefined) return;
    this.#lostData('the directory holds a new, empty cluster, but a running cluster has this member');
  }

  /** The member must exit for a reason other than data loss. */
  reject(error: Error): void {
    if (this.#phase === 'rejected') return;
    this.#phase = 'rejected';
    this.#options.onRejected(error);
  }

  superseded(witness: string, generation: number): void {
    const { durable, supersede, onRejected } = this.#options;
    durable.lease.forbid();
    if (this.#phase === 'rejected') return;
    this.#phase = 'rejected';
    void supersede(witness, generation).then(onRejected);
  }

  outdated(evidence: string): void {
    this.#options.durable.lease.forbid();
    this.#lostData(evidence, false);
  }

  /** Returns whether a member's response is about this member's generation. If it is a later one, this member exits. */
  isSameGeneration(url: string, { clusterId, generation }: MembersResponse): boolean {
    const { kv } = this.#options.durable.state;
    if (clusterId !== readClusterId(kv)) return true;
    const own = generationOf(kv);
    if (generation > own) this.superseded(`the member at ${url}`, generation);
    return generation === own;
  }

  #isInvalid(message: Message): boolean {
    const { durable, clock, log } = this.#options;
    const defect = defectOf(message, durable.term);
    if (defect !== undefined && clock.monotonicMs() >= this.#nextDefectLogMs) {
      this.#nextDefectLogMs = clock.monotonicMs() + DEFECT_LOG_INTERVAL_MS;
      log.error?.('dropped an invalid raft message; if its sender runs a newer release, upgrade this member', {
        from: message.from,
        defect,
      });
    }
    return defect !== undefined;
  }

  #lostEntries(evidence: string): void {
    const { durable, log, onAmnesia } = this.#options;
    if (this.#phase === 'rejected' || durable.raft.hasAmnesia) return;
    if (durable.isBlank || durable.isOnlyVoter) {
      this.#lostData(evidence);
      return;
    }
    log.error?.('this member has lost journal entries, and does not vote until it has caught up', { evidence });
    durable.raft.beginAmnesia({ committed: 0, fragments: [] });
    durable.wake();
    onAmnesia();
  }

  #lostData(evidence: string, hasOthers = true): void {
    if (this.#phase === 'rejected') return;
    this.#phase = 'rejected';
    const { progressRecords, identity, onRejected } = this.#options;
    void progressRecords.recordDataLoss(evidence).then(() => onRejected(dataLossError(identity, evidence, hasOthers)));
  }

  /** A member that has not been checked yet does not announce its start, which may be that of an impostor. */
  #advance(): void {
    if (this.#phase === 'polling' || this.#phase === 'rejected') return;
    this.#options.progressRecords.advance(this.#options.durable.appliedIndex);
  }

  /** The commit index of a heartbeat is at most what this member has acknowledged to that leader in that term. */
  #checkHeartbeat({ commit, term }: Message): void {
    const { raft } = this.#options.durable;
    if (term < raft.term) return;
    if (commit > raft.lastIndex) {
      this.#lostEntries(`its log ends at index ${raft.lastIndex}, but it acknowledged index ${commit} before`);
    } else if (commit > 0 && term > this.#termAtStart && !this.#hasAcknowledged && this.#phase !== 'trusted') {
      this.#lostEntries(`it has forgotten the entries that it acknowledged in term ${term}`);
    }
  }

  #isUnsafeVote(message: Message): boolean {
    const { raft } = this.#options.durable;
    switch (message.msgType) {
      case MessageType.MsgRequestVote:
      case MessageType.MsgRequestPreVote: {
        const candidate = { lastTerm: message.logTerm, lastIndex: message.index };
        // Raft rejects these requests by itself, and its rejection brings the candidate up to date.
        if (message.term < raft.term || isBehind(candidate, this.#ownEnd)) return false;
        const others = [...this.#responses.values()].filter(({ node }) => node !== message.from);
        return this.#isIncomplete(candidate) || others.some(({ term }) => term >= message.term);
      }
      case MessageType.MsgRequestPreVoteResponse:
        return !message.reject && this.#isIncomplete(this.#ownEnd);
      default:
        return false;
    }
  }

  get #ownEnd(): LogEnd {
    const { raft } = this.#options.durable;
    return { lastTerm: raft.termAt(raft.lastIndex) ?? 0, lastIndex: raft.lastIndex };
  }

  #isIncomplete(end: LogEnd): boolean {
    if (end.lastIndex < this.#options.progressRecords.highestIndex) return true;
    return [...this.#responses.values()].some((response) => isBehind(end, response));
  }

  get #isOnProbation(): boolean {
    const { closing, durable } = this.#options;
    const { raft } = durable;
    const isCaughtUp = raft.leader !== 0 && raft.termAt(raft.committed) === raft.term;
    if (this.#phase === 'catching-up' && isCaughtUp && raft.lastIndex >= this.#options.progressRecords.highestIndex) {
      this.#phase = 'trusted';
    }
    return !closing.aborted && (this.#phase === 'polling' || this.#phase === 'catching-up');
  }

  async #poll(): Promise<void> {
    const { clock, closing, peerUrls } = this.#options;
    while (this.#isOnProbation) {
      // A member that sends messages but cannot be polled must not keep this member waiting forever.
      const hadReceived = this.#hasReceived;
      const urls = peerUrls();
      for (const url of this.#responses.keys()) if (!urls.includes(url)) this.#responses.delete(url);
      await Promise.all(urls.map((url) => this.#pollMember(url)));
      if (hadReceived || this.#responses.size > 0) this.#admitMessages();
      // The sleep rejects only when the member closes.
      await sleep(clock, POLL_INTERVAL_MS, closing).catch(() => undefined);
    }
  }

  #admitMessages(): void {
    if (this.#phase !== 'polling') return;
    this.#phase = 'catching-up';
    this.#advance();
  }

  async #pollMember(url: string): Promise<void> {
    const { channels, durable, urlOf } = this.#options;
    const response = await channels.to(url).unary(Peer.Members, {}, { timeoutMs: POLL_TIMEOUT_MS }).catch(ignoreFault);
    this.#responses.delete(url);
    if (response !== undefined && (urlOf(response.node) ?? url) !== url) channels.to(url).reconnect();
    if (response === undefined || !this.#isOnProbation || !this.#isFromOwnCluster(url, response)) return;
    if (!this.isSameGeneration(url, response)) return;
    this.#checkMembership(url, response);
    this.learn(response.marks);
    if (this.#phase === 'rejected') return;
    this.#responses.set(url, response);
    const { node, term, leaderMemberId } = response;
    // Raft adopts the term of any response.
    if (term > durable.term) durable.receive(newMessage(MessageType.MsgHeartbeatResponse, node, durable.raft.id, term));
    // The leader knows everything that the members which are slow to respond could add.
    if (node !== 0 && node === raftIdOf(leaderMemberId)) this.#admitMessages();
  }

  #isFromOwnCluster(url: string, { clusterId, node }: MembersResponse): boolean {
    const { durable, log } = this.#options;
    const ownId = readClusterId(durable.state.kv) ?? 0n;
    if (clusterId === 0n || ownId === 0n || clusterId === ownId) {
      return node !== durable.raft.id && !durable.state.members.removed().map(raftIdOf).includes(node);
    }
    if (!this.#foreignUrls.has(url)) {
      log.warn?.('a PD member belongs to another cluster', { url, clusterId: `${clusterId}`, expected: `${ownId}` });
    }
    this.#foreignUrls.add(url);
    this.#options.channels.to(url).reconnect();
    return false;
  }

  /** Rejects this member if another member's list shows that it was removed, is unknown, or has lost its journal. */
  #checkMembership(url: string, { clusterId, members, removedMemberId }: MembersResponse): void {
    const { durable, identity } = this.#options;
    if (removedMemberId.includes(durable.memberId)) this.reject(removedError(identity));
    if (!durable.isBlank || durable.raft.hasAmnesia) return;
    const record = members.find((one) => idOf(one) === durable.memberId);
    if ((record?.member?.clientUrls.length ?? 0) > 0) {
      this.#lostData(`its journal is empty, but the member at ${url} knows that it has run before`);
    } else if (record === undefined && clusterId !== 0n && durable.confState.voters.length > 0) {
      this.reject(strangerError(identity, url));
    }
  }
}

function isBehind(end: LogEnd, other: LogEnd): boolean {
  return end.lastTerm < other.lastTerm || (end.lastTerm === other.lastTerm && end.lastIndex < other.lastIndex);
}

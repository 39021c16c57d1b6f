/**
 * The state of one node and the operations common to all roles: outgoing messages, role and term changes, the commit
 * index and configuration switches. Role-specific message handling is in election.ts, leader.ts and follower.ts.
 *
 * Messages that depend on durable state (votes and append acknowledgements) are queued in `afterAppend` and sent only
 * once everything accepted before them is durable. All other messages can be sent immediately, because a leader may
 * replicate entries before it has synced its own log.
 */
import { assert, EMPTY_BYTES, must, noItems, withItem } from '@tessera/base';
import { type Configuration, isMember, isVoter, toConfState } from './confchange.ts';
import type { ResolvedConfig } from './config.ts';
import { RaftLog } from './raft-log.ts';
import { ReadRounds } from './read-rounds.ts';
import { Tracker } from './tracker.ts';
import {
  type ConfState,
  type Entry,
  EntryType,
  type HardState,
  type Message,
  MessageType,
  NONE,
  newEntry,
  newMessage,
  type ReadState,
  type Role,
} from './types.ts';

/** Caps the exponential backoff after failed elections at eight times the usual range of the random timeout. */
const DOUBLINGS_MAX = 3;

/** The part of `Amnesia` that the roles consult. */
interface AmnesiaState {
  readonly isPolling: boolean;
  readonly committed: number;
  readonly claimedEnd: { readonly term: number; readonly index: number };
  readonly awaited: readonly number[];
  isCoveredBy(index: number, term: number): boolean;
  continuationOf(index: number, term: number): readonly Entry[];
  recordContact(from: number): void;
  onResponse(response: Message): void;
  tick(): void;
}

export class RaftCore {
  readonly config: ResolvedConfig;
  readonly id: number;
  term = 0;
  vote = NONE;
  leader = NONE;
  role: Role = 'follower';
  readonly log: RaftLog;
  readonly tracker: Tracker;
  /** Messages to other nodes that can be sent immediately. */
  messages: Message[] = noItems();
  /** Messages to any node, including this one, that are sent once all earlier writes are durable. */
  afterAppend: Message[] = noItems();
  readStates: ReadState[] = noItems();
  reads = new ReadRounds();
  /** Reads that arrived before this leader committed an entry of its term. */
  earlyReads: { readonly from: number; readonly context: Uint8Array }[] = [];
  /** The peer that leadership is being transferred to. */
  transferee = NONE;
  /** The state machine cannot continue. The node still votes and keeps its log, but never becomes leader. */
  retired = false;
  /** The node accepts no more entries and requests a snapshot from the leader instead (`follower.ts`). */
  wantsSnapshot = false;
  /** Set while the node may lack entries or votes that it has acknowledged (`amnesia.ts`). */
  amnesia: AmnesiaState | undefined;
  /** MsgTimeoutNow was sent in this term. It may arrive at any time, so the lease is no longer valid. */
  leaseBroken = false;
  /** The term whose leader this follower has fortified (`Raft.fortify`), or 0. */
  fortifiedTerm = 0;
  /** An index at or after the last configuration change in the log. No new change is accepted until it is applied. */
  pendingConfIndex = 0;
  /** Payload size of the entries that this leader has accepted but not applied yet. */
  uncommittedBytes = 0;
  /** The next `ready` call must send appends to all peers (`batchAppend`). */
  broadcastDue = false;
  /** Ticks since this node was started. */
  ticks = 0;
  /** Ticks since the last message from the leader or, on a leader, since the last quorum check. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  randomizedElectionTicks = 0;
  /** The configured value, until the owner learns that other members need a larger one (`Raft.setElectionTicks`). */
  electionTicks: number;
  minElectionTicks: number;
  maxElectionTicks: number;
  /** Extra ticks for which an unresponsive leader or quorum is tolerated (`Raft.setGraceTicks`). */
  graceTicks = 0;
  /**
   * Elections started since a leader was last known. Candidates back off in case votes take longer than the timeout.
   */
  #candidacies = 0;

  constructor(config: ResolvedConfig, configuration: Configuration, hardState: HardState | undefined) {
    this.config = config;
    this.id = config.id;
    this.electionTicks = config.electionTicks;
    this.minElectionTicks = config.minElectionTicks;
    this.maxElectionTicks = config.maxElectionTicks;
    this.log = new RaftLog(config.storage, config.id, config.maxApplyingBytes);
    this.tracker = new Tracker(config.maxInflightMsgs, config.maxInflightBytes);
    this.tracker.switchTo(configuration, this.log.lastIndex);
    if (hardState !== undefined) {
      this.term = hardState.term;
      this.vote = hardState.vote;
      assert(hardState.commit <= this.log.lastIndex, 'the hard state commits entries that the log lacks');
      this.log.commitTo(hardState.commit);
    }
    // Applied entries are committed, even if the commit index was not synced before the restart.
    this.log.commitTo(config.applied);
    if (config.applied > this.log.applied) this.log.appliedTo(config.applied, 0);
    this.becomeFollower(this.term, NONE);
  }

  // ---- messages

  message(msgType: number, to: number): Message {
    return newMessage(msgType, this.id, to, this.term);
  }

  send(message: Message): void {
    assert(message.to !== this.id, 'a node cannot send a message to itself');
    this.messages = withItem(this.messages, message);
  }

  /** Queues a message that must not be sent before the preceding writes are durable. */
  sendAfterAppend(message: Message): void {
    this.afterAppend = withItem(this.afterAppend, message);
  }

  /** Acknowledges to `to` (the leader, which may be this node) that our log matches its log up to `index`. */
  acknowledge(to: number, index: number): void {
    if (this.amnesia?.isPolling === true) return;
    const last = this.afterAppend.at(-1);
    if (
      this.config.batchAppend &&
      last !== undefined &&
      last.msgType === MessageType.MsgAppendResponse &&
      last.to === to &&
      last.term === this.term &&
      !last.reject &&
      last.index <= index
    ) {
      // The new acknowledgement subsumes the previous one, which is still queued and can be updated in place.
      last.index = index;
      return;
    }
    const response = this.message(MessageType.MsgAppendResponse, to);
    response.index = index;
    this.sendAfterAppend(response);
  }

  // ---- role and term

  /** `leader` is the known leader of `term`, or NONE. */
  becomeFollower(term: number, leader: number): void {
    if (leader !== NONE) this.#candidacies = 0;
    this.#reset(term);
    this.role = 'follower';
    this.leader = leader;
    this.config.logger.debug?.('raft: became follower', { id: this.id, term, leader });
  }

  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'a leader cannot become a candidate');
    // A pre-vote changes neither the term nor the vote. It only checks whether the other voters would elect this node.
    this.tracker.votes.clear();
    this.leader = NONE;
    this.role = 'pre-candidate';
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'a leader cannot become a candidate');
    this.#candidacies++;
    this.#reset(this.term + 1);
    this.vote = this.id;
    this.role = 'candidate';
  }

  /** Resets the election backoff once a leader is known. */
  endCandidacies(): void {
    if (this.#candidacies === 0) return;
    this.#candidacies = 0;
    this.drawElectionTimeout();
  }

  becomeLeader(): void {
    assert(this.role === 'candidate', 'only a candidate becomes leader');
    this.#candidacies = 0;
    this.#reset(this.term);
    this.leader = this.id;
    this.role = 'leader';
    const self = must(this.tracker.find(this.id), 'a leader is a member');
    self.becomeReplicate();
    self.recentActive = true;
    // Any entry in the log may be an unapplied configuration change, so block new changes until all are applied.
    this.pendingConfIndex = this.log.lastIndex;
    const accepted = this.appendEntries([newEntry(EntryType.EntryNormal, EMPTY_BYTES, EMPTY_BYTES)]);
    assert(accepted, 'an empty entry is never rejected');
    this.config.logger.info?.('raft: became leader', { id: this.id, term: this.term, index: this.log.lastIndex });
  }

  #reset(term: number): void {
    assert(term >= this.term, 'the term never decreases');
    if (this.term !== term) {
      this.term = term;
      this.vote = NONE;
    }
    this.leader = NONE;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.drawElectionTimeout();
    this.transferee = NONE;
    this.leaseBroken = false;
    this.tracker.votes.clear();
    const last = this.log.lastIndex;
    for (const progress of this.tracker.peers) {
      progress.reset(last + 1);
      // The end of the log may not be durable yet. Counting it is harmless: these entries are from older terms, so they
      // commit only through a later entry of this term, which we acknowledge after everything before it.
      if (progress.id === this.id) progress.match = last;
    }
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.broadcastDue = false;
    this.reads = new ReadRounds();
    this.earlyReads = [];
  }

  drawElectionTimeout(): void {
    const { minElectionTicks, maxElectionTicks, config } = this;
    const spread =
      (maxElectionTicks - minElectionTicks) * 2 ** Math.min(DOUBLINGS_MAX, Math.max(0, this.#candidacies - 1));
    this.randomizedElectionTicks = minElectionTicks + config.random(spread);
  }

  /** Whether this node can be elected: it is a voter, is not retired and has no pending snapshot. */
  get promotable(): boolean {
    // After the voters are lost, a learner may be the only remaining member.
    const mayLead = isVoter(this.tracker.configuration, this.id) || this.tracker.lost.length > 0;
    return !this.retired && mayLead && this.log.unstable.snapshot === undefined;
  }

  /** While true, this node has promised the leader not to vote for another candidate. */
  get promisedLeader(): boolean {
    if (!this.config.checkQuorum) return false;
    if (this.promisedBeforeRestart) return true;
    return this.leader !== NONE && this.electionElapsed < this.electionTicks + this.graceTicks;
  }

  /** Whether a promise that this node made before its restart may still be in force. */
  get promisedBeforeRestart(): boolean {
    return this.config.checkQuorum && this.config.restarted && this.ticks < this.electionTicks;
  }

  get fortified(): boolean {
    return this.fortifiedTerm === this.term && this.term > 0;
  }

  // ---- log

  /**
   * Appends entries to a leader's log with the current term and takes ownership of them. Returns false if that would
   * exceed `maxUncommittedBytes`. An empty payload always fits, because a new leader's first entry and the entry that
   * leaves a joint configuration must not be rejected.
   */
  appendEntries(entries: readonly Entry[]): boolean {
    assert(this.role === 'leader', 'only a leader creates entries');
    let payload = 0;
    for (const entry of entries) payload += entry.data.length;
    const { maxUncommittedBytes } = this.config;
    if (payload > 0 && this.uncommittedBytes > 0 && this.uncommittedBytes + payload > maxUncommittedBytes) return false;
    this.uncommittedBytes += payload;
    let index = this.log.lastIndex;
    for (const entry of entries) {
      entry.term = this.term;
      entry.index = ++index;
    }
    this.log.append(entries);
    this.acknowledge(this.id, index);
    return true;
  }

  /** Advances a leader's commit index to the quorum's match index. Only entries of its own term count (Raft 5.4.2). */
  maybeCommit(): boolean {
    const ownIndex = this.config.commitAfterOwnSync ? this.tracker.ackedIndex(this.id) : undefined;
    return this.log.tryCommit(Math.min(this.tracker.committedIndex(), ownIndex ?? this.log.lastIndex), this.term);
  }

  get committedInTerm(): boolean {
    return this.log.matches(this.log.committed, this.term);
  }

  /** Whether the leader's log may contain an unapplied configuration change. */
  get confChangePending(): boolean {
    return this.pendingConfIndex > this.log.applied;
  }

  // ---- configuration

  /** Activates a configuration. The caller sends any messages that the change requires. */
  switchTo(configuration: Configuration): ConfState {
    this.tracker.switchTo(configuration, this.log.lastIndex);
    this.config.logger.info?.('raft: configuration changed', { id: this.id, ...configuration });
    if (this.role === 'leader') {
      const leads = isMember(configuration, this.id) && !configuration.learners.includes(this.id);
      if (!leads && this.config.stepDownOnRemoval) this.becomeFollower(this.term, NONE);
      if (!isVoter(configuration, this.transferee)) this.transferee = NONE;
    }
    return toConfState(configuration);
  }
}

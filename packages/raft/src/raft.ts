/**
 * The public interface of one node in a Raft group. The owner feeds it input, and `ready()` returns the work to do.
 *
 *   step / tick / propose / ...            any number of calls
 *   ready()                                all pending work, once per event-loop iteration
 *     -> send messages                     immediately
 *     -> write append; then send its       in order; further appends may be issued before it completes
 *        responses and call onAppended
 *     -> apply entries; then onApplied     in order; call applyConfChange for configuration changes before onApplied
 *
 * The node has no clock and does no I/O. It is not reentrant, so its storage must not call back into it.
 */
import { assert, EMPTY_BYTES, must, TesseraError } from '@tessera/base';
import { isReport } from './amnesia.ts';
import { type AnyConfChange, asConfChangeV2, encodeConfChange } from './conf-change-codec.ts';
import { applyChange, checkConfiguration, fromConfState } from './confchange.ts';
import { resolveConfig } from './config.ts';
import { RaftCore } from './core.ts';
import { campaign, campaignForNextTerm } from './election.ts';
import { forgetLeader, takeCommitted } from './follower.ts';
import {
  answerRead,
  checkQuorum,
  leaseValid,
  onConfigurationChanged,
  propose,
  proposeConfChange,
  transferTo,
} from './leader.ts';
import { Outbox } from './outbox.ts';
import { announceCommitTo, broadcastHeartbeat, sendAppends } from './replication.ts';
import { type PeerStatus, peerStatus, type RaftStatus, raftStatus } from './status.ts';
import { beginAmnesia, step } from './step.ts';
import type { Unavailable } from './storage.ts';
import {
  type ConfState,
  type Entry,
  EntryType,
  isLocalMessage,
  isResponse,
  type LogLoss,
  type Message,
  MessageType,
  NONE,
  newEntry,
  newMessage,
  type ProposeResult,
  type RaftConfig,
  type Ready,
  type StepResult,
  type StorageAppend,
  type StorageApply,
} from './types.ts';

export class Raft {
  readonly #core: RaftCore;
  readonly #outbox: Outbox;

  /** Resumes from the state in the storage. Throws `KV:Raft:ConfigInvalid`. */
  constructor(config: RaftConfig) {
    const resolved = resolveConfig(config);
    const { hardState, confState } = resolved.storage.initialState();
    const configuration = fromConfState(confState);
    const flaw = checkConfiguration(configuration);
    if (flaw !== undefined) {
      throw new TesseraError('KV:Raft:ConfigInvalid', `raft: the stored configuration is invalid: ${flaw}`);
    }
    this.#core = new RaftCore(resolved, configuration, hardState);
    this.#outbox = new Outbox(this.#core);
  }

  // ---- input

  /** Advances the logical clock by one tick. */
  tick(): void {
    const core = this.#core;
    core.ticks++;
    core.electionElapsed++;
    core.amnesia?.tick();
    if (core.role === 'leader') {
      this.#tickLeader();
    } else if (core.promotable && core.electionElapsed >= core.randomizedElectionTicks + this.#graceTicks) {
      core.electionElapsed = 0;
      this.campaign();
    }
  }

  /** The extra timeout applies only while a leader is known. */
  get #graceTicks(): number {
    return this.#core.leader === NONE ? 0 : this.#core.graceTicks;
  }

  #tickLeader(): void {
    const core = this.#core;
    core.heartbeatElapsed++;
    if (core.electionElapsed >= core.electionTicks + this.#graceTicks) {
      core.electionElapsed = 0;
      if (core.config.checkQuorum) checkQuorum(core);
      core.transferee = NONE;
    }
    if (core.role === 'leader' && core.heartbeatElapsed >= core.config.heartbeatTicks) this.ping();
  }

  /** Processes a message from another node. The node takes ownership of its bytes, which must not be modified. */
  step(message: Message): StepResult {
    if (isLocalMessage(message.msgType)) return 'local-message';
    const isStranger = isResponse(message.msgType) && this.#core.tracker.find(message.from) === undefined;
    if (isStranger && !isReport(message)) return 'peer-not-found';
    return step(this.#core, message);
  }

  /** Starts an election now, with a pre-vote if that is configured. */
  campaign(): void {
    campaign(this.#core, this.#core.config.preVote ? 'pre-vote' : 'vote');
  }

  /**
   * Makes a leader campaign for a new term. This invalidates any MsgTimeoutNow of the current term that had no effect
   * yet but may still arrive. The other voters grant their votes without waiting for the lease to expire.
   */
  campaignForNextTerm(): void {
    campaignForNextTerm(this.#core);
  }

  /**
   * Proposes an entry and takes ownership of `data` and `context`. After `ok`, the entry has index `lastIndex` and term
   * `term`. It is committed if `Ready.apply` returns that index with the same term, and lost if the term differs.
   */
  propose(data: Uint8Array, context: Uint8Array = EMPTY_BYTES): ProposeResult {
    const core = this.#core;
    const entry = newEntry(EntryType.EntryNormal, data, context);
    if (core.role === 'leader') return propose(core, [entry]) ?? 'ok';
    return this.#forward(entry);
  }

  /** Proposes a configuration change. See `propose`. */
  proposeConfChange(change: AnyConfChange): ProposeResult {
    const core = this.#core;
    const entry = encodeConfChange(change);
    if (core.role === 'leader') return proposeConfChange(core, entry, asConfChangeV2(change)) ?? 'ok';
    return this.#forward(entry);
  }

  #forward(entry: Message['entries'][number]): ProposeResult {
    const message = newMessage(MessageType.MsgPropose, this.#core.id, NONE, 0);
    message.entries = [entry];
    // Not a leader, so the only results are those of forwarding.
    return step(this.#core, message) as ProposeResult;
  }

  /**
   * Activates a committed configuration change. Call it while applying the entry, before `onApplied`. Do not pass a
   * change that the application has rejected. Changes in the log are valid, so an invalid one fails an assertion.
   */
  applyConfChange(change: AnyConfChange): ConfState {
    const core = this.#core;
    const result = applyChange(core.tracker.configuration, asConfChangeV2(change));
    const configuration = must(
      result.kind === 'changed' ? result.configuration : undefined,
      'a committed configuration change does not fit the configuration',
    );
    const confState = core.switchTo(configuration);
    onConfigurationChanged(core, configuration);
    return confState;
  }

  /**
   * Requests the index that a linearizable read must wait for. The result appears in `Ready.readStates` with `context`.
   * The request can be lost in a leader change or, on a follower, in the network, so retry after a timeout.
   */
  readIndex(context: Uint8Array): ProposeResult {
    const message = newMessage(MessageType.MsgReadIndex, this.#core.id, NONE, 0);
    message.entries = [newEntry(EntryType.EntryNormal, context, EMPTY_BYTES)];
    return step(this.#core, message) as ProposeResult;
  }

  /**
   * Responds to the ReadIndex request of node `from` with the commit index, without a round of heartbeats. The caller
   * must hold a lease, which guarantees that no other leader has been elected.
   */
  confirmReadUnderLease(from: number, context: Uint8Array): void {
    const core = this.#core;
    assert(core.role === 'leader' && core.committedInTerm, 'a lease needs a leader that has committed in its term');
    answerRead(core, from, context, core.log.committed);
  }

  /** Transfers leadership to `to`. A follower forwards the request to the leader. */
  transferLeader(to: number): void {
    const core = this.#core;
    if (core.role === 'leader') transferTo(core, to);
    else step(core, newMessage(MessageType.MsgTransferLeader, to, NONE, core.term));
  }

  /** Sends heartbeats immediately. Does nothing on a follower. */
  ping(): void {
    const core = this.#core;
    if (core.role !== 'leader') return;
    core.heartbeatElapsed = 0;
    broadcastHeartbeat(core);
  }

  /** Sends the commit index to the followers immediately, even with `skipBroadcastCommit`. */
  announceCommit(): void {
    const core = this.#core;
    if (core.role !== 'leader') return;
    for (const progress of core.tracker.peers) if (progress.id !== core.id) announceCommitTo(core, progress);
  }

  /**
   * Call when the state machine cannot continue. The node steps down and does not become leader again until `resume`.
   * It still votes and keeps its log.
   */
  retire(): void {
    const core = this.#core;
    core.retired = true;
    if (core.role !== 'follower') core.becomeFollower(core.term, NONE);
  }

  /**
   * After `retire`, starts or stops requesting a snapshot from the leader. The node acknowledges no entries in the
   * meantime. The leader must run this version or raft-rs 0.6 or later (TiKV).
   */
  requestSnapshot(wanted: boolean): void {
    this.#core.wantsSnapshot = this.#core.retired && wanted;
  }

  /** Reverts `retire` once the state machine has been restored from a snapshot. */
  resume(): void {
    this.#core.retired = false;
    this.#core.wantsSnapshot = false;
  }

  /**
   * Declares that this node may have lost entries or a vote. It neither votes nor counts towards a quorum until the
   * other voters have reported their logs (`amnesia.ts`). The owner must repeat the call after every restart until
   * {@link hasAmnesia} is false and the node's hard state is durable.
   */
  beginAmnesia(loss: LogLoss): void {
    if (this.#core.amnesia === undefined) beginAmnesia(this.#core, loss);
  }

  get hasAmnesia(): boolean {
    return this.#core.amnesia !== undefined;
  }

  /** The voters whose reports a node with amnesia is waiting for. */
  get awaitedVoters(): readonly number[] {
    return this.#core.amnesia?.awaited ?? [];
  }

  /**
   * Recovers from quorum loss. The members in `lost` will never return, so this node campaigns, and commits as leader,
   * with a majority of the remaining members. Entries that only the lost members had are lost.
   *
   * An empty list restores the normal rules, and the node remains leader only if a quorum of all members elects it. The
   * owner must call this on one node only, and must change the membership in the meantime.
   */
  surviveWithout(lost: readonly number[]): void {
    const core = this.#core;
    if (lost.length === 0 && core.tracker.lost.length === 0) return;
    core.tracker.lost = lost;
    // The operator has accepted the loss of entries, and the lost members will never report.
    if (lost.length > 0) core.amnesia = undefined;
    if (lost.length === 0) core.becomeFollower(core.term, NONE);
    else onConfigurationChanged(core, core.tracker.configuration);
    this.campaign();
  }

  /**
   * Assigns members to commit groups, such as data centers, like group commit in raft-rs. `of` maps each member to its
   * group, numbered from 1. With `enforced`, a leader commits an entry only when it is on a majority and on members of
   * two groups. All members of a Raft group must get the same settings.
   */
  setCommitGroups(of: ReadonlyMap<number, number>, enforced: boolean): void {
    const core = this.#core;
    const wasEnforced = core.tracker.groups.enforced;
    core.tracker.groups = { of, enforced };
    if (wasEnforced) onConfigurationChanged(core, core.tracker.configuration);
  }

  /**
   * The number of committed entries that only one commit group has. Undefined if there is no second group or this node
   * is not the leader.
   */
  get groupLag(): number | undefined {
    const { role, tracker, log } = this.#core;
    const index = role === 'leader' ? tracker.spannedIndex() : Number.POSITIVE_INFINITY;
    return index === Number.POSITIVE_INFINITY ? undefined : Math.max(0, log.committed - index);
  }

  /**
   * Binds a follower to the leader of its term until `defortify`, however much time passes. It neither campaigns nor
   * votes, and keeps its term, unless the leader transfers its leadership or a later leader contacts it. Returns false
   * if the node knows no leader. The promise is not durable: a restarted node only waits for one election timeout.
   */
  fortify(): boolean {
    const core = this.#core;
    if (core.role !== 'follower' || core.leader === NONE) return false;
    core.fortifiedTerm = core.term;
    return true;
  }

  defortify(): void {
    this.#core.fortifiedTerm = 0;
  }

  get fortified(): boolean {
    return this.#core.fortified;
  }

  /**
   * Tells a follower that the leader of `term` has committed its own entry at `index`. Returns true if the commit index
   * has advanced, which requires that the log has this entry.
   */
  learnCommit(index: number, term: number): boolean {
    return this.#core.role === 'follower' && this.#core.log.tryCommit(index, term);
  }

  /** Whether this node leads, and sends new entries to member `id` without waiting for a response or a snapshot. */
  replicatesTo(id: number): boolean {
    return this.#followed(id)?.state === 'replicate';
  }

  /** Whether a leader can commit a new entry if only the followers that `acknowledges` accepts respond. */
  canCommitWith(acknowledges: (id: number) => boolean): boolean {
    const ackedIndex = (id: number): number =>
      id === this.#core.id || (this.replicatesTo(id) && acknowledges(id)) ? 1 : 0;
    return this.#core.tracker.committedIndex({ ackedIndex }) > 0;
  }

  /** Makes a leader step down now, because the owner knows that it cannot reach a quorum. */
  stepDown(): void {
    if (this.#core.role === 'leader') this.#core.becomeFollower(this.#core.term, NONE);
  }

  /** Makes a follower forget its leader without starting an election. Ignored with lease-based reads. */
  forgetLeader(): void {
    forgetLeader(this.#core);
  }

  /**
   * Accepts entries that the caller knows to be committed and that continue the committed log, and takes ownership of
   * their bytes. Returns false if a snapshot is pending; retry later.
   */
  takeCommitted(entries: readonly Entry[]): boolean {
    return takeCommitted(this.#core, entries);
  }

  /** Reports that the last messages to `id` were probably not delivered. */
  reportUnreachable(id: number): void {
    this.#followed(id)?.unreachable();
  }

  /**
   * Suspends or resumes replication to `id`, for example while its disk is full. The peer still receives heartbeats, so
   * it neither campaigns nor counts as down. It catches up when replication resumes. The next leader does not inherit
   * this state.
   */
  hold(id: number, held: boolean): void {
    const progress = this.#followed(id);
    if (progress === undefined || progress.held === held) return;
    progress.held = held;
    if (!held) sendAppends(this.#core, progress);
  }

  /**
   * Reports whether the snapshot for `id` was delivered. Replication to the peer is paused until this call or the
   * peer's acknowledgement.
   */
  reportSnapshot(id: number, delivered: boolean): void {
    this.#followed(id)?.snapshotDone(delivered);
  }

  /**
   * Reports that entries for which the storage returned `fetching` are now available. `reader` is the value that was
   * passed to the storage.
   */
  onEntriesFetched(reader: number): void {
    if (reader === this.#core.id) {
      this.#core.log.onFetched();
      return;
    }
    const progress = this.#followed(reader);
    if (progress !== undefined) sendAppends(this.#core, progress);
  }

  #followed(id: number) {
    return this.#core.role === 'leader' && id !== this.#core.id ? this.#core.tracker.find(id) : undefined;
  }

  // ---- output

  hasReady(): boolean {
    return this.#outbox.hasReady();
  }

  /** Returns all pending work. The same work is never returned twice. */
  ready(): Ready {
    return this.#outbox.ready();
  }

  /** Call when `append` and all earlier appends are stable. */
  onAppended(append: StorageAppend): void {
    this.#outbox.onAppended(append);
  }

  /** Call when the state machine has applied the entries of `apply`. */
  onApplied(apply: StorageApply): void {
    this.#outbox.onApplied(apply);
  }

  /** Acknowledges a whole `ready`, for owners that process it synchronously (`asyncStorageWrites: false`). */
  advance(ready: Ready): void {
    if (ready.append !== undefined) this.onAppended(ready.append);
    if (ready.apply !== undefined) this.onApplied(ready.apply);
  }

  // ---- queries, without allocation

  get id(): number {
    return this.#core.id;
  }

  get isLeader(): boolean {
    return this.#core.role === 'leader';
  }

  get isFollower(): boolean {
    return this.#core.role === 'follower';
  }

  get term(): number {
    return this.#core.term;
  }

  /** The node that has this node's vote in the current term, or 0. */
  get vote(): number {
    return this.#core.vote;
  }

  /** Known leader of this term, or 0. */
  get leader(): number {
    return this.#core.leader;
  }

  get lastIndex(): number {
    return this.#core.log.lastIndex;
  }

  get committed(): number {
    return this.#core.log.committed;
  }

  /**
   * Returns all entries of [low, high), including unstable ones. `fetching` means that the storage is loading them for
   * reader 0. Retry when it reports them, because it need not keep them.
   */
  entries(low: number, high: number): readonly Entry[] | Unavailable {
    const found = this.#core.log.slice(low, high, Number.POSITIVE_INFINITY, 0);
    // The storage may return the result of an earlier fetch for a shorter range.
    return typeof found === 'string' || found.length === high - low || low >= high ? found : 'fetching';
  }

  /** Returns the term of the entry at `index`, even if unstable. Undefined if it is compacted or does not exist yet. */
  termAt(index: number): number | undefined {
    return this.#core.log.term(index);
  }

  get applied(): number {
    return this.#core.log.applied;
  }

  /** Whether an entry of this leader's term is committed, which makes its commit index safe for reads. */
  get committedInTerm(): boolean {
    return this.#core.committedInTerm;
  }

  /** Whether, measured in ticks, no other leader can have been elected. Maintained only with `readOnly: 'lease'`. */
  get leaseValid(): boolean {
    return leaseValid(this.#core);
  }

  /** Whether MsgTimeoutNow was sent in this term. If so, the owner must stop using any clock-based lease. */
  get leaseBroken(): boolean {
    return this.#core.leaseBroken;
  }

  /** The target of the leader transfer in progress, or 0. */
  get transferee(): number {
    return this.#core.transferee;
  }

  get confChangePending(): boolean {
    return this.#core.confChangePending;
  }

  /** At a leader, an index at or after the last configuration change in its log. */
  get lastConfChangeIndex(): number {
    return this.#core.pendingConfIndex;
  }

  status(): RaftStatus {
    return raftStatus(this.#core);
  }

  /** Whether the node is idle: its whole log is stable, committed and applied, and no read or transfer is pending. */
  get settled(): boolean {
    const { log, reads, earlyReads, transferee, leader, broadcastDue } = this.#core;
    const { lastIndex } = log;
    return (
      leader !== NONE &&
      this.#core.amnesia === undefined &&
      log.applied === lastIndex &&
      log.stableIndex === lastIndex &&
      log.unstable.snapshot === undefined &&
      reads.pendingCount + earlyReads.length === 0 &&
      transferee === NONE &&
      !broadcastDue
    );
  }

  /** Whether this node is the leader and knows that the log of member `id` matches its own. */
  caughtUp(id: number): boolean {
    const progress = this.#followed(id);
    return progress?.state === 'replicate' && progress.match === this.#core.log.lastIndex;
  }

  /**
   * Restarts the election timer after the owner has not ticked the node for a while. Pass `overdue` if the leader has
   * certainly sent nothing for an election timeout, so that this node's promise to it has expired.
   */
  rouse(overdue: boolean): void {
    const core = this.#core;
    core.heartbeatElapsed = 0;
    // The owner may report the same loss on every tick, which must not postpone the campaign.
    const expired = Math.max(core.electionElapsed, core.electionTicks + this.#graceTicks);
    core.electionElapsed = overdue && core.role !== 'leader' ? expired : 0;
  }

  /** Returns the index up to which a member's log matches this leader's, or 0 if that is unknown. */
  matchOf(id: number): number {
    return this.#core.role === 'leader' ? (this.#core.tracker.find(id)?.match ?? 0) : 0;
  }

  /** Returns the progress of a member. Undefined for non-members and on followers. */
  peer(id: number): PeerStatus | undefined {
    const progress = this.#core.role === 'leader' ? this.#core.tracker.find(id) : undefined;
    return progress === undefined ? undefined : peerStatus(progress);
  }

  /**
   * Changes the election timeout, for when other members tick at a different rate or base a longer lease on this node's
   * promise. `ticks`, `min` and `max` are as in {@link RaftConfig}. An existing promise is kept for at least the
   * shorter of the old and new timeouts.
   */
  setElectionTicks(ticks: number, min: number, max: number): void {
    const core = this.#core;
    if (core.electionTicks === ticks && core.minElectionTicks === min && core.maxElectionTicks === max) return;
    core.electionTicks = ticks;
    core.minElectionTicks = min;
    core.maxElectionTicks = max;
    core.drawElectionTimeout();
  }

  /**
   * Extends the election timeout by `ticks` while members are starved of CPU time. Followers wait that much longer for
   * their leader, and a leader for its quorum. This only lengthens promises, and no lease may depend on the extension.
   */
  setGraceTicks(ticks: number): void {
    this.#core.graceTicks = ticks;
  }

  get electionTicks(): number {
    return this.#core.electionTicks;
  }

  /**
   * Overrides the randomized election timeout until the role or term changes, to control which node campaigns first.
   */
  setElectionTimeout(ticks: number): void {
    this.#core.randomizedElectionTicks = ticks;
  }
}

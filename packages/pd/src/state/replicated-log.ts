/**
 * The replicated log between proposers and the state machine. This class drives the Raft core: it persists entries
 * (LogWriter), sends messages (Transport) and applies committed entries. A single-member PD uses the same code with a
 * quorum of one.
 *
 * The proposals of one event-loop iteration, and all that arrive while a sync is in flight, become one frame (group
 * commit). A command is applied and acknowledged only when a majority, including this member, has it on disk, so all
 * visible state is durable. If leadership is lost, proposers get UNAVAILABLE and the outcome of their commands is
 * unknown.
 */
import { assert, EMPTY_BYTES, must, TesseraError } from '@tessera/base';
import {
  type ConfChangeV2,
  type ConfState,
  decodeConfChange,
  type Entry,
  EntryType,
  isPrivateState,
  type Message,
  MessageType,
  type Raft,
  type Role,
  type Snapshot,
  type StorageAppend,
  type StorageApply,
} from '@tessera/raft';
import { type Command, encodeCommand } from './commands.ts';
import { HeldProposals } from './held-proposals.ts';
import { Journal } from './journal.ts';
import { LeaderLease } from './leader-lease.ts';
import { FIRST_INDEX, type LogStart, startLog } from './log-start.ts';
import { headOf, type LogStorage, type SnapshotWithTail } from './log-storage.ts';
import { LogWriter, type LogWriterOwner } from './log-writer.ts';
import { MemberDisks } from './member-disks.ts';
import { raftIdOf } from './members.ts';
import type { ApplyResult, PdState } from './pd-state.ts';
import { PendingProposals } from './pending-proposals.ts';
import { createRaft, HEARTBEAT_TICKS, type LogOptions } from './raft-settings.ts';
import { REFUSALS, type Refusal } from './refusal.ts';
import { staggerElection, successorOf } from './succession.ts';
import { Ticker } from './ticker.ts';

/** The delay before a member of a larger cluster retries a write on a full disk. */
const DISK_FULL_RETRY_MS = 1000;
/** Only these postpone an election. A leader that has restarted sends others, such as polls and vote requests. */
const LEADER_MESSAGES: ReadonlySet<number> = new Set([
  MessageType.MsgAppend,
  MessageType.MsgHeartbeat,
  MessageType.MsgSnapshot,
]);

export class ReplicatedLog implements LogWriterOwner {
  readonly memberId: bigint;
  readonly state: PdState;
  readonly lease: LeaderLease;
  readonly disks: MemberDisks;
  /** The Raft node, for code that changes or inspects the group. Call {@link wake} after changing it. */
  readonly raft: Raft;
  readonly #options: LogOptions;
  readonly #storage: LogStorage;
  readonly #writer: LogWriter;
  readonly #ticker: Ticker;
  readonly #pending = new PendingProposals();
  readonly #listeners = new Set<() => void>();
  readonly #leadershipListeners = new Set<() => void>();
  readonly #held: HeldProposals;
  #confState: ConfState;
  #appliedIndex: number;
  /** The term of the last applied entry. */
  #appliedTerm = 0;
  #role: Role = 'follower';
  #leadingTerm: number | undefined;
  /** The leader that was last reported to the listeners. */
  #reportedLeader = 0;
  #isProcessScheduled = false;
  #stopped = false;
  /** The index of the previous snapshot. Compaction lags by one snapshot, because followers may need later entries. */
  #compactTo = 0;

  private constructor(options: LogOptions, journal: Journal, start: LogStart) {
    this.#options = options;
    this.memberId = start.memberId;
    this.state = start.state;
    this.#storage = start.storage;
    this.#storage.current = () => this.#storage.snapshotAt(this.#appliedIndex, this.#confState, this.state.encode());
    this.#confState = start.confState;
    this.#appliedIndex = start.applied;
    const { raft, tickMs, promiseMs } = createRaft(options, start);
    this.#ticker = new Ticker(options.clock, tickMs, promiseMs / tickMs, (ticks) => this.#tick(ticks));
    this.lease = new LeaderLease(options.clock, promiseMs);
    this.#writer = new LogWriter(options, journal, start.hardState, this);
    this.raft = raft;
    this.disks = new MemberDisks(raft.id, this.#writer.health);
    this.#held = new HeldProposals(
      options.tasks,
      () => this.#writer.retry(),
      ({ bytes, term, done }) => {
        const refused = this.#writer.full ? REFUSALS.diskFull : this.#refusal(term);
        if (refused === undefined) this.#take(bytes, done);
        else done(refused);
      },
    );
  }

  /**
   * Opens the journal and recovers the state. A sole voter is the leader when this resolves; larger clusters elect one
   * later. Rejects if a file is corrupt.
   */
  static async open(options: LogOptions): Promise<ReplicatedLog> {
    const { disk, directory, log, founding } = options;
    const { journal, recovered } = await Journal.open(disk, directory, log, options.isEmbedded);
    let start: LogStart;
    try {
      start = await startLog(journal, recovered, founding);
      await options.verify?.(start);
    } catch (error) {
      await journal.close();
      throw error;
    }
    const replicated = new ReplicatedLog(options, journal, start);
    replicated.#observe();
    replicated.#processReady();
    while (replicated.isOnlyVoter && replicated.leadingTerm === undefined) {
      if (replicated.#stopped || replicated.#writer.full) {
        await journal.close();
        throw new TesseraError('PD:storage:ErrJournalWrite', 'the journal could not be written');
      }
      await replicated.#writer.idle();
    }
    return replicated;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** Whether the log has nothing but its initial snapshot, as in a new data directory. */
  get isBlank(): boolean {
    return this.raft.lastIndex <= FIRST_INDEX;
  }

  get term(): number {
    return this.raft.term;
  }

  /** The current term if this member is the leader and has applied all earlier entries, otherwise undefined. */
  get leadingTerm(): number | undefined {
    return this.#leadingTerm;
  }

  /** Undefined while there is no known leader. */
  get leaderId(): bigint | undefined {
    return this.state.members.byRaftId(this.raft.leader)?.member?.memberId;
  }

  get confState(): ConfState {
    return this.#confState;
  }

  get isOnlyVoter(): boolean {
    const { voters, votersOutgoing } = this.#confState;
    return votersOutgoing.length === 0 && voters.length === 1 && voters[0] === this.raft.id;
  }

  /** Whether this member has the only copy of the log. */
  get #isAlone(): boolean {
    return this.isOnlyVoter && this.#confState.learners.length === 0;
  }

  /**
   * Calls `listener` after each applied batch, before a later batch is acknowledged. Returns an unsubscribe function.
   */
  onApplied(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Runs `listener` when `leadingTerm` or the known leader has changed. */
  onLeadership(listener: () => void): void {
    this.#leadershipListeners.add(listener);
  }

  /**
   * Proposes a command. `done` is called when the command is applied or rejected, and never synchronously. If `term` is
   * given, the command is proposed only in that term, so that a decision is not applied to the state of a later term.
   */
  propose(command: Command, done: (result: ApplyResult) => void, term = this.raft.term): void {
    const refused = this.#refusal(term);
    if (refused !== undefined) {
      this.#options.tasks.defer(() => done(refused));
      return;
    }
    const bytes = encodeCommand(command);
    if (this.#writer.full) this.#held.add({ bytes, term, done });
    else this.#take(bytes, done);
  }

  /** Like {@link propose}, but returns a promise. Intended for cold paths. */
  submit(command: Command): Promise<ApplyResult> {
    return new Promise((resolve) => this.propose(command, resolve));
  }

  #refusal(term: number): Refusal | undefined {
    if (this.#stopped) return REFUSALS.stopped;
    if (!this.raft.isLeader || this.raft.term !== term) return REFUSALS.notLeader;
    return this.#pending.isFull ? REFUSALS.tooManyRequests : undefined;
  }

  #take(bytes: Uint8Array, done: (result: ApplyResult) => void): void {
    if (this.raft.propose(bytes) === 'ok') this.#await(bytes.length, done);
    else this.#options.tasks.defer(() => done(REFUSALS.notLeader));
  }

  #await(sizeBytes: number, done: (result: ApplyResult) => void): void {
    this.#pending.add({ index: this.raft.lastIndex, term: this.raft.term, sizeBytes, done });
    this.wake();
  }

  /** Proposes a configuration change. See {@link propose} for `done`. Returns false if Raft does not accept it now. */
  changeMembers(change: ConfChangeV2, done: (result: ApplyResult) => void): boolean {
    if (this.#stopped || !this.raft.isLeader || this.raft.proposeConfChange(change) !== 'ok') return false;
    this.#await(0, done);
    return true;
  }

  /**
   * Sends an idempotent command to the leader, without acknowledgement. Nothing is sent before this member has applied
   * an entry: its introduction proves to later starts that its journal was not empty.
   */
  forward(command: Command): void {
    if (this.#appliedIndex <= FIRST_INDEX) return;
    this.raft.propose(encodeCommand(command));
    this.wake();
  }

  /**
   * Transfers leadership to the given member, or to the most up-to-date one. Returns false if there is no such active
   * member.
   */
  handOver(memberId?: bigint): boolean {
    const canLead = (id: number): boolean => this.disks.of(id)?.isStalled !== true;
    const target =
      memberId === undefined ? successorOf(this.raft, this.#confState.voters.filter(canLead)) : raftIdOf(memberId);
    if (this.raft.peer(target)?.isResponsive !== true || target === this.raft.id || !canLead(target)) return false;
    this.raft.transferLeader(target);
    this.wake();
    return true;
  }

  // ---- Disk faults

  /** Updates the condition of the disk, and transfers leadership if a quorum of the voters has much faster disks. */
  checkDisk(): void {
    const { raft, disks } = this;
    disks.health.check();
    if (disks.health.condition === 'healthy' || !raft.isLeader || raft.transferee !== 0) return;
    const { voters } = this.#confState;
    const better = voters.filter((id) => disks.isBetter(id) && raft.peer(id)?.recentActive === true);
    if (2 * better.length <= voters.length) return;
    raft.transferLeader(successorOf(raft, better));
    this.wake();
  }

  /**
   * Handles a full disk. A single member has the only copy of the entries, so it turns them into no-ops and rejects
   * their proposals with a definite error. A member of a larger cluster transfers leadership instead, because the
   * others can continue without it.
   */
  full(entries: readonly Entry[]): void {
    if (!this.#isAlone) {
      this.handOver();
      this.#options.clock.setTimer(DISK_FULL_RETRY_MS, () => void this.#writer.retry());
      return;
    }
    for (const entry of entries) {
      entry.data = EMPTY_BYTES;
      entry.entryType = EntryType.EntryNormal;
    }
    const last = entries.at(-1)?.index ?? 0;
    this.#pending.refuse(REFUSALS.diskFull, ({ index }) => index <= last);
  }

  // ---- Raft processing

  /** Handles a message from another member. Raft takes ownership of its bytes. */
  receive(message: Message): void {
    if (this.#stopped) return;
    // On a stalled disk, the entries and their acknowledgements would accumulate. The leader sends them again.
    const isDropped = this.disks.health.isLogStalled && message.from === this.raft.leader;
    if (!isDropped || message.msgType !== MessageType.MsgAppend) this.raft.step(message);
    this.checkDisk();
    // A member with amnesia needs its ticks to poll the other members.
    if (message.from === this.raft.leader && LEADER_MESSAGES.has(message.msgType) && !this.raft.hasAmnesia)
      this.#ticker.heard();
    this.wake();
  }

  /** Schedules the processing of Raft's pending work for the end of this event-loop iteration. */
  wake(): void {
    if (this.#isProcessScheduled) return;
    this.#isProcessScheduled = true;
    this.#options.tasks.defer(() => {
      this.#isProcessScheduled = false;
      this.#processReady();
    });
  }

  #processReady(): void {
    const { raft } = this;
    while (!this.#stopped && (raft.hasReady() || this.#electsItself())) {
      const ready = raft.ready();
      this.#role = ready.softState?.role ?? this.#role;
      // Re-arm the timer after a role change, because a leader's interval is shorter than a follower's.
      if (ready.softState !== undefined) this.#ticker.disarm();
      // Revoke the lease before sending, because the messages may include a leadership transfer.
      if (raft.leaseBroken) this.lease.revoke();
      if (ready.messages.length > 0) this.#options.transport?.send(ready.messages);
      for (const read of ready.readStates) if (raft.isLeader && !raft.leaseBroken) this.lease.endRound(read.context);
      if (ready.apply !== undefined) this.#apply(ready.apply);
      if (ready.append !== undefined) this.#writer.push(this.#withoutOwnVoteSync(ready.append));
      if (ready.softState !== undefined || ready.apply !== undefined) this.#observe();
    }
  }

  /** The vote of the only member promises nothing to any other, so it is written with the first entry of its term. */
  #withoutOwnVoteSync(append: StorageAppend): StorageAppend {
    return this.#isAlone && isPrivateState(append, this.raft.id) ? { ...append, mustSync: false } : append;
  }

  /** A sole voter campaigns immediately instead of waiting for an election timeout. */
  #electsItself(): boolean {
    if (this.#role !== 'follower' || !this.isOnlyVoter) return false;
    this.raft.campaign();
    return this.raft.hasReady();
  }

  #observe(): void {
    const { isLeader, term, leader } = this.raft;
    this.#pending.refuse(REFUSALS.leaderChanged, (proposal) => !isLeader || proposal.term !== term);
    if (!isLeader) this.lease.end();
    else if (this.isOnlyVoter) this.lease.holdForever();
    else if (this.lease.isHeldForever) this.lease.revoke();
    this.#tickLater();
    staggerElection(this.raft, this.#confState, this.#options.random);
    const leadingTerm = isLeader && this.#appliedTerm === term ? term : undefined;
    if (leadingTerm === this.#leadingTerm && leader === this.#reportedLeader) return;
    if (leadingTerm !== undefined) this.#renewLease();
    [this.#leadingTerm, this.#reportedLeader] = [leadingTerm, leader];
    for (const listener of this.#leadershipListeners) listener();
  }

  #renewLease(): void {
    if (!this.isOnlyVoter) this.raft.readIndex(this.lease.startRound());
  }

  #tickLater(): void {
    if (this.#ticker.isArmed || this.#isAlone || this.#options.transport === undefined) return;
    // While its lease is fresh, a leader needs to wake up only to send heartbeats.
    this.#ticker.arm(this.raft.isLeader && !this.raft.leaseBroken && !this.lease.isAging ? HEARTBEAT_TICKS : 1);
  }

  #tick(ticks: number): void {
    for (let i = 0; i < ticks; i++) this.raft.tick();
    // The leadership transfer failed. Start a new term, because a leader without a lease cannot serve requests.
    if (this.raft.leaseBroken && this.raft.transferee === 0) this.raft.campaignForNextTerm();
    // Renewing the lease is free when heartbeats are being sent anyway.
    if (this.raft.isLeader && (this.raft.hasReady() || this.lease.isAging)) this.#renewLease();
    this.#processReady();
    this.#tickLater();
  }

  #apply(apply: StorageApply): void {
    assert(apply.lastIndex - apply.entries.length === this.#appliedIndex, 'entries are applied once, without a gap');
    const results = apply.entries.map((entry) => this.#applyEntry(entry));
    this.raft.onApplied(apply);
    this.#appliedIndex = apply.lastIndex;
    this.#appliedTerm = apply.entries.at(-1)?.term ?? this.#appliedTerm;
    if (this.#isAlone) this.#storage.compact(apply.lastIndex);
    this.#pending.applied(apply.entries, results);
    for (const listener of this.#listeners) listener();
  }

  #applyEntry(entry: Entry): ApplyResult {
    const change = decodeConfChange(entry);
    if (change === undefined && entry.data.length > 0) return this.state.apply(entry.data);
    if (change !== undefined) {
      assert(change !== 'malformed', 'a committed configuration change can be decoded');
      this.#confState = this.raft.applyConfChange(change);
      this.state.members.changed(change);
      // After a restart, a member would otherwise count votes by the previous configuration.
      this.#writer.saveCommit(entry.index);
    }
    return { kind: 'done', revision: this.state.kv.revision };
  }

  // ---- LogWriterOwner

  written(appends: readonly StorageAppend[]): void {
    for (const append of appends) {
      if (append.snapshot !== undefined) this.#install(append.snapshot);
      this.#storage.append(append.entries);
      this.raft.onAppended(append);
      const others = append.responses.filter(({ to }) => to !== this.raft.id);
      if (others.length > 0) this.#options.transport?.send(others);
    }
    this.#processReady();
  }

  #install(snapshot: Snapshot): void {
    const metadata = must(snapshot.metadata, 'a snapshot has metadata');
    const confState = must(metadata.confState, 'a snapshot has a configuration');
    const { index, term } = metadata;
    assert(index >= this.#appliedIndex, 'a snapshot does not undo applied entries');
    this.#storage.applySnapshot(headOf({ index, term, confState }));
    this.state.restore(snapshot.data);
    this.#confState = confState;
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    this.#observe();
    for (const listener of this.#listeners) listener();
  }

  snapshot(): SnapshotWithTail & { readonly content: Promise<Uint8Array> } {
    const content = this.state.encodeInSteps(this.#options.tasks.background);
    return { ...this.#storage.snapshotAt(this.#appliedIndex, this.#confState, EMPTY_BYTES), content };
  }

  snapshotWritten(index: number): void {
    this.#storage.compact(this.#compactTo);
    this.#compactTo = index;
  }

  failed(error: Error): void {
    this.#stop();
    this.#options.onFailure(error);
  }

  #stop(): void {
    this.#stopped = true;
    this.#ticker.stop();
    this.lease.end();
    this.#pending.refuse(REFUSALS.stopped);
    this.#held.refuse(REFUSALS.stopped);
  }

  /** Resolves when nothing is being written to the journal. */
  idle(): Promise<void> {
    return this.#writer.idle();
  }

  /** Persists the pending proposals, then closes the journal. Later proposals are rejected. */
  async close(): Promise<void> {
    this.#processReady();
    await this.#writer.idle();
    this.#stop();
    await this.#writer.close();
  }
}

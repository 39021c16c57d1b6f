/**
 * The replicated log: what stands between proposers and the state machine. Raft's core decides, this class does what it
 * says: writes entries (LogWriter), sends messages (Transport), applies what is committed. A placement driver of one member is
 * the same with a quorum of one.
 *
 * Proposals of one turn, and all that arrive while a sync is in flight, become one frame (group commit). A command is applied, and
 * its proposer told, only when a majority has it on disk, this member included; so every state that anybody can see is durable.
 * A proposer whose leader is gone hears UNAVAILABLE: the fate of the command is unknown then.
 */
import { assert, EMPTY_BYTES, must, TesseraError } from '@tessera/base';
import {
  type ConfChangeV2,
  type ConfState,
  decodeConfChange,
  type Entry,
  EntryType,
  type Message,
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
import { raftIdOf } from './members.ts';
import type { ApplyResult, PdState } from './pd-state.ts';
import { PendingProposals } from './pending-proposals.ts';
import { createRaft, HEARTBEAT_TICKS, type LogOptions } from './raft-settings.ts';
import { REFUSALS, type Refusal } from './refusal.ts';
import { standInTurn, successorOf } from './succession.ts';
import { Ticker } from './ticker.ts';

/** A full disk is looked at again, when others go on without this member. */
const ROOM_RETRY_MS = 1000;

export class ReplicatedLog implements LogWriterOwner {
  readonly memberId: bigint;
  readonly state: PdState;
  readonly lease: LeaderLease;
  /** Raft itself, for those who change or watch the group. Call {@link wake} after it changed. */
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
  /** Of the last entry that was applied. */
  #appliedTerm = 0;
  #role: Role = 'follower';
  #leadingTerm: number | undefined;
  /** The known leader when listeners were told last. */
  #toldLeader = 0;
  #turnDeferred = false;
  #stopped = false;
  /** Entries up to the last snapshot but one are forgotten: others may need those behind it. */
  #compactTo = 0;

  private constructor(options: LogOptions, journal: Journal, start: LogStart) {
    this.#options = options;
    this.memberId = start.memberId;
    this.state = start.state;
    this.#storage = start.storage;
    this.#storage.current = () => this.snapshot();
    this.#confState = start.confState;
    this.#appliedIndex = start.applied;
    const { raft, tickMs, promiseMs } = createRaft(options, start);
    this.#ticker = new Ticker(options.clock, tickMs, promiseMs / tickMs, (ticks) => this.#tick(ticks));
    this.lease = new LeaderLease(options.clock, promiseMs);
    this.#writer = new LogWriter(options, journal, start.hardState, this);
    this.raft = raft;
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
   * Opens the journal and brings the state back. The only voter leads when this resolves; others need the messages of each other.
   * Rejects when a file is corrupt.
   */
  static async open(options: LogOptions): Promise<ReplicatedLog> {
    const { disk, directory, log, founding } = options;
    const { journal, recovered } = await Journal.open(disk, directory, log);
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
    replicated.#turn();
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

  /** The term in which this member leads and has applied all that came before; undefined while it does not. */
  get leadingTerm(): number | undefined {
    return this.#leadingTerm;
  }

  /** Undefined while nobody is known to lead. */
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

  /** Nobody else has any of it. */
  get #isAlone(): boolean {
    return this.isOnlyVoter && this.#confState.learners.length === 0;
  }

  /** Runs `listener` after each applied batch, before the proposers of a later batch are told. Returns its end. */
  onApplied(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Runs `listener` when `leadingTerm` or the known leader has changed. */
  onLeadership(listener: () => void): void {
    this.#leadershipListeners.add(listener);
  }

  /**
   * `done` runs when the command is committed and applied, or refused; never before this returns. With `term`, only as the leader
   * of that term: what was decided on its state must not be done on a later one.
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

  /** The same as a promise; for cold paths. */
  submit(command: Command, term?: number): Promise<ApplyResult> {
    return new Promise((resolve) => this.propose(command, resolve, term));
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

  /** Another configuration of the group. `done` as of {@link propose}; false: raft refuses it now. */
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

  /** Hands the lead to that member, or to the one that has most of the log. False: there is none. */
  handOver(memberId?: bigint): boolean {
    const target = memberId === undefined ? successorOf(this.raft, this.#confState) : raftIdOf(memberId);
    if (this.raft.peer(target)?.recentActive !== true || target === this.raft.id) return false;
    this.raft.transferLeader(target);
    this.wake();
    return true;
  }

  // ---- the disk is full

  /**
   * Nobody else has entries of a member that is alone, so what they say can be taken back: their proposers hear a refusal for
   * sure. Others go on without this member, so it hands over the lead.
   */
  full(entries: readonly Entry[]): void {
    if (!this.#isAlone) {
      this.handOver();
      this.#options.clock.setTimer(ROOM_RETRY_MS, () => void this.#writer.retry());
      return;
    }
    for (const entry of entries) {
      entry.data = EMPTY_BYTES;
      entry.entryType = EntryType.EntryNormal;
    }
    const last = entries.at(-1)?.index ?? 0;
    this.#pending.refuse(REFUSALS.diskFull, ({ index }) => index <= last);
  }

  // ---- the turn

  /** A message of another member; its bytes belong to raft from now on. */
  receive(message: Message): void {
    if (this.#stopped) return;
    this.raft.step(message);
    if (message.from === this.raft.leader) this.#ticker.heard();
    this.wake();
  }

  /** At the end of this turn, does what raft has to do. */
  wake(): void {
    if (this.#turnDeferred) return;
    this.#turnDeferred = true;
    this.#options.tasks.defer(() => {
      this.#turnDeferred = false;
      this.#turn();
    });
  }

  #turn(): void {
    const { raft } = this;
    while (!this.#stopped && (raft.hasReady() || this.#electsItself())) {
      const ready = raft.ready();
      this.#role = ready.softState?.role ?? this.#role;
      // A leader speaks sooner than a follower looks up.
      if (ready.softState !== undefined) this.#ticker.disarm();
      // The order to take over may be among the messages.
      if (raft.leaseBroken) this.lease.revoke();
      if (ready.messages.length > 0) this.#options.transport?.send(ready.messages);
      for (const read of ready.readStates) if (raft.isLeader && !raft.leaseBroken) this.lease.endRound(read.context);
      if (ready.apply !== undefined) this.#apply(ready.apply);
      if (ready.append !== undefined) this.#writer.push(ready.append);
      if (ready.softState !== undefined || ready.apply !== undefined) this.#observe();
    }
  }

  /** The only voter waits for nobody. */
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
    else if (this.lease.untilMs === Number.POSITIVE_INFINITY) this.lease.revoke();
    this.#tickLater();
    standInTurn(this.raft, this.#confState, this.#options.random);
    const leadingTerm = isLeader && this.#appliedTerm === term ? term : undefined;
    if (leadingTerm === this.#leadingTerm && leader === this.#toldLeader) return;
    if (leadingTerm !== undefined) this.#askForLease();
    [this.#leadingTerm, this.#toldLeader] = [leadingTerm, leader];
    for (const listener of this.#leadershipListeners) listener();
  }

  #askForLease(): void {
    if (!this.isOnlyVoter) this.raft.readIndex(this.lease.startRound());
  }

  #tickLater(): void {
    if (this.#ticker.isArmed || this.#isAlone || this.#options.transport === undefined) return;
    // While its lease is fresh, a leader has nothing to do but to speak.
    this.#ticker.arm(this.raft.isLeader && !this.raft.leaseBroken && !this.lease.isAging ? HEARTBEAT_TICKS : 1);
  }

  #tick(ticks: number): void {
    for (let i = 0; i < ticks; i++) this.raft.tick();
    // Who was to take over did not: without a lease this member would lead and serve nobody.
    if (this.raft.leaseBroken && this.raft.transferee === 0) this.raft.leadAnew();
    // Where heartbeats leave anyhow, the question costs nothing.
    if (this.raft.isLeader && (this.raft.hasReady() || this.lease.isAging)) this.#askForLease();
    this.#turn();
    this.#tickLater();
  }

  #apply(apply: StorageApply): void {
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
      assert(change !== 'malformed', 'a committed change of members can be read');
      this.#confState = this.raft.applyConfChange(change);
      this.state.members.changed(change);
    }
    return { kind: 'done', revision: this.state.kv.revision };
  }

  // ---- what the writer asks and tells

  written(appends: readonly StorageAppend[]): void {
    for (const append of appends) {
      if (append.snapshot !== undefined) this.#install(append.snapshot);
      this.#storage.append(append.entries);
      this.raft.onAppended(append);
      const others = append.responses.filter(({ to }) => to !== this.raft.id);
      if (others.length > 0) this.#options.transport?.send(others);
    }
    this.#turn();
  }

  #install(snapshot: Snapshot): void {
    const metadata = must(snapshot.metadata, 'a snapshot has metadata');
    const confState = must(metadata.confState, 'a snapshot has a configuration');
    const { index, term } = metadata;
    this.#storage.applySnapshot(headOf({ index, term, confState }));
    this.state.restore(snapshot.data);
    this.#confState = confState;
    this.#appliedIndex = index;
    this.#appliedTerm = term;
    this.#observe();
    for (const listener of this.#listeners) listener();
  }

  snapshot(): SnapshotWithTail {
    return this.#storage.snapshotAt(this.#appliedIndex, this.#confState, this.state.encode());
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

  /** Writes what was proposed, then closes the journal. Later proposals are refused. */
  async close(): Promise<void> {
    this.#turn();
    await this.#writer.idle();
    this.#stop();
    await this.#writer.close();
  }
}

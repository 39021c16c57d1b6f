/**
 * One replica of a region on this store: its raft node, its pending requests and its lease. The store (`raftstore.ts`)
 * decides when the peer runs, and performs its disk, engine and network I/O.
 *
 * Lease: a leader serves reads locally for `leaseMs` after it sent a request that a quorum acknowledged (a proposal
 * that committed, or a ReadIndex round), because those voters reject other candidates for an election timeout.
 *
 *   leaseValid => isLeader, all entries of earlier terms are applied, no transfer has started, now < leaseUntilMs
 *
 * The lease is not renewed while a split is in flight. The new regions may elect leaders on other stores before the
 * split is applied here, but not before an election timeout has passed.
 */
import { assert } from '@tessera/base';
import { RAFT_INIT_LOG_INDEX } from '@tessera/codec';
import type { WriteBatch } from '@tessera/engine';
import type { BucketMetaInit, Peer as MetaPeer, Region, RegionEpoch } from '@tessera/proto/metapb';
import type { MergeState } from '@tessera/proto/raft_serverpb';
import { type ProposeResult, Raft, type RaftConfig, type ReadState } from '@tessera/raft';
import {
  notLeader,
  type PeerState,
  proposalInMergingMode,
  type RegionError,
  staleCommand,
  type WriteListener,
} from '@tessera/storage';
import { electionConfig, electionMsOf, electionTicksOf, type RaftstoreConfig } from '../config.ts';
import { peerHalted, proposalRefused, raftstoreIsBusy, undetermined } from '../errors.ts';
import type { OtherStores } from '../messages/other-stores.ts';
import type { ChangeListener } from '../ports.ts';
import { CommandBuilder } from '../propose/command.ts';
import { Proposal, Proposals } from '../propose/proposals.ts';
import { WriterCount } from '../propose/writer-count.ts';
import { isInitialized, peerById } from '../region/region.ts';
import type { ApplyState } from './local-state.ts';
import { type Answer, PeerReads } from './peer-reads.ts';
import { PeerStats } from './peer-stats.ts';
import type { PeerStorage } from './peer-storage.ts';

export class Peer implements PeerState {
  readonly peerId: number;
  readonly storage: PeerStorage;
  readonly raft: Raft;
  readonly reads: PeerReads;
  readonly stats = new PeerStats();
  readonly #config: RaftstoreConfig;
  region: Region;
  apply: ApplyState;
  /** The term of the last applied entry. */
  appliedTerm = 0;
  /** Whether the peer is queued for the next iteration of the ready loop. */
  dirty = false;
  /** Whether its batched writes are waiting for a sync to finish, or for more writers (`proposal-batcher.ts`). */
  waitsForSync = false;
  waitsForWriters = false;
  /** The arrival time of the oldest write that has not been proposed. */
  unproposedSinceMs = 0;
  readonly writers = new WriterCount();
  /** The number of appends that the raft log has not acknowledged yet. */
  appendsUnderWay = 0;
  /** Whether the peer is waiting for its initial data (a snapshot, or its part of a split) to become durable. */
  installing = false;
  destroyed = false;
  /**
   * Whether unsafe recovery forces this peer to lead without its failed members (`recovery.ts`). It serves no requests
   * until the remaining members form a quorum.
   */
  forced = false;
  /**
   * Set when the peer cannot apply the entry at `index` (`UnknownEntryError`), and therefore no later entry. It still
   * votes and stores the log, but never leads or serves reads. It resumes after a snapshot that covers the entry, or
   * after a restart with a version that can apply it.
   */
  halted: { readonly index: number; readonly reason: string } | undefined;
  /** The region's epoch at the start of this peer's log. */
  logEpoch: RegionEpoch | undefined;
  /** Set while the region is being merged into another (`merging.ts`). The peer accepts no commands meanwhile. */
  merge: MergeState | undefined;
  /** The merge target as it was before the merge, once another store or the target's log has confirmed the merge. */
  mergedInto: Region | undefined;
  /** Whether the prepared merge is known to have failed. */
  mergeFailed = false;
  /** On a leader: the members whose stores have not merged the region and never will. */
  readonly mergeDoubts = new Set<number>();
  /** The index of the last snapshot sent in the current term. That snapshot may still be in flight. */
  sentSnapshotIndex = 0;
  /** The merge sources that the accepted snapshot replaces. They are frozen until it is installed. */
  replaces: readonly Peer[] = [];
  /** Whether the peer is hibernated and therefore not ticked (`hibernation.ts`). */
  asleep = false;
  /** On a leader: the number of ticks since the last request. */
  idleTicks = 0;
  /** The last index at which this leader hibernated, while only reads keep it awake. Otherwise 0. */
  dozesAt = 0;
  /** The region of a snapshot that has been accepted but not installed. */
  incoming: Region | undefined;
  leaderReported = 0;
  /** The number of ticks since the last message from another peer. Always 0 on a leader. */
  silentTicks = 0;
  /** Receives the writes applied to the region. See `listenTo`. */
  changes: ChangeListener | undefined;
  /** The region's buckets (sub-ranges for parallel reads), if any. A follower receives them from the leader. */
  buckets: BucketMetaInit | undefined;
  /** The ids of the regions related to this one by the last split. EpochNotMatch errors include them. */
  siblings: readonly number[] = [];
  /** Senders that are not members yet because this peer has not applied the change that added them, by peer id. */
  readonly known = new Map<number, MetaPeer>();
  /** Log compactions that wait until the engine has persisted `sequence`. */
  cuts: { readonly sequence: number; readonly index: number }[] = [];
  readonly #builder = new CommandBuilder();
  #building: WriteListener[] = [];
  /** The epoch in which the batch in `#builder` was started. */
  #buildingEpoch: RegionEpoch | undefined;
  /** The term in which that batch was started. */
  #buildingTerm = 0;
  readonly proposals = new Proposals();
  #leaseUntilMs = Number.NEGATIVE_INFINITY;
  /** `RaftstoreConfig.leaseMs`, or less if the region's voters have shorter election timeouts. */
  #leaseMs: number;
  /** The index of an unapplied split or CommitMerge that this peer proposed, or 0. */
  #rangeIndex = 0;
  /** The index of an unapplied PrepareMerge that this peer proposed, or 0. */
  #prepareIndex = 0;

  constructor(
    options: {
      peerId: number;
      region: Region;
      apply: ApplyState;
      storage: PeerStorage;
      restarted: boolean;
      incarnation: number;
    },
    config: RaftstoreConfig,
    random: RaftConfig['random'],
  ) {
    this.peerId = options.peerId;
    this.region = options.region;
    this.logEpoch = options.region.regionEpoch;
    this.apply = options.apply;
    this.storage = options.storage;
    this.#config = config;
    this.#leaseMs = config.leaseMs;
    this.raft = new Raft({
      id: options.peerId,
      storage: options.storage,
      random,
      ...electionConfig(config),
      heartbeatTicks: config.heartbeatTicks,
      applied: options.apply.applied,
      restarted: options.restarted,
      preVote: true,
      checkQuorum: true,
      skipBroadcastCommit: true,
      maxSizePerMsgBytes: config.messageBytesMax,
      // `flush` enforces `entryBytesMax` instead. The limit can change, and a merge that started under another limit
      // must still finish.
      maxEntrySizeBytes: Number.POSITIVE_INFINITY,
      maxUncommittedBytes: config.pendingBytesMax,
      maxInflightMsgs: config.inflightMax,
      maxPendingReads: config.pendingMax,
    });
    this.reads = new PeerReads(options, this.raft, config.pendingMax);
    if (options.apply.applied === RAFT_INIT_LOG_INDEX) this.appliedTerm = options.apply.truncatedTerm;
  }

  // ---- state for request checks

  get term(): number {
    return this.raft.term;
  }

  get isLeader(): boolean {
    return this.raft.isLeader;
  }

  get leader(): MetaPeer | undefined {
    return peerById(this.region, this.raft.leader);
  }

  get initialized(): boolean {
    return isInitialized(this.region);
  }

  get applied(): number {
    return this.apply.applied;
  }

  /** Whether the region has no request, entry or snapshot in flight. */
  get settled(): boolean {
    return (
      this.raft.settled &&
      this.proposals.count === 0 &&
      this.#builder.empty &&
      this.reads.idle &&
      this.appendsUnderWay === 0 &&
      !this.installing &&
      this.incoming === undefined &&
      this.merge === undefined &&
      this.initialized
    );
  }

  /**
   * Whether a merge of this region is proposed or prepared. The target may take over its data, so it accepts no writes.
   */
  get merging(): boolean {
    return this.merge !== undefined || this.#prepareIndex !== 0;
  }

  leaseValid(nowMs: number): boolean {
    const { raft } = this;
    return (
      nowMs < this.#leaseUntilMs &&
      raft.isLeader &&
      this.appliedTerm === raft.term &&
      raft.transferee === 0 &&
      !raft.leaseBroken
    );
  }

  #renewLease(atMs: number): void {
    if (this.#rangeIndex === 0 && !this.raft.leaseBroken) {
      this.#leaseUntilMs = Math.max(this.#leaseUntilMs, atMs + this.#leaseMs);
    }
  }

  /** Recomputes the timeouts and the lease duration. Call it when the region, its leader or its stores change. */
  keepTime(others: OtherStores): void {
    const { ticks, min, max } = electionTicksOf(
      this.#config,
      others.electionMs(this.region, electionMsOf(this.#config)),
    );
    this.raft.setElectionTicks(ticks, min, max);
    this.raft.setPatience(Math.ceil(others.patienceMs(this.region) / this.#config.tickMs));
    this.#leaseMs = others.leaseMs(this.region, this.#config.leaseMs);
    this.reads.asksRelease1 = this.leader !== undefined && others.kindOf(this.leader.storeId) === 'release1';
  }

  // ---- writes

  /** Whether a split, or a merge into this region, has been proposed and not yet applied. */
  get changingRange(): boolean {
    return this.#rangeIndex !== 0;
  }

  get unproposedBytes(): number {
    return this.#builder.empty ? 0 : this.#builder.sizeBytes;
  }

  /** The number of writes that are waiting for a result. */
  get waitingWrites(): number {
    return this.#building.length + this.proposals.writes;
  }

  get unproposedWrites(): number {
    return this.#building.length;
  }

  /** The size of the writes that are proposed but not applied. */
  get proposedBytes(): number {
    return this.proposals.bytes;
  }

  get hasProposals(): boolean {
    return this.proposals.count > 0;
  }

  /** Adds a validated write to the batch for the next entry. */
  write(batch: WriteBatch, listener: WriteListener, nowMs: number): void {
    const { entryBytesMax, pendingBytesMax, pendingMax } = this.#config;
    if (this.proposals.count + this.#building.length >= pendingMax || this.proposedBytes > pendingBytesMax) {
      listener.written(raftstoreIsBusy());
      return;
    }
    if (this.merging) {
      listener.written(proposalInMergingMode(this.region.id));
      return;
    }
    const hasMoved = this.#buildingEpoch !== this.region.regionEpoch || this.#buildingTerm !== this.raft.term;
    // A range deletion gets its own entry. TiKV executes it immediately and writes the rest of the entry later,
    // regardless of their order in the entry.
    const { deletesRange } = batch;
    // Allow for the tags and lengths that encoding adds to each operation, and for the entry's header.
    const isFull = this.#builder.sizeBytes + batch.sizeBytes + 24 * batch.count > entryBytesMax;
    if (!this.#builder.empty && (hasMoved || isFull || deletesRange)) this.flush(nowMs);
    if (this.#builder.empty) {
      this.#buildingEpoch = this.region.regionEpoch;
      this.#buildingTerm = this.raft.term;
      this.unproposedSinceMs = nowMs;
    }
    this.writers.arrived(nowMs);
    this.#builder.add(this.region, batch);
    this.#building.push(listener);
    if (deletesRange) this.flush(nowMs);
  }

  /** Proposes the batched writes as one entry. */
  flush(nowMs: number): void {
    if (this.#builder.empty) return;
    const listeners = this.#building;
    this.#building = [];
    this.writers.proposed(listeners.length, this.proposals.writes);
    const data = this.#builder.take();
    // The writes were validated in an earlier term. Another leader may have written since, and clients may have read
    // that.
    const isStale = this.#buildingTerm !== this.raft.term;
    // Only a single write can be too large. A batch of several was within the limit when it was built.
    const isTooLarge = listeners.length === 1 && data.length > this.#config.entryBytesMax;
    const result = isStale ? 'not-leader' : isTooLarge ? 'entry-too-large' : this.raft.propose(data);
    this.#track(result, data.length, listeners, nowMs);
  }

  proposeAdmin(data: Uint8Array, changesRange: boolean, listener: WriteListener, nowMs: number): void {
    this.flush(nowMs);
    const result = this.raft.propose(data);
    if (changesRange && result === 'ok') this.#rangeIndex = this.raft.lastIndex;
    this.#track(result, data.length, [listener], nowMs);
  }

  proposePrepareMerge(data: Uint8Array, listener: WriteListener, nowMs: number): void {
    const result = this.raft.propose(data);
    if (result === 'ok') this.#prepareIndex = this.raft.lastIndex;
    this.#track(result, data.length, [listener], nowMs);
  }

  proposeConfChange(change: Parameters<Raft['proposeConfChange']>[0], listener: WriteListener, nowMs: number): void {
    this.flush(nowMs);
    this.#track(this.raft.proposeConfChange(change), 0, [listener], nowMs);
  }

  #track(result: ProposeResult, bytes: number, listeners: readonly WriteListener[], atMs: number): void {
    if (result === 'ok') {
      this.proposals.add(new Proposal(this.raft.lastIndex, this.raft.term, atMs, bytes, listeners));
      return;
    }
    for (const listener of listeners) listener.written(proposalRefused(this, result, bytes));
  }

  /**
   * Called when the entry at `index` has been applied. `error` is the result for the proposer, if this peer proposed
   * the entry. This renews the lease, so call it in log order.
   */
  onEntryApplied(index: number, term: number, error: RegionError | undefined, answers: Answer[]): void {
    if (index >= this.#rangeIndex) this.#rangeIndex = 0;
    if (index >= this.#prepareIndex) this.#prepareIndex = 0;
    for (let proposal = this.proposals.take(index); proposal !== undefined; proposal = this.proposals.take(index)) {
      this.writers.answered(proposal.listeners.length);
      assert(proposal.index === index, 'a proposal was skipped when its entry was applied');
      const mine = proposal.term === term;
      if (mine && term === this.raft.term && this.raft.isLeader) this.#renewLease(proposal.proposedMs);
      const outcome = mine ? error : staleCommand();
      answers.push((failure) => {
        proposal.written(failure ?? outcome);
      });
    }
  }

  // ---- ticks and state changes

  /** Stops applying at `index`. After the engine batch is written, call `tellHalted` to fail the pending requests. */
  halt(index: number, reason: string): void {
    this.halted = { index, reason };
    this.raft.retire();
  }

  tellHalted(): void {
    const error = peerHalted(this);
    this.abandon(Number.POSITIVE_INFINITY, error.message ?? '');
    this.reads.fail(error);
  }

  tick(): void {
    this.storage.tick();
    this.raft.tick();
    if (this.halted !== undefined) this.raft.requestSnapshot(this.leader !== undefined && !this.reads.asksRelease1);
    this.silentTicks = this.raft.isLeader ? 0 : this.silentTicks + 1;
    // A former leader that receives no messages cannot learn the outcome of its proposals. Their clients should retry
    // at the new leader instead of waiting for their deadlines.
    if (this.silentTicks > 2 * this.#config.heartbeatTicks) {
      this.abandon(Number.POSITIVE_INFINITY, 'the leader stepped down and cannot reach the other peers');
    }
    const timeoutTicks = 2 * this.raft.electionTicks;
    if (this.reads.tick(this.silentTicks, timeoutTicks)) this.reads.fail(notLeader(this.region.id, this.leader));
  }

  onReadState(state: ReadState): void {
    const confirmedMs = this.reads.onReadState(state);
    if (confirmedMs !== undefined) this.#renewLease(confirmedMs);
  }

  /** Called when the leader changes or becomes unknown. Reads that relied on this peer's leadership fail. */
  onLeaderChange(): void {
    this.#leaseUntilMs = Number.NEGATIVE_INFINITY;
    this.#rangeIndex = 0;
    this.#prepareIndex = 0;
    this.sentSnapshotIndex = 0;
    if (!this.raft.isLeader) this.reads.fail(notLeader(this.region.id, this.leader));
  }

  /** Fails the proposals up to `index` as undetermined, because this store cannot learn whether they took effect. */
  abandon(index: number, message: string): void {
    for (let proposal = this.proposals.take(index); proposal !== undefined; proposal = this.proposals.take(index)) {
      proposal.written(undetermined(message));
    }
  }

  /** Destroys the peer and fails all pending requests with `error`. */
  end(error: RegionError): void {
    this.destroyed = true;
    this.abandon(Number.POSITIVE_INFINITY, error.message ?? 'the peer was destroyed');
    const building = this.#building;
    this.#building = [];
    if (!this.#builder.empty) this.#builder.take();
    for (const listener of building) listener.written(error);
    this.reads.fail(error);
  }
}

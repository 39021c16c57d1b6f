/**
 * One replica of a region on this store: its raft node, what waits for it, and its lease. The store (`raftstore.ts`) decides
 * when it runs and does the disk, the engine and the network for it.
 *
 * Lease: a leader answers reads alone until `leaseMs` after a moment at which it asked something that a quorum then
 * answered (a proposal that committed, a ReadIndex round), because those voters refuse others for an election timeout.
 *   leaseValid => isLeader, every entry of earlier terms is applied, no transfer ordered, now < leaseUntilMs
 *   it is not renewed from the proposal of a split until its end: the new regions may elect leaders elsewhere before the
 *   split is applied here, but not before an election timeout is over.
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
  /** Term of the last applied entry. */
  appliedTerm = 0;
  /** In the store's list for this turn. */
  dirty = false;
  /** Its collected writes wait for the end of a sync, or for more writers (`proposal-batcher.ts`). */
  waitsForSync = false;
  waitsForWriters = false;
  /** When the first write came that is not proposed yet. */
  unproposedSinceMs = 0;
  readonly writers = new WriterCount();
  /** Appends handed to the raft log and not acknowledged. */
  appendsUnderWay = 0;
  /** It waits until the data that it begins with (a snapshot, its part of a split) is on the engine's disk. */
  installing = false;
  destroyed = false;
  /** It leads, or is about to, without members that are gone for good (`recovery.ts`), and serves nobody until the others are a quorum. */
  forced = false;
  /**
   * It can not apply the entry at `index` (`UnknownEntryError`), nor any behind it. It still votes and keeps the log for others, but
   * never leads and answers no read. A snapshot of the region behind that entry ends it, and so does a start with a version that knows more.
   */
  halted: { readonly index: number; readonly reason: string } | undefined;
  /** What its region was when the log here began. */
  logEpoch: RegionEpoch | undefined;
  /** Set while its region is being merged into another (`merging.ts`): it takes no more commands. */
  merge: MergeState | undefined;
  /** The region that it was merged into, as that was before the merge: other stores, or the log of the target, say so. */
  mergedInto: Region | undefined;
  /** It is certain that the merge will never happen. */
  mergeFailed = false;
  /** At a leader: members whose stores have not merged it, and cannot any more. */
  readonly mergeDoubts = new Set<number>();
  /** Index of the last snapshot that it sent in its present term: it may still arrive anywhere. */
  sentSnapshotIndex = 0;
  /** Peers that end with the snapshot that was accepted; they stand still until then. */
  replaces: readonly Peer[] = [];
  /** Not ticked: see `hibernation.ts`. */
  asleep = false;
  /** Ticks of a leader since the last request. */
  idleTicks = 0;
  /** The last index at which this leader slept, while only reads keep it awake; else 0. */
  dozesAt = 0;
  /** The region of a snapshot that was accepted and is not installed yet. */
  incoming: Region | undefined;
  leaderReported = 0;
  /** Ticks since the last message of another; a leader's are not counted. */
  silentTicks = 0;
  /** Hears what is written to the region: see `listenTo`. */
  changes: ChangeListener | undefined;
  /** Into which parts its region is divided for those who read it in pieces; undefined: into none. A follower has it from the leader. */
  buckets: BucketMetaInit | undefined;
  /** Regions that were once part of this one: for EpochNotMatch. */
  siblings: readonly number[] = [];
  /** Senders that this peer does not know as members yet, because it has not applied the change that added them. By peer id. */
  readonly known = new Map<number, MetaPeer>();
  /** Cuts of the log that wait until the engine has `sequence` on disk. */
  cuts: { readonly sequence: number; readonly index: number }[] = [];
  readonly #builder = new CommandBuilder();
  #building: WriteListener[] = [];
  /** The epoch that `#builder` was begun with. */
  #buildingEpoch: RegionEpoch | undefined;
  /** And the term. */
  #buildingTerm = 0;
  readonly proposals = new Proposals();
  #leaseUntilMs = Number.NEGATIVE_INFINITY;
  /** `RaftstoreConfig.leaseMs`, or what the voters of the region allow. */
  #leaseMs: number;
  /** Index of a split of ours, or of a merge into this region, that is not applied. */
  #rangeIndex = 0;
  /** Index of a PrepareMerge of ours that is not applied. */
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
      // `entryBytesMax` may change, and a merge that began under another one must come to its end: `flush` looks at it.
      maxEntrySizeBytes: Number.POSITIVE_INFINITY,
      maxUncommittedBytes: config.pendingBytesMax,
      maxInflightMsgs: config.inflightMax,
      maxPendingReads: config.pendingMax,
    });
    this.reads = new PeerReads(options, this.raft, config.pendingMax);
    if (options.apply.applied === RAFT_INIT_LOG_INDEX) this.appliedTerm = options.apply.truncatedTerm;
  }

  // ---- what checks look at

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

  /** No request, entry or snapshot of this region is under way. */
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

  /** It is being merged away, or is about to be. The target may already change its data, so it serves neither reads nor writes. */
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

  /** Its region, its leader, or what is known of the stores of its region has changed. */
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

  /** A split, or a merge into this region, was proposed and has not come to its end. */
  get changingRange(): boolean {
    return this.#rangeIndex !== 0;
  }

  get unproposedBytes(): number {
    return this.#builder.empty ? 0 : this.#builder.sizeBytes;
  }

  /** Writers that have not been told yet. */
  get waitingWrites(): number {
    return this.#building.length + this.proposals.writes;
  }

  get unproposedWrites(): number {
    return this.#building.length;
  }

  /** Of writes that were proposed and have not taken effect. */
  get proposedBytes(): number {
    return this.proposals.bytes;
  }

  get hasProposals(): boolean {
    return this.proposals.count > 0;
  }

  /** Collects a checked write for the next entry. */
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
    // In an entry of its own: TiKV deletes a range at once, and writes the rest of the entry later, in whatever order it holds them.
    const { deletesRange } = batch;
    // An operation costs at most as much again in tags and lengths as in keys, and the entry has a header.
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

  /** Proposes the collected writes as one entry. */
  flush(nowMs: number): void {
    if (this.#builder.empty) return;
    const listeners = this.#building;
    this.#building = [];
    this.writers.proposed(listeners.length, this.proposals.writes);
    const data = this.#builder.take();
    // The writes were checked in another term: since then another leader may have written, and clients may have read that.
    const isStale = this.#buildingTerm !== this.raft.term;
    // Only a single write can be too large: several were collected within the limit of that time.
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
   * The entry at `index` has taken effect: `error` is what its proposer hears, if that was us. Renews the lease, so call it in
   * order.
   */
  onEntryApplied(index: number, term: number, error: RegionError | undefined, answers: Answer[]): void {
    if (index >= this.#rangeIndex) this.#rangeIndex = 0;
    if (index >= this.#prepareIndex) this.#prepareIndex = 0;
    for (let proposal = this.proposals.take(index); proposal !== undefined; proposal = this.proposals.take(index)) {
      this.writers.answered(proposal.listeners.length);
      assert(proposal.index === index, 'an entry was applied and its proposer not told');
      const mine = proposal.term === term;
      if (mine && term === this.raft.term && this.raft.isLeader) this.#renewLease(proposal.proposedMs);
      const outcome = mine ? error : staleCommand();
      answers.push((failure) => {
        proposal.written(failure ?? outcome);
      });
    }
  }

  // ---- time and change

  /** It applies nothing from `index` on. `tellHalted` must follow when the engine's batch is written: it answers the requests that wait. */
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
    const patience = 2 * this.raft.electionTicks;
    if (this.reads.tick(this.silentTicks, patience)) this.reads.fail(notLeader(this.region.id, this.leader));
  }

  onReadState(state: ReadState): void {
    const confirmedMs = this.reads.onReadState(state);
    if (confirmedMs !== undefined) this.#renewLease(confirmedMs);
  }

  /** Another peer leads now, or none: reads that waited for our own leadership fail. */
  onLeaderChange(): void {
    this.#leaseUntilMs = Number.NEGATIVE_INFINITY;
    this.#rangeIndex = 0;
    this.#prepareIndex = 0;
    this.sentSnapshotIndex = 0;
    if (!this.raft.isLeader) this.reads.fail(notLeader(this.region.id, this.leader));
  }

  /** The state machine jumped to `index` by a snapshot, or ended. This store cannot know whether these writes took effect. */
  abandon(index: number, message: string): void {
    for (let proposal = this.proposals.take(index); proposal !== undefined; proposal = this.proposals.take(index)) {
      proposal.written(undetermined(message));
    }
  }

  /** Ends the peer and answers everything that waits with `error`. */
  end(error: RegionError): void {
    this.destroyed = true;
    this.abandon(Number.POSITIVE_INFINITY, error.message ?? 'the peer is gone');
    const building = this.#building;
    this.#building = [];
    if (!this.#builder.empty) this.#builder.take();
    for (const listener of building) listener.written(error);
    this.reads.fail(error);
  }
}

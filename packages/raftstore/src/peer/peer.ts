/**
 * One replica of a region on this store: its raft node, its pending requests and its lease. The store (`raftstore.ts`)
 * decides when the peer runs, and performs its disk, engine and network I/O.
 *
 * Lease: a leader serves reads locally for `leaseMs` after it sent a request that a quorum acknowledged (a proposal
 * that committed, or a ReadIndex round), because those voters reject other candidates for an election timeout.
 * It also does so while it has a store lease (`store-lease.ts`).
 *
 *   leaseValid => isLeader, all entries of earlier terms are applied, no transfer has started, one of the leases holds
 *
 * The lease is not renewed while a split is in flight. The new regions may elect leaders on other stores before the
 * split is applied here, but not before an election timeout has passed.
 *
 * The peer owns its state. Other files read it through getters and change it through named transitions, which assert
 * the state that they start from. "Peer states" in DESIGN.md draws the state machines.
 */

import { assert, noItems, withItem } from '@tessera/base';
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
import { electionConfig, electionMsOf, electionTicksOf, type RaftstoreConfig } from '../common/config.ts';
import { peerHalted, proposalRefused, raftstoreIsBusy, undetermined } from '../common/errors.ts';
import type { ChangeListener } from '../common/ports.ts';
import { Proposal, Proposals } from '../common/proposals.ts';
import type { RemoteStores } from '../common/remote-stores.ts';
import { CommandBuilder } from '../region/command.ts';
import type { ApplyState } from '../region/local-state.ts';
import { confVer, isInitialized, peerById, version } from '../region/region.ts';
import { PeerReads, type Replies } from './peer-reads.ts';
import { PeerStats } from './peer-stats.ts';
import type { PeerStorage } from './peer-storage.ts';
import type { Replica } from './replica.ts';
import { StoreLease } from './store-lease.ts';

/** Writes share an entry up to this size, because an entry is applied without yielding. */
const COMBINED_BYTES_MAX = 128 * 1024; // DRAWN: 200

/** A member that was sent a snapshot. It needs the entries after `index`. */
interface SnapshotRecipient {
  readonly id: number;
  readonly storeId: number;
  readonly index: number;
}
const NO_RECIPIENTS: readonly SnapshotRecipient[] = [];

type Lifecycle =
  | { readonly kind: 'running' }
  /** Created by a split that is not durable yet. */
  | { readonly kind: 'awaiting-split' }
  /** A snapshot of `region` was offered to raft. Installing it will destroy the merge sources in `replaces`. */
  | { readonly kind: 'snapshot-offered'; readonly region: Region; readonly replaces: readonly Peer[] }
  /** Its data is being replaced by a snapshot. */
  | { readonly kind: 'installing' }
  /** A merge source that another peer's offered snapshot will replace. */
  | { readonly kind: 'frozen' }
  | { readonly kind: 'destroyed' };

/** The peer's role as a merge source (`merging.ts`). */
type MergePhase =
  | { readonly kind: 'none' }
  /** `notMerged` holds, on a leader, the members whose stores have not merged the region and never will. */
  | { readonly kind: 'prepared'; readonly state: MergeState; readonly notMerged: Set<number> }
  /** The merge is known to have failed, but RollbackMerge has not been applied yet. */
  | { readonly kind: 'failed'; readonly state: MergeState };

/** Whether the peer is ticked (`hibernation.ts`). */
type Activity =
  | { readonly kind: 'awake' }
  | { readonly kind: 'hibernated' }
  /** A leader that hibernated with its log at `lastIndex`, and is awake only for reads. */
  | { readonly kind: 'reading'; readonly lastIndex: number };

/** Whether the peer's data overlaps a corrupt file (`repairs.ts`). In every state but `intact`, it is quarantined. */
type Integrity =
  | 'intact'
  /** It serves no reads and sends no snapshots. It still votes, stores the log and applies entries. */
  | 'quarantined'
  /** It leads because no intact replica can, and serves the keys that it has not lost. */
  | 'last-resort'
  /** It requests a raft snapshot, because its leader cannot send single key ranges. */
  | 'awaiting-snapshot';

const RUNNING: Lifecycle = { kind: 'running' };
const NO_MERGE: MergePhase = { kind: 'none' };
const AWAKE: Activity = { kind: 'awake' };
const HIBERNATED: Activity = { kind: 'hibernated' };

export class Peer implements PeerState, Replica {
  readonly peerId: number;
  readonly storage: PeerStorage;
  readonly raft: Raft;
  readonly reads: PeerReads;
  readonly storeLease = new StoreLease();
  readonly stats = new PeerStats();
  /** Senders that are not members yet because this peer has not applied the change that added them, by peer id. */
  readonly known = new Map<number, MetaPeer>();
  readonly #config: RaftstoreConfig;

  #lifecycle: Lifecycle = RUNNING;
  #merge: MergePhase = NO_MERGE;
  #activity: Activity = AWAKE;
  #integrity: Integrity = 'intact';
  // These three are independent of the states above. DESIGN.md explains why.
  #halted: { readonly index: number; readonly reason: string } | undefined;
  #forced = false;
  #mergedInto: Region | undefined;

  #region: Region;
  #apply: ApplyState;
  #appliedTerm = 0;
  #logEpoch: RegionEpoch | undefined;
  #siblings: readonly number[] = [];
  #buckets: BucketMetaInit | undefined;
  #changes: ChangeListener | undefined;
  /** Log compactions that wait until the engine has persisted `sequence`. */
  #compactions: { readonly sequence: number; readonly index: number }[] = [];

  /** Whether the peer is queued for the next iteration of the ready loop. */
  #dirty = false;
  #appendsInFlight = 0;
  #sentSnapshotIndex = 0;
  /** The members that were sent a snapshot in this term and have not caught up since. */
  #recipients: readonly SnapshotRecipient[] = NO_RECIPIENTS;
  #idleTicks = 0;
  #silentTicks = 0;

  #unproposedSinceMs = 0;
  #writers = 0;
  readonly #builder = new CommandBuilder();
  #building: WriteListener[] = noItems();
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
  /** The index of the last entry that this leader has proposed to change the region's range, members or state, or 0. */
  #changeIndex = 0;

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
    this.#region = options.region;
    this.#logEpoch = options.region.regionEpoch;
    this.#apply = options.apply;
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
      commitAfterOwnSync: true,
      maxSizePerMsgBytes: config.messageBytesMax,
      // `flush` enforces `entryBytesMax` instead. The limit can change, and a merge that started under another limit
      // must still finish.
      maxEntrySizeBytes: Number.POSITIVE_INFINITY,
      maxUncommittedBytes: config.pendingBytesMax,
      maxInflightMsgs: config.inflightMax,
      maxPendingReads: config.pendingMax,
    });
    this.reads = new PeerReads(options, this.raft, config.pendingMax);
    if (options.apply.applied === RAFT_INIT_LOG_INDEX) this.#appliedTerm = options.apply.truncatedTerm;
  }

  // ---- state for request checks

  get region(): Region {
    return this.#region;
  }

  get term(): number {
    return this.raft.term;
  }

  get isLeader(): boolean {
    return this.raft.isLeader;
  }

  get leader(): MetaPeer | undefined {
    return peerById(this.#region, this.raft.leader);
  }

  get initialized(): boolean {
    return isInitialized(this.#region);
  }

  get applied(): number {
    return this.#apply.applied;
  }

  /** The index of the last entry in the raft log, including entries that are not durable yet. */
  get lastIndex(): number {
    return this.raft.lastIndex;
  }

  /** The number of entries that the slowest peer lacks. Only the leader knows it, once every peer has responded. */
  get logLag(): number | undefined {
    if (!this.isLeader) return undefined;
    const matched = Math.min(...this.region.peers.map(({ id }) => this.raft.peer(id)?.match ?? 0));
    return matched === 0 ? undefined : this.raft.lastIndex - matched;
  }

  /** Whether a membership change has been proposed and not yet applied. */
  get changingMembers(): boolean {
    return this.raft.confChangePending;
  }

  /** Whether the region has no request, entry or snapshot in flight. */
  get settled(): boolean {
    return (
      this.raft.settled &&
      this.proposals.count === 0 &&
      this.#builder.empty &&
      this.reads.idle &&
      this.#appendsInFlight === 0 &&
      !this.installing &&
      !this.quarantined &&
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
      (nowMs < this.#leaseUntilMs || this.hasStoreLease(nowMs)) &&
      raft.isLeader &&
      this.#appliedTerm === raft.term &&
      raft.transferee === 0 &&
      !raft.leaseBroken
    );
  }

  /** Whether a quorum has fortified this peer in its current term, and is still bound to it. */
  hasStoreLease(nowMs: number): boolean {
    const { storeLease } = this;
    return (
      storeLease.term === this.term && this.#rangeIndex === 0 && storeLease.holds(this.#region, this.peerId, nowMs)
    );
  }

  #renewLease(atMs: number): void {
    if (this.#rangeIndex === 0 && !this.raft.leaseBroken) {
      this.#leaseUntilMs = Math.max(this.#leaseUntilMs, atMs + this.#leaseMs);
    }
  }

  /** Recomputes the timeouts and the lease duration. Call it when the region, its leader or its stores change. */
  updateTimeouts(remoteStores: RemoteStores): void {
    const { ticks, min, max } = electionTicksOf(
      this.#config,
      remoteStores.electionMs(this.#region, electionMsOf(this.#config)),
    );
    this.raft.setElectionTicks(ticks, min, max);
    this.raft.setGraceTicks(Math.ceil(remoteStores.graceMs(this.#region) / this.#config.tickMs));
    this.#leaseMs = remoteStores.leaseMs(this.#region, this.#config.leaseMs);
  }

  // ---- lifecycle

  /**
   * Whether the peer is paused until a snapshot or a split replaces or persists its data. It is neither ticked nor run
   * by the ready loop, and serves no requests.
   */
  get installing(): boolean {
    const { kind } = this.#lifecycle;
    return kind === 'awaiting-split' || kind === 'installing' || kind === 'frozen';
  }

  get destroyed(): boolean {
    return this.#lifecycle.kind === 'destroyed';
  }

  /** The region of a snapshot that has been offered to raft but not installed. */
  get incoming(): Region | undefined {
    return this.#lifecycle.kind === 'snapshot-offered' ? this.#lifecycle.region : undefined;
  }

  /** The merge sources that the offered snapshot replaces. They are frozen until it is installed or discarded. */
  get replaces(): readonly Peer[] {
    return this.#lifecycle.kind === 'snapshot-offered' ? this.#lifecycle.replaces : [];
  }

  /** A destroyed peer ignores transitions, because disk operations can finish after the store has closed it. */
  #transition(from: Lifecycle['kind'], to: Lifecycle): void {
    const { kind } = this.#lifecycle;
    if (kind === 'destroyed') return;
    assert(kind === from, `peer ${this.peerId} of region ${this.#region.id} cannot go from ${kind} to ${to.kind}`);
    this.#lifecycle = to;
  }

  /** Pauses a new region of a split until the split is durable. */
  awaitSplit(): void {
    this.#transition('running', { kind: 'awaiting-split' });
  }

  onSplitDurable(): void {
    this.#transition('awaiting-split', RUNNING);
  }

  /** Records a snapshot that is about to be offered to raft, and freezes the merge sources that it replaces. */
  offerSnapshot(region: Region, replaces: readonly Peer[]): void {
    this.#transition('running', { kind: 'snapshot-offered', region, replaces });
    for (const source of replaces) source.#transition('running', { kind: 'frozen' });
  }

  /** Forgets the offered snapshot. The caller must first unfreeze the sources in `replaces`. */
  discardSnapshot(): void {
    this.#transition('snapshot-offered', RUNNING);
  }

  /** Resumes a merge source whose replacing snapshot was discarded. */
  unfreeze(): void {
    this.#transition('frozen', RUNNING);
  }

  /** Starts to install the offered snapshot. Returns the merge sources that the caller must destroy. */
  beginInstall(): readonly Peer[] {
    const { replaces } = this;
    this.#transition('snapshot-offered', { kind: 'installing' });
    return replaces;
  }

  /** At startup, continues an installation that a crash or a shutdown interrupted. */
  resumeInstall(): void {
    this.#transition('running', { kind: 'installing' });
  }

  /** Replaces the region and the apply state with those of the snapshot being installed, and resumes a halted peer. */
  resetToSnapshot(region: Region, index: number, term: number): void {
    assert(this.#lifecycle.kind === 'installing', 'a peer is reset only while it installs a snapshot');
    this.#region = region;
    this.#apply = { applied: index, truncatedIndex: index, truncatedTerm: term };
    this.#appliedTerm = term;
    this.#compactions = [];
    this.#logEpoch = region.regionEpoch;
    if (this.#integrity === 'awaiting-snapshot') this.setIntegrity('quarantined');
    if (this.#halted === undefined) return;
    this.#halted = undefined;
    this.raft.resume();
  }

  finishInstall(): void {
    this.#transition('installing', RUNNING);
  }

  /** Takes the peer out of service, from any state. `end` must follow, to fail its pending requests. */
  markDestroyed(): void {
    this.#lifecycle = { kind: 'destroyed' };
  }

  /**
   * Set when the peer cannot apply the entry at `index` (`UnknownEntryError`), and therefore no later entry. It still
   * votes and stores the log, but never leads or serves reads. It resumes after a snapshot that covers the entry, or
   * after a restart with a version that can apply it.
   */
  get halted(): { readonly index: number; readonly reason: string } | undefined {
    return this.#halted;
  }

  /**
   * Whether unsafe recovery forces this peer to lead without its failed members (`recovery.ts`). It serves no requests
   * until the remaining members form a quorum.
   */
  get forced(): boolean {
    return this.#forced;
  }

  enterForceLeader(failedPeerIds: readonly number[]): void {
    this.#forced = true;
    this.raft.surviveWithout(failedPeerIds);
  }

  exitForceLeader(): void {
    this.#forced = false;
    if (!this.destroyed) this.raft.surviveWithout([]);
  }

  // ---- quarantine

  get quarantined(): boolean {
    return this.#integrity !== 'intact';
  }

  get refusesReads(): boolean {
    return this.#integrity !== 'intact' && !(this.#integrity === 'last-resort' && this.isLeader);
  }

  setIntegrity(to: Integrity): void {
    const from = this.#integrity;
    if (from === to) return;
    assert(from !== 'intact' || to === 'quarantined', `an intact peer cannot become ${to}`);
    assert(to !== 'awaiting-snapshot' || !this.isLeader, 'a leader cannot request a snapshot');
    this.#integrity = to;
    if (to === 'awaiting-snapshot') this.raft.retire();
    else if (from === 'awaiting-snapshot' && this.#halted === undefined) this.raft.resume();
  }

  // ---- merge

  /** Set from PrepareMerge until the merge is rolled back. The peer accepts no commands meanwhile. */
  get merge(): MergeState | undefined {
    return this.#merge.kind === 'none' ? undefined : this.#merge.state;
  }

  /** Whether the prepared merge is known to have failed. */
  get mergeFailed(): boolean {
    return this.#merge.kind === 'failed';
  }

  /** The merge target as it was before the merge, once another store or the target's log has confirmed the merge. */
  get mergedInto(): Region | undefined {
    return this.#mergedInto;
  }

  /** Called when PrepareMerge is applied, and at startup for a region that is stored as Merging. */
  prepareMerge(state: MergeState): void {
    assert(this.#merge.kind === 'none', 'a region is the source of one merge at a time');
    this.#merge = { kind: 'prepared', state, notMerged: new Set() };
  }

  /** Records a proof that the prepared merge has failed. A repeated proof changes nothing. */
  failMerge(): void {
    assert(this.#merge.kind !== 'none', 'only a prepared merge can fail');
    this.#merge = { kind: 'failed', state: this.#merge.state };
  }

  /**
   * Records that member `peerId` was not merged and never will be. The merge fails once this holds for all members.
   * Returns true if this call made it fail.
   */
  recordNotMerged(peerId: number): boolean {
    if (this.#merge.kind !== 'prepared') return false;
    const { notMerged } = this.#merge;
    notMerged.add(peerId);
    if (!this.#region.peers.every(({ id }) => notMerged.has(id))) return false;
    this.failMerge();
    return true;
  }

  /** Called when RollbackMerge is applied, or when a snapshot of this region shows that it was. */
  rollBackMerge(): void {
    assert(this.#merge.kind !== 'none', 'only a prepared merge can be rolled back');
    this.#merge = NO_MERGE;
  }

  /** Records that the region was merged into `target`. The first confirmation is kept. */
  confirmMerge(target: Region): void {
    this.#mergedInto ??= target;
  }

  // ---- hibernation

  /** Whether the peer is hibernated and therefore not ticked. */
  get asleep(): boolean {
    return this.#activity.kind === 'hibernated';
  }

  /** Whether the peer is hibernated, or awake only for reads. It replicates nothing until it is woken. */
  get resting(): boolean {
    return this.#activity.kind !== 'awake';
  }

  /** Whether the peer was woken only for reads, and its log has not grown since. */
  get onlyReading(): boolean {
    return this.#activity.kind === 'reading' && this.#activity.lastIndex === this.raft.lastIndex;
  }

  hibernate(): void {
    assert(!this.asleep, 'a hibernated peer cannot hibernate again');
    this.#activity = HIBERNATED;
  }

  /** Makes the peer fully awake, from any state. */
  wake(): void {
    this.#activity = AWAKE;
  }

  /** Marks a leader that was just woken for reads, so that it can hibernate again without asking its followers. */
  limitToReads(): void {
    assert(this.#activity.kind === 'awake', 'a peer is woken before it is limited to reads');
    this.#activity = { kind: 'reading', lastIndex: this.raft.lastIndex };
  }

  /** On a leader: counts a tick without a request, and returns the number of such ticks in a row. */
  countIdleTick(): number {
    return ++this.#idleTicks;
  }

  resetIdleTicks(): void {
    this.#idleTicks = 0;
  }

  /** The number of ticks since the last message from another peer. Always 0 on a leader. */
  get silentTicks(): number {
    return this.#silentTicks;
  }

  onMessage(): void {
    this.#silentTicks = 0;
  }

  // ---- the ready loop

  /** Marks the peer as queued for the next iteration. Returns false if it is already queued, or destroyed. */
  enqueue(): boolean {
    if (this.#dirty || this.destroyed) return false;
    this.#dirty = true;
    return true;
  }

  dequeue(): void {
    this.#dirty = false;
  }

  /** Whether the raft log has appends of this peer that it has not acknowledged yet. */
  get appending(): boolean {
    return this.#appendsInFlight > 0;
  }

  beginAppend(): void {
    this.#appendsInFlight++;
  }

  finishAppend(): void {
    assert(this.#appendsInFlight > 0, 'an append finishes once');
    this.#appendsInFlight--;
  }

  /** The index of the last snapshot sent in the current term. That snapshot may still be in flight. */
  get sentSnapshotIndex(): number {
    return this.#sentSnapshotIndex;
  }

  onSnapshotSent({ id, storeId }: Omit<SnapshotRecipient, 'index'>, index: number): void {
    this.#sentSnapshotIndex = Math.max(this.#sentSnapshotIndex, index);
    this.#recipients = [...this.#recipients.filter((other) => other.id !== id), { id, storeId, index }];
  }

  /**
   * Returns the members that are catching up from a snapshot, and whose logs end before `index`. It forgets the others, and
   * those whose logs can no longer be continued.
   */
  catchingUpTo(index: number): readonly SnapshotRecipient[] {
    if (this.#recipients.length > 0) this.#updateRecipients(index);
    return this.#recipients;
  }

  #updateRecipients(goal: number): void {
    this.#recipients = this.#recipients.flatMap((recipient) => {
      const match = this.raft.peer(recipient.id)?.match ?? Number.POSITIVE_INFINITY;
      const index = Math.max(match, recipient.index);
      return match >= Math.max(goal, index) || index < this.apply.truncatedIndex ? [] : [{ ...recipient, index }];
    });
  }

  // ---- applied state

  get apply(): ApplyState {
    return this.#apply;
  }

  /** The term of the last applied entry. */
  get appliedTerm(): number {
    return this.#appliedTerm;
  }

  advanceApplied(index: number, term: number): void {
    assert(index <= this.raft.committed, 'only committed entries are applied');
    assert(term >= this.#appliedTerm, 'the terms of applied entries never decrease');
    this.#apply = { ...this.#apply, applied: index, appliedTerm: term };
    this.#appliedTerm = term;
  }

  /** Applies a change of the region. Buckets are valid for one version only. */
  setRegion(region: Region): void {
    assert(
      region.id === this.#region.id &&
        version(region) >= version(this.#region) &&
        confVer(region) >= confVer(this.#region),
      'the epoch of a region never decreases',
    );
    if (this.#region.regionEpoch?.version !== region.regionEpoch?.version) this.#buckets = undefined;
    this.#region = region;
  }

  /** The region's epoch at the start of this peer's log. */
  get logEpoch(): RegionEpoch | undefined {
    return this.#logEpoch;
  }

  /** At startup, restores the stored `logEpoch`. */
  restoreLogEpoch(epoch: RegionEpoch | undefined): void {
    this.#logEpoch = epoch;
  }

  /** Applies CompactLog. The entries stay in the raft log until the engine has persisted their effects. */
  truncateLog(index: number, term: number): void {
    assert(index > this.#apply.truncatedIndex && index <= this.applied, 'only applied entries are truncated');
    this.#apply = { ...this.#apply, truncatedIndex: index, truncatedTerm: term };
    this.storage.truncate(index, term);
  }

  /** Schedules the truncated entries to be dropped once the engine has persisted `sequence`. */
  compactLogAfter(sequence: number): void {
    this.#compactions.push({ sequence, index: this.#apply.truncatedIndex });
  }

  /** Whether a log compaction is scheduled. */
  get awaitsFlush(): boolean {
    return this.#compactions.length > 0;
  }

  /** Runs the scheduled log compactions that the engine's `persistedSequence` allows. */
  compactLog(persistedSequence: number): void {
    for (let next = this.#compactions[0]; next !== undefined; next = this.#compactions[0]) {
      if (next.sequence > persistedSequence) return;
      this.#compactions.shift();
      this.storage.dropCompacted(next.index);
    }
  }

  /** The ids of the regions related to this one by the last split. EpochNotMatch errors include them. */
  get siblings(): readonly number[] {
    return this.#siblings;
  }

  setSiblings(regionIds: readonly number[]): void {
    this.#siblings = regionIds;
  }

  /** The region's buckets (sub-ranges for parallel reads), if any. A follower receives them from the leader. */
  get buckets(): BucketMetaInit | undefined {
    return this.#buckets;
  }

  setBuckets(buckets: BucketMetaInit | undefined): void {
    this.#buckets = buckets;
  }

  /** Receives the writes applied to the region. Attach listeners with `listenTo`. */
  get changes(): ChangeListener | undefined {
    return this.#changes;
  }

  setChangeListener(listener: ChangeListener | undefined): void {
    this.#changes = listener;
  }

  // ---- writes

  /** The arrival time of the oldest write that has not been proposed. */
  get unproposedSinceMs(): number {
    return this.#unproposedSinceMs;
  }

  /** Whether a split, or a merge into this region, has been proposed and not yet applied. */
  get changingRange(): boolean {
    return this.#rangeIndex !== 0;
  }

  /** Whether this leader has proposed a change of the region's range, members or state that is not applied yet. */
  get changingRegion(): boolean {
    return this.#changeIndex > this.applied;
  }

  get unproposedBytes(): number {
    return this.#builder.empty ? 0 : this.#builder.sizeBytes;
  }

  /** The number of writes that are waiting for a result. */
  get waitingWrites(): number {
    return this.#building.length + this.proposals.writes;
  }

  /** The recent number of concurrent writers: the peak of `waitingWrites`, which halves with each smaller entry. */
  get writers(): number {
    return this.#writers;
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
      listener.written(proposalInMergingMode(this.#region.id));
      return;
    }
    const hasMoved = this.#buildingEpoch !== this.#region.regionEpoch || this.#buildingTerm !== this.raft.term;
    // A range deletion gets its own entry. TiKV executes it immediately and writes the rest of the entry later,
    // regardless of their order in the entry.
    const { deletesRange } = batch;
    // Allow for the tags and lengths that encoding adds to each operation, and for the entry's header.
    const isFull =
      this.#builder.sizeBytes + batch.sizeBytes + 24 * batch.count > Math.min(entryBytesMax, COMBINED_BYTES_MAX);
    if (!this.#builder.empty && (hasMoved || isFull || deletesRange)) this.flush(nowMs);
    if (this.#builder.empty) {
      this.#buildingEpoch = this.#region.regionEpoch;
      this.#buildingTerm = this.raft.term;
      this.#unproposedSinceMs = nowMs;
    }
    this.#builder.add(this.#region, batch);
    this.#building = withItem(this.#building, listener);
    this.#writers = Math.max(this.#writers, this.waitingWrites);
    if (deletesRange) this.flush(nowMs);
  }

  /** Proposes the batched writes as one entry. */
  flush(nowMs: number): void {
    if (this.#builder.empty) return;
    assert(this.#prepareIndex === 0, 'no write follows PrepareMerge');
    this.#writers = Math.max(this.#writers >> 1, this.waitingWrites);
    const listeners = this.#building;
    this.#building = noItems();
    const data = this.#builder.take();
    // The writes were validated in an earlier term. Another leader may have written since, and clients may have read
    // that.
    const isStale = this.#buildingTerm !== this.raft.term;
    // Only a single write can be too large. A batch of several was within the limit when it was built.
    const isTooLarge = listeners.length === 1 && data.length > this.#config.entryBytesMax;
    const result = isStale ? 'not-leader' : isTooLarge ? 'entry-too-large' : this.raft.propose(data);
    this.#track(result, data.length, listeners, nowMs);
  }

  /** `changes` names what the command changes in the region's metadata. */
  proposeAdmin(data: Uint8Array, changes: 'range' | 'state' | 'nothing', listener: WriteListener, nowMs: number): void {
    this.flush(nowMs);
    const result = this.raft.propose(data);
    if (changes === 'range' && result === 'ok') this.#rangeIndex = this.raft.lastIndex;
    if (changes !== 'nothing') this.#changeIndex = this.raft.lastIndex;
    this.#track(result, data.length, [listener], nowMs);
  }

  proposePrepareMerge(data: Uint8Array, listener: WriteListener, nowMs: number): void {
    const result = this.raft.propose(data);
    if (result === 'ok') this.#prepareIndex = this.raft.lastIndex;
    this.#changeIndex = this.raft.lastIndex;
    this.#track(result, data.length, [listener], nowMs);
  }

  proposeConfChange(change: Parameters<Raft['proposeConfChange']>[0], listener: WriteListener, nowMs: number): void {
    this.flush(nowMs);
    const result = this.raft.proposeConfChange(change);
    this.#changeIndex = this.raft.lastIndex;
    this.#track(result, 0, [listener], nowMs);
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
  onEntryApplied(index: number, term: number, error: RegionError | undefined, replies: Replies): void {
    if (index >= this.#rangeIndex) this.#rangeIndex = 0;
    if (index >= this.#prepareIndex) this.#prepareIndex = 0;
    for (let proposal = this.proposals.take(index); proposal !== undefined; proposal = this.proposals.take(index)) {
      assert(proposal.index === index, 'a proposal was skipped when its entry was applied');
      const mine = proposal.term === term;
      if (mine && term === this.raft.term && this.raft.isLeader) this.#renewLease(proposal.proposedMs);
      const outcome = mine ? error : staleCommand();
      replies.afterWrite((failure) => {
        proposal.written(failure ?? outcome);
      });
    }
  }

  // ---- ticks and state changes

  /** A region's only member need not wait for an election timeout, because it cannot disrupt another leader. */
  campaignIfAlone(): void {
    if (this.#region.peers.length === 1 && this.initialized) this.raft.campaign();
  }

  /** Stops applying at `index`. After the engine batch is written, call `notifyHalted` to fail the pending requests. */
  halt(index: number, reason: string): void {
    this.#halted = { index, reason };
    this.raft.retire();
  }

  notifyHalted(): void {
    const error = peerHalted(this);
    this.abandon(Number.POSITIVE_INFINITY, error.message ?? '');
    this.reads.fail(error);
  }

  tick(): void {
    this.storage.tick();
    this.raft.tick();
    if (this.#halted !== undefined || this.#integrity === 'awaiting-snapshot') {
      this.raft.requestSnapshot(this.leader !== undefined);
    }
    this.#silentTicks = this.raft.isLeader ? 0 : this.#silentTicks + 1;
    // A former leader that receives no messages cannot learn the outcome of its proposals. Their clients should retry
    // at the new leader instead of waiting for their deadlines.
    if (this.#silentTicks > 2 * this.#config.heartbeatTicks) {
      this.abandon(Number.POSITIVE_INFINITY, 'the leader stepped down and cannot reach the other peers');
    }
    const timeoutTicks = 2 * this.raft.electionTicks;
    if (this.reads.tick(this.#silentTicks, timeoutTicks)) this.reads.fail(notLeader(this.#region.id, this.leader));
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
    this.#changeIndex = 0;
    this.#sentSnapshotIndex = 0;
    this.#recipients = NO_RECIPIENTS;
    if (!this.raft.isLeader) this.reads.fail(notLeader(this.#region.id, this.leader));
  }

  /** Fails the proposals up to `index` as undetermined, because this store cannot learn whether they took effect. */
  abandon(index: number, message: string): void {
    for (let proposal = this.proposals.take(index); proposal !== undefined; proposal = this.proposals.take(index)) {
      proposal.written(undetermined(message));
    }
  }

  /** Destroys the peer and fails all pending requests with `error`. */
  end(error: RegionError): void {
    this.markDestroyed();
    this.abandon(Number.POSITIVE_INFINITY, error.message ?? 'the peer was destroyed');
    const building = this.#building;
    this.#building = noItems();
    if (!this.#builder.empty) this.#builder.take();
    for (const listener of building) listener.written(error);
    this.reads.fail(error);
  }
}

/**
 * Implements `RaftKv`, the interface through which commands reach a region. Requests are validated in TiKV's order. A
 * read under the leader's lease is served immediately, any other read after a ReadIndex round, and a write is
 * acknowledged when it is applied.
 *
 * Reads share one engine snapshot until the next write or the end of the event-loop iteration.
 */
import { assert, must, probe } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import type { WriteBatch } from '@tessera/engine';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import { type Context, DiskFullOpt, IsolationLevel } from '@tessera/proto/kvrpcpb';
import type { RangeFenceStepInit } from '@tessera/proto/metapb';
import {
  AdminCmdType,
  AdminRequest,
  FinishFlashbackRequest,
  PrepareFlashbackRequest,
  PrepareMergeRequest,
  ReadIndexRequest,
  type ReadIndexRequestInit,
} from '@tessera/proto/raft_cmdpb';
import {
  checkBatchKeys,
  checkContext,
  epochNotMatch,
  flashbackRejection,
  lossOfFence,
  notLeader,
  proposalInMergingMode,
  type RaftKv,
  type ReadGrant,
  type RegionError,
  type RegionRejection,
  type RegionSnapshot,
  raftEntryTooLarge,
  readIndexNotReady,
  regionNotFound,
  staleCommand,
  storeIsClosing,
  type WriteListener,
} from '@tessera/storage';
import { changeFlaw, encodeChange, transferFlaw } from './admin/admin-check.ts';
import { beginTransfer } from './admin/leader-transfer.ts';
import { prepareFlaw, proposePrepareMerge } from './admin/merge-proposal.ts';
import { proposeSplit } from './admin/split-proposal.ts';
import { longestLogFirst } from './admin/successors.ts';
import { tableFlaw } from './apply/ingestion.ts';
import { peerHalted, raftstoreIsBusy } from './common/errors.ts';
import type { Peer } from './peer/peer.ts';
import { refusedByLock, WaitingRead } from './peer/waiting-read.ts';
import type { RaftStore } from './raftstore.ts';
import { ReadCounts } from './read-counts.ts';
import { encodeAdmin, encodeTables } from './region/command.ts';
import { confVer, peerById, sameEpoch, splitRegion } from './region/region.ts';
import { RegionView, SharedData } from './region-view.ts';

const FLASHBACK_ADMIN: ReadonlySet<number> = new Set([AdminCmdType.PrepareFlashback, AdminCmdType.FinishFlashback]);

// HOT: every request passes here.
export class RegionKv implements RaftKv {
  readonly reads = new ReadCounts();
  /** Rejects writes into key ranges that are being deleted. Undefined while there is no such range. */
  fence: ((regionId: number, batch: WriteBatch) => RegionError | undefined) | undefined = undefined;
  readonly #store: RaftStore;
  #shared: SharedData | undefined;
  #dropDeferred = false;
  readonly #endIteration = (): void => {
    this.#dropDeferred = false;
    this.#drop();
  };

  constructor(store: RaftStore) {
    this.#store = store;
    store.beforeWrite = () => this.#drop();
  }

  check(context: Context): RegionError | undefined {
    return this.#checkWrite(context, this.#store.peers.get(context.regionId));
  }

  read(context: Context, lockCheck?: ReadIndexRequestInit, readTs?: bigint): ReadGrant {
    const peer = this.#store.peers.get(context.regionId);
    const { reads } = this;
    reads.all++;
    const error = this.#checkRead(context, peer, readTs);
    if (error !== undefined) return reads.refuse(error);
    assert(peer !== undefined, 'a validated context has a peer');
    const check = context.replicaRead ? lockCheck : undefined;
    // A leader checks its own in-memory locks. A follower sends the check with its ReadIndex request.
    if (check !== undefined && peer.isLeader) {
      const request = ReadIndexRequest.decode(ReadIndexRequest.encode(check));
      const lock = this.#store.observer.readIndex?.(peer.region.id, request);
      if (lock !== undefined) return refusedByLock(lock);
    }
    const leased = !context.replicaRead && this.#store.hasLease(peer);
    if (leased && (peer.raft.committed === peer.applied || mayOvertakeApply(peer, context, readTs))) {
      probe('a read overtook apply', peer.raft.committed !== peer.applied);
      reads.leased++;
      return this.#view(peer);
    }
    reads.wait(context.replicaRead, leased);
    const sinceMs = this.#store.nowMs();
    const read = new WaitingRead(() => {
      reads.waited.current?.(this.#store.nowMs() - sinceMs);
      return this.#again(context, readTs);
    }, check);
    if (leased) peer.reads.addApplied(read);
    else if (!peer.reads.add(read)) return { kind: 'refused', error: raftstoreIsBusy() };
    this.#store.activate(peer, true);
    return read;
  }

  readLocal(context: Context, readTs?: bigint): RegionSnapshot | RegionRejection {
    return this.reads.local(this.#again(context, readTs));
  }

  /** Returns a snapshot of the data that the region's replica has applied, whether or not it is the leader. */
  localSnapshot(regionId: number): RegionSnapshot | RegionRejection {
    const peer = this.#store.peers.get(regionId);
    return peer === undefined ? { kind: 'refused', error: regionNotFound(regionId) } : this.#view(peer);
  }

  /** Validates the request again after the ReadIndex round, because the region may have changed. */
  #again(context: Context, readTs: bigint | undefined): RegionSnapshot | RegionRejection {
    const peer = this.#store.peers.get(context.regionId);
    const error = this.#checkRead(context, peer, readTs);
    if (error !== undefined) return { kind: 'refused', error };
    assert(peer !== undefined, 'a validated context has a peer');
    if (context.replicaRead) this.reads.followerServed++;
    return this.#view(peer);
  }

  write(context: Context, batch: WriteBatch, listener: WriteListener, term = 0): void {
    const peer = this.#store.peers.get(context.regionId);
    let error = this.#checkWrite(context, peer);
    if (error === undefined && term !== 0 && term !== peer?.term) error = staleCommand();
    if (error === undefined && peer !== undefined) {
      if (batch.sizeBytes > this.#store.config.entryBytesMax)
        error = raftEntryTooLarge(peer.region.id, batch.sizeBytes);
      else error = checkBatchKeys(batch, peer.region);
    }
    if (this.fence !== undefined) error ??= this.fence(context.regionId, batch);
    if (error === undefined && this.#store.busy) error = raftstoreIsBusy();
    error ??= this.#store.pressure.refusal();
    if (error === undefined && peer !== undefined && batch.count > 0 && !this.#store.space.isPlenty) {
      error = this.#store.space.refusal(peer, context.diskFullOpt);
      if (error !== undefined) this.#leaveFullDisk(peer);
    }
    if (error !== undefined || batch.count === 0 || peer === undefined) {
      listener.written(error);
      return;
    }
    peer.write(batch, listener, this.#store.nowMs());
    this.#store.activate(peer);
  }

  /**
   * Runs ChangePeerV2, BatchSplit, PrepareMerge, TransferLeader, PrepareFlashback or FinishFlashback. The listener is
   * called when the command is applied or rejected. For a transfer, it is called when the transfer starts, and the next
   * `leaderChanged` event reports the outcome.
   */
  admin(context: Context, request: AdminRequest, listener: WriteListener): void {
    const peer = this.#store.peers.get(context.regionId);
    const error = this.#checkAdmin(context, peer, request);
    if (error !== undefined || peer === undefined) {
      listener.written(error ?? regionNotFound(context.regionId));
      return;
    }
    const { prepareMerge } = request;
    if (prepareMerge?.target !== undefined) {
      proposePrepareMerge(this.#store, peer, prepareMerge.target, listener);
      return;
    }
    const nowMs = this.#store.nowMs();
    switch (request.cmdType) {
      case AdminCmdType.TransferLeader:
        beginTransfer(
          this.#store,
          peer,
          must(peerById(peer.region, request.transferLeader?.peer?.id ?? 0), 'the target was checked'),
        );
        listener.written(undefined);
        break;
      case AdminCmdType.ChangePeerV2:
        peer.proposeConfChange(encodeChange(peer, request), listener, nowMs);
        break;
      case AdminCmdType.BatchSplit:
        proposeSplit(this.#store, peer, must(request.splits, 'the splits were checked'), listener);
        break;
      default:
        peer.proposeAdmin(encodeAdmin(peer.region, request), 'state', listener, nowMs);
    }
    this.#store.activate(peer);
  }

  setFlashback(context: Context, startTs: bigint, listener: WriteListener): void {
    const request = new AdminRequest();
    request.cmdType = startTs === 0n ? AdminCmdType.FinishFlashback : AdminCmdType.PrepareFlashback;
    if (startTs !== 0n) request.prepareFlashback = Object.assign(new PrepareFlashbackRequest(), { startTs });
    else request.finishFlashback = new FinishFlashbackRequest();
    this.admin(context, request, listener);
  }

  /** A step is allowed on a full disk, because a range deletion needs it to free space. */
  stepFence(context: Context, rangeFenceStep: RangeFenceStepInit, listener: WriteListener): void {
    const peer = this.#store.peers.get(context.regionId);
    const error = this.#check(context, peer, false);
    if (error !== undefined || peer === undefined) {
      listener.written(error);
      return;
    }
    peer.proposeAdmin(encodeAdmin(peer.region, { rangeFenceStep }), 'state', listener, this.#store.nowMs());
    this.#store.activate(peer);
  }

  /** Atomically ingests SST files that have been uploaded to all members. The listener is called as for a write. */
  ingest(context: Context, metas: readonly SSTMeta[], listener: WriteListener): void {
    const peer = this.#store.peers.get(context.regionId);
    let error = this.#checkWrite(context, peer) ?? this.#store.pause.refusal('tables');
    if (error === undefined && this.#store.busy) error = raftstoreIsBusy();
    if (peer !== undefined) {
      for (const meta of metas) error ??= tableFlaw(meta, peer.region);
      error ??= this.#store.space.refusal(peer, context.diskFullOpt);
    }
    if (error !== undefined || peer === undefined || metas.length === 0) {
      listener.written(error);
      return;
    }
    peer.proposeAdmin(encodeTables(peer.region, metas), 'nothing', listener, this.#store.nowMs());
    this.#store.activate(peer);
  }

  changesRange(regionId: number): boolean {
    return this.#store.peers.get(regionId)?.changingRange === true;
  }

  /** Returns the error for a command with this context, or undefined if the local leader can run it. */
  refusal(context: Context): RegionError | undefined {
    return this.#checkWrite(context, this.#store.peers.get(context.regionId));
  }

  /** Transfers leadership to a peer that has disk space for the write that this leader has just rejected. */
  #leaveFullDisk(peer: Peer): void {
    const successors = longestLogFirst(peer, this.#store.space.successorsOf(peer));
    const to = successors.find((one) => transferFlaw(this.#store, peer, one) === undefined);
    if (to !== undefined && peer.raft.transferee === 0 && !this.#store.pause.active)
      beginTransfer(this.#store, peer, to);
    this.#store.activate(peer);
  }

  #checkRead(context: Context, peer: Peer | undefined, readTs: bigint | undefined): RegionError | undefined {
    const error = this.#check(context, peer, true);
    return error ?? (peer === undefined ? undefined : flashbackRejection(peer.region, context, true, readTs));
  }

  #checkWrite(context: Context, peer: Peer | undefined): RegionError | undefined {
    const error = this.#check(context, peer, false);
    if (error !== undefined || peer === undefined) return error;
    const lost = context.rangeFence === undefined ? undefined : lossOfFence(peer.region, context.rangeFence);
    return lost ?? flashbackRejection(peer.region, context, false);
  }

  #check(context: Context, peer: Peer | undefined, isRead: boolean): RegionError | undefined {
    if (this.#store.stopped) return storeIsClosing();
    const error = checkContext(context, this.#store.storeId, peer, isRead);
    if (error?.epochNotMatch !== undefined && peer !== undefined) {
      return epochNotMatch(context.regionEpoch, peer.region, this.#store.replicas.withSiblings(peer.region.id));
    }
    if (
      peer?.halted !== undefined &&
      (error === undefined || (error.notLeader !== undefined && peer.leader === undefined))
    ) {
      return peerHalted(peer);
    }
    if (error !== undefined || peer === undefined) {
      // A region that has a request and no leader elects one now, ahead of those that are queued to be woken.
      if (error?.notLeader !== undefined && peer?.asleep === true && this.#store.hibernation.lacksLeader(peer))
        this.#store.activate(peer);
      return error;
    }
    const regionId = context.regionId;
    if (!peer.initialized)
      return { message: `region ${regionId} not initialized yet`, regionNotInitialized: { regionId } };
    if (peer.forced || this.#store.config.isRecovering)
      return { message: `region ${regionId} is in recovery progress`, recoveryInProgress: { regionId } };
    if (this.#store.amnesia.withholds(peer)) {
      const message = `region ${regionId} is not served until PD confirms that this store still has its only voter`;
      return { ...notLeader(regionId, undefined), message };
    }
    if (!peer.isLeader && this.#store.diskHealth.condition === 'stalled') return notLeader(regionId, peer.leader);
    if (peer.installing) return { message: `peer ${peer.peerId} is applying snapshot` };
    if (isRead && peer.refusesReads) {
      // Every client retries NotLeader, at the named leader or after a backoff.
      const message = `peer ${peer.peerId} of region ${regionId} is quarantined because of a corrupt file`;
      return { ...notLeader(regionId, peer.isLeader ? undefined : peer.leader), message };
    }
    const full = isRead && context.replicaRead && !peer.isLeader ? this.#store.space.replicaRejection() : undefined;
    if (full !== undefined) return full;
    // A merge that is only proposed does not block reads. They wait for all committed entries, and this leader is the
    // first to know when PrepareMerge commits.
    if (isRead) return peer.merge === undefined ? undefined : readIndexNotReady(regionId);
    return peer.merging ? proposalInMergingMode(regionId) : undefined;
  }

  #checkAdmin(context: Context, peer: Peer | undefined, request: AdminRequest): RegionError | undefined {
    const error = this.#check(context, peer, false);
    if (error !== undefined || peer === undefined) return error;
    const { region } = peer;
    const sent = context.regionEpoch;
    const isFlashback = FLASHBACK_ADMIN.has(request.cmdType);
    const inFlashback = isFlashback ? undefined : flashbackRejection(region, context, false);
    if (inFlashback !== undefined) return inFlashback;
    const paused = this.#store.pause.refusal(request.cmdType);
    if (paused !== undefined) return paused;
    switch (request.cmdType) {
      case AdminCmdType.TransferLeader:
        return refusal(transferFlaw(this.#store, peer, request.transferLeader?.peer));
      case AdminCmdType.ChangePeerV2:
        if (sent?.confVer !== confVer(region)) return epochNotMatch(sent, region, [region]);
        return refusal(changeFlaw(peer, request) ?? this.#store.repairs.removalFlaw(peer, request));
      case AdminCmdType.BatchSplit: {
        if (!sameEpoch(sent, region.regionEpoch)) return epochNotMatch(sent, region, [region]);
        if (request.splits === undefined) return refusal('invalid BatchSplit request: the splits field is missing');
        const result = splitRegion(region, request.splits);
        if (typeof result === 'string') return refusal(result);
        return this.#store.space.refusal(peer, DiskFullOpt.AllowedOnAlmostFull);
      }
      case AdminCmdType.PrepareMerge: {
        if (!sameEpoch(sent, region.regionEpoch)) return epochNotMatch(sent, region, [region]);
        return (
          this.#store.space.refusal(peer, DiskFullOpt.AllowedOnAlmostFull) ??
          refusal(prepareFlaw(this.#store, peer, request.prepareMerge ?? new PrepareMergeRequest()))
        );
      }
      case AdminCmdType.PrepareFlashback:
      case AdminCmdType.FinishFlashback:
        return sameEpoch(sent, region.regionEpoch) ? undefined : epochNotMatch(sent, region, [region]);
      default:
        return refusal(`unsupported admin command ${request.cmdType}`);
    }
  }

  #view(peer: Peer): RegionSnapshot | RegionRejection {
    if (this.#shared === undefined) {
      try {
        this.#shared = new SharedData(this.#store.engine.snapshot());
      } catch (error) {
        // The engine has stopped because of a background error.
        this.#store.fail(error);
        return { kind: 'refused', error: storeIsClosing() };
      }
    }
    if (!this.#dropDeferred) {
      this.#dropDeferred = true;
      this.#store.env.tasks.defer(this.#endIteration);
    }
    return new RegionView(this.#store.engine, peer, this.#shared);
  }

  #drop(): void {
    this.#shared?.release();
    this.#shared = undefined;
  }
}

/**
 * Whether a lease read may run before the committed entries are applied. A read at a timestamp may, because a lock
 * covers every key that those entries commit (invariant 7 of DESIGN.md).
 */
function mayOvertakeApply(peer: Peer, { isolationLevel }: Context, readTs: bigint | undefined): boolean {
  return readTs !== undefined && readTs !== TS_MAX && isolationLevel === IsolationLevel.SI && !peer.changingRegion;
}

function refusal(message: string | undefined): RegionError | undefined {
  return message === undefined ? undefined : { message };
}

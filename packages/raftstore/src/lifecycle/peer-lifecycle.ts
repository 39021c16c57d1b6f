/**
 * Creates, changes and destroys the peers of a store: the side effects of applied entries (`ApplyTarget`), splits,
 * snapshot installation and removal. Each step is durable in the engine before other peers can rely on it.
 */
import { assert, must } from '@tessera/base';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { Region } from '@tessera/proto/metapb';
import type { CommitMergeRequest, VerifyHashRequest } from '@tessera/proto/raft_cmdpb';
import { PeerState } from '@tessera/proto/raft_serverpb';
import type { Entry, Message, Snapshot } from '@tessera/raft';
import { epochNotMatch, type RegionError, regionNotFound } from '@tessera/storage';
import type { Merging } from '../admin/merging.ts';
import type { ApplyTarget } from '../apply/apply.ts';
import type { ApplyQueue } from '../apply/apply-queue.ts';
import type { ConsistencyCheck } from '../apply/consistency.ts';
import type { Outcome } from '../apply/ingestion.ts';
import type { LogGc } from '../apply/log-gc.ts';
import type { Amnesia } from '../liveness/amnesia.ts';
import type { Hibernation } from '../liveness/hibernation.ts';
import type { Outbox } from '../outbound/outbox.ts';
import { acceptTransfer } from '../outbound/transfer-offer.ts';
import type { Peer } from '../peer/peer.ts';
import { isOnlyVoter } from '../region/amnesia-record.ts';
import type { ApplyState } from '../region/local-state.ts';
import {
  initialApplyState,
  putApplyState,
  putRegionState,
  putTombstone,
  type Tombstone,
} from '../region/local-state.ts';
import { confVer, isInitialized, newEpoch, newRegion, peerById, peerOnStore } from '../region/region.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { ApplyContext } from '../store/apply-context.ts';
import type { DiskSpace } from '../store/disk-space.ts';
import type { WritingStore } from '../store/store-core.ts';
import { deleteData } from './snapshot-install.ts';

interface StoreOfPeers extends WritingStore {
  readonly amnesia: Amnesia;
  readonly applies: ApplyQueue;
  readonly consistency: ConsistencyCheck;
  readonly gc: LogGc;
  readonly hibernation: Hibernation;
  readonly merging: Merging;
  readonly outbox: Outbox;
  readonly snapshots: Snapshots;
  readonly space: DiskSpace;
  /** The user data applied on this store since it started. */
  readonly written: { bytes: number; keys: number };
  createPeer(peerId: number, region: Region, apply: ApplyState, restarted?: boolean): Peer;
}

export class PeerLifecycle implements ApplyTarget {
  readonly context: ApplyContext;
  readonly #store: StoreOfPeers;

  constructor(store: StoreOfPeers) {
    this.#store = store;
    this.context = store.applyContext;
  }

  onEntry(regionId: number, entry: Entry): void {
    this.#store.observer.applied?.(regionId, entry);
  }

  onData(bytes: number, keys: number): void {
    const { space, written } = this.#store;
    space.wrote(bytes);
    written.bytes += bytes;
    written.keys += keys;
  }

  onRegion(peer: Peer, before: Region): void {
    const { regions } = this.#store;
    if (isInitialized(before)) regions.remove(peer, before);
    regions.add(peer);
    peer.updateTimeouts(this.#store.remoteStores);
    this.#store.replicationMode.assignCommitGroups(peer);
    if (before.startKey !== peer.region.startKey || before.endKey !== peer.region.endKey) peer.stats.resized();
    this.#store.merging.moved(peer.region.id);
    this.#store.observer.regionChanged?.(peer.region);
    if (!isOnlyVoter(before, this.#store.storeId) && isOnlyVoter(peer.region, this.#store.storeId))
      this.#store.amnesia.onLastVoter(peer);
    // If the raft log is lost, only the engine can show that other voters are able to restore it.
    if (isOnlyVoter(before, this.#store.storeId) && !isOnlyVoter(peer.region, this.#store.storeId)) {
      this.context.afterWrite(() => this.#store.flushEngine(() => {}));
    }
    if (!peer.isLeader) return;
    // TiKV's PD cancels a merge operator as stale if it sees the `conf_ver` of PrepareMerge. As in TiKV, only a periodic
    // heartbeat or a new leader reports that epoch, so that PD still tracks a source whose merge is blocked.
    if (peer.merge === undefined) this.#store.observer.heartbeatDue?.(peer.region.id);
    for (const removed of before.peers) {
      if (peerById(peer.region, removed.id) === undefined && removed.id !== peer.peerId) {
        this.#store.outbox.notifyRemoved(peer.region, removed, peer.peerId);
        this.#store.hibernation.fortification.removed(peer, removed);
      }
    }
  }

  onHalted(peer: Peer): void {
    const { halted, peerId, region } = peer;
    this.#store.env.log.error?.('raftstore: peer halted because it cannot apply an entry', {
      region: region.id,
      peer: peerId,
      index: halted?.index,
      reason: halted?.reason,
    });
    this.context.afterWrite(() => peer.notifyHalted());
  }

  onTransferOrder(peer: Peer, term: number): void {
    this.context.afterWrite(() => {
      if (term === peer.term) acceptTransfer(this.#store, peer, true);
    });
  }

  onTruncated(peer: Peer): void {
    this.#store.gc.onTruncated(peer);
  }

  onSplit(peer: Peer, created: readonly Region[]): void {
    peer.setSiblings(created.map(({ id }) => id));
    const children: Peer[] = [];
    for (const region of created) {
      const self = must(
        peerOnStore(region, this.#store.storeId),
        'a region created by a split has a peer on this store',
      );
      const early = this.#store.peers.get(region.id);
      // The new region's peer was removed from this store before the split was applied here, or a newer peer is
      // expected.
      if (
        this.#store.tombstones.has(region.id) ||
        this.#store.ending.has(region.id) ||
        (early?.peerId ?? 0) > self.id
      ) {
        deleteData(this.context.batch, region);
        continue;
      }
      assert(early?.initialized !== true, 'a region created by a split already exists');
      if (early !== undefined) {
        early.end(regionNotFound(region.id));
        this.#store.snapshots.drop(region.id);
        this.#store.merging.ended(early);
      }
      putRegionState(this.context.batch, region, PeerState.Normal, region.regionEpoch);
      putApplyState(this.context.batch, region.id, initialApplyState());
      // The early peer may have promised a leader not to vote, so the child rejects candidates for an election timeout,
      // as after a restart. A peer at term 0 has received only pre-votes, which promise nothing.
      const mayHavePromised = early !== undefined && early.term > 0;
      const child = this.#store.createPeer(self.id, region, initialApplyState(), mayHavePromised);
      child.setSiblings([peer.region.id]);
      // Any of the new regions may hold the unchecked data.
      child.stats.bytesSinceCheck = peer.stats.bytesSinceCheck;
      // The child must not write to its log before the split is durable. If a crash undid the split, no peer would
      // honor the votes and acknowledgements in that log.
      child.awaitSplit();
      // Messages that were sent to an older peer of the region do not apply to this one.
      const awaited = early?.peerId === self.id ? early.storage.awaited : undefined;
      if (awaited?.append !== undefined) child.raft.step(awaited.append);
      if (awaited?.voteRequest !== undefined) this.#replayVoteRequest(child, awaited.voteRequest);
      children.push(child);
    }
    this.#store.observer.split?.(peer.region, created);
    if (children.length === 0) return;
    // The children campaign even if the parent loses its leadership meanwhile. No other peer would campaign before an
    // election timeout, and the in-memory locks have moved to the children on this store.
    const leads = peer.isLeader;
    this.context.afterWrite(() => this.#store.flushEngine(() => this.#begin(children, leads)));
  }

  /**
   * Passes a vote request to the peer that replaced its recipient, because a destroyed peer sends no response.
   *
   * The child inherits the early peer's vote from the raft log, where it may not be synced yet. The child would grant
   * the same vote again without a write of its own to wait for, so the request waits for a sync.
   */
  #replayVoteRequest(child: Peer, request: Message): void {
    this.#store.raftLog.flush((error) => {
      if (error !== undefined) this.#store.fail(error);
      this.#store.guard(() => {
        if (child.destroyed) return;
        child.raft.step(request);
        this.#store.markDirty(child);
      });
    });
  }

  /** Starts the new regions once the split is durable. */
  #begin(children: readonly Peer[], leads: boolean): void {
    for (const child of children) {
      child.onSplitDurable();
      if (child.destroyed) continue;
      // When a split is replayed after a crash, the parent has no leader yet. A sole member can campaign regardless.
      if (leads || child.region.peers.length === 1) child.raft.campaign();
      this.#store.markDirty(child);
    }
  }

  /** Writes the entries applied so far, so that the engine holds exactly the data to be hashed. */
  onComputeHash(peer: Peer, context: Uint8Array): void {
    putApplyState(this.context.batch, peer.region.id, peer.apply);
    this.context.write();
    const { consistency } = this.#store;
    if (context.length === 0) consistency.compute(peer, peer.applied + 1);
    else consistency.onRequested.current?.(peer, peer.applied + 1, context);
  }

  onVerifyHash(peer: Peer, request: VerifyHashRequest): void {
    // A mismatch stops the store, which must not happen in the middle of a batch.
    this.context.afterWrite(() => this.#store.consistency.verify(peer.region.id, request));
  }

  onRemoved(peer: Peer): void {
    const { region, logEpoch } = peer;
    this.#end(peer, { region, logEpoch, mergedInto: undefined });
  }

  onTables(peer: Peer, index: number, metas: readonly SSTMeta[]): Outcome {
    peer.stats.ingestions++;
    const outcome = this.#store.applies.ingestion.take(peer, index, metas);
    if (outcome === 'ingested') this.#store.observer.ingested?.(peer.region, metas);
    return outcome;
  }

  // ---- merges

  onPrepared(peer: Peer): void {
    const { merging } = this.#store;
    merging.applied.prepare++;
    merging.prepared(peer);
    this.context.afterWrite(() => merging.check(peer));
  }

  onRolledBack(peer: Peer): void {
    const { merging, observer } = this.#store;
    merging.applied.rollback++;
    merging.rolledBack(peer);
    observer.mergeOver?.(peer.region.id);
  }

  sourceOf(peer: Peer, request: CommitMergeRequest): Peer | undefined {
    return this.#store.merging.sourceOf(peer, request);
  }

  onMerge(peer: Peer, source: Peer, merged: Region): void {
    this.#store.merging.applied.commit++;
    this.#store.observer.merged?.(merged, source.region);
    const { region, logEpoch } = source;
    const error = epochNotMatch(undefined, region, [merged]);
    this.#end(source, { region, logEpoch, mergedInto: peer.region }, { keepsData: true, error });
    // The split checker has not seen the added range yet.
    peer.stats.bytesSinceCheck = Math.max(peer.stats.bytesSinceCheck, this.#store.config.splitCheckDiffBytes);
  }

  /** Adds the destruction of `source` to the batch, because the snapshot being installed contains its data. */
  replace(source: Peer): void {
    const { region, logEpoch, mergedInto } = source;
    this.#end(source, { region, logEpoch, mergedInto });
  }

  /** Destroys a source that was merged on other stores and that no local target needs. */
  destroyMerged(source: Peer, mergedInto: Region): void {
    const { region, logEpoch } = source;
    this.#endNow(source, { region, logEpoch, mergedInto });
  }

  // ---- snapshots

  /**
   * Returns undefined if no snapshot can be taken now, and raft retries later. For example, the engine lags behind the
   * peer's applied index while entries are being applied.
   */
  snapshot(peer: Peer, to: number): Snapshot | undefined {
    const { applies, merging, snapshots } = this.#store;
    if (peer.quarantined) return undefined;
    return this.context.batch.count > 0 || applies.ingestion.holds(peer) || !merging.maySend(peer)
      ? undefined
      : snapshots.make(peer, to);
  }

  forgetIncoming(peer: Peer): void {
    this.#thaw(peer);
    peer.discardSnapshot();
    this.#store.regions.unexpect(peer.region.id);
    this.#store.snapshots.drop(peer.region.id);
  }

  /** Unfreezes the sources that a discarded snapshot would have replaced. */
  #thaw(peer: Peer): void {
    for (const source of peer.replaces) {
      source.unfreeze();
      this.#store.markDirty(source);
    }
  }

  // ---- destruction

  /** Destroys a stale peer. `removedAt` is a confVer at which it is no longer a member. */
  destroy(peer: Peer, removedAt: number): void {
    const { region } = peer;
    const epoch = newEpoch(Math.max(removedAt, confVer(region)), region.regionEpoch?.version ?? 0);
    const last = newRegion(region.id, region.startKey, region.endKey, epoch, []);
    // This store did not apply the entries that led to this epoch.
    this.#endNow(peer, { region: last, logEpoch: epoch, mergedInto: peer.mergedInto });
  }

  #endNow(peer: Peer, tombstone: Tombstone): void {
    assert(this.context.batch.count === 0, 'a peer is destroyed only while the apply batch is empty');
    this.#end(peer, tombstone);
    this.context.write();
    this.#store.applies.drop(peer);
  }

  /** Adds the tombstone and the data deletion to the batch. The raft log is removed once they are durable. */
  #end(
    peer: Peer,
    tombstone: Tombstone,
    { keepsData, error }: { keepsData?: boolean; error?: RegionError } = {},
  ): void {
    const { id } = tombstone.region;
    this.#thaw(peer);
    this.#store.peers.delete(id);
    this.#store.hibernation.end(peer);
    this.#store.consistency.forget(id);
    if (peer.initialized) this.#store.regions.remove(peer, peer.region);
    this.#store.regions.unexpect(id);
    this.#store.snapshots.drop(id);
    this.#store.tombstones.set(id, tombstone);
    this.#store.merging.ended(peer);
    this.#store.ending.add(id);
    putTombstone(this.context.batch, tombstone);
    if (peer.initialized && keepsData !== true) deleteData(this.context.batch, peer.region);
    peer.markDestroyed();
    this.context.afterWrite(() => {
      peer.end(error ?? regionNotFound(id));
      this.#store.flushEngine(() => {
        assert(!this.#store.peers.has(id), 'a region is not recreated before its old log is removed');
        this.#store.raftLog.remove(id);
        this.#store.ending.delete(id);
      });
    });
    this.#store.schedule();
    this.#store.observer.destroyed?.(id, peer.peerId);
  }
}

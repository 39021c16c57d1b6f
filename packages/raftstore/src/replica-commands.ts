/**
 * What the rest of the store may do to its replicas, apart from the reads, writes and admin commands of `RegionKv`. A
 * command names its region by id, and does nothing if the region has no replica on this store.
 */
import type { BucketMetaInit, Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import type { RowSampler } from '@tessera/storage';
import type { ReportingStore } from './admin/region-stats.ts';
import {
  countQuery,
  type RegionFacts,
  type StoreReads,
  takeRegionFacts,
  takeStoreReads,
} from './admin/region-stats.ts';
import { moveLeaders } from './admin/successors.ts';
import type { ConsistencyCheck } from './apply/consistency.ts';
import { listenTo, stopListening } from './apply/listeners.ts';
import type { ChangeListener } from './common/ports.ts';
import {
  finishSnapshot,
  openSnapshot,
  type ReceivingStore,
  receiveMessages,
  removeStalePeer,
} from './inbound/receive.ts';
import type { SnapshotReceiver } from './snapshot/snapshot-receiver.ts';

type CommandedStore = ReceivingStore & ReportingStore & { readonly consistency: ConsistencyCheck; schedule(): void };

export class ReplicaCommands {
  readonly #store: CommandedStore;

  constructor(store: CommandedStore) {
    this.#store = store;
  }

  // ---- input from other stores (`inbound/receive.ts`)

  receiveMessages(messages: readonly RaftMessage[]): void {
    receiveMessages(this.#store, messages);
  }

  openSnapshot(head: RaftMessage): SnapshotReceiver | undefined {
    return openSnapshot(this.#store, head);
  }

  finishSnapshot(head: RaftMessage, receiver: SnapshotReceiver): Promise<boolean> {
    return finishSnapshot(this.#store, head, receiver);
  }

  removeStalePeer(regionId: number, peerId: number, confVerKnown: number): boolean {
    return removeStalePeer(this.#store, regionId, peerId, confVerKnown);
  }

  // ---- statistics for PD (`admin/region-stats.ts`)

  countQuery(regionId: number, kind: number, count: number): void {
    countQuery(this.#store, regionId, kind, count);
  }

  /** Has the region's long reads report their rows to `sampler`. */
  setRowSampler(regionId: number, sampler: RowSampler | undefined): void {
    const peer = this.#store.peers.get(regionId);
    if (peer !== undefined) peer.stats.sampler = sampler;
  }

  takeRegionFacts(regionId: number): RegionFacts | undefined {
    const peer = this.#store.peers.get(regionId);
    return peer && takeRegionFacts(this.#store, peer);
  }

  takeStoreReads(): StoreReads {
    return takeStoreReads(this.#store);
  }

  // ---- leadership

  campaign(regionId: number): void {
    const peer = this.#store.peers.get(regionId);
    if (peer === undefined) return;
    if (!peer.isLeader) peer.raft.campaign();
    this.#store.activate(peer);
  }

  /**
   * Calls `transfer` with the best successor of each leader that a live store accepted by `canTakeOver` can take.
   * Returns the number of leaders that are being transferred, which is at most `limit`.
   */
  evictLeaders(
    limit: number,
    canTakeOver: (storeId: number) => boolean,
    transfer: (region: Region, successor: MetaPeer) => void,
  ): number {
    return moveLeaders(this.#store, {
      limit,
      countsPending: true,
      canTakeOver,
      transfer: ({ region }, [successor]) => {
        transfer(region, successor);
        return true;
      },
    });
  }

  // ---- applied data

  /** The listener receives every entry from the next one on, until `stopListening`. */
  listenTo(regionId: number, listener: ChangeListener): void {
    const peer = this.#store.peers.get(regionId);
    if (peer !== undefined) listenTo(peer, listener);
  }

  stopListening(regionId: number, listener: ChangeListener): void {
    stopListening(this.#store.peers.get(regionId), listener);
  }

  /** Sets the region's buckets and sends them to its followers. */
  publishBuckets(regionId: number, buckets: BucketMetaInit): void {
    const peer = this.#store.peers.get(regionId);
    if (peer === undefined) return;
    peer.setBuckets(buckets);
    this.#store.outbox.broadcastBuckets(peer);
    this.#store.schedule();
  }

  forgetBuckets(regionId: number): void {
    this.#store.peers.get(regionId)?.setBuckets(undefined);
  }

  async findMiddleKey(regionId: number): Promise<Uint8Array | undefined> {
    const peer = this.#store.peers.get(regionId);
    return peer && (await this.#store.splits.halve(peer));
  }

  /** Proposes a consistency check and returns its index, or undefined if the leader has rejected it. */
  requestConsistencyCheck(regionId: number, context: Uint8Array): number | undefined {
    const peer = this.#store.peers.get(regionId);
    return peer && this.#store.consistency.request(peer, context);
  }
}

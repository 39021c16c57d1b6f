/**
 * Collects the messages of one iteration, so that each store gets one transport call. Snapshots are sent separately.
 */
import type { DiskHealth } from '@tessera/env';
import type { DiskUsage } from '@tessera/proto/disk_usage';
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import { ExtraMessage, ExtraMessageType, RaftMessage, RefreshBuckets } from '@tessera/proto/raft_serverpb';
import { type Message, MessageType } from '@tessera/raft';
import { electionMsOf, type RaftstoreConfig } from '../common/config.ts';
import type { Transport } from '../common/ports.ts';
import { encodeLivenessHeartbeat, type RemoteStores } from '../common/remote-stores.ts';
import { encodeStatus } from '../common/store-status.ts';
import type { Peer } from '../peer/peer.ts';
import { newEpoch, newPeer, peerById } from '../region/region.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { ReplicationModeState } from '../store/replication-mode.ts';
import { DeferredAppends } from './deferred-appends.ts';

/** The parts of the store that the outbox uses. */
interface Sender {
  readonly storeId: number;
  readonly config: RaftstoreConfig;
  readonly snapshots: Snapshots;
  readonly remoteStores: RemoteStores;
  readonly replicationMode: ReplicationModeState;
  readonly amnesia: { positionsFor(storeId: number): Uint8Array };
  readonly hibernation: {
    readonly incarnation: number;
    readonly fortification: { extendLivenessHeartbeat(storeId: number, heartbeat: Uint8Array): Uint8Array };
  };
  readonly diskHealth: DiskHealth;
  readonly isStopping: boolean;
  readonly plannedStops: { needs(storeId: number): boolean };
  readonly stopped: boolean;
  readonly space: { readonly usage: DiskUsage };
  markDirty(peer: Peer): void;
}

export class Outbox {
  readonly #store: Sender;
  readonly #transport: Transport;
  /** A store's entry remains, with an empty list, after its messages are sent. */
  readonly #byStore = new Map<number, RaftMessage[]>();
  readonly #late = new Map<number, DeferredAppends>();
  #isDue = false;
  /** The stores that have been sent a liveness heartbeat since this store started. */
  readonly #contacted = new Set<number>();

  constructor(store: Sender, transport: Transport) {
    this.#store = store;
    this.#transport = transport;
  }

  /**
   * Queues a raft message, or drops it if the receiver's store is unknown. `mayBeLate` marks an append that can be
   * deferred.
   */
  add(peer: Peer, message: Message, mayBeLate = false): void {
    const to = peerById(peer.region, message.to) ?? peer.known.get(message.to);
    const isSnapshot = message.msgType === MessageType.MsgSnapshot;
    if (to === undefined) {
      if (isSnapshot) peer.raft.reportSnapshot(message.to, false);
      return;
    }
    const out = this.#envelope(peer.region, peer.peerId, to);
    out.message = message;
    if (mayBeginPeer(message)) {
      out.startKey = peer.region.startKey;
      out.endKey = peer.region.endKey;
    }
    if (isSnapshot) this.#sendSnapshot(peer, to, out);
    else if (mayBeLate) this.#pushLate(to.storeId, out, message);
    else this.#push(to.storeId, out);
  }

  #pushLate(storeId: number, envelope: RaftMessage, append: Message): void {
    let late = this.#late.get(storeId);
    if (late === undefined) {
      late = new DeferredAppends();
      this.#late.set(storeId, late);
    }
    late.add(envelope, append);
    if (late.isFull) this.#release(storeId);
  }

  /** Whether an append of the region to that store is deferred. */
  withholds(storeId: number, regionId: number): boolean {
    return this.#late.get(storeId)?.has(regionId) === true;
  }

  /** Sends all deferred appends now. */
  sendLate(): void {
    for (const storeId of this.#late.keys()) this.#release(storeId);
    this.flush();
  }

  #release(storeId: number): void {
    const late = this.#late.get(storeId);
    if (late === undefined || late.messages.length === 0) return;
    this.#late.set(storeId, new DeferredAppends());
    for (const message of late.messages) this.#push(storeId, message);
  }

  #sendSnapshot(peer: Peer, to: MetaPeer, head: RaftMessage): void {
    if (!this.#store.replicationMode.mayTalkTo(to.storeId)) {
      peer.raft.reportSnapshot(to.id, false);
      return;
    }
    peer.onSnapshotSent(to, head.message?.snapshot?.metadata?.index ?? 0);
    this.#store.snapshots.send(to.storeId, head, (delivered) => {
      if (peer.destroyed || this.#store.stopped) return;
      peer.raft.reportSnapshot(to.id, delivered);
      this.#store.markDirty(peer);
    });
  }

  /** Notifies `removed` that it is no longer a member of `region`. */
  notifyRemoved(region: Region, removed: MetaPeer, fromPeerId: number): void {
    const out = this.#envelope(region, fromPeerId, removed);
    out.isTombstone = true;
    this.#push(removed.storeId, out);
  }

  /** Notifies `stale` that its region was merged. `target` is the target as it was before the merge. */
  notifyMerged(region: Region, target: Region, stale: MetaPeer, fromPeerId: number): void {
    const out = this.#envelope(region, fromPeerId, stale);
    out.mergeTarget = target;
    this.#push(stale.storeId, out);
  }

  /**
   * Asks all other members whether the peer is stale. Those that know that it is respond with a tombstone.
   * `undecidedIndex` is the index of a PrepareMerge whose outcome this store cannot determine by applying entries
   * (`merging.ts`).
   */
  askMembership(peer: Peer, undecidedIndex = 0): void {
    for (const other of peer.region.peers) {
      if (other.id === peer.peerId) continue;
      const out = this.#envelope(peer.region, peer.peerId, other);
      out.extraMsg = new ExtraMessage();
      out.extraMsg.type = ExtraMessageType.MsgCheckStalePeer;
      out.extraMsg.index = undecidedIndex;
      this.#push(other.storeId, out);
    }
  }

  /** Reports that an append was dropped because of memory pressure. */
  rejectAppend(peer: Peer, leader: MetaPeer): void {
    const out = this.#envelope(peer.region, peer.peerId, leader);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = ExtraMessageType.MsgRejectRaftLogCausedByMemoryUsage;
    this.#push(leader.storeId, out);
  }

  /** Reports whether this store can receive a snapshot now. */
  respondToPrecheck(peer: Peer, leader: MetaPeer, passed: boolean): void {
    const out = this.#envelope(peer.region, peer.peerId, leader);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = ExtraMessageType.MsgSnapGenPrecheckResponse;
    out.extraMsg.snapGenPrecheckPassed = passed;
    this.#push(leader.storeId, out);
  }

  /** Sends the region's buckets to the followers, which serve reads too. */
  broadcastBuckets(peer: Peer): void {
    const refresh = Object.assign(new RefreshBuckets(), peer.buckets);
    for (const other of peer.region.peers) {
      if (other.id === peer.peerId || other.isWitness) continue;
      const out = this.#envelope(peer.region, peer.peerId, other);
      out.extraMsg = new ExtraMessage();
      out.extraMsg.type = ExtraMessageType.MsgRefreshBuckets;
      out.extraMsg.refreshBuckets = refresh;
      this.#push(other.storeId, out);
    }
  }

  /** Queues an extra message, such as a hibernation request, to another peer of the region. */
  extra(peer: Peer, to: MetaPeer, type: ExtraMessageType, term: number, index: number): void {
    const out = this.#envelope(peer.region, peer.peerId, to);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = type;
    out.extraMsg.index = index;
    out.extraCtx = encodeTerm(term);
    this.#push(to.storeId, out);
  }

  /**
   * Queues a liveness heartbeat: a message with region id 0 that announces the store's liveness, incarnation and
   * timeouts. A liveness heartbeat marked as a response is not responded to. TiKV stores receive none.
   */
  sendLivenessHeartbeat(storeId: number, isAnswer = false): void {
    const { remoteStores, hibernation, config } = this.#store;
    if (remoteStores.kindOf(storeId) === 'tikv') return;
    const out = new RaftMessage();
    out.fromPeer = newPeer(0, this.#store.storeId);
    out.toPeer = newPeer(0, storeId);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = isAnswer ? ExtraMessageType.MsgHibernateResponse : ExtraMessageType.MsgHibernateRequest;
    out.extraMsg.index = hibernation.incarnation;
    // A store that validates messages as TiKV does would drop a message without an epoch and log an error.
    out.regionEpoch = newEpoch(0, 0);
    const times = { electionMs: electionMsOf(config), tickMs: config.tickMs, graceMs: remoteStores.ownGraceMs };
    out.extraCtx = hibernation.fortification.extendLivenessHeartbeat(
      storeId,
      encodeLivenessHeartbeat(times, remoteStores.ownPdLink),
    );
    out.diskUsage = this.#store.space.usage;
    out.startKey = this.#store.amnesia.positionsFor(storeId);
    const { condition, isLogStalled, delayMs } = this.#store.diskHealth;
    const needsReceiver = this.#store.plannedStops.needs(storeId);
    out.endKey = encodeStatus({ condition, isLogStalled, delayMs, needsReceiver, isStopping: this.#store.isStopping });
    this.#contacted.add(storeId);
    this.#push(storeId, out);
  }

  #envelope(region: Region, fromPeerId: number, to: MetaPeer): RaftMessage {
    const out = new RaftMessage();
    out.regionId = region.id;
    out.fromPeer = peerById(region, fromPeerId) ?? newPeer(fromPeerId, this.#store.storeId);
    out.toPeer = to;
    out.regionEpoch = region.regionEpoch;
    out.diskUsage = this.#store.space.usage;
    return out;
  }

  #push(storeId: number, message: RaftMessage): void {
    // The liveness heartbeat goes first, because the receiver cannot base a lease on this store until it knows its
    // timeouts.
    if (!this.#contacted.has(storeId)) {
      this.#contacted.add(storeId);
      this.sendLivenessHeartbeat(storeId);
    }
    // Each region's messages stay in order. A liveness heartbeat may carry the commit index of any region.
    if (message.regionId === 0 || this.withholds(storeId, message.regionId)) this.#release(storeId);
    this.#isDue = true;
    const list = this.#byStore.get(storeId);
    if (list === undefined) this.#byStore.set(storeId, [message]);
    else list.push(message);
  }

  flush(): void {
    if (!this.#isDue) return;
    this.#isDue = false;
    for (const [storeId, messages] of this.#byStore) {
      if (messages.length === 0) continue;
      // Replace the list instead of clearing the map. `TransientMap` explains why.
      this.#byStore.set(storeId, []);
      if (this.#store.replicationMode.mayTalkTo(storeId)) this.#transport.send(storeId, messages);
    }
  }
}

/**
 * Whether TiKV creates a peer for this message (`is_initial_msg`). It does so only if no region on its store overlaps
 * the range in the message. A missing range means the whole key space, so a store with other regions would never accept
 * the replica.
 */
function mayBeginPeer({ msgType, commit }: Message): boolean {
  if (msgType === MessageType.MsgHeartbeat) return commit === 0;
  return msgType === MessageType.MsgRequestVote || msgType === MessageType.MsgRequestPreVote;
}

function encodeTerm(term: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, term);
  return bytes;
}

/** Returns the term of an extra message, or 0 (which no leader has) if it carries none. */
export function termOf({ extraCtx }: RaftMessage): number {
  return extraCtx.length === 8 ? new DataView(extraCtx.buffer, extraCtx.byteOffset, 8).getFloat64(0) : 0;
}

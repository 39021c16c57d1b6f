/**
 * Classifies (`classify.ts`) and steps the messages and snapshots from other stores. Invalid input never stops the
 * store.
 */
import { copyBytes } from '@tessera/base';
import { DecodeError } from '@tessera/proto';
import { DiskUsage } from '@tessera/proto/disk_usage';
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import { ExtraMessageType, type RaftMessage, RaftSnapshotData } from '@tessera/proto/raft_serverpb';
import { type Message, MessageType } from '@tessera/raft';
import { stepTransferHandshake, type TransferringStore } from '../admin/leader-transfer.ts';
import type { Merging } from '../admin/merging.ts';
import { recordContact } from '../admin/region-stats.ts';
import type { ApplyQueue } from '../apply/apply-queue.ts';
import { type LogGc, TRUNCATION_REQUEST } from '../apply/log-gc.ts';
import type { PeerLifecycle } from '../lifecycle/peer-lifecycle.ts';
import type { Amnesia } from '../liveness/amnesia.ts';
import type { Hibernation } from '../liveness/hibernation.ts';
import { termOf } from '../outbound/outbox.ts';
import type { Peer } from '../peer/peer.ts';
import { answerChecks, hasChecks } from '../peer/read-context.ts';
import { type ApplyState, EMPTY_APPLY_STATE } from '../region/local-state.ts';
import { confVer, newEpoch, newRegion, peerById } from '../region/region.ts';
import { SnapshotError } from '../snapshot/snapshot.ts';
import type { SnapshotReceiver } from '../snapshot/snapshot-receiver.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import type { MemoryPressure } from '../store/memory-pressure.ts';
import { classify } from './classify.ts';

export interface ReceivingStore extends TransferringStore {
  readonly applies: ApplyQueue;
  readonly amnesia: Amnesia;
  readonly gc: LogGc;
  readonly hibernation: Hibernation;
  readonly lifecycle: Pick<PeerLifecycle, 'destroy'>;
  readonly merging: Merging;
  readonly pressure: MemoryPressure;
  readonly snapshots: Snapshots;
  hasLease(peer: Peer): boolean;
  createPeer(peerId: number, region: Region, apply: ApplyState): Peer;
}

/** The maximum number of non-member senders that a peer remembers. It exceeds the size of any region. */
const KNOWN_MAX = 16; // DRAWN: 1

/** Whether a background task is replacing or adding to the peer's data. */
function isBusy({ applies }: ReceivingStore, peer: Peer): boolean {
  return peer.installing || applies.ingestion.holds(peer);
}

/** Processes a batch of messages. The store takes ownership of them. */
export function receiveMessages(store: ReceivingStore, messages: readonly RaftMessage[]): void {
  store.guard(() => {
    for (const message of messages) {
      // Ignore a snapshot message without its data. Snapshots arrive through `openSnapshot`.
      if (message.message?.msgType !== MessageType.MsgSnapshot) receive(store, message);
    }
    store.schedule();
  });
}

function receive(store: ReceivingStore, message: RaftMessage): void {
  const { regionId, fromPeer, toPeer } = message;
  if (fromPeer === undefined || toPeer?.storeId !== store.storeId) return;
  if (regionId === 0) store.remoteStores.onLivenessHeartbeat(fromPeer.storeId, message.extraCtx);
  else store.remoteStores.recordContact(fromPeer.storeId);
  store.hibernation.recordContact(fromPeer.storeId);
  store.space.recordContact(fromPeer.storeId, message.diskUsage);
  if (regionId === 0) store.hibernation.onStoreMessage(message);
  if (regionId === 0) {
    const isResponse = message.extraMsg?.type === ExtraMessageType.MsgHibernateResponse;
    store.amnesia.onLivenessHeartbeat(fromPeer.storeId, message, isResponse);
  }
  if (regionId === 0 || store.ending.has(regionId) || !store.amnesia.admits(fromPeer.storeId)) return;
  if (message.mergeTarget !== undefined) {
    store.merging.onMerged(message);
    return;
  }
  const verdict = classify(message, store.storeId, store.peers.get(regionId), store.tombstones.get(regionId));
  switch (verdict.kind) {
    case 'step':
      step(store, verdict.peer, message);
      break;
    case 'create':
      step(store, createUninitialized(store, regionId, verdict.peerId), message);
      break;
    case 'destroy':
      if (!isBusy(store, verdict.peer)) store.lifecycle.destroy(verdict.peer, verdict.confVer);
      break;
    case 'sender-removed':
      store.outbox.notifyRemoved(verdict.region, verdict.sender, message.toPeer?.id ?? 0);
      break;
    case 'sender-merged':
      store.outbox.notifyMerged(verdict.region, verdict.target, verdict.sender, message.toPeer?.id ?? 0);
      break;
    case 'drop':
      break;
  }
}

function step(store: ReceivingStore, peer: Peer, envelope: RaftMessage): void {
  const { message, fromPeer, extraMsg } = envelope;
  if (fromPeer === undefined || store.amnesia.withholds(peer)) return;
  const isMember = peerById(peer.region, fromPeer.id) !== undefined;
  if (message === undefined) {
    // Since version 8.2, a TiKV leader generates a snapshot only after this precheck. It precedes the membership check,
    // because an uninitialized peer knows no members.
    if (extraMsg?.type === ExtraMessageType.MsgSnapGenPrecheckRequest) {
      const hasSpace = store.snapshots.receivingCount < store.config.snapshotsMax;
      store.outbox.respondToPrecheck(peer, fromPeer, hasSpace);
      store.schedule();
      return;
    }
    if (!isMember || extraMsg === undefined) return;
    const { type, index } = extraMsg;
    if (type === ExtraMessageType.MsgWantRollbackMerge) store.merging.onWantRollback(peer, index);
    else if (type === ExtraMessageType.MsgCheckStalePeer) store.merging.onNotMerged(peer, fromPeer.id, index);
    else if (type === TRUNCATION_REQUEST) store.gc.truncateUpTo(peer, index);
    else if (type === ExtraMessageType.MsgRejectRaftLogCausedByMemoryUsage) {
      // The appends in flight are lost. Probe with one append per heartbeat until the follower accepts them again.
      if (peer.isLeader) peer.raft.reportUnreachable(fromPeer.id);
    } else if (type === ExtraMessageType.MsgRefreshBuckets) {
      const { version = 0, keys = [] } = extraMsg.refreshBuckets ?? {};
      // Copy the keys, which are views into the message.
      if (!peer.isLeader) peer.setBuckets({ version, keys: keys.map(copyBytes) });
    } else store.hibernation.onExtra(peer, fromPeer, extraMsg, termOf(envelope));
    return;
  }
  // A TiKV leader with a valid lease builds this response outside of raft, and leaves the sender unset.
  if (message.msgType === MessageType.MsgReadIndexResp && message.from === 0) message.from = fromPeer.id;
  if (fromPeer.id !== message.from || message.to !== peer.peerId) return;
  if (
    message.msgType === MessageType.MsgAppend &&
    (store.gc.isBackedUp(peer) || !store.pressure.admitAppend(message.entries))
  ) {
    // TiKV panics on the rejection message (`unimplemented!`). Its leader detects the gap with its next append instead.
    if (store.remoteStores.isOurs(fromPeer.storeId)) store.outbox.rejectAppend(peer, fromPeer);
    return;
  }
  // The entries and their acknowledgements would accumulate in memory. The leader sends them again.
  const isDropped = store.diskHealth.isLogStalled && message.from === peer.raft.leader && message.term === peer.term;
  if (isDropped && message.msgType === MessageType.MsgAppend) return;
  if (message.msgType === MessageType.MsgTimeoutNow && store.space.usage === DiskUsage.AlreadyFull) {
    store.space.timeoutsDropped++;
    return;
  }
  if (!isMember) remember(peer, fromPeer);
  peer.onMessage();
  if (peer.resting && !letsSleep(peer, message)) store.hibernation.wake(peer, message.from === peer.raft.leader);
  if (!peer.initialized && peer.storage.awaited.keeps(envelope, (key) => store.regions.find(key))) return;
  if (stepTransferHandshake(store, peer, message)) return;
  if (message.msgType === MessageType.MsgReadIndex && peer.isLeader) serveReadIndex(store, peer, message);
  else if (peer.raft.step(message) === 'entries-lost') store.amnesia.onEntriesLost(peer);
  if (message.msgType === MessageType.MsgRequestPreVote) store.hibernation.onCandidate(peer, message.from);
  if (isMember && peer.isLeader && recordContact(peer, message.from, store.nowMs())) {
    store.observer.heartbeatDue?.(peer.region.id);
  }
  store.markDirty(peer);
}

/**
 * Serves a follower's ReadIndex request as the leader would serve a read of its own: it raises maxTs, checks the
 * in-memory locks, and needs a round of heartbeats only if it has no lease.
 */
function serveReadIndex(store: ReceivingStore, peer: Peer, message: Message): void {
  const [entry] = message.entries;
  if (entry === undefined || message.entries.length > 1 || !checkLocks(store, peer, entry)) return;
  if (store.hasLease(peer) && !peer.merging && !peer.forced) {
    peer.raft.confirmReadUnderLease(message.from, entry.data);
    return;
  }
  peer.raft.step(message);
  peer.reads.renewLease();
}

/** Replaces the lock check in a ReadIndex request with its result. Returns false if the request is malformed. */
function checkLocks(store: ReceivingStore, peer: Peer, entry: { data: Uint8Array }): boolean {
  if (!hasChecks(entry.data)) return true;
  try {
    const regionId = peer.region.id;
    entry.data = answerChecks(entry.data, (request) => store.observer.readIndex?.(regionId, request));
    return true;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

/**
 * Destroys a peer that, according to PD, is not a member at `confVerKnown`. Returns false if the local peer has been
 * replaced, is busy, or has a configuration at least as new. Do not call it from an `Observer` event.
 */
export function removeStalePeer(
  store: ReceivingStore,
  regionId: number,
  peerId: number,
  confVerKnown: number,
): boolean {
  const peer = store.peers.get(regionId);
  if (store.stopped || peer?.peerId !== peerId || isBusy(store, peer) || confVerKnown <= confVer(peer.region))
    return false;
  store.lifecycle.destroy(peer, confVerKnown - 1);
  return true;
}

/** Whether a message need not wake the peer: a heartbeat from a leader that is still awake, or a late response. */
function letsSleep({ raft }: Peer, { msgType, from, term }: Message): boolean {
  if (term !== raft.term) return false;
  if (raft.isLeader) {
    const isAnswer = msgType === MessageType.MsgHeartbeatResponse || msgType === MessageType.MsgAppendResponse;
    return isAnswer && raft.caughtUp(from);
  }
  return msgType === MessageType.MsgHeartbeat && from === raft.leader;
}

/** Remembers a sender that is not a known member yet. It may be the leader, so responses must reach it. */
function remember(peer: Peer, other: MetaPeer): void {
  const { known } = peer;
  if (known.size >= KNOWN_MAX && !known.has(other.id)) known.delete(known.keys().next().value as number);
  known.set(other.id, other);
}

/**
 * Starts to receive the snapshot that `head` announces. Returns undefined if it is not needed or cannot be accepted
 * now.
 */
export function openSnapshot(store: ReceivingStore, head: RaftMessage): SnapshotReceiver | undefined {
  const { regionId, message } = head;
  if (store.stopped || store.ending.has(regionId) || message?.msgType !== MessageType.MsgSnapshot) return undefined;
  if (store.space.usage === DiskUsage.AlreadyFull || store.diskHealth.condition === 'stalled') return undefined;
  const verdict = classify(head, store.storeId, store.peers.get(regionId), store.tombstones.get(regionId));
  if (verdict.kind !== 'step' || isBusy(store, verdict.peer) || verdict.peer.incoming !== undefined) return undefined;
  try {
    const data = RaftSnapshotData.decode(message.snapshot?.data ?? new Uint8Array(0));
    const { region } = data;
    if (region?.id !== regionId || peerById(region, verdict.peer.peerId) === undefined) return undefined;
    if (store.merging.replacedBy(verdict.peer, region) === undefined) return undefined;
    return store.snapshots.receiver(head, region, data);
  } catch (error) {
    if (error instanceof DecodeError || error instanceof SnapshotError) return undefined;
    throw error;
  }
}

/**
 * Call this after the last chunk. It verifies and persists the snapshot, then passes it to raft. Returns false if the
 * snapshot is stale or overlaps another region. Rejects with SnapshotError if it is corrupt.
 */
export async function finishSnapshot(
  store: ReceivingStore,
  head: RaftMessage,
  receiver: SnapshotReceiver,
): Promise<boolean> {
  await receiver.finish();
  let taken = false;
  store.guard(() => {
    taken = offer(store, head, receiver);
  });
  if (!taken) void receiver.abandon();
  return taken;
}

function offer(store: ReceivingStore, head: RaftMessage, receiver: SnapshotReceiver): boolean {
  const { regionId } = head;
  if (store.ending.has(regionId)) return false;
  const verdict = classify(head, store.storeId, store.peers.get(regionId), store.tombstones.get(regionId));
  if (verdict.kind !== 'step' || isBusy(store, verdict.peer) || verdict.peer.incoming !== undefined) return false;
  const replaces = store.merging.replacedBy(verdict.peer, receiver.region);
  if (replaces === undefined) return false;
  verdict.peer.offerSnapshot(receiver.region, replaces);
  store.regions.expect(receiver.region);
  store.snapshots.offer(receiver);
  step(store, verdict.peer, head);
  return true;
}

/** Creates a peer that this store knows only from a message. A snapshot later initializes its region. */
export function createUninitialized(store: ReceivingStore, regionId: number, peerId: number): Peer {
  const region = newRegion(regionId, new Uint8Array(0), new Uint8Array(0), newEpoch(0, 0), []);
  return store.createPeer(peerId, region, EMPTY_APPLY_STATE);
}

/** Messages of a turn, collected for each store, so that one store gets one call; snapshots go their own way. */
import type { DiskUsage } from '@tessera/proto/disk_usage';
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import { ExtraMessage, ExtraMessageType, RaftMessage, RefreshBuckets } from '@tessera/proto/raft_serverpb';
import { type Message, MessageType } from '@tessera/raft';
import { electionMsOf, type RaftstoreConfig } from '../config.ts';
import type { Peer } from '../peer/peer.ts';
import type { Transport } from '../ports.ts';
import { newEpoch, newPeer, peerById } from '../region/region.ts';
import type { Replicating } from '../replication-mode.ts';
import type { Snapshots } from '../snapshot/snapshots.ts';
import { LateAppends } from './late-appends.ts';
import { encodeGreeting, type OtherStores } from './other-stores.ts';

/** What the outbox needs of the store. */
interface Sender {
  readonly storeId: number;
  readonly config: RaftstoreConfig;
  readonly snapshots: Snapshots;
  readonly others: OtherStores;
  readonly replicating: Replicating;
  readonly hibernation: { readonly incarnation: number };
  readonly stopped: boolean;
  readonly space: { readonly usage: DiskUsage };
  markDirty(peer: Peer): void;
}

export class Outbox {
  readonly #store: Sender;
  readonly #transport: Transport;
  /** The lists stay, empty, when their messages have left. */
  readonly #byStore = new Map<number, RaftMessage[]>();
  readonly #late = new Map<number, LateAppends>();
  #isDue = false;
  /** Since the start. */
  readonly #greeted = new Set<number>();

  constructor(store: Sender, transport: Transport) {
    this.#store = store;
    this.#transport = transport;
  }

  /** A message of raft; lost when nobody knows where its receiver lives. `mayBeLate`: an append that nobody waits for. */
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
      late = new LateAppends();
      this.#late.set(storeId, late);
    }
    late.add(envelope, append);
    if (late.isFull) this.#release(storeId);
  }

  /** All late appends leave now. */
  sendLate(): void {
    for (const storeId of this.#late.keys()) this.#release(storeId);
    this.flush();
  }

  #release(storeId: number): void {
    const late = this.#late.get(storeId);
    if (late === undefined || late.messages.length === 0) return;
    this.#late.set(storeId, new LateAppends());
    for (const message of late.messages) this.#push(storeId, message);
  }

  #sendSnapshot(peer: Peer, to: MetaPeer, head: RaftMessage): void {
    if (!this.#store.replicating.mayTalkTo(to.storeId)) {
      peer.raft.reportSnapshot(to.id, false);
      return;
    }
    peer.sentSnapshotIndex = Math.max(peer.sentSnapshotIndex, head.message?.snapshot?.metadata?.index ?? 0);
    this.#store.snapshots.send(to.storeId, head, (delivered) => {
      if (peer.destroyed || this.#store.stopped) return;
      peer.raft.reportSnapshot(to.id, delivered);
      this.#store.markDirty(peer);
    });
  }

  /** `removed` is not a member of `region` any more. */
  tellRemoved(region: Region, removed: MetaPeer, fromPeerId: number): void {
    const out = this.#envelope(region, fromPeerId, removed);
    out.isTombstone = true;
    this.#push(removed.storeId, out);
  }

  /** The region of `stale` was merged into `target`, as that was then. */
  tellMerged(region: Region, target: Region, stale: MetaPeer, fromPeerId: number): void {
    const out = this.#envelope(region, fromPeerId, stale);
    out.mergeTarget = target;
    this.#push(stale.storeId, out);
  }

  /**
   * A peer that has heard of no leader for long asks all others; those that know better answer with a tombstone. `doubt` is the index at which
   * it was prepared for a merge of which it will not hear otherwise (`merging.ts`).
   */
  askMembership(peer: Peer, doubt = 0): void {
    for (const other of peer.region.peers) {
      if (other.id === peer.peerId) continue;
      const out = this.#envelope(peer.region, peer.peerId, other);
      out.extraMsg = new ExtraMessage();
      out.extraMsg.type = ExtraMessageType.MsgCheckStalePeer;
      out.extraMsg.index = doubt;
      this.#push(other.storeId, out);
    }
  }

  /** An append was not taken, for want of memory. */
  rejectAppend(peer: Peer, leader: MetaPeer): void {
    const out = this.#envelope(peer.region, peer.peerId, leader);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = ExtraMessageType.MsgRejectRaftLogCausedByMemoryUsage;
    this.#push(leader.storeId, out);
  }

  /** Whether a snapshot may come. */
  answerPrecheck(peer: Peer, leader: MetaPeer, passed: boolean): void {
    const out = this.#envelope(peer.region, peer.peerId, leader);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = ExtraMessageType.MsgSnapGenPrecheckResponse;
    out.extraMsg.snapGenPrecheckPassed = passed;
    this.#push(leader.storeId, out);
  }

  /** Followers answer reads, too. */
  tellBuckets(peer: Peer): void {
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

  /** Between peers of one region, about sleep. */
  extra(peer: Peer, to: MetaPeer, type: ExtraMessageType, term: number, index: number): void {
    const out = this.#envelope(peer.region, peer.peerId, to);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = type;
    out.extraMsg.index = index;
    out.extraCtx = encodeTerm(term);
    this.#push(to.storeId, out);
  }

  /**
   * A message of region 0 speaks for the whole store: it lives, since when, and how it keeps time. One that answers another says so: it is
   * not answered in turn. TiKV has no use for it.
   */
  greet(storeId: number, isAnswer = false): void {
    const { others, hibernation, config } = this.#store;
    if (others.kindOf(storeId) === 'tikv') return;
    const out = new RaftMessage();
    out.fromPeer = newPeer(0, this.#store.storeId);
    out.toPeer = newPeer(0, storeId);
    out.extraMsg = new ExtraMessage();
    out.extraMsg.type = isAnswer ? ExtraMessageType.MsgHibernateResponse : ExtraMessageType.MsgHibernateRequest;
    out.extraMsg.index = hibernation.incarnation;
    // A store that checks messages as TiKV does drops those without, and logs an error.
    out.regionEpoch = newEpoch(0, 0);
    const times = { electionMs: electionMsOf(config), tickMs: config.tickMs, patienceMs: others.ownPatienceMs };
    out.extraCtx = encodeGreeting(times, others.ownPdLink);
    out.diskUsage = this.#store.space.usage;
    this.#greeted.add(storeId);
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
    // Nothing rests on what a store says before it has said how it keeps time.
    if (!this.#greeted.has(storeId)) {
      this.#greeted.add(storeId);
      this.greet(storeId);
    }
    this.#release(storeId);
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
      // Not `clear`: see `TransientMap`.
      this.#byStore.set(storeId, []);
      if (this.#store.replicating.mayTalkTo(storeId)) this.#transport.send(storeId, messages);
    }
  }
}

/**
 * What TiKV begins a new peer with (`is_initial_msg`), where nothing on that store overlaps the range that comes with it. Without a range that
 * is the whole key space, and no store with other regions would ever take a replica.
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

/** The term an extra message speaks of; 0, which no leader has, when there is none. */
export function termOf({ extraCtx }: RaftMessage): number {
  return extraCtx.length === 8 ? new DataView(extraCtx.buffer, extraCtx.byteOffset, 8).getFloat64(0) : 0;
}

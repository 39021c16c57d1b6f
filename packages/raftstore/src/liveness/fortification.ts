/**
 * Binds followers to their leaders for as long as their stores support the leaders' stores (`store-support.ts`), after
 * CockroachDB's leader fortification. A fortified region needs no heartbeats and no lease renewals, and its peers
 * hibernate and wake without telling each other. "Store leases" in DESIGN.md has the safety argument.
 *
 *   leader                                   follower
 *     |  Fortify (once per term and epoch) -->  |  rejects other candidates, and does not campaign
 *     |  <------------------ Fortified (epoch)  |
 *     |  append, Commit  -------------------->  |
 *     |  <-----------------------------  Query  |  if it waits for a commit index, or another member campaigns
 *     |  Release  --------------------------->  |  if the peer no longer leads
 *
 * These notices are batched per store and travel in liveness heartbeats. Any of them may be lost. The side that is
 * waiting stays awake and repeats its notice.
 */
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import type { Outbox } from '../outbound/outbox.ts';
import type { Peer } from '../peer/peer.ts';
import { peerById } from '../region/region.ts';
import type { StoreCore } from '../store/store-core.ts';
import { appendLeaseMessage, decodeLeaseMessage, type Notice, NoticeKind } from './lease-message.ts';
import { StoreSupport } from './store-support.ts';

/**
 * Commit indexes are sent on every tick, or when this many regions have a new one. Followers apply them in one
 * iteration, so a larger batch would delay their other requests.
 */
const COMMITS_MAX = 32; // DRAWN: 2
/** The interval between repeated Query and Release notices. It is longer than a commit index normally takes. */
const RETRY_TICKS = 3;
/** A removed member is notified again after 4, 8, 16 and so on ticks, up to this many. */
const REMOVAL_TICKS_MAX = 512;

export interface SendingStore extends StoreCore {
  readonly outbox: Outbox;
}

/** What fortification needs from hibernation. */
export interface FortificationHost {
  readonly incarnation: number;
  silentAfterTicks(storeId: number): number;
  /** A member has asked for its leader, which must send heartbeats. */
  queried(leader: Peer): void;
  /** The follower's leader has stepped down. */
  released(follower: Peer): void;
  /** The follower is no longer fortified, because this store has stopped supporting `storeId`. */
  withdrawn(follower: Peer, storeId: number): void;
  /** The leaders with a member on `storeId` must fortify it again. */
  renewed(storeId: number): void;
}

/** The leader that a follower has fortified. */
interface BoundTo {
  readonly storeId: number;
  readonly peerId: number;
  readonly term: number;
}

interface Removal {
  readonly region: Region;
  readonly member: MetaPeer;
  readonly leaderId: number;
  ticks: number;
}

export class Fortification {
  readonly support: StoreSupport;
  readonly #store: SendingStore;
  readonly #host: FortificationHost;
  readonly #isEnabled: boolean;
  /** An entry is outdated if its peer has moved on to a later term. */
  readonly #followers = new Map<Peer, BoundTo>();
  /** The stores whose latest liveness heartbeat did not request support. */
  readonly #withoutLeases = new Set<number>();
  /** The leaders whose commit index has advanced since their last Commit notice. */
  #committed = new Set<Peer>();
  readonly #notices = new Map<number, Notice[]>();
  readonly #removals = new Set<Removal>();
  #isDue = false;
  #ticks = 0;

  constructor(store: SendingStore, host: FortificationHost) {
    this.#store = store;
    this.#host = host;
    const { config } = store;
    this.#isEnabled = config.storeLeases && config.hibernateTicks > 0 && !config.isRecovering;
    this.support = new StoreSupport({
      incarnation: host.incarnation,
      config,
      silentAfterTicks: (storeId) => host.silentAfterTicks(storeId),
      withdrawn: (storeId) => this.#onWithdrawn(storeId),
      renewed: (storeId) => host.renewed(storeId),
    });
  }

  tick(): void {
    this.#ticks++;
    this.support.tick();
    this.#announceCommits();
    this.#repeatRemovals();
  }

  /** Called when the peer is destroyed. */
  end(peer: Peer): void {
    this.#followers.delete(peer);
    this.#committed.delete(peer);
    if (peer.storeLease.term !== 0) this.#releaseAll(peer);
    peer.storeLease.reset(0);
  }

  // ---- leaders

  /**
   * Asks the members that are not fortified yet. Returns true if there is none on a store that `isAlive`, so that the
   * region needs no heartbeats.
   */
  fortify(leader: Peer, isAlive: (storeId: number) => boolean): boolean {
    const { storeLease, region, raft, term, peerId } = leader;
    if (!this.#isEnabled || leader.forced || leader.appliedTerm !== term) return false;
    if (region.peers.some(({ storeId }) => this.#lacksLeases(storeId))) {
      // Followers that are already fortified stay so, and must still be released.
      if (storeLease.term === term) for (const { id } of region.peers) storeLease.remove(id);
      return false;
    }
    if (storeLease.term !== term) storeLease.reset(term);
    let isComplete = true;
    for (const { id, storeId } of region.peers) {
      if (id === peerId || storeLease.has(id) || !isAlive(storeId)) continue;
      isComplete = false;
      // A member that has acknowledged an entry has a durable term, so it withholds its vote after a restart.
      if (raft.matchOf(id) === 0) continue;
      // It accepts only when it has applied its whole log.
      this.#send(storeId, NoticeKind.Commit, region.id, peerId, term, raft.committed);
      this.#send(storeId, NoticeKind.Fortify, region.id, peerId, term, id);
    }
    return isComplete;
  }

  #lacksLeases(storeId: number): boolean {
    return this.#withoutLeases.has(storeId) || this.#store.remoteStores.kindOf(storeId) !== 'current';
  }

  /** Ticks a peer that is not the leader. A former leader releases its followers until it knows of a successor. */
  tickFormerLeader(peer: Peer): void {
    if (peer.storeLease.term === 0) return;
    const hasSuccessor = peer.raft.leader !== 0;
    if (hasSuccessor || peer.silentTicks <= 1 || this.#ticks % RETRY_TICKS === 0) this.#releaseAll(peer);
    if (hasSuccessor) peer.storeLease.reset(0);
  }

  /**
   * Called when the leader has removed a member. If that member is fortified and misses the notification, it has no
   * timeout that would make it ask.
   */
  removed({ region, peerId }: Peer, member: MetaPeer): void {
    if (this.#isEnabled && !this.#lacksLeases(member.storeId))
      this.#removals.add({ region, member, leaderId: peerId, ticks: 0 });
  }

  #repeatRemovals(): void {
    for (const removal of this.#removals) {
      const ticks = ++removal.ticks;
      if (ticks < 4 || !Number.isInteger(Math.log2(ticks))) continue;
      this.#store.outbox.notifyRemoved(removal.region, removal.member, removal.leaderId);
      this.#store.schedule();
      if (ticks >= REMOVAL_TICKS_MAX) this.#removals.delete(removal);
    }
  }

  #releaseAll({ region, peerId, storeLease }: Peer): void {
    for (const { id, storeId } of region.peers) {
      if (id !== peerId) this.#send(storeId, NoticeKind.Release, region.id, peerId, storeLease.term, 0);
    }
  }

  // HOT
  /** Called when the peer's commit index has advanced. */
  committed(peer: Peer): void {
    if (!peer.isLeader || peer.storeLease.term !== peer.term || peer.region.peers.length === 1) return;
    this.#committed.add(peer);
    if (this.#committed.size >= COMMITS_MAX) this.#announceCommits();
  }

  #announceCommits(): void {
    const leaders = this.#committed;
    if (leaders.size === 0) return;
    this.#committed = new Set();
    for (const { isLeader, region, peerId, term, raft } of leaders) {
      if (!isLeader) continue;
      for (const { id, storeId } of region.peers) {
        if (id !== peerId) this.#send(storeId, NoticeKind.Commit, region.id, peerId, term, raft.committed);
      }
    }
  }

  // ---- followers

  /**
   * Ticks a fortified follower that cannot hibernate. If it hears nothing, it has missed a message or lost its leader.
   */
  tickFollower(follower: Peer): void {
    if (follower.silentTicks > 0 && follower.silentTicks % RETRY_TICKS === 0) this.query(follower);
  }

  /** Asks the store of a fortified follower's leader whether that peer still leads. */
  query(follower: Peer): void {
    const leader = this.#followers.get(follower);
    if (leader === undefined || !follower.raft.fortified) return;
    this.#send(leader.storeId, NoticeKind.Query, follower.region.id, leader.peerId, leader.term, follower.peerId);
  }

  #onWithdrawn(storeId: number): void {
    for (const [follower, leader] of this.#followers) {
      if (leader.storeId !== storeId) continue;
      this.#followers.delete(follower);
      if (!follower.raft.fortified) continue;
      follower.raft.defortify();
      this.#host.withdrawn(follower, storeId);
    }
  }

  // ---- sending

  #send(storeId: number, kind: number, regionId: number, peerId: number, term: number, value: number): void {
    if (this.#lacksLeases(storeId)) return;
    const notice = { kind, regionId, peerId, term, value };
    const notices = this.#notices.get(storeId);
    if (notices === undefined) this.#notices.set(storeId, [notice]);
    else notices.push(notice);
    this.#isDue = true;
    this.#store.schedule();
  }

  /** Queues a liveness heartbeat for each store with pending notices. */
  flush(): void {
    if (!this.#isDue) return;
    this.#isDue = false;
    for (const storeId of [...this.#notices.keys()]) this.#store.outbox.sendLivenessHeartbeat(storeId, true);
    this.#notices.clear();
  }

  /** Adds the support fields and the pending notices to a liveness heartbeat for `storeId`. */
  extendLivenessHeartbeat(storeId: number, heartbeat: Uint8Array): Uint8Array {
    if (!this.#isEnabled) return heartbeat;
    const notices = this.#notices.get(storeId) ?? [];
    this.#notices.delete(storeId);
    return appendLeaseMessage(heartbeat, this.support.fieldsFor(storeId, this.#store.nowMs()), notices);
  }

  // ---- receiving

  /**
   * Handles the part of a liveness heartbeat that `extendLivenessHeartbeat` added. `run` is the sender's incarnation.
   */
  onLivenessHeartbeat(storeId: number, run: number, bytes: Uint8Array): void {
    if (!this.#isEnabled) return;
    const message = decodeLeaseMessage(bytes);
    if (message === undefined) this.#withoutLeases.add(storeId);
    else this.#withoutLeases.delete(storeId);
    this.support.onLivenessHeartbeat(storeId, run, message, this.#store.nowMs());
    for (const notice of message?.notices ?? []) this.#onNotice(storeId, notice);
  }

  #onNotice(storeId: number, notice: Notice): void {
    const peer = this.#store.peers.get(notice.regionId);
    if (notice.kind === NoticeKind.Query) this.#onQuery(storeId, peer, notice);
    else if (peer === undefined || peer.term !== notice.term) return;
    else if (notice.kind === NoticeKind.Commit) {
      peer.onMessage();
      if (peer.raft.learnCommit(notice.value, notice.term)) this.#store.markDirty(peer);
    } else if (notice.kind === NoticeKind.Fortify) this.#onFortify(storeId, peer, notice);
    else if (notice.kind === NoticeKind.Fortified) this.#onFortified(storeId, peer, notice);
    else if (notice.kind === NoticeKind.Release) this.#onRelease(storeId, peer, notice);
  }

  #onFortify(storeId: number, peer: Peer, { regionId, peerId, term, value }: Notice): void {
    const epoch = this.support.epochFor(storeId);
    if (epoch === 0 || peer.peerId !== value || !isPeer(peer.leader, peerId, storeId)) return;
    // A replica that is still recovering may have forgotten a vote in a later term, so it cannot vouch for this one.
    if (!peer.settled || !peer.raft.fortify()) return;
    this.#followers.set(peer, { storeId, peerId, term });
    this.#send(storeId, NoticeKind.Fortified, regionId, peer.peerId, term, epoch);
  }

  #onFortified(storeId: number, peer: Peer, { peerId, term, value }: Notice): void {
    const support = this.support.from(storeId);
    if (support === undefined || !peer.isLeader || peer.storeLease.term !== term) return;
    if (!isPeer(peerById(peer.region, peerId), peerId, storeId)) return;
    peer.storeLease.add(peerId, support, value);
  }

  #onQuery(storeId: number, peer: Peer | undefined, { regionId, peerId, term, value }: Notice): void {
    // The follower was fortified by this peer in this term, and a peer leads at most once in a term.
    if (peer?.peerId !== peerId || !peer.isLeader || peer.term !== term) {
      this.#send(storeId, NoticeKind.Release, regionId, peerId, term, 0);
    } else if (peerById(peer.region, value) !== undefined) this.#host.queried(peer);
  }

  #onRelease(storeId: number, peer: Peer, { peerId, term }: Notice): void {
    const bound = this.#followers.get(peer);
    const isBound = bound?.term === term && bound.peerId === peerId && bound.storeId === storeId;
    if (!isBound && !isPeer(peer.leader, peerId, storeId)) return;
    this.#followers.delete(peer);
    peer.raft.defortify();
    this.#host.released(peer);
  }
}

function isPeer(member: MetaPeer | undefined, peerId: number, storeId: number): boolean {
  return member?.id === peerId && member.storeId === storeId;
}

/**
 * Decides which peers are ticked. An idle region hibernates: its leader sends a request to the followers, those that
 * are fully caught up stop ticking and agree, and then the leader stops too. The region costs no messages or ticks
 * until it is needed again.
 *
 *   awake --idle for hibernateTicks, all reachable members caught up and agreed--> hibernated
 *   hibernated --request, wake-up, or raft message other than a heartbeat or a response--> awake
 *   hibernated leader --a read needs a ReadIndex round--> reading --round done, nothing else happened--> hibernated
 *   hibernated follower --the leader's store is unreachable or restarted--> awake and overdue (campaigns soon)
 *
 * A fortified region (`fortification.ts`) needs neither the idle period nor the request. Each of its peers hibernates
 * on the first tick on which it has nothing to do. For other regions, heartbeats during the idle period could be most
 * of a store's work. While many peers are awake, their leaders therefore start to hibernate after the first heartbeat.
 *
 * Leases remain safe. A follower rejects other candidates for `electionTicks` of its own ticks after the last message
 * from its leader. A hibernated follower does not tick, so that period only gets longer. It is overdue only if the
 * leader's store has been unreachable for that long, or is no longer the process that held the lease.
 *
 * After a restart, existing regions start hibernated and are woken a few per tick, or immediately on a request. Ten
 * thousand elections and their heartbeats would not fit into a second.
 */
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import { PeerRole } from '@tessera/proto/metapb';
import { type ExtraMessage, ExtraMessageType, type RaftMessage } from '@tessera/proto/raft_serverpb';
import { heartbeatExtension } from '../common/remote-stores.ts';
import { decodeStatus } from '../common/store-status.ts';
import type { Peer } from '../peer/peer.ts';
import { Fortification, type SendingStore } from './fortification.ts';
import { StoreLiveness } from './store-liveness.ts';

/** A tick yields after this many peers. */
const PEERS_PER_STEP = 256; // DRAWN: 1, 3
/** The maximum number of queued regions to wake per tick. */
const WAKES_PER_TICK = 128; // DRAWN: 8
/** The same for regions that must elect a leader. A third of 10,000 regions then starts within 1.4 s. */
const ELECTIONS_PER_TICK = 256; // DRAWN: 8
/**
 * The same for regions without a reachable quorum, such as all regions of a partitioned store. They cannot win an
 * election, and wake only to find out whether they are still members.
 */
const FUTILE_ELECTIONS_PER_TICK = 8;
/**
 * A hibernated follower checks its membership this many times less often than an awake follower without a leader. That
 * is every five minutes by default.
 */
const HIBERNATED_PEER_CHECKS = 30;

/** A pending hibernate request, which followers accept if their log ends at `index`. */
interface Question {
  readonly term: number;
  readonly index: number;
  readonly agreed: Set<number>;
}

export class Hibernation {
  readonly #store: SendingStore;
  readonly #liveness: StoreLiveness;
  readonly fortification: Fortification;
  /** A leader does not stay awake for a member that cannot acknowledge entries. */
  readonly #acknowledges = (storeId: number): boolean =>
    this.#liveness.isAlive(storeId) && !this.#store.remoteStores.statusOf(storeId).isLogStalled;
  /** The peers that are ticked. */
  readonly awake = new Set<Peer>();
  readonly #questions = new Map<Peer, Question>();
  /** Peers to wake at a limited rate. */
  readonly #queue = new Set<Peer>();
  /**
   * Hibernated followers that must elect a new leader, a few per tick. The value is the term whose leader has
   * restarted or stepped down, or 0 if the leader's store is only unreachable and may return before the follower is
   * woken.
   */
  readonly #leaderless = new Map<Peer, number>();
  /** A random id of this run of the store process. */
  readonly incarnation: number;
  /** The position of the round-robin in `#queryHibernatedPeers`. */
  #sleepers: Iterator<Peer>;
  #unticked: Peer[] = [];
  #asksDue = 0;
  #ticks = 0;

  constructor(store: SendingStore) {
    this.#store = store;
    this.#sleepers = store.peers.values();
    const { random } = store.env;
    this.incarnation = 1 + random.u32() + (random.u32() % 0x10_0000) * 0x1_0000_0000;
    const { electionTicks, tickMs } = store.config;
    const silentAfterTicks = (storeId: number): number =>
      Math.max(electionTicks, Math.ceil(store.remoteStores.electionMsOf(storeId) / tickMs)) +
      Math.ceil(store.remoteStores.graceMsOf(storeId) / tickMs);
    this.#liveness = new StoreLiveness(silentAfterTicks, {
      silent: (storeId) => this.#onSilent(storeId),
      back: (storeId) => this.#onBack(storeId),
      restarted: (storeId) => this.#onRestarted(storeId),
    });
    this.fortification = new Fortification(store, {
      incarnation: this.incarnation,
      silentAfterTicks,
      queried: (leader) => {
        this.wake(leader);
        this.#reassure(leader);
      },
      released: (follower) => this.#onLeaderLost(follower, follower.term),
      withdrawn: (follower, storeId) => {
        if (!this.#liveness.isAlive(storeId)) this.#onLeaderLost(follower, 0);
        else if (follower.asleep) this.#queue.add(follower);
      },
      renewed: (storeId) => this.#wakeLeadersWith(storeId),
    });
  }

  /** The monotonic time of the last message from the store, or 0 if there was none. */
  lastContactMs(storeId: number): number {
    return this.#liveness.lastContactMs(storeId);
  }

  /** Whether the store sent a message within an election timeout. Also true if no message was expected. */
  isAlive(storeId: number): boolean {
    return this.#liveness.isAlive(storeId);
  }

  /** At startup, hibernates a restored peer and queues it to be woken later. */
  defer(peer: Peer): void {
    if (this.#store.config.hibernateTicks === 0 || this.awake.size <= WAKES_PER_TICK) return;
    this.#sleep(peer);
    this.#queue.add(peer);
  }

  end(peer: Peer): void {
    this.awake.delete(peer);
    this.#questions.delete(peer);
    this.#queue.delete(peer);
    this.#leaderless.delete(peer);
    this.fortification.end(peer);
  }

  // ---- ticks

  tick(): void {
    const { config, regions, outbox } = this.#store;
    if (config.hibernateTicks > 0) {
      this.#liveness.tick(regions.stores.keys());
      this.fortification.tick();
      this.#wakeSome();
      this.#queryHibernatedPeers();
    }
    this.#unticked = [...this.awake];
    this.continueTick();
    // This comes last, so that the liveness heartbeats carry the notices of this tick.
    if (this.#ticks++ % config.heartbeatTicks === 0) {
      for (const storeId of regions.stores.keys()) outbox.sendLivenessHeartbeat(storeId);
      this.#store.schedule();
    }
  }

  /** Whether the last tick has reached every awake peer. */
  get isTickComplete(): boolean {
    return this.#unticked.length === 0;
  }

  continueTick(): void {
    for (const peer of this.#unticked.splice(0, PEERS_PER_STEP)) {
      if (peer.destroyed) this.end(peer);
      else if (!peer.installing && this.awake.has(peer)) this.#tickPeer(peer);
    }
  }

  #tickPeer(peer: Peer): void {
    const { config, outbox } = this.#store;
    const needsNoHeartbeats =
      peer.isLeader && (this.fortification.fortify(peer, this.#acknowledges) || peer.onlyReading);
    if (needsNoHeartbeats ? this.#mayLeaderSleep(peer) : !peer.isLeader && followerCanRest(peer)) {
      this.#sleep(peer);
      return;
    }
    // The members that lag are spares, which receive their entries in this tick. If those are lost, the next tick counts.
    if (needsNoHeartbeats && this.#mayLeaderSleep(peer, true)) return;
    // Without its log the peer cannot be elected, and its campaigns would only wake the leader.
    if (this.#store.diskHealth.isLogStalled && !peer.isLeader) {
      this.fortification.tickFormerLeader(peer);
      return;
    }
    // Clients need not wait for raft's quorum check, which takes up to two more election timeouts.
    if (this.#isCutOff(peer) && (peer.hasProposals || !peer.reads.idle)) peer.raft.stepDown();
    if (config.isRecovering) peer.raft.setElectionTimeout(Number.POSITIVE_INFINITY);
    peer.tick();
    if (peer.raft.fortified) this.fortification.tickFollower(peer);
    if (!peer.isLeader) this.fortification.tickFormerLeader(peer);
    if (peer.silentTicks > 0 && peer.silentTicks % config.staleCheckTicks === 0) {
      outbox.askMembership(peer);
      if (peer.initialized) this.#store.observer.leaderMissing?.(peer.region, peer.peerId);
      this.#store.schedule();
    }
    const hasReady = peer.raft.hasReady();
    if (hasReady) this.#store.markDirty(peer);
    if (config.hibernateTicks === 0 || !peer.isLeader) return;
    const idleTicks = peer.countIdleTick();
    // A heartbeat in an earlier tick gave the followers the commit index, and they have applied up to it.
    const isHurried = this.awake.size > config.awakePeersMax && idleTicks >= config.heartbeatTicks && !hasReady;
    if (isHurried || idleTicks >= config.hibernateTicks) this.#ask(peer);
  }

  /**
   * Whether the peer is a fortified leader, and the stores of a quorum have been unreachable for an election timeout.
   */
  #isCutOff(peer: Peer): boolean {
    return peer.isLeader && !peer.forced && peer.storeLease.term === peer.term && this.#lacksLiveQuorum(peer);
  }

  /** Whether a hibernated follower knows no leader, or has lost it. */
  lacksLeader(peer: Peer): boolean {
    return peer.leader === undefined || this.#isOverdue(peer);
  }

  /**
   * Whether a hibernated follower's leader is on an unreachable store, or has restarted or stepped down in this term.
   */
  #isOverdue(peer: Peer): boolean {
    const { leader } = peer;
    if (peer.isLeader || leader === undefined) return false;
    return !this.#liveness.isAlive(leader.storeId) || this.#leaderless.get(peer) === peer.term;
  }

  #wakeSome(): void {
    let left = ELECTIONS_PER_TICK;
    let futileLeft = FUTILE_ELECTIONS_PER_TICK;
    for (const peer of this.#leaderless.keys()) {
      if (left === 0) break;
      // If the leader's store has returned meanwhile, the follower stays hibernated.
      if (!this.#isOverdue(peer)) this.#leaderless.delete(peer);
      else if (!this.#lacksLiveQuorum(peer) || futileLeft-- > 0) {
        this.#rouse(peer, true);
        left--;
      }
    }
    left = Math.min(left, WAKES_PER_TICK);
    for (const peer of this.#queue) {
      if (left-- <= 0) break;
      this.#queue.delete(peer);
      this.wake(peer);
      if (peer.isLeader) this.#reassure(peer);
    }
  }

  /**
   * Lets hibernated followers check, round-robin, whether they are still members. A follower may have been removed by
   * another leader while it was hibernated, and the notification is sent only once.
   */
  #queryHibernatedPeers(): void {
    const { config, outbox, peers } = this.#store;
    this.#asksDue += peers.size / (HIBERNATED_PEER_CHECKS * config.staleCheckTicks);
    for (; this.#asksDue >= 1; this.#asksDue--) {
      const { value: peer } = this.#sleepers.next();
      if (peer === undefined) this.#sleepers = peers.values();
      else if (peer.asleep && !peer.isLeader) {
        outbox.askMembership(peer);
        this.#store.schedule();
      }
    }
  }

  /** Sends a heartbeat immediately, so that the followers know that their leader is alive. */
  #reassure(peer: Peer): void {
    peer.raft.ping();
    this.#store.markDirty(peer);
  }

  // ---- hibernating

  #mayLeaderSleep(peer: Peer, exceptForSpares = false): boolean {
    if (!peer.isLeader || !peer.settled || peer.appliedTerm !== peer.term) return false;
    // A TiKV peer's response does not specify the index that it agrees to.
    if (this.#store.remoteStores.has(peer.region, 'tikv')) return false;
    for (const { id, storeId, role } of peer.region.peers) {
      if (role !== PeerRole.Voter && role !== PeerRole.Learner) return false;
      if (id === peer.peerId || !this.#acknowledges(storeId) || peer.raft.caughtUp(id)) continue;
      if (!exceptForSpares || !this.#store.outbox.withholds(storeId, peer.region.id)) return false;
    }
    return !this.#lacksLiveQuorum(peer);
  }

  #lacksLiveQuorum({ region, peerId }: Peer): boolean {
    return hasNoQuorum(region, ({ id, storeId }) => id === peerId || this.#liveness.isAlive(storeId));
  }

  /** The members that must agree before the leader hibernates. */
  #others(peer: Peer): MetaPeer[] {
    return peer.region.peers.filter(({ id, storeId }) => id !== peer.peerId && this.#acknowledges(storeId));
  }

  #ask(peer: Peer): void {
    // If the region cannot hibernate now, retry after another idle period.
    peer.resetIdleTicks();
    if (!this.#mayLeaderSleep(peer)) return;
    const { term } = peer;
    const index = peer.raft.lastIndex;
    let question = this.#questions.get(peer);
    if (question?.term !== term || question.index !== index) question = { term, index, agreed: new Set() };
    this.#questions.set(peer, question);
    for (const other of this.#others(peer)) {
      if (!question.agreed.has(other.id)) this.#say(peer, other, ExtraMessageType.MsgHibernateRequest, term, index);
    }
    this.#sleepWhenAgreed(peer, question);
  }

  #sleepWhenAgreed(peer: Peer, { term, index, agreed }: Question): void {
    if (peer.term !== term || peer.raft.lastIndex !== index || !this.#mayLeaderSleep(peer)) return;
    if (this.#others(peer).every(({ id }) => agreed.has(id))) this.#sleep(peer);
  }

  #sleep(peer: Peer): void {
    this.#questions.delete(peer);
    this.awake.delete(peer);
    peer.hibernate();
  }

  #say(peer: Peer, to: MetaPeer, type: ExtraMessageType, term: number, index: number): void {
    this.#store.outbox.extra(peer, to, type, term, index);
    this.#store.schedule();
  }

  // ---- waking

  /** Wakes a region that has work to do. `byLeader` means that its leader is known to be awake. */
  wake(peer: Peer, byLeader = false): void {
    if (!peer.asleep) {
      peer.wake();
      return;
    }
    const overdue = this.#isOverdue(peer);
    this.#rouse(peer, overdue);
    const { leader } = peer;
    if (!overdue && leader !== undefined && !peer.isLeader && !byLeader && !peer.raft.fortified) {
      this.#say(peer, leader, ExtraMessageType.MsgRegionWakeUp, peer.term, 0);
    }
  }

  /**
   * Wakes a peer for a ReadIndex round. The round's heartbeats do not wake followers, so a hibernated leader can
   * hibernate again without a new request.
   */
  wakeToRead(peer: Peer): void {
    const onlyReads = peer.isLeader && (peer.asleep ? !this.#queue.has(peer) : peer.onlyReading);
    if (onlyReads && !peer.asleep) return;
    this.wake(peer);
    if (onlyReads) peer.limitToReads();
  }

  #rouse(peer: Peer, overdue: boolean): void {
    peer.wake();
    peer.resetIdleTicks();
    this.#queue.delete(peer);
    this.#leaderless.delete(peer);
    this.awake.add(peer);
    // A fortified follower cannot campaign. If its leader's store has restarted, that store releases it.
    peer.raft.rouse(overdue && !peer.raft.fortified);
    if (overdue) this.fortification.query(peer);
    if (!peer.isLeader) return;
    // The members sent nothing during hibernation, so use the last message from their stores.
    for (const { id, storeId } of peer.region.peers)
      peer.stats.lastContactMs.set(id, this.#liveness.lastContactMs(storeId));
  }

  // ---- incoming messages

  /** Called for every message from another store. */
  recordContact(storeId: number): void {
    this.#liveness.recordContact(storeId, this.#store.nowMs());
    this.fortification.support.recordContact(storeId);
  }

  /** Called after a pre-vote request from `peerId`. That member is not fortified, and it may know of a failure. */
  onCandidate(peer: Peer, peerId: number): void {
    if (peer.isLeader) peer.storeLease.remove(peerId);
    else this.fortification.query(peer);
  }

  /**
   * Handles a liveness heartbeat. A store that shares no region with this one sends it when it is about to create a
   * peer here. It needs a response, or its leader would consider this store down and hibernate.
   * A response is never responded to. Otherwise two stores that no longer share a region would exchange messages
   * forever.
   */
  onStoreMessage({ fromPeer, extraMsg, extraCtx, endKey }: RaftMessage): void {
    const storeId = fromPeer?.storeId ?? 0;
    const { remoteStores } = this.#store;
    const status = decodeStatus(endKey);
    if (remoteStores.statusOf(storeId).isLogStalled && !status.isLogStalled) this.#onBack(storeId);
    remoteStores.setStatus(storeId, status);
    this.fortification.onLivenessHeartbeat(storeId, extraMsg?.index ?? 0, heartbeatExtension(extraCtx));
    if (this.#store.regions.stores.has(storeId)) this.#liveness.named(storeId, extraMsg?.index ?? 0);
    else if (this.#store.config.hibernateTicks > 0 && extraMsg?.type === ExtraMessageType.MsgHibernateRequest) {
      this.#store.outbox.sendLivenessHeartbeat(storeId, true);
      this.#store.schedule();
    }
  }

  /** Handles a hibernation message. `from` must be a member of the peer's region. */
  onExtra(peer: Peer, from: MetaPeer, { type, index }: ExtraMessage, term: number): void {
    if (this.#store.config.hibernateTicks === 0) return;
    if (type === ExtraMessageType.MsgHibernateRequest) this.#onQuestion(peer, from, term, index);
    else if (type === ExtraMessageType.MsgHibernateResponse) {
      const question = this.#questions.get(peer);
      if (question?.term !== term || question.index !== index) return;
      question.agreed.add(from.id);
      this.#sleepWhenAgreed(peer, question);
    } else if (type === ExtraMessageType.MsgRegionWakeUp) {
      this.#questions.delete(peer);
      // A fortified follower does not send this message.
      peer.storeLease.remove(from.id);
      this.wake(peer);
      if (peer.isLeader) this.#reassure(peer);
    }
  }

  #onQuestion(peer: Peer, from: MetaPeer, term: number, index: number): void {
    const { raft } = peer;
    if (raft.isLeader || raft.leader !== from.id || raft.term !== term) return;
    if (raft.lastIndex !== index || !peer.settled) return;
    if (!peer.asleep) this.#sleep(peer);
    this.#say(peer, from, ExtraMessageType.MsgHibernateResponse, term, index);
  }

  // ---- store failures and restarts

  /** Lets a follower campaign without waiting for a full election timeout. `term` is as in `#leaderless`. */
  #onLeaderLost(follower: Peer, term: number): void {
    if (!follower.asleep) follower.raft.rouse(true);
    else if (term !== 0 || !this.#leaderless.has(follower)) this.#leaderless.set(follower, term);
  }

  #wakeLeadersWith(storeId: number): void {
    for (const peer of this.#store.regions.peers) {
      if (peer.resting && peer.isLeader && has(peer.region, storeId)) this.#queue.add(peer);
    }
  }

  #onSilent(storeId: number): void {
    for (const peer of this.#store.regions.peers) {
      if (!peer.asleep) continue;
      if (peer.isLeader) {
        if (has(peer.region, storeId) && !this.#mayLeaderSleep(peer)) this.#rouse(peer, false);
      } else if (peer.leader?.storeId === storeId && !this.#leaderless.has(peer)) {
        this.#leaderless.set(peer, 0);
      }
    }
  }

  /** Wakes the leaders whose members on the returning store have missed entries. */
  #onBack(storeId: number): void {
    for (const peer of this.#store.regions.peers) {
      if (!peer.resting || !peer.isLeader) continue;
      const member = peer.region.peers.find((one) => one.storeId === storeId);
      if (member !== undefined && !peer.raft.caughtUp(member.id)) this.#queue.add(peer);
    }
  }

  /** The peers on a restarted store know no leader and lead no region. */
  #onRestarted(storeId: number): void {
    for (const peer of this.#store.regions.peers) {
      if (peer.asleep && !peer.isLeader && peer.leader?.storeId === storeId) this.#leaderless.set(peer, peer.term);
    }
    this.#wakeLeadersWith(storeId);
  }
}

/** A fortified follower needs no ticks once it has applied its whole log, because it cannot campaign anyway. */
function followerCanRest(peer: Peer): boolean {
  return peer.raft.fortified && peer.settled && peer.halted === undefined && peer.leader !== undefined;
}

/** Whether at most half of the voters are `reachable`. Always false in a joint configuration. */
function hasNoQuorum({ peers }: Region, reachable: (member: MetaPeer) => boolean): boolean {
  let margin = 0;
  for (const member of peers) {
    if (member.role === PeerRole.Voter) margin += reachable(member) ? 1 : -1;
    else if (member.role !== PeerRole.Learner) return false;
  }
  return margin <= 0;
}

function has(region: Region, storeId: number): boolean {
  return region.peers.some((peer) => peer.storeId === storeId);
}

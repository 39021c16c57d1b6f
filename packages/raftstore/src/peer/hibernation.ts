/**
 * Which peers are ticked. A region where nothing happens goes to sleep: its leader asks the others, those that have all it has
 * stop ticking and agree, and then the leader stops too. No message and no tick is spent on it until somebody wants something.
 *
 *   awake --idle for hibernateTicks, all members equal and agreed (or on silent stores)--> asleep
 *   asleep --request, message of raft that is no answer or heartbeat, wake-up--> awake
 *   asleep, leader --a read needs a round--> dozing --the round is over, and nothing else has happened--> asleep
 *   asleep, leader on a store that falls silent or starts anew --> awake and overdue: it campaigns within an election timeout
 *
 * Where requests are spread over thousands of regions, the heartbeats of that idle time would be most of a store's work. So while many
 * peers are awake, a leader asks after its first heartbeat.
 *
 * Why leases hold: a follower's promise ends `electionTicks` after it heard its leader, counted in its own ticks. Asleep it counts
 * none, so the promise only lasts longer. It is overdue only when its leader's store was silent for that long, or is
 * another process than the one that had the lease.
 *
 * After a start all regions with a past are asleep and are woken a few a tick, those that are asked for at once: ten thousand
 * elections and their heartbeats do not fit into a second.
 */
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import { PeerRole } from '@tessera/proto/metapb';
import { type ExtraMessage, ExtraMessageType, type RaftMessage } from '@tessera/proto/raft_serverpb';
import type { Outbox } from '../messages/outbox.ts';
import type { StoreCore } from '../store-core.ts';
import type { Peer } from './peer.ts';
import { StoreLiveness } from './store-liveness.ts';

/** Regions woken in a tick, of those that may wait. */
const WAKES_PER_TICK = 128;
/** A sleeping follower asks so many times less often than one that is awake and hears no leader: every five minutes by default. */
const SLEEPER_CHECKS = 30;

/** A leader's question to the others: do you have everything up to here? */
interface Question {
  readonly term: number;
  readonly index: number;
  readonly agreed: Set<number>;
}

interface SendingStore extends StoreCore {
  readonly outbox: Outbox;
}

export class Hibernation {
  readonly #store: SendingStore;
  readonly #liveness: StoreLiveness;
  /** Peers that are ticked. */
  readonly awake = new Set<Peer>();
  readonly #questions = new Map<Peer, Question>();
  /** To be woken when there is time. */
  readonly #queue = new Set<Peer>();
  /**
   * Sleeping followers that must find a new leader, a few with each tick. The value is the term whose leader is gone for good; 0 when its store is only
   * silent, and may be heard again before it is their turn.
   */
  readonly #leaderless = new Map<Peer, number>();
  /** What this start of the store calls itself. */
  readonly incarnation: number;
  /** Where the round of `#askForSleepers` has got to. */
  #sleepers: Iterator<Peer>;
  #asksDue = 0;
  #ticks = 0;
  /** How often a peer fell asleep. */
  sleeps = 0;

  constructor(store: SendingStore) {
    this.#store = store;
    this.#sleepers = store.peers.values();
    const { random } = store.env;
    this.incarnation = 1 + random.u32() + (random.u32() % 0x10_0000) * 0x1_0000_0000;
    const { electionTicks, tickMs } = store.config;
    const silentAfterTicks = (storeId: number): number =>
      Math.max(electionTicks, Math.ceil(store.others.electionMsOf(storeId) / tickMs)) +
      Math.ceil(store.others.patienceMsOf(storeId) / tickMs);
    this.#liveness = new StoreLiveness(silentAfterTicks, {
      silent: (storeId) => this.#onSilent(storeId),
      back: (storeId) => this.#onBack(storeId),
      restarted: (storeId) => this.#onRestarted(storeId),
    });
  }

  /** Monotonic; 0 when nothing was ever heard of the store. */
  heardMs(storeId: number): number {
    return this.#liveness.heardMs(storeId);
  }

  /** Something came from the store within an election timeout, or nothing was expected. */
  isAlive(storeId: number): boolean {
    return this.#liveness.isAlive(storeId);
  }

  /** A peer with a past, at the start of the store: it sleeps until its turn comes. */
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
  }

  // ---- time

  tick(): void {
    const { config, regions, outbox } = this.#store;
    if (this.#ticks++ % config.heartbeatTicks === 0) {
      for (const storeId of regions.stores.keys()) outbox.greet(storeId);
      this.#store.schedule();
    }
    if (config.hibernateTicks > 0) {
      this.#liveness.tick(regions.stores.keys());
      this.#wakeSome();
      this.#askForSleepers();
    }
    for (const peer of this.awake) {
      if (peer.destroyed) this.end(peer);
      else if (!peer.installing) this.#tickPeer(peer);
    }
  }

  #tickPeer(peer: Peer): void {
    const { config, outbox } = this.#store;
    if (peer.dozesAt === peer.raft.lastIndex && this.#mayLeaderSleep(peer)) {
      this.#sleep(peer);
      return;
    }
    if (config.isRecovering) peer.raft.setElectionTimeout(Number.POSITIVE_INFINITY);
    peer.tick();
    if (peer.silentTicks > 0 && peer.silentTicks % config.staleCheckTicks === 0) {
      outbox.askMembership(peer);
      if (peer.initialized) this.#store.observer.leaderMissing?.(peer.region, peer.peerId);
      this.#store.schedule();
    }
    const hasReady = peer.raft.hasReady();
    if (hasReady) this.#store.markDirty(peer);
    if (config.hibernateTicks === 0 || !peer.isLeader) return;
    peer.idleTicks++;
    // The others have learned the commit index from a heartbeat in an earlier tick, and have applied it.
    const isHurried = this.awake.size > config.awakePeersMax && peer.idleTicks >= config.heartbeatTicks && !hasReady;
    if (isHurried || peer.idleTicks >= config.hibernateTicks) this.#ask(peer);
  }

  /** Asleep, and who led it leads no more: its store is silent, or another process than the one that led in this term. */
  #isOverdue(peer: Peer): boolean {
    const { leader } = peer;
    if (peer.isLeader || leader === undefined) return false;
    return !this.#liveness.isAlive(leader.storeId) || this.#leaderless.get(peer) === peer.term;
  }

  #wakeSome(): void {
    let left = WAKES_PER_TICK;
    for (const peer of this.#leaderless.keys()) {
      if (left === 0) break;
      // Its leader may have been heard since: then it sleeps on.
      if (this.#isOverdue(peer)) {
        this.#rouse(peer, true);
        left--;
      } else this.#leaderless.delete(peer);
    }
    for (const peer of this.#queue) {
      if (left-- <= 0) break;
      this.#queue.delete(peer);
      this.wake(peer);
      if (peer.isLeader) this.#reassure(peer);
    }
  }

  /**
   * Sleeping followers ask in turn whether they are still members. One may have slept while others led the region and removed it, and the word of that is
   * sent once.
   */
  #askForSleepers(): void {
    const { config, outbox, peers } = this.#store;
    this.#asksDue += peers.size / (SLEEPER_CHECKS * config.staleCheckTicks);
    for (; this.#asksDue >= 1; this.#asksDue--) {
      const { value: peer } = this.#sleepers.next();
      if (peer === undefined) this.#sleepers = peers.values();
      else if (peer.asleep && !peer.isLeader) {
        outbox.askMembership(peer);
        this.#store.schedule();
      }
    }
  }

  /** The others hear at once that their leader lives. */
  #reassure(peer: Peer): void {
    peer.raft.ping();
    this.#store.markDirty(peer);
  }

  // ---- going to sleep

  #mayLeaderSleep(peer: Peer): boolean {
    if (!peer.isLeader || !peer.settled || peer.appliedTerm !== peer.term) return false;
    // Its members do not say up to where they agree.
    if (this.#store.others.has(peer.region, 'tikv')) return false;
    let voters = 0;
    let alive = 0;
    for (const { id, storeId, role } of peer.region.peers) {
      if (role !== PeerRole.Voter && role !== PeerRole.Learner) return false;
      const lives = id === peer.peerId || this.#liveness.isAlive(storeId);
      if (id !== peer.peerId && lives && !peer.raft.caughtUp(id)) return false;
      if (role !== PeerRole.Voter) continue;
      voters++;
      if (lives) alive++;
    }
    return alive * 2 > voters;
  }

  /** Others that must agree before the leader may sleep. */
  #others(peer: Peer): MetaPeer[] {
    return peer.region.peers.filter(({ id, storeId }) => id !== peer.peerId && this.#liveness.isAlive(storeId));
  }

  #ask(peer: Peer): void {
    // Whatever is in the way now: asked again when the region was idle for as long again.
    peer.idleTicks = 0;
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
    peer.asleep = true;
    peer.dozesAt = 0;
    this.sleeps++;
  }

  #say(peer: Peer, to: MetaPeer, type: ExtraMessageType, term: number, index: number): void {
    this.#store.outbox.extra(peer, to, type, term, index);
    this.#store.schedule();
  }

  // ---- waking

  /** Somebody wants something of the region. `byLeader`: its leader is known to be awake. */
  wake(peer: Peer, byLeader = false): void {
    peer.dozesAt = 0;
    if (!peer.asleep) return;
    const overdue = this.#isOverdue(peer);
    this.#rouse(peer, overdue);
    const { leader } = peer;
    if (!overdue && leader !== undefined && !peer.isLeader && !byLeader) {
      this.#say(peer, leader, ExtraMessageType.MsgRegionWakeUp, peer.term, 0);
    }
  }

  /** A read needs a round. Its heartbeats let the followers sleep, so a leader that slept need not ask them again. */
  wakeToRead(peer: Peer): void {
    const dozes = peer.isLeader && (peer.asleep ? !this.#queue.has(peer) : peer.dozesAt === peer.raft.lastIndex);
    if (dozes && !peer.asleep) return;
    this.wake(peer);
    if (dozes) peer.dozesAt = peer.raft.lastIndex;
  }

  #rouse(peer: Peer, overdue: boolean): void {
    peer.asleep = false;
    peer.idleTicks = 0;
    this.#queue.delete(peer);
    this.#leaderless.delete(peer);
    this.awake.add(peer);
    peer.raft.rouse(overdue);
    // Nothing came from the others because nothing was asked of them.
    for (const { id, storeId } of peer.region.peers) peer.stats.heardMs.set(id, this.#liveness.heardMs(storeId));
  }

  // ---- what others say

  /** Any message from a store. */
  heard(storeId: number): void {
    this.#liveness.heard(storeId, this.#store.nowMs());
  }

  /**
   * A store speaks for itself: it lives. One that we share no region with speaks to us because a peer of ours is to come that nothing has
   * reached yet; it must know that we live, or its leader would sleep as if we did not.
   * An answer is never answered: two stores that share nothing any more would go on for ever.
   */
  onStoreMessage({ fromPeer, extraMsg }: RaftMessage): void {
    const storeId = fromPeer?.storeId ?? 0;
    if (this.#store.regions.stores.has(storeId)) this.#liveness.named(storeId, extraMsg?.index ?? 0);
    else if (this.#store.config.hibernateTicks > 0 && extraMsg?.type === ExtraMessageType.MsgHibernateRequest) {
      this.#store.outbox.greet(storeId, true);
      this.#store.schedule();
    }
  }

  /** `from` is a member of the peer's region. */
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

  // ---- stores that come and go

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

  /** Members there have missed something. */
  #onBack(storeId: number): void {
    for (const peer of this.#store.regions.peers) {
      if (!rests(peer) || !peer.isLeader) continue;
      const member = peer.region.peers.find((one) => one.storeId === storeId);
      if (member !== undefined && !peer.raft.caughtUp(member.id)) this.#queue.add(peer);
    }
  }

  /** Its peers know no leader any more, and lead nothing. */
  #onRestarted(storeId: number): void {
    for (const peer of this.#store.regions.peers) {
      if (peer.asleep && !peer.isLeader && peer.leader?.storeId === storeId) this.#leaderless.set(peer, peer.term);
      else if (rests(peer) && peer.isLeader && has(peer.region, storeId)) this.#queue.add(peer);
    }
  }
}

/** Asleep or dozing: it says nothing to the others unless it is woken. */
export function rests(peer: Peer): boolean {
  return peer.asleep || peer.dozesAt !== 0;
}

function has(region: Region, storeId: number): boolean {
  return region.peers.some((peer) => peer.storeId === storeId);
}

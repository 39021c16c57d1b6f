/**
 * Chooses the replicas that receive a busy store's entries in batches. An entry commits when a quorum has it. For a
 * replica outside that quorum, a *spare*, each entry still costs a wake-up, a sync and a response, while a batch of
 * entries costs little more than one, whichever regions they belong to.
 *
 *       leader            [1] [2] [3] [4] [5]
 *       needed follower   [1] [2] [3] [4] [5]
 *       spare             ................[1 2 3 4 5]
 *
 * The store ranks the other stores by speed, so that its regions need the same ones. A replica is a spare if those on
 * faster stores form a quorum with the leader. When a batch is sent, its newest entry goes to all replicas at the same
 * time, and a store that acknowledges it before a better-ranked one takes that rank. When a commit is overdue, all
 * batches are sent immediately, so a store that has stalled or failed loses its rank too.
 *
 * Raft sees only delayed messages (`deferred-appends.ts`). A wrong choice therefore adds latency but never loses a
 * write.
 */
import type { Clock, Timer } from '@tessera/env';
import type { Peer as MetaPeer } from '@tessera/proto/metapb';
import { type Message, MessageType } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';
import { peerById } from '../region/region.ts';

/**
 * A commit is overdue after this multiple of the usual commit latency, plus the timer resolution of one millisecond.
 */
const OVERDUE_FACTOR = 2;
const OVERDUE_MIN_MS = 1;
/**
 * With slower replication, as between cities, batches would be small and an overdue commit would be detected late. The
 * limit does not count queueing, because an overloaded store gains the most from spares.
 */
const COMMIT_MS_MAX = 10;
/** The weight of each commit in the moving average. */
const WEIGHT = 1 / 8;

/** An entry that a spare has not been sent yet. */
interface Withheld {
  readonly leader: Peer;
  readonly index: number;
  readonly sinceMs: number;
}

interface Owner {
  readonly env: { readonly clock: Clock };
  readonly config: { readonly spareCommitsMin: number; readonly defersSpares: boolean };
  readonly batcher: { readonly fastestMs: number };
  readonly outbox: { sendLate(): void };
  guard(work: () => void): void;
}

// HOT
export class SpareReplicas {
  readonly #owner: Owner;
  /** By store id. A lower rank is faster. */
  readonly #ranks = new Map<number, number>();
  /** The number of times that this store's leaders have committed proposals in this tick, and in the previous one. */
  #commits = 0;
  #commitsBefore = 0;
  /** The recent latency from proposal to commit. */
  #commitMs = 0;
  /** Oldest first. It is not empty exactly while `#timer` is set. */
  #withheld: Withheld[] = [];
  #timer: Timer | undefined;

  constructor(owner: Owner) {
    this.#owner = owner;
  }

  /** Whether the leader's message may be deferred. If so, this class ensures that it is eventually sent. */
  mayBeLate(leader: Peer, { msgType, to, index, entries }: Message, nowMs: number): boolean {
    if (msgType !== MessageType.MsgAppend || !this.#isBusy) return false;
    const { raft } = leader;
    // A replica that is catching up or being probed receives nothing more until it responds, so do not delay it.
    const isNewest = entries.length > 0 && index + entries.length === raft.lastIndex;
    if (!isNewest || !raft.replicatesTo(to) || raft.confChangePending) return false;
    const rank = this.#rankOf(peerById(leader.region, to));
    if (!raft.canCommitWith((id) => this.#rankOf(peerById(leader.region, id)) < rank)) return false;
    this.#withheld.push({ leader, index: raft.lastIndex, sinceMs: nowMs });
    this.#timer ??= this.#owner.env.clock.setTimer(this.#overdueMs, this.#onTimer);
    return true;
  }

  /** Called when the peer's commit index has advanced, before the entries are applied. */
  committed({ raft, region, peerId, proposals }: Peer, nowMs: number): void {
    const proposedMs = proposals.oldestMs;
    if (!raft.isLeader || proposedMs === undefined) return;
    this.#commits++;
    // Cap the sample, so that one stall does not affect the average for long.
    this.#commitMs += (Math.min(nowMs - proposedMs, 2 * COMMIT_MS_MAX) - this.#commitMs) * WEIGHT;
    for (const slow of region.peers) {
      if (slow.id === peerId || raft.matchOf(slow.id) >= raft.committed || !raft.replicatesTo(slow.id)) continue;
      for (const fast of region.peers) {
        if (fast.id !== peerId && raft.matchOf(fast.id) >= raft.committed) this.#rankBefore(fast, slow);
      }
    }
  }

  tick(): void {
    this.#commitsBefore = this.#commits;
    this.#commits = 0;
    this.#owner.outbox.sendLate();
  }

  close(): void {
    this.#timer?.cancel();
  }

  get #isBusy(): boolean {
    const { config, batcher } = this.#owner;
    const commits = Math.max(this.#commits, this.#commitsBefore);
    return config.defersSpares && commits >= config.spareCommitsMin && batcher.fastestMs <= COMMIT_MS_MAX;
  }

  get #overdueMs(): number {
    return OVERDUE_MIN_MS + OVERDUE_FACTOR * this.#commitMs;
  }

  /** All stores start in the order of their ids, so that the same store is everywhere a spare. */
  #rankOf(member: MetaPeer | undefined): number {
    return member === undefined ? Number.POSITIVE_INFINITY : (this.#ranks.get(member.storeId) ?? member.storeId);
  }

  #rankBefore(fast: MetaPeer, slow: MetaPeer): void {
    const better = this.#rankOf(slow);
    const worse = this.#rankOf(fast);
    if (better < worse) this.#ranks.set(fast.storeId, better).set(slow.storeId, worse);
  }

  /** A commit does not cancel the timer, because Node.js wakes the process for a cancelled timer too. */
  readonly #onTimer = (): void => {
    const owner = this.#owner;
    const { clock } = owner.env;
    this.#timer = undefined;
    this.#withheld = this.#withheld.filter(({ leader, index }) => leader.raft.committed < index);
    const [oldest] = this.#withheld;
    if (oldest === undefined) return;
    const leftMs = oldest.sinceMs + this.#overdueMs - clock.monotonicMs();
    if (leftMs > 0) {
      this.#timer = clock.setTimer(leftMs, this.#onTimer);
      return;
    }
    this.#withheld = [];
    owner.guard(() => owner.outbox.sendLate());
  };
}

/**
 * Chooses the replicas of a busy region that receive entries in batches. An entry commits when a quorum has it. For a
 * replica outside that quorum, a *spare*, each entry still costs a wake-up, a sync and a response, while a batch of
 * entries costs little more than one.
 *
 *       leader            [1] [2] [3] [4] [5]
 *       needed follower   [1] [2] [3] [4] [5]
 *       spare             ................[1 2 3 4 5]
 *
 * The spares are the replicas that the last commit did not need. When their batch is sent, its newest entry goes to all
 * replicas at the same time, so a spare that is faster than a needed follower replaces it. When a commit is overdue,
 * the batch is sent immediately, and there are no spares until the next commit.
 *
 * Raft sees only delayed messages (`deferred-appends.ts`). A wrong choice therefore adds latency but never loses a
 * write.
 */
import type { Clock, Timer } from '@tessera/env';
import { type Message, MessageType } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';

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
const NOBODY: readonly number[] = [];

/** The spares of one leader. */
interface Spares {
  /** Their peer ids. */
  ids: readonly number[];
  /** The recent latency from proposal to commit. */
  commitMs: number;
  /** Set while an entry that was withheld from the spares is uncommitted. */
  overdue: Timer | undefined;
}

interface Owner {
  readonly env: { readonly clock: Clock };
  readonly config: { readonly batchWritersMin: number; readonly defersSpares: boolean };
  readonly batcher: { readonly fastestMs: number };
  readonly outbox: { sendLate(): void };
  guard(work: () => void): void;
}

// HOT
export class SpareReplicas {
  readonly #owner: Owner;
  /** Only leaders with many writers have an entry. */
  readonly #byLeader = new Map<Peer, Spares>();

  constructor(owner: Owner) {
    this.#owner = owner;
  }

  /** Whether the peer's message may be deferred. If so, this class ensures that it is eventually sent. */
  mayBeLate(peer: Peer, { msgType, to, index, entries }: Message): boolean {
    const spares = msgType === MessageType.MsgAppend ? this.#byLeader.get(peer) : undefined;
    if (spares === undefined || !spares.ids.includes(to) || this.#owner.batcher.fastestMs > COMMIT_MS_MAX) return false;
    // A replica that is catching up or being probed receives nothing more until it responds, so do not delay it.
    const isNewest = entries.length > 0 && index + entries.length === peer.raft.lastIndex;
    if (!isNewest || peer.raft.peer(to)?.state !== 'replicate') return false;
    spares.overdue ??= this.#timerOf(spares);
    return true;
  }

  /** Called when the peer's commit index has advanced, before the entries are applied. */
  committed(peer: Peer, nowMs: number): void {
    if (!this.#isBusy(peer)) {
      this.#forget(peer);
      return;
    }
    const { raft, proposals } = peer;
    let spares = this.#byLeader.get(peer);
    if (spares === undefined) {
      spares = { ids: NOBODY, commitMs: 0, overdue: undefined };
      this.#byLeader.set(peer, spares);
    }
    // Cap the sample, so that one stall does not affect the average for long.
    const tookMs = Math.min(nowMs - (proposals.oldestMs ?? nowMs), 2 * COMMIT_MS_MAX);
    spares.commitMs += (tookMs - spares.commitMs) * WEIGHT;
    if (spares.overdue !== undefined) {
      spares.overdue.cancel();
      spares.overdue = raft.committed < raft.lastIndex ? this.#timerOf(spares) : undefined;
    }
    const behind: number[] = [];
    for (const { id } of peer.region.peers) if (raft.matchOf(id) < raft.committed) behind.push(id);
    // If the leader's own disk is the slowest, all followers are needed. If no member lags, keep the current spares.
    if (behind.includes(peer.peerId)) spares.ids = NOBODY;
    else if (behind.length > 0) spares.ids = behind;
  }

  tick(): void {
    for (const peer of this.#byLeader.keys()) if (!this.#isBusy(peer) || peer.asleep) this.#forget(peer);
    this.#owner.outbox.sendLate();
  }

  close(): void {
    for (const { overdue } of this.#byLeader.values()) overdue?.cancel();
  }

  #isBusy({ isLeader, destroyed, writers }: Peer): boolean {
    const { batchWritersMin, defersSpares } = this.#owner.config;
    return defersSpares && isLeader && !destroyed && writers >= batchWritersMin;
  }

  #forget(peer: Peer): void {
    const spares = this.#byLeader.get(peer);
    if (spares === undefined) return;
    spares.overdue?.cancel();
    this.#byLeader.delete(peer);
    this.#owner.outbox.sendLate();
  }

  #timerOf(spares: Spares): Timer {
    const owner = this.#owner;
    return owner.env.clock.setTimer(OVERDUE_MIN_MS + OVERDUE_FACTOR * spares.commitMs, () => {
      spares.overdue = undefined;
      spares.ids = NOBODY;
      owner.guard(() => owner.outbox.sendLate());
    });
  }
}

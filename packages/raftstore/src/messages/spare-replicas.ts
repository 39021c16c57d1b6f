/**
 * Which replicas of a busy region get its entries several at a time. An entry is committed when a quorum has it. For a replica beyond
 * the quorum, a *spare*, each entry still costs a wake-up, a sync and an answer, and many entries together cost little more than one.
 *
 *       leader            [1] [2] [3] [4] [5]
 *       needed follower   [1] [2] [3] [4] [5]
 *       spare             ................[1 2 3 4 5]
 *
 * The spares are those that the last commit did without. When their entries leave, the newest goes to all replicas at once, so a spare
 * that is quicker than a needed follower takes its place. When a commit is overdue, the entries leave at once, and there are no spares until
 * the next commit.
 *
 * Raft knows nothing of this: to it, messages are late (`late-appends.ts`). So a wrong choice costs time, never a write.
 */
import type { Clock, Timer } from '@tessera/env';
import { type Message, MessageType } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';

/** A commit is overdue after so many times the usual time, and a millisecond, which is as fine as timers are. */
const OVERDUE_FACTOR = 2;
const OVERDUE_MIN_MS = 1;
/** Where commits take longer, as between cities, few entries would travel together, and an overdue one would be noticed late. */
const COMMIT_MS_MAX = 10;
/** Of each commit in the mean. */
const WEIGHT = 1 / 8;
const NOBODY: readonly number[] = [];

/** Of one leader. */
interface Spares {
  /** Of peers. */
  ids: readonly number[];
  /** From proposal to commit, lately. */
  commitMs: number;
  /** Runs while an entry that the spares did not get is not committed. */
  overdue: Timer | undefined;
}

interface Owner {
  readonly env: { readonly clock: Clock };
  readonly config: { readonly batchWritersMin: number; readonly defersSpares: boolean };
  readonly outbox: { sendLate(): void };
  guard(work: () => void): void;
}

// HOT
export class SpareReplicas {
  readonly #owner: Owner;
  /** Of leaders with many writers. */
  readonly #byLeader = new Map<Peer, Spares>();

  constructor(owner: Owner) {
    this.#owner = owner;
  }

  /** Whether a message of the peer may leave late. If so, it is sent in time. */
  mayBeLate(peer: Peer, { msgType, to, index, entries }: Message): boolean {
    const spares = msgType === MessageType.MsgAppend ? this.#byLeader.get(peer) : undefined;
    if (spares === undefined || !spares.ids.includes(to) || spares.commitMs > COMMIT_MS_MAX) return false;
    // A replica that is catching up, or is being probed, gets nothing more until it has answered.
    const isNewest = entries.length > 0 && index + entries.length === peer.raft.lastIndex;
    if (!isNewest || peer.raft.peer(to)?.state !== 'replicate') return false;
    spares.overdue ??= this.#timerOf(spares);
    return true;
  }

  /** The peer's commit index has moved, and the entries are not applied yet. */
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
    // One stall must not be remembered for long.
    const tookMs = Math.min(nowMs - (proposals.oldestMs ?? nowMs), 2 * COMMIT_MS_MAX);
    spares.commitMs += (tookMs - spares.commitMs) * WEIGHT;
    if (spares.overdue !== undefined) {
      spares.overdue.cancel();
      spares.overdue = raft.committed < raft.lastIndex ? this.#timerOf(spares) : undefined;
    }
    const behind: number[] = [];
    for (const { id } of peer.region.peers) if (raft.matchOf(id) < raft.committed) behind.push(id);
    // Where the leader's own disk is the slowest, all others are needed. Where nobody is behind, nothing is learned.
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
    return defersSpares && isLeader && !destroyed && writers.concurrent >= batchWritersMin;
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

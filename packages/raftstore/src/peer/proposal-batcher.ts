/**
 * Decides when batched writes are proposed. A round of replication costs about the same CPU time regardless of its size:
 * its messages, a sync and two wake-ups on every replica. Writes therefore wait for each other, but only for a time that
 * grows with the load. It does not grow with the latency of the network or the disks, whose rounds are pipelined.
 *
 * - Regions share rounds. While writes are in flight, the store starts the next round only after twice its queueing
 *   delay: the time by which the recent rounds were slower than the fastest one. Larger rounds then shorten the queues.
 * - The writers of a busy region share entries. A client sends its next write soon after a response, so the leader waits
 *   until most of them have, at most {@link WAIT_PER_WRITER_MS} for each. They would otherwise form alternating groups:
 *
 *       proposed immediately   [ A ] [ B ] [ A ] [ B ]     twice as many entries, each half full
 *       after a short delay    [ A B ]     [ A B ]
 */
import type { Clock, Timer } from '@tessera/env';

/** A larger entry would save nothing more. */
const BATCH_BYTES_MAX = 256 * 1024; // DRAWN: 200
/** At 125 rounds per second, their fixed cost is less than a tenth of a core. */
const WAIT_MAX_MS = 8;
/** The resolution of timers. */
const WAIT_MIN_MS = 1;
/** About the CPU time of a write, so that the wait is no longer than serving all writers takes. */
const WAIT_PER_WRITER_MS = 1 / 8;
/** The weight of each round in the moving average. */
const WEIGHT = 1 / 8;
/** The fastest latency rises by this share of the elapsed time, so that it follows a network that has become slower. */
const DRIFT = 1 / 200;

/** The parts of a peer that the batcher uses. */
export interface BatchingPeer {
  /** The number and size of the writes that are not proposed yet, and the arrival time of the first. */
  readonly unproposedWrites: number;
  readonly unproposedBytes: number;
  readonly unproposedSinceMs: number;
  /** The number of writes that wait for a result, whether or not they are proposed. */
  readonly waitingWrites: number;
  /** The recent peak of `waitingWrites`. */
  readonly writers: number;
}

interface Owner<P> {
  readonly env: { readonly clock: Clock };
  readonly config: { readonly batchWritersMin: number };
  markDirty(peer: P): void;
}

// HOT
export class ProposalBatcher<P extends BatchingPeer> {
  readonly #owner: Owner<P>;
  /** The peers with writes in flight. */
  #proposers: P[] = [];
  /** The peers that wait for the next round, and those that wait for their writers. */
  readonly #forRound = new Set<P>();
  readonly #forWriters = new Set<P>();
  #lastRoundMs = 0;
  /** The most writes that were in flight or waiting at once since the last round started. */
  #peakWrites = 0;
  /** It changes only between iterations, so that the writes of one iteration stay together. */
  #nextRoundMs = 0;
  /** The lowest and the average recent latency from proposal to apply. */
  #fastestMs = Number.POSITIVE_INFINITY;
  #meanMs = 0;
  #sampledAtMs = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;
  #timerMs = Number.POSITIVE_INFINITY;

  constructor(owner: Owner<P>) {
    this.#owner = owner;
  }

  /** The latency of a round without queueing, which the network and the disks determine. */
  get fastestMs(): number {
    return this.#fastestMs;
  }

  /** Whether the peer should propose its batched writes now. If not, the batcher marks it dirty when they are due. */
  isDue(peer: P, nowMs: number): boolean {
    if (peer.unproposedWrites === 0) return false;
    const isBusy = peer.writers >= this.#owner.config.batchWritersMin;
    if (peer.unproposedBytes <= BATCH_BYTES_MAX && nowMs < (isBusy ? dueMsOf(peer) : this.#nextRoundMs)) {
      (isBusy ? this.#forWriters : this.#forRound).add(peer);
      return false;
    }
    if (this.#forWriters.size > 0) this.#forWriters.delete(peer);
    if (!this.#proposers.includes(peer)) this.#proposers.push(peer);
    this.#lastRoundMs = nowMs;
    this.#peakWrites = 0;
    return true;
  }

  /** Records that a proposal was applied. Only the first proposal of an iteration is sampled. */
  applied(proposedMs: number, nowMs: number): void {
    if (nowMs === this.#sampledAtMs) return;
    const tookMs = nowMs - proposedMs;
    this.#fastestMs = Math.min(tookMs, this.#fastestMs + DRIFT * (nowMs - this.#sampledAtMs));
    // Cap the sample, so that one stall does not affect the average for long.
    const cappedMs = Math.min(tookMs, this.#fastestMs + 2 * WAIT_MAX_MS);
    this.#meanMs += (cappedMs - this.#meanMs) * WEIGHT;
    this.#sampledAtMs = nowMs;
  }

  /** Called at the end of each iteration of the ready loop, after the committed entries were applied. */
  endIteration(nowMs: number): void {
    this.#nextRoundMs = this.#lastRoundMs + this.#roundIntervalMs();
    let wakeMs = Number.POSITIVE_INFINITY;
    if (this.#nextRoundMs <= nowMs) this.#wake(this.#forRound);
    else if (this.#forRound.size > 0) wakeMs = this.#nextRoundMs;
    for (const peer of this.#forWriters) wakeMs = Math.min(wakeMs, dueMsOf(peer));
    if (wakeMs === this.#timerMs) return;
    this.close();
    this.#timerMs = wakeMs;
    if (wakeMs < Number.POSITIVE_INFINITY) this.#timer = this.#owner.env.clock.setTimer(wakeMs - nowMs, this.#onTimer);
  }

  #roundIntervalMs(): number {
    if (this.#proposers.length === 0) return 0;
    this.#proposers = this.#proposers.filter((peer) => peer.waitingWrites > peer.unproposedWrites);
    if (this.#proposers.length === 0) return 0;
    let writes = this.#forRound.size;
    for (const peer of this.#proposers) writes += peer.waitingWrites;
    this.#peakWrites = Math.max(this.#peakWrites, writes);
    // So few writes are not what causes the queueing.
    if (this.#peakWrites < this.#owner.config.batchWritersMin / 4) return 0;
    const intervalMs = 2 * (this.#meanMs - this.#fastestMs);
    return intervalMs < WAIT_MIN_MS ? 0 : Math.min(intervalMs, WAIT_MAX_MS);
  }

  readonly #onTimer = (): void => {
    this.#timerMs = Number.POSITIVE_INFINITY;
    this.#wake(this.#forRound);
    this.#wake(this.#forWriters);
  };

  #wake(peers: Set<P>): void {
    if (peers.size === 0) return;
    for (const peer of peers) this.#owner.markDirty(peer);
    peers.clear();
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/** Returns when the writes of a busy region are due. */
function dueMsOf({ unproposedWrites, unproposedSinceMs, writers }: BatchingPeer): number {
  if (unproposedWrites * 8 >= writers * 7) return unproposedSinceMs;
  return unproposedSinceMs + Math.min(writers * WAIT_PER_WRITER_MS, WAIT_MAX_MS);
}

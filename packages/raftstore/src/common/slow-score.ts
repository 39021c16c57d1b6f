/**
 * Rates a store's disk from 1 (healthy) to 100 (slow) by the fraction of raft log syncs that exceed a threshold. TiKV
 * probes its disk for this. Tessera times the regular syncs, so an idle store writes nothing. PD assigns no more
 * replicas or leaders to a slow store, and clients prefer other stores.
 */

/** `raftstore.inspect-interval`. */
const SLOW_MS = 100;
/** If at least this fraction of a round's syncs is slow, the score doubles. */
const SLOW_SHARE = 0.1;
/** The time to recover from the worst score to the best. */
const RECOVERY_MS = 300_000;
const WORST = 100;
/** At this score PD assigns no leaders. Only `WORST` starts an eviction, which lasts for half an hour. */
const SLOW = 80;
/** A longer interval between ticks cannot be explained by one busy iteration. */
const LATE_TICKS = 2;

export class SlowScore {
  value = 1;
  #syncs = 0;
  #slow = 0;
  #sumMs = 0;
  /** The mean sync duration in the last round, or undefined if there was no sync. */
  meanSyncMs: number | undefined;
  #underWay = 0;
  /** When the oldest pending sync started, or when the previous one finished. */
  #sinceMs = 0;
  #roundMs: number | undefined;
  #starved = false;
  #isHeld = false;
  #tickedMs = Number.POSITIVE_INFINITY;

  /** Records the start of a sync. */
  began(nowMs: number): void {
    if (this.#underWay++ === 0) this.#sinceMs = nowMs;
  }

  /** Records the end of a sync. Syncs finish in the order in which they started. */
  ended(beganMs: number, nowMs: number): void {
    this.#underWay--;
    this.#sinceMs = nowMs;
    this.#syncs++;
    this.#sumMs += nowMs - beganMs;
    if (nowMs - beganMs > SLOW_MS) this.#slow++;
  }

  /** Records a tick. A late tick means CPU starvation or a process pause, so the round says nothing about the disk. */
  ticked(nowMs: number, tickMs: number): void {
    if (nowMs - this.#tickedMs > LATE_TICKS * tickMs) this.#starved = true;
    this.#tickedMs = nowMs;
  }

  /** Fixes the score while the store moves its leaders away itself (`disk-failover.ts`). */
  holdAtSlow(): void {
    this.#isHeld = true;
    this.value = SLOW;
  }

  /** Ends `holdAtSlow`, because the disk has recovered. */
  release(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.value = 1;
    this.#slow = 0;
  }

  /** Updates the score from the syncs since the last call, including one that is stuck. */
  round(nowMs: number): number {
    const hangs = this.#underWay > 0 && nowMs - this.#sinceMs > SLOW_MS ? 1 : 0;
    const slow = this.#slow + hangs;
    const share = slow / Math.max(1, this.#syncs + hangs);
    if (this.#starved || this.#isHeld) this.#starved = false;
    else if (slow > 0) this.value = Math.min(WORST, this.value * (1 + Math.min(1, share / SLOW_SHARE)));
    else this.value = Math.max(1, this.value - ((WORST - 1) * (nowMs - (this.#roundMs ?? nowMs))) / RECOVERY_MS);
    this.#roundMs = nowMs;
    this.meanSyncMs = this.#syncs === 0 ? undefined : this.#sumMs / this.#syncs;
    this.#sumMs = 0;
    this.#syncs = 0;
    this.#slow = 0;
    return this.value;
  }
}

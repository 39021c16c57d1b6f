/**
 * Runs the checkers over all regions: first the suspects, which have recently changed, and then the whole key space in
 * batches, round after round. After a round that found no work, the patrol pauses. A change in the stores or their
 * states cuts the pause short.
 */
import type { RegionInfo } from '../cluster/region-info.ts';
import { take } from '../cluster/region-scan.ts';
import type { RegionTree } from '../cluster/region-tree.ts';

/** Regions per batch, as in TiKV PD: enough to amortize the start of a scan, and few enough not to block other work. */
const SLICE = 128;
/** Suspects beyond this limit are dropped. The next round checks them anyway. */
const MAX_SUSPECTS = 100_000;
const PAUSE_MS = 10_000;
/** The pause after a round that found work. It is short because limits free up within seconds. */
const BUSY_PAUSE_MS = 1000;

/** Checks a region and returns whether it needs work, even if that work is blocked. */
export type Check = (region: RegionInfo) => boolean;

/** What a batch may cost. */
export interface Budget {
  readonly isSpent: boolean;
  spend(count: number): void;
  renewBudget(): void;
}

/** The cost of checking a region that needs nothing, in the units of the budget. */
const CHECK_COST = 4;

export class Patrol {
  readonly #tree: RegionTree;
  readonly #suspects = new Set<number>();
  /** The key at which the round continues. Undefined between rounds. */
  #cursor: string | undefined;
  #roundMs = Number.NEGATIVE_INFINITY;
  #attention = 0;
  /** Whether the regions that this round has passed must be checked again. */
  #isOutdated = false;
  #nextMs = 0;
  #lastRoundMs = 0;

  constructor(tree: RegionTree) {
    this.#tree = tree;
  }

  /** The duration of the last complete round. */
  get lastRoundMs(): number {
    return this.#lastRoundMs;
  }

  /** The monotonic time from which {@link tick} has work. */
  get dueMs(): number {
    return this.#suspects.size > 0 ? 0 : this.#nextMs;
  }

  get suspects(): number {
    return this.#suspects.size;
  }

  suspect(regionId: number): void {
    if (this.#suspects.size < MAX_SUSPECTS) this.#suspects.add(regionId);
  }

  /**
   * Checks all regions again, after a change that may affect any of them. A round in progress is finished first. In a
   * large cluster, some store changes its state more often than a round completes.
   */
  restart(): void {
    this.#isOutdated = true;
    this.#nextMs = 0;
  }

  /**
   * Checks one batch of suspects and one of the round. Returns the monotonic time of the next call, in milliseconds.
   */
  tick(nowMs: number, intervalMs: number, budget: Budget, check: Check): number {
    this.#checkSuspects(budget, check);
    budget.renewBudget();
    if (nowMs >= this.#nextMs) this.#checkSlice(nowMs, intervalMs, budget, check);
    return this.#suspects.size > 0 ? nowMs + intervalMs : this.#nextMs;
  }

  #checkSuspects(budget: Budget, check: Check): void {
    let left = SLICE;
    for (const id of this.#suspects) {
      if (left-- === 0 || budget.isSpent) return;
      budget.spend(CHECK_COST);
      this.#suspects.delete(id);
      const region = this.#tree.byId(id);
      if (region !== undefined) check(region);
    }
  }

  #checkSlice(nowMs: number, intervalMs: number, budget: Budget, check: Check): void {
    if (this.#cursor === undefined) {
      this.#cursor = '';
      this.#roundMs = nowMs;
      this.#attention = 0;
      this.#isOutdated = false;
    }
    // Collect the batch first, because a check may modify the tree.
    const slice = take(this.#tree.scan(this.#cursor), SLICE);
    let checked = 0;
    for (; checked < slice.length && !budget.isSpent; checked++) {
      budget.spend(CHECK_COST);
      if (check(slice[checked] as RegionInfo)) this.#attention++;
    }
    const isLast = checked === slice.length && checked < SLICE;
    this.#cursor = isLast ? undefined : slice[checked - 1]?.endKey || undefined;
    if (this.#cursor !== undefined) {
      this.#nextMs = nowMs + intervalMs;
      return;
    }
    this.#lastRoundMs = nowMs - this.#roundMs;
    this.#nextMs = nowMs + (this.#isOutdated ? intervalMs : this.#attention > 0 ? BUSY_PAUSE_MS : PAUSE_MS);
  }
}

/**
 * Lets a scheduler visit the stores in the order of their need, over as many runs as that takes. In a large cluster,
 * one run has no time to rank all stores for each operator, or to try all of them.
 */
import type { StoreView } from '../../cluster/store-view.ts';
import type { Run } from './scheduler.ts';

/** After a complete pass, only the stores that had work are visited again, until the ranking is this old. */
const RANKING_MS = 5000;

export class StoreSweep {
  /** The stores that this pass has not visited yet, in reverse order. */
  #ahead: number[] = [];
  #productive: number[] = [];
  #rankedMs = 0;

  /**
   * Visits stores until `visit` returns true, which means that it has started an operator. Returns false if no store
   * is left, or if the run has spent its budget. In that case the next run follows promptly and continues the pass.
   */
  find(run: Run, rank: () => readonly StoreView[], visit: (store: StoreView) => boolean): boolean {
    const { view } = run;
    if (!view.isLarge) return rank().some(visit);
    if (this.#ahead.length === 0 && (this.#productive.length === 0 || view.nowMs - this.#rankedMs >= RANKING_MS)) {
      this.#ahead = rank()
        .map(({ id }) => id)
        .reverse();
      this.#productive = [];
      this.#rankedMs = view.nowMs;
    }
    while (!view.isSpent) {
      const id = this.#ahead.pop() ?? this.#productive.shift();
      if (id === undefined) return false;
      const store = view.store(id);
      if (store?.state !== 'Up' || !visit(store)) continue;
      this.#productive.push(id);
      return true;
    }
    if (this.#ahead.length + this.#productive.length > 0) run.resume();
    return false;
  }
}

/**
 * Evicts leaders from a single store that reports that it is shutting down, so that clients do not have to wait for
 * elections. If several stores stop at once, the new leaders might stop too, so nothing is evicted. See TiKV PD's
 * `evict_stopping_store.go`.
 */
import type { Run, Scheduler, SchedulerConfig } from './scheduler.ts';
import { SchedulerError } from './scheduler.ts';
import { evictLeaders } from './store-leaders.ts';

export const EVICT_STOPPING_STORE = 'evict-stopping-store-scheduler';

export class EvictStoppingStore implements Scheduler {
  readonly name = EVICT_STOPPING_STORE;
  readonly kind = 'leader';
  #batch = 3;
  #evicted: number | undefined;

  get evicts(): ReadonlySet<number> {
    return new Set(this.#evicted === undefined ? [] : [this.#evicted]);
  }

  get config(): SchedulerConfig {
    return { batch: this.#batch };
  }

  get shown(): SchedulerConfig {
    return { 'evicted-stores': [...this.evicts], ...this.config };
  }

  configure({ batch = this.#batch }: SchedulerConfig): void {
    if (!Number.isInteger(batch) || (batch as number) < 1 || (batch as number) > 10) {
      throw new SchedulerError('batch is invalid, it should be in [1, 10]');
    }
    this.#batch = batch as number;
  }

  run(run: Run): string {
    const stopping = run.view.stores.filter(({ isStopping }) => isStopping === true);
    if (!stopping.some(({ id }) => id === this.#evicted)) {
      this.#evicted = stopping.length === 1 ? stopping[0]?.id : undefined;
    }
    if (this.#evicted === undefined) {
      return stopping.length === 0
        ? 'no store is about to stop'
        : 'several stores are about to stop, so no leaders are evicted';
    }
    return `store ${this.#evicted} is about to stop${evictLeaders(run, this.#evicted, 'evict-stopping-store', this.#batch)}`;
  }
}

/**
 * Evicts leaders from a single slow store until it has been healthy for a while. If several stores are slow, the cause
 * is the load or the network, and moving leaders would make things worse. See TiKV PD's `evict_slow_store.go`.
 */
import type { StoreView } from '../../cluster/store-view.ts';
import type { Run, Scheduler, SchedulerConfig } from './scheduler.ts';
import { SchedulerError } from './scheduler.ts';
import { evictLeaders } from './store-leaders.ts';

export const EVICT_SLOW_STORE = 'evict-slow-store-scheduler';

/** The slow scores at which a store counts as slow, has its leaders evicted, and counts as recovered. */
const SLOW = 80;
const EVICT = 100;
const WELL = 1;

export class EvictSlowStore implements Scheduler {
  readonly name = EVICT_SLOW_STORE;
  readonly kind = 'leader';
  /** Stores report every 10 s. */
  readonly minIntervalMs = 1000;
  #recoverySeconds = 1800;
  #batch = 3;
  #evicted: number | undefined;
  /** Since when the evicted store has been healthy. Undefined while it is slow. */
  #wellSinceMs: number | undefined;

  get evicts(): ReadonlySet<number> {
    return new Set(this.#evicted === undefined ? [] : [this.#evicted]);
  }

  get config(): SchedulerConfig {
    return { 'recovery-duration': this.#recoverySeconds, batch: this.#batch };
  }

  get shown(): SchedulerConfig {
    return { ...this.config, 'evict-stores': [...this.evicts], 'enable-network-slow-store': false };
  }

  configure(changes: SchedulerConfig): void {
    const { 'recovery-duration': recovery = this.#recoverySeconds, batch = this.#batch } = changes;
    if (!Number.isSafeInteger(recovery) || (recovery as number) < 0) {
      throw new SchedulerError('invalid recovery-duration which should be a number of seconds');
    }
    if (!Number.isInteger(batch) || (batch as number) < 1 || (batch as number) > 10) {
      throw new SchedulerError('invalid batch size which should be an integer between 1 and 10');
    }
    this.#recoverySeconds = recovery as number;
    this.#batch = batch as number;
  }

  run(run: Run): string {
    const { view } = run;
    const evicted = this.#evicted === undefined ? undefined : view.store(this.#evicted);
    if (evicted !== undefined && !this.#isWell(evicted, view.nowMs)) {
      return `store ${evicted.id} is slow (score ${evicted.slowScore})${evictLeaders(run, evicted.id, 'evict-slow-store', this.#batch)}`;
    }
    this.#evicted = undefined;
    const slow = view.stores.filter(({ state, slowScore }) => state === 'Up' && slowScore >= SLOW);
    const [store] = slow;
    if (store === undefined) return 'no store is slow';
    const about = slow.map(({ id, slowScore }) => `store ${id} has score ${slowScore}`).join(', ');
    if (slow.length > 1) return `more than one store is slow, so no leaders are evicted: ${about}`;
    if (store.slowScore < EVICT) return about;
    this.#evicted = store.id;
    this.#wellSinceMs = undefined;
    return `${about}: evicting its leaders`;
  }

  #isWell({ slowScore }: StoreView, nowMs: number): boolean {
    if (slowScore > WELL) {
      this.#wellSinceMs = undefined;
      return false;
    }
    this.#wellSinceMs ??= nowMs;
    return nowMs - this.#wellSinceMs >= this.#recoverySeconds * 1000;
  }
}

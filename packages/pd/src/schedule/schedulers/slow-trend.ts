/**
 * Evicts leaders from a store that has become slower than the others while the cluster's throughput drops. This detects
 * what the slow score misses: a disk that is not slow in absolute terms but still delays the whole cluster. See TiKV
 * PD's `evict_slow_trend.go`.
 */

import { plural } from '@tessera/base';
import type { StoreView } from '../../cluster/store-view.ts';
import type { View } from '../view.ts';
import type { Run, Scheduler, SchedulerConfig } from './scheduler.ts';
import { SchedulerError } from './scheduler.ts';
import { evictLeaders } from './store-leaders.ts';

export const EVICT_SLOW_TREND = 'evict-slow-trend-scheduler';

const BATCH = 3;
const RECOVERY_SECONDS = 600;
/** A store counts as being as fast as another if its latency is at most this multiple of the other's. */
const AS_FAST = 1.1;
const STORES_MIN = 3;

/** A store that is a candidate for eviction or is evicted, and since when. */
interface Watched {
  readonly storeId: number;
  readonly sinceMs: number;
}

export class EvictSlowTrend implements Scheduler {
  readonly name = EVICT_SLOW_TREND;
  readonly kind = 'leader';
  readonly minIntervalMs = 1000;
  #recoverySeconds = RECOVERY_SECONDS;
  #candidate: Watched | undefined;
  #evicted: Watched | undefined;

  get evicts(): ReadonlySet<number> {
    return new Set(this.#evicted === undefined ? [] : [this.#evicted.storeId]);
  }

  get config(): SchedulerConfig {
    return { 'recovery-duration': this.#recoverySeconds };
  }

  get shown(): SchedulerConfig {
    return { ...this.config, 'evict-by-trend-stores': [...this.evicts] };
  }

  configure({ 'recovery-duration': recovery = this.#recoverySeconds }: SchedulerConfig): void {
    if (!Number.isSafeInteger(recovery) || (recovery as number) < 0)
      throw new SchedulerError("invalid argument for 'recovery-duration'");
    this.#recoverySeconds = recovery as number;
  }

  run(run: Run): string {
    const { view } = run;
    if (this.#evicted !== undefined) return this.#continueEviction(run, this.#evicted);
    const { nowMs } = view;
    if (this.#candidate === undefined) {
      const found = candidateOf(view);
      if (typeof found === 'string') return found;
      this.#candidate = { storeId: found.id, sinceMs: nowMs };
    }
    const { storeId, sinceMs } = this.#candidate;
    const store = view.store(storeId);
    if (store === undefined || (sinceMs < nowMs && isAsFast(view, store))) {
      this.#candidate = undefined;
      return `store ${storeId} is as fast as the other stores again`;
    }
    // The other stores may have slowed down too, so wait for fresh heartbeats from a majority.
    const heard = view.stores.filter(({ id, silentMs }) => id === storeId || nowMs - silentMs > sinceMs);
    if (heard.length * 2 < view.stores.length + 1) return `store ${storeId} became slow; waiting for the other stores`;
    this.#candidate = undefined;
    this.#evicted = { storeId, sinceMs };
    return this.#continueEviction(run, this.#evicted);
  }

  #continueEviction(run: Run, { storeId, sinceMs }: Watched): string {
    const store = run.view.store(storeId);
    const hasWaited = run.view.nowMs - sinceMs >= this.#recoverySeconds * 1000;
    if (store === undefined || (hasWaited && isAsFast(run.view, store))) {
      this.#evicted = undefined;
      return `store ${storeId} may receive leaders again`;
    }
    return `store ${storeId} became slower than the others${evictLeaders(run, storeId, 'evict-slow-trend', BATCH)}`;
  }
}

/** Returns the store to evict, or the reason why there is none. */
function candidateOf(view: View): StoreView | string {
  const { stores } = view;
  if (stores.length < STORES_MIN) return `${plural(stores.length, 'store is', 'stores are')} too few to compare`;
  const affected = stores.filter(({ slowTrend }) => (slowTrend?.resultRate ?? 0) < 0);
  const [slow, another] = affected.filter(({ slowTrend }) => (slowTrend?.causeRate ?? 0) > 0);
  if (slow === undefined) return 'no store became slower';
  if (another !== undefined) return 'several stores became slower, so no leaders are evicted';
  const share = view.config['schedule.slow-store-evicting-affected-store-ratio-threshold'];
  if (affected.length < Math.floor(stores.length * share))
    return `store ${slow.id} became slower, but too few stores are affected`;
  const slower = stores.filter((other) => other.id !== slow.id && costOf(other) > 0 && costOf(slow) > costOf(other));
  // The threshold is two thirds of all stores, rounded as in TiKV PD.
  return slower.length >= Math.floor((stores.length * 2 + 1) / 3) || slower.length === stores.length - 1
    ? slow
    : `store ${slow.id} became slower, but is not slower than the others`;
}

function isAsFast(view: View, store: StoreView): boolean {
  const own = costOf(store);
  const others = view.stores.filter((other) => other.id !== store.id && costOf(other) > 0);
  const slower = others.filter((other) => own <= costOf(other) * AS_FAST);
  return own > 0 && slower.length * 2 >= view.stores.length;
}

function costOf({ slowTrend }: StoreView): number {
  return slowTrend?.causeValue ?? 0;
}

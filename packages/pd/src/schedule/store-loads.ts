/**
 * The load of the stores as all balancing schedulers see it: CPU time in microseconds per second, as if the running
 * operators had finished. It also defines which moves help or harm, so that no scheduler undoes those of another.
 */
import { type Loads, NOISE_WORK, NOTABLE_SHARE } from '../cluster/loads.ts';
import type { StoreView } from '../cluster/store-view.ts';
import type { Influence } from './influence.ts';

/**
 * A store's own speed counts as much as the cluster's once it uses this much CPU time. Below that, its CPU time is mostly
 * that of timers, wakeups and compilation, which does not follow its regions.
 */
const TRUSTED_CPU = 35_000;
/** A store counts as at most this many times slower or faster than the cluster, whatever its background jobs do. */
const SPEED_RATIO_MAX = 3;

export class StoreLoads {
  /** The stores that share the load. */
  readonly stores: readonly StoreView[];
  readonly mean: number;
  /** The smallest difference in load that justifies a move. */
  readonly noise: number;
  readonly #loads: Loads;
  readonly #influence: Influence;
  /** The load that a unit of work causes on each store. A `leader-weight` of 2 halves it. */
  readonly #costs = new Map<number, number>();

  constructor(stores: readonly StoreView[], loads: Loads, influence: Influence) {
    this.stores = stores;
    this.#loads = loads;
    this.#influence = influence;
    let [allCpu, allWork] = [0, 0];
    for (const { id } of stores) {
      allCpu += loads.of(id).measured.cpu;
      allWork += loads.of(id).measured.work;
    }
    const usual = (allCpu + NOISE_WORK) / (allWork + NOISE_WORK);
    let [work, capacity] = [0, 0];
    for (const { id, leaderWeight } of stores) {
      const { measured } = loads.of(id);
      const expectedCpu = measured.work * usual;
      // The weight of the cluster's speed falls with the load, so that a busy store is judged by the CPU time that it uses.
      const prior = TRUSTED_CPU * Math.min(2, TRUSTED_CPU / expectedCpu);
      const ratio = (measured.cpu + prior) / (expectedCpu + prior);
      const cost = (usual * Math.min(SPEED_RATIO_MAX, Math.max(1 / SPEED_RATIO_MAX, ratio))) / leaderWeight;
      this.#costs.set(id, cost);
      work += this.#workOn(id);
      capacity += 1 / cost;
    }
    this.mean = capacity === 0 ? 0 : work / capacity;
    this.noise = capacity === 0 ? 0 : (NOISE_WORK * stores.length) / capacity;
  }

  has(storeId: number): boolean {
    return this.#costs.has(storeId);
  }

  #workOn(storeId: number): number {
    const { peerWork, otherWork } = this.#loads.of(storeId);
    return peerWork + otherWork + this.#influence.workOn(storeId);
  }

  /** Returns the load that `work` causes on the store. */
  costOf(storeId: number, work: number): number {
    return work * (this.#costs.get(storeId) ?? 0);
  }

  /** Returns the store's load with `addedWork`. */
  of(storeId: number, addedWork = 0): number {
    return this.costOf(storeId, this.#workOn(storeId) + addedWork);
  }

  /** Returns the load above which a store exceeds the mean by `ratio`. Above 1, the excess is more than noise. */
  limit(ratio: number): number {
    return ratio < 1 && this.mean > this.noise
      ? this.mean * ratio
      : Math.max(this.mean * ratio, this.mean + this.noise);
  }

  /** Returns the least work that is worth moving off the store. It is well below that of its average busy region. */
  leastWork(storeId: number): number {
    const { peerWork, peers } = this.#loads.of(storeId);
    return peerWork * Math.min(NOTABLE_SHARE, 0.1 / peers.size);
  }

  /** Returns whether moving `work` brings both stores closer to the mean, without making either pass the other. */
  helps(work: number, from: number, to: number): boolean {
    if (!(work > this.leastWork(from) && this.has(from) && this.has(to))) return false;
    return this.of(from, -work) >= this.of(to, work) + this.noise && this.of(to, work) <= this.mean;
  }

  /** Returns whether moving `work`, which may be negative, takes a store above `ratio` times the mean. */
  overloads(work: number, from: number, to: number, ratio: number): boolean {
    if (work < 0) return this.overloads(-work, to, from, ratio);
    if (!this.has(from) || !this.has(to) || work <= Math.min(this.leastWork(from), this.leastWork(to))) return false;
    return this.of(to, work) > this.limit(ratio);
  }

  /** Returns whether the peer has so much of its store's load that merging it away would disturb the balance. */
  isNotable(storeId: number, regionId: number): boolean {
    const all = this.#workOn(storeId);
    return this.stores.length > 1 && all > NOISE_WORK && this.#loads.workOf(storeId, regionId) > NOTABLE_SHARE * all;
  }
}

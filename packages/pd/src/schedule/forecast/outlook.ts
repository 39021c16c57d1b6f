/**
 * The forecast load of every store over the next cycle, and the effect of leader transfers on it.
 *
 * The cost of a placement is the weighted mean, over the phases of the cycle, of the stores' squared deviations from
 * the mean load, relative to that mean. Every phase counts, because a placement that only lowers the highest peak is
 * unbalanced for the rest of the cycle, and the reactive schedulers would then undo it. Load above the cycle's
 * highest mean costs extra, which makes a transfer worthwhile shortly before a peak.
 */
import { PHASES } from './load-history.ts';

/** Requests per second in each phase, starting with the current one. */
export type Profile = Float64Array;

/** This share of the weight is on the next phases, and halves every four. The rest is spread over the cycle. */
const NEAR = 0.3;
const NEAR_DECAY = 0.5 ** (1 / 4);
/** This fraction of the highest mean load is added to every phase's mean, so that idle phases count less. */
const IDLE_SHARE = 0.25;

/** Load above this multiple of the highest mean load is the most likely to exceed a store's capacity. */
const PEAK_RATIO = 1.03;
/** The additional weight of such load. */
const PEAK_WEIGHT = 20;

export const NO_LOAD: Profile = new Float64Array(PHASES);

export class Outlook {
  readonly #stores: ReadonlyMap<number, Profile>;
  readonly #weights = new Float64Array(PHASES);
  readonly #means: Profile;
  /** The load that a store must handle even if the placement is good. */
  readonly peak: number;

  /** Takes ownership of the profiles. `near` is the share of the weight that is on the next phases. */
  constructor(stores: ReadonlyMap<number, Profile>, near: number = NEAR) {
    this.#stores = stores;
    const means = new Float64Array(PHASES);
    for (const profile of stores.values()) addTo(means, profile, 1 / stores.size);
    const floor = Math.max(1, IDLE_SHARE * Math.max(...means));
    for (let phase = 0; phase < PHASES; phase++) {
      const share = (1 - near) / PHASES + near * (1 - NEAR_DECAY) * NEAR_DECAY ** phase;
      this.#weights[phase] = share * ((1 + IDLE_SHARE) / ((means[phase] as number) + floor)) ** 2;
    }
    this.peak = PEAK_RATIO * Math.max(...means);
    this.#means = means;
  }

  /** Returns the highest forecast load of each store. */
  peaks(): (readonly [storeId: number, peak: number])[] {
    return [...this.#stores].map(([id, profile]) => [id, Math.max(...profile)]);
  }

  /** The load of the busiest store divided by the mean, over the cycle. Each phase counts in proportion to its load. */
  get imbalance(): number {
    let [busiest, mean] = [0, 0];
    for (let phase = 0; phase < PHASES; phase++) {
      let highest = 0;
      for (const profile of this.#stores.values()) highest = Math.max(highest, profile[phase] as number);
      busiest += highest;
      mean += this.#means[phase] as number;
    }
    return mean === 0 ? 1 : busiest / mean;
  }

  /** Returns by how much the cost falls if the load `moved` goes from one store to another, and `returned` goes back. */
  gain(fromStore: number, toStore: number, moved: Profile, returned: Profile): number {
    const from = this.#stores.get(fromStore);
    const to = this.#stores.get(toStore);
    if (from === undefined || to === undefined) return 0;
    let gain = 0;
    for (let phase = 0; phase < PHASES; phase++) {
      const net = (moved[phase] as number) - (returned[phase] as number);
      const [source, target] = [from[phase] as number, to[phase] as number];
      const relief =
        this.#excess(source) + this.#excess(target) - this.#excess(source - net) - this.#excess(target + net);
      gain += (this.#weights[phase] as number) * (2 * net * (source - target - net) + PEAK_WEIGHT * relief);
    }
    return gain;
  }

  #excess(load: number): number {
    return load > this.peak ? (load - this.peak) ** 2 : 0;
  }

  /** Returns whether such an exchange would create a store with more than `ratio` times the mean load right now. */
  overloads(fromStore: number, toStore: number, moved: Profile, returned: Profile, ratio: number): boolean {
    const from = this.#stores.get(fromStore)?.[0] ?? 0;
    const to = this.#stores.get(toStore)?.[0] ?? 0;
    const net = (moved[0] ?? 0) - (returned[0] ?? 0);
    return Math.max(from - net, to + net) > Math.max(from, to, ratio * (this.#means[0] ?? 0));
  }
}

export function addTo(sum: Profile, profile: Profile, factor = 1): void {
  for (let phase = 0; phase < PHASES; phase++)
    sum[phase] = (sum[phase] as number) + factor * (profile[phase] as number);
}

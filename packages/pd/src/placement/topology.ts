/**
 * What follows from the IDs, addresses and labels of all stores. Scheduling needs it a hundred times per second, so it
 * is computed once for each list of stores. `Stores.views` returns the same list until one of those facts changes.
 */
import { PROCESS_LABEL } from '@tessera/base';
import { GROUP_LABEL, type StoreView } from '../cluster/store-view.ts';
import { DistanceBound } from './distance.ts';
import { isExclusive, labelOf, mismatch, type Rule } from './rule.ts';

const KNOWN = new WeakMap<readonly StoreView[], Topology>();
/** Rules with different constraints are rare. Beyond this many, their bounds are computed again. */
const BOUNDS_MAX = 256;

export class Topology {
  readonly byId: ReadonlyMap<number, StoreView>;
  /** Stores count regardless of their state, because an unavailable store may return with its replicas. */
  readonly isOneProcess: boolean;
  /** Stores that only take peers of rules that name their label. */
  readonly reserved: ReadonlySet<number>;
  /** The store groups (`store-groups.ts`). Stores without the label form one group. */
  readonly groups: readonly (readonly StoreView[])[];
  readonly groupByStore = new Map<number, readonly StoreView[]>();
  readonly #stores: readonly StoreView[];
  readonly #bounds = new Map<string, DistanceBound>();

  static of(stores: readonly StoreView[]): Topology {
    const topology = KNOWN.get(stores) ?? new Topology(stores);
    KNOWN.set(stores, topology);
    return topology;
  }

  private constructor(stores: readonly StoreView[]) {
    this.#stores = stores;
    this.byId = new Map(stores.map((store) => [store.id, store]));
    const processes = new Set(stores.map((store) => labelOf(store, PROCESS_LABEL)));
    this.isOneProcess = processes.size === 1 && !processes.has('');
    const reserved = stores.filter(({ labels }) => labels.some(({ key }) => isExclusive(key)));
    this.reserved = new Set(reserved.map(({ id }) => id));
    this.groups = [...Map.groupBy(stores, (store) => labelOf(store, GROUP_LABEL)).values()];
    for (const group of this.groups) for (const { id } of group) this.groupByStore.set(id, group);
  }

  /** Returns the bound for the stores that match the constraints, or for all stores if there are none to apply. */
  distanceBound(labels: readonly string[], constraints: Rule['labelConstraints'] | undefined): DistanceBound {
    const key = `${labels.join()} ${constraints?.length === 0 ? '' : JSON.stringify(constraints)}`;
    let bound = this.#bounds.get(key);
    if (bound === undefined) {
      if (this.#bounds.size === BOUNDS_MAX) this.#bounds.clear();
      const matching = this.#stores.filter((store) => constraints === undefined || !mismatch(store, constraints));
      bound = new DistanceBound(matching, labels);
      this.#bounds.set(key, bound);
    }
    return bound;
  }
}

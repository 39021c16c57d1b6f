/** The effect that running operators will have on each store. Schedulers treat it as already applied. */
import type { RegionInfo } from '../cluster/region-info.ts';
import { peerOn } from '../cluster/region-peers.ts';
import type { Operator } from './operator.ts';
import type { OperatorStep } from './steps.ts';

export interface StoreInfluence {
  leaders: number;
  leaderSizeMib: number;
  regions: number;
  regionSizeMib: number;
}

const NONE: Readonly<StoreInfluence> = { leaders: 0, leaderSizeMib: 0, regions: 0, regionSizeMib: 0 };

/** The effect of one step on one store. */
interface Change {
  readonly storeId: number;
  readonly what: 'leader' | 'region';
  readonly sign: 1 | -1;
  readonly sizeMib: number;
}

export class Influence {
  readonly #stores = new Map<number, StoreInfluence>();
  /** What each running operator contributes to the sums, by region ID. */
  readonly #changes = new Map<number, readonly Change[]>();

  /** Counts the remaining steps of an operator, instead of those that were counted for its region before. */
  set(operator: Operator, region: RegionInfo): void {
    this.delete(operator.regionId);
    const changes = operator.steps.slice(operator.step).flatMap((step) => changesOf(step, region));
    this.#changes.set(operator.regionId, changes);
    for (const change of changes) this.#count(change, 1);
  }

  delete(regionId: number): void {
    for (const change of this.#changes.get(regionId) ?? []) this.#count(change, -1);
    this.#changes.delete(regionId);
  }

  on(storeId: number): Readonly<StoreInfluence> {
    return this.#stores.get(storeId) ?? NONE;
  }

  #count({ storeId, what, sign, sizeMib }: Change, direction: 1 | -1): void {
    let on = this.#stores.get(storeId);
    if (on === undefined) {
      on = { ...NONE };
      this.#stores.set(storeId, on);
    }
    on[what === 'leader' ? 'leaders' : 'regions'] += direction * sign;
    on[what === 'leader' ? 'leaderSizeMib' : 'regionSizeMib'] += direction * sign * sizeMib;
  }
}

function changesOf(step: OperatorStep, region: RegionInfo): Change[] {
  const sizeMib = region.stats.approximateSizeMib;
  if (step.kind === 'transfer-leader') {
    return [
      { storeId: step.fromStore, what: 'leader', sign: -1, sizeMib },
      { storeId: step.toStore, what: 'leader', sign: 1, sizeMib },
    ];
  }
  // A peer that is waiting for its snapshot is already included in the store's load.
  if (step.kind === 'add-learner' && peerOn(region, step.storeId) === undefined)
    return [{ storeId: step.storeId, what: 'region', sign: 1, sizeMib }];
  if (step.kind === 'remove-learner') return [{ storeId: step.storeId, what: 'region', sign: -1, sizeMib }];
  if (step.kind !== 'merge-region' || step.passive) return [];
  // After a merge, each store of the target has one region fewer and the same total size.
  const less = (storeId: number, what: Change['what']): Change => ({ storeId, what, sign: -1, sizeMib: 0 });
  const changes = step.target.meta.peers.map(({ storeId }) => less(storeId, 'region'));
  return region.leader === undefined ? changes : [...changes, less(region.leader.storeId, 'leader')];
}

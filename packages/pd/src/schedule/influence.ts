/** The effect that running operators will have on each store. Schedulers treat it as already applied. */
import type { Loads } from '../cluster/loads.ts';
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
  /** The work that each store will gain, and what each operator contributes to it. */
  readonly #work = new Map<number, number>();
  readonly #shifts = new Map<number, ReadonlyMap<number, number>>();

  /** Counts the remaining steps of an operator, instead of those that were counted for its region before. */
  set(operator: Operator, region: RegionInfo, loads: Loads): void {
    this.delete(operator.regionId);
    const changes = operator.steps.slice(operator.step).flatMap((step) => changesOf(step, region));
    this.#changes.set(operator.regionId, changes);
    for (const change of changes) this.#count(change, 1);
    const shifts = shiftsOf(operator.steps.slice(operator.step), region, loads);
    this.#shifts.set(operator.regionId, shifts);
    for (const [storeId, work] of shifts) this.#work.set(storeId, this.workOn(storeId) + work);
  }

  delete(regionId: number): void {
    for (const change of this.#changes.get(regionId) ?? []) this.#count(change, -1);
    this.#changes.delete(regionId);
    for (const [storeId, work] of this.#shifts.get(regionId) ?? [])
      this.#work.set(storeId, this.workOn(storeId) - work);
    this.#shifts.delete(regionId);
  }

  workOn(storeId: number): number {
    return this.#work.get(storeId) ?? 0;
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

/** Returns the work that the steps add to each store, in whole numbers, so that sums return to exactly 0. */
function shiftsOf(steps: readonly OperatorStep[], region: RegionInfo, loads: Loads): Map<number, number> {
  const after = new Map<number, number>();
  const workOn = (storeId: number): number => after.get(storeId) ?? loads.workOf(storeId, region.meta.id);
  for (const step of steps) {
    if (step.kind === 'transfer-leader') {
      const led = workOn(step.fromStore);
      after.set(step.fromStore, workOn(step.toStore)).set(step.toStore, led);
    } else if (step.kind === 'add-learner') after.set(step.storeId, loads.followerWork(region));
    else if (step.kind === 'remove-learner') after.set(step.storeId, 0);
  }
  for (const [storeId, work] of after) after.set(storeId, Math.round(work - loads.workOf(storeId, region.meta.id)));
  return after;
}

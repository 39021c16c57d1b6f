/** Decides whether a store can be removed: the remaining stores must be able to take all replicas that it holds. */

import { plural } from '@tessera/base';
import type { StoreView } from '../cluster/store-view.ts';
import { areIsolated } from '../placement/distance.ts';
import type { Rule } from '../placement/rule.ts';
import type { View } from './view.ts';

/** Returns why the replicas on a store would have nowhere to go, or undefined if they can all move. */
export function whyNotDrainable(view: View, storeId: number, isUp: (id: number) => boolean): string | undefined {
  const store = view.store(storeId);
  if (store === undefined) return undefined;
  const others = view.stores.filter(({ id }) => id !== storeId && isUp(id));
  const checked = new Set<string>();
  for (const id of view.tree.byStore.allRegionsOf(storeId).sort((a, b) => a - b)) {
    const region = view.tree.byId(id);
    if (region === undefined) continue;
    const rules = view.rulesOf(region);
    const key = JSON.stringify(rules.map(({ groupId, id, count }) => [groupId, id, count]));
    if (checked.has(key)) continue;
    checked.add(key);
    const canHold = (rule: Rule): boolean => view.rejectsPlacement(store, [], rule) === undefined;
    const losesSeat = seatsFilled(view, rules, others) < seatsFilled(view, rules, [...others, store]);
    const isolated = rules.filter(canHold).find((rule) => {
      return domainCount(view, rule, others) < Math.min(rule.count, domainCount(view, rule, [...others, store]));
    });
    const rule = isolated ?? (losesSeat ? rules.find(canHold) : undefined);
    if (rule === undefined) continue;
    const fitting = others.filter((other) => view.rejectsPlacement(other, [], rule) === undefined).length;
    if (rule.follows && rules.length === 1 && fitting === others.length && fitting < rule.count) {
      return (
        `${plural(fitting, 'other store is', 'other stores are')} up, max-replicas is ${rule.count}; ` +
        'its regions would have nowhere to go (add a store, or set a lower max-replicas)'
      );
    }
    const apart = rule.isolationLevel === '' ? '' : `, each in a different ${rule.isolationLevel}`;
    const shared = rules.length > 1 ? ', and other rules need stores too' : '';
    return (
      `region ${region.meta.id} would have nowhere to go: placement rule ${rule.id} of group ${rule.groupId} needs ` +
      `${plural(rule.count, 'store')}${apart}; ${plural(fitting, 'other store that matches it is', 'other stores that match it are')} up${shared} (add a matching store, or ` +
      'change the rule)'
    );
  }
  return undefined;
}

/** The maximum number of the rules' replicas that fit on distinct stores (a bipartite matching). */
function seatsFilled(view: View, rules: readonly Rule[], stores: readonly StoreView[]): number {
  const seated = new Map<StoreView, Rule>();
  const seat = (rule: Rule, tried: Set<StoreView>): boolean =>
    stores.some((store) => {
      if (tried.has(store) || view.rejectsPlacement(store, [], rule) !== undefined) return false;
      tried.add(store);
      const former = seated.get(store);
      if (former !== undefined && !seat(former, tried)) return false;
      seated.set(store, rule);
      return true;
    });
  for (const rule of rules) for (let i = 0; i < rule.count && seat(rule, new Set()); i++);
  return seated.size;
}

/** The number of matching stores that are separated at the rule's isolation level, up to the rule's count. */
function domainCount(view: View, rule: Rule, stores: readonly StoreView[]): number {
  const labels = rule.locationLabels.slice(0, rule.locationLabels.indexOf(rule.isolationLevel) + 1);
  const chosen: StoreView[] = [];
  for (const store of stores) {
    if (view.rejectsPlacement(store, [], rule) !== undefined) continue;
    if (labels.length === 0 || chosen.every((other) => areIsolated(store, other, labels))) chosen.push(store);
    if (chosen.length === rule.count) break;
  }
  return chosen.length;
}

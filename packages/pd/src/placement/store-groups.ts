/**
 * Divides a large cluster into store groups. Scheduling keeps the replicas of a region in one group, so a store shares
 * regions, and therefore connections and liveness heartbeats, only with the other stores of its group.
 *
 * A store's group is the value of its label `tessera-group`. Changing it moves data, so a store changes its group only
 * when the group is split or merged. Each group should be a small copy of the cluster, with the same mix of hosts,
 * locations and other labels, so that it can satisfy the same placement rules.
 */
import { PROCESS_LABEL } from '@tessera/base';
import { GROUP_LABEL, type StoreView } from '../cluster/store-view.ts';
import type { PdConfig } from '../config/items.ts';
import { hostOf } from './distance.ts';
import { labelOf, locationOf } from './rule.ts';

/** A group is merged when it has less than this share of the maximum size. A split leaves it with twice as much. */
const MERGE_SHARE = 0.25;

interface Member {
  readonly store: StoreView;
  /** The store's other labels, its location from the top level down, and its host. */
  readonly traits: readonly string[];
}

type GroupSettings = Pick<
  PdConfig,
  'schedule.max-store-group-size' | 'replication.max-replicas' | 'replication.location-labels'
>;

/**
 * Returns the new group of each store whose label must change. A cluster that has never exceeded the maximum group size
 * needs no labels.
 */
export function assignGroups(stores: readonly StoreView[], settings: GroupSettings): Map<number, string> {
  const { 'replication.max-replicas': replicas, 'replication.location-labels': locationLabels } = settings;
  if (settings['schedule.max-store-group-size'] === 0) return new Map();
  // Both halves of a split group must be able to hold all replicas of a region.
  const sizeMax = Math.max(settings['schedule.max-store-group-size'], 2 * replicas - 1);
  const members = stores.map((store) => ({ store, traits: traitsOf(store, locationLabels) }));
  const groups = Map.groupBy(members, ({ store }) => labelOf(store, GROUP_LABEL));
  const newcomers = groups.get('') ?? [];
  groups.delete('');
  if (groups.size === 0 && stores.length <= sizeMax) return new Map();
  if (groups.size === 0) groups.set('1', newcomers);
  else admit([...groups.values()], newcomers);
  mergeSmall(groups, Math.max(sizeMax * MERGE_SHARE, replicas));
  splitLarge(groups, sizeMax);
  const changes = new Map<number, string>();
  for (const [name, group] of groups) {
    for (const { store } of group) if (labelOf(store, GROUP_LABEL) !== name) changes.set(store.id, name);
  }
  return changes;
}

function traitsOf(store: StoreView, locationLabels: readonly string[]): string[] {
  const ignored = [GROUP_LABEL, PROCESS_LABEL, 'host', ...locationLabels];
  const others = store.labels.filter(({ key }) => !ignored.includes(key)).map(({ key, value }) => `${key}=${value}`);
  const location = locationLabels.map((key) => `${key}=${locationOf(store, key)}`);
  return [`labels ${others.sort().join()}`, ...location, `host ${hostOf(store)}`];
}

/** Adds each store to the group with the fewest stores on its host, then the fewest like it, then the fewest in all. */
function admit(groups: readonly Member[][], newcomers: readonly Member[]): void {
  if (newcomers.length === 0) return;
  const tallies = groups.map((group) => ({ group, counts: new Map<string, number>() }));
  const count = (counts: Map<string, number>, { traits }: Member): void => {
    for (const trait of traits) counts.set(trait, (counts.get(trait) ?? 0) + 1);
  };
  for (const { group, counts } of tallies) for (const member of group) count(counts, member);
  for (const member of newcomers) {
    const [labels = '', ...location] = member.traits;
    const order = [...location.splice(-1), ...location, labels];
    const best = tallies.reduce((a, b) => {
      const differences = order.map((trait) => (a.counts.get(trait) ?? 0) - (b.counts.get(trait) ?? 0));
      return (differences.find(Boolean) ?? a.group.length - b.group.length) <= 0 ? a : b;
    });
    best.group.push(member);
    count(best.counts, member);
  }
}

/** A group is merged as a whole, so its regions stay where they are. */
function mergeSmall(groups: Map<string, Member[]>, sizeMin: number): void {
  for (;;) {
    const [smallest, next] = [...groups].sort(([, a], [, b]) => a.length - b.length);
    if (smallest === undefined || next === undefined || smallest[1].length >= sizeMin) return;
    next[1].push(...smallest[1]);
    groups.delete(smallest[0]);
  }
}

/** Similar stores are adjacent in the sorted order, so dealing them out alternately gives both halves the same mix. */
function splitLarge(groups: Map<string, Member[]>, sizeMax: number): void {
  let unused = 1;
  // The iteration also visits the groups that it adds.
  for (const group of groups.values()) {
    if (group.length > sizeMax) group.sort(byTraits);
    while (group.length > sizeMax) {
      while (groups.has(String(unused))) unused++;
      const all = group.splice(0);
      group.push(...all.filter((_, i) => i % 2 === 0));
      groups.set(
        String(unused),
        all.filter((_, i) => i % 2 === 1),
      );
    }
  }
}

function byTraits(a: Member, b: Member): number {
  const level = a.traits.findIndex((trait, i) => trait !== b.traits[i]);
  if (level < 0) return a.store.id - b.store.id;
  return (a.traits[level] ?? '') < (b.traits[level] ?? '') ? -1 : 1;
}

/**
 * Scatters regions: spreads the peers and leaders of a group (such as a table or an import) evenly over the stores, by
 * counting each group's assignments per store. Regions are handled one at a time, in request order.
 */
import { BoundedMap } from '@tessera/base';
import type { RegionInfo } from '../cluster/region-info.ts';
import { isHealthy } from '../cluster/region-peers.ts';
import type { StoreView } from '../cluster/store-view.ts';
import { type Relocation, relocate, relocateToGroup } from './move.ts';
import { type OperatorSpec, Priority } from './operator.ts';
import { planMembers } from './plan.ts';
import type { View } from './view.ts';

/** As in TiKV PD, a group is forgotten after it has been unused for this long. */
const GROUP_TTL_MS = 180_000;
const MAX_GROUPS = 10_000;
/** A store group may be unable to take a region because of its store limits or the placement rules. */
const STORE_GROUPS_TRIED = 8;

interface Group {
  readonly peers: Map<number, number>;
  readonly leaders: Map<number, number>;
  usedMs: number;
}

export class Scatterer {
  readonly #groups = new BoundedMap<string, Group>(MAX_GROUPS);
  /** The number of assignments per store, over all groups. */
  readonly given = { peers: new Map<number, number>(), leaders: new Map<number, number>() };

  /**
   * Returns the operator that scatters the region, undefined if no move is needed, or the reason why it cannot be
   * scattered.
   */
  scatter(view: View, region: RegionInfo, groupName: string): OperatorSpec | string | undefined {
    const refusal = unfit(view, region);
    if (refusal !== undefined) return refusal;
    if (view.isGathered(region)) return undefined;
    const group = this.#group(groupName, view.nowMs);
    const chosen = choosePeers(view, region, group);
    const leaderStore = chooseLeader(view, region, chosen, group);
    const stores = chosen.map(({ store }) => store.id);
    const steps = planMembers(
      region,
      chosen.map(({ store, rule }) => ({ storeId: store.id, role: rule.role === 'learner' ? 'learner' : 'voter' })),
      { leaderStore, mayLead: view.mayLead, takeId: () => view.takeId() },
    );
    if (typeof steps === 'string') return steps;
    for (const { peers, leaders } of [group, this.given]) {
      for (const storeId of stores) bump(peers, storeId);
      if (leaderStore !== undefined) bump(leaders, leaderStore);
    }
    if (steps.length === 0) return undefined;
    const from = region.meta.peers.map(({ storeId }) => storeId);
    return {
      desc: 'scatter-region',
      brief: `scatter region: stores [${from.join(', ')}] to [${stores.join(', ')}], leader ${leaderStore ?? 'unchanged'}`,
      kind: 'scatter',
      priority: Priority.high,
      steps,
      reason: groupName === '' ? 'scattered' : `scattered with group ${groupName}`,
      unlimited: true,
    };
  }

  #group(name: string, nowMs: number): Group {
    let group = this.#groups.get(name);
    if (group === undefined || nowMs - group.usedMs > GROUP_TTL_MS) {
      for (const [other, { usedMs }] of this.#groups) if (nowMs - usedMs > GROUP_TTL_MS) this.#groups.delete(other);
      group = { peers: new Map(), leaders: new Map(), usedMs: nowMs };
      this.#groups.set(name, group);
    }
    group.usedMs = nowMs;
    return group;
  }
}

function unfit(view: View, region: RegionInfo): string | undefined {
  const { id } = region.meta;
  if (region.leader === undefined) return `region ${id} has no leader`;
  if (!isHealthy(region)) return `region ${id} has down or pending peers`;
  return view.isReplicated(region) ? undefined : `region ${id} is not fully replicated`;
}

function bump(counts: Map<number, number>, storeId: number): void {
  counts.set(storeId, (counts.get(storeId) ?? 0) + 1);
}

/**
 * Chooses the store group with the fewest peers of the scatter group per store, and in it the store with the fewest
 * for each peer. The current store group and the current store win a tie.
 */
function choosePeers(view: View, region: RegionInfo, group: Group): Relocation[] {
  const cost = ({ id }: StoreView): number => group.peers.get(id) ?? 0;
  const home = view.homeOf(region);
  const meanOf = (stores: readonly StoreView[]): number => {
    const up = stores.filter(({ state }) => state === 'Up');
    return up.reduce((sum, store) => sum + cost(store), 0) / up.length;
  };
  const homeMean = meanOf(home);
  const emptier = view.groups
    .map((stores) => ({ stores, mean: meanOf(stores) }))
    .filter(({ mean }) => mean < homeMean)
    .sort((a, b) => a.mean - b.mean);
  for (const { stores } of emptier.slice(0, STORE_GROUPS_TRIED)) {
    const chosen = relocateToGroup(view, region, stores, cost);
    if (chosen !== undefined) return chosen;
  }
  return relocate(view, region, home, cost);
}

function chooseLeader(view: View, region: RegionInfo, chosen: readonly Relocation[], group: Group): number | undefined {
  const of = (role: string): number[] => chosen.filter(({ rule }) => rule.role === role).map(({ store }) => store.id);
  const named = of('leader');
  const allowed = (named.length > 0 ? named : of('voter')).filter(view.mayLead);
  const own = region.leader?.storeId ?? 0;
  let best = allowed.includes(own) ? own : undefined;
  for (const storeId of allowed) {
    const fewer = best === undefined || (group.leaders.get(storeId) ?? 0) < (group.leaders.get(best) ?? 0);
    if (fewer) best = storeId;
  }
  return best;
}

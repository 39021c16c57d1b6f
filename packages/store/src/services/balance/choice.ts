/**
 * Chooses which leader a store transfers so that the stores of a range have equally many leaders. No coordination is
 * needed: stores with the same regions all know the leaders, and reach the same decision.
 *
 * Among such stores, only the one with the most leaders transfers, and only to the one with the fewest, if the
 * difference is at least two. The minimum thus only grows, a store that has received a leader never exceeds another by
 * two, and no leader moves back.
 */

export interface SharedRegion {
  readonly id: number;
  /** The store of the region's leader. */
  readonly leader: number;
  /** The stores that have a voter. */
  readonly voters: readonly number[];
  /** The stores that could become the leader now. Required only for regions that this store leads. */
  readonly successors: readonly number[];
}

export interface Choice {
  readonly regionId: number;
  readonly to: number;
}

/**
 * `regions` are the regions of the range in which store `self` has a voter. Returns undefined if no leader should move.
 */
export function chooseMove(self: number, regions: readonly SharedRegion[]): Choice | undefined {
  const groups = new Map<string, SharedRegion[]>();
  for (const region of regions) {
    const key = [...region.voters].sort((a, b) => a - b).join();
    groups.set(key, [...(groups.get(key) ?? []), region]);
  }
  for (const group of groups.values()) {
    const choice = chooseOf(self, group);
    if (choice !== undefined) return choice;
  }
  return undefined;
}

/** All regions in `group` have their voters on the same stores. */
function chooseOf(self: number, group: readonly SharedRegion[]): Choice | undefined {
  const counts = new Map(group[0]?.voters.map((store) => [store, 0]));
  for (const { leader } of group) counts.set(leader, (counts.get(leader) ?? 0) + 1);
  const [most, ...fewer] = [...counts].sort(([a, m], [b, n]) => n - m || a - b);
  if (most?.[0] !== self) return undefined;
  for (const [to, count] of fewer.reverse()) {
    if (most[1] - count < 2) return undefined;
    const region = group.find(({ leader, successors }) => leader === self && successors.includes(to));
    if (region !== undefined) return { regionId: region.id, to };
  }
  return undefined;
}

/**
 * Plans moves of peers to other stores for schedulers. Each peer keeps its role and its rule, and is at least as well
 * isolated as before, so the placement rules remain satisfied.
 */
import type { RegionInfo } from '../cluster/region-info.ts';
import { isVoter, peerOn } from '../cluster/region-peers.ts';
import type { StoreView } from '../cluster/store-view.ts';
import type { Rule } from '../placement/rule.ts';
import { planMembers, present } from './plan.ts';
import type { OperatorStep } from './steps.ts';
import type { View } from './view.ts';

/** The store of a peer before and after a move, which may be the same, and the peer's placement rule. */
export interface Relocation {
  readonly from: StoreView;
  readonly store: StoreView;
  readonly rule: Rule;
}

/** Ranks the stores that could hold a peer. The lowest cost wins. */
export type Cost = (store: StoreView) => number;

/** A move of one peer, whose target the caller has checked. */
export interface PeerMove {
  readonly from: number;
  readonly to: StoreView;
}

/**
 * Chooses the cheapest of the candidates for each peer. A peer stays on its store if that is a candidate and no other
 * is cheaper, or if no candidate can take it. `given` is made first.
 */
export function relocate(
  view: View,
  region: RegionInfo,
  candidates: readonly StoreView[],
  cost: Cost,
  given?: PeerMove,
): Relocation[] {
  const seats = view.holders(region).map((from) => ({
    from,
    store: from.id === given?.from ? given.to : from,
    rule: view.seatOf(region, from.id)?.place ?? view.defaultRule,
  }));
  for (const seat of seats) {
    const { from, rule } = seat;
    if (from.id === given?.from) continue;
    const taken = seats.filter((other) => other !== seat);
    const isOfRule = (each: Relocation): boolean => each.rule.groupId === rule.groupId && each.rule.id === rule.id;
    const others = taken.filter(isOfRule).map(({ store }) => store);
    const otherVoters = taken
      .filter((each) => !isOfRule(each) && each.rule.role !== 'learner')
      .map(({ store }) => store);
    const place = { ...rule, otherVoters };
    const isolation = view.isolation(from, others, place);
    let lowest = candidates.includes(from) ? cost(from) : Number.POSITIVE_INFINITY;
    view.spend(candidates.length);
    for (const store of candidates) {
      const amount = cost(store);
      if (amount >= lowest || taken.some((each) => each.store.id === store.id)) continue;
      if (view.rejectsRegion(store, region, others, rule) !== undefined) continue;
      if (view.isolation(store, others, place) < isolation) continue;
      seat.store = store;
      lowest = amount;
    }
  }
  return seats;
}

/**
 * Chooses stores of another store group for all peers, or returns undefined if the group cannot take them now. A peer
 * whose rule matches no store of the group stays where it is.
 */
export function relocateToGroup(
  view: View,
  region: RegionInfo,
  group: readonly StoreView[],
  cost: Cost,
  given?: PeerMove,
): Relocation[] | undefined {
  const seats = relocate(view, region, group, cost, given);
  const fits = (rule: Rule): boolean => group.some((store) => view.rejectsPlacement(store, [], rule) === undefined);
  const outside = seats.filter(({ store }) => !group.includes(store));
  return 2 * outside.length >= seats.length || outside.some(({ rule }) => fits(rule)) ? undefined : seats;
}

export interface MoveOptions {
  /** If the old peer is the leader, the new peer becomes the leader. */
  readonly keepsLead?: boolean;
  /** Chooses the stores of the other peers if the region changes its store group. The default is the region score. */
  readonly cost?: Cost;
}

/** Plans the move of one peer. If the target is in another store group, the other peers move to that group too. */
export function planMove(
  view: View,
  region: RegionInfo,
  fromStore: number,
  toStore: number,
  { keepsLead = false, cost = (store) => view.regionScore(store) }: MoveOptions = {},
): OperatorStep[] | string {
  const to = view.store(toStore);
  const group = view.groupOf(toStore);
  if (to === undefined || group === view.homeOf(region))
    return planMoves(view, region, new Map([[fromStore, toStore]]), keepsLead);
  const seats = relocateToGroup(view, region, group, cost, { from: fromStore, to });
  if (seats === undefined) return `the store group of store ${toStore} cannot take region ${region.meta.id} now`;
  return planMoves(view, region, movesOf(seats), keepsLead && region.leader?.storeId === fromStore);
}

/** Returns the new store of each peer that moves, by its current store. */
export function movesOf(seats: readonly Relocation[]): Map<number, number> {
  return new Map(seats.filter(({ from, store }) => from !== store).map(({ from, store }) => [from.id, store.id]));
}

export function describeMoves(moves: ReadonlyMap<number, number>): string {
  return `mv peer: store [${[...moves.keys()].join(', ')}] to [${[...moves.values()].join(', ')}]`;
}

/** Plans the moves in one operator. If `keepsLead` is set and the leader moves, its new peer becomes the leader. */
export function planMoves(
  view: View,
  region: RegionInfo,
  moves: ReadonlyMap<number, number>,
  keepsLead = false,
): OperatorStep[] | string {
  const peers = region.meta.peers.map((peer) => {
    const { id, role, isWitness } = peer;
    const storeId = moves.get(peer.storeId);
    return storeId === undefined ? peer : { id, storeId, role, isWitness };
  });
  const moved = { ...region, meta: { ...region.meta, peers } };
  const allowed = (storeId: number): boolean => view.allowsLeader(moved, storeId);
  // If the rules allow no other leader, the new peer takes over leadership from the old one.
  const hasLeaderCandidate =
    !keepsLead && peers.some((peer) => peerOn(region, peer.storeId) && isVoter(peer) && allowed(peer.storeId));
  return planMembers(region, present(moved), {
    leaderStore: hasLeaderCandidate ? undefined : moves.get(region.leader?.storeId ?? 0),
    mayLead: (storeId) => view.mayLead(storeId) && allowed(storeId),
    takeId: () => view.takeId(),
  });
}

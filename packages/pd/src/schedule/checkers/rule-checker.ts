/**
 * Enforces placement rules on regions that have rules other than the default. The checker assigns the region's peers to
 * the seats (replica slots) of the rules, finds stores for seats that are empty or whose peer is lost, and makes all
 * changes in one operator: new peers catch up, then roles change atomically, then orphan peers are removed. While a
 * voter seat has no healthy peer, a healthy orphan voter is kept in its place.
 */
import type * as metapb from '@tessera/proto/metapb';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { downSeconds, isHealthy, isLearner, isPending } from '../../cluster/region-peers.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import type { RegionFit } from '../../placement/fit.ts';
import type { Rule } from '../../placement/rule.ts';
import { type OperatorSpec, Priority } from '../operator.ts';
import { planMembers, present, type Wanted } from '../plan.ts';
import { votersOf } from '../steps.ts';
import { AT_STORE_LIMIT, listStores, type Place, type View } from '../view.ts';
import { type Loss, lost } from './replica-checker.ts';
import { blocked, type Verdict } from './verdict.ts';

/** A slot for one of the peers that a rule requires. */
interface Seat {
  readonly rule: Rule;
  /** The store of the current or planned peer. Undefined while the seat is empty. */
  storeId: number | undefined;
  /** Why the previous peer must be replaced. */
  readonly loss: Loss | undefined;
}

export function checkRules(view: View, region: RegionInfo): Verdict {
  if (region.leader === undefined) return blocked('the region has no leader');
  const fit = view.fit(region);
  // The region spans a rule boundary, so the split checker must split it first.
  if (fit.fits.length === 0) return undefined;
  const seats = seatsOf(view, region, fit);
  const seating = new Seating(view, region, seats);
  const unfilled = seats.filter((seat) => seat.storeId === undefined && !seating.fill(seat));
  const plan = membersOf(view, region, seats);
  const leaderStore = leaderOf(view, region, seats, plan);
  const why = (): string => [...new Set(unfilled.map((seat) => whyEmpty(view, region, seats, seat)))].join('; ');
  const repair = order(view, region, plan, leaderStore, reasonOf(region, fit, seats));
  if (repair !== undefined) return repair;
  const better = improve(view, region, fit);
  return unfilled.length > 0 && typeof better !== 'object' ? why : better;
}

function seatsOf(view: View, region: RegionInfo, { fits }: RegionFit): Seat[] {
  return fits.flatMap(({ rule, peers }) =>
    Array.from({ length: rule.count }, (_, i) => {
      const peer = peers[i];
      const loss = peer === undefined ? undefined : lost(view, region, peer);
      return { rule, storeId: loss === undefined ? peer?.storeId : undefined, loss };
    }),
  );
}

/** Finds stores for empty seats. */
class Seating {
  readonly #view: View;
  readonly #region: RegionInfo;
  readonly #seats: readonly Seat[];

  constructor(view: View, region: RegionInfo, seats: readonly Seat[]) {
    this.#view = view;
    this.#region = region;
    this.#seats = seats;
  }

  /**
   * Fills the seat with an orphan peer if possible, and otherwise with a new peer. If all matching stores are assigned
   * to other rules, it tries recursively to move those assignments to other stores. Returns false if the seat stays
   * empty.
   */
  fill(seat: Seat, passed: Set<number> = new Set()): boolean {
    const others = othersOf(this.#view, this.#seats, seat);
    const taken = [...this.#seats.map(({ storeId }) => storeId ?? 0), ...passed];
    const place = placeOf(this.#view, this.#seats, seat);
    const best = this.#view.bestStore(this.#region, others, taken, place);
    seat.storeId = this.#spare(seat, others, taken);
    if (seat.storeId === undefined && best !== undefined) {
      if (this.#waitsForOtherHost(seat, best, others, taken)) return false;
      seat.storeId = best.id;
    }
    if (seat.storeId !== undefined) return true;
    if (this.#onlyWaits(seat, others, taken)) return false;
    for (const other of this.#seats) {
      const { storeId } = other;
      const sitting = storeId === undefined || passed.has(storeId) ? undefined : this.#view.store(storeId);
      if (storeId === undefined || sitting === undefined || other.rule === seat.rule) continue;
      if (this.#view.rejectsPlacement(sitting, others, seat.rule) !== undefined) continue;
      passed.add(storeId);
      other.storeId = undefined;
      if (this.fill(other, passed)) {
        seat.storeId = storeId;
        return true;
      }
      other.storeId = storeId;
    }
    return false;
  }

  /**
   * Whether to leave the seat empty for now, because `best` would put a quorum on one host and a store on another host
   * is only held back by its store limit. A region that lacks voters does not wait.
   */
  #waitsForOtherHost(seat: Seat, best: StoreView, others: readonly StoreView[], taken: readonly number[]): boolean {
    const view = this.#view;
    const place = placeOf(view, this.#seats, seat);
    const voterSeats = this.#seats.filter(({ rule }) => rule.role !== 'learner').length;
    if (seat.loss !== undefined || votersOf(this.#region).length < voterSeats) return false;
    return (
      view.formsHostQuorum(best, others, place) &&
      view.stores.some(
        (store) =>
          !taken.includes(store.id) &&
          !view.formsHostQuorum(store, others, place) &&
          view.rejectsRegion(store, this.#region, others, place) === AT_STORE_LIMIT,
      )
    );
  }

  /** Finds a healthy, unassigned peer of the region on a matching store. */
  #spare(seat: Seat, others: readonly StoreView[], taken: readonly number[]): number | undefined {
    return this.#region.meta.peers.find((peer) => {
      const store = this.#view.store(peer.storeId);
      if (store === undefined || taken.includes(peer.storeId) || !isSound(this.#view, this.#region, peer)) return false;
      return (
        lost(this.#view, this.#region, peer) === undefined &&
        this.#view.rejectsPlacement(store, others, seat.rule) === undefined
      );
    })?.storeId;
  }

  /** Returns whether a matching store exists that is only temporarily unable to take a peer. */
  #onlyWaits(seat: Seat, others: readonly StoreView[], taken: readonly number[]): boolean {
    const held = this.#region.meta.peers.map(({ storeId }) => storeId);
    return this.#view.stores.some(
      (store) =>
        store.state === 'Up' &&
        !taken.includes(store.id) &&
        !held.includes(store.id) &&
        this.#view.rejectsPlacement(store, others, seat.rule) === undefined,
    );
  }
}

/** Returns the stores of the other peers of the same rule. */
function othersOf(view: View, seats: readonly Seat[], seat: Seat): StoreView[] {
  const stores = seats
    .filter((other) => other !== seat && other.rule === seat.rule)
    .map(({ storeId }) => (storeId === undefined ? undefined : view.store(storeId)));
  return stores.filter((store) => store !== undefined);
}

function placeOf(view: View, seats: readonly Seat[], seat: Seat): Place {
  const voters = seats.filter(({ rule }) => rule !== seat.rule && rule.role !== 'learner');
  return { ...seat.rule, otherVoters: view.storesOf(voters.map(({ storeId = 0 }) => ({ storeId }))) };
}

/** Returns whether the peer is up to date and its store is reachable. */
function isSound(view: View, region: RegionInfo, peer: metapb.Peer): boolean {
  const state = view.store(peer.storeId)?.state;
  return (state === 'Up' || state === 'Offline') && !isPending(region, peer.id) && downSeconds(region, peer.id) === 0;
}

/** Returns the membership that results from the seats, including substitutes for missing or unavailable voters. */
function membersOf(view: View, region: RegionInfo, seats: readonly Seat[]): readonly Wanted[] {
  const wanted: Wanted[] = [];
  const standIns: number[] = [];
  let missing = 0;
  for (const { rule, storeId } of seats) {
    const peer = region.meta.peers.find((each) => each.storeId === storeId);
    const sound = peer === undefined || isSound(view, region, peer);
    if (rule.role === 'learner') {
      if (storeId === undefined) continue;
      wanted.push({ storeId, role: 'learner' });
      if (peer !== undefined && !isLearner(peer) && sound) standIns.push(storeId);
      continue;
    }
    if (storeId === undefined || !sound) missing++;
    // A lagging learner is promoted only after it has caught up.
    if (storeId !== undefined)
      wanted.push({ storeId, role: !sound && peer !== undefined && isLearner(peer) ? 'learner' : 'voter' });
  }
  const seated = new Set(wanted.map(({ storeId }) => storeId));
  const surplus = region.meta.peers.filter(
    (peer) => !isLearner(peer) && !seated.has(peer.storeId) && isSound(view, region, peer),
  );
  const leads = (storeId: number): number => Number(region.leader?.storeId === storeId);
  const reserve = [...surplus.map(({ storeId }) => storeId), ...standIns].sort((a, b) => leads(b) - leads(a));
  const kept = new Set(reserve.slice(0, missing));
  return [
    ...wanted.map((member): Wanted => (kept.has(member.storeId) ? { ...member, role: 'voter' } : member)),
    ...[...kept].filter((storeId) => !seated.has(storeId)).map((storeId): Wanted => ({ storeId, role: 'voter' })),
  ];
}

/**
 * Returns the store that should take over leadership. Returns undefined if the current leader may stay or no other peer
 * can lead.
 */
function leaderOf(
  view: View,
  region: RegionInfo,
  seats: readonly Seat[],
  members: readonly Wanted[],
): number | undefined {
  const voters = new Set(members.filter(({ role }) => role === 'voter').map(({ storeId }) => storeId));
  const of = (role: string): number[] =>
    seats
      .filter(({ rule, storeId }) => rule.role === role && storeId !== undefined && voters.has(storeId))
      .map(({ storeId }) => storeId as number);
  const named = of('leader');
  const allowed = named.length > 0 ? named : of('voter');
  const current = region.leader?.storeId ?? 0;
  if (allowed.includes(current) || (allowed.length === 0 && voters.has(current))) return undefined;
  return allowed.find((storeId) => {
    const peer = region.meta.peers.find((each) => each.storeId === storeId);
    return view.mayLead(storeId) && (peer === undefined || isSound(view, region, peer));
  });
}

type About = Pick<OperatorSpec, 'desc' | 'priority' | 'reason'>;

const MISPLACED_LEADER: About = {
  desc: 'fix-leader-role',
  priority: Priority.medium,
  reason: 'the placement rules require the leader on another store',
};

/** Names the operator after the most urgent problem. */
function reasonOf(region: RegionInfo, { fits, orphans }: RegionFit, seats: readonly Seat[]): About {
  const lostSeat = seats.find(({ loss }) => loss === 'down') ?? seats.find(({ loss }) => loss !== undefined);
  if (lostSeat !== undefined) {
    const { loss = 'down', rule } = lostSeat;
    return {
      desc: `replace-rule-${loss}-peer`,
      priority: Priority.high,
      reason: `the store of a peer of ${nameOf(rule)} is ${loss === 'down' ? 'Down' : 'being removed'}`,
    };
  }
  const short = fits.find(({ rule, peers }) => peers.length < rule.count);
  if (short !== undefined) {
    const { rule, peers } = short;
    return {
      desc: 'add-rule-peer',
      priority: Priority.high,
      reason: `the region has ${peers.length} of ${rule.count} peers of ${nameOf(rule)}`,
    };
  }
  const misfit = fits.find(({ misfits }) => misfits.length > 0);
  if (misfit !== undefined) {
    const { rule, misfits } = misfit;
    const isLeader = misfits.some(({ id }) => id === region.leader?.id);
    const role = rule.role === 'leader' ? 'leader' : rule.role === 'follower' && isLeader ? 'follower' : 'peer';
    const stores = misfits.map(({ storeId }) => storeId).join(', ');
    return {
      desc: `fix-${role}-role`,
      priority: Priority.medium,
      reason: `${nameOf(rule)} requires a different role on store ${stores}`,
    };
  }
  const stores = orphans.map(({ storeId }) => storeId).join(', ');
  return {
    desc: 'remove-orphan-peer',
    priority: Priority.medium,
    reason: `no rule requires a peer on store ${stores}`,
  };
}

function order(
  view: View,
  region: RegionInfo,
  members: readonly Wanted[],
  leaderStore: number | undefined,
  urgent: About,
): Verdict {
  const allowed = (storeId: number): boolean => view.mayLead(storeId) && (leaderStore ?? storeId) === storeId;
  const steps = planMembers(region, members, { leaderStore, mayLead: allowed, takeId: () => view.takeId() });
  if (typeof steps === 'string') return blocked(steps);
  if (steps.length === 0) return undefined;
  const onlyLeader = steps.every(({ kind }) => kind === 'transfer-leader');
  const about = onlyLeader && !urgent.desc.startsWith('fix-') ? MISPLACED_LEADER : urgent;
  const from = region.meta.peers.map(({ storeId }) => storeId).join(', ');
  const to = members.map(({ storeId }) => storeId).join(', ');
  const brief = from === to ? `leader: store ${leaderStore ?? 'unchanged'}` : `mv region: stores [${from}] to [${to}]`;
  const full = view.full('replica');
  if (full !== undefined) return () => `${about.desc} {${brief}} waits: ${full}`;
  return { ...about, brief, kind: 'replica', steps };
}

function nameOf({ groupId, id }: Rule): string {
  return `rule ${id} of group ${groupId}`;
}

function whyEmpty(view: View, region: RegionInfo, seats: readonly Seat[], seat: Seat): string {
  const others = othersOf(view, seats, seat);
  const reasons = listStores(
    view.stores,
    (store) =>
      `store ${store.id} ${view.rejectsPlacement(store, others, seat.rule) ?? view.rejectsRegion(store, region, others, seat.rule) ?? 'is eligible'}`,
    '; ',
  );
  return `no store fits ${nameOf(seat.rule)}, because ${reasons}`;
}

/** Moves one peer to a store that is better isolated from the other peers of its rule. */
function improve(view: View, region: RegionInfo, { fits }: RegionFit): Verdict {
  if (!isHealthy(region)) return undefined;
  for (const fit of fits) {
    const rule = view.placeOf(region, fit);
    const stores = view.storesOf(fit.peers);
    const places = stores.map((store) => {
      const others = stores.filter((other) => other !== store);
      return { store, others, isolation: view.isolation(store, others, rule) };
    });
    const [worst] = places.sort(
      (a, b) => a.isolation - b.isolation || view.regionScore(b.store) - view.regionScore(a.store),
    );
    if (worst === undefined || view.isBestIsolation(worst.isolation, worst.others, rule)) continue;
    const best = view.bestStore(region, worst.others, [], rule);
    if (best === undefined || view.isolation(best, worst.others, rule) <= worst.isolation) continue;
    const role = rule.role === 'learner' ? 'learner' : 'voter';
    const members = present(region).map(
      (peer): Wanted => (peer.storeId === worst.store.id ? { storeId: best.id, role } : peer),
    );
    const leads = region.leader?.storeId === worst.store.id && rule.role === 'leader';
    return order(view, region, members, leads ? best.id : undefined, {
      desc: 'move-to-better-location',
      priority: Priority.low,
      reason: `store ${best.id} is better isolated from the other peers of ${nameOf(rule)} by ${rule.locationLabels.join(', ') || 'host'}`,
    });
  }
  return swapWithLearner(view, region, fits);
}

/** Exchanges the roles of a learner and a voter, if that takes the quorum off a single host. */
function swapWithLearner(view: View, region: RegionInfo, fits: RegionFit['fits']): Verdict {
  if (!fits.some(({ rule }) => rule.role === 'learner') || view.quorumHost(region) === undefined) return undefined;
  const seats = view.holders(region).flatMap((store) => {
    const seat = view.seatOf(region, store.id);
    return seat === undefined ? [] : [{ store, ...seat }];
  });
  for (const voter of seats.filter(({ store, others, place }) => view.formsHostQuorum(store, others, place))) {
    const learner = seats.find(
      ({ store, others, place }) =>
        place.role === 'learner' &&
        !view.formsHostQuorum(store, voter.others, voter.place) &&
        view.rejectsPlacement(store, voter.others, voter.place) === undefined &&
        view.rejectsPlacement(voter.store, others, place) === undefined,
    );
    if (learner === undefined) continue;
    const members = region.meta.peers.map((peer): Wanted => {
      const isSwapped = peer.storeId === voter.store.id || peer.storeId === learner.store.id;
      return { storeId: peer.storeId, role: isLearner(peer) !== isSwapped ? 'learner' : 'voter' };
    });
    return order(view, region, members, undefined, {
      desc: 'move-to-better-location',
      priority: Priority.low,
      reason: `the host of store ${voter.store.id} holds a quorum, and the learner on store ${learner.store.id} can vote instead`,
    });
  }
  return undefined;
}

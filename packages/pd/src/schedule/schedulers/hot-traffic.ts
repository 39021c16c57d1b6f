/**
 * Balances bytes, keys or queries as TiKV PD does, if the settings of the hot-region scheduler ask for that.
 *
 * The scheduler takes the most loaded store and moves one of its hot regions, or
 * only that region's leader, to another store, provided that both stores end up below the source's previous load. A
 * region that is too hot for any store is split if the stores report its buckets.
 *
 * Reads are balanced by each store's total load. Writes are balanced twice: by the leaders of hot regions, and by all
 * their peers. A peer moves to a store of its group, or with its whole region to the least loaded store of the cluster.
 */
import { unreachable } from '@tessera/base';
import type { Flow, HotKind } from '../../cluster/flow.ts';
import { type Heat, type HeatEntry, NO_FLOW } from '../../cluster/heat.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy, peerOn } from '../../cluster/region-peers.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { type Cost, planMove } from '../move.ts';
import { type OperatorSpec, Priority } from '../operator.ts';
import type { View } from '../view.ts';
import { type Dimension, HOT_REGION, type HotConfig } from './hot-config.ts';
import { type Cut, cutOff } from './hot-split.ts';
import { hasFarMoreLeaders, leaderCandidates, peerCandidates, type Run, splitAt, transferLeader } from './scheduler.ts';

/** Stores report every 10 s, regions every minute. */
const REPORT_MS = { read: 10_000, write: 60_000 } as const;

type Aim = 'read' | 'write-leader' | 'write-peer';
const AIMS: readonly Aim[] = ['read', 'write-leader', 'write-peer'];

/** The extra gain that a move of data must achieve, because it costs more than a leader transfer. */
const DATA_COST = 0.15;
/** The extra gain that a move to another store group must achieve, because it copies all replicas. */
const GROUP_COST = 0.2;
/** The number of least loaded stores that are targets for the regions of all store groups. */
const COLDEST_STORES = 4;
/** This many of a source's hottest regions are tried even if the run has spent its budget. */
const REGIONS_MIN = 8;

/** A move that store reports do not reflect yet. */
interface Pending {
  readonly aim: Aim;
  readonly from: number;
  readonly to: number;
  readonly flow: Flow;
  readonly untilMs: number;
}

/**
 * The load of a store. It is unknown when a pending move will appear in the reports, so the scheduler uses the lower
 * bound for a source and the upper bound for a target.
 */
interface LoadEstimate {
  readonly now: Flow;
  readonly atLeast: Flow;
  readonly atMost: Flow;
}
const NOTHING: LoadEstimate = { now: NO_FLOW, atLeast: NO_FLOW, atMost: NO_FLOW };
type Loads = ReadonlyMap<number, LoadEstimate>;

interface Move {
  readonly region: RegionInfo;
  readonly entry: HeatEntry;
  readonly from: StoreView;
  readonly to: StoreView;
  /**
   * The higher load of the two stores after the move, as a fraction of the source's load before it, plus the move's
   * cost.
   */
  readonly after: number;
}

export class TrafficBalancer {
  readonly #settings: HotConfig;
  readonly #pending = new Map<number, Pending>();
  /** The store loads at the last run, by aim. */
  readonly #seen = new Map<Aim, Loads>();
  /** When the loads of the most recently split regions will be known. Further splits before then would be guesses. */
  readonly #splitSettledMs = new Map<HotKind, number>();
  /** In a large cluster, the sources that earlier runs have tried in vain, so that the others get their turn. */
  readonly #tried = new Map<Aim, Set<number>>(AIMS.map((aim) => [aim, new Set()]));
  #heat: Heat | undefined;

  constructor(settings: HotConfig) {
    this.#settings = settings;
  }

  run(run: Run): string {
    const { nowMs } = run.view;
    for (const [id, { untilMs }] of this.#pending) if (nowMs > untilMs) this.#pending.delete(id);
    this.#heat = run.view.heat;
    const whys = AIMS.map((aim) => this.#balance(run, aim));
    return whys.includes(undefined) ? '' : `nothing to balance: ${whys.join('; ')}`;
  }

  /** Starts one operator and returns undefined, or returns why it did not. */
  #balance(run: Run, aim: Aim): string | undefined {
    const { view } = run;
    const kind: HotKind = aim === 'read' ? 'read' : 'write';
    if (this.#settings['forbid-rw-type'] === kind) return `${kind}s are not balanced (forbid-rw-type)`;
    view.renewBudget();
    const loads = this.#loads(view, aim);
    this.#seen.set(aim, loads);
    const move = this.#bestMove(run, aim, loads);
    if (move === undefined) return this.#split(run, aim, loads);
    const [first] = this.#dimensions(aim);
    const rate = (store: StoreView): number => Math.round(amount((loads.get(store.id) ?? NOTHING).now, first));
    const reason = `${first} load of store ${move.from.id} is ${rate(move.from)}/s, of store ${move.to.id} ${rate(move.to)}/s`;
    const spec = operatorOf(view, aim, move, reason, ({ id }) => amount((loads.get(id) ?? NOTHING).atMost, first));
    const refused = typeof spec === 'string' ? spec : run.add(spec, move.region);
    if (refused !== undefined) return refused;
    const untilMs = view.nowMs + this.#settings['max-zombie-rounds'] * REPORT_MS[kind];
    this.#pending.set(move.region.meta.id, { aim, from: move.from.id, to: move.to.id, flow: move.entry.flow, untilMs });
    return undefined;
  }

  /** Splits a region that overloads its store and would overload any other, so that a part of it can be moved. */
  #split(run: Run, aim: Aim, loads: Loads): string | undefined {
    const { view } = run;
    const kind = aim === 'read' ? 'read' : 'write';
    const cut = view.nowMs < (this.#splitSettledMs.get(kind) ?? 0) ? undefined : this.#findCut(run, aim, loads);
    if (cut === undefined) return `${aim} load is balanced, or no move improves it`;
    const about = { priority: Priority.high, reason: `the region's ${kind} load is too high for any single store` };
    const refused = run.add(splitAt(`split-hot-${kind}-region`, cut.region, [cut.key], about), cut.region);
    if (refused !== undefined) return refused;
    const reports = view.config['schedule.hot-region-cache-hits-threshold'] + this.#settings['max-zombie-rounds'];
    this.#splitSettledMs.set(kind, view.nowMs + reports * REPORT_MS[kind]);
    return undefined;
  }

  /** Finds a split key. TiKV PD halves such a region; splitting off what another store can take needs fewer splits. */
  #findCut(run: Run, aim: Aim, loads: Loads): (Cut & { readonly region: RegionInfo }) | undefined {
    const kind = aim === 'read' ? 'read' : 'write';
    const [first] = this.#dimensions(aim);
    const idle = Math.min(...[...loads.values()].map(({ atMost }) => amount(atMost, first)));
    run.view.renewBudget();
    for (const from of this.#sources(run.view, aim, loads)) {
      if (run.view.isSpent) break;
      const load = amount((loads.get(from.id) ?? NOTHING).atLeast, first);
      const least = Math.max(this.#settings['split-thresholds'] * load, this.#settings[`min-hot-${first}-rate`]);
      for (const [{ flow }, region] of this.#hotRegions(run, aim, from.id)) {
        const whole = amount(flow, first);
        if (whole <= least) break;
        const cut = cutOff(region, run.view.hotBucketsOf(region), kind, first, (load - idle) / 2 / whole);
        const part = (cut?.share ?? 0) * whole;
        const after = Math.max(load - part, idle + part);
        if (cut !== undefined && after <= load * this.#settings['great-dec-ratio']) return { ...cut, region };
      }
    }
    return undefined;
  }

  /** Returns the stores whose load is clearly above the mean, most loaded first. */
  #sources(view: View, aim: Aim, loads: Loads): StoreView[] {
    const [first] = this.#dimensions(aim);
    const of = (id: number): number => amount((loads.get(id) ?? NOTHING).atLeast, first);
    const least = meanOf(loads, first) * this.#settings['src-tolerance-ratio'];
    return view.stores.filter(({ id }) => of(id) > least).sort((a, b) => of(b.id) - of(a.id) || a.id - b.id);
  }

  /** Returns whether this scheduler would have to undo a leader transfer by a scheduler that balances counts. */
  worsens(region: RegionInfo, fromStore: number, toStore: number, view: View): boolean {
    if (peerOn(region, toStore) === undefined || hasFarMoreLeaders(view, fromStore, toStore)) return false;
    if (this.#pending.has(region.meta.id)) return true;
    return (['read', 'write-leader'] as const).some((aim) => {
      const [first] = this.#dimensions(aim);
      const moved = amount(this.#heat?.regionFlow(aim === 'read' ? 'read' : 'write', region) ?? NO_FLOW, first);
      const [from, to] = [fromStore, toStore].map((id) => this.#seen.get(aim)?.get(id) ?? NOTHING);
      const isHot = moved >= this.#settings[`min-hot-${first}-rate`];
      return isHot && amount((to ?? NOTHING).atMost, first) + moved > amount((from ?? NOTHING).atLeast, first) - moved;
    });
  }

  #dimensions(aim: Aim): readonly [Dimension, Dimension] {
    const [first = 'byte', second = 'key'] = this.#settings[`${aim}-priorities`];
    return [first, second];
  }

  #loads(view: View, aim: Aim): Loads {
    const loads = new Map<number, LoadEstimate>();
    for (const { id, state } of view.stores) {
      if (state !== 'Up') continue;
      const now =
        aim === 'write-leader' ? view.heat.ledWrites(id) : view.heat.storeFlow(aim === 'read' ? 'read' : 'write', id);
      loads.set(id, { now, atLeast: now, atMost: now });
    }
    for (const { aim: of, from, to, flow } of this.#pending.values()) {
      if (of !== aim) continue;
      const [source, target] = [loads.get(from), loads.get(to)];
      if (source !== undefined) loads.set(from, { ...source, atLeast: plus(source.atLeast, flow, -1) });
      if (target !== undefined) loads.set(to, { ...target, atMost: plus(target.atMost, flow, 1) });
    }
    return loads;
  }

  #bestMove(run: Run, aim: Aim, loads: Loads): Move | undefined {
    const { view } = run;
    const [first] = this.#dimensions(aim);
    const atMost = (id: number): number => amount((loads.get(id) ?? NOTHING).atMost, first);
    const mean = meanOf(loads, first);
    const sources = this.#sources(view, aim, loads);
    const tried = this.#tried.get(aim) ?? new Set();
    const coldest = sources.length === 0 ? [] : coldestStores(view, atMost);
    for (const from of sources) {
      if (tried.has(from.id)) continue;
      if (view.isSpent) return undefined;
      let best: Move | undefined;
      const outsiders = coldest.filter(({ id }) => view.groupOf(id) !== view.groupOf(from.id));
      for (const [i, [entry, region]] of this.#hotRegions(run, aim, from.id).entries()) {
        if (view.isSpent && i >= REGIONS_MIN) break;
        for (const to of targetsOf(view, aim, region, from, outsiders)) {
          if (region.leader?.storeId === from.id && view.worsens(HOT_REGION, region, from.id, to.id)) continue;
          if (!loads.has(to.id) || atMost(to.id) * this.#settings['dst-tolerance-ratio'] >= mean) continue;
          const share = this.#after(aim, loads, entry.flow, from.id, to.id);
          const cost = peerOn(region, to.id) !== undefined ? 0 : outsiders.includes(to) ? GROUP_COST : DATA_COST;
          const after = share === undefined ? 1 : share + cost;
          if (after < (best?.after ?? 1)) best = { region, entry, from, to, after };
        }
      }
      if (best !== undefined) {
        if (!view.isLarge) tried.clear();
        return best;
      }
      tried.add(from.id);
    }
    tried.clear();
    return undefined;
  }

  /** Returns the store's schedulable regions that have been hot for long enough, hottest first. */
  #hotRegions(run: Run, aim: Aim, storeId: number): (readonly [HeatEntry, RegionInfo])[] {
    const { view } = run;
    const least = view.config['schedule.hot-region-cache-hits-threshold'];
    const [first] = this.#dimensions(aim);
    const found: (readonly [HeatEntry, RegionInfo])[] = [];
    for (const entry of view.heat.peersOf(aim === 'read' ? 'read' : 'write', storeId)) {
      view.spend(1);
      const region = entry.degree < least ? undefined : view.tree.byId(entry.regionId);
      if (region === undefined || this.#pending.has(entry.regionId) || !isHealthy(region)) continue;
      if (aim === 'write-leader' && region.leader?.storeId !== storeId) continue;
      if (peerOn(region, storeId) !== undefined && view.isReplicated(region) && run.free(region))
        found.push([entry, region]);
    }
    found.sort(([a], [b]) => amount(b.flow, first) - amount(a.flow, first) || a.regionId - b.regionId);
    return found.slice(0, this.#settings['max-peer-number']);
  }

  /**
   * Returns the relative load after a move, or undefined if the move is not worthwhile or would create a hot spot in
   * the second dimension.
   */
  #after(aim: Aim, loads: Loads, flow: Flow, from: number, to: number): number | undefined {
    const [first, second] = this.#dimensions(aim);
    const source = (loads.get(from) ?? NOTHING).atLeast;
    const target = (loads.get(to) ?? NOTHING).atMost;
    const moved = amount(flow, first);
    if (moved < this.#settings[`min-hot-${first}-rate`]) return undefined;
    const before = amount(source, first);
    const share = Math.max(before - moved, amount(target, first) + moved) / before;
    if (share > this.#settings['great-dec-ratio']) return undefined;
    return amount(target, second) + amount(flow, second) >
      Math.max(amount(source, second), amount(target, second)) * 1.05
      ? undefined
      : share;
  }
}

/** Returns the least loaded stores that can take a peer, if the cluster has store groups. */
function coldestStores(view: View, loadOf: (storeId: number) => number): StoreView[] {
  if (view.groups.length === 1) return [];
  const up = view.stores.filter(({ state }) => state === 'Up').map((store) => ({ store, load: loadOf(store.id) }));
  const coldest: StoreView[] = [];
  for (const { store } of up.sort((a, b) => a.load - b.load)) {
    if (view.rejectsPeer(store, Number.POSITIVE_INFINITY) === undefined && coldest.push(store) === COLDEST_STORES)
      break;
  }
  return coldest;
}

function meanOf(loads: Loads, dimension: Dimension): number {
  const sum = [...loads.values()].reduce((total, { now }) => total + amount(now, dimension), 0);
  return sum / Math.max(1, loads.size);
}

function amount({ bytes, keys, queries }: Flow, dimension: Dimension): number {
  switch (dimension) {
    case 'byte':
      return bytes;
    case 'key':
      return keys;
    case 'query':
      return queries;
    default:
      return unreachable(dimension);
  }
}

function plus(a: Flow, b: Flow, sign: 1 | -1): Flow {
  return {
    bytes: Math.max(0, a.bytes + sign * b.bytes),
    keys: Math.max(0, a.keys + sign * b.keys),
    queries: Math.max(0, a.queries + sign * b.queries),
  };
}

/**
 * Returns the possible targets: followers for a leader transfer and, except for `write-leader`, stores that can take a
 * new peer.
 */
function targetsOf(
  view: View,
  aim: Aim,
  region: RegionInfo,
  from: StoreView,
  outsiders: readonly StoreView[],
): readonly StoreView[] {
  const leads = region.leader?.storeId === from.id;
  const followers = leads && aim !== 'write-peer' ? leaderCandidates(view, region) : [];
  if (aim === 'write-leader') return followers;
  const seat = view.seatOf(region, from.id);
  if (seat === undefined || !view.releasesPeer(from, region.stats.approximateSizeMib)) return followers;
  const candidates = [...view.homeOf(region), ...outsiders];
  view.spend(candidates.length);
  return [...followers, ...peerCandidates(view, region, from, seat, candidates)];
}

function operatorOf(
  view: View,
  aim: Aim,
  { region, from, to }: Move,
  reason: string,
  cost: Cost,
): OperatorSpec | string {
  const kind = aim === 'read' ? 'read' : 'write';
  const about = { priority: Priority.high, reason };
  if (peerOn(region, to.id) !== undefined) {
    return { ...transferLeader(`transfer-hot-${kind}-leader`, region, to, about), kind: 'hot-region' };
  }
  const leads = region.leader?.storeId === from.id;
  const steps = planMove(view, region, from.id, to.id, { keepsLead: leads && aim === 'read', cost });
  if (typeof steps === 'string') return steps;
  return {
    desc: `move-hot-${kind}-${leads && aim === 'read' ? 'leader' : 'peer'}`,
    brief: `mv peer: store [${from.id}] to [${to.id}]`,
    kind: 'hot-region',
    steps,
    ...about,
  };
}

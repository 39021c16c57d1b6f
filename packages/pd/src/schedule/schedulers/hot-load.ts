/**
 * Balances the CPU time of the stores. Like CockroachDB's store rebalancer (`store_rebalancer.go`), it relieves a store
 * by transferring leaders, and moves replicas only if that is not enough. If no whole region fits elsewhere, it splits
 * one at the keys that its store has sampled.
 *
 * With a tolerance t (`src-tolerance-ratio` - 1), three levels above the mean keep noise from causing moves:
 *
 *   3t   a store that stays above this for several reports starts a round of balancing, as does a change of the stores
 *   2t   during a round, a store above this may have replicas moved and regions split
 *    t   during a round, a store above this transfers leaders; no other scheduler takes a store above it
 *
 * A move that another scheduler was denied stays denied until it would leave its target below the mean by t.
 */
import { fromLatin1 } from '@tessera/base';
import { findEncodedEnd } from '@tessera/codec';
import { REPORTS_AFTER_SPLIT, type SplitPoint } from '../../cluster/loads.ts';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy, peerOn } from '../../cluster/region-peers.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { planMove } from '../move.ts';
import { type OperatorSpec, Priority } from '../operator.ts';
import { listStores, type View } from '../view.ts';
import { HOT_REGION, type HotConfig } from './hot-config.ts';
import { bucketPoints, keysToShed } from './hot-split.ts';
import { leaderCandidates, type Run, splitAt, transferLeader } from './scheduler.ts';
import { StoreSweep } from './store-sweep.ts';

/** A round ends this long after its last operator for a store above 2t. By then, the reports show the effect. */
const ROUND_MS = 30_000;
/** After this long, a new load is no burst, and the reports show the speeds of the stores. */
const NEW_LOAD_MS = 60_000;
/** From this long after the change that has caused a round, a split needs a store above 3t, so that the round comes to an end. */
const REFINING_MS = 100_000;
/** The number of least loaded stores that are targets for the regions of all store groups. */
const COLDEST_STORES = 4;
/** This many of a store's regions are tried even if the run has spent its budget. */
const REGIONS_MIN = 8;
/** Copying a replica must shift this many times the work that justifies a leader transfer. */
const COPY_FACTOR = 4;
const VETOES_MAX = 10_000;

interface Move {
  readonly region: RegionInfo;
  readonly to: StoreView;
  /** How much the higher load of the two stores falls. */
  readonly gain: number;
}

export class LoadBalancer {
  readonly #settings: HotConfig;
  readonly #sweep = new StoreSweep();
  /** The number of the report since which each store has been out of balance. */
  readonly #unbalancedSince = new Map<number, number>();
  /** The number of the report from which a region of each store may be split. */
  readonly #splitsFrom = new Map<number, number>();
  /** The moves that other schedulers were denied since a round last began. Noise would otherwise let a retry pass. */
  readonly #vetoed = new Set<string>();
  #storeCount: number | undefined;
  #roundEndMs = 0;
  /** When the stores or the load last changed. */
  #changedMs = 0;
  /** When the cluster last had no load. It is infinite once the load that followed has had its round. */
  #idleMs = Number.POSITIVE_INFINITY;
  #coldest: readonly StoreView[] = [];

  constructor(settings: HotConfig) {
    this.#settings = settings;
  }

  #level(tolerances: number): number {
    return 1 + tolerances * (this.#settings['src-tolerance-ratio'] - 1);
  }

  worsens(region: RegionInfo, fromStore: number, toStore: number, view: View): boolean {
    if (view.heat.loads.isUnknown(fromStore, region)) return true;
    const { meta } = region;
    const work = view.heat.loads.shift(meta.id, fromStore, toStore);
    if (work === 0) return false;
    const move = `${meta.id} ${fromStore} ${toStore}`;
    if (!view.loads.overloads(work, fromStore, toStore, this.#level(this.#vetoed.has(move) ? -1 : 1))) return false;
    if (this.#vetoed.size >= VETOES_MAX) this.#vetoed.clear();
    this.#vetoed.add(move);
    return true;
  }

  run(run: Run): string {
    const { view } = run;
    let why: string | undefined;
    const relieve = (source: StoreView): boolean => {
      const isFarOff = view.loads.of(source.id) > view.loads.limit(this.#level(2));
      const refused = this.#relieve(run, source);
      if (refused === undefined && isFarOff) this.#roundEndMs = view.nowMs + ROUND_MS;
      why ??= refused;
      return refused === undefined;
    };
    let isStarted = false;
    while (
      view.full('hot-region') === undefined &&
      !view.isSpent &&
      this.#sweep.find(run, () => this.#sources(view), relieve)
    ) {
      isStarted = true;
    }
    if (isStarted) return '';
    const loads = listStores(view.loads.stores, ({ id }) => `store ${id}: ${percentOf(view, id)}`);
    return `${why ?? 'nothing to balance'} (load as a share of a core: ${loads})`;
  }

  /** Returns the stores to relieve, the most loaded first. */
  #sources(view: View): StoreView[] {
    const { loads, nowMs } = view;
    const [high, reportsMin] = [loads.limit(this.#level(3)), view.config['schedule.hot-region-cache-hits-threshold']];
    // In a large cluster, an idle store raises the load of the others too little to be noticed there.
    const low = loads.mean - 2 * (high - loads.mean);
    let isDue = loads.stores.length !== (this.#storeCount ?? loads.stores.length) && loads.mean > loads.noise;
    this.#storeCount = loads.stores.length;
    if (isDue) this.#changedMs = nowMs;
    // The reports that start a round take about this long.
    else if (nowMs >= this.#roundEndMs) this.#changedMs = nowMs - ROUND_MS;
    // A new load gets a round in any case. If it stayed just below the highest level, noise would start one much later.
    if (loads.mean <= loads.noise) this.#idleMs = nowMs;
    else if (nowMs - this.#idleMs >= NEW_LOAD_MS) {
      if (!isDue && nowMs >= this.#roundEndMs) this.#changedMs = this.#idleMs;
      this.#idleMs = Number.POSITIVE_INFINITY;
      isDue = true;
    }
    // During a round, the imbalance is already known to last.
    const reportsToSplit = reportsMin - Number(nowMs < this.#roundEndMs);
    const splitsAbove = nowMs - this.#changedMs < REFINING_MS ? loads.limit(this.#level(2)) : high;
    for (const { id } of loads.stores) {
      const { reports } = view.heat.loads.of(id);
      // A split is permanent, so it needs an overload that lasts. The round waits for that.
      if (loads.of(id) <= splitsAbove) this.#splitsFrom.set(id, reports + reportsToSplit);
      else if (nowMs < this.#roundEndMs && reports < (this.#splitsFrom.get(id) ?? 0))
        this.#roundEndMs = Math.max(this.#roundEndMs, nowMs + ROUND_MS / 2);
      const since = this.#unbalancedSince.get(id) ?? reports;
      if (loads.of(id) > high || loads.of(id) < low) {
        this.#unbalancedSince.set(id, since);
        isDue ||= reports - since + 1 >= reportsMin;
      } else this.#unbalancedSince.delete(id);
    }
    if (!isDue && nowMs >= this.#roundEndMs) return [];
    if (isDue) {
      this.#roundEndMs = nowMs + ROUND_MS;
      this.#vetoed.clear();
    }
    const ranked = loads.stores.map((store) => ({ store, load: loads.of(store.id) })).sort((a, b) => b.load - a.load);
    this.#coldest = view.groups.length === 1 ? [] : ranked.slice(-COLDEST_STORES).map(({ store }) => store);
    return ranked.filter(({ load }) => load > loads.limit(this.#level(1))).map(({ store }) => store);
  }

  /** Starts one operator and returns undefined, or returns why it did not. */
  #relieve(run: Run, from: StoreView): string | undefined {
    const { view } = run;
    const { loads } = view;
    const stuck = `no move or split lowers the load of store ${from.id}`;
    if (loads.of(from.id) <= loads.limit(this.#level(1))) return stuck;
    const transfer = this.#bestMove(
      run,
      from,
      (region) => followersOf(view, region, from),
      () => true,
    );
    if (transfer !== undefined) return start(run, from, transfer);
    if (loads.of(from.id) <= loads.limit(this.#level(2))) return stuck;
    let obstacle: string | undefined;
    const isPossible = ({ stats: { approximateSizeMib: sizeMib } }: RegionInfo, to: StoreView): boolean => {
      const rejection = view.rejectsPeer(to, sizeMib);
      const isReleased = view.releasesPeer(from, sizeMib);
      if (rejection !== undefined) obstacle = `store ${to.id} ${rejection}`;
      else if (!isReleased) obstacle = `store ${from.id} is at its remove-peer store limit`;
      return rejection === undefined && isReleased;
    };
    const move = this.#bestMove(run, from, (region) => this.#newStoresOf(view, region, from), isPossible);
    if (move !== undefined) return start(run, from, move);
    if (obstacle !== undefined) return obstacle;
    const split = this.#findSplit(run, from);
    if (split === undefined) return stuck;
    this.#splitsFrom.set(from.id, view.heat.loads.of(from.id).reports + REPORTS_AFTER_SPLIT);
    const reason = `store ${from.id} has a load of ${percentOf(view, from.id)}, and none of its regions fits elsewhere`;
    const desc = `split-hot-${kindOf(view, split.region)}-region`;
    return run.add(splitAt(desc, split.region, split.keys, { priority: Priority.high, reason }), split.region);
  }

  /** Returns the most work that `to` may take over from `from`. */
  #spareWork({ loads }: View, from: StoreView, to: StoreView): number {
    const [source, target] = [loads.of(from.id), loads.of(to.id)];
    const isTarget = target * this.#settings['dst-tolerance-ratio'] * this.#level(1) < source;
    if (!loads.has(to.id) || !isTarget) return 0;
    const highest = Math.min(source * Math.min(1, this.#settings['great-dec-ratio']), source - loads.noise / 2);
    return (highest - target) / loads.costOf(to.id, 1);
  }

  #bestMove(
    run: Run,
    from: StoreView,
    targetsOf: (region: RegionInfo) => readonly StoreView[],
    isPossible: (region: RegionInfo, to: StoreView) => boolean,
  ): Move | undefined {
    const { view } = run;
    const { loads } = view;
    const least = loads.leastWork(from.id);
    let best: Move | undefined;
    let tried = 0;
    for (const { regionId, work } of view.heat.loads.of(from.id).busiest) {
      // The first regions that fit have the most work, so a longer search would gain little.
      if (tried >= (view.isSpent || best !== undefined ? REGIONS_MIN : this.#settings['max-peer-number'])) break;
      const region = work > least ? view.tree.byId(regionId) : undefined;
      if (region === undefined || !isMovable(run, region)) continue;
      tried++;
      view.spend(1);
      for (const to of targetsOf(region)) {
        const shift = view.heat.loads.shift(regionId, from.id, to.id);
        const isCopy = peerOn(region, to.id) === undefined;
        if (shift <= (isCopy ? COPY_FACTOR * least : least) || shift > this.#spareWork(view, from, to)) continue;
        const gain = loads.of(from.id) - Math.max(loads.of(from.id, -shift), loads.of(to.id, shift));
        const isBetter =
          best === undefined || gain > best.gain || (gain === best.gain && loads.of(to.id) < loads.of(best.to.id));
        if (isBetter && !view.worsens(HOT_REGION, region, from.id, to.id) && isPossible(region, to))
          best = { region, to, gain };
      }
    }
    return best;
  }

  /** Returns the stores on which the placement allows the region's peer, even if their limits do not allow it now. */
  #newStoresOf(view: View, region: RegionInfo, from: StoreView): StoreView[] {
    const stores = [...view.homeOf(region), ...this.#coldest];
    view.spend(stores.length);
    const open = stores.filter(
      (to) =>
        peerOn(region, to.id) === undefined &&
        this.#spareWork(view, from, to) > 0 &&
        !view.lowOnSpace(to, view.tree.byStore.loadOf(to.id).regions),
    );
    const seat = open.length === 0 ? undefined : view.seatOf(region, from.id);
    if (seat === undefined) return [];
    const { others, place } = seat;
    const isolation = view.isolation(from, others, place);
    return open.filter(
      (to) => view.rejectsPlacement(to, others, place) === undefined && view.isolation(to, others, place) >= isolation,
    );
  }

  #findSplit(run: Run, from: StoreView): { readonly region: RegionInfo; readonly keys: string[] } | undefined {
    const { view } = run;
    const { loads } = view;
    const { reports, busiest } = view.heat.loads.of(from.id);
    if (reports < (this.#splitsFrom.get(from.id) ?? 0)) return undefined;
    const excess = (loads.of(from.id) - loads.mean) / loads.costOf(from.id, 1);
    for (const { regionId, work, splitPoints } of busiest.slice(0, REGIONS_MIN)) {
      const region = view.tree.byId(regionId);
      if (region === undefined || work === 0 || !isMovable(run, region)) continue;
      const isLarge = loads.costOf(from.id, work) > this.#settings['split-thresholds'] * loads.of(from.id);
      const points: readonly SplitPoint[] =
        splitPoints.length === 0 && isLarge
          ? bucketPoints(region, view.hotBucketsOf(region), kindOf(view, region), 'key').filter(isEncoded)
          : splitPoints;
      if (points.length === 0) continue;
      const targets = [...followersOf(view, region, from), ...this.#newStoresOf(view, region, from)];
      for (const to of targets.sort((a, b) => loads.of(a.id) - loads.of(b.id))) {
        const shift = view.heat.loads.shift(regionId, from.id, to.id);
        const spare = this.#spareWork(view, from, to);
        if (spare <= 0 || shift <= spare) continue;
        // Parts of half the size that is needed can be combined to make up for the error of the samples.
        const lack = (loads.mean - loads.of(to.id)) / loads.costOf(to.id, 1);
        const part = Math.min(excess, lack > 0 ? lack : spare) / 2;
        const keys = keysToShed(points, { all: excess / shift, part: part / shift, partMax: spare / shift });
        if (keys.length > 0) return { region, keys };
      }
    }
    return undefined;
  }
}

/** TiKV's transactional clients fail at a boundary that they cannot decode, such as a bucket's raw key in API V1. */
function isEncoded({ key }: SplitPoint): boolean {
  return findEncodedEnd(fromLatin1(key)) >= 0;
}

function isMovable(run: Run, region: RegionInfo): boolean {
  return run.free(region) && isHealthy(region) && run.view.isReplicated(region);
}

function followersOf(view: View, region: RegionInfo, from: StoreView): StoreView[] {
  return region.leader?.storeId === from.id ? leaderCandidates(view, region) : [];
}

function percentOf({ loads }: View, storeId: number): string {
  return `${Math.max(0, loads.of(storeId) / 10_000).toFixed(1)} %`;
}

/** Operators have TiKV PD's names, which distinguish reads from writes. Writes also keep the followers busy. */
function kindOf({ heat: { loads } }: View, region: RegionInfo): 'read' | 'write' {
  const isShared = 8 * loads.followerWork(region) > loads.workOf(region.leader?.storeId ?? 0, region.meta.id);
  return isShared || region.stats.writtenKeys > region.stats.readKeys ? 'write' : 'read';
}

function start(run: Run, from: StoreView, { region, to }: Move): string | undefined {
  const { view } = run;
  const kind = kindOf(view, region);
  const reason = `the load of store ${from.id} is ${percentOf(view, from.id)}, of store ${to.id} ${percentOf(view, to.id)}`;
  const about = { priority: Priority.high, reason };
  if (peerOn(region, to.id) !== undefined)
    return run.add({ ...transferLeader(`transfer-hot-${kind}-leader`, region, to, about), kind: 'hot-region' }, region);
  const keepsLead = region.leader?.storeId === from.id;
  const steps = planMove(view, region, from.id, to.id, { keepsLead, cost: ({ id }) => view.loads.of(id) });
  if (typeof steps === 'string') return steps;
  const spec: OperatorSpec = {
    desc: `move-hot-${kind}-${keepsLead ? 'leader' : 'peer'}`,
    brief: `mv peer: store [${from.id}] to [${to.id}]`,
    kind: 'hot-region',
    steps,
    ...about,
  };
  return run.add(spec, region);
}

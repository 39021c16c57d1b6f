/**
 * The cluster as one round of checks or one scheduler run sees it. A view takes a snapshot of the settings and stores,
 * and provides the shared queries: which store may receive a peer or a leader, how well replicas are isolated, and how
 * loaded each store is.
 */

import { plural } from '@tessera/base';
import type { Heat } from '../cluster/heat.ts';
import type { HotBucket } from '../cluster/hot-buckets.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import { isReplicated, peerOn } from '../cluster/region-peers.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { StoreView } from '../cluster/store-view.ts';
import { EXPLICIT_MAX_REPLICAS, type PdConfig } from '../config/items.ts';
import type { Affinity } from '../placement/affinity-groups.ts';
import { areIsolated, type DistanceBound, distance, distanceLimit, hostOf, onSameHost } from '../placement/distance.ts';
import { allowsLeader, fitRegion, isSatisfied, type RegionFit, type RuleFit } from '../placement/fit.ts';
import type { RegionLabels } from '../placement/region-labels.ts';
import { defaultRule, mismatch, type Rule } from '../placement/rule.ts';
import type { RuleSet } from '../placement/rule-set.ts';
import { Topology } from '../placement/topology.ts';
import type { Influence } from './influence.ts';
import type { SchedulePorts } from './model.ts';
import type { OperatorKind } from './operator.ts';
import type { RecentRegions } from './recent-regions.ts';
import { isWorthMoving, type Load, leaderScore, regionScore } from './score.ts';
import { votersOf } from './steps.ts';
import type { LimitClass, StoreLimits } from './store-limits.ts';
import { StoreLoads } from './store-loads.ts';

export interface ViewParts {
  readonly ports: SchedulePorts;
  readonly limits: StoreLimits;
  /** Which store limits apply: checkers use `repair`, and schedulers use `balance`. */
  readonly who?: LimitClass;
  readonly influence: () => Influence;
  /** Returns why no further operator of the kind may start, or undefined if one may. */
  readonly full: (kind: OperatorKind) => string | undefined;
  readonly takeId: () => number | undefined;
  /** Returns whether the region has an operator. */
  readonly busy: (regionId: number) => boolean;
  readonly splits: RecentRegions;
  /** The regions that were recently the target of a merge. */
  readonly merges?: RecentRegions;
  /** The monotonic time at which PD started. */
  readonly startMs: number;
  /** Counts a checker event. It does nothing in a view that only serves explanations. */
  readonly count: (checker: string, event: string) => void;
  /** Returns whether a scheduler other than `asker` would undo a move of a leader or a peer. */
  readonly worsens?: (asker: string, region: RegionInfo, fromStore: number, toStore: number, view: View) => boolean;
  /** The stores whose leaders are being evicted. */
  readonly evicted: ReadonlySet<number>;
}

/** The reason that {@link View.rejectsPeer} gives for a store that will accept replicas again shortly. */
export const AT_STORE_LIMIT = 'is at its add-peer store limit';

/** As in TiKV PD, a store with at least this slow score counts as slow. */
const SLOW_SCORE = 80;
/**
 * Other data may occupy much of a new store's disk, so a store with few regions is low on space only below an absolute
 * limit.
 */
const FEW_REGIONS = 30;
const FEW_REGIONS_BYTES = 2 ** 30;

/** Up to this many stores, a batch of checks or a scheduler run may examine all of them for every decision. */
const SMALL_CLUSTER = 32;
/**
 * In a larger cluster, it stops after it has examined this many stores and regions, which takes about half a
 * millisecond. Timestamp requests wait for that long. The budget is a count, so that simulations are repeatable.
 */
const BUDGET = 512;
/** The maximum number of stores that an explanation names. */
const LISTED_MAX = 32;

/** Joins what `describe` says about each store, and abbreviates a long list. */
export function listStores<T>(stores: readonly T[], describe: (store: T) => string, separator = ', '): string {
  const more = stores.length > LISTED_MAX ? [`and ${plural(stores.length - LISTED_MAX, 'more store')}`] : [];
  return [...stores.slice(0, LISTED_MAX).map(describe), ...more].join(separator);
}

const BUSY = 'is busy';
const NO_STORES: readonly StoreView[] = [];

/** The constraints that a rule puts on the stores of its peers. */
export interface Place extends Rule {
  /** The stores of the region's voters that this rule does not cover. They count towards the quorum of a host. */
  readonly otherVoters?: readonly StoreView[];
}

/**
 * The constraints for moving a peer: the rule that the new store must satisfy, and the stores from which it must be
 * isolated.
 */
export interface Seat {
  readonly place: Place;
  readonly others: readonly StoreView[];
}

export class View {
  readonly config: PdConfig;
  readonly nowMs: number;
  /** All stores except tombstones, sorted by ID. */
  readonly stores: readonly StoreView[];
  readonly tree: RegionTree;
  /**
   * All stores run in one process and `max-replicas` was not set. No replicas are added then, because they would fail
   * together with the first one, and each write would wait for them. Existing replicas are kept.
   */
  readonly isSingleProcess: boolean;
  /** The minimum number of replicas of a region under the default rule. See also {@link replicasOf}. */
  readonly maxReplicas: number;
  /** The rule that is derived from `max-replicas` and the location labels. */
  readonly defaultRule: Rule;
  /** Undefined if placement rules are disabled. */
  readonly rules: RuleSet | undefined;
  /** The store groups. A cluster without any is a single group. */
  readonly groups: readonly (readonly StoreView[])[];
  /** Whether work must be spread over several runs. See {@link spend}. */
  readonly isLarge: boolean;
  readonly #parts: ViewParts;
  readonly #topology: Topology;
  #defaultBound: DistanceBound | undefined;
  #loads: StoreLoads | undefined;
  #spent = 0;
  #hasMetLimit = false;
  /** Stores that only take peers of rules that name their label. */
  readonly #reserved: ReadonlySet<number>;
  readonly #byId: ReadonlyMap<number, StoreView>;

  constructor(parts: ViewParts) {
    this.#parts = parts;
    this.config = parts.ports.config();
    this.nowMs = parts.ports.nowMs();
    this.stores = parts.ports.stores();
    this.tree = parts.ports.tree;
    this.#topology = Topology.of(this.stores);
    this.#byId = this.#topology.byId;
    const hasGroups = this.config['schedule.max-store-group-size'] > 0 && this.#topology.groups.length > 1;
    this.groups = hasGroups ? this.#topology.groups : [this.stores];
    this.isLarge = this.stores.length > SMALL_CLUSTER;
    this.isSingleProcess = this.config[EXPLICIT_MAX_REPLICAS] !== true && this.#topology.isOneProcess;
    this.maxReplicas = this.isSingleProcess ? 1 : this.config['replication.max-replicas'];
    this.defaultRule = { ...defaultRule(this.config), count: this.maxReplicas };
    this.rules = this.config['replication.enable-placement-rules'] ? parts.ports.rules() : undefined;
    this.#reserved = this.rules === undefined ? new Set() : this.#topology.reserved;
  }

  /** Counts stores or regions that were examined. */
  spend(count: number): void {
    this.#spent += count;
  }

  /** Whether the current batch of checks or scheduler run should leave its remaining work to the next one. */
  get isSpent(): boolean {
    return this.isLarge && this.#spent >= BUDGET;
  }

  renewBudget(): void {
    this.#spent = 0;
  }

  /** Returns the stores of a store's group. Stores of the same group get the same array. */
  groupOf(storeId: number): readonly StoreView[] {
    return this.groups.length === 1 ? this.stores : (this.#topology.groupByStore.get(storeId) ?? NO_STORES);
  }

  /** Returns the group that holds most of the region's peers. The leader's group wins a tie. */
  homeOf({ meta, leader }: RegionInfo): readonly StoreView[] {
    if (this.groups.length === 1) return this.stores;
    const groups = meta.peers.map(({ storeId }) => this.groupOf(storeId));
    const peersIn = (group: readonly StoreView[]): number => groups.filter((other) => other === group).length;
    return groups.reduce((a, b) => (peersIn(b) > peersIn(a) ? b : a), this.groupOf(leader?.storeId ?? 0));
  }

  /** HOT: false for most regions. */
  spansGroups({ meta: { peers } }: RegionInfo): boolean {
    if (this.groups.length === 1) return false;
    const group = this.groupOf(peers[0]?.storeId ?? 0);
    return peers.some(({ storeId }) => this.groupOf(storeId) !== group);
  }

  /**
   * Returns the rules that apply to the region. The list is empty if the region spans a rule boundary and must be split
   * first.
   */
  rulesOf(region: RegionInfo): readonly Rule[] {
    const rules = this.rules?.applied(region) ?? [this.defaultRule];
    if (!this.isSingleProcess) return rules.map((rule) => (rule.follows ? this.defaultRule : rule));
    const ofOtherRules = rules.reduce(
      (sum, rule) => sum + (rule.follows || rule.role === 'learner' ? 0 : rule.count),
      0,
    );
    const count = this.replicasOf(region, ofOtherRules);
    return rules.map((rule) => (rule.follows ? { ...this.defaultRule, count } : rule));
  }

  /** The number of voters that the default rule wants for the region, whose other rules want `ofOtherRules`. */
  replicasOf(region: RegionInfo, ofOtherRules = 0): number {
    if (!this.isSingleProcess) return this.maxReplicas;
    return Math.max(1, Math.min(votersOf(region).length - ofOtherRules, this.config['replication.max-replicas']));
  }

  /** The host that holds a majority of the region's voters, if the region has several voters and there is one. */
  quorumHost(region: RegionInfo): string | undefined {
    if (this.hasPeersApart(region)) return undefined;
    const voters = this.storesOf(votersOf(region));
    if (voters.length < 2) return undefined;
    const place = this.isPlain(region) ? this.defaultRule : (this.rulesOf(region)[0] ?? this.defaultRule);
    const crowded = voters.find((store) =>
      this.formsHostQuorum(
        store,
        voters.filter((other) => other !== store),
        place,
      ),
    );
    return crowded === undefined ? undefined : hostOf(crowded);
  }

  /** Whether the host of `store` would hold a majority of the voters if the store took a replica next to `others`. */
  formsHostQuorum(store: StoreView, others: readonly StoreView[], place: Place): boolean {
    if (place.role === 'learner') return false;
    const voters = place.otherVoters === undefined ? others : [...others, ...place.otherVoters];
    let onHost = 1;
    for (const other of voters) {
      if (onSameHost(store, other, place.locationLabels) && onSameHost(store, other, this.defaultRule.locationLabels))
        onHost++;
    }
    return onHost > 1 && 2 * onHost > voters.length + 1;
  }

  /** The stores of the peers, without unknown ones. */
  storesOf(peers: readonly { readonly storeId: number }[]): StoreView[] {
    return peers.map(({ storeId }) => this.#byId.get(storeId)).filter((store) => store !== undefined);
  }

  /** Whether the default rule is the only placement rule. */
  get hasOnlyDefaultRule(): boolean {
    return this.rules?.all().every(({ follows }) => follows) ?? true;
  }

  /** HOT: true for most regions. Returns whether `max-replicas` alone determines the region's placement. */
  isPlain(region: RegionInfo): boolean {
    if (this.rules === undefined) return true;
    const rules = this.rules.applied(region);
    if (rules.length !== 1 || rules[0]?.follows !== true) return false;
    return this.#reserved.size === 0 || !region.meta.peers.some(({ storeId }) => this.#reserved.has(storeId));
  }

  fit(region: RegionInfo): RegionFit {
    return fitRegion(region, this.rulesOf(region), (id) => this.#byId.get(id));
  }

  /** Returns whether the placement rules allow the region's leader to be on the store. */
  allowsLeader(region: RegionInfo, storeId: number): boolean {
    return this.isPlain(region) || allowsLeader(region, this.rulesOf(region), storeId, (id) => this.#byId.get(id));
  }

  /** Returns the constraints of the region's peer on a store, or undefined if that peer is an orphan. */
  seatOf(region: RegionInfo, storeId: number): Seat | undefined {
    if (this.isPlain(region)) return { place: this.defaultRule, others: this.holders(region, storeId) };
    const { fits } = this.fit(region);
    const fit = fits.find(({ peers }) => peers.some((peer) => peer.storeId === storeId));
    if (fit === undefined) return undefined;
    const others = this.storesOf(fit.peers.filter((peer) => peer.storeId !== storeId));
    return { place: this.placeOf(region, fit), others };
  }

  /** Returns the constraints for the region's peers under one rule. */
  placeOf(region: RegionInfo, { rule, peers }: RuleFit): Place {
    return { ...rule, otherVoters: this.storesOf(votersOf(region).filter((peer) => !peers.includes(peer))) };
  }

  store(id: number): StoreView | undefined {
    return this.#byId.get(id);
  }

  takeId(): number | undefined {
    return this.#parts.takeId();
  }

  full(kind: OperatorKind): string | undefined {
    const why = this.#parts.full(kind);
    return why !== undefined && kind === 'replica' ? this.#limited(why) : why;
  }

  count(checker: string, event: string): void {
    this.#parts.count(checker, event);
  }

  isBusy(regionId: number): boolean {
    return this.#parts.busy(regionId);
  }

  isHot(region: RegionInfo): boolean {
    const [storeId, regionId] = [region.leader?.storeId ?? 0, region.meta.id];
    const hasWork = this.heat.loads.workOf(storeId, regionId) > 0;
    return (hasWork && this.loads.isNotable(storeId, regionId)) || this.#parts.ports.isHot(region);
  }

  /** The loads of the stores that may lead regions. A busy store is among them, because it needs the relief. */
  get loads(): StoreLoads {
    this.#loads ??= new StoreLoads(
      this.stores.filter(
        (store) =>
          store.leaderWeight > 0 &&
          (!this.#reserved.has(store.id) || this.tree.byStore.loadOf(store.id).leaders > 0) &&
          (this.rejectsLeader(store) ?? BUSY) === BUSY,
      ),
      this.heat.loads,
      this.#parts.influence(),
    );
    return this.#loads;
  }

  worsens(asker: string, region: RegionInfo, fromStore: number, toStore: number): boolean {
    return this.#parts.worsens?.(asker, region, fromStore, toStore, this) ?? false;
  }

  /** Unix milliseconds. */
  get wallMs(): number {
    return this.#parts.ports.wallMs();
  }

  /** Returns the region's hot buckets in key order. The list is empty if stores do not report buckets. */
  hotBucketsOf({ meta }: RegionInfo): readonly HotBucket[] {
    const degree = this.config['schedule.hot-region-cache-hits-threshold'];
    return this.#parts.ports.hotBuckets?.hot(degree, new Set([meta.id])).get(meta.id) ?? [];
  }

  /** Returns the buckets with at least this hot degree, by region ID. */
  hotBuckets(degree: number): ReadonlyMap<number, readonly HotBucket[]> {
    return this.#parts.ports.hotBuckets?.hot(degree, new Set()) ?? new Map();
  }

  get heat(): Heat {
    return this.#parts.ports.heat;
  }

  nextKeyspace(fromId: number): number | undefined {
    return this.#parts.ports.nextKeyspace(fromId);
  }

  keyspaceExists(id: number): boolean {
    return this.nextKeyspace(id) === id;
  }

  /** The time since PD started. */
  get sinceStartMs(): number {
    return this.nowMs - this.#parts.startMs;
  }

  sinceSplitMs(regionId: number): number {
    return this.#parts.splits.sinceMs(regionId, this.nowMs);
  }

  sinceMergeMs(regionId: number): number {
    return this.#parts.merges?.sinceMs(regionId, this.nowMs) ?? Number.POSITIVE_INFINITY;
  }

  /** Returns whether the region has all the replicas that the available stores allow. */
  isReplicated(region: RegionInfo): boolean {
    if (!this.isPlain(region)) return isSatisfied(this.fit(region));
    const wanted = this.replicasOf(region);
    let up = 0;
    for (const { state } of this.stores) if (state === 'Up' && ++up === wanted) break;
    return isReplicated(region, up);
  }

  /** Returns whether a `schedule=deny` label excludes the region, or it is in a flashback and would reject commands. */
  isLeftAlone(region: RegionInfo): boolean {
    return region.meta.isInFlashback || this.regionLabels.valueOf(region, 'schedule').toLowerCase() === 'deny';
  }

  get affinity(): Affinity | undefined {
    return this.#parts.ports.affinity;
  }

  /** Returns whether the region is pinned by its affinity group and is therefore excluded from balancing. */
  isGathered(region: RegionInfo): boolean {
    return this.affinity?.of(region)?.isFree === false;
  }

  get regionLabels(): RegionLabels {
    return this.#parts.ports.regionLabels;
  }

  /** Like {@link isReplicated}, but requires all replicas regardless of the number of stores. */
  isComplete(region: RegionInfo): boolean {
    return this.isPlain(region) ? isReplicated(region, this.replicasOf(region)) : isSatisfied(this.fit(region));
  }

  #load(store: StoreView): Load {
    return { store, load: this.tree.byStore.loadOf(store.id), influence: this.#parts.influence().on(store.id) };
  }

  regionScore(store: StoreView, deltaMib = 0): number {
    return regionScore(this.#load(store), this.config, deltaMib);
  }

  /** Whether moving that many MiB of regions between the stores improves the balance. */
  isWorthMoving(source: StoreView, target: StoreView, deltaMib: number): boolean {
    return isWorthMoving(this.#load(source), this.#load(target), this.config, deltaMib);
  }

  leaderScore(store: StoreView, delta = 0): number {
    return leaderScore(this.#load(store), this.config['schedule.leader-schedule-policy'], delta);
  }

  /** Returns why the store should not receive leaders, or undefined if it may. */
  rejectsLeader(store: StoreView | undefined): string | undefined {
    if (store === undefined) return 'is unknown';
    if (store.state !== 'Up') return `is ${store.state}`;
    if (this.#parts.evicted.has(store.id)) return 'is having its leaders evicted (evict-leader-scheduler)';
    if (this.rejectsLeaders(store)) return 'has a label with the property reject-leader';
    if (store.isStopping === true) return 'is stopping';
    if (store.busy) return BUSY;
    return store.slowScore >= SLOW_SCORE ? `is slow (score ${store.slowScore})` : undefined;
  }

  rejectsLeaders(store: StoreView): boolean {
    return this.#parts.ports.rejectsLeaders?.(store) ?? false;
  }

  readonly mayLead = (storeId: number): boolean => this.rejectsLeader(this.#byId.get(storeId)) === undefined;

  /** Returns why the store should not receive a peer of the given size now, or undefined if it may. */
  rejectsPeer(store: StoreView, sizeMib: number): string | undefined {
    if (store.state !== 'Up') return `is ${store.state}`;
    if (store.busy) return BUSY;
    const snapshots = this.config['schedule.max-snapshot-count'];
    if (store.receivingSnapshots > snapshots || store.sendingSnapshots > snapshots)
      return this.#limited('has too many snapshots in progress');
    const { pending, regions } = this.tree.byStore.loadOf(store.id);
    const maxPending = this.config['schedule.max-pending-peer-count'];
    if (maxPending > 0 && pending > maxPending) return `has ${pending} pending peers`;
    if (this.lowOnSpace(store, regions)) return 'is low on space';
    if (!this.#parts.limits.available(store.id, 'add-peer', sizeMib, this.nowMs, this.#parts.who))
      return this.#limited(AT_STORE_LIMIT);
    return undefined;
  }

  /** Whether a limit on the rate of scheduling has held back anything that was requested from this view. */
  get hasMetLimit(): boolean {
    return this.#hasMetLimit;
  }

  #limited<T>(result: T): T {
    this.#hasMetLimit = true;
    return result;
  }

  lowOnSpace(store: StoreView, regions: number): boolean {
    if (store.capacityBytes === 0) return false;
    if (regions < FEW_REGIONS) return store.availableBytes < FEW_REGIONS_BYTES;
    return store.availableBytes / store.capacityBytes < 1 - this.config['schedule.low-space-ratio'];
  }

  /** Returns whether the store limit allows removing a peer of the given size now. */
  releasesPeer(store: StoreView, sizeMib: number): boolean {
    return (
      this.#parts.limits.available(store.id, 'remove-peer', sizeMib, this.nowMs, this.#parts.who) ||
      this.#limited(false)
    );
  }

  /**
   * Scores a store for a replica next to `others`. A higher score is better, and no scheduler makes a move that lowers
   * it. Keeping the quorum off a single host outweighs the location labels.
   */
  isolation(store: StoreView, others: readonly StoreView[], place: Place = this.defaultRule): number {
    const score = distance(store, others, place.locationLabels);
    return this.formsHostQuorum(store, others, place) ? score - distanceLimit(place.locationLabels) : score;
  }

  /** Returns the known stores of the region's peers, other than `except`. */
  holders(region: RegionInfo, except?: number): StoreView[] {
    const found: StoreView[] = [];
    for (const { storeId } of region.meta.peers) {
      const store = storeId === except ? undefined : this.#byId.get(storeId);
      if (store !== undefined) found.push(store);
    }
    return found;
  }

  /** HOT: whether no store could be better isolated from `others` than a replica with this isolation is. */
  isBestIsolation(isolation: number, others: readonly StoreView[], place: Place = this.defaultRule): boolean {
    return isolation >= this.#boundOf(place).from(others);
  }

  /** HOT: a quick test that is true for most regions whose peers have the best isolation under the default rule. */
  hasPeersApart({ meta }: RegionInfo): boolean {
    this.#defaultBound ??= this.#boundOf(this.defaultRule);
    return this.#defaultBound.areApart(meta.peers);
  }

  #boundOf({ locationLabels, labelConstraints }: Place): DistanceBound {
    return this.#topology.distanceBound(locationLabels, this.rules === undefined ? undefined : labelConstraints);
  }

  /**
   * Returns the best store for a peer in addition to `others`: the most isolated, then one in the region's store group,
   * then the least loaded, then the one with the lowest ID. `taken` lists the stores that have already been chosen.
   */
  bestStore(
    region: RegionInfo,
    others: readonly StoreView[],
    taken: readonly number[] = [],
    place: Place = this.defaultRule,
  ): StoreView | undefined {
    const bestOf = (stores: readonly StoreView[], isolationAbove: number): StoreView | undefined => {
      let best: StoreView | undefined;
      let bestIsolation = isolationAbove;
      let bestScore = Number.NEGATIVE_INFINITY;
      this.spend(stores.length);
      for (const store of stores) {
        const isolation = this.isolation(store, others, place);
        if (isolation < bestIsolation || taken.includes(store.id)) continue;
        const score = this.regionScore(store, region.stats.approximateSizeMib);
        if (isolation === bestIsolation && score >= bestScore) continue;
        if (this.rejectsRegion(store, region, others, place) !== undefined) continue;
        best = store;
        bestIsolation = isolation;
        bestScore = score;
      }
      return best;
    };
    const home = this.homeOf(region);
    const near = bestOf(home, Number.NEGATIVE_INFINITY);
    if (home === this.stores) return near;
    const isolation = near === undefined ? Number.NEGATIVE_INFINITY : this.isolation(near, others, place);
    return this.isBestIsolation(isolation, others, place) ? near : (bestOf(this.stores, isolation) ?? near);
  }

  /** Returns why the store should not receive a peer of the region now, or undefined if it may. */
  rejectsRegion(
    store: StoreView,
    region: RegionInfo,
    others: readonly StoreView[],
    place: Place = this.defaultRule,
  ): string | undefined {
    if (peerOn(region, store.id) !== undefined) return 'already has a peer';
    return this.rejectsPlacement(store, others, place) ?? this.rejectsPeer(store, region.stats.approximateSizeMib);
  }

  /**
   * Returns why the store violates a rule's constraints, regardless of its current state, or undefined if it matches.
   */
  rejectsPlacement(store: StoreView, others: readonly StoreView[], place: Place): string | undefined {
    const wrong = this.rules === undefined ? undefined : mismatch(store, place.labelConstraints);
    if (wrong !== undefined) return wrong;
    return isTooClose(store, others, place) ? `is not isolated by ${place.isolationLevel}` : undefined;
  }

  /** Explains why {@link bestStore} found no store. */
  whyNoStore(region: RegionInfo, others: readonly StoreView[]): string {
    const reason = (store: StoreView): string =>
      `store ${store.id} ${this.rejectsRegion(store, region, others, this.defaultRule) ?? 'is eligible'}`;
    return `no store can take another peer: ${listStores(this.stores, reason, '; ')}`;
  }
}

/** Returns whether the store would violate the rule's isolation level. */
function isTooClose(
  store: StoreView,
  others: readonly StoreView[],
  { locationLabels, isolationLevel }: Place,
): boolean {
  const wanted = isolationLevel === '' ? -1 : locationLabels.indexOf(isolationLevel);
  if (wanted < 0) return false;
  const labels = locationLabels.slice(0, wanted + 1);
  return others.some((other) => !areIsolated(store, other, labels));
}

/**
 * The cluster as one round of checks or one run of a scheduler sees it: settings and stores taken once, and the questions
 * that all of them ask: which store may take a peer or a leader, how well replicas are spread, how loaded each store is.
 */
import { PROCESS_LABEL } from '@tessera/base';
import type { Heat } from '../cluster/heat.ts';
import type { HotBucket } from '../cluster/hot-buckets.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import { EXPLICIT_MAX_REPLICAS, type PdConfig } from '../config/items.ts';
import { differsAt, distance, distanceLimit, hostOf, onSameHost } from '../placement/distance.ts';
import { allowsLeader, fitRegion, isSatisfied, type RegionFit, type RuleFit } from '../placement/fit.ts';
import { defaultRule, isExclusive, labelOf, mismatch, type Rule } from '../placement/rule.ts';
import type { RuleSet } from '../placement/rule-set.ts';
import type { Influence } from './influence.ts';
import type { Affinity, RegionLabels, SchedulePorts, StoreView } from './model.ts';
import { isReplicated, peerOn } from './model.ts';
import type { OperatorKind } from './operator.ts';
import { isWorthMoving, type Load, leaderScore, regionScore } from './score.ts';
import type { SplitMarks } from './split-marks.ts';
import { votersOf } from './steps.ts';
import type { LimitClass, StoreLimits } from './store-limits.ts';

export interface ViewParts {
  readonly ports: SchedulePorts;
  readonly limits: StoreLimits;
  /** For whom the view is: checkers repair, schedulers balance. */
  readonly who?: LimitClass;
  readonly influence: () => Influence;
  /** Why no more operators of the kind may start; undefined when they may. */
  readonly full: (kind: OperatorKind) => string | undefined;
  readonly takeId: () => number | undefined;
  /** The region has an operator. */
  readonly busy: (regionId: number) => boolean;
  readonly splits: SplitMarks;
  /** Regions that others were merged into. */
  readonly merges?: SplitMarks;
  /** Monotonic time of the start of PD. */
  readonly startMs: number;
  /** Hears what checkers found, but not of those that are asked for words only. */
  readonly count: (checker: string, event: string) => void;
  /** Would the move of a leader be taken back by another scheduler than the one that asks? */
  readonly worsens?: (asker: string, region: RegionInfo, fromStore: number, toStore: number) => boolean;
  /** Stores whose leaders are being moved away. */
  readonly evicted: ReadonlySet<number>;
}

/** The reason that {@link View.refusesPeer} gives for a store that will accept replicas again shortly. */
export const AT_STORE_LIMIT = 'is at its add-peer store limit';

/** As PD: a store above this score answers slowly. */
const SLOW_SCORE = 80;
/** A new store's disk may be half full of something else: with few regions only really little room counts as low. */
const FEW_REGIONS = 30;
const FEW_REGIONS_BYTES = 2 ** 30;

/** What a rule says of the stores of its peers. */
export interface Place extends Rule {
  /** The stores of the region's voters that this rule does not cover. They count towards the quorum of a host. */
  readonly otherVoters?: readonly StoreView[];
}

/** The place of a peer that may move: what holds for another store there, and the stores that it has to be apart from. */
export interface Seat {
  readonly place: Place;
  readonly others: readonly StoreView[];
}

export class View {
  readonly config: PdConfig;
  readonly nowMs: number;
  /** Without tombstones, by id. */
  readonly stores: readonly StoreView[];
  readonly tree: RegionTree;
  /**
   * All stores run in one process and `max-replicas` was not set. No replicas are added then, because they would fail
   * together with the first one, and each write would wait for them. Existing replicas are kept.
   */
  readonly isSingleProcess: boolean;
  /** The minimum number of replicas of a region under the default rule. See also {@link replicasOf}. */
  readonly maxReplicas: number;
  /** What `max-replicas` and the location labels come to. */
  readonly defaultRule: Rule;
  /** Undefined while placement rules are switched off. */
  readonly rules: RuleSet | undefined;
  readonly #parts: ViewParts;
  /** Stores that only take peers of rules that name their label. */
  readonly #reserved: ReadonlySet<number>;
  readonly #byId: ReadonlyMap<number, StoreView>;

  constructor(parts: ViewParts) {
    this.#parts = parts;
    this.config = parts.ports.config();
    this.nowMs = parts.ports.nowMs();
    this.stores = parts.ports.stores();
    this.tree = parts.ports.tree;
    this.#byId = new Map(this.stores.map((store) => [store.id, store]));
    this.isSingleProcess = this.config[EXPLICIT_MAX_REPLICAS] !== true && inOneProcess(this.stores);
    this.maxReplicas = this.isSingleProcess ? 1 : this.config['replication.max-replicas'];
    this.defaultRule = { ...defaultRule(this.config), count: this.maxReplicas };
    this.rules = this.config['replication.enable-placement-rules'] ? parts.ports.rules() : undefined;
    const reserved = this.rules === undefined ? [] : this.stores.filter(isReserved);
    this.#reserved = new Set(reserved.map(({ id }) => id));
  }

  /** The rules that apply to the region; none when it lies across a border of theirs and is split first. */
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

  /** Nobody has set another rule. */
  get hasOnlyDefaultRule(): boolean {
    return this.rules?.all().every(({ follows }) => follows) ?? true;
  }

  /** HOT: true for most. Does `max-replicas` say all there is to say of the region? */
  isPlain(region: RegionInfo): boolean {
    if (this.rules === undefined) return true;
    const rules = this.rules.applied(region);
    if (rules.length !== 1 || rules[0]?.follows !== true) return false;
    return this.#reserved.size === 0 || !region.meta.peers.some(({ storeId }) => this.#reserved.has(storeId));
  }

  fit(region: RegionInfo): RegionFit {
    return fitRegion(region, this.rulesOf(region), (id) => this.#byId.get(id));
  }

  /** Do the rules let the region be led from there? */
  allowsLeader(region: RegionInfo, storeId: number): boolean {
    return this.isPlain(region) || allowsLeader(region, this.rulesOf(region), storeId, (id) => this.#byId.get(id));
  }

  /** The place of the region's peer on a store; undefined when no rule wants that peer. */
  seatOf(region: RegionInfo, storeId: number): Seat | undefined {
    if (this.isPlain(region)) return { place: this.defaultRule, others: this.holders(region, storeId) };
    const { fits } = this.fit(region);
    const fit = fits.find(({ peers }) => peers.some((peer) => peer.storeId === storeId));
    if (fit === undefined) return undefined;
    const others = this.storesOf(fit.peers.filter((peer) => peer.storeId !== storeId));
    return { place: this.placeOf(region, fit), others };
  }

  /** What holds for the peers of one rule of the region. */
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
    return this.#parts.full(kind);
  }

  count(checker: string, event: string): void {
    this.#parts.count(checker, event);
  }

  isBusy(regionId: number): boolean {
    return this.#parts.busy(regionId);
  }

  isHot(region: RegionInfo): boolean {
    return this.#parts.ports.isHot(region);
  }

  worsens(asker: string, region: RegionInfo, fromStore: number, toStore: number): boolean {
    return this.#parts.worsens?.(asker, region, fromStore, toStore) ?? false;
  }

  /** Unix milliseconds. */
  get wallMs(): number {
    return this.#parts.ports.wallMs();
  }

  /** Parts of the region that are hot, in order; none where stores keep no buckets. */
  hotBucketsOf({ meta }: RegionInfo): readonly HotBucket[] {
    const degree = this.config['schedule.hot-region-cache-hits-threshold'];
    return this.#parts.ports.hotBuckets?.hot(degree, new Set([meta.id])).get(meta.id) ?? [];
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

  /** How long PD has been there. */
  get sinceStartMs(): number {
    return this.nowMs - this.#parts.startMs;
  }

  sinceSplitMs(regionId: number): number {
    return this.#parts.splits.sinceMs(regionId, this.nowMs);
  }

  sinceMergeMs(regionId: number): number {
    return this.#parts.merges?.sinceMs(regionId, this.nowMs) ?? Number.POSITIVE_INFINITY;
  }

  /** Has the region all the replicas that the stores which serve allow? */
  isReplicated(region: RegionInfo): boolean {
    if (!this.isPlain(region)) return isSatisfied(this.fit(region));
    let up = 0;
    for (const { state } of this.stores) if (state === 'Up') up++;
    return isReplicated(region, Math.min(up, this.replicasOf(region)));
  }

  /** People keep the schedulers away from it, or it is in a flashback and would refuse them. */
  isLeftAlone(region: RegionInfo): boolean {
    return region.meta.isInFlashback || this.regionLabels.valueOf(region, 'schedule').toLowerCase() === 'deny';
  }

  get affinity(): Affinity | undefined {
    return this.#parts.ports.affinity;
  }

  /** It stays where its affinity group has it: balance leaves it alone. */
  isGathered(region: RegionInfo): boolean {
    return this.affinity?.of(region)?.isFree === false;
  }

  get regionLabels(): RegionLabels {
    return this.#parts.ports.regionLabels;
  }

  /** As {@link isReplicated}, however many stores there are. */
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

  /** Why leaders should not move there; undefined when they may. */
  refusesLeader(store: StoreView | undefined): string | undefined {
    if (store === undefined) return 'is unknown';
    if (store.state !== 'Up') return `is ${store.state}`;
    if (this.#parts.evicted.has(store.id)) return 'is being emptied of leaders (evict-leader-scheduler)';
    if (this.rejectsLeaders(store)) return 'has a label with the property reject-leader';
    if (store.busy) return 'is busy';
    return store.slowScore >= SLOW_SCORE ? `is slow (score ${store.slowScore})` : undefined;
  }

  rejectsLeaders(store: StoreView): boolean {
    return this.#parts.ports.rejectsLeaders?.(store) ?? false;
  }

  readonly mayLead = (storeId: number): boolean => this.refusesLeader(this.#byId.get(storeId)) === undefined;

  /** Why a peer of that size should not move there now; undefined when it may. */
  refusesPeer(store: StoreView, sizeMib: number): string | undefined {
    if (store.state !== 'Up') return `is ${store.state}`;
    if (store.busy) return 'is busy';
    const snapshots = this.config['schedule.max-snapshot-count'];
    if (store.receivingSnapshots > snapshots || store.sendingSnapshots > snapshots) return 'handles too many snapshots';
    const { pending, regions } = this.tree.byStore.loadOf(store.id);
    const maxPending = this.config['schedule.max-pending-peer-count'];
    if (maxPending > 0 && pending > maxPending) return `has ${pending} pending peers`;
    if (this.lowOnSpace(store, regions)) return 'is low on space';
    if (!this.#parts.limits.available(store.id, 'add-peer', sizeMib, this.nowMs, this.#parts.who))
      return AT_STORE_LIMIT;
    return undefined;
  }

  lowOnSpace(store: StoreView, regions: number): boolean {
    if (store.capacityBytes === 0) return false;
    if (regions < FEW_REGIONS) return store.availableBytes < FEW_REGIONS_BYTES;
    return store.availableBytes / store.capacityBytes < 1 - this.config['schedule.low-space-ratio'];
  }

  /** May a peer of that size leave the store now? */
  releasesPeer(store: StoreView, sizeMib: number): boolean {
    return this.#parts.limits.available(store.id, 'remove-peer', sizeMib, this.nowMs, this.#parts.who);
  }

  /**
   * Scores a store for a replica next to `others`. A higher score is better, and no scheduler makes a move that lowers
   * it. Keeping the quorum off a single host outweighs the location labels.
   */
  isolation(store: StoreView, others: readonly StoreView[], place: Place = this.defaultRule): number {
    const score = distance(store, others, place.locationLabels);
    return this.formsHostQuorum(store, others, place) ? score - distanceLimit(place.locationLabels) : score;
  }

  /** Stores of the region's peers, unknown ones left out, without `except`. */
  holders(region: RegionInfo, except?: number): StoreView[] {
    const found: StoreView[] = [];
    for (const { storeId } of region.meta.peers) {
      const store = storeId === except ? undefined : this.#byId.get(storeId);
      if (store !== undefined) found.push(store);
    }
    return found;
  }

  /**
   * The best store for another peer beside `others`: farthest by labels, then least loaded, then the lowest id. `taken` are stores
   * that were chosen already.
   */
  bestStore(
    region: RegionInfo,
    others: readonly StoreView[],
    taken: readonly number[] = [],
    place: Place = this.defaultRule,
  ): StoreView | undefined {
    let best: StoreView | undefined;
    let bestIsolation = 0;
    let bestScore = 0;
    for (const store of this.stores) {
      if (taken.includes(store.id) || this.refusesRegion(store, region, others, place) !== undefined) continue;
      const isolation = this.isolation(store, others, place);
      const score = this.regionScore(store, region.stats.approximateSizeMib);
      if (best !== undefined && (isolation < bestIsolation || (isolation === bestIsolation && score >= bestScore)))
        continue;
      best = store;
      bestIsolation = isolation;
      bestScore = score;
    }
    return best;
  }

  /** Why the store should not take a peer of the region now; undefined when it may. */
  refusesRegion(
    store: StoreView,
    region: RegionInfo,
    others: readonly StoreView[],
    place: Place = this.defaultRule,
  ): string | undefined {
    if (peerOn(region, store.id) !== undefined) return 'holds a peer already';
    return this.refusesPlace(store, others, place) ?? this.refusesPeer(store, region.stats.approximateSizeMib);
  }

  /** Why the store is the wrong one for a place, whatever it does just now; undefined when it is a right one. */
  refusesPlace(store: StoreView, others: readonly StoreView[], place: Place): string | undefined {
    const wrong = this.rules === undefined ? undefined : mismatch(store, place.labelConstraints);
    if (wrong !== undefined) return wrong;
    return isTooClose(store, others, place) ? `is not apart by ${place.isolationLevel}` : undefined;
  }

  /** In words why {@link bestStore} found nothing. */
  whyNoStore(region: RegionInfo, others: readonly StoreView[], place: Place = this.defaultRule): string {
    const reasons = this.stores.map(
      (store) => `store ${store.id} ${this.refusesRegion(store, region, others, place) ?? 'may'}`,
    );
    return `no store can take another peer: ${reasons.join('; ')}`;
  }
}

/** Does the store break the level of isolation that the place demands? */
function isTooClose(
  store: StoreView,
  others: readonly StoreView[],
  { locationLabels, isolationLevel }: Place,
): boolean {
  const wanted = isolationLevel === '' ? -1 : locationLabels.indexOf(isolationLevel);
  if (wanted < 0) return false;
  return others.some((other) => {
    const level = differsAt(store, other, locationLabels);
    return level < 0 || level > wanted;
  });
}

function isReserved({ labels }: StoreView): boolean {
  return labels.some(({ key }) => isExclusive(key));
}

/** Whatever their state: a store that is away may come back with its replicas. */
function inOneProcess(stores: readonly StoreView[]): boolean {
  const [first] = stores;
  const one = first === undefined ? '' : labelOf(first, PROCESS_LABEL);
  return one !== '' && stores.every((store) => labelOf(store, PROCESS_LABEL) === one);
}

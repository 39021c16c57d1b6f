/**
 * The stores of the cluster: their durable metadata and their heartbeat state. The latter is only in memory, so a new
 * leader schedules nothing on a store until it reports.
 */
import { equalBytes, PROCESS_LABEL } from '@tessera/base';
import type { Clock } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import type * as pdpb from '@tessera/proto/pdpb';
import type { TemporarySettings } from '../config/temporary.ts';
import type { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { Failure, STORE_TOMBSTONE, StoreNotFound, unknown } from './failure.ts';
import { StoreSettings } from './store-settings.ts';
import type { StoreRates } from './store-view.ts';
import { DISCONNECTED_AFTER_MS, GROUP_LABEL, type StoreStateName, type StoreView } from './store-view.ts';
import { compareVersions, formatVersion, isCompatible, parseVersion, type Version, ZERO_VERSION } from './version.ts';

export interface StoreInfo {
  readonly meta: metapb.Store;
  readonly stats: pdpb.StoreStats | undefined;
  /** The wall-clock time of the last heartbeat, or 0 if there has been none since PD started. */
  readonly lastHeartbeatMs: number;
  /** The monotonic time of the last heartbeat, or of PD's start. Timeouts are measured from it. */
  readonly seenMs: number;
  /** The free space in the most recent heartbeats, oldest first. */
  readonly recentAvailableBytes: readonly number[];
  /** 0n until reported. */
  readonly minResolvedTs: bigint;
}

export interface StoreRules {
  readonly maxStoreDownTimeMs: number;
  readonly strictlyMatchLabel: boolean;
  readonly locationLabels: readonly string[];
  /** The default limits for stores that have none of their own. */
  readonly storeLimits: StoreRates;
}

/** TiKV's label syntax, which is safe in file paths and HTTP queries. */
const LABEL_KEY = /^\$?[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$/;
const LABEL_VALUE = /^[-A-Za-z0-9_./]*$/;
/** Sanity limits, because PD keeps all stores in memory and returns them in one message. */
const MAX_LABELS = 64;
const MAX_STORES = 10_000;
/** Five minutes at the default heartbeat interval, which outlasts the temporary files of a compaction or a snapshot. */
const AVAILABLE_SAMPLES = 30;
/** Updating the views visits every store, so it is skipped for a millisecond per this many stores. */
const STORES_PER_STALE_MS = 16;

export class Stores {
  readonly #storage: PdStorage;
  readonly #keys: Keys;
  readonly #clock: Clock;
  readonly #rules: () => StoreRules;
  readonly #stores = new Map<number, StoreInfo>();
  /** The IDs of the stores that had registered before this member became the leader. */
  readonly #inherited: ReadonlySet<number>;
  /** These are derived from the stores' records, and are discarded when a record changes. */
  #ids: readonly number[] | undefined;
  #offlineIds: readonly number[] | undefined;
  #views: { readonly list: readonly StoreView[]; readonly byId: ReadonlyMap<number, StoreView> } | undefined;
  #version: Version | undefined;
  #viewsValidMs = 0;
  readonly settings: StoreSettings;
  /** Called when a heartbeat changes a store's state to Up. */
  onUp: () => void = () => undefined;

  constructor(storage: PdStorage, keys: Keys, clock: Clock, rules: () => StoreRules, temporary: TemporarySettings) {
    this.#storage = storage;
    this.#keys = keys;
    this.#clock = clock;
    this.#rules = rules;
    this.settings = new StoreSettings(storage, keys, () => rules().storeLimits, temporary);
    for (const { value } of storage.list(keys.storePrefix)) this.#remember(metapb.Store.decode(value));
    this.#inherited = new Set(this.#stores.keys());
  }

  #remember(meta: metapb.Store): void {
    const known = this.#stores.get(meta.id);
    this.#stores.set(meta.id, {
      stats: undefined,
      lastHeartbeatMs: 0,
      seenMs: this.#clock.monotonicMs(),
      minResolvedTs: 0n,
      recentAvailableBytes: [],
      ...known,
      meta,
    });
    this.#recordsChanged();
  }

  #recordsChanged(): void {
    this.#ids = undefined;
    this.#offlineIds = undefined;
    this.#views = undefined;
    this.#version = undefined;
  }

  get(id: number): StoreInfo | undefined {
    return this.#stores.get(id);
  }

  /**
   * HOT: returns the stores as scheduling sees them: without tombstones, sorted by ID. The list and its elements stay
   * the same objects until a store's record changes. In a large cluster, timeouts and weights take effect a little later.
   */
  views(): readonly StoreView[] {
    if (this.#views === undefined) {
      const list = this.all()
        .filter(({ meta }) => meta.state !== metapb.StoreState.Tombstone)
        .map((store) => this.view(store));
      this.#views = { list, byId: new Map(list.map((view) => [view.id, view])) };
    }
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#viewsValidMs) return this.#views.list;
    this.#viewsValidMs = nowMs + Math.floor(this.#views.list.length / STORES_PER_STALE_MS);
    const { maxStoreDownTimeMs } = this.#rules();
    for (const view of this.#views.list as { -readonly [K in keyof StoreView]: StoreView[K] }[]) {
      const store = this.#stores.get(view.id) as StoreInfo;
      const weights = this.settings.weightsOf(view.id);
      view.silentMs = nowMs - store.seenMs;
      view.state = stateOf(store, view.silentMs, maxStoreDownTimeMs);
      view.leaderWeight = weights.leader;
      view.regionWeight = weights.region;
    }
    return this.#views.list;
  }

  view(store: StoreInfo): StoreView {
    const { meta, stats, recentAvailableBytes: recent } = store;
    const weights = this.settings.weightsOf(meta.id);
    return {
      id: meta.id,
      address: meta.address,
      state: this.stateName(store),
      labels: meta.labels,
      silentMs: this.#clock.monotonicMs() - store.seenMs,
      capacityBytes: stats?.capacity ?? 0,
      availableBytes: stats?.available ?? 0,
      availableRange: recent.length > 0 ? { minBytes: Math.min(...recent), maxBytes: Math.max(...recent) } : undefined,
      usedBytes: stats?.usedSize ?? 0,
      sendingSnapshots: stats?.sendingSnapCount ?? 0,
      receivingSnapshots: (stats?.receivingSnapCount ?? 0) + (stats?.applyingSnapCount ?? 0),
      busy: stats?.isBusy ?? false,
      isStopping: stats?.isStopping ?? false,
      splitLimits: stats?.splitLimits,
      slowScore: stats?.slowScore ?? 0,
      slowTrend: stats?.slowTrend,
      leaderWeight: weights.leader,
      regionWeight: weights.region,
    };
  }

  /** Returns all stores, sorted by ID. */
  all(): StoreInfo[] {
    this.#ids ??= [...this.#stores.keys()].sort((a, b) => a - b);
    return this.#ids.map((id) => this.#stores.get(id) as StoreInfo);
  }

  /** Returns the stores that are being removed, sorted by ID. */
  offline(): StoreInfo[] {
    this.#offlineIds ??= this.all().flatMap(({ meta }) => (meta.state === metapb.StoreState.Offline ? meta.id : []));
    return this.#offlineIds.map((id) => this.#stores.get(id) as StoreInfo);
  }

  /** The lowest version of all stores that are not tombstones. */
  clusterVersion(): Version {
    if (this.#version !== undefined) return this.#version;
    const texts = new Set<string>();
    for (const { meta } of this.#stores.values())
      if (meta.state !== metapb.StoreState.Tombstone) texts.add(meta.version);
    const versions = [...texts].map((text) => parseVersion(text) ?? ZERO_VERSION);
    this.#version = versions.sort(compareVersions)[0] ?? ZERO_VERSION;
    return this.#version;
  }

  stateName(store: StoreInfo): StoreStateName {
    return stateOf(store, this.#clock.monotonicMs() - store.seenMs, this.#rules().maxStoreDownTimeMs);
  }

  /**
   * The state that operators and metrics see. A new leader has not heard from any store yet, which is no reason to
   * report a problem before a store has really missed its heartbeats.
   */
  reportedState(store: StoreInfo): StoreStateName {
    const state = this.stateName(store);
    return state === 'Disconnected' && this.#inherited.has(store.meta.id) && this.mayLive(store) ? 'Up' : state;
  }

  /**
   * Returns false if the store has missed heartbeats, regardless of its state. Right after this member becomes the
   * leader, it returns true for all stores.
   */
  mayLive(store: StoreInfo): boolean {
    return this.#clock.monotonicMs() - store.seenMs <= DISCONNECTED_AFTER_MS;
  }

  /** Returns why a store may not register, or undefined if it may. Must be called inside a storage change. */
  check(meta: metapb.Store): Failure | undefined {
    if (meta.id === 0) return unknown('invalid put store: id is zero');
    if (meta.address === '') return unknown('invalid put store: address is empty');
    const known = this.#stores.get(meta.id);
    if (this.#isRemoved(meta.id)) return STORE_TOMBSTONE;
    if (known === undefined && this.#stores.size >= MAX_STORES) return unknown(`more than ${MAX_STORES} stores`);
    const version = parseVersion(meta.version);
    if (version === undefined) return unknown(`invalid version of store ${meta.id}: ${JSON.stringify(meta.version)}`);
    const cluster = this.clusterVersion();
    if (!isCompatible(cluster, version)) {
      return unknown(`version should compatible with version ${formatVersion(cluster)}, got ${formatVersion(version)}`);
    }
    for (const other of this.#stores.values()) {
      if (other.meta.id === meta.id || other.meta.state === metapb.StoreState.Tombstone) continue;
      if (other.meta.physicallyDestroyed || other.meta.address !== meta.address) continue;
      return unknown(
        `duplicated store address: store ${meta.id} ${meta.address}, already registered by store ${other.meta.id}`,
      );
    }
    return checkLabels(meta.labels) ?? this.#checkLocation(mergeLabels(known?.meta.labels ?? [], meta.labels));
  }

  #isRemoved(id: number): boolean {
    const store = this.#stores.get(id);
    if (store !== undefined) return store.meta.state === metapb.StoreState.Tombstone;
    return this.#storage.get(this.#keys.removedStore(id)) !== undefined;
  }

  #checkLocation(labels: readonly metapb.StoreLabelInit[]): Failure | undefined {
    const { strictlyMatchLabel, locationLabels } = this.#rules();
    if (!strictlyMatchLabel) return undefined;
    const missing = locationLabels.filter((key) => !labels.some((label) => label.key === key && label.value !== ''));
    return missing.length === 0
      ? undefined
      : unknown(`label configuration is incorrect, missing: ${missing.join(', ')}`);
  }

  /**
   * Builds the record of a registering store. Labels are merged and a known store keeps its state, but the process
   * label always comes from the request.
   */
  merged(meta: metapb.Store): metapb.StoreInit {
    const known = this.#stores.get(meta.id)?.meta;
    const labels = known?.labels.filter(({ key }) => key !== PROCESS_LABEL) ?? [];
    return {
      ...meta,
      labels: mergeLabels(labels, meta.labels),
      state: known?.state ?? metapb.StoreState.Up,
      nodeState: known?.nodeState ?? metapb.NodeState.Serving,
      physicallyDestroyed: known?.physicallyDestroyed ?? false,
      lastHeartbeat: 0n,
    };
  }

  async put(meta: metapb.Store): Promise<Failure | undefined> {
    return this.#storage.change(async () => {
      const failure = this.check(meta);
      if (failure === undefined) await this.save(this.merged(meta));
      return failure;
    });
  }

  /** Must be called inside a storage change. */
  async save(meta: metapb.StoreInit): Promise<void> {
    const value = metapb.Store.encode(meta);
    const key = this.#keys.store(meta.id ?? 0);
    const stored = this.#storage.get(key);
    if (stored === undefined || !equalBytes(stored, value)) await this.#storage.write([{ key, value }]);
    this.#remember(metapb.Store.decode(value));
  }

  /** Adds a store whose record the bootstrap has already written. */
  restored(bytes: Uint8Array): void {
    this.#remember(metapb.Store.decode(bytes));
  }

  heartbeat(stats: pdpb.StoreStats): Failure | StoreInfo {
    const store = this.#stores.get(stats.storeId);
    if (this.#isRemoved(stats.storeId)) return STORE_TOMBSTONE;
    if (store === undefined) return new StoreNotFound(stats.storeId);
    const nowMs = this.#clock.wallMs();
    const updated: StoreInfo = {
      ...store,
      meta: { ...store.meta, lastHeartbeat: BigInt(Math.floor(nowMs)) * 1_000_000n },
      stats,
      recentAvailableBytes: [...store.recentAvailableBytes.slice(1 - AVAILABLE_SAMPLES), stats.available],
      lastHeartbeatMs: nowMs,
      seenMs: this.#clock.monotonicMs(),
    };
    this.#stores.set(stats.storeId, updated);
    const view = this.#views?.byId.get(stats.storeId);
    if (view !== undefined) Object.assign(view, this.view(updated));
    if (this.stateName(updated) === 'Up' && this.stateName(store) !== 'Up') this.onUp();
    return updated;
  }

  reportMinResolvedTs(id: number, ts: bigint): Failure | undefined {
    const store = this.#stores.get(id);
    if (store === undefined) return new StoreNotFound(id);
    // Accept a lower value too, because a region with an older resolved timestamp may have moved to the store.
    this.#stores.set(id, { ...store, minResolvedTs: ts });
    return undefined;
  }

  /** Takes the store out of service; `becomeTombstone` follows when no region is left on it. */
  async takeOffline(id: number, physicallyDestroyed: boolean): Promise<Failure | undefined> {
    return this.#storage.change(async () => {
      const meta = this.#stores.get(id)?.meta;
      if (meta === undefined) return new StoreNotFound(id);
      if (meta.state === metapb.StoreState.Tombstone) return removed(id);
      await this.save({
        ...meta,
        state: metapb.StoreState.Offline,
        nodeState: metapb.NodeState.Removing,
        physicallyDestroyed: meta.physicallyDestroyed || physicallyDestroyed,
      });
      return undefined;
    });
  }

  /** Undoes {@link takeOffline}. */
  async bringUp(id: number): Promise<Failure | undefined> {
    return this.#storage.change(async () => {
      const meta = this.#stores.get(id)?.meta;
      if (meta === undefined) return new StoreNotFound(id);
      if (meta.state === metapb.StoreState.Tombstone) return removed(id);
      if (meta.physicallyDestroyed) return unknown(`store ${id} has been physically destroyed`);
      await this.save({ ...meta, state: metapb.StoreState.Up, nodeState: metapb.NodeState.Serving });
      return undefined;
    });
  }

  async becomeTombstone(id: number): Promise<void> {
    await this.#storage.change(async () => {
      const meta = this.#stores.get(id)?.meta;
      if (meta?.state !== metapb.StoreState.Offline) return;
      await this.save({ ...meta, state: metapb.StoreState.Tombstone, nodeState: metapb.NodeState.Removed });
    });
  }

  /**
   * Deletes the records of tombstone stores and returns their number. Their ids stay blocked: such a store still has
   * replicas that know nothing of later writes, and could form a quorum with other removed stores.
   */
  async removeTombstones(): Promise<number> {
    return this.#storage.change(async () => {
      const dead = this.all().filter(({ meta }) => meta.state === metapb.StoreState.Tombstone);
      await this.#storage.write(
        dead.flatMap(({ meta }) => [
          { key: this.#keys.store(meta.id), value: undefined },
          { key: this.#keys.removedStore(meta.id), value: meta.address },
        ]),
      );
      for (const { meta } of dead) this.#stores.delete(meta.id);
      this.#recordsChanged();
      return dead.length;
    });
  }

  /** Records the store groups that `assign` returns by store ID, in one write. Returns the number of changes. */
  async setGroups(assign: (stores: readonly StoreView[]) => ReadonlyMap<number, string>): Promise<number> {
    return this.#storage.change(async () => {
      const writes = [...assign(this.views())].map(([id, value]) => {
        const { meta } = this.#stores.get(id) as StoreInfo;
        const labels = mergeLabels(meta.labels, [{ key: GROUP_LABEL, value }]);
        return { key: this.#keys.store(id), value: metapb.Store.encode({ ...meta, labels }) };
      });
      if (writes.length > 0) await this.#storage.write(writes);
      for (const { value } of writes) this.#remember(metapb.Store.decode(value));
      return writes.length;
    });
  }

  /**
   * Sets labels. An empty value removes a label, and `replace` removes all labels that are not listed, except the
   * store's group.
   */
  async setLabels(
    id: number,
    labels: readonly metapb.StoreLabelInit[],
    replace: boolean,
  ): Promise<Failure | undefined> {
    return this.#storage.change(async () => {
      const meta = this.#stores.get(id)?.meta;
      if (meta === undefined) return new StoreNotFound(id);
      const merged = mergeLabels(
        meta.labels.filter(({ key }) => !replace || key === GROUP_LABEL),
        labels,
      );
      const failure = checkLabels(merged) ?? this.#checkLocation(merged);
      if (failure === undefined) await this.save({ ...meta, labels: merged });
      return failure;
    });
  }
}

function stateOf({ meta, lastHeartbeatMs }: StoreInfo, silentMs: number, downAfterMs: number): StoreStateName {
  if (meta.state === metapb.StoreState.Tombstone) return 'Tombstone';
  if (meta.state === metapb.StoreState.Offline) return 'Offline';
  if (silentMs > downAfterMs) return 'Down';
  return silentMs <= DISCONNECTED_AFTER_MS && lastHeartbeatMs !== 0 ? 'Up' : 'Disconnected';
}

function checkLabels(labels: readonly metapb.StoreLabelInit[]): Failure | undefined {
  if (labels.length > MAX_LABELS) return unknown(`too many labels: ${labels.length} > ${MAX_LABELS}`);
  for (const { key = '', value = '' } of labels) {
    if (!LABEL_KEY.test(key)) return unknown(`invalid label key: ${JSON.stringify(key)}`);
    if (!LABEL_VALUE.test(value)) return unknown(`invalid label value of ${key}: ${JSON.stringify(value)}`);
  }
  return undefined;
}

/** Keys are case-insensitive, as in TiKV PD. An empty value removes the label. */
function mergeLabels(
  base: readonly metapb.StoreLabelInit[],
  changes: readonly metapb.StoreLabelInit[],
): metapb.StoreLabelInit[] {
  const merged = new Map<string, metapb.StoreLabelInit>();
  for (const label of base) merged.set((label.key ?? '').toLowerCase(), label);
  for (const label of changes) {
    const key = (label.key ?? '').toLowerCase();
    if (label.value === '' || label.value === undefined) merged.delete(key);
    else merged.set(key, label);
  }
  return [...merged.values()];
}

function removed(id: number): Failure {
  return new Failure(STORE_TOMBSTONE.type, `[PD:core:ErrStoreRemoved]store ${id} has been removed`);
}

/**
 * Runs scheduling on virtual time over many stores and regions (`model-regions.ts`). Only changed regions send
 * heartbeats, so the cost of a run is that of PD's own work.
 */

import { must, Prng } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { Heat } from '../cluster/heat.ts';
import { regionFromHeartbeat, sameRegion } from '../cluster/region-info.ts';
import { RegionTree } from '../cluster/region-tree.ts';
import { GROUP_LABEL, type StoreView } from '../cluster/store-view.ts';
import { defaultPdConfig } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { hostOf } from '../placement/distance.ts';
import { labelOf } from '../placement/rule.ts';
import { assignGroups } from '../placement/store-groups.ts';
import { Coordinator } from '../schedule/coordinator.ts';
import type { SchedulePorts } from '../schedule/model.ts';
import { DEFAULT_SCHEDULERS } from '../schedule/schedulers/schedulers.ts';
import { type LightRegion, ModelRegions, placement } from './model-regions.ts';
import { noRules } from './no-rules.ts';
import { ownRegion } from './own-region.ts';
import { storeView } from './store-view.ts';

const STEP_MS = 2;
/** From PD's command to the heartbeat that shows its effect: several round trips, an election and two syncs. */
const COMMAND_MS = 50;
const REPORT_MS = 10_000;
/** The number of peers that a store of a small cluster lists in its report. */
const LISTED_MAX = 2000;

export interface LargeOptions {
  readonly hosts: number;
  readonly storesPerHost: number;
  readonly regions: number;
  /** Whether replicas start on random stores, as in a cluster that had no store groups. */
  readonly isScattered?: boolean;
  /** Hosts are assigned to this many zones in turn. Default: no zones. */
  readonly zones?: number;
  readonly config?: Partial<PdConfig>;
  /** The maximum number of peers added to, and removed from, a store per minute. Default: unlimited. */
  readonly limit?: number;
}

export class LargeCluster {
  nowMs = 0;
  readonly tree = new RegionTree();
  readonly heat = new Heat(this.tree);
  readonly regions: ModelRegions;
  readonly coordinator: Coordinator;
  stores: readonly StoreView[] = [];
  /** The number of operators that have started, by their description. */
  readonly started = new Map<string, number>();
  /** Returns the work per second of a region's leader. If it is set, stores report their load. */
  workOf: ((regionId: number) => number) | undefined;
  readonly #config: PdConfig;
  readonly #zones: number;
  readonly #prng = new Prng(1);
  readonly #inbox: { atMs: number; storeId: number; order: pdpb.RegionHeartbeatResponseInit }[] = [];
  #hosts = 0;
  #tickMs = 0;

  constructor({ hosts, storesPerHost, regions, isScattered, zones = 0, config, limit = 1e6 }: LargeOptions) {
    this.#config = defaultPdConfig({ 'replication.location-labels': zones > 0 ? ['zone'] : [], ...config });
    this.#zones = zones;
    this.addHosts(hosts, storesPerHost);
    const places = this.stores.map((store) => ({
      id: store.id,
      host: labelOf(store, 'zone') || hostOf(store),
      group: isScattered === true ? '' : labelOf(store, GROUP_LABEL),
    }));
    const groups = Map.groupBy(places, ({ group }) => group);
    const storesOf = placement(
      places,
      ({ group }) => must(groups.get(group), 'a store is in its group'),
      (stores) => this.#prng.pick(stores),
    );
    this.regions = new ModelRegions(regions, storesOf);
    this.coordinator = new Coordinator(
      this.#ports(),
      () => ({ 'add-peer': limit, 'remove-peer': limit }),
      () => {
        this.#tickMs = this.nowMs;
      },
    );
    for (const name of DEFAULT_SCHEDULERS) this.coordinator.schedulers.put(name, { config: {}, pausedUntilWallMs: 0 });
    for (const region of this.regions.all) this.#report(region, false);
  }

  #ports(): SchedulePorts {
    const ignore = (): void => undefined;
    let nextId = 10_000;
    return {
      nowMs: () => this.nowMs,
      wallMs: () => this.nowMs,
      random: this.#prng,
      config: () => this.#config,
      stores: () => this.stores,
      store: (id) => this.stores[id - 1],
      tree: this.tree,
      isHot: () => false,
      heat: this.heat,
      ...noRules(this.#config),
      nextKeyspace: () => undefined,
      takeId: () => nextId++,
      send: (storeId, order) => this.#inbox.push({ atMs: this.nowMs + COMMAND_MS, storeId, order }) > 0,
      events: {
        operator: ignore,
        operatorStarted: ({ desc }) => this.started.set(desc, (this.started.get(desc) ?? 0) + 1),
        operatorFinished: ignore,
        limited: ignore,
        stepFinished: ignore,
        checker: ignore,
        scheduler: ignore,
        storeLimited: ignore,
        note: ignore,
      },
    };
  }

  /** Adds empty stores, and assigns the store groups as the PD leader does. */
  addHosts(hosts: number, storesPerHost: number): void {
    const stores = [...this.stores];
    for (const end = this.#hosts + hosts; this.#hosts < end; this.#hosts++) {
      const zone = this.#zones > 0 ? [{ key: 'zone', value: `z${this.#hosts % this.#zones}` }] : [];
      const labels = [...zone, { key: 'host', value: `h${this.#hosts}` }];
      for (let i = 0; i < storesPerHost; i++) stores.push(storeView({ id: stores.length + 1, labels }));
    }
    const changes = assignGroups(stores, this.#config);
    this.stores = stores.map((store) => {
      const value = changes.get(store.id);
      const others = store.labels.filter(({ key }) => key !== GROUP_LABEL);
      return value === undefined ? store : { ...store, labels: [...others, { key: GROUP_LABEL, value }] };
    });
  }

  /** Changes the state of stores. Other stores take over the leaders of those that are not up. */
  setState(ids: readonly number[], state: 'Up' | 'Disconnected' | 'Down'): void {
    const silentMs = state === 'Up' ? 0 : state === 'Down' ? Number.POSITIVE_INFINITY : 30_000;
    this.stores = this.stores.map((store) => (ids.includes(store.id) ? { ...store, state, silentMs } : store));
    if (state !== 'Up') for (const region of this.regions.failOver(new Set(ids))) this.#report(region);
  }

  #report(region: LightRegion, isNews = true): void {
    const request = pdpb.RegionHeartbeatRequest.decode(
      pdpb.RegionHeartbeatRequest.encode(this.regions.heartbeatOf(region)),
    );
    const meta = must(request.region, 'a heartbeat has a region');
    const known = this.tree.byId(meta.id)?.meta;
    const info = regionFromHeartbeat(request, known && sameRegion(known, meta) ? known : ownRegion(meta));
    const result = this.tree.put(info);
    if (!isNews || result.kind !== 'put') return;
    this.heat.regionReported(result.previous, info);
    this.coordinator.heartbeat(result.previous, info);
  }

  #reportLoads(workOf: (regionId: number) => number): void {
    for (const { id } of this.stores) {
      const all = this.tree.byStore
        .regionsOf(id, 'leader')
        .filter((regionId) => workOf(regionId) > 0)
        .map((regionId) => {
          const version = this.tree.byId(regionId)?.meta.regionEpoch?.version;
          return { regionId, version, isLeader: true, work: workOf(regionId) };
        })
        .sort((a, b) => b.work - a.work);
      const otherWork = all.slice(LISTED_MAX).reduce((sum, { work }) => sum + work, 0);
      this.heat.loads.storeReported(id, { cpu: this.workOn(id), otherWork, peers: all.slice(0, LISTED_MAX) });
    }
  }

  workOn(storeId: number): number {
    return this.tree.byStore.regionsOf(storeId, 'leader').reduce((sum, id) => sum + (this.workOf?.(id) ?? 0), 0);
  }

  /** The work of a store as a multiple of the mean. */
  shareOf(storeId: number): number {
    return (this.workOn(storeId) * this.stores.length) / this.stores.reduce((sum, { id }) => sum + this.workOn(id), 0);
  }

  /** Runs until `isDone`, which is checked once a second, but at most for `limitMs`. Returns the elapsed time. */
  run(limitMs: number, isDone: () => boolean = () => false): number {
    const startMs = this.nowMs;
    while (this.nowMs - startMs < limitMs && (this.nowMs % 1000 > 0 || !isDone())) {
      this.nowMs += STEP_MS;
      if (this.nowMs % REPORT_MS === 0 && this.workOf !== undefined) this.#reportLoads(this.workOf);
      const waiting = this.#inbox.findIndex(({ atMs }) => atMs > this.nowMs);
      for (const { storeId, order } of this.#inbox.splice(0, waiting < 0 ? this.#inbox.length : waiting)) {
        const region = this.regions.execute(storeId, order);
        if (region !== undefined) this.#report(region);
      }
      if (this.nowMs >= this.#tickMs) this.#tickMs = this.nowMs + this.coordinator.tick();
    }
    return this.nowMs - startMs;
  }

  /** Whether every store that is up is within `share` of the mean, or within `slack` if that is more. */
  isBalanced(what: 'leaders' | 'regions', share: number, slack = 2): boolean {
    const up = this.stores.filter(({ state }) => state === 'Up');
    const counts = up.map(({ id }) => this.tree.byStore.loadOf(id)[what]);
    const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
    return counts.every((count) => Math.abs(count - mean) <= Math.max(slack, share * mean));
  }

  /** The highest number of stores with which any store shares a region. */
  get neighborsMax(): number {
    const neighbors = new Map(this.stores.map(({ id }) => [id, new Set<number>()]));
    for (const { peers } of this.regions.all) {
      for (const a of peers) for (const b of peers) if (a !== b) neighbors.get(a.storeId)?.add(b.storeId);
    }
    return Math.max(...[...neighbors.values()].map(({ size }) => size));
  }
}

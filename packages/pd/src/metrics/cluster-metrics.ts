/**
 * Cluster gauges with TiKV PD's names: store labels, hot regions, rules and the TSO gap. They are computed on each
 * scrape.
 */

import type { Clock, WorkClass } from '@tessera/env';
import { Counter, Gauge, type Registry } from 'prom-client';
import type { Cluster } from '../cluster/cluster.ts';
import type { Flow } from '../cluster/flow.ts';
import { eachReadPeer } from '../cluster/hot-peers.ts';
import type { IdAllocator } from '../cluster/id-allocator.ts';
import type { RegionCache } from '../cluster/region-cache.ts';
import type { Tso } from '../cluster/tso.ts';
import type { Settings } from '../config/settings.ts';
import type { RegionLabelStore } from '../placement/region-labels.ts';
import type { RuleStore } from '../placement/rule-store.ts';
import type { Coordinator } from '../schedule/coordinator.ts';
import { HotSum, HotSums, type RegionCensus } from './region-census.ts';

export interface ClusterParts {
  readonly clusterId: bigint;
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly tso: Tso;

  readonly placementRules: RuleStore;
  readonly settings: Settings;
  readonly ids: IdAllocator;
  readonly regions: RegionCache;
  readonly regionLabels: RegionLabelStore;
  readonly scheduling: Coordinator;
}

export class ClusterMetrics {
  readonly #metadata: Gauge;
  readonly #labels: Gauge;
  readonly #hot: Gauge;
  readonly #hotCache: Gauge;
  readonly #rules: Gauge;
  readonly #tsoGap: Gauge;
  readonly #lastId: Gauge;
  readonly #isolation: Gauge;
  readonly #labelRules: Gauge;
  readonly #hotSummary: Gauge;
  readonly #atRisk: Gauge;
  readonly #spanningGroups: Gauge;
  readonly #events: Counter;

  constructor(registry: Registry) {
    const gauge = (name: string, help: string, labelNames: string[]): Gauge =>
      new Gauge({ name, help, labelNames, registers: [registry] });
    this.#metadata = gauge('pd_cluster_metadata', 'Cluster ID, in the type label', ['type']);
    this.#labels = gauge('pd_cluster_placement_status', '1 if the store has the label', ['type', 'name', 'store']);
    this.#hot = gauge(
      'pd_hotspot_status',
      'Number of hot regions on a store, and their bytes, keys and queries per second',
      ['address', 'store', 'type'],
    );
    this.#hotCache = gauge('pd_hotcache_status', 'Number of peers of a store whose load PD tracks', [
      'name',
      'store',
      'type',
    ]);
    this.#rules = gauge('pd_rule_manager_status', 'Number of placement rules and rule groups', ['type']);
    this.#tsoGap = gauge(
      'pd_cluster_tso_gap_millionseconds',
      'Milliseconds by which the timestamp oracle is ahead of the wall clock',
      ['groupLabel'],
    );
    this.#lastId = gauge('pd_cluster_id', 'Last ID of the persisted allocation window', ['type']);
    this.#isolation = gauge(
      'pd_regions_label_level',
      'Number of regions by the location label that isolates all their replicas',
      ['type'],
    );
    this.#labelRules = gauge('pd_region_label_status', 'Number of region label rules and of their key ranges', [
      'type',
    ]);
    this.#hotSummary = gauge(
      'pd_scheduler_hot_peers_summary',
      'Average load per store, in bytes, keys or queries per second',
      ['type', 'store'],
    );
    this.#atRisk = gauge(
      'tessera_pd_regions_at_risk',
      'Number of regions with a single replica, or with a majority of voters on one host',
      ['type'],
    );
    this.#spanningGroups = gauge(
      'tessera_pd_regions_spanning_store_groups',
      'Number of regions that have replicas in more than one store group',
      [],
    );
    this.#events = new Counter({
      name: 'pd_cluster_region_event',
      help: 'Region heartbeats that updated the region cache or the region storage',
      labelNames: ['event'],
      registers: [registry],
    });
  }

  /** Clears the metrics, for example because this member is not the leader. */
  reset(): void {
    const own = [this.#lastId, this.#isolation, this.#labelRules, this.#hotSummary, this.#atRisk, this.#events];
    for (const each of [this.#metadata, this.#labels, this.#hot, this.#hotCache, this.#rules, this.#tsoGap, ...own])
      each.reset();
    this.#spanningGroups.remove();
  }

  /** Without a census, the gauges that count regions are left out. */
  async refresh(parts: ClusterParts, census: RegionCensus | undefined, work: WorkClass): Promise<void> {
    const { clusterId, clock, cluster, tso, placementRules } = parts;
    this.reset();
    this.#refreshRegions(parts);
    if (census !== undefined) this.#refreshCensus(census);
    this.#metadata.set({ type: `cluster${clusterId}` }, 0);
    const read = new HotSums();
    await work.map(cluster.stores.all(), (store) => {
      for (const { key, value } of store.meta.labels)
        this.#labels.set({ type: 'label', name: `${key}:${value}`, store: store.meta.id }, 1);
      for (const type of ['read', 'write'] as const) {
        const labels = { name: 'total_length', store: `store-${store.meta.id}`, type };
        this.#hotCache.set(labels, cluster.heat.peerCount(type, store.meta.id));
      }
      eachReadPeer(cluster.regions.tree, store, read.add);
    });
    await this.#refreshHot(cluster, 'read', read, work);
    if (census !== undefined) await this.#refreshHot(cluster, 'write', census.written, work);
    const rules = placementRules.current;
    this.#rules.set({ type: 'rule_count' }, rules.all().length);
    this.#rules.set({ type: 'group_count' }, rules.groups().length);
    if (tso.physicalMs > 0) this.#tsoGap.set({ groupLabel: '0' }, tso.physicalMs - clock.wallMs());
  }

  #refreshCensus({ risks, isolation }: RegionCensus): void {
    this.#atRisk.set({ type: 'single-copy' }, risks.singleCopy);
    this.#atRisk.set({ type: 'quorum-on-one-host' }, risks.hostQuorum);
    this.#spanningGroups.set(risks.spanningGroups);
    for (const [type, count] of isolation) this.#isolation.set({ type }, count);
  }

  #refreshRegions({ ids, regions, regionLabels }: ClusterParts): void {
    this.#lastId.set({ type: 'idalloc' }, ids.end);
    this.#events.inc({ event: 'update_cache' }, regions.events.changed);
    this.#events.inc({ event: 'update_kv' }, regions.events.stored);
    const rules = regionLabels.all();
    this.#labelRules.set({ type: 'rule_count' }, rules.length);
    this.#labelRules.set(
      { type: 'range_count' },
      rules.reduce((sum, { ranges }) => sum + ranges.length, 0),
    );
  }

  /** Sets the average load per store, which dashboards draw as a reference line. */
  #refreshMeans({ heat, stores }: Cluster, kind: 'read' | 'write', led: Flow): void {
    const up = stores.all().filter(({ stats }) => stats !== undefined);
    const sum = { bytes: 0, keys: 0, queries: 0 };
    for (const { meta } of up) {
      const flow = heat.storeFlow(kind, meta.id);
      for (const name of ['bytes', 'keys', 'queries'] as const) sum[name] += flow[name];
    }
    for (const [role, flow] of [['region', sum] as const, ['leader', kind === 'read' ? sum : led] as const]) {
      const set = (name: string, total: number): void =>
        this.#hotSummary.set(
          { type: `exp-${name}-rate-${kind}-${role}`, store: 'tikv' },
          total / Math.max(1, up.length),
        );
      set('byte', flow.bytes);
      set('key', flow.keys);
      set('query', flow.queries);
    }
  }

  async #refreshHot(
    cluster: Cluster,
    kind: 'read' | 'write',
    { byStore: sums }: HotSums,
    work: WorkClass,
  ): Promise<void> {
    const { stores } = cluster;
    const led = new HotSum();
    for (const { leader } of sums.values()) led.add(leader);
    this.#refreshMeans(cluster, kind, led);
    await work.map(sums, ([store, sum]) => {
      const labels = { address: stores.get(store)?.meta.address ?? '', store };
      for (const role of ['peer', 'leader'] as const) {
        const { regions: count, bytes, keys, queries } = sum[role];
        if (count === 0) continue;
        this.#hot.set({ ...labels, type: `hot_${kind}_region_as_${role}` }, count);
        this.#hot.set({ ...labels, type: `total_${kind}_bytes_as_${role}` }, bytes);
        this.#hot.set({ ...labels, type: `total_${kind}_keys_as_${role}` }, keys);
        this.#hot.set({ ...labels, type: `total_${kind}_query_as_${role}` }, queries);
      }
    });
  }
}

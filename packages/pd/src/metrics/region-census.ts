/** The counts over all regions that the metrics need, from a single scan. */

import type { Tasks } from '@tessera/env';
import type { Cluster } from '../cluster/cluster.ts';
import type { Flow } from '../cluster/flow.ts';
import { eachWrittenPeer, type HotVisitor } from '../cluster/hot-peers.ts';
import { scanRegions } from '../cluster/region-scan.ts';
import type { Settings } from '../config/settings.ts';
import { REGION_CHECKS, regionCheckContext } from '../placement/region-checks.ts';
import { locationOf } from '../placement/rule.ts';
import type { RuleStore } from '../placement/rule-store.ts';
import type { Coordinator } from '../schedule/coordinator.ts';
import { isolationOf } from './move-metrics.ts';

export class HotSum {
  regions = 0;
  bytes = 0;
  keys = 0;
  queries = 0;

  add({ bytes, keys, queries }: Flow): void {
    this.regions++;
    this.bytes += bytes;
    this.keys += keys;
    this.queries += queries;
  }
}

/** Sums hot peers by store, because labeled updates are expensive and a busy cluster has many hot regions. */
export class HotSums {
  readonly byStore = new Map<number, { readonly peer: HotSum; readonly leader: HotSum }>();

  readonly add: HotVisitor = (storeId, region, flow) => {
    let sum = this.byStore.get(storeId);
    if (sum === undefined) this.byStore.set(storeId, (sum = { peer: new HotSum(), leader: new HotSum() }));
    sum.peer.add(flow);
    if (region.leader?.storeId === storeId) sum.leader.add(flow);
  };
}

export interface RegionCensus {
  /** The number of regions by the name of each of the `REGION_CHECKS`. */
  readonly states: ReadonlyMap<string, number>;
  /** The number of regions by the location label that isolates their replicas. */
  readonly isolation: ReadonlyMap<string, number>;
  readonly risks: { readonly singleCopy: number; readonly hostQuorum: number; readonly spanningGroups: number };
  readonly written: HotSums;
}

interface CensusParts {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly placementRules: RuleStore;
  readonly scheduling: Coordinator;
  readonly tasks: Tasks;
}

export async function takeCensus(pd: CensusParts): Promise<RegionCensus> {
  const { cluster, settings, placementRules, scheduling, tasks } = pd;
  const view = scheduling.view(true);
  const context = regionCheckContext(settings.current, cluster.stores, placementRules.current);
  const checks = Object.entries(REGION_CHECKS).map(([name, matches]) => ({ name, matches, count: 0 }));
  const labels = settings.current['replication.location-labels'];
  const label = (storeId: number, key: string): string => locationOf(view.store(storeId) ?? { labels: [] }, key);
  const isolation = new Map<string, number>();
  const risks = { singleCopy: 0, hostQuorum: 0, spanningGroups: 0 };
  const written = new HotSums();
  await scanRegions(cluster.regions.tree, tasks, (region) => {
    for (const check of checks) if (check.matches(region, context)) check.count++;
    const level = labels.length === 0 ? 'none' : isolationOf(region, labels, label);
    isolation.set(level, (isolation.get(level) ?? 0) + 1);
    if (region.meta.peers.length === 1) risks.singleCopy++;
    else if (view.quorumHost(region) !== undefined) risks.hostQuorum++;
    if (view.spansGroups(region)) risks.spanningGroups++;
    eachWrittenPeer(region, written.add);
  });
  return { states: new Map(checks.map(({ name, count }) => [name, count])), isolation, risks, written };
}

/**
 * Implements ScatterRegion for many regions: starts the operators, and retries the regions that cannot be scattered at
 * once.
 */
import { sleep } from '@tessera/env';
import type { PdContext } from '../context.ts';

const PAUSE_MS = 200;
/** As in TiKV PD, a region that has not been scattered after this many rounds fails. */
const MAX_ROUNDS = 30;
const DEFAULT_ROUNDS = 5;
/** The number of peer IDs to reserve in advance. A region that gets no ID in one round gets one in the next. */
const IDS = 100;
/** The followers of a new region are pending for about a second. The wait ends well before `ctl` times out. */
const PENDING_MS = 5000;

export interface ScatterOutcome {
  /** The percentage of the requested regions that were scattered or needed no move. */
  readonly percentage: number;
  /** The failure reasons, by region ID. */
  readonly failures: ReadonlyMap<number, string>;
}

export async function scatterRegions(
  context: PdContext,
  regionIds: readonly number[],
  group: string,
  retryLimit: number,
): Promise<ScatterOutcome> {
  const { clock, closing } = context;
  await context.ids.ensure(IDS);
  let left = [...new Set(regionIds)];
  const total = left.length;
  const failures = new Map<number, string>();
  const rounds = Math.min(MAX_ROUNDS, retryLimit > 0 ? retryLimit : DEFAULT_ROUNDS);
  const pendingUntilMs = clock.monotonicMs() + PENDING_MS;
  for (let round = 0, counted = 0; counted < rounds && left.length > 0; round++) {
    if (round > 0) await sleep(clock, PAUSE_MS, closing);
    left = left.filter((id) => {
      const why = scatterOne(context, id, group);
      context.metrics.schedule.scattered(why === undefined);
      if (why === undefined) failures.delete(id);
      else failures.set(id, why);
      // Do not retry a region that PD does not know.
      return why !== undefined && context.cluster.regions.tree.byId(id) !== undefined;
    });
    if (clock.monotonicMs() >= pendingUntilMs || !left.some((id) => isSettling(context, id))) counted++;
  }
  const done = total - failures.size;
  return { percentage: total === 0 ? 100 : Math.floor((100 * done) / total), failures };
}

/** Returns whether the region waits for its first leader, or for pending peers on stores that are up. */
function isSettling({ cluster: { regions, stores } }: PdContext, regionId: number): boolean {
  const region = regions.tree.byId(regionId);
  if (region === undefined || (region.leader !== undefined && region.pendingPeers.length === 0)) return false;
  return region.meta.peers.every(({ storeId }) => {
    const store = stores.get(storeId);
    return store !== undefined && stores.stateName(store) === 'Up';
  });
}

function scatterOne({ cluster, scheduling }: PdContext, regionId: number, group: string): string | undefined {
  const region = cluster.regions.tree.byId(regionId);
  if (region === undefined) return `region ${regionId} not found`;
  const spec = scheduling.scatterer.scatter(scheduling.view(), region, group);
  if (spec === undefined || typeof spec === 'string') return spec;
  return scheduling.add(spec, region);
}

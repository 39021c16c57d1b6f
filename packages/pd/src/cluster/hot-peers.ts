/**
 * Finds the peers that are hot now. Write load comes from the leaders' region heartbeats and applies to every peer.
 * Read load comes from the heartbeat of the store that serves the reads. The result is computed on demand from the last
 * reports.
 */

import type { Tasks } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import type * as pdpb from '@tessera/proto/pdpb';
import { exceeds, type Flow, type HotKind, READ_MIN, WRITE_MIN } from './flow.ts';
import { type RegionInfo, readQueries } from './region-info.ts';
import { scanRegions, Top } from './region-scan.ts';
import type { RegionTree } from './region-tree.ts';
import type { StoreInfo } from './stores.ts';

export interface HotPeer {
  readonly storeId: number;
  readonly region: RegionInfo;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  /** This and the next two fields are rates per second. */
  readonly bytes: number;
  readonly keys: number;
  readonly queries: number;
  /** Unix time of the report. */
  readonly atSeconds: number;
}

/**
 * Returns whether the region was hot in its leader's last report, or read-hot in the last report of any of its stores.
 * `statsOf` returns a store's last report.
 */
export function isHotRegion(
  { meta, stats }: RegionInfo,
  statsOf: (storeId: number) => pdpb.StoreStats | undefined,
): boolean {
  const { writtenBytes, writtenKeys, writeQueries, readBytes, readKeys, readQueries: reads, seconds } = stats;
  const written = { bytes: writtenBytes, keys: writtenKeys, queries: writeQueries };
  if (exceeds(written, seconds, WRITE_MIN)) return true;
  if (exceeds({ bytes: readBytes, keys: readKeys, queries: reads }, seconds, READ_MIN)) return true;
  return meta.peers.some(({ storeId }) => {
    const report = statsOf(storeId);
    const peer = report?.peerStats.find(({ regionId }) => regionId === meta.id);
    if (peer === undefined) return false;
    const flow = { bytes: peer.readBytes, keys: peer.readKeys, queries: readQueries(peer.queryStats) };
    return exceeds(flow, (report?.interval?.endTimestamp ?? 0) - (report?.interval?.startTimestamp ?? 0), READ_MIN);
  });
}

/** Called for each hot peer with its rates per second. */
export type HotVisitor = (storeId: number, region: RegionInfo, flow: Flow, atSeconds: number) => void;

/** Returns the hot peers, sorted by descending byte rate. */
export async function hotPeers(
  kind: HotKind,
  tree: RegionTree,
  stores: readonly StoreInfo[],
  tasks: Tasks,
  limit = Number.POSITIVE_INFINITY,
): Promise<HotPeer[]> {
  const top = new Top<HotPeer>(
    limit,
    (a, b) => b.bytes - a.bytes || a.storeId - b.storeId || a.region.meta.id - b.region.meta.id,
  );
  const visit: HotVisitor = (storeId, region, flow, atSeconds) => top.add(hotPeer(region, storeId, flow, atSeconds));
  if (kind === 'write') await scanRegions(tree, tasks, (region) => eachWrittenPeer(region, visit));
  else await tasks.long.map(stores, (store) => eachReadPeer(tree, store, visit));
  return top.items;
}

/** Visits the peers of a region if it is write-hot. */
export function eachWrittenPeer(region: RegionInfo, visit: HotVisitor): void {
  const { writtenBytes, writtenKeys, writeQueries, seconds, reportedSeconds } = region.stats;
  if (seconds === 0 || writtenKeys === 0) return;
  const flow = { bytes: writtenBytes / seconds, keys: writtenKeys / seconds, queries: writeQueries / seconds };
  if (!exceeds(flow, 1, WRITE_MIN)) return;
  for (const { storeId } of region.meta.peers) visit(storeId, region, flow, reportedSeconds);
}

/** Visits the read-hot peers of a store. */
export function eachReadPeer(tree: RegionTree, { meta, stats }: StoreInfo, visit: HotVisitor): void {
  const seconds = (stats?.interval?.endTimestamp ?? 0) - (stats?.interval?.startTimestamp ?? 0);
  for (const { regionId, readBytes, readKeys, queryStats } of stats?.peerStats ?? []) {
    const region = tree.byId(regionId);
    if (region === undefined || seconds <= 0) continue;
    const queries = readQueries(queryStats) / seconds;
    const flow = { bytes: readBytes / seconds, keys: readKeys / seconds, queries };
    if (exceeds(flow, 1, READ_MIN)) visit(meta.id, region, flow, stats?.interval?.endTimestamp ?? 0);
  }
}

function hotPeer(region: RegionInfo, storeId: number, flow: Flow, atSeconds: number): HotPeer {
  const role = region.meta.peers.find((peer) => peer.storeId === storeId)?.role;
  const isLeader = region.leader?.storeId === storeId;
  return { storeId, region, isLeader, isLearner: role === metapb.PeerRole.Learner, ...flow, atSeconds };
}

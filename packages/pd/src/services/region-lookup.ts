/** pdpb.PD: region lookups. The leader serves them, and so does a synced follower if the client allows it. */

import { latin1, toHex } from '@tessera/base';
import type { Clock, Tasks } from '@tessera/env';
import * as pdpb from '@tessera/proto/pdpb';
import { Failure, unknown } from '../cluster/failure.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import { take } from '../cluster/region-scan.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import type { RegionQuery } from '../metrics/timed-metrics.ts';
import { listInParts, withParts } from './long-lists.ts';
import type { Rpc } from './rpc.ts';

const { PD } = pdpb;
export const NOT_FOUND = new Failure(pdpb.ErrorType.REGION_NOT_FOUND, 'region not found');
/** The maximum number of keys in one request. The response can hold one region per key. */
const MAX_QUERY_KEYS = 100_000;

export interface KnownRegions {
  readonly tree: RegionTree;
  /** If set, lookups currently fail with this error. */
  readonly missing: Failure | undefined;
  readonly clock: Clock;
  readonly tasks: Tasks;
  /** Called after each QueryRegion request. */
  queried(query: RegionQuery): void;
  /** The error to return if no region is found. If omitted, the response is empty instead. */
  readonly none?: Failure;
}

function describe(region: RegionInfo, withBuckets: boolean): pdpb.RegionInit {
  return {
    region: region.meta,
    leader: region.leader,
    downPeers: region.downPeers,
    pendingPeers: region.pendingPeers,
    buckets: withBuckets ? region.buckets : undefined,
  };
}

export function registerRegionLookups(rpc: Rpc, known: KnownRegions): void {
  const { tree } = known;
  // An unknown region produces an empty response, which makes clients back off and retry.
  const respond = (region: RegionInfo | undefined, withBuckets: boolean): pdpb.RegionInit | Failure =>
    known.missing ?? (region === undefined ? (known.none ?? {}) : describe(region, withBuckets));

  rpc.pd(PD.GetRegion, ({ regionKey, needBuckets }) => respond(tree.byKey(latin1(regionKey)), needBuckets));
  rpc.pd(PD.GetPrevRegion, ({ regionKey, needBuckets }) => respond(tree.previousOf(latin1(regionKey)), needBuckets));
  rpc.pd(PD.GetRegionByID, ({ regionId, needBuckets }) => respond(tree.byId(regionId), needBuckets));
  rpc.pd(withParts(PD.ScanRegions), ({ startKey, endKey, limit }) => {
    const found = take(tree.scan(latin1(startKey), latin1(endKey)), limit);
    const refused = known.missing ?? (found.length === 0 ? known.none : undefined);
    if (refused !== undefined) return refused;
    return listInParts(known.tasks, pdpb.ScanRegionsResponse, found, (regions) => ({
      regions: regions.map((region) => describe(region, false)),
      // Older clients read these two fields instead of `regions`.
      regionMetas: regions.map((region) => region.meta),
      leaders: regions.map((region) => region.leader ?? {}),
    }));
  });
  rpc.pd(withParts(PD.BatchScanRegions), (request) => {
    const found = known.missing ?? batchScan(known, request);
    if (found instanceof Failure) return found;
    return listInParts(known.tasks, pdpb.BatchScanRegionsResponse, found, (regions) => ({
      regions: regions.map((region) => describe(region, request.needBuckets)),
    }));
  });
  rpc.stream(PD.QueryRegion, (call) => ({
    message: (bytes) => {
      const request = pdpb.QueryRegionRequest.decode(bytes);
      if (rpc.rejectsCluster(call, request.header)) return;
      call.send(pdpb.QueryRegionResponse, queryRegions(rpc, known, request));
    },
    halfClosed: () => call.finish(),
  }));
}

function batchScan({ tree, none }: KnownRegions, request: pdpb.BatchScanRegionsRequest): Failure | RegionInfo[] {
  const regions: RegionInfo[] = [];
  let position = '';
  for (const [i, range] of request.ranges.entries()) {
    const from = latin1(range.startKey);
    const to = latin1(range.endKey);
    if (to !== '' && to <= from) return unknown(`invalid key range ${i}: start is not before end`);
    if (i > 0 && from < position) return unknown(`invalid key range ${i}: ranges overlap or are not in order`);
    position = to || '\uffff';
    let next: string | undefined = from;
    for (const region of tree.scan(from, to)) {
      if (request.limit > 0 && regions.length >= request.limit) return regions;
      if (request.containAllKeyRange && next !== undefined && region.startKey > next) return hole(next);
      next = region.endKey || undefined;
      // A region that spans two ranges is returned only once.
      if (regions.at(-1) !== region) regions.push(region);
    }
    const reached = next === undefined || (to !== '' && next >= to);
    if (request.containAllKeyRange && !reached) return hole(next ?? '');
  }
  return regions.length === 0 && none !== undefined ? none : regions;
}

function hole(key: string): Failure {
  return new Failure(
    pdpb.ErrorType.REGIONS_NOT_CONTAIN_ALL_KEY_RANGE,
    `found a hole region in the key range at ${toHex(key) || 'the start'}`,
  );
}

function queryRegions(
  rpc: Rpc,
  { tree, missing, clock, queried }: KnownRegions,
  request: pdpb.QueryRegionRequest,
): pdpb.QueryRegionResponseInit {
  if (missing !== undefined) return { header: rpc.failed(missing) };
  if (request.keys.length + request.prevKeys.length + request.ids.length > MAX_QUERY_KEYS) {
    return { header: rpc.failed(unknown(`more than ${MAX_QUERY_KEYS} keys in one query`)) };
  }
  const regionsById = new Map<number, pdpb.RegionInit>();
  const note = (region: RegionInfo | undefined): number => {
    if (region === undefined) return 0;
    const { id } = region.meta;
    if (!regionsById.has(id)) regionsById.set(id, describe(region, request.needBuckets));
    return id;
  };
  const beganMs = clock.monotonicMs();
  const keyIdMap = request.keys.map((key) => note(tree.byKey(latin1(key))));
  const keysEndMs = clock.monotonicMs();
  const prevKeyIdMap = request.prevKeys.map((key) => note(tree.previousOf(latin1(key))));
  const prevEndMs = clock.monotonicMs();
  for (const id of request.ids) note(tree.byId(id));
  queried({
    keys: keyIdMap.length,
    prevKeys: prevKeyIdMap.length,
    ids: request.ids.length,
    keysMs: keysEndMs - beganMs,
    prevKeysMs: prevEndMs - keysEndMs,
    idsMs: clock.monotonicMs() - prevEndMs,
  });
  return { header: rpc.header, keyIdMap, prevKeyIdMap, regionsById };
}

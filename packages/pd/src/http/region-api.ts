/**
 * HTTP routes for regions by ID, key, range and store, and for region statistics and range holes. Keys are the raw
 * bytes of the URL, or hex.
 */
import { fromHex, type KeyRange, latin1, toHex, utf8 } from '@tessera/base';
import type { RegionInfo } from '../cluster/region-info.ts';
import { scanRegions, take } from '../cluster/region-scan.ts';
import type { PdContext } from '../context.ts';
import { HttpError, idParam, type RouteRequest, type Routes, rawResponse, toJson } from '../port/router.ts';
import { unescapeBytes } from '../port/url.ts';
import { keyspaceBoundaries } from '../schedule/key-boundaries.ts';
import { V1 } from './member-api.ts';
import { NO_REGION, regionJson, regionsJson } from './shapes.ts';

/** The default and maximum number of regions in a response. */
const DEFAULT_LIMIT = 16;
const MAX_LIMIT = 10_240;
const INDENTED_MAX = 1000;
/** A sort cannot yield, so more regions than this are found by a scan. */
const SORTED_MAX = 5000;
const PART_REGIONS = 32;

export function registerRegionApi(router: Routes, pd: PdContext): void {
  const { tree } = pd.cluster.regions;
  router.on('GET', `${V1}/regions`, () => matchingRegions(pd, () => true));
  router.on('GET', `${V1}/regions/count`, () => ({ count: tree.size }));
  router.on('GET', `${V1}/regions/key`, (request) => {
    const from = keyOf(request, 'key');
    const end = keyOf(request, 'end_key');
    return listResponse(pd, take(tree.scan(from, end), limitOf(request)));
  });
  router.on('GET', `${V1}/regions/store/{id}`, (request) => {
    const id = idParam(request);
    const matches = isOn(id, request.query.get('type') ?? 'all');
    const ids = tree.byStore.allRegionsOf(id);
    if (ids.length > SORTED_MAX) return matchingRegions(pd, matches);
    const regions = ids.flatMap((regionId) => tree.byId(regionId) ?? []);
    regions.sort((a, b) => (a.startKey < b.startKey ? -1 : 1));
    return listResponse(pd, regions.filter(matches));
  });
  router.on('GET', `${V1}/regions/keyspace/id/{id}`, (request) => {
    const [from, to, txnFrom, txnTo] = keyspaceBoundaries(idParam(request));
    const limit = limitOf(request);
    const regions = [...take(tree.scan(from ?? '', to), limit), ...take(tree.scan(txnFrom ?? '', txnTo), limit)];
    return listResponse(pd, take(new Set(regions), limit));
  });
  router.on('GET', `${V1}/regions/sibling/{id}`, (request) => {
    const region = regionParam(pd, request);
    const next = region.endKey === '' ? undefined : tree.byKey(region.endKey);
    return regionsJson([tree.previousOf(region.startKey), next].filter((sibling) => sibling !== undefined));
  });
  router.on('GET', `${V1}/regions/range-holes`, () =>
    tree.holes().map(({ startKey, endKey }) => [toHex(startKey), toHex(endKey)]),
  );
  router.on('GET', `${V1}/region/id/{id}`, (request) => {
    const id = idParam(request);
    return id === 0 ? NO_REGION : regionResponse(pd, tree.byId(id), request.params['id']);
  });
  router.on('GET', `${V1}/region/key/{key}`, (request) => {
    // TiKV PD unescapes a key in a path like a query value, where a plus sign is a space.
    const key = unescapeBytes(request.escapedParams['key'] ?? '', true) ?? '';
    return regionResponse(pd, tree.byKey(decodeKey(request, key)), request.params['key']);
  });
  router.on('DELETE', `${V1}/admin/cache/region/{id}`, (request) => {
    pd.cluster.regions.drop(idParam(request));
    return 'The region is removed from server cache.';
  });
  router.on('DELETE', `${V1}/admin/cache/regions`, () => {
    for (const { meta } of [...tree.all()]) pd.cluster.regions.drop(meta.id);
    return 'All regions are removed from server cache.';
  });
  router.on('GET', `${V1}/stats/region`, (request) => {
    const from = keyOf(request, 'start_key');
    const to = keyOf(request, 'end_key');
    return statistics(pd, { startKey: from, endKey: to }, request.query.has('count'));
  });
}

/** Responds with all regions that match, in key order. */
export async function matchingRegions(pd: PdContext, matches: (region: RegionInfo) => boolean): Promise<unknown> {
  const regions: RegionInfo[] = [];
  await scanRegions(pd.cluster.regions.tree, pd.tasks, (region) => matches(region) && regions.push(region));
  return await listResponse(pd, regions);
}

/**
 * Serializes a list in parts, and a long one without indentation. A million regions would otherwise block PD for longer
 * than an election timeout, and exceed the maximum length of a string.
 */
export async function listResponse({ tasks }: PdContext, regions: readonly RegionInfo[]): Promise<unknown> {
  if (regions.length <= PART_REGIONS) return regionsJson(regions);
  const work = tasks.long;
  const serialize = (list: readonly unknown[]): string =>
    toJson({ count: regions.length, regions: list }, regions.length <= INDENTED_MAX ? 2 : 0);
  const [head = '', separator = '', tail = ''] = serialize([null, null]).split('null');
  const parts = [utf8(head)];
  for (let at = 0; at < regions.length; at += PART_REGIONS) {
    const text = serialize(regions.slice(at, at + PART_REGIONS).map(regionJson)).slice(head.length, -tail.length);
    parts.push(utf8(text + (at + PART_REGIONS < regions.length ? separator : `${tail}\n`)));
    await work.yield();
  }
  const body = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  await work.map(parts, (part) => {
    body.set(part, offset);
    offset += part.length;
  });
  return rawResponse({ status: 200, headers: { 'content-type': 'application/json; charset=UTF-8' }, body });
}

function regionResponse(
  { replication }: PdContext,
  region: RegionInfo | undefined,
  wanted: string | undefined,
): unknown {
  if (region === undefined) throw new HttpError(404, `region ${wanted ?? ''} not found`);
  const status = replication.regionJson(region.meta.id);
  return { ...regionJson(region), ...(status && { replication_status: status }) };
}

/** Returns the key in a query parameter as a latin1 string. */
function keyOf(request: RouteRequest, name: string): string {
  return decodeKey(request, request.query.bytes(name));
}

/** With `format=hex`, the bytes of the URL are hex digits. Otherwise they are the key itself. */
function decodeKey(request: RouteRequest, bytes: string): string {
  return request.query.get('format') === 'hex' ? keyFromHex(bytes) : bytes;
}

export function keyFromHex(digits: string): string {
  const bytes = fromHex(digits);
  if (bytes === undefined) throw new HttpError(400, `not hex: ${JSON.stringify(digits)}`);
  return latin1(bytes);
}

export function limitOf(request: RouteRequest): number {
  const text = request.query.get('limit');
  if (text === null) return DEFAULT_LIMIT;
  const limit = Number(text);
  if (!Number.isSafeInteger(limit))
    throw new HttpError(400, `limit must be a whole number, got ${JSON.stringify(text)}`);
  return limit <= 0 ? MAX_LIMIT : Math.min(limit, MAX_LIMIT);
}

function isOn(storeId: number, type: string): (region: RegionInfo) => boolean {
  if (!['all', 'leader', 'learner', 'pending'].includes(type))
    throw new HttpError(400, `unknown region type ${type}, need all, leader, learner or pending`);
  return (region) => {
    const peer = region.meta.peers.find((candidate) => candidate.storeId === storeId);
    if (peer === undefined) return false;
    const pending = region.pendingPeers.some((candidate) => candidate.storeId === storeId);
    const matches = { leader: region.leader?.storeId === storeId, learner: peer.role === 1, pending };
    return type === 'all' || matches[type as keyof typeof matches];
  };
}

const SUMS = ['leader', 'peer'].flatMap((who) => ['count', 'size', 'keys'].map((what) => `store_${who}_${what}`));

/** `countOnly` omits everything except the count, as in TiKV PD. */
async function statistics(
  pd: PdContext,
  range: KeyRange<string>,
  countOnly: boolean,
): Promise<Record<string, unknown>> {
  let count = 0;
  let empty = 0;
  let size = 0;
  let userSize = 0;
  let keys = 0;
  const sums = Object.fromEntries(SUMS.map((name): [string, Record<number, number>] => [name, {}]));
  const add = (name: string, storeId: number, amount: number): void => {
    const byStore = (sums[name] ??= {});
    byStore[storeId] = (byStore[storeId] ?? 0) + amount;
  };
  const visit = ({ meta, leader, stats }: RegionInfo): void => {
    count++;
    if (countOnly) return;
    if (stats.approximateSizeMib <= 1) empty++;
    size += stats.approximateSizeMib;
    userSize += stats.approximateKvSizeMib;
    keys += stats.approximateKeys;
    if (leader !== undefined) {
      add('store_leader_count', leader.storeId, 1);
      add('store_leader_size', leader.storeId, stats.approximateSizeMib);
      add('store_leader_keys', leader.storeId, stats.approximateKeys);
    }
    for (const peer of meta.peers) {
      add('store_peer_count', peer.storeId, 1);
      add('store_peer_size', peer.storeId, stats.approximateSizeMib);
      add('store_peer_keys', peer.storeId, stats.approximateKeys);
    }
  };
  await scanRegions(pd.cluster.regions.tree, pd.tasks, visit, range);
  const byStore = countOnly ? Object.fromEntries(SUMS.map((name) => [name, null])) : sums;
  return { count, empty_count: empty, storage_size: size, user_storage_size: userSize, storage_keys: keys, ...byStore };
}

/** Returns the region whose ID is in the path of the request. */
export function regionParam(pd: PdContext, request: RouteRequest): RegionInfo {
  const region = pd.cluster.regions.tree.byId(idParam(request));
  if (region === undefined) throw new HttpError(404, `region ${request.params['id']} not found`);
  return region;
}

/** The console's key API: paged scans, the versions and lock of one key, writes, and lock waits. */
import { type HttpUser, readablePrefixes } from '@tessera/access';
import { EMPTY_BYTES, prefixEnd, toHex } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import type { KeyChange, KeyDetail, KeyPage, KeySpaces, KeyVersion, Pair } from '@tessera/dashboard/api';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { keyspaceIdOf } from '../cluster/keyspaces.ts';
import type { RegionInfo } from '../cluster/region-info.ts';
import type { PdContext } from '../context.ts';
import { HttpError, type RouteRequest, type Router } from '../http/router.ts';
import { composeTs, oneTimestamp } from '../services/tso-service.ts';
import { KeyAccess, KeySpace } from './key-access.ts';
import { changeKey } from './key-change.ts';
import { kindName, lockInfo, lockPage } from './lock-page.ts';
import { API, hexParam, keyspaceParam, numberParam } from './request.ts';
import type { StoreReach } from './store-reach.ts';

const MOST_PAIRS = 500;
const MOST_KEYSPACES = 1000;
/** Maximum number of value bytes returned in a list, and for a single key. */
const LISTED_BYTES = 256;
const SHOWN_BYTES = 2 ** 18;
const hexOf = (bytes: Uint8Array, most: number): string => toHex(bytes.subarray(0, most));

function spaceOf(request: RouteRequest): KeySpace {
  const mode = request.query.get('mode') ?? 'raw';
  if (mode !== 'raw' && mode !== 'txn') throw new HttpError(400, 'mode must be raw or txn');
  return new KeySpace(mode, keyspaceParam(request));
}

export function registerKeyPages(router: Router, pd: PdContext, reach: StoreReach): void {
  /** Runs `work` on behalf of `user`, so that the stores enforce that user's permissions. */
  const access = async <T>(user: HttpUser | undefined, work: (keys: KeyAccess) => Promise<T>): Promise<T> => {
    using connections = reach.open(user);
    return await work(new KeyAccess(pd, connections));
  };
  router.on('GET', `${API}/keys/spaces`, async (): Promise<KeySpaces> => {
    const writable = pd.settings.current['dashboard.allow-writes'];
    if (!(await access(undefined, (keys) => keys.usesKeyspaces()))) return { writable, keyspaces: [] };
    const all = pd.keyspaces.all(0, MOST_KEYSPACES);
    return { writable, keyspaces: all.map((meta) => ({ id: keyspaceIdOf(meta), name: meta.name })) };
  });
  router.on('GET', `${API}/keys`, (request) => access(request.user, (keys) => listKeys(pd, keys, request)));
  router.on('GET', `${API}/keys/{key}`, (request) => access(request.user, (keys) => oneKey(keys, request)));
  router.on('POST', `${API}/keys`, async (request) => {
    if (!pd.settings.current['dashboard.allow-writes']) {
      throw new HttpError(403, 'editing keys is disabled: set dashboard.allow-writes to true');
    }
    await access(request.user, (keys) => changeKey(pd, keys, request.json() as KeyChange));
    return 'changed';
  });
  router.on('GET', `${API}/locks`, (request) => lockPage(pd, reach, request));
}

async function listKeys(pd: PdContext, keys: KeyAccess, request: RouteRequest): Promise<KeyPage> {
  const space = spaceOf(request);
  const limit = numberParam(request, 'limit', 100, MOST_PAIRS);
  const to = hexParam(request, 'to');
  const endKey = to === undefined ? space.end : space.storeKey(to);
  const isRaw = request.query.get('mode') !== 'txn';
  const version = isRaw ? 0n : composeTs(await oneTimestamp(pd));
  const pairs: Pair[] = [];
  const start = space.storeKey(hexParam(request, 'from') ?? EMPTY_BYTES);
  for (const part of readableParts(request.user, { start, end: endKey })) {
    for (let from: Uint8Array | undefined = part.start; from !== undefined; ) {
      const at: Uint8Array = from;
      from = undefined;
      // Stores reject a transactional scan that crosses the region's end.
      const rangeIn = (region: RegionInfo) => {
        const border = space.endOf(region);
        from = border === undefined || isAtOrAfter(border, part.end) ? undefined : border;
        return { startKey: at, endKey: from ?? part.end, limit: limit + 1 - pairs.length };
      };
      const found = isRaw
        ? (await keys.call(space, at, Tikv.RawScan, rangeIn)).kvs
        : (await keys.call(space, at, Tikv.KvScan, (region) => ({ ...rangeIn(region), version }))).pairs;
      for (const pair of found) pairs.push(pairOf(space, pair));
      const next = pairs[limit];
      if (next !== undefined) return { pairs: pairs.slice(0, limit), next: next.key };
    }
  }
  return { pairs };
}

interface KeyRange {
  readonly start: Uint8Array;
  /** Exclusive. Empty means unbounded. */
  readonly end: Uint8Array;
}

function isAtOrAfter(key: Uint8Array, end: Uint8Array): boolean {
  return end.length > 0 && Buffer.compare(key, end) >= 0;
}

/**
 * Returns the parts of a range that the user may read, in key order. Stores reject a scan that goes outside the user's
 * prefixes.
 */
function readableParts(user: HttpUser | undefined, { start, end }: KeyRange): readonly KeyRange[] {
  const prefixes = user === undefined ? undefined : readablePrefixes(user);
  // If the user may read nothing, let the store return the permission error.
  if (prefixes === undefined || prefixes.length === 0) return [{ start, end }];
  const parts: KeyRange[] = [];
  let from = start;
  for (const prefix of [...prefixes].sort(Buffer.compare)) {
    const behind = prefixEnd(prefix);
    const part = {
      start: Buffer.compare(prefix, from) > 0 ? prefix : from,
      end: end.length > 0 && (behind.length === 0 || Buffer.compare(end, behind) < 0) ? end : behind,
    };
    if (isAtOrAfter(part.start, part.end)) continue;
    parts.push(part);
    from = part.end;
    if (from.length === 0) break;
  }
  return parts;
}

function pairOf(space: KeySpace, { key, value, error }: kvrpcpb.KvPair): Pair {
  if (error?.locked !== undefined) {
    const lock = lockInfo(space, error.locked);
    return { key: lock.key, value: '', valueBytes: 0, lock };
  }
  if (error !== undefined) throw new HttpError(502, error.abort || error.retryable || 'the store rejected the read');
  return { key: toHex(space.userKey(key)), value: hexOf(value, LISTED_BYTES), valueBytes: value.length };
}

async function oneKey(keys: KeyAccess, request: RouteRequest): Promise<KeyDetail> {
  const space = spaceOf(request);
  const hex = request.params['key'] ?? '';
  const bytes = Buffer.from(hex, 'hex');
  if (toHex(bytes).toLowerCase() !== hex.toLowerCase()) throw new HttpError(400, 'the key must be in hex');
  const key = space.storeKey(new Uint8Array(bytes));
  const place = { key: hex, regionId: keys.regionOf(space, key).meta.id };
  if (request.query.get('mode') === 'txn') return { ...place, ...(await txnKey(space, keys, key)) };
  const { value, notFound, error } = await keys.call(space, key, Tikv.RawGet, { key });
  if (error !== '') throw new HttpError(502, error);
  // Stores without TTL support reject this request, which leaves `ttl` at 0.
  const { ttl } = await keys.call(space, key, Tikv.RawGetKeyTTL, { key });
  const ttlSeconds = Number(ttl);
  const found = { found: !notFound, value: hexOf(value, SHOWN_BYTES), valueBytes: value.length };
  return { ...place, ...found, ...(ttlSeconds > 0 ? { ttlSeconds } : {}) };
}

async function txnKey(space: KeySpace, keys: KeyAccess, key: Uint8Array): Promise<Omit<KeyDetail, 'key' | 'regionId'>> {
  const { info, error } = await keys.call(space, key, Tikv.MvccGetByKey, { key });
  if (error !== '') throw new HttpError(502, error);
  const long = new Map(info?.values.map(({ startTs, value }) => [startTs, value]));
  const writes = [...(info?.writes ?? [])].sort((a, b) => (a.commitTs < b.commitTs ? 1 : -1));
  const bytesOfWrite = (write: kvrpcpb.MvccWrite): Uint8Array =>
    write.shortValue.length > 0 ? write.shortValue : (long.get(write.startTs) ?? EMPTY_BYTES);
  const versions = writes.map((write): KeyVersion => {
    const value = bytesOfWrite(write);
    return {
      kind: kindName(write.type),
      startTs: write.startTs.toString(),
      commitTs: write.commitTs.toString(),
      committedMs: physicalMsOf(write.commitTs),
      ...(write.type === kvrpcpb.Op.Put ? { value: hexOf(value, LISTED_BYTES), valueBytes: value.length } : {}),
    };
  });
  const newest = writes.find(({ type }) => type === kvrpcpb.Op.Put || type === kvrpcpb.Op.Del);
  const found = newest?.type === kvrpcpb.Op.Put;
  const value = found ? bytesOfWrite(newest) : EMPTY_BYTES;
  const lock = info?.lock;
  return {
    found,
    value: hexOf(value, SHOWN_BYTES),
    valueBytes: value.length,
    versions,
    ...(lock === undefined
      ? {}
      : {
          lock: {
            key: toHex(space.userKey(key)),
            primary: toHex(space.userKey(lock.primary)),
            startTs: lock.startTs.toString(),
            startedMs: physicalMsOf(lock.startTs),
            ttlMs: Number(lock.ttl),
            kind: kindName(lock.type),
            keys: Number(lock.txnSize),
          },
        }),
  };
}

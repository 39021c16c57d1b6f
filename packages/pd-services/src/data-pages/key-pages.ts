/** The console's key API: paged scans, the versions and lock of one key, and writes. */

import { type HttpUser, readablePrefixes } from '@tessera/access';
import {
  compareBytes,
  EMPTY_BYTES,
  earlierEnd,
  ignoreFault,
  isBeforeEnd,
  type KeySpan,
  latin1,
  prefixEnd,
  startsWith,
  toHex,
} from '@tessera/base';
import type { Client } from '@tessera/client';
import { inspectorOf, keyLayoutOf } from '@tessera/client/extension';
import type { InspectedEntry } from '@tessera/client/inspector';
import { encodeBytes, physicalMsOf } from '@tessera/codec';
import {
  APPLICATION_PREFIX,
  type KeyChange,
  type KeyDetail,
  type KeyMode,
  type KeyPage,
  type KeySpaces,
  type KeyStart,
  type Pair,
} from '@tessera/dashboard/api';
import {
  API,
  bytesOf,
  HttpError,
  hexParam,
  keyspaceIdOf,
  keyspaceParam,
  numberParam,
  type PdServiceHost,
  type RouteRequest,
  type Router,
} from '@tessera/pd/service-host';
import { Op } from '@tessera/proto/kvrpcpb';
import type { ConsoleClients } from './clients.ts';
import { changeKey, whyReadOnly } from './key-change.ts';
import { kindName, lockInfo } from './lock-page.ts';
import { shownRecord } from './shown.ts';

const PAIRS_MAX = 500;
const KEYSPACES_MAX = 1000;
/** Maximum number of value bytes returned in a list, and for a single key unless the request asks for the whole value. */
const LISTED_BYTES = 256;
const SHOWN_BYTES = 2 ** 18;
/** The limits of the search for the first data: how many keyspaces it tries, and how long each scan may take. */
const SEARCHED_KEYSPACES_MAX = 8;
const SEARCH_MS = 1000;

interface Scan extends KeySpan {
  readonly mode: KeyMode;
  readonly limit: number;
  readonly signal?: AbortSignal;
}

function modeParam({ query }: RouteRequest): KeyMode {
  const mode = query.get('mode') ?? 'raw';
  if (mode !== 'raw' && mode !== 'txn') throw new HttpError(400, 'mode must be raw or txn');
  return mode;
}

export function registerKeyPages(router: Router, pd: PdServiceHost, clients: ConsoleClients): void {
  router.on('GET', `${API}/keys/spaces`, async ({ query, user }): Promise<KeySpaces> => {
    const writable = pd.settings.current['dashboard.allow-writes'];
    const all = (await clients.storageApi()) === 'V2' ? pd.keyspaces.all(0, KEYSPACES_MAX) : [];
    const keyspaces = all.map((meta) => ({ id: keyspaceIdOf(meta), name: meta.name }));
    const start = query.has('start') ? await findData(pd, clients, user, keyspaces) : undefined;
    return { writable, keyspaces, ...(start && { start }) };
  });
  router.on('GET', `${API}/keys`, async (request): Promise<KeyPage> => {
    const [mode, limit] = [modeParam(request), numberParam(request, 'limit', 100, PAIRS_MAX)];
    const [start = EMPTY_BYTES, end = EMPTY_BYTES] = [hexParam(request, 'from'), hexParam(request, 'to')];
    return await clients.use(request.user, keyspaceParam(request), async (client) => {
      const entries = await scan(client, request.user, { mode, start, end, limit: limit + 1 });
      const pairs = entries.slice(0, limit).map(
        ({ key, value, lock }): Pair => ({
          key: toHex(key),
          ...truncated(value, LISTED_BYTES),
          ...(mode === 'txn' && { record: shownRecord(client, key, value, false) }),
          ...(lock && { lock: lockInfo(lock) }),
        }),
      );
      const next = entries[limit];
      return { pairs, ...(next && { next: toHex(next.key) }) };
    });
  });
  router.on('GET', `${API}/keys/{key}`, (request): Promise<KeyDetail> => {
    const [mode, hex] = [modeParam(request), request.params['key'] ?? ''];
    const key = bytesOf('the key', hex);
    const [keyspace, whole] = [keyspaceParam(request), request.query.get('whole')];
    return clients.use(request.user, keyspace, async (client) => {
      const detail = mode === 'txn' ? await txnKey(client, key, whole) : await rawKey(clients, client, key, whole);
      const readOnly = whyReadOnly(mode, keyspace, key);
      return { key: hex, regionId: regionIdOf(pd, client, mode, key), ...detail, ...(readOnly && { readOnly }) };
    });
  });
  router.on('POST', `${API}/keys`, async (request) => {
    if (!pd.settings.current['dashboard.allow-writes']) {
      throw new HttpError(403, 'editing keys is disabled: set dashboard.allow-writes to true');
    }
    await changeKey(clients, request.user, request.json() as KeyChange);
    return 'changed';
  });
}

/**
 * Finds the first data that the user may read: entries of the application API, other transactional keys, or raw keys.
 * Raw keys come last, because under API V1 a raw scan also returns the long values of transactions.
 */
async function findData(
  pd: PdServiceHost,
  clients: ConsoleClients,
  user: HttpUser | undefined,
  keyspaces: KeySpaces['keyspaces'],
): Promise<KeyStart | undefined> {
  const application = bytesOf('prefix', APPLICATION_PREFIX);
  const candidates = [
    { mode: 'txn', start: application, end: prefixEnd(application) },
    { mode: 'txn', start: EMPTY_BYTES, end: EMPTY_BYTES },
    { mode: 'raw', start: EMPTY_BYTES, end: EMPTY_BYTES },
  ] as const;
  const ids = keyspaces.length === 0 ? [undefined] : keyspaces.slice(0, SEARCHED_KEYSPACES_MAX).map(({ id }) => id);
  for (const keyspace of ids) {
    const found = await clients.use(user, keyspace, async (client) => {
      for (const candidate of candidates) {
        const timeout = new AbortController();
        const timer = pd.clock.setTimer(SEARCH_MS, () => timeout.abort());
        // The page reports any error when it lists the keys.
        const entries = await scan(client, user, { ...candidate, limit: 1, signal: timeout.signal }).catch(ignoreFault);
        timer.cancel();
        if (entries?.length) return candidate;
      }
      return undefined;
    });
    if (found !== undefined) {
      return { mode: found.mode, from: toHex(found.start), ...(keyspace !== undefined && { keyspace }) };
    }
  }
  return undefined;
}

async function scan(client: Client, user: HttpUser | undefined, wanted: Scan): Promise<InspectedEntry[]> {
  const { mode, signal } = wanted;
  const options = signal === undefined ? {} : { signal };
  const entries: InspectedEntry[] = [];
  for (const range of readableParts(user, keyLayoutOf(client).prefix(mode === 'raw'), wanted)) {
    const limit = wanted.limit - entries.length;
    if (limit === 0) break;
    if (mode === 'txn') entries.push(...(await (await inspectorOf(client)).scan(range, limit, options)));
    else for await (const pair of client.raw.scan({ ...range, ...options, limit })) entries.push(pair);
  }
  return entries;
}

/**
 * Returns the parts of a range that the user may read, in key order. Stores reject a scan that goes outside the user's
 * prefixes, which include the prefix of the keyspace.
 */
export function readableParts(user: HttpUser | undefined, keyspace: Uint8Array, { start, end }: KeySpan): KeySpan[] {
  const granted = user === undefined ? undefined : readablePrefixes(user);
  // If the user may read nothing, let the store return the permission error.
  const isUnfiltered = !granted?.length || granted.some((prefix) => startsWith(keyspace, prefix));
  const prefixes = isUnfiltered
    ? [EMPTY_BYTES]
    : granted.filter((prefix) => startsWith(prefix, keyspace)).map((prefix) => prefix.subarray(keyspace.length));
  const parts: KeySpan[] = [];
  let from = start;
  for (const prefix of prefixes.sort(compareBytes)) {
    const after = prefixEnd(prefix);
    const part = {
      start: compareBytes(prefix, from) > 0 ? prefix : from,
      end: earlierEnd(after, end),
    };
    if (!isBeforeEnd(part.start, part.end)) continue;
    parts.push(part);
    from = part.end;
    if (from.length === 0) break;
  }
  return parts;
}

function truncated(value: Uint8Array, bytesMax: number): Pick<Pair, 'value' | 'valueBytes'> {
  return { value: toHex(value.subarray(0, bytesMax)), valueBytes: value.length };
}

/** Returns 0 if the region has not sent a heartbeat since it was split or merged. */
function regionIdOf(pd: PdServiceHost, client: Client, mode: KeyMode, key: Uint8Array): number {
  const context = keyLayoutOf(client);
  const storeKey = context.withPrefix(key, mode === 'raw');
  const isEncoded = mode === 'txn' || context.keyspaceId !== undefined;
  return pd.cluster.regions.tree.byKey(latin1(isEncoded ? encodeBytes(storeKey) : storeKey))?.meta.id ?? 0;
}

type KeyContents = Omit<KeyDetail, 'key' | 'regionId'>;

async function rawKey(
  clients: ConsoleClients,
  client: Client,
  key: Uint8Array,
  whole: string | null,
): Promise<KeyContents> {
  const value = await client.raw.get(key);
  const ttlSeconds = value === undefined ? 0 : await clients.rawTtlSeconds(client, key);
  return {
    found: value !== undefined,
    ...truncated(value ?? EMPTY_BYTES, whole === 'value' ? Infinity : SHOWN_BYTES),
    ...(ttlSeconds > 0 && { ttlSeconds }),
  };
}

/** `whole` selects a value that is not truncated: `value` for the current one, or the commit timestamp of a version. */
async function txnKey(client: Client, key: Uint8Array, whole: string | null): Promise<KeyContents> {
  const { versions, lock } = await (await inspectorOf(client)).history(key);
  const newest = versions.find(({ type }) => type === Op.Put || type === Op.Del);
  return {
    found: newest?.type === Op.Put,
    ...truncated(newest?.value ?? EMPTY_BYTES, whole === 'value' ? Infinity : SHOWN_BYTES),
    ...(newest?.type === Op.Put && { record: shownRecord(client, key, newest.value, true) }),
    versions: versions.map(({ type, startTs, commitTs, value }) => ({
      kind: kindName(type),
      startTs: startTs.toString(),
      commitTs: commitTs.toString(),
      committedMs: physicalMsOf(commitTs),
      ...(type === Op.Put && {
        ...truncated(value, whole === String(commitTs) ? Infinity : LISTED_BYTES),
        record: shownRecord(client, key, value, whole === String(commitTs)),
      }),
    })),
    ...(lock && { lock: lockInfo(lock) }),
  };
}

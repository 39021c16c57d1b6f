/**
 * The console's API for the entries of the key-value API. It reads and writes them with the functions of `kv-format`
 * that `open` uses, so the application can read whatever the console saves.
 */

import type { HttpUser } from '@tessera/access';
import { concatBytes, crc32, type KeySpan, laterStart, startsWith, toHex } from '@tessera/base';
import type { Client, Snapshot } from '@tessera/client';
import { keyLayoutOf, sharedServicesOf } from '@tessera/client/extension';
import { APP_NAME } from '@tessera/client-core/option-check';
import type { Apps, EntryChange, EntryDetail, EntryPage, ListedEntry } from '@tessera/dashboard/api';
import { formatLiteral, parseKeyLiteral, parseLiteral } from '@tessera/dashboard/literal';
import {
  decodeKey,
  deleteRecord,
  encodeValue,
  expiryOf,
  isLive,
  type KeyPart,
  Layout,
  namespaces,
  partsOf,
  putRecord,
} from '@tessera/kv-format';
import {
  API,
  HttpError,
  hexParam,
  keyspaceParam,
  type PdServiceHost,
  type RouteRequest,
  type Router,
} from '@tessera/pd/service-host';
import { type ConsoleClients, readerOf } from './clients.ts';
import { readableParts } from './key-pages.ts';
import { parsed, shownRecord } from './shown.ts';

/** These limits bound the work of one request, which the page repeats every few seconds. */
const APPS_MAX = 1000;
const PAGE_ENTRIES = 50;
/** A page also ends after this many keys, which include the expired ones, or after this many bytes of values. */
const PAGE_KEYS_MAX = 2000;
const PAGE_BYTES_MAX = 2 ** 22;
/** The search for longer prefixes makes at most this many scans, each of this many keys. */
const PREFIX_SCANS_MAX = 20;
const PREFIX_SCAN_KEYS = 32;
const PREFIXES_MAX = 20;

export function registerEntryPages(router: Router, pd: PdServiceHost, clients: ConsoleClients): void {
  const serve =
    <T>(work: (client: Client, request: RouteRequest) => Promise<T>) =>
    (request: RouteRequest): Promise<T> =>
      clients.use(request.user, keyspaceParam(request), (client) => work(client, request));
  router.on('GET', `${API}/entries/apps`, serve(listApps));
  router.on('GET', `${API}/entries`, serve(listEntries));
  router.on('GET', `${API}/entries/entry`, serve(readEntry));
  router.on('POST', `${API}/entries/entry`, async (request) => {
    if (!pd.settings.current['dashboard.allow-writes']) {
      throw new HttpError(403, 'editing entries is disabled: set dashboard.allow-writes to true');
    }
    await serve(request.query.has('stored') ? deleteMalformed : changeEntry)(request);
    return 'changed';
  });
}

async function listApps(client: Client, { user }: RouteRequest): Promise<Apps> {
  const apps: string[] = [];
  for await (const app of namespaces(readableSource(client, await client.snapshot(), user))) {
    if (apps.length === APPS_MAX) return { apps, isPartial: true };
    apps.push(app);
  }
  return { apps, isPartial: false };
}

/** Returns a view of a snapshot whose forward scans skip the keys that the user may not read. */
function readableSource(
  client: Client,
  snapshot: Pick<Snapshot, 'scan'>,
  user: HttpUser | undefined,
): Pick<Snapshot, 'scan'> {
  const keyspace = keyLayoutOf(client).prefix(false);
  async function* scan(options: KeySpan & { readonly limit: number }) {
    let { limit } = options;
    for (const part of readableParts(user, keyspace, options)) {
      for await (const pair of snapshot.scan({ ...options, ...part, limit })) {
        yield pair;
        if (--limit === 0) return;
      }
    }
  }
  return { scan } as Pick<Snapshot, 'scan'>;
}

/** Lists the entry whose key is the prefix, and those whose keys begin with it. */
async function listEntries(client: Client, request: RouteRequest): Promise<EntryPage> {
  const { layout, parts } = keyParam(request, 'prefix');
  const { source, nowMs } = await readerOf(client);
  const [first, { end }] = [layout.data.key(parts), layout.data.range(parts)];
  const start = laterStart(first, concatBytes(first, hexParam(request, 'cursor') ?? new Uint8Array()));
  const offset = layout.data.key([]).length;
  const page = { prefix: formatLiteral(parts), ...(await longerPrefixes(source, layout, parts)) };
  const entries: ListedEntry[] = [];
  let [keys, bytes] = [0, 0];
  for await (const { key, value } of source.scan({ start, end, limit: PAGE_KEYS_MAX + 1 })) {
    if (entries.length === PAGE_ENTRIES || keys++ === PAGE_KEYS_MAX || bytes > PAGE_BYTES_MAX) {
      return { ...page, entries, next: toHex(key.subarray(first.length)) };
    }
    bytes += value.length;
    if (!isLive(value, nowMs)) continue;
    const tuple = decodeKey(key, offset);
    entries.push({
      key: tuple?.length ? formatLiteral(tuple) : undefined,
      storedKey: toHex(key),
      value: shownRecord(client, key, value, false),
      valueBytes: value.length,
    });
  }
  return { ...page, entries };
}

/** Finds the prefixes with one more part under which there are entries. It seeks past the keys of each. */
async function longerPrefixes(
  source: Pick<Snapshot, 'scan'>,
  { data }: Layout,
  prefix: readonly KeyPart[],
): Promise<Pick<EntryPage, 'prefixes' | 'hasMorePrefixes'>> {
  const offset = data.key(prefix).length;
  const found = new Set<string>();
  let { start, end } = data.range(prefix);
  for (let scans = 0; scans < PREFIX_SCANS_MAX && found.size <= PREFIXES_MAX; scans++) {
    const pairs = await Array.fromAsync(source.scan({ start, end, limit: PREFIX_SCAN_KEYS, keyOnly: true }));
    for (const { key } of pairs) {
      const [part, more] = decodeKey(key, offset, 2) ?? [];
      const longer = part === undefined || more === undefined ? undefined : [...prefix, part];
      if (longer !== undefined) found.add(formatLiteral(longer));
      start = longer === undefined ? concatBytes(key, Uint8Array.of(0)) : data.range(longer).end;
    }
    if (pairs.length < PREFIX_SCAN_KEYS && found.size <= PREFIXES_MAX) {
      return { prefixes: [...found], hasMorePrefixes: false };
    }
  }
  return { prefixes: [...found].slice(0, PREFIXES_MAX), hasMorePrefixes: true };
}

async function readEntry(client: Client, request: RouteRequest): Promise<EntryDetail> {
  const { app, layout, parts } = keyParam(request, 'key');
  const key = layout.data.key(parts);
  const { source, nowMs } = await readerOf(client);
  const record = await source.get(key);
  const detail = { key: formatLiteral(parts), storedKey: toHex(key), version: versionOf(record, nowMs) };
  if (isLive(record, nowMs)) return { ...detail, value: shownRecord(client, key, record, true) };
  const why = whyNotCreatable(app);
  if (why !== undefined) return { ...detail, value: undefined, whyNotCreatable: why };
  const readable = readableSource(client, source, request.user);
  const others = await Array.fromAsync(readable.scan({ ...layout.data.range([]), limit: 1, keyOnly: true }));
  return { ...detail, value: undefined, ...(others.length === 0 && { isFirst: true }) };
}

/** An app whose name `open` rejects gets no new entries. Those that it has can be read, edited and deleted. */
function whyNotCreatable(app: string): string | undefined {
  const expected = APP_NAME(app);
  if (expected === undefined) return undefined;
  return `no application can open the app ${formatLiteral(app)}, because its name must be ${expected}`;
}

/** Saves an entry, which keeps its expiry time, or deletes it. */
async function changeEntry(client: Client, request: RouteRequest): Promise<void> {
  const { value, version } = (request.json() ?? {}) as EntryChange;
  if (typeof version !== 'string' || (value !== undefined && typeof value !== 'string')) {
    throw new HttpError(400, 'the body must have the version that was read, and a value unless the entry is deleted');
  }
  const { app, layout, parts } = keyParam(request, 'key');
  const key = layout.data.key(parts);
  const record = value === undefined ? undefined : encodeValue(parsed('value', parseLiteral, value));
  const why = record !== undefined && version === '' ? whyNotCreatable(app) : undefined;
  if (why !== undefined) throw new HttpError(400, why);
  await client.transaction(async (txn) => {
    const nowMs = sharedServicesOf(client).clock.steadyMs(txn.startTs);
    const old = await txn.get(key);
    if (versionOf(old, nowMs) !== version) {
      throw new HttpError(409, `the entry ${formatLiteral(parts)} has changed since it was loaded; load it again`);
    }
    if (record === undefined) deleteRecord(txn, layout, key, old);
    else putRecord(txn, layout, key, record, isLive(old, nowMs) ? expiryOf(old) : undefined, old);
  });
}

/** Deletes an entry by its stored key, which must not be a tuple. No call of the application can name such a key. */
async function deleteMalformed(client: Client, request: RouteRequest): Promise<void> {
  const { layout } = keyParam(request, 'prefix');
  const [key = new Uint8Array(), prefix] = [hexParam(request, 'stored'), layout.data.key([])];
  const { value } = (request.json() ?? {}) as EntryChange;
  if (value !== undefined || !startsWith(key, prefix) || decodeKey(key, prefix.length)?.length) {
    throw new HttpError(400, 'the parameter stored only deletes an entry of the app whose key is unreadable; use key');
  }
  await client.transaction(async (txn) => deleteRecord(txn, layout, key, await txn.get(key)));
}

function versionOf(record: Uint8Array | undefined, nowMs: number): string {
  return isLive(record, nowMs) ? `${record.length}-${crc32(record)}` : '';
}

/** The parts are validated when they are encoded. Only a prefix may be empty. */
function keyParam(
  { query }: RouteRequest,
  name: 'key' | 'prefix',
): { app: string; layout: Layout; parts: readonly KeyPart[] } {
  const { app = query.get('app'), parts } = parsed(name, parseKeyLiteral, query.get(name) || '[]');
  if (!app) throw new HttpError(400, 'the parameter app is missing; set it to the name of an app');
  if (name === 'key' && parts.length === 0) throw new HttpError(400, 'a key must have at least one part, but it is []');
  return { app, layout: new Layout(app), parts: partsOf(parts as KeyPart[]) };
}

/**
 * The one definition of what a cluster holds. Commands that work on "all data" use it instead of their own rules.
 *
 *   API V1   transactional keys and raw keys, each over the whole key range
 *   API V2   for each keyspace, transactional keys ('x' + ID) and raw keys ('r' + ID),
 *            and the transactional keys of API V1 clients, which begin with 'm' or 't'
 *   PD       keyspaces, users, placement rules, resource groups, label rules and the keys of applications
 *
 * Tables are transactional keys: each transactional data set has its own catalog (`catalog.ts` in the client). All transactional
 * keys lie in {@link ALL_KEYS}, where requests of API V1 reach their locks in either version. GC relies on that.
 */

import {
  ALL_KEYS,
  concatBytes,
  equalBytes,
  fromUtf8,
  type KeyRange,
  prefixEnd,
  prefixRange,
  settleAll,
  successor,
} from '@tessera/base';
import { type Client, RequestRejectedError } from '@tessera/client';
import { detectApiVersion } from '@tessera/client/api-version';
import { requestPd } from '@tessera/client/channels';
import { inKeyspace, visitRawRanges } from '@tessera/client/extension';
import { findEncodedEnd, keyspacePrefix, RAW_KEY_BYTE, TIDB_KEY_BYTES, TIMESTAMP_BYTES } from '@tessera/codec';
import { isWrongColumnFamily } from '@tessera/codec/error-texts';
import { type KeyspaceInfo, listKeyspaces } from '@tessera/pd-client';
import {
  AFFINITY_RULES,
  type ApplicationKeys,
  readGroupsAndLabels,
  scanPrefix,
} from '@tessera/pd-client/application-keys';
import { OTHER_KEYS_BYTES_MAX, readOtherKeys } from './other-keys.ts';

/** The keys that one kind of client reaches. `client.inKeyspace(keyspace?.id)` is such a client. */
export interface DataSet extends KeyRange {
  readonly isRaw: boolean;
  readonly keyspace: KeyspaceInfo | undefined;
}

export interface Inventory {
  readonly apiVersion: 1 | 2;
  /** The list is empty in API V1. */
  readonly keyspaces: readonly KeyspaceInfo[];
}

/** Users and placement rules, in the JSON form of PD's HTTP API. PD never returns the tokens of users. */
export interface ClusterMetadata {
  readonly users: readonly { readonly name: string; readonly grants: unknown; readonly common_names: unknown }[];
  readonly placementGroups: readonly PlacementGroup[];
  /**
   * Resource groups, label rules and the keys of applications. Backups before `SINCE.applicationKeys` do not have them.
   */
  readonly keys?: ApplicationKeys | undefined;
  /** Names what else PD holds for applications, which cannot be carried to another cluster. */
  readonly omitted?: readonly string[] | undefined;
}

export interface PlacementGroup {
  readonly group_id: string;
  readonly group_index: number;
  readonly group_override: boolean;
  readonly rules: readonly { readonly id: string }[];
}

export const TOO_MANY_KEYS: string = `etcd keys of applications (more than ${OTHER_KEYS_BYTES_MAX >> 20} MiB)`;
const PAGE_KEYS = 4096;
/** Hundreds of regions can be searched at once, so the pages shrink if more than `LARGE_PAGES` are in flight. */
const SEARCH_PAGE_KEYS_MIN = 1024;
const SEARCH_PAGE_KEYS_MAX = 8192;
const LARGE_PAGES = 8;
/** One client reads this many keys in a fraction of a second, whereas all commit records of a cluster could take hours. */
const INSPECTED_KEYS_MAX = 16 * PAGE_KEYS;
/** PD responds to the creation of a keyspace only after its regions have been split. */

export async function readInventory(client: Client): Promise<Inventory> {
  const apiVersion = await detectApiVersion(client);
  return { apiVersion, keyspaces: apiVersion === 2 ? await listKeyspaces(client.pd) : [] };
}

/** Returns all data sets, the transactional ones first. The very first is that of a client without options. */
export function dataSetsOf({ apiVersion, keyspaces }: Inventory): DataSet[] {
  if (apiVersion === 1) return [false, true].map((isRaw) => ({ ...ALL_KEYS, isRaw, keyspace: undefined }));
  const ofKeyspaces = (isRaw: boolean): DataSet[] =>
    keyspaces.map((keyspace) => ({
      ...prefixRange(keyspacePrefix(isRaw ? 'raw' : 'txn', keyspace.id)),
      isRaw,
      keyspace,
    }));
  const ofV1 = TIDB_KEY_BYTES.map((byte) => ({
    ...prefixRange(Uint8Array.of(byte)),
    isRaw: false,
    keyspace: undefined,
  }));
  return [...ofKeyspaces(false), ...ofV1, ...ofKeyspaces(true)];
}

/** Returns the range that contains the raw keys of all present and future keyspaces. */
export function allRawKeys(apiVersion: 1 | 2): KeyRange {
  return apiVersion === 1 ? ALL_KEYS : prefixRange(Uint8Array.of(RAW_KEY_BYTE));
}

export function describeDataSet({ isRaw, keyspace, startKey }: DataSet): string {
  const kind = `${isRaw ? 'raw' : 'transactional'} keys`;
  if (keyspace !== undefined) return `${kind} in keyspace "${keyspace.name}"`;
  return startKey.length === 0 ? kind : `API V1 keys that begin with "${fromUtf8(startKey)}"`;
}

/** Whether the data set has at least one visible key. */
export async function hasKeys(anyClient: Client, set: DataSet, signal?: AbortSignal): Promise<boolean> {
  const client = inKeyspace(anyClient, set.keyspace?.id);
  const isV1Cluster = set.startKey.length === 0;
  const first = { limit: 1, keyOnly: true, signal };
  if (set.isRaw) {
    if (isV1Cluster) return await hasUnversionedKeys(client, signal);
    for await (const _ of client.raw.scan(first)) return true;
    return false;
  }
  if (isV1Cluster && !(await hasCommitRecords(client))) return false;
  const bounds = set.keyspace === undefined && !isV1Cluster && { start: set.startKey, end: scanEndOf(set) };
  for await (const _ of (await client.snapshot()).scan({ ...first, ...bounds })) return true;
  return false;
}

/** In API V1, the raw keys are among those of all long values, so the regions are searched concurrently. */
async function hasUnversionedKeys(client: Client, outer: AbortSignal | undefined): Promise<boolean> {
  const found = new AbortController();
  let searches = 0;
  await visitRawRanges(client, outer, async ({ start, end }) => {
    const signal = AbortSignal.any(outer === undefined ? [found.signal] : [found.signal, outer]);
    searches++;
    for (let from: Uint8Array | undefined = start; from !== undefined;) {
      const limit = Math.max(
        SEARCH_PAGE_KEYS_MIN,
        Math.floor(SEARCH_PAGE_KEYS_MAX / Math.ceil(searches / LARGE_PAGES)),
      );
      const keys: Uint8Array[] = [];
      const options = { start: from, ...(end.length > 0 && { end }), keyOnly: true, limit, pageSize: limit, signal };
      for await (const page of client.raw.scanStoredRows(options)) for (const { key } of page) keys.push(key);
      if (!keys.every(isVersionedKey)) found.abort();
      const last = keys[limit - 1];
      from = last && successor(last);
    }
    searches--;
  }).catch((error: unknown) => {
    if (!found.signal.aborted) throw error;
  });
  return found.signal.aborted;
}

/** A store of API V2 rejects a scan from "m" to "n", because both ends must have the same first byte. */
export function scanEndOf({ startKey, endKey }: KeyRange): Uint8Array {
  const isWholePrefix = startKey.length === 1 && equalBytes(endKey, prefixEnd(startKey));
  return isWholePrefix ? concatBytes(startKey, new Uint8Array(256).fill(0xff)) : endKey;
}

/**
 * Whether a cluster of API V1 has ever committed a transaction whose record remains. It sends no transactional request,
 * because TiKV rejects those in regions whose boundaries are raw keys.
 */
export async function hasCommitRecords(client: Client): Promise<boolean> {
  try {
    for await (const _ of inKeyspace(client, undefined).raw.scanStoredRows({ cf: 'write', limit: 1, keyOnly: true }))
      return true;
  } catch (error) {
    // Stores with TTL have neither transactions nor other column families.
    if (!(error instanceof RequestRejectedError && isWrongColumnFamily(error.message))) throw error;
  }
  return false;
}

/**
 * Returns the column families other than the default one that have raw keys, which only API V1 allows. It recognizes
 * them by their form, and inspects a limited number of keys at each end of a column family.
 */
export async function otherRawColumnFamilies(anyClient: Client, signal?: AbortSignal): Promise<string[]> {
  const { raw } = inKeyspace(anyClient, undefined);
  const hasRawKeys = async (cf: string, isTransactional: (key: Uint8Array) => boolean): Promise<boolean> => {
    for (const reverse of [false, true]) {
      let seen = 0;
      const options = { cf, reverse, keyOnly: true, limit: INSPECTED_KEYS_MAX, pageSize: PAGE_KEYS, signal };
      for await (const page of raw.scanStoredRows(options)) {
        if (page.some(({ key }) => !isTransactional(key))) return true;
        seen += page.length;
      }
      if (seen < INSPECTED_KEYS_MAX) break;
    }
    return false;
  };
  try {
    const found = await settleAll([
      hasRawKeys('lock', (key) => findEncodedEnd(key) === key.length),
      hasRawKeys('write', isVersionedKey),
    ]);
    return ['lock', 'write'].filter((_, i) => found[i]);
  } catch (error) {
    // Stores with TTL have no other column families.
    if (error instanceof RequestRejectedError && isWrongColumnFamily(error.message)) return [];
    throw error;
  }
}

/** In API V1, the stored rows and TiKV's raw scans include the long values of transactions. Their keys are encoded and have a timestamp. */
export function isVersionedKey(key: Uint8Array): boolean {
  return key.length > TIMESTAMP_BYTES && findEncodedEnd(key) === key.length - TIMESTAMP_BYTES;
}

/** The default placement rule is left out, because it describes the stores of a cluster and not its data. */
export async function readClusterMetadata(client: Client): Promise<ClusterMetadata> {
  const list = async <T>(path: string): Promise<T[]> => {
    const { status, text } = await requestPd(client, 'GET', path);
    // TiKV's PD has no users, and placement rules may be disabled.
    if (status === 404 || status === 412) return [];
    if (status !== 200) throw new RequestRejectedError(`PD responded to GET ${path} with HTTP ${status}: ${text}`);
    return JSON.parse(text) ?? [];
  };
  const { pd, clusterId } = client;
  const [users, allGroups, others, affinityRule, hasFeeds, groupsAndLabels] = await settleAll([
    list<ClusterMetadata['users'][number]>('/pd/api/v1/users'),
    list<PlacementGroup>('/pd/api/v1/config/placement-rule'),
    readOtherKeys(pd),
    scanPrefix(pd, `/pd/${clusterId}/${AFFINITY_RULES}`).next(),
    hasChangefeeds(pd),
    readGroupsAndLabels(pd, clusterId),
  ]);
  const groups = allGroups.map((group) => ({
    ...group,
    rules: (group.rules ?? []).filter(({ id }) => group.group_id !== 'pd' || id !== 'default'),
  }));
  const omitted = others === undefined ? [TOO_MANY_KEYS] : [];
  if (affinityRule.done !== true) omitted.push('affinity groups');
  if (hasFeeds) omitted.push('TiCDC changefeeds');
  return {
    keys: { ...groupsAndLabels, ...others },
    omitted,
    users: users.map(({ name, grants, common_names }) => ({ name, grants, common_names })),
    placementGroups: groups.filter(({ rules }) => rules.length > 0),
  };
}

/** TiCDC keeps the keys of its servers and its upstream after the last changefeed was removed. */
export async function hasChangefeeds(pd: Client['pd']): Promise<boolean> {
  for await (const { key } of scanPrefix(pd, '/tidb/cdc/')) if (key.includes('/changefeed/info/')) return true;
  return false;
}

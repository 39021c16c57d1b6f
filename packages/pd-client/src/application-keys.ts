/**
 * The keys that PD holds for applications, as opposed to those that describe its own servers. Backups, logs and copies
 * carry them. Tessera's PD and TiKV's use the same names:
 *
 *   resource_group/settings/NAME, resource_group/keyspace/...   resource groups, and the limits of keyspaces
 *   /pd/CLUSTER/region_label/ID                                 region label rules, carried as `region_label/ID`
 *   all other keys without a lease, except `NOT_CARRIED`        the global config, and whatever else clients store
 */

import { fromLatin1, latin1, prefixEnd } from '@tessera/base';
import { RESERVED_PREFIXES } from '@tessera/codec';
import type { PdClient } from './pd-client.ts';

export const LABEL_RULES = 'region_label/';
export const RESOURCE_GROUPS = 'resource_group/';
/** An affinity group names stores of its cluster, so neither it nor this label rule of it is carried. */
export const AFFINITY_RULES: string = `${LABEL_RULES}affinity_group/`;

/** The state of running servers: that of PD, of Tessera's commands, and the elections and notifications of TiDB. */
const NOT_CARRIED = [
  '/client/url-mapping/',
  '/keyspaces/tidb/',
  '/ms/',
  '/pd/',
  ...RESERVED_PREFIXES,
  '/tidb/',
  '/tiflash/',
  '/topology/',
  LABEL_RULES,
  RESOURCE_GROUPS,
  'tidb/',
];
const PAGE_KEYS = 256;
/** The keys become a part of a manifest, which is held in memory. */
export const OTHER_KEYS_BYTES_MAX: number = 4 * 1024 * 1024;

/** Values in Base64, by key as a latin1 string. */
export type ApplicationKeys = Readonly<Record<string, string>>;

interface Pair {
  readonly key: string;
  readonly value: Buffer;
}

async function* scan(pd: PdClient, start: Uint8Array, rangeEnd: Uint8Array): AsyncGenerator<Pair> {
  // The meta storage service of TiKV's PD does not return leases.
  const { KV } = await import('@tessera/proto/etcdserverpb');
  for (let key = start, more = true; more; ) {
    const page = await pd.callWithoutHeader(KV.Range, { key, rangeEnd, limit: PAGE_KEYS });
    const pairs = page.kvs.map((pair) => ({
      key: latin1(pair.key),
      value: Buffer.from(pair.value),
      lease: pair.lease,
    }));
    yield* pairs.filter(({ lease }) => BigInt(lease) === 0n);
    [key, more] = [fromLatin1(`${pairs.at(-1)?.key}\0`), page.more && pairs.length > 0];
  }
}

export function scanPrefix(pd: PdClient, prefix: string): AsyncGenerator<Pair> {
  return scan(pd, fromLatin1(prefix), prefixEnd(fromLatin1(prefix)));
}

/** Returns the resource groups and the label rules. Rules that PD derives from keyspaces or that expire are left out. */
export async function readGroupsAndLabels(pd: PdClient, clusterId: bigint): Promise<ApplicationKeys> {
  const found: Record<string, string> = {};
  for await (const { key, value } of scanPrefix(pd, RESOURCE_GROUPS)) {
    if (/^resource_group\/(settings|keyspace\/(settings|service_limits))\//.test(key))
      found[key] = value.toString('base64');
  }
  const root = `/pd/${clusterId}/`;
  for await (const { key, value } of scanPrefix(pd, root + LABEL_RULES)) {
    const isDerived = key.startsWith(`${root}${LABEL_RULES}keyspaces/`) || key.startsWith(root + AFFINITY_RULES);
    if (!isDerived && !/"ttl":"[^"]/.test(value.toString())) found[key.slice(root.length)] = value.toString('base64');
  }
  return found;
}

/** Returns the keys that clients have stored, or undefined if they exceed {@link OTHER_KEYS_BYTES_MAX}. */
export async function readOtherKeys(pd: PdClient): Promise<ApplicationKeys | undefined> {
  const found: [string, string][] = [];
  let bytes = 0;
  // For etcd, a zero byte is the first key as a start, and no bound as an end.
  const unbounded = Uint8Array.of(0);
  const prefixes = NOT_CARRIED.toSorted().map(fromLatin1);
  for (const [i, start] of [unbounded, ...prefixes.map((prefix) => prefixEnd(prefix))].entries()) {
    for await (const { key, value } of scan(pd, start, prefixes[i] ?? unbounded)) {
      bytes += key.length + value.length;
      if (bytes > OTHER_KEYS_BYTES_MAX) return undefined;
      found.push([key, value.toString('base64')]);
    }
  }
  return Object.fromEntries(found);
}

/** Whether {@link readOtherKeys} would return this key. */
export function isOtherKey(key: string): boolean {
  return !NOT_CARRIED.some((prefix) => key.startsWith(prefix));
}

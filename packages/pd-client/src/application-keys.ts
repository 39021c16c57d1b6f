/**
 * The keys that PD holds for applications, as opposed to those that describe its own servers. Backups, logs and copies
 * carry them. Tessera's PD and TiKV's use the same names:
 *
 *   resource_group/settings/NAME, resource_group/keyspace/...   resource groups, and the limits of keyspaces
 *   /pd/CLUSTER/region_label/ID                                 region label rules, carried as `region_label/ID`
 *   all other keys without a lease                              see `other-keys.ts` in the backup package
 */

import { fromLatin1, latin1, prefixEnd } from '@tessera/base';
import type { PdClient } from './pd-client.ts';

export const LABEL_RULES = 'region_label/';
export const RESOURCE_GROUPS = 'resource_group/';
/** An affinity group names stores of its cluster, so neither it nor this label rule of it is carried. */
export const AFFINITY_RULES: string = `${LABEL_RULES}affinity_group/`;

const PAGE_KEYS = 256;
/** Values in Base64, by key as a latin1 string. */
export type ApplicationKeys = Readonly<Record<string, string>>;

interface Pair {
  readonly key: string;
  readonly value: Buffer;
}

/** Yields the keys without a lease. */
export async function* scanRange(pd: PdClient, start: Uint8Array, rangeEnd: Uint8Array): AsyncGenerator<Pair> {
  // The meta storage service of TiKV's PD does not return leases.
  const { KV } = await import('@tessera/proto/etcdserverpb');
  for (let key = start, more = true; more;) {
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
  return scanRange(pd, fromLatin1(prefix), prefixEnd(fromLatin1(prefix)));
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

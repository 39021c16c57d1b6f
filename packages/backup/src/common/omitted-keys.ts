/** Finds what a command leaves out if it covers only a part of the cluster. */

import { plural, runConcurrently } from '@tessera/base';
import { type Client, ClientError } from '@tessera/client';
import { LABEL_RULES, RESOURCE_GROUPS } from '@tessera/pd-client/application-keys';
import {
  type ClusterMetadata,
  type DataSet,
  dataSetsOf,
  describeDataSet,
  hasKeys,
  type Inventory,
  otherRawColumnFamilies,
} from './inventory.ts';
import { isOtherKey } from './other-keys.ts';

export type KeyKind = 'raw' | 'transactional';

/** A message names this many data sets, and counts the others. */
const NAMED_MAX = 10;
const SETS_AT_ONCE = 16;

/** Returns the data sets that have keys and that are not covered. */
export async function findOmittedKeys(
  client: Client,
  inventory: Inventory,
  isCovered: (set: DataSet) => boolean,
  signal?: AbortSignal,
): Promise<DataSet[]> {
  // A command must not fail because data that it does not need is unavailable.
  const assumeKeys = (error: unknown): boolean => {
    signal?.throwIfAborted();
    if (error instanceof ClientError) return true;
    throw error;
  };
  const sets = dataSetsOf(inventory).filter((set) => !isCovered(set));
  const omitted = new Set<DataSet>();
  await runConcurrently(sets, SETS_AT_ONCE, async (set) => {
    if (await hasKeys(client, set, signal).catch(assumeKeys)) omitted.add(set);
  });
  return sets.filter((set) => omitted.has(set));
}

/** Lists data sets and metadata for a message. The result is empty if there are none. */
export function listContents(sets: readonly DataSet[], metadata?: ClusterMetadata): string {
  const names = sets.slice(0, NAMED_MAX).map(describeDataSet);
  if (sets.length > NAMED_MAX) names.push(`${plural(sets.length - NAMED_MAX, 'more set')} of keys`);
  if (metadata !== undefined && metadata.users.length > 0) names.push('users');
  if (metadata !== undefined && metadata.placementGroups.length > 0) names.push('placement rules');
  const keys = Object.keys(metadata?.keys ?? {});
  if (keys.some((key) => key.startsWith(RESOURCE_GROUPS))) names.push('resource groups');
  if (keys.some((key) => key.startsWith(LABEL_RULES))) names.push('region label rules');
  if (keys.some(isOtherKey)) names.push('etcd keys of applications');
  return names.join(', ');
}

/** Returns a warning if PD holds something for applications that no backup or copy carries. */
export function warnOfPdContents({ omitted = [] }: ClusterMetadata): string[] {
  return omitted.map((what) => `the source's PD also has ${what}, which backups and copies do not include`);
}

/** Returns a warning about data that exists, and which `consequence`. Returns none if there is no such data. */
export function warnOfOmitted(consequence: string, sets: readonly DataSet[], metadata?: ClusterMetadata): string[] {
  const list = listContents(sets, metadata);
  return list === '' ? [] : [`the database also has ${list}, which ${consequence}`];
}

/** Returns a warning if there are raw keys outside the default column family, which no backup contains. */
export async function warnOfColumnFamilies(
  client: Client,
  inventory: Inventory,
  signal?: AbortSignal,
): Promise<string[]> {
  if (inventory.apiVersion === 2) return [];
  const limit = 'a backup contains only the raw keys of the default column family';
  try {
    const names = await otherRawColumnFamilies(client, signal);
    return names.map((name) => `the raw keys in column family "${name}" are not in this backup: ${limit}`);
  } catch (error) {
    signal?.throwIfAborted();
    if (!(error instanceof ClientError)) throw error;
    return [`${limit}, and the others could not be checked for raw keys: ${error.message}`];
  }
}

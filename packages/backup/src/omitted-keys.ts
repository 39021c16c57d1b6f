/** Finds what a command leaves out if it covers only a part of the cluster. */
import { type Client, ClientError } from '@tessera/client';
import {
  type ClusterMetadata,
  type DataSet,
  dataSetsOf,
  describeDataSet,
  hasKeys,
  type Inventory,
  otherRawColumnFamilies,
} from '@tessera/client/inventory';

export type KeyKind = 'raw' | 'transactional';

/** A message names this many data sets, and counts the others. */
const NAMED_MAX = 10;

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
  const omitted: DataSet[] = [];
  for (const set of dataSetsOf(inventory)) {
    if (!isCovered(set) && (await hasKeys(client, set, signal).catch(assumeKeys))) omitted.push(set);
  }
  return omitted;
}

/** Lists data sets and metadata for a message. The result is empty if there are none. */
export function listContents(sets: readonly DataSet[], metadata?: ClusterMetadata): string {
  const names = sets.slice(0, NAMED_MAX).map(describeDataSet);
  if (sets.length > NAMED_MAX) names.push(`${sets.length - NAMED_MAX} more sets of keys`);
  if (metadata !== undefined && metadata.users.length > 0) names.push('users');
  if (metadata !== undefined && metadata.placementGroups.length > 0) names.push('placement rules');
  return names.join(', ');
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

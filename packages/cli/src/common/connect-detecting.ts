/** Connects a command that works on one data set, and chooses the API version if the command line does not. */

import type { Client, ConnectOptions } from '@tessera/client';
import { keyModeOf } from '@tessera/codec';

/** The kind of keys that a command works on. */
export type KeyKind = 'raw' | 'transactional';

/**
 * With `kind`, a client of API V1 is replaced by one of the default keyspace if the stores use API V2. Transactional
 * commands stay with API V1 if the cluster has such keys, because those are what they have always reached.
 */
export async function connectDetecting(options: ConnectOptions, kind: KeyKind | undefined): Promise<Client> {
  // Imported lazily, because commands that only call PD do not need the client.
  const { connect } = await import('@tessera/client');
  const client = await connect(options);
  if (kind === undefined || options.apiVersion === 2) return client;
  try {
    if (!(await needsKeyspace(client, kind))) return client;
  } catch (error) {
    await client.close();
    throw error;
  }
  await client.close();
  return await connect({ ...options, apiVersion: 2 });
}

/** Whether a command should use the default keyspace instead of this client of API V1. */
export async function needsKeyspace(client: Client, kind: KeyKind): Promise<boolean> {
  const { detectApiVersion, isPermissionDenied } = await import('@tessera/client/api-version');
  const { dataSetsOf, hasKeys } = await import('@tessera/backup/inventory');
  try {
    if ((await detectApiVersion(client)) === 1) return false;
    for (const set of kind === 'raw' ? [] : dataSetsOf({ apiVersion: 2, keyspaces: [] })) {
      if (await hasKeys(client, set)) return false;
    }
    return true;
  } catch (error) {
    // A user whose role is limited to a prefix may not read the keys that the detection needs.
    if (isPermissionDenied(error)) return false;
    throw error;
  }
}

/** Whether stores of API V2 accept this transactional key from a client of API V1: it begins with "m" or "t". */
export function isV1KeyInV2(key: Uint8Array): boolean {
  return keyModeOf(key) === 'tidb';
}

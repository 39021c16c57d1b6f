/**
 * Detects the API version of the stores with one raw read of API V2. A store of another version rejects the read, and
 * names its own version in the error. RawGetKeyTTL must not be the probe, because a TiKV without TTL panics on it.
 */

import type { CallOptions, Snapshot } from '@tessera/client-core';
import { isPermissionDenied } from '@tessera/client-core';
import { RequestRejectedError } from '@tessera/client-core/errors';
import { DEFAULT_KEYSPACE_ID, type RawApi, TIDB_KEY_BYTES } from '@tessera/codec';
import { storageApiIn, WRONG_API_VERSION, WRONG_KEY_MODE } from '@tessera/codec/error-texts';
import { hasCatalog } from '@tessera/tables/catalog';
import type { Client } from './client.ts';
import { inKeyspace, keyLayoutOf } from './extension.ts';

/** Returns the format of the stores' data, whichever version the client was opened with. */
export async function detectStorageApi(client: Client): Promise<RawApi> {
  try {
    await inKeyspace(client, keyLayoutOf(client).keyspaceId ?? DEFAULT_KEYSPACE_ID).raw.get('api-version');
    return 'V2';
  } catch (error) {
    const api = isWrongApiVersion(error) ? storageApiIn(error.message) : undefined;
    if (api === undefined) throw error;
    return api;
  }
}

/** Returns the `apiVersion` with which a client reaches all data of the stores. */
export async function detectApiVersion(client: Client): Promise<1 | 2> {
  return (await detectStorageApi(client)) === 'V2' ? 2 : 1;
}

export function isWrongApiVersion(error: unknown): error is RequestRejectedError {
  return error instanceof RequestRejectedError && WRONG_API_VERSION.isIn(error.message);
}

export { isPermissionDenied };

/** 'V1 in V2' can use tables, but no entries, locks or queues. */
export type KeyChoice = 'V1' | 'DEFAULT' | 'V1 in V2';

/**
 * Chooses the keys of a cluster for a handle of the key-value API that names no keyspace.
 *
 * On stores of API V2 it uses the keyspace DEFAULT, as a directory does. Those stores also accept keys of API V1 that
 * begin with "m" or "t", where releases before `SINCE.defaultKeyspace` put the tables of such a handle. Data that
 * exists decides, in this order, so that a TiDB server that joins later does not move an application away from its
 * data:
 *
 *   1. tables in API V1: API V1    2. keys in DEFAULT: DEFAULT    3. other keys in API V1: API V1    4. none: DEFAULT
 *
 * `client` uses API V1. `ownKey` is a key of the handle's namespace, which a restricted user may read too.
 */
export async function chooseKeys(client: Client, ownKey: Uint8Array, options: CallOptions): Promise<KeyChoice> {
  const v1 = await client.snapshot(undefined, options);
  try {
    await v1.get(ownKey, options);
    return 'V1';
  } catch (error) {
    if (!(error instanceof RequestRejectedError)) throw error;
    if (!WRONG_KEY_MODE.isIn(error.message)) {
      if (isPermissionDenied(error) || (await detectApiVersion(client)) === 1) return 'V1';
      throw error;
    }
  }
  try {
    if (await hasCatalog(v1)) return 'V1 in V2';
    if (await hasKeys(await inKeyspace(client, DEFAULT_KEYSPACE_ID).snapshot(), options)) return 'DEFAULT';
    for (const byte of TIDB_KEY_BYTES) {
      // Both ends of a scan must have the same first byte.
      const range = { start: Uint8Array.of(byte), end: Uint8Array.of(byte, 0xff, 0xff, 0xff, 0xff) };
      if (await hasKeys(v1, { ...options, ...range })) return 'V1 in V2';
    }
    return 'DEFAULT';
  } catch (error) {
    // The role of a restricted user names keys of API V1.
    if (isPermissionDenied(error)) return 'V1 in V2';
    throw error;
  }
}

async function hasKeys(snapshot: Snapshot, range: Parameters<Snapshot['scan']>[0]): Promise<boolean> {
  for await (const _ of snapshot.scan({ ...range, limit: 1, keyOnly: true })) return true;
  return false;
}

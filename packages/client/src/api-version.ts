/**
 * Detects the API version of the stores with one raw read of API V2. A store of another version rejects the read, and
 * names its own version in the error. RawGetKeyTTL must not be the probe, because a TiKV without TTL panics on it.
 */

import { DEFAULT_KEYSPACE_ID, type RawApi } from '@tessera/codec';
import type { Client } from './client.ts';
import { RequestRejectedError } from './common/errors.ts';
import { contextOf, inKeyspace } from './extension.ts';

/** TiKV has a sentence and a debug form for this error. */
const WRONG_VERSION = /api version in request does not match|ApiVersionNotMatched/i;
const STORE_VERSION = /storage(?:_api_version)?: (V1ttl|V1)\b/;

/** Returns the format of the stores' data, whichever version the client was opened with. */
export async function detectStorageApi(client: Client): Promise<RawApi> {
  try {
    await inKeyspace(client, contextOf(client).keyspaceId ?? DEFAULT_KEYSPACE_ID).raw.get('api-version');
    return 'V2';
  } catch (error) {
    const api = isWrongApiVersion(error) ? STORE_VERSION.exec(error.message)?.[1] : undefined;
    if (api !== 'V1' && api !== 'V1ttl') throw error;
    return api;
  }
}

/** Returns the `apiVersion` with which a client reaches all data of the stores. */
export async function detectApiVersion(client: Client): Promise<1 | 2> {
  return (await detectStorageApi(client)) === 'V2' ? 2 : 1;
}

export function isWrongApiVersion(error: unknown): error is RequestRejectedError {
  return error instanceof RequestRejectedError && WRONG_VERSION.test(error.message);
}

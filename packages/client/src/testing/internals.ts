/** The parts of a client that only tests reach. */

import type { ClientCore } from '@tessera/client-core';
import { RawClient, V1_KEYS, v2Keys } from '@tessera/client-core';
import type { Client } from '../client.ts';
import { PARTS } from '../client-parts.ts';

export { Latches } from '@tessera/client-core';
export { PARTS };

export function coreOf(client: Client): ClientCore {
  return client[PARTS].watching.txn.core;
}

/** Returns a raw API that shares the client's connections and region cache, but not its order of calls. */
export function independentRaw(client: Client): RawClient {
  const { watching, context } = client[PARTS];
  const keys = context.keyspaceId === undefined ? V1_KEYS : v2Keys('raw', context.keyspaceId);
  return new RawClient(watching.router, keys, watching);
}

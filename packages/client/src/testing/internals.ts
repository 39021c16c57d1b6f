/** The parts of a client that only tests reach. */
import type { Client } from '../client.ts';
import { PARTS } from '../client-parts.ts';
import type { ClientCore } from '../common/client-core.ts';
import { V1_KEYS, v2Keys } from '../common/key-space.ts';
import { RawClient } from '../raw/raw-client.ts';

export { CallOrder } from '../common/call-order.ts';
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

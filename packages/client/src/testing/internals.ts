/** The parts of a client that only tests reach. */
import type { Client } from '../client.ts';
import { PARTS } from '../client-parts.ts';
import type { ClientCore } from '../common/client-core.ts';

export { PARTS };

export function coreOf(client: Client): ClientCore {
  return client[PARTS].watching.txn.core;
}

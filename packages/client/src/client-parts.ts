/** The parts of a client that `extension.ts` reaches. This file loads none of the client's code. */

import type { InternalClient, WatchContext } from '@tessera/client-core';
import type { ClientContext } from './client-context.ts';

/** The key of a client's {@link ClientParts}. It is registered, because a test runner may load this module twice. */
export const PARTS: unique symbol = Symbol.for('tessera.client.parts');

export interface ClientParts<Client extends { watch: unknown }> {
  readonly context: ClientContext;
  readonly watching: WatchContext;
  /** Its calls are allowed in the callback of a transaction. */
  readonly internal: InternalClient & Pick<Client, 'watch'>;
  /** Returns a client for a keyspace. With `changes`, it has its own connections to the stores. */
  derive(
    keyspaceId: number | undefined,
    changes?: { name: string; timeoutMs: number } | { passesRangeFences: true },
  ): Client;
}

/** Keyspaces of an embedded API V2 database. Their IDs are assigned in creation order. */

import assert from 'node:assert/strict';
import { fromUtf8, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { portsOf } from '@tessera/client/extension';

/** The PD address of every embedded database, on its private in-memory network. */
const PD = '127.0.0.1:2379';

export async function makeKeyspace(db: Client, name: string): Promise<Client> {
  const env = portsOf(db);
  const body = utf8(JSON.stringify({ name }));
  const url = `http://${PD}/pd/api/v2/keyspaces`;
  const made = await env.network.request(url, { method: 'POST', body, timeoutMs: 60_000 });
  assert.equal(made.status, 200, fromUtf8(made.body));
  return await connect({ pdEndpoints: [PD], env, apiVersion: 2, keyspace: name });
}

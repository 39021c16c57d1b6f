/** Writes or deletes one key from the console, as a raw write or as a single-key transaction. */

import type { HttpUser } from '@tessera/access';
import { startsWith } from '@tessera/base';
import type { Client } from '@tessera/client';
import { inspectorOf } from '@tessera/client/extension';
import { ALL_TABLES_PREFIX, KEYSPACE_ID_MAX, KV_PREFIX } from '@tessera/codec';
import type { KeyChange, KeyMode } from '@tessera/dashboard/api';
import { bytesOf, HttpError } from '@tessera/pd/service-host';
import type { ConsoleClients } from './clients.ts';

/**
 * Returns why the bytes of a key must not be changed, if they have a format or an index that an edit would break.
 * Under API V1, raw keys can share a column family with the long values of transactions, whose keys begin in the same way.
 */
export function whyReadOnly(mode: KeyMode, keyspace: number | undefined, key: Uint8Array): string | undefined {
  if (mode === 'raw' && keyspace !== undefined) return undefined;
  if (startsWith(key, KV_PREFIX)) return 'the key belongs to an app; change its data on the Entries or Queues page';
  if (startsWith(key, ALL_TABLES_PREFIX)) return 'the key belongs to a table; change its rows with db.table()';
  return undefined;
}

export async function changeKey(clients: ConsoleClients, user: HttpUser | undefined, change: KeyChange): Promise<void> {
  const { mode, keyspace, key: keyHex, value: valueHex } = change ?? {};
  const hasValidValue = valueHex === undefined || typeof valueHex === 'string';
  if ((mode !== 'raw' && mode !== 'txn') || typeof keyHex !== 'string' || keyHex === '' || !hasValidValue) {
    throw new HttpError(
      400,
      'the body must have mode (raw or txn) and key (hex), and a value (hex) unless the key is deleted',
    );
  }
  if (keyspace !== undefined && !(Number.isInteger(keyspace) && keyspace >= 0 && keyspace <= KEYSPACE_ID_MAX)) {
    throw new HttpError(400, `keyspace must be a number from 0 to ${KEYSPACE_ID_MAX}, got ${JSON.stringify(keyspace)}`);
  }
  const key = bytesOf('key', keyHex);
  const why = whyReadOnly(mode, keyspace, key);
  if (why !== undefined) throw new HttpError(403, why);
  const value = valueHex === undefined ? undefined : bytesOf('value', valueHex);
  await clients.use(user, keyspace, async (client) => {
    if (mode === 'txn') await changeInTransaction(client, key, value);
    else if (value === undefined) await client.raw.delete(key);
    else await client.raw.put(key, value, { ttlSeconds: await clients.rawTtlSeconds(client, key) });
  });
}

async function changeInTransaction(client: Client, key: Uint8Array, value: Uint8Array | undefined): Promise<void> {
  // The commit would wait for the lock, or resolve it.
  const { lock } = await (await inspectorOf(client)).history(key);
  if (lock !== undefined) {
    throw new HttpError(409, `transaction ${lock.startTs} has locked the key; retry after it commits or rolls back`);
  }
  await using txn = await client.begin();
  await (value === undefined ? txn.delete(key) : txn.put(key, value));
  await txn.commit();
}

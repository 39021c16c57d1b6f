import assert from 'node:assert/strict';
import { concatBytes, fromUtf8, must, utf8 } from '@tessera/base';
import { CATALOG_ID, DEFINITION_PREFIX, tableBlockOf } from '@tessera/codec';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { tableTest } from '../testing/table-test.ts';
import { readExisting, removeStored } from './catalog.ts';
import { ownerKey } from './table-owner.ts';

const named = (name: string) => ({ name, columns: { email: 'text' }, primaryKey: 'email' }) as const;
const keyOf = (name: string): Uint8Array => concatBytes(DEFINITION_PREFIX, utf8(name));

async function create(client: Client, name: string): Promise<number> {
  const table = await client.table(named(name));
  await table.insert({ email: name });
  return (await table.describe()).id;
}

/** Copies the definition of `from` to the name `to`, without an owner record. */
function copy(client: Client, from: string, to: string, changes: object = {}): Promise<void> {
  return client.transaction(async (txn) => {
    const stored = JSON.parse(fromUtf8(must(await txn.get(keyOf(from)), 'a definition')));
    await txn.put(keyOf(to), JSON.stringify({ ...stored, ...changes }));
  });
}

/** Stores a table with a shared ID under the name of a namespace, as releases without blocks did. */
async function createWithSharedId(client: Client, name: string): Promise<number> {
  const id = await create(client, 'former');
  await copy(client, 'former', name);
  await client.transaction((txn) => txn.delete(keyOf('former')));
  return id;
}

tableTest('table owner: a definition with an ID outside its namespace is neither opened nor listed', async (client) => {
  const ids = [await create(client, 'bank/users'), await create(client, 'users')];
  const dropped = await create(client, 'bank/old');
  await client.transaction(async (txn) => removeStored(txn, await readExisting(txn, 'bank/old')));
  const unallocated = [CATALOG_ID + 50, tableBlockOf('bank') + 50, tableBlockOf('trial')];
  for (const id of [...ids, dropped, ...unallocated, CATALOG_ID, 100, `${ids[0]}`, null, undefined]) {
    await copy(client, 'users', 'trial/users', { id });
    await assert.rejects(client.table('trial/users'), /does not belong to the namespace "trial"/, `ID ${id}`);
    await assert.rejects(client.table(named('trial/users')), { code: 'Client:TableChanged' });
    assert.deepEqual(
      (await client.tables()).map(({ name }) => name),
      ['bank/users', 'users'],
    );
  }
  await copy(client, 'users', 'trial/users', {
    id: tableBlockOf('trial') + 1,
    columns: [{ type: 'none' }],
    indexes: 1,
  });
  assert.equal((await client.tables()).length, 2);
  await client.transaction((txn) => txn.put(keyOf('trial/users'), 'no JSON'));
  assert.equal((await client.tables()).length, 2);
});

tableTest('table owner: an open table does not follow an ID that is replaced', async (client) => {
  const id = await create(client, 'bank/users');
  const table = await client.table(named('trial/users'));
  await copy(client, 'trial/users', 'trial/users', { id });
  await assert.rejects(table.drop(), /does not belong/);
  await assert.rejects(table.describe(), /does not belong/);
  assert.equal(await (await client.table('bank/users')).count(), 1);
});

tableTest('table owner: a table without an owner record opens, and then cannot be disputed', async (client) => {
  const id = await createWithSharedId(client, 'bank/users');
  await copy(client, 'bank/users', 'trial/users');
  for (const name of ['bank/users', 'trial/users']) await assert.rejects(client.table(name), /has the same ID/);
  await client.transaction((txn) => txn.delete(keyOf('trial/users')));
  assert.equal(await (await client.table(named('bank/users'))).count(), 1);
  assert.equal(fromUtf8(must(await (await client.snapshot()).get(ownerKey(id)), 'a record')), 'bank');
  await copy(client, 'bank/users', 'trial/users');
  await assert.rejects(client.table('trial/users'), /does not belong/);
  assert.equal(await (await client.table('bank/users')).count(), 1);
});

tableTest('table owner: a table that is renamed into a namespace belongs to it', async (client) => {
  await create(client, 'users');
  await client.migrate([{ name: '001', up: (m) => m.renameTable('users', 'bank/users') }]);
  await copy(client, 'bank/users', 'trial/users');
  await assert.rejects(client.table('trial/users'), /does not belong/);
  assert.equal(await (await client.table('bank/users')).count(), 1);
});

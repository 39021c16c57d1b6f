import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '@tessera/client';
import { TesseraLevel } from './level.ts';
import { open } from './open.ts';

/** Runs a call to its first result, whether it returns a promise, an iterable or a watch. */
async function first(call: () => unknown): Promise<unknown> {
  const result = (await call()) as { ready?: unknown } & Partial<AsyncIterable<unknown>>;
  return await (result.ready ?? result[Symbol.asyncIterator]?.().next());
}

for (const missing of [undefined, null] as never[]) {
  test(`scope: ${missing} as a prefix, a key, an app, a keyspace or a transaction is rejected, and selects nothing`, async () => {
    await using db = await open(':memory:', { app: 'shop' });
    const orders = await db.table({
      name: 'orders',
      columns: { tenant: 'text', id: 'int' },
      primaryKey: ['tenant', 'id'],
    });
    await orders.insert({ tenant: 'acme', id: 1 });
    await db.set(['tenants', 'acme'], 1);
    const { client } = db;
    const snapshot = await client.snapshot();
    const [prefix, parts] = [{ prefix: missing }, [missing] as never];
    const calls: readonly (() => unknown)[] = [
      ...['app', 'keyspace'].map((name) => () => open(':memory:', { [name]: missing })),
      () => connect({ pdEndpoints: ['127.0.0.1:1'], apiVersion: 2, keyspace: missing }),
      () => connect({ profile: 'never-read.toml', keyspace: missing }),
      () => db.list(prefix),
      () => db.list({ prefix: parts }),
      () => db.collection('tenants').list(prefix),
      () => db.collection(missing),
      () => db.transaction((tx) => tx.list(prefix).all()),
      () => db.watch(prefix),
      () => db.watch({ key: missing }),
      () => db.deletePrefix(missing),
      () => db.deletePrefix(['tenants', missing]),
      () => db.queue(missing),
      () => new TesseraLevel(db, { name: missing }),
      ...[orders, db.collection('tenants'), db.queue('mails')].map((one) => () => one.within(missing)),
      () => orders.watch(prefix),
      () => orders.watch({ prefix: parts }),
      () => orders.deletePrefix(parts),
      () => orders.filter({ tenant: missing }).all(),
      () => snapshot.scan(prefix),
      () => client.transaction((txn) => txn.scan(prefix).next()),
      () => client.watch(prefix),
      () => client.raw.scan(prefix),
      () => client.raw.watch(prefix),
      () => client.raw.checksum(prefix),
      () => client.raw.batchScan([prefix], 10),
    ];
    for (const call of calls) {
      const error = await first(call).then(() => 'accepted', String);
      assert.match(error, /^InvalidArgumentError: /, `${call}: ${error}`);
      assert.doesNotMatch(error, /never-read/);
    }
    assert.equal((await db.list({ prefix: ['tenants'], start: undefined, cursor: undefined }).all()).length, 1);
    assert.equal(await orders.count(), 1);
  });
}

test('scope: no app has the name of the namespace of the handles without one', async () => {
  await assert.rejects(open(':memory:', { app: 'default' }), /would share its entries/);
  await assert.rejects(open('tessera://127.0.0.1:1?app=default'), /would share its entries/);
});

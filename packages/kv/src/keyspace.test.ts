/** `open` without a keyspace on a cluster of API V2. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { connect, RequestRejectedError } from '@tessera/client';
import { VirtualCluster } from './testing/virtual-cluster.ts';

const USERS = { name: 'users', columns: { id: 'int' }, primaryKey: 'id' } as const;

/** `body` also gets a client of API V1, which is what `open` used up to 0.4.0. */
function v2Test(
  title: string,
  body: (cluster: VirtualCluster, v1: Awaited<ReturnType<typeof connect>>, warnings: () => string) => Promise<void>,
): void {
  test(`open in API V2: ${title}`, async (t) => {
    const warned = t.mock.method(process, 'emitWarning', () => {});
    await using cluster = await VirtualCluster.start(1, undefined, 'V2');
    const run = async (): Promise<void> => {
      await using v1 = await connect({ pdEndpoints: ['127.0.0.1:2379'], env: cluster.env });
      await body(cluster, v1, () => warned.mock.calls.map((call) => call.arguments[0]).join());
    };
    await cluster.run(run());
    assert.deepEqual(cluster.errors, []);
  });
}

v2Test('entries and tables are in the keyspace DEFAULT, also after TiDB has joined', async (cluster, v1, warnings) => {
  const db = await cluster.open();
  await db.set('k', 'v');
  await (await db.table(USERS)).insert({ id: 1 });
  await v1.transaction((txn) => txn.put('mBootstrap', '1'));
  for (const options of [{ keyspace: 'DEFAULT' }, {}]) {
    const other = await cluster.open(options);
    assert.equal(await other.get('k'), 'v');
    assert.deepEqual(await (await other.table('users')).all(), [{ id: 1 }]);
  }
  assert.equal(warnings(), '');
});

v2Test('tables in keys of API V1 stay in use, and entries explain their failure', async (cluster, v1, warnings) => {
  await (await v1.table(USERS)).insert({ id: 1 });
  await (await cluster.open({ keyspace: 'DEFAULT' })).set('k', 'of another application');
  const db = await cluster.open();
  await (await db.table(USERS)).insert({ id: 2 });
  assert.deepEqual(await (await v1.table(USERS)).all(), [{ id: 1 }, { id: 2 }]);
  assert.match(warnings(), /the cluster uses API V2, but this handle uses keys of API V1/);
  for (const call of [() => db.set('k', 'v'), () => db.get('k'), () => db.list().page(), () => db.tryLock('l')])
    await assert.rejects(call, /The cluster uses API V2: select a keyspace/);
});

v2Test('other keys of API V1 stay readable through the client', async (cluster, v1) => {
  await v1.transaction((txn) => txn.put('task', 'old'));
  const { client } = await cluster.open();
  assert.equal(Buffer.from((await (await client.snapshot()).get('task')) ?? []).toString(), 'old');
});

v2Test('a rejected read during the choice fails the opening, and does not select API V1', async (cluster, v1) => {
  await (await cluster.open()).set('k', 'v');
  const prototype = Object.getPrototypeOf(await v1.snapshot());
  for (const method of ['get', 'scan']) {
    const rejected = mock.method(prototype, method, () => {
      throw new RequestRejectedError('FlashbackInProgress');
    });
    await assert.rejects(cluster.open(), /FlashbackInProgress/).finally(() => rejected.mock.restore());
  }
  assert.equal(await (await cluster.open()).get('k'), 'v');
});

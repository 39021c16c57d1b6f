/** Arguments from JavaScript are honored or rejected, but never ignored. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import type { KvPair } from '../routing/kv-pair.ts';

async function keysOf(pairs: AsyncIterable<KvPair> | Iterable<KvPair>): Promise<string> {
  const keys: string[] = [];
  for await (const { key } of pairs) keys.push(fromUtf8(key));
  return keys.join(' ');
}

/** Accepts an error that is thrown and one that is a rejection. */
function rejects(call: () => unknown, message: RegExp): Promise<void> {
  return assert.rejects(async () => await call(), { name: 'InvalidArgumentError', message });
}

test('options: every scan honors a prefix', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const pairs = ['a', 'a/1', 'a/2', 'a0', 'b/1'].map((key) => [key, 'v'] as const);
  await client.raw.batchPut(pairs);
  await client.transaction((txn) => txn.batchPut(pairs));
  for (const source of [client.raw, await client.snapshot(), await client.begin()]) {
    assert.equal(await keysOf(source.scan({ prefix: 'a/' })), 'a/1 a/2');
    assert.equal(await keysOf(source.scan({ prefix: 'a/', reverse: true })), 'a/2 a/1');
    assert.equal(await keysOf(source.scan({ prefix: 'a/', start: 'a/2' })), 'a/2');
    assert.equal(await keysOf(source.scan({ prefix: 'a/', start: 'b' })), '');
    assert.equal(await keysOf(source.scan({ prefix: '', end: 'a/2' })), 'a a/1');
    await rejects(() => source.scan({ gte: 'b' } as never), /no option "gte"; use prefix, or start and end/);
    await rejects(() => source.scan('a/' as never), /expected an object with options, not 'a\/'/);
  }
  assert.equal(await keysOf((await client.raw.batchScan([{ prefix: 'b' }], 9)).flat()), 'b/1');
  await cluster.stop();
});

test('options: every unknown one is rejected, with advice', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const txn = await client.begin();
  await rejects(() => txn.put('k', 'v', { ttlSeconds: 1 } as never), /keys of transactions cannot expire/);
  await rejects(() => client.raw.put('k', 'v', { ttl: 1 } as never), /use ttlSeconds/);
  await rejects(() => client.raw.put('k', 'v', 60 as never), /expected an object/);
  await rejects(
    () => client.begin({ isolation: 'repeatable read' } as never),
    /isolation must be one of snapshot, serializable/,
  );
  await rejects(() => client.gc({ keepSeconds: 86_400 } as never), /use keepMs or safePoint/);
  const snapshot = await client.snapshot();
  const calls: ((options: never) => unknown)[] = [
    (options) => client.raw.get('k', options),
    (options) => client.raw.delete('k', options),
    (options) => txn.get('k', options),
    (options) => txn.lockKeys(['k'], options),
    (options) => snapshot.scan(options),
    (options) => client.snapshot(undefined, options),
    (options) => client.transaction(async () => {}, options),
  ];
  for (const call of calls) {
    await rejects(() => call({ timeoutMS: 5, other: undefined } as never), /"timeoutMS"; did you mean "timeoutMs"/);
    for (const value of [0, false, null]) await rejects(() => call({ other: value } as never), /no option "other"/);
    for (const options of [5000, 'a', true, ['a'], new Map()]) await rejects(() => call(options as never), /options/);
  }
  await rejects(() => cluster.client({ app: 'shop' } as never), /no option "app"/);
  await cluster.stop();
});

test('options: tables accept "desc", and reject arguments that they would misread', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const definition = { name: 't', columns: { id: 'int' }, primaryKey: 'id' } as const;
  await rejects(() => client.table({ ...definition, unique: { id: ['id'] } } as never), /as uniqueIndexes/);
  await rejects(() => client.table({ ...definition, uniqeIndexes: {} } as never), /did you mean "uniqueIndexes"/);
  const table = await client.table(definition);
  await table.insert([{ id: 1 }, { id: 2 }]);
  assert.deepEqual(await table.orderBy('id', 'desc').first(), { id: 2 });
  await rejects(() => table.orderBy('id', 'down' as never), /must be one of ascending/);
  await rejects(() => table.aggregate({ n: { count: 'id' } } as never), /invalid aggregate/);
  await rejects(() => Reflect.apply(table.count, table, [{ id: 1 }]), /use filter\(\)/);
  await rejects(() => Reflect.apply(table.insert, table, [{ id: 3 }, { id: 4 }]), /several rows as one array/);
  await cluster.stop();
});

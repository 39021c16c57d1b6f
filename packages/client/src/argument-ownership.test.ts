/** A caller may reuse its buffers, arrays and objects as soon as a method has returned, before it awaits the result. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import type { KvPair } from '@tessera/client-core';
import { TestCluster } from '../../../tests/support/client/test-cluster.ts';

/** Calls `use` with a function that makes buffers, and overwrites all of them before the result is awaited. */
function reusing<T>(use: (buffer: (text: string) => Uint8Array) => T): T {
  const buffers: Uint8Array[] = [];
  const result = use((text) => buffers[buffers.push(Buffer.from(text)) - 1] as Uint8Array);
  for (const buffer of buffers) buffer.fill('z'.charCodeAt(0));
  return result;
}

async function shown(pairs: AsyncIterable<KvPair> | Iterable<KvPair>): Promise<string> {
  const texts: string[] = [];
  for await (const { key, value } of pairs) texts.push(`${fromUtf8(key)}=${fromUtf8(value)}`);
  return texts.join(' ');
}

test('raw API: every call copies its keys and values', async () => {
  const cluster = await TestCluster.start({ splits: ['c'] });
  const { raw } = await cluster.client();
  await reusing((b) => raw.put(b('a'), b('1')));
  await reusing((b) => raw.batchPut(['b', 'c', 'd', 'e', 'f', 'g', 'h'].map((key) => [b(key), b('2')])));
  await reusing((b) => raw.compareAndSwap(b('b'), b('2'), b('3')));
  await reusing((b) => raw.delete(b('d')));
  await reusing((b) => raw.batchDelete([b('e')]));
  await reusing((b) => raw.deleteRange(b('f'), b('g')));
  assert.equal(await shown(raw.scan()), 'a=1 b=3 c=2 g=2 h=2');
  assert.deepEqual(await reusing((b) => raw.get(b('a'))), utf8('1'));
  assert.deepEqual(await reusing((b) => raw.batchGet([b('a'), b('c')])), [utf8('1'), utf8('2')]);
  assert.equal(await shown(reusing((b) => raw.scan({ start: b('b'), end: b('d') }))), 'b=3 c=2');
  const range = (b: (text: string) => Uint8Array) => ({ start: b('a'), end: b('b') });
  const scans = await reusing((b) => raw.batchScan(Array(130).fill(b).map(range), 5));
  assert.deepEqual(new Set(await Promise.all(scans.map(shown))), new Set(['a=1']));
  await cluster.stop();
});

test('transactions and snapshots: arguments are copied, and results do not alias buffered writes', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  await client.transaction(async (txn) => {
    await reusing((b) => txn.batchPut(['a', 'b', 'c'].map((key) => [b(key), b('1')])));
    (await txn.get('a'))?.fill(0);
    (await txn.batchGet(['b']))[0]?.fill(0);
    for await (const { key, value } of txn.scan({ start: 'c' })) for (const bytes of [key, value]) bytes.fill(0);
    assert.equal(await shown(reusing((b) => txn.scan({ start: b('b'), end: b('c') }))), 'b=1');
  });
  const snapshot = await client.snapshot();
  assert.equal(await shown(reusing((b) => snapshot.scan({ start: b('a'), end: b('d') }))), 'a=1 b=1 c=1');
  assert.deepEqual(await reusing((b) => snapshot.get(b('a'))), utf8('1'));
  assert.deepEqual(await reusing((b) => snapshot.batchGet([b('b')])), [utf8('1')]);
  await cluster.stop();
});

test('tables: definitions, rows, keys and conditions are copied', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const definition = { name: 'files', columns: { id: 'bytes', tags: 'json' }, primaryKey: 'id' } as const;
  const opening = client.table(definition);
  Object.assign(definition.columns, { tags: 'int' });
  const files = await opening;
  const row = { id: Uint8Array.of(0), tags: [0] };
  const inserts = [1, 2].map((n) => {
    row.id[0] = row.tags[0] = n;
    return files.insert(row);
  });
  const query = files.filter({ id: row.id });
  const one = files.get(row.id);
  row.id[0] = 9;
  await cluster.until(Promise.all([...inserts, one]));
  assert.deepEqual(await query.all(), [{ id: Uint8Array.of(2), tags: [2] }]);
  assert.deepEqual((await files.get(Uint8Array.of(1)))?.tags, [1]);
  await cluster.stop();
});

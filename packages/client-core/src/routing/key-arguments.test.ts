import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { InvalidArgumentError } from '../common/errors.ts';
import { type Bytes, toBytes } from './key-arguments.ts';

const NO_BYTES: readonly unknown[] = [
  5,
  5n,
  true,
  null,
  undefined,
  { a: 1 },
  [1, 2],
  new Date(0),
  new ArrayBuffer(4),
  new DataView(new ArrayBuffer(4)),
  new Uint16Array([1, 300]),
];

test('keys and values: anything other than a string or bytes is rejected', async () => {
  for (const given of NO_BYTES) assert.throws(() => toBytes(given as Bytes), InvalidArgumentError);
  assert.throws(() => toBytes(5 as never), /keys and values must be strings or Uint8Arrays, not Number/);
  const cluster = await TestCluster.start();
  try {
    const client = await cluster.client();
    for (const given of NO_BYTES as readonly Bytes[]) {
      const attempts: readonly (() => Promise<unknown>)[] = [
        async () => await client.raw.put('k', given),
        async () => await client.raw.batchPut([['k', given]]),
        async () => await client.raw.atomic().put('k', given).commit(),
        async () => await client.transaction(async (txn) => await txn.put('k', given)),
        async () => await client.transaction(async (txn) => await txn.insert('k', given)),
      ];
      for (const attempt of attempts) await assert.rejects(attempt, InvalidArgumentError);
    }
    assert.equal(cluster.data.size, 0);
  } finally {
    await cluster.stop();
  }
});

test('keys and values: byte arrays from another realm are accepted', () => {
  const foreign = runInNewContext('new Uint8Array([1, 2])') as Uint8Array;
  assert.deepEqual([...toBytes(foreign)], [1, 2]);
  assert.deepEqual([...toBytes(Buffer.from('ab'))], [97, 98]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { createTasks } from '@tessera/env';
import { microtasks } from '@tessera/env/memory';
import { tableTest } from '../testing/table-test.ts';
import { LongQuery, STEP_ROWS } from './long-query.ts';

test('long query: a sort equals the native one, and no iteration compares more than a bounded number of rows', async () => {
  const prng = new Prng(1);
  for (const length of [0, 1, STEP_ROWS, STEP_ROWS + 1, 5 * STEP_ROWS - 3, 50 * STEP_ROWS]) {
    const items = Array.from({ length }, (_, place) => ({ place, key: prng.int(0, 1000) }));
    let [compared, most, nowMs] = [0, 0, 0];
    const defer = (task: () => void): void => {
      compared = 0;
      setImmediate(task);
    };
    const tasks = createTasks({ monotonicMs: () => nowMs }, defer);
    const sorted = await new LongQuery({ tasks }, undefined).sorted(items, (a, b) => {
      nowMs++;
      most = Math.max(most, ++compared);
      return a.key - b.key;
    });
    assert.deepEqual(
      sorted,
      items.toSorted((a, b) => a.key - b.key),
    );
    assert.ok(most < 24 * STEP_ROWS, `${most} comparisons in one iteration`);
  }
});

test('long query: a query is refused only when the heap is nearly full, and after few collections', () => {
  const prng = new Prng(2);
  for (let round = 0; round < 200; round++) {
    const heapLimitBytes = prng.int(128, 4096) * 2 ** 20;
    const rowBytes = prng.int(300, 1200);
    let [liveBytes, garbageBytes, collections, count] = [(heapLimitBytes * prng.int(0, 30)) / 100, 0, 0, 0];
    const memory = {
      totalBytes: heapLimitBytes,
      heapLimitBytes,
      usedBytes: () => 0,
      heapFreeBytes: () => heapLimitBytes - liveBytes - garbageBytes,
      collect: () => void ([garbageBytes, collections] = [0, collections + 1]),
    };
    const query = new LongQuery({ tasks: microtasks, memory }, undefined);
    const fill = (): void => {
      for (; liveBytes < heapLimitBytes; liveBytes += 1000 * rowBytes, garbageBytes += 1e6)
        query.checkSize('rows', (count += 1000), count * 1000);
    };
    assert.throws(fill, { name: 'QueryTooLargeError' });
    assert.ok(liveBytes > 0.85 * heapLimitBytes && collections < 20, `${liveBytes / heapLimitBytes}, ${collections}`);
  }
});

test('long query: an abort takes effect at the end of a step', async () => {
  const query = new LongQuery({ tasks: microtasks }, AbortSignal.abort());
  await assert.rejects(
    query.sorted(Array(2 * STEP_ROWS).fill(0), () => 0),
    { name: 'AbortedError' },
  );
});

tableTest(
  'long query: groups and sorted rows have a memory limit, and other queries do not',
  async (client, cluster) => {
    const definition = { name: 'things', columns: { id: 'int', kind: 'int' }, primaryKey: 'id' } as const;
    const count = 3 * STEP_ROWS;
    const table = await client.table(definition);
    await table.insert(Array.from({ length: count }, (_, id) => ({ id, kind: (id * 7919) % count })));
    const expected = Array.from({ length: count }, (_, kind) => ({ kind, rows: 1 }));
    assert.deepEqual(await table.groupBy('kind').aggregate({ rows: 'count' }), expected);
    assert.deepEqual(
      (await table.orderBy('kind').all()).map(({ kind }) => kind),
      expected.map(({ kind }) => kind),
    );

    const memory = { totalBytes: 2 ** 30, heapLimitBytes: 2 ** 21, usedBytes: () => 0, collect: () => {} };
    const small = await (await cluster.client({ env: { ...cluster.env, memory } })).table(definition);
    await assert.rejects(small.groupBy('kind').aggregate({ rows: 'count' }), {
      code: 'Client:QueryTooLarge',
      message: /holds \d+ groups and exceeds its memory limit of 1 MiB/,
    });
    await assert.rejects(small.orderBy('kind').all(), { name: 'QueryTooLargeError', message: /sort by an index/ });
    assert.equal((await small.orderBy('kind').limit(100).all()).length, 100);
    assert.equal((await small.orderBy('id').all()).length, count);
  },
);

tableTest('long query: a page of wide rows is bounded in bytes', async (client) => {
  const table = await client.table({ name: 'files', columns: { id: 'int', data: 'bytes' }, primaryKey: 'id' });
  for (let id = 0; id < 60; id++) await table.insert({ id, data: new Uint8Array(256 * 1024) });
  const lengths: number[] = [];
  for await (const page of table.orderBy('id').pages()) lengths.push(page.length);
  assert.equal(
    lengths.reduce((sum, length) => sum + length),
    60,
  );
  assert.ok(Math.max(...lengths) <= 20, `${lengths}`);
});

/** The console's key listing across multiple regions. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { openEmbedded } from '@tessera/embedded';

const URL_OF_KEYS = 'http://127.0.0.1:2379/dashboard/api/keys';

test('console: lists raw and transactional keys across all regions of a keyspace', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-console-'));
  try {
    await using db = await openEmbedded(directory, {
      apiVersion: 2,
      storeConfig: {
        'coprocessor.region-max-size': '24KB',
        'coprocessor.region-split-size': '12KB',
        'raftstore.split-region-check-tick-interval': '100ms',
        'raftstore.region-split-check-diff': '4KB',
      },
    });
    const prefixOf = (mode: string): Uint8Array => Uint8Array.of(mode === 'raw' ? 0x72 : 0x78, 0, 0, 0);
    for (const mode of ['raw', 'txn']) {
      const keys: string[] = [];
      const regions = async (): Promise<number> =>
        (await db.pd.scanRegions(prefixOf(mode), Buffer.concat([prefixOf(mode), utf8('~')]), 100)).length;
      while (keys.length < 200 || (await regions()) < 3) {
        const key = `key-${String(keys.length).padStart(6, '0')}`;
        if (mode === 'raw') await db.raw.put(key, 'v'.repeat(500));
        else await db.transaction(async (txn) => await txn.put(key, 'v'.repeat(500)));
        keys.push(key);
      }
      const listed: string[] = [];
      for (let from: string | undefined = ''; from !== undefined;) {
        const url = `${URL_OF_KEYS}?mode=${mode}&keyspace=0&from=${from}`;
        const answer = await db.context.env.network.request(url, { timeoutMs: 60_000 });
        // A region is being split.
        if (answer.status === 503) continue;
        assert.equal(answer.status, 200, fromUtf8(answer.body));
        const page = JSON.parse(fromUtf8(answer.body)) as { pairs: readonly { key: string }[]; next?: string };
        listed.push(...page.pairs.map(({ key }) => Buffer.from(key, 'hex').toString()));
        from = page.next;
      }
      assert.deepEqual(listed, keys);
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

test('console: the pages that scan keys and locks do not fail while transactions are writing their locks', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-console-'));
  try {
    await using db = await openEmbedded(directory);
    let isDone = false;
    const writers = Array.from({ length: 8 }, async (_, writer) => {
      while (!isDone) await db.transaction(async (txn) => await txn.put(`key-${writer}`, 'v'));
    });
    const failures: string[] = [];
    for (let round = 0; round < 10; round++) {
      for (const url of [`${URL_OF_KEYS}?mode=txn`, URL_OF_KEYS.replace(/keys$/, 'locks')]) {
        const { status, body } = await db.context.env.network.request(url, { timeoutMs: 60_000 });
        if (status !== 200) failures.push(fromUtf8(body));
      }
    }
    isDone = true;
    await Promise.all(writers);
    assert.deepEqual(failures, []);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

test("console: reads the names of tables, partitions and indexes from TiDB's catalog", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-console-'));
  try {
    await using db = await openEmbedded(directory);
    const keyOf = (hash: string, field: string): Uint8Array =>
      Buffer.concat([utf8('m'), encodeBytes(utf8(hash)), utf8('\0\0\0\0\0\0\0h'), encodeBytes(utf8(field))]);
    const orders = {
      id: 1000,
      name: { O: 'Orders' },
      index_info: [{ id: 2, idx_name: { O: 'by_city' } }],
      partition: { definitions: [{ id: 1001, name: { O: 'p0' } }] },
    };
    await db.transaction(async (txn) => {
      await txn.put(keyOf('DBs', 'DB:2'), JSON.stringify({ id: 2, db_name: { O: 'shop' } }));
      await txn.put(keyOf('DB:2', 'Table:1000'), JSON.stringify(orders));
      await txn.put(keyOf('DB:2', 'TID:1000'), '30000');
      await txn.put(keyOf('DB:2', 'Table:1'), 'not JSON');
      for (let id = 200; id < 500; id++) {
        await txn.put(keyOf('DB:2', `Table:${id}`), JSON.stringify({ id, name: { O: `t${id}` }, index_info: null }));
      }
    });
    const url = URL_OF_KEYS.replace(/keys$/, 'tables/tidb');
    const names = JSON.parse(fromUtf8((await db.context.env.network.request(url, { timeoutMs: 60_000 })).body));
    assert.equal(names.length, 302);
    assert.deepEqual(names.slice(0, 3), [
      { id: 1000, name: 'shop.Orders', indexes: { 2: 'by_city' } },
      { id: 1001, name: 'shop.Orders/p0', indexes: { 2: 'by_city' } },
      { id: 200, name: 'shop.t200', indexes: {} },
    ]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

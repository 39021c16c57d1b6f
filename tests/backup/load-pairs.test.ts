/** Bulk load by SST ingestion across several regions, in every storage format. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { PairLoader } from '@tessera/backup';
import { utf8 } from '@tessera/base';
import { openEmbedded } from '@tessera/embedded';

const ROOT = await mkdtemp(join(tmpdir(), 'tessera-load-'));
after(() => rm(ROOT, { recursive: true, force: true }));

const PAIRS = 3000;
const keyOf = (i: number): string => `key-${String(i).padStart(6, '0')}`;
/** Some values are too long to be inlined in the write column family. */
const textOf = (i: number): string => `${i}`.repeat(i % 10 === 0 ? 100 : 2);

/** The keys are in reverse order, and the first ones appear twice. */
const pairs = [...Array(PAIRS + 100).keys()]
  .reverse()
  .map((i) => ({ key: utf8(keyOf(i % PAIRS)), value: utf8(i < PAIRS ? textOf(i) : 'an earlier one') }));

for (const options of [{ apiVersion: 1 }, { apiVersion: 1, enableTtl: true }, { apiVersion: 2 }] as const) {
  const api = `V${options.apiVersion}${'enableTtl' in options ? 'ttl' : ''}`;
  test(`bulk load: the loaded data is readable, API ${api}`, async () => {
    await using db = await openEmbedded(join(ROOT, api), options);
    for (const raw of api === 'V1ttl' ? [true] : [true, false]) {
      const ttlSeconds = raw && api !== 'V1' ? 1000 : undefined;
      const loader = new PairLoader(db, { raw, ttlSeconds });
      await loader.load(pairs);
      const found: string[] = [];
      if (raw) {
        for await (const page of db.raw.scanPages()) {
          for (const { key, value } of page) found.push(`${Buffer.from(key)}=${Buffer.from(value)}`);
        }
        const ttl = api === 'V1' ? 0 : ((await db.raw.getTtl(keyOf(7))) ?? 0);
        assert.ok(api === 'V1' || (ttl > 900 && ttl <= 1000), `expires in ${ttl} s`);
        await db.raw.deleteRange('a', 'z');
      } else {
        const snapshot = await db.snapshot();
        for await (const { key, value } of snapshot.scan()) found.push(`${Buffer.from(key)}=${Buffer.from(value)}`);
      }
      const expected = Array.from({ length: PAIRS }, (_, i) => `${keyOf(i)}=${textOf(i)}`);
      assert.deepEqual(found, expected);
      loader.close();
    }
  });
}

test('bulk load: a watch reports the loaded range after earlier commits', async () => {
  await using db = await openEmbedded(join(ROOT, 'watched'), { storeConfig: { 'cdc.min-ts-interval': '50ms' } });
  await using watch = db.watch({ prefix: 'key-' });
  await watch.startTs;
  await db.transaction(async (txn) => await txn.put('key-000001', 'before'));
  const loader = new PairLoader(db);
  await loader.load(pairs);
  const delivered: string[] = [];
  for await (const change of watch) {
    delivered.push(change.kind === 'gap' ? `${Buffer.from(change.start)}..` : `${Buffer.from(change.key)}`);
    if (change.kind === 'gap') break;
  }
  // If the watch reaches the store only after the load, the entries themselves arrive between these two events.
  assert.deepEqual([delivered[0], delivered.at(-1)], ['key-000001', 'key-000000..']);
  loader.close();
});

test('bulk load: entries with a TTL are rejected if TTL is disabled', async () => {
  await using db = await openEmbedded(join(ROOT, 'refused'));
  const loader = new PairLoader(db, { raw: true, ttlSeconds: 10 });
  await assert.rejects(loader.load(pairs.slice(0, 1)), /ttl is not enabled/);
  loader.close();
});

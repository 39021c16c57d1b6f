import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, Prng, silentLogger } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

const KEYS = 200;
const VALUE_BYTES = 4096;
const TABLES = 4;
const keyOf = (i: number): Uint8Array => fromLatin1(`k${String(i).padStart(4, '0')}`);

/** Creates four overlapping level 0 files, with free space for half of them. Their compaction has failed once. */
async function crowded() {
  const quota = { totalBytes: 1.5 * KEYS * VALUE_BYTES };
  let failures = 0;
  const engine = await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk({ quota }),
    tasks: microtasks,
    memtableBytes: 1 << 20,
    tableBytes: 64 * 1024,
    level0CompactionTrigger: TABLES,
    log: { child: () => silentLogger, error: () => failures++ },
  });
  engine.options.freeBytesMin = 1;
  const flush = async (fill: (batch: WriteBatch) => void) => {
    const batch = new WriteBatch();
    fill(batch);
    engine.write(batch);
    await engine.flush();
    await engine.settle();
    // Files are deleted asynchronously after the edit that removes them.
    for (let i = 0; i < 500; i++) await undefined;
  };
  const prng = new Prng(1);
  for (let table = 0; table < TABLES; table++) {
    await flush((batch) => {
      for (let i = table; i < KEYS; i += TABLES)
        batch.put(CF.default, keyOf(i), prng.fill(new Uint8Array(VALUE_BYTES)));
    });
  }
  assert.equal(failures, 1);
  const touch = () => flush((batch) => batch.put(CF.default, keyOf(0), keyOf(0)));
  const level0 = () => engine.signals().level0Files[CF.default];
  return { engine, quota, flush, touch, level0, failures: () => failures };
}

test('disk space: a compaction that did not fit is retried when space is freed, not after each flush', async () => {
  const { engine, quota, touch, level0, failures } = await crowded();
  for (let i = 0; i < 3; i++) await touch();
  assert.equal(failures(), 1);
  quota.totalBytes *= 2;
  await touch();
  assert.equal(level0(), 0);
  await engine.close();
});

test('disk space: a compaction is retried when deletions have made it smaller', async () => {
  const { engine, flush, level0, failures } = await crowded();
  await flush((batch) => {
    for (let i = 10; i < KEYS; i++) batch.delete(CF.default, keyOf(i));
  });
  assert.deepEqual([level0(), failures()], [0, 1]);
  await engine.close();
});

test('disk space: a compaction is retried after garbage estimation, because the filter may drop more', async () => {
  const { engine, failures } = await crowded();
  await engine.collectGarbage();
  await engine.settle();
  assert.equal(failures(), 2);
  await engine.close();
});

test('disk space: a failed compaction does not block a smaller one that frees space', async () => {
  const { engine, flush } = await crowded();
  const compacted = () => engine.approximateStats(CF.lock).sizeBytes === 0;
  await flush((batch) => batch.put(CF.lock, keyOf(1), new Uint8Array(VALUE_BYTES)));
  assert.ok(!compacted());
  await flush((batch) => batch.delete(CF.lock, keyOf(1)));
  assert.ok(compacted());
  await engine.close();
});

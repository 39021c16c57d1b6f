import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import type { DiskFile, OpenMode } from '@tessera/env';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, type ColumnFamily, EngineError, runRead } from '../kv-engine.ts';
import { WriteBatch } from '../write-batch.ts';
import { ExternalTableWriter } from './external-table.ts';
import { checkTable } from './ingest.ts';
import { LsmEngine } from './lsm-engine.ts';
import type { PolicyModule } from './table/policy.ts';

const ROWS = 20_000;
const keyOf = (i: number): Uint8Array => utf8(`k${String(i).padStart(6, '0')}`);

/** Records which files were opened for reading. */
class WatchedDisk extends MemoryDisk {
  readonly read: string[] = [];

  override async open(path: string, mode: OpenMode): Promise<DiskFile> {
    if (mode === 'read') this.read.push(path);
    return await super.open(path, mode);
  }
}

async function writeTable(disk: MemoryDisk): Promise<Uint8Array> {
  const writer = await ExternalTableWriter.create(disk, '/t', CF.default);
  for (let i = 0; i < ROWS; i++) writer.add(keyOf(i), utf8(`value of ${i}`));
  const { entries, sizeBytes } = await writer.finish();
  const bytes = await disk.readFile('/t');
  assert.deepEqual([entries, sizeBytes], [ROWS, bytes.length]);
  return bytes;
}

test('ingest: an SST file that was verified in memory is not read again', async () => {
  const disk = new WatchedDisk();
  const checked = await checkTable(await writeTable(disk), '/t', microtasks);
  assert.deepEqual([checked.entries, checked.deletions], [ROWS, 0]);
  assert.deepEqual([checked.smallest, checked.largest], ['k000000', 'k019999']);
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks: microtasks });
  await engine.ingest([{ cf: CF.default, path: '/t', checked }]);
  assert.equal(disk.read.length, 0);
  {
    using snapshot = engine.snapshot();
    const value = await runRead(engine, snapshot, () => snapshot.get(CF.default, keyOf(7777)));
    assert.equal(fromUtf8(must(value, 'a value')), 'value of 7777');
  }
  // The summary of a different file is ignored.
  const path = '/t';
  await engine.ingest([{ cf: CF.default, path, checked: { ...checked, sizeBytes: checked.sizeBytes - 1 } }]);
  assert.ok(disk.read.includes(path));
  await engine.close();
});

test('ingest: in-memory verification detects corruption anywhere in an SST file', async () => {
  const bytes = await writeTable(new MemoryDisk());
  for (const at of [100, bytes.length >> 1, bytes.length - 1000]) {
    const damaged = bytes.slice();
    damaged[at] = (damaged[at] as number) ^ 1;
    await assert.rejects(checkTable(damaged, '/t', microtasks), EngineError, String(at));
  }
  await assert.rejects(checkTable(bytes.subarray(0, bytes.length - 1), '/t', microtasks), EngineError);
});

test('ingest: the filter of an ingested file of the write CF covers all versions of a key', async () => {
  const disk = new MemoryDisk();
  const versionOf = (i: number, suffix: number): Uint8Array => Uint8Array.of(...keyOf(i), ...new Array(8).fill(suffix));
  const writer = await ExternalTableWriter.create(disk, '/t', CF.write);
  for (let i = 0; i < ROWS; i += 2) writer.add(versionOf(i, 9), new Uint8Array(200));
  await writer.finish();
  const options = { versionedFamilies: [CF.write], blockCacheBytes: 128 * 1024 };
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks: microtasks, ...options });
  await engine.ingest([{ cf: CF.write, path: '/t' }]);
  const fileReads = async (first: number): Promise<number> => {
    using snapshot = engine.snapshot();
    const before = engine.stats().fileReads;
    for (let i = first; i < ROWS; i += 200) {
      const key = versionOf(i, 0);
      const isFound = await runRead(engine, snapshot, () => !!snapshot.nearest?.(CF.write, key, key.length - 8));
      assert.equal(isFound, i % 2 === 0);
    }
    return engine.stats().fileReads - before;
  };
  assert.ok((await fileReads(0)) > 50);
  // The engine loads the filter of the last level only after some reads in vain.
  await fileReads(1);
  assert.ok((await fileReads(1)) < 10);
  await engine.close();
});

/** Like MVCC garbage collection, it removes the write record of `m`, and deletes its value. */
const COLLECTING: PolicyModule = {
  module: 'test:collecting',
  create: () => ({
    filter: (job) => ({
      remove(key, start, end) {
        const isGarbage = job.cf === CF.write && fromUtf8(key.subarray(start, end)) === 'm';
        if (isGarbage) job.delete(CF.default, utf8('m'));
        return isGarbage;
      },
    }),
  }),
  mayDelete: (compacted, target) => compacted === CF.write && target === CF.default,
};

/** Returns an engine whose compaction is stuck at its first read. Each letter of `inputs` is a key. */
async function stuckCompaction(cf: ColumnFamily, inputs = ['amz', 'amz']) {
  const [reached, resumed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const disk = new (class extends MemoryDisk {
    override async open(path: string, mode: OpenMode): Promise<DiskFile> {
      const readsTable = mode === 'read' && path.startsWith('/db/') && path.endsWith('.sst');
      if (readsTable && engine.stats().runningCompactions > 0) {
        reached.resolve();
        await resumed.promise;
      }
      return await super.open(path, mode);
    }
  })();
  const policy = { module: COLLECTING, settings: () => ({}) };
  const engine = await LsmEngine.open({
    directory: '/db',
    disk,
    tasks: microtasks,
    level0CompactionTrigger: inputs.length,
    policy,
  });
  for (const keys of inputs) {
    const batch = new WriteBatch();
    for (const key of keys) batch.put(cf, utf8(key), utf8('old'));
    engine.write(batch);
    await engine.flush();
  }
  await reached.promise;
  let files = 0;
  return {
    engine,
    /** Resolves to whether the ingestion ended while the compaction was stuck. */
    async ingest(target: ColumnFamily, key: string): Promise<boolean> {
      const path = `/t${files++}`;
      const writer = await ExternalTableWriter.create(disk, path, target);
      writer.add(utf8(key), utf8('new'));
      await writer.finish();
      const ingested = engine.ingest([{ cf: target, path }]).then(() => true);
      return await Promise.race([ingested, new Promise<boolean>((resolve) => setImmediate(resolve, false))]);
    },
    async finish(target: ColumnFamily, keys: string): Promise<(string | undefined)[]> {
      resumed.resolve();
      await engine.settle();
      const snapshot = engine.snapshot();
      const read = () => [...keys].map((key) => snapshot.get(target, utf8(key))).map((one) => one && fromUtf8(one));
      const values = await runRead(engine, snapshot, read);
      snapshot[Symbol.dispose]();
      await engine.close();
      return values;
    },
  };
}

test('ingest: an ingestion does not wait for the merge of a compaction, and its keys are newer', async () => {
  const { ingest, finish } = await stuckCompaction(CF.default);
  for (const key of 'mb~') assert.equal(await ingest(CF.default, key), true, key);
  assert.deepEqual(await finish(CF.default, 'abmz~'), ['old', 'new', 'new', 'old', 'new']);
});

test('ingest: a file between the inputs of a running compaction stays above its output', async () => {
  const { engine, ingest, finish } = await stuckCompaction(CF.default, ['ab', 'ab', 'z']);
  for (const key of 'm~') assert.equal(await ingest(CF.default, key), true, key);
  const keysAt = (level: number): string[] => engine.version.level(CF.default, level).map((file) => file.smallest);
  assert.deepEqual([keysAt(5), keysAt(6)], [['m'], ['~']]);
  assert.deepEqual(await finish(CF.default, 'amz~'), ['old', 'new', 'old', 'new']);
});

test('ingest: an ingestion waits for a compaction whose filter could delete its keys', async () => {
  const { ingest, finish } = await stuckCompaction(CF.write);
  assert.equal(await ingest(CF.write, 'b'), true);
  assert.equal(await ingest(CF.default, 'm'), false);
  assert.deepEqual(await finish(CF.default, 'm'), ['new']);
});

test('ingest: an ingestion does not overtake a deletion of files', async () => {
  const { engine, ingest, finish } = await stuckCompaction(CF.default);
  const deleted = engine.deleteFilesInRange(CF.default, utf8('{'), utf8('\x7f'));
  assert.equal(await ingest(CF.default, '~'), false);
  assert.deepEqual(await finish(CF.default, '~'), ['new']);
  await deleted;
});

test('ingest: ingestions during one compaction add a limited number of files to level 0', async () => {
  const { engine, ingest, finish } = await stuckCompaction(CF.default);
  for (let i = 0; i < 20 && (await ingest(CF.default, 'm')); i++);
  // Two files belong to the compaction, and two to a merge within level 0, which is stuck too.
  assert.equal(engine.signals().level0Files[CF.default], 10);
  assert.deepEqual(await finish(CF.default, 'm'), ['new']);
});

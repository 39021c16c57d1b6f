import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import type { DiskFile, OpenMode } from '@tessera/env';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, EngineError, runRead } from '../kv-engine.ts';
import { ExternalTableWriter } from './external-table.ts';
import { checkTable } from './ingest.ts';
import { LsmEngine } from './lsm-engine.ts';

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

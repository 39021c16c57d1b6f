import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1 } from '@tessera/base';
import { type DiskFile, DiskLayer, type OpenMode } from '@tessera/env';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

const ROWS = 40;
const VALUE_BYTES = 200 * 1024;
const MIB = 1024 * 1024;

class WatchedDisk extends DiskLayer {
  readonly remote = undefined;
  reads = 0;
  readBytesMax = 0;

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.below.open(path, mode);
    const read = file.read.bind(file);
    return Object.assign(file, {
      read: (target: Uint8Array, position: number) => {
        this.reads++;
        this.readBytesMax = Math.max(this.readBytesMax, target.length);
        return read(target, position);
      },
    });
  }
}

async function countRows(engine: LsmEngine): Promise<number> {
  using snapshot = engine.snapshot();
  return await runRead(engine, snapshot, () => {
    using iterator = snapshot.iterator(CF.default);
    let rows = 0;
    for (iterator.seekToFirst(); iterator.valid; iterator.next()) {
      if (iterator.value()[VALUE_BYTES - 1] === rows) rows++;
    }
    return rows;
  });
}

it('read-ahead: compactions and scans read at most 1 MiB at a time, even for large values', async () => {
  const disk = new WatchedDisk(new MemoryDisk());
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks: microtasks, compression: ['none'] });
  const batch = new WriteBatch();
  for (let i = 0; i < ROWS; i++) batch.put(CF.default, fromLatin1(`k${100 + i}`), new Uint8Array(VALUE_BYTES).fill(i));
  engine.write(batch);
  await engine.compactRange(CF.default);
  assert.ok(disk.readBytesMax <= MIB, `a compaction read ${disk.readBytesMax} bytes`);
  assert.equal(await countRows(engine), ROWS);
  assert.ok(disk.readBytesMax <= MIB, `a scan read ${disk.readBytesMax} bytes`);
  await engine.close();
});

/** Opens an engine with one uncached SST file of short rows. */
async function withRows(disk: WatchedDisk, rows: number): Promise<LsmEngine> {
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks: microtasks });
  const batch = new WriteBatch();
  for (let i = 0; i < rows; i++) batch.put(CF.default, fromLatin1(`k${100_000 + i}`), new Uint8Array(100));
  engine.write(batch);
  await engine.flush();
  disk.reads = 0;
  return engine;
}

it('read-ahead: the first read of an SST file loads its tail, index, filter and one block', async () => {
  const disk = new WatchedDisk(new MemoryDisk());
  const engine = await withRows(disk, 1000);
  {
    using snapshot = engine.snapshot();
    assert.ok(await runRead(engine, snapshot, () => snapshot.get(CF.default, fromLatin1('k100500'))));
  }
  assert.equal(disk.reads, 4);
  await engine.close();
});

it('read-ahead: a short range is loaded with one read, and the start of a long range with one block', async () => {
  const disk = new WatchedDisk(new MemoryDisk());
  const engine = await withRows(disk, 9000);
  const scan = async (from: number, to: number, limit: number): Promise<number> => {
    using snapshot = engine.snapshot();
    const bounds = { lower: fromLatin1(`k${100_000 + from}`), upper: fromLatin1(`k${100_000 + to}`) };
    [disk.reads, disk.readBytesMax] = [0, 0];
    return await runRead(engine, snapshot, () => {
      using iterator = snapshot.iterator(CF.default, bounds);
      let rows = 0;
      for (iterator.seekToFirst(); iterator.valid && ++rows < limit;) iterator.next();
      return rows;
    });
  };
  await scan(0, 1, 1);
  // A block holds about 140 rows.
  assert.equal(await scan(2000, 2300, 1000), 300);
  assert.equal(disk.reads, 1);
  assert.equal(await scan(4000, 8000, 1), 1);
  assert.ok(disk.readBytesMax > 0 && disk.readBytesMax < 17 * 1024, `read ${disk.readBytesMax} bytes for one row`);
  await engine.close();
});

it('read-ahead: the tombstone scanner requests full-size loads once it reads sequentially', async () => {
  const disk = new WatchedDisk(new MemoryDisk());
  const engine = await withRows(disk, 9000);
  for (const from of [0, 4096]) {
    const batch = new WriteBatch();
    for (let i = from; i < from + 4096; i++) batch.delete(CF.default, fromLatin1(`k${100_000 + i}`));
    disk.reads = 0;
    engine.write(batch);
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.ok(disk.reads > 0 && disk.reads <= 3, `${disk.reads} reads for 30 blocks`);
  await engine.close();
});

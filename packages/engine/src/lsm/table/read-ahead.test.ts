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
  readBytesMax = 0;

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.below.open(path, mode);
    const read = file.read.bind(file);
    return Object.assign(file, {
      read: (target: Uint8Array, position: number) => {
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

it('reading ahead: compactions and scans take a megabyte at most at a time, also of large values', async () => {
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

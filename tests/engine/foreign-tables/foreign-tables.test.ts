/**
 * SST file formats that Tessera reads but does not write. RocksDB 11.8's `SstFileWriter` and pebble 1.1's
 * `sstable.Writer` wrote them with 96-byte blocks. Each has 60 rows, starting with `zkey000000` = `value 0`. A file's
 * name gives its format version and its non-default options.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { latin1, silentLogger, utf8 } from '@tessera/base';
import { CF, checkTable, EngineError, LsmEngine, runRead } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';

const { disk, tasks } = createNodeEnv({ log: silentLogger });
const root = mkdtempSync(join(tmpdir(), 'tessera-foreign-'));
after(() => rmSync(root, { recursive: true, force: true }));

const bytesOf = (name: string): Uint8Array => Uint8Array.from(readFileSync(join(import.meta.dirname, `${name}.sst`)));
const ROWS = Array.from({ length: 60 }, (_, i) => [`zkey${String(i).padStart(6, '0')}`, `value ${i}`] as const);

async function assertRows(engine: LsmEngine): Promise<void> {
  using snapshot = engine.snapshot();
  for (const [key, value] of ROWS) {
    const found = await runRead(engine, snapshot, () => snapshot.get(CF.default, utf8(key)));
    assert.equal(found && latin1(found), value);
  }
  const all = await runRead(engine, snapshot, () => {
    const rows: string[][] = [];
    using iterator = snapshot.iterator(CF.default);
    for (iterator.seekToFirst(); iterator.valid; iterator.next()) {
      rows.push([latin1(iterator.key()), latin1(iterator.value())]);
    }
    return rows;
  });
  assert.deepEqual(all, ROWS);
}

for (const name of ['rocksdb-7', 'rocksdb-6-crc32c-two-levels', 'rocksdb-5-two-levels', 'pebble-two-levels']) {
  it(`ingest: ${name} is read, also after a restart and a compaction`, async () => {
    const path = join(root, `${name}.sst`);
    writeFileSync(path, bytesOf(name));
    const options = { directory: join(root, name), disk, tasks };
    const first = await LsmEngine.open(options);
    await first.ingest([{ cf: CF.default, path }]);
    await assertRows(first);
    await first.close();
    const again = await LsmEngine.open(options);
    await assertRows(again);
    await again.compactRange(CF.default);
    await assertRows(again);
    await again.close();
  });

  it(`ingest: ${name} is rejected if any byte is changed`, async () => {
    const bytes = bytesOf(name);
    assert.equal((await checkTable(bytes, name, tasks)).entries, ROWS.length);
    for (let at = 0; at < bytes.length; at++) {
      bytes[at] = (bytes[at] as number) ^ 0x10;
      await assert.rejects(checkTable(bytes, name, tasks), EngineError, `byte ${at}`);
      bytes[at] = (bytes[at] as number) ^ 0x10;
    }
  });
}

it('ingest: an index with first keys is rejected with a specific error', async () => {
  await assert.rejects(checkTable(bytesOf('rocksdb-5-first-keys'), 'table', tasks), /indexes with first keys/);
});

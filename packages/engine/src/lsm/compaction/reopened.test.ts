import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fromLatin1 } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

test('automatic compaction: resumes after a restart without any write', async () => {
  const options = {
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    memtableBytes: 1 << 20,
    tableBytes: 2048,
    automaticCompaction: false,
  };
  const tables = (engine: LsmEngine): number => (engine.version.levels[CF.default] ?? []).flat().length;
  const first = await LsmEngine.open(options);
  const [puts, deletions] = [new WriteBatch(), new WriteBatch()];
  for (let i = 0; i < 2000; i++) {
    puts.put(CF.default, fromLatin1(`k${i}`), fromLatin1('value'));
    deletions.delete(CF.default, fromLatin1(`k${i}`));
  }
  first.write(puts);
  await first.compactRange(CF.default);
  first.write(deletions);
  await first.flush();
  assert.ok(tables(first) > 0);
  await first.close();

  const second = await LsmEngine.open({ ...options, automaticCompaction: true });
  for (let i = 0; i < 100_000 && tables(second) > 0; i++) await setImmediate();
  assert.equal(tables(second), 0);
  await second.close();
});

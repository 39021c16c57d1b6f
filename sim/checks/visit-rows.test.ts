import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1 } from '@tessera/base';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { visitRows } from './visit-rows.ts';

it('visitRows: visits each row of a range once, although the read misses the cache many times', async (t) => {
  const options = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks, blockBytes: 256, tableBytes: 1024 };
  const rows = Array.from({ length: 500 }, (_, i) => [`k${1000 + i}`, `${i}`.repeat(40)] as const);
  const writer = await LsmEngine.open({ ...options, compression: ['none'] });
  const batch = new WriteBatch();
  for (const [key, value] of rows) batch.put(CF.default, fromLatin1(key), fromLatin1(value));
  writer.write(batch);
  await writer.flush();
  await writer.close();

  const engine = await LsmEngine.open(options);
  t.after(() => engine.close());
  using snapshot = engine.snapshot();
  const range = { lower: fromLatin1('k1010'), upper: fromLatin1('k1490') };
  const visited: string[][] = [];
  await visitRows(engine, snapshot, CF.default, range, (key, value) => visited.push([latin1(key), latin1(value)]));
  assert.deepEqual(visited, rows.slice(10, 490));
  assert.ok(engine.stats().blockLoads > 5, `the read missed the cache only ${engine.stats().blockLoads} times`);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, LsmEngine, readCounts, runRead, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { MvccReader, pointGet, readViewOf } from './index.ts';

test('get: a key that the bloom filters rule out accesses no block', async () => {
  const options = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks, memtableBytes: 1 << 20 };
  const engine = await LsmEngine.open({ ...options, versionedFamilies: [CF.write] });
  const batch = new WriteBatch();
  const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: 1n, shortValue: utf8('value') });
  for (const key of ['a', 'c']) batch.put(CF.write, versionedKey(txnDataKey(utf8(key)), 2n), record);
  engine.write(batch);
  await engine.flush();
  {
    using snapshot = engine.snapshot();
    const blocksUsedBy = (key: string) =>
      runRead(engine, snapshot, () => {
        const before = readCounts.blocksUsed;
        using reader = new MvccReader(snapshot);
        const found = pointGet(reader, txnDataKey(utf8(key)), readViewOf(undefined, 5n));
        return [found !== undefined, readCounts.blocksUsed - before];
      });
    assert.deepEqual(await blocksUsedBy('a'), [true, 1]);
    assert.deepEqual(await blocksUsedBy('b'), [false, 0]);
  }
  await engine.close();
});

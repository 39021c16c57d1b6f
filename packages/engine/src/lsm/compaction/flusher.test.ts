import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { CF } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

test('flush: many who ask during a slow one do not leave a memtable each, and all get what they asked for', async () => {
  const clock = new ManualClock();
  const { disk, tasks } = createMemoryEnv({ clock });
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks, clock });
  engine.setRateBytesPerSec(1);
  const flushes: Promise<void>[] = [];
  for (let i = 0; i < 12; i++) {
    const batch = new WriteBatch();
    batch.put(CF.default, utf8(`key ${i}`), new Uint8Array(100));
    batch.put(CF.write, utf8(`key ${i}`), new Uint8Array(100));
    const sequence = engine.write(batch);
    flushes.push(engine.flush({ inBackground: true }).then(() => assert.ok(engine.persistedSequence >= sequence)));
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.equal(engine.signals().immutableMemtables, 3);
  engine.setRateBytesPerSec(0);
  await Promise.all(flushes);
  assert.equal(engine.signals().immutableMemtables, 0);
  await engine.close();
});

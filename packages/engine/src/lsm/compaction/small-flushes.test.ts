import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1, Prng, silentLogger } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

const KEYS = 2000;
const keyOf = (i: number): string => `key${String(i).padStart(4, '0')}`;

it('small flushes with range deletions do not rewrite the base level, and survive a reopen', async () => {
  const options = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks, tableBytes: 32 * 1024 };
  const outputLevels: unknown[] = [];
  const debug = (message: string, fields?: Record<string, unknown>): void => {
    if (message === 'compacted') outputLevels.push(fields?.['outputLevel']);
  };
  const open = () => LsmEngine.open({ ...options, compression: ['none'], log: { ...silentLogger, debug } });
  const random = new Prng(1);
  const model = new Map<string, string>();
  const put = (batch: WriteBatch, i: number, value: string): void => {
    batch.put(CF.default, fromLatin1(keyOf(i)), fromLatin1(value));
    model.set(keyOf(i), value);
  };
  let engine = await open();
  const all = new WriteBatch();
  for (let i = 0; i < KEYS; i++) put(all, i, 'old'.repeat(80));
  engine.write(all);
  await engine.compactRange(CF.default);
  outputLevels.length = 0;

  for (let round = 0; round < 20; round++) {
    const batch = new WriteBatch();
    const first = random.int(0, KEYS - 3);
    batch.deleteRange(CF.default, fromLatin1(keyOf(first)), fromLatin1(keyOf(first + 3)));
    for (let i = first; i < first + 3; i++) model.delete(keyOf(i));
    for (const i of [0, first + 1, KEYS - 1]) put(batch, i, `round ${round}`);
    engine.write(batch);
    await engine.flush();
    await engine.settle();
    if (round % 7 !== 5) continue;
    await engine.close();
    engine = await open();
  }

  assert.deepEqual(outputLevels, [0, 0, 0, 0, 0, 0]);
  {
    using snapshot = engine.snapshot();
    const rows = await runRead(engine, snapshot, () => {
      using iterator = snapshot.iterator(CF.default);
      const found = new Map<string, string>();
      for (iterator.seekToFirst(); iterator.valid; iterator.next())
        found.set(latin1(iterator.key()), latin1(iterator.value()));
      return found;
    });
    assert.deepEqual(rows, model);
  }
  await engine.close();
});

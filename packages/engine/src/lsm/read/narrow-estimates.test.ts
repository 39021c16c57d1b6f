import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, LsmEngine, runRead, WriteBatch } from '../../index.ts';

const KEYS = 9000;
/** Three tables, so that the bytes of a key do not show its position in the file. */
const keyOf = (i: number): Uint8Array => utf8(`${'amz'[Math.floor((3 * i) / KEYS)]}/rows/${100_000 + i}`);

test('estimates: a range between two size samples is not empty in a file that has been read', async () => {
  const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
  const batch = new WriteBatch();
  for (let i = 0; i < KEYS; i++) batch.put(CF.write, keyOf(i), new Uint8Array(30));
  engine.write(batch);
  await engine.flush();
  {
    using snapshot = engine.snapshot();
    await runRead(engine, snapshot, () => snapshot.get(CF.write, keyOf(1)));
  }
  const prng = new Prng(1);
  for (let i = 0; i < 100; i++) {
    const from = prng.int(0, KEYS - 1);
    const to = prng.int(from, KEYS - 1);
    const { keys } = engine.approximateStats(CF.write, keyOf(from), keyOf(to));
    assert.ok(Math.abs(keys - (to - from)) < KEYS / 8, `${keys} keys from ${from} to ${to}`);
  }
  await engine.close();
});

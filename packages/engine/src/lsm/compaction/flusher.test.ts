import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { type Helpers, InlineHelpers } from '@tessera/env';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { CF } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { Question } from './merge-task.ts';

test('flush: requests during a slow flush share one memtable rotation, and all succeed', async () => {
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

test('flush: quota is rarely requested at a high rate limit, and a low limit is enforced', async () => {
  const MIB = 1024 * 1024;
  for (const [bytesPerSec, asksMax, msMin] of [
    [0, 3, 0],
    [10_240 * MIB, 3, 0],
    [4 * MIB, 40, 3500],
  ] as const) {
    const clock = new ManualClock();
    const { disk, tasks } = createMemoryEnv({ clock });
    const inline = new InlineHelpers(tasks);
    let asks = 0;
    const helpers: Helpers = {
      threads: 1,
      run: (job, input, call) =>
        inline.run(job, input, {
          ...call,
          answer: (question) => {
            if ((question as Question).kind === 'write') asks++;
            return call.answer(question);
          },
        }),
    };
    const options = {
      directory: '/db',
      disk,
      tasks,
      clock,
      helpers,
      compression: ['none'],
      memtableBytes: 32 * MIB,
    } as const;
    const engine = await LsmEngine.open(options);
    engine.setRateBytesPerSec(bytesPerSec);
    const batch = new WriteBatch();
    for (let i = 0; i < 1024; i++) batch.put(CF.default, utf8(`key ${i}`), new Uint8Array(16 * 1024));
    engine.write(batch);
    const startMs = clock.monotonicMs();
    let isFlushed = false;
    const flushed = engine.flush({ inBackground: true }).finally(() => {
      isFlushed = true;
    });
    while (!isFlushed) {
      await new Promise((resolve) => setImmediate(resolve));
      clock.advance(10);
    }
    await flushed;
    assert.ok(asks > 0 && asks <= asksMax, `${asks} questions at ${bytesPerSec}`);
    assert.ok(clock.monotonicMs() - startMs >= msMin, `${clock.monotonicMs() - startMs} ms at ${bytesPerSec}`);
    await engine.close();
  }
});

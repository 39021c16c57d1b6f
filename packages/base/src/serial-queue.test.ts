import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SerialQueue } from './serial-queue.ts';

test('serial queue: jobs run one at a time in order, and a failure reaches only its caller', async () => {
  const queue = new SerialQueue();
  const started: string[] = [];
  const first = Promise.withResolvers<void>();
  const failing = queue.run(() => {
    started.push('first');
    return first.promise;
  });
  const second = queue.run(() => started.push('second'));
  assert.deepEqual([started, queue.length], [[], 2]);
  for (let i = 0; i < 10; i++) await undefined;
  assert.deepEqual(started, ['first']);
  first.reject(new Error('failed'));
  await queue.idle();
  assert.deepEqual([started, queue.length, await second], [['first', 'second'], 0, 2]);
  await assert.rejects(failing, /failed/);
});

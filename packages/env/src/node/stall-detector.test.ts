import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { Stall } from '../profiler.ts';
import { threadCpuSeconds } from './cpu.ts';
import { NodeLoopSampler } from './loop-sampler.ts';
import { nodeMemory } from './memory.ts';
import { StallDetector } from './stall-detector.ts';

function forgetsToYield(step: () => void): void {
  for (const endSeconds = threadCpuSeconds() + 0.25; threadCpuSeconds() < endSeconds;) step();
}

test('stall detector: tells code, with its stack, from garbage collection and from a thread that does not run', async (t) => {
  const detector = new StallDetector();
  const sampler = new NodeLoopSampler(5, detector);
  t.after(() => sampler.close());
  await sampler.take();
  const stalls: Stall[] = [];
  t.after(detector.watch((stall) => stalls.push(stall)));
  // A busy machine adds stalls of its own, and may delay the sampling thread.
  const expect = async (block: () => unknown, matches: (stall: Stall) => boolean): Promise<void> => {
    stalls.length = 0;
    for (let attempt = 0; !stalls.some(matches); attempt++) {
      assert.ok(attempt < 20, JSON.stringify(stalls));
      block();
      await setTimeout(250);
    }
  };
  await expect(
    () => forgetsToYield(() => {}),
    ({ cause, stack }) => cause === 'code' && stack.join().includes('forgetsToYield (stall-detector.test.ts:'),
  );
  const memory = nodeMemory(1);
  await expect(
    () => forgetsToYield(() => memory.collect()),
    ({ cause }) => cause === 'gc',
  );
  await expect(
    () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400),
    ({ cause, durationMs }) => cause === 'system' && durationMs >= 300,
  );
});

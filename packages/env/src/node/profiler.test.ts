/** Real samples of real work, of the loop and of helper threads. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { Cancellation } from '../helpers.ts';
import type { CallNode, ThreadProfile } from '../profiler.ts';
import { job } from '../testing/echo-job.ts';
import { nodeDisk } from './disk.ts';
import { NodeHelpers } from './helpers.ts';
import { NodeProfiler } from './profiler.ts';

function find(node: CallNode, name: string): CallNode | undefined {
  if (node.name === name) return node;
  for (const child of node.children) {
    const found = find(child, name);
    if (found !== undefined) return found;
  }
  return undefined;
}

const NOTHING: CallNode = { name: '', file: '', line: 0, self: 0, children: [] };

function total(node: CallNode | undefined): number {
  return node === undefined ? 0 : node.children.reduce((sum, child) => sum + total(child), node.self);
}

function busyWork(ms: number): number {
  const until = performance.now() + ms;
  let sum = 0;
  while (performance.now() < until) for (let i = 0; i < 1e5; i++) sum += Math.sqrt(i);
  return sum;
}

test('profiler: attributes CPU time, and recordings may overlap', async () => {
  const profiler = new NodeProfiler(new NodeHelpers(2));
  const first = profiler.begin(100);
  const own = profiler.begin(500);
  busyWork(300);
  const [loop] = await own.end();
  assert.equal(loop?.thread, 'event-loop');
  const work = find(loop.root, 'busyWork');
  assert.match(work?.file ?? '', /profiler\.test\.ts$/);
  // A busy machine drops samples, but evenly across functions.
  assert.ok(total(work) > 0.5 * total(loop.root), `${total(work)} of ${total(loop.root)}`);
  assert.ok(total(work) * loop.sampleMs > 30);
  const second = profiler.begin(100);
  assert.ok(total(find((await first.end())[0]?.root as CallNode, 'busyWork')) > 0);
  await second.end();
});

test('profiler: samples a busy event loop and reports nothing for an idle one', async () => {
  const sampler = new NodeProfiler(new NodeHelpers(2)).sampleLoop(200);
  // Its thread has to start first.
  let profile: ThreadProfile | undefined;
  while (total(find(profile?.root ?? NOTHING, 'busyWork')) === 0) {
    busyWork(50);
    profile = await sampler.take();
  }
  assert.deepEqual([profile?.thread, profile?.sampleMs], ['event-loop', 5]);
  const work = find(profile?.root ?? NOTHING, 'busyWork');
  assert.match(work?.file ?? '', /^\/.*profiler\.test\.ts$/);
  assert.ok((work?.line ?? 0) > 1);
  await sampler.close();
  await sampler.close();
  await assert.rejects(sampler.take());
});

test('profiler: samples the event loop of a worker thread', async () => {
  const text = `
    import { NodeLoopSampler } from ${JSON.stringify(new URL('./loop-sampler.ts', import.meta.url).href)};
    import { parentPort } from 'node:worker_threads';
    const sampler = new NodeLoopSampler(200, { deadlineNs: new BigInt64Array(1) });
    function threadWork() { for (const until = performance.now() + 50; performance.now() < until; ); }
    for (let profile; !JSON.stringify(profile ?? '').includes('threadWork'); profile = await sampler.take()) threadWork();
    await sampler.close();
    parentPort.postMessage('seen');
    parentPort.close();`;
  const thread = new Worker(new URL(`data:text/javascript,${encodeURIComponent(text)}`));
  // The last message and the exit can be emitted in the same tick, so both listeners are attached first.
  const [[said]] = await Promise.all([once(thread, 'message'), once(thread, 'exit')]);
  assert.equal(said, 'seen');
});

test('profiler: attributes memory to allocation sites and profiles busy helper threads', async () => {
  const helpers = new NodeHelpers(2);
  const profiler = new NodeProfiler(helpers);
  // The thread exists from its first job on.
  const call = { disk: nodeDisk, answer: (question: unknown) => question };
  await helpers.run(job, {}, { ...call, cancellation: new Cancellation() });
  const recording = profiler.begin(100);
  // Sampling is random. These 160 MB yield about 40 samples, of which the assertion needs two.
  const kept = Array.from({ length: 2000 }, (_, i) => new Array(10_000).fill(i));
  const heap = await profiler.heap();
  const loop = heap.find(({ thread }) => thread === 'event-loop');
  assert.ok(total(loop?.root) > 5e6, `${total(loop?.root)} bytes for ${kept.length} arrays`);
  assert.ok(heap.some(({ thread }) => thread === 'helper-1'));
  await recording.end();
});

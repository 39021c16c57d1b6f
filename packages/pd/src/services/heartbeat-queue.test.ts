import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTasks } from '@tessera/env';
import { countedTasks } from '@tessera/env/memory';
import type { ServerCall } from '@tessera/grpc';
import { HeartbeatQueue } from './heartbeat-queue.ts';

test('heartbeats: a few are processed immediately, a burst in ordered slices, and a flooding stream is paused', () => {
  const iterations: (() => void)[] = [];
  let nowMs = 0;
  const queue = new HeartbeatQueue(createTasks({ monotonicMs: () => nowMs }, (task) => iterations.push(task)));
  const said: string[] = [];
  const call = { pause: () => said.push('pause'), resume: () => said.push('resume') } as unknown as ServerCall;
  const taken: number[] = [];
  const taker = {
    take: (message: Uint8Array): void => {
      taken.push(new DataView(message.buffer).getInt32(0));
      nowMs += 0.01;
    },
  };
  const add = (i: number): void => {
    const message = new Uint8Array(4);
    new DataView(message.buffer).setInt32(0, i);
    queue.add(call, taker, message);
  };
  for (let i = 0; i < 10_000; i++) add(i);
  const first = taken.length;
  assert.ok(first > 0 && first < 1000, `${first} before the loop is free again`);
  assert.deepEqual(said, ['pause']);
  let slices = 0;
  for (let iteration = iterations.shift(); iteration !== undefined; iteration = iterations.shift()) {
    iteration();
    slices++;
  }
  assert.ok(slices > 20);
  assert.deepEqual(taken, [...Array(10_000).keys()]);
  assert.deepEqual(said, ['pause', 'resume']);
  add(-1);
  assert.equal(taken.at(-1), -1);
});

test('heartbeats: many paused streams are resumed over several iterations, and each keeps its order', () => {
  const iterations: (() => void)[] = [];
  const queue = new HeartbeatQueue(countedTasks((task) => iterations.push(task)));
  const paused = new Set<number>();
  const bytes = Uint8Array.from({ length: 200 }, (_, i) => i);
  const streams = Array.from({ length: 50 }, (_, id) => {
    const taken: number[] = [];
    const call = { pause: () => paused.add(id), resume: () => paused.delete(id) } as unknown as ServerCall;
    const taker = { take: (message: Uint8Array) => void taken.push(...message) };
    for (let at = 0; at < bytes.length; at += 2) queue.add(call, taker, bytes.subarray(at, at + 2));
    return taken;
  });
  assert.ok(paused.size > 30);
  for (let iteration = iterations.shift(); iteration !== undefined; iteration = iterations.shift()) {
    const before = paused.size;
    iteration();
    assert.ok(before - paused.size <= 4);
  }
  assert.equal(paused.size, 0);
  for (const taken of streams) assert.deepEqual(taken, [...bytes]);
});

test('heartbeats: a stream is closed when the queue is full', () => {
  const queue = new HeartbeatQueue(countedTasks(() => undefined));
  let isClosed = false;
  const call = { pause: () => undefined, finish: () => (isClosed = true) } as unknown as ServerCall;
  const [taker, message] = [{ take: () => undefined }, new Uint8Array(1)];
  let added = 0;
  for (; !isClosed && added < 1e6; added++) queue.add(call, taker, message);
  assert.ok(added > 200_000 && added < 202_000, `${added} were added`);
});

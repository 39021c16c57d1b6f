import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InlineReads } from './inline-reads.ts';

const target = new Uint8Array(8);

function start() {
  const system = {
    now: 1000,
    tookMs: 0.01,
    reads: 0,
    bytes: 0 as number | undefined,
    nowMs: () => system.now,
    read: (_descriptor: number, bytes: Uint8Array): number => {
      system.reads++;
      system.now += system.tookMs;
      return bytes.length;
    },
    deviceBytes: () => system.bytes,
  };
  return { system, reads: new InlineReads(system) };
}

test('inline reads: a long device wait disables synchronous reads for ten times the overdraft', () => {
  for (const unknown of [false, true]) {
    const { system, reads } = start();
    assert.equal(reads.tryRead(3, target, 0), true);
    system.tookMs = 60;
    system.bytes = unknown ? undefined : 4096;
    assert.equal(reads.tryRead(3, target, 0), true);
    assert.equal(reads.tryRead(3, target, 0), false);
    system.now += 498;
    assert.equal(reads.tryRead(3, target, 0), false);
    assert.equal(system.reads, 2);
    system.now += 2;
    assert.equal(reads.tryRead(3, target, 0), true);
  }
});

test('inline reads: occasional short waits are tolerated, and consecutive ones for about 10 ms', () => {
  const { system, reads } = start();
  const read = (tookMs: number): boolean => {
    system.tookMs = tookMs;
    if (tookMs > 0.1) system.bytes = (system.bytes ?? 0) + 4096;
    return reads.tryRead(3, target, 0);
  };
  for (let i = 1; i <= 10_000; i++) assert.equal(read(i % 5 === 0 ? 0.3 : 0.004), true);
  let waits = 0;
  while (read(1)) waits++;
  assert.equal(waits, 11);
});

test('inline reads: a read that only waited for the CPU does not disable them', () => {
  const { system, reads } = start();
  system.tookMs = 50;
  for (let i = 0; i < 3; i++) assert.equal(reads.tryRead(3, target, 0), true);
});

test('inline reads: short reads, errors and closed files fall back to the asynchronous path', () => {
  const { system, reads } = start();
  assert.equal(reads.tryRead(-1, target, 0), false);
  system.read = () => 3;
  assert.equal(reads.tryRead(3, target, 0), false);
  system.read = () => {
    throw new Error('EIO');
  };
  assert.equal(reads.tryRead(3, target, 0), false);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { type BatchingPeer, ProposalBatcher } from './proposal-batcher.ts';

type TestPeer = { -readonly [K in keyof BatchingPeer]: BatchingPeer[K] };

/** A store whose fastest round took `fastestMs`, and whose recent rounds took `usualMs`. */
function storeWith(fastestMs: number, usualMs: number) {
  const clock = new ManualClock();
  const dirty: TestPeer[] = [];
  const config = { batchWritersMin: 16 };
  const batcher = new ProposalBatcher<TestPeer>({ env: { clock }, config, markDirty: (peer) => dirty.push(peer) });
  for (const tookMs of [...new Array<number>(100).fill(usualMs), fastestMs]) {
    clock.advance(1);
    batcher.applied(clock.monotonicMs() - tookMs, clock.monotonicMs());
  }
  const peerWith = (writes: number, writers = writes): TestPeer => ({
    unproposedWrites: writes,
    unproposedBytes: 100,
    unproposedSinceMs: clock.monotonicMs(),
    waitingWrites: writes,
    writers,
  });
  /** Runs an iteration of the ready loop, and returns the number of peers that have proposed. */
  const iterate = (...peers: TestPeer[]): number => {
    const due = peers.filter((peer) => batcher.isDue(peer, clock.monotonicMs()));
    for (const peer of due) peer.unproposedWrites = 0;
    batcher.endIteration(clock.monotonicMs());
    return due.length;
  };
  const startRound = (regions: number): TestPeer[] => {
    const peers = Array.from({ length: regions }, () => peerWith(1));
    assert.equal(iterate(...peers), regions, 'nothing was in flight');
    return peers;
  };
  return { clock, dirty, batcher, peerWith, iterate, startRound };
}

test('proposal batcher: rounds are pipelined if they are slow without queueing', () => {
  for (const latencyMs of [2, 20]) {
    const { peerWith, iterate, startRound } = storeWith(latencyMs, latencyMs);
    startRound(50);
    assert.equal(iterate(peerWith(1)), 1);
  }
});

test('proposal batcher: the next round waits for twice the queueing delay, and at most 8 ms', () => {
  for (const [usualMs, fromMs, toMs] of [
    [22, 3, 4],
    [100, 7.9, 8],
  ] as const) {
    const { clock, dirty, peerWith, iterate, startRound } = storeWith(20, usualMs);
    startRound(8);
    const next = peerWith(1);
    assert.equal(iterate(next), 0);
    clock.advance(fromMs);
    assert.deepEqual(dirty, []);
    clock.advance(toMs - fromMs);
    assert.deepEqual(dirty, [next]);
    assert.equal(iterate(next), 1);
  }
});

test('proposal batcher: the next round starts as soon as nothing is in flight', () => {
  const { dirty, peerWith, iterate, startRound } = storeWith(1, 10);
  const round = startRound(8);
  const next = peerWith(1);
  assert.equal(iterate(next), 0);
  for (const peer of round) {
    assert.deepEqual(dirty, []);
    peer.waitingWrites = 0;
    iterate();
  }
  assert.deepEqual(dirty, [next]);
  assert.equal(iterate(next), 1);
});

test('proposal batcher: a write does not wait for a few others', () => {
  const { peerWith, iterate, startRound } = storeWith(1, 10);
  startRound(3);
  assert.equal(iterate(peerWith(1)), 1);
});

test('proposal batcher: a network that becomes slower stops counting as queueing', () => {
  const { clock, batcher, peerWith, iterate, startRound } = storeWith(1, 1);
  for (let i = 0; i < 250; i++) {
    clock.advance(20);
    batcher.applied(clock.monotonicMs() - 20, clock.monotonicMs());
  }
  startRound(8);
  assert.equal(iterate(peerWith(1)), 1);
});

test('proposal batcher: a busy region waits until nearly all writers have arrived, and the timer is then cancelled', () => {
  const { clock, dirty, peerWith, iterate } = storeWith(1, 1);
  const peer = peerWith(55, 64);
  assert.equal(iterate(peer), 0);
  peer.unproposedWrites = 56;
  assert.equal(iterate(peer), 1);
  clock.advance(100);
  assert.deepEqual(dirty, []);
});

test('proposal batcher: the wait for missing writers grows with their number, up to a limit', () => {
  for (const [writers, waitMs] of [
    [16, 2],
    [1000, 8],
  ] as const) {
    const { clock, dirty, peerWith, iterate } = storeWith(1, 1);
    const peer = peerWith(1, writers);
    assert.equal(iterate(peer), 0);
    clock.advance(waitMs - 0.5);
    assert.deepEqual(dirty, []);
    clock.advance(0.5);
    assert.deepEqual(dirty, [peer]);
    assert.equal(iterate(peer), 1);
  }
});

test('proposal batcher: a large batch is proposed immediately', () => {
  const { peerWith, iterate } = storeWith(1, 1);
  assert.equal(iterate({ ...peerWith(1, 64), unproposedBytes: 1 << 20 }), 1);
});

test('proposal batcher: a closed store wakes no peer', () => {
  const { clock, dirty, batcher, peerWith, iterate } = storeWith(1, 1);
  assert.equal(iterate(peerWith(1, 64)), 0);
  batcher.close();
  clock.advance(100);
  assert.deepEqual(dirty, []);
});

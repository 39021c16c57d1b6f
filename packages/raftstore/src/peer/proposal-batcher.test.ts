import assert from 'node:assert/strict';
import { beforeEach, it } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { type BatchingPeer, ProposalBatcher } from './proposal-batcher.ts';

type Writable<T> = { -readonly [K in keyof T]: T[K] };

let clock: ManualClock;
let dirty: unknown[];
let batcher: ProposalBatcher<BatchingPeer>;
let peer: Writable<BatchingPeer> & { writers: Writable<BatchingPeer['writers']> };

beforeEach(() => {
  clock = new ManualClock();
  dirty = [];
  batcher = new ProposalBatcher({
    env: { clock },
    config: { batchWritersMin: 16 },
    markDirty: (one) => dirty.push(one),
  });
  peer = {
    unproposedWrites: 1,
    unproposedBytes: 100,
    hasProposals: false,
    batching: { waitsForSync: false, waitsForWriters: false },
    unproposedSinceMs: clock.monotonicMs(),
    writers: { concurrent: 0, present: 0, appliedAtMs: clock.monotonicMs(), returnMs: 1 },
  };
});

const isDue = (isSyncing = false): boolean => batcher.isDue(peer, clock.monotonicMs(), isSyncing);

it('proposal batcher: with few writers, writes are proposed immediately or after at most one sync', () => {
  assert.equal(isDue(), true);
  assert.equal(isDue(true), false);
  batcher.synced();
  assert.deepEqual(dirty, [peer]);
  assert.equal(isDue(true), true, 'although the next sync is in progress');
  peer.unproposedWrites = 0;
  assert.equal(isDue(), false, 'nothing to propose');
});

it('proposal batcher: with many writers, writes wait until nearly all have arrived, and the timer is then cancelled', () => {
  peer.writers.concurrent = 64;
  peer.unproposedWrites = 55;
  assert.equal(isDue(), false);
  peer.unproposedWrites = 56;
  assert.equal(isDue(), true);
  assert.equal(peer.batching.waitsForWriters, false);
  clock.advance(100);
  assert.deepEqual(dirty, []);
});

it('proposal batcher: missing writers are awaited for a millisecond after the last responses', () => {
  peer.writers.concurrent = 64;
  clock.advance(3);
  peer.writers.appliedAtMs = clock.monotonicMs();
  assert.equal(isDue(), false);
  clock.advance(0.5);
  assert.equal(isDue(), false);
  assert.deepEqual(dirty, []);
  clock.advance(0.5);
  assert.deepEqual(dirty, [peer]);
  assert.equal(isDue(), true);
});

it('proposal batcher: slower writers are awaited for their measured return time', () => {
  peer.writers.concurrent = 64;
  peer.writers.returnMs = 3;
  clock.advance(2);
  peer.unproposedSinceMs = clock.monotonicMs();
  assert.equal(isDue(), false);
  clock.advance(0.9);
  assert.deepEqual(dirty, []);
  clock.advance(0.1);
  assert.deepEqual(dirty, [peer]);
  assert.equal(isDue(), true);
});

it('proposal batcher: writers that missed the last entry count too', () => {
  peer.writers.concurrent = 56;
  peer.writers.present = 64;
  peer.unproposedWrites = 49;
  assert.equal(isDue(), false);
  peer.unproposedWrites = 56;
  assert.equal(isDue(), true);
});

it('proposal batcher: writes wait longer, up to a limit, while an entry is in flight', () => {
  peer.writers.concurrent = 64;
  peer.hasProposals = true;
  assert.equal(isDue(), false);
  clock.advance(7.9);
  assert.deepEqual(dirty, []);
  clock.advance(0.1);
  assert.deepEqual(dirty, [peer]);
  assert.equal(isDue(), true);
});

it('proposal batcher: a large batch is proposed immediately', () => {
  peer.writers.concurrent = 64;
  peer.unproposedBytes = 1 << 20;
  assert.equal(isDue(true), true);
});

it('proposal batcher: a closed store wakes no peer', () => {
  peer.writers.concurrent = 64;
  assert.equal(isDue(), false);
  batcher.close();
  clock.advance(100);
  assert.deepEqual(dirty, []);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { GroupCommit } from './group-commit.ts';

interface TestPeer {
  hasProposals: boolean;
}

/** Returns a store on which `count` regions have just proposed a write. */
function withInFlight(count: number) {
  const clock = new ManualClock();
  const dirty: TestPeer[] = [];
  const config = { batchWritersMin: 16 };
  const group = new GroupCommit<TestPeer>({ env: { clock }, config, markDirty: (peer) => dirty.push(peer) });
  const inFlight = Array.from({ length: count }, () => ({ hasProposals: true }));
  for (const peer of inFlight) group.add(peer, clock.monotonicMs());
  group.endIteration(clock.monotonicMs());
  return { clock, dirty, group, inFlight, next: { hasProposals: false } };
}

test('group commit: a write does not wait while few regions are being written', () => {
  const { clock, group, next } = withInFlight(7);
  assert.equal(group.holds(next, clock.monotonicMs()), false);
});

test('group commit: with many regions, writes wait until the previous group is applied, and not longer', () => {
  const { clock, dirty, group, inFlight, next } = withInFlight(8);
  assert.equal(group.holds(next, clock.monotonicMs()), true);
  for (const peer of inFlight) {
    assert.deepEqual(dirty, []);
    peer.hasProposals = false;
    group.endIteration(clock.monotonicMs());
  }
  assert.deepEqual(dirty, [next]);
  assert.equal(group.holds(next, clock.monotonicMs()), false);
});

test('group commit: a group that does not commit delays other regions only once', () => {
  const { clock, dirty, group, next } = withInFlight(8);
  assert.equal(group.holds(next, clock.monotonicMs()), true);
  clock.advance(8);
  assert.deepEqual(dirty, [next]);
  group.add(next, clock.monotonicMs());
  group.endIteration(clock.monotonicMs());
  assert.equal(group.holds(next, clock.monotonicMs()), false);
});

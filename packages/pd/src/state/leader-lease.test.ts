import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { LeaderLease } from './leader-lease.ts';

test('leader lease: after a suspension, only a new round makes it valid, unless the member is the only voter', () => {
  const clock = new ManualClock();
  const [lease, alone] = [new LeaderLease(clock, 3000), new LeaderLease(clock, 3000)];
  alone.holdForever();
  lease.endRound(lease.startRound());
  const earlier = lease.startRound();
  assert.ok(lease.isValid);
  clock.setWallMs(clock.wallMs() + 60_000);
  assert.deepEqual([lease.isValid, lease.isAging, alone.isValid], [false, true, true]);
  lease.endRound(earlier);
  assert.equal(lease.isValid, false);
  lease.endRound(lease.startRound());
  assert.ok(lease.isValid);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { txnDataKey } from '@tessera/codec';
import { createTasks } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import type { DeadlockDetector } from './deadlock-detector.ts';
import type { WaitingRequest } from './lock-queue.ts';
import { LockWaits } from './lock-waits.ts';

const WAITERS = 2000;

for (const event of ['timeout', 'region error', 'timeout and region error']) {
  test(`lock waits: after a ${event}, many waiters get one response each, a slice at a time`, () => {
    const clock = new ManualClock();
    const deferred: (() => void)[] = [];
    const work = createTasks(clock, (task) => deferred.push(task)).short;
    const waits = new LockWaits({ clock, work, detector: {} as DeadlockDetector, pessimistic: { wakeUpDelayMs: 20 } });
    const ended: number[] = [];
    for (let i = 0; i < WAITERS; i++) {
      const end = () => ended.push(i);
      const request = {
        context: { regionId: 1 },
        startTs: BigInt(10 + i),
        deadlineMs: clock.monotonicMs() + 100,
        isFirstLock: true,
        fail: end,
        refuse: end,
      };
      waits.park(request as unknown as WaitingRequest, txnDataKey(utf8('k')), { lockVersion: 1n });
    }
    if (event.includes('timeout')) clock.advance(200);
    if (event.includes('region')) waits.recheck(1, () => ({ notLeader: {} }));
    assert.ok(ended.length < WAITERS / 4);
    while (deferred.length > 0) deferred.shift()?.();
    assert.deepEqual([ended.length, new Set(ended).size, waits.waiting], [WAITERS, WAITERS, 0]);
  });
}

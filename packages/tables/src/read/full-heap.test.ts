import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { microtasks } from '@tessera/env/memory';
import { LongQuery } from './long-query.ts';

test('long query: concurrent queries fail before they fill a heap that is mostly in use, and collect only under a limit', () => {
  const random = new Prng(1);
  for (let round = 0; round < 200; round++) {
    const heapLimitBytes = random.int(128, 1024) * 2 ** 20;
    const isLimited = random.pick([false, true]);
    const kind = random.pick(['rows', 'groups'] as const);
    let freeBytes = (heapLimitBytes * random.int(8, 60)) / 100;
    const collect = (): void => assert.ok(isLimited);
    const memory = {
      totalBytes: heapLimitBytes,
      heapLimitBytes,
      isLimited,
      usedBytes: () => 0,
      heapFreeBytes: () => freeBytes,
      collect,
    };
    const queries = Array.from(
      { length: random.int(1, 8) },
      () => new LongQuery({ tasks: microtasks, memory }, undefined),
    );
    const fill = (): void => {
      for (let count = 200; ; count += 200) {
        for (const query of queries) {
          freeBytes -= 200 * 1000;
          assert.ok(freeBytes > 0, 'the heap is full');
          query.checkSize(kind, count, count * 1000);
        }
      }
    };
    assert.throws(fill, { name: 'QueryTooLargeError' });
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@tessera/base';
import { type Disk, MemoryBudget } from '@tessera/env';
import { countedTasks, ManualClock } from '@tessera/env/memory';
import { SstBufferPool } from './sst-buffer-pool.ts';

const MIB = 1024 * 1024;

for (const [budgetMib, reused] of [
  [136, 0],
  [300, 2],
  [2824, 4],
] as const) {
  test(`SST buffers: a budget of ${budgetMib} MiB keeps ${reused} of four for reuse`, () => {
    const budget = new MemoryBudget({ clock: new ManualClock(), tasks: countedTasks(() => {}) }, budgetMib * MIB);
    const pool = new SstBufferPool({} as Disk, budget.share('imports'));
    const takeAll = () => Array.from({ length: 4 }, () => must(pool.take(MIB), 'a buffer'));
    const first = takeAll();
    for (const buffer of first) pool.give(buffer);
    assert.equal(budget.usedBytes, 0);
    assert.equal(takeAll().filter((buffer) => first.includes(buffer)).length, reused);
  });
}

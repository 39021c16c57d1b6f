import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import type { MeteredStorage } from './metered-storage.ts';
import { ReadBudget } from './read-budget.ts';
import type { ScheduleReads } from './status.ts';

const [MIB, HOUR_MS] = [1024 * 1024, 3_600_000];

test('read budget: no day reads more than three times the backup, and every day has a pass', () => {
  for (const [backupBytes, fileBytes] of [
    [100 * MIB, 40 * MIB],
    [100 * MIB, MIB],
    [500_000 * MIB, 96 * MIB],
  ] as const) {
    const clock = new ManualClock();
    let reads: ScheduleReads = { setMs: 1, atMs: clock.wallMs(), comparison: 0, scrub: 0, backupBytes, hours: [] };
    let unsettled = 0;
    const takeUsage = () => ({ bytes: [unsettled, (unsettled = 0)][0], requests: 0, listed: 0 });
    const passes: number[] = [];
    for (let hour = 0; hour < 240; hour++) {
      for (const account of ['comparison', 'scrub'] as const) {
        const budget = new ReadBudget(clock, { takeUsage } as MeteredStorage, account, 1, reads);
        if (account === 'scrub') unsettled = Math.max(0, Math.ceil(budget.balanceBytes / fileBytes)) * fileBytes;
        else if (budget.waitMs() === 0) [unsettled] = [backupBytes, passes.push(hour)];
        reads = budget.settle();
      }
      assert.ok(reads.hours.reduce((sum, { bytes }) => sum + bytes, 0) <= 3 * backupBytes, `hour ${hour}`);
      assert.ok(hour - (passes.at(-1) ?? 0) < 24);
      clock.advance(HOUR_MS);
    }
  }
});

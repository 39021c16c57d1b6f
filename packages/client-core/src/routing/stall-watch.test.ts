import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import { StallWatch } from './stall-watch.ts';

test('stall watch: a long silence is reported less and less often, and at once for a new call', () => {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const reports: number[] = [];
  const watch = new StallWatch(
    clock,
    () => true,
    () => reports.push(clock.monotonicMs() - startMs),
  );
  watch.sent();
  clock.advance(600_000);
  assert.deepEqual(reports.slice(0, 3), [1000, 1250, 1500]);
  assert.ok(reports.length < 100, `${reports.length} reports`);
  for (const [i, ms] of [...reports.slice(1), 600_000].entries()) {
    assert.ok(ms - (reports[i] as number) <= 250 + ms / 16, `no report for too long before ${ms} ms`);
  }
  watch.sent();
  clock.advance(250);
  assert.equal(reports.at(-1), 600_250);
  watch.close();
});

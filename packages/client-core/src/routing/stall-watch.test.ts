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

test('stall watch: a store that responds slowly is reported once, and promptly again when it has been fast for a while', () => {
  const clock = new ManualClock();
  let reports = 0;
  const watch = new StallWatch(
    clock,
    () => true,
    () => reports++,
  );
  const reportsOfCall = (ms: number): number => {
    reports = 0;
    watch.sent();
    clock.advance(ms);
    watch.heard();
    return reports;
  };
  assert.equal(reportsOfCall(2000), 5);
  for (let i = 0; i < 20; i++) for (const ms of [3500, 250, 1500, 6000]) assert.equal(reportsOfCall(ms), 0);
  assert.equal(reportsOfCall(8000), 1);
  for (let i = 0; i < 60; i++) reportsOfCall(500);
  assert.equal(reportsOfCall(1000), 1);
  watch.close();
});

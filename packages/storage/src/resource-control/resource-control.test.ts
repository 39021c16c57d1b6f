import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTasks } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import type { GroupSettings } from './lanes.ts';
import { ResourceControl } from './resource-control.ts';

const group = (name: string, rate: number, changes: Partial<GroupSettings> = {}): GroupSettings => ({
  name,
  rate,
  priority: 8,
  burstLimit: rate,
  backgroundJobs: [],
  backgroundPercent: 0,
  ...changes,
});

class Rig {
  readonly clock = new ManualClock(0);
  readonly deferred: (() => void)[] = [];
  readonly control = new ResourceControl({
    clock: this.clock,
    tasks: createTasks(this.clock, (task) => void this.deferred.push(task)),
  });
  readonly ran: string[] = [];

  constructor(...groups: GroupSettings[]) {
    this.control.configure(groups);
  }

  /** Requests that take `tookMs` each. */
  send(name: string, count: number, tookMs = 0.1, { requestSource = '', overridePriority = 0 } = {}): void {
    const context = { requestSource, resourceControlContext: { resourceGroupName: name, overridePriority } };
    for (let i = 0; i < count; i++) {
      const lane = this.control.laneOf(context);
      assert.ok(lane !== undefined);
      const run = (): void => {
        this.ran.push(name);
        this.clock.advance(tookMs);
      };
      this.control.admit(lane, { run, refuse: () => this.ran.push('refused') });
    }
  }

  iterate(): readonly string[] {
    this.ran.length = 0;
    for (const task of this.deferred.splice(0)) task();
    return this.ran;
  }
}

const count = (ran: readonly string[], name: string): number => ran.filter((one) => one === name).length;

test('resource control: a group above its rate does not delay groups that are within theirs', () => {
  const rig = new Rig(group('greedy', 100), group('steady', 1000));
  rig.send('greedy', 10_000, 0.125);
  assert.equal(rig.ran.length, 16);
  for (let i = 0; i < 100; i++) {
    rig.send('steady', 1);
    assert.equal(rig.iterate()[0], 'steady');
    assert.ok(count(rig.ran, 'greedy') >= 7, 'the rest of the iteration is for other groups');
  }
});

test('resource control: competing groups get time in proportion to their rates', () => {
  const rig = new Rig(group('small', 1000), group('large', 3000));
  rig.send('small', 5000);
  rig.send('large', 5000);
  const ran: string[] = [];
  for (let i = 0; i < 200; i++) ran.push(...rig.iterate());
  const share = count(ran, 'large') / ran.length;
  assert.ok(share > 0.73 && share < 0.77, `${share}`);
});

test('resource control: an idle group does not accumulate credit', () => {
  const rig = new Rig(group('a', 1000), group('b', 1000));
  for (let i = 0; i < 1000; i++) {
    rig.send('a', 5);
    rig.iterate();
  }
  rig.send('a', 1000);
  rig.send('b', 1000);
  const ran: string[] = [];
  for (let i = 0; i < 20; i++) ran.push(...rig.iterate());
  assert.ok(Math.abs(count(ran, 'a') - count(ran, 'b')) <= 12, `${count(ran, 'a')} and ${count(ran, 'b')}`);
});

test('resource control: a higher group or request priority runs first, without starving lower ones', () => {
  const rig = new Rig(group('low', 1000, { priority: 1 }), group('high', 1000, { priority: 16 }));
  rig.send('low', 500);
  rig.send('high', 500);
  const ran: string[] = [];
  for (let i = 0; i < 20; i++) ran.push(...rig.iterate());
  assert.ok(count(ran, 'high') > 14 * count(ran, 'low'));
  assert.ok(count(ran, 'low') > 10);
  rig.send('low', 5, 0.1, { overridePriority: 16 });
  assert.ok(count(rig.iterate(), 'low') >= 4, 'the same priority as the other groups, and less usage');
});

test('resource control: background work gets the idle time, at least a tenth, and no more than its group allows', () => {
  const jobs = { backgroundJobs: ['br'], backgroundPercent: 50 };
  const rig = new Rig(group('default', 1000, jobs));
  const used = (seconds: number, requestsMs: number): number => {
    const before = rig.control.background.usedMs;
    for (let ms = 0; ms < seconds * 1000; ms++) {
      const startMs = rig.clock.monotonicMs();
      if (requestsMs > 0) rig.send('default', 1, requestsMs);
      while (rig.iterate().length > 0 && rig.clock.monotonicMs() < startMs + 0.95);
      rig.clock.advance(Math.max(0, startMs + 1 - rig.clock.monotonicMs()));
    }
    return (rig.control.background.usedMs - before) / (seconds * 1000);
  };
  rig.send('default', 60_000, 0.1, { requestSource: 'external_br' });
  const near = (actual: number, expected: number): void =>
    assert.ok(Math.abs(actual - expected) < 0.05, `${actual}, not ${expected}`);
  used(2, 0);
  near(used(2, 0), 0.5);
  used(2, 0.8);
  near(used(2, 0.8), 0.2);
});

test('resource control: without groups requests bypass admission, and an iteration ends even if the clock does not advance', () => {
  const rig = new Rig();
  assert.equal(rig.control.laneOf(undefined), undefined);
  rig.control.configure([group('a', 10)]);
  rig.send('a', 1000, 0);
  assert.equal(rig.ran.length, 256);
  rig.control.enabled = false;
  assert.equal(rig.control.laneOf(undefined), undefined);
  while (rig.deferred.length > 0) rig.iterate();
  assert.equal(rig.control.waiting, 0);
});

test('resource control: a backup in a group with limited background work pauses between pages', async () => {
  const rig = new Rig(group('default', 1000, { backgroundJobs: ['br'], backgroundPercent: 10 }));
  const lane = rig.control.laneOf({ requestSource: 'br', resourceControlContext: undefined });
  assert.ok(lane?.isBackground);
  await rig.control.rest(lane, 10);
  let isDone = false;
  const rested = rig.control.rest(lane, 50).then(() => (isDone = true));
  for (let ms = 0; ms < 350; ms += 10) {
    rig.clock.advance(10);
    await undefined;
  }
  assert.equal(isDone, false, 'more than the burst, so ten times as long as it worked');
  rig.clock.advance(200);
  await rested;
});

test('resource control: long steps of a background backup do not stall DDL, and both stay within the limit', async () => {
  const rig = new Rig(group('default', 1000, { backgroundJobs: ['br', 'ddl'], backgroundPercent: 10 }));
  const lane = rig.control.laneOf({ requestSource: 'br', resourceControlContext: undefined });
  assert.ok(lane?.isBackground);
  rig.send('default', 50_000, 0.2, { requestSource: 'internal_ddl' });
  let [isResting, lastRunMs, longestMs, steps] = [false, 0, 0, 0];
  while (rig.clock.monotonicMs() < 100_000) {
    if (!isResting) {
      isResting = true;
      steps++;
      void rig.control.rest(lane, 200).then(() => (isResting = false));
    }
    if (rig.iterate().length > 0) lastRunMs = rig.clock.monotonicMs();
    longestMs = Math.max(longestMs, rig.clock.monotonicMs() - lastRunMs);
    rig.clock.advance(2);
    await undefined;
  }
  assert.ok(longestMs < 100, `a request waited ${longestMs} ms`);
  assert.ok(
    steps > 20 && rig.control.background.usedMs < 10_500,
    `${steps} steps, ${rig.control.background.usedMs} ms`,
  );
});

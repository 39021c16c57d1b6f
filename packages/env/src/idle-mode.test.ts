import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IdleMode, setTick } from './idle-mode.ts';
import { ManualClock, withTime } from './memory/index.ts';
import { sleep } from './sleep.ts';

function start() {
  const clock = new ManualClock();
  const idle = new IdleMode(clock);
  idle.control();
  return { clock, idle, pass: (ms: number) => withTime(clock, sleep(clock, ms), 500) };
}

test('idle mode: parks ticks until a request, but neither timers nor needed ticks', async () => {
  const { idle, pass } = start();
  const ran: string[] = [];
  setTick(idle.clock, 20_000, () => ran.push('tick'));
  const cancelled = setTick(idle.clock, 20_000, () => ran.push('cancelled'));
  setTick(
    idle.clock,
    20_000,
    () => ran.push('needed'),
    () => true,
  );
  idle.clock.setTimer(20_000, () => ran.push('timer'));
  await pass(30_000);
  assert.deepEqual(ran.splice(0), ['needed', 'timer']);
  cancelled.cancel();
  idle.wake();
  await pass(5000);
  assert.deepEqual([ran, idle.isIdle], [['tick'], true]);
});

test('idle mode: a deadline that fails, or that a change overtakes, keeps the database awake', async () => {
  const { idle, pass } = start();
  const overtaken = (): number => {
    idle.changed();
    return Infinity;
  };
  for (const deadline of [() => Promise.reject(new Error('unknown')), overtaken]) {
    using _ = idle.addDeadline(deadline);
    await pass(40_000);
    assert.equal(idle.isIdle, false);
  }
});

test('idle mode: notices a deadline that has passed while the machine was suspended', async () => {
  const { clock, idle, pass } = start();
  const dueMs = clock.wallMs() + 86_400_000;
  idle.addDeadline(() => dueMs - clock.wallMs());
  await pass(30_000);
  assert.equal(idle.isIdle, true);
  clock.setWallMs(dueMs);
  await pass(5000);
  assert.equal(idle.isIdle, false);
});

test('idle mode: follows the fake timers of a test promptly', async () => {
  const clock = Object.assign(new ManualClock(), { isFaked: () => true });
  const idle = new IdleMode(clock);
  idle.control();
  const dueMs = clock.wallMs() + 86_400_000;
  idle.addDeadline(() => dueMs - clock.wallMs());
  await withTime(clock, sleep(clock, 22_000), 500);
  assert.equal(idle.isIdle, true);
  clock.setWallMs(dueMs);
  clock.advance(100);
  assert.equal(idle.isIdle, false);
});

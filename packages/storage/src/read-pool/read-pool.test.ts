import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTasks } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import { kvrpcpb } from '../common/messages.ts';
import { ResourceControl } from '../resource-control/resource-control.ts';
import { type PooledRead, ReadPool, type ReadPoolConfig } from './read-pool.ts';

class Rig {
  readonly clock = new ManualClock(0);
  readonly deferred: (() => void)[] = [];
  readonly ran: string[] = [];
  readonly pool: ReadPool;

  constructor(config: Partial<ReadPoolConfig> = {}) {
    const tasks = createTasks(this.clock, (task) => void this.deferred.push(task));
    this.pool = new ReadPool({ clock: this.clock, tasks }, { tasksMax: 10, heavyMax: 2, ...config });
  }

  /** A read of `steps` steps of 6 ms: heavy after the first. */
  read(name: string, steps: number, { startTs = 0n, taskId = 0n, isLimited = false, priority = 0 } = {}): void {
    let left = steps;
    const run = (): void => {
      this.ran.push(name);
      this.clock.advance(6);
      if (--left > 0) this.pool.again(read);
      else this.pool.end(read);
    };
    const context = Object.assign(new kvrpcpb.Context(), { taskId, priority });
    const read: PooledRead = this.pool.begin(run, context, startTs, isLimited);
    this.pool.start(read);
  }

  drain(): string {
    while (this.deferred.length > 0) this.deferred.shift()?.();
    return this.ran.join('');
  }
}

const patient = (busyThresholdMs: number): kvrpcpb.Context => Object.assign(new kvrpcpb.Context(), { busyThresholdMs });

test('read pool: rejects excess reads with the estimated wait time, and admits reads again later', () => {
  const rig = new Rig({ tasksMax: 40 });
  for (let i = 0; i < 40; i++) rig.read('x', 2);
  const refused = rig.pool.refusal(undefined);
  assert.equal(refused?.serverIsBusy?.reason, 'scheduler is busy');
  assert.equal(rig.pool.refusal(undefined, 'no room for plans')?.serverIsBusy?.reason, 'no room for plans');
  assert.equal(rig.pool.running, 40);
  rig.drain();
  assert.deepEqual([rig.pool.running, rig.pool.refusal(undefined)], [0, undefined]);
});

test('read pool: rejects a read whose busy threshold is below the estimated wait time', () => {
  const rig = new Rig({ tasksMax: 1000 });
  for (let i = 0; i < 40; i++) rig.read('x', 2);
  rig.drain();
  assert.equal(rig.pool.refusal(patient(1)), undefined);
  for (let i = 0; i < 100; i++) rig.read('y', 2);
  // Steps took 6 ms each. After the first sample, the moving average is three tenths of that.
  const { estimatedWaitMs } = rig.pool;
  assert.ok(estimatedWaitMs >= 180 && estimatedWaitMs <= 600, String(estimatedWaitMs));
  assert.equal(rig.pool.refusal(patient(estimatedWaitMs)), undefined);
  assert.deepEqual(rig.pool.refusal(patient(100))?.serverIsBusy, {
    reason: 'estimated wait time exceeds threshold',
    estimatedWaitMs,
  });
  assert.equal(rig.pool.refusal(undefined), undefined);
});

test('read pool: limits the number of concurrent heavy coprocessor tasks and queues the rest', () => {
  const rig = new Rig({ heavyMax: 2 });
  for (const name of 'abcd') rig.read(name, 3, { isLimited: true });
  const order = rig.drain();
  assert.equal(order.length, 12);
  // A plan holds its permit from its second step to its third.
  let held = 0;
  let most = 0;
  for (const [i, name] of [...order].entries()) {
    const step = order.slice(0, i + 1).split(name).length - 1;
    if (step === 2) most = Math.max(most, ++held);
    if (step === 3) held--;
  }
  assert.equal(most, 2, order);
});

test('read pool: the requests of one query are demoted together, independently of other queries', () => {
  const rig = new Rig();
  for (let i = 0; i < 3; i++) rig.read('a', 10, { startTs: 7n });
  rig.drain();
  const before = rig.ran.length;
  rig.read('a', 1, { startTs: 7n });
  rig.read('b', 1, { startTs: 7n, taskId: 3n });
  rig.read('c', 1, { startTs: 8n });
  assert.equal(rig.drain().slice(before), 'bca');
});

test('read pool: a query of high priority waits for no permit of the reports, which do not starve', () => {
  const rig = new Rig({ tasksMax: 100 });
  for (let i = 0; i < 16; i++) rig.read('l', 100, { isLimited: true, priority: kvrpcpb.CommandPri.Low });
  while (rig.ran.length < 40) rig.deferred.shift()?.();
  rig.read('h', 200, { isLimited: true, priority: kvrpcpb.CommandPri.High });
  const others = rig.drain().lastIndexOf('h') - 240;
  assert.ok(others >= 2 && others < 10, `${others} steps of reports ran meanwhile`);
});

test('read pool: queries on readers are charged to their group, but leave background work its share', () => {
  for (const isOffLoop of [false, true]) {
    const clock = new ManualClock(0);
    const env = { clock, tasks: createTasks(clock, queueMicrotask) };
    const resources = new ResourceControl(env);
    const { group } = resources.groups.laneOf(undefined);
    resources.configure([{ ...group.settings, backgroundJobs: ['br'] }]);
    new ReadPool(env, undefined, resources).stepsOf(() => {}, undefined, 0n).charge(3000, isOffLoop);
    clock.advance(1000);
    resources.background.waitMs();
    assert.deepEqual([resources.background.share, Math.round(group.units)], [isOffLoop ? 1 : 0.1, 1000]);
  }
});

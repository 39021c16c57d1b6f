import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { countedTasks, ManualClock } from './memory/index.ts';
import { MemoryBudget, Reservation } from './memory-budget.ts';

function open(limitBytes: number) {
  const clock = new ManualClock();
  const deferred: (() => void)[] = [];
  const budget = new MemoryBudget({ clock, tasks: countedTasks((task) => void deferred.push(task)) }, limitBytes);
  const step = (): void => {
    clock.advance(1);
    while (deferred.length > 0) deferred.shift()?.();
  };
  return { budget, step };
}

function request(reservation: Reservation, bytes: number): Reservation {
  if (!reservation.tryResize(bytes)) reservation.wait(bytes, () => {});
  return reservation;
}

test('memory budget: random work never exceeds the limit or a cap, and all of it is granted', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = new Prng(seed);
    const { budget, step } = open(1000);
    const shares = Array.from({ length: prng.int(1, 5) }, (_, i) => {
      const capBytes = prng.pick([300, 2000]);
      return budget.share(`share ${i}`, { floorBytes: prng.pick([0, 50, 150]), capBytes: () => capBytes });
    });
    let work: Reservation[] = [];
    for (let round = 0; round < 300 || work.length > 0; round++) {
      assert.ok(round < 5000, `seed ${seed}: the budget is deadlocked`);
      if (round < 300) {
        const share = prng.pick(shares);
        work.push(request(new Reservation(share), prng.int(1, prng.pick([10, budget.commonBytes + 1]))));
      }
      // Waiting work is cancelled only while new work arrives, so the end shows that every waiter is granted.
      const ended = work.filter(({ bytes }) => prng.chance(bytes > 0 ? 0.3 : round < 300 ? 0.01 : 0));
      for (const reservation of ended) reservation.release();
      work = work.filter((reservation) => !ended.includes(reservation));
      step();
      assert.ok(budget.usedBytes <= 1000, `seed ${seed}`);
      for (const share of shares) {
        const holders = work.filter((one) => one.share === share && one.bytes > 0);
        assert.equal(
          share.usedBytes,
          holders.reduce((sum, { bytes }) => sum + bytes, 0),
        );
        assert.ok(share.usedBytes <= share.capBytes || holders.length === 1, `seed ${seed}`);
      }
    }
    assert.deepEqual([budget.usedBytes, budget.isContended], [0, false]);
  }
});

test('memory budget: a stream of small reservations does not starve a large one', () => {
  const { budget, step } = open(100);
  const [small, large] = [budget.share('small'), budget.share('large')];
  const held = Array.from({ length: 10 }, () => request(new Reservation(small), 10));
  const waiting = request(new Reservation(large), 100);
  for (let i = 0; i < 10; i++) {
    step();
    assert.equal(waiting.bytes, 0);
    held.shift()?.release();
    step();
    held.push(request(new Reservation(small), 10));
  }
  assert.deepEqual([waiting.bytes, small.usedBytes], [100, 0]);
});

test('memory budget: a floor and an urgent share stay available while the budget is overdrawn', () => {
  const { budget } = open(100);
  const [raft, reads] = [budget.share('raft', { floorBytes: 20 }), budget.share('reads', { isUrgent: true })];
  budget.share('other').add(500);
  assert.deepEqual([budget.isOverdrawnBy(4.1), budget.isOverdrawnBy(4.3)], [true, false]);
  assert.deepEqual([raft.admits(20), raft.admits(21)], [true, false]);
  assert.equal(new Reservation(reads).tryResize(50), true);
  assert.equal(reads.admits(1), false);
});

test('memory budget: memory that is withheld or held indefinitely slows work down, but does not stop it', () => {
  const { budget, step } = open(100);
  const requests = budget.share('requests');
  budget.share('feeds', { isLasting: true }).add(60);
  budget.withhold(100);
  const [first, second] = [request(new Reservation(requests), 50), request(new Reservation(requests), 50)];
  step();
  assert.deepEqual([first.bytes, second.bytes], [50, 0]);
  first.release();
  step();
  assert.equal(second.bytes, 50);
});

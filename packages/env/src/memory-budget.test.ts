import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { countedTasks, ManualClock } from './memory/index.ts';
import { MemoryAccount, MemoryBudget, Reservation } from './memory-budget.ts';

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

test('memory budget: requests that wait for their responses never deadlock, whatever the options and the accounts', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const { budget, step } = open(1000);
    const draw = () => {
      const capBytes = prng.pick([40, 300, 2000]);
      return {
        floorBytes: prng.pick([0, 0, 20, 150]),
        capBytes: () => capBytes,
        isUrgent: prng.chance(0.2),
        isExternal: prng.chance(0.1),
      };
    };
    // A share whose holders wait for another one must be lasting, or be named by it.
    const large = budget.share('large', draw());
    const small = budget.share('small', { ...draw(), isLasting: true });
    const responses = budget.share('responses', { ...draw(), awaitedBy: large });
    const other = budget.share('other', { ...draw(), isLasting: prng.chance(0.5) });
    const kept = new Reservation(budget.share('kept', { isLasting: true }));
    const clients = Array.from({ length: prng.int(1, 6) }, () => ({
      requests: [large, small, other].map((share) => (prng.chance(0.2) ? share.account : new MemoryAccount(share))),
      responses: new MemoryAccount(responses),
    }));
    const size = () => prng.int(2, prng.pick([10, 100, budget.commonBytes + 1]));
    const work = new Set<{ memory: Reservation; response: Reservation; attempts: number; isBlocked: boolean }>();
    for (let round = 0; round < 60 || work.size > 0; round++) {
      assert.ok(round < 3000, `seed ${seed}: the budget is deadlocked`);
      if (round < 60) {
        const client = prng.pick(clients);
        const memory = request(new Reservation(prng.pick(client.requests)), size());
        const response = new Reservation(client.responses, budget.clock.monotonicMs());
        work.add({ memory, response, attempts: memory.share === other ? 0 : prng.int(0, 3), isBlocked: false });
        if (prng.chance(0.05)) kept.resize(prng.int(0, 1200));
        if (prng.chance(0.05)) budget.withhold(prng.int(0, 1200));
      }
      for (const one of work) {
        const { memory, response } = one;
        const block = (isBlocked: boolean): void => {
          one.isBlocked = isBlocked;
          memory.setBlocked(isBlocked);
        };
        const isCancelled = round < 60 && prng.chance(0.005);
        if (round < 60 && prng.chance(0.05)) memory.resize(Math.ceil(memory.bytes / 2));
        if (!isCancelled && (memory.bytes === 0 || one.isBlocked || prng.chance(0.5))) continue;
        const bytes = size();
        if (isCancelled || one.attempts-- === 0) {
          memory.release();
          response.release();
          work.delete(one);
        } else if (!response.tryResize(bytes)) {
          block(true);
          response.wait(bytes, () => block(false));
        }
      }
      step();
    }
    assert.deepEqual([budget.usedBytes, budget.isContended], [kept.bytes, false]);
  }
});

test('memory budget: clients that never finish do not exclude one that needs little, and extra memory is bounded', () => {
  for (const [clients, bytes] of [
    [1, 100],
    [1, 5000],
    [50, 100],
    [500, 20],
  ] as const) {
    const { budget, step } = open(10_000);
    const share = budget.share('requests', { capBytes: () => 1000 });
    const slow = Array.from({ length: clients }, () => new MemoryAccount(share));
    for (let i = 0; i < 500; i++) request(new Reservation(slow[i % clients] as MemoryAccount), bytes);
    step();
    assert.ok(share.waiting > 0 && share.usedBytes <= Math.max(1500, bytes));
    assert.ok(new Reservation(new MemoryAccount(share)).tryResize(10));
  }
});

test('memory budget: busy accounts get similar bytes, whatever the number and size of their requests', () => {
  const { budget, step } = open(1000);
  const share = budget.share('requests', { capBytes: () => 30 });
  const running: Reservation[] = [];
  const clients = [
    { count: 900, bytes: 10 },
    { count: 200, bytes: 20 },
    { count: 30, bytes: 100 },
  ].map(({ count, bytes }) => {
    const client = { account: new MemoryAccount(share), servedBytes: 0 };
    for (let i = 0; i < count; i++) {
      const reservation = new Reservation(client.account);
      reservation.wait(bytes, () => {
        client.servedBytes += bytes;
        running.push(reservation);
      });
    }
    return client;
  });
  // This client always holds extra memory, which must not starve the request that exceeds the cap.
  assert.ok(new Reservation(new MemoryAccount(share)).tryResize(1));
  for (let i = 0; i < 200; i++) {
    step();
    running.shift()?.release();
  }
  const served = clients.map(({ servedBytes }) => servedBytes);
  assert.ok(Math.min(...served) >= Math.max(1000, Math.max(...served) - 100), served.join());
});

test('memory budget: while all memory is withheld, accounts take turns, whatever the number and size of their requests', () => {
  const { budget, step } = open(1000);
  const share = budget.share('requests', { capBytes: () => 100 });
  const running = [request(new Reservation(share), 100)];
  const served: string[] = [];
  for (const [name, count, bytes] of [
    ['many', 50, 1],
    ['large', 2, 90],
    ['small', 2, 1],
  ] as const) {
    const account = new MemoryAccount(share);
    for (let i = 0; i < count; i++) {
      const reservation = new Reservation(account);
      reservation.wait(bytes, () => {
        served.push(name);
        running.push(reservation);
      });
    }
  }
  budget.withhold(1000);
  for (let i = 0; i < 7; i++) {
    running.shift()?.release();
    step();
  }
  assert.deepEqual(served, ['many', 'large', 'small', 'many', 'large', 'small', 'many']);
});

import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type KeySpan, Prng } from '@tessera/base';
import { sleep } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import { AbortedError, DeadlineExceededError } from './errors.ts';
import { KeyIndex, KeySet } from './key-index.ts';
import { type Latch, Latches } from './latches.ts';

interface ModelCall {
  readonly isWrite: boolean;
  readonly keys: readonly number[];
  readonly abort: AbortController;
  running?: { readonly call: Latch; finish(): void };
  isBlocked?: boolean;
}

const keyOf = (key: number): Uint8Array => Uint8Array.of(key >> 8, key);
const overlap = (a: ModelCall, b: ModelCall): boolean => a.keys.some((key) => b.keys.includes(key));

function drawKeys(random: Prng): { keys: number[]; parts: (Uint8Array | KeySpan)[] } {
  const [first, count] = [random.int(0, 8), random.int(0, 4)];
  if (random.float() < 0.3 && count > 0) {
    const keys = Array.from({ length: count }, (_, i) => first + i);
    return { keys, parts: [{ start: keyOf(first), end: keyOf(first + count) }] };
  }
  const keys = Array.from({ length: count }, () => random.int(0, 8));
  return { keys, parts: keys.map(keyOf) };
}

/** Checks that exactly those calls are running that the rule allows. A write behind a blocked one may count as blocked. */
function checkRule(pending: readonly ModelCall[]): void {
  for (const [i, call] of pending.entries()) {
    const rivals = pending.slice(0, i).filter((other) => (call.isWrite || other.isWrite) && overlap(call, other));
    if (call.running === undefined) {
      assert.ok(rivals.length > 0, 'a call waits without a conflict');
      const isJustified = rivals.some((other) => other.isBlocked !== true || (call.isWrite && other.isWrite));
      assert.ok(isJustified, 'a call waits for a blocked one');
    } else if (call.isWrite) assert.ok(!rivals.some(({ isWrite }) => isWrite), 'a write has overtaken another');
  }
}

for (const hasBlocking of [false, true]) {
  test(`latches: drawn calls wait exactly for their conflicts (with blocked calls: ${hasBlocking})`, async () => {
    for (let seed = 0; seed < 60; seed++) {
      const random = new Prng(seed);
      const order = new Latches(new ManualClock(0), 1000, true);
      const pending: ModelCall[] = [];
      for (let step = 0; step < 60 || pending.length > 0; step++) {
        const chosen = pending[random.int(0, pending.length + 1)];
        if (step < 60 && random.float() < 0.5) {
          const { keys, parts } = drawKeys(random);
          const model: ModelCall = { isWrite: random.float() < 0.6, keys, abort: new AbortController() };
          const work = (call: Latch) => new Promise<void>((finish) => (model.running = { call, finish }));
          pending.push(model);
          order.run(model.isWrite ? 'write' : 'read', () => parts, work, model.abort).catch(() => {});
        } else if (hasBlocking && chosen?.running !== undefined && random.float() < 0.4) {
          chosen.isBlocked = true;
          chosen.running.call.noteBlocked();
        } else if (chosen !== undefined && (chosen.running !== undefined || random.float() < 0.2)) {
          pending.splice(pending.indexOf(chosen), 1);
          chosen.running?.finish();
          chosen.abort.abort();
        }
        await setImmediate();
        checkRule(pending);
        if (hasBlocking) continue;
        for (const [i, call] of pending.entries()) {
          const conflicts = (other: ModelCall): boolean => (call.isWrite || other.isWrite) && overlap(call, other);
          assert.equal(call.running === undefined, pending.slice(0, i).some(conflicts));
        }
      }
      assert.deepEqual([order.waiting, order.hasWrites], [0, false]);
    }
  });
}

test('latches: a blocked write does not hold up a read through the writes behind it', async () => {
  const order = new Latches(new ManualClock(0), 1000);
  const never = (): Promise<void> => new Promise(() => {});
  const first = Promise.withResolvers<Latch>();
  void order.run('write', keyOf(1), (call) => Promise.resolve(first.resolve(call)).then(never));
  void order.run('write', () => [keyOf(1), keyOf(2)], never);
  const calls = [
    order.run(
      'read',
      () => [{ start: keyOf(0), end: keyOf(9) }],
      async () => {},
    ),
    order.run('read', keyOf(2), async () => {}),
    order.run('write', keyOf(3), async () => {}),
  ];
  (await first.promise).noteBlocked();
  await Promise.all(calls);
  assert.equal(order.waiting, 1);
});

test('latches: thousands of pending calls need few comparisons each', async (t) => {
  const [hasKeyIn, findBefore] = [
    t.mock.method(KeySet.prototype, 'hasKeyIn'),
    t.mock.method(KeyIndex.prototype, 'findBefore'),
  ];
  const order = new Latches(new ManualClock(0), 1000);
  const calls: Promise<unknown>[] = [];
  for (const kind of ['write', 'read', 'write'] as const) {
    for (let key = 0; key < 500; key++) {
      const range = { start: keyOf(key % 2 === 0 ? 0 : key), end: keyOf(key + 1) };
      calls.push(
        order.run(
          kind,
          () => [kind === 'read' ? range : keyOf(key)],
          () => setImmediate(),
        ),
      );
    }
  }
  await Promise.all(calls);
  assert.ok(hasKeyIn.mock.callCount() + findBefore.mock.callCount() < 30 * calls.length);
});

test('latches: in a backlog, callers that are woken together do not wait for the range reads of each other', async () => {
  const order = new Latches(new ManualClock(0), 1000);
  let [running, runningMax] = [0, 0];
  const write = async (): Promise<void> => {
    runningMax = Math.max(runningMax, ++running);
    await setImmediate();
    running--;
  };
  const handle = async (_: unknown, i: number): Promise<void> => {
    await undefined;
    if (i % 2 === 0) await order.run('write', keyOf(i), write);
    else
      await order.run(
        'read',
        () => [{ start: keyOf(0), end: keyOf(100) }],
        async () => {},
      );
  };
  await Promise.all(Array.from({ length: 100 }, handle));
  assert.ok(runningMax > 40, `${runningMax} writes ran at once`);
});

test('latches: a range read behind any number of writes precedes a later write of its task', async () => {
  const order = new Latches(new ManualClock(0), 1000);
  const started: string[] = [];
  const calls: Promise<unknown>[] = Array.from({ length: 100 }, () =>
    order.run('write', keyOf(1), () => setImmediate()),
  );
  const range = () => [{ start: keyOf(0), end: keyOf(100) }];
  calls.push(order.run('read', range, async () => started.push('read')));
  await setImmediate();
  calls.push(order.run('write', keyOf(2), async () => started.push('write')));
  await Promise.all(calls);
  assert.deepEqual(started, ['read', 'write']);
});

test('latches: queued calls fail together when the database is unavailable', async () => {
  const clock = new ManualClock(0);
  const order = new Latches(clock, 1000);
  const timeOut = (): Promise<never> =>
    sleep(clock, 1000).then(() => Promise.reject(new DeadlineExceededError('down')));
  const calls = [1, 2, 3].map(() =>
    assert.rejects(
      order.run('write', () => [Uint8Array.of(1)], timeOut),
      DeadlineExceededError,
    ),
  );
  clock.advance(1000);
  await Promise.all(calls);
});

test('latches: a scan in a long queue holds back its own task, even through another storage, and no other task', async () => {
  const latches = new Latches(new ManualClock(0), 1000);
  const started: string[] = [];
  const call = (kind: 'read' | 'write', key: Uint8Array | KeySpan, name: string) =>
    latches.run(
      kind,
      () => [key],
      () => setImmediate(started.push(name)),
    );
  const calls = Array.from({ length: 20 }, () => call('write', keyOf(1), 'hot'));
  calls.push(setImmediate().then(() => call('write', keyOf(3), 'other task')));
  calls.push(new AsyncLocalStorage().run({}, () => call('read', { start: keyOf(0), end: keyOf(9) }, 'scan')));
  calls.push(call('write', keyOf(2), 'own task'));
  await Promise.all(calls);
  assert.ok(started.indexOf('other task') < 5);
  assert.deepEqual(started.slice(-2), ['scan', 'own task']);
});

test('latches: an acquired latch goes to the oldest waiter, but is not taken from a younger holder', async () => {
  const latches = new Latches(new ManualClock(0), 1000);
  const granted: number[] = [];
  const abort = new AbortController();
  const acquire = async (position: number, key: Uint8Array | KeySpan, signal?: AbortSignal): Promise<void> => {
    const latch = await latches.acquire(() => [key], position, signal);
    granted.push(position);
    await setImmediate();
    assert.equal(latches.writeOf([keyOf(1)], 0), latch);
    latches.release(latch);
  };
  const waits = [5, 4, 1].map((position) => acquire(position, keyOf(1)));
  waits.push(acquire(3, { start: keyOf(0), end: keyOf(9) }));
  waits.push(assert.rejects(acquire(2, keyOf(1), abort.signal), AbortedError));
  abort.abort();
  await Promise.all(waits);
  assert.deepEqual([granted, latches.hasWrites], [[5, 1, 3, 4], false]);
});

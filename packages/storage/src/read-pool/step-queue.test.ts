import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@tessera/env/memory';
import fc from 'fast-check';
import { kvrpcpb } from '../common/messages.ts';
import { StepQueue, Steps } from './step-queue.ts';

const { High, Low, Normal } = kvrpcpb.CommandPri;

class Rig {
  readonly clock = new ManualClock(0);
  readonly deferred: (() => void)[] = [];
  readonly queue = new StepQueue({ clock: this.clock, tasks: { defer: (task) => void this.deferred.push(task) } });
  readonly ran: string[] = [];

  /** A read of `steps` steps that take `stepMs` each. */
  read(name: string, priority: number, steps: number, stepMs = 1): void {
    let left = steps;
    const read = new Steps(() => {
      this.ran.push(name);
      this.clock.advance(stepMs);
      if (--left > 0) this.queue.push(read);
    }, priority);
    this.queue.push(read);
  }

  #one(name: string, stepMs: number): Steps {
    const run = (): void => {
      this.ran.push(name);
      this.clock.advance(stepMs);
    };
    return new Steps(run, Normal);
  }

  /** One that is done after its first step. */
  start(name: string, stepMs: number): void {
    this.queue.start(this.#one(name, stepMs));
  }

  /** Resumes a read for its last step, after its data has been loaded. */
  resume(name: string, stepMs: number): void {
    this.queue.resume(this.#one(name, stepMs));
  }

  iterate(): void {
    this.deferred.shift()?.();
  }

  /** Runs everything and returns the order of the steps as a string. */
  drain(): string {
    while (this.deferred.length > 0) this.iterate();
    return this.ran.join('');
  }
}

test('a slice ends after an eighth of a millisecond, or after a few steps if the clock does not advance, and the next follows', () => {
  for (const [stepMs, steps] of [
    [0, 8],
    [0.1, 2],
    [5, 1],
  ] as const) {
    const rig = new Rig();
    for (let i = 0; i < 100; i++) rig.read('x', Normal, 1, stepMs);
    assert.equal(rig.deferred.length, 1);
    rig.iterate();
    assert.equal(rig.ran.length, steps);
    assert.equal(rig.deferred.length, 1);
    assert.equal(rig.drain().length, 100);
    assert.equal(rig.deferred.length, 0);
  }
});

test('one long read has the whole slice when it is alone', () => {
  const rig = new Rig();
  rig.read('x', Normal, 10, 0.05);
  rig.iterate();
  assert.equal(rig.ran.length, 3);
});

test('the slice grows with the time that other work takes, up to a limit', () => {
  for (const [otherMs, steps] of [
    [40, 20],
    [5000, 40],
  ] as const) {
    const rig = new Rig();
    rig.read('x', Normal, 1000, 0.5);
    rig.clock.advance(otherMs);
    rig.iterate();
    assert.equal(rig.ran.length, steps);
  }
});

test('first steps run at once until long reads have had their slice', () => {
  const rig = new Rig();
  for (const name of 'abcd') rig.start(name, 0.1);
  assert.equal(rig.ran.join(''), 'ab');
  assert.equal(rig.drain(), 'abcd');
  rig.start('e', 0.1);
  assert.equal(rig.ran.join(''), 'abcde');
});

test('only one slice runs between two socket polls, however many reads arrive or resume', () => {
  const stepMs = 0.05;
  fc.assert(
    fc.property(fc.array(fc.nat({ max: 12 }), { minLength: 5, maxLength: 40 }), fc.nat({ max: 20 }), (coming, old) => {
      const rig = new Rig();
      for (let i = 0; i < old; i++) rig.read('l', Normal, 30, stepMs);
      for (const count of coming) {
        const beganMs = rig.clock.monotonicMs();
        for (let i = 0; i < count; i++) {
          if (i % 3 === 0) rig.resume('d', stepMs);
          else rig.start('s', stepMs);
        }
        // Tasks deferred in this event-loop iteration run in the next one.
        for (const task of rig.deferred.splice(0)) task();
        const tookMs = rig.clock.monotonicMs() - beganMs;
        assert.ok(tookMs <= 0.125 + 2 * stepMs + 1e-9, `${tookMs} ms`);
      }
      rig.drain();
    }),
  );
});

test('new reads that fill every slice do not starve queued reads', () => {
  const rig = new Rig();
  rig.read('l', Normal, 10, 0.05);
  for (let i = 0; i < 20; i++) {
    for (let j = 0; j < 2; j++) rig.start('s', 0.1);
    for (const task of rig.deferred.splice(0)) task();
  }
  assert.equal(rig.ran.filter((name) => name === 'l').length, 10);
});

test('reads on one level run round-robin', () => {
  const rig = new Rig();
  rig.read('a', Normal, 3);
  rig.read('b', Normal, 3);
  assert.equal(rig.drain(), 'ababab');
});

test('a short read overtakes one that has used its time', () => {
  const rig = new Rig();
  rig.read('l', Normal, 40, 10);
  while (rig.ran.length < 8) rig.iterate();
  rig.read('s', Normal, 2);
  rig.drain();
  assert.deepEqual([rig.ran[8], rig.ran[9]], ['s', 's']);
});

test('high priority runs before normal and normal before low, without starvation', () => {
  const rig = new Rig();
  rig.read('l', Low, 10);
  rig.read('n', Normal, 20, 10);
  rig.read('h', High, 40, 10);
  const order = rig.drain();
  const third = (n: number): string => order.slice(n * 15, (n + 1) * 15);
  const count = (text: string, letter: string): number => text.split(letter).length - 1;
  assert.ok(count(third(0), 'h') >= 10, order);
  assert.ok(count(third(0), 'n') >= 1, order);
  assert.ok(count(order.slice(0, 50), 'l') >= 1, order);
  assert.ok(count(order.slice(0, 50), 'l') < count(order.slice(0, 50), 'n'), order);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { sleep } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import fc from 'fast-check';
import { CallOrder } from './call-order.ts';
import { DeadlineExceededError } from './errors.ts';

const CALL = fc.record({ kind: fc.constantFrom('read', 'write'), keys: fc.array(fc.nat(3), { maxLength: 3 }) });

test('call order: a call runs exactly when no earlier pending call conflicts with it', async () => {
  const property = fc.asyncProperty(fc.array(fc.oneof(CALL, fc.nat()), { minLength: 20 }), async (steps) => {
    const order = new CallOrder(new ManualClock(0), 1000);
    const pending: { kind: 'read' | 'write'; keys: number[]; finish?: () => void }[] = [];
    for (const step of steps) {
      if (typeof step !== 'number') {
        const call: (typeof pending)[number] = { ...step };
        pending.push(call);
        void order.run(
          call.kind,
          () => call.keys.map((key) => Uint8Array.of(key)),
          () => new Promise<void>((resolve) => (call.finish = resolve)),
        );
      } else if (pending[step % pending.length]?.finish) pending.splice(step % pending.length, 1)[0]?.finish?.();
      await setImmediate();
      for (const [i, { kind, keys, finish }] of pending.entries()) {
        const rivals = pending.slice(0, i).filter((other) => kind === 'write' || other.kind === 'write');
        assert.equal(
          finish === undefined,
          rivals.some((other) => other.keys.some((key) => keys.includes(key))),
        );
      }
    }
  });
  await fc.assert(property);
});

test('call order: queued calls fail together when the database is unavailable', async () => {
  const clock = new ManualClock(0);
  const order = new CallOrder(clock, 1000);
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

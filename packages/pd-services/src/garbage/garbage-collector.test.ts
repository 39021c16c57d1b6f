import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { composeTimestamp } from '@tessera/codec';
import { createMemoryEnv } from '@tessera/env/memory';
import { GarbageCollector } from './garbage-collector.ts';

const MINUTE = 60_000;

/** With `follows`, the resolved timestamp keeps up with the clock. */
function fixture({ isEnabled = false, hasTidb = false, follows = false, minutes = 10 } = {}) {
  const { clock } = createMemoryEnv();
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const calls: string[] = [];
  const state = { resolvedMs: clock.wallMs(), error: undefined as Error | undefined, hasTidb };
  const collector = new GarbageCollector({
    clock,
    log,
    config: () => ({ 'gc.enable': isEnabled, 'gc.life-time': 20 * MINUTE, 'gc.run-interval': minutes * MINUTE }),
    minResolvedTs: () => composeTimestamp(follows ? clock.wallMs() : state.resolvedMs, 0),
    hasTidb: () => state.hasTidb,
    isLeftToTidb: () => state.hasTidb,
    problem: () =>
      isEnabled ? undefined : { what: 'Garbage collection is off.', todo: 'Run: config set gc.enable true' },
    connect: async () => {
      const call = async (what: string): Promise<void> => {
        calls.push(what);
        if (state.error !== undefined) throw state.error;
      };
      return {
        gc: async ({ keepMs }) => {
          await call(`gc ${keepMs / MINUTE}`);
          return { safePoint: 1n, resolvedLocks: 0 };
        },
        resolveLocks: async () => {
          await call('resolve');
          return 1;
        },
        close: async () => {
          calls.push('close');
        },
      };
    },
  });
  const pass = async (minutes: number): Promise<string[]> => {
    for (let i = 0; i < minutes; i++) {
      clock.advance(MINUTE);
      await collector.tick();
    }
    return calls.splice(0);
  };
  return { state, pass, clock, collector, warnings };
}

test('garbage collector: runs every ten minutes when enabled', async () => {
  const { pass } = fixture({ isEnabled: true, follows: true });
  assert.deepEqual(await pass(9), []);
  assert.deepEqual(await pass(12), ['gc 20', 'close', 'gc 20', 'close']);
});

test('garbage collector: resolves locks that stall the resolved timestamp, also between collections', async () => {
  const off = fixture();
  assert.deepEqual(await off.pass(2), []);
  assert.deepEqual(await off.pass(1), ['resolve', 'close']);
  // A transaction that is alive.
  assert.deepEqual(await off.pass(4), ['resolve', 'close', 'resolve', 'close']);
  off.state.resolvedMs = off.clock.wallMs();
  assert.deepEqual(await off.pass(2), []);
  const on = fixture({ isEnabled: true });
  assert.deepEqual((await on.pass(12)).filter((call) => call === 'gc 20').length, 1);
});

test('garbage collector: frequent collections do not postpone the scan for locks', async () => {
  assert.ok((await fixture({ isEnabled: true, minutes: 1 }).pass(3)).includes('resolve'));
});

test('garbage collector: warns once a day while it is off', async () => {
  const { pass, warnings } = fixture({ follows: true });
  await pass(25 * 60);
  assert.deepEqual(
    warnings.map((line) => /gc.enable true/.test(line)),
    [true, true],
  );
});

test('garbage collector: defers to TiDB, and retries after an error', async () => {
  const { pass, state } = fixture({ isEnabled: true, hasTidb: true, follows: true });
  assert.deepEqual(await pass(10), []);
  state.hasTidb = false;
  state.error = new Error('no leader');
  assert.deepEqual(await pass(10), ['gc 20', 'close']);
  state.error = undefined;
  assert.deepEqual(await pass(10), ['gc 20', 'close']);
});

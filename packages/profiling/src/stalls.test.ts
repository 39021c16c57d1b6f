import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import type { Profiler, Stall } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import { Stalls } from './stalls.ts';

test('stalls: all are counted, the log is bounded but has the longest, and the summary expires', () => {
  const clock = new ManualClock();
  const logged: unknown[] = [];
  let report = (_: Stall): void => {};
  const profiler = { watchStalls: (listener: typeof report) => (report = listener) } as unknown as Profiler;
  const stalls = new Stalls(
    { clock, profiler },
    { ...silentLogger, info: (_, fields) => logged.push(fields?.['durationMs']) },
  );
  for (let i = 0; i < 100; i++)
    report({ cause: 'code', durationMs: i === 50 ? 900 : 60, cpuMs: i === 50 ? 300 : 60, gcMs: 0, stack: [] });
  assert.deepEqual(logged, [60, 60, 60, 60, 60, 900]);
  clock.advance(120_000);
  report({ cause: 'code', durationMs: 70, cpuMs: 70, gcMs: 0, stack: [] });
  assert.equal(logged.at(-1), 70);
  assert.deepEqual(stalls.recent, [{ cause: 'code', count: 101, longestMs: 300 }]);
  clock.advance(600_000);
  assert.deepEqual(stalls.recent, []);
  assert.match(stalls.metrics(), /_count\{cause="code"\} 101/);
});

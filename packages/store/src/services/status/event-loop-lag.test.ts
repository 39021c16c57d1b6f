import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import { collectDefaultMetrics, Registry } from 'prom-client';
import { LagMetrics } from './event-loop-lag.ts';

test('event loop lag: an idle loop has no lag, and a blocked loop reports how long it was blocked', async () => {
  const time = new ManualClock();
  let stalledMs = 0;
  const clock: Clock = {
    wallMs: () => time.wallMs(),
    monotonicMs: () => time.monotonicMs() + stalledMs,
    setTimer: (delayMs, callback) => time.setTimer(delayMs, callback),
  };
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: 60_000 });
  const lag = new LagMetrics(clock);
  lag.register(registry);
  const scrape = async (): Promise<Record<string, number>> => {
    const lines = (await registry.metrics()).matchAll(/^nodejs_eventloop_lag_(\w+) (\S+)$/gm);
    return Object.fromEntries([...lines].map(([, name, value]) => [name, Number(value)]));
  };
  const none = { seconds: 0, min_seconds: 0, max_seconds: 0, mean_seconds: 0, stddev_seconds: 0 };
  const ranks = { p50_seconds: 0, p90_seconds: 0, p99_seconds: 0 };
  assert.deepEqual(await scrape(), { ...none, ...ranks }, 'before the first sample');
  time.advance(10_000);
  assert.deepEqual(await scrape(), { ...none, ...ranks });
  time.advance(900);
  stalledMs = 500;
  time.advance(100);
  const busy = await scrape();
  assert.deepEqual([busy['max_seconds'], busy['mean_seconds'], busy['p50_seconds']], [0.5, 0.05, 0]);
  assert.equal((await scrape())['max_seconds'], 0, 'of the time since the last scrape');
  lag.close();
  assert.equal(time.advanceToNextTimer(), false);
});

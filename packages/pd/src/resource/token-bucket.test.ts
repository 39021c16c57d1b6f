import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TokenBucket, UNLIMITED_BURST } from './token-bucket.ts';

const PERIOD_MS = 5000;

/** Returns each client's steady-state rate if it requests its demand once per period. */
function ratesOf(bucket: TokenBucket, demands: readonly number[], periods = 60): number[] {
  const got = demands.map(() => 0);
  for (let period = 0; period < periods; period++) {
    for (const [i, demand] of demands.entries()) {
      const nowMs = period * PERIOD_MS + i;
      const { tokens } = bucket.request(`${i}`, (demand * PERIOD_MS) / 1000, PERIOD_MS, nowMs);
      if (period >= periods / 2) got[i] = (got[i] as number) + tokens;
    }
  }
  return got.map((tokens) => Math.round(tokens / ((periods / 2) * (PERIOD_MS / 1000))));
}

test('token bucket: one client gets the full rate, and the reserve immediately', () => {
  const bucket = new TokenBucket(100, 2000, 0);
  assert.deepEqual(bucket.request('1', 1500, PERIOD_MS, 0), { tokens: 1500, trickleMs: 0 });
  assert.deepEqual(bucket.request('1', 1500, PERIOD_MS, 0), { tokens: 1000, trickleMs: PERIOD_MS });
  assert.deepEqual(bucket.request('1', 1500, PERIOD_MS, 0), { tokens: 0, trickleMs: PERIOD_MS });
  assert.deepEqual(ratesOf(new TokenBucket(100, 500, 0), [1000]), [100]);
});

test('token bucket: small demands are satisfied, larger ones share the rest evenly, and the total is the rate', () => {
  const rates = ratesOf(new TokenBucket(1000, 1000, 0), [100, 2000, 5000]);
  assert.ok(rates.reduce((sum, rate) => sum + rate, 0) <= 1001, `${rates}`);
  assert.ok(Math.abs((rates[0] as number) - 100) <= 5, `${rates}`);
  assert.ok(Math.abs((rates[1] as number) - (rates[2] as number)) <= 100, `${rates}`);
});

test('token bucket: an unlimited group grants every request, and a client without demand has no share', () => {
  assert.equal(new TokenBucket(1, UNLIMITED_BURST, 0).request('1', 1e9, PERIOD_MS, 0).tokens, 1e9);
  const bucket = new TokenBucket(100, 500, 0);
  bucket.request('1', 100, PERIOD_MS, 0);
  bucket.request('1', 0, PERIOD_MS, 0);
  assert.equal(bucket.request('2', 400, PERIOD_MS, 0).tokens, 400);
});

test('token bucket: clients that have stopped requesting lose their shares', () => {
  const bucket = new TokenBucket(100, 1, 0);
  for (let i = 0; i < 9; i++) bucket.request(`crashed ${i}`, 16, 1000, 0);
  assert.ok(bucket.request('last', 1000, 1000, 6000).tokens >= 100);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { HeatMap, type RegionTraffic } from './heat-map.ts';
import { type Column, combine, KEYS_END, METRICS, quietGroups } from './key-columns.ts';

const MINUTE_MS = 60_000;
const START_MS = 1_700_000_000_000;

const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 4 });
const amounts = fc.array(fc.nat(1000), { minLength: METRICS.length, maxLength: METRICS.length });
const traffic: fc.Arbitrary<RegionTraffic> = fc
  .tuple(key, fc.option(key), fc.nat(400), amounts)
  .map(([startKey, end, seconds, counted]) => {
    const endKey = end === null || end <= startKey ? '' : end;
    return { startKey, endKey, seconds, amounts: counted };
  });

function sumOf(columns: readonly Pick<Column, 'amounts'>[]): number[] {
  const sums = METRICS.map(() => 0);
  for (const column of columns) {
    for (const [i, amount] of column.amounts.entries()) {
      assert.ok(Number.isInteger(amount) && amount >= 0);
      sums[i % METRICS.length] = (sums[i % METRICS.length] ?? 0) + amount;
    }
  }
  return sums;
}

test('heat map: sums are kept through splits, merges, grouping and ageing', async () => {
  const step = fc.record({ afterMs: fc.nat(3 * MINUTE_MS), region: traffic });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const map = new HeatMap();
      const reported = METRICS.map(() => 0);
      let nowMs = START_MS;
      for (const { afterMs, region } of steps) {
        nowMs += afterMs;
        map.add(nowMs, region);
        for (const [i, amount] of region.amounts.entries()) reported[i] = (reported[i] ?? 0) + amount;
      }
      const columns = map.columns(nowMs);
      assert.deepEqual(sumOf(columns), reported);
      for (const [i, { starts, ends, startMs, endMs }] of columns.entries()) {
        assert.ok(starts.every((start, at) => start < (ends[at] ?? '') && (ends[at - 1] ?? '') <= start));
        assert.ok(i === 0 || startMs === columns[i - 1]?.endMs);
        assert.ok(startMs < endMs);
      }
      for (const [i, metric] of METRICS.entries()) {
        const picture = map.picture(nowMs, { metric, startKey: '', endKey: '', rows: 5 });
        assert.ok(picture.keys.length <= 6);
        assert.equal(
          picture.amounts.flat().reduce((sum, amount) => sum + amount, 0),
          reported[i],
        );
      }
    }),
    { numRuns: 100 },
  );
});

test('heat map: combining respects the range limit and keeps hot ranges separate', () => {
  const cold = Array.from({ length: 2000 }, (_, i) => `k${String(i).padStart(4, '0')}`);
  const source = {
    starts: cold,
    ends: [...cold.slice(1), KEYS_END],
    amounts: Float64Array.from(cold.flatMap((_, i) => (i === 1234 ? [1_000_000, 0, 0, 0] : [1, 1, 1, 1]))),
  };
  const column = combine(0, MINUTE_MS, [source], 50);
  assert.ok(column.starts.length <= 50 && column.starts.length > 25, `${column.starts.length} ranges`);
  const hot = column.starts.indexOf('k1234');
  assert.equal(column.ends[hot], 'k1235');
  assert.deepEqual(sumOf([column]), sumOf([source]));
});

test('heat map: the number of groups does not exceed the limit', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(100)), fc.integer({ min: 1, max: 20 }), (heats, most) => {
      const groups = quietGroups(Float64Array.from(heats), most);
      assert.ok(groups.length <= most && (heats.length === 0 || groups[0] === 0));
      assert.ok(groups.every((start, i) => i === 0 || start > (groups[i - 1] ?? 0)));
    }),
  );
});

test('heat map: a heartbeat is spread over the minutes that it covers, and six hours are kept', () => {
  const map = new HeatMap();
  const region = { startKey: '', endKey: '', seconds: 60, amounts: [600, 0, 0, 0] };
  const startMs = Math.floor(START_MS / MINUTE_MS) * MINUTE_MS;
  map.add(startMs + 30_000, region);
  assert.deepEqual(
    map.columns(startMs + 30_000).map((column) => column.amounts[0] ?? 0),
    [0, 300, 300],
  );
  for (let minute = 1; minute <= 600; minute++) map.add(startMs + minute * MINUTE_MS + 30_000, region);
  const columns = map.columns(startMs + 600 * MINUTE_MS + 30_000);
  const spanMs = (columns.at(-1)?.endMs ?? 0) - (columns[0]?.startMs ?? 0);
  assert.ok(spanMs >= 6 * 60 * MINUTE_MS && spanMs < 6.3 * 60 * MINUTE_MS, `${spanMs / MINUTE_MS} minutes`);
  assert.ok(columns.length < 130);
  // After a night without heartbeats, only the new traffic remains.
  assert.ok(map.columns(startMs + 2000 * MINUTE_MS).every((column) => column.amounts.length === 0));
});

test('heat map: no traffic is lost with long common prefixes or a clock that goes backwards', () => {
  const map = new HeatMap();
  const long = 'x'.repeat(300);
  map.add(START_MS, { startKey: `${long}a`, endKey: `${long}b`, seconds: 60, amounts: [7, 0, 0, 0] });
  map.add(START_MS - 10 * MINUTE_MS, { startKey: '', endKey: 'x', seconds: 60, amounts: [5, 0, 0, 0] });
  assert.equal(sumOf(map.columns(START_MS))[0], 12);
});

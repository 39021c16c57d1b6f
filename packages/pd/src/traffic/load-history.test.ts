import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeStoreReport, type LoadReport } from '@tessera/codec/store-report';
import { StoreStats, type StoreStatsInit } from '@tessera/proto/pdpb';
import { LoadHistory } from './load-history.ts';

const START_MS = 1_800_000_000_000;
const IDLE: LoadReport = {
  intervalMs: 10_000,
  requests: 0,
  regionErrors: 0,
  conflicts: 0,
  failures: 0,
  latencies: [],
  cpuMs: undefined,
  memoryBytes: undefined,
  disk: undefined,
  release: '1.0.0',
  isEmbedded: false,
};

const decoded = (init: StoreStatsInit): StoreStats => StoreStats.decode(StoreStats.encode(init));
const stats = (storeId: number, load: Partial<LoadReport>): StoreStats =>
  decoded({ storeId, opLatencies: encodeStoreReport({ load: { ...IDLE, ...load } }) });

test('load history: the cluster has the sum of the rates, and the percentiles of the merged histograms', () => {
  const history = new LoadHistory();
  history.record(stats(1, { requests: 980, latencies: [980], cpuMs: 5000, memoryBytes: 100 }), START_MS);
  const slow = [0, 0, 0, 0, 0, 20];
  history.record(
    stats(2, { requests: 20, failures: 5, latencies: slow, cpuMs: 1000, memoryBytes: 50 }),
    START_MS + 9000,
  );
  const point = [...history.series(START_MS + 10_000)].at(-1);
  assert.deepEqual(
    [point?.time, point?.requests, point?.failures, point?.cpuCores, point?.memoryBytes],
    [START_MS, 100, 0.5, 0.6, 150],
  );
  // Request 990 of 1,000 is in the middle of the bucket from 0.8 to 1.6 ms.
  assert.equal(point?.p99Ms, 1.2);
  assert.equal([...history.series(START_MS + 10_000, 1)].at(-1)?.p99Ms, 0.0495);
  assert.equal(history.latest(2)?.requests, 2);
});

test('load history: rates do not depend on the heartbeat interval, and a silent store leaves a gap', () => {
  for (const intervalMs of [1000, 10_300, 60_000]) {
    const history = new LoadHistory();
    let nowMs = START_MS;
    while (nowMs < START_MS + 2 * 3_600_000) {
      nowMs += intervalMs;
      history.record(stats(1, { intervalMs, requests: intervalMs / 10 }), nowMs);
    }
    const rates = (atMs: number): unknown[] => [...new Set([...history.series(atMs)].map(({ requests }) => requests))];
    assert.deepEqual(rates(nowMs), [100], `every ${intervalMs} ms`);
    assert.deepEqual(rates(nowMs + 600_000), [100, undefined]);
    assert.deepEqual(rates(nowMs + 3_700_000), [undefined]);
    history.record(stats(2, {}), nowMs + 3_700_000);
    assert.equal(history.latest(1), undefined, 'the memory of a store that is gone is released');
  }
});

test('load history: TiKV contributes its queries and CPU usage, and nothing that it does not report', () => {
  const history = new LoadHistory();
  const cpuUsages = [80, 70].map((value) => ({ key: 'thread', value }));
  const interval = { startTimestamp: 10, endTimestamp: 20 };
  history.record(decoded({ storeId: 1, interval, cpuUsages, queryStats: { get: 300, put: 100 } }), START_MS);
  assert.deepEqual(JSON.parse(JSON.stringify(history.latest(1))), { time: START_MS, requests: 40, cpuCores: 1.5 });
});

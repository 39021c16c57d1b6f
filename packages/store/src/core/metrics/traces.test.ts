/** Subscribers receive the trace of each request that has a trace context, and of no other request. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { utf8 } from '@tessera/base';
import { Tikv } from '@tessera/proto/tikvpb';
import type { Report } from '@tessera/proto/tracepb';
import { TraceRecordPubSub } from '@tessera/proto/tracepb';
import { WorkTimes } from '@tessera/storage';
import { settle, TestCluster } from '../../testing/test-cluster.ts';
import { partsOf } from './spans.ts';

const cluster = new TestCluster();
before(async () => {
  await cluster.startPd();
  await cluster.startStore();
});
after(() => cluster.close());

test('traces: spans are in execution order and cover the whole request', () => {
  const times = Object.assign(new WorkTimes(), {
    latchWaitMs: 1,
    processMs: 2,
    proposeMs: 1,
    persistMs: 3,
    commitMs: 4,
    applyMs: 1,
  });
  const parts = partsOf(times, 10).map(({ name, beginMs, durationMs }) => [name, beginMs, durationMs]);
  assert.deepEqual(parts, [
    ['latch', 0, 1],
    ['process', 1, 2],
    ['propose', 3, 1],
    ['persist', 4, 3],
    ['commit', 4, 4],
    ['apply', 8, 1],
    ['answer', 9, 1],
  ]);
  const read = partsOf(Object.assign(new WorkTimes(), { startedMs: 7, snapshotMs: 2, blockReadMs: 5 }), 8);
  assert.deepEqual(
    read.map(({ name, durationMs }) => [name, durationMs]),
    [
      ['snapshot', 2],
      ['disk', 5],
      ['read', 1],
    ],
  );
  assert.deepEqual(partsOf(undefined, 1), [{ name: 'read', beginMs: 0, durationMs: 1 }]);
});

test('traces: subscribers receive the traces of requests with a trace context', async () => {
  const client = cluster.client();
  const reports: Report[] = [];
  const stream = client.stream(TraceRecordPubSub.Subscribe, {
    message: ({ recordOneof }) => void (recordOneof?.kind === 'report' && reports.push(recordOneof.value)),
    end: () => undefined,
  });
  stream.send({});
  await settle();
  const context = cluster.context();
  const key = utf8('k');
  await client.unary(Tikv.RawPut, { context, key, value: utf8('v') });
  const traceContext = { remoteParentSpans: [{ traceId: 77n, spanId: 5n }] };
  await client.unary(Tikv.RawPut, { context: { ...context, traceContext }, key, value: utf8('v') });
  await client.unary(Tikv.KvGet, { context: { ...context, traceContext }, key, version: 10n });
  const patient = { ...traceContext, durationThresholdMs: 1000 };
  await client.unary(Tikv.KvGet, { context: { ...context, traceContext: patient }, key, version: 10n });
  await settle();
  assert.deepEqual(
    reports.map(({ spans }) => spans[0]?.event),
    ['RawPut', 'KvGet'],
  );
  const [first] = reports;
  assert.equal(first?.remoteParentSpans[0]?.traceId, 77n);
  assert.equal(first?.spans[0]?.parentId, 5n);
});

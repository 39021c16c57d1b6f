/** Tests the option `tracing` with OpenTelemetry's own SDK. */
import assert from 'node:assert/strict';
import { after, beforeEach, test } from 'node:test';
import { inspect } from 'node:util';
import { context, propagation, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import { InMemorySpanExporter, type ReadableSpan, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import { InProcessCluster } from '../../../tests/support/in-process-cluster.ts';
import { op, open } from './index.ts';

const SECRET = 's3cret';
const USERS = { name: 'users', columns: { id: 'text', age: 'int' }, primaryKey: 'id' } as const;
const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
trace.setGlobalTracerProvider(provider);
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
beforeEach(() => exporter.reset());
after(() => {
  for (const api of [trace, context, propagation]) api.disable();
});

function inSpan<T>(name: string, work: () => Promise<T>): Promise<T> {
  return trace.getTracer('test').startActiveSpan(name, (span) => work().finally(() => span.end()));
}

/** Returns the finished spans by their paths from the root, and checks that none has the data of the test. */
async function spans(): Promise<{ paths: string[]; find(name: string): ReadableSpan }> {
  await provider.forceFlush();
  const all = exporter.getFinishedSpans();
  const exported = all.map(({ name, attributes, events, status, links }) => [name, attributes, events, status, links]);
  assert.doesNotMatch(inspect(exported, { depth: null, maxArrayLength: null }), new RegExp(SECRET));
  const pathOf = ({ name, parentSpanContext }: ReadableSpan): string => {
    const parent = all.find((one) => one.spanContext().spanId === parentSpanContext?.spanId);
    return parent === undefined ? name : `${pathOf(parent)} > ${name}`;
  };
  return { paths: all.map(pathOf), find: (name) => all.findLast((one) => one.name === name) ?? assert.fail(name) };
}

test('tracing: entries and transactions have spans with their attempts, and without keys or messages', async () => {
  await using db = await open(':memory:', { tracing: true, app: 'shop' });
  let attempts = 0;
  await inSpan('request', async () => {
    await db.transaction(async (tx) => {
      await tx.get(SECRET);
      if (++attempts === 1) await tx.outside(() => db.set(SECRET, SECRET));
      await tx.set('copy', SECRET);
    });
    await assert.rejects(db.insert(SECRET, 1), new RegExp(SECRET));
  });
  const { paths, find } = await spans();
  const within = ['get', 'set', 'set', 'get', 'set'].map((name) => `request > transaction shop > ${name} shop`);
  assert.deepEqual(paths, [...within, 'request > transaction shop', 'request > insert shop', 'request']);
  const { attributes, events, kind } = find('transaction shop');
  assert.deepEqual(attributes, {
    'db.system.name': 'tessera',
    'db.namespace': 'shop',
    'db.operation.name': 'transaction',
    'tessera.transaction.attempts': 2,
  });
  assert.deepEqual([kind, events.map(({ name }) => name)], [SpanKind.CLIENT, ['tessera.transaction.retry']]);
  const failed = find('insert shop');
  assert.deepEqual([failed.status.code, failed.attributes['error.type']], [SpanStatusCode.ERROR, 'KeyExistsError']);
});

test('tracing: each call of a table and each iteration has one span', async () => {
  await using db = await open(':memory:', { tracing: true, app: 'shop' });
  const users = await db.table(USERS);
  await inSpan('request', async () => {
    await users.insert([SECRET, 'b', 'c'].map((id, age) => ({ id, age })));
    await db.transaction((tx) => users.within(tx).patch(SECRET, { age: op.increment(1) }));
    await users.filter({ id: SECRET }).first();
    await users.groupBy('age').aggregate({ oldest: { max: 'age' } });
    await users.filter({ id: 'c' }).delete();
    for await (const _ of users.filter({ age: op.gte(0) }));
    for await (const _ of users.pages()) break;
    await assert.rejects(users.insert({ id: SECRET, age: 1 }), new RegExp(SECRET));
  });
  const { paths, find } = await spans();
  assert.deepEqual(paths, [
    'request > insert users',
    'request > transaction shop > patch users',
    'request > transaction shop',
    ...['first', 'aggregate', 'delete', 'iterate', 'pages', 'insert'].map((name) => `request > ${name} users`),
    'request',
  ]);
  assert.partialDeepStrictEqual(find('insert users').attributes, {
    'db.collection.name': 'users',
    'error.type': 'DuplicateRowError',
  });
  // A span does not count as the handling of an error.
  const unawaited = db.transaction((tx) => void users.within(tx).insert({ id: 'd', age: 'old' as never }));
  await assert.rejects(unawaited, { name: 'InvalidArgumentError' });
});

test("tracing: a job continues its producer's trace in another handle, through a retry and a revival", async () => {
  await using cluster = await InProcessCluster.start();
  const { host, port } = new URL(cluster.pdUrl);
  await using producer = await open(`tessera://${host}`, { tracing: true });
  await using worker = await open(`tessera://${host}`, { tracing: true, onError: () => {} });
  const queue = producer.queue('mails', { maxAttempts: 2, backoffMs: 0, keepCompletedMs: 60_000 });
  let runs = 0;
  const handler = async (): Promise<void> => {
    if (++runs < 3) throw new TypeError(SECRET);
    await worker.set(SECRET, 1);
  };
  const consumer = await inSpan('startup', async () => worker.queue('mails').consume(handler, { pollMs: 10 }));
  const id = await inSpan('request', () =>
    producer.transaction((tx) => queue.within(tx).enqueue(SECRET, { group: SECRET })),
  );
  await assert.rejects(queue.result(id), { reason: 'dead' });
  await queue.revive(id);
  await queue.result(id);
  await consumer.stop();
  const { paths, find } = await spans();
  const sent = 'request > transaction default > enqueue mails';
  const processed = `${sent} > process mails`;
  const others = [
    'startup',
    'request',
    'request > transaction default',
    'queue.revive mails',
    'queue.result mails',
    'queue.result mails',
  ];
  assert.deepEqual(
    paths.toSorted(),
    [...others, sent, processed, processed, processed, `${processed} > set default`].toSorted(),
  );
  const [enqueue, process] = [find('enqueue mails'), find('process mails')];
  const common = {
    'messaging.system': 'tessera',
    'messaging.destination.name': 'mails',
    'messaging.message.id': id,
    'server.port': Number(port),
  };
  assert.partialDeepStrictEqual(enqueue.attributes, { ...common, 'messaging.operation.type': 'send' });
  assert.partialDeepStrictEqual(process.attributes, {
    ...common,
    'messaging.operation.type': 'process',
    'tessera.job.attempt': 1,
  });
  assert.deepEqual([enqueue.kind, process.kind], [SpanKind.PRODUCER, SpanKind.CONSUMER]);
  assert.equal(process.links[0]?.context.spanId, enqueue.spanContext().spanId);

  await queue.enqueue(1);
  await (await queue.take())?.ack();
  const later = await spans();
  for (const name of ['take mails', 'ack mails'])
    assert.equal(later.find(name).links[0]?.context.spanId, later.find('enqueue mails').spanContext().spanId);
});

test('tracing: a handle without the option creates no span, and stores no trace', async () => {
  await using db = await open(':memory:');
  const { traceId } = await inSpan('request', async () => {
    await (await db.table(USERS)).insert({ id: 'a', age: 1 });
    await db.queue('q').enqueue(1);
    return trace.getActiveSpan()?.spanContext() ?? assert.fail('no span');
  });
  assert.deepEqual((await spans()).paths, ['request']);
  for await (const { value } of (await db.client.snapshot()).scan()) assert.ok(!Buffer.from(value).includes(traceId));
});

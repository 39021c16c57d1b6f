import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Router } from '@tessera/client-core';
import { AbortedError, InvalidArgumentError, RegionUnavailableError } from '@tessera/client-core/errors';
import { createMemoryEnv } from '@tessera/env/memory';
import { TestCluster } from '../../../tests/support/client/test-cluster.ts';
import { connect } from './client.ts';

test('client: connects, reports the cluster ID and can be disposed', async () => {
  const cluster = await TestCluster.start();
  {
    using client = await cluster.client();
    assert.equal(client.clusterId, 42n);
  }
  await cluster.stop();
});

test('client: invalid endpoints are rejected', async () => {
  for (const pdEndpoints of [[], ['localhost'], ['https://127.0.0.1:2379']]) {
    await assert.rejects(connect({ pdEndpoints, env: createMemoryEnv() }), InvalidArgumentError);
  }
});

test('connect: a missing or mistyped list of endpoints is rejected with an error that names it', async () => {
  const address = '127.0.0.1:1';
  const env = createMemoryEnv();
  const lists = [undefined, null, address, [2379], [undefined]].map((pdEndpoints) => ({ pdEndpoints, env }));
  for (const options of [undefined, null, address, [address], { pd: [address], env }, ...lists]) {
    await assert.rejects(connect(options as never), { name: 'InvalidArgumentError', message: /PD endpoint/ });
  }
});

test('client: a keyspace with API V1 is rejected', async () => {
  const cluster = await TestCluster.start();
  for (const keyspace of ['shop', 'DEFAULT'])
    await assert.rejects(cluster.client({ keyspace }), {
      name: 'InvalidArgumentError',
      message: /needs apiVersion: 2/,
    });
  await cluster.stop();
});

test('client: invalid timestamps are rejected with a clear error', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  for (const moment of [5, new Date(0), { timeoutMs: 5 }] as readonly unknown[]) {
    await assert.rejects(client.snapshot(moment as bigint), InvalidArgumentError);
  }
  for (const from of [5 as never, new Date(Number.NaN), 'x']) {
    assert.throws(() => client.watch({ from }), InvalidArgumentError);
  }
  await cluster.stop();
});

test('watch: an unexpected error fails the watch, instead of being retried forever', async (t) => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const bug = new TypeError('undefined is not a function');
  t.mock.method(Router.prototype, 'locate', () => Promise.reject(bug));
  await assert.rejects(cluster.until(client.watch().next()), { code: 'Client:Protocol', cause: bug });
  await cluster.stop();
});

test('client: without PD, connecting fails at the deadline or when it is aborted', async () => {
  const cluster = await TestCluster.start();
  const pdEndpoints = ['127.0.0.1:1'];
  const { env } = cluster;
  await assert.rejects(cluster.until(connect({ pdEndpoints, env, timeoutMs: 1000 })), RegionUnavailableError);
  const abort = new AbortController();
  const connecting = connect({ pdEndpoints, env, signal: abort.signal });
  await cluster.settle();
  abort.abort();
  await assert.rejects(connecting, AbortedError);
  await cluster.stop();
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Client } from '@tessera/client';
import { PARTS } from '@tessera/client/testing/internals';
import { ManualClock } from '@tessera/env/memory';
import { GrpcError, Status } from '@tessera/grpc';
import { BulkCluster, Retry } from './bulk-cluster.ts';

test('bulk operations: fail on the first response from a store that is too old or that rejects the user', async () => {
  const cluster = new BulkCluster({
    [PARTS]: { context: { env: { clock: new ManualClock(0) }, timeoutMs: 20_000 } },
  } as unknown as Client);
  const answers = [
    [new GrpcError(Status.UNIMPLEMENTED, 'unknown service'), /not saved: a store runs a release .* upgrade it first/],
    [new GrpcError(Status.PERMISSION_DENIED, 'no role'), /not saved: no role/],
  ] as const;
  for (const [answer, message] of answers) {
    let asked = 0;
    const work = async (): Promise<void> => {
      asked++;
      throw new Retry(answer);
    };
    await assert.rejects(cluster.retrying('not saved', work), { code: 'Backup:Refused', message });
    assert.equal(asked, 1);
  }
});

test('bulk operations: a bug in a request fails at once, instead of being retried for minutes', async () => {
  const cluster = new BulkCluster({
    [PARTS]: { context: { env: { clock: new ManualClock(0) }, timeoutMs: 20_000 } },
  } as unknown as Client);
  const bug = new TypeError('undefined is not a function');
  await assert.rejects(
    cluster.retrying('not saved', () => Promise.reject(new Retry(bug))),
    (error) => error === bug,
  );
});

test('bulk operations: are retried for three minutes, or for the longer timeout of their client', async () => {
  for (const [timeoutMs, limitMs] of [
    [20_000, 180_000],
    [900_000, 900_000],
  ] as const) {
    const clock = new ManualClock(0);
    const cluster = new BulkCluster({ [PARTS]: { context: { env: { clock }, timeoutMs } } } as unknown as Client);
    let failedMs: number | undefined;
    const startMs = clock.monotonicMs();
    cluster
      .retrying('not saved', () => Promise.reject(new Retry('busy')))
      .catch(() => {
        failedMs = clock.monotonicMs() - startMs;
      });
    while (failedMs === undefined) {
      await setImmediate();
      clock.advance(3000);
    }
    assert.ok(failedMs > limitMs && failedMs < limitMs + 10_000, `it failed after ${failedMs} ms`);
  }
});

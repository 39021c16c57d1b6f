import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SafePoint } from '@tessera/backup/cluster';
import { clockOf } from '@tessera/client/extension';
import { sleep } from '@tessera/env';
import { simulate } from './backup-model-cluster.ts';

test('safe point: a renewal in flight does not restore a released one', () =>
  simulate(async (_, open) => {
    const client = (await open('V1')).client();
    const { pd } = client;
    const ts = await pd.getTimestamp();
    const safePoint = await SafePoint.hold(client, ts);
    const update = pd.updateServiceGcSafePoint.bind(pd);
    const appliedTtls: bigint[] = [];
    pd.updateServiceGcSafePoint = async (id, ttlSeconds, at) => {
      if (ttlSeconds > 0n) await sleep(clockOf(client), 5000);
      appliedTtls.push(ttlSeconds);
      return await update(id, ttlSeconds, at);
    };
    await sleep(clockOf(client), 61_000);
    await safePoint.release();
    await sleep(clockOf(client), 120_000);
    assert.deepEqual(appliedTtls, [3600n, 0n]);
  }));

test('safe point: disposing releases it, unless a successor may have one with the same ID', () =>
  simulate(async (_, open) => {
    const client = (await open('V1')).client();
    for (const superseded of [new AbortController().signal, AbortSignal.abort()]) {
      const ts = await client.pd.getTimestamp();
      await (await SafePoint.hold(client, ts, { superseded }))[Symbol.asyncDispose]();
      await sleep(clockOf(client), 1000);
      const { safePoint } = await client.gc({ keepMs: 0 });
      assert.equal(safePoint < ts, superseded.aborted);
    }
  }));

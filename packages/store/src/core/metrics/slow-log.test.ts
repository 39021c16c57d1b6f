/** A request that waits for another transaction's lock is slow, and the slow log shows why. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fromUtf8, silentLogger, toHex, utf8 } from '@tessera/base';
import { ManualClock } from '@tessera/env/memory';
import { Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { RequestWork } from '@tessera/storage';
import { TestCluster } from '../../testing/test-cluster.ts';
import { SlowLog, type SlowRequest } from './slow-log.ts';

const cluster = new TestCluster();
let base: string;

before(async () => {
  await cluster.startPd();
  base = `http://${(await cluster.startStore({ 'slow-log-threshold': 100 })).statusAddress}`;
});
after(() => cluster.close());

async function ask(path: string): Promise<[number, unknown]> {
  const { status, body } = await cluster.env.network.request(base + path);
  const text = fromUtf8(body);
  return [status, text.startsWith('[') ? JSON.parse(text) : text];
}

test('slow log: records the requests above the threshold with their cost', async () => {
  const client = cluster.client();
  const context = cluster.context();
  const lock = (startVersion: bigint, waitTimeout: number) =>
    client.unary(Tikv.KvPessimisticLock, {
      context,
      startVersion,
      forUpdateTs: startVersion,
      primaryLock: utf8('p'),
      lockTtl: 3000,
      waitTimeout,
      mutations: [{ op: Op.PessimisticLock, key: utf8('k') }],
    });
  await lock(10n, -1);
  assert.deepEqual(await ask('/slow-log'), [200, []]);
  await cluster.withTime(lock(11n, 300), 50);
  const [, found] = await ask('/slow-log?limit=10');
  const [slow] = found as SlowRequest[];
  assert.equal((found as SlowRequest[]).length, 1);
  assert.deepEqual(
    { type: slow?.type, regionId: slow?.regionId, key: slow?.key, startTs: slow?.startTs },
    { type: 'KvPessimisticLock', regionId: context.regionId, key: toHex(utf8('k')), startTs: '11' },
  );
  assert.ok((slow?.durationMs ?? 0) >= 300);
  assert.ok((slow?.details['lockWaitMs'] ?? 0) >= 300, JSON.stringify(slow));
  assert.equal(cluster.log.lines.filter((line) => line.includes('slow request')).length, 1);
  assert.deepEqual(await ask(`/slow-log?since=${(slow?.time ?? 0) + 1}`), [200, []]);
  assert.equal((await ask('/slow-log?since=yesterday'))[0], 400);
});

test('slow log: among evicted requests, the slowest of each minute is kept for a day', () => {
  const clock = new ManualClock();
  const log = new SlowLog(clock, silentLogger);
  const add = (durationMs: number): void =>
    log.add({ method: 'KvGet', regionId: 1, request: undefined, work: {} as RequestWork }, durationMs);
  for (let minute = 0; minute < 2000; minute++) {
    for (const durationMs of [1000, 5000 + minute, 2000]) add(durationMs);
    clock.advance(60_000);
  }
  for (let i = 0; i < 1000; i++) add(1000);
  const older = log.list(0, 10_000).slice(1000);
  assert.deepEqual(
    older.map(({ durationMs }) => durationMs),
    Array.from({ length: 1440 }, (_, i) => 6999 - i),
  );
  assert.equal(log.list(clock.wallMs() - 90_000, 10_000).length, 1001);
});

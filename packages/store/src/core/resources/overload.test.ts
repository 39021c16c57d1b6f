/** Concurrent reads and writes that together are many times larger than the store's memory budget. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, Prng, utf8 } from '@tessera/base';
import { dataKey, encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { Debug, type ScanMvccResponse } from '@tessera/proto/debugpb';
import { Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { TestBatch, TestCluster } from '../../testing/test-cluster.ts';
import { BatchStream } from '../rpc/batch-stream.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const keyOf = (i: number): Uint8Array => utf8(`k${String(i).padStart(4, '0')}`);

/** A store with a budget of 48 MiB, and `count` values. */
async function open(count: number, bytesOf: (i: number) => number) {
  const cluster = new TestCluster();
  await cluster.startPd();
  const store = await cluster.startStore({ 'memory-usage-limit': 224 * MIB });
  const budget = store.memory;
  const peak = { bytes: 0 };
  budget.onGrowth = () => {
    peak.bytes = Math.max(peak.bytes, budget.usedBytes);
  };
  const client = cluster.client();
  const context = cluster.context();
  const puts = Array.from({ length: count }, (_, i) =>
    client.unary(Tikv.RawPut, { context, key: keyOf(i), value: new Uint8Array(bytesOf(i)).fill(i) }),
  );
  for (const { regionError } of await cluster.withTime(Promise.all(puts), 10)) assert.equal(regionError, undefined);
  const share = (name: string) =>
    must(
      budget.shares.find((one) => one.name === name),
      name,
    );
  return { cluster, client, context, budget, peak, share };
}

test('overload: writes and scans wait for memory, are never rejected or cut, and return all of it', async () => {
  const prng = new Prng(1);
  const sizes = Array.from({ length: 160 }, () => prng.pick([10, 20 * KIB, 300 * KIB, 800 * KIB]));
  const { cluster, client, context, budget, peak, share } = await open(160, (i) => sizes[i] as number);
  assert.ok(share('large requests').waits > 20);
  const scans = Array.from({ length: 40 }, async () => {
    const from = prng.int(0, 140);
    const { kvs, regionError } = await client.unary(Tikv.RawScan, { context, startKey: keyOf(from), limit: 20 });
    assert.equal(regionError, undefined);
    assert.deepEqual(
      kvs.map(({ value }) => [value.length, value.at(-1)]),
      sizes.slice(from, from + 20).map((bytes, i) => [bytes, from + i]),
    );
  });
  await cluster.withTime(Promise.all(scans), 10);
  assert.ok(share('responses').waits > 10);
  assert.ok(peak.bytes <= budget.limitBytes, `${peak.bytes} of ${budget.limitBytes} bytes were reserved`);
  await cluster.close();
  assert.equal(budget.usedBytes, 0);
});

test('overload: the commands of one batch share the budget', async () => {
  const { cluster, client, context, budget, peak } = await open(1, () => 2 * MIB);
  const batch = new TestBatch(client);
  await batch.send(Array.from({ length: 100 }, () => ({ kind: 'rawGet', value: { context, key: keyOf(0) } })));
  for (let i = 0; i < 2000 && batch.answers.size < 100; i++) await cluster.withTime(sleep(budget.clock, 1), 1);
  const lengths = [...batch.answers.values()].map((cmd) => cmd?.kind === 'rawGet' && cmd.value.value.length);
  assert.deepEqual(lengths, Array(100).fill(2 * MIB));
  assert.ok(peak.bytes <= budget.limitBytes, `${peak.bytes} of ${budget.limitBytes} bytes were reserved`);
  await cluster.close();
});

test('overload: the buffers that idle streams keep do not grow with the number of clients', async (t) => {
  const { cluster, context, budget } = await open(1, () => 40 * KIB);
  const { mock } = t.mock.method(BatchStream.prototype, 'message');
  const batches = Array.from({ length: 100 }, () => new TestBatch(cluster.client()));
  for (const [id, key] of [keyOf(1), keyOf(0)].entries()) {
    for (const batch of batches) await batch.send([{ kind: 'rawGet', value: { context, key } }], id);
    await cluster.withTime(sleep(budget.clock, 100), 1);
  }
  assert.ok(batches.every(({ answers }) => answers.size === 2));
  const streams = [...new Set(mock.calls.map((call) => call.this as BatchStream))];
  assert.equal(streams.length, 100);
  const keptBytes = streams.reduce((sum, { writer }) => sum + writer.buffer.length, 0);
  assert.ok(keptBytes <= budget.limitBytes / 32, `the streams keep ${keptBytes} bytes`);
  await cluster.close();
});

test('overload: a response that can never fit names the limit, and a page of it says that more follows', async () => {
  const { cluster, client, context } = await open(1, () => 2 * MIB);
  const keys = Array(40).fill(keyOf(0));
  const get = (pageBytes: number) => cluster.withTime(client.unary(Tikv.RawBatchGet, { context, keys, pageBytes }), 10);
  const whole = await get(0);
  assert.match(JSON.stringify([whole.regionError, whole.pairs.map(({ error }) => error)]), /memory-usage-limit/);
  for (const [pageBytes, count] of [
    [1, 1],
    [5 * MIB, 2],
  ] as const) {
    const { pairs, hasMore } = await get(pageBytes);
    assert.deepEqual([pairs.length, hasMore], [count, true]);
  }
  await cluster.close();
});

/** Prewrites `count` values of 1 MiB, to as many keys or as versions of one key. */
async function openLocked(count: number, keyAt: (i: number) => Uint8Array, commits: boolean) {
  const opened = await open(0, () => 0);
  const { cluster, client, context } = opened;
  for (let i = 0; i < count; i++) {
    const [key, startVersion] = [keyAt(i), commits ? BigInt(10 + 2 * i) : 10n];
    const mutations = [{ key, value: new Uint8Array(MIB).fill(i) }];
    const request = { context, mutations, primaryLock: key, startVersion, lockTtl: 600_000 };
    assert.deepEqual((await cluster.withTime(client.unary(Tikv.KvPrewrite, request), 10)).errors, []);
    if (!commits) continue;
    const commit = { context, keys: [key], startVersion, commitVersion: startVersion + 1n };
    assert.equal((await cluster.withTime(client.unary(Tikv.KvCommit, commit), 10)).error, undefined);
  }
  return opened;
}

const keysOf = (from: number, count: number) => Array.from({ length: count }, (_, i) => keyOf(from + i));

test('overload: pessimistic locks reserve the values that they return before they read the next', async () => {
  const { cluster, client, context, budget, peak, share } = await openLocked(60, keyOf, true);
  const lock = (keys: Uint8Array[], startVersion: bigint) => {
    const mutations = keys.map((key) => ({ op: Op.PessimisticLock, key }));
    const own = { primaryLock: keys[0], startVersion, forUpdateTs: startVersion, waitTimeout: -1 };
    return client.unary(Tikv.KvPessimisticLock, { context, mutations, ...own, lockTtl: 600_000, returnValues: true });
  };
  const { errors } = await cluster.withTime(lock(keysOf(0, 60), 999n), 10);
  assert.match(errors[0]?.abort ?? '', /memory-usage-limit/);
  // The rejected request has locked nothing.
  const locks = Array.from({ length: 12 }, async (_, i) => {
    const { values, errors, regionError } = await lock(keysOf(5 * i, 5), BigInt(1000 + i));
    assert.deepEqual([errors, regionError], [[], undefined]);
    assert.deepEqual(
      values.map((value) => [value.length, value.at(-1)]),
      [0, 1, 2, 3, 4].map((j) => [MIB, 5 * i + j]),
    );
  });
  await cluster.withTime(Promise.all(locks), 10);
  assert.ok(share('responses').waits > 0);
  assert.ok(peak.bytes <= budget.limitBytes, `${peak.bytes} of ${budget.limitBytes} bytes were reserved`);
  await cluster.close();
  assert.equal(budget.usedBytes, 0);
});

test('overload: the buffer of a pipelined transaction is not read beyond the limit', async () => {
  const { cluster, client, context } = await openLocked(60, keyOf, false);
  const get = (count: number) =>
    cluster.withTime(client.unary(Tikv.KvBufferBatchGet, { context, keys: keysOf(0, count), version: 10n }), 10);
  assert.match((await get(60)).error?.abort ?? '', /memory-usage-limit/);
  assert.equal((await get(5)).pairs.length, 5);
  await cluster.close();
});

test('overload: the versions of a key are not read beyond the limit', async () => {
  const { cluster, client, context, budget } = await openLocked(62, (i) => keyOf(i < 60 ? 0 : 1), true);
  const get = (i: number) => cluster.withTime(client.unary(Tikv.MvccGetByKey, { context, key: keyOf(i) }), 10);
  assert.match((await get(0)).error, /memory-usage-limit/);
  assert.equal((await get(1)).info?.values.length, 2);
  const scan = (i: number) => {
    const { promise, resolve } = Promise.withResolvers<string | number | undefined>();
    const receiver = {
      message: ({ info }: ScanMvccResponse) => resolve(info?.values.length),
      end: (error?: Error) => resolve(error?.message),
    };
    client.stream(Debug.ScanMvcc, receiver).send({ fromKey: dataKey(encodeBytes(keyOf(i))), limit: 1 });
    return cluster.withTime(promise, 10);
  };
  assert.match(String(await scan(0)), /memory-usage-limit/);
  assert.deepEqual(await Promise.all(Array.from({ length: 40 }, () => scan(1))), Array(40).fill(2));
  await cluster.close();
  assert.equal(budget.usedBytes, 0);
});

test('overload: a client that reads keeps its stream when its own response overdraws the budget', async () => {
  const { cluster, client, context, budget, share } = await open(1, () => 2 * MIB);
  const jobs = share('backups and imports');
  jobs.add(30 * MIB);
  const batch = new TestBatch(client);
  const keys = Array(14).fill(keyOf(0));
  await batch.send([{ kind: 'rawBatchGet', value: { context, keys } }]);
  for (let i = 0; i < 500 && batch.answers.size < 1; i++) await cluster.withTime(sleep(budget.clock, 1), 1);
  const [answer] = batch.answers.values();
  assert.equal(answer?.kind === 'rawBatchGet' && answer.value.pairs.length, 14);
  jobs.add(-30 * MIB);
  await cluster.close();
});

test('overload: a read that shares a message with a large write does not wait for the memory of that message', async () => {
  const { cluster, client, context, budget, share } = await open(1, () => 2 * MIB);
  const lasting = share('change feeds and log backup');
  const bytes = budget.freeBytes;
  lasting.add(bytes);
  const batch = new TestBatch(client);
  await batch.send([
    { kind: 'rawPut', value: { context, key: keyOf(1), value: new Uint8Array(MIB) } },
    { kind: 'rawGet', value: { context, key: keyOf(0) } },
  ]);
  for (let i = 0; i < 500 && batch.answers.size < 2; i++) await cluster.withTime(sleep(budget.clock, 1), 1);
  const get = [...batch.answers.values()].find((cmd) => cmd?.kind === 'rawGet');
  assert.equal(get?.value.value.length, 2 * MIB);
  lasting.add(-bytes);
  await cluster.close();
});

test('overload: pessimistic locks that do not fit into their share are written, and still exclude other transactions', async () => {
  const { cluster, client, context, budget, share } = await open(0, () => 0);
  const lock = async (keys: Uint8Array[], startVersion: bigint) => {
    const mutations = keys.map((key) => ({ op: Op.PessimisticLock, key }));
    const own = { primaryLock: keyOf(0), startVersion, forUpdateTs: startVersion, waitTimeout: -1, lockTtl: 600_000 };
    return (await cluster.withTime(client.unary(Tikv.KvPessimisticLock, { context, mutations, ...own }), 10)).errors;
  };
  const locks = share('pessimistic locks');
  const otherBytes = locks.capBytes - 150 * KIB;
  locks.add(otherBytes);
  for (const from of [0, 100]) assert.deepEqual(await lock(keysOf(from, 100), 10n), []);
  assert.ok(locks.usedBytes > otherBytes && locks.usedBytes <= locks.capBytes);
  for (const i of [50, 150]) assert.equal((await lock([keyOf(i)], 20n))[0]?.locked?.lockVersion, 10n);
  locks.add(-otherBytes);
  await cluster.close();
  assert.equal(budget.usedBytes, 0);
});

test('overload: small commands overtake the writes that wait on their stream, and raw writes keep their order', async () => {
  const { cluster, client, context, budget, share } = await open(1, () => 10);
  const large = share('large requests');
  const busyBytes = Math.floor(large.capBytes);
  large.add(busyBytes);
  const batch = new TestBatch(client);
  const put = (bytes: number) =>
    ({ kind: 'rawPut', value: { context, key: keyOf(1), value: new Uint8Array(bytes) } }) as const;
  const get = { kind: 'rawGet', value: { context, key: keyOf(0) } } as const;
  const kindsAfter = async (count: number) => {
    for (let i = 0; i < 500 && batch.answers.size < count; i++) await cluster.withTime(sleep(budget.clock, 1), 1);
    return [...batch.answers.values()].map((cmd) => cmd?.kind);
  };
  const messages = [[put(2 * MIB)], [get], [get, put(2 * MIB), get], [put(7), get]];
  for (const [i, commands] of messages.entries()) await batch.send(commands, 10 * i);
  assert.deepEqual(await kindsAfter(4), Array(4).fill('rawGet'));
  assert.equal(Math.round(share('buffered requests').usedBytes / MIB), 4);
  large.add(-busyBytes);
  assert.equal((await kindsAfter(7)).length, 7);
  assert.equal((await cluster.withTime(client.unary(Tikv.RawGet, { context, key: keyOf(1) }), 10)).value.length, 7);
  await cluster.close();
  assert.equal(budget.usedBytes, 0);
});

test('overload: random messages on several connections all get their responses, whatever memory is withheld', async () => {
  const prng = new Prng(2);
  const { cluster, context, budget, share } = await open(1, () => 100 * KIB);
  const clients = Array.from({ length: 3 }, () => cluster.client());
  for (const freeBytes of [0, 300 * KIB, 2 * MIB, 8 * MIB]) {
    budget.withhold(budget.commonBytes - freeBytes);
    const streams = clients.flatMap((client) =>
      [0, 1].map(() => ({ batch: new TestBatch(client), kinds: [] as string[] })),
    );
    const sent = Array.from({ length: 60 }, () => {
      const commands = Array.from({ length: prng.int(1, 5) }, () => {
        const value = new Uint8Array(prng.int(1, prng.pick([100, 20 * KIB, 300 * KIB])));
        return prng.chance(0.5)
          ? ({ kind: 'rawPut', value: { context, key: keyOf(1), value } } as const)
          : ({ kind: 'rawGet', value: { context, key: keyOf(prng.pick([0, 2])) } } as const);
      });
      const { batch, kinds } = prng.pick(streams);
      kinds.push(...commands.map(({ kind }) => kind));
      return batch.send(commands, kinds.length - commands.length);
    });
    await Promise.all(sent);
    for (const { batch, kinds } of streams) {
      for (let i = 0; i < 5000 && batch.answers.size < kinds.length; i++)
        await cluster.withTime(sleep(budget.clock, 1), 1);
      assert.deepEqual(
        [...batch.answers].sort(([a], [b]) => a - b).map(([, cmd]) => cmd?.kind),
        kinds,
      );
    }
  }
  assert.ok(share('large requests').waits > 20);
  await cluster.close();
  assert.equal(budget.usedBytes, 0);
});

test('overload: a lock waiter holds its message, but not the copies of the writes that came with it', async () => {
  const { cluster, client, context, budget, share } = await openLocked(1, keyOf, false);
  const batch = new TestBatch(client);
  const mutations = [{ op: Op.PessimisticLock, key: keyOf(0) }];
  await batch.send([
    {
      kind: 'pessimisticLock',
      value: { context, mutations, primaryLock: keyOf(0), startVersion: 20n, forUpdateTs: 20n },
    },
    { kind: 'rawPut', value: { context, key: keyOf(1), value: new Uint8Array(MIB) } },
  ]);
  for (let i = 0; i < 500 && batch.answers.size < 1; i++) await cluster.withTime(sleep(budget.clock, 1), 1);
  assert.equal(Math.round(share('large requests').usedBytes / MIB), 1);
  await cluster.withTime(cluster.close(), 100);
});

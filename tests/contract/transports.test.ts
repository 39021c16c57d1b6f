/**
 * The contract of the client's transports, which runs on both: direct calls and gRPC. The differential test compares
 * their results over random histories. `TRANSPORT_SEEDS=1-200` runs more seeds.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import {
  AbortedError,
  type Client,
  ClosedError,
  OverloadedError,
  RequestRejectedError,
  type Snapshot,
  UndeterminedError,
  WriteConflictError,
} from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import type { EmbeddedOptions } from '@tessera/embedded';
import { PD } from '@tessera/proto/pdpb';
import { VirtualHost } from '../support/virtual-database.ts';
import { collect, recordHistory } from './transport-history.ts';

const TRANSPORTS = ['direct', 'grpc'] as const;
const MIB = 1024 * 1024;

const keyOf = (i: number): string => `k/${String(i).padStart(5, '0')}`;
const pairsOf = (count: number, value: string): [string, string][] =>
  Array.from({ length: count }, (_, i) => [keyOf(i), value]);

async function read(db: Client, key: string): Promise<string | undefined> {
  const value = await (await db.snapshot()).get(key);
  return value && fromUtf8(value);
}

async function split(db: Client, key: string): Promise<void> {
  const { finishedPercentage } = await db.pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8(key))] });
  assert.equal(finishedPercentage, 100);
}

for (const transport of TRANSPORTS) {
  const contract = (
    title: string,
    options: EmbeddedOptions,
    check: (db: Client, host: VirtualHost) => Promise<void>,
  ): void => {
    test(`${transport} transport: ${title}`, () =>
      VirtualHost.run(async (host) => check(await host.open('db', { transport, ...options }), host)));
  };

  contract('arguments and results belong to the application', {}, async (db) => {
    const [key, value] = [utf8('k/a'), Buffer.from('one')];
    const txn = await db.begin({ pessimistic: true });
    const put = txn.put(key, value);
    key.fill(0);
    value.fill(0);
    await put;
    await txn.batchPut(pairsOf(30, 'old'));
    await txn.commit();
    const snapshot = await db.snapshot();
    const kept = await collect(snapshot.scan({ prefix: 'k/' }));
    must(await snapshot.get('k/a'), 'a value').fill(0);
    for (const found of await snapshot.batchGet(['k/a', keyOf(0)])) found?.fill(0);
    let count = 0;
    for await (const pair of snapshot.scan({ prefix: 'k/', reverse: true, pageSize: 4 })) {
      pair.key.fill(0);
      pair.value.fill(0);
      count++;
    }
    assert.equal(count, 31);
    assert.equal(await read(db, 'k/a'), 'one');
    // Later scans reuse the store's response buffers.
    await db.transaction((other) => other.batchPut(pairsOf(30, 'new')));
    await collect((await db.snapshot()).scan({ prefix: 'k/' }));
    const texts = kept.map((pair) => [fromUtf8(pair.key), fromUtf8(pair.value)]);
    assert.deepEqual(texts, [...pairsOf(30, 'old'), ['k/a', 'one']]);
  });

  contract('a loop of reads or timestamps lets the event loop run', {}, async (db, { env }) => {
    const snapshot = await db.snapshot();
    await snapshot.get('a');
    for (const call of [() => snapshot.get('a'), () => db.snapshot()]) {
      // The in-memory environment runs deferred tasks as microtasks, so count the calls that need a deferred task.
      const defer = env.tasks.defer;
      const held: (() => void)[] = [];
      env.tasks.defer = (task) => void held.push(task);
      let calls = 0;
      const loop = (async () => {
        for (; calls < 1500; calls++) await call();
      })();
      for (let before = -1; before !== calls;) {
        before = calls;
        for (let i = 0; i < 50; i++) await undefined;
      }
      const withoutYielding = calls;
      env.tasks.defer = defer;
      for (const task of held) env.tasks.defer(task);
      await loop;
      assert.ok(withoutYielding < 1500);
      assert.equal(withoutYielding > 0, transport === 'direct', 'only direct calls complete synchronously');
    }
  });

  contract('a large transaction is atomic and isolated, also across a split', {}, async (db) => {
    const values = async (): Promise<string[]> => {
      const pairs = await collect((await db.snapshot()).scan({ prefix: 'k/' }));
      return [`${pairs.length}`, ...new Set(pairs.map(({ value }) => fromUtf8(value)))];
    };
    await db.transaction((txn) => txn.batchPut(pairsOf(600, 'first')));
    const [before, loser] = [await db.snapshot(), await db.begin()];
    await loser.batchPut(pairsOf(600, 'loser'));
    await db.transaction((txn) => txn.put(keyOf(599), 'first'));
    await assert.rejects(loser.commit(), WriteConflictError);
    assert.deepEqual(await values(), ['600', 'first']);
    // The client's cache still has the region from before the split.
    await split(db, keyOf(300));
    await db.transaction((txn) => txn.batchPut(pairsOf(600, 'second')));
    assert.deepEqual(await values(), ['600', 'second']);
    assert.equal(fromUtf8(must(await before.get(keyOf(400)), 'a value')), 'first');
  });

  contract('reads are repeatable while one-phase commits are in flight', {}, async (db) => {
    const readers = {
      get: async (snapshot: Snapshot) => [await snapshot.get('k/a')],
      scan: async (snapshot: Snapshot) => (await collect(snapshot.scan({ prefix: 'k/' }))).map(({ value }) => value),
    };
    await db.transaction((txn) => txn.put('k/a', 'initial'));
    for (const [name, reader] of Object.entries(readers)) {
      // The first read runs before the prewrite, between its proposal and its apply, or after it.
      for (const delay of [0, 1, 2, 4, 8, 16, 32, 64]) {
        // With causal consistency, only the reads that the store has seen push the commit timestamp.
        const writer = await db.begin({ causalConsistency: true });
        await writer.put('k/a', `${name} ${delay}`);
        const snapshot = await db.snapshot();
        const committed = writer.commit();
        for (let i = 0; i < delay; i++) await undefined;
        const first = await reader(snapshot);
        await committed;
        assert.deepEqual(await reader(snapshot), first, `${name} after ${delay} microtasks`);
      }
    }
  });

  const smallEntries = { storeConfig: { 'raftstore.raft-entry-max-size': '128KiB' } };
  contract('the limits of entries, keys and messages apply', smallEntries, async (db) => {
    await db.transaction((txn) => txn.batchPut(pairsOf(200, 'v'.repeat(1000))));
    assert.equal((await read(db, keyOf(199)))?.length, 1000);
    await assert.rejects(db.raw.put('r', new Uint8Array(MIB)), { name: 'RefusedError', message: /too large/i });
    await assert.rejects(db.raw.put('r'.repeat(9000), 'v'), RequestRejectedError);
    const { ts } = await db.snapshot();
    await assert.rejects(db.snapshot(ts + 2n ** 64n), { name: 'InvalidArgumentError', message: /in the future/ });
  });

  contract('aborting and closing settle pending calls', { maxInFlight: 4 }, async (db, host) => {
    await db.raw.put('a', 'acknowledged');
    await assert.rejects(db.raw.get('a', { signal: AbortSignal.abort() }), AbortedError);
    await assert.rejects(db.snapshot(undefined, { signal: AbortSignal.abort() }), AbortedError);
    const abort = new AbortController();
    const aborted = db.raw.put('b', 'v', { signal: abort.signal });
    abort.abort();
    await assert.rejects(aborted, UndeterminedError);
    const puts = Array.from({ length: 5 }, (_, i) => db.raw.put(keyOf(i), 'v').catch((error) => error.constructor));
    await db.close();
    assert.deepEqual(await Promise.all(puts), [...Array(4).fill(UndeterminedError), OverloadedError]);
    await assert.rejects(db.raw.get('a'), ClosedError);
    await assert.rejects(db.begin(), ClosedError);
    const reopened = await host.open('db', { transport });
    assert.equal(fromUtf8(must(await reopened.raw.get('a'), 'a value')), 'acknowledged');
  });

  contract('a call that waits for a lock ends at its deadline', {}, async (db) => {
    const [holder, waiter] = [await db.begin({ pessimistic: true }), await db.begin({ pessimistic: true })];
    await holder.put('a', 'holder');
    await assert.rejects(waiter.put('a', 'waiter', { timeoutMs: 2500 }), { message: /lock|no response/i });
    await holder.commit();
    assert.equal(await read(db, 'a'), 'holder');
    await waiter.rollback();
    await db.drain();
    assert.equal(db.inFlight, 0);
  });

  contract('timestamps increase, also after reopening', {}, async (db, host) => {
    const timestamps = await Promise.all(Array.from({ length: 1100 }, () => db.pd.getTimestamp()));
    // The persisted window of the oracle ends, so the next timestamp has to wait for a write.
    await host.sleep(10_000);
    timestamps.push((await db.snapshot()).ts);
    await db.close();
    timestamps.push((await (await host.open('db', { transport })).snapshot()).ts);
    assert.ok(timestamps.every((ts, i) => i === 0 || ts > must(timestamps[i - 1], 'a timestamp')));
  });
}

describe('transports: random histories give the same results', () => {
  const [first = 1, last = first] = (process.env['TRANSPORT_SEEDS'] ?? '1-2').split('-').map(Number);
  for (let seed = first; seed <= last; seed++) {
    test(`seed ${seed}`, () =>
      VirtualHost.run(async (host) => {
        const records: string[][] = [];
        for (const transport of TRANSPORTS) {
          const db = await host.open(transport, { transport, apiVersion: seed % 2 === 0 ? 2 : 1 });
          records.push(await recordHistory(db, seed, 150));
          if (seed % 2 === 1) await split(db, 'u/150');
          records.push(await recordHistory(db, seed + 1e6, 100));
          await db.close();
        }
        const [direct, grpc] = [records.slice(0, 2).flat(), records.slice(2).flat()];
        for (const [i, line] of direct.entries()) assert.equal(line, grpc[i]);
        const failures = direct.filter((line) => line.includes('Error: ')).length;
        assert.ok(failures > 0 && failures < direct.length / 3, `${failures} calls failed`);
      }));
  }
});

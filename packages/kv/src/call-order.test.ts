/** Draws calls, sizes, aborts, timeouts and slow links, and compares each result with the order of the calls. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng } from '@tessera/base';
import {
  AbortedError,
  type CallOptions,
  DeadlineExceededError,
  type KvPair,
  type RawClient,
  type Transaction,
  UndeterminedError,
} from '@tessera/client';
import { TestCluster } from '../../../tests/support/client/test-cluster.ts';
import { op } from './index.ts';
// `open` imports this on demand, which would take real time while the virtual clock runs.
import '@tessera/embedded';
import { type Clock, type Network, sleep } from '@tessera/env';
import { createMemoryEnv, type MemoryEnv, withTime } from '@tessera/env/memory';
import type { Database } from './database.ts';
import { open } from './open.ts';
import { VirtualCluster } from './testing/virtual-cluster.ts';

const KEYS = [...'abcd'];
type Value = string | undefined;
type Write = (keys: string[], value: string, options: CallOptions) => Promise<unknown>;
type Read = (keys: string[]) => Promise<Value[]>;

/** Each method gets consecutive keys. */
interface Api {
  readonly puts: readonly Write[];
  readonly deletes: readonly Write[];
  readonly get: Read;
  readonly scan: Read;
}

const textOf = (value: Uint8Array | undefined): Value => value && fromUtf8(value);
const rangeOf = (keys: string[]) => ({ start: keys[0] as string, end: `${keys.at(-1)}~` });
const valuesOf = (keys: string[], pairs: readonly KvPair[] = []): Value[] =>
  keys.map((name) => textOf(pairs.find(({ key }) => fromUtf8(key) === name)?.value));

function bytesApi(on: RawClient | Transaction): Api {
  return {
    puts: [
      ([key = '', ...rest], value, options) =>
        rest.length === 0
          ? on.put(key, value, options)
          : on.batchPut(
              [key, ...rest].map((one) => [one, value]),
              options,
            ),
    ],
    deletes: [(keys, _, options) => Promise.all(keys.map((key) => on.delete(key, options)))],
    get: async (keys) => (keys.length === 1 ? [await on.get(keys[0] as string)] : await on.batchGet(keys)).map(textOf),
    scan: async (keys) => {
      const pairs: KvPair[] = [];
      for await (const pair of on.scan(rangeOf(keys))) pairs.push(pair);
      return valuesOf(keys, pairs);
    },
  };
}

function rawApi(raw: RawClient, hasAtomic: boolean): Api {
  const { puts, deletes, get } = bytesApi(raw);
  const atomic: Write = (keys, value, options) =>
    keys.reduce((batch, key) => batch.put(key, value), raw.atomic()).commit(options);
  return {
    puts: hasAtomic ? [...puts, ...puts, atomic] : puts,
    deletes: [
      ...deletes,
      (keys, _, options) => raw.batchDelete(keys, options),
      (keys, _, options) => raw.deleteRange(rangeOf(keys).start, rangeOf(keys).end, options),
    ],
    get,
    scan: async (keys) => valuesOf(keys, (await raw.batchScan([rangeOf(keys)], 10))[0]),
  };
}

function entriesApi(db: Database): Api {
  return {
    puts: [(keys, value) => Promise.all(keys.map((key) => db.set(key, value)))],
    deletes: [(keys) => Promise.all(keys.map((key) => db.delete(key)))],
    get: (keys) => db.getMany<string>(keys),
    scan: async (keys) => {
      const entries = await db.list<string>(rangeOf(keys)).toArray();
      return keys.map((name) => entries.find(({ key }) => key[0] === name)?.value);
    },
  };
}

async function tableApi(db: Database): Promise<Api> {
  const table = await db.table({ name: 'notes', columns: { id: 'text', value: 'text' }, primaryKey: 'id' });
  const selected = (keys: string[]) =>
    table.filter({ id: op.gte(rangeOf(keys).start) }).filter({ id: op.lt(rangeOf(keys).end) });
  return {
    puts: [
      (keys, value, options) =>
        table.upsert(
          keys.map((id) => ({ id, value })),
          options,
        ),
    ],
    deletes: [
      (keys, _, options) => Promise.all(keys.map((key) => table.delete(key, options))),
      (keys, _, options) => selected(keys).delete(options),
      (keys, _, options) => table.filter({ id: op.in(keys) }).delete(options),
    ],
    get: async (keys) => (await table.getMany(keys)).map((row) => row?.value),
    scan: async (keys) => {
      const rows = await selected(keys).all();
      return keys.map((key) => rows.find(({ id }) => id === key)?.value);
    },
  };
}

/** Delays what the client sends to stores. Each connection has its own queue, and larger writes take longer. */
function withSlowLinks(env: MemoryEnv, random: Prng): MemoryEnv {
  const connect: Network['connect'] = async (options) => {
    const socket = await env.network.connect(options);
    if (options.port < 20_160) return socket;
    const write = socket.write.bind(socket);
    let queue = Promise.resolve();
    socket.write = (bytes, done) => {
      const arrival = sleep(env.clock, random.pick([1, 1, 20]) + bytes.length / 400);
      queue = queue.then(() => arrival).then(() => write(bytes, done));
    };
    return socket;
  };
  return { ...env, network: Object.create(env.network, { connect: { value: connect } }) };
}

/** Makes overlapping calls. A write with an unknown outcome may take effect, but only at its own position. */
async function checkOrder(api: Api, clock: Clock, random: Prng, bursts: number): Promise<void> {
  const possible = new Map<string, Value[]>(KEYS.map((key) => [key, [undefined]]));
  const read = async (keys: string[], method: Read) => {
    const values = await method(keys);
    return () => {
      for (const [i, key] of keys.entries()) {
        const value = values[i]?.trimEnd();
        assert.ok(possible.get(key)?.includes(value), `${key} is ${value}, and not one of ${possible.get(key)}`);
        possible.set(key, [value]);
      }
    };
  };
  const write = async (keys: string[], value: Value, mayFail: boolean) => {
    const abort = new AbortController();
    const limitMs = random.pick([1, 15, 40, 100]);
    clock.setTimer(limitMs, () => abort.abort());
    const options = mayFail ? random.pick([{}, {}, { signal: abort.signal }, { timeoutMs: limitMs }]) : {};
    const methods = value === undefined ? api.deletes : api.puts;
    const method = mayFail ? random.pick(methods) : (methods[0] as Write);
    const error = await method(keys, `${value}`.padEnd(random.pick([0, 0, 5000, 20_000])), options).then(
      () => {},
      (thrown: Error) => thrown,
    );
    if (error && ![UndeterminedError, AbortedError, DeadlineExceededError].some((type) => error instanceof type))
      throw error;
    return () => {
      if (error && !(error instanceof UndeterminedError) && keys.length === 1) return;
      for (const key of keys) possible.set(key, error ? [...(possible.get(key) ?? []), value] : [value]);
    };
  };
  for (let burst = 0; burst < bursts; burst++) {
    const isHot = burst % 8 === 7;
    const checks: Promise<() => void>[] = [];
    for (let i = 0; i < (isHot ? 50 : 10); i++) {
      const first = random.pick([0, 1, 2, 3]);
      const keys = isHot ? ['a'] : KEYS.slice(first, first + random.pick([1, 1, 1, 2, 4]));
      const kind =
        random.float() < (isHot ? 0.04 : 0.25) ? 'scan' : random.pick(['get', 'put', 'put', 'delete'] as const);
      if (kind === 'get' || kind === 'scan') checks.push(read(keys, api[kind]));
      else checks.push(write(keys, kind === 'put' ? `${burst}.${i}` : undefined, !isHot));
      if (!isHot && random.float() < 0.2) await checks.at(-1);
    }
    checks.push(read(KEYS, api.get));
    for (const check of await Promise.all(checks)) check();
  }
}

test('call order: raw calls keep it with a cold cache, splits, moving leaders and region errors', async () => {
  for (let seed = 1; seed <= 3; seed++) {
    const random = new Prng(seed);
    const cluster = await TestCluster.start({ stores: 2, splits: ['c'] });
    const splits = ['b', 'd'];
    cluster.inject = ({ key }) => {
      if (random.float() > 0.15) return undefined;
      if (splits.length > 0 && random.float() < 0.3) cluster.split(splits.pop() as string);
      cluster.regionOf(key).leaderStore = random.pick([1, 2]);
      cluster.reportToPd();
      return random.pick([undefined, { notLeader: {} }, { regionNotFound: {} }, { staleCommand: {} }]);
    };
    const client = await cluster.client({ env: withSlowLinks(cluster.env, random) });
    await cluster.until(checkOrder(rawApi(client.raw, false), cluster.env.clock, random, 8));
    assert.equal(client.inFlight, 0);
    await cluster.stop();
  }
});

const APIS: readonly (readonly [string, 'V1' | 'V2', (db: Database) => Api | Promise<Api>])[] = [
  ['raw calls', 'V1', (db) => rawApi(db.client.raw, true)],
  ['raw calls', 'V2', (db) => rawApi(db.client.raw, true)],
  ['entries', 'V1', entriesApi],
  ['rows', 'V2', tableApi],
];

for (const [seed, [name, version, apiOf]] of APIS.entries()) {
  test(`call order: ${name} keep it on slow links in API ${version}`, async () => {
    const random = new Prng(seed);
    await using cluster = await VirtualCluster.start(seed, undefined, version);
    const db = await cluster.run(cluster.open({ env: withSlowLinks(cluster.env, random) }));
    const api = await cluster.run(Promise.resolve(apiOf(db)));
    await cluster.run(checkOrder(api, cluster.env.clock, random, 12));
  });
}

test('call order: the owner of an embedded database and an attached handle keep it', async () => {
  const env = createMemoryEnv();
  const random = new Prng(1);
  const check = async (): Promise<void> => {
    await using owner = await open('/data', { env, keyspace: 'DEFAULT' });
    await using attached = await open('/data', { env });
    for (const db of [owner, attached]) {
      for (const api of [rawApi(db.client.raw, true), entriesApi(db), await tableApi(db)]) {
        await api.deletes[0]?.(KEYS, '', {});
        await checkOrder(api, env.clock, random, 6);
      }
    }
  };
  await withTime(env.clock, check(), 5);
});

test('call order: the calls of a pessimistic transaction keep it while they wait for their locks', async () => {
  const random = new Prng(1);
  await using cluster = await VirtualCluster.start();
  const { client } = await cluster.run(cluster.open({ env: withSlowLinks(cluster.env, random) }));
  for (let round = 0; round < 12; round++) {
    const txn = await cluster.run(client.begin({ pessimistic: true }));
    await cluster.run(checkOrder(bytesApi(txn), cluster.env.clock, random, 1));
    await cluster.run(txn.rollback());
  }
});

test('call order: the raw calls on a hot key share requests, and a rejected one fails alone', async () => {
  await using cluster = await VirtualCluster.start();
  const { client } = await cluster.run(cluster.open({ env: withSlowLinks(cluster.env, new Prng(1)) }));
  const { raw } = client;
  await cluster.run(raw.put('k', 'first'));
  const startMs = cluster.env.clock.monotonicMs();
  const rounds = Array.from({ length: 1000 }, async (_, i) => {
    const [, value] = await Promise.all([i === 500 ? raw.delete('k') : raw.put('k', `${i}`), raw.get('k')]);
    assert.equal(textOf(value), i === 500 ? undefined : `${i}`);
  });
  await cluster.run(Promise.all(rounds));
  assert.ok(cluster.env.clock.monotonicMs() - startMs < 500);
  // This store has no TTLs.
  const puts = [{}, {}, { ttlSeconds: 5 }, {}].map((options, i) => raw.put('k', `${i}`, options));
  const outcomes = await cluster.run(Promise.allSettled(puts));
  assert.deepEqual(
    outcomes.map(({ status }) => status === 'fulfilled'),
    [true, true, false, true],
  );
  assert.equal(textOf(await cluster.run(raw.get('k'))), '3');
});

for (const api of ['V1', 'V2'] as const) {
  test(`call order: a watch reports every acknowledged write of a hot key (${api})`, async () => {
    await using cluster = await VirtualCluster.start(1, undefined, api);
    const { raw } = (await cluster.run(cluster.open())).client;
    await using watch = raw.watch({ prefix: 'k' });
    await cluster.run(watch.ready);
    const values = Array.from({ length: 100 }, (_, i) => (i % 7 === 3 ? undefined : `${i}`));
    await cluster.run(
      Promise.all(values.map((value) => (value === undefined ? raw.delete('k') : raw.put('k', value)))),
    );
    for (const value of values) {
      const change = (await cluster.run(watch.next())).value;
      assert.equal(change?.kind === 'put' ? textOf(change.value) : undefined, value);
    }
  });
}

test('call order: an unanswered write delays only its key, until it counts as lost', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client({ timeoutMs: 1000 });
  cluster.inject = () => 'silent';
  await assert.rejects(cluster.until(raw.put('k', 'lost')), UndeterminedError);
  cluster.inject = () => undefined;
  await cluster.until(raw.put('other', 'v'), 1);
  await assert.rejects(cluster.until(raw.put('k', 'never sent'), 1200), DeadlineExceededError);
  assert.equal(await cluster.until(raw.get('k', { timeoutMs: 200_000 }), 121_000), undefined);
  await cluster.stop();
});

test('call order: calls in a callback do not wait for a write that waits for the lock of its transaction', async () => {
  await using cluster = await VirtualCluster.start();
  const { client } = await cluster.run(cluster.open());
  const table = await cluster.run(client.table({ name: 'counts', columns: { id: 'int', n: 'int' }, primaryKey: 'id' }));
  await cluster.run(table.insert({ id: 1, n: 0 }));
  let blocked: Promise<unknown> = Promise.resolve();
  const work = async (txn: Transaction): Promise<void> => {
    await table.within(txn).patch(1, { n: 1 });
    blocked = txn.outside(() => table.patch(1, { n: op.increment(1) }));
    const [count, row] = await txn.outside(() =>
      Promise.all([table.count(), table.get(1), table.insert({ id: 2, n: 0 })]),
    );
    assert.deepEqual([count, row?.n], [1, 0]);
  };
  await cluster.run(client.transaction(work, { pessimistic: true }));
  await cluster.run(blocked);
  assert.equal((await cluster.run(table.get(1)))?.n, 2);
});

test('call order: scans that alternate with writes each see exactly the earlier ones', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  const rounds = Array.from({ length: 50 }, async (_, i) => {
    const [, [pairs = []]] = await Promise.all([raw.put(`k${i}`, 'v'), raw.batchScan([{ prefix: 'k' }], 100)]);
    assert.equal(pairs.length, i + 1);
  });
  await Promise.all(rounds);
  await cluster.stop();
});

test('call order: independent callers that write and scan one range do not run one at a time', async () => {
  const cluster = await TestCluster.start();
  const { raw } = await cluster.client();
  const handle = async (i: number) => {
    const [, [pairs = []]] = await Promise.all([raw.put(`k${i}`, 'v'), raw.batchScan([{ prefix: 'k' }], 100)]);
    assert.ok(pairs.length > i);
  };
  const handlers: Promise<void>[] = [];
  for (let i = 0; i < 50; i++) {
    handlers.push(handle(i));
    await Promise.resolve();
  }
  await Promise.all(handlers);
  assert.ok(cluster.store(1).frames.length < 40, `${cluster.store(1).frames.length} frames`);
  await cluster.stop();
});

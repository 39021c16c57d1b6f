/** Range commands in one order with transactions, on virtual time. The simulator's scenario `ranges` adds faults. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { backup, flashback, PairLoader, releaseRange, restore } from '@tessera/backup';
import { EMPTY_BYTES, fromUtf8, must, prefixRange, utf8 } from '@tessera/base';
import { type Client, SnapshotTooOldError, TransactionAbortedError } from '@tessera/client';
import { clockOf } from '@tessera/client/extension';
import { PARTS } from '@tessera/client/testing/internals';
import { RangeFence } from '@tessera/client-core/testing';
import { encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { Op } from '@tessera/proto/kvrpcpb';
import { PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { TxnStorage } from '@tessera/storage';
import { RangeDeleter } from '@tessera/store/testing/internals';
import { commit, commitPrimaryOnly, prewrite } from '../support/manual-transaction.ts';
import { type ModelCluster, type Open, type Simulation, simulate } from './backup-model-cluster.ts';

const INSIDE = ['m/1', 'm/2'];
const RANGE = prefixRange(utf8('m/'));
const HALF_CHANGED = /has changed only a part of this key range\. Repeat the/;

const textOf = (value: Uint8Array | undefined): string | undefined => value && fromUtf8(value);
const read = async (client: Client, keys = INSIDE) => (await (await client.snapshot()).batchGet(keys)).map(textOf);
const put = (client: Client, keys: readonly string[], value: string): Promise<void> =>
  client.transaction((txn) => txn.batchPut(keys.map((key) => [key, value])));

/** Each key of the range has its own region, which also has a neighbor: "a" or "z". */
async function split(open: Open): Promise<ModelCluster> {
  const cluster = await open('V1', undefined, 1);
  await cluster.client().pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8('m/2'))], retryLimit: 5 });
  return cluster;
}

interface Command {
  /** What the keys of the range are afterwards. */
  readonly result: string | undefined;
  /** The method of the store that changes a region. */
  readonly change: 'deleteRange' | 'flashback' | 'ingesting';
  /** Leaves "old" in the range, unless the command is a restore. Returns the command. */
  prepare(client: Client, simulation: Simulation, open: Open): Promise<(operator: Client) => Promise<unknown>>;
}

const COMMANDS: Record<string, Command> = {
  deletion: {
    result: undefined,
    change: 'deleteRange',
    async prepare(client) {
      await put(client, INSIDE, 'old');
      return (operator) => operator.deleteRange('m/', 'm0', { timeoutMs: 900_000 });
    },
  },
  flashback: {
    result: 'new',
    change: 'flashback',
    async prepare(client) {
      await put(client, INSIDE, 'new');
      const version = await client.pd.getTimestamp();
      await put(client, INSIDE, 'old');
      return (operator) => flashback(operator, { version, range: RANGE });
    },
  },
  import: {
    result: 'new',
    change: 'ingesting',
    async prepare(client) {
      await put(client, INSIDE, 'old');
      return (operator) => {
        const loader = new PairLoader(operator);
        return loader.load(INSIDE.map((key) => ({ key: utf8(key), value: utf8('new') }))).finally(() => loader.close());
      };
    },
  },
  restore: {
    result: 'new',
    change: 'ingesting',
    async prepare(client, simulation, open) {
      await put(client, INSIDE, 'old');
      await simulation.sleep(10_000);
      const source = (await open('V1')).client();
      await put(source, INSIDE, 'new');
      const place = simulation.newLocation('full');
      await backup(source, place);
      await simulation.sleep(10_000);
      return (operator) => restore(operator, { ...place, allowNonEmpty: true, range: RANGE });
    },
  },
};

/** Holds the `index`-th call of a method of the stores from now on. Resolves with a function that lets it continue. */
function hold(t: TestContext, method: Command['change'] | 'fenceRange', index: number): Promise<() => void> {
  const { promise, resolve } = Promise.withResolvers<() => void>();
  const owner = (method === 'deleteRange' ? RangeDeleter : TxnStorage).prototype as TxnStorage;
  const original = owner[method] as (...args: unknown[]) => unknown;
  t.mock.method(owner, method).mock.mockImplementationOnce(
    function (this: unknown, ...args: unknown[]) {
      return new Promise((done) => resolve(() => done(original.apply(this, args))));
    } as never,
    index,
  );
  return promise;
}

for (const [name, { result, change, prepare }] of Object.entries(COMMANDS)) {
  const AFTER = [result, result];

  test(`range fence: no transaction that has read before the ${name} writes after it`, () =>
    simulate(async (simulation, open) => {
      const client = (await split(open)).client();
      const command = await prepare(client, simulation, open);
      const stale = await Promise.all([client.begin(), client.begin({ pessimistic: true })]);
      await stale[0].put('m/1', `${textOf(await stale[0].get('m/1'))}, edited`);
      await stale[1].put('m/2', `${textOf(await stale[1].getForUpdate('m/2'))}, edited`);
      const neighbor = await client.begin();
      await neighbor.batchPut(['a', 'z'].map((key) => [key, 'kept']));
      await command(client);
      for (const txn of stale) await assert.rejects(txn.commit(), { name: 'TransactionAbortedError', retryable: true });
      await neighbor.commit();
      assert.deepEqual(await read(client, [...INSIDE, 'a', 'z']), [...AFTER, 'kept', 'kept']);
    }));

  test(`range fence: the ${name} waits for a slow commit, and other writers do not wait with it`, () =>
    simulate(async (simulation, open) => {
      const cluster = await split(open);
      // The later writes of the command's own client wait for it.
      const [client, other] = [cluster.client(), await cluster.connect({})];
      const command = await prepare(client, simulation, open);
      const startTs = await client.pd.getTimestamp();
      for (const key of ['a', 'm/1', 'z']) await prewrite(client, startTs, 'a', key, 'slow', 600_000);
      let isDone = false;
      const running = command(client).finally(() => (isDone = true));
      await simulation.sleep(45_000);
      const txn = await other.begin();
      await txn.put('m/3', 'unhindered');
      await txn.commit();
      assert.equal(isDone, false);
      await commit(client, startTs, 'a');
      await running;
      // A restore keeps the newer version of a key.
      const inside = name === 'restore' ? ['slow', result] : AFTER;
      assert.deepEqual(await read(client, [...INSIDE, 'a', 'z']), [...inside, 'slow', 'slow']);
    }));

  test(`range fence: the ${name} gets its turn although slow commits overlap without a gap`, () =>
    simulate(async (simulation, open) => {
      const cluster = await split(open);
      const [client, other] = [cluster.client(), await cluster.connect({})];
      const command = await prepare(client, simulation, open);
      let isDone = false;
      const commitSlowly = async (key: string): Promise<void> => {
        while (!isDone) {
          const startTs = await other.pd.getTimestamp();
          const isLocked = await prewrite(other, startTs, key, key, 'slow', 600_000).then(
            () => true,
            () => false,
          );
          await simulation.sleep(isLocked ? 12_000 : 100);
          if (isLocked) await commit(other, startTs, key);
        }
      };
      const writers = [0, 1, 2].map((i) => simulation.sleep(4000 * i).then(() => commitSlowly(`m/slow-${i}`)));
      await simulation.sleep(10_000);
      await command(client).finally(() => (isDone = true));
      await Promise.all(writers);
      assert.deepEqual(await read(client), AFTER);
    }));

  for (const delaysMs of [[7000], [12_000], [45_000], [32_000, 15_000, 11_000, 34_000, 58_000, 42_000]]) {
    test(`range fence: the ${name} completes if the passes over its regions take ${delaysMs} ms`, (t) =>
      simulate(async (simulation, open) => {
        const client = (await split(open)).client();
        const command = await prepare(client, simulation, open);
        for (const method of ['fenceRange', 'scanRangeLocks'] as const) {
          const original = TxnStorage.prototype[method] as (...args: unknown[]) => void;
          let calls = 0;
          t.mock.method(TxnStorage.prototype, method, function (this: unknown, ...args: unknown[]) {
            const delayMs = must(delaysMs[Math.floor(calls++ / INSIDE.length) % delaysMs.length], 'a delay');
            void simulation.sleep(delayMs).then(() => original.apply(this, args));
          });
        }
        await command(client);
        assert.deepEqual(await read(client), AFTER);
      }));
  }

  test(`range fence: the ${name} that is killed before its first change blocks only its lease, and stays without effect`, (t) =>
    simulate(async (simulation, open) => {
      const cluster = await split(open);
      const [client, operator] = [cluster.client(), await cluster.connect({})];
      const command = await prepare(client, simulation, open);
      const held = [hold(t, change, 0)];
      held.push(hold(t, change, 1));
      const running = command(operator).catch(() => {});
      const resumes = await Promise.all(held);
      await operator.close();
      const txn = await client.begin();
      await txn.put('m/1', 'early');
      await assert.rejects(txn.commit(), TransactionAbortedError);
      const sinceMs = simulation.clock.monotonicMs();
      await put(client, ['a', 'z'], 'neighbor');
      assert.ok(simulation.clock.monotonicMs() - sinceMs < 100);
      await put(client, INSIDE, 'later');
      assert.ok(simulation.clock.monotonicMs() - sinceMs < 11_000);
      for (const resume of resumes) resume();
      await running;
      assert.deepEqual(await read(client), ['later', 'later']);
      await put(client, INSIDE, 'last');
    }));

  if (name === 'import') continue;

  test(`range fence: the ${name} that is killed halfway says how to finish, and its late request has no effect`, (t) =>
    simulate(async (simulation, open) => {
      const cluster = await split(open);
      const [client, operator] = [cluster.client(), await cluster.connect({})];
      const command = await prepare(client, simulation, open);
      const held = hold(t, change, 1);
      const running = command(operator).catch(() => {});
      const resume = await held;
      await simulation.sleep(3000);
      await operator.close();
      await simulation.sleep(60_000);
      for (const key of INSIDE) {
        await assert.rejects(put(client, [key], 'torn'), HALF_CHANGED);
        await assert.rejects(read(client, [key]), HALF_CHANGED);
      }
      await put(client, ['a', 'z'], 'neighbor');
      await command(client);
      assert.deepEqual(await read(client), AFTER);
      await put(client, INSIDE, 'later');
      resume();
      await running;
      assert.deepEqual(await read(client), ['later', 'later']);
    }));
}

test('range fence: the calls that wait for a long command retry seldom, and continue soon after it', (t) =>
  simulate(async (simulation, open) => {
    const cluster = await split(open);
    const [client, other] = [cluster.client(), await cluster.connect({})];
    const held = hold(t, 'deleteRange', 0);
    const limits = { timeoutMs: 900_000 };
    const running = client.deleteRange('m/', 'm/2', limits);
    const resume = await held;
    const attempts = (['prewrite', 'get'] as const).map((method) => t.mock.method(TxnStorage.prototype, method).mock);
    const calls = [
      other.transaction((txn) => txn.put('m/0', 'later'), limits),
      other.snapshot().then((snapshot) => snapshot.get('m/1', limits)),
    ];
    await simulation.sleep(300_000);
    resume();
    await running;
    const sinceMs = simulation.clock.monotonicMs();
    await Promise.all(calls);
    assert.ok(simulation.clock.monotonicMs() - sinceMs < 31_000);
    for (const count of attempts.map((one) => one.callCount()))
      assert.ok(count > 20 && count < 100, `${count} attempts`);
  }));

test('range fence: a deletion keeps the other keys of transactions that are decided inside its range', () =>
  simulate(async (_, open) => {
    const client = (await split(open)).client();
    await commitPrimaryOnly(client, 'm/1', [['z/1', 'paid']]);
    // An async commit whose primary key is outside, and whose client has committed only the key inside.
    const { router, commands, keys } = client[PARTS].watching.txn;
    const startVersion = await client.pd.getTimestamp();
    for (const key of ['a/1', 'm/2'].map((text) => utf8(text))) {
      const request = {
        mutations: [{ op: Op.Put, key, value: utf8('paid') }],
        primaryLock: utf8('a/1'),
        secondaries: [utf8('m/2')],
        useAsyncCommit: true,
        startVersion,
        lockTtl: 3000,
      };
      await router.run(commands.prewrite, request, { key: keys.regionKey(key) }, router.limits({}));
    }
    await commit(client, startVersion, 'm/2');
    await client.deleteRange('m/', 'm0');
    assert.deepEqual(await read(client, [...INSIDE, 'a/1', 'z/1']), [undefined, undefined, 'paid', 'paid']);
  }));

test('range fence: a deletion that cannot end a transaction in time changes nothing', () =>
  simulate(async (_, open) => {
    const client = (await split(open)).client();
    await put(client, INSIDE, 'old');
    await prewrite(client, await client.pd.getTimestamp(), 'm/3', 'm/3', 'slow', 600_000);
    await assert.rejects(client.deleteRange('m/', 'm0'), {
      name: 'DeadlineExceededError',
      message: /still committing/,
    });
    assert.deepEqual(await read(client), ['old', 'old']);
    await put(client, INSIDE, 'later');
  }));

test('range fence: a reader sees a deletion wholly or not at all', () =>
  simulate(async (_, open) => {
    const client = (await split(open)).client();
    await put(client, [...INSIDE, 'z'], 'old');
    const [begun, ...unused] = await Promise.all([1, 2, 3, 4].map(() => client.snapshot()));
    assert.equal(textOf(await begun?.get('m/1')), 'old');
    const attempts: unknown[] = [];
    await client.transaction(async (txn) => {
      const first = await txn.get('m/1');
      if (first !== undefined) await txn.outside(() => client.deleteRange('m/', 'm0'));
      attempts.push([first, await txn.get('m/2')]);
    });
    assert.deepEqual(attempts, [[undefined, undefined]]);
    await assert.rejects(must(begun, 'a snapshot').get('m/2'), SnapshotTooOldError);
    assert.equal(textOf(await begun?.get('z')), 'old');
    assert.equal(await unused[0]?.get('m/2'), undefined);
    assert.deepEqual(await unused[1]?.batchGet(INSIDE), [undefined, undefined]);
    assert.deepEqual(await Array.fromAsync(must(unused[2], 'a snapshot').scan({ prefix: 'm/' })), []);
  }));

test('range fence: overlapping commands run one after another', () =>
  simulate(async (_, open) => {
    const cluster = await split(open);
    const clients = await Promise.all([1, 2, 3, 4].map(() => cluster.connect({})));
    await put(cluster.client(), INSIDE, 'old');
    await Promise.all(clients.map((client, i) => client.deleteRange(`m/${i % 2}`, 'm0')));
    assert.deepEqual(await read(cluster.client()), [undefined, undefined]);
  }));

test('range fence: a restore notices a write to its empty target after the check', (t) =>
  simulate(async (simulation, open) => {
    const source = (await open('V1')).client();
    await put(source, INSIDE, 'new');
    const place = simulation.newLocation('full');
    await backup(source, place);
    const target = (await open('V1')).client();
    const held = hold(t, 'fenceRange', 0);
    const refusal = assert.rejects(restore(target, place), /the target is not empty/);
    const resume = await held;
    await put(target, ['m/1'], 'own');
    resume();
    await refusal;
    assert.deepEqual(await read(target), ['own', undefined]);
  }));

test('range fence: a reader sees a restore wholly or not at all, unless it has chosen an earlier timestamp', () =>
  simulate(async (simulation, open) => {
    const source = (await open('V1')).client();
    await put(source, INSIDE, 'new');
    const place = simulation.newLocation('full');
    await backup(source, place);
    const target = (await open('V1')).client();
    await simulation.sleep(1000);
    const begun = await target.snapshot();
    assert.equal(await begun.get('m/1'), undefined);
    await restore(target, place);
    await assert.rejects(begun.get('m/2'), SnapshotTooOldError);
    assert.equal(textOf(await (await target.snapshot(begun.ts)).get('m/2')), 'new');
  }));

test('range fence: an interrupted drop blocks no scan', (t) =>
  simulate(async (simulation, open) => {
    const cluster = await open('V1', undefined, 1);
    const table = await cluster.client().table({ name: 'rows', columns: { id: 'int' }, primaryKey: 'id' });
    await table.insert({ id: 1 });
    const { promise: hasBegun, resolve } = Promise.withResolvers<void>();
    const { complete } = RangeFence.prototype;
    t.mock
      .method(RangeFence.prototype, 'complete', complete)
      .mock.mockImplementationOnce(() => new Promise(() => resolve()));
    void table.drop();
    await hasBegun;
    await cluster.crash();
    await simulation.sleep(15_000);
    await Array.fromAsync((await cluster.client().snapshot()).scan());
    assert.deepEqual(await cluster.client().tables(), []);
  }));

test('range fence: it outlasts a power loss, and an operator can release what cannot be finished', (t) =>
  simulate(async (simulation, open) => {
    const cluster = await split(open);
    await put(cluster.client(), INSIDE, 'old');
    const held = hold(t, 'deleteRange', 1);
    const running = cluster
      .client()
      .deleteRange('m/', 'm0')
      .catch(() => {});
    await held;
    await simulation.sleep(3000);
    await cluster.crash();
    await running;
    await assert.rejects(put(cluster.client(), INSIDE, 'torn'), HALF_CHANGED);
    const regions = await cluster.client().pd.scanRegions(EMPTY_BYTES, EMPTY_BYTES, 10);
    assert.deepEqual(
      regions.flatMap(({ region }) => region.rangeFences),
      [],
    );
    await releaseRange(cluster.client(), utf8('m/'));
    assert.deepEqual((await read(cluster.client())).sort(), ['old', undefined]);
  }));

test("range fence: a flashback finishes one that TiKV's protocol has left prepared", () =>
  simulate(async (_, open) => {
    const client = (await split(open)).client();
    await put(client, INSIDE, 'new');
    const version = await client.pd.getTimestamp();
    await put(client, INSIDE, 'old');
    await client.drain();
    const { router, keys } = client[PARTS].watching.txn;
    const method = Tikv.KvPrepareFlashbackToVersion;
    const prepare = { name: 'prepare', kind: undefined, method, effect: 'write', output: () => {} } as const;
    const request = { ...RANGE, version, startTs: await client.pd.getTimestamp(), context: {} };
    await router.run(prepare, request, { key: keys.regionKey(utf8('m/1')) }, router.limits({}));
    await assert.rejects(read(client), /FlashbackInProgress/);
    await flashback(client, { version, range: RANGE });
    await sleep(clockOf(client), 100);
    assert.deepEqual(await read(client), ['new', 'new']);
    await put(client, ['a', ...INSIDE], 'later');
  }));

test('range fence: no client uses the definition of a table that a flashback has reverted', () =>
  simulate(async (simulation, open) => {
    const cluster = await open('V1', undefined, 1);
    const [client, operator] = [cluster.client(), await cluster.connect({})];
    const columns = { id: 'int', email: 'text' } as const;
    const users = await client.table({
      name: 'users',
      columns,
      primaryKey: 'id',
      uniqueIndexes: { byEmail: ['email'] },
    });
    await users.insert({ id: 0, email: '0' });
    const version = await client.pd.getTimestamp();
    await users.dropIndex('byEmail');
    const later = await client.table({ name: 'later', columns, primaryKey: 'id' });
    await later.insert({ id: 0, email: '0' });
    let [isRunning, id] = [true, 0];
    const write = async (): Promise<void> => {
      for (; isRunning; await simulation.sleep(50))
        await users
          .insert({ id: ++id, email: `${id}` })
          .catch((error) => assert.ok(error instanceof SnapshotTooOldError, error));
    };
    const writers = [write(), write()];
    await flashback(operator, { version });
    await assert.rejects(later.insert({ id: 1, email: '1' }), { name: 'TableChangedError' });
    await assert.rejects(users.insert({ id: -1, email: '0' }), { name: 'DuplicateRowError' });
    await simulation.sleep(5000);
    isRunning = false;
    await Promise.all(writers);
    assert.ok((await users.count()) > 10);
    assert.deepEqual((await users.check()).problems, []);
  }));

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { ElasticPauses } from '@tessera/env';
import { countedTasks, ManualClock } from '@tessera/env/memory';
import { CommandPri } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { settle, TestBatch, TestCluster } from '../../testing/test-cluster.ts';

const LARGE = new Uint8Array(70_000);

/** Starts a store whose event loop reports long waits for a core. */
async function open(t: TestContext) {
  const clock = new ManualClock();
  const tasks = countedTasks(queueMicrotask, new ElasticPauses(clock, () => 10 * clock.monotonicMs()));
  const cluster = new TestCluster({ clock, tasks });
  t.after(() => cluster.close());
  await cluster.startPd();
  await cluster.startStore();
  const [client, context] = [cluster.client(), cluster.context()];
  const put = (key: string, value: Uint8Array) =>
    ({ kind: 'rawPut', value: { context, key: utf8(key), value } }) as const;
  const get = (key: string) => client.unary(Tikv.RawGet, { context, key: utf8(key) });
  const pass = async (ms: number): Promise<void> => {
    for (let i = 0; i < ms; i++) {
      clock.advance(1);
      await settle();
    }
  };
  /** The next bulk write waits for 90 ms. */
  const provokePause = async (): Promise<void> => {
    await get('any');
    await new TestBatch(client).send([put('first', LARGE)]);
    await pass(10);
  };
  return { client, context, put, get, pass, provokePause };
}

test('bulk writes: they pause for point reads, unlike ordinary and urgent writes', async (t) => {
  const { client, context, put, pass, provokePause } = await open(t);
  const prewrite = (name: string, length: number, value: Uint8Array, priority: CommandPri = CommandPri.Normal) => {
    const mutations = Array.from({ length }, (_, i) => ({ key: utf8(`${name}${i}`), value }));
    const request = { context: { ...context, priority }, mutations, primaryLock: utf8(`${name}0`), startVersion: 5n };
    return { kind: 'prewrite', value: request } as const;
  };
  const commands = {
    raw: put('a', LARGE),
    upload: prewrite('b', 1, LARGE),
    low: prewrite('c', 100, utf8('v'), CommandPri.Low),
    smallRaw: put('d', new Uint8Array(20_000)),
    ordinary: prewrite('e', 100, utf8('v')),
    high: prewrite('f', 1, LARGE, CommandPri.High),
  };
  await provokePause();
  const calls = Object.entries(commands).map(([name, command]) => ({ name, command, batch: new TestBatch(client) }));
  for (const { batch, command } of calls) await batch.send([command]);
  const waiting = () => calls.filter(({ batch }) => batch.answers.size === 0).map(({ name }) => name);
  await pass(50);
  assert.deepEqual(waiting(), ['raw', 'upload', 'low']);
  await pass(100);
  assert.deepEqual(waiting(), []);
});

test('bulk writes: a waiting raw write of a closed stream does not overwrite a later one', async (t) => {
  const { client, put, get, pass, provokePause } = await open(t);
  await provokePause();
  const closed = new TestBatch(client);
  await closed.send([put('k', LARGE)]);
  await pass(5);
  closed.stream.cancel();
  await new TestBatch(client).send([put('k', utf8('later'))]);
  await pass(200);
  assert.equal((await get('k')).value.length, 5);
});

test('bulk writes: drawn raw writes of one stream take effect in their order', async (t) => {
  const { client, context, put, get, pass } = await open(t);
  const prng = new Prng(1);
  const names = Array.from({ length: 210 }, (_, i) => `k${100 + i}`);
  /** The length of each value, which is 0 for a deleted key. */
  const model = new Map<string, number>();
  const draw = () => {
    const kind = prng.pick(['put', 'put', 'batchPut', 'batchDelete', 'deleteRange']);
    const from = prng.int(0, 8);
    const chosen = names.slice(from, from + (kind === 'put' ? 1 : prng.pick([2, 200])));
    const value = new Uint8Array(prng.int(1, prng.pick([10, 200_000 >> (chosen.length > 2 ? 7 : 0)])));
    const keys = chosen.map((name) => utf8(name));
    for (const name of chosen) model.set(name, kind === 'put' || kind === 'batchPut' ? value.length : 0);
    if (kind === 'put') return put(chosen[0] as string, value);
    if (kind === 'batchDelete') return { kind: 'rawBatchDelete', value: { context, keys } } as const;
    if (kind === 'batchPut')
      return { kind: 'rawBatchPut', value: { context, pairs: keys.map((key) => ({ key, value })) } } as const;
    return {
      kind: 'rawDeleteRange',
      value: { context, startKey: keys[0], endKey: utf8(`${chosen.at(-1)}!`) },
    } as const;
  };
  for (let round = 0; round < 15; round++) {
    const batch = new TestBatch(client);
    const sent = prng.int(2, 9);
    for (let id = 0; id < sent; id++) {
      await batch.send([draw()], id);
      await pass(prng.int(0, 4));
    }
    for (let i = 0; i < 2000 && batch.answers.size < sent; i++) await pass(1);
    assert.equal(batch.answers.size, sent);
    for (const [name, length] of model) assert.equal((await get(name)).value.length, length, `${name} in ${round}`);
  }
});

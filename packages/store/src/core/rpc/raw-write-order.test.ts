import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { createTasks } from '@tessera/env';
import { ManualClock } from '@tessera/env/memory';
import { Tikv } from '@tessera/proto/tikvpb';
import { settle, TestBatch, TestCluster } from '../../testing/test-cluster.ts';

async function open(t: TestContext) {
  const clock = new ManualClock();
  // Each reading of the scheduler's clock takes this long. Requests are queued when their slice has ended.
  const cost = { nowMs: 0, stepMs: 0 };
  const tasks = createTasks({ monotonicMs: () => (cost.nowMs += cost.stepMs) }, queueMicrotask);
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
  return { client, context, put, get, pass, cost, tasks };
}

test('raw write order: a waiting write of a closed stream does not overwrite a later one', async (t) => {
  const { client, put, get, pass, tasks } = await open(t);
  const queue = tasks.short.subclass(1);
  queue.setSuspended(true);
  t.mock.method(tasks.short, 'subclass', () => queue);
  for (const work of [tasks.short, queue]) t.mock.method(work, 'mayRun', () => false);
  const closed = new TestBatch(client);
  await closed.send([put('k', utf8('earlier'))]);
  await pass(5);
  t.mock.reset();
  assert.equal(closed.answers.size, 0);
  closed.stream.cancel();
  await new TestBatch(client).send([put('k', utf8('later'))]);
  await pass(5);
  queue.setSuspended(false);
  await pass(5);
  assert.equal((await get('k')).value.length, 5);
});

test('raw write order: later messages do not overtake one that is served in parts', async (t) => {
  const { client, put, get, pass } = await open(t);
  const batch = new TestBatch(client);
  const value = new Uint8Array(1 << 20);
  void batch.send([...'abcdefghijkl'].map((key) => put(key, value)));
  for (const length of [1, 2]) void batch.send([put('l', new Uint8Array(length))], 20 + length);
  batch.stream.halfClose();
  for (let i = 0; i < 2000 && !batch.ended; i++) await pass(1);
  assert.deepEqual([batch.answers.size, (await get('l')).value.length], [14, 2]);
});

test('raw write order: drawn writes of one stream take effect in their order', async (t) => {
  const { client, context, put, get, pass, cost } = await open(t);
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
      cost.stepMs = prng.pick([0, 0.5, 3]);
      void batch.send([draw()], id);
      if (prng.int(0, 2) === 0) await pass(prng.int(0, 4));
    }
    for (let i = 0; i < 2000 && batch.answers.size < sent; i++) await pass(1);
    assert.equal(batch.answers.size, sent);
    for (const [name, length] of model) assert.equal((await get(name)).value.length, length, `${name} in ${round}`);
  }
});

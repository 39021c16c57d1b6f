import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import { MessageType } from '@tessera/raft';
import { TestStores } from '../testing/test-stores.ts';

/** Three stores, right after a tick, whose leader has just committed an entry without one of them. */
async function busyRegion(config = {}) {
  const appends: [storeId: number | undefined, entries: number][] = [];
  const stores = await TestStores.open({
    count: 3,
    config: { batchWritersMin: 1, ...config },
    onSend: (messages) => {
      for (const { message, toPeer } of messages) {
        if (message?.msgType === MessageType.MsgAppend) appends.push([toPeer?.storeId, message.entries.length]);
      }
    },
  });
  const leader = must(stores.leader(1), 'a leader');
  const { kv, store } = stores.nodeOf(leader);
  const [needed = 0, spare = 0] = [1, 2, 3].filter((id) => id !== store.storeId);
  const peerOn = (storeId: number) => must(stores.node(storeId).store.peers.get(1), 'a peer');
  const outcomes: unknown[] = [];
  /** No time passes. */
  async function write(bytes = 1) {
    const batch = new WriteBatch();
    batch.put(CF.default, dataKey(utf8('k')), new Uint8Array(bytes));
    kv.write(stores.contextOf(leader), batch, { written: (error) => outcomes.push(error) });
    await stores.settle();
  }
  stores.cut.add(spare);
  await write();
  stores.cut.clear();
  await stores.advance(400 - (stores.clock.monotonicMs() % 100));
  appends.length = 0;
  outcomes.length = 0;
  const lagOf = (storeId: number) => leader.raft.lastIndex - peerOn(storeId).raft.lastIndex;
  const sentTo = (storeId: number) => appends.filter(([to]) => to === storeId).map(([, entries]) => entries);
  return { stores, leader, needed, spare, peerOn, write, outcomes, lagOf, sentTo };
}

test('spare replicas: a replica outside the commit quorum receives sixteen entries per message', async () => {
  const { stores, needed, spare, write, outcomes, lagOf, sentTo } = await busyRegion();
  for (let i = 0; i < 15; i++) await write();
  assert.deepEqual(outcomes, new Array(15).fill(undefined));
  assert.deepEqual([lagOf(needed), lagOf(spare)], [0, 15]);
  await write();
  assert.deepEqual([lagOf(spare), sentTo(spare), sentTo(needed).length], [0, [16], 16]);
  await stores.close();
});

test('spare replicas: remaining entries are sent on the next tick, and a large entry immediately', async () => {
  const { stores, spare, write, lagOf } = await busyRegion();
  await write();
  assert.equal(lagOf(spare), 1);
  await stores.advance(100);
  assert.equal(lagOf(spare), 0);
  await write(300_000);
  assert.equal(lagOf(spare), 0);
  await stores.close();
});

test('spare replicas: when the needed follower fails, one write waits a millisecond and later writes do not', async () => {
  const { stores, needed, write, outcomes } = await busyRegion();
  await write();
  stores.cut.add(needed);
  await write();
  assert.equal(outcomes.length, 1);
  await stores.advance(2, 1);
  assert.equal(outcomes.length, 2);
  await write();
  assert.deepEqual(outcomes, [undefined, undefined, undefined]);
  await stores.close();
});

test('spare replicas: a read at a spare does not wait for a tick, and sees the last write', async () => {
  const { stores, spare, peerOn, write, lagOf } = await busyRegion();
  await write(7);
  assert.equal(lagOf(spare), 1);
  const context = Object.assign(stores.contextOf(peerOn(spare)), { replicaRead: true });
  let length: number | undefined;
  const waiting = stores.node(spare).kv.read(context);
  assert.equal(waiting.kind, 'wait');
  waiting.onReady((grant) => {
    if (grant.kind === 'snapshot') length = grant.data.get(CF.default, dataKey(utf8('k')))?.length;
  });
  await stores.settle();
  assert.equal(length, 7);
  await stores.close();
});

test('spare replicas: there are none with few writers, nor when switched off', async () => {
  for (const config of [{ batchWritersMin: 16 }, { defersSpares: false }]) {
    const { stores, spare, write, lagOf } = await busyRegion(config);
    await write();
    assert.equal(lagOf(spare), 0);
    await stores.close();
  }
});

test('entry cache: only a leader keeps large entries, and only while a member lacks them', async () => {
  const { stores, leader, needed, spare, write } = await busyRegion();
  const cachedEntries = ({ raftLog }: ReturnType<TestStores['node']>) => Math.floor(raftLog.cache.bytes / 10_000);
  for (let i = 0; i < 5; i++) await write(10_000);
  assert.deepEqual([stores.nodeOf(leader), stores.node(needed)].map(cachedEntries), [5, 1]);
  await stores.advance(200);
  await write();
  assert.deepEqual([stores.nodeOf(leader), stores.node(needed), stores.node(spare)].map(cachedEntries), [0, 0, 0]);
  await stores.close();
});

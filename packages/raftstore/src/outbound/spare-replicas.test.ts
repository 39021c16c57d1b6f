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
    config: { spareCommitsMin: 0, ...config },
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

test('spare replicas: there are none at a low commit rate, nor when switched off', async () => {
  for (const config of [{ spareCommitsMin: 2 }, { defersSpares: false }]) {
    const { stores, spare, write, lagOf } = await busyRegion(config);
    await write();
    assert.equal(lagOf(spare), 0);
    await stores.close();
  }
});

/** Stores whose regions are all led by store 1, with the types of the raft messages that they send. */
async function busyStore(count: number, regions: number) {
  const sent: number[] = [];
  const stores = await TestStores.open({
    count,
    regions,
    configOf: (id) => (id === 1 ? {} : { electionTicksMin: 100, electionTicksMax: 200 }),
    onSend: (messages) => {
      for (const { message } of messages) if (message !== undefined) sent.push(message.msgType);
    },
  });
  await stores.advance(4000, 100);
  await stores.advance(100 - (stores.clock.monotonicMs() % 100));
  const { kv, store } = stores.node(1);
  let acknowledged = 0;
  /** Writes to each region in turn, while no time passes. */
  async function writeAll() {
    for (const leader of store.peers.values()) {
      const batch = new WriteBatch();
      batch.put(CF.default, dataKey(utf8(String(leader.region.id - 1).padStart(6, '0'))), utf8('v'));
      kv.write(stores.contextOf(leader), batch, { written: (error) => (acknowledged += error === undefined ? 1 : 0) });
      await stores.settle();
    }
  }
  /** The number of entries that each store lacks. */
  const lags = () =>
    [...stores.nodes.values()].map(({ store: { peers } }) =>
      [...store.peers].reduce((sum, [id, leader]) => sum + leader.lastIndex - (peers.get(id)?.lastIndex ?? 0), 0),
    );
  await writeAll();
  await stores.advance(100);
  sent.length = 0;
  acknowledged = 0;
  return { stores, sent, writeAll, lags, acknowledged: () => acknowledged };
}

test('spare replicas: regions with one writer each share their spares, and a quorum is never deferred', async () => {
  for (const expected of [
    [0, 0, 8],
    [0, 0, 0, 8],
    [0, 0, 0, 8, 8],
  ]) {
    const { stores, writeAll, lags, acknowledged } = await busyStore(expected.length, 8);
    await writeAll();
    assert.deepEqual([acknowledged(), lags().sort()], [8, expected]);
    await stores.advance(100);
    assert.equal(Math.max(...lags()), 0);
    await stores.close();
  }
});

test('spare replicas: one overdue commit replaces a failed store in all regions', async () => {
  const { stores, writeAll, lags, acknowledged } = await busyStore(3, 8);
  await writeAll();
  const needed = lags().indexOf(0, 1) + 1;
  await stores.advance(100);
  stores.cut.add(needed);
  await writeAll();
  assert.equal(acknowledged(), 8);
  await stores.advance(2, 1);
  assert.equal(acknowledged(), 16);
  await writeAll();
  assert.equal(acknowledged(), 24);
  await stores.close();
});

test('spare replicas: a spare that lags on every tick causes no heartbeats, and recovers a lost batch', async () => {
  const { stores, sent, writeAll, lags } = await busyStore(3, 8);
  for (let tick = 0; tick < 5; tick++) {
    await writeAll();
    await stores.advance(100);
  }
  assert.equal(sent.includes(MessageType.MsgHeartbeat), false);
  await writeAll();
  stores.cut.add(lags().indexOf(8) + 1);
  await stores.advance(100);
  stores.cut.clear();
  assert.equal(Math.max(...lags()), 8);
  await stores.advance(500);
  assert.equal(Math.max(...lags()), 0);
  await stores.close();
});

test('spare replicas: the only replica in the second commit group is never a spare', async () => {
  for (const remote of [2, 3]) {
    const { stores, writeAll, acknowledged } = await busyStore(3, 8);
    for (const { raft, region } of stores.node(1).store.peers.values()) {
      raft.setCommitGroups(new Map(region.peers.map(({ id, storeId }) => [id, storeId === remote ? 2 : 1])), true);
    }
    await writeAll();
    assert.equal(acknowledged(), 8);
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

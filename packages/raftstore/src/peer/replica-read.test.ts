import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_BYTES, fromUtf8, must, utf8 } from '@tessera/base';
import { dataKey, TS_MAX } from '@tessera/codec';
import { CF } from '@tessera/engine';
import { LockInfo } from '@tessera/proto/kvrpcpb';
import type { ReadIndexRequest, ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';
import { MessageType } from '@tessera/raft';
import type { RegionRejection, RegionSnapshot } from '@tessera/storage';
import type { Observer } from '../common/ports.ts';
import { TestStores } from '../testing/test-stores.ts';
import type { Peer } from './peer.ts';
import { answerChecks, encodeContext, isAnswerTo } from './read-context.ts';

const range = (startKey: string, endKey: string) => ({ startKey: utf8(startKey), endKey: utf8(endKey) });

async function read(
  stores: TestStores,
  peer: Peer,
  check?: ReadIndexRequestInit,
): Promise<RegionSnapshot | RegionRejection> {
  const context = stores.contextOf(peer);
  context.replicaRead = true;
  const grant = stores.nodeOf(peer).kv.read(context, check);
  if (grant.kind !== 'wait') return grant;
  let granted: RegionSnapshot | RegionRejection | undefined;
  grant.onReady((outcome) => {
    granted = outcome;
    if (outcome.kind === 'snapshot') outcome.retain();
  });
  await stores.until(() => granted !== undefined);
  return must(granted, 'an answer');
}

function followerOf(stores: TestStores, leader: Peer): Peer {
  const { storeId } = stores.nodeOf(leader).store;
  return must(stores.node(storeId === 1 ? 2 : 1).store.peers.get(1), 'a follower');
}

test('replica read: sees what was acknowledged before it, without waiting for a heartbeat', async () => {
  const stores = await TestStores.open({ count: 3, config: { heartbeatTicks: 8 } });
  const leader = must(stores.leader(1), 'a leader');
  const follower = followerOf(stores, leader);
  for (let i = 0; i < 5; i++) {
    await stores.put(leader, [[utf8('k'), utf8(`v${i}`)]]);
    const before = stores.clock.monotonicMs();
    const grant = await read(stores, follower);
    assert.equal(grant.kind, 'snapshot');
    if (grant.kind !== 'snapshot') continue;
    assert.deepEqual(grant.data.get(CF.default, dataKey(utf8('k'))), utf8(`v${i}`));
    grant.release();
    assert.ok(stores.clock.monotonicMs() - before < 50);
  }
  await stores.close();
});

test('replica read: an in-memory lock on the leader blocks only conflicting reads', async () => {
  const asked: string[] = [];
  const observer: Observer = {
    readIndex: (regionId, { startTs, keyRanges }) => {
      asked.push(`${regionId} ${startTs} ${keyRanges.map(({ startKey }) => fromUtf8(startKey))}`);
      if (!keyRanges.some(({ startKey }) => startKey[0] === 0x6c)) return undefined;
      const lock = new LockInfo();
      lock.key = utf8('locked');
      return lock;
    },
  };
  const stores = await TestStores.open({ count: 3, observer: () => observer });
  const leader = must(stores.leader(1), 'a leader');
  for (const peer of [followerOf(stores, leader), leader]) {
    const [free, locked, plain] = await Promise.all([
      read(stores, peer, { startTs: 7n, keyRanges: [range('a', 'b')] }),
      read(stores, peer, { startTs: 8n, keyRanges: [range('l', 'm')] }),
      read(stores, peer),
    ]);
    assert.deepEqual([free.kind, plain.kind], ['snapshot', 'snapshot']);
    assert.equal(locked.kind === 'refused' && fromUtf8(must(locked.locked, 'a lock').key), 'locked');
  }
  assert.deepEqual(asked, ['1 8 a,l', '1 7 a', '1 8 l', '1 7 a', '1 8 l']);
  await stores.close();
});

test('replica read: concurrent reads cost a leader with a lease one request and no heartbeats', async () => {
  const sent: (number | undefined)[] = [];
  const asked: [bigint, number][] = [];
  const stores = await TestStores.open({
    count: 3,
    onSend: (messages) => sent.push(...messages.map(({ message }) => message?.msgType)),
    observer: () => ({ readIndex: (_, { startTs, keyRanges }) => void asked.push([startTs, keyRanges.length]) }),
  });
  const leader = must(stores.leader(1), 'a leader');
  await stores.put(leader, [[utf8('k'), utf8('v')]]);
  sent.length = 0;
  await Promise.all(
    [5n, 9n, TS_MAX, 7n].map((startTs) =>
      read(stores, followerOf(stores, leader), { startTs, keyRanges: [range('a', 'b')] }),
    ),
  );
  // A read of the latest version does not raise maxTs, so it must not hide the other timestamps.
  assert.deepEqual(asked, [
    [9n, 1],
    [TS_MAX, 1],
  ]);
  assert.ok(!sent.includes(MessageType.MsgHeartbeat));
  await stores.close();
});

/** A TiKV follower's request, encoded manually following `ReadIndexContext::fields_to_bytes`. */
const TIKV_UUID = [0x9a, 0x4e, 0x11, 0x02, 0x33, 0x44, 0x4b, 0x66, 0xa7, 0x88, 0x99, 0xaa, 0xbb, 0xcc, 0xdd, 0xee];
const TIKV_QUESTION = Uint8Array.from([
  ...TIKV_UUID,
  ...[0x72, 10], // 'r', ten bytes: start_ts 7, a range from "a" to "b"
  ...[0x08, 7, 0x12, 6, 0x0a, 1, 0x61, 0x12, 1, 0x62],
]);

function answered(...given: Parameters<typeof answerChecks>): number[] {
  return [...answerChecks(...given)];
}

test('read context: a request from a TiKV follower gets a response in TiKV layout', () => {
  const lock = Object.assign(new LockInfo(), { lockVersion: 5n });
  const asked: string[] = [];
  const check = (request: ReadIndexRequest): LockInfo => {
    const [keys] = request.keyRanges;
    asked.push(
      `${request.startTs} ${fromUtf8(keys?.startKey ?? EMPTY_BYTES)}-${fromUtf8(keys?.endKey ?? EMPTY_BYTES)}`,
    );
    return lock;
  };
  // 'l', two bytes: lock_version 5.
  assert.deepEqual(answered(TIKV_QUESTION, check), [...TIKV_UUID, 0x6c, 2, 0x10, 5]);
  assert.deepEqual(asked, ['7 a-b']);
  assert.deepEqual(
    answered(TIKV_QUESTION, () => undefined),
    TIKV_UUID,
  );
  // Decoding stops at an unknown field.
  assert.deepEqual(answered(Uint8Array.from([...TIKV_UUID, 0x78, 1, 2]), check), TIKV_UUID);
});

test('read context: the id is a version 4 UUID that TiKV accepts and that matches no other request', () => {
  const check = TIKV_QUESTION.slice(18);
  const asker = { peerId: 0x1234_5678, incarnation: 2 ** 52 - 1 };
  const context = encodeContext(asker, 9, check);
  assert.deepEqual([context.length, (context[6] ?? 0) >> 4, (context[8] ?? 0) >> 6], [TIKV_QUESTION.length, 4, 2]);
  assert.deepEqual([...context.subarray(16)], [...TIKV_QUESTION.subarray(16)]);
  assert.equal(isAnswerTo(encodeContext(asker, 9), context), true);
  for (const other of [encodeContext(asker, 10), encodeContext({ ...asker, incarnation: 5 }, 9), new Uint8Array(3)]) {
    assert.equal(isAnswerTo(other, context), false);
  }
});

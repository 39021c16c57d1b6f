/** An error in one request fails that request, and neither its stream nor the store. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { AssertionError, concatBytes, fromUtf8, utf8 } from '@tessera/base';
import { Status } from '@tessera/grpc';
import { Writer } from '@tessera/proto';
import { Op } from '@tessera/proto/kvrpcpb';
import { BatchCommandsRequest, Tikv } from '@tessera/proto/tikvpb';
import { RawStorage } from '@tessera/storage';
import { TestBatch, TestCluster } from '../../testing/test-cluster.ts';
import { loadPushDown } from '../coprocessor/push-down.ts';

const key = utf8('k');
/** Sends bytes as they are. */
const ENCODED = { write: (bytes: Uint8Array, writer: Writer) => writer.raw(bytes) };

async function open(t: TestContext) {
  const cluster = new TestCluster();
  t.after(() => cluster.close());
  await cluster.startPd();
  const store = await cluster.startStore();
  const client = cluster.client();
  const assertServes = async (): Promise<void> => {
    const put = await cluster.withTime(client.unary(Tikv.RawPut, { context: cluster.context(), key, value: key }));
    assert.deepEqual([put.regionError, put.error], [undefined, '']);
  };
  await assertServes();
  return { cluster, store, client, assertServes };
}

function field(number: number, bytes: Uint8Array): Uint8Array {
  const writer = new Writer();
  writer.tag((number << 3) | 2);
  writer.bytes(bytes);
  return writer.finish();
}

test('request errors: a plan that cannot be decoded gets other_error, also after waiting for ReadIndex', async (t) => {
  const { cluster, client, assertServes } = await open(t);
  await loadPushDown();
  for (const replicaRead of [false, true]) {
    const request = { context: cluster.context({ replicaRead }), tp: 103, data: Uint8Array.of(0xff), startTs: 5n };
    assert.notEqual((await cluster.withTime(client.unary(Tikv.Coprocessor, request))).otherError, '');
  }
  await assertServes();
});

test('request errors: an exception in BatchCommands fails one command, and a write is reported as undetermined', async (t) => {
  const { cluster, client } = await open(t);
  const broken = (): never => {
    throw new AssertionError('unexpected input');
  };
  t.mock.method(RawStorage.prototype, 'get', broken);
  t.mock.method(RawStorage.prototype, 'delete', broken);
  const batch = new TestBatch(client);
  const value = { context: cluster.context(), key };
  await batch.send([
    { kind: 'rawGet', value },
    { kind: 'rawDelete', value },
    { kind: 'rawPut', value },
  ]);
  await cluster.advance(1000);
  const [get, remove, put] = [1, 2, 3].map((id) => batch.answers.get(id));
  assert.match(get?.kind === 'rawGet' ? get.value.error : '', /unexpected input/);
  assert.ok(remove?.kind === 'rawDelete' && remove.value.regionError?.undeterminedResult !== undefined);
  assert.ok(put?.kind === 'rawPut' && put.value.regionError === undefined && put.value.error === '');
  assert.equal(cluster.log.lines.filter((line) => line.includes('request failed')).length, 2);
  assert.equal(batch.ended, false);
});

test('request errors: a malformed command does not fail the other commands of its message', async (t) => {
  const { cluster, client } = await open(t);
  const cmd = { kind: 'rawGet', value: { context: cluster.context(), key } } as const;
  const malformed = field(1, field(13, Uint8Array.of(0xff)));
  const bytes = concatBytes(malformed, BatchCommandsRequest.encode({ requests: [{ cmd }], requestIds: [1, 2] }));
  const method = { ...Tikv.BatchCommands, request: ENCODED } as never as typeof Tikv.BatchCommands;
  const { responses } = await cluster.withTime(client.unary(method, bytes as never));
  const errors = responses.map(({ cmd: answer }) => (answer?.kind === 'rawGet' ? answer.value.error : undefined));
  assert.deepEqual(errors, ['malformed request: truncated varint', '']);
});

test('request errors: an unsupported field fails its own command with an error that names it', async (t) => {
  const { cluster, client } = await open(t);
  const context = cluster.context();
  const mutations = [{ op: Op.PessimisticLock, key }];
  const lock = { context, mutations, primaryLock: key, startVersion: 5n, forUpdateTs: 5n, lockTtl: 3000 };
  const batch = new TestBatch(client);
  await batch.send([
    { kind: 'pessimisticLock', value: { ...lock, isSharedLockUpgrade: true } },
    { kind: 'pessimisticLock', value: { ...lock, startVersion: 6n, forUpdateTs: 6n } },
  ]);
  await cluster.advance(1000);
  const aborts = [1, 2].map((id) => {
    const response = batch.answers.get(id);
    return response?.kind === 'pessimisticLock' ? response.value.errors.map(({ abort }) => abort) : undefined;
  });
  const text =
    'unsupported field kvrpcpb.PessimisticLockRequest.is_shared_lock_upgrade: Tessera does not support upgrades of shared locks';
  assert.deepEqual(aborts, [[text], []]);

  await assert.rejects(cluster.withTime(client.unary(Tikv.KvPrewrite, { context, txnFileChunks: [1n] })), {
    status: Status.INVALID_ARGUMENT,
    message: /unsupported field kvrpcpb.PrewriteRequest.txn_file_chunks/,
  });
});

test('request errors: raft accepts the Unix nanoseconds of TiKV, and logs a peer that it rejects', async (t) => {
  const { cluster, client } = await open(t);
  await cluster.withTime(client.unary(Tikv.BatchRaft, { lastObservedTime: 1_790_000_000_000_000_000n }));
  const method = { ...Tikv.BatchRaft, request: ENCODED } as never as typeof Tikv.BatchRaft;
  await assert.rejects(cluster.withTime(client.unary(method, Uint8Array.of(0xff) as never)), /malformed request/);
  assert.match(cluster.log.lines.join('\n'), /WARN malformed request .*BatchRaft.*"peer":"127\.0\.0\.1:/);
});

test('request errors: raft messages that are malformed or addressed to another store are counted', async (t) => {
  const { cluster, store, client, assertServes } = await open(t);
  const dropped = async (): Promise<number[]> => {
    const { body } = await cluster.env.network.request(`http://${store.statusAddress}/metrics`);
    return ['malformed', 'mismatch_store_id'].map((type) => {
      const sample = new RegExp(`^tikv_raftstore_raft_dropped_message_total\\{type="${type}"\\} (\\d+)$`, 'm');
      return Number(sample.exec(fromUtf8(body))?.[1]);
    });
  };
  const to = (storeId: number) => ({ regionId: 1000, toPeer: { id: 1001, storeId } });
  await cluster.withTime(client.unary(Tikv.BatchRaft, { msgs: [to(store.id)] }));
  assert.deepEqual(await dropped(), [0, 0]);

  for (const raft of [Tikv.BatchRaft, Tikv.Raft]) {
    const method = { ...raft, request: ENCODED } as never as typeof Tikv.BatchRaft;
    await assert.rejects(cluster.withTime(client.unary(method, Uint8Array.of(0xff) as never)), /malformed request/);
  }
  assert.deepEqual(await dropped(), [2, 0]);

  const misdirected = client.unary(Tikv.BatchRaft, { msgs: [to(99), to(99), to(99)] });
  await assert.rejects(cluster.withTime(misdirected), /not store 99/);
  assert.deepEqual(await dropped(), [2, 3]);
  await assertServes();
});

/** No API of PD returns token hashes or storage credentials to a user, at the leader or through a follower. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { latin1, silentLogger, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { GrpcClient, Status } from '@tessera/grpc';
import type { Method } from '@tessera/proto';
import { StreamBackupTaskInfo } from '@tessera/proto/backup';
import * as etcd from '@tessera/proto/etcdserverpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { PD } from '@tessera/proto/pdpb';
import { Trio } from '../testing/trio.ts';

const { KV } = etcd;
const CLUSTER_TOKEN = 'c'.repeat(40);
const TASK_KEY = utf8('/tidb/br-stream/info/task');
const S3 = {
  endpoint: 'http://me:SECRET@s3.test',
  bucket: 'my-bucket',
  secretAccessKey: 'SECRET',
  sessionToken: 'SECRET',
};
const TASK = StreamBackupTaskInfo.encode({
  name: 'task',
  storage: { backend: { kind: 's3', value: S3 } },
  securityConfig: { encryption: { kind: 'plaintextDataKey', value: { cipherKey: utf8('SECRET') } } },
});
const ALL = { key: utf8('\0'), rangeEnd: utf8('\0') };
const DENIED = { status: Status.PERMISSION_DENIED };
const FORWARDED = { metadata: new Map([['pd-forwarded-host', 'the leader']]) };
const MEMBERS = [0, 1, 2];

const trio = new Trio();
const clients: GrpcClient[] = [];
const tokens = { root: '', reader: '' };

function client(member: number, token: string): GrpcClient {
  const { clock, network } = trio;
  const address = { host: '127.0.0.1', port: 2379 + 10 * member, keepaliveMs: 0, token };
  const made = new GrpcClient({ clock, network, tasks: microtasks, log: silentLogger, ...address });
  clients.push(made);
  return made;
}

/** The encoded response as a string. */
async function call<Q, QI, R, RI>(to: GrpcClient, method: Method<Q, QI, R, RI>, request: QI): Promise<string> {
  return latin1(method.response.encode((await trio.during(to.unary(method, request, FORWARDED))) as never));
}

async function watch<Q, QI, R, RI>(to: GrpcClient, method: Method<Q, QI, R, RI>, request: QI): Promise<string> {
  let text = '';
  const message = (response: R): void => {
    text += latin1(method.response.encode(response as never));
  };
  const stream = to.stream(method, { message, end: () => undefined }, FORWARDED);
  stream.send(request);
  await trio.pass(200);
  stream.cancel();
  return text;
}

before(async () => {
  for (const i of MEMBERS) {
    const disk = new MemoryDisk({ clock: trio.clock });
    const file = await disk.open('token', 'create');
    await file.write(utf8(CLUSTER_TOKEN), 0);
    await file.close();
    trio.disks[i] = disk;
  }
  await trio.start(MEMBERS, { 'security.users': true, 'security.cluster-token-path': 'token' });
  for (const [name, role] of [
    ['root', 'admin'],
    ['reader', 'read'],
  ] as const) {
    const headers = { authorization: `Bearer ${CLUSTER_TOKEN}` };
    const body = JSON.stringify({ name, grants: [{ role, prefix: '' }] });
    const request = trio.network.request('http://127.0.0.1:2379/pd/api/v1/users', { method: 'POST', headers, body });
    tokens[name] = JSON.parse(latin1((await trio.during(request)).body)).token;
  }
});
after(async () => {
  for (const one of clients) one.close();
  await trio.close();
});

test('secrets: an administrator sees where a log backup goes, but no credentials and no token hashes', async () => {
  const put = { key: TASK_KEY, value: TASK, prevKv: true };
  const history = { ...ALL, startRevision: 1, prevKv: true };
  const nested = { success: [{ request: { kind: 'requestRange', value: ALL } }] } as const;
  for (const member of MEMBERS) {
    const root = client(member, tokens.root);
    await call(root, KV.Put, put);
    const responses = [
      await call(root, KV.Put, put),
      await call(root, KV.Range, ALL),
      await call(root, KV.Txn, { success: [{ request: { kind: 'requestTxn', value: nested } }] }),
      await call(root, MetaStorage.Get, ALL),
      await call(root, PD.LoadGlobalConfig, { configPath: '/' }),
      await call(root, PD.LoadGlobalConfig, { configPath: '/', names: [PD_KEYS.users, latin1(TASK_KEY)] }),
      await call(root, KV.DeleteRange, put),
      await call(root, KV.Put, put).then(() => call(root, MetaStorage.Put, put)),
      await call(root, MetaStorage.Delete, put),
      await watch(root, etcd.Watch.Watch, { requestUnion: { kind: 'createRequest', value: history } }),
      await watch(root, MetaStorage.Watch, history),
      await watch(root, PD.WatchGlobalConfig, { configPath: '/', revision: 1 }),
    ];
    for (const [i, response] of responses.entries()) {
      assert.match(response, /my-bucket/, `member ${member}, response ${i}`);
      assert.doesNotMatch(response, /SECRET|scrypt/, `member ${member}, response ${i}`);
    }
  }
});

test('secrets: a store receives the credentials of a log backup from the leader', async () => {
  await call(client(0, tokens.root), KV.Put, { key: TASK_KEY, value: TASK });
  const requests = MEMBERS.map((member) => client(member, CLUSTER_TOKEN).unary(MetaStorage.Get, { key: TASK_KEY }));
  const { kvs } = await trio.during(Promise.any(requests));
  assert.equal(latin1(kvs[0]?.value ?? utf8('')), latin1(TASK));
});

test('secrets: values cannot be guessed by comparing or sorting, and the user list cannot be overwritten', async () => {
  for (const member of MEMBERS) {
    const root = client(member, tokens.root);
    const compare = [{ key: utf8(PD_KEYS.users), target: etcd.Compare_CompareTarget.VALUE }];
    await assert.rejects(
      call(root, KV.Txn, { failure: [{ request: { kind: 'requestTxn', value: { compare } } }] }),
      DENIED,
    );
    await assert.rejects(call(root, KV.Range, { ...ALL, sortTarget: etcd.RangeRequest_SortTarget.VALUE }), DENIED);
    await assert.rejects(call(root, KV.Put, { key: utf8(PD_KEYS.users) }), DENIED);
    await assert.rejects(call(root, MetaStorage.Put, { key: utf8(PD_KEYS.users) }), DENIED);
    await assert.rejects(
      call(root, PD.StoreGlobalConfig, { configPath: '/', changes: [{ name: PD_KEYS.users }] }),
      DENIED,
    );
  }
});

test('secrets: a range is open to all users only if every key in it is', async () => {
  const reader = client(0, tokens.reader);
  const safePoint = '/tidb/store/gcworker/saved_safe_point';
  const range = (key: string, rangeEnd: string) => ({ key: utf8(key), rangeEnd: utf8(rangeEnd) });
  await call(reader, KV.Range, range(safePoint, ''));
  await call(reader, KV.Range, range(safePoint, `${safePoint}\0`));
  await call(reader, MetaStorage.Get, range('resource_group/', 'resource_group0'));
  await assert.rejects(call(reader, KV.Range, range(`/keyspaces/tidb/0${safePoint}`, safePoint)), DENIED);
  await assert.rejects(call(reader, KV.Range, range(safePoint, '\0')), DENIED);
  await assert.rejects(call(reader, MetaStorage.Get, range('resource_group/', '\0')), DENIED);
  await assert.rejects(call(reader, KV.Txn, { compare: [range(safePoint, '')] }), DENIED);
  await assert.rejects(call(reader, KV.DeleteRange, range(safePoint, '')), DENIED);
  await assert.rejects(call(reader, etcd.Lease.LeaseTimeToLive, { id: 1n, keys: true }), DENIED);
});

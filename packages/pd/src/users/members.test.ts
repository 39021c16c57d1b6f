/** Authentication works on each of three members, leader or follower. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { GrpcClient, type GrpcError, Status } from '@tessera/grpc';
import { Cluster, KV } from '@tessera/proto/etcdserverpb';
import * as pdpb from '@tessera/proto/pdpb';
import { UserList } from '@tessera/proto/tesserapb';
import { Trio } from '../testing/trio.ts';

const CLUSTER_TOKEN = 'c'.repeat(40);
const V1 = '/pd/api/v1';

test('users: every member authenticates the same users and forwards the identity of the caller', async (t) => {
  const trio = new Trio();
  t.after(() => trio.close());
  for (const i of [0, 1, 2]) {
    const disk = new MemoryDisk({ clock: trio.clock });
    const file = await disk.open('token', 'create');
    await file.write(utf8(`${CLUSTER_TOKEN}\n`), 0);
    await file.close();
    trio.disks[i] = disk;
  }
  await trio.start([0, 1, 2], { 'security.users': true, 'security.cluster-token-path': 'token' });

  const http = async (i: number, path: string, token?: string, method = 'GET', body?: unknown) => {
    const request = trio.network.request(`http://127.0.0.1:${2379 + 10 * i}${path}`, {
      method,
      ...(token !== undefined && { headers: { authorization: `Bearer ${token}` } }),
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    const response = await trio.during(request);
    return { status: response.status, json: JSON.parse(Buffer.from(response.body).toString()) as { token: string } };
  };
  const clients: GrpcClient[] = [];
  t.after(() => {
    for (const client of clients) client.close();
  });
  const client = (i: number, token?: string): GrpcClient => {
    const { clock, network } = trio;
    const address = { host: '127.0.0.1', port: 2379 + 10 * i, keepaliveMs: 0, token };
    const made = new GrpcClient({ clock, network, tasks: microtasks, log: silentLogger, ...address });
    clients.push(made);
    return made;
  };

  const add = (i: number, name: string, role: string) =>
    http(i, `${V1}/users`, CLUSTER_TOKEN, 'POST', { name, grants: [{ role, prefix: '' }] });
  // Two of these go through a follower.
  const [root, reader] = [(await add(0, 'root', 'admin')).json.token, (await add(1, 'reader', 'read')).json.token];
  assert.equal((await add(2, 'other', 'read')).status, 200);
  const { leader } = await trio.during(client(0, reader).unary(pdpb.PD.GetMembers, {}));
  const clusterId = [...trio.running.values()][0]?.clusterId ?? 0n;
  const key = utf8(PD_KEYS.users);
  for (const i of [0, 1, 2]) {
    assert.equal((await http(i, `${V1}/users`)).status, 401);
    assert.equal((await http(i, `${V1}/users`, reader)).status, 403);
    assert.equal((await http(i, `${V1}/users`, root)).status, 200);
    assert.equal((await http(i, `${V1}/config`, reader)).status, 200);
    const failure = async (call: Promise<unknown>): Promise<Status> =>
      await trio.during(
        call.then(
          () => Status.OK,
          (error: GrpcError) => error.status,
        ),
      );
    assert.equal(await failure(client(i).unary(pdpb.PD.GetMembers, {})), Status.UNAUTHENTICATED);
    assert.equal(await failure(client(i, reader).unary(KV.Range, { key })), Status.PERMISSION_DENIED);
    assert.equal(await failure(client(i, root).unary(KV.Range, { key })), Status.OK);
    const safePoint = { key: utf8('/tidb/store/gcworker/saved_safe_point') };
    assert.equal(await failure(client(i, reader).unary(KV.Range, safePoint)), Status.OK, 'client-go reads it');
    assert.equal(await failure(client(i, reader).unary(Cluster.MemberList, {})), Status.OK, 'client-go polls it');
    assert.equal(await failure(client(i, reader).unary(Cluster.MemberRemove, {})), Status.PERMISSION_DENIED);
    const mapping = { key: utf8('/client/url-mapping/store-1') };
    assert.equal(await failure(client(i, reader).unary(KV.Range, mapping)), Status.OK, 'client-java reads it');
    const beyond = { ...mapping, rangeEnd: utf8('\0') };
    assert.equal(await failure(client(i, reader).unary(KV.Range, beyond)), Status.PERMISSION_DENIED);
    const forwarded = { metadata: new Map([['pd-forwarded-host', leader?.clientUrls[0] ?? '']]) };
    const header = { clusterId };
    assert.equal(await failure(client(i, reader).unary(pdpb.PD.GetMinTS, { header }, forwarded)), Status.OK);
    assert.equal(await failure(client(i, root).unary(UserList.Get, { header }, forwarded)), Status.PERMISSION_DENIED);
    // Only a cluster member may act on behalf of another user.
    const asRoot = { metadata: new Map([['tessera-user', 'root']]) };
    assert.equal(await failure(client(i, reader).unary(KV.Range, { key }, asRoot)), Status.PERMISSION_DENIED);
  }

  assert.equal((await http(2, `${V1}/users/reader`, root, 'DELETE')).status, 200);
  await trio.pass(1000);
  for (const i of [0, 1, 2]) assert.equal((await http(i, `${V1}/config`, reader)).status, 401);
});

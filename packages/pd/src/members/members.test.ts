import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { fromUtf8, utf8 } from '@tessera/base';
import { sleep } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
import { Status } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as pdpb from '@tessera/proto/pdpb';
import type { Pd } from '../pd-api.ts';
import { createPd } from '../testing/create-pd.ts';
import { rejectsWith } from '../testing/fixture.ts';
import { Trio } from '../testing/trio.ts';

test('members: three members bootstrap a cluster and agree on the leader', async () => {
  const trio = new Trio();
  await trio.start();
  const leaders = [await trio.leader(0), await trio.leader(1), await trio.leader(2)];
  assert.deepEqual(leaders, [leaders[0], leaders[0], leaders[0]]);
  assert.notEqual(leaders[0], -1);
  const ids = [...trio.running.values()].map((pd) => pd.clusterId);
  assert.equal(new Set(ids).size, 1);
  await trio.pass(1000);
  const { members } = await trio.during(trio.client(0).unary(pdpb.PD.GetMembers, {}));
  assert.deepEqual(
    members.map(({ name, clientUrls }) => [name, clientUrls[0]]).sort(),
    [0, 1, 2].map((i) => [Trio.names[i], `http://127.0.0.1:${2379 + 10 * i}`]),
  );
  await trio.close();
});

test('members: a killed leader is replaced within two seconds, and timestamps keep increasing', async () => {
  const trio = new Trio();
  await trio.start();
  let last = 0n;
  for (let round = 0; round < 4; round++) {
    const leader = await trio.leader(round % 3);
    for (let i = 0; i < 3; i++) {
      const next = await trio.timestamp(leader);
      assert.ok(next > last);
      last = next;
    }
    trio.kill(leader);
    const killedMs = trio.clock.monotonicMs();
    const other = (leader + 1) % 3;
    let replaced = await trio.leader(other);
    while (replaced === leader || replaced === -1) {
      await trio.pass(20);
      replaced = await trio.leader(other);
    }
    const tookMs = trio.clock.monotonicMs() - killedMs;
    assert.ok(tookMs < 2000, `round ${round}: ${tookMs} ms`);
    assert.ok((await trio.timestamp(replaced)) > last, `round ${round}`);
    await trio.start([leader]);
  }
  await trio.close();
});

test('members: followers that have not exchanged messages for a minute still replace a failed leader', async () => {
  const trio = new Trio();
  await trio.start();
  const leader = await trio.leader(0);
  await trio.pass(60_000);
  assert.equal(await trio.leader(0), leader);
  trio.kill(leader);
  const killedMs = trio.clock.monotonicMs();
  const other = (leader + 1) % 3;
  for (let now = leader; now === leader || now === -1; now = await trio.leader(other)) await trio.pass(20);
  assert.ok(trio.clock.monotonicMs() - killedMs < 2000);
  await trio.close();
});

test('members: a partitioned leader allocates no timestamp after a new leader is elected', async () => {
  const trio = new Trio();
  await trio.start();
  const old = await trio.leader(0);
  await trio.timestamp(old);
  const { clusterId } = trio.running.get(old) as Pd;
  const granted: { from: number; atMs: number }[] = [];
  const ask = (from: number): void => {
    const done = (): unknown => granted.push({ from, atMs: trio.clock.monotonicMs() });
    trio
      .client(from)
      .unary(pdpb.PD.GetMinTS, { header: { clusterId } })
      .then(done, () => undefined);
  };
  trio.machines.get(old)?.cut(true);
  for (let step = 0; step < 200; step++) {
    for (const i of [0, 1, 2]) ask(i);
    await trio.pass(20);
  }
  const lastOld = granted.findLast(({ from }) => from === old)?.atMs ?? 0;
  const firstNew = granted.find(({ from }) => from !== old)?.atMs ?? 0;
  assert.ok(lastOld > 0 && firstNew > lastOld, `the old one until ${lastOld}, the new one from ${firstNew}`);
  assert.ok(firstNew - lastOld < 2000);
  trio.machines.get(old)?.cut(false);
  await trio.pass(1000);
  assert.notEqual(await trio.leader(old), old);
  await trio.close();
});

test('members: a partitioned leader renews no etcd lease after a new leader is elected', async () => {
  const trio = new Trio();
  await trio.start();
  const old = await trio.leader(0);
  const client = trio.client(old);
  const { id } = await trio.during(client.unary(etcd.Lease.LeaseGrant, { ttl: 5 }));
  const renewedMs: number[] = [];
  const stream = client.stream(etcd.Lease.LeaseKeepAlive, {
    message: ({ ttl }) => ttl > 0 && renewedMs.push(trio.clock.monotonicMs()),
    end: () => undefined,
  });
  stream.send({ id });
  await trio.pass(100);
  assert.equal(renewedMs.length, 1);
  trio.machines.get(old)?.cut(true);
  let replacedMs = 0;
  for (let step = 0; step < 100; step++) {
    stream.send({ id });
    await trio.pass(20);
    if (replacedMs === 0 && (await trio.leader((old + 1) % 3)) !== old) replacedMs = trio.clock.monotonicMs();
  }
  assert.ok(replacedMs > 0 && (renewedMs.at(-1) ?? 0) < replacedMs, `${renewedMs.at(-1)}, replaced at ${replacedMs}`);
  trio.machines.get(old)?.cut(false);
  await trio.close();
});

test('members: a leader keeps allocating timestamps if its leadership transfer is lost', async () => {
  const trio = new Trio();
  await trio.start();
  const leader = await trio.leader(0);
  const successor = (leader + 1) % 3;
  const before = await trio.timestamp(leader);
  trio.machines.get(successor)?.cut(true);
  assert.equal((await trio.http(leader, `/leader/transfer/${Trio.names[successor]}`, 'POST')).status, 500);
  await trio.pass(4000);
  assert.ok((await trio.timestamp(await trio.leader(leader))) > before);
  await trio.close();
});

test('members: an HTTP request succeeds as soon as any member names the new leader', async (t) => {
  const trio = new Trio();
  t.after(() => trio.close());
  // With slow syncs, a new leader takes a while to start.
  for (const i of [0, 1, 2]) {
    const disk = new MemoryDisk({ clock: trio.clock });
    const open = disk.open.bind(disk);
    disk.open = async (path, mode) => {
      const file = await open(path, mode);
      const sync = file.sync.bind(file);
      return Object.assign(file, { writeDurably: undefined, sync: () => sleep(trio.clock, 50).then(sync) });
    };
    trio.disks[i] = disk;
  }
  await trio.start();
  await trio.pass(1000);
  const request = (i: number, path: string, init = {}) =>
    trio.network.request(`http://127.0.0.1:${2379 + 10 * i}/pd/api/v1${path}`, init);
  for (const asked of [0, 1, 2]) {
    const leader = await trio.leader(0);
    const successor = Trio.names[(leader + 1) % 3];
    const transfer = request(leader, `/leader/transfer/${successor}`, { method: 'POST' });
    // TiUP sends this request once, as soon as the leader has changed.
    const change = async (i: number) => {
      while (!fromUtf8((await request(i, '/leader')).body).includes(`"${successor}"`)) await nextIteration();
      const { status, body } = await request(i, '/members/name/pd1', { method: 'POST', body: '{"leader-priority":0}' });
      assert.equal(status, 200, fromUtf8(body));
    };
    await trio.during(Promise.all([transfer, change(asked), change((asked + 1) % 3)]));
    await trio.pass(1000);
  }
});

test('members: followers reject calls unless forwarding is requested, and always forward etcd calls', async () => {
  const trio = new Trio();
  await trio.start();
  // By then, every member has the records of all others.
  await trio.pass(1000);
  const leader = await trio.leader(0);
  const other = (leader + 1) % 3;
  await rejectsWith(trio.call(other, pdpb.PD.AllocID, { count: 1 }), Status.UNAVAILABLE, /not leader/);
  const metadata = new Map([['pd-forwarded-host', 'http://203.0.113.1:1']]);
  assert.ok((await trio.call(other, pdpb.PD.AllocID, { count: 1 }, { metadata })).id > 0);
  const client = trio.client(other);
  const key = utf8('k');
  await trio.during(client.unary(etcd.KV.Put, { key, value: utf8('v') }));
  const { kvs, header } = await trio.during(client.unary(etcd.KV.Range, { key }));
  assert.equal(fromUtf8(kvs[0]?.value ?? key), 'v');
  assert.equal(header?.memberId, (await trio.call(0, pdpb.PD.GetMembers, {})).leader?.memberId);
  // etcd's client would not retry "etcdserver: not leader" from a member that has just lost its leadership.
  const forwarded = { metadata: new Map([['pd-redirector', 'pd9']]) };
  await rejectsWith(trio.during(client.unary(etcd.KV.Range, { key }, forwarded)), Status.UNAVAILABLE, 'not leader');
  // HTTP requests are forwarded too, and fail if there is no leader.
  assert.equal((await trio.http(other, '/config')).status, 200);
  assert.deepEqual(await trio.http(other, '/members'), await trio.http(leader, '/members'));
  const health = (await trio.http(other, '/health')).json as { health: boolean }[];
  assert.deepEqual(
    health.map((one) => one.health),
    [true, true, true],
  );
  trio.kill(leader);
  trio.kill((leader + 2) % 3);
  await trio.pass(3000);
  assert.equal((await trio.http(other, '/config')).status, 503);
  assert.equal((await trio.http(other, '/leader')).status, 503);
  await rejectsWith(trio.during(client.unary(etcd.KV.Range, { key })), Status.UNAVAILABLE, /no leader/);
  await trio.close();
});

test('members: watches and leases of etcd survive a change of leader', async () => {
  const trio = new Trio();
  await trio.start();
  const leader = await trio.leader(0);
  const [other, third] = [(leader + 1) % 3, (leader + 2) % 3];
  const client = trio.client(other);
  const seen: string[] = [];
  const watch = client.stream(etcd.Watch.Watch, {
    message: ({ events }) => seen.push(...events.map(({ kv }) => fromUtf8(kv?.value ?? new Uint8Array(0)))),
    end: (error) => seen.push(`ended: ${error?.message}`),
  });
  watch.send({ requestUnion: { kind: 'createRequest', value: { key: utf8('k') } } });
  const { id } = await trio.during(client.unary(etcd.Lease.LeaseGrant, { ttl: 5 }));
  const put = (value: string, lease = 0n) =>
    trio.during(client.unary(etcd.KV.Put, { key: utf8('k'), value: utf8(value), lease }));
  await put('1', id);
  trio.kill(leader);
  await trio.pass(2000);
  assert.notEqual(await trio.leader(third), leader);
  const left = await trio.during(client.unary(etcd.Lease.LeaseTimeToLive, { id }));
  assert.ok(left.ttl > 2, `${left.ttl}`);
  await trio.pass(6000);
  assert.equal((await trio.during(client.unary(etcd.Lease.LeaseTimeToLive, { id }))).ttl, -1);
  await put('2');
  await trio.pass(500);
  assert.deepEqual(seen, ['1', '', '2']);
  await trio.close();
});

test('members: new members join an existing cluster and take over leadership, and one is removed', async () => {
  const trio = new Trio();
  await trio.start([0], { 'initial-cluster': '' });
  const { id } = await trio.call(0, pdpb.PD.AllocID, { count: 1 });
  const before = await trio.timestamp(0);
  const join = { 'initial-cluster': '', join: 'http://127.0.0.1:2379' };
  await trio.start([1], join);
  await trio.start([2], join);
  await trio.pass(2000);
  const members = async (i: number) =>
    ((await trio.http(i, '/members')).json as { members: { name: string }[] }).members;
  assert.deepEqual((await members(2)).map(({ name }) => name).sort(), ['pd1', 'pd2', 'pd3']);
  // A second member with that name and an empty directory looks like an existing member that has lost its data.
  trio.kill(2);
  const kept = trio.disks[2] as MemoryDisk;
  trio.disks[2] = new MemoryDisk({ clock: trio.clock });
  await assert.rejects(trio.start([2], join), /has a member pd3 .* already/);
  trio.disks[2] = kept;
  await trio.start([2], join);
  assert.equal((await trio.http(1, '/leader/transfer/pd3', 'POST')).status, 200);
  await trio.pass(500);
  assert.equal(await trio.leader(0), 2);
  assert.ok((await trio.call(2, pdpb.PD.AllocID, { count: 1 })).id > id);
  assert.ok((await trio.timestamp(2)) > before);
  // The leader itself is removed, and exits.
  const { stopped } = trio.running.get(2) as Pd;
  assert.equal((await trio.http(0, '/members/name/pd3', 'DELETE')).status, 200);
  assert.match(String(await trio.during(stopped)), /removed from its cluster/);
  trio.running.delete(2);
  assert.deepEqual((await members(0)).map(({ name }) => name).sort(), ['pd1', 'pd2']);
  await trio.close();
});

test('members: a learner that misses its own removal exits', async (t) => {
  const trio = new Trio();
  t.after(() => trio.close());
  await trio.start();
  await trio.pass(1000);
  const client = trio.client(0);
  const learner = { peerURLs: ['http://127.0.0.1:2410'], isLearner: true };
  const { member } = await trio.during(client.unary(etcd.Cluster.MemberAdd, learner));
  await trio.start([3], { 'initial-cluster': '', join: 'http://127.0.0.1:2379' });
  await trio.pass(1000);
  trio.machines.get(3)?.cut(true);
  await trio.during(client.unary(etcd.Cluster.MemberRemove, { id: member?.id }));
  await trio.pass(1000);
  trio.machines.get(3)?.cut(false);
  const { stopped } = trio.running.get(3) as Pd;
  assert.match(String(await trio.during(stopped, 15_000)), /removed from its cluster/);
});

test('members: joined members replace the first member when it fails', async () => {
  const trio = new Trio();
  await trio.start([0], { 'initial-cluster': '' });
  const before = await trio.timestamp(0);
  const join = { 'initial-cluster': '', join: 'http://127.0.0.1:2379' };
  await trio.start([1], join);
  await trio.start([2], join);
  await trio.pass(2000);
  trio.kill(0);
  const killedMs = trio.clock.monotonicMs();
  let leader = 0;
  while (leader < 1 && trio.clock.monotonicMs() - killedMs < 10_000) {
    await trio.pass(20);
    leader = await trio.leader(1);
  }
  const tookMs = trio.clock.monotonicMs() - killedMs;
  assert.ok(tookMs < 2000, `${tookMs} ms`);
  assert.ok((await trio.timestamp(leader)) > before);
  await trio.close();
});

test('members: the member with the highest priority becomes the leader', async () => {
  const trio = new Trio();
  await trio.start();
  const other = ((await trio.leader(0)) + 1) % 3;
  await trio.http(0, `/members/name/${Trio.names[other]}`, 'POST', { 'leader-priority': 5 });
  await trio.pass(12_000);
  assert.equal(await trio.leader(0), other);
  await trio.close();
});

test('members: two recoveries from one outdated copy allocate different IDs', async () => {
  const trio = new Trio();
  await trio.start();
  await trio.call(await trio.leader(0), pdpb.PD.AllocID, { count: 1 });
  await trio.pass(500);
  for (const i of [0, 1, 2]) trio.kill(i);
  const outdated = trio.disks[0] as MemoryDisk;
  const ids: number[] = [];
  for (let recovery = 0; recovery < 2; recovery++) {
    trio.clock.advance(60_000);
    trio.disks[0] = outdated.afterCrash();
    await trio.start([0], { 'force-new-cluster': true });
    for (let i = 0; i < 5; i++) ids.push((await trio.call(0, pdpb.PD.AllocID, { count: 1 })).id);
    trio.kill(0);
  }
  assert.equal(new Set(ids).size, ids.length);
  await trio.close();
});

test('members: one member forces a new cluster after the others are permanently lost', async () => {
  const trio = new Trio();
  await trio.start();
  const leader = await trio.leader(0);
  const survivor = (leader + 1) % 3;
  const key = utf8('k');
  await trio.during(trio.client(leader).unary(etcd.KV.Put, { key, value: utf8('v') }));
  const { id } = await trio.call(leader, pdpb.PD.AllocID, { count: 1 });
  const before = await trio.timestamp(leader);
  await trio.pass(500);
  for (const i of [0, 1, 2]) trio.kill(i);
  await trio.start([survivor], { 'force-new-cluster': true });
  assert.equal((await trio.during(trio.client(survivor).unary(etcd.KV.Range, { key }))).count, 1);
  assert.ok((await trio.call(survivor, pdpb.PD.AllocID, { count: 1 })).id > id);
  assert.ok((await trio.timestamp(survivor)) > before);
  await trio.close();
});

test("members: a write through etcd's API waits for an election, unless its client requires a leader", async () => {
  const trio = new Trio();
  await trio.start();
  await trio.pass(1000);
  for (const i of [0, 1, 2]) trio.kill(i);
  const starting = Promise.all([0, 1, 2].map((i) => createPd(trio.env(i), trio.config(i))));
  await trio.pass(200);
  const put = (i: number, metadata = new Map<string, string>()): Promise<etcd.PutResponse> =>
    trio.client(i).unary(etcd.KV.Put, { key: utf8(`k${i}`), value: utf8('v') }, { metadata });
  const puts = Promise.all([0, 1, 2].map((i) => put(i)));
  await rejectsWith(trio.during(put(0, new Map([['hasleader', 'true']]))), Status.UNAVAILABLE, /no leader/);
  assert.equal(new Set((await trio.during(puts)).map(({ header }) => header?.revision)).size, 3);
  for (const [i, pd] of (await trio.during(starting)).entries()) trio.running.set(i, pd);
  await trio.close();
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import { DiskUsage } from '@tessera/proto/disk_usage';
import { DiskFullOpt } from '@tessera/proto/kvrpcpb';
import { AdminCmdType, AdminRequest, TransferLeaderRequest } from '@tessera/proto/raft_cmdpb';
import type { RegionError } from '@tessera/storage';
import type { Peer } from '../peer/peer.ts';
import { TestStores } from '../testing/test-stores.ts';

const { Normal, AlmostFull, AlreadyFull } = DiskUsage;
const { NotAllowedOnFull, AllowedOnAlmostFull, AllowedOnAlreadyFull } = DiskFullOpt;
/** Stores report their disk usage every other tick, so half an election timeout is enough. */
const HEARD_MS = 500;

async function write(stores: TestStores, peer: Peer, option: DiskFullOpt, key = 'k'): Promise<RegionError | undefined> {
  const batch = new WriteBatch();
  batch.put(CF.default, dataKey(utf8(key)), utf8('v'));
  const context = stores.contextOf(peer);
  context.diskFullOpt = option;
  let outcome: { readonly error: RegionError | undefined } | undefined;
  stores.nodeOf(peer).kv.write(context, batch, { written: (error) => (outcome = { error }) });
  await stores.until(() => outcome !== undefined);
  return outcome?.error;
}

/** The leader of region 1 and the ids of the other stores. */
async function open(count: number): Promise<{ stores: TestStores; leader: Peer; own: number; others: number[] }> {
  const stores = await TestStores.open({ count });
  const leader = must(stores.leader(1), 'a leader');
  const own = stores.nodeOf(leader).store.storeId;
  return { stores, leader, own, others: [...stores.nodes.keys()].filter((id) => id !== own) };
}

async function fill(stores: TestStores, usages: Readonly<Record<number, DiskUsage>>): Promise<void> {
  for (const [id, usage] of Object.entries(usages)) stores.node(Number(id)).store.space.usage = usage;
  await stores.advance(HEARD_MS);
}

const has = (stores: TestStores, id: number, key: string): boolean => {
  using snapshot = stores.node(id).engine.snapshot();
  return snapshot.get(CF.default, dataKey(utf8(key))) !== undefined;
};

test('disk space: a single store accepts the writes that its disk usage allows, and all writes once space is free', async () => {
  const { stores, leader } = await open(1);
  for (const usage of [Normal, AlmostFull, AlreadyFull, Normal]) {
    await fill(stores, { 1: usage });
    for (const option of [NotAllowedOnFull, AllowedOnAlmostFull, AllowedOnAlreadyFull]) {
      const error = await write(stores, leader, option);
      assert.deepEqual(error?.diskFull?.storeId, usage > option ? [1] : undefined, `${usage} ${option}`);
    }
    assert.equal((await write(stores, leader, 9))?.diskFull !== undefined, usage !== Normal, 'an unknown option');
  }
  assert.equal(stores.node(1).store.space.writesRejected, 5);
  await stores.close();
});

test('disk space: a full follower receives no entries and catches up once space is free', async () => {
  const { stores, leader, others } = await open(3);
  const [full = 0, roomy = 0] = others;
  await fill(stores, { [full]: AlmostFull });
  assert.equal(await write(stores, leader, NotAllowedOnFull, 'held'), undefined);
  await stores.advance(2000);
  assert.deepEqual([has(stores, full, 'held'), has(stores, roomy, 'held')], [false, true]);
  assert.ok(leader.isLeader, 'the member that is held does not campaign');
  await fill(stores, { [full]: Normal });
  await stores.until(() => has(stores, full, 'held'));
  await stores.close();
});

test('disk space: a follower that freed space while its region was hibernated receives entries again', async () => {
  const { stores, leader, others } = await open(3);
  const [full = 0] = others;
  assert.equal(await write(stores, leader, NotAllowedOnFull), undefined);
  await fill(stores, { [full]: AlmostFull });
  await stores.until(() => leader.asleep);
  await fill(stores, { [full]: Normal });
  assert.equal(await write(stores, leader, NotAllowedOnFull, 'later'), undefined);
  await stores.advance(2000);
  assert.ok(has(stores, full, 'later'));
  await stores.close();
});

test('disk space: a region whose quorum needs a full disk rejects writes and names the stores', async () => {
  const { stores, leader, others } = await open(3);
  const [one = 0, two = 0] = others;
  await fill(stores, { [one]: AlmostFull, [two]: AlreadyFull });
  const error = await write(stores, leader, NotAllowedOnFull);
  assert.deepEqual(error?.diskFull?.storeId, others);
  assert.match(error?.message ?? '', /tikv disk full/);
  assert.equal(await write(stores, leader, AllowedOnAlmostFull, 'allowed'), undefined);
  await stores.advance(1000);
  assert.deepEqual(
    [has(stores, one, 'allowed'), has(stores, two, 'allowed')],
    [true, false],
    'the least full takes it',
  );
  await stores.close();
});

test('disk space: a full member receives entries when another member is down', async () => {
  const { stores, leader, others } = await open(3);
  const [full = 0, gone = 0] = others;
  await fill(stores, { [full]: AlmostFull });
  stores.cut.add(gone);
  await stores.advance(3000);
  assert.deepEqual((await write(stores, leader, NotAllowedOnFull))?.diskFull?.storeId, [full]);
  assert.equal(await write(stores, leader, AllowedOnAlmostFull), undefined);
  await stores.close();
});

test('disk space: a leader with a full disk transfers leadership to a member with free space, which keeps it', async () => {
  const { stores, leader, own, others } = await open(3);
  const [full = 0, roomy = 0] = others;
  await fill(stores, { [own]: AlmostFull, [full]: AlmostFull });
  assert.deepEqual((await write(stores, leader, NotAllowedOnFull))?.diskFull?.storeId, [own, full].sort());
  await stores.until(() => stores.node(roomy).store.peers.get(1)?.isLeader === true);

  await fill(stores, { [full]: Normal });
  const next = must(stores.leader(1), 'the next leader');
  assert.equal(await write(stores, next, NotAllowedOnFull), undefined);
  const back = new AdminRequest();
  back.cmdType = AdminCmdType.TransferLeader;
  back.transferLeader = new TransferLeaderRequest();
  back.transferLeader.peer = next.region.peers.find(({ storeId }) => storeId === own);
  assert.match((await stores.admin(next, back))?.message ?? '', /disk of store \d is full/);
  await stores.close();
});

test('disk space: leader reads continue, and a replica with a full disk rejects follower reads', async () => {
  const { stores, leader, own, others } = await open(3);
  const [full = 0] = others;
  await fill(stores, { [own]: AlreadyFull, [full]: AlreadyFull });
  const grant = stores.nodeOf(leader).kv.read(stores.contextOf(leader));
  assert.notEqual(grant.kind, 'refused');
  const replica = must(stores.node(full).store.peers.get(1), 'a replica');
  const context = stores.contextOf(replica);
  context.replicaRead = true;
  const refused = stores.node(full).kv.read(context);
  assert.deepEqual(refused.kind === 'refused' && refused.error.diskFull?.storeId, [full]);
  await stores.close();
});

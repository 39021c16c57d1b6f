import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '@tessera/env/memory';
import * as pdpb from '@tessera/proto/pdpb';
import { checkPdConfig } from '../config/config.ts';
import type { Pd } from '../pd-api.ts';
import { createPd } from '../testing/create-pd.ts';
import { Trio } from '../testing/trio.ts';

const ALONE = { 'initial-cluster': '' };
const JOIN = { 'initial-cluster': '', join: 'http://127.0.0.1:2379' };

function wipe(trio: Trio, i: number): void {
  trio.kill(i);
  trio.disks[i] = new MemoryDisk({ clock: trio.clock });
}

test('bootstrap: a late member completes the quorum even if another member is down by then', async () => {
  const trio = new Trio();
  await trio.start([0, 1]);
  const { id } = await trio.call(await trio.leader(0), pdpb.PD.AllocID, { count: 1 });
  trio.kill(0);
  await trio.start([2]);
  await trio.pass(500);
  assert.ok((await trio.call(await trio.leader(2), pdpb.PD.AllocID, { count: 1 })).id > id);
  await trio.close();
});

test('initial-cluster: duplicate names and URLs are rejected', () => {
  const trio = new Trio();
  const check = (list: string) => () => checkPdConfig(trio.config(0, { 'initial-cluster': list }));
  const own = 'pd1=http://127.0.0.1:2380';
  assert.throws(check(`${own},pd2=http://a:1,pd3=http://A:1/`), /pd2 and pd3 the same URL/);
  assert.throws(check(`${own},pd2=http://localhost:2380`), /pd1 and pd2 the same URL/);
  assert.throws(check(`${own},pd1=http://a:1,pd3=http://b:1`), /lists the name pd1 for/);
  assert.throws(check('pd1=http://a:1,pd2=http://127.0.0.1:2380'), /to pd2, but its name is pd1/);
});

test('join: of two members that join with one name at the same time, one is rejected', async () => {
  const trio = new Trio();
  await trio.start([0], ALONE);
  const outcomes = [1, 2].map(async (i) => {
    const pd = await createPd(trio.env(i), trio.config(i, { ...JOIN, name: 'twin' }));
    trio.running.set(i, pd);
    throw await pd.stopped;
  });
  await assert.rejects(trio.during(Promise.race(outcomes)), /cannot use the name twin|has a member twin/);
  await trio.pass(2000);
  assert.ok((await trio.timestamp(0)) > 0n, 'the rejected member did not become a voter');
  await trio.close();
});

test('restart: a member cannot take the name of another', async () => {
  const trio = new Trio();
  await trio.start([0], ALONE);
  await trio.start([1], JOIN);
  await trio.pass(2000);
  await trio.stop(1);
  await assert.rejects(trio.start([1], { ...JOIN, name: 'pd1' }), /cannot use the name pd1/);
  await trio.close();
});

test('join: the directory of a single-member PD is rejected, and still opens without the option', async () => {
  const trio = new Trio();
  await trio.start([0, 1], ALONE);
  const { clusterId } = trio.running.get(1) as Pd;
  await trio.stop(1);
  await assert.rejects(trio.start([1], JOIN), /cannot honour --join: pd holds a separate cluster/);
  await assert.rejects(trio.start([1]), /cannot honour --initial-cluster/);
  await assert.rejects(trio.start([2]), /pd3 is not a member of the running cluster.*--join/);
  await trio.start([1], ALONE);
  assert.equal(trio.running.get(1)?.clusterId, clusterId);
  await trio.close();
});

test('restart: the first member does not stay a new cluster after it lost its directory', async () => {
  const trio = new Trio();
  await trio.start([0], ALONE);
  await trio.start([1], JOIN);
  await trio.start([2], JOIN);
  await trio.pass(2000);
  wipe(trio, 0);
  const exit = trio.start([0], ALONE).then(async () => {
    throw await trio.during((trio.running.get(0) as Pd).stopped);
  });
  await assert.rejects(exit, /pd1 has lost data.*member delete id/);
  await trio.close();
});

test('restart: an emptied member is rejected with initial-cluster-state existing', async () => {
  const trio = new Trio();
  await trio.start();
  await trio.pass(1000);
  wipe(trio, 2);
  await assert.rejects(trio.start([2], { 'initial-cluster-state': 'existing' }), /pd3 has lost data/);
  await trio.close();
});

test('restart: a single member with a truncated journal needs force-new-cluster, and repeats no id', async () => {
  const trio = new Trio();
  await trio.start([0], ALONE);
  const disk = trio.disks[0] as MemoryDisk;
  const path = `pd/journal/${(await disk.list('pd/journal')).find((name) => name.endsWith('.log'))}`;
  const { length } = await disk.readFile(path);
  const { id } = await trio.call(0, pdpb.PD.AllocID, { count: 5000 });
  await trio.stop(0);
  await (await disk.open(path, 'read-write')).truncate(length);
  await assert.rejects(trio.start([0], ALONE), /journal ends at index \d+, but it had reached.*once with --force-new/);
  await trio.start([0], { ...ALONE, 'force-new-cluster': true });
  await trio.stop(0);
  await trio.start([0], ALONE);
  assert.ok((await trio.call(0, pdpb.PD.AllocID, { count: 1 })).id > id);
  await trio.close();
});

/** What members do around a join and a recovery. `sim/pd/procedures.ts` draws these procedures, with stores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, type Logger, silentLogger, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { createMemoryEnv, type MemoryDisk } from '@tessera/env/memory';
import { PdClient } from '@tessera/pd-client';
import * as etcd from '@tessera/proto/etcdserverpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import * as metapb from '@tessera/proto/metapb';
import { CLUSTER_ID_KEY, Keys } from '../state/keys.ts';
import { u64Bytes } from '../state/stored-values.ts';
import { createPd } from '../testing/create-pd.ts';
import { TikvPdModel } from '../testing/tikv-pd-model.ts';
import { Trio } from '../testing/trio.ts';

const ALONE = { 'initial-cluster': '' };
const JOIN = { ...ALONE, join: 'http://127.0.0.1:2379' };
const PORTS = [2379, 2389, 2399];

const envOf = ({ clock, network }: Trio) => createMemoryEnv({ clock, network, log: silentLogger });

function connect(trio: Trio, ports: readonly number[]): Promise<PdClient> {
  return trio.during(PdClient.connect(envOf(trio), { endpoints: ports.map((port) => `127.0.0.1:${port}`) }));
}

async function startTikvPd(trio: Trio, ports: readonly number[]): Promise<TikvPdModel> {
  const model = new TikvPdModel(envOf(trio), 7n, ports);
  for (const member of ports.keys()) await model.start(member);
  model.timestamp();
  return model;
}

test('join: two members that have just joined elect a leader after a power loss, without the first one', async () => {
  const trio = new Trio();
  await trio.start([0], ALONE);
  for (const i of [1, 2]) await trio.start([i], JOIN);
  for (const i of [0, 1, 2]) trio.kill(i);
  await trio.start([1, 2], JOIN);
  assert.ok((await trio.timestamp(await trio.leader(1))) > 0n);
  await trio.close();
});

test('restart: a member without a leader logs which voters it lacks', async () => {
  const warnings: string[] = [];
  const log: Logger = { child: () => log, warn: (text, fields) => warnings.push(`${text} ${JSON.stringify(fields)}`) };
  const trio = new Trio(log);
  await trio.start();
  for (const i of [0, 1]) trio.kill(i);
  await trio.pass(10_000);
  assert.match(warnings.join('\n'), /PD has no leader.*"unreachable":"(pd[12] \(\S+\): [^,]*ECONNREFUSED\)(, )?){2}"/);
  await trio.close();
});

test("join: TiKV's PD is rejected before it is asked to add a member", async () => {
  const trio = new Trio();
  const model = await startTikvPd(trio, [2379]);
  const paths: string[] = [];
  model.onRequest = (path) => paths.push(path);
  await assert.rejects(trio.start([1], JOIN), /runs TiKV's PD.*--take-over/);
  assert.deepEqual(paths, ['/pdpb.PD/GetMembers']);
});

test('recovery: former members exit, and never start again even if the recovered member is down', async () => {
  const trio = new Trio();
  await trio.start();
  for (const i of [0, 1, 2]) trio.kill(i);
  await trio.start([0], { 'force-new-cluster': true });
  const outcomes = [1, 2].map((i) => assert.rejects(createPd(trio.env(i), trio.config(i)), /was superseded/));
  await trio.during(Promise.all(outcomes));
  assert.ok((await trio.timestamp(0)) > 0n);
  trio.kill(0);
  for (const changes of [{}, { 'force-new-cluster': true }])
    await assert.rejects(trio.start([1], changes), /pd2 was superseded.*Keep the recovered PD running/);
  await trio.close();
});

test('recovery: a client prefers the later generation, and does not return to the earlier one', async () => {
  const trio = new Trio();
  await trio.start([0], ALONE);
  trio.kill(0);
  trio.disks[1] = (trio.disks[0] as MemoryDisk).afterCrash();
  await trio.start([0], ALONE);
  await trio.start([1], { ...ALONE, name: 'pd1', 'force-new-cluster': true });
  const client = await connect(trio, PORTS.slice(0, 2));
  assert.equal(client.leaderAddress, '127.0.0.1:2389');
  trio.kill(1);
  const error = await trio.during(client.allocId()).catch((thrown: Error) => thrown);
  assert.match(String(((error as Error).cause as Error).cause), /superseded by a recovery/);
  client.close();
  await trio.close();
});

test('pd-recover: the next start skips ahead, and begins a new generation and timeline', async () => {
  const trio = new Trio();
  await trio.start([0], ALONE);
  const before = await trio.timestamp(0);
  const keys = new Keys(42n);
  const written = [
    [CLUSTER_ID_KEY, u64Bytes(42n)],
    [keys.allocId, u64Bytes(5000n)],
    [keys.cluster, metapb.Cluster.encode({ id: 42n })],
    [keys.bootstrapTime, u64Bytes(BigInt(trio.clock.wallMs()) * 1_000_000n)],
  ] as const;
  for (const [key, value] of written) await trio.during(trio.client(0).unary(etcd.KV.Put, { key: utf8(key), value }));
  for (let start = 0; start < 2; start++) {
    await trio.stop(0);
    await trio.start([0], ALONE);
    const client = await connect(trio, [2379]);
    assert.equal(Math.round(Number(((await trio.during(client.getTimestamp())) - before) >> 18n) / 60_000), 1);
    assert.ok(client.progress.generation > 1);
    const range = { key: utf8(PD_KEYS.restarts), rangeEnd: utf8(`${PD_KEYS.restarts}~`) };
    const { kvs } = await trio.during(client.call(MetaStorage.Get, range));
    assert.equal(kvs.filter(({ value }) => fromUtf8(value) === 'lost-journal').length, 1);
    client.close();
  }
  await trio.close();
});

test("client: waits for a member of TiKV's PD that has no cluster ID yet", async () => {
  const trio = new Trio();
  const model = await startTikvPd(trio, PORTS);
  for (const member of PORTS.keys()) model.starting.add(member);
  const client = PdClient.create(envOf(trio), { endpoints: ['127.0.0.1:2379'], clusterId: 7n });
  trio.clock.setTimer(500, () => model.starting.clear());
  assert.equal((await trio.during(client.getMembers())).members.length, 3);
  client.close();
});

test("client: obtains revisions from the meta storage of TiKV's PD, and deletes ranges in it", async () => {
  const trio = new Trio();
  const model = await startTikvPd(trio, [2379]);
  const client = await connect(trio, [2379]);
  for (const key of ['/a/1', '/a/2']) model.put(key, 'value');
  const range = { key: utf8('/a/'), rangeEnd: utf8('/a0') };
  const revisions = async () =>
    (await trio.during(client.call(MetaStorage.Get, range))).kvs.map((kv) => kv.modRevision);
  assert.deepEqual(await revisions(), [model.state.kv.revision - 1, model.state.kv.revision]);
  await trio.during(client.call(MetaStorage.Delete, range));
  assert.deepEqual(await revisions(), []);
  client.close();
});

test("client: learns from TiKV's PD that another store has won the race to bootstrap", async () => {
  const trio = new Trio();
  await startTikvPd(trio, [2379]);
  const client = await connect(trio, [2379]);
  await assert.rejects(trio.during(client.bootstrap({}, {})), { code: 'KV:Pd:ClusterBootstraped' });
  client.close();
});

/** What happens between the members of the two PDs: joins, the rescue of a move, `pd-recover`, and a move under TiDB. */

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { must, silentLogger, utf8 } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { Cluster, KV } from '@tessera/proto/etcdserverpb';
import { Takeover, TakeoverPhase } from '@tessera/proto/pdpeer';
import { unusedPort } from '../support/cluster.ts';
import { Server } from '../support/process.ts';
import { sql } from '../tidb/switch/bank.ts';
import { Deployment } from '../tidb/switch/deployment.ts';

const env = createNodeEnv({ log: silentLogger });

async function withChannel<T>(port: number | undefined, work: (channel: GrpcClient) => Promise<T>): Promise<T> {
  const channel = new GrpcClient({ ...env, host: '127.0.0.1', port: must(port, 'the server has a port') });
  return await work(channel).finally(() => channel.close());
}

async function startSuccessors(cluster: Deployment, ports: readonly number[]) {
  const started = await cluster.startPds('tessera', 'new', ports);
  await cluster.until('the successors stand by', async () =>
    started.servers.every(({ log }) => /standing by/.test(log)),
  );
  return started;
}

async function move(cluster: Deployment, peerPort: number | undefined, old: readonly Server[]): Promise<void> {
  const stop = `kill -{signal} ${old.map(({ pid }) => pid).join(' ')}`;
  const running = cluster.tessera(
    'migrate',
    'pd',
    'run',
    '--successor',
    `127.0.0.1:${peerPort}`,
    '--stop-command',
    stop,
  );
  await Promise.all([running, ...old.map((server) => server.exit())]);
}

async function joinTikvPd(cluster: Deployment): Promise<void> {
  const [port = 0] = cluster.pdPorts;
  const flags = async (): Promise<string[]> => [
    ...['--name', 'joining', '--data-dir', `joining-${await unusedPort()}`, '--join', cluster.url(port)],
    ...['--client-urls', cluster.url(await unusedPort()), '--peer-urls', cluster.url(await unusedPort())],
  ];
  const isRejected = async (joining: Promise<unknown>, reason: RegExp): Promise<void> => {
    await assert.rejects(joining, ({ stdout, stderr }: { stdout: string; stderr: string }) =>
      reason.test(stdout + stderr),
    );
    const { members } = await withChannel(port, (channel) => channel.unary(Cluster.MemberList, {}));
    assert.equal(members.length, 1);
    await cluster.tessera('ctl', 'tso', '--pd', cluster.pd);
  };
  await cluster.startPds('tikv', 'old', [port]);
  await cluster.startStores('tessera', 1);
  await isRejected(cluster.tessera('pd', ...(await flags())), /it runs TiKV's PD/);
}

/** The old members stop when only one successor has copied their state. Plain etcd serves it to the other two. */
async function rescueWithEtcd(cluster: Deployment, etcd: string): Promise<void> {
  const old = await cluster.startPds('tikv', 'old');
  await cluster.startStores('tessera', 1);
  const ctl = async (...args: string[]) => (await cluster.tessera('ctl', ...args, '--pd', cluster.pd)).stdout;
  await ctl('raw', 'put', 'key', 'before');
  const timestamp = async () => BigInt(must(/\d{18}/.exec(await ctl('tso'))?.[0], 'the command prints a timestamp'));
  const before = await timestamp();
  const { servers, peerPorts } = await startSuccessors(cluster, cluster.pdPorts);
  const late = servers.slice(1);
  for (const server of late) await server.exit('SIGKILL');
  await withChannel(peerPorts[0], async (first) => {
    await first.unary(Takeover.Commit, {});
    await cluster.until(
      'one successor has copied the state',
      async () => (await first.unary(Takeover.Status, {})).phase === TakeoverPhase.COPIED,
    );
  });
  for (const server of old.servers) await server.exit('SIGKILL');
  for (const server of late) server.start();
  const rescuers = [1, 2].map((i) => {
    const [client, peer] = [cluster.pdPorts[i] ?? 0, old.peerPorts[i] ?? 0];
    return new Server(cluster.directory, `etcd-${i}`, client, [
      ...[etcd, '--name', `old-${i}`, '--data-dir', `old-${i}`, '--listen-peer-urls', cluster.url(peer)],
      ...['--listen-client-urls', cluster.url(client), '--advertise-client-urls', cluster.url(client)],
    ]).start();
  });
  await move(cluster, peerPorts[0], rescuers);
  assert.ok((await timestamp()) > before);
  assert.match(await ctl('raw', 'get', 'key'), /before/);
}

async function recoverWithTool(cluster: Deployment, tool: string): Promise<void> {
  const [port = 0] = cluster.pdPorts;
  const old = await cluster.startPds('tikv', 'old', [port]);
  await cluster.startStores('tessera', 1);
  const { servers, peerPorts } = await startSuccessors(cluster, [port]);
  await move(cluster, peerPorts[0], old.servers);
  const pd = must(servers[0], 'a member was started');
  const backup = (name: string, ...flags: string[]) =>
    cluster.tessera('backup', join(cluster.directory, name), ...flags, '--pd', cluster.pd);
  const since = must(/\d{18}/.exec((await backup('full')).stdout)?.[0], 'the command prints a timestamp');
  const clusterId = `${/"id": *(\d+)/.exec(await cluster.ask(pd.address, 'GET', '/pd/api/v1/cluster'))?.[1]}`;
  const stores = cluster.running.filter((server) => server !== pd);
  for (const server of [pd, ...stores]) await server.exit('SIGKILL');
  rmSync(join(cluster.directory, pd.name), { recursive: true });
  pd.command = pd.command.toSpliced(pd.command.indexOf('--take-over'), 2);
  pd.start();
  await cluster.until('PD leads', async () => (await cluster.askPd('GET', 'leader')) !== null);
  await cluster.run(tool, '-endpoints', cluster.url(port), '-cluster-id', clusterId, '-alloc-id', '100000');
  await pd.restart();
  for (const store of stores) store.start();
  await cluster.until('the cluster serves', async () => Boolean(await backup('again')));
  await assert.rejects(backup('changes', '--since', since), /full backup/);
}

/** Each change of a resource group follows a compaction of the revision at which TiDB resumes its watch. */
async function alterResourceGroups(cluster: Deployment): Promise<void> {
  const { servers: old } = await cluster.startPds('tikv', 'old');
  await cluster.startStores('tessera', 1);
  const tidb = await cluster.startTidb('tidb');
  await cluster.until('TiDB serves', async () => (await sql(tidb, 'select 1')).length > 0);
  await sql(tidb, 'create table test.t (a int primary key)', 'insert into test.t values (1)');
  await sql(tidb, 'create resource group app ru_per_sec = 100000');
  const isKilled = (): Promise<boolean> =>
    sql(tidb, 'set resource group app', 'select sleep(1.5) from test.t').then(
      () => false,
      (error: Error) => /runaway/.test(error.message) || Promise.reject(error),
    );
  const compact = (): Promise<unknown> =>
    withChannel(cluster.pdPorts[0], async (channel) => {
      const put = () => channel.unary(KV.Put, { key: utf8('/unrelated') });
      const { header } = await put().then(put).then(put);
      return await channel.unary(KV.Compact, { revision: header?.revision });
    });
  const alter = async (after: string, kills: boolean): Promise<void> => {
    const limit = kills ? "(exec_elapsed = '200ms', action = kill)" : 'null';
    const statement = `alter resource group app ru_per_sec = 100000 query_limit = ${limit}`;
    await cluster.until('the group is altered', async () => Array.isArray(await sql(tidb, statement)));
    await cluster.until(`the change after ${after} has reached TiDB`, async () => (await isKilled()) === kills);
  };
  assert.equal(await isKilled(), false);
  await compact();
  const { servers, peerPorts } = await startSuccessors(cluster, cluster.pdPorts);
  await move(cluster, peerPorts[0], old);
  await alter('the move', true);
  await compact();
  await Promise.all(servers.map((server) => server.restart()));
  await alter('the restart', false);
}

export async function runMembers(directory: string): Promise<boolean> {
  const steps = [
    ['join', 'PD_BIN', joinTikvPd],
    ['rescue', 'ETCD_BIN', rescueWithEtcd],
    ['pd-recover', 'PD_RECOVER_BIN', recoverWithTool],
    ['resource-groups', 'TIDB_BIN', alterResourceGroups],
  ] as const;
  let hasPassed = true;
  for (const [name, variable, run] of steps) {
    const program = process.env[variable];
    if (program === undefined) {
      console.log(`members: ${name}: skipped, because ${variable} is not set`);
      continue;
    }
    await using cluster = await Deployment.create(join(directory, name), false);
    const failure = await run(cluster, program).then(() => undefined, String);
    console.log(`members: ${name}: ${failure === undefined ? 'as expected' : `FAILED ${failure.trim()}`}`);
    hasPassed &&= failure === undefined;
  }
  return hasPassed;
}

/** Sends the drawn calls to three members of TiKV's PD, and compares Tessera's PD with their responses. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { must, silentLogger } from '@tessera/base';
import { endsWithin } from '@tessera/env';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient } from '@tessera/grpc';
import { PdClient } from '@tessera/pd-client';
import { eventually } from '../support/eventually.ts';
import { Deployment } from '../tidb/switch/deployment.ts';
import { type Members, runCalls } from './calls.ts';
import { differenceFrom, RECORDED } from './compare.ts';

const WAIT_MS = 60_000;

export async function compareCalls(directory: string, seeds: readonly number[], records: boolean): Promise<boolean> {
  await using cluster = await Deployment.create(directory, false);
  const { servers } = await cluster.startPds('tikv', 'pd');
  const env = createNodeEnv({ log: silentLogger });
  const clients = cluster.pdPorts.map((port) => new GrpcClient({ ...env, host: '127.0.0.1', port, backoffMaxMs: 50 }));
  const nameOfLeader = async (): Promise<string> => (await cluster.askPd<{ name: string }>('GET', 'leader')).name;
  const members: Members = {
    client: (member) => must(clients[member], 'there are three members'),
    // Our client must get through the start of the members, in which they respond with all kinds of errors.
    leader: async () => {
      const pd = await PdClient.connect(env, { endpoints: cluster.pd.split(','), timeoutMs: WAIT_MS });
      await pd.getTimestamp().finally(() => pd.close());
      await cluster.until('all members are healthy', async () =>
        (await cluster.askPd<{ health: boolean }[]>('GET', 'health')).every(({ health }) => health),
      );
      // TiKV's PD can still respond with ErrRedirectToNotLeader.
      return Number((await eventually(nameOfLeader)).at(-1));
    },
    transferLeader: async (to) => {
      await cluster.askPd('POST', `leader/transfer/pd-${to}`);
      await cluster.until('the leader has changed', async () => (await nameOfLeader()) === `pd-${to}`, 100);
    },
    restart: async () => {
      await Promise.all(servers.map((server) => server.exit('SIGKILL')));
      for (const server of servers) server.start();
    },
    during: async (promise) => {
      if (!(await endsWithin(env.clock, WAIT_MS, promise))) throw new Error("TiKV's PD has not responded");
      return await promise;
    },
  };
  let isEqual = true;
  for (const seed of seeds) {
    const real = await runCalls(members, seed);
    if (records) writeFileSync(join(RECORDED, `${seed}.txt`), `${real.join('\n')}\n`);
    const difference = await differenceFrom(real, seed);
    console.log(difference === undefined ? `calls: seed ${seed}: ${real.length} lines agree` : `calls: ${difference}`);
    isEqual &&= difference === undefined;
  }
  for (const client of clients) client.close();
  return isEqual;
}

/**
 * `node pd-process.ts N` kills the leader of three PD members with SIGKILL, N times. It prints, as JSON, the
 * milliseconds from each kill to the first timestamp from another member.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { PdClient } from '@tessera/pd-client';
import { killAll } from '../../../tests/integration/program.ts';
import { Cluster, pause } from '../../../tests/support/cluster.ts';

/** The idle time before each failure. */
const SETTLE_MS = 1500;

async function main(times: number): Promise<number[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-failover-pd-'));
  try {
    const cluster = await Cluster.start({ directory, stores: 0, pds: 3 });
    const pd = await PdClient.connect(createNodeEnv({ log: silentLogger }), { endpoints: cluster.pdEndpoints });
    const found: number[] = [];
    for (let i = 0; i < times; i++) {
      await pause(SETTLE_MS);
      const { name } = (await cluster.ask('leader')) as { readonly name: string };
      const leader = cluster.pds.find((member) => member.name === name);
      await pd.getTimestamp();
      const startMs = performance.now();
      await leader?.stop('SIGKILL');
      await pd.getTimestamp();
      found.push(performance.now() - startMs);
      await leader?.start();
    }
    pd.close();
    await cluster.stop();
    return found;
  } finally {
    killAll();
    rmSync(directory, { recursive: true, force: true });
  }
}

console.log(JSON.stringify(await main(Number(process.argv[2] ?? 10))));

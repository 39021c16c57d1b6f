/**
 * `npm run bench -- idle-store [NEIGHBORS...]`: the cost of an idle store by its number of neighbors, which are the
 * stores that share a region with it. One store process has 1,875 replicas (`BENCH_REGIONS`) and leads a third of them.
 * That is its share of a million regions on 1,600 stores. Its neighbors are stand-ins (`idle-store/stand-ins.ts`).
 *
 * A store has at most 31 neighbors in a store group of the default maximum size. If the replicas of those 1,600 stores
 * were placed at random, it would have about 1,435.
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { LsmEngine, WriteBatch } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import { PeerState } from '@tessera/proto/raft_serverpb';
import { initialApplyState, putApplyState, putRegionState } from '@tessera/raftstore/testing';
import { killAll } from '../../tests/integration/program.ts';
import { Cluster, type Member, pause } from '../../tests/support/cluster.ts';
import { Process } from '../../tests/support/process.ts';
import type { Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { cpuUsOf } from '../harness/server-process.ts';
import { type Counts, regionsOf } from './idle-store/layout.ts';

const NEIGHBORS = ['2', '31', '63'];
const WARM_MS = 1000 * Number(process.env['BENCH_WARM_SECS'] ?? 15);
/** One round of resolved timestamps, which is the longest periodic task that involves other stores. */
const WINDOW_MS = scaled(20_000);

export async function run(wanted: readonly string[]): Promise<Row[]> {
  for (const neighbors of wanted.length > 0 ? wanted : NEIGHBORS) {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-idle-store-'));
    const cluster = await Cluster.start({ directory, stores: 0, pdConfig: 'schedule.halt-scheduling = true' });
    const script = join(import.meta.dirname, 'idle-store/stand-ins.ts');
    await using standIns = new Process([process.execPath, script, cluster.pd.address, neighbors], {
      isInteractive: true,
    });
    const ask = async (command: string): Promise<Counts> => JSON.parse(await standIns.request(command));
    try {
      await ask('count');
      const store = await cluster.newStore();
      await store.start();
      const storeId = await cluster.idOf(store);
      await store.stop('SIGTERM');
      await addRegions(store, storeId, Number(neighbors));
      await store.start();
      await ask(`join ${storeId} ${store.port}`);
      await pause(WARM_MS);
      console.log(`${neighbors} neighbors: ${await measure(store, () => ask('count'))}`);
    } finally {
      await cluster.stop('SIGKILL');
      killAll();
      rmSync(directory, { recursive: true, force: true });
    }
  }
  return [];
}

/** Writes the regions into the engine of a stopped store, as its bootstrap writes the first region. */
async function addRegions({ dataDir }: Member, storeId: number, neighbors: number): Promise<void> {
  const { disk, tasks } = createNodeEnv({ log: silentLogger });
  const engine = await LsmEngine.open({ directory: join(dataDir, 'db'), disk, tasks });
  const batch = new WriteBatch();
  for (const region of regionsOf(storeId, neighbors)) {
    putRegionState(batch, region, PeerState.Normal, region.regionEpoch);
    putApplyState(batch, region.id, initialApplyState());
  }
  engine.write(batch);
  await engine.flush();
  await engine.close();
}

async function measure({ pid }: Member, count: () => Promise<Counts>): Promise<string> {
  const before = await count();
  const [startedUs, startedMs] = [cpuUsOf(pid), performance.now()];
  await pause(WINDOW_MS);
  const [cpuUs, seconds] = [cpuUsOf(pid) - startedUs, (performance.now() - startedMs) / 1000];
  const after = await count();
  const rate = (name: 'sent' | 'received'): number => Math.round((after[name] - before[name]) / seconds);
  const [, kib = ''] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return (
    `${(cpuUs / seconds / 10_000).toFixed(1)} % of a core, ${after.connections} connections, ` +
    `${rate('received')} messages per second sent and ${rate('sent')} received, ${Math.round(Number(kib) / 1024)} MiB; ` +
    `${after.fortified} regions have store leases, and the store campaigned ${after.campaigns - before.campaigns} times`
  );
}

/** The row `pd-kill`: the time from the kill of the leader of three PD members to the first timestamp from another. */

import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { PdClient } from '@tessera/pd-client';
import { Cluster, pause } from '../../../tests/support/cluster.ts';
import { temporaryDirectory } from '../../harness/loaded-cluster.ts';
import { median, type Row, round } from '../../harness/row.ts';
import { scaled } from '../../harness/scaled.ts';

const KILLS = scaled(10);
const TARGET_MS = 3000;
/** The idle time before each kill. */
const SETTLE_MS = 1500;

export async function measurePdFailure(wanted: readonly string[]): Promise<Row[]> {
  if (wanted.length > 0 && !wanted.includes('pd-kill')) return [];
  await using parts = new AsyncDisposableStack();
  const cluster = await Cluster.start({ directory: temporaryDirectory(parts), stores: 0, pds: 3 });
  parts.defer(() => cluster.stop('SIGKILL'));
  const pd = await PdClient.connect(createNodeEnv({ log: silentLogger }), { endpoints: cluster.pdEndpoints });
  parts.defer(() => pd.close());
  const gapsMs: number[] = [];
  while (gapsMs.length < KILLS) {
    await pause(SETTLE_MS);
    const { name } = (await cluster.ask('leader')) as { readonly name: string };
    const leader = cluster.pds.find((member) => member.name === name);
    await pd.getTimestamp();
    const startMs = performance.now();
    await leader?.stop('SIGKILL');
    await pd.getTimestamp();
    gapsMs.push(performance.now() - startMs);
    await leader?.start();
  }
  const ours = { cpuUsPerOp: 0, opsPerSec: 0, p50Ms: median(gapsMs), p99Ms: Math.max(...gapsMs) };
  const peer = { ...ours, name: 'the target', p50Ms: TARGET_MS, p99Ms: TARGET_MS };
  return [{ name: 'pd-kill', ours, peer, ratio: round(TARGET_MS / ours.p99Ms, 2) }];
}

/** A client holds GC back under TiKV's PD, which has service safe points instead of barriers. */
import assert from 'node:assert/strict';
import { connect, SnapshotTooOldError } from '@tessera/client';
import { pause } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { Deployment } from '../tidb/switch/deployment.ts';

const HOLD_MS = 60_000;

export async function runGcHolds(directory: string): Promise<boolean> {
  await using cluster = await Deployment.create(directory, false);
  const { servers } = await cluster.startPds('tikv', 'pd', cluster.pdPorts.slice(0, 1), '');
  await cluster.startStores('tessera', 1);
  const pdEndpoints = servers.map(({ address }) => address);
  await using admin = await connect({ pdEndpoints });
  await using client = await connect({ pdEndpoints, maxGcHoldMs: HOLD_MS });
  const collect = async (): Promise<bigint> => (await admin.gc({ keepMs: 0 })).safePoint;
  const [slow, forgotten] = [await client.begin(), await client.begin()];
  await pause(HOLD_MS / 4);
  assert.equal(await collect(), slow.startTs - 1n);
  await slow.put('key', 'value');
  await slow.commit();
  await pause(HOLD_MS);
  await eventually(async () => (await collect()) > forgotten.startTs);
  await assert.rejects(forgotten.get('key'), SnapshotTooOldError);
  console.log('holds: as expected');
  return true;
}

/**
 * Checks the invariant that moves stop under a steady load. A run gives the schedulers time to balance a cluster, and
 * then fails if they start any further operator. It runs on model stores, whose number, disks, regions and loads the
 * seed determines, and on the whole product, where real stores report the free space of small disks.
 */
import { Prng } from '@tessera/base';
import { ModelCluster, View } from '@tessera/pd/testing';
import * as pdpb from '@tessera/proto/pdpb';
import { CalmCluster } from '../clusters/calm-cluster.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const MODEL_SETTLE_MS = 20 * 60_000;
const MODEL_QUIET_MS = 5 * 60_000;
const PRODUCT_SETTLE_MS = 40_000;
const PRODUCT_QUIET_MS = 20_000;

/** Each of these returns the operators that started after the cluster should have settled. */
export function lateMovesOnModel(seed: number): string[] {
  const prng = new Prng(seed);
  const largestMib = prng.pick([30, 96, 256]);
  const cluster = new ModelCluster({
    seed,
    stores: [...'abcdefg'].slice(0, prng.int(4, 7)),
    regions: prng.int(5, 60),
    initial: [1, 2, 3],
    sizeMib: () => prng.int(21, largestMib),
    stepMs: 2000,
    config: { 'schedule.merge-schedule-limit': 0 },
  });
  const capacityGib = prng.pick([20, 45, 200, 2000]);
  const isUniform = prng.chance(0.5);
  for (const store of cluster.stores.values())
    store.capacityBytes = capacityGib * GIB * (isUniform ? 1 : prng.int(1, 2));
  const hotShare = prng.pick([0, 0.1, 0.5, 1]);
  const reads = [...cluster.regions.keys()].map(() => (prng.chance(hotShare) ? 200 * 30 ** prng.float() : 0));
  cluster.reads = ({ id }) => reads[id - 1] ?? 0;
  cluster.schedule('balance-leader-scheduler', 'balance-region-scheduler', 'balance-hot-region-scheduler');
  if (prng.chance(0.5)) cluster.schedule('forecast-leader-scheduler');
  // Logs and compactions make the free space fluctuate, even under a steady load.
  const fluctuate = (): void => {
    for (const store of cluster.stores.values()) store.overheadBytes = prng.int(0, 150) * MIB;
  };
  cluster.run(MODEL_SETTLE_MS, fluctuate);
  const settled = cluster.log.length;
  cluster.run(MODEL_QUIET_MS, fluctuate);
  return cluster.log.slice(settled).filter((line) => line.includes('operator started'));
}

export async function lateMovesOnProduct(seed: number): Promise<string[]> {
  const cluster = await CalmCluster.start({
    seed,
    pd: { 'schedule.merge-schedule-limit': 0, 'pd-server.key-type': 'raw' },
    stores: [...'abcd'].map((host) => ({
      'server.labels': { host },
      'raftstore.capacity': 20 * GIB,
      'raftstore.pd-store-heartbeat-tick-interval': 2000,
    })),
  });
  const { client, prng } = cluster;
  const prefixes = [...'abcdefgh'];
  const splitKeys = prefixes.slice(1).map((key) => Buffer.from(key));
  await cluster.wait(client.pd.call(pdpb.PD.SplitRegions, { splitKeys, retryLimit: 3 }));
  await cluster.http('/stores/limit', { rate: 200 });
  const failures: string[] = [];
  let isLoaded = true;
  cluster.every(500, () => {
    if (!isLoaded) return;
    client.raw
      .put(`${prng.pick(prefixes)}${prng.int(0, 9)}`, 'v'.repeat(4000))
      .catch((error: unknown) => failures.push(`a put failed: ${String(error)}`));
  });
  const operators = async (): Promise<string[]> => {
    const finished = await cluster.http<unknown[]>('/operators/records');
    return [...finished, ...(await cluster.http<unknown[]>('/operators'))].map((each) => JSON.stringify(each));
  };
  await cluster.pass(PRODUCT_SETTLE_MS);
  const settled = new Set(await operators());
  if (settled.size === 0) failures.push('no operator ran, so the run checks nothing');
  await cluster.pass(PRODUCT_QUIET_MS);
  const late = (await operators()).filter((operator) => !settled.has(operator));
  isLoaded = false;
  await cluster.pass(2000);
  await cluster.close();
  return [...late, ...failures];
}

/** A mutant: compares stores by their momentary free space, as release 0.2.0 did. Returns a function that undoes it. */
export function useMomentaryScore(): () => void {
  const { isWorthMoving } = View.prototype;
  View.prototype.isWorthMoving = function (this: View, source, target, deltaMib) {
    return this.regionScore(target, deltaMib) <= this.regionScore(source, -deltaMib);
  };
  return () => {
    View.prototype.isWorthMoving = isWorthMoving;
  };
}

/** Runs the model for every seed and the whole product for every twentieth. Returns whether all runs settled. */
export async function checkSettling(
  { from, seeds }: { readonly from: number; readonly seeds: number },
  print: (line: string) => void,
): Promise<boolean> {
  let failed = 0;
  for (let seed = from; seed < from + seeds; seed++) {
    const late = [...lateMovesOnModel(seed), ...(seed % 20 === 0 ? await lateMovesOnProduct(seed) : [])];
    if (late.length === 0) continue;
    failed++;
    print(`seed ${seed}: ${late.length} operators started under a steady load\n  ${late.slice(0, 4).join('\n  ')}`);
    print(`replay: npm run sim -- --settling ${seed}`);
  }
  print(`${seeds - failed} of ${seeds} seeds settled`);
  return failed === 0;
}

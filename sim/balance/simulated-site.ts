/**
 * Runs the trials of `spreading.ts` on the whole product in virtual time. Work takes no time there, so each store's CPU
 * time comes from a model of a slow machine, whose costs deliberately differ from the product's weights.
 */
import { Prng } from '@tessera/base';
import { QUERY_KINDS, type RaftStore, type Replica } from '@tessera/raftstore';
import { CalmCluster } from '../clusters/calm-cluster.ts';
import { StoreRegistry } from '../clusters/product-nodes.ts';
import { onPeers } from '../mutants/mutant-tools.ts';
import { hostOf } from '../world/sim-socket.ts';
import { drawTrial, type Outcome, runTrial } from './spreading.ts';

/** Each simulated request counts as this many, because a load that occupies a store takes too long to simulate. */
const SCALE = 100;
/** In seconds. A get is one key of a point read. */
const COSTS = { get: 15e-6, request: 200e-6, keyRead: 2e-6, keyWritten: 30e-6 };

export async function spreadInSimulator(seed: number): Promise<Outcome> {
  const trial = drawTrial(seed);
  const peers = new Map<RaftStore, Replica[]>();
  const restore = onPeers((peer, store) => {
    peers.set(store, [...(peers.get(store) ?? []), peer]);
    const { stats } = peer;
    Object.defineProperty(stats, 'work', {
      get: () => SCALE * Reflect.get(Object.getPrototypeOf(stats), 'work', stats),
    });
  });
  const prng = new Prng(seed);
  const slowness = Array.from({ length: trial.stores + 1 }, () => 1 + 0.2 * prng.float());
  const ids: number[] = [];
  const cpuSeconds = (index: number): number => {
    let seconds = 0;
    for (const [{ storeId, written }, replicas] of peers) {
      if (storeId !== ids[index]) continue;
      seconds += written.keys * COSTS.keyWritten;
      for (const { stats } of replicas) {
        seconds += stats.keysRead * COSTS.keyRead;
        for (const [kind, count] of stats.queries.entries())
          seconds += count * (QUERY_KINDS[kind] === 'get' ? COSTS.get : COSTS.request);
      }
    }
    return SCALE * seconds * (slowness[index] ?? 1);
  };
  const optionsOf = (machine: number) => ({ cpuSeconds: () => cpuSeconds(machine - 1) });
  const cluster = await CalmCluster.start({
    seed,
    started: trial.stores,
    stores: slowness.map((_, i) => ({ 'server.labels': { host: `h${i}` } })),
    optionsOf,
  });
  const idOf = async (index: number): Promise<number> => {
    const stores = await cluster.wait(cluster.client.pd.getAllStores());
    ids[index] = stores.find(({ address }) => address.startsWith(`${hostOf(index + 1)}:`))?.id ?? 0;
    return ids[index];
  };
  try {
    for (let index = 0; index < trial.stores; index++) await idOf(index);
    return await runTrial(
      {
        client: cluster.client,
        intensity: 1,
        wait: (promise) => cluster.wait(promise),
        pass: (ms) => cluster.pass(ms),
        every: (ms, task) => cluster.every(ms, task),
        http: (path, body, method) => cluster.http(path, body, method),
        idOf,
        cpuSeconds,
        stop: (index) => cluster.wait(cluster.store(index + 1).stopGracefully()),
        start: async (index) => {
          await cluster.wait(cluster.store(index + 1).start(new StoreRegistry(), optionsOf(index + 1)));
          await idOf(index);
        },
      },
      trial,
    );
  } finally {
    restore();
    await cluster.close();
  }
}

/** Returns whether all seeds passed. */
export async function checkSpreading(
  { from, seeds }: { readonly from: number; readonly seeds: number },
  print: (line: string) => void,
): Promise<boolean> {
  let failed = 0;
  for (let seed = from; seed < from + seeds; seed++) {
    const { summary, failures } = await spreadInSimulator(seed);
    print(`seed ${seed}: ${summary}`);
    if (failures.length === 0) continue;
    failed++;
    print(`  ${failures.slice(0, 4).join('\n  ')}\n  replay: npm run sim -- --spreading ${seed}`);
  }
  print(`${seeds - failed} of ${seeds} seeds passed`);
  return failed === 0;
}

/**
 * `npm run bench -- spreading [SEED...]`: the trials of `sim/balance/spreading.ts` on real processes, with the CPU time
 * that the kernel has counted for each store. A seed takes nine minutes. `BENCH_INTENSITY` scales the load.
 */
import { must } from '@tessera/base';
import { connect } from '@tessera/client';
import { drawTrial, type Outcome, runTrial } from '../../sim/balance/spreading.ts';
import { Cluster, type Member, pause } from '../../tests/support/cluster.ts';
import { temporaryDirectory } from '../harness/loaded-cluster.ts';
import type { Row } from '../harness/row.ts';
import { cpuUsOf } from '../harness/server-process.ts';

async function spread(seed: number): Promise<Outcome> {
  const trial = drawTrial(seed);
  await using parts = new AsyncDisposableStack();
  const cluster = await Cluster.start({ directory: temporaryDirectory(parts), stores: trial.stores });
  parts.defer(() => cluster.stop('SIGKILL'));
  await cluster.replicated(3, 60_000);
  const member = (index: number): Member => must(cluster.stores[index], 'the store was started');
  return await runTrial(
    {
      client: parts.use(await connect({ pdEndpoints: cluster.pdEndpoints })),
      intensity: Number(process.env['BENCH_INTENSITY'] ?? 100),
      wait: (promise) => promise,
      pass: pause,
      every: (ms, task) => void parts.use(setInterval(task, ms)),
      http: async <T>(path: string, body?: unknown, method = body === undefined ? 'GET' : 'POST') =>
        (await cluster.ask(path.slice(1), {
          method,
          signal: AbortSignal.timeout(30_000),
          ...(body !== undefined && { body: JSON.stringify(body) }),
        })) as T,
      idOf: (index) => cluster.idOf(member(index)),
      cpuSeconds: (index) => cpuUsOf(member(index).pid) / 1e6,
      stop: (index) => member(index).stop('SIGTERM'),
      start: async (index) => (cluster.stores[index] ?? (await cluster.newStore())).start(),
    },
    trial,
  );
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const failed: string[] = [];
  for (const seed of wanted.length > 0 ? wanted.map(Number) : [1, 2, 3]) {
    const { summary, failures } = await spread(seed);
    console.log(`seed ${seed}: ${summary}`);
    failed.push(...failures.slice(0, 4).map((failure) => `seed ${seed}: ${failure}`));
  }
  if (failed.length > 0) throw new Error(failed.join('\n'));
  return [];
}

/**
 * Compares the cores that the TiKV stores use with those that their successors can use. TiKV spreads all work over thread
 * pools. A Tessera store serves gRPC, raft, transactions and point reads on one thread, so one store for each TiKV store
 * can be too few even on the same machines.
 */
import { describeError, PROCESS_LABEL, plural } from '@tessera/base';
import { type Clock, sleep } from '@tessera/env';
import type { PdAdmin, StoreInfo } from './pd-admin.ts';

const SAMPLE_MS = 2000;
/** An event loop that is busier than this has no headroom for peaks or for the failure of another store. */
const LOOP_CORES = 0.7;
/** The thread pools of TiKV whose work Tessera does on the event loop. */
const LOOP_THREADS = /^tikv_thread_cpu_seconds_total\{.*name="(grpc|raftstore|rs_|apply|sched|store_(writer|read))/;

interface Usage {
  readonly all: number;
  readonly loop: number;
}

/** Adds up the samples of the Prometheus text format whose lines match. */
function sumOf(metrics: string, pattern: RegExp): number {
  const lines = metrics.split('\n').filter((line) => pattern.test(line));
  return lines.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0);
}

/** Returns the cores in use now, or their mean since the store started if that is higher. */
async function usageOf(admin: Pick<PdAdmin, 'metricsOf'>, clock: Clock, store: StoreInfo): Promise<Usage> {
  const before = await admin.metricsOf(store);
  const startMs = clock.monotonicMs();
  await sleep(clock, SAMPLE_MS);
  const after = await admin.metricsOf(store);
  const seconds = (clock.monotonicMs() - startMs) / 1000;
  const upSeconds = Math.max(seconds, clock.wallMs() / 1000 - sumOf(after, /^process_start_time_seconds /));
  const cores = (pattern: RegExp): number =>
    Math.max((sumOf(after, pattern) - sumOf(before, pattern)) / seconds, sumOf(after, pattern) / upSeconds);
  return { all: cores(/^process_cpu_seconds_total /), loop: cores(LOOP_THREADS) };
}

/** Returns a warning for each shortage. Before the new stores exist, it assumes one for each TiKV store. */
export async function describeCpuShortage(
  admin: Pick<PdAdmin, 'metricsOf'>,
  clock: Clock,
  stores: readonly StoreInfo[],
): Promise<string[]> {
  const sources = stores.filter(({ implementation }) => implementation === 'tikv');
  const targets = stores.filter(({ implementation, state }) => implementation === 'tessera' && state === 'Up');
  const processes = new Map(targets.map((store) => [store.labels.get(PROCESS_LABEL) ?? store.id, store]));
  let usages: Usage[];
  let quotas: string[];
  try {
    usages = await Promise.all(sources.map((store) => usageOf(admin, clock, store)));
    quotas = await Promise.all([...processes.values()].map((store) => admin.metricsOf(store)));
  } catch (error) {
    return [`cannot compare the CPU usage of the stores: ${describeError(error)}`];
  }
  const used = (key: keyof Usage): number => usages.reduce((sum, usage) => sum + usage[key], 0);
  const warnings: string[] = [];
  const neededStores = Math.ceil(used('loop') / LOOP_CORES);
  if (neededStores > (targets.length || sources.length)) {
    warnings.push(
      `the TiKV stores use ${used('loop').toFixed(1)} cores for gRPC, raft and transactions, for which a Tessera store has one ` +
        `thread, and the cluster has ${plural(targets.length, 'Tessera store')}: run at least ${neededStores}, with --threads or as further instances`,
    );
  }
  const cores = sumOf(quotas.join('\n'), /^tikv_server_cpu_cores_quota /);
  if (cores > 0 && used('all') > cores) {
    warnings.push(
      `the TiKV stores use ${used('all').toFixed(1)} cores, but the Tessera stores can use at most ${cores}: give them more cores`,
    );
  }
  return warnings;
}

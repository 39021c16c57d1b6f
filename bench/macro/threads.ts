/**
 * `npm run bench -- threads`: one process with 2, 4 and 8 stores (`tessera store --threads N`), limited by the number
 * of cores or selected with `BENCH_THREADS=2,4`. The peer is the same number of single-store processes. Each store
 * leads its own region and has its own load generator, with 64 operations in flight and 100-byte values. Rows such as
 * `get-2` and `put-2` give the CPU time of all threads per operation.
 *
 * Each store shares one core with its load generator:
 *
 *     one store   core 0: store 1, load 1
 *     two         core 0: store 1, load 1     core 1: store 2, load 2
 *
 * Any extra cost per operation therefore comes from what the stores share: caches, memory, garbage collection and the
 * kernel. The lines above the table show the resulting speedup on n cores, and extrapolate it to more cores with
 * Gunther's scalability law, n / (1 + s (n - 1)), where s is the shared fraction. They give the median and the worst
 * quartile of the rounds. A shared disk shows in the latency of puts (p50), not in their CPU time.
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { must } from '@tessera/base';
import { Program } from '../../tests/integration/program.ts';
import { unusedPort } from '../../tests/support/cluster.ts';
import { BenchUnavailable, type Figures, median, quantile, type Row, row, summary } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { threadCpuUsOf } from '../harness/server-process.ts';
import { Loader } from './kv-load/contenders.ts';

const SHAPE = { connections: 4, inFlight: 16, valueBytes: 100 };
const ROUNDS = scaled(20);
const WINDOW_MS = 500;
const WARM_UP_WINDOW_MS = 1500;
/**
 * Above this share of CPU time, V8 is still compiling hot code, which is not a cost of the operations. Garbage
 * collection stays below it.
 */
const COMPILING_SHARE_MAX = 0.06;
const WARM_UP_WINDOWS_MIN = scaled(3);
const WARM_UP_WINDOWS_MAX = scaled(14);
const PLACED_MS = 60_000;
const VERBS = ['get', 'put'] as const;
const PD = 'placement driver';
/** Core counts to extrapolate to on smaller machines. */
const MANY = [4, 8, 16];

/** Disables the scheduling of regions. */
const PD_CONFIG = `[schedule]
leader-schedule-limit = 0
region-schedule-limit = 0
hot-region-schedule-limit = 0
merge-schedule-limit = 0
[replication]
max-replicas = 1
`;
/**
 * A store flushes soon after a region moves away. Make all stores flush, or some would read from SST files and others,
 * more cheaply, from memtables.
 */
const STORE_CONFIG = `[storage]
flush-interval = "2s"
[split]
region-cpu-overload-threshold-ratio = 0
qps-threshold = 1000000000
byte-threshold = "1TB"
`;

export async function run(): Promise<Row[]> {
  const cores = availableParallelism();
  const wanted = process.env['BENCH_THREADS']?.split(',').map(Number) ?? [2, 4, 8].filter((count) => count <= cores);
  if (wanted.length === 0) throw new BenchUnavailable('this machine has one core');
  const rows: Row[] = [];
  for (const stores of wanted) rows.push(...(await compare(stores)));
  return rows;
}

async function compare(stores: number): Promise<Row[]> {
  await using one = await Host.start(1, 1);
  await using threads = await Host.start(1, stores);
  await using processes = await Host.start(stores, 1);
  const hosts = [one, threads, processes];
  const rows: Row[] = [];
  for (const verb of VERBS) {
    for (const host of hosts) await host.warmUp(verb);
    const windows: Figures[][] = hosts.map(() => []);
    for (let round = 0; round < ROUNDS; round++) {
      // The cores of a virtual machine differ in speed.
      one.pin(Math.floor(round / 2) % stores);
      // Each contender follows each of the other two equally often.
      const order = round % 2 === 0 ? [0, 1, 2] : [0, 2, 1];
      for (const i of order) windows[i]?.push(await must(hosts[i], 'three hosts').window(verb, WINDOW_MS));
    }
    const [alone = [], ours = [], peer = []] = windows;
    rows.push(row(`${verb}-${stores}`, summary(ours), `${stores} processes`, summary(peer)));
    printScaling(`${verb}, ${stores} threads`, stores, alone, ours);
    printScaling(`${verb}, ${stores} processes`, stores, alone, peer);
    for (const host of hosts) console.log(`${verb}, ${host.name}: ${host.parts()}`);
  }
  return rows;
}

/** Compares adjacent windows, which other load on the machine affects equally. */
function printScaling(name: string, stores: number, one: readonly Figures[], all: readonly Figures[]): void {
  const costRatios = all.map(({ cpuUsPerOp }, i) => cpuUsPerOp / must(one[i], 'a window of each round').cpuUsPerOp);
  const speedup = (cores: number, quarter: number): string => {
    const shared = Math.max(0, (quantile(costRatios, quarter) - 1) / (stores - 1));
    return (cores / (1 + shared * (cores - 1))).toFixed(1);
  };
  const [alone, together] = [summary(one), summary(all)];
  const more = MANY.filter((cores) => cores > stores).map(
    (cores) => `${cores}: ${speedup(cores, 0.5)} (${speedup(cores, 0.75)})`,
  );
  console.log(
    `${name}: ${(stores / median(costRatios)).toFixed(2)} times one store by CPU, ${(together.opsPerSec / alone.opsPerSec).toFixed(2)} by rate; more cores ${more.join(', ')}; p50 ${alone.p50Ms.toFixed(1)} -> ${together.p50Ms.toFixed(1)} ms`,
  );
}

/** A placement driver, and processes with stores, each with a region and a load. */
class Host implements AsyncDisposable {
  readonly #directory = mkdtempSync(join(tmpdir(), 'tessera-bench-threads-'));
  readonly #threads: number;
  readonly #loaders: readonly Loader[];
  #pd!: Program;
  readonly #stores: Program[] = [];
  #pdPort = 0;
  /** CPU microseconds per operation in the last window, by thread name. */
  #parts = new Map<string, number>();

  private constructor(processes: number, threads: number) {
    this.#threads = threads;
    this.#loaders = Array.from({ length: processes * threads }, () => new Loader());
  }

  static async start(processes: number, threads: number): Promise<Host> {
    const host = new Host(processes, threads);
    try {
      await host.#start();
      return host;
    } catch (error) {
      await host[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #start(): Promise<void> {
    const directory = this.#directory;
    mkdirSync(directory, { recursive: true });
    this.#pdPort = await unusedPort();
    const peerPort = await unusedPort();
    const configs = { pd: join(directory, 'pd.toml'), store: join(directory, 'store.toml') };
    writeFileSync(configs.pd, PD_CONFIG);
    writeFileSync(configs.store, STORE_CONFIG);
    const urls = ['--client-urls', `http://127.0.0.1:${this.#pdPort}`, '--peer-urls', `http://127.0.0.1:${peerPort}`];
    this.#pd = new Program(['pd', ...urls, '--data-dir', join(directory, 'pd'), '--config', configs.pd, '-L', 'warn']);
    await this.#pd.waitFor(/^ready: /m);
    const ready = new RegExp(`(ready: store \\d+ [^\\n]*\\n){${this.#threads}}`);
    const ids: number[] = [];
    for (let i = 0; ids.length < this.#loaders.length; i++) {
      const program = new Program([
        'store',
        '--threads',
        String(this.#threads),
        '--pd',
        `127.0.0.1:${this.#pdPort}`,
        '--addr',
        '127.0.0.1:0',
        '--status-addr',
        '',
        '--data-dir',
        join(directory, `stores${i}`),
        '--config',
        configs.store,
        '-L',
        'warn',
      ]);
      this.#stores.push(program);
      const [text] = await program.waitFor(ready);
      ids.push(...[...text.matchAll(/store (\d+) /g)].map(([, id]) => Number(id)));
    }
    this.pin();
    await this.#place(ids);
    await Promise.all(this.#loads((loader, contender) => loader.fill(contender, 'tikv-put', SHAPE)));
  }

  /** Store i and its load generator share core `first + i`. Helper threads run on any free core. */
  pin(first = 0): void {
    const loops = this.#stores.flatMap(({ child: { pid = -1 } }) =>
      this.#threads === 1 ? [pid] : storeThreads(pid, this.#threads),
    );
    for (const [i, loader] of this.#loaders.entries()) {
      const core = String((first + i) % availableParallelism());
      spawnSync('taskset', ['-pc', core, String(loops[i])]);
      spawnSync('taskset', ['-apc', core, String(loader.pid)]);
    }
  }

  /** Gives each store a region, by splitting at the workload prefixes and moving the regions. */
  async #place(stores: readonly number[]): Promise<void> {
    const cuts = stores.map((_, i) => Buffer.from(prefixOf(i)).toString('hex').toUpperCase());
    const endMs = performance.now() + PLACED_MS;
    for (; performance.now() < endMs; await new Promise((resolve) => setTimeout(resolve, 200))) {
      const regions = await this.#regions();
      let placed = 0;
      for (const [i, cut] of cuts.entries()) {
        const region = regions.findLast(({ start_key }) => start_key <= cut);
        if (region === undefined) continue;
        if (region.start_key !== cut) {
          await this.#order({ name: 'split-region', region_id: region.id, policy: 'usekey', keys: [cut] });
        } else if (region.leader?.store_id !== stores[i]) {
          await this.#order({ name: 'transfer-region', region_id: region.id, to_store_ids: [stores[i]] });
        } else placed++;
      }
      if (placed === stores.length) return;
    }
    throw new Error('the regions did not move to their stores');
  }

  async #regions(): Promise<readonly { id: number; start_key: string; leader?: { store_id?: number } }[]> {
    const response = await fetch(`http://127.0.0.1:${this.#pdPort}/pd/api/v1/regions`);
    const { regions = [] } = (await response.json()) as { regions?: [] };
    return (regions as { id: number; start_key: string }[]).toSorted((a, b) => (a.start_key < b.start_key ? -1 : 1));
  }

  /** Adds an operator. PD rejects it while another is in progress, and the caller then retries. */
  async #order(operator: object): Promise<void> {
    const body = JSON.stringify(operator);
    await (await fetch(`http://127.0.0.1:${this.#pdPort}/pd/api/v1/operators`, { method: 'POST', body })).text();
  }

  #loads<T>(work: (loader: Loader, contender: Parameters<Loader['fill']>[0]) => Promise<T>): Promise<T>[] {
    return this.#loaders.map((loader, i) => {
      const target = { kind: 'tikv', pdPort: this.#pdPort, prefix: prefixOf(i) } as const;
      return work(loader, { name: `store ${i + 1}`, target, cpuUs: () => 0, stop: async () => {} });
    });
  }

  get name(): string {
    return `${this.#stores.length} x ${this.#threads}`;
  }

  parts(): string {
    const parts = [...this.#parts].filter(([, us]) => us >= 0.05);
    return parts.map(([name, us]) => `${name} ${us.toFixed(2)}`).join(', ');
  }

  async warmUp(verb: (typeof VERBS)[number]): Promise<void> {
    for (let i = 1; i <= WARM_UP_WINDOWS_MAX; i++) {
      const { cpuUsPerOp } = await this.window(verb, WARM_UP_WINDOW_MS);
      const compiling = (this.#parts.get('V8Worker') ?? 0) / cpuUsPerOp;
      if (i >= WARM_UP_WINDOWS_MIN && compiling < COMPILING_SHARE_MAX) return;
    }
  }

  /** Returns the CPU time of all stores per operation, and their combined throughput. */
  async window(verb: (typeof VERBS)[number], ms: number): Promise<Figures> {
    const before = this.#cpu();
    const each = await Promise.all(this.#loads((loader, to) => loader.window(to, `tikv-${verb}`, SHAPE, ms)));
    const after = this.#cpu();
    const opsPerSec = each.reduce((sum, one) => sum + one.opsPerSec, 0);
    const operations = (opsPerSec * ms) / 1000;
    this.#parts = new Map([...after].map(([name, us]) => [name, (us - (before.get(name) ?? 0)) / operations]));
    let cpuUsPerOp = 0;
    for (const [name, us] of this.#parts) if (name !== PD) cpuUsPerOp += us;
    return {
      cpuUsPerOp,
      opsPerSec,
      p50Ms: median(each.map(({ p50Ms }) => p50Ms)),
      p99Ms: Math.max(...each.map(({ p99Ms }) => p99Ms)),
    };
  }

  #cpu(): Map<string, number> {
    const found = new Map<string, number>();
    const add = (name: string, us: number): void => void found.set(name, (found.get(name) ?? 0) + us);
    for (const { child } of this.#stores) for (const [name, us] of threadCpuUsOf(child.pid ?? -1)) add(name, us);
    for (const us of threadCpuUsOf(this.#pd.child.pid ?? -1).values()) add(PD, us);
    return found;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const loader of this.#loaders) loader.stop();
    await Promise.all(this.#stores.map((store) => store.stop('SIGTERM')));
    await this.#pd?.stop('SIGTERM');
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** Returns the first threads that a process started, in start order. */
function storeThreads(pid: number, count: number): number[] {
  const threads = readdirSync(`/proc/${pid}/task`)
    .map(Number)
    .toSorted((a, b) => a - b);
  return threads
    .filter((id) => readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8').startsWith('WorkerThread'))
    .slice(0, count);
}

function prefixOf(store: number): string {
  return `t${String.fromCharCode(0x61 + store)}/`;
}

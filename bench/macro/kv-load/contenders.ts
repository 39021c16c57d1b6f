/**
 * Starts the Tessera and etcd servers of a benchmark, each with its own directory, and requests measurement windows
 * from the load generator.
 */
import { type ChildProcess, fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, type ClusterOptions, unusedPort } from '../../../tests/support/cluster.ts';
import { unpackRelease } from '../../../tests/support/release.ts';
import { BenchUnavailable, type Figures, type Row, row, summary } from '../../harness/row.ts';
import { cpuUsOf, type ServerProcess, startServer } from '../../harness/server-process.ts';
import type { Kind, Load, LoadResult, Target } from './load.ts';

const REPLICATED_MS = 90_000;
const TRIES = 3;
const FILL_PAUSE_MS = 3000;

export interface Contender {
  readonly name: string;
  readonly target: Target;
  /** Returns the CPU time of all of the contender's processes. */
  cpuUs(): number;
  readonly pids?: readonly number[];
  readonly stores?: readonly { readonly pid: number; readonly statusAddress: string }[];
  /** Changes a configuration key on every running store. */
  configure?(key: string, value: boolean): Promise<void>;
  stop(): Promise<void>;
}

export interface Shape {
  readonly connections: number;
  readonly inFlight: number;
  readonly valueBytes: number;
  readonly pauseMs?: number;
}

const NO_LOAD_SPLITS =
  '[split]\nregion-cpu-overload-threshold-ratio = 0.0\nqps-threshold = 1000000000\nbyte-threshold = "1TB"\n';
/** The load generator uses a single region, so both load-based and size-based splits are disabled. */
export const ONE_REGION = `${NO_LOAD_SPLITS}[coprocessor]
region-split-size = "10GB"
region-max-size = "15GB"
region-split-keys = 1000000000
region-max-keys = 1500000000
`;

/** Waits until every region has all its replicas. */
export async function startOurs(options: ClusterOptions, name = 'tessera'): Promise<Contender> {
  const cluster = await Cluster.start({ storeConfig: NO_LOAD_SPLITS, ...options });
  await cluster.replicated(options.stores, REPLICATED_MS);
  const pids = cluster.members.map((member) => member.pid);
  return {
    name,
    target: { kind: 'tikv', pdPort: cluster.pd.port },
    pids,
    stores: cluster.stores,
    cpuUs: () => pids.reduce((sum, pid) => sum + cpuUsOf(pid), 0),
    async configure(key, value) {
      for (const { statusAddress } of cluster.stores) {
        const body = JSON.stringify({ [key]: value });
        const response = await fetch(`http://${statusAddress}/config?persist=false`, { method: 'POST', body });
        if (!response.ok) throw new Error(`${key} cannot be changed: ${response.status} ${await response.text()}`);
      }
    },
    stop: () => cluster.stop(),
  };
}

/** Starts Tessera's stores and PD as built from `commit`. */
async function startRelease(directory: string, nodes: number, commit: string): Promise<Contender> {
  const main = unpackRelease(commit, join(directory, 'release'));
  return await startOurs(
    { directory, stores: nodes, status: true, storeConfig: ONE_REGION, mainOf: () => main },
    commit,
  );
}

async function startEtcd(directory: string, nodes: number): Promise<Contender> {
  const version = spawnSync('etcd', ['--version'], { encoding: 'utf8' }).stdout?.split('\n')[0];
  if (version === undefined) throw new BenchUnavailable('etcd is missing: apt-get install etcd-server');
  const members: { readonly name: string; readonly port: number; readonly peerUrl: string }[] = [];
  for (let i = 0; i < nodes; i++) {
    members.push({ name: `e${i}`, port: await unusedPort(), peerUrl: `http://127.0.0.1:${await unusedPort()}` });
  }
  const initial = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  const started: Promise<ServerProcess>[] = members.map(async ({ name, port, peerUrl }) => {
    const clientUrl = `http://127.0.0.1:${port}`;
    const args = [
      ['--name', name, '--data-dir', join(directory, `etcd-${name}`), '--initial-cluster', initial],
      ['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
      ['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl],
    ].flat();
    const ready = /ready to serve client requests|serving (insecure )?client requests/;
    return (await startServer('etcd', args, ready)).server;
  });
  const servers = await Promise.all(started);
  return {
    name: version.toLowerCase().replace(' version:', ''),
    target: { kind: 'etcd', ports: members.map(({ port }) => port) },
    cpuUs: () => servers.reduce((sum, server) => sum + server.cpuUs(), 0),
    async stop() {
      await Promise.all(servers.map((server) => server.stop()));
    },
  };
}

interface WindowFigures extends Figures {
  readonly locks: LoadResult['locks'];
}

/** The load generator process. */
export class Loader {
  readonly #process: ChildProcess = fork(join(import.meta.dirname, 'process.ts'));

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  stop(): void {
    this.#process.kill();
  }

  /** Writes every key once, and starts over if the leader changes. */
  async fill(contender: Contender, kind: Kind, shape: Shape): Promise<void> {
    await this.#again(contender, FILL_PAUSE_MS, () =>
      this.#ask({ ...shape, target: contender.target, kind, ms: 0, fill: true }),
    );
  }

  /** Measures one window, and repeats it if the leader changes. */
  async window(contender: Contender, kind: Kind, shape: Shape, ms: number): Promise<WindowFigures> {
    return await this.#again(contender, ms, async () => {
      const before = contender.cpuUs();
      const result = await this.#ask({ ...shape, target: contender.target, kind, ms });
      return {
        cpuUsPerOp: (contender.cpuUs() - before) / result.operations,
        opsPerSec: (result.operations * 1000) / result.elapsedMs,
        p50Ms: result.p50Ms,
        p99Ms: result.p99Ms,
        locks: result.locks,
      };
    });
  }

  async #again<T>(contender: Contender, pauseMs: number, attempt: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await attempt();
      } catch (error) {
        if (tries === TRIES) throw error;
        console.log(`${contender.name}: ${String(error)}; again`);
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    }
  }

  async #ask(request: Load): Promise<LoadResult> {
    const answer = once(this.#process, 'message');
    this.#process.send(request);
    const [result] = (await answer) as [LoadResult | { readonly problem: string }];
    if ('problem' in result) throw new Error(`${request.kind}: ${result.problem}`);
    return result;
  }
}

/** A commit of this repository to compare with instead of etcd. */
const COMMIT = process.env['BENCH_BESIDE'];

/** Starts both, lets `use` measure, and stops them. */
export async function withContenders<T>(
  nodes: number,
  use: (loader: Loader, ours: Contender, peer: Contender) => Promise<T>,
): Promise<T> {
  return await withBoth(
    (directory) => startOurs({ directory, stores: nodes, status: true, storeConfig: ONE_REGION }),
    (directory) => (COMMIT === undefined ? startEtcd(directory, nodes) : startRelease(directory, nodes, COMMIT)),
    use,
  );
}

async function withBoth<T>(
  startOne: (directory: string) => Promise<Contender>,
  startPeer: (directory: string) => Promise<Contender>,
  use: (loader: Loader, ours: Contender, peer: Contender) => Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  await using parts = new AsyncDisposableStack();
  parts.defer(() => rmSync(directory, { recursive: true, force: true }));
  const loader = new Loader();
  parts.defer(() => loader.stop());
  const peer = await startPeer(join(directory, 'peer'));
  parts.defer(() => peer.stop());
  const ours = await startOne(join(directory, 'ours'));
  parts.defer(() => ours.stop());
  return await use(loader, ours, peer);
}

export interface Match {
  readonly name: string;
  readonly ours: Kind;
  readonly peer: Kind;
  readonly shape: Shape;
}

const WINDOWS = 5;
const WINDOW_MS = 1500;
/**
 * The warm-up time for each row. V8 needs about 20 seconds of load to compile a store's hot code, so use that much to
 * measure a long-running server.
 */
const WARM_UP_MS = Number(process.env['BENCH_WARM_SECS'] ?? 2) * 1000;

/** Returns the peer's workload, which equals Tessera's if the peer is another Tessera commit. */
export function peerKind({ target }: Contender, ours: Kind, peer: Kind): Kind {
  return target.kind === 'tikv' ? ours : peer;
}

/** Alternates the windows, so that other load on the machine affects both contenders. */
export async function measure(match: Match, loader: Loader, ours: Contender, peer: Contender): Promise<Row> {
  const taken: [Figures[], Figures[]] = [[], []];
  const { shape } = match;
  const kind = peerKind(peer, match.ours, match.peer);
  await loader.window(ours, match.ours, shape, WARM_UP_MS);
  await loader.window(peer, kind, shape, WARM_UP_MS);
  for (let i = 0; i < WINDOWS; i++) {
    taken[0].push(await loader.window(ours, match.ours, shape, WINDOW_MS));
    taken[1].push(await loader.window(peer, kind, shape, WINDOW_MS));
  }
  return row(match.name, summary(taken[0]), peer.name, summary(taken[1]));
}

const IN_MEMORY = 'pessimistic-txn.in-memory';

/**
 * Measures pessimistic transactions with in-memory locks and with locks replicated through Raft on one cluster, and the
 * peer, in alternating windows. Returns three rows: each lock mode against the peer, then the two modes against each
 * other with the latencies of the lock requests only.
 */
export async function measureLocks(match: Match, loader: Loader, ours: Contender, peer: Contender): Promise<Row[]> {
  const { name, shape } = match;
  const inMemory: WindowFigures[] = [];
  const written: WindowFigures[] = [];
  const others: Figures[] = [];
  for (let i = -1; i < WINDOWS; i++) {
    const ms = i < 0 ? WARM_UP_MS : WINDOW_MS;
    const kept = await loader.window(ours, match.ours, shape, ms);
    await ours.configure?.(IN_MEMORY, false);
    const logged = await loader.window(ours, match.ours, shape, ms);
    await ours.configure?.(IN_MEMORY, true);
    const other = await loader.window(peer, peerKind(peer, match.ours, match.peer), shape, ms);
    if (i < 0) continue;
    inMemory.push(kept);
    written.push(logged);
    others.push(other);
  }
  const locksOf = (windows: readonly WindowFigures[]): Figures =>
    summary(windows.map(({ locks, ...figures }) => ({ ...figures, ...locks })));
  return [
    row(name, summary(inMemory), peer.name, summary(others)),
    row(`${name}-written`, summary(written), peer.name, summary(others)),
    row(`${name}-locks`, locksOf(inMemory), 'locks that go through raft', locksOf(written)),
  ];
}

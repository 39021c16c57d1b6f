/** A row of `bench -- effects`, and the clusters, loads and counters that the rows share. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { must } from '@tessera/base';
import { type Client, type ConnectOptions, connect } from '@tessera/client';
import { Program } from '../../../tests/integration/program.ts';
import { Cluster, type ClusterOptions, type Member, pause } from '../../../tests/support/cluster.ts';
import { eventually } from '../../../tests/support/eventually.ts';
import { ROOT } from '../../../tools/house.ts';
import { temporaryDirectory } from '../../harness/loaded-cluster.ts';
import { median } from '../../harness/row.ts';

export const MAIN: string = process.env['BENCH_MAIN'] ?? join(ROOT, 'dist/main.js');
export const MIB: number = 2 ** 20;
export const TIMEOUT_MS = 90_000;

/** One number for each quantity that the row names, or one that applies to all of them. */
export type Figure = number | readonly number[];
type Sides<T> = readonly [withFeature: T, baseline: T];

export interface Effect {
  readonly name: string;
  readonly feature: string;
  /** Each quantity with its unit, the load, and the thresholds that were lowered. It gets its own line in the table. */
  readonly measured: string | readonly string[];
  readonly baseline: string;
  /** The rows of a lane run one after the other, and the lanes run concurrently. Only rows that mostly wait name one. */
  readonly lane?: 'waiting' | `learning ${string}`;
  /** `parts` is disposed of when the row ends. */
  measure(parts: AsyncDisposableStack): Promise<Sides<Figure>>;
}

type Side = (parts: AsyncDisposableStack, isOn: boolean) => Promise<Figure>;

async function measureSide(side: Side, isOn: boolean): Promise<Figure> {
  await using parts = new AsyncDisposableStack();
  return await side(parts, isOn);
}

/** Measures with the feature and then without it, each time with new resources. */
export function onAndOff(side: Side): Effect['measure'] {
  return async () => [await measureSide(side, true), await measureSide(side, false)];
}

/** Measures both sides at the same time. If one fails, the other still ends before the next row starts. */
export function sideBySide(side: Side): Effect['measure'] {
  return async () => {
    const sides = [measureSide(side, true), measureSide(side, false)] as const;
    await Promise.allSettled(sides);
    return await Promise.all(sides);
  };
}

/** Returns the medians of three alternating windows, after one that warms up. */
export async function alternating(window: (isOn: boolean) => Promise<number>): Promise<Sides<number>> {
  const [on, off]: [number[], number[]] = [[], []];
  for (let i = 0; i < 4; i++) {
    on.push(await window(true));
    off.push(await window(false));
  }
  return [median(on.slice(1)), median(off.slice(1))];
}

/** Joins several quantities into one row. */
export function joined(...quantities: Sides<number>[]): Sides<Figure> {
  return [quantities.map(([on]) => on), quantities.map(([, off]) => off)];
}

/** PD's configuration for rows in which regions must stay where they are. */
const NO_BALANCING = `schedule.leader-schedule-limit = 0
schedule.region-schedule-limit = 0
schedule.hot-region-schedule-limit = 0
`;

export interface Started {
  readonly cluster: Cluster;
  readonly client: Client;
  /** The first store, which leads all regions unless they are balanced. */
  readonly store: Member;
  readonly directory: string;
}

interface StartOptions extends Partial<ClusterOptions> {
  readonly replicas?: number;
  readonly clientOptions?: Partial<ConnectOptions>;
}

/** Starts the built servers, by default one store without balancing. Configurations must begin with dotted keys. */
export async function start(parts: AsyncDisposableStack, options: StartOptions = {}): Promise<Started> {
  const { stores = 1, replicas = Math.min(3, stores), storeConfig = '', pdConfig = NO_BALANCING } = options;
  const directory = temporaryDirectory(parts);
  const cluster = parts.use(
    await Cluster.start({
      status: true,
      mainOf: () => MAIN,
      ...options,
      directory,
      stores,
      storeConfig: `storage.reserve-space = "0KiB"\n${storeConfig}`,
      pdConfig: `replication.max-replicas = ${replicas}\n${pdConfig}`,
    }),
  );
  await cluster.replicated(replicas, TIMEOUT_MS);
  const { pdEndpoints } = cluster;
  const client = parts.use(await connect({ pdEndpoints, timeoutMs: TIMEOUT_MS, ...options.clientOptions }));
  return { cluster, client, store: must(cluster.stores[0], 'the cluster has a store'), directory };
}

/** Changes settings of a running store. */
export async function configure({ statusAddress }: Member, settings: object): Promise<void> {
  const response = await fetch(`http://${statusAddress}/config`, { method: 'POST', body: JSON.stringify(settings) });
  if (!response.ok) throw new Error(`the store rejected ${JSON.stringify(settings)}: ${await response.text()}`);
}

/** Runs `tessera NAME --pd ADDRESS ARGS`. */
export function command({ pd }: Cluster, name: string, ...args: string[]): Promise<string> {
  return new Program([name, '--pd', pd.address, ...args], [], MAIN).succeeds();
}

export const times = <T>(length: number, each: (i: number) => T): T[] => Array.from({ length }, (_, i) => each(i));
export const sum = (values: readonly number[]): number => values.reduce((total, each) => total + each, 0);

/** Makes `count` calls, of which `callers` are in flight. */
export async function repeat(count: number, callers: number, call: (i: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  await Promise.all(
    times(callers, async () => {
      while (next < count) await call(next++);
    }),
  );
}

/** Keeps `callers` calls in flight until `work` ends. Rejects then if a call has failed. */
export async function underLoad<T>(
  callers: number,
  call: (i: number) => Promise<unknown>,
  work: () => Promise<T>,
): Promise<T> {
  let [next, isOver] = [0, false];
  const load = Promise.allSettled(
    times(callers, async () => {
      while (!isOver) await call(next++);
    }),
  );
  const result = await work().finally(() => {
    isOver = true;
  });
  for (const caller of await load) if (caller.status === 'rejected') throw caller.reason;
  return result;
}

/** Returns by how much a counter grows during `work`. */
export async function growth(counter: () => number | Promise<number>, work: () => Promise<unknown>): Promise<number> {
  const before = await counter();
  await work();
  return (await counter()) - before;
}

export const elapsedMs = (work: () => Promise<unknown>): Promise<number> => growth(() => performance.now(), work);

/** Returns the median latency of calls that start at a fixed rate, so that a stall delays its share of them. */
export async function medianMs(call: () => Promise<unknown>): Promise<number> {
  return median(await Promise.all(times(60, (i) => pause(37 * i).then(() => elapsedMs(call)))));
}

/** Returns a figure when it has reached its goal, or else after a minute, so that the row shows the failure. */
export async function settled(
  figure: () => number | Promise<number>,
  isGoal: (figure: number) => boolean,
): Promise<number> {
  await eventually(async () => isGoal(await figure()), { timeoutMs: 60_000, pauseMs: 1000 }).catch(() => {});
  return await figure();
}

/** Returns the sum of the stores' series that begin with `prefix`. */
export async function metric(stores: readonly Member[], prefix: string): Promise<number> {
  const pages = await Promise.all(
    stores.map(async (one) => (await fetch(`http://${one.statusAddress}/metrics`)).text()),
  );
  const series = pages.flatMap((page) => page.split('\n')).filter((line) => line.startsWith(prefix));
  if (series.length === 0) throw new Error(`no store has the metric ${prefix}`);
  return sum(series.map((line) => Number(line.split(' ').at(-1))));
}

/** Returns the size of the member's files whose paths match. */
export function filesMib({ dataDir }: Member, pattern: RegExp): number {
  const paths = readdirSync(dataDir, { recursive: true, encoding: 'utf8' }).filter((path) => pattern.test(path));
  return sum(paths.map((path) => statSync(join(dataDir, path), { throwIfNoEntry: false })?.size ?? 0)) / MIB;
}

/** Returns the CPU time of the main thread, which excludes that of V8's compiler. */
export function eventLoopUs({ pid }: Member): number {
  return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1000;
}

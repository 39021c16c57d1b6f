/**
 * `npm run bench -- insight [ROW...]`: the overhead of observability. The three-store cluster of `rawkv` and `txn` runs
 * alternately with and without the measured feature, in the same processes. `BENCH_STORES=1` uses one store.
 *
 * - details-get, details-1pc, details-2pc, details-pessimistic: responses with and without `exec_details_v2`. The
 *   leader switches every 20 ms. CPU time is the leader's per request, and `cost` is relative to the whole cluster's.
 * - profiles-raw-get, profiles-raw-put, profiles-get, profiles-1pc, profiles-2pc, profiles-pessimistic: continuous CPU
 *   profiling and allocation sampling in all servers, at 60 times the usual frequency. `cost` is 1/60 of the
 *   difference.
 * - both-get, both-1pc and so on: the sum of the two, where both were measured.
 *
 * There are 64 operations in flight. `BENCH_PAIRS` sets the number of window pairs. `cost` is the median of the pairs,
 * with its 95% confidence interval.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exactCpuUsOf, type Pair, pairedChange } from '../harness/paired.ts';
import { type Change, type Figures, median, type Row, round, row, summary } from '../harness/row.ts';
import { type Contender, Loader, ONE_REGION, startOurs } from './kv-load/contenders.ts';
import type { Kind } from './kv-load/load.ts';
import { type Measured, PROFILES_TIMES, ROUND_MS, type Rounds } from './kv-load/toggles.ts';

const SHAPE = { connections: 4, inFlight: 16, valueBytes: 100 };
const TOGGLES = join(import.meta.dirname, 'kv-load/toggles-preload.ts');
const STORES = Number(process.env['BENCH_STORES'] ?? 3);
const PAIRS = { details: 2000, profiles: 20 } as const;
const PROFILES_WINDOW_MS = 1000;
const WARM_UP_MS = 4000;

interface Case {
  readonly name: string;
  readonly kind: Kind;
  readonly measured: Measured;
}

const CASES: readonly Case[] = [
  { name: 'details-get', kind: 'txn-get', measured: 'details' },
  { name: 'details-1pc', kind: 'txn-1pc', measured: 'details' },
  { name: 'details-2pc', kind: 'txn-2pc', measured: 'details' },
  { name: 'details-pessimistic', kind: 'txn-pessimistic', measured: 'details' },
  { name: 'profiles-raw-get', kind: 'tikv-get', measured: 'profiles' },
  { name: 'profiles-raw-put', kind: 'tikv-put', measured: 'profiles' },
  { name: 'profiles-get', kind: 'txn-get', measured: 'profiles' },
  { name: 'profiles-1pc', kind: 'txn-1pc', measured: 'profiles' },
  { name: 'profiles-2pc', kind: 'txn-2pc', measured: 'profiles' },
  { name: 'profiles-pessimistic', kind: 'txn-pessimistic', measured: 'profiles' },
];

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const chosen = CASES.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
  const rows: Row[] = [];
  for (const [measured, cases] of Map.groupBy(chosen, (one) => one.measured))
    rows.push(...(await group(measured, cases)));
  const details = rows.filter(({ name }) => name.startsWith('details-'));
  return [...rows, ...details.flatMap((one) => both(one, rows))];
}

/** The two costs are measured separately, so their errors are combined as independent errors. */
function both(details: Row, rows: readonly Row[]): Row[] {
  const one = details.cost;
  const other = rows.find(({ name }) => name === details.name.replace('details-', 'profiles-'))?.cost;
  if (one === undefined || other === undefined) return [];
  const percent = one.percent + other.percent;
  const low = percent - Math.hypot(one.percent - one.low, other.percent - other.low);
  const high = percent + Math.hypot(one.high - one.percent, other.high - other.percent);
  const cost = scaled({ percent, low, high, pairs: one.pairs + other.pairs }, 1);
  return [{ ...details, name: details.name.replace('details-', 'both-'), cost }];
}

async function group(measured: Measured, cases: readonly Case[]): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  await using parts = new AsyncDisposableStack();
  parts.defer(() => rmSync(directory, { recursive: true, force: true }));
  const loader = new Loader();
  parts.defer(() => loader.stop());
  const roundsFile = join(directory, 'rounds.json');
  const within = [
    'env',
    `NODE_OPTIONS=--import=${TOGGLES}`,
    `BENCH_TOGGLE=${measured}`,
    `BENCH_ROUNDS_FILE=${roundsFile}`,
  ];
  // Disables the built-in continuous profiling.
  const pdConfig = '[profiling]\nsize-limit = 0\n';
  const storeConfig = ONE_REGION + pdConfig;
  const places = Array.from({ length: 1 + STORES }, () => ({ host: '127.0.0.1', within }));
  const ours = await startOurs({ directory, stores: STORES, status: true, places, storeConfig, pdConfig });
  parts.defer(() => ours.stop());
  await loader.fill(ours, 'tikv-put', SHAPE);
  await loader.fill(ours, 'txn-1pc', SHAPE);
  const pids = (ours.stores ?? []).map(({ pid }) => pid);
  const rows: Row[] = [];
  for (const one of cases) {
    const before = pids.map(exactCpuUsOf);
    await loader.window(ours, one.kind, SHAPE, WARM_UP_MS);
    const used = pids.map((pid, i) => exactCpuUsOf(pid) - (before[i] ?? 0));
    const leader = pids.filter((_, i) => used[i] === Math.max(...used));
    await using toggle = new Toggle(measured === 'details' ? leader : (ours.pids ?? []));
    const pairs = Number(process.env['BENCH_PAIRS'] ?? PAIRS[measured]);
    if (measured === 'details') rows.push(await measureDetails(one, pairs, loader, ours, toggle, roundsFile));
    else rows.push(await measureProfiles(one, pairs, loader, ours, toggle));
  }
  return rows;
}

/** The leader switches the feature on and off automatically during one long window. */
async function measureDetails(
  { name, kind }: Case,
  pairs: number,
  loader: Loader,
  ours: Contender,
  toggle: Toggle,
  roundsFile: string,
): Promise<Row> {
  await toggle.set(true);
  const [leaderUs, clusterUs] = [toggle.cpuUs(), ours.cpuUs()];
  const window = await loader.window(ours, kind, SHAPE, 2 * pairs * ROUND_MS);
  const share = (toggle.cpuUs() - leaderUs) / (ours.cpuUs() - clusterUs);
  await toggle.set(false);
  while (!existsSync(roundsFile)) await new Promise((resolve) => setTimeout(resolve, 10));
  const rounds = JSON.parse(readFileSync(roundsFile, 'utf8')) as Rounds;
  rmSync(roundsFile);
  const paired = rounds.without.slice(0, pairs).map((without, i): Pair => [rounds.with[i] ?? 0, without]);
  const figures = (of: readonly number[]): Figures => ({ ...window, cpuUsPerOp: round(median(of), 4) });
  const rows = row(name, summary([figures(rounds.with)]), 'without details', summary([figures(rounds.without)]));
  return { ...rows, cost: scaled(pairedChange(paired), share) };
}

function scaled({ percent, low, high, pairs }: Change, factor: number): Change {
  const part = (value: number): number => round(value * factor, 2);
  return { percent: part(percent), low: part(low), high: part(high), pairs };
}

async function measureProfiles(
  { name, kind }: Case,
  pairs: number,
  loader: Loader,
  ours: Contender,
  toggle: Toggle,
): Promise<Row> {
  const taken: { readonly with: Figures[]; readonly without: Figures[] } = { with: [], without: [] };
  for (let i = 0; i < pairs; i++) {
    // Alternate the order, because the machine may be warmer or colder for the first window.
    for (const which of i % 2 === 0 ? (['with', 'without'] as const) : (['without', 'with'] as const)) {
      await toggle.set(which === 'with');
      taken[which].push(await loader.window(ours, kind, SHAPE, PROFILES_WINDOW_MS));
    }
  }
  const paired = taken.with.map((one, i): Pair => [one.cpuUsPerOp, taken.without[i]?.cpuUsPerOp ?? 0]);
  const figures = row(name, summary(taken.with), 'without profiles', summary(taken.without));
  return { ...figures, cost: scaled(pairedChange(paired), 1 / PROFILES_TIMES) };
}

/** Time for the signal to arrive and for a thread to start. */
const SETTLE_MS = 1500;

/** A feature that is switched on and off in the servers by a signal. */
class Toggle implements AsyncDisposable {
  readonly #pids: readonly number[];
  #isOn = false;

  constructor(pids: readonly number[]) {
    this.#pids = pids;
  }

  cpuUs(): number {
    return this.#pids.reduce((sum, pid) => sum + exactCpuUsOf(pid), 0);
  }

  async set(wanted: boolean): Promise<void> {
    if (this.#isOn === wanted) return;
    this.#isOn = wanted;
    for (const pid of this.#pids) process.kill(pid, 'SIGUSR2');
    await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  }

  /** A feature that is still running would keep the stores from exiting. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.set(false);
  }
}

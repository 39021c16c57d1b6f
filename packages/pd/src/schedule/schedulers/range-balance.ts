/**
 * Spreads the leaders or peers of one key range evenly, regardless of the rest of the cluster, so that all stores serve
 * a uniformly hot table. As in TiKV PD, there are two schedulers: scatter-range runs permanently, and balance-range
 * runs finite jobs.
 */
import { isoTime, type KeyRange, plural, toHex } from '@tessera/base';
import type { RegionInfo } from '../../cluster/region-info.ts';
import { isHealthy, isLearner, isVoter, peerOn } from '../../cluster/region-peers.ts';
import type { StoreView } from '../../cluster/store-view.ts';
import { type Cost, planMove, relocateToGroup } from '../move.ts';
import { type OperatorSpec, Priority } from '../operator.ts';
import { listStores, type View } from '../view.ts';
import {
  leaderCandidates,
  peerCandidates,
  type Run,
  type Scheduler,
  type SchedulerConfig,
  SchedulerError,
  SchedulerNotFoundError,
  transferLeader,
} from './scheduler.ts';

export const SCATTER_RANGE = 'scatter-range-scheduler';
export const BALANCE_RANGE = 'balance-range-scheduler';
/** Each range has its own scheduler, which is stored under this prefix plus the range's name. */
export const SCATTER_RANGE_PREFIX = 'scatter-range-';

/** Returns the name under which TiKV PD lists a scheduler. For a range, that is `scatter-range-scheduler-NAME`. */
export function listedName(name: string): string {
  return name.startsWith(SCATTER_RANGE_PREFIX) ? `${SCATTER_RANGE}-${name.slice(SCATTER_RANGE_PREFIX.length)}` : name;
}

/** Maximum number of regions counted per run. Counting 10,000 takes a few milliseconds. */
const MAX_REGIONS = 10_000;
/**
 * Maximum number of operators per run. The next batch waits for this one, because the counts are unknown until then.
 */
const BATCH = 16;

type What = 'leader' | 'peer' | 'learner';

interface Outcome {
  readonly started: boolean;
  /** Whether no moves are running or remain to be started. */
  readonly done: boolean;
  readonly summary: string;
}

function spread(run: Run, ranges: readonly KeyRange<string>[], what: What, desc: string): Outcome {
  const { view } = run;
  // A region that overlaps several ranges counts once.
  const found = new Set<RegionInfo>();
  for (const { startKey, endKey } of ranges) {
    for (const region of view.tree.scan(startKey, endKey)) {
      if (found.size === MAX_REGIONS) break;
      found.add(region);
    }
  }
  const regions = [...found];
  const counts = new Map(view.stores.filter(({ state }) => state === 'Up').map(({ id }) => [id, 0]));
  const count = (id: number, by: number): unknown => counts.has(id) && counts.set(id, (counts.get(id) ?? 0) + by);
  for (const region of regions) for (const id of placesOf(region, what)) count(id, 1);
  let started = 0;
  let waiting = regions.filter(({ meta }) => view.isBusy(meta.id)).length;
  for (const region of waiting > 0 ? [] : regions) {
    if (started === BATCH) break;
    if (!isHealthy(region) || !run.free(region)) continue;
    const move = bestMove(view, region, what, counts);
    if (move === undefined) continue;
    const spec = operatorOf(view, region, move, what, desc, ({ id }) => counts.get(id) ?? 0);
    if (typeof spec === 'string' || run.add(spec, region) !== undefined) {
      waiting++;
      continue;
    }
    const added = spec.steps.flatMap((step) => (step.kind === 'add-learner' ? step.storeId : []));
    // A move to another store group takes all peers along.
    const [from, to] = added.length > 1 ? [placesOf(region, what), added] : [[move.from], [move.to.id]];
    for (const id of from) count(id, -1);
    for (const id of to) count(id, 1);
    started++;
  }
  const shown = listStores([...counts], ([id, sum]) => `store ${id}: ${sum}`);
  const summary = `${what}s of ${plural(regions.length, 'region')}, of which ${plural(waiting, 'is', 'are')} waiting: ${shown}`;
  return { started: started > 0, done: started + waiting === 0, summary };
}

function placesOf(region: RegionInfo, what: What): readonly number[] {
  if (what === 'leader') return region.leader === undefined ? [] : [region.leader.storeId];
  return region.meta.peers.filter(what === 'learner' ? isLearner : isVoter).map(({ storeId }) => storeId);
}

/** The number of stores in other store groups that are tried for one region. */
const OTHER_GROUP_TARGETS = 4;

interface Move {
  readonly from: number;
  readonly to: StoreView;
}

/**
 * Finds a move from the region's store with the highest count in the range to one whose count is at least two lower.
 */
function bestMove(view: View, region: RegionInfo, what: What, counts: ReadonlyMap<number, number>): Move | undefined {
  const of = (id: number): number => counts.get(id) ?? 0;
  const [from] = [...placesOf(region, what)].sort((a, b) => of(b) - of(a));
  const source = from === undefined ? undefined : view.store(from);
  if (from === undefined || source === undefined || (what !== 'leader' && !view.isComplete(region))) return undefined;
  const emptier = view.stores.filter(({ id }) => of(from) - of(id) >= 2);
  const targets = targetsOf(view, region, what, source, emptier).sort((a, b) => of(a.id) - of(b.id) || a.id - b.id);
  const near = targets.find(({ id }) => what === 'leader' || view.groupOf(id) === view.homeOf(region));
  // The other peers follow a move to another store group, and together they must not lose more than this one gains.
  const helps = (to: StoreView): boolean => {
    const seats = relocateToGroup(view, region, view.groupOf(to.id), ({ id }) => of(id), { from, to });
    const moved = seats?.filter((seat) => seat.from !== seat.store) ?? [];
    return moved.reduce((gain, seat) => gain + of(seat.from.id) - of(seat.store.id) - 1, 0) > 0;
  };
  const to = near ?? targets.slice(0, OTHER_GROUP_TARGETS).find(helps);
  return to === undefined ? undefined : { from, to };
}

function targetsOf(
  view: View,
  region: RegionInfo,
  what: What,
  source: StoreView,
  stores: readonly StoreView[],
): StoreView[] {
  if (what === 'leader') return leaderCandidates(view, region).filter((store) => stores.includes(store));
  const seat = view.seatOf(region, source.id);
  return seat === undefined ? [] : peerCandidates(view, region, source, seat, stores);
}

function operatorOf(
  view: View,
  region: RegionInfo,
  { from, to }: Move,
  what: What,
  desc: string,
  cost: Cost,
): OperatorSpec | string {
  const about = { priority: Priority.medium, reason: `${desc} spreads the ${what}s of a range` };
  if (peerOn(region, to.id) !== undefined) return transferLeader(desc, region, to, about);
  const steps = planMove(view, region, from, to.id, { cost });
  return typeof steps === 'string'
    ? steps
    : { desc, brief: `mv peer: store [${from}] to [${to.id}]`, kind: 'region', steps, ...about };
}

export class ScatterRange implements Scheduler {
  readonly name: string;
  readonly kind = 'region';
  readonly minIntervalMs = 1000;
  #range: KeyRange<string> = { startKey: '', endKey: '' };

  constructor(name: string) {
    this.name = name;
  }

  get config(): SchedulerConfig {
    const { startKey, endKey } = this.#range;
    return { 'range-name': this.name.slice(SCATTER_RANGE_PREFIX.length), 'start-key': startKey, 'end-key': endKey };
  }

  configure({ 'start-key': startKey = '', 'end-key': endKey = '' }: SchedulerConfig): void {
    this.#range = rangeOf(startKey, endKey);
  }

  run(run: Run): string {
    const results = (['leader', 'peer'] as const).map((what) => spread(run, [this.#range], what, 'scatter-range'));
    return results.some(({ started }) => started) ? '' : results.map(({ summary }) => summary).join('; ');
  }
}

function rangeOf(startKey: unknown, endKey: unknown): KeyRange<string> {
  if (typeof startKey !== 'string' || typeof endKey !== 'string' || (endKey !== '' && endKey <= startKey)) {
    throw new SchedulerError('the end key of the range must be greater than its start key');
  }
  return { startKey, endKey };
}

interface Job {
  readonly 'job-id': number;
  readonly engine: string;
  readonly rule: string;
  readonly alias: string;
  readonly timeoutMs: number;
  readonly ranges: readonly KeyRange<string>[];
  readonly status: 'pending' | 'running' | 'finished' | 'cancelled';
  /** Unix milliseconds; 0 until it happens. */
  readonly createdMs: number;
  readonly startedMs: number;
  readonly finishedMs: number;
}

type SavedJob = Omit<Job, 'createdMs'> & { readonly createdMs?: number };

/**
 * A release before `SINCE.schedulerTimes` saved no creation time, and monotonic times for the rest. As the leader, it
 * also replaces the start of a running job with a monotonic time, which is before the creation.
 */
function upgradeJob({ createdMs, ...job }: SavedJob): Job {
  if (createdMs === undefined) return { ...job, createdMs: 0, startedMs: 0, finishedMs: 0 };
  return { ...job, createdMs, startedMs: job.status === 'running' && job.startedMs < createdMs ? 0 : job.startedMs };
}

const RULES: Readonly<Record<string, What>> = {
  'leader-scatter': 'leader',
  'peer-scatter': 'peer',
  'learner-scatter': 'learner',
};
/** Maximum number of jobs that are kept. */
const MAX_JOBS = 100;

/** Runs jobs one at a time. A job finishes when its range is balanced or it times out. */
export class BalanceRange implements Scheduler {
  readonly name = BALANCE_RANGE;
  readonly kind = 'region';
  readonly minIntervalMs = 1000;
  #jobs: readonly Job[] = [];

  get config(): SchedulerConfig {
    return { jobs: this.#jobs };
  }

  /** The list of jobs in the form of TiKV PD's `balance_range.go`, which TiDB reads for `SHOW DISTRIBUTION JOBS`. */
  get shown(): unknown {
    const time = (ms: number): string | undefined => (ms === 0 ? undefined : isoTime(ms));
    return this.#jobs.map((job) => ({
      'job-id': job['job-id'],
      rule: job.rule,
      engine: job.engine,
      timeout: Math.round(job.timeoutMs * 1e6),
      ranges: job.ranges.map(({ startKey, endKey }) => ({
        'start-key': toHex(startKey).toLowerCase(),
        'end-key': toHex(endKey).toLowerCase(),
      })),
      alias: job.alias,
      start: time(job.startedMs),
      finish: time(job.finishedMs),
      create: isoTime(job.createdMs),
      status: job.status,
    }));
  }

  /** Only the functions below produce `jobs`. Requests cannot set it. */
  configure({ jobs = this.#jobs }: SchedulerConfig): void {
    this.#jobs = (jobs as readonly SavedJob[]).map(upgradeJob);
  }

  run(run: Run): string {
    const job = this.#jobs.find(isOpen);
    if (job === undefined) return 'all jobs are done';
    const { wallMs } = run.view;
    const hasStarted = job.status === 'running' && job.startedMs > 0;
    const started: Job = hasStarted ? job : { ...job, status: 'running', startedMs: Math.max(wallMs, job.createdMs) };
    const isLate = wallMs - started.startedMs > job.timeoutMs;
    const { done, summary } = isLate
      ? { done: true, summary: 'timed out' }
      : spread(run, job.ranges, RULES[job.rule] ?? 'peer', 'balance-range');
    const next: Job = done ? { ...started, status: isLate ? 'cancelled' : 'finished', finishedMs: wallMs } : started;
    if (next !== job) {
      this.#jobs = this.#jobs.map((each) => (each === job ? next : each));
      run.saveConfig();
    }
    return `job ${job.alias}: ${summary}`;
  }
}

function isOpen({ status }: Job): boolean {
  return status === 'pending' || status === 'running';
}

function jobsOf(config: SchedulerConfig | undefined): readonly Job[] {
  return (config?.['jobs'] as readonly Job[] | undefined) ?? [];
}

export type JobRequest = Pick<Job, 'engine' | 'rule' | 'alias' | 'timeoutMs' | 'ranges'>;

/** Returns the config with a further job. The oldest completed job is dropped when the list is full. */
export function withJob(config: SchedulerConfig | undefined, request: JobRequest, wallMs: number): SchedulerConfig {
  const { engine, rule, alias } = request;
  const jobs = jobsOf(config);
  if (!Object.hasOwn(RULES, rule))
    throw new SchedulerError(`unknown rule ${rule}; expected one of: ${Object.keys(RULES).join(', ')}`);
  if (engine !== 'tikv' && engine !== 'tiflash')
    throw new SchedulerError(`unknown engine ${engine}; expected one of: tikv, tiflash`);
  if (jobs.some((job) => job.alias === alias && isOpen(job)))
    throw new SchedulerError(`job ${alias} is already pending or running`);
  if (jobs.filter(isOpen).length >= MAX_JOBS)
    throw new SchedulerError(`${MAX_JOBS} jobs are pending or running: wait for one to finish, or cancel one`);
  const dropped = jobs.length >= MAX_JOBS ? jobs.find((job) => !isOpen(job)) : undefined;
  const added: Job = {
    ...request,
    'job-id': (jobs.at(-1)?.['job-id'] ?? 0) + 1,
    ranges: request.ranges.map(({ startKey, endKey }) => rangeOf(startKey, endKey)),
    status: 'pending',
    createdMs: wallMs,
    startedMs: 0,
    finishedMs: 0,
  };
  return { jobs: [...jobs.filter((job) => job !== dropped), added] };
}

/** Returns the config in which a job is cancelled. */
export function withCancelledJob(config: SchedulerConfig | undefined, id: number, wallMs: number): SchedulerConfig {
  const jobs = jobsOf(config);
  const job = jobs.find((each) => each['job-id'] === id);
  if (job === undefined) throw new SchedulerNotFoundError(`job ${id} not found`);
  if (job.status === 'finished') throw new SchedulerError(`job ${id} has finished and cannot be cancelled`);
  const cancelled: Job = { ...job, status: 'cancelled', startedMs: job.startedMs || wallMs, finishedMs: wallMs };
  return { jobs: jobs.map((each) => (each === job && isOpen(job) ? cancelled : each)) };
}

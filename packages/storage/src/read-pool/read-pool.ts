/**
 * The scheduling and limits shared by all long reads of a store: raw, transactional and coprocessor. It corresponds to
 * TiKV's unified read pool, with time slices of one event loop. The store moves long coprocessor requests to reader threads.
 *
 * A rejected read receives the estimated wait time, so that the client can try another replica.
 */

import type { Clock, Tasks, WorkClass } from '@tessera/env';
import { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { serverIsBusy } from '../common/region-errors.ts';
import type { Lane } from '../resource-control/lanes.ts';
import type { ResourceControl } from '../resource-control/resource-control.ts';
import { levelsOf, type StepOwner, Steps, type UsedTime } from '../resource-control/steps.ts';
import { Permits } from './permits.ts';

export interface ReadPoolConfig {
  /** Maximum number of concurrent reads. Each holds a snapshot and a partial response. */
  tasksMax: number;
  /** The limit of the {@link Permits} for coprocessor tasks that have used more than {@link LIGHT_MS}. */
  heavyMax: number;
}

export const defaultReadPoolConfig = (): ReadPoolConfig => ({ tasksMax: 2000, heavyMax: 4 });

/** As in TiKV, a task that uses less time than this needs no permit. */
const LIGHT_MS = 5;
/** The accumulated time of a query is forgotten once it has been idle for at least this long. */
const FORGET_MS = 10_000;
/** Maximum number of queries per generation. When it is reached, the older generation is forgotten. */
const QUERIES_MAX = 50_000; // DRAWN: 4
/**
 * Most queries consist of one short read, so a new query only takes a slot in a table of this size. It is a prime, so
 * that both parts of a timestamp affect the slot.
 */
const RECENT_QUERIES = 251;
/** A query that loses its slot is forgotten unless it has used this much time. */
const REMEMBER_FROM_MS = 0.5;

interface Query extends UsedTime {
  readonly id: bigint;
}

const TS_MAX = 0xffff_ffff_ffff_ffffn;

/**
 * The moving average of the step time, as in TiKV. A sample has a weight of 0.3 and is taken once there is enough data.
 */
class StepTime {
  #sumMs = 0;
  #count = 0;
  #sinceMs = 0;
  meanMs = 0;

  add(tookMs: number, clock: Clock): void {
    this.#sumMs += tookMs;
    this.#count++;
    if (this.#sumMs < 100) return;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#sinceMs < 200) return;
    this.meanMs = 0.3 * (this.#sumMs / this.#count) + 0.7 * this.meanMs;
    this.#sinceMs = nowMs;
    this.#sumMs = 0;
    this.#count = 0;
  }
}

/** An admitted read. */
export interface PooledRead {
  readonly steps: Steps;
  /** The read needs a permit if it turns out to be heavy. */
  readonly isLimited: boolean;
}

export class ReadPool {
  readonly config: ReadPoolConfig;
  readonly #clock: Clock;
  readonly #resources: ResourceControl | undefined;
  readonly #short: WorkClass;
  /** Owns the requests that have no resource group. */
  readonly #common: StepOwner;
  readonly #stepTime = new StepTime();
  #running = 0;
  readonly #permits = new Permits<PooledRead>(() => this.config.heavyMax);
  readonly #recent = new Array<Query | undefined>(RECENT_QUERIES).fill(undefined);
  /** The queries that have left `#recent`. The older generation is dropped every {@link FORGET_MS}. */
  #queries = new Map<bigint, Query>();
  #olderQueries = new Map<bigint, Query>();
  #forgotMs: number;

  constructor(
    options: { readonly clock: Clock; readonly tasks: Tasks },
    config = defaultReadPoolConfig(),
    resources?: ResourceControl,
  ) {
    this.config = config;
    this.#resources = resources;
    this.#clock = options.clock;
    this.#forgotMs = options.clock.monotonicMs();
    this.#short = options.tasks.short;
    const took = (ms: number): void => this.#stepTime.add(ms, this.#clock);
    this.#common = { levels: levelsOf(options.tasks.long.subclass(1)), took };
  }

  /** The number of reads in progress. */
  get running(): number {
    return this.#running;
  }

  /** The estimated time until every read in progress has run one step. */
  get estimatedWaitMs(): number {
    return Math.round(this.#stepTime.meanMs * this.#running);
  }

  /** Returns the error if a read cannot be admitted now. `full` is the reason to report when the pool is full. */
  refusal(context: kvrpcpb.Context | undefined, full?: string): RegionError | undefined {
    const waitMs = this.estimatedWaitMs;
    const thresholdMs = context?.busyThresholdMs ?? 0;
    if (thresholdMs > 0 && waitMs > thresholdMs) return serverIsBusy('estimated wait time exceeds threshold', waitMs);
    return this.#running >= this.config.tasksMax ? serverIsBusy(full, waitMs) : undefined;
  }

  /**
   * Admits a read that {@link refusal} did not reject. {@link end} must follow. `run` is as for {@link Steps}, and
   * calls {@link again} to continue.
   */
  begin(run: () => void, context: kvrpcpb.Context | undefined, startTs: bigint, isLimited: boolean): PooledRead {
    this.#running++;
    return { steps: this.stepsOf(run, context, startTs), isLimited };
  }

  /**
   * Returns the steps of a read or of a large write. A write that `endsLocks` does not wait for its resource group's
   * turn, because other groups may wait for those locks.
   */
  stepsOf(run: () => void, context: kvrpcpb.Context | undefined, startTs: bigint, endsLocks = false): Steps {
    const lane = this.#resources?.laneOf(context);
    const owner = lane === undefined ? this.#common : this.#ownerOf(lane, endsLocks);
    const priority = context?.priority ?? kvrpcpb.CommandPri.Normal;
    return new Steps(run, this.#clock, priority, this.#queryOf(context, startTs), owner);
  }

  #ownerOf(lane: Lane, endsLocks: boolean): StepOwner {
    const took = (ms: number, isOffLoop: boolean): void => {
      this.#common.took(ms, isOffLoop);
      if (isOffLoop) this.#resources?.chargeReader(lane, ms);
      else this.#resources?.charge(lane, ms);
    };
    return { levels: (endsLocks ? this.#common : lane).levels, took };
  }

  /** Most reads end in their first step, which therefore counts as a short request. */
  start({ steps }: PooledRead): void {
    if (steps.level === 0 && this.#short.mayRun()) steps.run();
    else steps.enqueue();
  }

  /** Queues the read's next step. */
  again(read: PooledRead): void {
    const { steps } = read;
    steps.endStep();
    if (!read.isLimited || steps.times.processMs < LIGHT_MS) steps.enqueue();
    else this.#permits.request(read, steps.work, () => steps.enqueue());
  }

  /** Queues a read ahead of the others, because its blocks have been loaded from disk. */
  resume({ steps }: PooledRead): void {
    steps.resume();
  }

  end(read: PooledRead): void {
    this.#running--;
    this.releasePermit(read);
  }

  /** A read that waits for its client does not keep other heavy reads waiting. {@link again} takes a new permit. */
  releasePermit(read: PooledRead): void {
    this.#permits.release(read);
  }

  /**
   * As in TiKV, the sub-requests of a query share their accumulated time. A query is identified by its start timestamp
   * and the client's task id.
   */
  #queryOf(context: kvrpcpb.Context | undefined, startTs: bigint): UsedTime {
    if (startTs === 0n || startTs === TS_MAX) return { usedMs: 0 };
    const taskId = context?.taskId ?? 0n;
    const id = taskId === 0n ? startTs : (taskId << 64n) | startTs;
    const slot = Number(BigInt.asUintN(30, startTs)) % RECENT_QUERIES;
    const recent = this.#recent[slot];
    if (recent?.id === id) return recent;
    if (recent !== undefined && recent.usedMs >= REMEMBER_FROM_MS) this.#remember(recent);
    const isKnown = this.#queries.size + this.#olderQueries.size > 0;
    const query = (isKnown ? this.#remembered(id) : undefined) ?? { id, usedMs: 0 };
    this.#recent[slot] = query;
    return query;
  }

  #remember(query: Query): void {
    this.#forgetIfDue();
    this.#queries.set(query.id, query);
  }

  #remembered(id: bigint): Query | undefined {
    this.#forgetIfDue();
    return this.#queries.get(id) ?? this.#olderQueries.get(id);
  }

  #forgetIfDue(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#forgotMs < FORGET_MS && this.#queries.size < QUERIES_MAX) return;
    this.#olderQueries = this.#queries;
    this.#queries = new Map();
    this.#forgotMs = nowMs;
  }
}

/**
 * The step queue and limits shared by all long reads of a store: raw, transactional and coprocessor. It corresponds to
 * TiKV's unified read pool, with time slices of one event loop instead of threads.
 *
 * A rejected read receives the estimated wait time, so that the client can try another replica.
 */
import type { Clock } from '@tessera/env';
import { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { serverIsBusy } from '../common/region-errors.ts';
import type { ResourceControl } from '../resource-control/resource-control.ts';
import { StepQueue, type StepQueueOptions, Steps, type UsedTime } from './step-queue.ts';

export interface ReadPoolConfig {
  /** Maximum number of concurrent reads. Each holds a snapshot and a partial response. */
  tasksMax: number;
  /** Maximum number of concurrent coprocessor tasks that have used more than {@link LIGHT_MS}. */
  heavyMax: number;
}

export const defaultReadPoolConfig = (): ReadPoolConfig => ({ tasksMax: 2000, heavyMax: 4 });

/** As in TiKV, a task that uses less time than this needs no permit. */
const LIGHT_MS = 5;
/** The accumulated time of a query is forgotten once it has been idle for at least this long. */
const FORGET_MS = 10_000;
/** Maximum number of queries per generation. When it is reached, the older generation is forgotten. */
const QUERIES_MAX = 50_000;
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

  add(tookMs: number, nowMs: number): void {
    this.#sumMs += tookMs;
    this.#count++;
    if (this.#sumMs < 100 || nowMs - this.#sinceMs < 200) return;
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
  hasPermit: boolean;
}

export class ReadPool {
  readonly config: ReadPoolConfig;
  readonly #clock: Clock;
  readonly #resources: ResourceControl | undefined;
  readonly #queue: StepQueue;
  readonly #stepTime = new StepTime();
  #running = 0;
  #permits = 0;
  /** Heavy reads without a permit. */
  readonly #waiting: PooledRead[] = [];
  readonly #recent = new Array<Query | undefined>(RECENT_QUERIES).fill(undefined);
  /** The queries that have left `#recent`. The older generation is dropped every {@link FORGET_MS}. */
  #queries = new Map<bigint, Query>();
  #olderQueries = new Map<bigint, Query>();
  #forgotMs: number;

  constructor(options: StepQueueOptions, config = defaultReadPoolConfig(), resources?: ResourceControl) {
    this.config = config;
    this.#resources = resources;
    this.#clock = options.clock;
    this.#forgotMs = options.clock.monotonicMs();
    this.#queue = new StepQueue(options, (tookMs, lane) => {
      this.#stepTime.add(tookMs, this.#clock.monotonicMs());
      if (lane !== undefined) resources?.charge(lane, tookMs);
    });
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
    const lane = this.#resources?.laneOf(context);
    const steps = new Steps(run, context?.priority ?? kvrpcpb.CommandPri.Normal, this.#queryOf(context, startTs), lane);
    return { steps, isLimited, hasPermit: false };
  }

  start({ steps }: PooledRead): void {
    this.#queue.start(steps);
  }

  /** Queues the read's next step. */
  again(read: PooledRead): void {
    if (read.isLimited && !read.hasPermit && this.#usedMs(read) >= LIGHT_MS) {
      if (this.#permits >= this.config.heavyMax) {
        this.#waiting.push(read);
        return;
      }
      this.#permits++;
      read.hasPermit = true;
    }
    const waitMs = read.steps.lane?.isBackground === true ? (this.#resources?.background.waitMs() ?? 0) : 0;
    if (waitMs === 0) this.#queue.push(read.steps);
    else this.#clock.setTimer(waitMs, () => this.#queue.push(read.steps));
  }

  /** Includes the step that is just ending. */
  #usedMs({ steps: { times } }: PooledRead): number {
    return times.processMs + this.#clock.monotonicMs() - times.startedMs;
  }

  /** Queues a read ahead of the others, because its blocks have been loaded from disk. */
  resume({ steps }: PooledRead): void {
    this.#queue.resume(steps);
  }

  end(read: PooledRead): void {
    this.#running--;
    this.releasePermit(read);
  }

  /** A read that waits for its client does not keep other heavy reads waiting. {@link again} takes a new permit. */
  releasePermit(read: PooledRead): void {
    if (!read.hasPermit) return;
    read.hasPermit = false;
    this.#permits--;
    while (this.#permits < this.config.heavyMax) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.#permits++;
      next.hasPermit = true;
      this.#queue.push(next.steps);
    }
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

/**
 * Executes raw read commands: obtains a region snapshot, runs the command and handles errors. A point read is
 * synchronous if its data is in memory and leadership is confirmed. A long read yields to the event loop after each
 * step.
 */
import { describeError, type Logger } from '@tessera/base';
import { BlockMiss, retryRead } from '@tessera/engine';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { deadlineExceeded, unavailableReplica } from '../common/region-errors.ts';
import { type Reply, WorkTimes } from '../common/reply.ts';
import { giveArena, takeArena } from '../common/spare-arenas.ts';
import { type DriverOptions, isLate, type RegionErrorResponse, rejectOrWait } from '../read-pool/driver.ts';
import { LongTasks } from '../read-pool/long-tasks.ts';
import type { LongRead } from './long-reads.ts';
import type { PointRead, RawRequest } from './point-reads.ts';
import type { RawEnv } from './raw-command.ts';

/** Logs an exception and returns its message for the client. */
export function faultText(log: Logger, thrown: unknown): string {
  const text = describeError(thrown);
  log.error?.('a raw command failed', { error: text });
  return text;
}

// HOT: a point read whose data is in memory allocates no promise and no closure.
export class ReadDriver {
  readonly #env: RawEnv;
  readonly #options: DriverOptions;
  readonly #longTasks: LongTasks;

  constructor(env: RawEnv, options: DriverOptions) {
    this.#env = env;
    this.#options = options;
    this.#longTasks = new LongTasks(options);
  }

  point<Q extends RawRequest, R extends object>(
    command: PointRead<Q, R>,
    request: Q,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    const failure = command.check(request, this.#env);
    if (failure !== undefined) {
      reply.done(command.fail(failure));
    } else if (isLate(request.context, reply.receivedMs, this.#options.clock)) {
      reply.done({ regionError: deadlineExceeded() });
    } else {
      const grant = this.#options.kv.read(request.context ?? EMPTY_CONTEXT);
      if (grant.kind === 'snapshot') this.#runPoint(command, request, grant, reply);
      else rejectOrWait(grant, reply, this.#options.clock, (region) => this.#runPoint(command, request, region, reply));
    }
  }

  #runPoint<Q extends RawRequest, R extends object>(
    command: PointRead<Q, R>,
    request: Q,
    region: RegionSnapshot,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    let response: R;
    try {
      response = command.run(request, region, this.#env);
    } catch (thrown) {
      if (thrown instanceof BlockMiss) {
        void this.#runPointAgain(command, request, region, reply, thrown);
        return;
      }
      response = command.fail(faultText(this.#options.log, thrown));
    }
    reply.done(response);
  }

  /** The slow path, which loads missing blocks and retries. */
  async #runPointAgain<Q extends RawRequest, R extends object>(
    command: PointRead<Q, R>,
    request: Q,
    region: RegionSnapshot,
    reply: Reply<R | RegionErrorResponse>,
    miss: BlockMiss,
  ): Promise<void> {
    region.retain();
    const { clock } = this.#options;
    const missedMs = clock.monotonicMs();
    const times = reply.work && (reply.work.times ??= new WorkTimes());
    const operation = (): R => {
      if (times !== undefined) {
        times.startedMs = clock.monotonicMs();
        times.blockReadMs = times.startedMs - missedMs;
      }
      const found = command.run(request, region, this.#env);
      this.#env.layout.detach();
      return found;
    };
    try {
      reply.done(await retryRead(region.engine, region.data, operation, miss, reply.work));
    } catch (error) {
      const regionError = unavailableReplica(error, region.region.id);
      reply.done(regionError === undefined ? command.fail(faultText(this.#options.log, error)) : { regionError });
    } finally {
      region.release();
    }
  }

  long<Q extends RawRequest, R extends object>(
    command: LongRead<Q, R>,
    request: Q,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    const failure = command.check(request, this.#env);
    if (failure !== undefined) {
      reply.done(command.fail(failure));
      return;
    }
    const regionError = this.#longTasks.pool.refusal(request.context);
    if (regionError !== undefined) {
      reply.done({ regionError });
    } else {
      const grant = this.#options.kv.read(request.context ?? EMPTY_CONTEXT);
      if (grant.kind === 'snapshot') this.#openLong(command, request, grant, reply);
      else rejectOrWait(grant, reply, this.#options.clock, (region) => this.#openLong(command, request, region, reply));
    }
  }

  #openLong<Q extends RawRequest, R extends object>(
    command: LongRead<Q, R>,
    request: Q,
    region: RegionSnapshot,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    const arena = takeArena();
    const task = command.open(request, region, this.#env, arena, reply);
    if (typeof task === 'string' || 'regionError' in task) {
      giveArena(arena);
      reply.done(typeof task === 'string' ? command.fail(task) : task);
      return;
    }
    const fail = (thrown: unknown): R => command.fail(faultText(this.#options.log, thrown));
    const ended = (): void => giveArena(arena);
    this.#longTasks.start(task, { region, context: request.context, startTs: 0n, reply, fail, ended });
  }
}

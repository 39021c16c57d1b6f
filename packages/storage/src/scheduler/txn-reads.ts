/**
 * Runs transactional reads: makes the read known to the store, asks the region, reads. Data in memory and a sure leader make a
 * point read one synchronous run; scans and batches go on in steps.
 *
 * HOT: no promise and no closure on the way of a KvGet whose data is in memory.
 */
import { assert, concatBytes, describeError, EMPTY_BYTES } from '@tessera/base';
import { encodeBytes, txnDataKey } from '@tessera/codec';
import { BlockMiss, runRead } from '@tessera/engine';
import type { StorageApi } from '../api-check.ts';
import { type DriverOptions, isLate, type RegionErrorResponse } from '../driver.ts';
import { EMPTY_CONTEXT } from '../empty-context.ts';
import { type LongTask, LongTasks } from '../long-tasks.ts';
import { kvrpcpb } from '../messages.ts';
import { failureOfFault, keyErrorOf } from '../mvcc/mvcc-error.ts';
import { MvccReader, newMvccStats } from '../mvcc/mvcc-reader.ts';
import type { ReadGrant, ReadWait, RegionRefusal, RegionSnapshot } from '../raft-kv.ts';
import { markReads } from '../read-mark.ts';
import { dataIsNotReady, deadlineExceeded } from '../region-errors.ts';
import { continueRequest, noteSnapshot, type Reply, type RequestWork, WorkTimes } from '../reply.ts';
import type { TxnEnv } from '../txn/mvcc-txn.ts';
import { get, prepareGet } from '../txn/reads.ts';
import type { DoubtedRequests } from './doubted-requests.ts';
import { TurnReader } from './turn-reader.ts';
import { abort, checkGetApi, type TxnCommandKind, type TxnRequest } from './txn-command.ts';
import { checkKeyInRegion } from './txn-range.ts';
import type { TxnStats } from './txn-stats.ts';

const { RC } = kvrpcpb.IsolationLevel;

/** A read of many keys. */
export interface TxnLongRead<Request extends TxnRequest, Response extends object> {
  readonly kind: TxnCommandKind;
  checkApi(request: Request, api: StorageApi): kvrpcpb.KeyErrorInit | undefined;
  /** What may come before the region's snapshot only. The failure answers the request. */
  prepare(request: Request, env: TxnEnv): kvrpcpb.KeyErrorInit | undefined;
  /** At which it reads; undefined for what reads locks, which cannot be stale. */
  readTs(request: Request): bigint | undefined;
  /** To which it raises maxTs, when that is something else. */
  raises?(request: Request): bigint;
  /** User keys that it reads, for a replica whose leader must look at them; an empty end is open. */
  ranges(request: Request): readonly kvrpcpb.KeyRangeInit[];
  /** The answer when the request cannot run here. */
  open(
    request: Request,
    region: RegionSnapshot,
    world: ReadWorld,
    work: RequestWork | undefined,
  ): LongTask<Response> | Response | RegionErrorResponse;
  failed(error: kvrpcpb.KeyErrorInit): Response;
  /** Why the store is busy when too many long reads are under way; absent: the reason of KV reads. */
  readonly fullText?: string;
}

/** What a task reads with beside its region. */
export interface ReadWorld {
  readonly env: TxnEnv;
  /** A reader that sees the locks in the leader's memory too. */
  readerOf(region: RegionSnapshot): MvccReader;
  /** Counts what a reader has done in a region. */
  count(reader: Pick<MvccReader, 'stats'>, region: RegionSnapshot, work?: RequestWork): void;
}

export interface TxnReadOptions extends DriverOptions {
  readonly api: StorageApi;
  readonly world: ReadWorld;
  readonly stats: TxnStats;
  /** Below which everything of the region is settled on this store; 0: not known. */
  safeTs(regionId: number): bigint;
  /** Whether this store leads the region. */
  leads(regionId: number): boolean;
  readonly doubted: DoubtedRequests;
}

export class TxnReads {
  readonly #options: TxnReadOptions;
  readonly #longTasks: LongTasks;
  readonly #turnReader: TurnReader;

  constructor(options: TxnReadOptions) {
    this.#options = options;
    this.#longTasks = new LongTasks(options);
    this.#turnReader = new TurnReader(options.tasks);
  }

  /** Long reads under way. */
  get running(): number {
    return this.#longTasks.pool.running;
  }

  get(request: kvrpcpb.GetRequest, reply: Reply<kvrpcpb.GetResponseInit>): void {
    const { context } = request;
    const { api, stats } = this.#options;
    stats.arrived('get', context?.priority ?? 0);
    const error = checkGetApi(context, api, request.key);
    if (error !== undefined) reply.done({ error });
    else if (this.#doubts(request.version, context)) this.#getLater(request, reply);
    else this.#get(request, reply);
  }

  // Closures stand in methods of their own: where one captures a parameter, every call pays for it.
  #getLater(request: kvrpcpb.GetRequest, reply: Reply<kvrpcpb.GetResponseInit>): void {
    this.#options.doubted.hold(request.version, reply, () => this.#get(request, reply));
  }

  #get(request: kvrpcpb.GetRequest, reply: Reply<kvrpcpb.GetResponseInit>): void {
    const { context } = request;
    const { clock, world } = this.#options;
    if (isLate(context, reply.receivedMs, clock)) {
      reply.done({ regionError: deadlineExceeded() });
      return;
    }
    const blocked = prepareGet(request.key, request.version, context, world.env);
    if (blocked !== undefined) {
      reply.done({ error: blocked });
      return;
    }
    const ranges = context?.replicaRead === true ? [rangeOfKey(request.key)] : NO_RANGES;
    const grant = this.#ask(context ?? EMPTY_CONTEXT, request.version, ranges);
    if (grant.kind === 'snapshot') this.#runGet(request, grant, reply);
    else if (grant.kind === 'refused') refuse(grant, reply, failedGet);
    else this.#getWhenReady(request, grant, reply);
  }

  #getWhenReady(request: kvrpcpb.GetRequest, wait: ReadWait, reply: Reply<kvrpcpb.GetResponseInit>): void {
    const { clock } = this.#options;
    const beganMs = clock.monotonicMs();
    wait.onReady((ready) => {
      noteSnapshot(reply.work, wait, beganMs, clock.monotonicMs());
      if (ready.kind === 'refused') refuse(ready, reply, failedGet);
      else continueRequest(reply, () => this.#runGet(request, ready, reply));
    });
  }

  /** `ranges`: those that the leader of a replica must look at. */
  #ask(context: kvrpcpb.Context, readTs: bigint | undefined, ranges: readonly kvrpcpb.KeyRangeInit[]): ReadGrant {
    const { kv, safeTs, stats } = this.#options;
    // Nobody is told of a stale read: a commit below it must be impossible already.
    if (context.staleRead && readTs !== undefined) {
      const safe = safeTs(context.regionId);
      if (readTs <= safe) return kv.readLocal(context, readTs);
      const answer = this.#askAsLeader(context, readTs);
      if (answer === undefined) stats.earlyReads++;
      return answer ?? notReady(context, safe);
    }
    // The leader must know of it, and may know a lock that no replica has: it might commit below this read.
    if (context.replicaRead && readTs !== undefined && context.isolationLevel !== RC) {
      return kv.read(context, { startTs: readTs, keyRanges: ranges.map(encodedRange) }, readTs);
    }
    return kv.read(context, undefined, readTs);
  }

  /**
   * A stale read that comes too early, where this store leads: it is answered as any read of the leader, so that the client need not come again. Then
   * it must be known like one, or a later commit might come below it; so one from the future is not taken.
   */
  #askAsLeader(context: kvrpcpb.Context, readTs: bigint): ReadGrant | undefined {
    const { kv, leads, world } = this.#options;
    if (!leads(context.regionId) || world.env.concurrency.doubts(readTs)) return undefined;
    world.env.concurrency.updateMaxTs(readTs);
    return kv.read({ ...context, staleRead: false, replicaRead: false }, undefined, readTs);
  }

  /** A stale read raises nothing on its way in. */
  #doubts(ts: bigint, context: kvrpcpb.Context | undefined): boolean {
    return context?.staleRead !== true && this.#options.world.env.concurrency.doubts(ts);
  }

  #runGet(request: kvrpcpb.GetRequest, region: RegionSnapshot, reply: Reply<kvrpcpb.GetResponseInit>): void {
    const regionError = checkKeyInRegion(request.key, region.region);
    if (regionError !== undefined) {
      reply.done({ regionError });
      return;
    }
    const key = txnDataKey(request.key);
    const reader = this.#turnReader.of(region.data);
    let response: kvrpcpb.GetResponseInit;
    try {
      response = get(request, reader, key);
      this.#options.world.count(reader, region, reply.work);
    } catch (thrown) {
      this.#turnReader.drop();
      if (thrown instanceof BlockMiss) {
        void this.#getAgain(request, key, region, reply);
        return;
      }
      response = { error: this.fault(thrown) };
    }
    reply.done(response);
  }

  /** The cold way: with loads in between. */
  async #getAgain(
    request: kvrpcpb.GetRequest,
    key: Uint8Array,
    region: RegionSnapshot,
    reply: Reply<kvrpcpb.GetResponseInit>,
  ): Promise<void> {
    region.retain();
    const { clock } = this.#options;
    const missedMs = clock.monotonicMs();
    const times = reply.work && (reply.work.times ??= new WorkTimes());
    const operation = (): kvrpcpb.GetResponseInit => {
      if (times !== undefined) {
        times.startedMs = clock.monotonicMs();
        times.blockReadMs = times.startedMs - missedMs;
      }
      markReads();
      using reader = new MvccReader(region.data, newMvccStats());
      const found = get(request, reader, key);
      this.#options.world.count(reader, region, reply.work);
      return found;
    };
    try {
      reply.done(await runRead(region.engine, region.data, operation, reply.work));
    } catch (error) {
      reply.done({ error: this.fault(error) });
    } finally {
      region.release();
    }
  }

  long<Q extends TxnRequest, R extends object>(
    command: TxnLongRead<Q, R>,
    request: Q,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    const { context } = request;
    const { api, doubted, stats } = this.#options;
    stats.arrived(command.kind, context?.priority ?? 0);
    const error = command.checkApi(request, api);
    const raised = command.raises?.(request) ?? command.readTs(request) ?? 0n;
    if (error !== undefined) reply.done(command.failed(error));
    else if (this.#doubts(raised, context)) doubted.hold(raised, reply, () => this.#long(command, request, reply));
    else this.#long(command, request, reply);
  }

  #long<Q extends TxnRequest, R extends object>(
    command: TxnLongRead<Q, R>,
    request: Q,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    const { context } = request;
    const { clock, world } = this.#options;
    if (isLate(context, reply.receivedMs, clock)) {
      reply.done({ regionError: deadlineExceeded() });
      return;
    }
    const regionError = this.#longTasks.pool.refusal(context, command.fullText);
    if (regionError !== undefined) {
      reply.done({ regionError });
      return;
    }
    const blocked = command.prepare(request, world.env);
    if (blocked !== undefined) {
      reply.done(command.failed(blocked));
      return;
    }
    const ranges = context?.replicaRead === true ? command.ranges(request) : NO_RANGES;
    const grant = this.#ask(context ?? EMPTY_CONTEXT, command.readTs(request), ranges);
    if (grant.kind === 'snapshot') this.#open(command, request, grant, reply);
    else if (grant.kind === 'refused') refuse(grant, reply, command.failed);
    else {
      const beganMs = clock.monotonicMs();
      grant.onReady((ready) => {
        noteSnapshot(reply.work, grant, beganMs, clock.monotonicMs());
        if (ready.kind === 'refused') refuse(ready, reply, command.failed);
        else continueRequest(reply, () => this.#open(command, request, ready, reply));
      });
    }
  }

  #open<Q extends TxnRequest, R extends object>(
    command: TxnLongRead<Q, R>,
    request: Q,
    region: RegionSnapshot,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    // Full by now: it had to wait for its region.
    const regionError = this.#longTasks.pool.refusal(request.context, command.fullText);
    const fail = (thrown: unknown): R => command.failed(this.fault(thrown));
    let task: LongTask<R> | R | RegionErrorResponse;
    try {
      task =
        regionError === undefined ? command.open(request, region, this.#options.world, reply.work) : { regionError };
    } catch (thrown) {
      task = fail(thrown);
    }
    if (!('step' in task)) {
      reply.done(task);
      return;
    }
    const startTs = command.readTs(request) ?? 0n;
    this.#longTasks.start(task, { region, context: request.context, startTs, reply, fail });
  }

  /** The answer to a fault, for the client and for the log. */
  fault(thrown: unknown): kvrpcpb.KeyErrorInit {
    assert(!(thrown instanceof BlockMiss), 'a miss is no fault');
    const text = describeError(thrown);
    this.#options.log.error?.('a transactional command failed', { error: text });
    const failure = failureOfFault(thrown);
    return failure === undefined ? abort(text) : keyErrorOf(failure);
  }
}

const NO_RANGES: readonly kvrpcpb.KeyRangeInit[] = [];

const NEXT = new Uint8Array(1);

export function rangeOfKey(key: Uint8Array): kvrpcpb.KeyRangeInit {
  return { startKey: key, endKey: concatBytes(key, NEXT) };
}

function notReady(context: kvrpcpb.Context, safeTs: bigint): RegionRefusal {
  return { kind: 'refused', error: dataIsNotReady(context.regionId, context.peer?.id ?? 0, safeTs) };
}

const failedGet = (error: kvrpcpb.KeyErrorInit): kvrpcpb.GetResponseInit => ({ error });

/** With the region's error, or the lock that the leader of a replica knows. */
function refuse<R extends object>(
  { error, locked }: RegionRefusal,
  reply: Reply<R | RegionErrorResponse>,
  failed: (error: kvrpcpb.KeyErrorInit) => R,
): void {
  reply.done(locked === undefined ? { regionError: error } : failed({ locked }));
}

/** As the leader's table of locks has it; an empty end is that of the region. */
function encodedRange({ startKey = EMPTY_BYTES, endKey = EMPTY_BYTES }: kvrpcpb.KeyRangeInit): kvrpcpb.KeyRangeInit {
  return {
    startKey: startKey.length === 0 ? startKey : encodeBytes(startKey),
    endKey: endKey.length === 0 ? endKey : encodeBytes(endKey),
  };
}

/**
 * Executes transactional reads: raises maxTs, obtains a region snapshot and reads. A point read is synchronous if its
 * data is in memory and leadership is confirmed. Scans and batch gets run in steps.
 *
 * HOT: a KvGet whose data is in memory allocates no promise and no closure.
 */
import { assert, describeError, EMPTY_BYTES, type KeyRange } from '@tessera/base';
import { encodeBytes, txnDataKey } from '@tessera/codec';
import { BlockMiss, retryRead } from '@tessera/engine';
import type { StorageApi } from '../common/api-check.ts';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import type { GcThreshold } from '../common/gc-threshold.ts';
import { kvrpcpb } from '../common/messages.ts';
import type { MissingHistory } from '../common/missing-history.ts';
import type { ReadGrant, ReadWait, RegionRejection, RegionSnapshot } from '../common/raft-kv.ts';
import { startCountingReads } from '../common/read-counting.ts';
import { dataIsNotReady, deadlineExceeded, unavailableReplica } from '../common/region-errors.ts';
import {
  continueRequest,
  noteSnapshot,
  type ReadMemory,
  type Reply,
  type RequestWork,
  WorkTimes,
} from '../common/reply.ts';
import { type FenceGuard, rangeOfKey } from '../fence/fence-guard.ts';
import { failureOfFault, keyErrorOf } from '../mvcc/mvcc-error.ts';
import { MvccReader, newMvccStats } from '../mvcc/mvcc-reader.ts';
import { type DriverOptions, isLate, type RegionErrorResponse } from '../read-pool/driver.ts';
import { type LongTask, LongTasks } from '../read-pool/long-tasks.ts';
import { isStrictFor } from '../txn/max-ts-limit.ts';
import type { TxnEnv } from '../txn/mvcc-txn.ts';
import { get, prepareGet } from '../txn/reads.ts';
import { IterationReader } from './iteration-reader.ts';
import { abort, checkGetApi, type TxnCommandKind, type TxnRequest } from './txn-command.ts';
import { checkKeyInRegion } from './txn-range.ts';
import type { TxnStats } from './txn-stats.ts';
import type { UndeterminedRequests } from './undetermined-requests.ts';

const { RC } = kvrpcpb.IsolationLevel;

/** A read of many keys. */
export interface TxnLongRead<Request extends TxnRequest, Response extends object> {
  readonly kind: TxnCommandKind;
  checkApi(request: Request, api: StorageApi): kvrpcpb.KeyErrorInit | undefined;
  /** The work that must precede the snapshot. A returned error becomes the response. */
  prepare(request: Request, env: TxnEnv): kvrpcpb.KeyErrorInit | undefined;
  /** Returns the read timestamp, or undefined for commands that read locks, which cannot be stale reads. */
  readTs(request: Request): bigint | undefined;
  /** Returns the value to which a lock scan raises maxTs. Unlike a read timestamp, it is checked strictly. */
  raises?(request: Request): bigint;
  /** Returns the user key ranges that it reads, for range fences and for replica reads. An empty end is unbounded. */
  ranges(request: Request): readonly KeyRange[];
  /** Returns the task, or the response if the request cannot run. */
  open(
    request: Request,
    region: RegionSnapshot,
    dependencies: ReadDependencies,
    work: RequestWork | undefined,
    reply: ReadMemory & Pick<Reply<never>, 'isAbandoned'>,
  ): LongTask<Response> | Response | RegionErrorResponse;
  failed(error: kvrpcpb.KeyErrorInit): Response;
  /** The ServerIsBusy reason when the read pool is full. The default is that of KV reads. */
  readonly fullText?: string;
}

/** The store-level context of a read task. */
export interface ReadDependencies {
  readonly env: TxnEnv;
  /** Returns a reader that also sees the leader's in-memory locks. */
  readerOf(region: RegionSnapshot): MvccReader;
  /** Records a reader's statistics for a region. */
  count(reader: Pick<MvccReader, 'stats'>, region: RegionSnapshot, work?: RequestWork): void;
}

export interface TxnReadOptions extends DriverOptions {
  readonly api: StorageApi;
  readonly dependencies: ReadDependencies;
  readonly stats: TxnStats;
  /** Returns the region's safe timestamp on this store, or 0 if it is unknown. */
  safeTs(regionId: number): bigint;
  /** Whether this store leads the region. */
  leads(regionId: number): boolean;
  readonly undetermined: UndeterminedRequests;
  readonly missingHistory: MissingHistory;
  readonly gcThreshold: GcThreshold;
  readonly fences: FenceGuard;
}

export class TxnReads {
  readonly #options: TxnReadOptions;
  readonly #longTasks: LongTasks;
  readonly #iterationReader: IterationReader;

  constructor(options: TxnReadOptions) {
    this.#options = options;
    this.#longTasks = new LongTasks(options);
    this.#iterationReader = new IterationReader(options.tasks);
  }

  /** The number of long reads in progress. */
  get running(): number {
    return this.#longTasks.pool.running;
  }

  get(request: kvrpcpb.GetRequest, reply: Reply<kvrpcpb.GetResponseInit>): void {
    const { context } = request;
    const { api, stats } = this.#options;
    stats.arrived('get', context?.priority ?? 0);
    const error = checkGetApi(context, api, request.key) ?? this.#rejectionOf(request.version, request.key);
    if (error !== undefined) reply.done({ error });
    else if (this.#exceedsLimit(request.version, context)) this.#getLater(request, reply);
    else this.#get(request, reply);
  }

  /** Whether any key may lack versions that a read at `readTs` needs. A command without a timestamp has 0. */
  #isOld(readTs: bigint): boolean {
    return (
      (this.#options.gcThreshold.hasPassed(readTs) || this.#options.missingHistory.concerns(readTs)) && readTs > 0n
    );
  }

  /** A read is checked on arrival, and again with its snapshot, for which it may have waited for any time. */
  #rejectionOf(readTs: bigint, key: Uint8Array): kvrpcpb.KeyErrorInit | undefined {
    if (!this.#isOld(readTs)) return undefined;
    const { missingHistory, gcThreshold } = this.#options;
    const text = missingHistory.rejectionOf(readTs, key) ?? gcThreshold.rejectionOf(readTs, key);
    return text === undefined ? undefined : abort(text);
  }

  #rejectionOfLong<Q extends TxnRequest>(
    command: TxnLongRead<Q, object>,
    request: Q,
  ): kvrpcpb.KeyErrorInit | undefined {
    const readTs = command.readTs(request) ?? 0n;
    if (!this.#isOld(readTs)) return undefined;
    // The keys of one request belong to one keyspace.
    return this.#rejectionOf(readTs, command.ranges(request)[0]?.startKey ?? EMPTY_BYTES);
  }

  // Closures are kept in separate methods, because capturing a parameter slows down every call of the enclosing method.
  #getLater(request: kvrpcpb.GetRequest, reply: Reply<kvrpcpb.GetResponseInit>): void {
    this.#options.undetermined.hold(request.version, reply, () => this.#get(request, reply));
  }

  #get(request: kvrpcpb.GetRequest, reply: Reply<kvrpcpb.GetResponseInit>): void {
    const { context } = request;
    const { clock, dependencies } = this.#options;
    if (isLate(context, reply.receivedMs, clock)) {
      reply.done({ regionError: deadlineExceeded() });
      return;
    }
    const blocked = prepareGet(request.key, request.version, context, dependencies.env);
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

  /** `ranges` are the ranges that the leader must check for a replica read. */
  #ask(context: kvrpcpb.Context, readTs: bigint | undefined, ranges: readonly kvrpcpb.KeyRangeInit[]): ReadGrant {
    const { kv, safeTs, stats } = this.#options;
    // A stale read does not raise maxTs, so a commit below its timestamp must already be impossible.
    if (context.staleRead && readTs !== undefined) {
      const safe = safeTs(context.regionId);
      if (readTs <= safe) return kv.readLocal(context, readTs);
      const answer = this.#askAsLeader(context, readTs);
      if (answer === undefined) stats.earlyReads++;
      return answer ?? notReady(context, safe);
    }
    // The leader must raise maxTs, and may have an unreplicated lock that could commit below this read.
    if (context.replicaRead && readTs !== undefined && context.isolationLevel !== RC) {
      return kv.read(context, { startTs: readTs, keyRanges: ranges.map(encodedRange) }, readTs);
    }
    return kv.read(context, undefined, readTs);
  }

  /**
   * Serves a stale read above the safe timestamp as a normal read if this store is the leader, which saves the client a
   * retry. It must then raise maxTs, or a later commit could get a lower timestamp. A timestamp from the future is not
   * accepted.
   */
  #askAsLeader(context: kvrpcpb.Context, readTs: bigint): ReadGrant | undefined {
    const { kv, leads, dependencies } = this.#options;
    if (!leads(context.regionId) || dependencies.env.concurrency.exceedsLimit(readTs, context)) return undefined;
    dependencies.env.concurrency.updateMaxTs(readTs);
    return kv.read({ ...context, staleRead: false, replicaRead: false }, undefined, readTs);
  }

  /** A stale read does not raise maxTs on arrival, so it needs no check. */
  #exceedsLimit(ts: bigint, context: kvrpcpb.Context | undefined, isStrict = false): boolean {
    return (
      context?.staleRead !== true && this.#options.dependencies.env.concurrency.exceedsLimit(ts, context, isStrict)
    );
  }

  #runGet(request: kvrpcpb.GetRequest, region: RegionSnapshot, reply: Reply<kvrpcpb.GetResponseInit>): void {
    const regionError = checkKeyInRegion(request.key, region.region);
    if (regionError !== undefined) {
      reply.done({ regionError });
      return;
    }
    const error = this.#rejectionOf(request.version, request.key);
    if (error !== undefined) {
      reply.done({ error });
      return;
    }
    if (this.#options.fences.concerns(region.region, request.version, request.context)) {
      const fenced = this.#options.fences.rejectionOfRead(
        region,
        request.version,
        [rangeOfKey(request.key)],
        request.context,
      );
      if (fenced !== undefined) {
        reply.done(fenced);
        return;
      }
    }
    const key = txnDataKey(request.key);
    const reader = this.#iterationReader.of(region.data);
    let response: kvrpcpb.GetResponseInit;
    try {
      response = get(request, reader, key);
      this.#options.dependencies.count(reader, region, reply.work);
    } catch (thrown) {
      this.#iterationReader.drop();
      if (thrown instanceof BlockMiss) {
        void this.#getAgain(request, key, region, reply, thrown);
        return;
      }
      response = { error: this.fault(thrown) };
    }
    reply.done(response);
  }

  /** The slow path, which loads missing blocks and retries. */
  async #getAgain(
    request: kvrpcpb.GetRequest,
    key: Uint8Array,
    region: RegionSnapshot,
    reply: Reply<kvrpcpb.GetResponseInit>,
    miss: BlockMiss,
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
      startCountingReads();
      using reader = new MvccReader(region.data, newMvccStats());
      const found = get(request, reader, key);
      this.#options.dependencies.count(reader, region, reply.work);
      return found;
    };
    try {
      reply.done(await retryRead(region.engine, region.data, operation, miss, reply.work));
    } catch (error) {
      const regionError = unavailableReplica(error, region.region.id);
      reply.done(regionError === undefined ? { error: this.fault(error) } : { regionError });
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
    const { api, undetermined, stats } = this.#options;
    stats.arrived(command.kind, context?.priority ?? 0);
    const readTs = command.readTs(request) ?? 0n;
    const error = command.checkApi(request, api) ?? this.#rejectionOfLong(command, request);
    const raised = command.raises?.(request) ?? readTs;
    const isStrict = command.raises !== undefined && isStrictFor(context);
    if (error !== undefined) reply.done(command.failed(error));
    else if (this.#exceedsLimit(raised, context, isStrict))
      undetermined.hold(raised, reply, () => this.#long(command, request, reply), isStrict);
    else this.#long(command, request, reply);
  }

  #long<Q extends TxnRequest, R extends object>(
    command: TxnLongRead<Q, R>,
    request: Q,
    reply: Reply<R | RegionErrorResponse>,
  ): void {
    const { context } = request;
    const { clock, dependencies } = this.#options;
    if (isLate(context, reply.receivedMs, clock)) {
      reply.done({ regionError: deadlineExceeded() });
      return;
    }
    const regionError = this.#longTasks.pool.refusal(context, command.fullText);
    if (regionError !== undefined) {
      reply.done({ regionError });
      return;
    }
    const blocked = command.prepare(request, dependencies.env);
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
    const error = this.#rejectionOfLong(command, request);
    if (error !== undefined) {
      reply.done(command.failed(error));
      return;
    }
    const readTs = command.readTs(request);
    if (readTs !== undefined && this.#options.fences.concerns(region.region, readTs, request.context)) {
      const fenced = this.#options.fences.rejectionOfRead(region, readTs, command.ranges(request), request.context);
      if (fenced !== undefined) {
        reply.done('error' in fenced ? command.failed(fenced.error) : fenced);
        return;
      }
    }
    // Check again, because the pool may have filled up while the request waited for its snapshot.
    const regionError = this.#longTasks.pool.refusal(request.context, command.fullText);
    const fail = (thrown: unknown): R => command.failed(this.fault(thrown));
    let task: LongTask<R> | R | RegionErrorResponse;
    try {
      task =
        regionError === undefined
          ? command.open(request, region, this.#options.dependencies, reply.work, reply)
          : { regionError };
    } catch (thrown) {
      task = fail(thrown);
    }
    if (!('step' in task)) {
      reply.done(task);
      return;
    }
    this.#longTasks.start(task, { region, context: request.context, startTs: readTs ?? 0n, reply, fail });
  }

  /** Logs an exception and converts it to an error for the client. */
  fault(thrown: unknown): kvrpcpb.KeyErrorInit {
    assert(!(thrown instanceof BlockMiss), 'a block miss must be handled by the caller');
    const text = describeError(thrown);
    this.#options.log.error?.('a transactional command failed', { error: text });
    const failure = failureOfFault(thrown);
    return failure === undefined ? abort(text) : keyErrorOf(failure);
  }
}

const NO_RANGES: readonly kvrpcpb.KeyRangeInit[] = [];

function notReady(context: kvrpcpb.Context, safeTs: bigint): RegionRejection {
  return { kind: 'refused', error: dataIsNotReady(context.regionId, context.peer?.id ?? 0, safeTs) };
}

const failedGet = (error: kvrpcpb.KeyErrorInit): kvrpcpb.GetResponseInit => ({ error });

/** Responds with the region error, or with the lock that the leader reported for a replica read. */
function refuse<R extends object>(
  { error, locked }: RegionRejection,
  reply: Reply<R | RegionErrorResponse>,
  failed: (error: kvrpcpb.KeyErrorInit) => R,
): void {
  reply.done(locked === undefined ? { regionError: error } : failed({ locked }));
}

/** Encodes a range for the leader's in-memory lock table. An empty end means the end of the region. */
function encodedRange({ startKey = EMPTY_BYTES, endKey = EMPTY_BYTES }: kvrpcpb.KeyRangeInit): kvrpcpb.KeyRangeInit {
  return {
    startKey: startKey.length === 0 ? startKey : encodeBytes(startKey),
    endKey: endKey.length === 0 ? endKey : encodeBytes(endKey),
  };
}

/**
 * Executes range deletions so that backups, watches and flashback learn about them (see `HistoryRecords`):
 *
 *   1. The log backup flushes, because it can no longer scan the range afterwards.
 *   2. An intent is recorded in PD, with the age of the range's contents. If the store crashes from here on, the intent
 *      remains as "outcome unknown".
 *   3. Writes into the range are fenced, and a timestamp `ts` is taken. Every existing version is at or below it.
 *   4. The log backup flushes again, so that it can restore every time before `ts`. The range is deleted.
 *   5. A timestamp `endTs` is taken and the fence is lifted. Every later version is at or above it.
 *   6. Change feeds are notified, and the completed record replaces the intent.
 *
 * Nothing is deleted unless the intent is durable. The raft entry is an ordinary range deletion, so that followers of
 * any release can apply it. Raw keys of API V1 have no versions to back up or to watch from, and need no record.
 *
 * TiDB sends UnsafeDestroyRange for a table or an index only after the GC safe point has passed its DROP. Such a range is
 * garbage that no reader needs, so the log does not flush for it.
 */
import { assert, compareBytes, describeError, Hook, isBeforeEnd, type Logger } from '@tessera/base';
import { DATA_END_KEY, dataEndKey, dataKey, isTidbTableKey, keyModeOf, laterTs, txnDataKey } from '@tessera/codec';
import { BATCH_PUT, compareRanges, type DataRange, type KvEngine, type WriteBatch } from '@tessera/engine';
import type { Tasks } from '@tessera/env';
import { OUTCOME_WINDOW, type RangeDeletion } from '@tessera/history';
import type { ErrorInit } from '@tessera/proto/errorpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { RegionKv } from '@tessera/raftstore';
import type { RawStorage, Reply, TxnStorage } from '@tessera/storage';
import { holdRegion } from '../raft/region-read.ts';
import { emptyUntil } from './range-survey.ts';
import { hadNoEffect, type StoreHistory } from './store-history.ts';

/** Every write to the store is compared with each fenced range. Further deletions are rejected with ServerIsBusy. */
const ACTIVE_MAX = 1024;

export interface RangeDeleterOptions {
  readonly log: Logger;
  readonly tasks: Tasks;
  readonly history: StoreHistory;
  readonly kv: RegionKv;
  readonly engine: KvEngine;
  readonly txn: TxnStorage;
  readonly storage: RawStorage;
  /** Whether raw keys have versions, as in API V2. */
  readonly hasRawVersions: boolean;
  maxKeySizeBytes(): number;
  /** Returns a timestamp above all that this store has written, and below all raw writes that follow. */
  timestamp(): Promise<bigint>;
}

/** A deletion that has taken effect on this store, or may have. */
export interface DeletedRange extends DataRange {
  /** The same range in user keys. */
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
  /** Above every destroyed version. */
  readonly ts: bigint;
  /** False for UnsafeDestroyRange, which listeners of raft entries do not see. */
  readonly isReplicated: boolean;
}

/** What the log backup holds of a range. */
export interface LoggedRange {
  /** The log holds all changes up to this timestamp. */
  readonly checkpoint: bigint;
  /** Whether the log holds every version that had been applied to the range when the flush began. */
  readonly isCurrent: boolean;
}

const NOT_LOGGED: LoggedRange = { checkpoint: 0n, isCurrent: false };

interface Request {
  readonly context: kvrpcpb.Context | undefined;
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
}

interface Response {
  readonly error?: string | undefined;
  readonly regionError?: ErrorInit | undefined;
}

type Execute = (reply: Reply<Response>) => void;
type Outcome = 'deleted' | 'rejected' | 'unknown';

interface Active extends DataRange {
  /** The timestamp of the intent; undefined until it is known. */
  intentTs: bigint | undefined;
}

export class RangeDeleter {
  /** Set by the log backup. */
  readonly logFlush = new Hook<(range: DataRange) => Promise<LoggedRange>>();
  /** Set by the change feed. */
  onDeleted: (range: DeletedRange) => void = () => {};
  readonly #options: RangeDeleterOptions;
  readonly #active = new Set<Active>();
  readonly #fenced = new Set<DataRange>();

  constructor(options: RangeDeleterOptions) {
    this.#options = options;
  }

  deleteRange(request: kvrpcpb.DeleteRangeRequest, reply: Reply<Response>): void {
    const execute: Execute = (inner) => this.#options.txn.deleteRange(request, inner);
    if (request.notifyOnly || request.endKey.length === 0) execute(reply);
    else this.#start(request, true, execute, reply);
  }

  rawDeleteRange(request: kvrpcpb.RawDeleteRangeRequest, reply: Reply<Response>): void {
    const execute: Execute = (inner) => this.#options.storage.deleteRange(request, inner);
    if (this.#options.hasRawVersions) this.#start(request, true, execute, reply);
    else execute(reply);
  }

  unsafeDestroyRange(request: kvrpcpb.UnsafeDestroyRangeRequest, reply: Reply<Response>): void {
    const execute: Execute = (inner) => this.#options.txn.unsafeDestroyRange(request, inner);
    if (request.startKey.length === 0 || request.endKey.length === 0) execute(reply);
    else this.#start(request, false, execute, reply);
  }

  /** Limits a resolved timestamp of the region, so that it cannot pass a deletion that has not been reported yet. */
  limitResolvedTs(region: Region, ts: bigint): bigint {
    let limited = ts;
    for (const active of this.#active) {
      const { intentTs = ts } = active;
      if (intentTs < limited && overlapsRegion(active, region)) limited = intentTs;
    }
    return limited;
  }

  #start(request: Request, isReplicated: boolean, execute: Execute, reply: Reply<Response>): void {
    const { context, startKey, endKey } = request;
    const { kv, maxKeySizeBytes } = this.#options;
    const isInvalid =
      !isBeforeEnd(startKey, endKey) ||
      (isReplicated && (context === undefined || Math.max(startKey.length, endKey.length) > maxKeySizeBytes()));
    const regionError = isReplicated && context !== undefined ? kv.check(context) : undefined;
    // The storage layer rejects invalid requests with the errors that clients expect from TiKV.
    if (isInvalid) execute(reply);
    else if (regionError !== undefined) reply.done({ regionError });
    else if (this.#active.size >= ACTIVE_MAX) reply.done(busy(`${ACTIVE_MAX} range deletions are in progress`));
    else void this.#delete(request, isReplicated, execute, reply.receivedMs).then((response) => reply.done(response));
  }

  /** Never rejects. */
  async #delete(request: Request, isReplicated: boolean, execute: Execute, receivedMs: number): Promise<Response> {
    const { startKey, endKey } = request;
    const { history, log, hasRawVersions } = this.#options;
    const [lower, upper] = [txnDataKey(startKey), endKey.length === 0 ? DATA_END_KEY : txnDataKey(endKey)];
    const active: Active = { lower, upper, intentTs: undefined };
    this.#active.add(active);
    let intent: RangeDeletion | undefined;
    let completed: RangeDeletion | undefined;
    let outcome: Outcome = 'rejected';
    let response: Response | undefined;
    try {
      const isGarbage = !isReplicated && isTidbTableKey(startKey) && isTidbTableKey(endKey);
      // The survey of locks and commit records says nothing about raw keys.
      const isSurveyed = !isGarbage && !(hasRawVersions && keyModeOf(startKey) === 'raw');
      let { checkpoint: loggedTs } = isGarbage ? NOT_LOGGED : await this.#flushLog(active);
      const intentTs = await this.#timestamp();
      active.intentTs = intentTs;
      const emptyUntilTs = isSurveyed ? await this.#emptyUntil(active, intentTs, isReplicated && request.context) : 0n;
      const window = { ts: intentTs, endTs: intentTs + OUTCOME_WINDOW };
      intent = { startKey, endKey, ...window, loggedTs, emptyUntilTs, isGarbage, completed: false };
      await history.deletions.put(intent);
      this.#fence(active, true);
      const ts = await this.#timestamp();
      if (loggedTs > 0n) loggedTs = laterTs(loggedTs, await this.#flushFenced(active, ts, isSurveyed));
      outcome = 'unknown';
      let endTs = ts + 1n;
      try {
        ({ response, outcome } = await run(execute, receivedMs, isReplicated));
        if (outcome === 'deleted') {
          endTs = (await this.#timestamp()) + 1n;
          completed = { ...intent, ts, endTs, loggedTs, completed: true };
        }
      } finally {
        if (outcome !== 'rejected') this.onDeleted({ lower, upper, startKey, endKey, ts: endTs, isReplicated });
      }
    } catch (error) {
      log.warn?.('failed to record a range deletion in PD', { outcome, error: describeError(error) });
      response ??= busy(`failed to record the range deletion in PD: ${describeError(error)}`);
    } finally {
      this.#fence(active, false);
      this.#active.delete(active);
    }
    if (intent !== undefined && (outcome === 'rejected' || completed !== undefined)) {
      await history.settle(history.deletions, intent, completed);
    }
    return response;
  }

  /** Takes a timestamp, and makes later one-phase and async commits on this store exceed it. */
  async #timestamp(): Promise<bigint> {
    const ts = await this.#options.timestamp();
    this.#options.txn.concurrency.updateMaxTs(ts);
    return ts;
  }

  /**
   * Returns a timestamp up to which the range has no committed version and can get none, or 0. With a context, the
   * region confirms that this store has applied all of its writes.
   */
  async #emptyUntil(range: DataRange, ts: bigint, context: kvrpcpb.Context | undefined | false): Promise<bigint> {
    const { kv, engine, txn } = this.#options;
    const held = context ? await holdRegion(kv, context) : undefined;
    if (held?.kind === 'refused') return 0n;
    held?.release();
    // A lock that is committed in between is found by the second step.
    const unlockedTs = await txn.resolveRange(engine, range, ts);
    using snapshot = engine.snapshot();
    return await emptyUntil(this.#options, snapshot, range, unlockedTs, (at) => txn.gcThreshold.hasPassed(at));
  }

  /**
   * Returns the timestamp up to which the log holds all changes of a fenced range. Locks elsewhere in the region hold
   * its checkpoint back, but only those in the range can lose a commit.
   */
  async #flushFenced(range: DataRange, ts: bigint, isTransactional: boolean): Promise<bigint> {
    const { engine, txn } = this.#options;
    assert(this.#fenced.has(range), 'no version is added to the range after the last flush');
    const unlockedTs = await txn.resolveRange(engine, range, ts);
    const { checkpoint, isCurrent } = await this.#flushLog(range);
    return isCurrent && isTransactional ? laterTs(checkpoint, unlockedTs) : checkpoint;
  }

  #fence(range: DataRange, isFenced: boolean): void {
    if (isFenced) this.#fenced.add(range);
    else this.#fenced.delete(range);
    this.#options.kv.fence = this.#fenced.size === 0 ? undefined : this.#checkWrite;
  }

  /** Every official client retries ProposalInMergingMode after a short backoff, and knows that nothing was written. */
  readonly #checkWrite = (regionId: number, batch: WriteBatch): ErrorInit | undefined => {
    const cursor = batch.cursor();
    while (cursor.next()) {
      if (cursor.kind !== BATCH_PUT) continue;
      const { bytes, keyStart, keyEnd } = cursor;
      for (const { lower, upper } of this.#fenced) {
        if (compareRanges(bytes, keyStart, keyEnd, lower, 0, lower.length) < 0) continue;
        if (compareRanges(bytes, keyStart, keyEnd, upper, 0, upper.length) >= 0) continue;
        const message = `a range deletion in region ${regionId} covers a key of this write; retry the request`;
        return { message, proposalInMergingMode: { regionId } };
      }
    }
    return undefined;
  };

  async #flushLog(range: DataRange): Promise<LoggedRange> {
    return (await this.logFlush.current?.(range)) ?? NOT_LOGGED;
  }
}

export function overlapsRegion({ lower, upper }: DataRange, { startKey, endKey }: Region): boolean {
  return compareBytes(lower, dataEndKey(endKey)) < 0 && compareBytes(dataKey(startKey), upper) < 0;
}

function run(
  execute: Execute,
  receivedMs: number,
  isReplicated: boolean,
): Promise<{ readonly response: Response; readonly outcome: Outcome }> {
  return new Promise((resolve) => {
    let isImmediate = true;
    const done = (response: Response): void => {
      const { error = '', regionError } = response;
      const isRejected = isImmediate || (isReplicated && error !== '') || hadNoEffect(regionError);
      const isDeleted = error === '' && regionError === undefined;
      resolve({ response, outcome: isDeleted ? 'deleted' : isRejected ? 'rejected' : 'unknown' });
    };
    execute({ receivedMs, done, doneEncoded: () => done({}) });
    isImmediate = false;
  });
}

function busy(reason: string): Response {
  return { regionError: { message: reason, serverIsBusy: { reason } } };
}

/**
 * Runs the requests that add versions with timestamps of the caller's choice, so that every reader of the history
 * learns about them. No scan for recent commits would find these versions. Once no record of the region can hide them:
 *
 *   1. An intent is recorded in PD. Nothing is written unless it is durable.
 *   2. The region applies the versions.
 *   3. A running log backup stores them. Until then, the region's checkpoint stays before the intent.
 *   4. The completed record replaces the intent.
 *
 * After a crash the intent remains, and the next leader adds the range to the log backup.
 */

import { compareBytes, describeError, EMPTY_BYTES, Hook, type KeyRange, laterEnd } from '@tessera/base';
import {
  decodeWriteRecord,
  earlierTs,
  isTidbTableKey,
  KEYSPACE_PREFIX_BYTES,
  keyModeOf,
  laterTs,
  timestampOfKey,
} from '@tessera/codec';
import { type Ingestion, OUTCOME_WINDOW } from '@tessera/history';
import type { PdClient } from '@tessera/pd-client';
import type { Context, RawBatchPutRequest, RawBatchPutResponseInit } from '@tessera/proto/kvrpcpb';
import { EMPTY_CONTEXT, isSchemaRecord, type RegionError, type Reply, type TxnStorage } from '@tessera/storage';
import { rangeOfVersions, type VersionSummary } from './arriving-versions.ts';
import { hadNoEffect, PD_CALL, type StoreHistory } from './store-history.ts';

/** What a request is about to add to a region. The range has user keys. */
export interface Arrival extends KeyRange, VersionSummary {
  readonly context: Context;
  /** Set if the versions come from a backup, which has no history before the newest of them. */
  readonly isRestored?: boolean | undefined;
}

export function combineArrivals(a: Arrival, b: Arrival): Arrival {
  return {
    context: a.context,
    startKey: compareBytes(a.startKey, b.startKey) < 0 ? a.startKey : b.startKey,
    endKey: laterEnd(a.endKey, b.endKey),
    oldestTs: earlierTs(a.oldestTs, b.oldestTs),
    newestTs: laterTs(a.newestTs, b.newestTs),
    hasDeletes: a.hasDeletes || b.hasDeletes,
    isRestored: a.isRestored === true || b.isRestored,
  };
}

/** The log backup's part in an ingestion. */
export interface IngestionLog {
  /** Returns why nothing can be ingested into the region now, because it could not be logged. */
  rejectionOfSsts(regionId: number): Promise<string | undefined>;
  /** Keeps the region's checkpoint at or before `ts` until the result is disposed. */
  holdCheckpoint(regionId: number, ts: bigint): Disposable;
  /** Logs a range that has been ingested. Resolves with the ID of the task, or 0 without one. */
  takeIngestion(regionId: number, range: KeyRange): Promise<number>;
}

export interface IngestionRecorderOptions {
  readonly pd: PdClient;
  readonly history: StoreHistory;
  readonly txn: Pick<TxnStorage, 'missingHistory' | 'ingesting'>;
  readonly hasKeyspaces: boolean;
  /** Returns a timestamp above all that this store has written, and below all raw writes that follow. */
  timestamp(): Promise<bigint>;
}

export class IngestionRecorder {
  /** Set by the log backup. */
  readonly logBackup = new Hook<IngestionLog>();
  readonly #options: IngestionRecorderOptions;

  constructor(options: IngestionRecorderOptions) {
    this.#options = options;
  }

  /** `write` resolves with an error unless it has applied all versions. Any error makes the client load them again. */
  run(arrival: Arrival, write: () => Promise<RegionError | undefined>): Promise<RegionError | undefined> {
    return this.#options.txn.ingesting(arrival.context, arrival.oldestTs, (check) =>
      this.#record(arrival, async () => check() ?? (await write())),
    );
  }

  async #record(arrival: Arrival, write: () => Promise<RegionError | undefined>): Promise<RegionError | undefined> {
    const { history, timestamp } = this.#options;
    const { context } = arrival;
    const logBackup = this.logBackup.current;
    const rejection = await logBackup?.rejectionOfSsts(context.regionId);
    if (rejection !== undefined) return { message: rejection };
    const intent = await this.#announce(arrival).catch(describeError);
    if (typeof intent === 'string') return notRecorded(intent);
    using _ = logBackup?.holdCheckpoint(context.regionId, intent.ts);
    const error = await write();
    if (hadNoEffect(error)) await history.settle(history.ingestions, intent, undefined);
    if (error !== undefined) return error;
    const logTaskId = await (
      this.logBackup.current?.takeIngestion(context.regionId, arrival) ?? Promise.resolve(0)
    ).catch(describeError);
    if (typeof logTaskId === 'string') return { message: logTaskId };
    // Raw writes of API V2 use prefetched timestamps. This renews them, so that an ingested version hides no later write.
    const endTs = await timestamp().catch(describeError);
    if (typeof endTs === 'string') return notRecorded(endTs);
    const isRecorded = await history.settle(history.ingestions, intent, {
      ...intent,
      endTs,
      logTaskId,
      completed: true,
    });
    return isRecorded || endTs <= intent.endTs ? undefined : notRecorded('PD did not respond');
  }

  /** `br restore point` writes TiDB's schema as commit records, with RawBatchPut. `execute` runs that request. */
  putRecords(
    request: RawBatchPutRequest,
    reply: Reply<RawBatchPutResponseInit>,
    execute: (reply: Reply<RawBatchPutResponseInit>) => void,
  ): void {
    const context = request.context ?? EMPTY_CONTEXT;
    const arrivals = request.pairs.filter(isSchemaRecord).map(({ key, value }): Arrival => {
      const ts = timestampOfKey(key);
      const hasDeletes = decodeWriteRecord(value).kind === 'delete';
      return { ...rangeOfVersions(key, key), context, oldestTs: ts, newestTs: ts, hasDeletes };
    });
    if (arrivals.length === 0) {
      execute(reply);
      return;
    }
    let response: RawBatchPutResponseInit = {};
    const write = async (): Promise<RegionError | undefined> => {
      response = await new Promise((done) =>
        execute({ receivedMs: reply.receivedMs, done, doneEncoded: () => done({}) }),
      );
      return response.regionError;
    };
    this.run(arrivals.reduce(combineArrivals), write).then(
      (regionError) => reply.done({ ...response, regionError }),
      (thrown: unknown) => reply.fail?.(thrown),
    );
  }

  async #announce({ startKey, endKey, oldestTs, newestTs, hasDeletes, isRestored }: Arrival): Promise<Ingestion> {
    const { pd, history, txn, hasKeyspaces } = this.#options;
    // BR restores TiDB's tables under new IDs, so TiDB never reads them at an earlier time.
    const isNews = isRestored === true && txn.missingHistory.rejectionOf(newestTs - 1n, startKey) === undefined;
    if (isNews && !isTidbTableKey(startKey)) {
      const prefix = startKey.subarray(0, keyModeOf(startKey) === 'txn' ? KEYSPACE_PREFIX_BYTES : 1);
      await history.recordMissingHistory(hasKeyspaces ? prefix : EMPTY_BYTES, newestTs);
    }
    const ts = await pd.getTimestamp(PD_CALL);
    const intent = {
      startKey,
      endKey,
      oldestTs,
      hasDeletes,
      ts,
      endTs: ts + OUTCOME_WINDOW,
      logTaskId: 0,
      completed: false,
    };
    await history.ingestions.put(intent);
    return intent;
  }
}

function notRecorded(cause: string): RegionError {
  const reason = `failed to record the ingestion in PD: ${cause}`;
  return { message: reason, serverIsBusy: { reason } };
}

/**
 * Executes range deletions so that backups, watches and flashback learn about them (see `RangeDeletionJournal`):
 *
 *   1. The log backup flushes, because it can no longer scan the range afterwards.
 *   2. An intent is recorded in PD. If the store crashes from here on, the intent remains as "outcome unknown".
 *   3. Writes into the range are fenced, and a timestamp `ts` is taken. Every existing version is at or below it.
 *   4. The range is deleted.
 *   5. A timestamp `endTs` is taken and the fence is lifted. Every later version is at or above it.
 *   6. Change feeds are notified, and the completed record replaces the intent.
 *
 * Nothing is deleted unless the intent is durable. The raft entry is an ordinary range deletion, so that followers of
 * any release can apply it. Raw keys of API V1 have no versions to back up or to watch from, and need no record.
 */
import { assert, compareBytes, describeError, isBeforeEnd, type Logger } from '@tessera/base';
import { DATA_END_KEY, dataEndKey, dataKey, lowestSafePoint, txnDataKey } from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import { BATCH_PUT, compareRanges, type WriteBatch } from '@tessera/engine';
import {
  gcSafePoints,
  type PdClient,
  RANGE_DELETION_WINDOW,
  type RangeDeletion,
  RangeDeletionJournal,
} from '@tessera/pd-client';
import type { ErrorInit } from '@tessera/proto/errorpb';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { RegionKv } from '@tessera/raftstore';
import type { RawStorage, Reply, TxnStorage } from '@tessera/storage';

/** The calls between the intent and the deletion must fit well into `RANGE_DELETION_WINDOW`. */
const PD_CALL = { timeoutMs: 5000 };
/** The first deletion after this interval (one minute) prunes the journal. */
const PRUNE_INTERVAL = 60_000n << 18n;
/** Every write to the store is compared with each fenced range. Further deletions are rejected with ServerIsBusy. */
const ACTIVE_MAX = 1024;

export interface RangeDeleterOptions {
  readonly log: Logger;
  readonly pd: PdClient;
  readonly kv: RegionKv;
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
  readonly journal: RangeDeletionJournal;
  /** Set by the log backup. Resolves with the timestamp up to which the log holds all changes of the range. */
  flushLog: (range: DataRange) => Promise<bigint> = async () => 0n;
  /** Set by the change feed. */
  onDeleted: (range: DeletedRange) => void = () => {};
  readonly #options: RangeDeleterOptions;
  readonly #active = new Set<Active>();
  readonly #fenced = new Set<DataRange>();
  #prunedTs = 0n;

  constructor(options: RangeDeleterOptions) {
    this.#options = options;
    this.journal = new RangeDeletionJournal(options.pd, PD_CALL);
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
    const { pd, log } = this.#options;
    const [lower, upper] = [txnDataKey(startKey), endKey.length === 0 ? DATA_END_KEY : txnDataKey(endKey)];
    const active: Active = { lower, upper, intentTs: undefined };
    this.#active.add(active);
    let intent: RangeDeletion | undefined;
    let completed: RangeDeletion | undefined;
    let outcome: Outcome = 'rejected';
    let response: Response | undefined;
    try {
      const loggedTs = await this.flushLog(active);
      const intentTs = await pd.getTimestamp(PD_CALL);
      active.intentTs = intentTs;
      intent = { startKey, endKey, ts: intentTs, endTs: intentTs + RANGE_DELETION_WINDOW, loggedTs, completed: false };
      await this.journal.put(intent);
      this.#fence(active, true);
      const ts = await this.#timestamp();
      outcome = 'unknown';
      let endTs = ts + 1n;
      try {
        ({ response, outcome } = await run(execute, receivedMs, isReplicated));
        if (outcome === 'deleted') {
          endTs = (await this.#timestamp()) + 1n;
          completed = { ...intent, ts, endTs, completed: true };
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
      await this.#replaceIntent(intent, completed);
    }
    return response;
  }

  /** Takes a timestamp, and makes later one-phase and async commits on this store exceed it. */
  async #timestamp(): Promise<bigint> {
    assert(this.#options.kv.fence !== undefined, 'the timestamps of a range deletion are taken behind its fence');
    const ts = await this.#options.timestamp();
    this.#options.txn.concurrency.updateMaxTs(ts);
    return ts;
  }

  /** Never rejects: an intent that remains is safe, because readers treat its outcome as unknown. */
  async #replaceIntent(intent: RangeDeletion, completed: RangeDeletion | undefined): Promise<void> {
    const { pd, log } = this.#options;
    try {
      if (completed !== undefined) await this.journal.put(completed);
      await this.journal.remove(intent);
      if (intent.ts - this.#prunedTs < PRUNE_INTERVAL) return;
      this.#prunedTs = intent.ts;
      await this.journal.prune(
        lowestSafePoint(await gcSafePoints(pd, this.#options.hasRawVersions, PD_CALL)),
        intent.ts,
      );
    } catch (error) {
      log.warn?.('failed to update the journal of range deletions in PD', { error: describeError(error) });
    }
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
      // These errors are returned only before the proposal, or by an entry that was applied without effect.
      const isRejected =
        isImmediate ||
        (isReplicated && error !== '') ||
        (regionError?.epochNotMatch ?? regionError?.keyNotInRegion ?? regionError?.serverIsBusy) !== undefined;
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

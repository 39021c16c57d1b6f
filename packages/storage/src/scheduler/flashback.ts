/**
 * KvPrepareFlashbackToVersion and KvFlashbackToVersion on one region. Between the two, the region serves only reads at
 * earlier timestamps:
 *
 *   prepare    block other requests | roll back locks | lock the first changed key
 *   flashback  rewrite the old versions | commit the first key | unblock the region
 *
 * Either command can be retried after partial progress, even on another leader or with newer timestamps.
 *
 * Our client holds a range fence instead, which leaves the other keys of the region available. It sends only the second
 * command, which then needs neither the region's state nor a lock.
 */
import { compareBytes, describeError, equalBytes, type KeyRange } from '@tessera/base';
import { txnDataKey } from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import type { StorageApi } from '../common/api-check.ts';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { flashbackContext } from '../common/region-check.ts';
import { flashbackNotPrepared } from '../common/region-errors.ts';
import type { Reply } from '../common/reply.ts';
import { type LockedKey, locksOfTransactions, scanLocks } from '../mvcc/lock-scan.ts';
import { MvccFailure } from '../mvcc/mvcc-error.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { SCAN_STEP_LOCKS } from '../txn/cleanup.ts';
import {
  commitFlashback,
  flashbackState,
  keysChangedSince,
  lockForFlashback,
  writeOldVersions,
} from '../txn/flashback.ts';
import { resolveKeys } from '../txn/resolve-lock.ts';
import { beginChange } from './fence-commands.ts';
import { RegionScanner } from './region-scanner.ts';
import { apiRejection } from './txn-command.ts';
import type { StepOutcome, TxnScheduler } from './txn-scheduler.ts';

/** The number of keys per step. */
const STEP_KEYS = 256; // DRAWN: 2, 8

interface Outcome {
  readonly regionError?: RegionError | undefined;
  readonly error?: string | undefined;
}

/** Thrown to end the command early with this outcome. */
class Ended extends Error {
  readonly outcome: Outcome;

  constructor(outcome: Outcome) {
    super('the flashback command ended early');
    this.outcome = outcome;
  }
}

export function prepareFlashback(
  scheduler: TxnScheduler,
  api: StorageApi,
  request: kvrpcpb.PrepareFlashbackToVersionRequest,
  reply: Reply<Outcome>,
): void {
  const { startTs, version } = request;
  answer(reply, apiRejection('prepare_flashback_to_version', request.context, api), async () => {
    if (startTs <= version) throw new Ended({ error: `start_ts ${startTs} must be above version ${version}` });
    const context = request.context ?? EMPTY_CONTEXT;
    await setFlashback(scheduler, context, startTs);
    const walk = new RegionScanner(
      scheduler,
      'prepare_flashback_to_version',
      flashbackContext(context),
      reply.receivedMs,
    );
    const isOther = (lock: { readonly startTs: bigint }): boolean => lock.startTs !== startTs;
    for (;;) {
      const locks = await read(walk, request, (reader, { lower, upper }) => {
        reader.memoryLocks = undefined;
        return locksOfTransactions(scanLocks(reader, lower, upper, SCAN_STEP_LOCKS, isOther).locks);
      });
      if (locks.length === 0) break;
      await rollBack(walk, locks);
    }
    const first = await firstChanged(walk, request);
    if (first !== undefined) {
      await write(walk.write([first], startTs, (reader, txn) => lockForFlashback(reader, txn, first, version)));
    }
  });
}

export function flashback(
  scheduler: TxnScheduler,
  api: StorageApi,
  request: kvrpcpb.FlashbackToVersionRequest,
  reply: Reply<Outcome>,
): void {
  const { startTs, commitTs, version } = request;
  answer(reply, apiRejection('flashback_to_version', request.context, api), async () => {
    if (commitTs <= startTs || startTs <= version) {
      throw new Ended({
        error: `commit_ts ${commitTs} must be above start_ts ${startTs}, which must be above version ${version}`,
      });
    }
    const context = request.context ?? EMPTY_CONTEXT;
    const isFenced = context.rangeFence !== undefined;
    const own = isFenced ? context : flashbackContext(context);
    const walk = new RegionScanner(scheduler, 'flashback_to_version', own, reply.receivedMs);
    const checkHistory = (): string | undefined => scheduler.options.gcThreshold.rejectionOf(version, request);
    if (isFenced) {
      endIf(checkHistory());
      await write(beginChange(scheduler, context).then((regionError) => ({ regionError })));
      return await writeAll(walk, request, undefined, checkHistory);
    }
    const first = await firstChanged(walk, request);
    endIf(checkHistory());
    if (first !== undefined) {
      const state = await read(walk, request, (reader) => flashbackState(reader, first, request));
      if (state === 'unprepared') throw new Ended({ regionError: flashbackNotPrepared(context.regionId) });
      if (state === 'locked') {
        await writeAll(walk, request, first, checkHistory);
        await write(walk.write([first], startTs, (reader, txn) => commitFlashback(reader, txn, first, commitTs)));
      }
    }
    await setFlashback(scheduler, context, 0n);
  });
}

function endIf(error: string | undefined): void {
  if (error !== undefined) throw new Ended({ error });
}

/** Rewrites all changed keys except `first`. Each step takes a new snapshot, so each checks the GC threshold. */
async function writeAll(
  walk: RegionScanner,
  request: kvrpcpb.FlashbackToVersionRequest,
  first: Uint8Array | undefined,
  checkHistory: () => string | undefined,
): Promise<void> {
  const { startTs, commitTs, version } = request;
  let from = first;
  do {
    const start = from;
    const { keys, next } = await read(walk, request, (reader, { lower, upper }) =>
      keysChangedSince(reader, start ?? lower, upper, version, STEP_KEYS, commitTs),
    );
    const others = keys.filter((key) => first === undefined || !equalBytes(key, first));
    let stoppedAt: Uint8Array | undefined;
    if (others.length > 0) {
      await write(
        walk.write(others, startTs, (reader, txn) => {
          if (checkHistory() === undefined) stoppedAt = writeOldVersions(reader, txn, others, request);
        }),
      );
    }
    endIf(checkHistory());
    from = stoppedAt ?? next;
  } while (from !== undefined);
}

async function rollBack(walk: RegionScanner, locks: readonly LockedKey<LockOfOne>[]): Promise<void> {
  let failure: MvccFailure | undefined;
  const keys = locks.map(({ key }) => key);
  await write(
    walk.write(keys, 0n, (reader, txn) => {
      const result = resolveKeys({ locks, next: undefined }, new Map(), reader, txn);
      failure = result instanceof MvccFailure ? result : undefined;
    }),
  );
  if (failure !== undefined) throw new Ended({ error: `flashback failed to roll back a lock: ${failure.error.kind}` });
}

type LockOfOne = ReturnType<typeof locksOfTransactions>[number]['lock'];

async function firstChanged(
  walk: RegionScanner,
  request: KeyRange & { readonly version: bigint },
): Promise<Uint8Array | undefined> {
  for (let from: Uint8Array | undefined; ;) {
    const start: Uint8Array | undefined = from;
    const { keys, next } = await read(walk, request, (reader, { lower, upper }) =>
      keysChangedSince(reader, start ?? lower, upper, request.version, 1),
    );
    if (keys[0] !== undefined || next === undefined) return keys[0];
    from = next;
  }
}

/** Reads the intersection of the region and the request's range. */
async function read<T>(
  walk: RegionScanner,
  { startKey, endKey }: KeyRange,
  operation: (reader: MvccReader, range: DataRange) => T,
): Promise<T> {
  const answered = await walk.read((reader, { lower, upper }) => {
    const [from, to] = [txnDataKey(startKey), txnDataKey(endKey)];
    return operation(reader, {
      lower: startKey.length > 0 && compareBytes(from, lower) > 0 ? from : lower,
      upper: endKey.length > 0 && compareBytes(to, upper) < 0 ? to : upper,
    });
  });
  if ('failure' in answered) throw new Ended(asOutcome(answered.failure));
  return answered.found;
}

async function write(step: Promise<StepOutcome>): Promise<void> {
  const outcome = await step;
  if (outcome.regionError !== undefined || outcome.error !== undefined) throw new Ended(asOutcome(outcome));
}

function asOutcome({ regionError, error }: StepOutcome): Outcome {
  return error === undefined
    ? { regionError }
    : { error: error.abort ?? error.retryable ?? 'flashback failed to read the region' };
}

function setFlashback(scheduler: TxnScheduler, context: kvrpcpb.Context, startTs: bigint): Promise<void> {
  return new Promise((resolve, reject) => {
    const { kv } = scheduler.options;
    const written = (regionError: RegionError | undefined): void => {
      if (regionError === undefined) resolve();
      else reject(new Ended({ regionError }));
    };
    if (kv.setFlashback === undefined) written({ message: 'flashback is not supported by this store' });
    else kv.setFlashback(context, startTs, { written });
  });
}

function answer(reply: Reply<Outcome>, refusal: string | undefined, work: () => Promise<void>): void {
  const failed = (error: unknown): Outcome =>
    error instanceof Ended ? error.outcome : { error: describeError(error) };
  if (refusal !== undefined) reply.done({ error: refusal });
  else
    void work()
      .then(() => ({}), failed)
      .then((outcome) => reply.done(outcome));
}

/**
 * Prepares a region for versions that arrive with timestamps of the caller's choice, and so possibly beneath its records.
 *
 * A LOCK record has a last-change hint, which lets a read jump to the next older PUT or DELETE, or stop if there was none.
 * The hint is computed when the key is locked. A version that is ingested between the two would never be read:
 *
 *   LOCK at 30, "the last change is at 10"  |  PUT at 20, ingested  |  PUT at 10
 *
 * The leader therefore removes the hints of all locks, and of all records above the oldest arriving version, before it
 * proposes the ingestion. Hints are optional, and the next lock of a key computes its own. The search covers the whole
 * region, so that a series of ingestions needs only one unless a key is locked in between.
 */
import { copyBytes, probe } from '@tessera/base';
import {
  decodeWriteRecord,
  type LockRecord,
  laterTs,
  TIMESTAMP_BYTES,
  TS_MAX,
  timestampOfKey,
  versionedKey,
} from '@tessera/codec';
import { CF, type DataRange } from '@tessera/engine';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { staleCommand } from '../common/region-errors.ts';
import { LOCKS_EXAMINED_PER_STEP, scanLocks } from '../mvcc/lock-scan.ts';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { txnIterator } from '../mvcc/txn-iterator.ts';
import type { MvccTxn } from '../txn/mvcc-txn.ts';
import { RegionScanner } from './region-scanner.ts';
import type { StepOutcome, TxnScheduler } from './txn-scheduler.ts';

/** About a millisecond of reading. */
const RECORDS_EXAMINED_PER_STEP = 2048; // DRAWN: 2, 16
/** The number of records in one proposal. */
const STEP_RECORDS = 256; // DRAWN: 1, 3
/** The first byte of a LOCK record. */
const LOCK = 0x4c;

/** What one step of a search has found, and how to remove those hints. */
interface Page {
  readonly keys: readonly Uint8Array[];
  remove(reader: MvccReader, txn: MvccTxn): void;
  /** The engine key to continue from, or undefined at the end. */
  readonly next: Uint8Array | undefined;
}

/** Adds the versions. Immediately before it proposes them, it must call `check`, and give up if that returns an error. */
export type Ingest = (check: () => RegionError | undefined) => Promise<RegionError | undefined>;

/** Calls `ingest` when no hint can hide a version at or after `oldestTs`. Like `ingest`, it resolves with any error. */
export function ingestBeneathRecords(
  scheduler: TxnScheduler,
  context: kvrpcpb.Context,
  oldestTs: bigint,
  ingest: Ingest,
): Promise<RegionError | undefined> {
  const { regions, options } = scheduler;
  const region = regions.of(context.regionId);
  const { hints, term } = region;
  const scope = `${context.regionId}/${context.regionEpoch?.version}/${term}`;
  return hints.suspended(async () => {
    if (hints.search?.scope !== scope || hints.search.newestTs > oldestTs) {
      const walk = new RegionScanner(scheduler, 'prepare_ingestion', context, options.clock.monotonicMs());
      let newestTs = 0n;
      const isHiding = (commitTs: bigint): boolean => {
        if (commitTs <= oldestTs) newestTs = laterTs(newestTs, commitTs);
        return commitTs > oldestTs;
      };
      // The locks come first, because a commit moves the hint of a lock into a record.
      const error =
        (await removeHints(walk, pageOfLocks)) ??
        (await removeHints(walk, (reader, range) => pageOfRecords(reader, range, isHiding)));
      if (error !== undefined) return error;
      hints.search = { scope, newestTs };
    }
    // Another leader may have written hints.
    const { valueWrites } = region.concurrency;
    valueWrites.start(context.regionId);
    return await ingest(() => (region.term === term ? undefined : staleCommand())).finally(() =>
      valueWrites.end(context.regionId),
    );
  });
}

async function removeHints(
  walk: RegionScanner,
  pageOf: (reader: MvccReader, range: DataRange) => Page,
): Promise<RegionError | undefined> {
  for (let from: Uint8Array | undefined; ;) {
    const start: Uint8Array | undefined = from;
    const read = await walk.read((reader, { lower, upper }) => pageOf(reader, { lower: start ?? lower, upper }));
    if ('failure' in read) return errorOf(read.failure);
    const { keys, remove, next }: Page = read.found;
    probe('an ingestion removed last-change hints', keys.length > 0);
    const error = keys.length > 0 ? errorOf(await walk.write(keys, TS_MAX, remove)) : undefined;
    if (error !== undefined || next === undefined) return error;
    from = next;
  }
}

function errorOf({ regionError, error }: StepOutcome): RegionError | undefined {
  return error === undefined ? regionError : { message: `failed to prepare the ingestion: ${error.abort}` };
}

const hasHint = (lock: LockRecord): boolean => lock.lastChange !== undefined;

function pageOfLocks(reader: MvccReader, { lower, upper }: DataRange): Page {
  const { locks, passed } = scanLocks(reader, lower, upper, 0, hasHint, LOCKS_EXAMINED_PER_STEP);
  const keys = locks.map(({ key }) => key);
  const remove = (current: MvccReader, txn: MvccTxn): void => {
    for (const key of keys) {
      const lock = txn.loadLock(current, key);
      if (lock?.kind === 'shared') {
        const holders = lock.locks().reduce((all, one) => all.with({ ...one, lastChange: undefined }), lock);
        txn.putSharedLocks(key, holders);
      } else if (lock !== undefined) txn.putLock(key, { ...lock, lastChange: undefined }, false);
    }
  };
  return { keys, remove, next: passed && versionedKey(passed, TS_MAX) };
}

function pageOfRecords(reader: MvccReader, range: DataRange, isHiding: (commitTs: bigint) => boolean): Page {
  using records = txnIterator(reader.snapshot, CF.write, range);
  const found: { readonly key: Uint8Array; readonly commitTs: bigint }[] = [];
  records.seekToFirst();
  for (let left = RECORDS_EXAMINED_PER_STEP; records.valid && left > 0 && found.length < STEP_RECORDS; left--) {
    const value = records.value();
    if (value[0] === LOCK && decodeWriteRecord(value).lastChange !== undefined) {
      const commitTs = timestampOfKey(records.key());
      if (isHiding(commitTs)) found.push({ key: copyBytes(records.key().subarray(0, -TIMESTAMP_BYTES)), commitTs });
    }
    records.next();
  }
  const remove = (current: MvccReader, txn: MvccTxn): void => {
    for (const { key, commitTs } of found) {
      const write = current.writeAt(key, commitTs);
      if (write !== undefined) txn.putWrite(key, commitTs, { ...write, lastChange: undefined });
    }
  };
  return { keys: found.map(({ key }) => key), remove, next: records.valid ? copyBytes(records.key()) : undefined };
}

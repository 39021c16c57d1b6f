/**
 * Checks the reads of serializable transactions (docs/internals/adr/0013-serializable-commits.md): with the prewrite if
 * one region has all keys, and otherwise with CheckReads.
 *
 * Both raise maxTs like a read at the commit timestamp. A writer that they do not find therefore commits no earlier.
 */
import { ALL_KEYS, type KeyRange } from '@tessera/base';
import { laterTs } from '@tessera/codec';
import type { CheckReadsRequest, CheckReadsResponseInit } from '@tessera/proto/tesserapb';
import { kvrpcpb } from '../common/messages.ts';
import type { RegionSnapshot } from '../common/raft-kv.ts';
import { type FenceGuard, rangeOfKey } from '../fence/fence-guard.ts';
import { MvccReader } from '../mvcc/mvcc-reader.ts';
import { ChangeSearch } from '../txn/change-search.ts';
import { prewrite } from '../txn/prewrite.ts';
import { checkTxnApi } from './txn-command.ts';
import { checkKeysInRegion, rangeOfRegion } from './txn-range.ts';
import type { TxnLongRead } from './txn-reads.ts';
import { kvPrewrite } from './write-commands.ts';

/** A prewrite checks at most this many rows, which takes a few milliseconds. Larger reads need two phases. */
const PREWRITE_ROWS_MAX = 16 * 1024; // DRAWN: 16, 64
const STEP_ROWS = 1024; // DRAWN: 1, 20
const CHANGED_KEYS_MAX = 256; // DRAWN: 1, 3

const NO_READS = new kvrpcpb.ReadCheck();
const EVERYTHING = rangeOfRegion(ALL_KEYS);

const rangesOf = ({ keys, ranges }: kvrpcpb.ReadCheck): KeyRange[] => [...keys.map(rangeOfKey), ...ranges];

/** A range command can change keys without leaving a newer version. */
function rejectionByFence(
  fences: FenceGuard,
  region: RegionSnapshot,
  context: kvrpcpb.Context | undefined,
  check: kvrpcpb.ReadCheck,
): kvrpcpb.KeyErrorInit | undefined {
  if (!fences.concerns(region.region, check.readTs, context)) return undefined;
  return fences.rejectionOfCheck(region, check.readTs, rangesOf(check));
}

/** The highest timestamp that a prewrite with a read check names. Its commit timestamp is above it. */
function floorOf({ startVersion, forUpdateTs, readCheck = NO_READS }: kvrpcpb.PrewriteRequest): bigint {
  return laterTs(laterTs(startVersion, forUpdateTs), readCheck.commitTs - 1n);
}

/** KvPrewrite with `read_check`. */
export function checkedPrewrite(fences: FenceGuard): typeof kvPrewrite {
  return {
    ...kvPrewrite,
    raises: floorOf,
    isStepwise: () => false,
    repeat: (request, reader) => kvPrewrite.repeat?.({ ...request, tryOnePc: true }, reader),
    run(request, reader, txn, current) {
      const { context, startVersion, readCheck = NO_READS } = request;
      // The keys that were read have no latches, so an older snapshot may lack a commit of them.
      if (current === undefined) return prewrite(request, reader, txn);
      const regionError = checkKeysInRegion(readCheck.keys, current.region);
      if (regionError !== undefined) return { regionError };
      const { concurrency } = txn.env;
      concurrency.updateMaxTs(floorOf(request));
      const response = prewrite({ ...request, tryOnePc: true, minCommitTs: readCheck.commitTs }, reader, txn);
      const { onePcCommitTs: commitTs = 0n } = response;
      // It has failed, has fallen back to two phases, or was committed by an earlier request.
      if (commitTs === 0n || txn.batch.count === 0) return response;
      const error = rejectionByFence(fences, current, context, readCheck);
      const search = new ChangeSearch({ ...readCheck, commitTs }, rangeOfRegion(current.region), startVersion, 1);
      const isInFlight = search.meetsMemoryLock(concurrency);
      const isDecided = isInFlight || search.step(reader, PREWRITE_ROWS_MAX);
      const hasChanged = isInFlight || search.isFull;
      if (error === undefined && isDecided && !hasChanged && commitTs === concurrency.maxTs + 1n) return response;
      txn.clear();
      if (error !== undefined) return { errors: [error] };
      return hasChanged ? { readsChanged: true } : prewrite(request, reader, txn);
    },
  };
}

export function checkReads(fences: FenceGuard): TxnLongRead<CheckReadsRequest, CheckReadsResponseInit> {
  return {
    kind: 'scan',
    checkApi: ({ context }, api) => checkTxnApi('scan', context, api),
    readTs: ({ check = NO_READS }) => check.readTs,
    raises: ({ check = NO_READS }) => check.commitTs,
    ranges: ({ check = NO_READS }) => rangesOf(check),
    prepare({ check = NO_READS, startVersion }, { concurrency }) {
      concurrency.updateMaxTs(check.commitTs);
      return new ChangeSearch(check, EVERYTHING, startVersion, 1).meetsMemoryLock(concurrency) ? IN_FLIGHT : undefined;
    },
    failed: (error) => (error === IN_FLIGHT ? { hasMore: true } : { error }),
    open({ context, check = NO_READS, startVersion }, region) {
      const regionError = checkKeysInRegion(check.keys, region.region);
      if (regionError !== undefined) return { regionError };
      const error = rejectionByFence(fences, region, context, check);
      if (error !== undefined) return { error };
      const search = new ChangeSearch(check, rangeOfRegion(region.region), startVersion, CHANGED_KEYS_MAX);
      return {
        get progress() {
          return search.progress;
        },
        step() {
          using reader = new MvccReader(region.data);
          return search.step(reader, STEP_ROWS);
        },
        answer: (reply) => reply.done({ changedKeys: search.changedKeys, hasMore: search.isFull }),
      };
    },
  };
}

/** The client then repeats its reads, which wait for the commit. */
const IN_FLIGHT: kvrpcpb.KeyErrorInit = { retryable: 'a commit of one of the keys is in flight' };

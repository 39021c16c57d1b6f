/**
 * Runs a coprocessor request as a long read. Like a scan, it waits for a region snapshot, checks locks, and is
 * time-sliced by the read pool. A plan determines what happens to the rows.
 */

import { compareEncoded, encodeBytes, txnDataKey } from '@tessera/codec';
import { fallbackTsOf } from '@tessera/coprocessor';
import { Reservation } from '@tessera/env';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import { keyNotInRegion, type RegionSnapshot, type TxnLongRead, txn } from '@tessera/storage';
import { failed, rejection, requestBytes, type StreamSink } from './evaluation.ts';
import { quotaExceeded, resizeWithinQuota } from './memory-quota.ts';
import { program } from './reader.ts';
import { type CoprocessorContext, RowsTask } from './rows-task.ts';

type Response = coprocessor.ResponseInit;

const FULL = 'Coprocessor task canceled due to exceeding max pending tasks';

/** Returns a bound of the range that is outside the region, if there is one. */
function keyOutside({ start, end }: KeyRange, { region }: RegionSnapshot): Uint8Array | undefined {
  if (compareEncoded(start, region.startKey) < 0) return encodeBytes(start);
  return region.endKey.length > 0 && compareEncoded(end, region.endKey) > 0 ? encodeBytes(end) : undefined;
}

/** The ranges are converted lazily, because they are needed only if there is an in-memory lock. */
function* dataRangesOf(ranges: readonly KeyRange[]): Generator<{ lower: Uint8Array; upper: Uint8Array }> {
  for (const { start, end } of ranges) yield { lower: txnDataKey(start), upper: txnDataKey(end) };
}

/** Returns the in-memory lock that blocks the read, if there is one. */
function prepareRanges(
  ranges: readonly KeyRange[],
  { context, startTs }: Pick<coprocessor.Request, 'context' | 'startTs'>,
  env: Parameters<typeof txn.prepareRanges>[3],
): KeyErrorInit | undefined {
  return txn.prepareRanges(dataRangesOf(ranges), startTs, context, env);
}

/** Older clients send the timestamp only inside the payload. */
export function completeTimestamp(request: coprocessor.Request): void {
  if (request.startTs === 0n) request.startTs = fallbackTsOf(request.tp, request.data);
}

/** With a `sink`, the returned command serves one streaming request. */
export function coprocessorRead(
  dependencies: CoprocessorContext,
  sink?: StreamSink,
): TxnLongRead<coprocessor.Request, Response> {
  dependencies.readers.load(program);
  return {
    kind: 'coprocessor',
    fullText: FULL,
    checkApi: () => undefined,
    readTs: ({ startTs }) => startTs,
    ranges: ({ ranges }) => ranges.map(({ start, end }) => ({ startKey: start, endKey: end })),
    prepare({ context, ranges, startTs }, env) {
      return prepareRanges(ranges, { context, startTs }, env);
    },
    failed,
    open(request, region, reads, work, reply) {
      for (const range of request.ranges) {
        const outside = keyOutside(range, region);
        if (outside !== undefined) return { regionError: keyNotInRegion(outside, region.region) };
      }
      const { appliedIndex } = region;
      const buckets = dependencies.bucketsOf(region.region.id);
      const known = request.context?.bucketsVersion ?? 0;
      // The client split its request at bucket boundaries that have changed since.
      if (known !== 0 && (buckets?.version ?? 0) > known) {
        return {
          regionError: {
            message: 'the buckets of the region have changed; retry with the current buckets',
            bucketVersionNotMatch: { ...buckets },
          },
        };
      }
      if (sink === undefined && request.isCacheEnabled && request.cacheIfMatchVersion === appliedIndex) {
        return { isCacheHit: true, cacheLastVersion: appliedIndex };
      }
      const memory = new Reservation(dependencies.limits.memory);
      if (!resizeWithinQuota(memory, requestBytes(request))) return quotaExceeded();
      try {
        const task = new RowsTask(
          { request, region, memory, work, reply },
          dependencies,
          (rows) => reads.count(rows, region, work),
          sink,
        );
        // This check is as valid as the one in `prepare`, because nothing has run since the snapshot was taken.
        const blocked = task.alsoReads.length > 0 && prepareRanges(task.alsoReads, request, reads.env);
        if (!blocked) return task;
        task.end();
        return failed(blocked);
      } catch (thrown) {
        memory.release();
        return rejection(thrown);
      }
    },
  };
}

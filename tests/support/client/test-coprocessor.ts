/** Runs coprocessor plans on the rows of a test store, synchronously. */
import { compareBytes } from '@tessera/base';
import { encodeBytes, txnDataKey } from '@tessera/codec';
import { type CoprocessorResult, openRequest, QueryError } from '@tessera/coprocessor';
import type * as coprocessor from '@tessera/proto/coprocessor';
import type { KeyErrorInit } from '@tessera/proto/kvrpcpb';
import { keyNotInRegion, mvcc, type RegionSnapshot, type TxnLongRead, txn } from '@tessera/storage';

type Response = coprocessor.ResponseInit;

const failed = ({ locked, abort }: KeyErrorInit): Response =>
  locked === undefined ? { otherError: abort } : { locked };

function runPlan(request: coprocessor.Request, { data }: RegionSnapshot): Response {
  const reader = new mvcc.MvccRows(data, mvcc.readViewOf(request.context, request.startTs));
  const { ranges, pagingSize, pagingSizeBytes: pageBytes } = request;
  const ports = { nowMs: () => 0, randomU32: () => 0, monotonicMs: () => 0 };
  const run = openRequest(request.tp, request.data, { ranges, reader, pagingSize, pageBytes, ports });
  let answer: CoprocessorResult | undefined;
  try {
    while (answer === undefined) answer = run.step();
  } catch (thrown) {
    if (!(thrown instanceof mvcc.BlockedRead)) throw thrown;
    return failed(mvcc.keyErrorOf(thrown.failure));
  } finally {
    reader.pause();
  }
  return answer;
}

export const TEST_COPROCESSOR: TxnLongRead<coprocessor.Request, Response> = {
  kind: 'coprocessor',
  checkApi: () => undefined,
  readTs: ({ startTs }) => startTs,
  ranges: ({ ranges }) => ranges.map(({ start, end }) => ({ startKey: start, endKey: end })),
  prepare({ context, ranges, startTs }, env) {
    const keys = ranges.map(({ start, end }) => ({ lower: txnDataKey(start), upper: txnDataKey(end) }));
    return txn.prepareRanges(keys, startTs, context, env);
  },
  failed,
  open(request, region) {
    const { startKey, endKey } = region.region;
    for (const { start, end } of request.ranges) {
      const isInside =
        compareBytes(encodeBytes(start), startKey) >= 0 &&
        (endKey.length === 0 || compareBytes(encodeBytes(end), endKey) <= 0);
      if (!isInside) return { regionError: keyNotInRegion(start, region.region) };
    }
    try {
      return runPlan(request, region);
    } catch (error) {
      if (!(error instanceof QueryError)) throw error;
      return { otherError: error.message };
    }
  },
};

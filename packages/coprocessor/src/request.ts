/** Opens a coprocessor request, which is a plan, an ANALYZE or a checksum. */

import { concatBytes } from '@tessera/base';
import { ByteSink, ColumnType, FieldType, writeDatums } from '@tessera/datum';
import { Budget, sliced } from '@tessera/datum/budget';
import { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import { TimeZone } from '@tessera/datum/time-zone';
import { Writer } from '@tessera/proto';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import { analyze, type SliceRunner } from './analyze/index.ts';
import { decodeMessage } from './check-plan.ts';
import { Checksum } from './checksum.ts';
import { leaveBuffer } from './columns/spare-buffers.ts';
import { type DagOptions, DagRun } from './dag.ts';
import { DagStream, type StreamStep } from './dag-stream.ts';
import { RangeScanner } from './executors/range-scanner.ts';
import { KeyspaceRows, keyspaceOf, withKeyspace, withoutKeyspace } from './keyspace-rows.ts';

/** `Request.tp`. */
export const RequestType = { dag: 103, analyze: 104, checksum: 105 } as const;

const COUNT = new FieldType({ type: ColumnType.LongLong });
const LARGE_RESPONSE_BYTES = 64 * 1024;
/** Estimates for the parts of a response other than its rows. */
const CHUNK_HEADER_BYTES = 16;
const SUMMARIES_BYTES = 4096;

export interface CoprocessorResult {
  readonly data: Uint8Array;
  /** The key range that this page covers, or undefined if the response is complete. */
  readonly range?: KeyRange | undefined;
  /** Whether the response is the error of `maxKeysRead`, which a client must not cache. */
  readonly hasReadTooMany?: boolean | undefined;
}

export interface CoprocessorRun {
  /** The row ranges that index lookups may read in addition to the request's ranges. */
  readonly alsoReads: readonly KeyRange[];
  /** Returns the fraction of its page or limit that a plan has produced, or undefined if it will read all of its ranges. */
  filledShare?(): number | undefined;
  /**
   * Runs one time slice and returns undefined if more work remains. If the reader throws a cache miss, the caller loads
   * the data and calls this again. Throws {@link QueryError} for corrupt rows and for exceeded limits.
   */
  step(): CoprocessorResult | undefined;
}

function stepped(runSlice: SliceRunner): CoprocessorRun {
  return {
    alsoReads: [],
    step: () => {
      const data = runSlice();
      return data && { data };
    },
  };
}

/**
 * Returns the timestamp inside a payload, which applies if the request has none of its own. It is 0 for an invalid payload, which
 * {@link openRequest} then rejects.
 */
export function fallbackTsOf(type: number, data: Uint8Array): bigint {
  try {
    if (type === RequestType.analyze) return decodeMessage(tipb.AnalyzeReq, data).startTsFallback ?? 0n;
    if (type === RequestType.checksum) return decodeMessage(tipb.ChecksumRequest, data).startTsFallback ?? 0n;
    return decodeMessage(tipb.DAGRequest, data).startTsFallback ?? 0n;
  } catch (thrown) {
    if (thrown instanceof QueryError) return 0n;
    throw thrown;
  }
}

/** Throws {@link QueryError} if the request is invalid or not supported. */
export function openRequest(type: number, data: Uint8Array, options: DagOptions): CoprocessorRun {
  const { ranges } = options;
  // A checksum covers the whole keys, including the keyspace prefix.
  const keyspace = type === RequestType.checksum ? undefined : keyspaceOf(ranges[0]?.start);
  if (keyspace === undefined) return open(type, data, options);
  const run = open(type, data, insideOf(keyspace, options));
  return {
    ...run,
    alsoReads: run.alsoReads.map((range) => withKeyspace(keyspace, range)),
    step: () => {
      const answer = run.step();
      return answer?.range === undefined ? answer : { ...answer, range: withKeyspace(keyspace, answer.range) };
    },
  };
}

function insideOf(keyspace: Uint8Array, options: DagOptions): DagOptions {
  const { ranges, reader, holds } = options;
  return {
    ...options,
    ranges: ranges.map((range) => withoutKeyspace(keyspace, range)),
    reader: new KeyspaceRows(keyspace, reader),
    holds: holds && ((key) => holds(concatBytes(keyspace, key))),
  };
}

/**
 * Opens a plan whose response is a stream. Throws like {@link openRequest}, and also for any request that is not a
 * plan.
 */
export function openStream(type: number, data: Uint8Array, options: DagOptions): { step(): StreamStep } {
  if (type !== RequestType.dag)
    throw new QueryError(`unsupported tp ${type} for a stream; only plans (tp ${RequestType.dag}) can be streamed`);
  const keyspace = keyspaceOf(options.ranges[0]?.start);
  if (keyspace === undefined) return new DagStream(data, options);
  const stream = new DagStream(data, insideOf(keyspace, options));
  return {
    step: () => {
      const { message, isLast } = stream.step();
      const range = message?.range && withKeyspace(keyspace, message.range);
      return { message: message && { ...message, range }, isLast };
    },
  };
}

/** Returns the response of a checksum without its sum, or that of a plan that counts its rows. */
export function countResponse(
  type: number,
  { rows, bytes }: { readonly rows: number; readonly bytes: number },
): Uint8Array {
  if (type === RequestType.checksum) return tipb.ChecksumResponse.encode({ totalKvs: rows, totalBytes: bytes });
  const sink = new ByteSink(16);
  writeDatums([BigInt(rows)], [COUNT], sink);
  return tipb.SelectResponse.encode({
    chunks: [{ rowsData: sink.bytes.subarray(0, sink.length) }],
    outputCounts: [rows],
  });
}

/** A large response is encoded in a buffer of about its size, so that it is copied only once. */
function encodeResponse(response: tipb.SelectResponseInit): Uint8Array {
  let bytes = 0;
  for (const { rowsData } of response.chunks ?? []) bytes += CHUNK_HEADER_BYTES + (rowsData?.length ?? 0);
  if (bytes < LARGE_RESPONSE_BYTES) return tipb.SelectResponse.encode(response);
  const writer = new Writer(bytes + SUMMARIES_BYTES);
  tipb.SelectResponse.write(response, writer);
  for (const { rowsData } of response.chunks?.slice(0, -1) ?? []) if (rowsData !== undefined) leaveBuffer(rowsData);
  return writer.view();
}

function open(type: number, data: Uint8Array, options: DagOptions): CoprocessorRun {
  const { ranges, reader, ports, reserve } = options;
  switch (type) {
    case RequestType.dag: {
      const run = new DagRun(data, options);
      return {
        alsoReads: run.alsoReads,
        filledShare: () => run.filledShare(),
        step: () => {
          const answer = run.step();
          return (
            answer && {
              data: encodeResponse(answer.response),
              range: answer.range,
              hasReadTooMany: answer.hasReadTooMany,
            }
          );
        },
      };
    }
    case RequestType.analyze: {
      const config = { flags: 0, sqlMode: 0, timeZone: TimeZone.utc, warningsMax: 0, divPrecisionIncrement: 4 };
      return stepped(
        analyze(data, ranges, reader, new EvalContext({ ...config, ...ports, budget: new Budget(reserve) })),
      );
    }
    case RequestType.checksum: {
      const budget = new Budget(reserve);
      const task = new Checksum(decodeMessage(tipb.ChecksumRequest, data), budget);
      const scanner = new RangeScanner(reader, ranges, false, false, budget);
      return stepped(sliced(budget, () => task.step(scanner)));
    }
    default:
      throw new QueryError(`unsupported tp ${type}`);
  }
}

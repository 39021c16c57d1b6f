/** Runs a plan to its end, or to the end of a page, and encodes the resulting rows. */

import { type Reserve, sliced, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { configOf, type EvalConfig, EvalContext } from '@tessera/datum/context';
import { ErrorNumber, EvaluationError, QueryError } from '@tessera/datum/eval-error';
import { LimitError } from '@tessera/datum/limits';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import { checkPlan, decodeMessage } from './check-plan.ts';
import { copyToSpare } from './columns/spare-buffers.ts';
import { buildPlan, nameOf, type Plan } from './executors/plan.ts';
import type { RowReader } from './executors/range-scanner.ts';
import { type LeftEntries, leftEntries } from './left-entries.ts';

/** The memory of one expression node, both decoded and built. */
const NODE_BYTES = 512;
const FIRST_BATCH_ROWS = 32;
const BATCH_ROWS_MAX = 1024;
/** A batch that can be split is read and encoded in parts of this size, which take a few hundred microseconds. */
const PART_ROWS = 256;
/** The executors that process each row independently of the others. */
const ROW_STEPS: ReadonlySet<tipb.ExecType> = new Set([
  tipb.ExecType.TypeTableScan,
  tipb.ExecType.TypeIndexScan,
  tipb.ExecType.TypeSelection,
  tipb.ExecType.TypeProjection,
]);
/** A copy of this size is cheaper than a view. */
const SHORT_CHUNK_BYTES = 64;
/** The code of errors that have no MySQL error number. */
const OTHER_ERROR = 10_000;

export interface DagOptions {
  readonly ranges: readonly KeyRange[];
  readonly reader: RowReader;
  /** The number of rows after which the response ends and reports the range it covered. 0 disables paging. */
  readonly pagingSize: number;
  /** With paging, the memory for rows, groups and the response at which a page ends sooner. 0 means no limit. */
  readonly pageBytes?: number;
  /** The plan fails if its scan reads more rows than this. 0 means no limit. */
  readonly maxKeysRead?: number;
  /** Returns whether the reader can read a row key outside the ranges. If it is absent, index lookups read no rows. */
  readonly holds?: ((key: Uint8Array) => boolean) | undefined;
  /** Reserves the memory that the request uses. If it is absent, memory is unlimited. */
  readonly reserve?: Reserve | undefined;
  readonly ports: Pick<EvalConfig, 'nowMs' | 'randomU32'> & { readonly monotonicMs: () => number } & {
    /** Called with the name of each executor of a plan that is opened. */
    readonly runs?: ((step: string) => void) | undefined;
  };
}

export interface DagResult {
  readonly response: tipb.SelectResponseInit;
  /** The key range that this page covers, or undefined if the response is complete. */
  readonly range: KeyRange | undefined;
  /** Whether the response is the error of `maxKeysRead`. */
  readonly hasReadTooMany?: boolean;
}

interface OpenDag {
  readonly request: tipb.DAGRequest;
  readonly plan: Plan;
  readonly context: EvalContext;
  /** The context for encoding results. Its warnings are discarded. */
  readonly encoding: EvalContext;
}

/** Throws {@link QueryError} if the request is invalid. */
export function openDag(data: Uint8Array, options: DagOptions): OpenDag {
  const { ranges, reader, ports, pagingSize, maxKeysRead = 0, holds, reserve } = options;
  const request = decodeMessage(tipb.DAGRequest, data);
  const nodes = checkPlan(request);
  const config = configOf(request, ports, reserve);
  // A plan is built in a single slice. Optional work, such as compiling patterns, is deferred once that is used up.
  config.budget.beginSlice();
  config.budget.hold(nodes * NODE_BYTES);
  const context = new EvalContext(config);
  const plan = buildPlan(request.executors, {
    ranges,
    reader,
    context,
    nowMs: ports.monotonicMs,
    pagingSize,
    // The limit counts only the rows of the scan, so the client must do the lookups.
    holds: maxKeysRead > 0 ? undefined : holds,
    outputOffsets: request.outputOffsets,
  });
  plan.scanner.maxKeysRead = maxKeysRead;
  if (ports.runs !== undefined) for (const executor of request.executors) ports.runs(nameOf(executor));
  const { schema } = plan.root;
  for (const offset of request.outputOffsets) {
    if (offset < schema.length) continue;
    throw new QueryError(`Invalid output offset (schema has ${schema.length} columns, access index ${offset})`);
  }
  return { request, plan, context, encoding: new EvalContext(config) };
}

export function shownWarnings({ warnings }: EvalContext): tipb.ErrorInit[] {
  return warnings.map((warning) => ({
    code: warning instanceof EvaluationError ? warning.number : ErrorNumber.unknown,
    msg: warning.message,
  }));
}

export class DagRun {
  readonly #request: tipb.DAGRequest;
  readonly #options: DagOptions;
  readonly #plan: Plan;
  readonly #context: EvalContext;
  readonly #encoding: EvalContext;
  readonly #chunks: tipb.ChunkInit[] = [];
  readonly #inChunks: boolean;
  readonly #left: readonly LeftEntries[];
  /** Whether a batch can be read and encoded in parts. That requires row-wise executors and the row encoding. */
  readonly #inParts: boolean;
  #batchRows = FIRST_BATCH_ROWS;
  /** The number of rows requested so far for the current batch. Each batch becomes one chunk of the response. */
  #asked = 0;
  readonly #sink = new ByteSink();
  #rows = 0;
  readonly #slice: () => DagResult | undefined;

  /** Throws {@link QueryError} if the request is invalid. */
  constructor(data: Uint8Array, options: DagOptions) {
    const { request, plan, context, encoding } = openDag(data, options);
    this.#request = request;
    this.#options = options;
    this.#plan = plan;
    this.#context = context;
    this.#encoding = encoding;
    this.#slice = sliced(context.budget, () => this.#batch());
    const { schema } = plan.root;
    this.#left = leftEntries(this.#request, this.#plan);
    const isEncodable = request.outputOffsets.every((offset) => schema[offset]?.evalTypeOrNone !== undefined);
    this.#inChunks = isEncodable && request.encodeType === tipb.EncodeType.TypeChunk;
    this.#inParts =
      !this.#inChunks && request.executors.every(({ tp }) => ROW_STEPS.has(tp ?? tipb.ExecType.TypeTableScan));
  }

  /** The key ranges that index lookups may read in addition to the request's ranges. */
  get alsoReads(): KeyRange[] {
    return [...this.#plan.lookUps.values()].map(({ tableRange }) => tableRange);
  }

  /** See `CoprocessorRun.filledShare`. */
  filledShare(): number | undefined {
    const { executors } = this.#request;
    const limit = executors.findLast(({ tp }) => tp === tipb.ExecType.TypeLimit)?.limit?.limit;
    const { pagingSize } = this.#options;
    const isBlocking = ({ aggregation, topN }: tipb.Executor): boolean =>
      aggregation?.groupBy.length === 0 || (topN?.partitionBy.length === 0 && (topN.limit ?? 0) <= pagingSize);
    if (limit === undefined && (pagingSize === 0 || executors.some(isBlocking))) return undefined;
    return this.#rows / Math.min(pagingSize || Number.POSITIVE_INFINITY, limit || Number.POSITIVE_INFINITY);
  }

  /**
   * Runs one time slice and returns undefined if more work remains. If the reader throws a cache miss, the caller loads
   * the data and calls this again.
   */
  step(): DagResult | undefined {
    try {
      return this.#slice();
    } catch (error) {
      if (!(error instanceof QueryError) || error instanceof LimitError) throw error;
      const { hasReadTooMany } = this.#plan.scanner;
      // As in TiKV, this error keeps the statistics for EXPLAIN ANALYZE.
      const statistics = hasReadTooMany && { ...this.#response(), chunks: [], intermediateOutputs: [] };
      return { response: { ...statistics, ...errorResponse(error) }, range: undefined, hasReadTooMany };
    }
  }

  *#batch(): Work<DagResult | undefined> {
    const rows = this.#inParts ? Math.min(PART_ROWS, this.#batchRows - this.#asked) : this.#batchRows;
    const batch = yield* this.#plan.root.nextBatch(rows);
    this.#asked += rows;
    for (const left of this.#left) this.#rows += yield* left.encode(this.#encoding);
    if (batch.rows.length > 0) {
      if (this.#inChunks) yield* batch.writeChunk(this.#request.outputOffsets, this.#encoding, this.#sink);
      else yield* batch.writeDatums(this.#request.outputOffsets, this.#encoding, this.#sink);
      this.#rows += batch.rows.length;
    }
    batch.release();
    if (this.#asked < this.#batchRows && !batch.isLast) return undefined;
    this.#asked = 0;
    const { pagingSize, pageBytes = 0 } = this.#options;
    const isPage = pagingSize > 0 && this.#rows >= pagingSize;
    const sink = this.#sink;
    if (sink.length > 0) {
      // The sink is not used after the last chunk, which therefore needs no copy.
      const isKept = (batch.isLast || isPage) && sink.length > SHORT_CHUNK_BYTES;
      const bytes = sink.bytes.subarray(0, sink.length);
      this.#chunks.push({ rowsData: isKept ? bytes : copyToSpare(bytes) });
      sink.clear();
    }
    this.#batchRows = Math.min(BATCH_ROWS_MAX, this.#batchRows * 2);
    if (!batch.isLast && !isPage) {
      // The scan then reports the end of a page, so that the other executors return what they have.
      const { budget } = this.#context;
      const isFull = pagingSize > 0 && ((pageBytes > 0 && budget.heldBytes >= pageBytes) || !budget.hasHeadroom());
      if (isFull) this.#plan.scanner.endsPage = true;
      return undefined;
    }
    return {
      response: this.#response(),
      range: batch.isLast && !batch.isPage ? undefined : this.#plan.scanner.takeRange(),
    };
  }

  #response(): tipb.SelectResponseInit {
    const { warningCount } = this.#context;
    const { summaries, scanner } = this.#plan;
    return {
      chunks: this.#chunks,
      intermediateOutputs: this.#left.map(({ chunks, encodeType }) => ({ chunks, encodeType })),
      encodeType: this.#inChunks ? tipb.EncodeType.TypeChunk : tipb.EncodeType.TypeDefault,
      outputCounts: scanner.takeRowCounts(),
      warnings: shownWarnings(this.#context),
      warningCount,
      executionSummaries:
        this.#request.collectExecutionSummaries === true
          ? summaries.map(({ iterations, rows, timeMs }) => ({
              numIterations: iterations,
              numProducedRows: rows,
              timeProcessedNs: Math.round(timeMs * 1e6),
            }))
          : [],
    };
  }
}

function errorResponse(error: QueryError): tipb.SelectResponseInit {
  const isOfEvaluation = error instanceof EvaluationError;
  const code = isOfEvaluation ? error.number : OTHER_ERROR;
  return { error: { code, msg: isOfEvaluation ? error.reason : error.message } };
}

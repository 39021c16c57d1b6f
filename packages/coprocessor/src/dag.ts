/** Runs a plan to its end, or to the end of a page, and encodes what comes out. */

import * as tipb from '@tessera/proto/tipb';
import { type Reserve, sliced, type Work } from './budget.ts';
import { checkPlan, decodeMessage } from './check-plan.ts';
import { configOf, type EvalConfig, EvalContext } from './context.ts';
import { ByteSink } from './data/byte-sink.ts';
import { ErrorNumber, EvaluationError, QueryError } from './eval-error.ts';
import { buildPlan, nameOf, type Plan } from './executors/plan.ts';
import type { KeyRange, RowReader } from './executors/range-scanner.ts';
import { type LeftEntries, leftEntries } from './left-entries.ts';
import { LimitError } from './limits.ts';

/** The memory of one expression node, both decoded and built. */
const NODE_BYTES = 512;
const FIRST_BATCH_ROWS = 32;
const BATCH_ROWS_MAX = 1024;
/** Of a batch that is read and encoded in parts: some hundred microseconds. */
const PART_ROWS = 256;
/** Steps that give rows as they get them. */
const ROW_STEPS: ReadonlySet<tipb.ExecType> = new Set([
  tipb.ExecType.TypeTableScan,
  tipb.ExecType.TypeIndexScan,
  tipb.ExecType.TypeSelection,
  tipb.ExecType.TypeProjection,
]);
/** Of evaluation errors that MySQL has no number for. */
const OTHER_ERROR = 10_000;

export interface DagOptions {
  readonly ranges: readonly KeyRange[];
  readonly reader: RowReader;
  /** Rows after which the answer ends and says where to go on; 0: all. */
  readonly pagingSize: number;
  /** Whether the reader has the row of a key outside of the ranges; absent: such rows are not looked up. */
  readonly holds?: ((key: Uint8Array) => boolean) | undefined;
  /** Reserves the memory that the request uses. If it is absent, memory is unlimited. */
  readonly reserve?: Reserve | undefined;
  readonly world: Pick<EvalConfig, 'nowMs' | 'randomU32'> & { readonly monotonicMs: () => number } & {
    /** Hears of each step of a plan that is run. */
    readonly runs?: ((step: string) => void) | undefined;
  };
}

export interface DagAnswer {
  readonly response: tipb.SelectResponseInit;
  /** What a page has covered; undefined: everything. */
  readonly range: KeyRange | undefined;
}

interface OpenDag {
  readonly request: tipb.DAGRequest;
  readonly plan: Plan;
  readonly context: EvalContext;
  /** Encoding warns of nothing. */
  readonly encoding: EvalContext;
}

/** Throws {@link QueryError} when the request is none that can run. */
export function openDag(data: Uint8Array, { ranges, reader, world, pagingSize, holds, reserve }: DagOptions): OpenDag {
  const request = decodeMessage(tipb.DAGRequest, data);
  const nodes = checkPlan(request);
  const config = configOf(request, world, reserve);
  // A plan is built in a single slice. Optional work, such as compiling patterns, is deferred once that is used up.
  config.budget.beginSlice();
  config.budget.hold(nodes * NODE_BYTES);
  const context = new EvalContext(config);
  const plan = buildPlan(request.executors, {
    ranges,
    reader,
    context,
    nowMs: world.monotonicMs,
    pagingSize,
    holds,
    outputOffsets: request.outputOffsets,
  });
  if (world.runs !== undefined) for (const executor of request.executors) world.runs(nameOf(executor));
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
  /** Rows come in the number in which they are asked for, and are encoded one after the other. */
  readonly #inParts: boolean;
  #batchRows = FIRST_BATCH_ROWS;
  /** Rows of the batch that have been asked for, and what they gave: one chunk. */
  #asked = 0;
  #sink = new ByteSink();
  #rows = 0;
  readonly #slice: () => DagAnswer | undefined;

  /** Throws {@link QueryError} when the request is none that can run. */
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

  /** What it reads beside its ranges. */
  get alsoReads(): KeyRange[] {
    return [...this.#plan.lookUps.values()].map(({ tableRange }) => tableRange);
  }

  /** Runs one batch; undefined: there is more to do. A miss of the reader passes through, and the step is then repeated. */
  step(): DagAnswer | undefined {
    try {
      return this.#slice();
    } catch (error) {
      if (!(error instanceof QueryError) || error instanceof LimitError) throw error;
      return { response: errorResponse(error), range: undefined };
    }
  }

  *#batch(): Work<DagAnswer | undefined> {
    const rows = this.#inParts ? Math.min(PART_ROWS, this.#batchRows - this.#asked) : this.#batchRows;
    const batch = yield* this.#plan.root.nextBatch(rows);
    this.#asked += rows;
    for (const left of this.#left) this.#rows += yield* left.encode(this.#encoding);
    if (batch.rows.length > 0) {
      if (this.#inChunks) yield* batch.writeChunk(this.#request.outputOffsets, this.#encoding, this.#sink);
      else yield* batch.writeDatums(this.#request.outputOffsets, this.#encoding, this.#sink);
      this.#rows += batch.rows.length;
    }
    if (this.#asked < this.#batchRows && !batch.isLast) return undefined;
    this.#asked = 0;
    if (this.#sink.length > 0) {
      this.#chunks.push({ rowsData: this.#sink.take() });
      this.#sink = new ByteSink();
    }
    const { pagingSize } = this.#options;
    const isPage = pagingSize > 0 && this.#rows >= pagingSize;
    this.#batchRows = Math.min(BATCH_ROWS_MAX, this.#batchRows * 2);
    if (!batch.isLast && !isPage) return undefined;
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

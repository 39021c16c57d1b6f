/** Builds the steps of a plan: a scan, and what is done with its rows. */

import * as tipb from '@tessera/proto/tipb';
import type { Work } from '../budget.ts';
import type { EvalContext } from '../context.ts';
import { QueryError } from '../eval-error.ts';
import type { Batch } from '../expression/batch.ts';
import { Aggregation } from './aggregation.ts';
import { columnUses } from './column-use.ts';
import type { Executor } from './executor.ts';
import { IndexLookUp } from './index-look-up.ts';
import { IndexScan } from './index-scan.ts';
import { Limit, RankLimit } from './limit.ts';
import { Projection } from './projection.ts';
import { type KeyRange, RangeScanner, type RowReader } from './range-scanner.ts';
import { Selection } from './selection.ts';
import { checkRanges } from './table-keys.ts';
import { TableScan } from './table-scan.ts';
import { TopN } from './top-n.ts';

const { ExecType } = tipb;
const NAMES = new Map(Object.entries(ExecType).map(([name, type]) => [type as number, name.replace('CTE', 'Cte')]));

export interface Plan {
  readonly root: Executor;
  readonly scanner: RangeScanner;
  /** One for each step, in order. */
  readonly summaries: readonly StepSummary[];
  /** By the place of their step. */
  readonly lookUps: ReadonlyMap<number, IndexLookUp>;
}

export interface StepSummary {
  readonly rows: number;
  readonly iterations: number;
  readonly timeMs: number;
}

/** What a step has done. */
class ExecutorSummary implements Executor, StepSummary {
  readonly schema: Executor['schema'];
  readonly #inner: Executor;
  readonly #nowMs: () => number;
  rows = 0;
  iterations = 0;
  timeMs = 0;

  constructor(inner: Executor, nowMs: () => number) {
    this.schema = inner.schema;
    this.#inner = inner;
    this.#nowMs = nowMs;
  }

  /** Counts what another one counted before. */
  continue({ rows, iterations, timeMs }: StepSummary): this {
    this.rows += rows;
    this.iterations += iterations;
    this.timeMs += timeMs;
    return this;
  }

  *nextBatch(rows: number): Work<Batch> {
    const work = this.#inner.nextBatch(rows);
    // The time between slices belongs to other requests, so each slice is measured separately.
    for (;;) {
      const startMs = this.#nowMs();
      const { done, value: batch } = work.next();
      this.timeMs += this.#nowMs() - startMs;
      if (done !== true) {
        yield;
        continue;
      }
      this.iterations++;
      this.rows += batch.rows.length;
      return batch;
    }
  }
}

export interface PlanOptions {
  readonly ranges: readonly KeyRange[];
  readonly reader: RowReader;
  readonly context: EvalContext;
  /** Monotonic milliseconds. */
  readonly nowMs: () => number;
  /** Rows of a page; 0: there are none. */
  readonly pagingSize: number;
  /** Whether the reader has the row of a key outside of the ranges; absent: such rows are not looked up. */
  readonly holds?: ((key: Uint8Array) => boolean) | undefined;
  /** Columns of the last step that are returned; undefined: all. */
  readonly outputOffsets?: readonly number[];
}

/** Throws {@link QueryError} on what stores do not run. */
export function buildPlan(executors: readonly tipb.Executor[], options: PlanOptions): Plan {
  const [first, ...others] = executors;
  if (first === undefined) throw new QueryError('No executors');
  const { nowMs } = options;
  const { scanner, scan } = buildScan(first, others, options);
  let root = new ExecutorSummary(scan, nowMs);
  const summaries: StepSummary[] = [root];
  const lookUps = new Map<number, IndexLookUp>();
  let parent = parentOf(first, 0, executors.length);
  for (let at = 1; at < executors.length; at++) {
    const executor = executors[at] as tipb.Executor;
    if (at < parent) {
      summaries.push(NOTHING);
      continue;
    }
    const children = executors.slice(summaries.lastIndexOf(root) + 1, at);
    let step: Executor;
    if (executor.tp === ExecType.TypeIndexLookUp) {
      const lookUp = buildLookUp(executor, root, children, options, (inner) => {
        const summary = new ExecutorSummary(inner, nowMs).continue(summaries[at - 1] as StepSummary);
        summaries[at - 1] = summary;
        return summary;
      });
      lookUps.set(at, lookUp);
      step = lookUp;
    } else if (children.length > 0) {
      throw new QueryError(`Children not handled for executor: ${nameOf(executor)}, index: ${at}`);
    } else step = buildStep(executor, root, at === 1, options);
    root = new ExecutorSummary(step, nowMs);
    summaries.push(root);
    parent = parentOf(executor, at, executors.length);
  }
  return { root, scanner, summaries, lookUps };
}

const NOTHING: StepSummary = { rows: 0, iterations: 0, timeMs: 0 };
export const nameOf = ({ tp }: tipb.Executor): string => NAMES.get(tp ?? 0) ?? String(tp);

/** The step that takes the rows of the one at `at`: the next one unless it says otherwise. */
function parentOf({ parentIdx = 0 }: tipb.Executor, at: number, count: number): number {
  if (parentIdx === 0) return at + 1;
  if (parentIdx > at && parentIdx < count) return parentIdx;
  throw new QueryError(`Invalid parent index: ${parentIdx} for executor at index ${at}`);
}

function buildLookUp(
  { indexLookup }: tipb.Executor,
  source: Executor,
  children: readonly tipb.Executor[],
  { reader, context, holds, pagingSize }: PlanOptions,
  watch: (scan: Executor) => Executor,
): IndexLookUp {
  const [child] = children;
  if (children.length !== 1 || child === undefined) {
    throw new QueryError(`IndexLookUp should have one child executor, but got ${children.length}`);
  }
  if (child.tp !== ExecType.TypeTableScan || child.tblScan === undefined) {
    throw new QueryError(`IndexLookup's child should be TableScan, but got ${nameOf(child)}`);
  }
  return new IndexLookUp(source, {
    plan: indexLookup ?? new tipb.IndexLookUp(),
    table: child.tblScan,
    reader,
    context,
    watch,
    // A page knows only how far the index was read.
    holds: pagingSize > 0 ? undefined : holds,
  });
}

function buildScan(
  executor: tipb.Executor,
  others: readonly tipb.Executor[],
  { ranges, reader, context, outputOffsets }: PlanOptions,
): { scanner: RangeScanner; scan: Executor } {
  checkRanges(ranges);
  if (executor.tp === ExecType.TypeTableScan && executor.tblScan !== undefined) {
    const { tblScan } = executor;
    const scanner = new RangeScanner(
      reader,
      ranges,
      tblScan.desc === true,
      tblScan.primaryColumnIds.length === 0,
      context.budget,
    );
    const uses = outputOffsets && columnUses(others, outputOffsets, tblScan.columns.length);
    return { scanner, scan: new TableScan(tblScan, scanner, reader, context, uses) };
  }
  if (executor.tp === ExecType.TypeIndexScan && executor.idxScan !== undefined) {
    const { idxScan } = executor;
    const scanner = new RangeScanner(reader, ranges, idxScan.desc === true, idxScan.unique === true, context.budget);
    return { scanner, scan: new IndexScan(idxScan, scanner, reader, context.budget) };
  }
  throw new QueryError(`Unexpected first executor ${NAMES.get(executor.tp ?? 0) ?? executor.tp}`);
}

function buildStep(executor: tipb.Executor, source: Executor, isFirst: boolean, options: PlanOptions): Executor {
  const { context, pagingSize } = options;
  switch (executor.tp) {
    case ExecType.TypeSelection:
      return new Selection(executor.selection?.conditions ?? [], source, context);
    case ExecType.TypeProjection:
      return new Projection(executor.projection?.exprs ?? [], source, context);
    case ExecType.TypeLimit: {
      const plan = executor.limit ?? new tipb.Limit();
      const { limit = 0, partitionBy } = plan;
      if (plan.truncateKeyExpr.length > 0) return new RankLimit(plan, source, context, isFirst);
      if (partitionBy.length > 0) return new TopN({ orderBy: [], partitionBy, limit }, source, context, pagingSize);
      return new Limit(limit, source, isFirst);
    }
    case ExecType.TypeTopN: {
      const { limit = 0, orderBy = [], partitionBy = [] } = executor.topN ?? {};
      return new TopN({ orderBy, partitionBy, limit }, source, context, pagingSize);
    }
    case ExecType.TypeAggregation:
    case ExecType.TypeStreamAgg: {
      const isSorted = executor.tp === ExecType.TypeStreamAgg;
      const plan = executor.aggregation ?? new tipb.Aggregation();
      return new Aggregation(plan, source, context, { isSorted, pageGroups: pagingSize });
    }
    default:
      throw new QueryError(`Unexpected non-first executor ${NAMES.get(executor.tp ?? 0) ?? executor.tp}`);
  }
}

/** Builds the executors of a plan: a scan, and the operators that process its rows. */

import type { Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import type { Batch } from '../expression/batch.ts';
import { Aggregation } from './aggregation.ts';
import { usedColumns } from './column-use.ts';
import type { Executor } from './executor.ts';
import { IndexLookUp } from './index-look-up.ts';
import { IndexScan } from './index-scan.ts';
import { Limit, RankLimit } from './limit.ts';
import { Projection } from './projection.ts';
import { RangeScanner, type RowReader } from './range-scanner.ts';
import { Selection } from './selection.ts';
import { checkRanges } from './table-keys.ts';
import { TableScan } from './table-scan.ts';
import { TopN } from './top-n.ts';

const { ExecType } = tipb;
const NAMES = new Map(Object.entries(ExecType).map(([name, type]) => [type as number, name.replace('CTE', 'Cte')]));

export interface Plan {
  readonly root: Executor;
  readonly scanner: RangeScanner;
  /** The summary of each executor, in plan order. */
  readonly summaries: readonly StepSummary[];
  /** The index lookups, by executor index. */
  readonly lookUps: ReadonlyMap<number, IndexLookUp>;
}

export interface StepSummary {
  readonly rows: number;
  readonly iterations: number;
  readonly timeMs: number;
}

/** Wraps an executor and records its rows, iterations and time. */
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

  /** Adds the counters of an earlier summary. */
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
  /** Returns the monotonic time in milliseconds. */
  readonly nowMs: () => number;
  /** The number of rows in a page. 0 disables paging. */
  readonly pagingSize: number;
  /** Returns whether the reader can read a row key outside the ranges. If it is absent, index lookups read no rows. */
  readonly holds?: ((key: Uint8Array) => boolean) | undefined;
  /** The columns of the last executor that are returned. The default is all of them. */
  readonly outputOffsets?: readonly number[];
}

/** Throws {@link QueryError} if the plan is invalid or not supported. */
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

/** Returns the index of the executor that consumes the rows of the one at `at`. The default is the next executor. */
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
    // A page reports only how far the index was read, so a paged plan looks up no rows.
    holds: pagingSize > 0 ? undefined : holds,
  });
}

function buildScan(
  executor: tipb.Executor,
  others: readonly tipb.Executor[],
  { ranges, reader, context, outputOffsets }: PlanOptions,
): { scanner: RangeScanner; scan: Executor } {
  checkRanges(ranges);
  const used = outputOffsets && usedColumns(others, outputOffsets);
  if (executor.tp === ExecType.TypeTableScan && executor.tblScan !== undefined) {
    const { tblScan } = executor;
    const scanner = new RangeScanner(
      reader,
      ranges,
      tblScan.desc === true,
      tblScan.primaryColumnIds.length === 0,
      context.budget,
    );
    return { scanner, scan: new TableScan(tblScan, scanner, reader, context.budget, used) };
  }
  if (executor.tp === ExecType.TypeIndexScan && executor.idxScan !== undefined) {
    const { idxScan } = executor;
    const scanner = new RangeScanner(reader, ranges, idxScan.desc === true, idxScan.unique === true, context.budget);
    return { scanner, scan: new IndexScan(idxScan, scanner, context.budget, used) };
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

/** ANALYZE requests, which collect statistics for TiDB's query planner. */

import { sliced } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import { checkLimit } from '@tessera/datum/limits';
import type { KeyRange } from '@tessera/proto/coprocessor';
import * as tipb from '@tessera/proto/tipb';
import { decodeMessage } from '../check-plan.ts';
import { RangeScanner, type RowReader } from '../executors/range-scanner.ts';
import { checkRanges } from '../executors/table-keys.ts';
import { TableScan } from '../executors/table-scan.ts';
import { stepRows } from '../row-task.ts';
import { AnalyzeColumns } from './analyze-columns.ts';
import { AnalyzeIndex } from './analyze-index.ts';
import { AnalyzeRows } from './analyze-rows.ts';

/** Runs one time slice. Returns undefined if more work remains. */
export type SliceRunner = () => Uint8Array | undefined;

/** Throws {@link QueryError} if the request is invalid or not supported. */
export function analyze(
  data: Uint8Array,
  ranges: readonly KeyRange[],
  reader: RowReader,
  context: EvalContext,
): SliceRunner {
  const { tp = 0, idxReq, colReq } = decodeMessage(tipb.AnalyzeReq, data);
  const { budget } = context;
  checkRanges(ranges);
  if (idxReq !== undefined && (tp === tipb.AnalyzeType.TypeIndex || tp === tipb.AnalyzeType.TypeCommonHandle)) {
    checkSizes(idxReq, 1);
    checkLimit('analyzeEntries', idxReq.topNSize ?? 0);
    const task = new AnalyzeIndex(idxReq, tp === tipb.AnalyzeType.TypeCommonHandle, budget);
    const scanner = new RangeScanner(reader, ranges, false, false, budget);
    return sliced(budget, () => stepRows(task, scanner, reader));
  }
  if (colReq === undefined || tp === tipb.AnalyzeType.TypeSampleIndex) {
    throw new QueryError('Analyze of this kind not implemented');
  }
  const { columnsInfo: columns, primaryColumnIds, primaryPrefixColumnIds } = colReq;
  if (columns.length === 0) throw new QueryError('empty columns_info');
  checkLimit('columns', Math.max(columns.length, primaryColumnIds.length, colReq.columnGroups.length));
  for (const { columnOffsets } of colReq.columnGroups) checkLimit('columns', columnOffsets.length);
  checkSizes(colReq, tp === tipb.AnalyzeType.TypeFullSampling ? 0 : columns.length);
  const plan = tipb.TableScan.decode(tipb.TableScan.encode({ columns, primaryColumnIds, primaryPrefixColumnIds }));
  const scan = new TableScan(
    plan,
    new RangeScanner(reader, ranges, false, primaryColumnIds.length === 0, budget),

    reader,
    budget,
  );
  if (tp === tipb.AnalyzeType.TypeFullSampling) {
    const rows = new AnalyzeRows(colReq, scan, context);
    return sliced(budget, () => rows.step());
  }
  const sampled = new AnalyzeColumns(colReq, tp === tipb.AnalyzeType.TypeMixed, scan, context);
  return sliced(budget, () => sampled.step());
}

/** Validates the sizes of the requested statistics. `sketches` is the number of count-min sketches to be built. */
function checkSizes(request: tipb.AnalyzeIndexReq | tipb.AnalyzeColumnsReq, sketches: number): void {
  const { bucketSize = 0, sketchSize = 0, cmsketchDepth = 0, cmsketchWidth = 0 } = request;
  checkLimit('analyzeEntries', Math.max(bucketSize, sketchSize));
  if (sketches === 0) return;
  if (cmsketchDepth < 0 || cmsketchWidth < 0) {
    throw new QueryError(
      `the count-min sketch depth and width must not be negative, but they are ${cmsketchDepth} and ${cmsketchWidth}`,
    );
  }
  checkLimit('analyzeSketchDepth', cmsketchDepth);
  // Each row of a sketch is an object, which costs about as much as 64 counters.
  if (cmsketchWidth > 0) checkLimit('analyzeCounters', sketches * cmsketchDepth * Math.max(64, cmsketchWidth));
}

/** Determines which columns of a scan a plan uses. The others are not decoded. */

import * as tipb from '@tessera/proto/tipb';
import { expressionsOf } from '../check-plan.ts';
import { readColumnOffset } from '../expression/constant.ts';

/** A 'computed' column is read by an expression. A 'returned' column is only copied to the response. */
export type ColumnUse = 'computed' | 'returned' | 'none';

function collect(nodes: readonly tipb.Expr[], found: Set<number>): void {
  for (const node of nodes) {
    if (node.tp === tipb.ExprType.ColumnRef) found.add(readColumnOffset(node));
    else collect(node.children, found);
  }
}

function isUnchanged({ tp }: tipb.Executor): boolean {
  return tp === tipb.ExecType.TypeSelection || tp === tipb.ExecType.TypeTopN || tp === tipb.ExecType.TypeLimit;
}

/** `executors` are those that follow the scan. */
export function columnUses(
  executors: readonly tipb.Executor[],
  outputOffsets: readonly number[],
  columns: number,
): ColumnUse[] {
  const computed = new Set<number>();
  const returned = new Set<number>();
  // Executors after a projection or an aggregation see its columns, not those of the scan.
  const end = executors.findIndex((executor) => !isUnchanged(executor));
  const seen = end === -1 ? executors : executors.slice(0, end + 1);
  collect(seen.flatMap(expressionsOf), computed);
  if (end === -1) for (const offset of outputOffsets) returned.add(offset);
  return Array.from({ length: columns }, (_, i) =>
    computed.has(i) ? 'computed' : returned.has(i) ? 'returned' : 'none',
  );
}

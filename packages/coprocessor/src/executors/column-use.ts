/** Determines which columns of a scan a plan uses. The others are not decoded. */

import * as tipb from '@tessera/proto/tipb';
import { expressionsOf } from '../check-plan.ts';
import { readColumnOffset } from '../expression/constant.ts';

function collect(nodes: readonly tipb.Expr[], found: Set<number>): void {
  for (const node of nodes) {
    if (node.tp === tipb.ExprType.ColumnRef) found.add(readColumnOffset(node));
    else collect(node.children, found);
  }
}

function isUnchanged({ tp }: tipb.Executor): boolean {
  return tp === tipb.ExecType.TypeSelection || tp === tipb.ExecType.TypeTopN || tp === tipb.ExecType.TypeLimit;
}

/** `executors` are those that follow the scan. The result has the offsets of the used columns, or is undefined for all. */
export function usedColumns(
  executors: readonly tipb.Executor[],
  outputOffsets: readonly number[],
): Set<number> | undefined {
  // A lookup returns the entries that it leaves to the client.
  if (executors.some(({ tp }) => tp === tipb.ExecType.TypeIndexLookUp)) return undefined;
  const used = new Set<number>();
  for (const executor of executors) {
    collect(expressionsOf(executor), used);
    // Executors after a projection or an aggregation see its columns, not those of the scan.
    if (!isUnchanged(executor)) return used;
  }
  for (const offset of outputOffsets) used.add(offset);
  return used;
}

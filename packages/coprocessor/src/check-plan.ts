/**
 * Decodes the payload of a request and checks the size of a plan. The decoder limits nesting to 1,000 levels, as TiKV
 * does, which also bounds the recursion over expressions.
 */

import { QueryError } from '@tessera/datum/eval-error';
import { checkLimit, Limits } from '@tessera/datum/limits';
import { checkBudget, type Shaped, UnsupportedFieldError } from '@tessera/proto';
import type * as tipb from '@tessera/proto/tipb';

/** Throws {@link QueryError} if `data` is not a valid message.  */
export function decodeMessage<T>(type: Shaped & { decode(data: Uint8Array): T }, data: Uint8Array): T {
  checkLimit('planBytes', data.length);
  try {
    checkBudget(type, data, Limits.planElements);
    return type.decode(data);
  } catch (error) {
    if (error instanceof UnsupportedFieldError) throw new QueryError(error.message);
    throw new QueryError(`cannot decode ${data.length} bytes as ${type.typeName}: ${(error as Error).message}`);
  }
}

/** Returns the root of every expression that an executor evaluates. */
export function expressionsOf({ selection, topN, limit, aggregation, projection }: tipb.Executor): tipb.Expr[] {
  const items = [...(topN?.orderBy ?? []), ...(topN?.partitionBy ?? []), ...(limit?.partitionBy ?? [])];
  return [
    ...(selection?.conditions ?? []),
    ...items.flatMap(({ expr }) => (expr === undefined ? [] : [expr])),
    ...(limit?.truncateKeyExpr ?? []),
    ...(aggregation?.aggFunc ?? []),
    ...(aggregation?.groupBy ?? []),
    ...(projection?.exprs ?? []),
  ];
}

/** Checks the limits of a plan and returns the number of its expression nodes. */
export function checkPlan({ executors, outputOffsets, intermediateOutputChannels }: tipb.DAGRequest): number {
  checkLimit('executors', Math.max(executors.length, intermediateOutputChannels.length));
  checkLimit('columns', outputOffsets.length);
  for (const channel of intermediateOutputChannels) checkLimit('columns', channel.outputOffsets.length);
  let nodes = 0;
  for (const executor of executors) {
    for (const scan of [executor.tblScan, executor.idxScan]) {
      if (scan !== undefined) checkLimit('columns', Math.max(scan.columns.length, scan.primaryColumnIds.length));
    }
    for (let level = expressionsOf(executor); level.length > 0; level = level.flatMap(({ children }) => children)) {
      nodes += level.length;
    }
  }
  return nodes;
}

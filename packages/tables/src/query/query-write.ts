/** Updates and deletions of the rows that a query selects. */
import { equalBytes } from '@tessera/base';
import type { CallOptions, Latch, Transaction } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { SelectResponse } from '@tessera/proto/tipb';
import { openSource, timeOf } from '../catalog/table-context.ts';
import { isSimple, matches, type Term, termsOf } from '../definition/condition.ts';
import type { Assignments, Layout, Values } from '../definition/layout.ts';
import { columnsNamed } from '../definition/table-options.ts';
import { TablePlan } from '../read/plan.ts';
import { openReader, readAll } from '../read/table-read.ts';
import { type RowChange, SKIP, type WriteResult, writeRows } from '../write/row-writer.ts';
import { type QueryParts, QueryRun } from './query-run.ts';

/** Returns the change of one row. Without `assignments`, it deletes the row. */
export function changeOf(handle: Uint8Array, assignments: Assignments | undefined): RowChange {
  const after = (layout: Layout, before: Values | undefined): Values | undefined => {
    const row = before && assignments && layout.assign(before, assignments);
    const keepsKey = assignments?.layout.primary.every(({ place }) => assignments.values[place] === undefined);
    if (row === undefined || keepsKey || equalBytes(layout.handleOf(row), handle)) return row;
    throw new InvalidArgumentError(
      `table ${layout.name}: an update cannot change the primary key; delete the row and insert a new one`,
    );
  };
  return { handle, after };
}

/** The rows that a write has changed: as they are now, or as they were before their deletion. */
export function changedRows({ layout, outcomes }: WriteResult, names: readonly string[] | undefined): object[] {
  const columns = columnsNamed(layout, names);
  return outcomes.flatMap(({ before, after = before }) => (after === undefined ? [] : [layout.rowOf(after, columns)]));
}

/**
 * Updates the rows of a query, or deletes them if there are no `assignments`. The caller must hold the queue of `txn`.
 */
export async function writeSelected(
  txn: Transaction,
  parts: QueryParts,
  assignments: Assignments | undefined,
  options: CallOptions,
  call: Latch | undefined,
): Promise<WriteResult> {
  const { context, conditions } = parts;
  const { source, query } = new QueryRun(parts, await openSource(context, txn, options));
  const rows = await readAll(openReader(source, { ...query, columns: source.layout.primary }));
  let changes = rows.map((row) => changeOf(source.layout.handleOf(row), assignments));
  call?.narrow(() => changes.map(({ handle }) => source.layout.rowKey(handle)));
  // The latch of a query that does not restrict the primary key has named no keys, and has waited for none.
  const earlier = call && txn.earlierWrites?.ofKeys(changes.map(({ handle }) => source.layout.rowKey(handle)));
  if (earlier !== undefined) await txn.waitForWrites(earlier, options);
  if (txn.isPessimistic) {
    // The write locks and changes the newest version of each row, which may no longer satisfy the conditions.
    const { runPlan } = await import('../read/local-plan.ts');
    const termsByLayout = new Map<Layout, Term[]>();
    const holds = (layout: Layout, row: Values): boolean => {
      const terms = termsByLayout.get(layout) ?? termsOf({ and: conditions }, layout);
      termsByLayout.set(layout, terms);
      if (terms.every(isSimple)) return matches(terms, row);
      const plan = new TablePlan(layout, layout.primary);
      plan.filter(terms);
      const pair = { key: layout.rowKey(layout.handleOf(row)), value: layout.rowValue(row) };
      return SelectResponse.decode(runPlan(plan.encode(false, 1), [pair])).chunks.some(
        ({ rowsData }) => rowsData?.length,
      );
    };
    changes = changes.map(({ handle, after }) => ({
      handle,
      after: (layout, before) => (before !== undefined && holds(layout, before) ? after(layout, before) : SKIP),
    }));
  }
  return await writeRows(txn, context.live, changes, timeOf(context, txn), options);
}

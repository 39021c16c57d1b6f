/**
 * Gives a query outside a transaction its position among the calls of its client (`common/latches.ts`). Its keys are
 * the primary keys that its conditions allow. If it takes only some rows of those ranges, and overlaps with another call,
 * it first finds its rows. A query that does not restrict the primary key at all names no keys: lookups and updates by an
 * index would otherwise wait for every write of their table. If it writes, it is ordered with the other writes of its rows
 * when those are known (`query-write.ts` and `write/pending-queries.ts`).
 */

import { type KeySpan, reportUnexpected, TesseraError } from '@tessera/base';
import type { CallOptions, Latch, Payload, Predicate, Transaction, WaitObserver } from '@tessera/client-core';
import { ClientError } from '@tessera/client-core/errors';
import { SNAPSHOT } from '../catalog/table-client.ts';
import { openSource, type TableContext } from '../catalog/table-context.ts';
import { isSimple, matches, type Term, termsOf } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import { type Assignments, Increment, type Layout, type Values } from '../definition/layout.ts';
import type { Access } from '../read/access.ts';
import { accessesOf } from '../read/candidates.ts';
import { restrictionsOf } from '../read/restrictions.ts';
import { openReader, readAll } from '../read/table-read.ts';
import { addPendingQuery } from '../write/pending-queries.ts';

/** A query that selects more rows than this keeps its ranges until it runs, which bounds the cost of the extra search. */
const FOUND_ROWS_MAX = 1000; // DRAWN: 1

interface Selected {
  readonly context: TableContext;
  readonly conditions: readonly unknown[];
}

const NEW_ROW_TAG = 1 << 29;

/** What a write assigns. Its tags stand for the columns, so that a query skips the updates of columns that it does not test. */
export class RowChanges implements Payload {
  readonly rows: readonly Assignments[];
  readonly tags: number = 0;

  /** An update has the same `rows` for all its keys, and a deletion has none. */
  constructor(kind: 'insert' | 'update', rows: readonly Assignments[]) {
    this.rows = rows;
    if (kind === 'insert') this.tags = NEW_ROW_TAG;
    else {
      for (const { layout, values } of rows)
        for (const [place, value] of values.entries()) if (value !== undefined) this.tags |= tagOf(layout, place);
    }
  }
}

function tagOf({ columns }: Layout, place: number): number {
  return 1 << ((columns[place]?.id ?? 0) % 29);
}

/** Runs `work` after the earlier calls on the query's rows. `change` has what a write assigns, and is undefined for a read. */
export function inCallOrder<T>(
  query: Selected,
  change: RowChanges | undefined,
  options: CallOptions,
  work: (call: Latch) => Promise<T>,
): Promise<T> {
  const { txn, live } = query.context;
  if (change === undefined) return txn.core.order.run('read', () => keysOf(query, 'read', options), work, options);
  let pending: Disposable | undefined;
  const register = (latch: Latch): void => {
    pending = addPendingQuery(txn, live.cachedLayout, query.conditions, latch);
  };
  return txn.core.order
    .run('write', () => keysOf(query, 'write', options), work, options, change, register)
    .finally(() => pending?.[Symbol.dispose]());
}

function keysOf(query: Selected, kind: 'read' | 'write', options: CallOptions): (Uint8Array | KeySpan)[] | Predicate {
  try {
    const layout = query.context.live.cachedLayout;
    const terms = termsOf({ and: query.conditions }, layout);
    const restrictions = restrictionsOf(terms);
    const accessesBy = (indexes: readonly Index[]): Access[] => {
      const table = { layout, indexes, hasWrites: false, withUnexpired: () => terms };
      return accessesOf(table, { terms, ordering: [], limit: Number.POSITIVE_INFINITY }, restrictions, []);
    };
    const access = accessesBy([])[0] as Access;
    if (terms.length > 0 && access.touched.length === 0) return [];
    const ranges = access.ranges.map((range) => (access.arePoints ? range.start : range));
    // A read needs only a timestamp, so the search is worth its cost only if it is a lookup in a unique index.
    if (access.arePoints || (kind === 'read' && !accessesBy(layout.publicIndexes)[0]?.arePoints)) return ranges;
    const tests = terms.map((term) => ({ terms: [term], places: placesOf(term), isSimple: isSimple(term) }));
    return {
      ranges,
      tags: tests.flatMap(({ places }) => places).reduce((tags, place) => tags | tagOf(layout, place), NEW_ROW_TAG),
      isAffectedBy: (change) => (change as RowChanges).rows.some((row) => mayAdd(layout, tests, row)),
      find: (call) => findRows(query, options, call),
    };
  } catch (error) {
    // The query reports an invalid condition when it runs.
    if (error instanceof ClientError) return [];
    throw error;
  }
}

/** One of the conditions that every selected row satisfies, with the places of the columns that it tests. */
interface Test {
  readonly terms: readonly Term[];
  readonly places: readonly number[];
  readonly isSimple: boolean;
}

function placesOf(term: Term): number[] {
  if (term.kind === 'test') return [term.column.place];
  return term.kind === 'not' ? placesOf(term.term) : term.terms.flatMap(placesOf);
}

/** Whether the assignments can make a row pass the tests: they change a tested column, and no new value fails a test. */
function mayAdd(layout: Layout, tests: readonly Test[], { layout: writersLayout, values }: Assignments): boolean {
  if (writersLayout !== layout) return true;
  let isChanged = false;
  for (const { terms, places, isSimple } of tests) {
    let isDecided = isSimple;
    for (const place of places) {
      isChanged ||= values[place] !== undefined;
      isDecided &&= values[place] !== undefined && !(values[place] instanceof Increment);
    }
    if (isDecided && !matches(terms, values as Values)) return false;
  }
  return isChanged || tests.length === 0;
}

/** Ignores the limit of the query, because earlier calls may remove its first rows. */
async function findRows(
  { context, conditions }: Selected,
  options: CallOptions,
  call: WaitObserver,
): Promise<Uint8Array[] | undefined> {
  const find = async (txn: Transaction): Promise<Uint8Array[] | undefined> => {
    const source = await openSource(context, txn, options);
    const { layout } = source;
    const terms = termsOf({ and: conditions }, layout);
    const query = { terms, ordering: [], limit: FOUND_ROWS_MAX + 1, columns: layout.primary, after: undefined };
    const rows = await readAll(openReader(source, query));
    return rows.length > FOUND_ROWS_MAX ? undefined : rows.map((row) => layout.rowKey(layout.handleOf(row)));
  };
  try {
    return await context.client.transaction(find, { ...options, ...SNAPSHOT, call });
  } catch (error) {
    // The query encounters the error again when it runs.
    reportUnexpected(context.txn.env.log, error, TesseraError);
    return undefined;
  }
}

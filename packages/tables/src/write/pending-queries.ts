/**
 * The updates and deletions by condition that a client is running outside of transactions. Such a call takes other rows
 * each time that it is retried, so it would undo a later write of a row that satisfies its condition, before or after that
 * write. Its latch cannot name those rows. Each write therefore tests its own rows, and waits only if one of them matches.
 */
import type { CallOptions, Latch, Transaction, TxnContext } from '@tessera/client-core';
import { ClientError } from '@tessera/client-core/errors';
import type { Value } from '@tessera/datum';
import { isSimple, matches, type Term, type TestTerm, termsOf } from '../definition/condition.ts';
import type { Layout, Values } from '../definition/layout.ts';

/** The rows that one call has changed. */
type Changes = readonly { readonly before: Values | undefined; readonly after: Values | undefined }[];

interface PendingQuery {
  readonly latch: Latch;
  readonly conditions: readonly unknown[];
  /** The terms that the client can evaluate, as last parsed. */
  parsed: { readonly layout: Layout; readonly terms: readonly Term[] };
}

/**
 * The queries of one table by the ID of a column and the value that they require of it, so that a burst of them takes linear
 * time. Those that require no value are under {@link NO_COLUMN}.
 */
type TableQueries = Map<number, Map<unknown, Set<PendingQuery>>>;

const NO_COLUMN = -1;
const BY_CLIENT = new WeakMap<TxnContext, Map<number, TableQueries>>();

/** Equal values have the same key. All objects, such as decimals and dates, share one. */
function keyOf(value: Value | null | undefined): unknown {
  if (value instanceof Uint8Array) return value.toHex();
  return typeof value === 'object' ? undefined : String(value);
}

/** A term that cannot be parsed or evaluated counts as true. */
function parse(conditions: readonly unknown[], layout: Layout): PendingQuery['parsed'] {
  try {
    return { layout, terms: termsOf({ and: conditions }, layout).filter(isSimple) };
  } catch (error) {
    if (error instanceof ClientError) return { layout, terms: [] };
    throw error;
  }
}

/** Registers a query until the result is disposed. */
export function addPendingQuery(
  context: TxnContext,
  layout: Layout,
  conditions: readonly unknown[],
  latch: Latch,
): Disposable {
  const query: PendingQuery = { latch, conditions, parsed: parse(conditions, layout) };
  const equality = query.parsed.terms.find((term): term is TestTerm => term.kind === 'test' && term.operator === '=');
  const [columnId, key] = [equality?.column.id ?? NO_COLUMN, keyOf(equality?.values[0])];
  const tables = BY_CLIENT.getOrInsertComputed(context, () => new Map());
  const columns = tables.getOrInsertComputed(layout.id, () => new Map());
  const values = columns.getOrInsertComputed(columnId, () => new Map());
  const queries = values.getOrInsertComputed(key, () => new Set()).add(query);
  const remove = (): void => {
    queries.delete(query);
    if (queries.size === 0) values.delete(key);
    if (values.size === 0) columns.delete(columnId);
    if (columns.size === 0) tables.delete(layout.id);
  };
  return { [Symbol.dispose]: remove };
}

/** HOT: waits for the earlier queries that select one of the changed rows. Returns undefined if there are none. */
export function afterPendingQueries(
  context: TxnContext,
  txn: Transaction,
  layout: Layout,
  changes: Changes,
  options: CallOptions,
): Promise<void> | undefined {
  const columns = BY_CLIENT.get(context)?.get(layout.id);
  const earlier = columns && txn.earlierWrites;
  if (columns === undefined || earlier === undefined) return undefined;
  const found = new Set<Latch>();
  for (const [columnId, values] of columns) {
    // The call's own query is pending too, and often alone.
    if (values.size === 1 && isOnlyLater(values.values().next().value as Set<PendingQuery>, earlier.position)) continue;
    const place = layout.columns.find(({ id }) => id === columnId)?.place;
    for (const row of changes.flatMap(({ before, after }) => [before, after]).filter((one) => one !== undefined)) {
      const sets = place === undefined ? values.values() : [values.get(keyOf(row[place])) ?? []];
      for (const queries of sets) {
        for (const query of queries) {
          if (query.latch.position >= earlier.position || found.has(query.latch)) continue;
          if (query.parsed.layout !== layout) query.parsed = parse(query.conditions, layout);
          if (matches(query.parsed.terms, row)) found.add(query.latch);
        }
      }
    }
  }
  return found.size === 0 ? undefined : txn.waitForWrites(earlier.among([...found], txn), options);
}

function isOnlyLater(queries: ReadonlySet<PendingQuery>, position: number): boolean {
  return queries.size === 1 && (queries.values().next().value as PendingQuery).latch.position >= position;
}

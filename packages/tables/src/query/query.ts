/**
 * Table queries. Each method returns a new query, and nothing is read until the rows are awaited. The stores filter,
 * sort, limit and aggregate their own rows, and the client merges the partial results.
 */

import { isPlain } from '@tessera/base';
import type { CallOptions, Latch } from '@tessera/client-core';
import { copyArgument, trackWrites } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { CALL_RULES, checkArity, checkCall, FLAG, type Rules, show } from '@tessera/client-core/option-check';
import { runWrite } from '../catalog/table-context.ts';
import type { ColumnName, Columns, Row } from '../definition/definition.ts';
import { conditionOf, type Filter, type Patch } from '../definition/filter.ts';
import type { Assignments, PlainRow, Values } from '../definition/layout.ts';
import {
  limited,
  optionsOf,
  type Returned,
  type Returning,
  returnedNames,
  type TableWriteOptions,
  WRITE_RULES,
} from '../definition/table-options.ts';
import { decodeCursor, encodeCursor, totalOrder } from '../read/cursor.ts';
import { openReader, readAll } from '../read/table-read.ts';
import type { WriteResult } from '../write/row-writer.ts';
import {
  type Aggregates,
  aggregate,
  type Grouping,
  type GroupKey,
  type GroupRow,
  type NumericName,
  type Result,
  type Results,
} from './aggregate.ts';
import { explain, type QueryPlan } from './explain.ts';
import {
  checkLimit,
  type Direction,
  type GroupOptions,
  type GroupSelection,
  isDescending,
  selectionOf,
} from './group-selection.ts';
import { inCallOrder, RowChanges } from './query-order.ts';
import { type QueryParts, QueryRun } from './query-run.ts';
import { changedRows, writeSelected } from './query-write.ts';
import { isUniqueLookup, lookUpUnique } from './unique-lookup.ts';

/** Options of {@link Query.page}. */
export interface PageOptions extends CallOptions {
  /** The maximum number of rows in the page. Default: the limit of the query, or 100 if it has none. */
  readonly limit?: number | undefined;
  /** The cursor of the previous page. Omit it, or pass null, for the first page. */
  readonly cursor?: string | null | undefined;
}

/** One page of the result of a query. */
export interface RowPage<R> {
  readonly rows: R[];
  /** A URL-safe string with which {@link Query.page} continues, or undefined if this is the last page. */
  readonly cursor: string | undefined;
}

/** Options of {@link Query.explain}. */
export interface ExplainOptions extends CallOptions {
  /** Also runs the query, and reports `keysRead` and `rowsReturned`. */
  readonly analyze?: boolean | undefined;
}

/** One column of a table, and the column of a related table that has the same values, such as `{ authorId: 'id' }`. */
export type JoinColumns<C extends Columns, D extends Columns> = { readonly [N in keyof C]?: ColumnName<D> };

const USE_FILTER = 'use filter(), orderBy() and limit() before it';
const PAGE_RULES = { ...CALL_RULES, limit: true, cursor: true } as const;
const EXPLAIN_RULES = { ...CALL_RULES, analyze: FLAG } as const;
const GROUP_RULES = { ...CALL_RULES, having: true, orderBy: true, limit: true } as const;
const DEFAULT_PAGE_ROWS = 100;

/** Throws InvalidArgumentError if the callback of a transaction has made a call that belongs to none. */
function checkGuard(method: string, { txn, context }: QueryParts): void {
  if (txn === undefined) context.txn.core.guard.check(method, context.live.name);
}

/** A query on a table with the columns `C`, which returns rows of the type `R`. */
export class Query<C extends Columns, R = Row<C>> {
  readonly #parts: QueryParts;

  /** Use `client.table`. */
  constructor(parts: QueryParts) {
    this.#parts = parts;
  }

  /**
   * Keeps only the rows that satisfy this filter and all earlier ones, as in `{ city, age: op.gte(18) }`. Only `op` makes
   * operators, so values may come from a request. An object, an array, null or undefined as a value is rejected.
   */
  filter(filter: Filter<C>): Selection<C, R> {
    checkArity('filter', arguments, 1, 'pass one filter, such as { age: op.gt(18) }');
    return new Selection({ ...this.#parts, conditions: [...this.#parts.conditions, conditionOf(filter)] });
  }

  /** Sorts by a column, after any earlier sort columns. Nulls sort lowest. Without it, the order is unspecified. */
  orderBy(column: ColumnName<C>, direction: Direction = 'ascending'): Selection<C, R> {
    checkArity('orderBy', arguments, 2);
    return new Selection({ ...this.#parts, order: [...this.#parts.order, [column, isDescending(direction)]] });
  }

  /** Limits the result to this number of rows. */
  limit(rows: number): Selection<C, R> {
    checkArity('limit', arguments, 1);
    return new Selection({ ...this.#parts, limit: Math.min(checkLimit(rows), this.#parts.limit) });
  }

  /** Returns only these columns. Conditions and orderings may still use the others. */
  select<const N extends ColumnName<C>>(...columns: readonly N[]): Selection<C, Omit<R, keyof C> & Pick<Row<C>, N>> {
    const selected = (columns as readonly string[]).flat();
    if (selected.length === 0) throw new InvalidArgumentError('select() requires at least one column name');
    return new Selection({ ...this.#parts, selected });
  }

  /**
   * Adds to each row the property `name` with its related row, or null if there is none. The related rows of a whole
   * batch are read together, in the snapshot or transaction of this query.
   *
   *   issues.include('author', users, { authorId: 'id' })
   */
  include<const N extends string, D extends Columns, S>(
    name: N,
    related: Query<D, S>,
    on: JoinColumns<C, D>,
  ): Selection<C, R & Record<N, S | null>> {
    checkArity('include', arguments, 3);
    return new Selection(this.#joined(name, related, on, false));
  }

  /**
   * Like {@link Query.include}, but adds an array of all related rows. The order and limit of `related` apply to each.
   *
   *   issues.includeMany('comments', comments.orderBy('at'), { id: 'issueId' })
   */
  includeMany<const N extends string, D extends Columns, S>(
    name: N,
    related: Query<D, S>,
    on: JoinColumns<C, D>,
  ): Selection<C, R & Record<N, S[]>> {
    checkArity('includeMany', arguments, 3);
    return new Selection(this.#joined(name, related, on, true));
  }

  #joined(name: string, related: object, on: object, isMany: boolean): QueryParts {
    const own = this.#parts;
    const [pair, ...others] = isPlain(on) ? Object.entries(on) : [];
    if (!(related instanceof Query) || pair === undefined || others.length > 0) {
      const example = "include('author', users, { authorId: 'id' })";
      throw new InvalidArgumentError(
        `include: expected a name, a table or query, and one pair of columns, as in ${example}`,
      );
    }
    const parts = related.#parts;
    if (parts.context.client !== own.context.client || (parts.txn !== undefined && parts.txn !== own.txn)) {
      throw new InvalidArgumentError(`include: the table of "${name}" belongs to another client or transaction`);
    }
    const taken = [...own.context.live.cachedLayout.shown, ...own.relations];
    if (taken.some((one) => one.name === name)) {
      throw new InvalidArgumentError(`include: the rows already have a property "${name}"; choose another name`);
    }
    return { ...own, relations: [...own.relations, { name, parts, from: pair[0], to: pair[1] as string, isMany }] };
  }

  // Rows

  /** Iterates over the rows. Leaving the loop stops the query. */
  async *[Symbol.asyncIterator](): AsyncGenerator<R, void, undefined> {
    for await (const page of this.pages()) yield* page;
  }

  /**
   * Iterates over the rows of one snapshot in non-empty batches, as they arrive. `timeoutMs` applies to each request.
   */
  async *pages(options?: CallOptions): AsyncGenerator<R[], void, undefined> {
    checkCall('pages', arguments, 0, USE_FILTER);
    checkGuard('a query', this.#parts);
    const run = await QueryRun.open(this.#parts, { ...optionsOf('pages', options, CALL_RULES, USE_FILTER) });
    using _ = run.source.snapshot.hold();
    const reader = openReader(run.source, { ...run.query, isStreamed: true });
    try {
      while (!reader.isDone) {
        const rows = await reader.next();
        if (rows.length > 0) yield (await run.output(rows)) as R[];
      }
    } finally {
      await reader.close();
    }
  }

  /** Returns all rows as an array. */
  async all(options?: CallOptions): Promise<R[]> {
    checkCall('all', arguments, 0, USE_FILTER);
    return await this.#call('all', options, CALL_RULES, (limits) => this.#rows(this.#parts, limits));
  }

  /** Returns all rows as an array, as {@link Query.all} does. */
  async toArray(options?: CallOptions): Promise<R[]> {
    checkCall('toArray', arguments, 0, USE_FILTER);
    return await this.all(options);
  }

  /** Returns the first row, or undefined if there is none. */
  async first(options?: CallOptions): Promise<R | undefined> {
    checkCall('first', arguments, 0, USE_FILTER);
    const parts = { ...this.#parts, limit: Math.min(1, this.#parts.limit) };
    return (await this.#call('first', options, CALL_RULES, (limits) => this.#rows(parts, limits)))[0];
  }

  async #rows(parts: QueryParts, options: CallOptions): Promise<R[]> {
    const found = isUniqueLookup(parts) ? await lookUpUnique(parts, options) : undefined;
    if (found !== undefined) return found as R[];
    const run = await QueryRun.open(parts, options);
    using _ = run.source.snapshot.hold();
    return (await run.output(await readAll(openReader(run.source, run.query)))) as R[];
  }

  /**
   * Returns one page of rows, and a cursor for the next one. Rows that are equal in the order of the query are ordered
   * by their primary key. Each page reads the current state, and starts after the last row of the previous page.
   */
  async page(options?: PageOptions): Promise<RowPage<R>> {
    checkArity('page', arguments, 1);
    const { limit: queryLimit } = this.#parts;
    const limit = options?.limit ?? (Number.isFinite(queryLimit) ? queryLimit : DEFAULT_PAGE_ROWS);
    const cursor = options?.cursor ?? '';
    if (options !== undefined && typeof options !== 'object') {
      throw new InvalidArgumentError(`page() takes { limit, cursor }, not ${String(options)}`);
    }
    if (!(Number.isSafeInteger(limit) && limit >= 1)) {
      throw new InvalidArgumentError(`the limit of a page must be a positive integer, not ${show(limit)}`);
    }
    return await this.#call('page', options, PAGE_RULES, async (limits) => {
      const run = await QueryRun.open(this.#parts, limits);
      using _ = run.source.snapshot.hold();
      const { layout } = run.source;
      const ordering = totalOrder(layout, run.query.ordering);
      const { stamp } = this.#parts.context.txn;
      const after = cursor === '' ? undefined : decodeCursor(layout, ordering, stamp.remove('cursor', cursor));
      if (after !== undefined) await stamp.checkNotRestored(cursor, limits);
      // One more row shows whether another page follows.
      const rows = await readAll(openReader(run.source, { ...run.query, ordering, after, limit: limit + 1 }));
      const next = rows.length > limit ? encodeCursor(layout, ordering, rows[limit - 1] as Values) : undefined;
      return {
        rows: (await run.output(rows.slice(0, limit))) as R[],
        cursor: next && stamp.add(next, run.source.snapshot.ts),
      };
    });
  }

  /** Chooses the plan of the query, and describes it with the estimates that it rests on. Related rows are not included. */
  async explain(options?: ExplainOptions): Promise<QueryPlan> {
    checkCall('explain', arguments, 0);
    const runs = options?.analyze === true;
    return await this.#call('explain', options, EXPLAIN_RULES, async (limits) => {
      const { source, query } = await QueryRun.open(this.#parts, limits);
      using _ = source.snapshot.hold();
      return await explain(source, query, runs);
    });
  }

  #call<T>(
    method: string,
    options: CallOptions | undefined,
    known: Rules<CallOptions>,
    call: (options: CallOptions) => Promise<T>,
  ): Promise<T> {
    checkGuard('a query', this.#parts);
    const result = limited(
      this.#parts.context.txn.env.clock,
      method,
      optionsOf(method, options, known, USE_FILTER),
      call,
    );
    return this.#parts.txn?.trackRead(result) ?? result;
  }

  // Aggregates

  /** Returns the number of rows. */
  async count(options?: CallOptions): Promise<number> {
    // As in SQL, counting `*` or a column without nulls counts the rows.
    const { columns } = this.#parts.context.live.cachedLayout;
    const countsRows =
      arguments[0] === '*' || columns.some(({ name, isNullable }) => name === arguments[0] && !isNullable);
    if (!countsRows) checkCall('count', arguments, 0, USE_FILTER);
    return ((await this.#aggregate('count', [], { count: 'count' }, options))[0] as { count: number }).count;
  }

  /** Returns the sum of a column. Like `avg`, `min` and `max`, it returns null if no row has a value. */
  async sum<N extends NumericName<C>>(column: N, options?: CallOptions): Promise<Result<C, { sum: N }>> {
    checkCall('sum', arguments, 1);
    return (await this.aggregate({ value: { sum: column } }, options)).value;
  }

  async avg<N extends NumericName<C>>(column: N, options?: CallOptions): Promise<Result<C, { avg: N }>> {
    checkCall('avg', arguments, 1);
    return (await this.aggregate({ value: { avg: column } }, options)).value;
  }

  async min<N extends ColumnName<C>>(column: N, options?: CallOptions): Promise<Result<C, { min: N }>> {
    checkCall('min', arguments, 1);
    return (await this.aggregate({ value: { min: column } }, options)).value;
  }

  async max<N extends ColumnName<C>>(column: N, options?: CallOptions): Promise<Result<C, { max: N }>> {
    checkCall('max', arguments, 1);
    return (await this.aggregate({ value: { max: column } }, options)).value;
  }

  /** Computes several aggregates in one query, such as `{ people: 'count', oldest: { max: 'age' } }`. */
  async aggregate<const A extends Aggregates<C>>(aggregates: A, options?: CallOptions): Promise<Results<C, A>> {
    checkCall('aggregate', arguments, 1);
    return (await this.#aggregate('aggregate', [], aggregates, options))[0] as Results<C, A>;
  }

  /**
   * Groups rows by these columns, or by the day or month of a time, as in `{ month: 'createdAt' }`. Its `aggregate` returns one
   * result per group, sorted by the group's values unless its options have an order.
   */
  groupBy<const G extends readonly GroupKey<C>[]>(
    ...keys: G
  ): {
    aggregate<const A extends Aggregates<C>>(
      aggregates: A,
      options?: GroupOptions<GroupRow<C, G, A>>,
    ): Promise<GroupRow<C, G, A>[]>;
  } {
    const groups = copyArgument(keys) as Grouping['groups'];
    return {
      aggregate: async <const A extends Aggregates<C>>(aggregates: A, options?: GroupOptions<GroupRow<C, G, A>>) => {
        const { having, orderBy, limit, ...limits } = optionsOf<GroupOptions<never>>(
          'aggregate',
          options as never,
          GROUP_RULES,
          USE_FILTER,
        );
        const selection = selectionOf({ having, orderBy, limit });
        return (await this.#aggregate('aggregate', groups, aggregates, limits, selection)) as GroupRow<C, G, A>[];
      },
    };
  }

  #aggregate(
    method: string,
    groups: Grouping['groups'],
    aggregates: Aggregates<C>,
    options: CallOptions | undefined,
    selection?: GroupSelection,
  ): Promise<object[]> {
    const { order, limit } = this.#parts;
    if (order.length > 0 || limit !== Number.POSITIVE_INFINITY) {
      throw new InvalidArgumentError(
        'aggregates cannot follow orderBy() or limit(); to sort or limit groups, pass { orderBy, limit } to groupBy().aggregate()',
      );
    }
    if (!isPlain(aggregates))
      throw new InvalidArgumentError(
        `${method}: expected an object such as { rows: 'count' }, not ${show(aggregates)}`,
      );
    const grouping = { groups, aggregates: copyArgument(aggregates) as Grouping['aggregates'], selection };
    return this.#call(method, options, CALL_RULES, async (limits) => {
      const { source, query } = await QueryRun.open(this.#parts, limits);
      using _ = source.snapshot.hold();
      return await aggregate(source, query.terms, grouping);
    });
  }
}

/** The result of `filter`, `orderBy` or `limit`: a query whose rows can also be updated or deleted, all atomically. */
export class Selection<C extends Columns, R = Row<C>> extends Query<C, R> {
  readonly #parts: QueryParts;

  static {
    const prototype = Selection.prototype as Selection<Columns>;
    trackWrites(prototype, ['patch', 'delete'], (own) => own.#parts.txn ?? own.#parts.context.txn.core.guard.current);
  }

  /** Use `table.filter`. */
  constructor(parts: QueryParts) {
    super(parts);
    this.#parts = parts;
  }

  /**
   * Changes columns of the selected rows. Returns their number, or with `returning` the changed rows. Only
   * `op.increment` adds to a number, so values may come from a request.
   */
  async patch<const T extends Returning<C> = false>(
    changes: Patch<C>,
    options?: TableWriteOptions<T>,
  ): Promise<T extends false ? number : Returned<C, T>[]> {
    checkArity('patch', arguments, 2);
    const assignments = this.#parts.context.live.cachedLayout.parseChanges(changes as PlainRow);
    return (await this.#write('patch', assignments, options)) as never;
  }

  /** Deletes the selected rows. Returns their number, or with `returning` the deleted rows. */
  async delete<const T extends Returning<C> = false>(
    options?: TableWriteOptions<T>,
  ): Promise<T extends false ? number : Returned<C, T>[]> {
    checkArity('delete', arguments, 1);
    return (await this.#write('delete', undefined, options)) as never;
  }

  async #write(
    method: string,
    assignments: Assignments | undefined,
    given: TableWriteOptions<unknown> | undefined,
  ): Promise<number | object[]> {
    const { context, txn } = this.#parts;
    // A key in this position must not be ignored, because the call would change all selected rows.
    if (given !== undefined && !isPlain(given)) {
      throw new InvalidArgumentError(`${method}() of a query takes no key; ${USE_FILTER}`);
    }
    const options = optionsOf<TableWriteOptions<unknown>>(method, given, WRITE_RULES, USE_FILTER);
    const names = returnedNames(context.live.cachedLayout, options.returning);
    checkGuard(method, this.#parts);
    const result = await limited(context.txn.env.clock, method, options, (limits) => {
      const write = (call?: Latch): Promise<WriteResult> =>
        runWrite(context, txn, limits, call, (own) => writeSelected(own, this.#parts, assignments, limits, call));
      const change = new RowChanges('update', assignments === undefined ? [] : [assignments]);
      return txn === undefined ? inCallOrder(this.#parts, change, limits, write) : write();
    });
    return names === false
      ? result.outcomes.filter(({ before }) => before !== undefined).length
      : changedRows(result, names);
  }
}

/**
 * Table queries. Each method returns a new query, and nothing is read until the rows are awaited. The stores filter,
 * sort, limit and aggregate their own rows, and the client merges the partial results.
 */
// biome-ignore-all lint/complexity/noArguments: detects surplus arguments without adding them to public signatures
import { orderOf } from '@tessera/datum';
import * as tipb from '@tessera/proto/tipb';
import { copyArgument, isPlain } from '../copy-argument.ts';
import { InvalidArgumentError } from '../errors.ts';
import { checkChoice } from '../option-check.ts';
import { chooseAccess } from './access.ts';
import {
  type Aggregates,
  aggregate,
  type Grouping,
  type GroupRow,
  type NumericName,
  type Result,
  type Results,
} from './aggregate.ts';
import type { Column } from './column.ts';
import { type Condition, type Term, termsOf } from './condition.ts';
import type { ColumnName, Columns, Row } from './definition.ts';
import type { Layout, Values } from './layout.ts';
import { TablePlan } from './plan.ts';
import type { RowSource } from './row-source.ts';
import { readTable } from './table-read.ts';

const { ExecType } = tipb;

export type Direction = 'ascending' | 'descending' | 'asc' | 'desc';

export interface Ordering {
  readonly column: Column;
  readonly isDescending: boolean;
}

/** The state of a table that one execution of a query reads. */
export interface TableView {
  readonly layout: Layout;
  readonly source: RowSource;
}

export interface QueryWorld {
  /** Outside a transaction each view has a new snapshot. In a transaction it includes the writes of earlier calls. */
  view(): Promise<TableView>;
}

export interface QueryParts {
  readonly conditions: readonly unknown[];
  readonly order: readonly (readonly [column: string, isDescending: boolean])[];
  readonly limit: number;
}

export const EVERYTHING: QueryParts = { conditions: [], order: [], limit: Number.POSITIVE_INFINITY };

const USE_WHERE = 'use where(), orderBy() and limit() before it';

/** Throws if a JavaScript caller passed a condition, a row or a transaction where the method takes no argument. */
export function rejectSurplus(method: string, surplus: unknown, advice: string): void {
  if (typeof surplus !== 'object' || surplus === null) return;
  if (isPlain(surplus) && Object.keys(surplus).length === 0) return;
  throw new InvalidArgumentError(`${method}() was given an argument that it does not take; ${advice}`);
}

export class Query<C extends Columns> {
  readonly #world: QueryWorld;
  readonly #parts: QueryParts;

  constructor(world: QueryWorld, parts: QueryParts) {
    this.#world = world;
    this.#parts = parts;
  }

  /** Keeps only the rows that satisfy this condition and all earlier ones. */
  where(condition: Condition<C>): Query<C> {
    rejectSurplus('where', arguments[1], 'call where() once for each condition');
    return this.#with({ conditions: [...this.#parts.conditions, copyArgument(condition)] });
  }

  /** Sorts by a column, after any earlier sort columns. Nulls sort lowest. Without it, the order is unspecified. */
  orderBy(column: ColumnName<C>, direction: Direction = 'ascending'): Query<C> {
    const name = String(direction).toLowerCase();
    checkChoice('the direction of orderBy', name, ['ascending', 'descending', 'asc', 'desc']);
    return this.#with({ order: [...this.#parts.order, [column, name.startsWith('desc')]] });
  }

  /** Limits the result to this number of rows. */
  limit(rows: number): Query<C> {
    if (!(Number.isSafeInteger(rows) && rows >= 0))
      throw new InvalidArgumentError(`limit must be a non-negative integer, not ${rows}`);
    return this.#with({ limit: Math.min(rows, this.#parts.limit) });
  }

  #with(parts: Partial<QueryParts>): Query<C> {
    return new Query(this.#world, { ...this.#parts, ...parts });
  }

  // Rows

  /** Iterates over the rows. Leaving the loop stops the query. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Row<C>, void, undefined> {
    for await (const page of this.pages()) yield* page;
  }

  /** Iterates over the rows in non-empty batches, as they arrive. */
  async *pages(): AsyncGenerator<Row<C>[], void, undefined> {
    const { layout, source } = await this.#world.view();
    for await (const page of readRows(layout, source, this.#parts)) {
      if (page.length > 0) yield page.map((values) => layout.rowOf(values) as Row<C>);
    }
  }

  /** Returns all rows as an array. */
  async all(): Promise<Row<C>[]> {
    rejectSurplus('all', arguments[0], USE_WHERE);
    const rows: Row<C>[] = [];
    for await (const page of this.pages()) for (const row of page) rows.push(row);
    return rows;
  }

  /** Returns the first row, or undefined if there is none. */
  async first(): Promise<Row<C> | undefined> {
    rejectSurplus('first', arguments[0], USE_WHERE);
    return (await this.limit(1).all())[0];
  }

  // Aggregates

  async count(): Promise<number> {
    rejectSurplus('count', arguments[0], USE_WHERE);
    return (await this.aggregate({ count: 'count' })).count as number;
  }

  /** Returns the sum of a column. Like `avg`, `min` and `max`, it returns null if no row has a value. */
  async sum<N extends NumericName<C>>(column: N): Promise<Result<C, { sum: N }>> {
    return (await this.aggregate({ value: { sum: column } })).value;
  }

  async avg<N extends NumericName<C>>(column: N): Promise<Result<C, { avg: N }>> {
    return (await this.aggregate({ value: { avg: column } })).value;
  }

  async min<N extends ColumnName<C>>(column: N): Promise<Result<C, { min: N }>> {
    return (await this.aggregate({ value: { min: column } })).value;
  }

  async max<N extends ColumnName<C>>(column: N): Promise<Result<C, { max: N }>> {
    return (await this.aggregate({ value: { max: column } })).value;
  }

  /** Computes several aggregates in one query, such as `{ people: 'count', oldest: { max: 'age' } }`. */
  async aggregate<const A extends Aggregates<C>>(aggregates: A): Promise<Results<C, A>> {
    return (await this.#aggregate([], aggregates))[0] as Results<C, A>;
  }

  /** Groups rows by these columns. Its `aggregate` returns one result per group, sorted by the group's values. */
  groupBy<const G extends readonly ColumnName<C>[]>(
    ...columns: G
  ): { aggregate<const A extends Aggregates<C>>(aggregates: A): Promise<GroupRow<C, G, A>[]> } {
    return {
      aggregate: async <const A extends Aggregates<C>>(aggregates: A) =>
        (await this.#aggregate(columns, aggregates)) as GroupRow<C, G, A>[],
    };
  }

  async #aggregate(groups: readonly string[], aggregates: Aggregates<C>): Promise<object[]> {
    const { conditions, order, limit } = this.#parts;
    if (order.length > 0 || limit !== Number.POSITIVE_INFINITY) {
      throw new InvalidArgumentError('aggregates cannot be combined with orderBy or limit; remove them from the query');
    }
    const grouping = { groups, aggregates: copyArgument(aggregates) as Grouping['aggregates'] };
    const { layout, source } = await this.#world.view();
    const terms = conditions.flatMap((condition) => termsOf(condition, layout));
    return await aggregate(layout, source, terms, grouping);
  }
}

async function* readRows(
  layout: Layout,
  source: RowSource,
  { conditions, order, limit }: QueryParts,
): AsyncGenerator<Values[]> {
  const terms = conditions.flatMap((condition) => termsOf(condition, layout));
  const ordering = order.map(([name, isDescending]) => ({ column: layout.column(name), isDescending }));
  if (limit === 0) return;
  const isSorted = isKeyOrder({ layout, source }, ordering, terms);
  const plan = new TablePlan(layout);
  for (const column of layout.columns) plan.ref(column);
  plan.filter(terms);
  if (limit !== Number.POSITIVE_INFINITY) {
    if (isSorted) plan.add({ tp: ExecType.TypeLimit, limit: { limit } });
    else plan.add({ tp: ExecType.TypeTopN, topN: { limit, orderBy: orderingOf(plan, ordering) } });
  }
  const types = layout.columns.map(({ type }) => type);
  // A sort without a limit has to fetch all rows, so it is paged too.
  const isPaged = isSorted || limit === Number.POSITIVE_INFINITY;
  const reverse = isSorted && ordering[0]?.isDescending === true;
  const pages = readTable(layout, source, { terms, plan, types, reverse, isPaged });
  let left = limit;
  if (isSorted) {
    for await (const page of pages) {
      yield page.slice(0, left);
      left -= page.length;
      if (left <= 0) return;
    }
    return;
  }
  yield await sorted(layout, ordering, limit, pages);
}

/** Whether the scan already yields the requested order: primary key order in either direction, or no order. */
function isKeyOrder({ layout, source }: TableView, ordering: readonly Ordering[], terms: readonly Term[]): boolean {
  if (ordering.length === 0) return true;
  const isPrefix = ordering.every(
    ({ column, isDescending }, i) => column === layout.primary[i] && isDescending === ordering[0]?.isDescending,
  );
  return isPrefix && chooseAccess(layout, source.indexes, terms).index === undefined;
}

function orderingOf(plan: TablePlan, ordering: readonly Ordering[]): tipb.ByItemInit[] {
  return ordering.map(({ column, isDescending }) => ({ expr: plan.ref(column), desc: isDescending }));
}

async function sorted(
  layout: Layout,
  ordering: readonly Ordering[],
  limit: number,
  pages: AsyncIterable<Values[]>,
): Promise<Values[]> {
  const orders = ordering.map(({ column, isDescending }) => {
    const [place, order] = [layout.columns.indexOf(column), orderOf(column.type)];
    const sign = isDescending ? -1 : 1;
    return (a: Values, b: Values): number => sign * order(a[place] ?? null, b[place] ?? null);
  });
  const compare = (a: Values, b: Values): number => {
    for (const order of orders) {
      const result = order(a, b);
      if (result !== 0) return result;
    }
    return 0;
  };
  let rows: Values[] = [];
  for await (const page of pages) {
    for (const row of page) rows.push(row);
    // Rows that are beyond the limit now can never enter the result.
    if (rows.length > 2 * limit) rows = rows.sort(compare).slice(0, limit);
  }
  return rows.sort(compare).slice(0, limit === Number.POSITIVE_INFINITY ? undefined : limit);
}

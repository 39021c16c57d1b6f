/**
 * Questions to a table. Each method gives a new query; nothing is read before rows are awaited. Stores check the conditions, and sort, cut
 * and aggregate what they have; this side puts the parts together.
 */
// biome-ignore-all lint/complexity/noArguments: detects surplus arguments without adding them to public signatures
import { orderOf } from '@tessera/coprocessor/format';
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

  /** Rows for which the condition holds, and all that were given before. */
  where(condition: Condition<C>): Query<C> {
    rejectSurplus('where', arguments[1], 'call where() once for each condition');
    return this.#with({ conditions: [...this.#parts.conditions, copyArgument(condition)] });
  }

  /** After the columns given before. Nulls come first. Without it rows come in any order. */
  orderBy(column: ColumnName<C>, direction: Direction = 'ascending'): Query<C> {
    const name = String(direction).toLowerCase();
    checkChoice('the direction of orderBy', name, ['ascending', 'descending', 'asc', 'desc']);
    return this.#with({ order: [...this.#parts.order, [column, name.startsWith('desc')]] });
  }

  /** At most so many rows. */
  limit(rows: number): Query<C> {
    if (!(Number.isSafeInteger(rows) && rows >= 0)) throw new InvalidArgumentError(`limit: ${rows} is no count`);
    return this.#with({ limit: Math.min(rows, this.#parts.limit) });
  }

  #with(parts: Partial<QueryParts>): Query<C> {
    return new Query(this.#world, { ...this.#parts, ...parts });
  }

  // Rows

  /** Leaving the loop early stops reading. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Row<C>, void, undefined> {
    for await (const page of this.pages()) yield* page;
  }

  /** Rows as they arrive, many at a time. Pages are never empty. */
  async *pages(): AsyncGenerator<Row<C>[], void, undefined> {
    const { layout, source } = await this.#world.view();
    for await (const page of readRows(layout, source, this.#parts)) {
      if (page.length > 0) yield page.map((values) => layout.rowOf(values) as Row<C>);
    }
  }

  /** All rows at once. */
  async all(): Promise<Row<C>[]> {
    rejectSurplus('all', arguments[0], USE_WHERE);
    const rows: Row<C>[] = [];
    for await (const page of this.pages()) for (const row of page) rows.push(row);
    return rows;
  }

  /** Undefined when there is none. */
  async first(): Promise<Row<C> | undefined> {
    rejectSurplus('first', arguments[0], USE_WHERE);
    return (await this.limit(1).all())[0];
  }

  // Numbers

  async count(): Promise<number> {
    rejectSurplus('count', arguments[0], USE_WHERE);
    return (await this.aggregate({ count: 'count' })).count as number;
  }

  /** Null when no row has a value, as of all that follow. */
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

  /** Several at once: `{ people: 'count', oldest: { max: 'age' } }`. */
  async aggregate<const A extends Aggregates<C>>(aggregates: A): Promise<Results<C, A>> {
    return (await this.#aggregate([], aggregates))[0] as Results<C, A>;
  }

  /** One result for each combination of values, in their order. */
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
      throw new InvalidArgumentError('aggregates are of all rows: leave out orderBy and limit');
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
  // Sorting without a limit takes all rows.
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

/** The order of the rows' keys, forwards or backwards, or none at all. */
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
    // What is beyond the limit now stays there.
    if (rows.length > 2 * limit) rows = rows.sort(compare).slice(0, limit);
  }
  return rows.sort(compare).slice(0, limit === Number.POSITIVE_INFINITY ? undefined : limit);
}

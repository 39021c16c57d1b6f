/**
 * One execution of a query: it binds the query to the table's current layout, and converts rows for the application.
 */

import type { CallOptions, Transaction } from '@tessera/client-core';
import type { Value } from '@tessera/datum';
import { openSource, type TableContext } from '../catalog/table-context.ts';
import type { Column } from '../definition/column.ts';
import { termsOf } from '../definition/condition.ts';
import type { Values } from '../definition/layout.ts';
import { columnsNamed } from '../definition/table-options.ts';
import { RANGES_CHEAP } from '../read/access.ts';
import { candidatesOf } from '../read/candidates.ts';
import { STEP_ROWS } from '../read/long-query.ts';
import type { RowSource } from '../read/row-source.ts';
import { openReader, type RowQuery, readAll } from '../read/table-read.ts';
import { nameOf } from './aggregate.ts';
import { inCallOrder } from './query-order.ts';

export interface QueryParts {
  readonly context: TableContext;
  readonly txn: Transaction | undefined;
  readonly conditions: readonly unknown[];
  readonly order: readonly (readonly [column: string, isDescending: boolean])[];
  readonly limit: number;
  /** The selected columns, or undefined for all. */
  readonly selected: readonly string[] | undefined;
  readonly relations: readonly Relation[];
}

/** The rows of another query in which the column `to` equals the column `from` of a row. */
export interface Relation {
  readonly name: string;
  readonly parts: QueryParts;
  readonly from: string;
  readonly to: string;
  readonly isMany: boolean;
}

type OutputRow = Record<string, unknown>;

const NO_RUNS: readonly QueryRun[] = [];

export class QueryRun {
  readonly source: RowSource;
  readonly query: RowQuery;
  readonly #relations: readonly Relation[];
  /** One run for each relation. All of them read the same snapshot. */
  readonly #related: readonly QueryRun[];
  readonly #selected: readonly Column[] | undefined;

  /** Captures the state of the tables. It includes the writes of the calls that were made before. */
  static open(parts: QueryParts, options: CallOptions): Promise<QueryRun> {
    const { txn } = parts;
    return txn === undefined
      ? inCallOrder(parts, undefined, options, () => QueryRun.#capture(parts, txn, options))
      : txn.enqueue(() => QueryRun.#capture(parts, txn, options));
  }

  static async #capture(
    parts: QueryParts,
    txn: Transaction | undefined,
    options: CallOptions,
    sibling?: RowSource,
  ): Promise<QueryRun> {
    const source = await openSource(parts.context, txn, options, sibling);
    if (parts.relations.length === 0) return new QueryRun(parts, source);
    const related = parts.relations.map((relation) => QueryRun.#capture(relation.parts, txn, options, source));
    return new QueryRun(parts, source, await Promise.all(related));
  }

  constructor({ conditions, order, limit, selected, relations }: QueryParts, source: RowSource, related = NO_RUNS) {
    const { layout } = source;
    this.source = source;
    this.#relations = relations;
    this.#related = related;
    this.#selected = columnsNamed(layout, selected);
    this.query = {
      terms: conditions.length === 1 ? termsOf(conditions[0], layout) : termsOf({ and: conditions }, layout),
      ordering: order.map(([name, isDescending]) => ({ column: layout.column(name), isDescending })),
      limit,
      columns: this.#selected && [...this.#selected, ...relations.map(({ from }) => layout.column(from))],
      after: undefined,
    };
  }

  /** Converts rows, and adds their related rows. */
  output(rows: readonly Values[]): OutputRow[] | Promise<OutputRow[]> {
    if (rows.length > STEP_ROWS) return this.#outputInSteps(rows);
    const { layout } = this.source;
    const output = rows.map((values) => layout.rowOf(values, this.#selected));
    if (this.#relations.length === 0) return output;
    return Promise.all(
      this.#related.map((related, i) => this.#join(rows, this.#relations[i] as Relation, related)),
    ).then((joined) =>
      output.map((row, place) => ({
        ...row,
        ...Object.fromEntries(this.#relations.map(({ name }, i) => [name, joined[i]?.[place]])),
      })),
    );
  }

  async #outputInSteps(rows: readonly Values[]): Promise<OutputRow[]> {
    const output: OutputRow[] = [];
    for await (const slice of this.source.work.slices(rows)) output.push(...(await this.output(slice)));
    return output;
  }

  /** Returns the value of the relation for each row. */
  async #join(rows: readonly Values[], { from, to, isMany }: Relation, related: QueryRun): Promise<unknown[]> {
    const own = this.source.layout.column(from);
    const column = related.source.layout.column(to);
    const distinct = new Map<string, Value>();
    const names = rows.map((row) => {
      const stored = row[own.place] ?? null;
      if (stored === null) return undefined;
      const value = column.toStored(own.fromStored(stored)) as Value;
      const name = nameOf([value], [column]);
      distinct.set(name, value);
      return name;
    });
    const found = await related.#readByValues(column, [...distinct.values()], isMany);
    return names.map((name) => {
      const group = (name === undefined ? undefined : found.get(name)) ?? [];
      return isMany ? [...group] : (group[0] ?? null);
    });
  }

  /** Reads the rows that have one of `values` in `column`, grouped by value. The limit applies to each group. */
  async #readByValues(column: Column, values: readonly Value[], isMany: boolean): Promise<Map<string, OutputRow[]>> {
    const { terms, columns } = this.query;
    const limit = Math.min(this.query.limit, isMany ? Number.POSITIVE_INFINITY : 1);
    const queryOf = (listed: readonly Value[], most: number): RowQuery => ({
      ...this.query,
      terms: [{ kind: 'test', column, operator: 'in', values: listed }, ...terms],
      limit: most,
      columns: columns && [...columns, column],
    });
    // A key that has the rows of each value in their order is read only up to the limit.
    const readsEach =
      values.length > 0 &&
      candidatesOf(this.source, queryOf(values.slice(0, 1), limit)).accesses.some(
        ({ stopsEarly, arePoints, restricted }) => stopsEarly && !arePoints && restricted.includes(column),
      );
    const groups = new Map<string, Values[]>();
    const size = this.source.batchSize(RANGES_CHEAP);
    for (let start = 0; start < values.length; start += size) {
      const listed = values.slice(start, start + size);
      const queries = readsEach
        ? listed.map((value) => queryOf([value], limit))
        : [queryOf(listed, Number.POSITIVE_INFINITY)];
      for (const row of (await Promise.all(queries.map((query) => readAll(openReader(this.source, query))))).flat()) {
        const group = groups.getOrInsert(nameOf([row[column.place] ?? null], [column]), []);
        if (group.length < limit) group.push(row);
      }
    }
    const output = await this.output([...groups.values()].flat());
    let end = 0;
    return new Map([...groups].map(([name, { length }]) => [name, output.slice(end, (end += length))]));
  }
}

/**
 * Executes queries. A range of the primary key is read by a coprocessor plan. An index is scanned in batches, and the
 * rows of a batch are fetched together: a small batch with a plain batch get, whose rows the client filters, and a
 * large one by a plan, so that the stores filter it.
 */

import { EMPTY_BYTES, equalBytes, latin1, successor } from '@tessera/base';
import type { BatchSizer, StoreRange } from '@tessera/client-core';
import { sortedDistinct } from '@tessera/client-core';
import { RequestRejectedError } from '@tessera/client-core/errors';
import { type FieldType, readRows, type Value } from '@tessera/datum';
import * as tipb from '@tessera/proto/tipb';
import type { Column } from '../definition/column.ts';
import { isSimple, matches, type Term } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Values } from '../definition/layout.ts';
import { type Access, chooseAccess, type Ordering, type Path } from './access.ts';
import { afterTerm } from './cursor.ts';
import { IndexScan } from './index-scan.ts';
import { bytesOfRow, STEP_ROWS } from './long-query.ts';
import { TablePlan } from './plan.ts';
import { RepeatableReader, type RowReader } from './repeatable.ts';
import type { RowSource, SourcePlan } from './row-source.ts';

const { ExecType } = tipb;

/** The maximum number of rows that an index lookup fetches at a time. */
const LOOKUP_ROWS = 1024;
/** Up to this number of rows, building and running a plan costs more than sending rows that the filter rejects. */
const UNPLANNED_ROWS_MAX = 256;

export interface RowQuery {
  readonly terms: readonly Term[];
  readonly ordering: readonly Ordering[];
  readonly limit: number;
  /** The columns that the caller needs, or undefined for all. Others may be missing from the rows. */
  readonly columns?: readonly Column[] | undefined;
  /** Restricts the result to the rows that follow this one. `ordering` must then be a total order. */
  readonly after?: Values | undefined;
  /** Bounds the lookups of rows by bytes, at the cost of more round trips. */
  readonly sizer?: BatchSizer;
}

export function accessOf({ layout, indexes }: RowSource, { terms, ordering, limit, after }: RowQuery): Access {
  return chooseAccess(layout, indexes, { terms, ordering, isLimited: limit !== Number.POSITIVE_INFINITY, after });
}

export function openReader(source: RowSource, query: RowQuery): RowReader {
  if (!source.isSerializable) return readerOf(source, query);
  const { columns, ordering } = query;
  const seen = columns === undefined ? source.layout.columns : [...columns, ...ordering.map(({ column }) => column)];
  return new RepeatableReader(source, seen, (one) => readerOf(one, query));
}

function readerOf(source: RowSource, query: RowQuery): RowReader {
  const { path, groups, terms } = accessOf(source, query);
  const { ordering, after, limit } = query;
  const filter = source.withUnexpired(after === undefined ? terms : [...terms, afterTerm(ordering, after)]);
  const readers = groups.map((ranges) =>
    path.index === undefined && !path.arePoints
      ? new PageReader(scanRows(source, query, filter, path, ranges), limit === 0)
      : new LookupReader(
          source,
          filter,
          path,
          ranges,
          path.order === 'sort' && limit > 0 ? Number.POSITIVE_INFINITY : limit,
          query.sizer,
        ),
  );
  return path.order === 'scan'
    ? (readers[0] as RowReader)
    : new PageReader(sortRows(source, readers, query), limit === 0);
}

export async function readAll(reader: RowReader): Promise<Values[]> {
  let rows: Values[] = [];
  while (!reader.isDone) {
    const batch = await reader.next();
    if (rows.length === 0) rows = batch;
    else for (const row of batch) rows.push(row);
  }
  return rows;
}

class PageReader implements RowReader {
  isDone: boolean;
  readonly #pages: AsyncGenerator<Values[], void>;

  constructor(pages: AsyncGenerator<Values[], void>, isDone: boolean) {
    this.#pages = pages;
    this.isDone = isDone;
  }

  async next(): Promise<Values[]> {
    const { done, value } = await this.#pages.next();
    this.isDone = done === true;
    return value ?? [];
  }

  async close(): Promise<void> {
    await this.#pages.return();
  }
}

/** Reads rows through an index or by their primary keys, in the order of the keys. */
class LookupReader implements RowReader {
  readonly #source: RowSource;
  readonly #filter: readonly Term[];
  readonly #index: Index | undefined;
  readonly #entries: IndexScan | undefined;
  /** Without an index, the row keys that remain. */
  readonly #keys: Uint8Array[] = [];
  readonly #sizer: BatchSizer | undefined;
  #left: number;
  /** The first batch is as large as the limit. Later ones grow, because the filter has rejected rows. */
  #batchRows: number;

  constructor(
    source: RowSource,
    filter: readonly Term[],
    path: Path,
    ranges: readonly StoreRange[],
    limit: number,
    sizer: BatchSizer | undefined,
  ) {
    this.#sizer = sizer;
    this.#source = source;
    this.#filter = filter;
    this.#index = path.index;
    this.#left = limit;
    this.#batchRows = Math.min(limit, source.batchSize(UNPLANNED_ROWS_MAX));
    if (path.index !== undefined) this.#entries = new IndexScan(source, path, ranges);
    else for (const { start } of path.reverse ? ranges.toReversed() : ranges) this.#keys.push(start);
  }

  get isDone(): boolean {
    return this.#left <= 0 || (this.#entries?.isDone ?? this.#keys.length === 0);
  }

  async next(): Promise<Values[]> {
    const source = this.#source;
    const { layout } = source;
    this.#batchRows = this.#sizer?.size ?? this.#batchRows;
    const entries = this.#entries && (await this.#entries.next(this.#batchRows));
    const keys = entries?.map(({ rowKey }) => rowKey) ?? this.#keys.splice(0, this.#batchRows);
    this.#batchRows = Math.min(4 * this.#batchRows, source.batchSize(LOOKUP_ROWS));
    const rows: Values[] = [];
    if (keys.length === 0) return rows;
    const isPlanned = keys.length > UNPLANNED_ROWS_MAX || !this.#filter.every(isSimple);
    const planned = isPlanned ? await fetchByPlan(source, this.#filter, keys) : undefined;
    const stored = isPlanned ? undefined : await source.get(keys);
    this.#sizer?.record(stored ?? planned ?? []);
    for (let i = 0; i < keys.length && rows.length < this.#left; i++) {
      const value = stored?.[i];
      const row = planned === undefined ? value && layout.readRow(keys[i] as Uint8Array, value) : planned[i];
      if (row === undefined || (!isPlanned && !matches(this.#filter, row))) continue;
      // The transaction may have moved the row to another position in the index.
      if (source.hasWrites && entries !== undefined) {
        const current = layout.entryOf(this.#index as Index, layout.handleOf(row), row);
        if (!equalBytes(current.key, entries[i]?.key as Uint8Array)) continue;
      }
      rows.push(row);
    }
    this.#left -= rows.length;
    return rows;
  }

  close(): undefined {}
}

/** Returns the row of each key, or undefined if it does not exist or does not satisfy the filter. */
async function fetchByPlan(
  source: RowSource,
  filter: readonly Term[],
  keys: readonly Uint8Array[],
): Promise<(Values | undefined)[]> {
  const { layout } = source;
  const plan = new TablePlan(layout, layout.columns);
  plan.filter(filter);
  const types = layout.columns.map(({ type }) => type);
  const found = new Map<string, Values>();
  for await (const rows of runPlan(source, pointPlan(plan.encode(false, types.length), keys), types)) {
    for (const row of rows) found.set(latin1(layout.handleOf(row)), row);
  }
  return keys.map((key) => found.get(latin1(key, layout.rowPrefix.length)));
}

/** Reads ranges of the primary key. If the rows must be sorted, each region returns only its first `limit` rows. */
async function* scanRows(
  source: RowSource,
  { ordering, limit, columns: needed }: RowQuery,
  filter: readonly Term[],
  { order, reverse }: Path,
  ranges: readonly StoreRange[],
): AsyncGenerator<Values[], void> {
  const { layout } = source;
  const columns = needed && [...new Set([...needed, ...ordering.map(({ column }) => column)])];
  const plan = new TablePlan(layout, columns ?? layout.columns);
  const types = plan.columns.map(({ type }) => type);
  plan.filter(filter);
  const isTopN = order === 'sort' && limit !== Number.POSITIVE_INFINITY;
  if (isTopN) {
    const orderBy = ordering.map(({ column, isDescending }) => ({ expr: plan.ref(column), desc: isDescending }));
    plan.add({ tp: ExecType.TypeTopN, topN: { limit, orderBy } });
  } else if (limit !== Number.POSITIVE_INFINITY) plan.add({ tp: ExecType.TypeLimit, limit: { limit } });
  const data = plan.encode(reverse, types.length);
  let left = isTopN ? Number.POSITIVE_INFINITY : limit;
  for await (const page of runPlan(source, { data, ranges, reverse, isPaged: !isTopN, arePoints: false }, types)) {
    const rows = page.length > left ? page.slice(0, left) : page;
    yield columns === undefined ? rows : rows.map((row) => inPlaces(columns, row));
    left -= rows.length;
    if (left <= 0) return;
  }
}

function inPlaces(columns: readonly Column[], row: Values): Values {
  const values: (Value | null)[] = [];
  for (const [i, { place }] of columns.entries()) values[place] = row[i] ?? null;
  return values;
}

async function* sortRows(
  { work }: RowSource,
  readers: readonly RowReader[],
  { ordering, limit }: RowQuery,
): AsyncGenerator<Values[], void> {
  const compare = (a: Values, b: Values): number => {
    for (const { column, isDescending } of ordering) {
      const result = column.order(a[column.place] ?? null, b[column.place] ?? null);
      if (result !== 0) return isDescending ? -result : result;
    }
    return 0;
  };
  let rows: Values[] = [];
  let bytes = 0;
  const drain = async (reader: RowReader): Promise<void> => {
    while (!reader.isDone) {
      for (const row of await reader.next()) {
        rows.push(row);
        bytes += bytesOfRow(row);
      }
      work.checkSize('rows', rows.length, bytes);
      if (rows.length <= 2 * limit) continue;
      // Rows that are beyond the limit now can never enter the result. Other readers add rows during the sort.
      const candidates = rows;
      [rows, bytes] = [[], 0];
      const first = (await work.sorted(candidates, compare)).slice(0, limit);
      rows = first.concat(rows);
      for (const row of first) bytes += bytesOfRow(row);
    }
  };
  await Promise.all(readers.map(drain));
  rows = await work.sorted(rows, compare);
  rows.length = Math.min(rows.length, limit);
  yield* work.drain(rows);
}

/** Runs an aggregating plan over the rows of an access path, and yields the partial results in any order. */
export async function* readPartials(
  source: RowSource,
  { path, groups }: Access,
  plan: TablePlan,
  types: readonly FieldType[],
): AsyncGenerator<Values[], void> {
  const data = plan.encode(false, types.length);
  const [ranges = []] = groups;
  if (path.index === undefined) {
    yield* runPlan(source, { data, ranges, reverse: false, isPaged: false, arePoints: false }, types);
    return;
  }
  const seen = new Set<string>();
  const isNew = (key: Uint8Array): boolean => seen.size < seen.add(latin1(key)).size;
  for (const scan = new IndexScan(source, path, ranges); !scan.isDone;) {
    const keys = (await scan.next(source.batchSize(LOOKUP_ROWS))).map(({ rowKey }) => rowKey);
    yield* runPlan(source, pointPlan(data, source.hasWrites ? keys.filter(isNew) : keys), types);
  }
}

async function* runPlan(
  source: RowSource,
  plan: SourcePlan,
  types: readonly FieldType[],
): AsyncGenerator<Values[], void> {
  if (plan.ranges.length === 0) return;
  for await (const response of source.run(plan)) {
    const { error, chunks } = tipb.SelectResponse.decode(response);
    if (error !== undefined) throw new RequestRejectedError(`Coprocessor: ${error.msg} (${error.code})`);
    let rows: Values[] = [];
    for (const { rowsData = EMPTY_BYTES } of chunks) {
      for (const row of readRows(rowsData, types)) {
        if (rows.push(row) < STEP_ROWS) continue;
        yield rows;
        rows = [];
        await source.work.pause();
      }
    }
    yield rows;
  }
}

function pointPlan(data: Uint8Array, keys: readonly Uint8Array[]): SourcePlan {
  return { data, ranges: sortedDistinct(keys).map(pointOf), reverse: false, isPaged: false, arePoints: true };
}

/** Returns the range of one key, in the form that stores treat as a point lookup. */
function pointOf(key: Uint8Array): StoreRange {
  const end = key.slice();
  for (let i = end.length - 1; i >= 0; i--) {
    end[i] = ((end[i] as number) + 1) & 0xff;
    if (end[i] !== 0) return { start: key, end };
  }
  return { start: key, end: successor(key) };
}

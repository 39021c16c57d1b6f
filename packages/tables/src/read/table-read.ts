/** Executes queries: it reads each part of the chosen plan, and unites, sorts and limits their rows. */

import { latin1 } from '@tessera/base';
import type { FieldType } from '@tessera/datum';
import type { Values } from '../definition/layout.ts';
import type { Access, Ordering, RowQuery } from './access.ts';
import { candidatesOf } from './candidates.ts';
import { openEntries } from './index-scan.ts';
import { bytesOfRow } from './long-query.ts';
import { LOOKUP_ROWS, LookupReader } from './lookup-reader.ts';
import { TablePlan } from './plan.ts';
import { choosePlan, type Part } from './planner.ts';
import { RepeatableReader, type RowReader } from './repeatable.ts';
import type { RowSource } from './row-source.ts';
import { pointPlan, runPlan, scanRows } from './store-scan.ts';

export type { RowQuery };

export function openReader(source: RowSource, query: RowQuery): RowReader {
  const plan = plannerOf(query);
  const open = (one: RowSource): RowReader => {
    if (query.limit === 0) return new PageReader(one.work.drain<Values>([]));
    const parts = plan(one);
    return parts instanceof Promise
      ? new LaterReader(parts.then((all) => readerOf(one, query, all)))
      : readerOf(one, query, parts);
  };
  if (!source.isSerializable) return open(source);
  const { columns, ordering } = query;
  const seen = columns === undefined ? source.layout.columns : [...columns, ...ordering.map(({ column }) => column)];
  return new RepeatableReader(source, seen, open);
}

/** Returns a function that chooses a plan once. A query that a commit repeats must yield its rows in the same order. */
export function plannerOf(query: RowQuery): (source: RowSource) => readonly Part[] | Promise<readonly Part[]> {
  let chosen: readonly Part[] | undefined;
  return (source) => {
    if (chosen !== undefined) return chosen;
    const keep = (parts: readonly Part[]): readonly Part[] => {
      chosen = parts.map(({ access }) => ({ access }));
      return parts;
    };
    const parts = choosePlan(source, candidatesOf(source, query), query);
    return parts instanceof Promise ? parts.then(keep) : keep(parts);
  };
}

export function readerOf(source: RowSource, query: RowQuery, parts: readonly Part[]): RowReader {
  const readers = parts.map((part) => partReader(source, part));
  if (readers.length === 1 && isInOrder((parts[0] as Part).access)) return readers[0] as RowReader;
  const isNew = readers.length > 1 && Number.isFinite(query.limit) ? newRowTest(source) : undefined;
  return new PageReader((query.ordering.length > 0 ? sortRows : uniteRows)(source, readers, query, isNew));
}

export function isInOrder({ order }: Access): boolean {
  return order === 'scan' || order === 'merge';
}

function partReader(source: RowSource, { access, entries, trial }: Part): RowReader {
  if (trial !== undefined) return new LaterReader(trial.reader, trial.rows);
  if (access.isScanned) return new PageReader(scanRows(source, access));
  return new LookupReader(source, access, entries ?? openEntries(source, access, !access.isExact));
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
  isDone = false;
  readonly #pages: AsyncGenerator<Values[], void>;

  constructor(pages: AsyncGenerator<Values[], void>) {
    this.#pages = pages;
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

/** Continues with a reader once it exists, or after the rows that it has already returned. */
class LaterReader implements RowReader {
  #reader: RowReader | Promise<RowReader>;
  #rows: Values[] | undefined;

  constructor(reader: RowReader | Promise<RowReader>, rows?: Values[]) {
    this.#reader = reader;
    this.#rows = rows;
    // The first call of `next` reports a failure.
    if (reader instanceof Promise) reader.catch(() => {});
  }

  get isDone(): boolean {
    return this.#rows === undefined && !(this.#reader instanceof Promise) && this.#reader.isDone;
  }

  async next(): Promise<Values[]> {
    const rows = this.#rows;
    this.#rows = undefined;
    if (this.#reader instanceof Promise) this.#reader = await this.#reader;
    return rows ?? (this.#reader.isDone ? [] : await this.#reader.next());
  }

  close(): Promise<void> | undefined {
    return this.#reader instanceof Promise ? undefined : this.#reader.close();
  }
}

type RowTest = (row: Values) => boolean;

function newRowTest({ layout }: RowSource): RowTest {
  const seen = new Set<string>();
  return (row) => seen.size < seen.add(latin1(layout.handleOf(row))).size;
}

/** Yields the rows of one reader after the other. Their first batches are read together. */
async function* uniteRows(
  _: RowSource,
  readers: readonly RowReader[],
  { limit }: RowQuery,
  isNew: RowTest | undefined,
): AsyncGenerator<Values[], void> {
  let left = limit;
  try {
    const firsts = await Promise.all(readers.map((reader) => (reader.isDone ? [] : reader.next())));
    for (const [i, reader] of readers.entries()) {
      for (let batch = firsts[i]; batch !== undefined; batch = reader.isDone ? undefined : await reader.next()) {
        const rows = isNew === undefined ? batch : batch.filter(isNew).slice(0, left);
        yield rows;
        left -= rows.length;
        if (left === 0) return;
      }
    }
  } finally {
    await Promise.all(readers.map((reader) => reader.close()));
  }
}

export function comparatorOf(ordering: readonly Ordering[]): (a: Values, b: Values) => number {
  return (a, b) => {
    for (const { column, isDescending } of ordering) {
      const result = column.order(a[column.place] ?? null, b[column.place] ?? null);
      if (result !== 0) return isDescending ? -result : result;
    }
    return 0;
  };
}

async function* sortRows(
  { work }: RowSource,
  readers: readonly RowReader[],
  { ordering, limit }: RowQuery,
  isNew: RowTest | undefined,
): AsyncGenerator<Values[], void> {
  const compare = comparatorOf(ordering);
  let rows: Values[] = [];
  let bytes = 0;
  const drain = async (reader: RowReader): Promise<void> => {
    while (!reader.isDone) {
      for (const row of await reader.next()) {
        if (isNew?.(row) === false) continue;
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

/**
 * Runs an aggregation, which `finish` adds to a plan, over the rows of all parts. Yields the partial results in any order.
 * `isCount` says that it only counts them.
 */
export async function* readPartials(
  source: RowSource,
  parts: readonly Part[],
  finish: (plan: TablePlan) => void,
  types: readonly FieldType[],
  isCount: boolean,
): AsyncGenerator<Values[], void> {
  for (const { access, entries } of parts) {
    const { index, ranges, arePoints, isScanned } = access;
    const plan = new TablePlan(source.layout, [], isScanned ? index : undefined);
    plan.filter(access.terms);
    finish(plan);
    const data = plan.encode(false, types.length);
    if (isScanned || index === undefined) {
      const countsUpTo = isCount && !arePoints && access.terms.length === 0 ? Number.POSITIVE_INFINITY : 0;
      const scan = { data, ranges, reverse: false, arePoints: arePoints && !index, countsUpTo };
      yield* runPlan(source, { ...scan, paging: 'none' }, types);
      continue;
    }
    const seen = new Set<string>();
    const isNew = (key: Uint8Array): boolean => seen.size < seen.add(latin1(key)).size;
    for (const scan = entries ?? openEntries(source, access, true); !scan.isDone;) {
      const keys = (await scan.next(source.batchSize(LOOKUP_ROWS))).map(({ rowKey }) => rowKey);
      yield* runPlan(source, pointPlan(data, source.hasWrites ? keys.filter(isNew) : keys), types);
    }
  }
}

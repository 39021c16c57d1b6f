/** Reads that a plan performs in the stores: scans of a key, lookups of many rows, and counts for the planner. */

import { compareBytes, EMPTY_BYTES, latin1, successor } from '@tessera/base';
import { type StoreRange, sortedDistinct } from '@tessera/client-core';
import { RequestRejectedError } from '@tessera/client-core/errors';
import { type FieldType, readRows, type Value } from '@tessera/datum';
import * as tipb from '@tessera/proto/tipb';
import type { Column } from '../definition/column.ts';
import type { Term } from '../definition/condition.ts';
import type { Values } from '../definition/layout.ts';
import type { Access, RowQuery } from './access.ts';
import { STEP_ROWS } from './long-query.ts';
import { COUNT, TablePlan } from './plan.ts';
import type { RowSource, SourcePlan } from './row-source.ts';

/** The columns that a plan must return, each once. */
function columnsOf(
  { layout }: RowSource,
  { columns, ordering }: RowQuery,
  more: readonly Column[] = [],
): readonly Column[] {
  return columns === undefined
    ? layout.columns
    : [...new Set([...columns, ...more, ...ordering.map(({ column }) => column)])];
}

/** Yields the rows of an access that needs no lookups. If they must be sorted, each region returns only its first `limit` rows. */
export async function* scanRows(source: RowSource, access: Access): AsyncGenerator<Values[], void> {
  const { index, ranges, reverse, terms, order } = access;
  const { query } = access.wanted;
  const { limit, isStreamed } = query;
  const columns = columnsOf(source, query);
  const plan = new TablePlan(source.layout, columns, index);
  plan.filter(terms);
  const isTopN = order === 'sort' && Number.isFinite(limit);
  if (isTopN) plan.topN(query.ordering, limit);
  else plan.limit(limit);
  const data = plan.encode(reverse, columns.length);
  const paging = isTopN ? 'none' : isStreamed === true ? 'growing' : 'large';
  let left = isTopN ? Number.POSITIVE_INFINITY : limit;
  const scan = { data, ranges, reverse, paging, arePoints: false, limit: left } as const;
  for await (const page of runPlan(source, scan, typesOf(columns))) {
    const rows = page.length > left ? page.slice(0, left) : page;
    yield inPlaces(source, columns, rows);
    left -= rows.length;
    if (left <= 0) return;
  }
}

/** Returns the columns of the key in its first `count` entries that satisfy the terms. */
export async function firstRows(
  source: RowSource,
  { index, reverse, columns: all }: Access,
  ranges: readonly StoreRange[],
  terms: readonly Term[],
  count: number,
): Promise<Values[]> {
  const columns = [...new Set(all)];
  const plan = new TablePlan(source.layout, columns, index);
  plan.filter(terms);
  plan.limit(count);
  const data = plan.encode(reverse, columns.length);
  const rows: Values[] = [];
  for await (const page of runPlan(
    source,
    { data, ranges, reverse, paging: 'regions', arePoints: false },
    typesOf(columns),
  )) {
    for (const row of page) rows.push(row);
    if (rows.length >= count) break;
  }
  return inPlaces(source, columns, rows.slice(0, count));
}

export interface KeyCount {
  readonly keys: number;
  /** Those of them that satisfy the terms. */
  readonly matches: number;
}

/** Counts the first keys of an access, up to about `most`. The result only guides the planner, so no commit validates it. */
export async function countKeys(
  source: RowSource,
  access: Access,
  terms: readonly Term[],
  most: number,
): Promise<KeyCount> {
  const { index, reverse, groups } = access;
  const ranges = groups.length === 1 ? access.ranges : sortedRanges(groups.flatMap((group) => group.ranges));
  const plan = new TablePlan(source.layout, [], index);
  plan.limit(most);
  plan.countBy(terms);
  const types = terms.length === 0 ? [COUNT] : [COUNT, COUNT];
  const data = plan.encode(reverse, types.length);
  let [keys, matches] = [0, 0];
  for (const range of source.hasWrites ? ranges : []) for (const _ of source.writesIn(range).take(most - keys)) keys++;
  const paging = Number.isFinite(most) ? 'regions' : 'none';
  const count = { data, ranges, reverse, paging, arePoints: false, countsUpTo: terms.length === 0 ? most : 0 } as const;
  for await (const rows of runPlan(source.forEstimates(), count, types)) {
    for (const [found, truth = 1n] of rows) {
      keys += Number(found);
      if (truth === 1n) matches += Number(found);
    }
    if (keys >= most) break;
  }
  return { keys, matches };
}

function sortedRanges(ranges: readonly StoreRange[]): StoreRange[] {
  return ranges.toSorted((a, b) => compareBytes(a.start, b.start));
}

/**
 * Returns the row of each key, or undefined if it does not exist, does not satisfy the terms, or cannot be among the first
 * rows of a sort.
 */
export async function fetchByPlan(
  source: RowSource,
  access: Access,
  keys: readonly Uint8Array[],
): Promise<(Values | undefined)[]> {
  const { layout } = source;
  const { query } = access.wanted;
  // With writes, the caller compares each row with its entry.
  const columns = columnsOf(source, query, source.hasWrites ? access.columns : layout.primary);
  const plan = new TablePlan(layout, columns);
  plan.filter(access.terms);
  if (access.order === 'sort' && Number.isFinite(query.limit)) plan.topN(query.ordering, query.limit);
  const found = new Map<string, Values>();
  for await (const rows of runPlan(source, pointPlan(plan.encode(false, columns.length), keys), typesOf(columns))) {
    for (const row of inPlaces(source, columns, rows)) found.set(latin1(layout.handleOf(row)), row);
  }
  return keys.map((key) => found.get(latin1(key, layout.rowPrefix.length)));
}

const typesOf = (columns: readonly Column[]): FieldType[] => columns.map(({ type }) => type);

function inPlaces({ layout }: RowSource, columns: readonly Column[], rows: Values[]): Values[] {
  if (columns === layout.columns) return rows;
  return rows.map((row) => {
    const values: (Value | null)[] = [];
    for (let i = 0; i < columns.length; i++) values[(columns[i] as Column).place] = row[i] ?? null;
    return values;
  });
}

export async function* runPlan(
  source: RowSource,
  plan: SourcePlan,
  types: readonly FieldType[],
): AsyncGenerator<Values[], void> {
  if (plan.ranges.length === 0) return;
  for await (const response of source.run(plan)) {
    const { error, chunks, outputCounts } = tipb.SelectResponse.decode(response);
    if (error !== undefined) throw new RequestRejectedError(`Coprocessor: ${error.msg} (${error.code})`);
    for (const count of outputCounts) source.noteKeys(Number(count));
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

export function pointPlan(data: Uint8Array, keys: readonly Uint8Array[]): SourcePlan {
  return { data, ranges: sortedDistinct(keys).map(pointOf), reverse: false, paging: 'none', arePoints: true };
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

/**
 * The fast path of a query whose only condition gives a value for the column of a unique index. It reads the entry and
 * then the row, without terms, ranges or a plan.
 *
 * HOT
 */

import { isPlain } from '@tessera/base';
import type { CallOptions } from '@tessera/client-core';
import type { Column } from '../definition/column.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout } from '../definition/layout.ts';
import type { QueryParts } from './query-run.ts';

/** Returns the rows of the query, or undefined if the fast path does not apply to it. */
export async function lookUpUnique(parts: QueryParts, options: CallOptions): Promise<object[] | undefined> {
  const { client, live, txn } = parts.context;
  const layout = live.layout(options);
  if (layout instanceof Promise) return await layout.then(() => undefined);
  const condition = parts.conditions[0] as Readonly<Record<string, unknown>>;
  const index = indexOf(layout, condition);
  if (index === undefined) return undefined;
  const column = index.columns[0] as Column;
  const wanted = column.toStored(condition[column.name]);
  const snapshot = await client.snapshot(undefined, options);
  if (!live.covers(layout, snapshot)) return undefined;
  const key = index.uniqueKey(wanted);
  const entry = await snapshot.get(key, options);
  if (entry === undefined) return [];
  const rowKey = layout.rowKey(index.handleOf({ key, value: entry }));
  const value = await snapshot.get(rowKey, options);
  const row = value && layout.readRow(rowKey, value);
  if (row === undefined || column.order(row[column.place] ?? null, wanted) !== 0) return [];
  return layout.ttl !== undefined && layout.isExpired(row, txn.core.clock.calendarMs(snapshot.ts))
    ? []
    : [layout.rowOf(row)];
}

/** Whether {@link lookUpUnique} is likely to apply. */
export function isUniqueLookup({ context, txn, conditions, order, limit, selected, relations }: QueryParts): boolean {
  const isBare = txn === undefined && order.length === 0 && selected === undefined && relations.length === 0;
  return (
    isBare && limit > 0 && conditions.length === 1 && indexOf(context.live.cachedLayout, conditions[0]) !== undefined
  );
}

function indexOf({ publicIndexes }: Layout, condition: unknown): Index | undefined {
  if (!isPlain(condition)) return undefined;
  const names = Object.keys(condition);
  if (names.length !== 1) return undefined;
  const value = condition[names[0] as string];
  if (value === null || value === undefined || isPlain(value)) return undefined;
  for (const index of publicIndexes) {
    if (index.isUnique && index.columns.length === 1 && index.columns[0]?.name === names[0]) return index;
  }
  return undefined;
}

/** Finds the rows that have given values in a unique index, also before that index is complete. */
import { fromLatin1, latin1 } from '@tessera/base';
import type { CallOptions, ReadKeys, Transaction } from '@tessera/client-core';
import type { Value } from '@tessera/datum';
import type { LiveTable } from '../catalog/live-table.ts';
import type { Term } from '../definition/condition.ts';
import type { Index } from '../definition/index-entry.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';
import { openReader, readAll } from '../read/table-read.ts';

const NO_HANDLE = new Uint8Array(8);

/** The key of a row's entry in a unique index, as a latin1 string. It is undefined if one of the values is null. */
export function uniqueKeyOf(layout: Layout, index: Index, row: Values): string | undefined {
  const values = layout.valuesAt(index.columns, row);
  return values.includes(null) ? undefined : latin1(index.entry(values, NO_HANDLE, []).key);
}

/** Reads keys as a write does: the newest versions under locks, or else the snapshot. A waiting call passes `ahead`. */
export function readForWrite(
  txn: Transaction,
  keys: readonly Uint8Array[],
  options: CallOptions,
  ahead?: ReadKeys,
): Promise<(Uint8Array | undefined)[]> {
  if (keys.length === 0) return Promise.resolve([]);
  if (ahead !== undefined) return ahead(keys, options);
  return txn.isPessimistic ? txn.batchGetForUpdate(keys, options) : txn.batchGet(keys, options);
}

/**
 * Scans the table for the keys of all rows that may have the values of one of `rows`, which must not be null. A
 * pessimistic transaction must have locked the entries of these values, because it scans the newest committed state.
 */
export async function findCandidates(
  txn: Transaction,
  live: LiveTable,
  layout: Layout,
  index: Index,
  rows: readonly Values[],
  options: CallOptions,
): Promise<Uint8Array[]> {
  const range = rangeOfPrefix(layout.rowPrefix);
  const [view, writes] = [txn.readView(range), txn.writesIn(range)];
  const limits = { ...view.options, ...options };
  const snapshot = txn.isPessimistic ? await live.latestSnapshot(options) : view.snapshot;
  const terms = index.columns.map(
    (column): Term => ({ kind: 'test', column, operator: 'in', values: rows.map((row) => row[column.place] as Value) }),
  );
  const query = { terms, ordering: [], limit: Number.POSITIVE_INFINITY, columns: layout.primary };
  const found = await readAll(openReader(live.rowsAt(layout, snapshot, limits), query));
  return [...found.map((row) => layout.rowKey(layout.handleOf(row))), ...writes.map(({ key }) => key)];
}

/** Returns the handles of the unexpired rows that have the values of `rows`, by {@link uniqueKeyOf}. */
export async function findOwners(
  txn: Transaction,
  live: LiveTable,
  layout: Layout,
  index: Index,
  rows: readonly Values[],
  nowMs: number,
  options: CallOptions,
  ahead?: ReadKeys,
): Promise<Map<string, Uint8Array>> {
  const wanted = new Map<string, Values>();
  for (const row of rows) {
    const key = uniqueKeyOf(layout, index, row);
    if (key !== undefined) wanted.set(key, row);
  }
  const owners = new Map<string, Uint8Array>();
  if (wanted.size === 0) return owners;
  const entryKeys = Array.from(wanted.keys(), fromLatin1);
  const entries = await readForWrite(txn, entryKeys, options, ahead);
  const { snapshot } = txn.readView(rangeOfPrefix(index.prefix));
  const isComplete = ahead !== undefined || (await live.completeIndexes(layout, snapshot, options)).includes(index);
  const rowKeys = isComplete
    ? entries.flatMap((value, i) =>
        value ? [layout.rowKey(index.handleOf({ key: entryKeys[i] as Uint8Array, value }))] : [],
      )
    : await findCandidates(txn, live, layout, index, [...wanted.values()], options);
  for (const [i, value] of (await readForWrite(txn, rowKeys, options, ahead)).entries()) {
    const row = value && layout.readRow(rowKeys[i] as Uint8Array, value);
    if (row === undefined || layout.isExpired(row, nowMs)) continue;
    const key = uniqueKeyOf(layout, index, row);
    if (key !== undefined && wanted.has(key)) owners.set(key, layout.handleOf(row));
  }
  return owners;
}

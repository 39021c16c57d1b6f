/**
 * Writes rows and their index entries into a transaction, and enforces all constraints. A write
 * reads before it changes anything, so two writes of one transaction must not overlap (`Transaction.enqueue`).
 */
import { concatBytes, equalBytes, fromLatin1 } from '@tessera/base';
import type { BatchSizer, CallOptions, ReadKeys, Transaction } from '@tessera/client-core';
import type { LiveTable } from '../catalog/live-table.ts';
import type { Column } from '../definition/column.ts';
import type { Index, IndexEntry } from '../definition/index-entry.ts';
import type { Layout, Values } from '../definition/layout.ts';
import { DuplicateRowError } from '../definition/table-errors.ts';
import { ConstraintEnforcer, readParentsAhead } from './constraint-enforcer.ts';
import { afterPendingQueries } from './pending-queries.ts';
import { PendingState } from './pending-state.ts';
import { evictionOf, type RowChange, type RowOutcome, SKIP, type WriteResult } from './row-change.ts';
import { withSchema } from './row-schema.ts';
import { findCandidates, uniqueKeyOf } from './unique-scan.ts';

export { type RowChange, SKIP, type WriteResult };

/** The value of a key that lists a row for a rewrite. */
export const REVISIT: Uint8Array = Uint8Array.of(0);

const SKIPPED: RowOutcome = { before: undefined, after: undefined, wasExpired: false };

/** The entry of one row in one index, before and after the change of the row. */
interface EntryChange {
  readonly index: Index;
  readonly handle: Uint8Array;
  readonly after: Values | undefined;
  readonly removed: IndexEntry | undefined;
  readonly added: IndexEntry | undefined;
}

/**
 * Applies the changes in order, and writes nothing if one of them fails. Rows expire as of `nowMs`. The result's `stored`
 * has the encoded rows that were read. With `base`, the changes are a cascade, and are only added to that write.
 */
export async function writeRows(
  txn: Transaction,
  table: LiveTable,
  changes: readonly RowChange[],
  nowMs: number,
  options: CallOptions,
  base?: PendingState,
): Promise<WriteResult & { readonly stored: readonly (Uint8Array | undefined)[] }> {
  let layout = await table.layout(options);
  /** The deletions of expired rows that hold unique values which the changes need. */
  let evictions: RowChange[] = [];
  for (;;) {
    const state = new PendingState(txn, options, undefined, base);
    let all = evictions.length === 0 ? changes : [...evictions, ...changes];
    const keys = all.map(({ handle }) => layout.rowKey(handle));
    const rows = await loadRows(state, all, keys);
    // Another client has added a column and already written to it. Rewriting the row with this layout would erase it.
    if (rows.some((row) => row !== undefined && layout.lacksColumnsOf(row))) {
      const stale = layout;
      layout = await table.refresh(options);
      if (layout !== stale) continue;
    }
    if (table.schema !== undefined && base === undefined) {
      const stored = rows.map((row, i) => row && layout.readRow(keys[i] as Uint8Array, row));
      const visible = stored.map((row) => (row && layout.isExpired(row, nowMs) ? undefined : row));
      all = await withSchema(table.schema, layout, all, visible);
    }
    const entries: EntryChange[] = [];
    const outcomes = stageRows(state, layout, all, keys, entries, nowMs);
    await loadUnique(state, entries);
    if (layout.ttl !== undefined && evictions.length === 0) {
      evictions = (await expiredOwners(state, layout, entries, nowMs)).map(evictionOf);
      if (evictions.length > 0) continue;
    }
    for (const entry of entries) stageEntry(state, layout, entry);
    for (const index of layout.unbuiltConstraints) {
      await checkUnbuilt(state, layout, index, outcomes, nowMs, (rows) =>
        findCandidates(txn, table, layout, index, rows, options),
      );
    }
    let cascaded: Uint8Array[] | undefined;
    if (layout.isConstrained && base === undefined) {
      const stage = (other: LiveTable, more: readonly RowChange[]): Promise<WriteResult> =>
        writeRows(txn, other, more, nowMs, options, state);
      const enforcer = new ConstraintEnforcer({ txn, state, nowMs, options, stage });
      cascaded = await enforcer.enforce(table, { layout, outcomes });
    }
    const waiting = afterPendingQueries(table.context, txn, layout, outcomes, options);
    if (waiting !== undefined) await waiting;
    await state.write();
    txn.limitCommit(layout, () => table.commitLimit(layout));
    return {
      layout,
      cascaded,
      stored: rows,
      outcomes: evictions.length === 0 ? outcomes : outcomes.slice(evictions.length),
    };
  }
}

/** Makes the reads that {@link writeRows} will usually make for these changes, and writes nothing. */
export async function readRowsAhead(
  txn: Transaction,
  layout: Layout,
  changes: readonly RowChange[],
  nowMs: number,
  options: CallOptions,
  read: ReadKeys,
): Promise<void> {
  const state = new PendingState(txn, options, read);
  const keys = changes.map(({ handle }) => layout.rowKey(handle));
  const entries: EntryChange[] = [];
  await loadRows(state, changes, keys);
  const outcomes = stageRows(state, layout, changes, keys, entries, nowMs);
  await Promise.all([
    loadUnique(state, entries),
    layout.isConstrained && readParentsAhead(txn, layout, outcomes, options),
  ]);
  if (layout.ttl !== undefined) await expiredOwners(state, layout, entries, nowMs);
}

/** A pessimistic transaction locks rows before their entries, as all other writers do, to avoid deadlocks. */
async function loadRows(
  state: PendingState,
  changes: readonly RowChange[],
  keys: readonly Uint8Array[],
): Promise<(Uint8Array | undefined)[]> {
  const entryKeys = state.isPessimistic ? [] : changes.flatMap(({ uniqueKeys = [] }) => uniqueKeys);
  const unread = keys.filter((key, i) => !state.assume(key, changes[i]?.stored));
  const values = await state.load(unread.concat(entryKeys));
  let next = 0;
  return changes.map(({ stored }) => stored ?? values[next++]);
}

function loadUnique(state: PendingState, entries: readonly EntryChange[]): Promise<unknown> {
  const unique = entries.flatMap(({ index, removed, added }) => (index.isUnique ? [removed, added] : []));
  return state.load(unique.flatMap((entry) => (entry === undefined || state.isLoaded(entry.key) ? [] : [entry.key])));
}

/**
 * Enforces a unique constraint whose index is not complete, by searching the table for the values that rows have newly
 * taken. Concurrent writers of one value conflict on its entry, so the entry is written in every state of the index.
 */
async function checkUnbuilt(
  state: PendingState,
  layout: Layout,
  index: Index,
  outcomes: readonly RowOutcome[],
  nowMs: number,
  search: (rows: readonly Values[]) => Promise<Uint8Array[]>,
): Promise<void> {
  const taken = new Map<string, Values>();
  const written: Uint8Array[] = [];
  for (const { before, after } of outcomes) {
    if (after === undefined) continue;
    written.push(layout.rowKey(layout.handleOf(after)));
    const key = uniqueKeyOf(layout, index, after);
    if (key !== undefined && key !== (before && uniqueKeyOf(layout, index, before))) taken.set(key, after);
  }
  if (taken.size === 0) return;
  const entryKeys = Array.from(taken.keys(), fromLatin1);
  await state.load(entryKeys);
  for (const key of entryKeys) state.set(key, state.get(key));
  const candidates = await search([...taken.values()]);
  await state.load(candidates);
  const owners = new Map<string | undefined, Uint8Array>();
  for (const rowKey of [...candidates, ...written]) {
    const value = state.get(rowKey);
    const row = value && layout.readRow(rowKey, value);
    const key = row && !layout.isExpired(row, nowMs) ? uniqueKeyOf(layout, index, row) : undefined;
    if (key === undefined || !taken.has(key)) continue;
    if (!equalBytes(owners.get(key) ?? rowKey, rowKey))
      throw duplicate(layout, index.columns, taken.get(key) as Values);
    owners.set(key, rowKey);
  }
}

/** Deletes those of the rows that have expired at `nowMs`, and returns their number. */
export async function deleteIfExpired(
  txn: Transaction,
  table: LiveTable,
  handles: readonly Uint8Array[],
  nowMs: number,
  sizer: BatchSizer,
): Promise<number> {
  let deleted = 0;
  for (const batch of sizer.split(handles)) {
    const { outcomes, stored } = await writeRows(txn, table, batch.map(evictionOf), nowMs, {});
    sizer.record(stored);
    deleted += outcomes.filter(({ wasExpired }) => wasExpired).length;
  }
  return deleted;
}

/** Returns the handles of the expired rows that own one of the unique entries to be added. */
async function expiredOwners(
  state: PendingState,
  layout: Layout,
  entries: readonly EntryChange[],
  nowMs: number,
): Promise<Uint8Array[]> {
  const owners = entries.flatMap(({ index, handle, added }) => {
    const value = index.isUnique && added !== undefined ? state.get(added.key) : undefined;
    const owner = added && value && index.handleOf({ key: added.key, value });
    return owner === undefined || equalBytes(owner, handle) ? [] : [owner];
  });
  const keys = owners.map((owner) => layout.rowKey(owner));
  const rows = await state.load(keys);
  return owners.filter((_, i) => {
    const row = rows[i];
    return row !== undefined && layout.isExpired(layout.readRow(keys[i] as Uint8Array, row), nowMs);
  });
}

/** Stages the rows, and appends the changes of their index entries to `entries`. */
function stageRows(
  state: PendingState,
  layout: Layout,
  changes: readonly RowChange[],
  keys: readonly Uint8Array[],
  entries: EntryChange[],
  nowMs: number,
): RowOutcome[] {
  return changes.map((change, i) => {
    const { handle } = change;
    const key = keys[i] as Uint8Array;
    const stored = state.get(key);
    const before = stored && layout.readRow(key, stored);
    const wasExpired = before !== undefined && layout.isExpired(before, nowMs);
    const visible = wasExpired ? undefined : before;
    const changed = change.after(layout, visible);
    if (changed === SKIP) return SKIPPED;
    const after = changed && layout.completed(visible, changed);
    if (before === undefined && after !== undefined) layout.checkedKey(key);
    state.set(key, after && layout.rowValue(after));
    const { tracking } = layout;
    if (tracking !== undefined && after !== undefined && (visible === undefined || tracking.includesUpdates)) {
      state.set(concatBytes(tracking.prefix, handle), REVISIT);
    }
    for (const index of layout.indexes) {
      // An unchanged entry is written too if the backfill may not have reached it, or if the transaction is
      // pessimistic: it changes the newest row, whose entry may be missing from the snapshot that its queries read.
      // A backfill also relies on this write to conflict with it (`index-fill.ts`).
      const isAlwaysWritten = index.state !== 'public' || state.isPessimistic;
      if (!isAlwaysWritten && keeps(index.columns, before, after) && keeps(layout.primary, before, after)) continue;
      const removed = before && layout.entryOf(index, handle, before);
      const added = after && index.state !== 'deleting' ? layout.entryOf(index, handle, after) : undefined;
      if (added !== undefined && added.key.length !== removed?.key.length) layout.checkedKey(added.key, index);
      if (isAlwaysWritten || !areEqual(removed, added)) entries.push({ index, handle, after, removed, added });
    }
    return { before: visible, after, wasExpired };
  });
}

/**
 * Until a unique index is complete, two rows can have the same value, and the entry belongs to only one of them. The
 * other row may keep its value, change it or be deleted, but it must not touch that entry.
 */
function stageEntry(state: PendingState, layout: Layout, { index, handle, after, removed, added }: EntryChange): void {
  const belongsToAnother = ({ key }: IndexEntry): boolean => {
    const value = index.isUnique ? state.get(key) : undefined;
    return value !== undefined && !equalBytes(index.handleOf({ key, value }), handle);
  };
  if (removed !== undefined && !belongsToAnother(removed)) state.set(removed.key, undefined);
  if (added === undefined) return;
  if (!belongsToAnother(added)) state.set(added.key, added.value);
  else if (removed === undefined || !equalBytes(removed.key, added.key)) {
    throw duplicate(layout, index.columns, after as Values);
  }
}

export function duplicate(layout: Layout, columns: readonly Column[], values: Values): DuplicateRowError {
  return new DuplicateRowError(layout.name, layout.pick(columns, values));
}

/** Whether a change has carried the values of these columns over, which is cheaper to test than their equality. */
function keeps(columns: readonly Column[], before: Values | undefined, after: Values | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  for (const { place } of columns) if (!Object.is(before[place], after[place])) return false;
  return true;
}

function areEqual(a: IndexEntry | undefined, b: IndexEntry | undefined): boolean {
  return a !== undefined && b !== undefined && equalBytes(a.key, b.key) && equalBytes(a.value, b.value);
}

/**
 * Writes rows and their index entries into a transaction, and enforces the primary key and unique constraints. A write
 * reads before it changes anything, so two writes of one transaction must not overlap (`Transaction.enqueue`).
 */
import { equalBytes, fromLatin1, latin1 } from '@tessera/base';
import type { Transaction } from '../txn/transaction.ts';
import type { Column } from './column.ts';
import type { Index, IndexEntry } from './index-entry.ts';
import type { Layout, Values } from './layout.ts';
import type { LiveTable } from './live-table.ts';
import { DuplicateRowError } from './table-errors.ts';

export interface RowChange {
  readonly handle: Uint8Array;
  /** Returns the new row, or undefined to delete it. Throws to reject the whole write. */
  after(layout: Layout, before: Values | undefined): Values | undefined;
}

/** The entry of one row in one index, before and after the change of the row. */
interface EntryChange {
  readonly index: Index;
  readonly handle: Uint8Array;
  readonly after: Values | undefined;
  readonly removed: IndexEntry | undefined;
  readonly added: IndexEntry | undefined;
}

/** Applies the changes in order, and writes nothing if one of them fails. Returns whether each row existed. */
export async function writeRows(txn: Transaction, table: LiveTable, changes: readonly RowChange[]): Promise<boolean[]> {
  let layout = await table.layout();
  for (;;) {
    const state = new PendingState(txn);
    const keys = changes.map(({ handle }) => layout.rowKey(handle));
    const rows = await state.load(keys);
    // Another client has added a column and already written to it. Rewriting the row with this layout would erase it.
    if (rows.some((row) => row !== undefined && layout.lacksColumnsOf(row))) {
      const stale = layout;
      layout = await table.refresh();
      if (layout !== stale) continue;
    }
    const existed = await stage(state, layout, changes, keys);
    await state.write();
    txn.limitCommit(layout, () => table.commitLimit(layout));
    return existed;
  }
}

async function stage(
  state: PendingState,
  layout: Layout,
  changes: readonly RowChange[],
  keys: readonly Uint8Array[],
): Promise<boolean[]> {
  const entries: EntryChange[] = [];
  const existed = changes.map((change, i) => {
    const { handle } = change;
    const key = keys[i] as Uint8Array;
    const stored = state.get(key);
    const before = stored && layout.readRow(key, stored);
    const after = change.after(layout, before);
    state.set(key, after && layout.rowValue(after));
    for (const index of layout.indexes) {
      const removed = before && layout.entryOf(index, handle, before);
      const added = after && index.state !== 'deleting' ? layout.entryOf(index, handle, after) : undefined;
      // An unchanged entry is written too if the backfill may not have reached it, or if the transaction is
      // pessimistic: it changes the newest row, whose entry may be missing from the snapshot that its queries read.
      const isNeeded = index.state !== 'public' || state.isPessimistic || !areEqual(removed, added);
      if (isNeeded) entries.push({ index, handle, after, removed, added });
    }
    return before !== undefined;
  });
  const unique = entries.flatMap(({ index, removed, added }) => (index.isUnique ? [removed, added] : []));
  await state.load(unique.flatMap((entry) => (entry === undefined ? [] : [entry.key])));
  for (const entry of entries) stageEntry(state, layout, entry);
  return existed;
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

function areEqual(a: IndexEntry | undefined, b: IndexEntry | undefined): boolean {
  return a !== undefined && b !== undefined && equalBytes(a.key, b.key) && equalBytes(a.value, b.value);
}

/** The keys that one write has read, with its changes on top. The transaction receives the changes all at once. */
class PendingState {
  readonly #txn: Transaction;
  readonly #stored = new Map<string, Uint8Array | undefined>();
  readonly #written = new Map<string, Uint8Array | undefined>();

  constructor(txn: Transaction) {
    this.#txn = txn;
  }

  get isPessimistic(): boolean {
    return this.#txn.isPessimistic;
  }

  /** A pessimistic transaction locks the keys. An optimistic one detects conflicts on them when it commits. */
  async load(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    if (keys.length === 0) return [];
    const txn = this.#txn;
    const values = txn.isPessimistic ? await txn.batchGetForUpdate(keys) : await txn.batchGet(keys);
    for (const [i, key] of keys.entries()) this.#stored.set(latin1(key), values[i]);
    return values;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const name = latin1(key);
    return this.#written.has(name) ? this.#written.get(name) : this.#stored.get(name);
  }

  set(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#written.set(latin1(key), value);
  }

  write(): Promise<void> {
    return this.#txn.batchWrite(Array.from(this.#written, ([name, value]) => [fromLatin1(name), value] as const));
  }
}

/**
 * Rewrites all rows of a table in batches, while clients that do not have the migration's code keep writing to it.
 *
 *   phase       table      what happens
 *   announced   tracking   wait until all writers track: they list each row that they write under a revisit key
 *   scan        tracking   rewrite the rows that exist
 *   catch-up    tracking   rewrite the listed rows, so that few remain
 *   sealed      sealed     wait until no writer tracks: each keeps the new column complete, or fails
 *   drain       sealed     rewrite the listed rows, and then publish the column
 *   cleanup     ending     delete the indexes that were replaced
 *   cancelled   ending     after a failure: delete the hidden column, its indexes and the revisit keys
 *
 * A new column, or one with a new type, is filled under a hidden name, so nothing is lost before it is published. A
 * tracking writer sets it to null and only deletes its index entries, which the revisit then writes.
 *
 * Each method here performs one transition inside the transaction that also records it (`migration-log.ts`).
 */
import { concatBytes, describeError, fromHex, must, successor, toHex } from '@tessera/base';
import type { Transaction } from '../txn/transaction.ts';
import type { TxnContext } from '../txn/txn-context.ts';
import { readStored, writeStored } from './catalog.ts';
import { Column } from './column.ts';
import { batchesOf } from './index-audit.ts';
import { finishDrops } from './index-drop.ts';
import type { Assignments, Layout, PlainRow, Values } from './layout.ts';
import { LiveTable } from './live-table.ts';
import type { Progress } from './migration-log.ts';
import { changeOf } from './query-write.ts';
import { asRewritten, cancelled, ended, finalColumn, published, sealed, type Target } from './rewrite-states.ts';
import { type RowChange, writeRows } from './row-writer.ts';
import { findNamed, type StoredTable } from './stored-table.ts';
import type { TableClient } from './table-client.ts';
import { DuplicateRowError } from './table-errors.ts';
import { rangeOfPrefix, revisitPrefix, rowPrefix } from './table-keys.ts';
import { readForWrite } from './unique-scan.ts';

/** Larger batches are hardly faster, and conflict with more writers. */
const BATCH_ROWS = 128;
/** This leaves room in a transaction for rows that grow, and for their index entries. */
const BATCH_BYTES = 4 * 1024 * 1024;
/** Expired rows are rewritten too, because a longer TTL makes them reappear. */
const NEVER_EXPIRED = Number.NEGATIVE_INFINITY;

export interface RewritePlan {
  readonly target: Target | undefined;
  /** Returns the value of the target, or else the changes. `replaced` is the value of the column that it replaces. */
  compute(row: PlainRow, replaced: unknown): unknown;
}

/** The step cannot succeed with these rows and this code, unlike after a failure of the network. */
export class RewriteFailure extends Error {}

export class RowRewrite {
  readonly #client: TableClient;
  readonly #txn: TxnContext;
  #live: LiveTable | undefined;

  constructor(client: TableClient, txn: TxnContext) {
    this.#client = client;
    this.#txn = txn;
  }

  /** Does what must precede the next transition. It is idempotent, and runs outside of the transaction. */
  async prepare(progress: Progress): Promise<void> {
    const { phase, rewriteId } = progress;
    if (phase === 'scan' || phase === 'catch-up' || phase === 'drain') return;
    const client = this.#client;
    const table = await readStored(await client.snapshot(), progress.table);
    if (table === undefined || table.rewrite?.id !== rewriteId) return;
    const live = this.#liveOf(table);
    if (phase !== 'cleanup') await live.awaitLeases();
    if (phase === 'announced' || phase === 'sealed') return;
    await finishDrops(client, live, table);
    if (phase === 'cleanup') return;
    for await (const { pairs } of batchesOf(client, rangeOfPrefix(revisitPrefix(table.id, must(rewriteId, 'an id'))))) {
      await client.transaction((txn) => txn.batchWrite(pairs.map(({ key }) => [key, undefined])));
    }
  }

  #liveOf(table: StoredTable): LiveTable {
    if (this.#live?.cachedTable.id !== table.id) {
      this.#live = new LiveTable(this.#client, this.#txn, asRewritten(table), undefined, asRewritten);
    }
    return this.#live;
  }

  /** Ends a step that is in the phase `cleanup` or `cancelled`. */
  async end(txn: Transaction, progress: Progress): Promise<void> {
    const table = await tableOf(txn, progress);
    if (table !== undefined) await writeStored(txn, ended(table));
  }

  async cancel(txn: Transaction, progress: Progress): Promise<Progress> {
    const table = await tableOf(txn, progress);
    if (table !== undefined) await writeStored(txn, cancelled(table));
    return { ...progress, phase: 'cancelled' };
  }

  /** Performs the next transition up to the phase `cleanup`. Throws RewriteFailure. */
  async advance(txn: Transaction, progress: Progress, plan: RewritePlan): Promise<Progress> {
    const table = await tableOf(txn, progress);
    if (table === undefined) throw new RewriteFailure(`table ${progress.table} was dropped`);
    if (progress.range !== undefined) return await this.#batch(txn, table, progress, progress.range, plan);
    const revisits = revisitPrefix(table.id, must(progress.rewriteId, 'an id'));
    switch (progress.phase) {
      case 'announced':
        return { ...progress, phase: 'scan', ...(await passOver(txn, rowPrefix(table.id))) };
      case 'scan':
        return { ...progress, phase: 'catch-up', ...(await passOver(txn, revisits)) };
      case 'catch-up':
        await writeStored(txn, sealed(table, plan.target));
        return { ...progress, phase: 'sealed' };
      case 'sealed':
        return { ...progress, phase: 'drain', ...(await passOver(txn, revisits)) };
      default:
        await writeStored(txn, published(table));
        return { ...progress, phase: 'cleanup' };
    }
  }

  async #batch(
    txn: Transaction,
    table: StoredTable,
    { range: _, ...progress }: Progress,
    [start, end]: readonly [string, string],
    plan: RewritePlan,
  ): Promise<Progress> {
    const live = this.#liveOf(table);
    const layout = await live.refresh();
    const revisits = revisitPrefix(table.id, must(progress.rewriteId, 'an id'));
    const prefix = progress.phase === 'scan' ? layout.rowPrefix : revisits;
    const keyOf = (handle: string): Uint8Array => concatBytes(prefix, must(fromHex(handle), 'a stored handle'));
    const limit = this.#txn.core.batchSize(BATCH_ROWS);
    const found: Uint8Array[] = [];
    for await (const { key } of txn.scan({ start: keyOf(start), end: keyOf(end), limit, keyOnly: true })) {
      found.push(key.slice(prefix.length));
    }
    const rowKeys = found.map((handle) => layout.rowKey(handle));
    const assign = assignerOf(table, layout, plan);
    const changes: RowChange[] = [];
    const handles: Uint8Array[] = [];
    let sizeBytes = 0;
    for (const [i, value] of (await readForWrite(txn, rowKeys, {})).entries()) {
      if (sizeBytes > BATCH_BYTES) break;
      const handle = found[i] as Uint8Array;
      handles.push(handle);
      if (value === undefined) continue;
      sizeBytes += value.length;
      const change = await changeOfRow(layout, handle, layout.readRow(rowKeys[i] as Uint8Array, value), assign);
      if (change !== undefined) changes.push(change);
    }
    try {
      await writeRows(txn, live, changes, NEVER_EXPIRED, {});
    } catch (error) {
      if (!(error instanceof DuplicateRowError)) throw error;
      throw new RewriteFailure(error.message.replace(/ \(migrating \d+\)/, ''), { cause: error });
    }
    // A row that the scan has rewritten must not be rewritten again for an earlier write.
    const revisitKeys = handles.map((handle) => concatBytes(revisits, handle));
    const listed = await readForWrite(txn, revisitKeys, {});
    await txn.batchWrite(revisitKeys.flatMap((key, i) => (listed[i] === undefined ? [] : [[key, undefined] as const])));
    const isLast = found.length < limit && handles.length === found.length;
    const next = isLast ? end : toHex(successor(handles.at(-1) as Uint8Array));
    return { ...progress, rows: progress.rows + handles.length, ...(next !== end && { range: [next, end] }) };
  }
}

/** Returns undefined if the table was dropped, or has no rewrite of this step. */
async function tableOf(txn: Transaction, { table: name, rewriteId }: Progress): Promise<StoredTable | undefined> {
  const table = await readStored(txn, name);
  return rewriteId !== undefined && table?.rewrite?.id === rewriteId ? table : undefined;
}

/** A pass ends at the last key that exists when it begins, so writers cannot keep it running. */
async function passOver(txn: Transaction, prefix: Uint8Array): Promise<Pick<Progress, 'range'>> {
  for await (const { key } of txn.scan({ ...rangeOfPrefix(prefix), reverse: true, limit: 1, keyOnly: true })) {
    return { range: ['', toHex(successor(key.subarray(prefix.length)))] };
  }
  return {};
}

type Assigner = (values: Values) => Promise<Assignments | undefined>;

function assignerOf(table: StoredTable, layout: Layout, { target, compute }: RewritePlan): Assigner {
  if (target === undefined) {
    return async (values) => {
      const changes = await compute(layout.rowOf(values), undefined);
      return changes === undefined ? undefined : layout.parseChanges(changes as PlainRow);
    };
  }
  const stored = must(
    table.columns.find(({ id }) => id === table.rewrite?.columnId),
    'the column of a rewrite',
  );
  const { place } = layout.column(stored.name);
  const column = new Column(stored.id, target.name, finalColumn(stored, target).type, place);
  const replaced = target.kind === 'change' ? findNamed(table.columns, target.name)?.name : undefined;
  return async (values) => {
    if (target.kind === 'require' && values[place] !== null) return undefined;
    const row = layout.rowOf(values);
    const assigned: Assignments['values'] = [];
    assigned[place] = column.toStored(await compute(row, replaced === undefined ? undefined : row[replaced]));
    return { layout, values: assigned };
  };
}

async function changeOfRow(
  layout: Layout,
  handle: Uint8Array,
  values: Values,
  assign: Assigner,
): Promise<RowChange | undefined> {
  try {
    const assignments = await assign(values);
    const change = assignments && changeOf(handle, assignments);
    // This reports an overflow or a changed primary key together with the row.
    change?.after(layout, values);
    return change;
  } catch (cause) {
    const key = Object.entries(layout.pick(layout.primary, values)).map(([name, value]) => `${name} ${String(value)}`);
    throw new RewriteFailure(`the row with ${key.join(', ')}: ${describeError(cause)}`, { cause });
  }
}

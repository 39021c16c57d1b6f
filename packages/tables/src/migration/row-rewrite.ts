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
 * A batch first runs without locks. If it loses to a writer, it locks its rows, and reuses the results of the callback
 * for those that are unchanged (`row-conversions.ts`). It never waits long for the callback while it holds locks.
 *
 * Each method here performs one transition inside the transaction that also records it (`migration-log.ts`).
 */
import {
  assert,
  compareBytes,
  concatBytes,
  describeError,
  equalBytes,
  fromHex,
  type KeySpan,
  must,
  successor,
  toHex,
} from '@tessera/base';
import type { BatchSizer, Transaction, TxnContext } from '@tessera/client-core';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { TransactionError } from '@tessera/client-core/txn-errors';
import { endsWithin } from '@tessera/env';
import { readStored, writeStored } from '../catalog/catalog.ts';
import { LiveTable } from '../catalog/live-table.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { Column } from '../definition/column.ts';
import { type Assignments, defaultOf, Layout, type PlainRow, type Values } from '../definition/layout.ts';
import { findNamed, type StoredColumn, type StoredTable } from '../definition/stored-table.ts';
import { ConstraintError, DuplicateRowError } from '../definition/table-errors.ts';
import { rangeOfPrefix, revisitPrefix, rowPrefix } from '../definition/table-keys.ts';
import { changeOf } from '../query/query-write.ts';
import { batchesOf, readBatch } from '../schema/index-audit.ts';
import { finishDrops } from '../schema/index-drop.ts';
import {
  asRewritten,
  cancelRewrite,
  endRewrite,
  finalColumn,
  publishRewrite,
  sealRewrite,
  type Target,
} from '../schema/rewrite-states.ts';
import { type Convert, RowConversions } from '../schema/row-conversions.ts';
import { type RowChange, writeRows } from '../write/row-writer.ts';
import { readForWrite } from '../write/unique-scan.ts';
import { watchColumns } from './known-columns.ts';
import type { Progress } from './migration-record.ts';

/** The size of the first batch, and the most rows that a batch locks. */
export const BATCH_ROWS = 128;
/** Batches double up to this size until one loses to a writer. Larger ones are hardly faster, and delay the application. */
const UNLOCKED_ROWS_MAX = 256;
/** This leaves room in a transaction for rows that grow, and for their index entries. */
export const BATCH_BYTES = 4 * 1024 * 1024;
/** A batch calls no further callback after this time, so that a slow one loses little work to a writer or a crash. */
export const BATCH_MS = 1000; // DRAWN: 50
/** The longest time for which a batch waits for callbacks while writers wait for its locks. */
const LOCKED_MS = 2000;
/** The step fails if this many batches in a row cannot change their first row. */
const STALLS_MAX = 20;
/** Expired rows are rewritten too, because a longer TTL makes them reappear. */
const NEVER_EXPIRED = Number.NEGATIVE_INFINITY;

export interface RewritePlan {
  readonly target: Target | undefined;
  /** Returns the value of the target, or else the changes. `replaced` is the column that `changeColumn` replaces. */
  compute(row: PlainRow, replaced: StoredColumn): unknown;
}

/** The step cannot succeed with these rows and this code, unlike after a failure of the network. */
export class RewriteFailure extends Error {}

/** A conflict of the batch's transaction is not a fault of `subject`, and is returned as it is. */
export function failureOf(subject: string, cause: unknown): unknown {
  if (cause instanceof TransactionError && cause.retryable) return cause;
  return new RewriteFailure(`${subject}: ${describeError(cause)}`, { cause });
}

export class RowRewrite {
  readonly #client: TableClient;
  readonly #txn: TxnContext;
  readonly #conversions = new RowConversions();
  #live: LiveTable | undefined;
  /** The number of rows that the latest attempt without locks has converted. */
  #convertedRows = 0;
  /** The size of the next attempt without locks. */
  #unlockedRows = BATCH_ROWS;
  /** The start of the latest batch, and the number of times that it has given up its locks there. */
  #stalledAt = '';
  #sizer: BatchSizer | undefined;
  #stalls = 0;

  constructor(client: TableClient, txn: TxnContext) {
    this.#client = client;
    this.#txn = txn;
  }

  /** Does what must precede the next transition. It is idempotent, and runs outside of the transaction. */
  async prepare(progress: Progress): Promise<void> {
    const { phase, rewriteId } = progress;
    await this.#conversions.settle();
    if (progress.range === undefined) this.#conversions.clear();
    else this.#conversions.forgetBefore(must(fromHex(progress.range[0]), 'a stored handle'));
    if (phase === 'scan' || phase === 'catch-up' || phase === 'drain') return;
    const client = this.#client;
    const table = await readStored(await client.snapshot(), progress.table);
    if (table === undefined || table.rewrite?.id !== rewriteId) return;
    const live = this.#liveOf(table);
    if (phase !== 'cleanup' && rewriteId !== undefined) await live.awaitLeases();
    if (phase === 'announced' || phase === 'sealed') return;
    await finishDrops(client, live, table);
    if (phase === 'cleanup' || rewriteId === undefined) return;
    for await (const { pairs } of batchesOf(client, rangeOfPrefix(revisitPrefix(table.id, rewriteId)))) {
      await client.transaction((txn) => txn.batchWrite(pairs.map(({ key }) => [key, undefined])));
    }
  }

  #liveOf(table: StoredTable): LiveTable {
    if (this.#live?.cachedTable.id !== table.id || this.#live.name !== table.name) {
      this.#live = new LiveTable(this.#client, this.#txn, asRewritten(table), undefined, asRewritten);
    }
    return this.#live;
  }

  /** Ends a step that is in the phase `cleanup` or `cancelled`. */
  async end(txn: Transaction, progress: Progress): Promise<void> {
    const table = await tableOf(txn, progress);
    if (table !== undefined) await writeStored(txn, endRewrite(table));
  }

  async cancel(txn: Transaction, progress: Progress): Promise<void> {
    const table = await tableOf(txn, progress);
    if (table !== undefined) await writeStored(txn, cancelRewrite(table));
  }

  /** Performs the next transition up to the phase `cleanup`. Throws RewriteFailure. */
  async advance(txn: Transaction, progress: Progress, plan: RewritePlan): Promise<Progress> {
    const table = await tableOf(txn, progress);
    if (table === undefined) throw new RewriteFailure(`table ${progress.table} was dropped`);
    const isSealed = progress.phase === 'sealed' || progress.phase === 'drain';
    assert(table.rewrite?.state === (isSealed ? 'sealed' : 'tracking'), 'the table and the record move together');
    if (progress.range !== undefined) return await this.#batch(txn, table, progress, progress.range, plan);
    const revisits = revisitPrefix(table.id, must(progress.rewriteId, 'an id'));
    switch (progress.phase) {
      case 'announced':
        return { ...progress, phase: 'scan', ...(await passOver(txn, rowPrefix(table.id))) };
      case 'scan':
        return { ...progress, phase: 'catch-up', ...(await passOver(txn, revisits)) };
      case 'catch-up':
        await writeStored(txn, sealRewrite(table, await convertDefault(table, plan)));
        return { ...progress, phase: 'sealed' };
      case 'sealed':
        return { ...progress, phase: 'drain', ...(await passOver(txn, revisits)) };
      default:
        assert(progress.phase === 'drain', 'a rewrite is published after its last pass');
        await writeStored(txn, publishRewrite(table));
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
    const limit = txn.isPessimistic
      ? Math.min(Math.max(this.#convertedRows, 1), BATCH_ROWS)
      : this.#txn.core.batchSize(this.#unlockedRows);
    const range = { start: keyOf(start), end: keyOf(end) };
    const isScanned = progress.phase === 'scan' && !txn.isPessimistic;
    const { rows, isLast } = await (isScanned
      ? scanRows(txn, range, limit)
      : this.#fetchRows(txn, layout, prefix, range, limit));
    const convert = converterOf(table, layout, plan);
    const changes: RowChange[] = [];
    const handles: Uint8Array[] = [];
    const { clock, tasks } = this.#txn.env;
    const startMs = clock.monotonicMs();
    let sizeBytes = 0;
    for (const { key, value } of rows) {
      const elapsedMs = clock.monotonicMs() - startMs;
      if (sizeBytes > BATCH_BYTES || (handles.length > 0 && elapsedMs >= BATCH_MS)) break;
      if (!txn.isPessimistic && !tasks.background.mayRun()) await tasks.background.yield();
      const handle = key.slice(layout.rowPrefix.length);
      if (value !== undefined) {
        const values = layout.readRow(key, value);
        const { result, isSettled } = this.#conversions.of(layout, handle, values, convert);
        if (
          txn.isPessimistic &&
          !isSettled &&
          !(await endsWithin(clock, LOCKED_MS - elapsedMs, Promise.resolve(result)))
        ) {
          if (handles.length > 0 || ++this.#stalls < STALLS_MAX) break;
          const text = 'it changes faster than the callback converts it; make the callback faster, or stop the writers';
          throw failureOf(describeRow(layout, values), new InvalidArgumentError(text));
        }
        const change = result instanceof Promise ? await result : result;
        if (change !== undefined) changes.push({ handle, after: change.after, stored: value });
        sizeBytes += value.length;
      }
      handles.push(handle);
    }
    if (!txn.isPessimistic) this.#convertedRows = handles.length;
    this.#unlockedRows = txn.isPessimistic
      ? BATCH_ROWS
      : Math.min(Math.max(2 * handles.length, BATCH_ROWS), UNLOCKED_ROWS_MAX);
    if (handles.length === 0 && rows.length > 0) return { ...progress, range: [start, end] };
    if (start !== this.#stalledAt) this.#stalls = 0;
    this.#stalledAt = start;
    try {
      await writeRows(txn, live, changes, NEVER_EXPIRED, {});
    } catch (error) {
      if (!(error instanceof DuplicateRowError || error instanceof ConstraintError)) throw error;
      throw new RewriteFailure(error.message.replace(/ \(migrating \d+\)/, ''), { cause: error });
    }
    // A row that the scan has rewritten must not be rewritten again for an earlier write.
    await unlist(txn, revisits, handles);
    const next = isLast && handles.length === rows.length ? end : toHex(successor(handles.at(-1) as Uint8Array));
    return { ...progress, rows: progress.rows + handles.length, ...(next !== end && { range: [next, end] }) };
  }

  /** Reads the rows whose handles follow `prefix` in the first keys of `range`. A pessimistic transaction locks them. */
  async #fetchRows(txn: Transaction, layout: Layout, prefix: Uint8Array, range: KeySpan, limit: number): Promise<Rows> {
    const rowKeys: Uint8Array[] = [];
    for await (const { key } of txn.scan({ ...range, limit, keyOnly: true })) {
      rowKeys.push(layout.rowKey(key.subarray(prefix.length)));
    }
    const stored: (Uint8Array | undefined)[] = [];
    this.#sizer ??= this.#txn.core.newBatchSizer();
    let readBytes = 0;
    // A pessimistic attempt locks only as many rows as the optimistic one has read.
    for (const keys of txn.isPessimistic ? [rowKeys] : this.#sizer.split(rowKeys)) {
      const values = await readForWrite(txn, keys, {});
      stored.push(...values);
      readBytes += this.#sizer.record(values);
      if (readBytes > BATCH_BYTES) break;
    }
    const rows = stored.map((value, i) => ({ key: rowKeys[i] as Uint8Array, value }));
    return { rows, isLast: rowKeys.length < limit && rows.length === rowKeys.length };
  }
}

interface Rows {
  /** A row that has been deleted since it was listed has no value. */
  readonly rows: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[];
  /** Whether no further rows are in the range. */
  readonly isLast: boolean;
}

async function scanRows(txn: Transaction, range: KeySpan, limit: number): Promise<Rows> {
  const { pairs, rest } = await readBatch(txn.readView(range).snapshot, range, limit);
  return { rows: pairs, isLast: rest === undefined };
}

/** Deletes the revisit keys of the rows with these sorted handles. */
async function unlist(txn: Transaction, revisits: Uint8Array, handles: readonly Uint8Array[]): Promise<void> {
  const keyOf = (handle: Uint8Array): Uint8Array => concatBytes(revisits, handle);
  const [first, last] = [handles[0], handles.at(-1)];
  if (first === undefined || last === undefined) return;
  let listed: Uint8Array[] = [];
  if (txn.isPessimistic) {
    const keys = handles.map(keyOf);
    const values = await readForWrite(txn, keys, {});
    listed = keys.filter((_, i) => values[i] !== undefined);
  } else {
    let at = 0;
    for await (const { key } of txn.scan({ start: keyOf(first), end: successor(keyOf(last)), keyOnly: true })) {
      const handle = key.subarray(revisits.length);
      while (compareBytes(handles[at] as Uint8Array, handle) < 0) at++;
      if (equalBytes(handles[at] as Uint8Array, handle)) listed.push(key);
    }
  }
  await txn.batchWrite(listed.map((key) => [key, undefined]));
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

/** Returns the target with the default that its column has after the step. Throws RewriteFailure. */
export async function convertDefault(
  table: StoredTable,
  { target, compute }: RewritePlan,
): Promise<Target | undefined> {
  if (target?.kind !== 'change' || target.default !== undefined) return target;
  const replaced = must(findNamed(table.columns, target.name), 'the column that is replaced');
  if (replaced.default === undefined) return target;
  const layout = new Layout(table);
  const column = layout.column(replaced.name);
  const value = column.fromStored(defaultOf(replaced, column));
  const row = { [column.name]: value };
  for (const { name } of layout.shown.filter((one) => one !== column)) {
    const get = (): never => {
      throw new InvalidArgumentError(`convert reads column ${name}, but a default belongs to no row`);
    };
    Object.defineProperty(row, name, { get, enumerable: true });
  }
  try {
    const converted = { ...target, default: await compute(row, replaced) };
    finalColumn(replaced, converted);
    return converted;
  } catch (cause) {
    const advice = 'pass { default } to changeColumn() after convert, or { default: null } to remove it';
    const subject = `the default ${show(value)} of column ${column.name}`;
    throw new RewriteFailure(`${subject} cannot be converted: ${describeError(cause)}; ${advice}`, { cause });
  }
}

interface Assigner {
  /** Returns the result of the callback, or {@link KEPT} without calling it. */
  compute(values: Values, row: PlainRow): unknown;
  assignmentsOf(computed: unknown): Assignments | undefined;
}

const KEPT = Symbol('kept');

function assignerOf(table: StoredTable, layout: Layout, { target, compute }: RewritePlan): Assigner {
  const stored = table.columns.find(({ id }) => id === table.rewrite?.columnId) as StoredColumn;
  if (target === undefined) {
    return {
      compute: (_, row) => compute(row, stored),
      assignmentsOf: (changes) => (changes === undefined ? undefined : layout.parseChanges(changes as PlainRow)),
    };
  }
  assert(stored !== undefined, 'a rewrite with a target has a column');
  const { place, name } = layout.column(stored.name);
  const column = new Column(stored.id, target.name, finalColumn(stored, target).type, place);
  const replaced = findNamed(table.columns, target.name) ?? stored;
  return {
    // A column that applications can already write keeps its values. Reading it from `row` records the dependency.
    compute: (values, row) =>
      stored.becomes === undefined && (row[name] !== null || values[place] !== null) ? KEPT : compute(row, replaced),
    assignmentsOf(value) {
      if (value === KEPT) return undefined;
      const assigned: Assignments['values'] = [];
      assigned[place] = column.toStored(value);
      return { layout, values: assigned };
    },
  };
}

/** HOT: a synchronous callback costs no promise. */
function converterOf(table: StoredTable, layout: Layout, plan: RewritePlan): Convert {
  const assigner = assignerOf(table, layout, plan);
  return (handle, values, row) => {
    const unknownColumn = watchColumns(layout.name, row);
    const finish = (computed: unknown): RowChange | undefined => {
      const assignments = assigner.assignmentsOf(computed);
      const misread = unknownColumn();
      if (misread !== undefined) throw misread;
      const change = assignments && changeOf(handle, assignments);
      // This reports an overflow or a changed primary key together with the row.
      if (plan.target === undefined) change?.after(layout, values);
      return change;
    };
    const fail = (error: unknown): never => {
      const cause = unknownColumn() ?? error;
      throw new RewriteFailure(`${describeRow(layout, values)}: ${describeError(cause)}`, { cause });
    };
    try {
      const computed = assigner.compute(values, row);
      const isAsync = typeof (computed as Partial<PromiseLike<unknown>> | undefined)?.then === 'function';
      return isAsync ? Promise.resolve(computed).then(finish).catch(fail) : finish(computed);
    } catch (error) {
      return fail(error);
    }
  };
}

function describeRow(layout: Layout, values: Values): string {
  const key = Object.entries(layout.pick(layout.primary, values)).map(([name, value]) => `${name} ${String(value)}`);
  return `the row with ${key.join(', ')}`;
}

/**
 * Builds new indexes while the table is in use, following the online schema change of F1 (Rae et al., VLDB 2013):
 *
 *   deleting --(wait for leases)--> writing --(wait for leases, backfill)--> public
 *       ^--------------------------------'  a unique index contains duplicates
 *
 * Any number of clients may build the same or different indexes at the same time, and may crash at any step. A builder
 * moves an index only out of a state that it has itself observed, waited for and backfilled, by a compare-and-swap on
 * the index's epoch. The next client that opens the table resumes an interrupted build. The backfill continues at
 * its checkpoint, which is valid as long as the index keeps its epoch.
 */

import { describeError, fromLatin1, fromUtf8, latin1, startsWith } from '@tessera/base';
import type { KvPair, StoreRange, Transaction } from '@tessera/client-core';
import { ClosedError } from '@tessera/client-core/errors';
import { KeyLockedError, TransactionError } from '@tessera/client-core/txn-errors';
import { warnProgram } from '@tessera/env/node';
import { changeIndexStates, readExisting } from '../catalog/catalog.ts';
import { SNAPSHOT, type TableClient } from '../catalog/table-client.ts';
import type { TableContext } from '../catalog/table-context.ts';
import type { Index } from '../definition/index-entry.ts';
import { Layout, type Values } from '../definition/layout.ts';
import { findNamed, type StoredIndex, type StoredTable } from '../definition/stored-table.ts';
import { DuplicateRowError } from '../definition/table-errors.ts';
import { metadataKey, rangeOfPrefix } from '../definition/table-keys.ts';
import { deleteIfExpired, duplicate } from '../write/row-writer.ts';
import {
  auditRows,
  BATCH_KEYS_MAX,
  correct,
  FIRST_BATCH_KEYS,
  type IndexMismatch,
  readBatch,
  requireIndexes,
} from './index-audit.ts';
import { fillEntries } from './index-fill.ts';

/** A checkpoint costs one small transaction, and an interrupted build repeats about this many rows. */
const CHECKPOINT_ROWS = 1000;

/** The progress of an online index build. */
export interface IndexBuild {
  /** The names of the indexes that are being built. */
  readonly indexes: readonly string[];
  /** The number of rows that the backfill has processed. */
  readonly rows: number;
  /**
   * Resolves when queries use the indexes. Rejects with DuplicateRowError if the rows violate a new unique index; the
   * other indexes are still completed. Also rejects if the client is closed or the cluster is unavailable. To try
   * again, open the table again.
   */
  readonly done: Promise<void>;
}

function pendingOf(table: StoredTable, names: readonly string[]): StoredIndex[] {
  return table.indexes.filter(
    (index) => index.state !== 'public' && names.some((name) => findNamed(table.indexes, name) === index),
  );
}

/**
 * Takes the first step of a build at once if that needs no wait, and returns the table as it is afterwards. In the
 * background, the step would abort the first transactions of the application.
 */
export async function beginBuild(
  { client, live, txn }: TableContext,
  table: StoredTable,
  names: readonly string[],
): Promise<StoredTable> {
  const deleting = pendingOf(table, names).filter(({ state }) => state === 'deleting');
  if (deleting.length === 0 || !txn.core.schemaLeases.isOnlyClient()) return table;
  await live.awaitLeases();
  return await changeIndexStates(client, table, deleting, 'writing');
}

/** Starts to build those of the indexes `names` that are not public yet. Returns undefined if there are none. */
export function buildIndexes(
  context: TableContext,
  table: StoredTable,
  names: readonly string[],
): IndexBuild | undefined {
  const pending = pendingOf(table, names);
  if (pending.length === 0) return undefined;
  let isObserved = false;
  const build = {
    indexes: pending.map(({ name }) => name),
    rows: 0,
    get done(): Promise<void> {
      isObserved = true;
      return done;
    },
  };
  const done = run(context, table, new Set(pending.map(({ id }) => id)), (rows) => {
    build.rows += rows;
  });
  // An application that does not await the build must not crash, but must learn that the index is missing.
  done.catch((error: unknown) => {
    // After a close, the next client that opens the table resumes the build.
    if (isObserved || error instanceof ClosedError) return;
    if (error instanceof DuplicateRowError) {
      const advice = 'remove the duplicates and open the table again, or drop the index with dropIndex()';
      warnProgram(
        `a unique index could not be built, so only definitions that declare it enforce it: ${error.message}; ${advice}`,
      );
    } else {
      const what = `the build of index ${build.indexes.join(', ')} of table ${table.name} failed`;
      warnProgram(`${what}: ${describeError(error)}; open the table again to resume it`);
    }
  });
  return build;
}

export function checkpointKey(tableId: number, indexId: number): Uint8Array {
  return metadataKey(tableId, `backfill/${indexId}`);
}

/** In this epoch of an index, all rows up to `rowKey` (a latin1 string) have their entries. */
interface Checkpoint {
  readonly epoch: number;
  readonly rowKey: string;
}

/** Returns the earliest checkpoint of the indexes, or undefined if one of them has none. */
async function readCheckpoint(
  client: TableClient,
  tableId: number,
  indexes: readonly StoredIndex[],
): Promise<Uint8Array | undefined> {
  const stored = await (await client.snapshot()).batchGet(indexes.map(({ id }) => checkpointKey(tableId, id)));
  const [first] = stored
    .map((value, i) => {
      const checkpoint = value && (JSON.parse(fromUtf8(value)) as Checkpoint);
      return checkpoint?.epoch === (indexes[i]?.epoch ?? 0) ? checkpoint.rowKey : '';
    })
    .sort();
  return first ? fromLatin1(first) : undefined;
}

/** Without `rowKey`, it deletes the checkpoints. */
function writeCheckpoints(
  client: TableClient,
  tableId: number,
  indexes: readonly StoredIndex[],
  rowKey?: Uint8Array,
): Promise<void> {
  const writes = indexes.map(({ id, epoch = 0 }) => {
    const value = rowKey && JSON.stringify({ epoch, rowKey: latin1(rowKey) } satisfies Checkpoint);
    return [checkpointKey(tableId, id), value] as const;
  });
  return client.transaction((txn) => txn.batchWrite(writes));
}

function needsBuild({ state, isDropped }: StoredIndex): boolean {
  return state !== 'public' && isDropped !== true;
}

async function run(
  context: TableContext,
  opened: StoredTable,
  ids: ReadonlySet<number>,
  onRows: (rows: number) => void,
): Promise<void> {
  const { client, live } = context;
  const failures = new Map<number, DuplicateRowError>();
  for (let table = opened; ;) {
    const pending = table.indexes.filter((index) => ids.has(index.id) && needsBuild(index) && !failures.has(index.id));
    if (pending.length === 0) break;
    await live.awaitLeases();
    const deleting = pending.filter(({ state }) => state === 'deleting');
    if (deleting.length > 0) {
      table = await changeIndexStates(client, table, deleting, 'writing');
      continue;
    }
    await backfill(context, table, pending, failures, onRows);
    const complete = pending.filter(({ id }) => !failures.has(id));
    table = await changeIndexStates(client, table, complete, 'public');
    await writeCheckpoints(client, table.id, pending);
  }
  await live.refresh();
  for (const failure of failures.values()) throw failure;
}

/** Adds the entries of all existing rows. A unique index with duplicates returns to `deleting` and is skipped. */
async function backfill(
  context: TableContext,
  table: StoredTable,
  pending: readonly StoredIndex[],
  failures: Map<number, DuplicateRowError>,
  onRows: (rows: number) => void,
): Promise<void> {
  const layout = new Layout({ ...table, indexes: pending });
  const { client } = context;
  const { start, end } = rangeOfPrefix(layout.rowPrefix);
  const checkpoint = await readCheckpoint(client, table.id, pending);
  // The table's own user may have written the checkpoint, which must not lead the scan into another table.
  const from = checkpoint !== undefined && startsWith(checkpoint, start) ? checkpoint : start;
  let sinceCheckpoint = 0;
  let range = { start: from, end } as StoreRange | undefined;
  for (let limit = FIRST_BATCH_KEYS; range !== undefined; limit = Math.min(2 * limit, BATCH_KEYS_MAX)) {
    await using txn = await client.begin(SNAPSHOT);
    const { snapshot } = txn.readView(range);
    // Another builder may have finished first.
    const [{ indexes: current }, { pairs, rest }] = await Promise.all([
      readExisting(snapshot, table.name, table.id),
      readBatch(snapshot, range, limit),
    ]);
    const indexes = layout.indexes.filter(
      (index) => !failures.has(index.id) && current.some((one) => one.id === index.id && needsBuild(one)),
    );
    if (indexes.length === 0 || pairs.length === 0) return;
    range = rest;
    const keys = pairs.map(({ key }) => key);
    for (const { index, rows } of await fillBatch(context, txn, layout, indexes, pairs)) {
      if (failures.has(index.id)) continue;
      const failure = duplicate(layout, index.columns, rows[0] as Values);
      failures.set(index.id, failure);
      const failed = pending.filter(({ id }) => id === index.id);
      await changeIndexStates(client, table, failed, 'deleting', failure.message);
    }
    sinceCheckpoint += keys.length;
    if (sinceCheckpoint >= CHECKPOINT_ROWS) {
      sinceCheckpoint = 0;
      await writeCheckpoints(
        client,
        table.id,
        pending.filter(({ id }) => !failures.has(id)),
        keys.at(-1),
      );
    }
    onRows(keys.length);
  }
}

/** Adds the entries of rows that `txn` has read, and returns the duplicates. It takes locks only if `txn` cannot commit. */
async function fillBatch(
  context: TableContext,
  txn: Transaction,
  layout: Layout,
  indexes: readonly Index[],
  rows: readonly KvPair[],
): Promise<IndexMismatch[]> {
  try {
    if (await fillEntries(txn, layout, indexes, rows)) {
      requireIndexes(txn, context.client, layout, indexes);
      await txn.commit();
      return [];
    }
  } catch (error) {
    if (!(error instanceof TransactionError || error instanceof KeyLockedError)) throw error;
  }
  await txn.rollback();
  const keys = rows.map(({ key }) => key);
  return await fillLocked(context, layout, indexes, keys);
}

/** Adds the entries of the newest versions of rows, and returns the duplicates. One that has expired is deleted instead. */
async function fillLocked(
  context: TableContext,
  layout: Layout,
  indexes: readonly Index[],
  keys: readonly Uint8Array[],
): Promise<IndexMismatch[]> {
  const { client, live, txn } = context;
  for (;;) {
    const findings = await correct(client, layout, (read) => auditRows(read, layout, indexes, keys));
    const duplicates = findings.filter(({ kind }) => kind === 'duplicate');
    if (duplicates.length === 0) return duplicates;
    const nowMs = txn.core.clock.calendarMs((await client.snapshot()).ts);
    const expired = duplicates.flatMap(({ rows }) => rows).filter((row) => layout.isExpired(row, nowMs));
    if (expired.length === 0) return duplicates;
    const handles = expired.map((row) => layout.handleOf(row));
    // Nothing is deleted if a row was renewed in the meantime. It is then a real duplicate.
    const sizer = txn.core.newBatchSizer();
    if ((await client.transaction((own) => deleteIfExpired(own, live, handles, nowMs, sizer))) === 0) return duplicates;
  }
}

/**
 * Builds new indexes while the table is in use, following the online schema change of F1 (Rae et al., VLDB 2013):
 *
 *   deleting --(wait for leases)--> writing --(wait for leases, backfill)--> public
 *       ^--------------------------------'  a unique index contains duplicates
 *
 * Any number of clients may build the same or different indexes at the same time, and may crash at any step. A builder
 * moves an index only out of a state that it has itself observed, waited for and backfilled, by a compare-and-swap on
 * the index's epoch. The next client that opens the table resumes an interrupted build, and repeats the backfill.
 */
import { changeIndexStates, readExisting } from './catalog.ts';
import { auditRows, batchesOf, correct } from './index-audit.ts';
import { Layout, type Values } from './layout.ts';
import type { LiveTable } from './live-table.ts';
import { duplicate } from './row-writer.ts';
import type { StoredIndex, StoredTable } from './stored-table.ts';
import type { TableClient } from './table-client.ts';
import type { DuplicateRowError } from './table-errors.ts';
import { rangeOfPrefix } from './table-keys.ts';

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

/** Starts to build those of the indexes `names` that are not public yet. Returns undefined if there are none. */
export function buildIndexes(
  client: TableClient,
  live: LiveTable,
  table: StoredTable,
  names: readonly string[],
): IndexBuild | undefined {
  const pending = table.indexes.filter(({ name, state }) => state !== 'public' && names.includes(name));
  if (pending.length === 0) return undefined;
  const build = { indexes: pending.map(({ name }) => name), rows: 0, done: Promise.resolve() };
  build.done = run(client, live, table, new Set(pending.map(({ id }) => id)), (rows) => {
    build.rows += rows;
  });
  // An application that does not await the build must not crash with an unhandled rejection.
  build.done.catch(() => {});
  return build;
}

function needsBuild({ state, isDropped }: StoredIndex): boolean {
  return state !== 'public' && isDropped !== true;
}

async function run(
  client: TableClient,
  live: LiveTable,
  opened: StoredTable,
  ids: ReadonlySet<number>,
  onRows: (rows: number) => void,
): Promise<void> {
  const failures = new Map<number, DuplicateRowError>();
  for (let table = opened; ; ) {
    const pending = table.indexes.filter((index) => ids.has(index.id) && needsBuild(index) && !failures.has(index.id));
    if (pending.length === 0) break;
    await live.awaitLeases();
    const deleting = pending.filter(({ state }) => state === 'deleting');
    if (deleting.length > 0) {
      table = await changeIndexStates(client, table, deleting, 'writing');
      continue;
    }
    await backfill(client, table, pending, failures, onRows);
    const complete = pending.filter(({ id }) => !failures.has(id));
    table = await changeIndexStates(client, table, complete, 'public');
  }
  await live.refresh();
  for (const failure of failures.values()) throw failure;
}

/** Adds the entries of all existing rows. A unique index with duplicates returns to `deleting` and is skipped. */
async function backfill(
  client: TableClient,
  table: StoredTable,
  pending: readonly StoredIndex[],
  failures: Map<number, DuplicateRowError>,
  onRows: (rows: number) => void,
): Promise<void> {
  const layout = new Layout({ ...table, indexes: pending });
  for await (const { snapshot, pairs } of batchesOf(client, rangeOfPrefix(layout.rowPrefix))) {
    // Another builder may have finished first.
    const { indexes: current } = await readExisting(snapshot, table.name, table.id);
    const indexes = layout.indexes.filter(
      (index) => !failures.has(index.id) && current.some((one) => one.id === index.id && needsBuild(one)),
    );
    if (indexes.length === 0) return;
    const keys = pairs.map(({ key }) => key);
    for (const { kind, index, rows } of await correct(client, layout, (read) =>
      auditRows(read, layout, indexes, keys),
    )) {
      if (kind !== 'duplicate' || failures.has(index.id)) continue;
      failures.set(index.id, duplicate(layout, index.columns, rows[0] as Values));
      const failed = pending.filter(({ id }) => id === index.id);
      await changeIndexStates(client, table, failed, 'deleting');
    }
    onRows(keys.length);
  }
}

/**
 * Deletes expired rows with their index entries. Reads and writes already ignore expired rows, so this only
 * reclaims space, which the garbage collection of old versions then frees.
 */

import type { CallOptions } from '@tessera/client-core';
import { RequestRejectedError } from '@tessera/client-core/errors';
import { physicalMsOf } from '@tessera/codec';
import type { Time } from '@tessera/datum';
import { SNAPSHOT } from '../catalog/table-client.ts';
import type { TableContext } from '../catalog/table-context.ts';
import type { Term } from '../definition/condition.ts';
import { dateOfTime } from '../definition/dates.ts';
import { TableChangedError } from '../definition/table-errors.ts';
import { RowSource } from '../read/row-source.ts';
import { openReader, readAll } from '../read/table-read.ts';
import { deleteIfExpired } from './row-writer.ts';

const BATCH_ROWS = 256;
const BATCHES_PER_COMMIT = 16;
const SWEEP_INTERVAL_MS = 30_000;
/**
 * The pause is at least this multiple of the last sweep's duration, which limits the load of scanning a large table.
 */
const PAUSE_FACTOR = 20;

/** Returns the number of rows that it deleted. */
export async function deleteExpired(
  { client, live, txn }: TableContext,
  options: CallOptions,
  isRequested = true,
): Promise<number> {
  const layout = await live.refresh(options);
  if (layout.ttl === undefined) return 0;
  const snapshot = await client.snapshot(undefined, options);
  using _ = snapshot.hold();
  // A test that sets a fake date in the future must not lose the rows of its directory to the background sweep.
  const nowMs = Math.min(txn.core.clock.calendarMs(snapshot.ts), isRequested ? Infinity : physicalMsOf(snapshot.ts));
  const indexes = await live.completeIndexes(layout, snapshot, options);
  const source = new RowSource(txn, layout, indexes, { snapshot, options }, undefined);
  const isExpired: Term = {
    kind: 'test',
    column: layout.ttl.column,
    operator: '<=',
    values: [layout.expiryCutoff(nowMs)],
  };
  const sizer = txn.core.newBatchSizer();
  const reader = openReader(source, {
    sizer,
    terms: [isExpired],
    ordering: [],
    limit: Number.POSITIVE_INFINITY,
    columns: layout.primary,
  });
  let deleted = 0;
  const handles: Uint8Array[] = [];
  // A transaction reads a few batches, so that a short-lived process makes progress even if the rows are large.
  const commitRows = (): number => Math.min(txn.core.batchSize(BATCH_ROWS), BATCHES_PER_COMMIT * sizer.size);
  try {
    while (!reader.isDone) {
      for (const row of await reader.next()) handles.push(layout.handleOf(row));
      while (handles.length >= (reader.isDone ? 1 : commitRows())) {
        const batch = handles.splice(0, commitRows());
        deleted += await client.transaction((own) => deleteIfExpired(own, live, batch, nowMs, sizer), {
          ...options,
          ...SNAPSHOT,
        });
      }
    }
  } finally {
    await reader.close();
  }
  return deleted;
}

/** Returns the time until the first row expires. */
async function untilExpiryMs({ client, live, txn }: TableContext): Promise<number> {
  const layout = await live.refresh({});
  if (layout.ttl === undefined) return Infinity;
  const { column, seconds } = layout.ttl;
  const snapshot = await client.snapshot();
  using _ = snapshot.hold();
  const indexes = await live.completeIndexes(layout, snapshot, {});
  const source = new RowSource(txn, layout, indexes, { snapshot, options: {} }, undefined);
  const expires: Term = { kind: 'test', column, operator: '<=', values: [layout.expiryCutoff(Infinity)] };
  const ordering = [{ column, isDescending: false }];
  const [first] = await readAll(openReader(source, { terms: [expires], ordering, limit: 1, columns: [column] }));
  if (first === undefined) return Infinity;
  return dateOfTime(first[column.place] as Time).getTime() + 1000 * seconds - txn.core.clock.calendarMs(snapshot.ts);
}

/** Sweeps a table periodically until the client closes, the table is dropped, or it no longer has a TTL. */
export function startSweeper(context: TableContext): Promise<void> {
  const run = async (): Promise<boolean> => {
    try {
      await deleteExpired(context, {}, false);
    } catch (error) {
      if (error instanceof TableChangedError) return false;
      // A user who may only read the table leaves the sweep to the clients that write it.
      if (!(error instanceof RequestRejectedError)) throw error;
    }
    return context.live.cachedLayout.ttl !== undefined;
  };
  const name = `table ${context.live.cachedLayout.id}`;
  context.txn.core.sweeper.schedule(name, {
    run,
    untilDueMs: () => untilExpiryMs(context),
    intervalMs: SWEEP_INTERVAL_MS,
    pauseFactor: PAUSE_FACTOR,
  });
  return context.txn.core.sweeper.finishFirstRun(name);
}

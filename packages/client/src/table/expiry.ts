/**
 * Deletes expired rows with their index entries. Reads and writes already ignore expired rows, so this only
 * reclaims space, which the garbage collection of old versions then frees.
 */
import { describeError } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import { sleep } from '@tessera/env';
import type { CallOptions } from '../router.ts';
import type { TxnContext } from '../txn/txn-context.ts';
import type { Term } from './condition.ts';
import { RowSource } from './row-source.ts';
import { deleteIfExpired } from './row-writer.ts';
import { TableChangedError } from './table-errors.ts';
import { openReader } from './table-read.ts';
import type { TableContext } from './table-world.ts';

const BATCH_ROWS = 256;
/** How far timestamps may trail the clock of PD, which advances them in steps. */
const CLOCK_LAG_MS = 1000;
/** The first sweep comes early, so that short-lived processes reclaim space too. */
const FIRST_SWEEP_MS = 2000;
const SWEEP_INTERVAL_MS = 30_000;
/**
 * The pause is at least this multiple of the last sweep's duration, which limits the load of scanning a large table.
 */
const PAUSE_FACTOR = 20;

/** For each client, the most recently opened handle of each table that it sweeps. */
const SWEPT = new WeakMap<TxnContext, Map<string, TableContext>>();

/** Returns the number of rows that it deleted. */
export async function deleteExpired({ client, live, txn }: TableContext, options: CallOptions): Promise<number> {
  const layout = await live.refresh(options);
  if (layout.ttl === undefined) return 0;
  const snapshot = await client.snapshot(undefined, options);
  // A client whose clock is ahead must not delete rows early.
  const nowMs = Math.min(txn.env.clock.wallMs(), physicalMsOf(snapshot.ts) + CLOCK_LAG_MS);
  const indexes = await live.completeIndexes(layout, snapshot, options);
  const source = new RowSource(txn, layout, indexes, { snapshot, writes: [], options }, undefined);
  const isExpired: Term = {
    kind: 'test',
    column: layout.ttl.column,
    operator: '<=',
    values: [layout.expiryCutoff(nowMs)],
  };
  const reader = openReader(source, {
    terms: [isExpired],
    ordering: [],
    limit: Number.POSITIVE_INFINITY,
    columns: layout.primary,
  });
  let deleted = 0;
  try {
    while (!reader.isDone) {
      const handles = (await reader.next()).map((row) => layout.handleOf(row));
      while (handles.length > 0) {
        const batch = handles.splice(0, BATCH_ROWS);
        deleted += await client.transaction((own) => deleteIfExpired(own, live, batch, nowMs), options);
      }
    }
  } finally {
    await reader.close();
  }
  return deleted;
}

/** Sweeps a table periodically until the client closes, the table is dropped, or it no longer has a TTL. */
export function startSweeper(world: TableContext): void {
  const tables = SWEPT.get(world.txn) ?? new Map<string, TableContext>();
  const { name } = world.live;
  const isRunning = tables.has(name);
  SWEPT.set(world.txn, tables.set(name, world));
  if (!isRunning) void sweep(world.txn, () => tables.get(name) as TableContext).then(() => tables.delete(name));
}

async function sweep({ env, background }: TxnContext, latest: () => TableContext): Promise<void> {
  for (let pauseMs = FIRST_SWEEP_MS; !background.closed; ) {
    await sleep(env.clock, pauseMs, background.signal).catch(() => {});
    const startMs = env.clock.monotonicMs();
    const world = latest();
    try {
      await deleteExpired(world, {});
      if (world.live.cachedLayout.ttl === undefined) return;
    } catch (error) {
      if (error instanceof TableChangedError || background.closed) return;
      env.log.debug?.('failed to delete expired rows', { table: world.live.name, error: describeError(error) });
    }
    pauseMs = Math.max(SWEEP_INTERVAL_MS, PAUSE_FACTOR * (env.clock.monotonicMs() - startMs));
  }
}

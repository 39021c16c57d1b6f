/** The state that all handles and queries of one open table share. */
import type { CallOptions, Latch, PrefetchHint, ReadView, Transaction, TxnContext } from '@tessera/client-core';
import type { Layout } from '../definition/layout.ts';
import { rangeOfPrefix } from '../definition/table-keys.ts';
import { RowSource } from '../read/row-source.ts';
import type { IdGenerator } from './generated.ts';
import type { LiveTable } from './live-table.ts';
import { SNAPSHOT, type TableClient } from './table-client.ts';

export interface TableContext {
  readonly client: TableClient;
  readonly txn: TxnContext;
  readonly live: LiveTable;
  readonly ids: IdGenerator;
}

const TRANSACTION_TIMES = new WeakMap<Transaction, number>();

/** The time as of which rows expire in a transaction. It is fixed, so that the transaction's reads are repeatable. */
export function timeOf(context: TableContext, txn: Transaction): number {
  const nowMs = TRANSACTION_TIMES.get(txn) ?? context.txn.core.clock.calendarMs(txn.startTs);
  TRANSACTION_TIMES.set(txn, nowMs);
  return nowMs;
}

/**
 * Captures the state of a table that one query reads. In a transaction, the caller must hold its queue. Otherwise the
 * source reads the snapshot of `sibling`, or a new one.
 */
export async function openSource(
  context: TableContext,
  txn: Transaction | undefined,
  options: CallOptions,
  sibling?: RowSource,
): Promise<RowSource> {
  // Awaiting only what is not cached saves turns of the microtask queue on a hot path.
  const leased = context.live.layout(options);
  const layout: Layout = leased instanceof Promise ? await leased : leased;
  let view: ReadView;
  if (txn === undefined) {
    view = {
      snapshot: sibling?.snapshot ?? (await context.client.snapshot(undefined, options)),
      options,
    };
  } else {
    const own = txn.readView(rangeOfPrefix(layout.prefix));
    view = { ...own, options: { ...own.options, ...options } };
  }
  const complete = context.live.completeIndexes(layout, view.snapshot, view.options);
  const indexes = complete instanceof Promise ? await complete : complete;
  const nowMs =
    layout.ttl && (txn === undefined ? context.txn.core.clock.calendarMs(view.snapshot.ts) : timeOf(context, txn));
  return new RowSource(context.txn, layout, indexes, view, nowMs);
}

/** Runs a write in `txn` after its earlier calls, or else in a transaction of its own, which is retried and belongs to `call`. */
export function runWrite<T>(
  context: TableContext,
  txn: Transaction | undefined,
  options: CallOptions,
  call: Latch | undefined,
  write: (txn: Transaction) => Promise<T>,
  hint?: (txn: Transaction) => PrefetchHint,
): Promise<T> {
  return txn === undefined
    ? context.client.transaction(write, { ...options, ...SNAPSHOT, call })
    : txn.enqueue(() => write(txn), hint?.(txn));
}

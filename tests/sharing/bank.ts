/** The workload of the soak test. Every effect increments a counter, so that a duplicate is visible. */
import type { Consumer, Database, Queue } from '@tessera/kv';

export const ACCOUNTS = 100;

export interface Transfer {
  readonly id: string;
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}

export type Report =
  | { readonly kind: 'transferred'; readonly id: string }
  /** A write that started at the wall-clock time `startedMs` has been acknowledged. */
  | { readonly kind: 'probed'; readonly startedMs: number; readonly count: number }
  | { readonly kind: 'watched'; readonly count: number };

function receipts(db: Database): Queue<string> {
  return db.queue<string>('receipts', { leaseMs: 5000, maxAttempts: 1000, backoffMs: 10 });
}

export function transfer(db: Database, order: Transfer): Promise<void> {
  return db.transaction(async (tx) => {
    await tx.increment(['account', order.from], -order.amount);
    await tx.increment(['account', order.to], order.amount);
    await tx.set(['transfer', order.id], order);
    await receipts(db).within(tx).enqueue(order.id);
  });
}

export function issueReceipts(db: Database): Consumer<string> {
  return receipts(db).consume(
    (job) =>
      db.transaction(async (tx) => {
        await tx.increment(['receipt', job.value]);
        await job.within(tx).ack();
      }),
    { concurrency: 8 },
  );
}

/** Reads the entries `[name, *]` from one snapshot. */
export async function readAll<T>(db: Database, name: string): Promise<Map<unknown, T>> {
  const entries = await db.transaction((tx) => tx.list({ prefix: [name] }).toArray());
  return new Map(entries.map(({ key, value }) => [key[1], value as T]));
}

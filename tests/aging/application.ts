/**
 * An application with a constant amount of live data. A producer enqueues orders under a lock, and a consumer turns
 * each into a row and an expiring session. Both count in the same transaction, so the counters must meet in the end.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { DeadlineExceededError, UndeterminedError } from '@tessera/client';
import { type Database, LeaseLostError, LockTimeoutError } from '@tessera/kv';
import { eventually } from '../support/eventually.ts';

const ROWS = 200;
const ORDERS_PER_BATCH = 3;
const ORDERS = {
  name: 'orders',
  columns: { slot: 'int', number: 'int', note: 'text' },
  primaryKey: 'slot',
  uniqueIndexes: { byNumber: ['number'] },
} as const;

/** The errors that a slow machine can cause. */
export function isTransient(error: unknown): boolean {
  return [DeadlineExceededError, UndeterminedError, LeaseLostError, LockTimeoutError].some(
    (kind) => error instanceof kind,
  );
}

export function ignoreTransient(error: unknown): void {
  if (!isTransient(error)) throw error;
}

/** Runs until `stop` aborts, and returns the number of orders. */
export async function runApplication(db: Database, dayMs: number, stop: AbortSignal): Promise<number> {
  const orders = await db.table(ORDERS);
  const queue = db.queue<number>('orders');
  await orders.insert(Array.from({ length: ROWS }, (_, slot) => ({ slot, number: -slot, note: '' })));
  queue.consume((job) =>
    db.transaction(async (tx) => {
      const [number, note] = [job.value, randomBytes(1000).toString('hex')];
      await orders.within(tx).patch(number % ROWS, { number, note });
      await tx.set(['sessions', number], note, { ttlMs: dayMs });
      await tx.increment('done');
      await job.within(tx).ack();
    }),
  );
  const hourly = db.queue('hourly');
  await hourly.repeat('report', null, { everyMs: Math.ceil(dayMs / 24) });
  hourly.consume(async () => void (await db.set('report', await orders.count())), { pollMs: 1000 });

  const produce = async (batch: number): Promise<void> => {
    await using lock = await db.lock(`batch-${batch}`);
    await db.transaction(async (tx) => {
      await lock.within(tx).check();
      for (let i = 0; i < ORDERS_PER_BATCH; i++)
        await queue.within(tx).enqueue(await tx.increment('sent'), { dedupeKey: `${batch}-${i}` });
    });
  };
  for (let batch = 0; !stop.aborted; batch++) {
    await Promise.all([produce(batch).catch(ignoreTransient), sleep(2000)]);
  }
  const sent = Number(await db.get('sent'));
  await eventually(async () => assert.equal(await db.get('done'), sent));
  return sent;
}

/** Reads the table twice in one transaction, with a pause that is longer than the GC life time. */
export async function readSlowly(db: Database, pauseMs: number): Promise<void> {
  const orders = await db.table(ORDERS);
  await db.transaction(
    async (tx) => {
      const before = await orders.within(tx).all();
      await sleep(pauseMs);
      assert.deepEqual(await orders.within(tx).all(), before);
    },
    { maxAttempts: 1 },
  );
}

/** A payments ledger with bookings and webhooks. The database enforces its rules, limits its webhooks and traces its calls. */
import { type Database, defineTable, type KvTransaction, op, PermanentJobError, RetryJobError } from '@tessera/kv';

const ACCOUNTS = defineTable({
  name: 'accounts',
  columns: { id: 'text', cents: 'int', webhookUrl: 'text' },
  primaryKey: 'id',
  checks: { noOverdraft: { cents: op.gte(0) } },
});
const PAYMENTS = defineTable({
  name: 'payments',
  columns: { id: 'text', payer: 'text', payee: 'text', cents: 'int' },
  primaryKey: 'id',
  checks: { positive: { cents: op.gt(0) } },
  references: {
    payer: { columns: ['payer'], table: 'accounts' },
    payee: { columns: ['payee'], table: 'accounts' },
  },
});
const BOOKINGS = defineTable({
  name: 'bookings',
  columns: { paymentId: 'text', room: 'text', startsAt: 'datetime', endsAt: 'datetime' },
  primaryKey: 'paymentId',
  references: { payment: { columns: ['paymentId'], table: 'payments' } },
  exclusions: { noOverlap: { equal: ['room'], range: ['startsAt', 'endsAt'] } },
});

export interface Payment {
  /** The caller chooses the ID, so a repeated request fails with DuplicateRowError instead of paying twice. */
  id: string;
  payer: string;
  payee: string;
  cents: number;
}

export async function openLedger(db: Database) {
  const accounts = await db.table(ACCOUNTS);
  const payments = await db.table(PAYMENTS);
  const bookings = await db.table(BOOKINGS);
  const webhooks = db.queue<Payment>('webhooks', { maxAttempts: 8, keepCompletedMs: 86_400_000 });
  await webhooks.setRateLimits({ queue: { max: 100, perMs: 1000 }, group: { max: 5, perMs: 1000 } });

  /** Returns the ID of the webhook's job, which exists only if the payment commits. */
  async function payIn(tx: KvTransaction, payment: Payment) {
    await payments.within(tx).insert(payment);
    await accounts.within(tx).patch(payment.payer, { cents: op.increment(-payment.cents) });
    await accounts.within(tx).patch(payment.payee, { cents: op.increment(payment.cents) });
    return await webhooks.within(tx).enqueue(payment, { group: payment.payee });
  }

  async function send(payment: Payment, signal: AbortSignal) {
    const payee = await accounts.get(payment.payee);
    const response = await fetch(`${payee?.webhookUrl}`, { method: 'POST', body: JSON.stringify(payment), signal });
    await response.body?.cancel();
    if (response.status === 429) {
      const seconds = Number(response.headers.get('retry-after'));
      const delayMs = seconds > 0 ? 1000 * Math.min(seconds, 3600) : 60_000;
      throw new RetryJobError('the receiver is busy', { delayMs, usesAttempt: false });
    }
    if (response.status === 410) throw new PermanentJobError('the receiver is gone');
    if (!response.ok) throw new Error(`the receiver responded with ${response.status}`);
    return response.status;
  }

  return {
    accounts,
    payments,
    bookings,
    webhooks,
    pay: (payment: Payment) => db.transaction((tx) => payIn(tx, payment)),
    book: (payment: Payment, room: string, startsAt: Date, endsAt: Date) =>
      db.transaction(async (tx) => {
        const jobId = await payIn(tx, payment);
        await bookings.within(tx).insert({ paymentId: payment.id, room, startsAt, endsAt });
        return jobId;
      }),
    sendWebhooks: () => webhooks.consume((job) => send(job.value, job.signal), { concurrency: 16, timeoutMs: 10_000 }),
  };
}

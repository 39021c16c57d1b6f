/** An embedded database that has become idle must wake up for a delayed job, an expired entry or row, and a new job. */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
import type { Prng } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import type { AppProcess } from './app-process.ts';
import { expect, type QuietCheck } from './part.ts';

/** A database becomes idle within this time. */
const IDLE_MS = 20_000;
const SESSIONS = {
  name: 'sessions',
  columns: { id: 'int', expiresAt: 'datetime' },
  primaryKey: 'id',
  ttl: { column: 'expiresAt' },
} as const;

/** Background work that becomes due by time alone. */
interface Deadlines extends AsyncDisposable {
  /** The time after which the work must have been done. */
  readonly graceMs: number;
  add(app: AppProcess, id: number, delayMs: number): Promise<unknown>;
  /** Returns whether all work up to `id` has been done. It wakes the database, but is faster than that work. */
  isDone(id: number): Promise<boolean>;
}

async function jobs(app: AppProcess, prng: Prng): Promise<Deadlines> {
  const [name, done] = [`delayed ${prng.u32()}`, new Set<number>()];
  app.causes.add('abort');
  const consumer = app.db.queue<number>(name).consume(({ value }) => void done.add(value));
  return {
    graceMs: 3000,
    add: ({ db }, id, delayMs) => db.queue<number>(name).enqueue(id, { delayMs }),
    isDone: async (id) => done.has(id),
    [Symbol.asyncDispose]: () => consumer.stop(),
  };
}

async function entries(app: AppProcess): Promise<Deadlines> {
  return {
    graceMs: 8000,
    add: ({ db }, id, delayMs) => db.set(['expiring', id], id, { ttlMs: delayMs + 1 }),
    isDone: async () => (await app.db.removeExpired()) === 0,
    [Symbol.asyncDispose]: async () => {},
  };
}

async function rows(app: AppProcess): Promise<Deadlines> {
  const table = await app.db.table(SESSIONS);
  return {
    graceMs: 33_000,
    add: async ({ client }, id, delayMs) =>
      await table.upsert({ id, expiresAt: new Date(physicalMsOf(await client.pd.getTimestamp()) + delayMs) }),
    isDone: async () => (await table.deleteExpired()) === 0,
    [Symbol.asyncDispose]: async () => {},
  };
}

export const checkIdleDeadlines: QuietCheck = async (app, other, prng) => {
  const open = prng.pick([jobs, jobs, entries, rows]);
  await using deadlines = await open(app, prng);
  const skippedMs = prng.pick([0, 0, 300_000]);
  const dueMs = app.nowMs + skippedMs + 2 * IDLE_MS;
  const expectDone = async (id: number, fromMs: number): Promise<void> => {
    await app.sleep(fromMs + app.slackMs(0) + deadlines.graceMs - app.nowMs);
    expect(await deadlines.isDone(id), `an idle database has missed a deadline of its ${open.name}`);
  };
  // The earliest deadline is not the first that was set.
  await deadlines.add(app, 0, 10 * dueMs);
  await deadlines.add(prng.pick([app, other]), 1, dueMs - app.nowMs);
  await app.sleep(IDLE_MS);
  if (skippedMs > 0) app.run.skip(skippedMs);
  await expectDone(1, dueMs);
  if (open !== jobs) return;
  await app.sleep(IDLE_MS);
  await deadlines.add(other, 2, 0);
  await expectDone(2, app.nowMs);
};

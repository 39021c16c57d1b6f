/** Work that stays open for many minutes must hold GC back for that time, and no longer. */
import { CLIENT_HOLD_PREFIX, CLIENT_HOLD_TTL_SECONDS, composeTimestamp } from '@tessera/codec';
import type { AppProcess } from './app-process.ts';
import { keysOf } from './ordered-calls.ts';
import { CLIENT_PREFIX, expect, type QuietCheck } from './part.ts';

/** Nine tenths of a hold's TTL. Three steps exceed the limit that a process may have. */
const STEP_MS = 540_000;
/** The time in which a client must set, renew or remove its hold. It is less than the TTL that a step leaves. */
const UPDATE_MS = 30_000;
const POLL_MS = 250;
const KEY = `${CLIENT_PREFIX}long-reads/`;

/** Begins some work, and returns the function that ends it. */
type Work = (app: AppProcess) => Promise<() => Promise<unknown>>;

async function iterating(items: AsyncIterable<unknown>): Promise<() => Promise<unknown>> {
  const iterator = items[Symbol.asyncIterator]();
  await iterator.next();
  return async () => await iterator.return?.();
}

const WORKS: readonly Work[] = [
  async ({ client }) => {
    const txn = await client.begin();
    await txn.get(KEY);
    return () => txn.rollback();
  },
  async ({ client }) => {
    await client.transaction((txn) => txn.batchPut(keysOf(0, 3).map((key) => [KEY + key, 'old'])));
    return await iterating((await client.snapshot()).scan({ prefix: KEY }));
  },
  async ({ db }) => {
    await Promise.all(keysOf(0, 3).map((key) => db.set(['long reads', key], 'old')));
    return await iterating(db.list({ prefix: ['long reads'] }));
  },
];

export const checkLongRead: QuietCheck = async (app, other, prng) => {
  const { pd } = other.client;
  app.run.causes.add('gc');
  // Killed processes and the watches of an idle database leave barriers, which may have similar timestamps.
  const earlier = new Map((await pd.getGcState()).gcBarriers.map(({ barrierId, barrierTs }) => [barrierId, barrierTs]));
  // A hold may also cover work that began up to a second earlier.
  const fromTs = (await pd.getTimestamp()) - composeTimestamp(1100, 0);
  const end = await prng.pick(WORKS)(app);
  const toTs = await pd.getTimestamp();
  const awaitHold = async (isWanted: boolean, when: string): Promise<void> => {
    for (const sinceMs = app.nowMs; ; await other.sleep(POLL_MS)) {
      const holds = (await pd.getGcState()).gcBarriers.filter(
        ({ barrierId, barrierTs }) =>
          barrierId.startsWith(CLIENT_HOLD_PREFIX) &&
          earlier.get(barrierId) !== barrierTs &&
          barrierTs >= fromTs &&
          barrierTs < toTs,
      );
      if (isWanted ? holds.some(({ ttlSeconds }) => ttlSeconds > CLIENT_HOLD_TTL_SECONDS / 2n) : holds.length === 0)
        return;
      expect(app.nowMs - sinceMs < UPDATE_MS, `a GC hold is ${isWanted ? 'missing' : 'left'} ${when}`);
    }
  };
  try {
    for (let [openMs, steps] = [0, prng.pick([0, 1, 3, 4])]; openMs <= steps * STEP_MS; openMs += STEP_MS) {
      if (openMs > 0) app.run.skip(STEP_MS);
      const isHeld = openMs < (app.maxGcHoldMs ?? Infinity);
      await awaitHold(isHeld, `after ${openMs} ms of work`);
      if (!isHeld) return;
      const { safePoint } = await other.client.gc({ keepMs: 1 });
      expect(safePoint < toTs, `GC has passed work that was open for ${openMs} ms`);
    }
  } finally {
    await end();
  }
  await awaitHold(false, 'after its work has ended');
};

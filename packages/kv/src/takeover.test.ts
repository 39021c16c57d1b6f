/** Leases, expiry and the owner's role when an embedded database changes its owner or restarts, in virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Clock, sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { type Database, type OpenOptions, open } from './index.ts';

type Open = (options?: OpenOptions) => Promise<Database>;

function scenario(title: string, work: (open: Open, clock: Clock) => Promise<void>): void {
  test(`takeover: ${title}`, () => {
    const clock = new ManualClock();
    const env = createMemoryEnv({ clock });
    const handles: Database[] = [];
    const another: Open = async (options) => {
      const db = await open('/data', { env, ...options });
      handles.push(db);
      return db;
    };
    return withTime(
      clock,
      work(another, clock).finally(() => Promise.all(handles.map((db) => db.close()))),
      10,
    );
  });
}

for (const isRestart of [false, true]) {
  scenario(`a ${isRestart ? 'restart' : 'new owner'} shortens no lease, TTL or delay`, async (open, clock) => {
    const owner = await open();
    const attached = isRestart ? [] : [await open(), await open()];
    const startMs = clock.monotonicMs();
    const reach = (ms: number): Promise<void> => sleep(clock, startMs + ms - clock.monotonicMs());
    await owner.lock('lock', { leaseMs: 2000, autoRenew: false });
    await owner.set('entry', 1, { ttlMs: 2000 });
    await owner.queue('leased').enqueue(1);
    await owner.queue('leased', { leaseMs: 2000 }).take();
    await owner.queue('delayed').enqueue(2, { delayMs: 2000 });
    await owner.close();
    const handles = isRestart ? [await open(), await open()] : attached;
    const observe = async (db: Database): Promise<unknown[]> => [
      await db.get('entry'),
      (await db.tryLock('lock')) !== undefined,
      (await db.queue('leased').take())?.value,
      (await db.queue('delayed').take())?.value,
    ];
    await reach(1800);
    for (const db of handles) assert.deepEqual(await observe(db), [1, false, undefined, undefined]);
    await reach(2200);
    assert.deepEqual(await observe(handles[1] as Database), [undefined, true, 1, 2]);
  });
}

scenario('right after a restart, times are those of the calendar and durations elapse', async (open, clock) => {
  await (await open()).close();
  for (const db of [await open(), await open()]) {
    const queue = db.queue(db.newId());
    const dueMs = clock.wallMs() + 300;
    await Promise.all([db.set('entry', 1, { ttlMs: 300 }), queue.repeat('tick', 1, { everyMs: 300 })]);
    const times = [(await db.getEntry('entry'))?.expiresAt, (await queue.list()).jobs[0]?.dueAt];
    for (const time of [...times, (await queue.repeats())[0]?.nextAt]) assert.ok(Math.abs(Number(time) - dueMs) <= 50);
    await sleep(clock, 400);
    assert.deepEqual([await db.get('entry'), (await queue.take())?.value], [undefined, 1]);
  }
});

/** An embedded database without work runs no timer and writes nothing, and is punctual nevertheless. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Prng } from '@tessera/base';
import { sleep, type Timer } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk } from '@tessera/env/memory';
import { scopeOf } from './database.ts';
import { type Database, type OpenOptions, open } from './index.ts';

const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000];

class CountingClock extends ManualClock {
  wakeUps = 0;

  override setTimer(delayMs: number, callback: () => void): Timer {
    return super.setTimer(delayMs, () => {
      this.wakeUps++;
      callback();
    });
  }
}

class Application {
  writes = 0;
  readonly clock = new CountingClock();
  readonly env = createMemoryEnv({
    clock: this.clock,
    disk: new MemoryDisk({ before: (operation) => void (/write|sync/.test(operation) && this.writes++) }),
  });

  open(options?: OpenOptions): Promise<Database> {
    return this.run(open('/data', { env: this.env, onError: (error) => assert.ifError(error), ...options }));
  }

  /** Jumps from timer to timer until `work` settles. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = (): void => void (isDone = true);
    work.then(done, done);
    for (await setImmediate(); !isDone; await setImmediate()) this.clock.advanceToNextTimer();
    return await work;
  }

  pass(ms: number): Promise<void> {
    return this.run(sleep(this.clock, ms));
  }

  /** Long ticks fire once before they are parked, and the scrubber checks its schedule every few minutes. */
  async expectRest(): Promise<void> {
    await this.pass(25_000);
    this.writes = this.clock.wakeUps = 0;
    await this.pass(HOUR_MS);
    assert.equal(this.writes, 0);
    assert.ok(this.clock.wakeUps < 60, `${this.clock.wakeUps} wake-ups`);
  }
}

// Virtual time must not race with the imports of optional parts, so they are loaded on real time first.
before(async () => {
  await using db = await open(':memory:', { keyspace: 'warm' });
  await using watch = db.watch();
  await watch.ready;
  await db.set('key', 1);
  await watch.next();
  const table = await sessionsOf(db);
  await table.insert({ id: 1, seen: new Date(0) });
  await table.deleteExpired();
});

function sessionsOf(db: Database) {
  return db.table({
    name: 'sessions',
    columns: { id: 'int', seen: 'datetime' },
    primaryKey: 'id',
    ttl: { column: 'seen', seconds: 600 },
  });
}

for (const [isAttached, keyspace] of [
  [false, undefined],
  [true, undefined],
  [false, 'app'],
] as const) {
  test(`idle: a consumer and a watch rest, and miss no deadline (attached: ${isAttached}, keyspace: ${keyspace})`, async () => {
    const app = new Application();
    const owner = await app.open({ ...(keyspace && { keyspace }) });
    const db = isAttached ? await app.open() : owner;
    let handled = Promise.withResolvers<void>();
    db.queue('jobs').consume(() => handled.resolve());
    const watch = db.watch();
    await app.run(watch.ready);
    await app.expectRest();
    const random = new Prng(isAttached ? 1 : 2);
    const expectAfter = async <T>(dueMs: number, slackMs: number, work: () => Promise<T>): Promise<T> => {
      const startMs = app.clock.monotonicMs();
      const result = await app.run(work());
      const lateMs = app.clock.monotonicMs() - startMs - dueMs;
      assert.ok(lateMs >= -1000 && lateMs <= slackMs, `${lateMs} ms late after ${dueMs} ms`);
      return result;
    };
    for (const delayMs of [0, 10_000 + (random.u32() % 15_000), random.u32() % HOUR_MS]) {
      handled = Promise.withResolvers();
      await expectAfter(delayMs, 300, () =>
        owner
          .queue('jobs')
          .enqueue(1, { delayMs })
          .then(() => handled.promise),
      );
      await app.pass(random.u32() % MINUTE_MS);
      const ttlMs = delayMs + 2000;
      await expectAfter(0, 300, () => owner.set('key', 1, { ttlMs }).then(() => watch.next()));
      assert.equal((await expectAfter(ttlMs, 5500, () => watch.next())).value?.kind, 'expire');
    }
    await app.expectRest();
    if (isAttached) {
      await app.run(owner.close());
      await app.run(db.set('key', 2));
      assert.equal((await app.run(watch.next())).value?.value, 2);
      await app.expectRest();
    }
    await app.run(db.close());
  });
}

test('idle: an expired row is deleted without any call', async () => {
  const app = new Application();
  const db = await app.open();
  const table = await app.run(sessionsOf(db));
  await app.run(table.insert({ id: 1, seen: new Date(app.clock.wallMs() + HOUR_MS) }));
  await app.pass(25_000);
  app.writes = 0;
  await app.pass(HOUR_MS);
  assert.equal(app.writes, 0);
  await app.pass(11 * MINUTE_MS);
  assert.equal(await app.run(table.deleteExpired()), 0);
  await app.expectRest();
  await app.run(db.close());
});

for (const isAttached of [false, true]) {
  test(`idle: a watch token that is read after a long rest resumes for ten minutes (attached: ${isAttached})`, async () => {
    const app = new Application();
    const owner = await app.open();
    let db = isAttached ? await app.open() : owner;
    const watch = db.watch();
    await app.run(watch.ready);
    await app.expectRest();
    // Reading the token writes nothing, so the process could exit at once.
    const from = watch.token;
    await app.expectRest();
    await app.run(db.close().then(() => owner.close()));
    await app.pass(HOUR_MS);
    db = await app.open();
    const collect = () => app.run(scopeOf(db).context.client.gc({ keepMs: 10 * MINUTE_MS }));
    await app.run(db.set('key', 1));
    await app.pass(9 * MINUTE_MS);
    await collect();
    const resumed = db.watch({ from });
    assert.equal((await app.run(resumed.next())).value?.value, 1);
    await app.run(resumed.close());
    await app.pass(2 * MINUTE_MS);
    await collect();
    await app.pass(20_000);
    await assert.rejects(app.run(db.watch({ from }).next()), { name: 'SnapshotTooOldError' });
    await app.run(db.close());
  });
}

test('idle: the old versions of a burst are reclaimed when they expire, and nothing runs afterwards', async () => {
  const app = new Application();
  const db = await app.open();
  for (let i = 0; i < 80; i++) await app.run(db.set('key', app.env.random.fill(new Uint8Array(100_000))));
  await app.pass(11 * MINUTE_MS);
  const { totalBytes, freeBytes } = await app.env.disk.space('/');
  assert.ok(totalBytes - freeBytes < 4_000_000, `${totalBytes - freeBytes} bytes`);
  await app.expectRest();
  await app.run(db.close());
});

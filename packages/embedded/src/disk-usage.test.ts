/** The size of a directory stays within its bound, and reclaiming space loses no data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Client } from '@tessera/client';
import { type Disk, sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { type EmbeddedOptions, openEmbedded } from './index.ts';

const MIB = 1024 * 1024;

async function sizeOf(disk: Disk, path: string): Promise<number> {
  const stat = await disk.stat(path);
  if (stat?.directory !== true) return stat?.sizeBytes ?? 0;
  let sizeBytes = 0;
  for (const name of await disk.list(path)) sizeBytes += await sizeOf(disk, `${path}/${name}`);
  return sizeBytes;
}

class Application {
  readonly clock = new ManualClock();
  env = createMemoryEnv({ clock: this.clock });
  readonly model = new Map<string, Uint8Array>();
  isRaw = false;

  passHour(): void {
    this.clock.setWallMs(this.clock.wallMs() + 3_600_000);
  }

  open(options?: EmbeddedOptions): Promise<Client> {
    this.passHour();
    return openEmbedded('/data', { env: this.env, keepVersionsMs: 600_000, ...options });
  }

  async write(db: Client, prefix: string, count: number, valueBytes: number): Promise<void> {
    const pairs = Array.from(
      { length: count },
      (_, i) => [`${prefix}${i}`, this.env.random.fill(new Uint8Array(valueBytes))] as const,
    );
    await (this.isRaw ? db.raw.batchPut(pairs) : db.transaction((txn) => txn.batchPut(pairs)));
    for (const [key, value] of pairs) this.model.set(key, value);
  }

  async checkSize(): Promise<void> {
    const liveBytes = [...this.model.values()].reduce((sum, { length }) => sum + length, 0);
    const sizeBytes = await sizeOf(this.env.disk, '/data');
    assert.ok(sizeBytes <= 3 * liveBytes + 16 * MIB, `${sizeBytes} bytes for ${liveBytes} bytes of live data`);
  }

  async checkData(db: Client): Promise<void> {
    const reader = this.isRaw ? db.raw : await db.snapshot();
    assert.deepEqual(await reader.batchGet([...this.model.keys()]), [...this.model.values()]);
  }
}

function scenario(title: string, work: (app: Application) => Promise<void>, stepMs = 1): void {
  test(`disk usage: ${title}`, () => {
    const app = new Application();
    return withTime(app.clock, work(app), stepMs);
  });
}

for (const [isRaw, apiVersion] of [
  [false, 1],
  [true, 1],
  [true, 2],
] as const) {
  scenario(
    `short runs replace a few large values among small ones (raw: ${isRaw}, API V${apiVersion})`,
    async (app) => {
      app.isRaw = isRaw;
      for (let run = 0; run < 8; run++) {
        const db = await app.open({ apiVersion });
        if (run === 0) await app.write(db, 'small', 1000, 20);
        await app.checkData(db);
        await app.write(db, 'large', 40, 100_000);
        await db.close();
        await app.checkSize();
      }
    },
  );
}

scenario('runs that end in a power loss are cleaned up by the next opening', async (app) => {
  for (let run = 0; run < 8; run++) {
    const startMs = app.clock.monotonicMs();
    await using db = await app.open();
    assert.ok(app.clock.monotonicMs() - startMs < 500, 'a region has waited for an election timeout');
    await app.checkSize();
    await app.write(db, 'key', 300 - run, 10_000);
    await app.checkData(db);
    app.env = { ...app.env, disk: app.env.disk.afterCrash() };
  }
});

scenario(
  'an open database keeps deleted values until they expire, and then shrinks',
  async (app) => {
    await using db = await app.open();
    await app.write(db, 'small', 1000, 20);
    await app.write(db, 'large', 30, MIB);
    const before = await db.snapshot();
    for (let i = 0; i < 30; i++) {
      await db.transaction((txn) => txn.delete(`large${i}`));
      app.model.delete(`large${i}`);
    }
    await sleep(app.clock, 70_000);
    assert.equal((await before.get('large0'))?.length, MIB);
    app.passHour();
    await sleep(app.clock, 130_000);
    await app.checkSize();
    await app.checkData(db);
  },
  250,
);

scenario("PD's journal is compacted early, and its current snapshot has the only marker for Jest", async (app) => {
  const db = await app.open();
  const { ts } = await db.snapshot();
  for (let i = 1n; i <= 500n; i++) await db.pd.updateServiceGcSafePoint(new Uint8Array(400).fill(97), 1000n, ts + i);
  await db.close();
  const { disk } = app.env;
  const markers = (await disk.list('/data/pd')).filter((name) => /^[\da-f]{16}$/.test(name));
  assert.ok(Number.parseInt(markers.join(), 16) > 100);
  assert.deepEqual(
    (await disk.list('/data/pd/journal')).filter((name) => name.endsWith('.snap')),
    markers.map((name) => `${name}.snap`),
  );
});

for (const options of [{ enableTtl: true }, { apiVersion: 2 }] as const) {
  scenario(`short runs write raw values that expire (${Object.keys(options)})`, async (app) => {
    for (let run = 0; run < 8; run++) {
      await using db = await app.open(options);
      const pairs = Array.from(
        { length: 40 },
        (_, i) => [`${run}/${i}`, app.env.random.fill(new Uint8Array(100_000))] as const,
      );
      await db.raw.batchPut(pairs, { ttlSeconds: 60 });
    }
    await app.checkSize();
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTimestamp } from '@tessera/codec';
import { flushName, LOG_FOLDERS } from '@tessera/codec/log-layout';
import { ManualClock } from '@tessera/env/memory';
import type { ExternalStorage } from '@tessera/external-storage';
import { MetadataCache, MeteredStorage } from './metered-storage.ts';

const [HOUR_MS, FLUSH_MS] = [3_600_000, 180_000];
const LOG = 'log-20200101T000000000Z';

/** Returns the requests of a day of hourly runs, after the oldest file was lost. Each run must see all new metadata. */
async function requestsOfDay(keptDays: number): Promise<number> {
  const clock = new ManualClock();
  const names: string[] = [];
  let flushMs = clock.wallMs() - keptDays * 24 * HOUR_MS;
  const list = async (prefix: string) =>
    names.flatMap((name) => (name.startsWith(prefix) ? { name, sizeBytes: 1 } : []));
  const context = {
    cache: new MetadataCache(),
    clock,
    logFolder: LOG,
    now: async () => composeTimestamp(clock.wallMs(), 0),
  };
  const storage = new MeteredStorage({ list } as ExternalStorage, context);
  const run = async (): Promise<string[]> => {
    for (; flushMs <= clock.wallMs(); flushMs += FLUSH_MS) {
      const ts = composeTimestamp(flushMs, 0);
      names.push(`${LOG}/${flushName({ flushTs: ts, storeId: 1n, minStartTs: ts, minTs: ts, maxTs: ts }, false)}`);
    }
    context.cache.known.expireIfDue(clock.wallMs());
    return (await storage.list(`${LOG}/${LOG_FOLDERS.metadata}`)).map(({ name }) => name);
  };
  await run();
  storage.takeUsage();
  const lost = names.shift();
  let listed: string[] = [];
  for (let hour = 0; hour < 24; hour++) {
    clock.advance(HOUR_MS);
    listed = await run();
    assert.equal(listed.filter((name) => name !== lost).length, names.length);
  }
  assert.equal(listed[0], names[0], 'the loss is noticed');
  return storage.takeUsage().requests;
}

test('metered storage: the listings of a day take a bounded number of requests, whatever the retention', async () => {
  for (const keptDays of [14, 60]) {
    const requests = await requestsOfDay(keptDays);
    assert.ok(requests <= 168 + 24 * 3, `${requests} requests with ${keptDays} days`);
  }
});

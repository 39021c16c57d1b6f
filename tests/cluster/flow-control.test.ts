import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VirtualHost } from '../support/virtual-database.ts';

test('flow control: a whole store with slow flushes accepts writes in every second', () =>
  VirtualHost.run(async (fixture) => {
    const storeConfig = { 'rocksdb.rate-bytes-per-sec': '512KiB', 'rocksdb.defaultcf.write-buffer-size': '1MiB' };
    const db = await fixture.open('db', { storeConfig });
    const { clock, random } = fixture.env;
    const startMs = clock.monotonicMs();
    const second = () => Math.floor((clock.monotonicMs() - startMs) / 1000);
    const puts = new Array(15).fill(0);
    const value = new Uint8Array(8000);
    let count = 0;
    const writer = async () => {
      while (second() < puts.length) {
        random.fill(value);
        await db.raw.put(`k${count++}`, value, { timeoutMs: 60_000 });
        if (second() < puts.length) puts[second()]++;
        await fixture.sleep(10);
      }
    };
    await Promise.all(Array.from({ length: 32 }, writer));
    assert.ok(count < 5000, `${count} writes were not throttled`);
    assert.ok(!puts.includes(0), `writes per second: ${puts}`);
  }));

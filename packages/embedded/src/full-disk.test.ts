import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { DiskFullError } from '@tessera/client';
import { createMemoryEnv, ManualClock, MemoryDisk, withTime } from '@tessera/env/memory';
import { openEmbedded } from './open-embedded.ts';

const MIB = 1 << 20;
/** Incompressible data. */
const VALUE = new Prng(1).fill(new Uint8Array(100_000));
const keyOf = (i: number): string => `k${String(i).padStart(4, '0')}`;

test('embedded: a full disk rejects writes with DiskFullError and accepts them after a deletion, also after reopening', async () => {
  const clock = new ManualClock();
  const disk = new MemoryDisk({ clock, quota: { totalBytes: 24 * MIB } });
  const env = createMemoryEnv({ clock, disk });
  const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work);
  const failures: Error[] = [];
  const storeConfig = { 'rocksdb.defaultcf.write-buffer-size': '1MiB' };
  const open = () =>
    inTime(openEmbedded('/db', { env, storeConfig, timeoutMs: 2000, onFailure: (error) => failures.push(error) }));
  let db = await open();
  let count = 0;
  const fill = async (): Promise<void> => {
    for (;;) {
      await db.transaction((txn) => txn.put(keyOf(count), VALUE));
      count++;
    }
  };
  await assert.rejects(inTime(fill()), (error) => error instanceof DiskFullError);
  const first = count;
  assert.ok(first > 20, `${first} fit`);

  await inTime(db.close());
  db = await open();
  const expectAll = async (from: number): Promise<void> => {
    const snapshot = await inTime(db.snapshot());
    for (let i = from; i < count; i++) {
      assert.equal((await inTime(snapshot.get(keyOf(i))))?.length, VALUE.length, keyOf(i));
    }
  };
  await expectAll(0);
  await assert.rejects(inTime(fill()), (error) => error instanceof DiskFullError);

  await inTime(db.deleteRange(keyOf(0), keyOf(first - 3)));
  // The SST files are removed with the next flush.
  await inTime(new Promise<void>((resolve) => void clock.setTimer(12_000, resolve)));
  await inTime(fill()).catch((error) => assert.ok(error instanceof DiskFullError));
  assert.ok(count > first + 5, `${count - first} more fit`);
  await expectAll(first - 3);
  assert.deepEqual(failures, []);
  await inTime(db.close());
});

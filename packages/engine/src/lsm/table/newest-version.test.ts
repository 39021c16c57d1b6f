import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import { NewestVersion } from './newest-version.ts';

/** Encodes a key as MVCC does, so that its newest version sorts first. */
function keyOf(name: number, version: number): Uint8Array {
  const key = new Uint8Array(12);
  const view = new DataView(key.buffer);
  view.setUint32(0, name);
  view.setBigUint64(4, ~BigInt(version) & 0xffff_ffff_ffff_ffffn);
  return key;
}

test('newest version: compares all eight bytes unsigned, and assumes nothing without the property', () => {
  const newest = new NewestVersion();
  for (const version of [5, 2 ** 40, 2 ** 40 - 1]) newest.add(keyOf(1, version), 12);
  for (const known of [newest, NewestVersion.of(newest.property())]) {
    const isAtMost = (version: number): boolean => known.isAtMost(keyOf(2, version), 4);
    assert.deepEqual([2 ** 40 - 1, 2 ** 40, 2 ** 40 + 1, 2 ** 52].map(isAtMost), [false, true, true, true]);
  }
  assert.equal(NewestVersion.of(undefined).isAtMost(keyOf(2, 2 ** 52), 4), false);
  newest.add(new Uint8Array(3), 3);
  assert.equal(newest.isAtMost(keyOf(2, 2 ** 52), 4), false);
});

test('newest version: nearest matches an iterator for any order of writes and deletes', async () => {
  const random = new Prng(7);
  const options = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks, memtableBytes: 1 << 20 };
  const engine = await LsmEngine.open({ ...options, versionedFamilies: [CF.write], automaticCompaction: false });
  const written: Uint8Array[] = [];
  for (let round = 0; round < 400; round++) {
    const batch = new WriteBatch();
    for (let i = 0; i < 5; i++) {
      // Write newer versions, older ones as rollbacks do, and deletes of the last version.
      const key = keyOf(random.int(0, 12), 1000 + round - (random.chance(0.5) ? random.int(0, 200) : 0));
      if (random.chance(0.3) && written.length > 0) batch.delete(CF.write, random.pick(written.slice(-10)));
      else {
        batch.put(CF.write, key, concatBytes(key, Uint8Array.of(round)));
        written.push(key);
      }
    }
    if (random.chance(0.05)) batch.deleteRange(CF.write, keyOf(3, 5000), keyOf(5, 5000));
    engine.write(batch);
    if (random.chance(0.5)) await engine.flush();
    if (random.chance(0.05)) await engine.compactRange(CF.write);
    using snapshot = engine.snapshot();
    for (let name = 0; name < 12; name++) {
      const key = keyOf(name, random.pick([5000, 1000 + random.int(0, 600)]));
      const [found, expected] = await runRead(engine, snapshot, () => {
        const near = snapshot.nearest?.(CF.write, key, 4);
        const row = near && [near.key().slice(), near.value().slice()];
        using iterator = snapshot.iterator(CF.write);
        iterator.seek(key);
        const isSame =
          iterator.valid &&
          iterator
            .key()
            .subarray(0, 4)
            .every((byte, i) => byte === key[i]);
        return [row, isSame ? [iterator.key().slice(), iterator.value().slice()] : undefined];
      });
      assert.deepEqual(found, expected);
    }
  }
  await engine.close();
});

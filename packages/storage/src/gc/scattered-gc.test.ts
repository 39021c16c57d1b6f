/**
 * Garbage that the properties of a single SST file do not reveal: versions of a key in different files, and a few
 * versions with large values.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { encodeRawValue, encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { policy } from './mvcc-policy.ts';

const KEYS = 2000;
const all = Array.from({ length: KEYS }, (_, i) => i);

class Fixture {
  safePoint = 0n;
  engine!: LsmEngine;

  static async open(api = 'V1'): Promise<Fixture> {
    const fixture = new Fixture();
    fixture.engine = await LsmEngine.open({
      directory: '/db',
      disk: new MemoryDisk(),
      tasks: microtasks,
      tableBytes: 256 << 10,
      versionedFamilies: [CF.write],
      garbage: { tombstonesMin: 100, tombstonesPercent: 30, redundantMin: 100, redundantPercent: 20 },
      policy: { module: policy, settings: () => ({ safePoint: fixture.safePoint, api, nowSeconds: 0 }) },
    });
    return fixture;
  }

  /** Writes one version of each key to new SST files. */
  async commit(keys: readonly number[], commitTs: bigint, valueBytes = 300): Promise<void> {
    const batch = new WriteBatch();
    const startTs = commitTs - 1n;
    for (const i of keys) {
      const key = txnDataKey(Buffer.from(`key${String(i).padStart(5, '0')}`));
      batch.put(CF.default, versionedKey(key, startTs), new Prng(i).fill(new Uint8Array(valueBytes)));
      const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs });
      batch.put(CF.write, versionedKey(key, commitTs), record);
    }
    this.engine.write(batch);
    await this.engine.flush();
  }

  /** Like `commit`, for API V2 raw keys. */
  async putRaw(keys: readonly number[], ts: bigint): Promise<void> {
    const batch = new WriteBatch();
    for (const i of keys) {
      const key = txnDataKey(Buffer.from(`r\0\0\0key${String(i).padStart(5, '0')}`));
      batch.put(CF.default, versionedKey(key, ts), encodeRawValue('V2', new Prng(i).fill(new Uint8Array(100)), 0));
    }
    this.engine.write(batch);
    await this.engine.flush();
  }

  /** Runs GC and returns the remaining entries in the SST files of the write and default CFs. */
  async collect(safePoint: bigint): Promise<number[]> {
    this.safePoint = safePoint;
    await this.engine.collectGarbage();
    for (let i = 0; i < 20; i++) {
      await this.engine.settle();
      await new Promise((resolve) => setImmediate(resolve));
    }
    const files = [...this.engine.version.files()];
    return [CF.write, CF.default].map((cf) =>
      files.reduce((sum, file) => sum + (file.cf === cf ? file.entries : 0), 0),
    );
  }

  get tables(): number[] {
    return [...this.engine.version.files()].map(({ number }) => number);
  }
}

for (const where of ['beside', 'below']) {
  test(`gc: versions that an SST file hides in one ${where} it are collected once the safe point has passed it`, async () => {
    const fixture = await Fixture.open();
    await fixture.commit(all, 10n);
    if (where === 'below') await fixture.engine.compactRange(CF.write);
    await fixture.commit(all, 20n);
    const before = fixture.tables;
    assert.deepEqual(await fixture.collect(15n), [2 * KEYS, 2 * KEYS]);
    assert.deepEqual(fixture.tables, before, 'nothing is rewritten in vain');
    assert.deepEqual(await fixture.collect(25n), [KEYS, KEYS]);
    await fixture.engine.close();
  });
}

test('gc: SST files whose keys only interleave with those of other files, or hide few of them, are not rewritten', async () => {
  const fixture = await Fixture.open();
  await fixture.commit(
    all.filter((i) => i % 2 === 0),
    10n,
  );
  await fixture.commit(
    all.filter((i) => i % 2 === 1),
    20n,
  );
  await fixture.commit(
    all.filter((i) => i % 10 === 0),
    30n,
  );
  const before = fixture.tables;
  await fixture.collect(35n);
  assert.deepEqual(fixture.tables, before);
  await fixture.engine.close();
});

test('gc: few old versions are collected when their values are large, and left when they are small', async () => {
  for (const [valueBytes, left] of [
    [20_000, 40],
    [300, 80],
  ] as const) {
    const fixture = await Fixture.open();
    for (const commitTs of [10n, 20n]) await fixture.commit(all.slice(0, 40), commitTs, valueBytes);
    assert.deepEqual(await fixture.collect(25n), [left, left], `values of ${valueBytes} bytes`);
    await fixture.engine.close();
  }
});

test('gc: raw versions that one SST file hides in another are collected, and unrelated files are not rewritten', async () => {
  const fixture = await Fixture.open('V2');
  for (const rest of [0, 1])
    await fixture.putRaw(
      all.filter((i) => i % 2 === rest),
      10n + BigInt(rest),
    );
  const before = fixture.tables;
  assert.deepEqual(await fixture.collect(15n), [0, KEYS]);
  assert.deepEqual(fixture.tables, before);
  await fixture.putRaw(all, 20n);
  assert.deepEqual(await fixture.collect(19n), [0, 2 * KEYS]);
  assert.deepEqual(await fixture.collect(25n), [0, KEYS]);
  await fixture.engine.close();
});

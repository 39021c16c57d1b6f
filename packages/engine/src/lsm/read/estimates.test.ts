import assert from 'node:assert/strict';
import { it } from 'node:test';
import { latin1, Prng, utf8 } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { ExternalTableWriter } from '../external-table.ts';
import { LsmEngine } from '../lsm-engine.ts';

const KEYS = 4000;
const keyOf = (i: number): Uint8Array => utf8(`key${String(i).padStart(5, '0')}`);

/** Draws runs of values that compress very well or not at all. */
function drawValues(random: Prng, isMixed: boolean): Uint8Array[] {
  const values: Uint8Array[] = [];
  const length = 200 + random.int(0, 600);
  while (values.length < KEYS) {
    const isNoise = isMixed && random.int(0, 2) === 0;
    for (let i = 1 + random.int(0, 800); i > 0; i--) {
      values.push(isNoise ? random.fill(new Uint8Array(length)) : new Uint8Array(length));
    }
  }
  return values.slice(0, KEYS);
}

for (const source of ['flush', 'compaction', 'blob files', 'ingestion']) {
  it(`range estimates: measure the data of ${source} before compression, and its disk space after`, async () => {
    for (let seed = 1; seed <= 4; seed++) {
      const random = new Prng(seed);
      const disk = new MemoryDisk();
      const open = (): Promise<LsmEngine> =>
        LsmEngine.open({
          directory: '/db',
          disk,
          tasks: microtasks,
          memtableBytes: 1 << 24,
          blockBytes: 4096,
          tableBytes: 1 << 17,
          compression: ['zstd'],
          blobs: { mode: 'normal', minBytes: source === 'blob files' ? 100 : 10_000, compression: 'zstd' },
        });
      let engine = await open();
      // One compression ratio applies to a whole blob file.
      const values = drawValues(random, seed > 1 && source !== 'blob files');
      if (source === 'ingestion') {
        const writer = await ExternalTableWriter.create(disk, '/db/external', CF.default, { compression: 'zstd' });
        for (const [i, value] of values.entries()) writer.add(keyOf(i), value);
        await writer.finish();
        await engine.ingest([{ cf: CF.default, path: writer.path }]);
      } else {
        const batch = new WriteBatch();
        for (const [i, value] of values.entries()) batch.put(CF.default, keyOf(i), value);
        engine.write(batch);
        await (source === 'flush' ? engine.flush() : engine.compactRange(CF.default));
      }
      await engine.close();
      engine = await open();

      const pairBytes = keyOf(0).length + (values[0]?.length ?? 0);
      const assertNear = (bytes: number, keys: number): void =>
        assert.ok(Math.abs(bytes / pairBytes - keys) < KEYS / 10, `seed ${seed}: ${bytes} bytes for ${keys} keys`);
      const all = engine.approximateStats(CF.default);
      assertNear(all.rawBytes, KEYS);
      assert.equal(all.sizeBytes, engine.storedBytes);
      for (let i = 0; i < 20; i++) {
        const from = random.int(0, KEYS);
        const to = from + random.int(0, KEYS - from);
        assertNear(engine.approximateStats(CF.default, keyOf(from), keyOf(to)).rawBytes, to - from);
      }
      const [middle = keyOf(0)] = engine.approximateSplitKeys(CF.default, (KEYS * pairBytes) / 2);
      assertNear(Number(latin1(middle).slice(3)) * pairBytes, KEYS / 2);
      await engine.close();
    }
  });
}

it('range estimates: compressed blob values count for their own keys, also after a compaction has passed them on', async () => {
  const blobs = { mode: 'normal', minBytes: 1000, compression: 'zstd' } as const;
  const options = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks, memtableBytes: 1 << 26, blobs };
  const engine = await LsmEngine.open({ ...options, tableBytes: 1 << 20, compression: ['zstd'] });
  for (const round of [0, 1]) {
    const batch = new WriteBatch();
    for (let i = round; i < KEYS; i += 2) batch.put(CF.default, keyOf(i), new Uint8Array(i < 3800 ? 900 : 40_000));
    engine.write(batch);
    await engine.flush();
  }
  await engine.compactRange(CF.default);
  const small = engine.approximateStats(CF.default, keyOf(0), keyOf(3800)).rawBytes / (3800 * 900);
  const large = engine.approximateStats(CF.default, keyOf(3800)).rawBytes / (200 * 40_000);
  assert.ok(Math.abs(small - 1) < 0.25 && Math.abs(large - 1) < 0.25, `${small} and ${large} of the real sizes`);
  assert.ok(engine.approximateSplitKeys(CF.default, 2_000_000, keyOf(3800)).length >= 2);
  await engine.close();
});

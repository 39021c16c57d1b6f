import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { env } from 'node:process';
import { it } from 'node:test';
import { latin1, Prng, utf8 } from '@tessera/base';
import { replaceFile } from '@tessera/env';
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
      const values = drawValues(random, seed > 1);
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

it('range measures: sizes and key counts are right within a quarter, for drawn mixes of values', async () => {
  for (let seed = 1; seed <= Number(env['TESSERA_SPACE_SEEDS'] ?? 6); seed++) {
    const random = new Prng(seed);
    const engine = await LsmEngine.open({
      directory: '/db',
      disk: new MemoryDisk(),
      tasks: microtasks,
      memtableBytes: random.pick([1 << 20, 1 << 24]),
      tableBytes: random.pick([1 << 17, 1 << 23]),
      compression: [random.pick(['none', 'zstd'] as const)],
      blobs: { mode: random.chance(0.8) ? 'normal' : 'read-only', minBytes: 4000 },
    });
    const regions = Array.from({ length: 8 }, () => {
      const length = random.pick([8, 300, 5000, 60_000]);
      const keys = Math.min(random.pick([5, 200, 9000]), Math.floor(1e6 / length));
      return { length, keys, noisy: random.pick([0, 0.5, 1]), large: random.pick([0, 3 / keys]), rawBytes: 0 };
    });
    const ROUNDS = 10;
    for (let round = 0; round < ROUNDS; round++) {
      const batch = new WriteBatch();
      for (const [id, region] of regions.entries()) {
        for (let i = round; i < region.keys; i += ROUNDS) {
          const [key, value] = [
            utf8(`${id}/${i}`),
            new Uint8Array(random.chance(region.large) ? 90_000 : region.length),
          ];
          batch.put(CF.default, key, random.chance(region.noisy) ? random.fill(value) : value);
          region.rawBytes += key.length + value.length;
        }
      }
      engine.write(batch);
    }
    for (const stage of ['written', 'flushed', 'compacted', 'deleted']) {
      if (stage === 'flushed') await engine.flush();
      if (stage === 'compacted') await engine.compactRange(CF.default);
      if (stage === 'deleted') {
        const batch = new WriteBatch();
        batch.deleteRange(CF.default, utf8('3/'), utf8('4/'));
        engine.write(batch);
        Object.assign(regions[3] ?? {}, { keys: 0, rawBytes: 0 });
      }
      for (const [id, region] of regions.entries()) {
        const found = await engine.measureRange(CF.default, utf8(`${id}`), utf8(`${id + 1}`));
        for (const name of ['keys', 'rawBytes'] as const) {
          const what = `seed ${seed}, ${stage}: region ${id} has ${region[name]} ${name}, not ${found[name]}`;
          assert.ok(Math.abs(found[name] - region[name]) <= region[name] / 4, what);
        }
      }
    }
    await engine.close();
  }
});

it('range measures: a compaction learns the value sizes that the blob indexes of release 0.7.0 lack', async () => {
  // One blob file has two values of 50,000 zeros under "log", and two of 300 random bytes under "photo".
  const files: Record<string, string> = JSON.parse(
    readFileSync(new URL('mixed-blobs-0.7.0.json', import.meta.url), 'utf8'),
  );
  const disk = new MemoryDisk();
  await disk.makeDirectory('/db');
  for (const [name, text] of Object.entries(files)) await replaceFile(disk, `/db/${name}`, Buffer.from(text, 'base64'));
  const engine = await LsmEngine.open({ directory: '/db', disk, tasks: microtasks });
  await engine.compactRange(CF.default);
  assert.equal(engine.stats().blobValuesMoved, 0);
  for (const [prefix, bytes] of [
    ['log', 100_000],
    ['photo', 600],
  ] as const) {
    const { rawBytes } = await engine.measureRange(CF.default, utf8(prefix), utf8(`${prefix}~`));
    assert.ok(Math.abs(rawBytes - bytes) < bytes / 4, `${prefix}: ${rawBytes}`);
  }
  await engine.close();
});

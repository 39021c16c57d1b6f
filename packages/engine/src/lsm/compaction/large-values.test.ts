/** The memory of compactions and reads of values that are larger than a block. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, Prng, silentLogger } from '@tessera/base';
import { InlineHelpers, MemoryBudget } from '@tessera/env';
import { ManualClock, MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';

const MIB = 1024 * 1024;
const CAP_BYTES = 3 * MIB;

async function openEngine(options: Partial<LsmOptions>) {
  const budget = new MemoryBudget({ clock: new ManualClock(), tasks: microtasks });
  const compactions = budget.share('compactions', { capBytes: () => CAP_BYTES });
  const shares = { memtables: budget.share('memtables'), blockReads: budget.share('block reads'), compactions };
  const merges: { level: number; inputs: number; moved: number; heldBytes: number }[] = [];
  const debug = (message: string, fields?: object): void => {
    if (message === 'compacted') merges.push({ ...(fields as (typeof merges)[0]), heldBytes: compactions.usedBytes });
  };
  const common = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks, automaticCompaction: false };
  const engine = await LsmEngine.open({ ...common, shares, log: { ...silentLogger, debug }, ...options });
  return { engine, compactions, merges };
}

/** Writes overlapping files of level 0, with overwrites, deletions and range deletions. Returns the expected values. */
async function writeFiles(engine: LsmEngine, random: Prng): Promise<(Uint8Array | undefined)[]> {
  const model = Array.from({ length: 8 }, (): Uint8Array | undefined => undefined);
  for (let file = 0; file < 7; file++) {
    const batch = new WriteBatch();
    for (const bytes of [random.int(1, 40_000), random.int(MIB, 1.5 * MIB), random.int(1, MIB)]) {
      const key = random.int(0, model.length);
      model[key] = random.fill(new Uint8Array(bytes));
      batch.put(CF.default, fromLatin1(`k${key}`), model[key]);
    }
    const deleted = random.int(0, model.length);
    if (random.chance(0.5)) batch.delete(CF.default, fromLatin1(`k${deleted}`));
    else batch.deleteRange(CF.default, fromLatin1(`k${deleted}`), fromLatin1(`k${deleted}0`));
    model[deleted] = undefined;
    engine.write(batch);
    await engine.flush();
  }
  return model;
}

async function check(engine: LsmEngine, model: readonly (Uint8Array | undefined)[]): Promise<void> {
  using snapshot = engine.snapshot();
  for (const [key, value] of model.entries()) {
    const found = await runRead(engine, snapshot, () => snapshot.get(CF.default, fromLatin1(`k${key}`)));
    assert.ok(found && value ? Buffer.compare(found, value) === 0 : found === value, `k${key} is wrong`);
  }
}

for (const seed of [1, 2, 3]) {
  it(`large values: level 0 is compacted in groups whose blocks fit into the share, seed ${seed}`, async () => {
    const { engine, compactions, merges } = await openEngine({});
    const model = await writeFiles(engine, new Prng(seed));
    await engine.compactRange(CF.default);
    const groups = merges.filter(({ level }) => level === 0);
    assert.ok(groups.length > 1);
    assert.equal(
      groups.reduce((sum, { inputs }) => sum + inputs, 0),
      7,
    );
    assert.ok(
      groups.some(({ heldBytes }) => heldBytes > MIB) && groups.every(({ heldBytes }) => heldBytes <= CAP_BYTES),
    );
    assert.equal(compactions.usedBytes, 0);
    await check(engine, model);
    await engine.close();
  });

  it(`large values: a compaction moves them out of many blob files through one buffer, seed ${seed}`, async () => {
    const { engine, merges } = await openEngine({ blobs: { mode: 'normal' } });
    const model = await writeFiles(engine, new Prng(seed));
    engine.setBlobs({ mode: 'fallback' });
    await engine.compactRange(CF.default);
    assert.ok(merges.some(({ moved }) => moved > 1));
    await check(engine, model);
    await engine.close();
  });
}

it('large values: a scan decompresses few blocks ahead if they expand a thousandfold', async () => {
  const { engine } = await openEngine({ compression: ['zstd'], blockCacheBytes: MIB });
  const batch = new WriteBatch();
  for (let i = 0; i < 40; i++) batch.put(CF.default, fromLatin1(`k${100 + i}`), new Uint8Array(MIB).fill(i));
  engine.write(batch);
  await engine.flush();
  {
    using snapshot = engine.snapshot();
    using iterator = snapshot.iterator(CF.default, { lower: fromLatin1('k100'), upper: fromLatin1('k140') });
    let peakBytes = 0;
    const step = (move: () => void) =>
      runRead(engine, snapshot, () => {
        peakBytes = Math.max(peakBytes, engine.cache.usedBytes);
        move();
      });
    await step(() => iterator.seekToFirst());
    for (let i = 0; i < 40; i++) {
      await step(() => assert.equal(iterator.value()[0], i));
      await step(() => iterator.next());
    }
    assert.ok(peakBytes < 12 * MIB, `the cache held ${peakBytes} bytes`);
  }
  await engine.close();
});

for (const compression of ['none', 'zstd'] as const) {
  it(`large values: a scan holds only the value that it returns, and not one of each run (${compression})`, async () => {
    const { engine } = await openEngine({ compression: [compression], blockCacheBytes: MIB });
    const keyOf = (i: number): Uint8Array => fromLatin1(`k${100 + i}`);
    for (let file = 0; file < 12; file++) {
      const batch = new WriteBatch();
      for (const i of [file, file + 12]) batch.put(CF.default, keyOf(i), new Uint8Array(MIB).fill(i));
      engine.write(batch);
      await engine.flush();
    }
    {
      using snapshot = engine.snapshot();
      for (let i = 0; i < 24; i++) {
        await runRead(engine, snapshot, () => {
          using iterator = snapshot.iterator(CF.default);
          iterator.seek(keyOf(i));
          assert.equal(Buffer.compare(iterator.value(), new Uint8Array(MIB).fill(i)), 0);
          assert.ok(engine.cache.usedBytes < 3 * MIB, `the cache holds ${engine.cache.usedBytes} bytes`);
        });
      }
    }
    await engine.close();
  });
}

it('large values: files of level 0 that do not fit into the share together move down instead of merging', async () => {
  const { engine, merges } = await openEngine({ automaticCompaction: true, tableBytes: MIB, compression: ['none'] });
  const model = Array.from({ length: 10 }, (_, key) => new Uint8Array(2 * MIB).fill(key));
  const write = async (keys: readonly number[]): Promise<void> => {
    const batch = new WriteBatch();
    for (const key of keys) batch.put(CF.default, fromLatin1(`k${key}`), model[key] as Uint8Array);
    engine.write(batch);
    await engine.flush();
    await engine.settle();
  };
  await write([...model.keys()]);
  await engine.compactRange(CF.default);
  for (const key of [0, 3, 6, 9]) {
    model[key] = new Uint8Array(1.5 * MIB);
    await write([key]);
  }
  assert.equal(engine.version.level(CF.default, 0).length, 0);
  assert.ok(merges.every(({ level, inputs }) => level > 0 || inputs === 1));
  await check(engine, model);
  await engine.close();
});

for (const mode of ['normal', 'fallback'] as const) {
  it(`large values: a merge pauses between values that compress to almost nothing (blobs ${mode})`, async () => {
    // A helper thread collects its garbage when it pauses.
    let pauses = 0;
    const background = Object.create(microtasks.background);
    background.yield = async () => void pauses++;
    const helpers = new InlineHelpers({ ...microtasks, background });
    const { engine } = await openEngine({ helpers, compression: ['zstd'], blobs: { mode: 'normal' } });
    const model = Array.from({ length: 10 }, (_, key) => new Uint8Array(2 * MIB).fill(key));
    const batch = new WriteBatch();
    for (const [key, value] of model.entries()) batch.put(CF.default, fromLatin1(`k${key}`), value);
    engine.write(batch);
    await engine.flush();
    if (mode === 'fallback') {
      pauses = 0;
      engine.setBlobs({ mode });
      await engine.compactRange(CF.default);
    }
    assert.ok(pauses >= model.length, `${pauses} pauses`);
    await check(engine, model);
    await engine.close();
  });
}

/** Flushes that are small compared with the base level, whose keys they are spread over. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

const KEYS = 2000;
const VALUE_BYTES = 240;
const keyOf = (i: number): string => `key${String(i).padStart(4, '0')}`;

/** An engine whose base level has all keys, and a model of its rows. */
class Loaded {
  readonly #options = {
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    tableBytes: 32 * 1024,
    compression: ['none'],
    garbage: { tombstonesMin: 10, tombstonesPercent: 30, redundantMin: 10, redundantPercent: 20 },
  } as const;
  readonly #model = new Map<string, string>();
  #batch = new WriteBatch();
  engine!: LsmEngine;

  static async open(): Promise<Loaded> {
    const loaded = new Loaded();
    loaded.engine = await LsmEngine.open(loaded.#options);
    for (let i = 0; i < KEYS; i++) loaded.put(i, 'old');
    await loaded.flush();
    await loaded.engine.compactRange(CF.default);
    await loaded.reopen();
    return loaded;
  }

  put(i: number, text: string): void {
    const value = text.padEnd(VALUE_BYTES);
    this.#batch.put(CF.default, fromLatin1(keyOf(i)), fromLatin1(value));
    this.#model.set(keyOf(i), value);
  }

  delete(i: number): void {
    this.#batch.delete(CF.default, fromLatin1(keyOf(i)));
    this.#model.delete(keyOf(i));
  }

  deleteRange(first: number, end: number): void {
    this.#batch.deleteRange(CF.default, fromLatin1(keyOf(first)), fromLatin1(keyOf(end)));
    for (let i = first; i < end; i++) this.#model.delete(keyOf(i));
  }

  async flush(): Promise<void> {
    this.engine.write(this.#batch);
    this.#batch = new WriteBatch();
    await this.engine.flush();
    await this.engine.settle();
  }

  async reopen(): Promise<void> {
    await this.engine.close();
    this.engine = await LsmEngine.open(this.#options);
  }

  get level0Files(): number {
    return this.engine.version.level(CF.default, 0).length;
  }

  async check(): Promise<void> {
    using snapshot = this.engine.snapshot();
    const rows = await runRead(this.engine, snapshot, () => {
      using iterator = snapshot.iterator(CF.default);
      const found = new Map<string, string>();
      for (iterator.seekToFirst(); iterator.valid; iterator.next())
        found.set(latin1(iterator.key()), latin1(iterator.value()));
      return found;
    });
    assert.deepEqual(rows, this.#model);
  }
}

for (const seed of [1, 2, 3]) {
  it(`small flushes: drawn changes survive merges within level 0 and reopens, seed ${seed}`, async () => {
    const [loaded, random] = [await Loaded.open(), new Prng(seed)];
    for (let round = 0; round < 80; round++) {
      // The changes meet on few keys, so that newer files hide entries of older files in level 0.
      for (let left = random.pick([2, 2, 10, 60]); left > 0; left--) {
        const i = random.chance(0.5) ? 100 * random.int(0, KEYS / 100) : random.int(0, KEYS);
        if (random.chance(0.7)) loaded.put(i, `round ${round}`);
        else if (random.chance(0.6)) loaded.delete(i);
        else loaded.deleteRange(i, i + 3);
      }
      await loaded.flush();
      if (random.chance(0.1)) await loaded.reopen();
      assert.ok(loaded.level0Files < 4);
      await loaded.check();
    }
    await loaded.engine.close();
  });
}

for (const [flushesPerLevel, rewritesMax] of [
  [20, 5],
  [50, 7],
  [200, 10],
] as const) {
  it(`small flushes: those of 1/${flushesPerLevel} of the base level are rewritten at most ${rewritesMax} times`, async () => {
    const [loaded, random] = [await Loaded.open(), new Prng(1)];
    for (let round = 0; round < flushesPerLevel; round++) {
      for (let i = 0; i < KEYS / flushesPerLevel; i++) loaded.put(random.int(0, KEYS), `round ${round}`);
      await loaded.flush();
    }
    const rewrites = loaded.engine.stats().compactionWrittenBytes / (KEYS * VALUE_BYTES);
    assert.ok(rewrites > 1 && rewrites <= rewritesMax, `${rewrites}`);
    await loaded.check();
    await loaded.engine.close();
  });
}

it('small flushes: their tombstones rewrite the base level if they are many, or once the engine is idle', async () => {
  const loaded = await Loaded.open();
  const filesAfterCheck = async (): Promise<number> => {
    await loaded.engine.collectGarbage();
    await loaded.engine.settle();
    return loaded.level0Files;
  };
  for (let i = 0; i < KEYS; i += 20) loaded.delete(i);
  await loaded.flush();
  assert.equal(await filesAfterCheck(), 1);
  assert.equal(await filesAfterCheck(), 0, 'no flush since the previous check');
  for (let i = 1; i < KEYS; i += 2) loaded.delete(i);
  await loaded.flush();
  assert.equal(loaded.level0Files, 0);
  await loaded.check();
  await loaded.engine.close();
});

it('small flushes: the number of files does not grow with the number of flushes, in any order of keys', async () => {
  const prng = new Prng(1);
  for (const keyAt of [(i: number) => i, (i: number) => 999 - i, () => prng.int(0, 1000)]) {
    const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
    const keys = Array.from({ length: 60 }, (_, i) => fromLatin1(keyOf(keyAt(i))));
    for (const key of keys) {
      const batch = new WriteBatch();
      batch.put(CF.default, key, key);
      engine.write(batch);
      await engine.flush();
      await engine.settle();
      assert.ok([...engine.version.files()].length < 12);
    }
    for (const key of keys) {
      using snapshot = engine.snapshot();
      const value = await runRead(engine, snapshot, () => snapshot.get(CF.default, key));
      assert.equal(value && latin1(value), latin1(key));
    }
    await engine.close();
  }
});

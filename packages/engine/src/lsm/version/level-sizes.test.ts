import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';

const KEYS = 4000;
const KEYS_PER_FLUSH = 20;
const STATIC = { staticLevelFamilies: [CF.default] };

/** The data takes 330 KB, which is a little more than the static target of level 2. */
function open(disk: MemoryDisk, more: Partial<LsmOptions> = {}): Promise<LsmEngine> {
  const sizes = { memtableBytes: 1 << 20, blockBytes: 1024, tableBytes: 8192, levelBaseBytes: 24_000 };
  return LsmEngine.open({ directory: '/db', disk, tasks: microtasks, compression: ['none'], ...sizes, ...more });
}

class Writer {
  readonly #random = new Prng(1);
  readonly #model = new Map<string, string>();

  /** Returns the largest size of the engine after a flush. */
  async write(engine: LsmEngine, count: number, keyOf = (_: number) => this.#random.int(0, KEYS - 1)): Promise<number> {
    let bytesMax = 0;
    for (let from = 0; from < count; from += KEYS_PER_FLUSH) {
      const batch = new WriteBatch();
      for (let i = from; i < from + KEYS_PER_FLUSH; i++) {
        const [key, value] = [String(keyOf(i)).padStart(6, '0'), String(this.#random.u32()).padEnd(64, '.')];
        batch.put(CF.default, fromLatin1(key), fromLatin1(value));
        this.#model.set(key, value);
      }
      engine.write(batch);
      await engine.flush();
      await engine.settle();
      bytesMax = Math.max(bytesMax, engine.storedBytes);
    }
    return bytesMax;
  }

  async check(engine: LsmEngine): Promise<void> {
    using snapshot = engine.snapshot();
    for (const [key, value] of this.#model) {
      const found = await runRead(engine, snapshot, () => snapshot.get(CF.default, fromLatin1(key)));
      assert.equal(found && latin1(found), value);
    }
  }
}

const filesOf = (engine: LsmEngine): number[] => engine.version.levels[CF.default]?.map(({ length }) => length) ?? [];
const levelsOf = (engine: LsmEngine): number[] =>
  filesOf(engine).flatMap((files, level) => (files > 0 && level > 0 ? [level] : []));

test('dynamic level sizes: overwritten data stays within 1.3 times its compacted size', async () => {
  const engine = await open(new MemoryDisk());
  const writer = new Writer();
  await writer.write(engine, KEYS, (i) => i);
  // The first pass merges the small files that the sequential writes have left.
  await writer.write(engine, KEYS);
  const bytesMax = await writer.write(engine, KEYS);
  assert.deepEqual(levelsOf(engine), [4, 5, 6]);
  await engine.compactRange(CF.default);
  assert.ok(bytesMax < 1.3 * engine.storedBytes, `${bytesMax} bytes for ${engine.storedBytes}`);
  await writer.check(engine);
  await engine.close();
});

test('dynamic level sizes: a tree with static sizes is renumbered without a rewrite, and converges with the writes', async () => {
  const disk = new MemoryDisk();
  const writer = new Writer();
  let engine = await open(disk, STATIC);
  await writer.write(engine, KEYS, (i) => i);
  await writer.write(engine, KEYS);
  assert.deepEqual(levelsOf(engine), [1, 2, 3]);
  const [files, staticBytes] = [filesOf(engine), engine.storedBytes];
  await engine.close();

  engine = await open(disk);
  assert.deepEqual(engine.signals().pendingCompactionBytes, [0, 0, 0, 0]);
  await engine.settle();
  assert.deepEqual(filesOf(engine), [files[0], 0, 0, 0, ...files.slice(1, 4)]);
  assert.equal(engine.stats().compactionWrittenBytes, 0);
  await writer.write(engine, KEYS / 20);
  assert.ok(engine.storedBytes > 0.9 * staticBytes, 'a few writes cause a few compactions');
  await engine.close();

  engine = await open(disk);
  await writer.write(engine, KEYS);
  const dynamicBytes = engine.storedBytes;
  await writer.check(engine);
  await engine.close();

  // Switching back needs no conversion either.
  engine = await open(disk, STATIC);
  await writer.write(engine, KEYS / 20);
  assert.equal(levelsOf(engine)[0], 1);
  await engine.compactRange(CF.default);
  const compactedBytes = engine.storedBytes;
  assert.ok(staticBytes > 1.5 * compactedBytes, `${staticBytes} bytes for ${compactedBytes}`);
  assert.ok(dynamicBytes < 1.3 * compactedBytes, `${dynamicBytes} bytes for ${compactedBytes}`);
  await writer.check(engine);
  await engine.close();
});

test('dynamic level sizes: levels that a shrunken tree does not need are emptied', async () => {
  const engine = await open(new MemoryDisk());
  const writer = new Writer();
  await writer.write(engine, KEYS, (i) => i);
  await writer.write(engine, 400, (i) => i % 100);
  assert.ok(levelsOf(engine).length > 1);
  await engine.deleteFilesInRange(CF.default, fromLatin1('000100'), fromLatin1('1'));
  await engine.settle();
  assert.deepEqual(levelsOf(engine), [6]);
  await engine.close();
});

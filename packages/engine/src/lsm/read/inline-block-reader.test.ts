import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, Prng } from '@tessera/base';
import { type Disk, type DiskFile, DiskLayer, type Helpers, InlineHelpers, type OpenMode } from '@tessera/env';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { BlockMiss, CF, type EngineSnapshot, runRead } from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';

const KEYS = 40;
const KIB = 1024;

/** Serves all reads of a finished file synchronously, like the page cache. */
class CachingDisk extends DiskLayer {
  readonly remote = undefined;
  bytesAtOnceMax = 0;
  /** Makes synchronous reads return a flipped bit. */
  damages = false;

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.below.open(path, mode);
    if (mode !== 'read') return file;
    const contents = await this.below.readFile(path);
    const readNow = (target: Uint8Array, position: number): boolean => {
      this.bytesAtOnceMax = Math.max(this.bytesAtOnceMax, target.length);
      target.set(contents.subarray(position, position + target.length));
      if (this.damages) target[target.length >> 1] = (target[target.length >> 1] as number) ^ 1;
      return true;
    };
    return Object.assign(file, { readNow });
  }
}

const keyOf = (i: number): Uint8Array => fromLatin1(`k${100 + i}`);

/** Key `i` has `sizeOf(i)` bytes of `i`. The cache holds a few of them. */
async function filled(
  disk: Disk,
  sizeOf: (i: number) => number,
  more: Partial<LsmOptions>,
): Promise<LsmEngine & AsyncDisposable> {
  const inline = new InlineHelpers(microtasks);
  // With plain inline helpers, snapshots would return copies.
  const helpers: Helpers = { threads: 0, run: (job, input, call) => inline.run(job, input, call) };
  const engine = await LsmEngine.open({
    directory: '/db',
    disk,
    tasks: microtasks,
    helpers,
    blockCacheBytes: 4 * sizeOf(0),
    ...more,
  });
  const batch = new WriteBatch();
  for (let i = 0; i < KEYS; i++) batch.put(CF.default, keyOf(i), new Uint8Array(sizeOf(i)).fill(i));
  engine.write(batch);
  await engine.flush();
  return Object.assign(engine, { [Symbol.asyncDispose]: () => engine.close() });
}

/** Reads in rounds of one snapshot each, and checks the values at the end of each round. Returns their buffers. */
async function readInRounds(engine: LsmEngine, sizeOf: (i: number) => number, rounds: number): Promise<Set<unknown>> {
  const random = new Prng(1);
  const buffers = new Set<unknown>();
  for (let round = 0; round < rounds; round++) {
    using snapshot = engine.snapshot();
    const found: (readonly [number, Uint8Array | undefined])[] = [];
    for (let read = 0; read < 10; read++) {
      const i = random.int(0, KEYS);
      found.push([i, await runRead(engine, snapshot, () => snapshot.get(CF.default, keyOf(i)))]);
    }
    for (const [i, value] of found) {
      assert.ok(value !== undefined && Buffer.alloc(sizeOf(i), i).equals(value), `turn ${round}, key ${i}`);
      buffers.add(value.buffer);
    }
  }
  return buffers;
}

const PLACES: Readonly<Record<string, Partial<LsmOptions>>> = {
  tables: {},
  'blob files': { blobs: { mode: 'normal', minBytes: KIB, compression: 'none' } },
};
const PACKED: Readonly<Record<string, Partial<LsmOptions>>> = {
  'packed tables': { compression: ['zstd'] },
  'packed blob files': { blobs: { mode: 'normal', minBytes: KIB } },
};

for (const [place, options] of Object.entries(PLACES)) {
  it(`inline reads: large values in ${place} reuse the buffers of earlier ones`, async () => {
    const sizeOf = (i: number): number => 100 * KIB + i * 50;
    await using engine = await filled(new CachingDisk(new MemoryDisk()), sizeOf, options);
    const { size } = await readInRounds(engine, sizeOf, 50);
    assert.ok(size < 40, `500 values lay in ${size} pieces of memory`);
  });

  it(`inline reads: huge values in ${place} are loaded asynchronously`, async () => {
    const disk = new CachingDisk(new MemoryDisk());
    const sizeOf = (i: number): number => (i % 10 === 0 ? 600 * KIB : 20 * KIB);
    await using engine = await filled(disk, sizeOf, { ...options, blockBytes: KIB });
    await readInRounds(engine, sizeOf, 5);
    assert.ok(disk.bytesAtOnceMax > 0 && disk.bytesAtOnceMax < 600 * KIB, `${disk.bytesAtOnceMax} bytes at once`);
  });
}

for (const [place, options] of Object.entries({ tables: {}, 'packed tables': PACKED['packed tables'] ?? {} })) {
  for (const [way, diskOf] of Object.entries({
    'at once': () => new CachingDisk(new MemoryDisk()),
    'by loads': () => new MemoryDisk(),
  })) {
    it(`reads ${way}: blocks of ${place} reuse the buffers of earlier ones`, async () => {
      const sizeOf = (i: number): number => 20 * KIB + i;
      await using engine = await filled(diskOf(), sizeOf, options);
      const { size } = await readInRounds(engine, sizeOf, 50);
      assert.ok(size < 40, `500 values lay in ${size} pieces of memory`);
    });
  }

  it(`loads: a block of ${place} that two reads wait for stays valid for the second one`, async () => {
    const sizeOf = (i: number): number => 20 * KIB + i;
    await using engine = await filled(new MemoryDisk(), sizeOf, options);
    engine.cache.resize(0);
    engine.cache.resize(4 * KIB);
    const missOf = (snapshot: EngineSnapshot): BlockMiss => {
      try {
        snapshot.get(CF.default, keyOf(7));
      } catch (thrown) {
        if (thrown instanceof BlockMiss) return thrown;
      }
      assert.fail('the block is not in the cache');
    };
    const first = engine.snapshot();
    const second = engine.snapshot();
    // Load the file's index.
    await engine.load(missOf(second));
    const loads = [missOf(first), missOf(second)].map((miss) => engine.load(miss));
    first[Symbol.dispose]();
    await Promise.all(loads);
    engine.cache.resize(2 * KEYS * sizeOf(0));
    second[Symbol.dispose]();
    await readInRounds(engine, sizeOf, 20);
  });
}

for (const [place, options] of Object.entries({ ...PLACES, ...PACKED })) {
  it(`inline reads: values in ${place} stay valid for the snapshot, and corrupt ones are reread`, async () => {
    const disk = new CachingDisk(new MemoryDisk());
    const sizeOf = (i: number): number => ([20, 2, 16, 70, 17][i % 5] as number) * KIB + i;
    await using engine = await filled(disk, sizeOf, options);
    await readInRounds(engine, sizeOf, 50);
    disk.damages = true;
    await readInRounds(engine, sizeOf, 10);
  });
}

for (const compression of ['none', 'zstd'] as const) {
  it(`a long scan beyond the cache keeps its values and most cached blocks, with compression ${compression}`, async () => {
    const options = { compression: [compression], blockBytes: KIB, blockCacheBytes: 64 * KIB };
    await using engine = await filled(new CachingDisk(new MemoryDisk()), () => 4 * KIB, options);
    const scan = async (): Promise<number> => {
      using snapshot = engine.snapshot();
      const before = readCounts.blockReads;
      const values = await runRead(engine, snapshot, () => {
        using iterator = snapshot.iterator(CF.default);
        const found: Uint8Array[] = [];
        for (iterator.seekToFirst(); iterator.valid; iterator.next()) found.push(iterator.value());
        return found;
      });
      assert.deepEqual(
        values.map((value) => [...new Set(value)]),
        Array.from({ length: KEYS }, (_, i) => [i]),
      );
      return readCounts.blockReads - before;
    };
    await scan();
    for (let i = 0; i < 3; i++) {
      const reads = await scan();
      assert.ok(reads > KEYS / 2 && reads < KEYS - 4, `${reads} blocks were read`);
    }
  });
}

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1, must, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, type EngineIterator, isCorruption, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { ExternalTableWriter } from '../external-table.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';
import { BLOB_HEADER_BYTES } from '../table/blob-format.ts';

const KEYS = Array.from({ length: 120 }, (_, i) => `k${String(i).padStart(3, '0')}`);
const UNTHROTTLED = async (): Promise<void> => {};

function openOn(disk: MemoryDisk, more: Partial<LsmOptions> = {}): Promise<LsmEngine> {
  const sizes = { memtableBytes: 65_536, blockBytes: 256, tableBytes: 2048, blockCacheBytes: 0 };
  return LsmEngine.open({ directory: '/db', disk, tasks: microtasks, automaticCompaction: false, ...sizes, ...more });
}

async function write(engine: LsmEngine, fill: (batch: WriteBatch) => void): Promise<void> {
  const batch = new WriteBatch();
  fill(batch);
  engine.write(batch);
  await engine.flush();
}

async function overwrite(disk: MemoryDisk, path: string, change: (bytes: Uint8Array) => Uint8Array): Promise<void> {
  const bytes = change(new Uint8Array(await disk.readFile(path)));
  const file = await disk.open(path, 'read-write');
  await file.truncate(0);
  await file.write(bytes, 0);
  await file.close();
}

function flipAt(offset: number): (bytes: Uint8Array) => Uint8Array {
  return (bytes) => bytes.fill((bytes.at(offset) as number) ^ 4, offset, offset + 1 || undefined);
}

async function scrub(engine: LsmEngine): Promise<void> {
  for (const { number } of engine.damage.files()) await engine.damage.verify(number, UNTHROTTLED);
  await engine.settle();
}

/** Returns 'lost' if the read fails because of corruption. */
async function get(engine: LsmEngine, key: string): Promise<string | undefined> {
  using snapshot = engine.snapshot();
  try {
    const value = await runRead(engine, snapshot, () => snapshot.get(CF.default, fromLatin1(key)));
    return value && latin1(value);
  } catch (error) {
    assert.ok(isCorruption(error), String(error));
    return 'lost';
  }
}

/** Returns up to ten keys from `from` on, followed by 'lost' if the scan failed. */
async function scan(engine: LsmEngine, from: string, isForward: boolean): Promise<string[]> {
  using snapshot = engine.snapshot();
  using iterator: EngineIterator = snapshot.iterator(CF.default);
  const keys: string[] = [];
  try {
    await runRead(engine, snapshot, () => iterator[isForward ? 'seek' : 'seekForPrev'](fromLatin1(from)));
    while (iterator.valid && keys.push(latin1(iterator.key())) < 10) {
      await runRead(engine, snapshot, () => iterator[isForward ? 'next' : 'prev']());
    }
  } catch (error) {
    assert.ok(isCorruption(error), String(error));
    keys.push('lost');
  }
  return keys;
}

/** Exactly the reads that touch a lost range fail, and all others agree with the model. */
async function check(engine: LsmEngine, model: ReadonlyMap<string, string>, what: string): Promise<void> {
  const lost = engine.damage.lostRanges();
  for (const key of KEYS) {
    const isLost = lost.some(({ start, end }) => start <= key && key < end);
    assert.equal(await get(engine, key), isLost ? 'lost' : model.get(key), `${what}: ${key}`);
  }
  for (const from of KEYS.filter((_, i) => i % 13 === 0)) {
    const after = lost.find(({ end }) => end > from);
    const up = KEYS.filter((key) => model.has(key) && key >= from && (after === undefined || key < after.start));
    assert.deepEqual(await scan(engine, from, true), [...up, ...(after ? ['lost'] : [])].slice(0, 10), what);
    const before = lost.findLast(({ start }) => start <= from);
    const down = KEYS.filter((key) => model.has(key) && key <= from && key >= (before?.end ?? '')).reverse();
    assert.deepEqual(await scan(engine, from, false), [...down, ...(before ? ['lost'] : [])].slice(0, 10), what);
  }
}

async function writeRandomly(
  engine: LsmEngine,
  model: Map<string, string>,
  random: Prng,
  round: number,
): Promise<void> {
  await write(engine, (batch) => {
    for (let i = 0; i < 60; i++) {
      const at = random.int(0, KEYS.length - 5);
      const [key, end] = [KEYS[at] as string, KEYS[at + 5] as string];
      if (random.chance(0.02)) {
        batch.deleteRange(CF.default, fromLatin1(key), fromLatin1(end));
        for (const covered of KEYS.slice(at, at + 5)) model.delete(covered);
      } else if (random.chance(0.25)) {
        batch.delete(CF.default, fromLatin1(key));
        model.delete(key);
      } else {
        model.set(key, `${round}/${i}`.repeat(random.int(1, 20)));
        batch.put(CF.default, fromLatin1(key), fromLatin1(model.get(key) as string));
      }
    }
  });
}

it('corruption: costs only its key range, which stays unreadable until it is replaced', async () => {
  let seedsWithLoss = 0;
  for (let seed = 1; seed <= 24; seed++) {
    const random = new Prng(seed);
    const disk = new MemoryDisk();
    const blobs = { mode: seed % 2 === 0 ? 'normal' : 'read-only', minBytes: 40 } as const;
    const options = { blobs, compression: [random.pick(['none', 'zstd'] as const)] };
    const model = new Map<string, string>();
    let engine = await openOn(disk, options);
    for (let round = 0; round < 4; round++) {
      await writeRandomly(engine, model, random, round);
      if (round === 1) await engine.compactRange(CF.default);
    }
    await engine.close();
    const path = `/db/${random.pick((await disk.list('/db')).filter((name) => /\.(sst|blob)$/.test(name)))}`;
    const at = random.int(0, must(await disk.stat(path), 'the file').sizeBytes);
    const fault = random.pick(['flip', 'bad sector', 'zeros', 'truncate', 'remove']);
    if (fault === 'remove') await disk.remove(path);
    else if (fault === 'bad sector') disk.badSectorsOf(path).add(at);
    else if (fault === 'flip') await overwrite(disk, path, flipAt(at));
    else await overwrite(disk, path, (bytes) => (fault === 'zeros' ? bytes.fill(0, at, at + 99) : bytes.slice(0, at)));
    const what = `seed ${seed}, ${fault} of ${path} at ${at}`;

    engine = await openOn(disk, options);
    for (const key of KEYS) assert.ok([model.get(key), 'lost'].includes(await get(engine, key)), `${what}: ${key}`);
    await scrub(engine);
    await check(engine, model, what);
    await engine.compactRange(CF.default);
    const lost = engine.damage.lostRanges();
    if (lost.length > 0) seedsWithLoss++;
    const repair = new WriteBatch();
    for (const { start, end } of lost) {
      repair.deleteRange(CF.default, fromLatin1(start), fromLatin1(end));
      for (const [key, value] of model) {
        if (start <= key && key < end) repair.put(CF.default, fromLatin1(key), fromLatin1(value));
      }
    }
    // A repair that was not flushed is undone as a whole.
    engine.write(repair);
    assert.deepEqual(engine.damage.lostRanges(), [], what);
    await engine.close();
    engine = await openOn(disk, options);
    assert.deepEqual(engine.damage.lostRanges(), lost, what);
    await check(engine, model, `${what}, compacted and reopened`);
    await write(engine, (batch) => batch.append(repair));
    await engine.close();
    engine = await openOn(disk, options);
    assert.deepEqual(engine.damage.lostRanges(), [], what);
    await check(engine, model, `${what}, repaired`);
    await engine.close();
    assert.ok(!(await engine.damage.keptFiles()).some((kept) => /\.(sst|blob)/.test(kept.path)), what);
  }
  assert.ok(seedsWithLoss >= 15, `${seedsWithLoss} seeds lost a range`);
});

/** Returns the path of the only SST file, which holds all keys. */
async function oneFile(disk: MemoryDisk, options: Partial<LsmOptions> = {}): Promise<string> {
  const engine = await openOn(disk, options);
  await write(engine, (batch) => {
    for (const key of KEYS) batch.put(CF.default, fromLatin1(key), fromLatin1(key.repeat(10)));
  });
  const [file] = engine.version.files();
  await engine.close();
  return must(file, 'the flushed file').table.path;
}

const FULL: ReadonlyMap<string, string> = new Map(KEYS.map((key) => [key, key.repeat(10)]));

for (const compression of ['none', 'zstd'] as const) {
  it(`corruption: loses nothing outside the data blocks, with compression ${compression}`, async () => {
    for (const fromEnd of [2, 50, 70, 300, 800, 1000]) {
      const disk = new MemoryDisk();
      await overwrite(disk, await oneFile(disk, { compression: [compression] }), flipAt(-fromEnd));
      const engine = await openOn(disk);
      await scrub(engine);
      assert.deepEqual([engine.damage.counts, engine.damage.lostRanges()], [{ corruptFiles: 1, replacedFiles: 1 }, []]);
      await check(engine, FULL, `${fromEnd} bytes from the end`);
      await engine.close();
    }
  });
}

for (const finder of ['read', 'compaction'] as const) {
  it(`corruption: a ${finder} that finds it loses one block, and the engine continues`, async () => {
    const disk = new MemoryDisk();
    const path = await oneFile(disk);
    await overwrite(disk, path, flipAt(40));
    const engine = await openOn(disk, { stopped: () => assert.fail('the engine stopped') });
    using snapshot = engine.snapshot();
    const read = async (): Promise<unknown> => runRead(engine, snapshot, () => snapshot.get(0, fromLatin1('k001')));
    const message = finder === 'read' ? /offset 0; keys from 6B303030 to 6B303035/ : /checksum mismatch at offset 0/;
    await assert.rejects(finder === 'read' ? read() : engine.compactRange(CF.default), { message });
    while (engine.damage.counts.replacedFiles === 0) await engine.settle();
    assert.deepEqual(engine.damage.lostRanges(), [{ cf: CF.default, start: 'k000', end: 'k005', file: path }]);
    await check(engine, FULL, finder);
    assert.ok((await disk.stat(path.replace('/db', '/db/lost+found'))) !== undefined);
    await engine.damage.acceptLoss(CF.default, [{ start: 'k000', end: 'k005' }]);
    await check(engine, new Map([...FULL].slice(5)), 'after the loss is accepted');
    await engine.close();
  });
}

it('corruption: loses nothing in a range that a newer file has deleted', async () => {
  const disk = new MemoryDisk();
  await overwrite(disk, await oneFile(disk), flipAt(40));
  const engine = await openOn(disk);
  await write(engine, (batch) => batch.deleteRange(CF.default, fromLatin1('k000'), fromLatin1('k003')));
  await scrub(engine);
  assert.deepEqual(
    engine.damage.lostRanges().map(({ start, end }) => [start, end]),
    [['k003', 'k005']],
  );
  await engine.close();
});

it('corruption: a mirrored file and its copy restore each other, and losing both stops the engine', async () => {
  // Windows cannot replace the file while the engine has it open.
  const disk = new MemoryDisk({ windows: true });
  const options = { mirroredFamily: CF.default };
  const path = await oneFile(disk, options);
  const good = await disk.readFile(path).then((bytes) => bytes.slice());
  for (const damaged of [path, `${path}.copy`]) {
    await overwrite(disk, damaged, flipAt(40));
    const engine = await openOn(disk, options);
    await check(engine, FULL, damaged);
    assert.deepEqual(await disk.readFile(damaged), good);
    await overwrite(disk, damaged, (bytes) => bytes.slice(0, 100));
    await scrub(engine);
    assert.deepEqual(await disk.readFile(damaged), good);
    await engine.close();
  }
  for (const damaged of [path, `${path}.copy`]) await overwrite(disk, damaged, flipAt(40));
  await assert.rejects(openOn(disk, options), { code: 'KV:Engine:MetadataLost' });
});

it('restoration: files that are put back one by one undo the loss, but no later write, deletion or repair', async () => {
  let restorations = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const random = new Prng(seed);
    const disk = new MemoryDisk({ windows: true });
    const options: Partial<LsmOptions> =
      seed % 2 === 0 ? { blobs: { mode: 'normal', minBytes: 40 } } : { transientFamily: CF.default };
    const model = new Map<string, string>();
    let engine = await openOn(disk, options);
    let round = 0;
    for (; round < 4; round++) {
      await writeRandomly(engine, model, random, round);
      if (round === 1) await engine.compactRange(CF.default);
    }
    await engine.close();
    const absent = (await disk.list('/db')).filter((name) => /\.(sst|blob)$/.test(name) && random.chance(0.5));
    for (const name of absent) await disk.rename(`/db/${name}`, `/${name}`);
    engine = await openOn(disk, options);
    for (const name of random.chance(0.5) ? absent : absent.reverse()) {
      await writeRandomly(engine, model, random, round++);
      if (random.chance(0.7)) await engine.compactRange(CF.default);
      if (engine.damage.lostRanges().length > 0) restorations++;
      await disk.rename(`/${name}`, `/db/${name}`);
      if (random.chance(0.3)) await engine.damage.restore();
      await engine.close();
      engine = await openOn(disk, options);
      await check(engine, model, `seed ${seed}, ${name} is back`);
    }
    assert.deepEqual(engine.damage.lostRanges(), [], `seed ${seed}`);
    await engine.close();
  }
  assert.ok(restorations > 40, `${restorations} restorations`);
});

it('restoration: a file that is put back after its loss was accepted is kept, but not used', async () => {
  const disk = new MemoryDisk();
  const path = await oneFile(disk);
  await disk.rename(path, '/away');
  let engine = await openOn(disk);
  const lost = engine.damage.lostRanges();
  assert.deepEqual(engine.damage.lostFiles(lost), [{ path, entriesMax: KEYS.length }]);
  await engine.damage.acceptLoss(CF.default, lost);
  await engine.close();
  await disk.link('/away', path);
  engine = await openOn(disk);
  await check(engine, new Map(), 'accepted');
  await engine.close();
  assert.deepEqual(await disk.readFile(path.replace('/db', '/db/lost+found')), await disk.readFile('/away'));
});

it('recovery: a manifest that has lost its end in one file, or a compaction without its output, costs nothing', async () => {
  for (const fault of [/MANIFEST/, /manifest/, /sst/]) {
    const disk = new MemoryDisk();
    const input = await oneFile(disk);
    await disk.link(input, '/input');
    let engine = await openOn(disk);
    await engine.compactRange(CF.default);
    await engine.close();
    const name = (await disk.list('/db')).find((one) => fault.test(one));
    await overwrite(disk, `/db/${name}`, (bytes) => bytes.slice(0, -32));
    if (fault.test(input)) await disk.link('/input', input);
    engine = await openOn(disk);
    assert.deepEqual(engine.damage.lostRanges(), []);
    await check(engine, FULL, `${name}`);
    await engine.close();
  }
});

for (const kind of ['SST', 'blob', 'ingested'] as const) {
  it(`misdirected write: intact bytes from another offset or file are never served: ${kind} file`, async () => {
    for (const from of kind === 'ingested' ? ['offset'] : ['offset', 'file', 'whole file']) {
      const disk = new MemoryDisk();
      const options = { blockBytes: 1, blobs: { mode: 'normal', minBytes: kind === 'blob' ? 8 : 1e6 } } as const;
      let engine = await openOn(disk, options);
      const valueFor = (key: string, age: string): Uint8Array => fromLatin1(`${key} ${age}`.padEnd(17_000));
      for (const age of ['old', 'new']) {
        const batch = new WriteBatch();
        const writer = await ExternalTableWriter.create(disk, `/${age}`, CF.default);
        for (const key of ['a', 'b']) {
          batch.put(CF.default, fromLatin1(key), valueFor(key, age));
          writer.add(fromLatin1(key), valueFor(key, age));
        }
        await writer.finish();
        if (kind === 'ingested') await engine.ingest([{ cf: CF.default, path: writer.path }]);
        else await write(engine, (target) => target.append(batch));
      }
      await engine.close();
      const [older, newer] = (await disk.list('/db')).filter((name) => name.endsWith(kind === 'blob' ? 'blob' : 'sst'));
      const old = Buffer.from(await disk.readFile(`/db/${older}`));
      const size = old.indexOf('b old') - old.indexOf('a old');
      const at = kind === 'blob' ? BLOB_HEADER_BYTES : 0;
      await overwrite(disk, `/db/${newer}`, (bytes) => {
        bytes.set(from === 'offset' ? bytes.slice(at + size, at + 2 * size) : old.subarray(at, at + size), at);
        return from === 'whole file' ? old : bytes;
      });
      engine = await openOn(disk, options);
      assert.equal((await get(engine, 'a'))?.trim(), 'lost', from);
      await scrub(engine);
      assert.equal((await get(engine, 'b'))?.trim(), from === 'whole file' ? 'lost' : 'b new', from);
      await engine.close();
    }
  });
}

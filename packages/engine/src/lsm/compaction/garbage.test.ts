import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fromLatin1 } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';

it('garbage: an SST file is compacted for its tombstones, unless they are few or a snapshot needs them', async () => {
  const engine = await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    level0CompactionTrigger: 100,
    tableBytes: 1 << 20,
    garbage: { tombstonesMin: 50, tombstonesPercent: 50, redundantMin: 1e9, redundantPercent: 100 },
  });
  const put = (i: number): void => {
    const batch = new WriteBatch();
    batch.put(CF.default, fromLatin1(`k${i}`), fromLatin1('v'));
    engine.write(batch);
  };
  const remove = (from: number, to: number): void => {
    const batch = new WriteBatch();
    for (let i = from; i < to; i++) batch.delete(CF.default, fromLatin1(`k${i}`));
    engine.write(batch);
  };
  const outcome = async (): Promise<readonly number[]> => {
    await engine.flush();
    await engine.settle();
    const { compactionReasons, tables } = engine.stats();
    return [compactionReasons[CF.default]?.garbage ?? 0, tables[CF.default]?.deletions ?? 0];
  };
  for (let i = 100; i < 300; i++) put(i);
  await engine.compactRange(CF.default);
  remove(100, 140);
  assert.deepEqual(await outcome(), [0, 40], 'too few');
  const snapshot = engine.snapshot();
  remove(140, 260);
  for (let i = 500; i < 700; i++) put(i);
  assert.deepEqual(await outcome(), [0, 160], 'too small a share');
  remove(260, 300);
  remove(500, 600);
  assert.deepEqual(await outcome(), [0, 300], 'a snapshot sees what they would remove');
  snapshot[Symbol.dispose]();
  assert.deepEqual(await outcome(), [1, 0]);
  using after = engine.snapshot();
  const found = await runRead(engine, after, () => [
    after.get(CF.default, fromLatin1('k599')),
    after.get(CF.default, fromLatin1('k600')),
  ]);
  assert.deepEqual(
    found.map((value) => value?.length),
    [undefined, 1],
  );
  await engine.close();
});

/** An engine that compacts only for garbage, and the bytes of its files by extension. */
async function openWithSizes(options: Partial<LsmOptions>) {
  const disk = new MemoryDisk();
  const engine = await LsmEngine.open({
    directory: '/db',
    disk,
    tasks: microtasks,
    level0CompactionTrigger: 100,
    ...options,
  });
  const write = (count: number, change: (batch: WriteBatch, i: number) => void): void => {
    const batch = new WriteBatch();
    for (let i = 0; i < count; i++) change(batch, i);
    engine.write(batch);
  };
  const bytesOf = async (extension: string): Promise<number> => {
    await engine.flush();
    await engine.collectGarbage();
    await engine.settle();
    // Obsolete files are deleted in the background.
    await setImmediate();
    let bytes = 0;
    for (const name of (await disk.list('/db')).filter((one) => one.endsWith(extension))) {
      const file = await disk.open(`/db/${name}`, 'read');
      bytes += await file.sizeBytes();
      await file.close();
    }
    return bytes;
  };
  return { engine, write, bytesOf };
}

it('garbage: a few deleted blob values among many small rows are reclaimed, after each deletion', async () => {
  const blobs = { mode: 'normal', minBytes: 100, compression: 'none' } as const;
  const { engine, write, bytesOf } = await openWithSizes({ blobs, tableBytes: 1 << 16 });
  const prefixes = ['n1-photo', 'n2-video', 'n3-audio'];
  write(1000, (batch, i) => batch.put(CF.default, fromLatin1(`n${i}`), fromLatin1('small')));
  for (const prefix of prefixes) {
    write(100, (batch, i) => batch.put(CF.default, fromLatin1(`${prefix}/${i}`), new Uint8Array(10_000)));
    await engine.flush();
  }
  await engine.compactRange(CF.default);
  for (const [done, prefix] of prefixes.entries()) {
    if (done === 2) write(100, (batch, i) => batch.delete(CF.default, fromLatin1(`${prefix}/${i}`)));
    else write(1, (batch) => batch.deleteRange(CF.default, fromLatin1(`${prefix}/`), fromLatin1(`${prefix}0`)));
    assert.equal(Math.round((await bytesOf('.blob')) / 1e6), 2 - done, prefix);
  }
  await engine.close();
});

it('garbage: a range deletion that is still in a memtable is reclaimed', async () => {
  const blobs = { mode: 'normal', minBytes: 100, compression: 'none' } as const;
  const { engine, write, bytesOf } = await openWithSizes({ blobs, tableBytes: 1 << 16 });
  write(1000, (batch, i) => batch.put(CF.default, fromLatin1(`name/${i}`), fromLatin1('small')));
  write(100, (batch, i) => batch.put(CF.default, fromLatin1(`photo/${i}`), new Uint8Array(10_000)));
  assert.ok((await bytesOf('.blob')) > 1e6);
  write(1, (batch) => batch.deleteRange(CF.default, fromLatin1('photo/'), fromLatin1('photo0')));
  await engine.collectGarbage();
  await engine.settle();
  assert.equal(engine.version.blobs.size, 0);
  await engine.close();
});

it('garbage: an idle engine merges overwritten values, and a busy one does not', async () => {
  const { engine, write, bytesOf } = await openWithSizes({ tableBytes: 1 << 12 });
  const sizes: number[] = [];
  for (let round = 0; round < 3; round++) {
    write(2000, (batch, i) => batch.put(CF.default, fromLatin1(`k${i}`), fromLatin1(`${(i * 7919 + round) ** 2}`)));
    sizes.push(await bytesOf('.sst'));
  }
  const [live = 0, , busy = 0] = sizes;
  assert.ok(busy > 2.5 * live, `${sizes}`);
  assert.ok((await bytesOf('.sst')) < 1.5 * live);
  await engine.close();
});

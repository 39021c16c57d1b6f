/**
 * Compaction GC on the LSM engine, with random transactional histories. Reads at or above the safe point must not
 * change, and garbage must be removed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import {
  decodeWriteRecord,
  encodeWriteRecord,
  isVisibleThroughFence,
  timestampOfKey,
  txnDataKey,
  userKeyOfDataKey,
  versionedKey,
  WRITE_DEFAULTS,
  type WriteRecord,
} from '@tessera/codec';
import {
  CF,
  type ColumnFamily,
  type EngineSnapshot,
  ExternalTableWriter,
  LsmEngine,
  type LsmOptions,
  runRead,
  WriteBatch,
} from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { MvccReader, MvccScan, pointGet, readViewOf } from '../mvcc/index.ts';
import { MODES, play } from '../txn/testing/history.ts';
import { policy as mvccPolicy, readMvccProperties } from './mvcc-policy.ts';

const key = (text: string): Uint8Array => txnDataKey(Buffer.from(text));

class Gc {
  safePoint = 0n;
  readonly engine: LsmEngine;

  private constructor(engine: LsmEngine) {
    this.engine = engine;
  }

  static async open(more: Partial<LsmOptions> = {}): Promise<Gc> {
    const settings = { safePoint: 0n };
    const engine = await LsmEngine.open({
      directory: '/db',
      disk: new MemoryDisk(),
      tasks: microtasks,
      automaticCompaction: false,
      blockBytes: 128,
      tableBytes: 512,
      memtableBytes: 1 << 20,
      policy: { module: mvccPolicy, settings: () => ({ safePoint: gc.safePoint, api: 'V1', nowSeconds: 0 }) },
      ...more,
    });
    const gc = new Gc(engine);
    gc.safePoint = settings.safePoint;
    return gc;
  }

  put(commitTs: bigint, dataKey: Uint8Array, write: WriteRecord, value?: Uint8Array): void {
    const batch = new WriteBatch();
    if (value !== undefined) batch.put(CF.default, versionedKey(dataKey, write.startTs), value);
    batch.put(CF.write, versionedKey(dataKey, commitTs), encodeWriteRecord(write));
    this.engine.write(batch);
  }

  async compactAll(): Promise<void> {
    // Values are deleted by the compaction of the write CF, so the default CF must be compacted afterwards.
    for (let i = 0; i < 2; i++) for (const cf of [CF.write, CF.default] as const) await this.engine.compactRange(cf);
  }

  /** Every version that is stored, as `key@ts kind`. */
  async versions(): Promise<string[]> {
    using snapshot = this.engine.snapshot();
    return await runRead(this.engine, snapshot, () => {
      using cursor = snapshot.iterator(CF.write);
      const found: string[] = [];
      for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
        const { kind } = decodeWriteRecord(cursor.value().slice());
        const dataKey = cursor.key().slice(0, -8);
        found.push(`${Buffer.from(userKeyOfDataKey(dataKey))}@${timestampOfKey(cursor.key())} ${kind}`);
      }
      return found;
    });
  }

  async values(): Promise<number> {
    using snapshot = this.engine.snapshot();
    return await runRead(this.engine, snapshot, () => {
      using cursor = snapshot.iterator(CF.default);
      let count = 0;
      for (cursor.seekToFirst(); cursor.valid; cursor.next()) count++;
      return count;
    });
  }
}

const record = (kind: WriteRecord['kind'], startTs: bigint, more: Partial<WriteRecord> = {}): WriteRecord => ({
  ...WRITE_DEFAULTS,
  kind,
  startTs,
  ...more,
});
const short = { shortValue: Buffer.from('v') };

test('mvcc filter: keeps what is above the safe point and the newest put below it, with their values', async () => {
  const gc = await Gc.open();
  const long = new Uint8Array(300);
  gc.put(2n, key('a'), record('put', 1n), long);
  gc.put(4n, key('a'), record('put', 3n), long);
  gc.put(5n, key('a'), record('rollback', 5n));
  gc.put(7n, key('a'), record('lock', 6n));
  gc.put(20n, key('a'), record('put', 19n), long);
  gc.put(21n, key('a'), record('rollback', 21n));
  gc.put(3n, key('b'), record('put', 2n, short));
  gc.put(9n, key('b'), record('delete', 8n));
  gc.put(4n, key('c'), record('put', 3n, short));
  gc.put(30n, key('c'), record('delete', 29n));
  // Exactly at the boundary.
  gc.put(9n, key('d'), record('put', 8n, short));
  gc.put(10n, key('d'), record('put', 9n, short));
  gc.put(11n, key('d'), record('put', 10n, short));
  await gc.engine.flush();
  gc.safePoint = 10n;
  await gc.compactAll();
  const left = ['a@21 rollback', 'a@20 put', 'a@4 put', 'c@30 delete', 'c@4 put', 'd@11 put', 'd@10 put'];
  assert.deepEqual(await gc.versions(), left);
  assert.equal(await gc.values(), 2);
  await gc.engine.close();
});

test('mvcc filter: removed values count as garbage in their blob files, which are emptied and deleted', async () => {
  const blobs = { mode: 'normal', minBytes: 200, compression: 'none', discardableRatio: 0.4 } as const;
  const gc = await Gc.open({ blobs, automaticCompaction: true, level0CompactionTrigger: 100 });
  const textOf = (i: number, startTs: bigint): Uint8Array => Buffer.from(`${i}@${startTs}`.padEnd(300, '.'));
  const keys = Array.from({ length: 40 }, (_, i) => key(`k${String(i).padStart(2, '0')}`));
  for (let round = 0n; round < 4n; round++) {
    const startTs = round * 10n + 1n;
    for (const [i, dataKey] of keys.entries())
      gc.put(startTs + 1n, dataKey, record('put', startTs), textOf(i, startTs));
    await gc.engine.flush();
  }
  await gc.compactAll();
  const full = gc.engine.stats().blobs;
  assert.deepEqual(
    [await gc.values(), full.files > 0],
    [160, true],
    'nothing is collected before the safe point advances',
  );
  assert.ok(full.liveBytes > 160 * 300);

  gc.safePoint = 35n;
  await gc.compactAll();
  await gc.engine.settle();
  assert.equal(await gc.values(), 40);
  const { blobs: left } = gc.engine.stats();
  assert.ok(left.liveBytes > 40 * 300 && left.liveBytes < 41 * 400, `${left.liveBytes} bytes are live`);
  assert.ok(left.sizeBytes < full.sizeBytes / 2, `${left.sizeBytes} of ${full.sizeBytes} bytes are left`);
  using snapshot = gc.engine.snapshot();
  for (const [i, dataKey] of keys.entries()) {
    const value = await runRead(gc.engine, snapshot, () => snapshot.get(CF.default, versionedKey(dataKey, 31n)));
    assert.deepEqual(Buffer.from(value ?? []), textOf(i, 31n));
  }
  snapshot[Symbol.dispose]();
  await gc.engine.close();
});

test('mvcc filter: a delete and its older version are removed while a snapshot is live, which still reads them', async () => {
  const gc = await Gc.open();
  gc.put(3n, key('k'), record('put', 2n, short));
  await gc.engine.compactRange(CF.write);
  gc.put(5n, key('k'), record('delete', 4n));
  await gc.engine.flush();
  gc.safePoint = 10n;
  const snapshot = gc.engine.snapshot();
  await gc.compactAll();
  assert.deepEqual(await gc.versions(), []);
  const seen = await runRead(
    gc.engine,
    snapshot,
    () => snapshot.get(CF.write, versionedKey(key('k'), 3n)) !== undefined,
  );
  assert.equal(seen, true);
  snapshot[Symbol.dispose]();
  await gc.engine.close();
});

test('mvcc filter: a record invalidated by its GC fence hides older versions, as a delete does', async () => {
  const gc = await Gc.open();
  gc.put(3n, key('k'), record('put', 2n, short));
  gc.put(5n, key('k'), record('put', 4n, { ...short, gcFence: 7n, hasOverlappedRollback: true }));
  gc.put(6n, key('open'), record('put', 4n, { ...short, gcFence: 0n, hasOverlappedRollback: true }));
  gc.safePoint = 10n;
  await gc.compactAll();
  assert.deepEqual(await gc.versions(), ['open@6 put']);
  await gc.engine.close();
});

test('mvcc filter: keeps keys and records that it does not recognize', async () => {
  const gc = await Gc.open();
  const batch = new WriteBatch();
  batch.put(CF.write, Buffer.from('short'), Buffer.from('x'));
  batch.put(CF.write, Buffer.from('zlonger than eight'), Buffer.from('?'));
  batch.put(CF.write, Buffer.from('zlonger than nine '), new Uint8Array(0));
  gc.engine.write(batch);
  gc.safePoint = 1n << 63n;
  await gc.engine.compactRange(CF.write);
  using snapshot = gc.engine.snapshot();
  const keys = ['short', 'zlonger than eight', 'zlonger than nine '].map((text) => Buffer.from(text));
  const found = await runRead(gc.engine, snapshot, () => snapshot.multiGet(CF.write, keys));
  assert.equal(found.filter((value) => value !== undefined).length, 3);
  await gc.engine.close();
});

test('mvcc properties: describe the contents of an SST file, and garbage alone triggers a compaction', async () => {
  const gc = await Gc.open({
    automaticCompaction: true,
    garbage: { tombstonesMin: 1e9, tombstonesPercent: 100, redundantMin: 100, redundantPercent: 20 },
  });
  for (let ts = 1n; ts <= 300n; ts += 1n) gc.put(ts * 2n, key(`k${ts % 3n}`), record('put', ts * 2n - 1n, short));
  await gc.engine.flush();
  const [properties] = await gc.engine.tableProperties(CF.write);
  assert.deepEqual(readMvccProperties(properties ?? new Map()), {
    minTs: 2n,
    maxTs: 600n,
    rows: 3,
    puts: 300,
    deletes: 0,
    versions: 300,
    maxRowVersions: 100,
    safePoint: 0n,
  });
  await gc.engine.collectGarbage();
  await gc.engine.settle();
  assert.equal((await gc.versions()).length, 300);
  gc.safePoint = 500n;
  await gc.engine.collectGarbage();
  await gc.engine.settle();
  assert.equal((await gc.versions()).length, 53);
  const [after] = await gc.engine.tableProperties(CF.write);
  assert.equal(readMvccProperties(after ?? new Map())?.safePoint, 500n);
  const files = [...gc.engine.version.files()].map((file) => file.number);
  await gc.engine.collectGarbage();
  await gc.engine.settle();
  assert.deepEqual(
    [...gc.engine.version.files()].map((file) => file.number),
    files,
  );
  await gc.engine.close();
});

type Rows = readonly (readonly [string, string])[];

async function readAt(engine: LsmEngine, snapshot: EngineSnapshot, keys: readonly string[], ts: bigint): Promise<Rows> {
  return await runRead(engine, snapshot, () => {
    using reader = new MvccReader(snapshot);
    const view = readViewOf(undefined, ts);
    const rows: [string, string][] = [];
    using scan = new MvccScan(reader, view, {});
    while (scan.next()) rows.push([String(Buffer.from(userKeyOfDataKey(scan.key))), String(Buffer.from(scan.value))]);
    const gets = keys.flatMap((text) => {
      const found = pointGet(reader, key(text), view);
      return found === undefined ? [] : [[text, String(Buffer.from((found as { value: Uint8Array }).value))]];
    });
    assert.deepEqual(gets, rows, `point gets and scan agree at ${ts}`);
    return rows;
  });
}

/**
 * Writes a history's records, oldest first, to randomly split SST files, and then compacts random ranges, with and
 * without a snapshot.
 */
async function collectHistory(seed: number): Promise<number> {
  const random = new Prng(seed);
  const { store } = play(seed, MODES, true);
  const records: { ts: bigint; dataKey: Uint8Array; write: WriteRecord; value: Uint8Array | undefined }[] = [];
  {
    using source = store.engine.snapshot();
    using cursor = source.iterator(CF.write);
    for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
      const dataKey = cursor.key().slice(0, -8);
      const write = decodeWriteRecord(cursor.value().slice());
      const value = source.get(CF.default, versionedKey(dataKey, write.startTs));
      records.push({ ts: timestampOfKey(cursor.key()), dataKey, write, value: value?.slice() });
    }
  }
  records.sort((a, b) => (a.ts < b.ts ? -1 : a.ts > b.ts ? 1 : 0));
  const gc = await Gc.open({ tableBytes: random.pick([256, 1024]), level0CompactionTrigger: random.pick([1, 4]) });
  for (const { ts, dataKey, write, value } of records) {
    gc.put(ts, dataKey, write, write.kind === 'put' ? value : undefined);
    if (random.chance(0.05)) await gc.engine.flush();
    if (random.chance(0.02)) await gc.engine.compactRange(CF.write);
  }
  const keys = [...new Set(records.map(({ dataKey }) => String(Buffer.from(userKeyOfDataKey(dataKey)))))].sort();
  const last = records.at(-1)?.ts ?? 1n;
  const timestamps = Array.from({ length: 12 }, () => BigInt(random.int(1, 1000)) * (last / 1000n + 1n));
  const before = gc.engine.snapshot();
  const expected = new Map<bigint, Rows>();
  for (const ts of [...timestamps, last]) expected.set(ts, await readAt(gc.engine, before, keys, ts));
  const original = new Map(expected);
  const isLive = !random.chance(0.5);
  if (!isLive) before[Symbol.dispose]();
  for (let round = 0; round < 3; round++) {
    gc.safePoint = (last * BigInt(random.int(0, 1100))) / 1000n;
    const [from, to] = [random.pick(keys), random.pick(keys)].sort() as [string, string];
    await gc.engine.compactRange(CF.write, key(from), key(to));
    const now = gc.engine.snapshot();
    for (const [ts, rows] of expected) {
      if (ts >= gc.safePoint)
        assert.deepEqual(await readAt(gc.engine, now, keys, ts), rows, `at ${ts} over ${gc.safePoint}`);
      else expected.delete(ts);
    }
    now[Symbol.dispose]();
  }
  await gc.compactAll();
  await checkNoGarbage(gc);
  for (const [ts, rows] of isLive ? original : [])
    assert.deepEqual(await readAt(gc.engine, before, keys, ts), rows, `an older snapshot at ${ts}`);
  before[Symbol.dispose]();
  await gc.engine.close();
  return records.length;
}

async function checkNoGarbage(gc: Gc): Promise<void> {
  using snapshot = gc.engine.snapshot();
  await runRead(gc.engine, snapshot, () => {
    using cursor = snapshot.iterator(CF.write);
    let last = '';
    let values = 0;
    for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
      const write = decodeWriteRecord(cursor.value().slice());
      if (write.kind === 'put' && write.shortValue === undefined) values++;
      if (timestampOfKey(cursor.key()) > gc.safePoint) continue;
      const user = Buffer.from(cursor.key().slice(0, -8)).toString('latin1');
      assert.notEqual(user, last, 'one version at or below the safe point');
      assert.equal(write.kind, 'put');
      assert.ok(isVisibleThroughFence(write, gc.safePoint));
      last = user;
    }
    using defaults = snapshot.iterator(CF.default);
    let stored = 0;
    for (defaults.seekToFirst(); defaults.valid; defaults.next()) stored++;
    assert.equal(stored, values, 'values are those of the records that are left');
  });
}

test('mvcc filter: random histories: reads at or above the safe point stay the same, garbage is gone', async () => {
  let records = 0;
  for (let seed = 1; seed <= 10; seed++) {
    try {
      records += await collectHistory(seed);
    } catch (cause) {
      throw new Error(`seed ${seed}`, { cause });
    }
  }
  assert.ok(records > 500, `${records} records`);
});

for (const seed of [1, 2, 3]) {
  test(`mvcc filter: merges of the newest files of level 0 bring back no older version, seed ${seed}`, async () => {
    const random = new Prng(seed);
    const gc = await Gc.open({ automaticCompaction: true, blockBytes: 1024, tableBytes: 8192, compression: ['none'] });
    const keys = Array.from({ length: 20 }, (_, i) => `k${100 + i}`);
    const model = new Map<string, string>();
    let ts = 0n;
    const change = (name: string, value: string | undefined): void => {
      ts += 2n;
      const bytes = value === undefined ? undefined : Buffer.from(value);
      if (bytes === undefined) gc.put(ts, key(name), record('delete', ts - 1n));
      else if (bytes.length > 255) gc.put(ts, key(name), record('put', ts - 1n), bytes);
      else gc.put(ts, key(name), record('put', ts - 1n, { shortValue: bytes }));
      if (value === undefined) model.delete(name);
      else model.set(name, value);
    };
    // Rows of the future make the base level large, and are invisible to reads.
    const future = record('put', 9999n, { shortValue: new Uint8Array(250) });
    for (let i = 0; i < 500; i++) gc.put(10_000n, key(`${random.pick(keys)}/${i}`), future);
    for (const name of keys) change(name, 'first');
    await gc.compactAll();
    let partialMerges = 0;
    for (let round = 0; round < 30; round++) {
      gc.safePoint = ts;
      const expected = [...model].sort();
      for (let left = random.pick([2, 2, 2, 2, 2, 150]); left > 0; left--)
        change(random.pick(keys), random.chance(0.3) ? undefined : `${round}`.padEnd(random.pick([250, 300])));
      const oldest = gc.engine.version.level(CF.write, 0)[2];
      await gc.engine.flush();
      await gc.engine.settle();
      if (oldest !== undefined && gc.engine.version.level(CF.write, 0).includes(oldest)) partialMerges++;
      using snapshot = gc.engine.snapshot();
      assert.deepEqual(await readAt(gc.engine, snapshot, keys, gc.safePoint), expected);
      assert.deepEqual(await readAt(gc.engine, snapshot, keys, ts), [...model].sort());
    }
    assert.ok(partialMerges > 0);
    gc.safePoint = 20_000n;
    await gc.compactAll();
    await checkNoGarbage(gc);
    await gc.engine.close();
  });
}

/** The versions of a deleted key and of an overwritten key, with long values, as sorted entries of both CFs. */
function uncollectedEntries(): { cf: ColumnFamily; key: Uint8Array; value: Uint8Array }[] {
  const encoded = (kind: 'put' | 'delete', startTs: bigint) => encodeWriteRecord(record(kind, startTs)).slice();
  const put = (text: string, startTs: bigint) => [
    { cf: CF.default, key: versionedKey(key(text), startTs), value: Buffer.from(`${text}@${startTs}`.padEnd(300)) },
    { cf: CF.write, key: versionedKey(key(text), startTs + 1n), value: encoded('put', startTs) },
  ];
  return [
    { cf: CF.write, key: versionedKey(key('deleted'), 21n), value: encoded('delete', 20n) },
    ...put('deleted', 10n),
    ...put('overwritten', 20n),
    ...put('overwritten', 10n),
  ];
}

// The leader has not collected the versions that this replica is collecting, so its Raft snapshot brings them back.
for (const size of ['small', 'large']) {
  test(`mvcc filter: a ${size} Raft snapshot that is installed at any step of a compaction keeps its visible data`, async () => {
    const entries = uncollectedEntries();
    const families = [CF.default, CF.write] as const;
    const [start, end] = [key('a'), key('z')];
    const files = families.map((cf) => ({ cf, path: `/snapshot-${cf}` }));
    let steps = 0;
    for (let isFinished = false; !isFinished; steps += 1 + (steps >> 1)) {
      const disk = new MemoryDisk();
      const gc = await Gc.open({ disk });
      const { engine } = gc;
      const replaceRange = (rows: typeof entries): void => {
        const batch = new WriteBatch();
        for (const cf of families) batch.deleteRange(cf, start, end);
        for (const row of rows) batch.put(row.cf, row.key, row.value);
        engine.write(batch);
      };
      for (const { cf, path } of files) {
        const writer = await ExternalTableWriter.create(disk, path, cf);
        for (const row of entries) if (row.cf === cf) writer.add(row.key, row.value);
        await writer.finish();
      }
      replaceRange(entries);
      await engine.flush();
      gc.safePoint = 30n;
      let isCompacted = false;
      const compaction = engine.compactRange(CF.write).then(() => (isCompacted = true));
      for (let step = 0; step < steps && !isCompacted; step++) await undefined;
      isFinished = isCompacted;

      if (size === 'small') replaceRange(entries);
      else {
        replaceRange([]);
        await engine.flush();
        for (const cf of families) await engine.deleteFilesInRange(cf, start, end);
        replaceRange([]);
        await engine.ingest(files);
      }
      await compaction;

      for (const isCollected of [false, true]) {
        if (isCollected) await gc.compactAll();
        using snapshot = engine.snapshot();
        const rows = await readAt(engine, snapshot, ['deleted', 'overwritten'], 30n);
        assert.deepEqual(rows, [['overwritten', 'overwritten@20'.padEnd(300)]], `after ${steps} steps`);
      }
      assert.deepEqual([await gc.versions(), await gc.values()], [['overwritten@21 put'], 1]);
      await engine.close();
      assert.ok(steps < 10_000, 'the compaction runs in microtasks');
    }
    assert.ok(steps > 20, 'the installation was tried in the middle of the compaction');
  });
}

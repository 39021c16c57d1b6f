import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, Prng, utf8 } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, type EngineSnapshot, runRead } from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

const KEYS = 40;
/** Encodes an eight-byte timestamp suffix that sorts newest first. */
const versionOf = (key: number, ts: number): Uint8Array =>
  utf8(`k${String(key).padStart(3, '0')}/${String(99_999_999 - ts)}`);
const PREFIX_BYTES = 5;

async function open(): Promise<LsmEngine> {
  const disk = new MemoryDisk();
  const options = { blockBytes: 256, tableBytes: 2048, versionedFamilies: [CF.write], automaticCompaction: false };
  return await LsmEngine.open({ directory: '/db', disk, tasks: microtasks, ...options });
}

function byIterator(snapshot: EngineSnapshot, key: Uint8Array): string | undefined {
  using iterator = snapshot.iterator(CF.write);
  iterator.seek(key);
  const found = iterator.valid ? latin1(iterator.key()) : '';
  return found.startsWith(latin1(key, 0, PREFIX_BYTES)) ? `${found}=${latin1(iterator.value())}` : undefined;
}

function byLook(snapshot: EngineSnapshot, key: Uint8Array, end?: Uint8Array): string | undefined {
  const found = snapshot.nearest?.(CF.write, key, PREFIX_BYTES, end);
  return found && `${latin1(found.key())}=${latin1(found.value())}`;
}

test('nearest: matches an iterator across memtables and all levels, with deleted versions', async () => {
  const random = new Prng(11);
  const engine = await open();
  const old: EngineSnapshot[] = [];
  let ts = 0;
  for (let round = 0; round < 12; round++) {
    const batch = new WriteBatch();
    for (let i = 0; i < 60; i++) {
      const key = random.int(0, KEYS);
      if (random.chance(0.8)) batch.put(CF.write, versionOf(key, ++ts), utf8(`v${ts}`));
      else batch.delete(CF.write, versionOf(key, random.int(0, ts + 1)));
    }
    if (round === 7) batch.deleteRange(CF.write, versionOf(10, 0).subarray(0, 4), versionOf(13, 0).subarray(0, 4));
    engine.write(batch);
    if (round % 4 === 1) old.push(engine.snapshot());
    if (round % 2 === 0) await engine.flush();
    if (round === 5) await engine.compactRange(CF.write);
    for (const snapshot of [engine.snapshot(), ...old]) {
      for (let i = 0; i < 40; i++) {
        const [number, at] = [random.int(0, KEYS + 1), random.int(0, ts + 2)];
        const key = versionOf(number, at);
        const expected = await runRead(engine, snapshot, () => byIterator(snapshot, key));
        assert.equal(await runRead(engine, snapshot, () => byLook(snapshot, key)), expected, latin1(key));
        const end = versionOf(number, random.int(Math.max(0, at - 60), at + 1));
        const before = await runRead(engine, snapshot, () => byLook(snapshot, key, end));
        const mayLack = expected !== undefined && expected >= latin1(end);
        assert.ok(before === expected || (mayLack && before === undefined), `${latin1(key)} to ${latin1(end)}`);
      }
      if (!old.includes(snapshot)) snapshot[Symbol.dispose]();
    }
  }
  for (const snapshot of old) snapshot[Symbol.dispose]();
  await engine.close();
});

test('nearest: the bloom filter skips SST files without any version of the key', async () => {
  const engine = await open();
  for (let round = 0; round < 4; round++) {
    const batch = new WriteBatch();
    for (let key = round; key < KEYS; key += 4) batch.put(CF.write, versionOf(key, round), utf8('v'));
    engine.write(batch);
    await engine.flush();
  }
  using snapshot = engine.snapshot();
  const look = (key: number): unknown => runRead(engine, snapshot, () => byLook(snapshot, versionOf(key, 9)));
  for (let key = 0; key < KEYS; key++) await look(key);
  const before = readCounts.blocksUsed;
  for (let key = 0; key < KEYS; key++) assert.notEqual(await look(key), undefined);
  const used = readCounts.blocksUsed - before;
  assert.ok(used < KEYS * 1.2, `${used} blocks for ${KEYS} keys`);
  await engine.close();
});

test('nearest: an SST file whose versions are all past the end is not read', async () => {
  const engine = await open();
  const batch = new WriteBatch();
  for (let key = 0; key < KEYS; key++) batch.put(CF.write, versionOf(key, 100 + key), utf8('v'));
  engine.write(batch);
  await engine.flush();
  using snapshot = engine.snapshot();
  const newest = 100 + KEYS - 1;
  const look = (key: number, after: number): unknown =>
    runRead(engine, snapshot, () => byLook(snapshot, versionOf(key, 999), versionOf(key, after)));
  const before = readCounts.blocksUsed;
  for (let key = 0; key < KEYS; key++) assert.equal(await look(key, newest), undefined);
  assert.equal(readCounts.blocksUsed, before);
  assert.notEqual(await look(KEYS - 1, newest - 1), undefined);
  await engine.close();
});

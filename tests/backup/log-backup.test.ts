/**
 * Point-in-time recovery from a full backup and a log backup. Another database can be restored to any timestamp, and
 * corrupt or missing files are reported.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import {
  backup,
  checkLog,
  cipherOfKey,
  flushLog,
  logTasks,
  PairLoader,
  pauseLog,
  readLog,
  restore,
  restoreChain,
  restoreLog,
  resumeLog,
  startLog,
  stopLog,
  truncateLog,
} from '@tessera/backup';
import { Prng, silentLogger, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { openEmbedded } from '@tessera/embedded';
import { createNodeEnv } from '@tessera/env/node';
import { openStorage, StorageError, storageOf } from '@tessera/external-storage';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { PD } from '@tessera/proto/pdpb';
import { pairsAt, writeHistory } from '../support/history.ts';
import { makeKeyspace } from '../support/keyspaces.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-log-'));
const open: Client[] = [];
after(async () => {
  for (const one of open) await one.close();
  rmSync(root, { recursive: true, force: true });
});
const env = createNodeEnv({ log: silentLogger });

function placeAt(name: string) {
  const place = storageOf(join(root, name));
  return { place, storage: openStorage(env, place), random: env.random };
}

async function openDb(name: string, apiVersion: 1 | 2 = 1): Promise<Client> {
  const db = await openEmbedded(join(root, name), {
    apiVersion,
    storeConfig: {
      'coprocessor.region-max-size': '24KB',
      'coprocessor.region-split-size': '12KB',
      'raftstore.split-region-check-tick-interval': '200ms',
      'raftstore.region-split-check-diff': '4KB',
      'log-backup.max-flush-interval': '300ms',
      'log-backup.min-ts-interval': '200ms',
    },
  });
  open.push(db);
  return db;
}

test('log backup: restores any timestamp since the full backup, across splits, a pause and a restart', async () => {
  const random = new Prng(5);
  const cipher = cipherOfKey(new Uint8Array(32).fill(7));
  let source = await openDb('source');
  await writeHistory(source, random, 3);
  const log = { ...placeAt('log'), cipher };
  await startLog(source, { ...log, name: 'all' });
  await assert.rejects(startLog(source, { ...placeAt('other'), name: 'two' }), /"all" is already running/);
  await writeHistory(source, random, 3);
  const full = placeAt('full');
  const { meta } = await backup(source, full);
  const from = meta.endVersion as bigint;
  const moments: { readonly ts: bigint; readonly pairs: readonly string[] }[] = [];
  const note = async (): Promise<void> => {
    await writeHistory(source, random, 3);
    const ts = await source.pd.getTimestamp();
    moments.push({ ts, pairs: await pairsAt(source, ts) });
  };
  // Splits by size may come too late on a fast machine.
  await source.pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8('key-4'))], retryLimit: 10 });
  await note();
  await pauseLog(source);
  await note();
  await resumeLog(source);
  await source.close();
  source = await openDb('source');
  await note();
  const flushed = await flushLog(source);
  // `br log status` shows this key.
  const [shown] = (await source.pd.call(MetaStorage.Get, { key: utf8('/tidb/br-stream/storage-checkpoint/all/1') }))
    .kvs;
  assert.ok(shown !== undefined && Buffer.from(shown.value).readBigUInt64BE() >= flushed.checkpoint);
  const { checkpoint } = await stopLog(source);
  const last = moments.at(-1);
  assert.ok(last !== undefined && checkpoint >= last.ts);
  assert.deepEqual(await logTasks(source), []);
  const read = await readLog(log.storage);
  assert.deepEqual(await checkLog(log.storage, read, cipher), []);
  assert.ok(
    new Set(read.flushes.flatMap(({ cachedParts = [] }) => cachedParts.map(({ info }) => info.regionId))).size > 1,
    'regions were split',
  );

  for (const [i, { ts, pairs }] of moments.entries()) {
    const target = await openDb(`target-${i}`);
    await restore(target, full);
    await restoreLog(target, { ...log, from, to: ts });
    assert.deepEqual(await pairsAt(target), pairs, `moment ${i}`);
  }
  await assert.rejects(restoreLog(source, { ...log, from, to: checkpoint * 2n }), /complete up to/);
  await truncateLog(log.storage, moments[1]?.ts ?? 0n);
  assert.deepEqual((await readLog(log.storage)).flaws, []);
  await assert.rejects(restoreLog(source, { ...log, from, to: last.ts }), /the log .* starts at/);
});

test('log backup: restores API V2 raw data to a timestamp, without the transactional data', async () => {
  const source = await openDb('raw-source', 2);
  const random = new Prng(9);
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const key = `raw-${random.int(0, 200)}`;
      if (random.chance(0.2)) await source.raw.delete(key);
      else await source.raw.put(key, `${random.u32()}`.repeat(random.chance(0.1) ? 200 : 2));
    }
    await writeHistory(source, random, 1);
  };
  const pairsOf = async (db: Client): Promise<string[]> => {
    const found: string[] = [];
    for await (const { key, value } of db.raw.scan({})) found.push(`${Buffer.from(key)}=${Buffer.from(value)}`);
    return found;
  };
  await write(40);
  const log = placeAt('raw-log');
  await startLog(source, { ...log, name: 'all' });
  await write(40);
  const full = placeAt('raw-full');
  await backup(source, { ...full, raw: true });
  const moments: { readonly ts: bigint; readonly pairs: readonly string[] }[] = [];
  for (let i = 0; i < 2; i++) {
    await write(60);
    const pairs = await pairsOf(source);
    // Later raw writes have timestamps above the checkpoint.
    moments.push({ ts: (await flushLog(source)).checkpoint, pairs });
  }
  await write(20);
  await stopLog(source);
  for (const [i, { ts, pairs }] of moments.entries()) {
    const target = await openDb(`raw-target-${i}`, 2);
    await restoreChain(target, { backups: [full], log, to: ts });
    assert.deepEqual(await pairsOf(target), pairs, `moment ${i}`);
    assert.deepEqual(await pairsAt(target), []);
  }
});

test('log backup: a keyspace is restored into the keyspace of the restoring client, and other keyspaces are omitted', async () => {
  const sourceDb = await openDb('keyspace-source', 2);
  await using other = await makeKeyspace(sourceDb, 'other');
  await using source = await makeKeyspace(sourceDb, 'shop');
  const targetDb = await openDb('keyspace-target', 2);
  await using target = await makeKeyspace(targetDb, 'shop');
  await using bystander = await makeKeyspace(targetDb, 'bystander');
  const log = placeAt('keyspace-log');
  await startLog(source, { ...log, name: 'all' });
  // The keyspace is still empty, so only the backup's metadata identifies it.
  const full = placeAt('keyspace-full');
  await backup(source, full);
  await writeHistory(other, new Prng(12), 2);
  await writeHistory(source, new Prng(13), 3);
  const { checkpoint: to } = await stopLog(source);
  await restoreChain(target, { backups: [full], log, to });
  const pairs = await pairsAt(source, to);
  assert.ok(pairs.length > 0);
  assert.deepEqual(await pairsAt(target, to), pairs);
  assert.deepEqual(await pairsAt(bystander), []);
});

test('log backup: includes ingested SST files from their ingestion time, with versions older than the log', async () => {
  const old = await openDb('tables-old');
  await writeHistory(old, new Prng(3), 4);
  const older = placeAt('tables-older');
  await backup(old, older);
  const source = await openDb('tables-source');
  const log = placeAt('tables-log');
  await startLog(source, { ...log, name: 'all' });
  const full = placeAt('tables-full');
  const from = (await backup(source, full)).meta.endVersion as bigint;
  const moments: { readonly ts: bigint; readonly pairs: readonly string[] }[] = [];
  const note = async (): Promise<void> => {
    const ts = await source.pd.getTimestamp();
    moments.push({ ts, pairs: await pairsAt(source, ts) });
  };
  await writeHistory(source, new Prng(4), 1);
  await note();
  await restore(source, { ...older, allowNonEmpty: true });
  await note();
  const loader = new PairLoader(source);
  await loader.load(Array.from({ length: 300 }, (_, i) => ({ key: utf8(`loaded-${i}`), value: utf8(`${i}`) })));
  loader.close();
  await note();
  await assert.rejects(restoreLog(source, { ...log, from, to: from }), /"all" runs in this cluster/);
  await pauseLog(source);
  await assert.rejects(restore(source, { ...older, allowNonEmpty: true }), /"all" is paused: resume it first/);
  await resumeLog(source);
  const { checkpoint } = await stopLog(source);
  assert.ok(checkpoint >= (moments.at(-1)?.ts ?? 0n));
  assert.deepEqual(await checkLog(log.storage, await readLog(log.storage), undefined), []);
  assert.equal(new Set(moments.map(({ pairs }) => pairs.length)).size, 3);
  for (const [i, { ts, pairs }] of moments.entries()) {
    const target = await openDb(`tables-target-${i}`);
    await restore(target, full);
    await restoreLog(target, { ...log, from, to: ts });
    assert.deepEqual(await pairsAt(target), pairs, `moment ${i}`);
  }
});

test('log backup: corrupt, truncated or missing files are reported by name', async () => {
  const source = await openDb('damaged');
  const log = placeAt('damaged-log');
  await startLog(source, { ...log, name: 'all' });
  const from = await source.pd.getTimestamp();
  // The last flush happens when the log backup stops.
  for (let i = 0; (await readLog(log.storage)).flushes.length < 3; i++) {
    await writeHistory(source, new Prng(i), 1);
    await new Promise((resolve) => setTimeout(resolve, 400));
  }
  const { checkpoint: to } = await stopLog(source);
  const { flushes } = await readLog(log.storage);
  const paths = flushes.flatMap(({ files }) => files.map(({ path }) => join(root, 'damaged-log', path)));
  const metas = flushes.map(({ name }) => join(root, 'damaged-log', name));
  assert.ok(paths.length >= 3 && metas.length >= 3, `${paths.length} files`);
  const change = async (path: string, work: (bytes: Buffer) => Buffer | undefined, flaw: RegExp): Promise<void> => {
    const bytes = readFileSync(path);
    const changed = work(Buffer.from(bytes));
    if (changed === undefined) rmSync(path);
    else writeFileSync(path, changed);
    const flaws = await checkLog(log.storage, await readLog(log.storage), undefined);
    assert.deepEqual(
      flaws.map(({ name }) => join(root, 'damaged-log', name)),
      [path],
    );
    assert.match(flaws[0]?.flaw ?? '', flaw);
    await assert.rejects(restoreLog(source, { ...log, from, to }), (error: Error) =>
      error.message.includes(path.slice(path.lastIndexOf('/') + 1)),
    );
    writeFileSync(path, bytes);
  };
  const flip = (bytes: Buffer): Buffer => {
    const at = bytes.length >> 1;
    bytes[at] = (bytes[at] ?? 0) ^ 1;
    return bytes;
  };
  const half = (bytes: Buffer): Buffer => bytes.subarray(0, bytes.length >> 1);
  await change(paths[0] ?? '', flip, /damaged|corrupt/);
  await change(paths[1] ?? '', half, /it ends at byte/);
  await change(paths[2] ?? '', () => undefined, /not there|missing/);
  await change(metas[0] ?? '', flip, /damaged|corrupt/);
  await change(metas[1] ?? '', half, /corrupt/);
  for (const path of [metas[0], metas.at(-1)]) await change(path ?? '', () => undefined, /not there|missing/);
  // A store writes the last two files during a listing, which may therefore contain one of them or neither.
  for (const late of [metas.slice(-2), metas.slice(-2, -1)]) {
    const { flaws } = await readLog({
      kind: 'local',
      url: '',
      write: async () => {},
      remove: async () => {},
      read: async (name) => await log.storage.read(name),
      exists: async (name) => await log.storage.exists(name),
      list: async (prefix) =>
        (await log.storage.list(prefix)).filter(({ name }) => !late.includes(join(root, 'damaged-log', name))),
    });
    assert.deepEqual(flaws, [], 'a running log backup is complete');
  }
  await restoreLog(source, { ...log, from, to });
});

test('log backup: restores from read-only storage', async (t) => {
  const source = await openDb('kept-source');
  const [log, full] = [placeAt('kept-log'), placeAt('kept-full')];
  await startLog(source, { ...log, name: 'all' });
  await backup(source, full);
  await source.transaction(async (txn) => await txn.put('key', 'logged'));
  const { checkpoint: to } = await stopLog(source);
  for (const { storage } of [log, full]) {
    for (const name of ['write', 'remove'] as const)
      t.mock.method(storage, name, () => Promise.reject(new StorageError('Io', 'read-only')));
  }
  const target = await openDb('kept-target');
  await restoreChain(target, { backups: [full], log, to });
  assert.deepEqual(await pairsAt(target), ['key logged']);
});

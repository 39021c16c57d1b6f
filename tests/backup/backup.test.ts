/** Backup and restore of whole databases: the restored data equals the original. */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { backup, checkFiles, cipherOfKey, flashback, holdRegions, readMeta, restore } from '@tessera/backup';
import { EMPTY_BYTES, fromUtf8, Prng, silentLogger, toHex, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { portsOf } from '@tessera/client/extension';

import { encodeBytes } from '@tessera/codec';
import { openEmbedded } from '@tessera/embedded';
import { sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { openStorage, storageOf } from '@tessera/external-storage';
import { GrpcClient } from '@tessera/grpc';
import { Backup, type BackupResponse } from '@tessera/proto/backup';
import { ImportSST } from '@tessera/proto/import_sstpb';
import { PD } from '@tessera/proto/pdpb';
import { makeKeyspace } from '../support/keyspaces.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-backup-'));
after(() => rmSync(root, { recursive: true, force: true }));
const env = createNodeEnv({ log: silentLogger });
const SMALL = { storeConfig: { 'backup.sst-max-size': '64KB' } };

function placeAt(name: string) {
  const place = storageOf(join(root, name));
  return { place, storage: openStorage(env, place), random: env.random };
}

async function pairsAt(client: Client, ts: bigint): Promise<string[]> {
  const found: string[] = [];
  for await (const { key, value } of (await client.snapshot(ts)).scan({ pageSize: 500 })) {
    found.push(`${toHex(key)}=${toHex(value)}`);
  }
  return found;
}

/**
 * Simulates a crash of a restore as soon as the database has data. From then on, the restore cannot save checkpoints.
 */
async function restoreKilled(client: Client, { storage, ...where }: ReturnType<typeof placeAt>): Promise<void> {
  let isDead = false;
  const dying: typeof storage = {
    kind: storage.kind,
    url: storage.url,
    write: async (name, bytes) => (isDead ? undefined : await storage.write(name, bytes)),
    read: async (name, offset, length) => await storage.read(name, offset, length),
    exists: async (name) => await storage.exists(name),
    list: async (prefix) => await storage.list(prefix),
    remove: async (name) => await storage.remove(name),
  };
  const progress = ({ bytes }: { readonly bytes: number }): void => {
    if (bytes === 0) return;
    isDead = true;
    throw new Error('killed');
  };
  await assert.rejects(restore(client, { ...where, storage: dying, progress }), /killed/);
}

/** Writes puts and deletes in small transactions. One value in ten is long. */
async function write(client: Client, random: Prng, transactions: number): Promise<void> {
  for (let i = 0; i < transactions; i++) {
    await client.transaction(async (txn) => {
      for (let n = (random.u32() % 20) + 1; n > 0; n--) {
        const key = `key-${random.u32() % 800}`;
        if (random.u32() % 5 === 0) await txn.delete(key);
        else await txn.put(key, `${random.u32() % 1e9}`.repeat(random.u32() % 10 === 0 ? 200 : 3));
      }
    });
  }
}

test('backup: a full backup during concurrent writes restores exactly, and so does an incremental backup', async () => {
  const random = new Prng(7);
  await using source = await openEmbedded(join(root, 'source'), SMALL);
  await write(source, random, 60);
  const writing = write(source, random, 40);
  const cipher = cipherOfKey(new Uint8Array(32).fill(3));
  const full = placeAt('full');
  const { meta } = await backup(source, { ...full, cipher });
  const ts = meta.endVersion as bigint;
  await writing;
  await assert.rejects(backup(source, { ...full, cipher }), /already contains a backup/);
  await assert.rejects(readMeta(full.storage, undefined), /corrupt, or it is encrypted/);
  await assert.rejects(readMeta(full.storage, cipherOfKey(new Uint8Array(32))), /encryption key is wrong/);
  const changes = placeAt('changes');
  const second = await backup(source, { ...changes, since: ts });
  const now = second.meta.endVersion as bigint;

  await using target = await openEmbedded(join(root, 'target'));
  await assert.rejects(
    restore(target, changes),
    /incremental backup of the changes since .* Restore the base backup first/,
  );
  const result = await restore(target, { ...full, cipher });
  assert.deepEqual([result.checked, result.pairs], [true, (await pairsAt(source, ts)).length]);
  assert.deepEqual(await pairsAt(target, ts), await pairsAt(source, ts));
  await restore(target, changes);
  assert.deepEqual(await pairsAt(target, now), await pairsAt(source, now));
  assert.notDeepEqual(await pairsAt(target, now), await pairsAt(source, ts));
  await assert.rejects(pairsAt(target, now - 1n), { name: 'SnapshotTooOldError' });
  // The restored database is fully usable.
  await target.transaction(async (txn) => txn.put('new', 'one'));
  await assert.rejects(restore(target, { ...full, cipher }), /the target is not empty/);
});

test('backup: an interrupted backup resumes at its original timestamp, and an interrupted restore resumes too', async () => {
  const source = await openEmbedded(join(root, 'resumed'), SMALL);
  await write(source, new Prng(8), 40);
  const broken = placeAt('broken');
  const stop = new AbortController();
  const halt = {
    signal: stop.signal,
    progress: ({ bytes }: { bytes: number }) => bytes > 0 && stop.abort(new Error('enough')),
  };
  // A backup proceeds region by region. With only one region, it would finish before the interruption.
  const range = { startKey: new Uint8Array(0), endKey: Buffer.from('key-5') };
  await assert.rejects(
    backup(source, { ...broken, ...halt, signal: AbortSignal.abort(new Error('enough')) }),
    /enough/,
  );
  await assert.rejects(readMeta(broken.storage, undefined), /contains no complete backup/);
  await assert.rejects(backup(source, { ...broken, range }), /contains an interrupted backup/);
  await write(source, new Prng(9), 5);
  const { meta, resumed } = await backup(source, broken);
  assert.equal(resumed, true);
  const target = await openEmbedded(join(root, 'resumed-target'));
  await restore(target, broken);
  const ts = meta.endVersion as bigint;
  assert.deepEqual(await pairsAt(target, ts), await pairsAt(source, ts));
  await source.close();
  await target.close();
});

test('backup: raw data is restored, and corrupt, truncated or missing files are reported by name', async () => {
  const source = await openEmbedded(join(root, 'raw'), SMALL);
  const pairs = Array.from(
    { length: 3000 },
    (_, i) => [`k${String(i).padStart(5, '0')}`, `value ${i}`.repeat(9)] as const,
  );
  await source.raw.batchPut(pairs);
  const place = placeAt('raw-backup');
  const { files } = await backup(source, { ...place, raw: true });
  assert.ok(files > 2);
  const target = await openEmbedded(join(root, 'raw-target'));
  const range = { startKey: Buffer.from('k00100'), endKey: Buffer.from('k00200') };
  assert.equal((await restore(target, { ...place, range })).checked, false);
  assert.equal((await target.raw.checksum()).totalKvs, 100);
  await restore(target, { ...place, allowNonEmpty: true });
  assert.deepEqual(await target.raw.checksum(), await source.raw.checksum());

  const meta = await readMeta(place.storage, undefined);
  assert.deepEqual(await checkFiles(place.storage, meta), []);
  const folder = join(
    root,
    'raw-backup',
    readdirSync(join(root, 'raw-backup')).find((name) => /^\d+$/.test(name)) ?? '',
  );
  const [damaged = '', short = '', gone = ''] = readdirSync(folder).map((name) => join(folder, name));
  const bytes = readFileSync(damaged);
  bytes[100] = (bytes[100] ?? 0) ^ 1;
  writeFileSync(damaged, bytes);
  writeFileSync(short, readFileSync(short).subarray(0, 50));
  rmSync(gone);
  const flaws = (await checkFiles(place.storage, meta))
    .map(({ name, flaw }) => `${name.split('/').at(-1)}: ${flaw}`)
    .sort();
  assert.equal(flaws.length, 3);
  for (const [path, flaw] of [
    [damaged, /sha256 differs/],
    [short, /50 bytes instead of/],
    [gone, /missing/],
  ] as const) {
    assert.match(flaws.find((line) => path.endsWith(line.split(':')[0] ?? '?')) ?? '', flaw);
  }
  // In this database, each value ends with an expiry time.
  const expiring = await openEmbedded(join(root, 'raw-expiring'), { enableTtl: true });
  await assert.rejects(restore(expiring, place), /without storage.enable-ttl, and the cluster runs with it/);
  await expiring.raw.put('lease', 'mine');
  const leases = placeAt('raw-leases');
  await backup(expiring, { ...leases, raw: true });
  await expiring.close();
  const other = await openEmbedded(join(root, 'raw-other'));
  await assert.rejects(restore(other, leases), /with storage.enable-ttl, and the cluster runs without it/);
  await assert.rejects(restore(other, place), /cannot restore a corrupt backup/);
  for (const one of [source, target, other]) await one.close();
});

test('backup: transactional and raw data together, with region boundaries at both kinds of key', async () => {
  const storeConfig = {
    'coprocessor.region-max-size': '24KB',
    'coprocessor.region-split-size': '12KB',
    'raftstore.split-region-check-tick-interval': '100ms',
    'raftstore.region-split-check-diff': '4KB',
  };
  await using source = await openEmbedded(join(root, 'mixed'), { storeConfig });
  await write(source, new Prng(21), 20);
  const isRawBorder = async (): Promise<boolean> => {
    const regions = await source.pd.scanRegions(utf8('raw/'), utf8('raw0'), 100);
    // Ensure that one region has only raw data.
    return regions.filter(({ region }) => fromUtf8(region.startKey).startsWith('raw/0')).length > 2;
  };
  for (let i = 0; !(await isRawBorder()); i++) {
    for (let n = 0; n < 20; n++) await source.raw.put(`raw/${String(i * 20 + n).padStart(9, '0')}`, 'r'.repeat(500));
  }
  await source.transaction(async (txn) => await txn.put('zebra', 'last'));
  const place = placeAt('mixed-backup');
  const { meta } = await backup(source, place);
  const ts = meta.endVersion as bigint;
  const pairs = await pairsAt(source, ts);
  assert.equal(pairs.at(-1), `${toHex(utf8('zebra'))}=${toHex(utf8('last'))}`);
  const backwards: string[] = [];
  const scan = (await source.snapshot(ts)).scan({ reverse: true });
  for await (const { key, value } of scan) backwards.unshift(`${toHex(key)}=${toHex(value)}`);
  assert.deepEqual(backwards, pairs);
  assert.equal(await source.resolveLocks(), 0);
  await using target = await openEmbedded(join(root, 'mixed-target'), { storeConfig });
  await restore(target, place);
  assert.deepEqual(await pairsAt(target, ts), pairs);
});

test('backup: a keyspace is restored into the keyspace of the restoring client, whatever its ID', async () => {
  const open = async (name: string): Promise<Client> =>
    await openEmbedded(join(root, name), { ...SMALL, apiVersion: 2 });
  await using sourceDb = await open('numbered');
  await using first = await makeKeyspace(sourceDb, 'first');
  await using source = await makeKeyspace(sourceDb, 'shop');
  // In the target, another keyspace has the ID that the backup has in the source.
  await using targetDb = await open('renumbered');
  await using target = await makeKeyspace(targetDb, 'shop');
  await using bystander = await makeKeyspace(targetDb, 'bystander');
  await write(source, new Prng(11), 40);
  for (const client of [first, source, bystander]) await client.raw.put('raw', client === source ? 'ours' : 'theirs');
  const pairs = placeAt('keyspace');
  const { meta } = await backup(source, pairs);
  const raw = placeAt('keyspace-raw');
  await backup(source, { ...raw, raw: true });

  await using late = await makeKeyspace(targetDb, 'late');
  await restoreKilled(late, pairs);
  const { checked, resumed } = await restore(target, pairs);
  assert.deepEqual([checked, resumed], [true, false]);
  const ts = meta.endVersion as bigint;
  assert.deepEqual(await pairsAt(target, ts), await pairsAt(source, ts));
  await assert.rejects(restore(target, pairs), /the target is not empty/);
  await restore(late, pairs);
  assert.deepEqual(await pairsAt(late, ts), await pairsAt(source, ts));
  await restore(target, raw);
  assert.equal(fromUtf8((await target.raw.get('raw')) ?? utf8('nothing')), 'ours');
  assert.equal(fromUtf8((await bystander.raw.get('raw')) ?? utf8('nothing')), 'theirs');
  assert.deepEqual(await pairsAt(bystander, ts), []);
  // The deletion is newer than the data to be restored.
  await target.raw.delete('raw');
  await assert.rejects(restore(target, raw), /were deleted in the target/);
  await restore(bystander, { ...raw, allowNonEmpty: true });
});

test('backup: garbage collection and deletions in the target cluster', async () => {
  await using source = await openEmbedded(join(root, 'garbage-source'), SMALL);
  await using target = await openEmbedded(join(root, 'garbage-target'), SMALL);
  await write(source, new Prng(14), 20);
  const place = placeAt('garbage');
  const { meta } = await backup(source, place);
  const ts = meta.endVersion as bigint;

  // The backup's versions are below the target's safe point. They survive because no newer version replaces them.
  await target.gc({ keepMs: 0 });
  assert.equal((await restore(target, place)).checked, true);
  const pairs = await pairsAt(source, ts);
  assert.deepEqual(await pairsAt(target, await target.pd.getTimestamp()), pairs);

  // These deletions are newer than the backup, so they would hide the restored data.
  await target.transaction(async (txn) => {
    for await (const { key } of txn.scan({})) await txn.delete(key);
  });
  await assert.rejects(restore(target, place), /were deleted in the target/);
  // An emptied range differs from one that was never written: an earlier backup was restored, and all its keys were
  // deleted.
  const changes = placeAt('garbage-changes');
  await backup(source, { ...changes, since: ts });
  await assert.rejects(restore(target, changes), /checksum mismatch .* has 0 keys instead of 165/);
  assert.equal((await restore(target, { ...changes, checksum: false })).files, 0);

  // A backup at a garbage-collected timestamp does not occupy its destination.
  await source.gc({ keepMs: 0 });
  const next = placeAt('next');
  await assert.rejects(backup(source, { ...next, ts }), /is too old: the GC safe point is/);
  assert.equal((await backup(source, next)).resumed, false);
  // The backup's timestamp is later than the deletions, but its versions are older.
  await assert.rejects(restore(target, next), /were deleted in the target/);
});

test('backup: a future timestamp is rejected and does not push commit timestamps', async () => {
  const db = await openEmbedded(join(root, 'future'), SMALL);
  const now = await db.pd.getTimestamp();
  const later = now + (3_600_000n << 18n);
  await assert.rejects(backup(db, { ...placeAt('future-place'), ts: later }), /is in the future/);
  await assert.rejects(
    backup(db, { ...placeAt('future-place'), ts: now, since: later }),
    /is after its backup timestamp/,
  );

  const store = new GrpcClient({ ...portsOf(db), host: '127.0.0.1', port: 20160 });
  const answers: BackupResponse[] = [];
  await new Promise<void>((resolve) => {
    const message = (answer: BackupResponse): void => void answers.push(answer);
    const stream = store.stream(Backup.backup, { message, end: () => resolve() });
    stream.send({ clusterId: db.clusterId, storageBackend: storageOf('noop://'), endVersion: later });
    stream.halfClose();
  });
  store.close();
  assert.match(answers[0]?.error?.msg ?? '', /invalid max_ts update/);
  await db.transaction((txn) => txn.put('k', 'seen'));
  assert.equal(fromUtf8((await (await db.snapshot()).get('k')) ?? utf8('nothing')), 'seen');
  await db.close();
});

test('backup: a rate limit that makes files take minutes causes no timeout, and cancellation does not wait for them', async () => {
  const clock = new ManualClock();
  const memory = createMemoryEnv({ clock });
  const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work, 1000);
  const place = storageOf('/backup');
  const slow = { place, storage: openStorage(memory, place), random: memory.random, bytesPerSec: 100 };
  const source = await inTime(openEmbedded('/source', { env: memory }));
  const target = await inTime(openEmbedded('/target', { env: memory }));
  const value = memory.random.fill(new Uint8Array(33_000));
  await inTime(source.transaction((txn) => txn.put('long', value)));

  const stopped = async (work: (signal: AbortSignal) => Promise<unknown>): Promise<number> => {
    const stop = new AbortController();
    const startedMs = clock.monotonicMs();
    const running = work(stop.signal);
    running.catch(() => {});
    await inTime(sleep(clock, 30_000));
    stop.abort(new Error('enough'));
    await assert.rejects(inTime(running), /enough/);
    return clock.monotonicMs() - startedMs;
  };
  assert.ok((await stopped((signal) => backup(source, { ...slow, signal }))) < 60_000);
  await inTime(backup(source, slow));
  assert.ok((await stopped((signal) => restore(target, { ...slow, signal }))) < 60_000);
  const { checked } = await inTime(restore(target, slow));
  assert.equal(checked, true);
  // Recreate the state that a killed restore leaves.
  const store = new GrpcClient({ ...portsOf(target), host: '127.0.0.1', port: 20160 });
  await inTime(store.unary(ImportSST.SetDownloadSpeedLimit, { speedLimit: 1 }));
  store.close();
  const startedMs = clock.monotonicMs();
  await inTime(restore(target, { ...slow, bytesPerSec: undefined, allowNonEmpty: true }));
  assert.ok(clock.monotonicMs() - startedMs < 60_000);
  await inTime(Promise.all([source.close(), target.close()]));
});

test('backup: includes the last region even if PD briefly does not list it, as after a split', async (t) => {
  await using source = await openEmbedded(join(root, 'hole'));
  await source.transaction(async (txn) => {
    for (const key of ['a', 'z']) await txn.put(key, 'value');
  });
  await source.pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8('m'))], retryLimit: 5 });
  const first = await source.pd.scanRegions(EMPTY_BYTES, EMPTY_BYTES, 1);
  t.mock.method(source.pd, 'scanRegions', async () => first, { times: 1 });
  assert.equal((await backup(source, placeAt('hole-backup'))).pairs, 2);
});

test('backup: a first region that ends before all transactional keys is not mistaken for the last', async () => {
  const open = async (name: string): Promise<Client> => {
    const db = await openEmbedded(join(root, name));
    await db.pd.call(PD.SplitRegions, { splitKeys: [Uint8Array.of(0), encodeBytes(utf8('m'))], retryLimit: 5 });
    return db;
  };
  const putAll = (db: Client, value: string): Promise<void> =>
    db.transaction(async (txn) => {
      for (const key of ['a', 'z']) await txn.put(key, value);
    });
  await using source = await open('zero');
  await putAll(source, 'old');
  const place = placeAt('zero-backup');
  const { meta, pairs } = await backup(source, place);
  assert.equal(pairs, 2);
  const version = meta.endVersion as bigint;
  const old = await pairsAt(source, version);
  await using target = await open('zero-target');
  await restore(target, place);
  assert.deepEqual(await pairsAt(target, version), old);
  await putAll(source, 'new');
  await flashback(source, { version });
  assert.deepEqual(await pairsAt(source, await source.pd.getTimestamp()), old);
});

test('volumes: also waits for a region that PD does not list yet', async (t) => {
  await using db = await openEmbedded(join(root, 'held'));
  await db.pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8('m'))], retryLimit: 5 });
  const all = await db.pd.scanRegions(EMPTY_BYTES, EMPTY_BYTES, 100);
  t.mock.method(db.pd, 'scanRegions', async () => all.slice(1), { times: 1 });
  const held = await holdRegions(db);
  await held.release();
  assert.equal(held.regions, all.length);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_BYTES, silentLogger, utf8 } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { MemoryBudget } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { openStorage, storageOf } from '@tessera/external-storage';
import { StreamBackupTaskInfo } from '@tessera/proto/backup';
import { Region } from '@tessera/proto/metapb';
import type { Replica } from '@tessera/raftstore';
import { GcThreshold } from '@tessera/storage';
import { LogBackup, type LogBackupOptions } from './log-backup.ts';
import type { LogFiles, LogFlush } from './log-files.ts';
import { type IngestionContext, logIngestion } from './log-ssts.ts';
import type { LogTask } from './log-task.ts';

const ignore = (): void => undefined;

function taskIn(path: string, id: number): LogTask {
  const info = StreamBackupTaskInfo.decode(StreamBackupTaskInfo.encode({ startTs: 10n, storage: storageOf(path) }));
  const ranges = [{ startKey: EMPTY_BYTES, endKey: EMPTY_BYTES }];
  return {
    id,
    name: 'log',
    info,
    ranges,
    paused: false,
    hasForked: false,
    hasGap: false,
    checkpoint: 10n,
    storedTs: 10n,
  };
}

/** A store that leads one region, which has one commit. */
async function openBackup() {
  const env = createMemoryEnv();
  for (const path of ['/log', '/old', '/new'])
    await openStorage(env, storageOf(path)).write('backup.lock', EMPTY_BYTES);
  const engine = await LsmEngine.open({ directory: '/db', disk: env.disk, tasks: env.tasks });
  const batch = new WriteBatch();
  const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: 19n, shortValue: utf8('value') });
  batch.put(CF.write, versionedKey(txnDataKey(utf8('key')), 20n), record);
  engine.write(batch);
  const region = Region.decode(Region.encode({ id: 1, regionEpoch: { version: 1 }, peers: [{ id: 1 }] }));
  const peer = { region, peerId: 1, isLeader: true };
  const read = () => {
    const data = engine.snapshot();
    return { kind: 'snapshot', region, engine, data, retain: ignore, release: () => data[Symbol.dispose]() };
  };
  const kv: { read(): unknown } = { read };
  const quorum = Promise.withResolvers<Map<number, bigint>>();
  const backup = new LogBackup({
    ...env,
    log: silentLogger,
    memory: new MemoryBudget(env).share('changes'),
    pd: { getTimestamp: async () => 40n },
    history: { writeMarker: async () => 41n, restartsSince: async () => [], ingestions: { since: async () => [] } },
    store: {
      storeId: 1,
      replicas: { all: () => [peer], get: () => peer },
      commands: { listenTo: ignore, stopListening: ignore },
    },
    kv,
    gcThreshold: new GcThreshold(),
    resolvedTs: { settled: () => quorum.promise },
    config: { flushIntervalMs: 60_000, bufferBytes: 1 << 20, scanBytesPerSecond: 1 << 30 },
    metrics: { scanned: ignore, flushed: ignore },
  } as unknown as LogBackupOptions);
  return { env, engine, region, quorum, backup, peer, read, kv };
}

/** Makes the next read wait, as for a read index, until the returned function is called. */
function delayRead(kv: { read(): unknown }): () => void {
  const { read } = kv;
  let grant = ignore;
  kv.read = () => {
    kv.read = read;
    const onReady = (ready: (snapshot: unknown) => void): void => {
      grant = () => ready(read());
    };
    return { kind: 'wait', onReady };
  };
  return () => grant();
}

async function settle(): Promise<void> {
  for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve));
}

test('log backup: a region that a merge extends into the task is logged', async () => {
  const { env, engine, region, backup } = await openBackup();
  region.endKey = utf8('a');
  backup.subscribe({ ...taskIn('/log', 1), ranges: [{ startKey: utf8('b'), endKey: EMPTY_BYTES }] });
  await settle();
  assert.equal(backup.state.regions, 0);

  region.endKey = EMPTY_BYTES;
  backup.regionChanged(region);
  env.clock.advance(5000);
  await settle();

  assert.equal(backup.state.regions, 1);
  backup.close();
  await engine.close();
});

test('log backup: a region that splits while it waits for a retry is logged with its new epoch', async () => {
  const { env, engine, region, quorum, backup, peer, read, kv } = await openBackup();
  kv.read = () => ({ kind: 'refused' });
  backup.subscribe(taskIn('/log', 1));
  await settle();
  kv.read = read;
  assert.equal(backup.state.regions, 0);

  peer.region = Region.decode(Region.encode({ ...region, endKey: utf8('z'), regionEpoch: { version: 2 } }));
  backup.regionChanged(peer.region);
  env.clock.advance(5000);
  await settle();

  assert.ok(backup.state.bytes > 0, 'the scan has found the commit');
  quorum.resolve(new Map([[1, 30n]]));
  assert.equal(await backup.flush(), undefined);
  assert.deepEqual([backup.checkpointOf(1, 1), backup.checkpointOf(1, 2)], [undefined, 30n]);
  backup.close();
  await engine.close();
});

test('log backup: a scan that waits for its snapshot during a pause logs nothing until the task resumes', async () => {
  const { engine, backup, kv } = await openBackup();
  const grant = delayRead(kv);
  backup.subscribe(taskIn('/log', 1));
  await settle();
  backup.subscribe({ ...taskIn('/log', 1), paused: true });
  grant();
  await settle();
  assert.deepEqual([backup.state.regions, backup.state.bytes], [0, 0]);

  backup.subscribe(taskIn('/log', 1));
  await settle();
  assert.ok(backup.state.bytes > 0, 'the scan has found the commit');
  backup.close();
  await engine.close();
});

test('log backup: a late scan for a replaced task does not discard the earlier changes of the new task', async () => {
  const { engine, backup, kv } = await openBackup();
  const grant = delayRead(kv);
  backup.subscribe({ ...taskIn('/old', 1), checkpoint: 25n });
  await settle();
  backup.subscribe(taskIn('/new', 2));
  await settle();
  grant();
  await settle();
  assert.ok(backup.state.bytes > 0, 'the commit between the two checkpoints is logged');
  backup.close();
  await engine.close();
});

test('log backup: a flush during which the task is replaced writes to the storage of the new task', async () => {
  const { env, engine, quorum, backup } = await openBackup();
  const start = async (path: string, id: number): Promise<void> => {
    backup.subscribe(taskIn(path, id));
    await settle();
    assert.ok(backup.state.bytes > 0, 'the scan has found the commit');
  };

  await start('/old', 1);
  const flushed = backup.flush();
  await start('/new', 2);
  quorum.resolve(new Map([[1, 30n]]));
  assert.equal(await flushed, undefined);
  assert.equal(await env.disk.stat('/old/v1/backupmeta'), undefined);
  assert.equal((await env.disk.list('/new/v1/backupmeta')).length, 1);
  assert.equal(backup.checkpointOf(1, 1), 30n);
  backup.close();
  await engine.close();
});

test('log backup: an ingestion reserves its buffer, and writes the same changes in smaller parts without free memory', async () => {
  const { env, engine, peer, read } = await openBackup();
  const batch = new WriteBatch();
  const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: 19n, shortValue: new Uint8Array(200) });
  for (let i = 0; i < 8000; i++) batch.put(CF.write, versionedKey(txnDataKey(utf8(`key${i}`)), 20n), record);
  engine.write(batch);
  const partsWithin = async (limitBytes: number): Promise<Buffer[]> => {
    const memory = new MemoryBudget(env, limitBytes).share('changes');
    const parts: Buffer[] = [];
    const write = async ({ changes }: LogFlush): Promise<void> => {
      const part = Buffer.concat(changes.map(({ writes }) => writes.view()));
      assert.ok(memory.usedBytes >= part.length);
      parts.push(part);
    };
    const context = { ...env, memory, pd: { getTimestamp: async () => 40n }, kv: { localSnapshot: read } };
    const all = { startKey: EMPTY_BYTES, endKey: EMPTY_BYTES };
    await logIngestion(context as unknown as IngestionContext, { write } as LogFiles, peer as Replica, all, 10n);
    assert.equal(memory.usedBytes, 0);
    return parts;
  };
  const [ample, scarce] = [await partsWithin(1 << 30), await partsWithin(1 << 20)];
  assert.ok(ample.length === 1 && scarce.length > 2, `${ample.length} and ${scarce.length}`);
  assert.ok(Buffer.concat(ample).equals(Buffer.concat(scarce)));
  await engine.close();
});

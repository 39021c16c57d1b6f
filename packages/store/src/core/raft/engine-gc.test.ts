import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { createMemoryEnv } from '@tessera/env/memory';
import { defaultStoreConfig } from '../../config/config.ts';
import { EngineGc } from './engine-gc.ts';

test('engine gc: a new safe point drops old versions, unless it is lower or GC is disabled', async () => {
  const env = createMemoryEnv();
  const config = defaultStoreConfig({ 'raftstore.region-compact-min-redundant-rows': 100 });
  const gc = new EngineGc(env, silentLogger, config);
  const engine = await LsmEngine.open({ directory: '/db', disk: env.disk, tasks: env.tasks, ...gc.engineOptions });
  gc.start(engine);
  const key = txnDataKey(Buffer.from('k'));
  const batch = new WriteBatch();
  for (let ts = 1n; ts <= 100n; ts++) {
    const record = { ...WRITE_DEFAULTS, kind: 'put', startTs: ts * 2n - 1n, shortValue: key } as const;
    batch.put(CF.write, versionedKey(key, ts * 2n), encodeWriteRecord(record));
  }
  engine.write(batch);
  await engine.flush();
  const settled = async (): Promise<number> => {
    for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve));
    await engine.settle();
    return [...engine.version.files()].reduce((sum, file) => sum + file.entries, 0);
  };
  gc.advance({ safePoint: 100n });
  assert.equal(await settled(), 51);
  gc.advance({ safePoint: 50n });
  assert.equal(gc.safePoint, 100n);
  gc.configure({ ...config, 'gc.enable-compaction-filter': false });
  gc.advance({ safePoint: 200n });
  assert.equal(await settled(), 51);
  gc.configure(config);
  env.clock.advance(config['raftstore.region-compact-check-interval']);
  assert.equal(await settled(), 1);
  gc.close();
  await engine.close();
});

test('engine gc: a new safe point triggers a flush of the memtables, at most once per minute', async () => {
  const env = createMemoryEnv();
  const gc = new EngineGc(
    env,
    silentLogger,
    defaultStoreConfig({ 'raftstore.region-compact-min-redundant-rows': 100 }),
  );
  const engine = await LsmEngine.open({ directory: '/db', disk: env.disk, tasks: env.tasks, ...gc.engineOptions });
  gc.start(engine);
  const writeAndCollect = async (from: bigint): Promise<[entries: number, isFlushed: boolean]> => {
    const key = txnDataKey(Buffer.from(`k${from}`));
    const batch = new WriteBatch();
    for (let ts = from; ts < from + 10_000n; ts++) {
      const record = {
        ...WRITE_DEFAULTS,
        kind: 'put',
        startTs: ts * 2n - 1n,
        shortValue: new Uint8Array(100),
      } as const;
      batch.put(CF.write, versionedKey(key, ts * 2n), encodeWriteRecord(record));
    }
    engine.write(batch);
    gc.advance({ safePoint: (from + 10_000n) * 2n });
    for (let i = 0; i < 500; i++) await new Promise((resolve) => setImmediate(resolve));
    await engine.settle();
    const entries = [...engine.version.files()].reduce((sum, file) => sum + file.entries, 0);
    return [entries, engine.persistedSequence === engine.sequence];
  };
  assert.deepEqual(await writeAndCollect(1n), [1, true]);
  assert.deepEqual(await writeAndCollect(20_000n), [1, false]);
  env.clock.advance(60_000);
  assert.deepEqual(await writeAndCollect(40_000n), [3, true]);
  gc.close();
  await engine.close();
});

test('engine gc: a range deletion frees its SST files within ten seconds, without another write', async () => {
  const env = createMemoryEnv();
  const gc = new EngineGc(env, silentLogger, defaultStoreConfig());
  const engine = await LsmEngine.open({ directory: '/db', disk: env.disk, tasks: env.tasks, ...gc.engineOptions });
  gc.start(engine);
  for (const prefix of ['a', 'b']) {
    const batch = new WriteBatch();
    for (let i = 0; i < 100; i++) batch.put(CF.default, Buffer.from(`z${prefix}${i}`), new Uint8Array(1000));
    engine.write(batch);
    await engine.flush();
    batch.clear();
    batch.deleteRange(CF.default, Buffer.from(`z${prefix}`), Buffer.from('zz'));
    engine.write(batch);
    assert.ok(engine.approximateStats(CF.default).keys === 0 && engine.storedBytes > 0);
    env.clock.advance(10_000);
    for (let i = 0; i < 500; i++) await new Promise((resolve) => setImmediate(resolve));
    await engine.settle();
    assert.ok([...engine.version.files()].every((file) => file.entries < 100));
  }
  gc.close();
  await engine.close();
});

test('engine gc: a negative ratio-threshold keeps a delete until its older put has arrived and been flushed', async () => {
  const env = createMemoryEnv();
  const config = defaultStoreConfig();
  const gc = new EngineGc(env, silentLogger, config);
  const engine = await LsmEngine.open({ directory: '/db', disk: env.disk, tasks: env.tasks, ...gc.engineOptions });
  gc.start(engine);
  gc.advance({ safePoint: 100n });
  const key = txnDataKey(Buffer.from('k'));
  const write = (kind: 'put' | 'delete', ts: bigint): void => {
    const batch = new WriteBatch();
    const shortValue = kind === 'put' ? key : undefined;
    batch.put(CF.write, versionedKey(key, ts), encodeWriteRecord({ ...WRITE_DEFAULTS, kind, startTs: ts, shortValue }));
    engine.write(batch);
  };
  const compacted = async (): Promise<number> => {
    await engine.flush();
    await engine.compactRange(CF.write, undefined, undefined);
    return [...engine.version.files()].reduce((sum, file) => sum + file.entries, 0);
  };
  gc.configure({ ...config, 'gc.ratio-threshold': -1 });
  write('delete', 50n);
  assert.equal(await compacted(), 1);
  write('put', 40n);
  gc.configure(config);
  assert.equal(await compacted(), 0);
  gc.close();
  await engine.close();
});

/** Raw keys in the lock, write and default CFs do not disturb transactions, and transactions do not disturb them. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { concatBytes, fromUtf8, utf8 } from '@tessera/base';
import { encodeBytes, encodeWriteRecord, versionedKey } from '@tessera/codec';
import { DB, Debug } from '@tessera/proto/debugpb';
import { Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { TestCluster } from '../../testing/test-cluster.ts';

/** Short and long, before, between and after the transactional keys. */
const RAW_KEYS = [
  '',
  'a',
  'k',
  'k1',
  'k1-a-raw-key-that-is-long',
  'k2\xff',
  'zzzzzzzzzzzzzzzzz\xff\xff\xff\xff\xff\xff\xff\xff',
].map((key) => new Uint8Array(Buffer.from(key, 'latin1')));
/** Its first byte is the type of a rollback record, which GC removes. */
const RAW_VALUE = utf8('Raw value');

async function open(t: TestContext) {
  const cluster = new TestCluster();
  t.after(() => cluster.close());
  await cluster.startPd();
  await cluster.startStore();
  const client = cluster.client();
  const call: typeof client.unary = (method, request) =>
    cluster.withTime(client.unary(method, { context: cluster.context(), ...request }));
  const prewrite = (name: string, startVersion: bigint) => {
    const key = utf8(name);
    const mutations = [{ op: Op.Put, key, value: utf8(`${name} at ${startVersion}`) }];
    return call(Tikv.KvPrewrite, { mutations, primaryLock: key, startVersion, lockTtl: 1000 });
  };
  for (const [name, startVersion] of [
    ['k1', 10n],
    ['k2', 10n],
    ['k1', 20n],
  ] as const) {
    await prewrite(name, startVersion);
    await call(Tikv.KvCommit, { keys: [utf8(name)], startVersion, commitVersion: startVersion + 1n });
  }
  await prewrite('k3', 100n);
  for (const cf of ['lock', 'write', 'default']) {
    const pairs = RAW_KEYS.map((key) => ({ key, value: RAW_VALUE }));
    assert.equal((await call(Tikv.RawBatchPut, { cf, pairs })).error, '');
  }
  return { cluster, call };
}

test('raw column families: transactional scans and lock resolution skip raw keys', async (t) => {
  const { call } = await open(t);
  const scanned = await call(Tikv.KvScanLock, { maxVersion: 200n });
  assert.equal(scanned.error, undefined);
  assert.deepEqual(
    scanned.locks.map(({ key }) => fromUtf8(key)),
    ['k3'],
  );
  const values = async (request: { reverse?: boolean; startKey?: Uint8Array }) => {
    const { pairs, error } = await call(Tikv.KvScan, { ...request, version: 50n, limit: 10 });
    assert.equal(error, undefined);
    return pairs.map(({ value }) => fromUtf8(value));
  };
  assert.deepEqual(await values({}), ['k1 at 20', 'k2 at 10']);
  assert.deepEqual(await values({ reverse: true, startKey: utf8('~') }), ['k2 at 10', 'k1 at 20']);
  assert.equal(fromUtf8((await call(Tikv.MvccGetByStartTs, { startTs: 20n })).key), 'k1');
  assert.equal((await call(Tikv.KvResolveLock, { startVersion: 100n })).error, undefined);
  assert.deepEqual((await call(Tikv.KvScanLock, { maxVersion: 200n })).locks, []);
});

test('raw column families: GC removes old versions and keeps raw keys', async (t) => {
  const { cluster, call } = await open(t);
  cluster.pd.gcSafePoint = 50n;
  await cluster.advance(120_000);
  await call(Debug.Compact, { db: DB.KV, cf: 'write', bottommostLevelCompaction: 1 });
  assert.equal((await call(Tikv.MvccGetByKey, { key: utf8('k1') })).info?.writes.length, 1);
  const { pairs } = await call(Tikv.RawBatchGet, { cf: 'write', keys: RAW_KEYS });
  assert.equal(pairs.length, RAW_KEYS.length);
});

test('raw column families: a key with the encoding of a transactional key is rejected', async (t) => {
  const { call } = await open(t);
  const encoded = encodeBytes(utf8('k1'));
  const reserved = [
    ['lock', encoded],
    ['write', concatBytes(encoded, new Uint8Array(8))],
    ['write', concatBytes(encoded, Uint8Array.of(0xff))],
  ] as const;
  for (const [cf, key] of reserved) {
    const pair = { key, value: RAW_VALUE };
    assert.match((await call(Tikv.RawPut, { cf, ...pair })).error, /reserved in cf/);
    assert.match((await call(Tikv.RawBatchPut, { cf, pairs: [pair] })).error, /reserved in cf/);
    assert.match((await call(Tikv.RawCompareAndSwap, { cf, ...pair, previousNotExist: true })).error, /reserved in cf/);
  }
  assert.equal(fromUtf8((await call(Tikv.KvGet, { key: utf8('k1'), version: 50n })).value), 'k1 at 20');
});

test('raw column families: BR can put commit records of the TiDB schema, and of no other keys', async (t) => {
  const { call } = await open(t);
  const schemaKey = concatBytes(utf8('m'), encodeBytes(utf8('DB:2')), encodeBytes(utf8('Table:9')));
  const record = encodeWriteRecord({
    kind: 'put',
    startTs: 30n,
    shortValue: utf8('table'),
    hasOverlappedRollback: false,
    gcFence: undefined,
    lastChange: undefined,
    txnSource: 0,
  });
  const put = async (userKey: Uint8Array, value: Uint8Array): Promise<string> => {
    const key = versionedKey(encodeBytes(userKey), 40n);
    return (await call(Tikv.RawBatchPut, { cf: 'write', pairs: [{ key, value }] })).error;
  };
  assert.match(await put(schemaKey, utf8('no record')), /reserved in cf/);
  assert.match(await put(utf8('k1'), record), /reserved in cf/);
  assert.equal(await put(schemaKey, record), '');
  assert.equal(fromUtf8((await call(Tikv.KvGet, { key: schemaKey, version: 50n })).value), 'table');
});

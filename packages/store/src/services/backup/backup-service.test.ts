import assert from 'node:assert/strict';
import { createDecipheriv, createHash } from 'node:crypto';
import { test } from 'node:test';
import { concatBytes, fromUtf8, must, toHex, utf8 } from '@tessera/base';
import { Crc64Xor, encodeBytes } from '@tessera/codec';
import { MemoryDisk } from '@tessera/env/memory';
import * as backup from '@tessera/proto/backup';
import { EncryptionMethod } from '@tessera/proto/encryptionpb';
import * as sst from '@tessera/proto/import_sstpb';
import { Op, PrewriteRequest, RawBatchPutRequest, ScanRequest } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { StoreConfig } from '../../config/items.ts';
import { BulkClient } from '../../testing/bulk-client.ts';

const PLACE: backup.StorageBackendInit = { backend: { kind: 'local', value: { path: '/backup' } } };
const LONG = 'x'.repeat(1000);

async function backUp(client: BulkClient, changes: backup.BackupRequestInit): Promise<backup.BackupResponse[]> {
  const request = { storageBackend: PLACE, ...changes };
  return await client.stream<backup.BackupResponse>(backup.Backup.backup, [request]);
}

function filesOf(answers: readonly backup.BackupResponse[]): backup.File[] {
  for (const { error } of answers) assert.equal(error, undefined);
  return answers.flatMap(({ files }) => files);
}

/** Restores as BR does: downloads each file to the region, then ingests all files of a range together. */
async function restore(
  client: BulkClient,
  files: readonly backup.File[],
  changes: (file: backup.File) => sst.DownloadRequestInit = () => ({}),
): Promise<void> {
  const metas: sst.SSTMeta[] = [];
  for (const file of files) {
    const { cf: cfName, size: length, cipherIv } = file;
    const meta = client.meta({ cfName, length, cipherIv, range: {}, apiVersion: client.apiVersion });
    const request = { sst: meta, name: file.name, storageBackend: PLACE, ...changes(file) };
    const answer = await client.unary<unknown, sst.DownloadResponse>(sst.ImportSST.Download, request);
    assert.equal(answer.error, undefined);
    const { start, end } = must(answer.range, 'a range');
    metas.push(sst.SSTMeta.decode(sst.SSTMeta.encode({ ...meta, range: { start, end } })));
  }
  assert.equal(await client.ingest(metas), undefined);
}

async function scan(client: BulkClient, version: bigint): Promise<string[]> {
  const init = { context: client.cluster.context({ apiVersion: client.apiVersion }), limit: 1000, version };
  const request = ScanRequest.decode(ScanRequest.encode(init));
  const { pairs } = await client.unary<unknown, { pairs: { key: Uint8Array; value: Uint8Array }[] }>(
    Tikv.KvScan,
    request,
  );
  return pairs.map(({ key, value }) => `${fromUtf8(key)}=${fromUtf8(value).slice(0, 4)}`);
}

const pair = (key: string, value: string): sst.PairInit => ({ key: utf8(key), value: utf8(value) });
const gone = (key: string): sst.PairInit => ({ key: utf8(key), op: sst.Pair_OP.Delete });

/** Writes versions of a few keys at timestamps 10, 20 and 30. */
async function fill(client: BulkClient): Promise<void> {
  for (const [ts, ...pairs] of [
    [10n, pair('a', '1'), pair('b', LONG), pair('c', '1'), pair('d', '1')],
    [20n, pair('a', '2'), gone('c'), pair('e', LONG)],
    [30n, gone('a'), pair('f', '3')],
  ] as const) {
    assert.equal(await client.ingest(await client.write(ts, pairs)), undefined);
  }
}

test('backup: an encrypted and compressed snapshot restores unchanged, with the checksums that BR verifies', async () => {
  const disk = new MemoryDisk();
  const client = await BulkClient.open({}, { disk });
  await fill(client);
  const cipherInfo = { cipherType: EncryptionMethod.AES256_CTR, cipherKey: new Uint8Array(32).fill(7) };
  const files = filesOf(
    await backUp(client, { endVersion: 25n, cipherInfo, compressionType: backup.CompressionType.ZSTD }),
  );
  assert.deepEqual(
    files.map(({ cf, totalKvs }) => [cf, totalKvs]),
    [
      ['default', 2],
      ['write', 2],
    ],
  );
  const expected = new Crc64Xor();
  for (const [key, value] of [
    ['b', LONG],
    ['e', LONG],
    ['a', '2'],
    ['d', '1'],
  ] as const)
    expected.add(utf8(key), utf8(value));
  assert.equal(
    files.reduce((sum, { crc64xor }) => sum ^ crc64xor, 0n),
    expected.checksum,
  );
  for (const file of files) {
    const bytes = await disk.readFile(`/backup/${file.name}`);
    assert.equal(toHex(file.sha256), toHex(createHash('sha256').update(bytes).digest()));
    assert.equal(file.size, bytes.length);
    const plain = createDecipheriv('aes-256-ctr', cipherInfo.cipherKey, file.cipherIv).update(bytes);
    assert.equal(toHex(plain.subarray(-8)).toLowerCase(), 'f7cff485b741e288', 'a RocksDB SST file');
    assert.deepEqual([file.startVersion, file.endVersion, file.startKey.length, file.endKey.length], [0n, 25n, 0, 0]);
  }
  const other = await BulkClient.open({ 'storage.data-dir': '/other' }, { disk });
  await restore(other, files, () => ({ cipherInfo }));
  assert.deepEqual(await scan(other, 25n), ['a=2', 'b=xxxx', 'd=1', 'e=xxxx']);
  // An incremental backup also contains deletions.
  const more = filesOf(await backUp(client, { startVersion: 25n, endVersion: 99n }));
  assert.equal(
    more.reduce((sum, { totalKvs }) => sum + totalKvs, 0),
    2,
  );
  await restore(other, more);
  assert.deepEqual(await scan(other, 99n), await scan(client, 99n));
  assert.deepEqual(await scan(other, 25n), await scan(client, 25n));
  for (const one of [client, other]) await one.cluster.close();
});

test('backup: an older lock, a cluster id mismatch or invalid storage fails with an actionable error', async () => {
  const client = await BulkClient.open();
  await fill(client);
  const mutations = [{ op: Op.Put, key: utf8('a'), value: utf8('4') }];
  const lock = {
    context: client.cluster.context(),
    mutations,
    primaryLock: utf8('a'),
    startVersion: 40n,
    lockTtl: 3000,
  };
  await client.unary(Tikv.KvPrewrite, PrewriteRequest.decode(PrewriteRequest.encode(lock)));
  const [blocked] = await backUp(client, { endVersion: 50n });
  const detail = blocked?.error?.detail;
  assert.equal(detail?.kind === 'kvError' && detail.value.locked?.lockVersion, 40n);
  assert.equal(filesOf(await backUp(client, { endVersion: 39n })).length > 0, true);
  const [foreign] = await backUp(client, { endVersion: 39n, clusterId: 12345n });
  assert.equal(foreign?.error?.detail?.kind, 'clusterIdError');
  const hdfs = { backend: { kind: 'hdfs' as const, value: { remote: 'x' } } };
  assert.match(
    (await backUp(client, { endVersion: 1n, storageBackend: hdfs }))[0]?.error?.msg ?? '',
    /"hdfs" is not supported/,
  );
  await client.cluster.close();
});

test('backup: a range is split into files of the target size with contiguous ranges', async () => {
  const client = await BulkClient.open({ 'backup.sst-max-size': 64 * 1024 });
  const pairs = Array.from({ length: 3000 }, (_, i) => pair(`k${String(i).padStart(5, '0')}`, 'v'.repeat(300)));
  assert.equal(await client.ingest(await client.write(5n, pairs)), undefined);
  const answers = await backUp(client, { startKey: utf8('k00100'), endKey: utf8('k02900'), endVersion: 9n });
  assert.ok(answers.length > 2);
  let at = 'k00100';
  for (const { startKey, endKey } of answers) {
    assert.equal(fromUtf8(startKey), at);
    at = fromUtf8(endKey);
  }
  assert.equal(at, 'k02900');
  assert.equal(
    filesOf(answers).reduce((sum, { totalKvs }) => sum + totalKvs, 0),
    2800,
  );
  await client.cluster.close();
});

test('backup: raw keys restore in each API version, and from V1 into V2', async () => {
  const v1: Partial<StoreConfig> = {};
  const ttl: Partial<StoreConfig> = { 'storage.enable-ttl': true };
  const v2: Partial<StoreConfig> = { 'storage.api-version': 2, 'storage.enable-ttl': true };
  for (const [from, to, dstApiVersion] of [
    [v1, v1, 0],
    [ttl, ttl, 1],
    [v2, v2, 2],
    [ttl, v2, 2],
  ] as const) {
    const disk = new MemoryDisk();
    const client = await BulkClient.open(from, { disk });
    const prefix = from === v2 ? utf8('r\0\0\0') : utf8('');
    const put = async (name: string, seconds: number): Promise<void> => {
      const context = client.cluster.context({ apiVersion: from === v2 ? 2 : 0 });
      const pairs = [{ key: concatBytes(prefix, utf8(name)), value: utf8(`of ${name}`) }];
      const ttls = from === v1 ? [] : [seconds];
      const request = RawBatchPutRequest.encode({ context, pairs, ttls });
      const answer = await client.unary<unknown, { error: string }>(
        Tikv.RawBatchPut,
        RawBatchPutRequest.decode(request),
      );
      assert.equal(answer.error, '');
    };
    for (const name of ['a', 'b', 'b']) await put(name, 0);
    if (from !== v1) await put('expires', 1);
    await client.cluster.advance(2000);
    const range = from === v2 ? { startKey: utf8('r'), endKey: utf8('s') } : {};
    const files = filesOf(await backUp(client, { isRawKv: true, cf: 'default', dstApiVersion, ...range }));
    assert.equal(
      files.reduce((sum, { totalKvs }) => sum + totalKvs, 0),
      2,
    );
    const other = await BulkClient.open({ ...to, 'storage.data-dir': '/other' }, { disk });
    await restore(other, files);
    const restored = filesOf(
      await backUp(other, {
        isRawKv: true,
        cf: 'default',
        dstApiVersion,
        ...(to === v2 ? { startKey: utf8('r'), endKey: utf8('s') } : {}),
      }),
    );
    assert.equal(restored[0]?.crc64xor, files[0]?.crc64xor);
    for (const one of [client, other]) await one.cluster.close();
  }
});

test('download: key prefixes and timestamps are rewritten, and keys outside the range are omitted', async () => {
  const disk = new MemoryDisk();
  const client = await BulkClient.open({}, { disk });
  await fill(client);
  const files = filesOf(await backUp(client, { startKey: utf8('b'), endVersion: 25n }));
  const other = await BulkClient.open({ 'storage.data-dir': '/other' }, { disk });
  const rewriteRule = { oldKeyPrefix: utf8(''), newKeyPrefix: utf8('new-'), newTimestamp: 77n };
  await restore(other, files, () => ({ requestType: sst.DownloadRequestType.Keyspace, rewriteRule }));
  assert.deepEqual([await scan(other, 76n), await scan(other, 77n)], [[], ['new-b=xxxx', 'new-d=1', 'new-e=xxxx']]);
  const missing = { sst: other.meta({ cfName: 'write' }), name: 'none.sst', storageBackend: PLACE };
  const answer = await other.unary<unknown, sst.DownloadResponse>(sst.ImportSST.Download, missing);
  assert.match(answer.error?.message ?? '', /Cannot read none\.sst: .*not there/);
  const file = must(files.at(-1), 'a file');
  const range = { start: encodeBytes(utf8('x')), end: encodeBytes(utf8('z')) };
  const outside = {
    sst: other.meta({ cfName: 'write', range, length: file.size }),
    name: file.name,
    storageBackend: PLACE,
  };
  assert.equal((await other.unary<unknown, sst.DownloadResponse>(sst.ImportSST.Download, outside)).isEmpty, true);
  for (const one of [client, other]) await one.cluster.close();
});

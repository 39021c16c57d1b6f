import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { must, utf8 } from '@tessera/base';
import { dataKey, encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, ExternalTableWriter } from '@tessera/engine';
import type { Disk } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
import { type DownloadResponse, ImportSST, type SSTMeta, type SSTMetaInit } from '@tessera/proto/import_sstpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { BulkClient } from '../../testing/bulk-client.ts';
import { tableFileName } from './import-files.ts';

type Row = readonly [key: Uint8Array, value: Uint8Array];

const put = (key: string, value = 'v'): Row => [
  versionedKey(txnDataKey(utf8(key)), 10n),
  encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: 9n, shortValue: utf8(value) }).slice(),
];
const MANY = Array.from({ length: 600 }, (_, i) => put(`k${String(i).padStart(4, '0')}`, 'x'.repeat(100)));

async function sstOf(rows: readonly Row[]): Promise<Uint8Array> {
  const disk = new MemoryDisk();
  const writer = await ExternalTableWriter.create(disk, '/t', CF.write, { forRocksDb: true });
  for (const [key, value] of rows) writer.add(key, value);
  await writer.finish();
  return await disk.readFile('/t');
}

async function writeAt(disk: Disk, path: string, bytes: Uint8Array, position = 0): Promise<void> {
  const file = await disk.open(path, 'open-or-create');
  await file.write(bytes, position);
  await file.close();
}

async function upload(bulk: BulkClient, bytes: Uint8Array, changes: SSTMetaInit = {}): Promise<SSTMeta> {
  const meta = bulk.meta({ cfName: 'write', crc32: crc32(bytes), ...changes });
  await bulk.stream(ImportSST.Upload, [
    { chunk: { kind: 'meta', value: meta } },
    { chunk: { kind: 'data', value: bytes } },
  ]);
  return meta;
}

async function download(bulk: BulkClient, bytes: Uint8Array, sst: SSTMeta): Promise<string | undefined> {
  const { disk } = bulk.cluster.env;
  const name = `${crc32(bytes)}.sst`;
  if ((await disk.stat('/backup')) === undefined) await disk.makeDirectory('/backup');
  await writeAt(disk, `/backup/${name}`, bytes);
  const storageBackend = { backend: { kind: 'local', value: { path: '/backup' } } };
  const { error } = await bulk.unary<unknown, DownloadResponse>(ImportSST.Download, { sst, name, storageBackend });
  return error?.message;
}

async function importFiles({ cluster }: BulkClient): Promise<string[]> {
  const names = [
    ...(await cluster.env.disk.list('/store/import')),
    ...(await cluster.env.disk.list('/store/import/.temp')),
  ];
  return names.filter((name) => name !== '.temp');
}

async function assertServes(bulk: BulkClient): Promise<void> {
  assert.equal(await bulk.ingest(await bulk.write(50n, [{ key: utf8('a'), value: utf8('alive') }])), undefined);
  assert.equal(await bulk.get('a', 60n), 'alive');
}

test('import: an invalid SST file is rejected when it arrives, whichever way it is sent', async () => {
  const bulk = await BulkClient.open();
  const flipped = await sstOf(MANY);
  flipped[30_000] = (flipped[30_000] as number) ^ 1;
  const [key, record] = put('k');
  const overflow = Uint8Array.from([0x50, ...Array(11).fill(0xff), 1, 0x76, 0]);
  const files: readonly (readonly [Uint8Array, RegExp])[] = [
    [utf8('not an SST file '.repeat(99)), /corrupted: .*missing SST footer/],
    [flipped, /checksum mismatch/],
    [await sstOf([[key, utf8('junk')]]), /invalid for the write CF: a write record of unknown kind/],
    [await sstOf([[key, record.subarray(0, -1)]]), /invalid for the write CF/],
    [await sstOf([[key, overflow]]), /invalid for the write CF/],
    [await sstOf([put('a'), [dataKey(utf8('b')), record], put('c')]), /key 7A62 is invalid for the write CF/i],
    [await sstOf([[txnDataKey(utf8('k')), record]]), /followed by a timestamp/],
    [await sstOf([[Uint8Array.of(1, 2), record]]), /data prefix/],
  ];
  for (const [bytes, reason] of files) {
    await assert.rejects(upload(bulk, bytes), reason);
    await assert.rejects(upload(bulk, bytes, { length: bytes.length }), reason);
    assert.match((await download(bulk, bytes, bulk.meta({ cfName: 'write' }))) ?? 'accepted', reason);
  }
  assert.deepEqual(await importFiles(bulk), []);
  await assertServes(bulk);
  await bulk.cluster.close();
});

test('import: a raw value must have the encoding of the API version', async () => {
  const bulk = await BulkClient.open({ 'storage.enable-ttl': true });
  const bytes = await sstOf([[dataKey(utf8('k')), utf8('short')]]);
  await assert.rejects(upload(bulk, bytes, { cfName: 'default' }), /api version V1ttl.*cannot hold its expiry/);
  await bulk.cluster.close();
});

test('import: a file that was corrupted on disk is not proposed, before or after a restart', async () => {
  const bulk = await BulkClient.open();
  const bytes = await sstOf(MANY);
  for (const restart of [false, true]) {
    const meta = await upload(bulk, bytes, { length: bytes.length });
    await writeAt(bulk.cluster.env.disk, `/store/import/${tableFileName(meta)}`, utf8('rot'), 30_000);
    if (restart) await bulk.restart();
    assert.match((await bulk.ingest([meta]))?.message ?? '', /corrupted/);
    assert.deepEqual(await importFiles(bulk), []);
  }
  await assertServes(bulk);
  await bulk.cluster.close();
});

test('import: keys outside the region are rejected even if the declared range is inside it', async () => {
  const bulk = await BulkClient.open();
  await bulk.unary(Tikv.SplitRegion, { context: bulk.cluster.context(), splitKeys: [utf8('m')] });
  await bulk.cluster.advance(2000);
  const { startKey, endKey } = must(bulk.cluster.pd.region, 'a region');
  assert.ok(startKey.length + endKey.length > 0);
  const meta = await upload(bulk, await sstOf([put('a'), put('z')]), { range: { start: startKey, end: startKey } });
  assert.notEqual((await bulk.ingest([meta]))?.keyNotInRegion, undefined);
  assert.equal(await bulk.get(startKey.length > 0 ? 'z' : 'a', 20n), undefined);
  await bulk.cluster.close();
});

test('import: a file is ingested only once, because it is removed soon afterwards', async () => {
  const bulk = await BulkClient.open();
  const meta = await upload(bulk, await sstOf([put('k')]));
  assert.equal(await bulk.ingest([meta]), undefined);
  assert.notEqual((await bulk.ingest([meta]))?.staleCommand, undefined);
  assert.equal(await bulk.ingest([]), undefined);
  await assertServes(bulk);
  await bulk.cluster.close();
});

test('import: a repeated download replaces the earlier file, and an abandoned file is removed', async () => {
  const bulk = await BulkClient.open({ 'raftstore.cleanup-import-sst-interval': 1000 });
  const bytes = await sstOf([put('k')]);
  const last = bulk.meta({ cfName: 'write' });
  for (const meta of [bulk.meta({ cfName: 'write' }), bulk.meta({ cfName: 'write' }), last, last]) {
    assert.equal(await download(bulk, bytes, meta), undefined);
    assert.deepEqual(await importFiles(bulk), [tableFileName(meta)]);
  }
  await bulk.cluster.advance(8000);
  assert.deepEqual(await importFiles(bulk), []);
  await bulk.cluster.close();
});

test('import: a full store rejects Upload, Write and Download with DiskSpaceNotEnough', async () => {
  const bulk = await BulkClient.open({
    'raftstore.capacity': 4 << 20,
    'storage.reserve-space': 16 << 20,
  });
  await bulk.cluster.advance(2000);
  const bytes = await sstOf([put('k')]);
  await assert.rejects(upload(bulk, bytes), /DiskSpaceNotEnough/);
  await assert.rejects(bulk.write(1n, [{ key: utf8('a'), value: utf8('1') }]), /DiskSpaceNotEnough/);
  assert.equal(await download(bulk, bytes, bulk.meta({ cfName: 'write' })), 'TiKV disk space is not enough.');
  assert.deepEqual(await importFiles(bulk), []);
  await bulk.cluster.close();
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex, utf8 } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, type ColumnFamily, ExternalTableWriter } from '@tessera/engine';
import { MemoryDisk } from '@tessera/env/memory';
import * as sst from '@tessera/proto/import_sstpb';
import { BulkClient } from '../../testing/bulk-client.ts';

const { DownloadRequest, ImportSST } = sst;
const LONG = 'x'.repeat(300);

type Row = readonly [key: Uint8Array, value: Uint8Array];

const put = (key: string, startTs: bigint, commitTs: bigint, value?: string): Row => {
  const shortValue = value === undefined ? undefined : utf8(value);
  return [
    versionedKey(txnDataKey(utf8(key)), commitTs),
    encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs, shortValue }).slice(),
  ];
};
const long = (key: string, startTs: bigint): Row => [
  versionedKey(txnDataKey(utf8(key)), startTs),
  utf8(LONG + startTs),
];

async function tableOf(cf: ColumnFamily, rows: readonly Row[]): Promise<Uint8Array> {
  const disk = new MemoryDisk();
  const writer = await ExternalTableWriter.create(disk, '/t', cf, { forRocksDb: true });
  for (const [key, value] of rows.toSorted(([a], [b]) => Buffer.compare(a, b))) writer.add(key, value);
  await writer.finish();
  return await disk.readFile('/t');
}

/** Files of a backup, and a request for all of them. */
async function requestFor(bulk: BulkClient, files: readonly (readonly [ColumnFamily, readonly Row[]])[]) {
  const disk = bulk.cluster.env.disk;
  const place = `/place-${files.length}`;
  await disk.makeDirectory(place);
  const ssts = new Map<string, sst.SSTMeta>();
  for (const [i, [cf, rows]] of files.entries()) {
    const file = await disk.open(`${place}/${i}.sst`, 'create');
    await file.write(await tableOf(cf, rows), 0);
    await file.close();
    ssts.set(
      `${i}.sst`,
      bulk.meta({ cfName: cf === CF.write ? 'write' : 'default', range: { start: utf8(''), end: utf8('') } }),
    );
  }
  const request = new DownloadRequest();
  Object.assign(request, {
    ssts,
    sst: bulk.meta({ cfName: 'write', range: { start: utf8(''), end: utf8('') } }),
    requestType: sst.DownloadRequestType.Keyspace,
    storageBackend: { backend: { kind: 'local', value: { path: place } } },
  });
  return request;
}

test('import: several SST files of a backup are merged, optionally keeping only the newest version of each key', async () => {
  const bulk = await BulkClient.open();
  try {
    const first = [put('a', 10n, 11n, 'old'), put('a', 20n, 21n, 'new'), put('b', 10n, 12n)];
    const second = [put('a', 20n, 21n, 'new'), put('b', 30n, 31n), put('c', 5n, 6n, 'c')];
    const values = [long('b', 10n), long('b', 30n)];
    const all = await requestFor(bulk, [
      [CF.write, first],
      [CF.write, second],
    ]);
    const { range, error } = await bulk.unary<unknown, sst.DownloadResponse>(ImportSST.BatchDownload, all);
    assert.equal(error, undefined);
    assert.equal(toHex(range?.start ?? utf8('')), toHex(versionedKey(txnDataKey(utf8('a')), 21n).subarray(1)));
    const mixed = await requestFor(bulk, [
      [CF.write, first],
      [CF.write, second],
      [CF.default, values],
    ]);
    const refused = await bulk.unary<unknown, sst.DownloadResponse>(ImportSST.BatchDownload, mixed);
    assert.match(refused.error?.message ?? '', /single column family/);
    const latest = await bulk.unary<unknown, sst.DownloadResponse>(ImportSST.BatchDownloadLatestMVCC, mixed);
    assert.equal(latest.error, undefined);
    assert.deepEqual(
      latest.ssts.map(({ cfName }) => cfName),
      ['write', 'default'],
    );
    const metas = latest.ssts.map((meta) => sst.SSTMeta.decode(sst.SSTMeta.encode({ ...meta, range: latest.range })));
    assert.equal(await bulk.ingest(metas), undefined);
    assert.deepEqual(
      [await bulk.get('a', 100n), await bulk.get('b', 100n), await bulk.get('c', 100n)],
      ['new', `${LONG}30`, 'c'],
    );
    assert.equal(await bulk.get('a', 15n), undefined, 'its history is not restored');
  } finally {
    await bulk.cluster.close();
  }
});

for (const method of ['BatchDownload', 'BatchDownloadLatestMVCC'] as const) {
  test(`import: ${method} skips a write record that a file of a compacted log has removed`, async () => {
    const bulk = await BulkClient.open();
    try {
      const removed = ([key]: Row): Row => [key, new Uint8Array(0)];
      const [a, b] = [put('a', 20n, 21n, 'removed'), put('b', 20n, 21n, 'removed')];
      const request = await requestFor(bulk, [
        [CF.write, [put('a', 10n, 11n, 'kept'), a, removed(b)]],
        [CF.write, [removed(a), b, put('c', 5n, 6n, 'c'), removed(put('d', 5n, 6n))]],
      ]);
      const { error, range, ssts } = await bulk.unary<unknown, sst.DownloadResponse>(ImportSST[method], request);
      assert.equal(error, undefined);
      const metas = method === 'BatchDownload' ? [request.sst] : ssts;
      assert.equal(
        await bulk.ingest(metas.map((meta) => sst.SSTMeta.decode(sst.SSTMeta.encode({ ...meta, range })))),
        undefined,
      );
      assert.deepEqual(await Promise.all([...'abcd'].map((key) => bulk.get(key, 100n))), [
        'kept',
        undefined,
        'c',
        undefined,
      ]);
    } finally {
      await bulk.cluster.close();
    }
  });
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { concatBytes, fromUtf8, must, utf8 } from '@tessera/base';
import { dataKey, encodeBytes } from '@tessera/codec';
import { CF, type ColumnFamily, ExternalTableWriter } from '@tessera/engine';
import { MemoryDisk } from '@tessera/env/memory';
import * as sst from '@tessera/proto/import_sstpb';
import { RawBatchGetRequest } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { BulkClient } from '../../testing/bulk-client.ts';
import { lsmOnly } from '../../testing/test-cluster.ts';

const { ImportSST } = sst;

/** Builds an SST file as a client does. */
async function tableOf(cf: ColumnFamily, rows: readonly (readonly [Uint8Array, string])[]): Promise<Uint8Array> {
  const disk = new MemoryDisk();
  const writer = await ExternalTableWriter.create(disk, '/t', cf, { forRocksDb: true });
  for (const [key, value] of rows) writer.add(key, utf8(value));
  await writer.finish();
  return await disk.readFile('/t');
}

const LONG = 'x'.repeat(1000);

test('import: written and ingested keys are visible at their timestamp, including long values and deletions', async () => {
  const importing = await BulkClient.open();
  const pairs = [
    { key: utf8('a'), value: utf8('1') },
    { key: utf8('b'), value: utf8(LONG) },
    { key: utf8('c'), op: sst.Pair_OP.Delete },
  ];
  const metas = await importing.write(100n, pairs);
  assert.deepEqual(
    metas.map(({ cfName, totalKvs }) => [cfName, totalKvs]),
    [
      ['default', 1],
      ['write', 3],
    ],
  );
  assert.equal(await importing.get('a', 200n), undefined);
  assert.equal(await importing.ingest(metas), undefined);
  assert.deepEqual([await importing.get('a', 200n), await importing.get('b', 200n)], ['1', LONG]);
  assert.deepEqual([await importing.get('c', 200n), await importing.get('a', 99n)], [undefined, undefined]);
  // The file has already been ingested, which the client may not know.
  await importing.cluster.advance(20_000);
  assert.notEqual((await importing.ingest(metas))?.staleCommand, undefined);
  await importing.cluster.close();
});

test('import: an uploaded SST file is validated, stored once, and ingested', async () => {
  const importing = await BulkClient.open();
  const bytes = await tableOf(CF.default, [
    [dataKey(utf8('k1')), 'v1'],
    [dataKey(utf8('k2')), 'v2'],
  ]);
  const range = { start: utf8('k1'), end: utf8('k2') };
  const upload = (meta: sst.SSTMeta): Promise<unknown[]> => {
    const half = bytes.length >> 1;
    const data = [bytes.subarray(0, half), bytes.subarray(half)].map((value) => ({ chunk: { kind: 'data', value } }));
    return importing.stream(ImportSST.Upload, [{ chunk: { kind: 'meta', value: meta } }, ...data]);
  };
  const good = importing.meta({ range, crc32: crc32(bytes), length: bytes.length });
  await assert.rejects(upload(importing.meta({ range, crc32: 1, length: bytes.length })), /corrupted: crc32/);
  await assert.rejects(upload(importing.meta({ range, crc32: crc32(bytes), length: 3 })), /corrupted: length/);
  await upload(good);
  await assert.rejects(upload(good), /exists, cannot create SST upload cache/);
  await assert.rejects(
    importing.stream(ImportSST.Upload, [{ chunk: { kind: 'data', value: bytes } }]),
    /invalid chunk/,
  );
  assert.notEqual((await importing.ingest([importing.meta({ range })]))?.staleCommand, undefined);
  assert.equal(await importing.ingest([good]), undefined);
  const keys = [utf8('k1'), utf8('k2')];
  const request = RawBatchGetRequest.decode(RawBatchGetRequest.encode({ context: importing.cluster.context(), keys }));
  const { pairs } = await importing.unary<unknown, { pairs: { value: Uint8Array }[] }>(Tikv.RawBatchGet, request);
  assert.deepEqual(
    pairs.map(({ value }) => fromUtf8(value)),
    ['v1', 'v2'],
  );
  // Neither rejected nor ingested files remain.
  await importing.cluster.advance(30_000);
  const { disk } = importing.cluster.env;
  assert.deepEqual([await disk.list('/store/import'), await disk.list('/store/import/.temp')], [['.temp'], []]);
  await importing.cluster.close();
});

test('import: a corrupt SST file is rejected immediately, and a valid one can be ingested after a restart', async () => {
  const importing = await BulkClient.open();
  const bytes = await tableOf(CF.default, [[dataKey(utf8('k1')), LONG]]);
  const upload = async (table: Uint8Array): Promise<sst.SSTMeta> => {
    const range = { start: utf8('k1'), end: utf8('k1') };
    const meta = importing.meta({ range, crc32: crc32(table), length: table.length });
    const chunks = [
      { kind: 'meta', value: meta },
      { kind: 'data', value: table },
    ];
    await importing.stream(
      ImportSST.Upload,
      chunks.map((chunk) => ({ chunk })),
    );
    return meta;
  };
  const damaged = bytes.slice();
  damaged[500] = 0;
  await assert.rejects(upload(damaged), /corrupted: .*block checksum mismatch/);
  const good = await upload(bytes);
  assert.deepEqual(await importing.cluster.env.disk.list('/store/import/.temp'), []);
  await importing.restart();
  assert.equal(await importing.ingest([good]), undefined);
  const request = RawBatchGetRequest.decode(
    RawBatchGetRequest.encode({ context: importing.cluster.context(), keys: [utf8('k1')] }),
  );
  const { pairs } = await importing.unary<unknown, { pairs: { value: Uint8Array }[] }>(Tikv.RawBatchGet, request);
  assert.deepEqual(
    pairs.map(({ value }) => fromUtf8(value)),
    [LONG],
  );
  await importing.cluster.close();
});

test('import: raw keys are written in the encoding of the store, with TTL and with versions', async () => {
  for (const config of [{ 'storage.enable-ttl': true }, { 'storage.api-version': 2, 'storage.enable-ttl': true }]) {
    const importing = await BulkClient.open(config);
    const isV2 = 'storage.api-version' in config;
    const key = (name: string): Uint8Array => (isV2 ? concatBytes(utf8('r\0\0\0'), utf8(name)) : utf8(name));
    const pairs = [
      { key: key('a'), value: utf8('1') },
      { key: key('b'), value: utf8('2') },
    ];
    const batch = { kind: 'batch', value: { ttl: 100, ts: 5n, pairs } };
    const apiVersion = isV2 ? 2 : 1;
    const range = isV2
      ? { start: encodeBytes(key('a')), end: encodeBytes(key('b')) }
      : { start: key('a'), end: key('b') };
    const meta = { chunk: { kind: 'meta', value: importing.meta({ apiVersion, range }) } };
    const [answer] = await importing.stream<sst.RawWriteResponse>(ImportSST.RawWrite, [meta, { chunk: batch }]);
    assert.equal(await importing.ingest(answer?.metas ?? []), undefined);
    const context = importing.cluster.context({ apiVersion: isV2 ? 2 : 0 });
    const get = async (): Promise<number> => {
      const request = RawBatchGetRequest.decode(RawBatchGetRequest.encode({ context, keys: [key('a'), key('b')] }));
      return (await importing.unary<unknown, { pairs: unknown[] }>(Tikv.RawBatchGet, request)).pairs.length;
    };
    assert.equal(await get(), 2, JSON.stringify(config));
    importing.cluster.env.clock.advance(101_000);
    assert.equal(await get(), 0);
    await importing.cluster.close();
  }
});

test('import: the message of a rejection indicates what the client must do', async () => {
  const importing = await BulkClient.open();
  const region = must(importing.cluster.pd.region, 'a region');
  const pairs = [{ key: utf8('a'), value: utf8('1') }];
  const version = must(region.regionEpoch, 'an epoch').version + 1;
  const ahead = importing.meta({ regionEpoch: { confVer: 1, version } });
  await assert.rejects(importing.write(1n, pairs, ahead), /ahead of local region.*please retry write later/);
  await assert.rejects(importing.write(1n, pairs, importing.meta({ regionId: 999 })), /please rescan region later/);
  await assert.rejects(importing.write(0n, pairs), /invalid commit-ts 0/);
  const twice = [...pairs, ...pairs];
  await assert.rejects(importing.write(1n, twice), /strict ascending order/);
  const metas = await importing.write(1n, pairs);
  await importing.unary(ImportSST.SuspendImportRPC, { shouldSuspendImports: true, durationInSecs: 60, caller: 'test' });
  const error = await importing.ingest(metas);
  assert.ok((error?.serverIsBusy?.backoffMs ?? 0) > 50_000);
  const resumed = { shouldSuspendImports: false };
  assert.deepEqual(
    { ...(await importing.unary<unknown, object>(ImportSST.SuspendImportRPC, resumed)) },
    { alreadySuspended: true },
  );
  assert.equal(await importing.ingest(metas), undefined);
  await importing.cluster.close();
});

test('import: duplicate keys are detected and returned with their versions', async () => {
  const importing = await BulkClient.open();
  const pair = (key: string, value: string): sst.PairInit => ({ key: utf8(key), value: utf8(value) });
  for (const [ts, ...pairs] of [
    [10n, pair('a', 'old'), pair('b', 'old')],
    [100n, pair('a', 'one'), pair('c', 'one')],
    [101n, pair('c', LONG)],
  ] as const) {
    assert.equal(await importing.ingest(await importing.write(ts, pairs)), undefined);
  }
  const detect = async (keyOnly: boolean): Promise<string[]> => {
    const request = { context: importing.cluster.context(), minCommitTs: 50n, keyOnly };
    const answers = await importing.stream<sst.DuplicateDetectResponse>(ImportSST.DuplicateDetect, [request]);
    return answers.flatMap(({ pairs }) =>
      pairs.map((p) => `${fromUtf8(p.key)}@${p.commitTs}=${fromUtf8(p.value).slice(0, 3)}`),
    );
  };
  assert.deepEqual(await detect(false), ['a@100=one', 'a@10=old', 'c@101=xxx', 'c@100=one']);
  assert.deepEqual(await detect(true), ['a@10=', 'c@100=']);
  await importing.cluster.close();
});

test('import: import mode expires automatically, and stale files are removed', lsmOnly(), async () => {
  const importing = await BulkClient.open({
    'raftstore.cleanup-import-sst-interval': 5000,
    'import.import-mode-timeout': 10_000,
  });
  const mode = async (): Promise<number> =>
    (await importing.unary<unknown, sst.GetModeResponse>(ImportSST.GetMode, {})).mode;
  await importing.unary(ImportSST.SwitchMode, { mode: sst.SwitchMode.Import });
  assert.equal(await mode(), sst.SwitchMode.Import);
  const metas = await importing.write(1n, [{ key: utf8('a'), value: utf8('1') }]);
  await importing.cluster.advance(11_000);
  assert.equal(await mode(), sst.SwitchMode.Normal);
  const { disk } = importing.cluster.env;
  assert.equal((await disk.list('/store/import')).length, 1 + metas.length);
  importing.cluster.env.clock.advance(24 * 3600 * 1000);
  await importing.cluster.advance(6000);
  assert.deepEqual(await disk.list('/store/import'), ['.temp']);
  await importing.cluster.close();
});

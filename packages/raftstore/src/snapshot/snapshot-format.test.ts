import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32, gunzipSync } from 'node:zlib';
import { concatBytes, fromUtf8, must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { BatchCursor, CF, CF_NAMES, type ColumnFamily, WriteBatch } from '@tessera/engine';
import { MemoryEngine } from '@tessera/engine/testing/memory-engine';
import { createMemoryEnv, type MemoryEnv } from '@tessera/env/memory';
import { ExtraMessage, ExtraMessageType, RaftMessage, RaftSnapshotData } from '@tessera/proto/raft_serverpb';
import { createUninitialized, receiveMessages } from '../inbound/receive.ts';
import { newEpoch, newPeer, newRegion } from '../region/region.ts';
import { TestStores } from '../testing/test-stores.ts';
import { encodeSnapshotData, type SnapshotFile, snapshotFiles } from './snapshot.ts';
import { generateSnapshot, readChunks } from './snapshot-generator.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';

const REGION = newRegion(1, utf8('a'), utf8('z'), newEpoch(1, 1), [newPeer(11, 1)]);
const KEY = { regionId: 1, term: 6, index: 9 };

type Row = readonly [cf: ColumnFamily, key: string, value: string];

async function generate(env: MemoryEnv, rows: readonly Row[]): Promise<SnapshotFile[]> {
  const engine = new MemoryEngine();
  const batch = new WriteBatch();
  for (const [cf, key, value] of rows) batch.put(cf, dataKey(utf8(key)), utf8(value));
  engine.write(batch);
  using snapshot = engine.snapshot();
  const context = {
    engine,
    disk: env.disk,
    tasks: env.tasks,
    directory: '/snap',
    tableBytes: 1 << 20,
    stopped: () => false,
    throttle: async () => {},
  };
  return must(await generateSnapshot(context, snapshot, REGION, 'gen_1_6_9_1'), 'files');
}

async function receive(
  env: MemoryEnv,
  data: Uint8Array,
  chunks: readonly Uint8Array[],
  ingestBytesMin = 1 << 20,
): Promise<SnapshotReceiver> {
  const receiver = new SnapshotReceiver({
    disk: env.disk,
    directory: '/snap',
    name: 'rev_1_6_9_1',
    region: REGION,
    key: KEY,
    ingestBytesMin,
    files: snapshotFiles(RaftSnapshotData.decode(data), KEY, '/snap', 'rev_1_6_9_1'),
    stopped: () => false,
    ended: () => {},
    underWay: () => {},
  });
  for (const chunk of chunks) await receiver.chunk(chunk);
  await receiver.finish();
  return receiver;
}

function rowsOf(receiver: SnapshotReceiver): Row[] {
  const rows: Row[] = [];
  const cursor = new BatchCursor(must(receiver.data, 'a small snapshot').encoded());
  while (cursor.next()) {
    const key = fromUtf8(cursor.bytes.subarray(cursor.keyStart + 1, cursor.keyEnd));
    rows.push([cursor.cf, key, fromUtf8(cursor.bytes.subarray(cursor.valueStart, cursor.valueEnd))]);
  }
  return rows;
}

async function newEnv(): Promise<MemoryEnv> {
  const env = createMemoryEnv({ seed: 1 });
  await env.disk.makeDirectory('/snap');
  return env;
}

const ROWS: readonly Row[] = [
  [CF.default, 'b', 'one'],
  [CF.lock, 'c', 'locked'],
  [CF.lock, 'd', 'x'.repeat(100)],
  [CF.write, 'b', 'record'],
];

test('snapshot format: a snapshot for TiKV has its checksums, its plain lock file and the properties that RocksDB requires', async () => {
  const env = await newEnv();
  const files = await generate(env, ROWS);
  assert.deepEqual(
    files.map(({ cf }) => CF_NAMES[cf]),
    ['default', 'lock', 'write'],
  );
  for (const { path, sizeBytes, checksum } of files) {
    const bytes = await env.disk.readFile(path);
    assert.deepEqual([bytes.length, crc32(bytes)], [sizeBytes, checksum]);
  }
  // Lengths are zig-zag: 2 is 4, 6 is 12, 100 is 200 in two bytes.
  const text = (string: string): number[] => [...utf8(string)];
  const locks = [4, ...text('zc'), 12, ...text('locked'), 4, ...text('zd'), 0xc8, 1, ...text('x'.repeat(100)), 0];
  assert.deepEqual([...(await env.disk.readFile(must(files[1], 'locks').path))], locks);
  const table = Buffer.from(await env.disk.readFile(must(files[0], 'a table').path));
  // An entry of the properties block: nothing shared, 33 bytes of name, 4 of value.
  const mark = Buffer.concat([
    Buffer.of(0, 33, 4),
    Buffer.from('rocksdb.external_sst_file.version'),
    Buffer.of(2, 0, 0, 0),
  ]);
  assert.ok(table.includes(mark));
  assert.ok(table.includes('rocksdb.external_sst_file.global_seqno\0\0\0\0\0\0\0\0'));
  assert.ok(!table.includes('rocksdb.column.family.id'));
  // One row: its key of two bytes, five bytes, one row.
  const index = Buffer.from('00000000000000027a6200000000000000050000000000000001', 'hex');
  assert.ok(table.includes(Buffer.concat([Buffer.from('tikv.range_index'), index])));
});

test('snapshot format: empty column families are listed', async () => {
  const files = await generate(await newEnv(), ROWS.slice(0, 1));
  const data = RaftSnapshotData.decode(encodeSnapshotData(REGION, files));
  assert.deepEqual(
    data.meta?.cfFiles.map(({ cf, size, checksum }) => [cf, size > 0, checksum > 0]),
    [
      ['default', true, true],
      ['lock', false, false],
      ['write', false, false],
    ],
  );
});

test('snapshot format: all rows arrive, from memory and from files', async () => {
  const env = await newEnv();
  const files = await generate(env, ROWS);
  const chunks: Uint8Array[] = [];
  for await (const chunk of readChunks(env.disk, files, 50)) chunks.push(chunk.slice());
  const data = encodeSnapshotData(REGION, files);
  assert.deepEqual(rowsOf(await receive(env, data, chunks)), ROWS);
  const large = await receive(env, data, chunks, 0);
  assert.equal(large.data, undefined);
  assert.equal(large.files.length, 3);
  for (const { path, sizeBytes } of large.files) assert.equal((await env.disk.stat(path))?.sizeBytes, sizeBytes);
});

/**
 * Rows `zk00000` to `zk00039` with values `value 0` to `value 39`, gzipped: written by `SstFileWriter` of RocksDB
 * 6.29.5 with the options that TiKV has for the write family (table format 2, zstd, a filter without whole keys).
 */
const TABLE_OF_ROCKSDB = [
  'H4sIAAAAAAACA4VTTWwbRRTesU28No4d100Alx8TtWoqkcFN0hQwOdgObZ2kFdQJUVIhd+193ow8u2tmxn+5VK2CBAiiCintAakcUMWlF6rSqk',
  'KBI4EDKSBCIYhDBUJVBacKTlGYtR0XTsxhNe9nv/e+7735tGvgk2e3TidcM13Ke5k9e84fuPvFTy9cSP+ZH1s6v5qZ2Hgu7R3NJG8c6nePi9jQ',
  'Mz1h95fb25+f2TY3Jwqb19cnfr3y4tdf8d+vxPirUeO39YkPVgw4YCAlc3LfuenG4zOXspcPzkSPrJxZqa7UZvrOupbc5zz9b59N9e7GsdMfng',
  'xdUvZP9e/df/z2+MjNW0s36eQvF9Y+65scZ/ve+XH1rWNY25VZLn47GF797lZi6+e7Fx8dSD5179rHJx75Y+Sb5cDRtdLs2vwGDN67iktz6bn3',
  '74dPfaR6X744f0cJuRdL8Xh8+HmktM9G89b8TP0VIcpeD7MLJa7ncZ7KC85rHHQstDwFTCwd6lg0yuCkR3tQmUGR1HGRUAGMWEY8GkG1BVumlq',
  'DxL7fa81DBphXTwkXNJLSBib4tj9evRs2yxjRhMwpVoLJqqiGgRjik7Z1IwOthwDmxrfns9HhErefsspAWr8l+7FouTwQfGzw4kog1McaGhw6P',
  'Hk7EuJB/g9EYiydiplbP6aQgcnmJzh3PIhd6znHLLGI98IPlMNX/+1OlWAT2IMcX8TPQhCSGZcNEB0sQ0chmp2OzjEjG4W7Xgs1FJ1I1wz27eY',
  'tCxzlybPKludTQ8NTs5ImjyeHkK6nR40EvkhmCmKCoPpeuCQ1zsgibyPcwAgpCDkLqyhX1SRXqspCl0RznIieFBmxQO+/Y8Lpl7ww36vVUgTl1',
  'XdJSu6OtkeCyTUmhsTPoVEV6iZWitm0eaSaEPMgprPiDqN4qiilYhlhQfN3IZqYmcBtXUXtRay2cJMJxhUt8eVeCLYz+YB+qarQCTlAHKjmBVb',
  'B10BU1iExgBmC7DEyzdK5E3F45cKtCaVkwNYSsiombMjR3kaOAF0n1GAE+EAiiFplc26MEQkiiGDCoO1o5C6JICJvqIGfhdNcU1hdBjBhESoeb',
  'sskSeWBI7fW2l1kqy7SCbANbmgntXvxhl9OkaGC5xxScMD/1mhpwMa3WxHao3vYE/K4WV8e87uq8rMvL70aVXZ2XVWZNMNn0Fvq+q5OVfuxQFv',
  '2gPr2JnlD+9zjgf6/ff+NG8s6b/wDcfkspsgQAAA==',
].join('');

test('snapshot format: files in TiKV layout are accepted', async () => {
  const table = gunzipSync(Buffer.from(TABLE_OF_ROCKSDB, 'base64'));
  const locks = Uint8Array.of(4, 0x7a, 0x63, 2, 0x76, 0);
  const data = RaftSnapshotData.encode({
    region: REGION,
    fileSize: table.length + locks.length,
    version: 2,
    meta: {
      cfFiles: [
        { cf: 'default', size: 0, checksum: 0 },
        { cf: 'lock', size: locks.length, checksum: crc32(locks) },
        { cf: 'write', size: table.length, checksum: crc32(table) },
      ],
    },
  });
  const receiver = await receive(await newEnv(), data, [concatBytes(locks, table)]);
  const written = Array.from({ length: 40 }, (_, i): Row => [CF.write, `k${String(i).padStart(5, '0')}`, `value ${i}`]);
  assert.deepEqual(rowsOf(receiver), [[CF.lock, 'c', 'v'], ...written]);
});

test('snapshot format: a malformed lock file is rejected even with a valid checksum', async () => {
  const good = Uint8Array.of(4, 0x7a, 0x63, 2, 0x76, 0);
  const broken = [
    good.subarray(0, 5),
    Uint8Array.of(3, 0x7a, 0x63, 2, 0x76, 0),
    Uint8Array.of(0xfe, 0xff, 0xff, 0xff, 0x7f, 0x7a),
    concatBytes(good.subarray(0, 5), good),
    concatBytes(good, good),
    new Uint8Array(40).fill(0xff),
    Uint8Array.of(0),
  ];
  const take = async (bytes: Uint8Array): Promise<SnapshotReceiver> => {
    const files = [{ cf: CF.lock, path: '', sizeBytes: bytes.length, checksum: crc32(bytes) }];
    return receive(await newEnv(), encodeSnapshotData(REGION, files), [bytes.slice()]);
  };
  assert.deepEqual(rowsOf(await take(good)), [[CF.lock, 'c', 'v']]);
  for (const bytes of broken) await assert.rejects(take(bytes), /not a valid plain key-value file/);
});

test('snapshot precheck: a TiKV leader gets a positive response, even from an uninitialized peer', async () => {
  const sent: RaftMessage[] = [];
  const stores = await TestStores.open({ onSend: (messages) => sent.push(...messages) });
  const { store } = stores.node(1);
  createUninitialized(store, 77, 771);
  const ask = new RaftMessage();
  ask.regionId = 77;
  ask.regionEpoch = newEpoch(3, 4);
  ask.fromPeer = newPeer(772, 2);
  ask.toPeer = newPeer(771, 1);
  ask.extraMsg = new ExtraMessage();
  ask.extraMsg.type = ExtraMessageType.MsgSnapGenPrecheckRequest;
  receiveMessages(store, [ask]);
  await stores.settle();
  const answer = must(
    sent.find(({ regionId }) => regionId === 77),
    'an answer',
  );
  assert.equal(answer.extraMsg?.type, ExtraMessageType.MsgSnapGenPrecheckResponse);
  assert.deepEqual([answer.extraMsg.snapGenPrecheckPassed, answer.toPeer?.id], [true, 772]);
  assert.ok(answer.regionEpoch !== undefined);
  await stores.close();
});

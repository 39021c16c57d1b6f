/**
 * Bit rot and malformed input. A flipped bit in any engine file is either reported with the file's name or has no
 * effect on reads; it never yields wrong data. On malformed input, decoders throw an EngineError and do not crash, hang
 * or exhaust memory.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { latin1, Prng } from '@tessera/base';
import { FILE_HEADER_BYTES } from '@tessera/encryption';
import { CF, COLUMN_FAMILIES, EngineError, LsmEngine, type LsmOptions, runRead } from '@tessera/engine';
import { microtasks } from '@tessera/env/memory';
import { batchOf, randomOps } from '../contract/kv-engine.ts';
import { encrypted } from '../support/encrypted.ts';
import { LOGGING, logDeletion } from '../support/gone-policy.ts';
import { TornDisk } from './kv-engine-torn-disk.ts';

const optionsOn = (disk: TornDisk, more: Partial<LsmOptions> = {}): LsmOptions => ({
  directory: '/db',
  disk,
  tasks: microtasks,
  memtableBytes: 65536,
  memtablesMax: 1000,
  blockBytes: 256,
  tableBytes: 2048,
  levelBaseBytes: 4096,
  level0CompactionTrigger: 3,
  ...more,
});

/** The engine configuration that produces the files. */
interface Kind {
  /** Whether a compaction filter leaves a deletion in the log. */
  readonly log: boolean;
  /** Whether most values are stored in blob files. */
  readonly blobs?: boolean;
  readonly encrypted?: boolean;
}

const PLAIN: Kind = { log: false };

function optionsOf(disk: TornDisk, { blobs, encrypted: isEncrypted }: Kind): LsmOptions {
  return {
    ...optionsOn(disk),
    ...(isEncrypted === true && { disk: encrypted(disk, 9) }),
    ...(blobs === true && { blobs: { mode: 'normal', minBytes: 8, fileBytes: 2000 } }),
  };
}

/** Creates a directory with SST files on several levels, range deletions, an ingested file and a log. */
async function makeFiles(kind: Kind): Promise<{ disk: TornDisk; contents: string }> {
  const disk = new TornDisk();
  const random = new Prng(5);
  const options: LsmOptions = { ...optionsOf(disk, kind), compression: ['none', 'zstd'] };
  let engine = await LsmEngine.open(options);
  for (let i = 0; i < 12; i++) {
    engine.write(batchOf(...randomOps(random, 40)));
    await engine.flush();
    if (i === 8) await engine.settle();
  }
  engine.write(batchOf(['deleteRange', CF.default, 'a', 'ab']));
  await engine.flush();
  await engine.settle();
  if (kind.log) {
    await engine.close();
    engine = await LsmEngine.open({ ...options, ...LOGGING });
    await logDeletion(engine, 'a-logged');
  }
  const contents = await readAll(engine);
  await engine.close();
  // Sync everything, so that copies are exact.
  for (const path of disk.files().keys()) await (await disk.open(path, 'read-write')).sync();
  await disk.syncDirectory('/db');
  return { disk, contents };
}

async function readAll(engine: LsmEngine): Promise<string> {
  using snapshot = engine.snapshot();
  const lines: string[] = [];
  for (const cf of COLUMN_FAMILIES) {
    using iterator = snapshot.iterator(cf);
    await runRead(engine, snapshot, () => iterator.seekToFirst());
    while (iterator.valid) {
      const value = await runRead(engine, snapshot, () => latin1(iterator.value()));
      lines.push(`${cf} ${latin1(iterator.key())} ${value}`);
      await runRead(engine, snapshot, () => iterator.next());
    }
  }
  return lines.join('\n');
}

/** Removes the key that returns if the last record of a damaged log is dropped. */
function withoutLogTail(contents: string, damagedPath: string): string {
  return damagedPath.endsWith('.log') ? contents.replace(`${CF.lock} a-logged held\n`, '') : contents;
}

/** Opens what is on the disk and reads everything. */
async function outcome(disk: TornDisk, kind: Kind): Promise<string | EngineError> {
  let engine: LsmEngine | undefined;
  try {
    engine = await LsmEngine.open(optionsOf(disk, kind));
    return await readAll(engine);
  } catch (error) {
    assert.ok(error instanceof EngineError, `not an EngineError: ${error}`);
    return error;
  } finally {
    await engine?.close();
  }
}

/** `TESSERA_ROT_EVERY_BYTE=1 npm test -- kv-engine-corruption --test-timeout=7200000` is the long version. */
const EVERY_BYTE = process.env['TESSERA_ROT_EVERY_BYTE'] === '1';

/** Testing every byte takes an hour, so sample: densely at the structured ends of each file, sparsely elsewhere. */
function stride(offset: number, length: number, random: Prng, headerBytes: number): number {
  if (EVERY_BYTE) return 1;
  if (offset < headerBytes) return Math.min(random.int(1000, 2000), headerBytes - offset);
  return offset > headerBytes + 40 && offset < length - 60 ? random.int(40, 300) : random.int(3, 16);
}

const KINDS: readonly (readonly [name: string, kind: Kind])[] = [
  ['tables', PLAIN],
  ['a log', { log: true }],
  ['blob files', { log: false, blobs: true }],
  ['encrypted, with a log and blob files', { log: true, blobs: true, encrypted: true }],
];

for (const [name, kind] of KINDS) {
  it(`bit rot: a flipped bit in any file is reported or harmless: ${name}`, async () => {
    const { disk, contents } = await makeFiles(kind);
    // An encrypted file has two copies of its header, which is mostly empty.
    const headerBytes = kind.encrypted === true ? FILE_HEADER_BYTES : 0;
    assert.equal(
      [...disk.files().keys()].some((path) => path.endsWith('.blob')),
      kind.blobs === true,
    );
    assert.equal(
      [...disk.files().keys()].some((path) => path.endsWith('.log')),
      kind.log,
    );
    const random = new Prng(11);
    let reported = 0;
    let tried = 0;
    let blobsReported = 0;
    for (const [path, bytes] of disk.files()) {
      for (let offset = 0; offset < bytes.length; offset += stride(offset, bytes.length, random, headerBytes)) {
        // Only tools read the headers and footers of blob files, and unreferenced values are never read.
        // Either copy of the manifest replaces the other.
        const isRead = offset >= headerBytes && !/\.blob$|manifest/i.test(path);
        if (isRead) tried++;
        const copy = disk.crash(random);
        const file = await copy.open(path, 'read-write');
        await file.write(Uint8Array.of((bytes[offset] as number) ^ (1 << random.int(0, 8))), offset);
        await file.sync();
        const result = await outcome(copy, kind);
        if (typeof result === 'string') {
          // The last record of the newest log may look torn: it was synced, but no later record proves that.
          assert.ok(withoutLogTail(result, path) === contents, `${path} at ${offset}: other data`);
        } else {
          assert.doesNotMatch(path, /manifest/i);
          if (isRead) reported++;
          else if (offset >= headerBytes) blobsReported++;
          assert.equal(result.code, 'KV:Engine:Corruption', `${path} at ${offset}: ${result.message}`);
          assert.ok(result.message.includes(path), `${path} at ${offset}: ${result.message}`);
          const { offset: at, startKey } = result.details;
          assert.ok(typeof at === 'number' || typeof startKey === 'string', `${path} at ${offset}: ${result.message}`);
        }
      }
    }
    assert.ok(reported > tried * 0.9, `${reported} of ${tried} reported`);
    if (kind.blobs === true) assert.ok(blobsReported > 20, `${blobsReported} in blob files`);
  });
}

it('malformed files: random bytes and truncated files cause an EngineError or are harmless', async () => {
  const { disk, contents } = await makeFiles({ log: true, blobs: true });
  const random = new Prng(3);
  for (let round = 0; round < 150; round++) {
    const copy = disk.crash(random);
    const [path, bytes] = random.pick([...copy.files()]);
    const file = await copy.open(path, 'read-write');
    const dice = random.int(0, 3);
    if (dice === 0) await file.truncate(random.int(0, bytes.length));
    else if (dice === 1) await file.write(random.fill(new Uint8Array(random.int(1, 200))), random.int(0, bytes.length));
    else await file.write(random.fill(new Uint8Array(bytes.length)), 0);
    const result = await outcome(copy, { log: true, blobs: true });
    // A damaged last record of the log looks torn.
    if (typeof result === 'string') assert.ok(withoutLogTail(result, path) === contents, `${path}: other data`);
    else assert.equal(result.code, 'KV:Engine:Corruption', `${path}: ${result.message}`);
  }
});

it('missing files: cause a clear error at startup or on the first read', async () => {
  const kind = { log: false, blobs: true };
  const { disk, contents } = await makeFiles(kind);
  for (const path of disk.files().keys()) {
    const copy = disk.crash(new Prng(1));
    await copy.remove(path);
    const result = await outcome(copy, kind);
    if (typeof result === 'string') {
      assert.equal(result, contents);
      continue;
    }
    assert.equal(result.code, 'KV:Engine:Corruption');
    assert.match(result.message, path.endsWith('CURRENT') ? /no CURRENT/ : new RegExp(path));
  }
});

it('unrelated files in the directory are left untouched', async () => {
  const { disk, contents } = await makeFiles(PLAIN);
  const file = await disk.open('/db/notes.txt', 'create');
  await file.write(Uint8Array.of(1), 0);
  assert.equal(await outcome(disk, PLAIN), contents);
  assert.ok(disk.files().has('/db/notes.txt'));
});

it('scrub: accepts the ingested files of RocksDB and pebble, and salvages their intact blocks', async () => {
  for (const name of ['pebble-two-levels', 'rocksdb-5-two-levels', 'rocksdb-6-crc32c-two-levels', 'rocksdb-7']) {
    const disk = new TornDisk();
    const file = await disk.open('/foreign.sst', 'create');
    await file.write(readFileSync(`${import.meta.dirname}/foreign-tables/${name}.sst`), 0);
    const engine = await LsmEngine.open(optionsOn(disk));
    await engine.ingest([{ cf: CF.default, path: '/foreign.sst' }]);
    const [ingested = assert.fail()] = engine.version.files();
    assert.equal(await engine.damage.verify(ingested.number, async () => {}), true, name);
    await (await disk.open(ingested.table.path, 'read-write')).write(Uint8Array.of(0xff, 0xff), 10);
    assert.equal(await engine.damage.verify(ingested.number, async () => {}), false, name);
    while (engine.damage.counts.replacedFiles === 0) await engine.settle();
    const [salvaged] = engine.version.files();
    assert.ok((salvaged?.entries ?? 0) > ingested.entries / 2, name);
    assert.deepEqual(
      engine.damage.lostRanges().map(({ start, end }) => [start, end]),
      [[ingested.smallest, salvaged?.smallest]],
    );
    await engine.close();
  }
});

it('release 0.3.0: its SST files, blob files and lost ranges are read, and a file that was put back is kept', async () => {
  const disk = new TornDisk();
  const sample = JSON.parse(readFileSync(`${import.meta.dirname}/engine-0.3.0.json`, 'utf8')) as Record<string, string>;
  for (const [name, text] of Object.entries(sample)) {
    await (await disk.open(`/db/${name}`, 'create')).write(Buffer.from(text, 'base64'), 0);
  }
  const engine = await LsmEngine.open(optionsOn(disk));
  // That release may have dropped tombstones in the range, so restoring the file could undo deletions.
  const [lost = assert.fail()] = engine.damage.lostRanges();
  await engine.damage.acceptLoss(CF.default, [lost]);
  assert.equal(await readAll(engine), '0 a a value in a blob file');
  await engine.close();
  assert.ok(disk.files().has(lost.file.replace('/db', '/db/lost+found')));
});

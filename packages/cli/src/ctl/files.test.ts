/** Tests the offline `ctl` commands on plaintext and encrypted files of a stopped store. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { promisify } from 'node:util';
import { silentLogger, toHex, utf8 } from '@tessera/base';
import { Encryption } from '@tessera/encryption';
import { CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { createNodeEnv } from '@tessera/env/node';
import { RaftLog } from '@tessera/raft-log';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

const real = { ...terminal };
let out = '';
let err = '';
let root = '';
let keys: string[] = [];

beforeEach(() => {
  out = err = '';
  terminal.out = (text) => {
    out += text;
  };
  terminal.err = (text) => {
    err += text;
  };
});
afterEach(() => Object.assign(terminal, real));

async function ctl(...args: string[]): Promise<string> {
  out = err = '';
  assert.equal(await runCli(['ctl', ...args]), 0, err);
  return out;
}

before(async () => {
  root = await mkdtemp(join(tmpdir(), 'tessera-ctl-'));
  const env = createNodeEnv({ log: silentLogger });
  await writeFile(join(root, 'master'), `${'ab'.repeat(32)}\n`);
  keys = ['--data-dir', root, '--master-key', join(root, 'master')];
  const encryption = await Encryption.open(env, root, {
    method: 'aes128-ctr',
    dataKeyRotationPeriodMs: 1e9,
    previousMasterKey: { type: 'plaintext', path: '' },
    masterKey: { type: 'file', path: join(root, 'master') },
  });
  for (const [directory, disk] of [
    ['plain', env.disk],
    ['secret', encryption.disk],
  ] as const) {
    const engine = await LsmEngine.open({
      directory: join(root, directory, 'db'),
      disk,
      tasks: env.tasks,
      memtableBytes: 1 << 16,
      blobs: { mode: 'normal', minBytes: 100, compression: 'none' },
    });
    const batch = new WriteBatch();
    batch.put(CF.default, utf8('small'), utf8('value'));
    batch.put(CF.default, utf8('large'), utf8('v'.repeat(200)));
    batch.delete(CF.default, utf8('gone'));
    batch.deleteRange(CF.default, utf8('x'), utf8('y'));
    engine.write(batch);
    await engine.flush();
    await engine.close();
    const log = await RaftLog.open(
      { ...env, disk },
      { directory: join(root, directory, 'raft'), segmentBytes: 1 << 16 },
    );
    log.append(7, [{ index: 5, term: 3, data: utf8('entry') }]);
    await log.flushed();
    await log.close();
  }
  await encryption.close();
});
after(() => rm(root, { recursive: true }));

for (const directory of ['plain', 'secret']) {
  test(`ctl: ${directory} SST files, blob files, manifest and raft log are listed and verified`, async () => {
    const more = directory === 'secret' ? keys : [];
    const db = join(root, directory, 'db');
    const names = await readdir(db);
    const table = join(db, names.find((name) => name.endsWith('.sst')) ?? '');
    const blob = join(db, names.find((name) => name.endsWith('.blob')) ?? '');
    const dumped = await ctl('sst', 'dump', table, ...more);
    assert.match(dumped, new RegExp(`${toHex(utf8('small'))} @1 put ${toHex(utf8('value'))}`));
    assert.match(dumped, new RegExp(`${toHex(utf8('large'))} @2 blob \\d+\\.blob at 28`));
    assert.match(dumped, new RegExp(`${toHex(utf8('gone'))} @3 delete\n`));
    assert.match(dumped, /\[78, 79\) @4 delete range/);
    assert.match(dumped, /# rocksdb\.num\.entries 4\n/);
    assert.match(dumped, /# rocksdb\.comparator leveldb\.BytewiseComparator\n/);
    assert.match(
      await ctl('sst', 'dump', '--escaped', table, ...more),
      /^gone @3 delete\nlarge @2 blob .*\nsmall @1 put value\n\[x, y\) @4/,
    );
    const listed = JSON.parse(await ctl('--json', 'sst', 'dump', table, ...more));
    assert.deepEqual(listed[2], { key: toHex(utf8('small')), sequence: 1, kind: 'put', value: toHex(utf8('value')) });
    assert.equal(listed.at(-1).properties['rocksdb.num.entries'], '4');
    assert.match(await ctl('sst', 'verify', table, ...more), /ok, 3 entries, 1 range deletion,/);
    assert.match(
      await ctl('blob', 'dump', blob, ...more),
      new RegExp(`28 ${toHex(utf8('large'))} 7676.*\\(200 bytes\\)`),
    );
    const [record] = JSON.parse(await ctl('--json', 'blob', 'dump', blob, ...more));
    assert.deepEqual(record, { offset: 28, key: toHex(utf8('large')), value: '76'.repeat(200) });
    assert.match(await ctl('blob', 'verify', blob, ...more), /ok, 1 record, 200 bytes of values/);
    assert.match(await ctl('manifest', 'dump', db, ...more), /default level 0 \d+\.sst .* blobs \d+\n\d+\.blob/);
    assert.match(await ctl('manifest', 'dump', '--escaped', db, ...more), / entries gone\.\.y/);
    assert.equal(
      JSON.parse(await ctl('--json', 'manifest', 'dump', db, ...more)).tables[0].smallest,
      toHex(utf8('gone')),
    );
    assert.match(await ctl('manifest', 'verify', db, ...more), /ok, 1 SST file, 1 blob file\b/);
    const raft = join(root, directory, 'raft');
    assert.match(await ctl('raft-log', 'dump', raft, ...more), /region 7: entries 5\.\.5, last term 3, 5 bytes/);
    assert.match(await ctl('raft-log', 'verify', raft, ...more), /ok, 1 segment, 1 region, 1 batch\b/);
    assert.match(
      await ctl('encryption-meta', 'dump-file', table),
      directory === 'secret' ? /aes128-ctr, key 1/ : /plaintext/,
    );
  });
}

test('ctl: data keys are listed without key material, and a missing master key is reported', async () => {
  const listed = await ctl('encryption-meta', 'dump-key', ...keys);
  assert.match(listed, /^key 1: aes128-ctr, made .*, current\n$/);
  assert.equal(await runCli(['ctl', 'manifest', 'dump', join(root, 'secret', 'db')]), 1);
  assert.match(err, /encrypted with data key 1.*: add --data-dir and --master-key/);
  assert.equal(await runCli(['ctl', 'encryption-meta', 'dump-key']), 2);
});

test('ctl: a directory without an engine fails verification', async () => {
  for (const command of ['dump', 'verify']) {
    assert.equal(await runCli(['ctl', 'manifest', command, root]), 1);
    assert.match(err, /holds no engine/);
  }
});

test('ctl: an intact SST file that does not match the manifest is detected', async () => {
  const db = join(root, 'swapped');
  const env = createNodeEnv({ log: silentLogger });
  const engine = await LsmEngine.open({ directory: db, disk: env.disk, tasks: env.tasks, automaticCompaction: false });
  for (const name of ['a', 'b']) {
    const batch = new WriteBatch();
    for (let i = 0; i < 9; i++) batch.put(CF.default, utf8(`${name}${i}`), utf8('value'));
    engine.write(batch);
    await engine.flush();
  }
  await engine.close();
  assert.match(await ctl('manifest', 'verify', db), /ok, 2 SST files/);
  const [first = '', second = ''] = (await readdir(db)).filter((name) => name.endsWith('.sst')).sort();
  await writeFile(join(db, first), await readFile(join(db, second)));
  assert.equal(await runCli(['ctl', 'manifest', 'verify', db]), 1);
  assert.match(err, new RegExp(`${first}: found the contents of SST file`));
});

test('ctl: a listing stops silently when its pipe is closed', async () => {
  const env = createNodeEnv({ log: silentLogger });
  const db = join(root, 'long');
  const engine = await LsmEngine.open({ directory: db, disk: env.disk, tasks: env.tasks });
  const batch = new WriteBatch();
  for (let i = 0; i < 5000; i++) batch.put(CF.default, utf8(`key${i}`), new Uint8Array(60));
  engine.write(batch);
  await engine.flush();
  await engine.close();
  const table = (await readdir(db)).find((name) => name.endsWith('.sst')) ?? '';
  const main = join(import.meta.dirname, '..', 'main.ts');
  const script = 'set -o pipefail; "$0" "$1" ctl sst dump "$2" | head -1';
  const run = await promisify(execFile)('/bin/bash', ['-c', script, process.execPath, main, join(db, table)]);
  assert.match(run.stdout, /^6B657930 @1 put 0+\n$/);
  assert.equal(run.stderr, '');
});

test('ctl: a corrupt SST file is reported with the offset', async () => {
  const db = join(root, 'plain', 'db');
  const name = (await readdir(db)).find((file) => file.endsWith('.sst')) ?? '';
  const bytes = await readFile(join(db, name));
  bytes[10] = (bytes[10] ?? 0) ^ 1;
  const copy = join(root, name);
  await writeFile(copy, bytes);
  assert.equal(await runCli(['ctl', 'sst', 'verify', copy]), 1);
  assert.match(err, new RegExp(`${name}.* at offset 0`));
});

test('ctl: a corrupt Raft log is listed as far as possible, and corruption is distinguished from a torn write', async () => {
  const env = createNodeEnv({ log: silentLogger });
  const directory = join(root, 'damaged');
  const log = await RaftLog.open(env, { directory, segmentBytes: 4096 });
  for (let index = 1; index <= 10; index++) {
    // Region 9 has the first batch, region 7 the others.
    log.append(index === 1 ? 9 : 7, [{ index, term: 1, data: new Uint8Array(700) }]);
    await log.flushed();
  }
  await log.close();
  const names = (await readdir(directory)).filter((name) => name.endsWith('.raftlog')).sort();
  const [first = '', second = '', , last = ''] = names;
  const flip = async (name: string, offset: number): Promise<void> => {
    const bytes = await readFile(join(directory, name));
    bytes[offset] = (bytes[offset] ?? 0) ^ 1;
    await writeFile(join(directory, name), bytes);
  };
  const run = async (command: string): Promise<number> => {
    out = err = '';
    return await runCli(['ctl', 'raft-log', command, directory]);
  };
  // Three batches a segment: the tenth is the only one of the fourth.
  assert.equal(await run('verify'), 0, err);
  await flip(last, 512 + 100);
  assert.equal(await run('verify'), 1);
  assert.match(err, new RegExp(`${last}: batch 10 was written but is unreadable at offset 512\\b`));
  // A power loss leaves a sector unwritten, and no record that the batch was synced.
  await writeFile(join(directory, last), (await readFile(join(directory, last))).fill(0, 1024, 1536));
  await rm(join(directory, 'EXTENT'));
  assert.equal(await run('verify'), 0, err);
  assert.match(out, new RegExp(`${last}: a torn batch at offset 512\\b`));
  await flip(first, 512 + 1024 + 100);
  await flip(second, 0);
  assert.equal(await run('dump'), 1);
  assert.match(out, /region 9: entries 1\.\.1/);
  assert.match(out, /region 7: /);
  assert.match(err, new RegExp(`${first}: unreadable batch at offset 1536\\b`));
  assert.match(err, new RegExp(`${second}: unreadable segment header at offset 0\\b`));
  assert.equal(await run('verify'), 1);
  assert.equal(out.includes('ok'), false);
  assert.equal(await runCli(['ctl', 'raft-log', 'verify', root]), 1);
  assert.match(err, /holds no raft log/);
});

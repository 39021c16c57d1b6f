import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, latin1, silentLogger, utf8 } from '@tessera/base';
import type { Disk } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
import { KV } from '@tessera/proto/etcdserverpb';
import type { PdConfig } from './config/items.ts';
import { Fixture } from './testing/fixture.ts';

const keyFile = (path: string): Partial<PdConfig> => ({
  'security.encryption.master-key.type': 'file',
  'security.encryption.master-key.path': path,
});
const ENCRYPTED = { ...keyFile('a.key'), 'security.encryption.data-encryption-method': 'aes256-ctr' };

async function writeKeys(disk: Disk): Promise<void> {
  for (const digit of ['a', 'b']) {
    const file = await disk.open(`${digit}.key`, 'create');
    await file.write(utf8(`${digit.repeat(64)}\n`), 0);
    await file.close();
  }
}

async function contentOf(disk: Disk, path: string): Promise<string> {
  if ((await disk.stat(path))?.directory !== true) return latin1(await disk.readFile(path));
  const parts = await Promise.all((await disk.list(path)).map((name) => contentOf(disk, `${path}/${name}`)));
  return parts.join('');
}

test('encryption: existing and new secrets leave no trace in the files, and only the right master key opens them', async () => {
  let f = await Fixture.start();
  const disk = f.env.disk;
  await writeKeys(disk);
  const put = (key: string) => f.client.unary(KV.Put, { key: utf8(key), value: utf8(`SECRET ${key}`) });
  await put('old');
  await f.close();
  assert.match(await contentOf(disk, 'pd'), /SECRET/);

  f = await Fixture.start(ENCRYPTED, silentLogger, disk);
  await put('new');
  await f.close();
  assert.doesNotMatch(await contentOf(disk, 'pd'), /SECRET/);

  const wrongKey = { code: 'KV:Encryption:WrongMasterKey' };
  await assert.rejects(Fixture.start({}, silentLogger, disk), wrongKey);
  await assert.rejects(Fixture.start({ ...ENCRYPTED, ...keyFile('b.key') }, silentLogger, disk), wrongKey);
  const previous = {
    'security.encryption.previous-master-key.type': 'file',
    'security.encryption.previous-master-key.path': 'a.key',
  };
  for (const config of [ENCRYPTED, { ...ENCRYPTED, ...keyFile('b.key'), ...previous }, keyFile('b.key')]) {
    f = await Fixture.start(config, silentLogger, disk);
    const { kvs } = await f.client.unary(KV.Range, { key: utf8('new'), rangeEnd: utf8('older') });
    assert.deepEqual(
      kvs.map(({ value }) => fromUtf8(value)),
      ['SECRET new', 'SECRET old'],
    );
    await f.close();
  }
});

test('encryption: a log with a corrupt encryption header is not mistaken for an empty one', async () => {
  const disk = new MemoryDisk();
  await writeKeys(disk);
  await (await Fixture.start(ENCRYPTED, silentLogger, disk)).close();
  const log = (await disk.list('pd/journal')).findLast((name) => name.endsWith('.log'));
  const file = await disk.open(`pd/journal/${log}`, 'read-write');
  await file.write(new Uint8Array(4096), 0);
  await file.close();
  await assert.rejects(Fixture.start(ENCRYPTED, silentLogger, disk), /neither an encryption header/);
});

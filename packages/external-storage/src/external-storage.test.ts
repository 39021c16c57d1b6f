import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { openRemoteStorage, openStorage, storageOf } from './index.ts';

const code = (wanted: string) => (error: unknown) =>
  (error as { code?: string }).code === `KV:ExternalStorage:${wanted}`;

test('local storage: writes are atomic and survive a power loss; files are read by range and listed by prefix', async () => {
  const env = createMemoryEnv();
  const storage = openStorage(env, storageOf('local:///backups/monday/'));
  await storage.write('1/a_write.sst', utf8('0123456789'));
  await storage.write('1/b_write.sst', utf8('b'));
  await storage.write('backupmeta', utf8('old'));
  await storage.write('backupmeta', utf8('new'));
  const after = openStorage({ ...env, disk: env.disk.afterCrash() }, storageOf('/backups/monday'));
  assert.equal(fromUtf8(await after.read('backupmeta')), 'new');
  assert.equal(fromUtf8(await after.read('1/a_write.sst', 8, 5)), '89');
  assert.deepEqual(
    (await after.list('1/a')).map(({ name, sizeBytes }) => [name, sizeBytes]),
    [['1/a_write.sst', 10]],
  );
  assert.deepEqual(
    (await after.list('')).map(({ name }) => name),
    ['1/a_write.sst', '1/b_write.sst', 'backupmeta'],
  );
  assert.deepEqual([await after.exists('backupmeta'), await after.exists('1/c')], [true, false]);
  await after.remove('backupmeta');
  await after.remove('backupmeta');
  await assert.rejects(after.read('backupmeta'), code('NotFound'));
  for (const name of ['../x', '..\\x', '/x', 'a//b', ''])
    await assert.rejects(after.write(name, utf8('x')), code('Invalid'));
});

test('local storage: a file that a thread writes in chunks appears only when it is complete', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-storage-'));
  try {
    const { remote } = openStorage(createNodeEnv({ log: silentLogger }), storageOf(directory));
    const place = await openRemoteStorage(structuredClone(must(remote, 'threads reach directories')), 1000);
    const [file, other] = [await place.create('1/a'), await place.create('1/b')];
    for (const one of [file, other]) await one.add(utf8('some '));
    await file.add(utf8('bytes'));
    assert.equal(await place.exists('1/a'), false);
    await file.finish();
    await other.discard();
    assert.deepEqual(readdirSync(join(directory, '1')), ['a']);
    assert.equal(readFileSync(join(directory, '1/a'), 'utf8'), 'some bytes');
    writeFileSync(join(directory, '2'), 'no directory');
    await assert.rejects(place.create('2/a'), code('Io'));
  } finally {
    rmSync(directory, { recursive: true });
  }
  assert.equal(openStorage(createMemoryEnv(), storageOf('/here')).remote, undefined);
});

test('storage URL: a Windows path keeps its drive letter', () => {
  for (const text of ['C:/backups', 'local://C:/backups', 'file:///C:/backups']) {
    const { backend } = storageOf(text);
    assert.equal(backend?.kind === 'local' && backend.value.path, 'C:/backups');
  }
});

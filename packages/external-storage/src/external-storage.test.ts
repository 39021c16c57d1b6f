import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import { createMemoryEnv } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { StorageBackend } from '@tessera/proto/backup';
import { openRemoteStorage, openStorage, storageOf, storageText } from './index.ts';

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
  assert.deepEqual(await after.list('1/a'), [{ name: '1/a_write.sst', sizeBytes: 10 }]);
  assert.deepEqual(
    (await after.list('')).map(({ name }) => name),
    ['1/a_write.sst', '1/b_write.sst', 'backupmeta'],
  );
  assert.deepEqual([await after.exists('backupmeta'), await after.exists('1/c')], [true, false]);
  await after.remove('backupmeta');
  await after.remove('backupmeta');
  await assert.rejects(after.read('backupmeta'), code('NotFound'));
  for (const name of ['../x', '/x', 'a//b', '']) await assert.rejects(after.write(name, utf8('x')), code('Invalid'));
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

test('storage: URLs follow the syntax of BR, and errors name what is missing without revealing credentials', () => {
  const text =
    's3://my-bucket/daily/1?endpoint=http%3A%2F%2F127.0.0.1%3A9&access-key=K&secret_access_key=S%2B&region=eu';
  const place = storageOf(text);
  assert.equal(storageText(place), 's3://my-bucket/daily/1');
  const { backend } = place;
  assert.equal(backend?.kind, 's3');
  if (backend?.kind !== 's3') return;
  const { endpoint, bucket, prefix, accessKey, secretAccessKey, region } = backend.value;
  assert.deepEqual(
    [endpoint, bucket, prefix, accessKey, secretAccessKey, region],
    ['http://127.0.0.1:9', 'my-bucket', 'daily/1', 'K', 'S+', 'eu'],
  );
  const environment = { AWS_ACCESS_KEY_ID: 'A', AWS_SECRET_ACCESS_KEY: 'B' };
  const env = createMemoryEnv();
  assert.equal(openStorage(env, storageOf('s3://b/p', environment)).url, 's3://b/p');
  assert.throws(() => openStorage(env, storageOf('s3://b/p')), /specify access-key and secret-access-key/);
  assert.throws(() => storageOf('gcs://b/p'), /"gcs" storage is not supported/);
  assert.throws(() => storageOf('s3://b/p?acces-key=1'), /unknown parameter "acces-key"/);
  const other = StorageBackend.decode(StorageBackend.encode({ backend: { kind: 'hdfs', value: { remote: 'x' } } }));
  assert.throws(() => openStorage(env, other), /storage "hdfs" is not supported/);
});

test('bucket: an error names the bucket, the endpoint and what to check', async () => {
  const errors: Record<string, [number, string]> = {
    'no-key': [403, 'InvalidAccessKeyId'],
    'no-secret': [403, 'SignatureDoesNotMatch'],
    'no-right': [403, 'AccessDenied'],
    'no-bucket': [404, 'NoSuchBucket'],
    'no-region': [400, 'AuthorizationHeaderMalformed'],
  };
  const server = createServer((request, response) => {
    const [status = 500, name = ''] = errors[request.url?.split(/[/?]/)[1] ?? ''] ?? [];
    response.writeHead(status, { 'content-type': 'application/xml' });
    response.end(request.method === 'HEAD' ? '' : `<?xml version="1.0"?><Error><Code>${name}</Code></Error>`);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  try {
    for (const [bucket, check] of [
      ['no-key', /403 InvalidAccessKeyId: .* check AWS_ACCESS_KEY_ID/],
      ['no-secret', /403 SignatureDoesNotMatch: check AWS_SECRET_ACCESS_KEY/],
      ['no-right', /403 AccessDenied: check the credentials/],
      ['no-bucket', /404.*: the bucket does not exist/],
      ['no-region', /400 AuthorizationHeaderMalformed: check the region/],
    ] as const) {
      const place = `s3://${bucket}/daily?endpoint=${endpoint}&access-key=K&secret-access-key=HIDDEN`;
      const storage = openStorage(createMemoryEnv(), storageOf(place));
      const asked = [storage.list(''), storage.write('a', utf8('x')), storage.read('a')];
      for (const { reason } of (await Promise.allSettled(asked)) as PromiseRejectedResult[]) {
        assert.match(reason.message, check);
        assert.match(reason.message, new RegExp(`bucket "${bucket}" at ${endpoint}`));
        assert.doesNotMatch(reason.message, /HIDDEN|Unknown/);
      }
      // A HEAD response has no body and therefore no error code.
      if (bucket === 'no-key') await assert.rejects(storage.exists('a'), /returned 403: check the credentials/);
    }
  } finally {
    server.close();
    server.closeAllConnections();
  }
});

test('bucket: a read that begins at the end of a file gives no bytes, as in a directory', async () => {
  const server = createServer((_request, response) => {
    response.writeHead(416, { 'content-type': 'application/xml' });
    response.end('<?xml version="1.0"?><Error><Code>InvalidRange</Code></Error>');
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  try {
    const place = storageOf(`s3://b/daily?endpoint=${endpoint}&access-key=K&secret-access-key=S`);
    assert.equal((await openStorage(createMemoryEnv(), place).read('empty', 0, 100)).length, 0);
  } finally {
    server.close();
    server.closeAllConnections();
  }
});

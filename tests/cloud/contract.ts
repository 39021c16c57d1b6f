/** The contract of cloud storage, against the emulator that the argument names. `main.ts` prepares the environment. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { inspect } from 'node:util';
import { CreateKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { backup, openBackupStorage, restore } from '@tessera/backup';
import { fromUtf8, must, silentLogger, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { Encryption, type MasterKeyConfig } from '@tessera/encryption';
import { createNodeEnv } from '@tessera/env/node';
import { type ExternalStorage, isIoFailure, openStorage, secretsOf } from '@tessera/external-storage';
import { ACCESS_KEY, EMULATORS, SECRET_KEY } from './emulators.ts';
import { type Fault, FaultyProxy } from './faulty-proxy.ts';

assert.equal(process.env['AWS_EC2_METADATA_DISABLED'], 'true', 'run this file with "npm run suite -- cloud"');
// An SDK that falls back to a default endpoint fails here, before a name is resolved.
const { connect } = Socket.prototype;
Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
  const { host } = args.flat()[0] as { readonly host?: string };
  assert.equal(host, '127.0.0.1', 'the cloud tests connect only to loopback');
  return Reflect.apply(connect, this, args);
};

const name = process.argv[2] ?? '';
const env = createNodeEnv({ log: silentLogger });
const directory = mkdtempSync(join(tmpdir(), 'tessera-cloud-'));
const parts = new AsyncDisposableStack();
parts.defer(() => rmSync(directory, { recursive: true, force: true }));
const server = await must(EMULATORS[name], 'main.ts checks the name')
  .start(directory, parts)
  .catch(async (error) => {
    await parts.disposeAsync();
    throw error;
  });
after(() => parts.disposeAsync());
process.env['AWS_ENDPOINT_URL_STS'] = server.endpoint;

const open = async (url: string): Promise<ExternalStorage> => (await openBackupStorage(url, undefined, 'none')).storage;
const namesIn = async (storage: ExternalStorage, prefix: string): Promise<string[]> =>
  (await storage.list(prefix)).map((file) => file.name);

async function checkFiles(url: string): Promise<void> {
  const storage = await open(url);
  await storage.write('1/a b+c.sst', utf8('old'));
  await storage.write('1/a b+c.sst', utf8('0123456789'));
  await storage.write('1/pieces', [utf8('one '), utf8('two')]);
  await storage.write('empty', []);
  assert.equal(fromUtf8(await storage.read('1/a b+c.sst')), '0123456789');
  assert.equal(fromUtf8(await storage.read('1/a b+c.sst', 0, 1)), '0');
  assert.equal(fromUtf8(await storage.read('1/a b+c.sst', 3, 4)), '3456');
  assert.equal(fromUtf8(await storage.read('1/a b+c.sst', 7)), '789');
  assert.equal(fromUtf8(await storage.read('1/a b+c.sst', 8, 100)), '89');
  assert.equal(fromUtf8(await storage.read('1/a b+c.sst', 20, 100)), '');
  assert.equal(fromUtf8(await storage.read('empty')), '');
  assert.deepEqual(await namesIn(storage, ''), ['1/a b+c.sst', '1/pieces', 'empty']);
  assert.deepEqual(
    (await storage.list('1/p')).map(({ name, sizeBytes }) => [name, sizeBytes]),
    [['1/pieces', 7]],
  );
  await storage.remove('1/pieces');
  await storage.remove('1/pieces');
  assert.deepEqual([await storage.exists('1/a b+c.sst'), await storage.exists('1/pieces')], [true, false]);
  await assert.rejects(storage.read('1/pieces'), { code: 'KV:ExternalStorage:NotFound' });
}

async function pairsOf(db: Client): Promise<string[]> {
  const found: string[] = [];
  for await (const { key, value } of (await db.snapshot()).scan()) found.push(`${fromUtf8(key)}=${fromUtf8(value)}`);
  return found;
}

test(`${name}: files are written, read by range, listed and removed`, () => checkFiles(server.url('copy(1)/daily')));

test(
  `${name}: an assumed role or a SAS token works`,
  { skip: server.otherUrl === undefined && 'the emulator has no second kind of credentials' },
  () => checkFiles(server.otherUrl ?? ''),
);

test(`${name}: a wrong secret is refused and not shown`, {
  skip: server.wrongUrl === undefined && 'the emulator does not check secrets',
}, async () => {
  const storage = await open(server.wrongUrl ?? '');
  const error = await storage.write('x', utf8('x')).then(() => assert.fail('the write succeeded'), inspect);
  assert.match(error, /returned 403/);
  assert.doesNotMatch(error, /V1JPTkc/);
});

test(`${name}: a listing has several pages`, async () => {
  const storage = await open(server.url('pages'));
  const names = Array.from({ length: 1004 }, (_, i) => String(i).padStart(4, '0'));
  for (let at = 0; at < names.length; at += 4) {
    await Promise.all(names.slice(at, at + 4).map((file) => storage.write(file, utf8(file))));
  }
  assert.deepEqual(await namesIn(storage, ''), names);
});

test(`${name}: a file of several parts arrives intact`, async () => {
  const storage = await open(server.url('large'));
  const large = env.random.fill(new Uint8Array(17 << 20));
  await storage.write('large', large);
  assert.equal(Buffer.compare(await storage.read('large'), large), 0);
});

test(`${name}: through a proxy, each request of each operation survives a fault, and a denial is no corruption`, async (t) => {
  using proxy = new FaultyProxy(server.endpoint);
  process.env['HTTP_PROXY'] = await proxy.listen();
  t.after(() => delete process.env['HTTP_PROXY']);
  // The first pauses between attempts take no time.
  const setTimer: typeof env.clock.setTimer = (ms, callback) => env.clock.setTimer(ms < 2000 ? 0 : ms, callback);
  const { place } = await openBackupStorage(server.url('faults'), undefined, 'all');
  const storage = openStorage({ disk: env.disk, clock: { ...env.clock, setTimer } }, place);
  for (const size of [1000, (8 << 20) + 1000]) {
    const bytes = Buffer.from(env.random.fill(new Uint8Array(size)));
    const operations: Record<string, () => Promise<unknown>> = {
      write: () => storage.write('file', bytes.fill(proxy.requests, 0, 1)),
      read: async () => assert.ok(bytes.equals(await storage.read('file'))),
      'read a range': async () => assert.ok(bytes.subarray(10, 900).equals(await storage.read('file', 10, 890))),
      exists: async () => assert.equal(await storage.exists('file'), true),
      list: async () => assert.deepEqual(await namesIn(storage, ''), ['file']),
      remove: () => storage.remove('other'),
    };
    for (const [what, operation] of Object.entries(operations)) {
      const before = proxy.requests;
      await operation();
      const count = proxy.requests - before;
      assert.ok(count > 0, `${what} uses the proxy`);
      const faults: Fault[] = [408, 429, 500, 503, 'reset', 'lost response', 'truncated response'];
      for (let nth = 0; nth < count; nth++) {
        for (const fault of faults) {
          const failing = proxy.requests + nth;
          proxy.faultOf = (index) => (index === failing ? fault : undefined);
          await assert.doesNotReject(operation, `${what} of ${size} bytes, request ${nth}: ${fault}`);
          if (what === 'write') await operations['read']?.();
        }
      }
      proxy.faultOf = () => 403;
      await assert.rejects(operation, isIoFailure, what);
      proxy.faultOf = () => undefined;
      if (what === 'write') await operation();
    }
  }
});

test(`${name}: an encrypted backup is restored with equal checksums`, async () => {
  const options = await openBackupStorage(server.url('nightly'), env.random.fill(new Uint8Array(32)), 'all');
  await using source = await openEmbedded(join(directory, 'source'));
  await using target = await openEmbedded(join(directory, 'target'));
  await source.transaction(async (txn) => {
    for (let i = 0; i < 2000; i++) await txn.put(`key-${i}`, `${i}`.repeat(i % 50 === 0 ? 300 : 3));
  });
  await backup(source, options);
  await assert.rejects(restore(target, { ...options, cipher: undefined }));
  assert.ok((await restore(target, options)).checked);
  assert.deepEqual(await pairsOf(target), await pairsOf(source));
});

if (name === 'seaweedfs') {
  test('seaweedfs: a profile is resolved for a backup, and only named in a long-lived task', async () => {
    const file = join(directory, 'credentials');
    writeFileSync(file, `[nightly]\naws_access_key_id = ${ACCESS_KEY}\naws_secret_access_key = ${SECRET_KEY}\n`);
    Object.assign(process.env, { AWS_SHARED_CREDENTIALS_FILE: file, AWS_ENDPOINT_URL: server.endpoint });
    const url = 's3://backups/profile?profile=nightly';
    await checkFiles(url);
    assert.deepEqual(secretsOf((await openBackupStorage(url, undefined, 'all')).place.backend), [SECRET_KEY]);
    assert.deepEqual(secretsOf((await openBackupStorage(url, undefined, 'long-term')).place.backend), []);
  });
}

if (name === 'moto') {
  test('moto: a master key rotates from a file to KMS, back to a file, and through KMS to plaintext', async () => {
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: ACCESS_KEY, AWS_SECRET_ACCESS_KEY: SECRET_KEY });
    const client = new KMSClient({ region: 'us-east-1', endpoint: server.endpoint });
    const { KeyMetadata } = await client.send(new CreateKeyCommand());
    const kms = { type: 'kms', keyId: KeyMetadata?.Arn ?? '', region: '', endpoint: server.endpoint } as const;
    const file = { type: 'file', path: join(directory, 'master.key') } as const;
    const plain = { type: 'plaintext', path: '' } as const;
    const data = join(directory, 'data');
    mkdirSync(data);
    writeFileSync(file.path, `${'ab'.repeat(32)}\n`);
    const diskOf = async (masterKey: MasterKeyConfig, previousMasterKey: MasterKeyConfig = plain) => {
      const method = masterKey === plain ? 'plaintext' : 'aes256-ctr';
      const encryption = await Encryption.open(env, data, {
        method,
        dataKeyRotationPeriodMs: 1e9,
        masterKey,
        previousMasterKey,
      });
      await encryption.close();
      return encryption.disk;
    };
    const written = await (await diskOf(file)).open(join(data, 'a'), 'create');
    await written.write(utf8('secret'), 0);
    await written.close();
    let previous: MasterKeyConfig = file;
    for (const next of [kms, file, kms, plain]) {
      await diskOf(next, previous);
      assert.equal(fromUtf8(await (await diskOf(next)).readFile(join(data, 'a'))), 'secret');
      if (next !== plain) await assert.rejects(diskOf(previous), { code: 'KV:Encryption:WrongMasterKey' });
      previous = next;
    }
  });
}

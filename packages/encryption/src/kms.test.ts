/** Tests master keys in KMS against a mock of its two operations. `npm run suite -- cloud` uses an emulator. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { DiskError } from '@tessera/env';
import { createMemoryEnv, ManualClock, MemoryDisk, type MemoryEnv } from '@tessera/env/memory';
import { Encryption } from './encryption.ts';
import type { MasterKeyConfig } from './master-key.ts';

Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'dummy', AWS_SECRET_ACCESS_KEY: 'dummy' });
delete process.env['AWS_PROFILE'];

const generated = new Map<string, { readonly keyId: string; readonly key: string }>();
let isDown = false;
/** The key that every alias names. */
let aliased = 'one';
/** The error for a ciphertext of another key. */
let mismatch = 'IncorrectKeyException';
/** The number of requests for credentials that fail before one succeeds. */
let credentialFailures = 0;
const server = createServer(async (request, response) => {
  if (request.url?.startsWith('/latest/') === true) {
    const credentials = { AccessKeyId: 'K', SecretAccessKey: 'S', Token: 'T', Expiration: '2999-01-01T00:00:00Z' };
    if (credentialFailures-- > 0) return response.writeHead(503).end();
    return response.end(request.url.endsWith('/role') ? JSON.stringify(credentials) : 'role');
  }
  const { KeyId: named, CiphertextBlob } = (await json(request)) as { KeyId?: string; CiphertextBlob?: string };
  const KeyId = named?.includes('alias/') ? aliased : (named ?? generated.get(CiphertextBlob ?? '')?.keyId ?? '');
  if (isDown) return response.destroy();
  const blob = CiphertextBlob ?? randomBytes(48).toString('base64');
  if (CiphertextBlob === undefined) generated.set(blob, { keyId: KeyId, key: randomBytes(32).toString('base64') });
  const found = generated.get(blob);
  if (found?.keyId !== KeyId) return response.writeHead(400).end(JSON.stringify({ __type: mismatch }));
  return response.end(JSON.stringify({ Plaintext: found.key, CiphertextBlob: blob }));
}).listen(0, '127.0.0.1');
await once(server, 'listening');
after(() => server.close().closeAllConnections());

const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const kms = (keyId: string): MasterKeyConfig => ({ type: 'kms', keyId, region: 'us-east-1', endpoint });
const FILE = { type: 'file', path: '/master' } as const;
const PLAIN = { type: 'plaintext', path: '' } as const;

function envOf(disk: MemoryDisk): MemoryEnv {
  const clock = Object.assign(new ManualClock(), { isRealTime: true });
  const setTimer = clock.setTimer.bind(clock);
  // The pauses between attempts take no time.
  clock.setTimer = (delayMs, callback) => {
    if (delayMs <= 10_000) setImmediate(() => clock.advance(delayMs));
    return setTimer(delayMs, callback);
  };
  return createMemoryEnv({ clock, disk });
}

async function open(disk: MemoryDisk, masterKey: MasterKeyConfig, previous: MasterKeyConfig = PLAIN) {
  const method = masterKey.type === 'plaintext' ? 'plaintext' : 'aes256-ctr';
  const config = { method, dataKeyRotationPeriodMs: 1e9, masterKey, previousMasterKey: previous } as const;
  const encryption = await Encryption.open(envOf(disk), '/data', config);
  await encryption.close();
  return encryption;
}

async function write(disk: Encryption['disk'], path: string, text: string): Promise<void> {
  const file = await disk.open(path, 'create');
  await file.write(utf8(text), 0);
  await file.sync();
  await file.close();
  for (const directory of ['/', '/data']) await disk.syncDirectory(directory);
}

/** The disks fail after this many more operations. */
let operationsLeft = Number.POSITIVE_INFINITY;

async function diskWithSecret(masterKey: MasterKeyConfig): Promise<MemoryDisk> {
  const disk = new MemoryDisk({
    before(operation, path) {
      if (operationsLeft-- <= 0) throw new DiskError(operation, path, 'EIO');
    },
  });
  await disk.makeDirectory('/data');
  await write(disk, '/master', `${'ab'.repeat(32)}\n`);
  await write((await open(disk, masterKey)).disk, '/data/a', 'secret');
  return disk;
}

async function assertReadable(encryption: Encryption): Promise<void> {
  assert.equal(fromUtf8(await encryption.disk.readFile('/data/a')), 'secret');
}

test('KMS: the master key rotates between files, KMS keys and plaintext, and the old key then opens nothing', async () => {
  let disk = await diskWithSecret(FILE);
  let previous: MasterKeyConfig = FILE;
  for (const next of [kms('one'), kms('two'), FILE, kms('one'), PLAIN, kms('two')]) {
    await open(disk, next, previous);
    disk = disk.afterCrash();
    await assertReadable(await open(disk, next));
    await assertReadable(await open(disk, next, previous));
    if (next !== PLAIN) await assert.rejects(open(disk, previous), { code: 'KV:Encryption:WrongMasterKey' });
    previous = next;
  }
  const { keys, currentId } = (await open(disk, previous)).keys;
  assert.deepEqual(
    keys.map(({ id, exposed }) => [exposed, id === currentId]),
    [
      [true, false],
      [false, true],
    ],
    'a key that was stored in plaintext encrypts no new file',
  );
});

test('KMS: after its alias has moved to a new key, a server starts and no longer needs the old key', async () => {
  for (const alias of ['alias/tessera', 'arn:aws:kms:us-east-1:1:alias/tessera']) {
    aliased = 'one';
    const disk = await diskWithSecret(kms(alias));
    aliased = 'two';
    if (alias.startsWith('arn')) mismatch = 'AccessDeniedException';
    await assertReadable(await open(disk, kms(alias)).finally(() => (mismatch = 'IncorrectKeyException')));
    await assertReadable(await open(disk, kms('two')));
    await assert.rejects(open(disk, kms('one')), { code: 'KV:Encryption:WrongMasterKey' });
  }
});

test('KMS: a rotation that a power loss interrupts at any step completes at the next start', async () => {
  for (const [from, to] of [
    [FILE, kms('one')],
    [kms('one'), FILE],
    [kms('one'), PLAIN],
  ] as const) {
    const original = await diskWithSecret(from);
    let step = 0;
    for (let isComplete = false; !isComplete; step++) {
      const disk = original.afterCrash();
      operationsLeft = step;
      isComplete = await open(disk, to, from).then(
        () => true,
        (error) => (error instanceof DiskError ? false : Promise.reject(error)),
      );
      operationsLeft = Number.POSITIVE_INFINITY;
      await assertReadable(await open(disk.afterCrash(), to, from));
    }
    assert.ok(step > 4);
  }
});

test('KMS: if it is unreachable, the error says so and the dictionary is unchanged', async (t) => {
  const disk = await diskWithSecret(FILE);
  const before = await disk.readFile('/data/key.dict');
  isDown = true;
  t.after(() => {
    isDown = false;
  });
  const message = /AWS KMS at http:.* failed for master key "one" .*check that KMS is reachable/;
  await assert.rejects(open(disk, kms('one'), FILE), { code: 'KV:Encryption:Kms', message });
  assert.deepEqual(await disk.readFile('/data/key.dict'), before);
});

test('KMS: an outage of the credential service is retried', async (t) => {
  const disk = await diskWithSecret(kms('one'));
  const variables = { ...process.env };
  const clear = (): void => {
    for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  };
  t.after(() => {
    clear();
    Object.assign(process.env, variables);
  });
  clear();
  Object.assign(process.env, {
    AWS_EC2_METADATA_SERVICE_ENDPOINT: endpoint,
    AWS_CONFIG_FILE: '/none',
    AWS_SHARED_CREDENTIALS_FILE: '/none',
  });
  credentialFailures = 20;
  await assertReadable(await open(disk, kms('one')));
  credentialFailures = Number.POSITIVE_INFINITY;
  await assert.rejects(open(disk, kms('one')), /the credential service is unavailable/);
});

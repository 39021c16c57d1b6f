/** Connection profiles in the client, in `open()` and in the commands, against a cluster with TLS and users. */

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import { createProgram, runCli, terminal } from '@tessera/cli';
import { connect, loadProfile } from '@tessera/client';
import { open } from '@tessera/kv';
import type { Command } from 'commander';
import { TestAuthority } from '../support/certificates.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';

const directory = mkdtempSync(join(tmpdir(), 'tessera-profile-'));
const original = { ...terminal };
let cluster: InProcessCluster;
let authority: TestAuthority;
let pdUrl = '';
let admin = '';
let shop = '';

function file(name: string, content: string | Uint8Array | undefined): string {
  writeFileSync(join(directory, name), content ?? '');
  return join(directory, name);
}

function profile(name: string, more: string): string {
  const files = 'ca-path = "../ca.pem"\ncert-path = "../cert.pem"\nkey-path = "../cert.key"';
  return file(`profiles/${name}.toml`, `\ufeffpd = ["${pdUrl}"]\n${files}\n${more}\n`.replaceAll('\n', '\r\n'));
}

async function tessera(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const result = { code: 0, out: '', err: '' };
  terminal.out = (text) => void (result.out += text);
  terminal.err = (text) => void (result.err += text);
  result.code = await runCli(args).finally(() => Object.assign(terminal, original));
  return result;
}

async function succeeds(...args: string[]): Promise<string> {
  const { code, out, err } = await tessera(...args);
  assert.equal(code, 0, err);
  return out;
}

before(async () => {
  mkdirSync(join(directory, 'profiles'));
  authority = await TestAuthority.create();
  const { ca, cert, key } = await authority.issue('any');
  const caPath = file('ca.pem', ca);
  const security = {
    'security.cert-path': file('cert.pem', cert),
    'security.key-path': file('cert.key', key),
    'security.users': true,
    'security.cluster-token-path': file('cluster.token', `${'ab'.repeat(32)}\n`),
  };
  cluster = await InProcessCluster.start({
    api: 'V2',
    pdConfig: { ...security, 'security.cacert-path': caPath, 'client-urls': 'https://127.0.0.1:0' },
    storeConfig: { ...security, 'security.ca-path': caPath },
  });
  pdUrl = cluster.pdUrl;
  admin = profile('admin', 'token-file = "../cluster.token"\napi-version = 2');
  file('shop.token', await succeeds('ctl', '--profile', admin, 'user', 'add', 'shop', '--write'));
  shop = profile('shop', 'token-file = "../shop.token"\nkeyspace = "DEFAULT"');
});
afterEach(() => {
  delete process.env['TESSERA_PROFILE'];
  delete process.env['TESSERA_TOKEN'];
});
after(async () => {
  await cluster.close();
  rmSync(directory, { recursive: true });
});

test('profile: connect and open take the option or the variable, and their own options win', async () => {
  await using named = await connect({ profile: shop });
  await named.raw.put('a', '1');
  process.env['TESSERA_PROFILE'] = shop;
  await using implied = await connect();
  assert.equal(fromUtf8((await implied.raw.get('a')) ?? new Uint8Array()), '1');
  await assert.rejects(connect({ token: 'wrong' }), /token/);
  await using db = await open({ app: 'app' });
  await db.set(['k'], 5);
  await using same = await open(`${pdUrl}?app=app`, { profile: admin });
  assert.equal(await same.get(['k']), 5);
});

test('profile: the variable never redirects a call that names a location', async () => {
  process.env['TESSERA_PROFILE'] = join(directory, 'missing.toml');
  await (await open(join(directory, 'local'))).close();
  assert.ok(existsSync(join(directory, 'local/store')));
  await succeeds('ctl', '--embedded', join(directory, 'local'), 'raw', 'put', 'k', 'v');
  process.env['TESSERA_PROFILE'] = shop;
  await assert.rejects(open(undefined as never), /cannot use undefined/);
  await assert.rejects(connect({ pdEndpoints: undefined as never }), /needs a list of PD endpoints/);
  await assert.rejects(open(join(directory, 'local'), { profile: shop }), /cannot be used with a local database/);
  assert.equal((await tessera('export', '--embedded', 'local', '--profile', shop, '-')).code, 2);
  // The same server under a name that the profile does not list receives no credentials.
  const unlisted = pdUrl.replace('https://127.0.0.1', 'localhost');
  assert.equal((await tessera('ctl', '--pd', unlisted, 'store', 'list')).code, 1);
  await succeeds('ctl', '--pd', unlisted, '--profile', shop, 'store', 'list');
  await succeeds('ctl', '--pd', pdUrl, 'store', 'list');
});

test('profile: every command that has --pd for a client, or a credential flag, has --profile', async () => {
  const walk = (command: Command): Command[] => [command, ...command.commands.flatMap(walk)];
  const has = (command: Command, flag: string): boolean => command.options.some(({ long }) => long === flag);
  const connecting = walk(await createProgram([])).filter((command) => has(command, '--token-file'));
  assert.ok(connecting.length > 15);
  for (const command of connecting) assert.ok(has(command, '--profile'), command.name());
});

test('profile: commands use it, also nested ones, and a keyspace applies only to commands with keys', async () => {
  process.env['TESSERA_PROFILE'] = shop;
  await succeeds('ctl', 'raw', 'put', 'b', '2');
  await succeeds('export', '--raw', '--format', 'pairs', join(directory, 'out'));
  assert.match(readFileSync(join(directory, 'out'), 'utf8'), /^62 32$/m);
  assert.match(await succeeds('ctl', 'store', 'list'), /Up/);
  assert.match((await tessera('backup', 'schedule', 'status', '--profile', admin)).err, /no backups are running/);
  await succeeds('migrate', 'status', '--profile', admin);
  terminal.read = async () => new TextEncoder().encode("await db.set(['s'], 7); return db.get(['s'])");
  assert.equal(await succeeds('shell'), '7\n');
});

test('profile: TESSERA_TOKEN overrides the token of TESSERA_PROFILE, but not that of --profile', async () => {
  process.env['TESSERA_PROFILE'] = admin;
  process.env['TESSERA_TOKEN'] = (await loadProfile(shop)).token?.();
  assert.match((await tessera('ctl', 'user', 'list')).err, /admin/);
  await succeeds('ctl', '--profile', admin, 'user', 'list');
});

test('profile: a renewed certificate is used only together with its key', async () => {
  const [old, next] = [await authority.issue('old'), await authority.issue('next')];
  file('r.pem', old.cert);
  file('r.key', old.key);
  const { tls } = await loadProfile(file('r.toml', 'pd = ["a:1"]\ncert-path = "r.pem"\nkey-path = "r.key"'));
  assert.ok(tls !== undefined && 'material' in tls);
  file('r.pem', next.cert);
  assert.deepEqual(tls.material().cert, old.cert);
  await assert.rejects(loadProfile(join(directory, 'r.toml')), /r\.key is not the private key of/);
  file('r.key', next.key);
  assert.deepEqual(tls.material().cert, next.cert);
});

test('profile: a replaced token is used, and the previous one while the file is empty or missing', async () => {
  const tokenFile = file('rotated.token', 'first\n');
  const { token } = await loadProfile(profile('rotated', 'token-file = "../rotated.token"'));
  file('rotated.token', '');
  assert.equal(token?.(), 'first');
  file('rotated.token', 'second\n');
  assert.equal(token?.(), 'second');
  rmSync(tokenFile);
  assert.equal(token?.(), 'second');
});

test('profile: an invalid file is rejected with the cause', async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['', /the key pd is missing/],
    ['pd = "a:1"', /pd must be a list/],
    ['pd = ["a:1"]\ntoken_file = "t"', /unknown key "token_file"; did you mean "token-file"/],
    ['pd = ["a:1"]\nkeyspace = shop', /line 2: a string must be quoted/],
    ['pd = ["a:1"]\nkeyspace = "a"\napi-version = 1', /keyspace needs api-version = 2/],
    ['pd = ["a:1"]\nkey-path = "k"', /both cert-path and key-path/],
    ['pd = ["a:1"]\ntoken-file = "absent"', /cannot read the token .*absent: there is no such file/],
  ];
  for (const [text, message] of cases) {
    await assert.rejects(connect({ profile: file('bad.toml', text) }), message);
    const { code, err } = await tessera('ctl', '--profile', join(directory, 'bad.toml'), 'store', 'list');
    assert.equal(code, 2);
    assert.match(err, message);
  }
});

/** Tests the files of `tessera init`. `tests/integration/deployment.test.ts` runs a cluster from them. */
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { parsePdConfig } from '@tessera/pd';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';
import { PD_UNIT, STORE_UNIT } from './systemd.ts';

const original = { ...terminal };
let err = '';
let root = '';

beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), 'tessera-init-'));
  terminal.out = () => undefined;
  terminal.err = (text) => void (err += text);
});
afterEach(() => {
  Object.assign(terminal, original);
  fs.rmSync(root, { recursive: true });
});

async function init(line: string, exitCode = 0): Promise<void> {
  err = '';
  assert.equal(await runCli(['init', '--dir', root, ...line.split(' ')]), exitCode, `${line}: ${err}`);
}

const read = (name: string): string => fs.readFileSync(join(root, name), 'utf8');
const certificate = (name: string): X509Certificate => new X509Certificate(read(name));

function secrets(): Map<string, string> {
  const names = fs.readdirSync(root, { recursive: true, encoding: 'utf8' });
  return new Map(names.filter((name) => /\.(key|token)$/.test(name)).map((name) => [name, read(name)]));
}

test('init: every host gets its own keys, and a certificate for its name', async () => {
  await init('db1.example,zone=a 10.0.0.2,zone=b fd00::3,zone=c 10.0.0.4,zone=a');
  const server = certificate('hosts/db1.example/server.pem');
  assert.ok(server.verify(certificate('clients/admin/ca.pem').publicKey));
  assert.ok(server.checkPrivateKey(createPrivateKey(read('hosts/db1.example/server.key'))));
  assert.ok(server.checkHost('db1.example') && !server.checkIP('10.0.0.2'));
  assert.ok(certificate('hosts/fd00::3/server.pem').checkIP('fd00::3'));
  const keys = [...secrets()].filter(([name]) => name.endsWith('.key'));
  assert.equal(new Set(keys.map(([, text]) => text)).size, 2 * 4 + 3);
  for (const name of secrets().keys()) assert.equal(fs.statSync(join(root, name)).mode & 0o077, 0, name);

  const pd = parsePdConfig(read('hosts/fd00::3/pd.toml'), {});
  assert.equal(pd['advertise-client-urls'], 'https://[fd00::3]:2379');
  assert.deepEqual([pd['gc.enable'], pd['security.users']], [true, true]);
  assert.deepEqual(pd['replication.location-labels'], ['zone', 'host']);
  assert.equal(fs.existsSync(join(root, 'hosts/10.0.0.4/pd.toml')), false);
});

test('init: no command replaces a secret or an edited file', async () => {
  await init('a b c --days 1');
  const [before, oldCa, old] = [secrets(), certificate('ca/ca.pem'), certificate('hosts/a/server.pem')];
  await init('a b c', 2);
  assert.match(err, /already describes a cluster/);
  // An interrupted command has not written the inventory.
  fs.rmSync(join(root, 'cluster.json'));
  await init('a b c');
  fs.appendFileSync(join(root, 'hosts/a/store.toml'), '# edited\n');
  await init('add-host d --with-pd');
  assert.match(err, /kept the edited .*store\.toml/);
  assert.match(read('hosts/a/store.toml'), /# edited/);
  for (const name of ['hosts/a/store.toml.new', 'hosts/b/store.toml', 'clients/admin/profile.toml']) {
    assert.match(read(name), /https:\/\/d:2379/, name);
  }
  await init('remove-host b');
  assert.doesNotMatch(read('prometheus/prometheus.yml'), /b:2379/);
  await init('renew --days 3650');
  const renewed = certificate('hosts/a/server.pem');
  assert.ok(renewed.validToDate > old.validToDate && renewed.verify(oldCa.publicKey));
  assert.ok(certificate('hosts/a/ca.pem').validToDate >= renewed.validToDate);
  const after = secrets();
  for (const [name, text] of before) assert.equal(after.get(name), text, name);
});

test('init: rejects invalid hosts and options before it writes anything', async () => {
  for (const [line, message] of [
    ['a a', /already has the host a/],
    ['a:2379', /without a user or port/],
    ['../a', /invalid host/],
    ['0.0.0.0', /invalid host/],
    ['a,b,c', /separate hosts with spaces/],
    ['a --pds 3', /needs 3 hosts/],
    ['addhost a', /did you mean add-host/],
    ['renew', /there is no .*cluster\.json/],
  ] as const) {
    await init(line, 2);
    assert.match(err, message);
    assert.deepEqual(fs.readdirSync(root), []);
  }
});

test('init: the units in etc/systemd are those of a bundle', () => {
  const unit = (name: string): string =>
    fs.readFileSync(join(import.meta.dirname, `../../../../etc/systemd/tessera-${name}.service`), 'utf8');
  assert.deepEqual([unit('pd'), unit('store')], [PD_UNIT, STORE_UNIT]);
});

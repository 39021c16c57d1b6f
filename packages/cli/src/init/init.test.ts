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
import { pdUnit, storeUnit } from './systemd.ts';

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

test('init: bundles lose the files that the inventory no longer describes, and follow its settings', async () => {
  await init('a b c --threads 1');
  assert.doesNotMatch(read('hosts/a/pd.toml'), /isolation-level/);
  await init('remove-host b');
  await init('add-host b');
  const pdFiles = fs.readdirSync(join(root, 'hosts/b')).filter((name) => /pd|users/.test(name));
  assert.deepEqual(pdFiles, []);
  await init('update c --threads 4 --backup-dir /mnt/a --backup-dir /srv/b');
  const threads = ['a', 'b', 'c'].map(
    (host) => /--threads (.*)/.exec(read(`hosts/${host}/tessera-store.service`))?.[1],
  );
  assert.deepEqual(threads, ['1', 'auto', '4']);
  assert.equal(parsePdConfig(read('hosts/a/pd.toml'), {})['replication.isolation-level'], 'host');
  assert.doesNotMatch(read('hosts/c/tessera-store.service'), /--shrink/);
  await init('update c --threads 2');
  assert.match(read('hosts/c/tessera-store.service'), /--shrink --threads 2/);
  await init('renew');
  assert.match(read('hosts/a/tessera-pd.service'), /^ReadWritePaths=-\/mnt\/a -\/srv\/b$/m);
});

/** The credentials that a host presents, and those that it accepts. */
function credentialsOf(host: string): { cert: X509Certificate; cas: X509Certificate[]; tokens: string[] } {
  const pems = read(`hosts/${host}/ca.pem`).match(/-----BEGIN.*?END CERTIFICATE-----/gs) ?? [];
  const tokens = read(`hosts/${host}/cluster.token`).trim().split('\n');
  return { cert: certificate(`hosts/${host}/server.pem`), cas: pems.map((pem) => new X509Certificate(pem)), tokens };
}

function accepts(server: ReturnType<typeof credentialsOf>, { cert, tokens: [token = ''] }: typeof server): boolean[] {
  return [server.cas.some(({ publicKey }) => cert.verify(publicKey)), server.tokens.includes(token)];
}

test('init: hosts in consecutive steps of a rotation accept each other, and so does a host that is added', async () => {
  await init('a');
  await init('rotate-ca switch', 2);
  assert.match(err, /the next step is init rotate-ca prepare/);
  const first = credentialsOf('a');
  for (const step of ['prepare', 'prepare', 'switch', 'switch', 'finish']) {
    const before = credentialsOf('a');
    await init(`rotate-token ${step}`);
    if (step === 'finish') {
      // This step was interrupted after its first rename.
      fs.renameSync(join(root, 'ca/next.key'), join(root, 'ca/ca.key'));
      await init('renew', 2);
      assert.match(err, /rotate-ca finish was interrupted/);
    }
    await init(`rotate-ca ${step}`);
    await init('add-host new');
    for (const after of [credentialsOf('a'), credentialsOf('new')]) {
      assert.deepEqual([...accepts(before, after), ...accepts(after, before)], [true, true, true, true], step);
    }
    await init('remove-host new');
  }
  assert.deepEqual(accepts(credentialsOf('a'), first), [false, false]);
  assert.ok(certificate('clients/admin/client.pem').verify(certificate('prometheus/ca.pem').publicKey));
});

test('init: a token that was rotated without init reaches all bundles, and is never overwritten', async () => {
  await init('a');
  const token = `${'f'.repeat(64)}\n`;
  fs.writeFileSync(join(root, 'hosts/a/cluster.token'), token);
  await init('add-host b', 2);
  assert.match(err, /hosts.a.cluster\.token has a token that .*ca.cluster\.token lacks/);
  fs.writeFileSync(join(root, 'ca/cluster.token'), token);
  await init('add-host b');
  assert.deepEqual([read('hosts/a/cluster.token'), read('hosts/b/cluster.token')], [token, token]);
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
    ['a --backup-dir backups', /absolute path/],
    ['a --backup-dir /mnt/../home', /absolute path/],
    ['a --backup-dir /tmp/b', /hide \/tmp/],
    ['a --threads 21', /from 1 to 20/],
    ['renew --threads 2', /not to init renew/],
  ] as const) {
    await init(line, 2);
    assert.match(err, message);
    assert.deepEqual(fs.readdirSync(root), []);
  }
});

test('init: the units in etc/systemd are those of a bundle', () => {
  const unit = (name: string): string =>
    fs.readFileSync(join(import.meta.dirname, `../../../../etc/systemd/tessera-${name}.service`), 'utf8');
  assert.deepEqual([unit('pd'), unit('store')], [pdUnit({}), storeUnit({})]);
});

/**
 * The maintenance test. A cluster with TLS, users, encryption, API V2, GC and a log backup has every part replaced
 * while a Go and a TypeScript application keep running, and is then restored into a new cluster. No operation may
 * fail, no acknowledged write may be lost, and no stream of operations may pause for more than 5 s.
 *
 * `main.ts` starts this file in an empty directory and in namespaces of its own. Its argument is the Go application.
 */

import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fromUtf8, silentLogger } from '@tessera/base';
import { physicalMsOf } from '@tessera/codec';
import { createNodeEnv } from '@tessera/env/node';
import { MAIN, Program } from '../integration/program.ts';
import { eventually } from '../support/eventually.ts';
import { PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../support/release.ts';
import { manualBlock, manualCommand, type Values } from './manual.ts';
import { createNetwork, Server, shell } from './servers.ts';
import { connectAsShop } from './shop.ts';
import { Workload } from './workload.ts';

/** The time for which the manual has old and new PD members overlap. */
const OVERLAP_MS = 65_000;
/** The locks of the stopped applications can hold the log backup checkpoint for up to five minutes. */
const STEP_TIMEOUT_MS = 360_000;

createNetwork();
const OLD_MAIN = unpackRelease(RELEASES[PREVIOUS_RELEASE], resolve('release'));
const servers = (kind: Server['kind'], ...numbers: number[]): Server[] => numbers.map((n) => new Server(kind, n));
const [oldPds, newPds, restoredPds] = [servers('pd', 1, 2, 3), servers('pd', 4, 5, 6), servers('pd', 7)];
const [oldStores, newStores] = [servers('store', 1, 2, 3), servers('store', 4, 5, 6)];
const restoredStores = servers('store', 7);
const workload = new Workload();
const { network } = createNodeEnv({ log: silentLogger });
const startedMs = Date.now();

/** What the operator currently uses. */
const now = {
  main: OLD_MAIN,
  pds: oldPds,
  stores: oldStores,
  certificates: 'old',
  adminToken: 'cluster.token',
  masterKey: 'master.key',
};

const read = (path: string): string => readFileSync(path, 'utf8').trim();
const endpoints = (): string[] => now.pds.map(({ host }) => `${host}:2379`);

async function step(name: string, work: () => Promise<void>): Promise<void> {
  workload.step = name;
  console.log(`${String(Math.round((Date.now() - startedMs) / 1000)).padStart(4)} s  ${name}`);
  const timedOut = sleep(STEP_TIMEOUT_MS, undefined, { ref: false }).then(() => assert.fail(`timed out: ${name}`));
  await Promise.race([work(), timedOut]);
}

function untilApplicationsContinue(): Promise<unknown> {
  const timeMs = Date.now();
  return eventually(() => workload.hasPassed(timeMs));
}

/** Runs a command of the manual as the administrator, and returns its output. */
async function tessera(page: string, command: string, values?: Values, ...more: string[]): Promise<string> {
  const tls = ['--ca-path', 'app/ca.pem', '--cert-path', 'app/cert.pem', '--key-path', 'app/key.pem'];
  const connection = ['--pd', endpoints().join(','), ...tls, '--token-file', now.adminToken];
  const args = [...manualCommand(page, command, values), ...more, ...connection];
  const { code, out, err } = await new Program(args, [], now.main).finished;
  assert.equal(code, 0, `${args.join(' ')}: ${err}`);
  return out.trim();
}

/** Reads the state of a server for the test's assertions and waits. It changes nothing. */
async function get(server: Server | undefined, path: string, from = 'app'): Promise<{ status: number; text: string }> {
  const material = () => ({ ca: read('app/ca.pem'), cert: read(`${from}/cert.pem`), key: read(`${from}/key.pem`) });
  const headers = { authorization: `Bearer ${read(now.adminToken)}` };
  const { status, body } = await network.request(`${server?.url}${path}`, { tls: { material }, headers });
  return { status, text: fromUtf8(body) };
}

async function getJson<T>(path: string): Promise<T> {
  const { status, text } = await get(now.pds[0], `/pd/api/v1${path}`);
  assert.equal(status, 200, `${path}: ${text}`);
  return JSON.parse(text);
}

async function storeStates(): Promise<string[]> {
  const { stores } = await getJson<{ stores: { store: { state_name: string } }[] }>('/stores');
  return stores.map(({ store }) => store.state_name);
}

/** Waits until the checks of the rolling upgrade page list no region. */
async function untilReplicasAreHealthy(): Promise<void> {
  for (const check of ['miss-peer', 'down-peer', 'pending-peer']) {
    await eventually(async () => (await getJson<{ count: number }>(`/regions/check/${check}`)).count === 0);
  }
}

function configure(server: Server, { previousKey = false, join = false } = {}): void {
  const { kind, name, host } = server;
  const peers = now.pds.map((pd) => `${pd.name}=https://${pd.host}:2380`).join(',');
  const own =
    kind === 'pd'
      ? `name = "${name}"
        data-dir = "${server.path('data')}"
        client-urls = "${server.url}"
        peer-urls = "https://${host}:2380"
        ${join ? `join = "${now.pds.map(({ url }) => url).join(',')}"` : `initial-cluster = "${peers}"`}
        keyspace.pre-alloc = ["shop"]
        gc = { enable = true, run-interval = "1m" }`
      : `server = { addr = "${host}:20160", status-addr = "${host}:20180" }
        storage = { data-dir = "${server.path('data')}", api-version = 2, enable-ttl = true, reserve-space = "0MB" }
        pd.endpoints = ${JSON.stringify(now.pds.map(({ url }) => url))}
        log-backup.max-flush-interval = "10s"`;
  const keys = previousKey
    ? manualBlock('security', 'previous-master-key', { '/etc/tessera': resolve('.') })
    : `master-key = { type = "file", path = "${resolve(now.masterKey)}" }`;
  server.configure(`${own}
    [security]
    ${kind === 'pd' ? 'cacert-path' : 'ca-path'} = "${server.path('ca.pem')}"
    cert-path = "${server.path('cert.pem')}"
    key-path = "${server.path('key.pem')}"
    cert-allowed-cn = ["pd", "store", "client"]
    ${now.main === MAIN ? 'cert-allowed-match = "exact"' : ''}
    users = true
    cluster-token-path = "${server.path('cluster.token')}"
    [security.encryption]
    data-encryption-method = "aes256-ctr"
    ${keys}`);
}

function installCertificate(directory: string, name: string, ...parts: ('ca' | 'cert' | 'key')[]): void {
  const files = { ca: 'ca.pem', cert: `${name}.pem`, key: `${name}.key` };
  for (const part of parts) copyFileSync(join(now.certificates, files[part]), join(directory, `${part}.pem`));
}

async function createCertificates(directory: string, caName: string): Promise<void> {
  const all = [oldPds, newPds, restoredPds, oldStores, newStores, restoredStores].flat();
  const altNames = all.map(({ host }) => `IP:${host}`).join(',');
  mkdirSync(directory);
  const values = { 'DNS:localhost,IP:127.0.0.1': altNames, 'tessera-ca': caName };
  await shell(manualBlock('security', 'openssl req -x509', values), directory);
}

/** The test runs as root, and its servers have no service user. */
function createClusterToken(): Promise<void> {
  const values = { '/etc/tessera/': '', 'sudo install -g tessera': 'install' };
  return shell(manualBlock('authentication', 'openssl rand', values));
}

async function install(server: Server, options?: { join: boolean }): Promise<void> {
  installCertificate(server.name, server.kind, 'ca', 'cert', 'key');
  copyFileSync('cluster.token', server.path('cluster.token'));
  configure(server, options);
  await server.start(now.main);
}

async function startCluster(): Promise<void> {
  await Promise.all(now.pds.map((pd) => install(pd)));
  await Promise.all(now.stores.map((store) => install(store)));
  writeFileSync('root.token', await tessera('authentication', 'tessera ctl user add root --admin'));
  now.adminToken = 'root.token';
  // The prefixes are those of the transactional and raw keys in keyspace 1.
  const grants = ['--hex', '--write', '78000001', '--write', '72000001', '--common-name', 'client'];
  writeFileSync('app/token', await tessera('authentication', 'tessera ctl user add shop', {}, ...grants));
}

async function restartOneAtATime(options?: { previousKey: boolean }): Promise<void> {
  for (const server of [...now.stores, ...now.pds]) {
    configure(server, { ...options, join: newPds.includes(server) });
    await server.stop();
    await server.start();
    await untilReplicasAreHealthy();
  }
}

/** Changes a file on every server, and waits until each has logged that it has adopted it. */
async function changeEverywhere(logLine: string, change: (server: Server) => void | Promise<void>): Promise<void> {
  const count = (server: Server): number => read(server.path('log')).split(logLine).length;
  const changing = [...now.pds, ...now.stores].map(async (server) => {
    const before = count(server);
    await change(server);
    await eventually(() => count(server) > before);
  });
  await Promise.all(changing);
}

async function setUp(): Promise<void> {
  await createCertificates('old', 'tessera-ca');
  await shell(manualBlock('security', 'openssl rand', { '/etc/tessera/': '' }));
  await createClusterToken();
  mkdirSync('app');
  installCertificate('app', 'client', 'ca', 'cert', 'key');
  await startCluster();
  await tessera('cluster-administration', 'ctl region split', {}, '--txn', '--keyspace', 'shop', 'm', 'z');
  await tessera('cluster-administration', 'ctl store limit all 100');
  await tessera('point-in-time-recovery', 'tessera backup log start /backups/log', BACKUPS, ...backupKey());
  await untilReplicasAreHealthy();
  const pds = endpoints().join(',');
  workload.start('go', process.argv[2] ?? '', [pds, 'app/ca.pem', 'app/cert.pem', 'app/key.pem']);
  workload.start('typescript', process.execPath, [join(import.meta.dirname, 'application.ts'), pds]);
  await untilApplicationsContinue();
}

/** The cluster is encrypted at rest, so its backups need a key. */
function backupKey(): string[] {
  writeFileSync('backup.key', 'cd'.repeat(32));
  return ['--crypter-key-file', 'backup.key'];
}

const BACKUPS = { '/backups/log': resolve('backups/log'), '/backups/2026-01-31': resolve('backups/full') };

async function rotateCa(): Promise<void> {
  await createCertificates('new', 'tessera-ca-2');
  await shell(manualBlock('security', 'cross.pem'));
  mkdirSync('old-app');
  installCertificate('old-app', 'client', 'cert', 'key');
  now.certificates = 'new';
  await changeEverywhere('certificates reloaded', async ({ name, kind }) => {
    installCertificate(name, kind, 'cert');
    await sleep(2500);
    installCertificate(name, kind, 'key');
  });
  installCertificate('app', 'client', 'cert', 'key');
  await changeEverywhere('certificates reloaded', ({ name, kind }) => installCertificate(name, kind, 'ca'));
  installCertificate('app', 'client', 'ca');
  for (const server of [...now.pds, ...now.stores]) await assert.rejects(get(server, '/metrics', 'old-app'));
}

async function rotateTokens(): Promise<void> {
  copyFileSync('app/token', 'old.token');
  writeFileSync('app/token.new', await tessera('authentication', 'tessera ctl user token add shop'));
  renameSync('app/token.new', 'app/token');
  const [, id = ''] = read('old.token').split('.');
  await tessera('authentication', 'tessera ctl user token remove shop ID', { ID: id });
  await assert.rejects(connectAsShop(endpoints(), 'old.token'), /wrong or was removed/);

  const previous = read('cluster.token');
  await createClusterToken();
  const next = read('cluster.token');
  for (const lines of [[previous, next], [next, previous], [next]]) {
    await changeEverywhere('cluster token reloaded', (server) =>
      writeFileSync(server.path('cluster.token'), lines.join('\n')),
    );
  }
  await untilApplicationsContinue();
}

async function replaceStores(): Promise<void> {
  await Promise.all(newStores.map((store) => install(store)));
  for (const { id } of oldStores) await tessera('cluster-administration', 'tessera ctl store delete 4', { 4: id });
  now.stores = newStores;
  await eventually(async () => (await storeStates()).length === newStores.length);
  for (const store of oldStores) {
    await eventually(async () => (await get(store, '/status')).status === 503);
    await store.stop();
  }
  const { text: targets } = await get(now.pds[0], '/prometheus/targets');
  for (const pd of [...oldPds, ...newPds]) {
    const { text: metrics } = await get(pd, '/metrics');
    for (const { id, host } of oldStores) {
      assert.doesNotMatch(metrics, new RegExp(`store="${id}"`), `${pd.name} still has metrics of store ${id}`);
      assert.ok(!targets.includes(host), `store ${id} is still a target for Prometheus`);
    }
  }
}

async function removeOldPds(): Promise<void> {
  now.pds = newPds;
  await tessera('pd-high-availability', 'tessera ctl member leader transfer pd4');
  assert.deepEqual(await storeStates(), ['Up', 'Up', 'Up']);
  for (const { name, program } of oldPds) {
    await tessera('pd-high-availability', 'tessera ctl member delete name pd1', { pd1: name });
    assert.match((await program.finished).err, /was removed from its cluster/);
  }
  const { members } = await getJson<{ members: { name: string }[] }>('/members');
  assert.deepEqual(members.map(({ name }) => name).sort(), ['pd4', 'pd5', 'pd6']);
  for (const server of [...now.pds, ...now.stores]) {
    const { text } = await get(server, '/metrics');
    const removed = [...oldPds, ...oldStores].flatMap(({ name, host }) => [`"${name}"`, `${host}:`]);
    const stale = text.split('\n').filter((line) => removed.some((label) => line.includes(label)));
    assert.deepEqual(stale, [], `${server.name} has metrics of removed servers`);
  }
  await untilApplicationsContinue();
}

async function rotateMasterKey(): Promise<void> {
  now.masterKey = 'master-2.key';
  await shell(manualBlock('security', 'openssl rand', { '/etc/tessera/master.key': now.masterKey }));
  await restartOneAtATime({ previousKey: true });
  rmSync('master.key');
  // One server of each kind shows that the old key is no longer needed.
  for (const server of [...now.stores.slice(0, 1), ...now.pds.slice(0, 1)]) {
    configure(server, { join: true });
    await server.stop();
    await server.start();
  }
}

async function restore(): Promise<void> {
  // Stores prefetch the timestamps of raw writes, so a restore is exact only up to 3 s before the checkpoint.
  const completeMs = Date.now() + 3000;
  await eventually(async () => {
    const status = await tessera('point-in-time-recovery', 'tessera backup log status', {}, '--json');
    const [, checkpoint = '0'] = /"checkpoint\w*": *"?(\d+)/.exec(status) ?? assert.fail(status);
    return physicalMsOf(BigInt(checkpoint)) > completeMs;
  });
  await Promise.all([...now.stores, ...now.pds].map(({ program }) => program.stop('SIGKILL')));
  Object.assign(now, { pds: restoredPds, stores: restoredStores, adminToken: 'cluster.token' });
  await startCluster();
  const command = 'tessera restore --pd new-pd:2379 /backups/2026-01-31 --log /backups/log';
  await tessera(
    'point-in-time-recovery',
    command,
    { ...BACKUPS, 'new-pd:2379': endpoints().join(',') },
    ...backupKey(),
  );
  await using client = await connectAsShop(endpoints());
  await workload.verify(client);
}

try {
  await step('start a cluster of the previous release and the applications', setUp);
  // This client makes no request until every server that it knew has been replaced.
  const idleClient = await connectAsShop(endpoints());
  await step('upgrade', async () => {
    now.main = MAIN;
    await restartOneAtATime();
    await tessera('point-in-time-recovery', 'tessera backup /backups/2026-01-31', BACKUPS, ...backupKey());
  });
  await step('add three PD members', async () => {
    for (const pd of newPds) await install(pd, { join: true });
  });
  const overlap = sleep(OVERLAP_MS);
  await step('replace every store', replaceStores);
  await step('rotate the CA', async () => {
    now.pds = [...oldPds, ...newPds];
    await rotateCa();
  });
  await step("rotate the user's token and the cluster token", rotateTokens);
  await step('wait until the clients know the new PD members', () => overlap);
  await step('remove the old PD members', removeOldPds);
  await step('rotate the master key', rotateMasterKey);
  await step('check the acknowledged writes', async () => {
    await untilApplicationsContinue();
    await workload.stop();
    const denied = read('go.log').match(/.*(PermissionDenied|Forbidden).*/g);
    assert.equal(denied, null, 'a background call of client-go was denied');
    await workload.verify(idleClient);
    await idleClient.close();
    const { gc_safe_point: safePoint } = await getJson<{ gc_safe_point: number }>('/gc/safepoint');
    assert.ok(safePoint > 0, 'garbage collection has not run');
  });
  await step('restore into a new cluster', restore);
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  console.log(
    `load average: ${loadavg()
      .map((load) => load.toFixed(1))
      .join(' ')}`,
  );
  workload.report();
}
if (process.exitCode === undefined) console.log(`passed in ${Math.round((Date.now() - startedMs) / 1000)} s`);
process.exit();

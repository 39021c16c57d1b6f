/** Authentication and authorization in an in-process cluster: PD, a store and the clients of several users. */

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fromUtf8, type LogFields, type Logger, toHex, utf8 } from '@tessera/base';
import { type Client, connect, RequestRejectedError } from '@tessera/client';
import { type Env, sleep } from '@tessera/env';
import { MemoryNetwork } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { GrpcClient, type GrpcError, Status } from '@tessera/grpc';
import { open } from '@tessera/kv';
import * as health from '@tessera/proto/grpc.health.v1';
import { Tikv } from '@tessera/proto/tikvpb';
import { eventually } from '../support/eventually.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { commitPrimaryOnly, prewrite } from '../support/manual-transaction.ts';

const PD = '127.0.0.1:2379';
const STATUS = '127.0.0.1:20180';
const CLUSTER_TOKEN = 'f'.repeat(64);

/** Everything that both servers log, at every level. */
const logged: string[] = [];
const write = (message: string, fields?: LogFields): void => {
  logged.push(message + JSON.stringify(fields, (_, value) => (typeof value === 'bigint' ? String(value) : value)));
};
const log: Logger = { debug: write, info: write, warn: write, error: write, child: () => log };
const node = createNodeEnv({ log });
const env: Env = { ...node, network: new MemoryNetwork(node.tasks) };
const parts = new AsyncDisposableStack();
let admin = '';

before(async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-users-'));
  parts.defer(() => rm(directory, { recursive: true, force: true }));
  const file = join(directory, 'cluster.token');
  await writeFile(file, `${CLUSTER_TOKEN}\n`);
  const security = { 'security.users': true, 'security.cluster-token-path': file };
  const storeConfig = { ...security, 'server.status-addr': STATUS };
  parts.use(await InProcessCluster.start({ env, directory, pdConfig: security, storeConfig }));
  admin = await addUser('root', [{ role: 'admin', prefix: '' }], CLUSTER_TOKEN);
});
after(() => parts.disposeAsync());

async function http(path: string, token?: string, method = 'GET', body?: unknown, host = PD) {
  const response = await env.network.request(`http://${host}${path}`, {
    method,
    ...(token !== undefined && { headers: { authorization: `Bearer ${token}` } }),
    ...(body !== undefined && { body: JSON.stringify(body) }),
  });
  return { status: response.status, headers: response.headers, text: fromUtf8(response.body) };
}

async function addUser(name: string, grants: readonly object[], token = admin): Promise<string> {
  const { status, text } = await http('/pd/api/v1/users', token, 'POST', { name, grants });
  assert.equal(status, 200, text);
  const made = (JSON.parse(text) as { token: string }).token;
  await eventually(async () => (await http('/metrics', made, 'GET', undefined, STATUS)).status === 200);
  return made;
}

const connectAs = (token?: string): Promise<Client> =>
  connect({ pdEndpoints: [PD], env, ...(token !== undefined && { token }) });
async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

const refused = (pattern: RegExp) => (error: unknown) => {
  assert.ok(error instanceof RequestRejectedError, String(error));
  assert.match(error.message, pattern);
  return true;
};

test('users: a missing or wrong token is rejected immediately', async () => {
  const startMs = env.clock.monotonicMs();
  await assert.rejects(connectAs(), refused(/no token: this cluster requires authentication/));
  await assert.rejects(connectAs('root.abcdefgh.0123456789abcdef0123456789abcdef'), refused(/wrong or was removed/));
  assert.ok(env.clock.monotonicMs() - startMs < 5000, 'far below the retry time for an unavailable cluster');
  const anonymous = await http('/pd/api/v1/stores');
  assert.deepEqual([anonymous.status, anonymous.headers?.['www-authenticate']], [401, 'Bearer']);
  assert.equal((await http('/metrics', undefined, 'GET', undefined, STATUS)).status, 401);
  for (const [path, host] of [
    ['/pd/api/v1/health', PD],
    ['/dashboard/', PD],
    ['/status', STATUS],
  ] as const) {
    assert.equal((await http(path, undefined, 'GET', undefined, host)).status, 200, `${path} needs no token`);
  }
  const client = new GrpcClient({ ...env, host: '127.0.0.1', port: 20160 });
  parts.defer(async () => client.close());
  assert.equal((await client.unary(health.Health.Check, {})).status, health.HealthCheckResponse_ServingStatus.SERVING);
  await assert.rejects(
    client.unary(Tikv.RawGet, {}),
    (error) => (error as GrpcError).status === Status.UNAUTHENTICATED,
  );
});

test('users: a role for a prefix is enforced by every API that accesses its keys', async () => {
  await using root = await connectAs(admin);
  const secrets = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`secret/${i}`, 'x']));
  await root.raw.batchPut(Object.entries(secrets));
  await root.raw.put('news/1', 'hello');
  await root.transaction(async (txn) => txn.put('news/t', 'txn'));
  const token = await addUser('ann', [
    { role: 'write', prefix: toHex(utf8('ann/')) },
    { role: 'read', prefix: toHex(utf8('news/')) },
  ]);
  await using ann = await connectAs(token);
  const text = (value: Uint8Array | undefined) => value && fromUtf8(value);

  await ann.raw.put('ann/1', '1');
  await ann.raw.batchPut([
    ['ann/2', '2'],
    ['ann/3', '3'],
  ]);
  assert.deepEqual((await ann.raw.batchGet(['ann/1', 'news/1'])).map(text), ['1', 'hello']);
  assert.equal((await all(ann.raw.scan({ start: 'ann/', end: 'ann0' }))).length, 3);
  await ann.raw.deleteRange('ann/2', 'ann/9');
  assert.equal((await ann.raw.atomic().compare('ann/1', '1').put('ann/1', '2').commit()).applied, true);
  await ann.transaction(async (txn) => {
    assert.equal(text(await txn.get('news/t')), 'txn');
    await txn.put('ann/t', 'mine');
  });
  const lacks = /permission denied: .* needs the role (read|write) for keys? .*, which user ann does not have/;
  const attempts: Record<string, () => Promise<unknown>> = {
    get: () => ann.raw.get('secret/1'),
    batchGet: () => ann.raw.batchGet(['ann/1', 'secret/1']),
    scan: () => all(ann.raw.scan({ start: 'secret/', end: 'secret0' })),
    'scan of all': () => all(ann.raw.scan()),
    put: () => ann.raw.put('news/2', 'fake'),
    'put beside': () =>
      ann.raw.batchPut([
        ['ann/1', '1'],
        ['secret/1', '1'],
      ]),
    delete: () => ann.raw.delete('secret/1'),
    deleteRange: () => ann.raw.deleteRange('a', 'z'),
    atomic: () => ann.raw.atomic().compare('secret/1', 'x').put('secret/1', 'y').commit(),
    checksum: () => ann.raw.checksum({ start: 'secret/', end: 'secret0' }),
    'txn get': async () => (await ann.snapshot()).get('secret/t'),
    'txn put': () => ann.transaction(async (txn) => txn.put('news/t', 'fake')),
  };
  for (const [what, attempt] of Object.entries(attempts)) {
    await assert.rejects(attempt(), (error: Error) => lacks.test(error.message), what);
  }
  assert.equal((await root.raw.batchGet(Object.keys(secrets))).filter((value) => text(value) === 'x').length, 20);
  for (const [method, path] of [
    ['GET', '/pd/api/v1/users'],
    ['POST', '/pd/api/v1/config'],
    ['GET', '/debug/pprof/heap'],
  ]) {
    const { status, text: why } = await http(path ?? '', token, method, {});
    assert.deepEqual([status, /needs the role admin, which user ann/.test(why)], [403, true], path);
  }
});

test('users: a denial of the key-value API escapes the bytes of its keys', async () => {
  const token = await addUser('kay', [{ role: 'write', prefix: toHex(utf8('kay/')) }]);
  const sweep = Promise.withResolvers<unknown>();
  await using db = await open(`tessera://${PD}`, { env, token, onError: sweep.resolve });
  // The first sweep of expired entries is part of `open`.
  refused(/^[ -~]* for keys from "\\xf5kv\\x02default\\x00e\\x00" to "[ -~]*$/)(await sweep.promise);
  await assert.rejects(db.get('a'), refused(/ for key "\\xf5kv\\x02default\\x00d\\x02a\\x00", which user kay /));
});

test('users: the console shows and changes the keys that its user may see', async () => {
  const prefix = toHex(utf8('con/'));
  const token = await addUser('con', [{ role: 'write', prefix }]);
  const key = (name: string): string => `/dashboard/api/keys/${toHex(utf8(name))}?mode=raw`;
  assert.equal((await http(key('con/1'))).status, 401);
  assert.equal((await http(key('con/1'), token)).status, 200);
  const other = await http(key('other'), token);
  assert.equal(other.status, 403);
  assert.match(other.text, /needs the role read for key/);
  await using root = await connectAs(admin);
  await root.raw.batchPut(['con/1', 'con/2', 'con', 'com', 'd', 'news/3'].map((name) => [name, 'x']));
  const listed = async (query: string): Promise<string[]> => {
    const { status, text } = await http(`/dashboard/api/keys?${query}`, token);
    assert.equal(status, 200, text);
    return (JSON.parse(text) as { pairs: { key: string }[] }).pairs.map((pair) =>
      Buffer.from(pair.key, 'hex').toString(),
    );
  };
  assert.deepEqual(await listed('mode=raw'), ['con/1', 'con/2']);
  assert.deepEqual(await listed(`mode=raw&from=${toHex(utf8('con/2'))}`), ['con/2']);
  assert.deepEqual(await listed(`mode=raw&from=${toHex(utf8('d'))}`), []);
  assert.deepEqual(await listed('mode=txn'), []);
  assert.deepEqual(JSON.parse((await http('/dashboard/api/keys/spaces?start', token)).text).start.mode, 'raw');
  for (const path of [
    'queues',
    'queues/jobs?queue=q',
    'tables',
    'tables/rows?table=t',
    `keys/${toHex(utf8('other'))}?mode=txn`,
  ]) {
    assert.equal((await http(`/dashboard/api/${path}`, token)).status, 403, path);
  }
  assert.equal((await http('/dashboard/api/overview', token)).status, 200);
  assert.equal((await http('/dashboard/api/slow', token)).status, 403);

  const appPrefix = (app: string): Buffer => Buffer.from(`\xf5kv\x02${app}\0`, 'latin1');
  await root.transaction(async (txn) => {
    for (const app of ['con-a', 'con-b']) await txn.put(Buffer.concat([appPrefix(app), utf8('d\x07')]), '\x011');
  });
  const developer = await addUser('con-b', [{ role: 'read', prefix: toHex(appPrefix('con-b')) }]);
  assert.deepEqual(JSON.parse((await http('/dashboard/api/entries/apps', developer)).text).apps, ['con-b']);
  assert.match((await http('/dashboard/api/entries?app=con-b', developer)).text, /\[true\]/);
  assert.equal((await http('/dashboard/api/entries?app=con-a', developer)).status, 403);
});

test('users: revocation takes effect within seconds, also for open streams', async () => {
  const token = await addUser('eve', [{ role: 'write', prefix: '' }]);
  await using eve = await connectAs(token);
  await eve.raw.put('eve', '1');
  const watch = eve.watch({ prefix: 'eve' });
  const ended = (async () => {
    for await (const _ of watch);
  })();
  ended.catch(() => undefined);
  assert.equal(
    (await http('/pd/api/v1/users/eve', admin, 'PUT', { grants: [{ role: 'read', prefix: '' }] })).status,
    200,
  );
  await eventually(() => eve.raw.put('eve', '2').then(() => false, refused(/needs the role write/)));
  assert.equal(fromUtf8((await eve.raw.get('eve')) ?? utf8('')).length, 1);
  assert.equal((await http('/pd/api/v1/users/eve', admin, 'DELETE')).status, 200);
  await eventually(() => eve.raw.get('eve').then(() => false, refused(/removed/)));
  await assert.rejects(ended, refused(/removed/));
  await assert.rejects(connectAs(token), refused(/removed/));
});

test('isAlone does not roll back the live transactions of a cluster that is reached over a network', async () => {
  await using owner = await connectAs(admin);
  const txn = await owner.begin({ pessimistic: true });
  await txn.lockKeys(['alone']);
  await txn.put('alone', 'kept');
  const network: Env['network'] = {
    listen: (options) => env.network.listen(options),
    connect: (options) => env.network.connect(options),
    request: (url, init) => env.network.request(url, init),
  };
  await using other = await connect({ pdEndpoints: [PD], env: { ...env, network }, token: admin, isAlone: true });
  await other.drain();
  await assert.rejects(
    other.transaction((rival) => rival.lockKeys(['alone'], { lockWaitMs: 50 }), { pessimistic: true, maxAttempts: 1 }),
  );
  await txn.commit();
});

test('users: no log line or response contains a secret', async () => {
  const { text } = await http('/pd/api/v1/users', admin);
  const shown = [...logged, text, (await http('/pd/api/v1/config', admin)).text];
  shown.push((await http('/config', admin, 'GET', undefined, STATUS)).text);
  assert.ok(shown.length > 20 && text.includes('"ann"'));
  for (const secret of [CLUSTER_TOKEN, admin.split('.')[2] ?? '', 'scrypt']) {
    assert.ok(!shown.some((line) => line.includes(secret)), secret);
  }
});

test('users: the placement driver may collect garbage', async () => {
  await using client = await connectAs(CLUSTER_TOKEN);
  const before = await client.pd.getTimestamp();
  await sleep(env.clock, 2);
  assert.ok((await client.gc({ keepMs: 0 })).safePoint > before);
});

test('users: a range deletion needs no permission for the other keys of the transactions that it ends', async () => {
  await using root = await connectAs(admin);
  await using owner = await connectAs(await addUser('cart', [{ role: 'write', prefix: toHex(utf8('cart/')) }]));
  await commitPrimaryOnly(root, 'cart/1', [['orders/secret', 'paid']]);
  const liveTs = await root.pd.getTimestamp();
  await prewrite(root, liveTs, 'cart/2', 'orders/pending', 'lost', 1500);
  await owner.deleteRange('cart/', 'cart0');
  const values = await (await root.snapshot()).batchGet(['cart/1', 'orders/secret', 'orders/pending']);
  assert.deepEqual(
    values.map((value) => value && fromUtf8(value)),
    [undefined, 'paid', undefined],
  );
  await assert.rejects(owner.deleteRange('cart/', 'd'), refused(/permission denied/));
});

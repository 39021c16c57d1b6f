/** The console of an embedded database, on an in-memory network and virtual time: its port, keys, tables and load. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fromUtf8, toHex, utf8 } from '@tessera/base';
import { VERSION } from '@tessera/base/version';
import type { Client } from '@tessera/client';
import { portsOf } from '@tessera/client/extension';

import type {
  KeyDetail,
  KeyPage,
  KeySpaces,
  Load,
  Locks,
  Overview,
  SstSummary,
  TableRows,
} from '@tessera/dashboard/api';
import { parseApplicationKey } from '@tessera/dashboard/key-formats';
import { showKey } from '@tessera/dashboard/key-text';
import { type EmbeddedOptions, openEmbedded } from '@tessera/embedded';
import type { HttpClientRequest } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { open } from '@tessera/kv';
import { Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';

const hex = (text: string): string => toHex(utf8(text));

class Browser {
  readonly env = createMemoryEnv();

  /** Runs `work`, and advances the clock only while nothing else can run. */
  async run(work: () => Promise<void>): Promise<void> {
    let isDone = false;
    const running = work().finally(() => (isDone = true));
    running.catch(() => {});
    for (await setImmediate(); !isDone; await setImmediate()) this.env.clock.advance(50);
    await running;
  }

  /** The URL of the console up to its secret. */
  base = 'http://127.0.0.1:2389';
  readonly visit = (url: string): void => {
    this.base = url.replace('/dashboard/', '');
  };

  open(options: EmbeddedOptions = {}): Promise<Client> {
    return openEmbedded('/db', { env: this.env, console: { onListening: this.visit }, ...options });
  }

  async request(path: string, init: HttpClientRequest = {}): Promise<{ status: number; text: string }> {
    const { status, body } = await this.env.network.request(this.base + path, init);
    return { status, text: fromUtf8(body) };
  }

  async get<T>(path: string): Promise<T> {
    const { status, text } = await this.request(`/dashboard/api/${path}`);
    assert.equal(status, 200, text);
    return JSON.parse(text) as T;
  }

  post(path: string, body: unknown, headers = {}): Promise<{ status: number; text: string }> {
    const init = { method: 'POST', headers: { 'x-tessera-console': '1', ...headers }, body: JSON.stringify(body) };
    return this.request(`/dashboard/api/${path}`, init);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.env.clock.setTimer(ms, resolve));
  }
}

function consoleTest(title: string, work: (browser: Browser) => Promise<void>): void {
  const browser = new Browser();
  test(`embedded console: ${title}`, () => browser.run(() => work(browser)));
}

consoleTest('serves only the console, checks Host and Origin, and closes with the database', async (browser) => {
  for (const [console, message] of [
    [2389, /console must be true or an object/],
    [{ prot: 1 }, /no option "prot"/],
    [{ host: '' }, /console.host must be an address/],
    [{ port: 65_536 }, /console.port must be a number from 0 to 65535, not "65536"/],
  ] as const) {
    await assert.rejects(browser.open({ console: console as never }), message);
  }
  const db = await browser.open({ console: { allowedHosts: ['db.test'], onListening: browser.visit } });
  assert.match(browser.base, /^http:\/\/127.0.0.1:2389\/[0-9a-f]{32}$/);
  const status = async (path: string, headers = {}): Promise<number> =>
    (await browser.request(path, { headers })).status;
  assert.equal(await status('/'), 307);
  for (const path of ['/pd/api/v1/stores', '/metrics', '/dashboardx']) assert.equal(await status(path), 404, path);
  assert.equal(await status('/dashboard/api/overview', { host: 'db.test:2389' }), 200);
  assert.equal(await status('/dashboard/api/overview', { host: 'other.test:2389' }), 403);
  const change = { 'dashboard.allow-writes': true };
  assert.equal((await browser.post('settings', change, { origin: 'http://other.test' })).status, 403);
  assert.equal((await browser.post('settings', change, { origin: 'http://127.0.0.1:2389' })).status, 200);
  assert.equal((await browser.post('settings/stores', { 'slow-log-threshold': '5s' })).status, 200);

  const second = { env: browser.env, console: { onListening() {} } };
  await assert.rejects(openEmbedded('/second', second), /port 2389 is in use on 127.0.0.1; choose another port/);
  await db.close();
  await assert.rejects(status('/'), /ECONNREFUSED/);
  await (await openEmbedded('/second', second)).close();
});

consoleTest('needs the secret of its directory, which all handles and restarts share', async (browser) => {
  const first = await browser.open({ exclusive: false });
  const { base } = browser;
  const origin = new URL(base).origin;
  for (const wrong of [origin, base.slice(0, -1), `${origin}/${'0'.repeat(32)}`, `${origin}/dashboard/..`]) {
    for (const path of ['/', '/dashboard/', '/dashboard/api/keys']) {
      const { status, headers, body } = await browser.env.network.request(wrong + path);
      assert.equal(status, 403, wrong + path);
      assert.ok(!JSON.stringify([headers, fromUtf8(body)]).includes(base.slice(-32)));
    }
  }
  browser.base = '';
  await (await browser.open({ exclusive: false })).close();
  assert.equal(browser.base, base);
  await first.close();
  await (await browser.open()).close();
  assert.equal(browser.base, base);
  await browser.env.disk.remove('/db/console.secret');
  await (await browser.open()).close();
  assert.notEqual(browser.base, base);
});

consoleTest('opens on the entries of the application API, and decodes their keys and values', async (browser) => {
  await using db = await open('/db', { env: browser.env, console: { onListening: browser.visit } });
  assert.equal((await browser.get<KeySpaces>('keys/spaces?start')).start, undefined);
  await db.client.raw.put('raw', 'value');
  assert.deepEqual((await browser.get<KeySpaces>('keys/spaces?start')).start, { mode: 'raw', from: '' });
  await db.client.transaction((txn) => txn.put('plain', 'value'));
  assert.deepEqual((await browser.get<KeySpaces>('keys/spaces?start')).start, { mode: 'txn', from: '' });

  await db.set(['users', 'ada'], { name: 'Ada', born: 1815 });
  await db.set(['x', -1.5, -300n, 7n, true, new Date(0), Uint8Array.of(0, 255), 'a\0\u202e'], Uint8Array.of(1, 2));
  await db.set(['y'], { at: new Date(0), n: 2n, $ref: new Map([[1, new Set([Number.NaN])]]), b: Uint8Array.of(9) });
  await db.set(['z', 2, false], 'long'.repeat(100), { ttlMs: 60_000 });
  const { start } = await browser.get<KeySpaces>('keys/spaces?start');
  const { pairs } = await browser.get<KeyPage>(`keys?mode=${start?.mode}&from=${start?.from}`);
  const [ada, parts, tagged, expiring, index] = pairs.map(({ key, record }) => [showKey(key), record?.text]);
  assert.deepEqual(ada, ['["users", "ada"]', '{"name": "Ada", "born": 1815}']);
  const epoch = 'Date(1970-01-01T00:00:00.000Z)';
  assert.deepEqual(parts, [`["x", -1.5, -300n, 7n, true, ${epoch}, 0x00FF, "a\\u0000\\u{202e}"]`, '0x0102']);
  assert.equal(tagged?.[1], `{"at": ${epoch}, "n": 2n, "$ref": Map([[1, Set([NaN])]]), "b": 0x09}`);
  assert.match(expiring?.[1] ?? '', /^"(long)+/);
  const { key = '', record } = pairs[3] ?? {};
  const expires = new Date(record?.expiresMs ?? 0).toJSON();
  assert.equal(index?.[0], `expiry Date(${expires}) of ["z", 2, false]`);
  assert.equal(parseApplicationKey('["z", 2, false]'), key);
  assert.equal(showKey(parseApplicationKey('"shop": ["a\\u0000", -2]')), '"shop": ["a\\u0000", -2]');
  assert.throws(() => parseApplicationKey('[null]'), /null is not a part of a key/);
  assert.equal(parseApplicationKey(parts?.[0] ?? ''), pairs[1]?.key);
  // Every truncated key is displayed somehow, as region boundaries and slow requests need.
  for (const { key: whole } of pairs) {
    for (let length = 2; length < whole.length; length += 2) assert.notEqual(showKey(whole.slice(0, length)), '');
  }
});

consoleTest('lists tables and pages through their rows', async (browser) => {
  await using db = await browser.open({ apiVersion: 2, keyspace: 'shop' });
  const columns = { id: 'int', name: 'text', at: 'datetime?', data: 'bytes?', tags: 'json?' } as const;
  const table = await db.table({ name: 'a/b c', columns, primaryKey: 'id', uniqueIndexes: { byName: ['name'] } });
  await table.insert({ id: 1, name: 'Ada', at: new Date(0), data: Uint8Array.of(255), tags: ['x'] });
  await table.insert({ id: 2, name: 'Grace Hopper', at: null, data: null, tags: null });
  const { start, keyspaces } = await browser.get<KeySpaces>('keys/spaces?start');
  const keyspace = keyspaces.find(({ name }) => name === 'shop')?.id;
  assert.deepEqual(start, { mode: 'txn', from: '', keyspace });
  assert.deepEqual(await browser.get('tables?keyspace=0'), []);
  const [summary] = await browser.get<SstSummary[]>(`tables?keyspace=${keyspace}`);
  assert.deepEqual(summary?.primaryKey, ['id']);
  assert.deepEqual(summary.indexes, [{ name: 'byName', columns: ['name'], unique: true, state: 'ready' }]);
  const rows = `tables/rows?keyspace=${keyspace}&table=${encodeURIComponent('a/b c')}&limit=1`;
  const first = await browser.get<TableRows>(rows);
  assert.deepEqual(first.columns, Object.keys(columns));
  const texts = ({ rows }: TableRows): string[][] => rows.map((row) => row.map(({ text }) => text));
  assert.deepEqual(texts(first), [['1', '"Ada"', 'Date(1970-01-01T00:00:00.000Z)', '0xFF', '["x"]']]);
  const second = await browser.get<TableRows>(`${rows}&cursor=${first.next}`);
  assert.deepEqual([texts(second), second.next], [[['2', '"Grace Hopper"', 'null', 'null', 'null']], undefined]);
  const { pairs } = await browser.get<KeyPage>(`keys?mode=txn&keyspace=${keyspace}`);
  const shown = pairs.map(({ key }) =>
    showKey(key, { own: new Map([[summary.id, { ...summary, name: 'people' }]]), tidb: new Map() }),
  );
  assert.deepEqual(shown.slice(-4), [
    'table people index 1 ("Ada")',
    'table people index 1 ("Grace Hopper")',
    'table people row 1',
    'table people row 2',
  ]);
  for (const [path, status] of [
    [`${rows}&cursor=x`, 400],
    ['tables/rows?keyspace=0&table=missing', 400],
    ['tables/rows', 400],
    ['tables?keyspace=77', 404],
  ] as const) {
    assert.equal((await browser.request(`/dashboard/api/${path}`)).status, status, path);
  }
});

consoleTest('shows an expired lock on every page, and neither resolves it nor writes the key', async (browser) => {
  await using db = await browser.open();
  await browser.post('settings', { 'dashboard.allow-writes': true });
  for (const key of ['a', 'b', 'c']) {
    assert.equal((await browser.post('keys', { mode: 'txn', key: hex(key), value: hex('old') })).status, 200);
  }
  const { region, leader } = (await db.pd.getRegion(utf8('b'))) ?? assert.fail();
  const store = new GrpcClient({ ...portsOf(db), host: '127.0.0.1', port: 20160 });
  const startVersion = await db.pd.getTimestamp();
  await store.unary(Tikv.KvPrewrite, {
    context: { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader },
    mutations: [{ op: Op.Put, key: utf8('b'), value: utf8('new') }],
    primaryLock: utf8('b'),
    startVersion,
    lockTtl: 1,
  });
  store.close();
  await browser.sleep(1000);
  const startTs = String(startVersion);
  const { pairs } = await browser.get<KeyPage>('keys?mode=txn');
  assert.deepEqual(
    pairs.map(({ value, lock }) => lock?.startTs ?? value),
    [hex('old'), startTs, hex('old')],
  );
  const write = await browser.post('keys', { mode: 'txn', key: hex('b') });
  assert.deepEqual([write.status, write.text.includes(`transaction ${startTs} has locked the key`)], [409, true]);
  const { value, versions, lock, regionId } = await browser.get<KeyDetail>(`keys/${hex('b')}?mode=txn`);
  const current = await db.pd.getRegion(utf8('b'));
  assert.deepEqual([value, versions?.length, lock?.kind, regionId], [hex('old'), 1, 'Put', current?.region.id]);
  const { locks, isPart } = await browser.get<Locks>('locks');
  assert.deepEqual([locks, isPart], [[lock], false]);
});

for (const [api, options, place] of [
  ['V1', {}, {}],
  ['V1ttl', { enableTtl: true }, {}],
  ['V2', { apiVersion: 2 }, { keyspace: 0 }],
] as const) {
  consoleTest(`requests and preserves a TTL only where the stores have one (${api})`, async (browser) => {
    await using db = await browser.open(options);
    await db.raw.put('k', 'old', { ttlSeconds: api === 'V1' ? 0 : 1000 });
    await browser.post('settings', { 'dashboard.allow-writes': true });
    assert.equal((await browser.post('keys', { mode: 'raw', ...place, key: hex('k'), value: hex('new') })).status, 200);
    const detail = await browser.get<KeyDetail>(`keys/${hex('k')}?mode=raw${api === 'V2' ? '&keyspace=0' : ''}`);
    assert.deepEqual([detail.value, (detail.ttlSeconds ?? 0) > 900], [hex('new'), api !== 'V1']);
    const { body } = await portsOf(db).network.request('http://127.0.0.1:20180/metrics');
    assert.equal(fromUtf8(body).includes('type="raw_get_key_ttl"'), api !== 'V1');
  });
}

consoleTest('counts the requests and errors of the application', async (browser) => {
  await using db = await browser.open();
  await browser.sleep(11_000);
  for (let i = 0; i < 100; i++) await db.raw.put('k', 'v');
  const snapshot = await db.snapshot();
  for (let i = 0; i < 200; i++) await snapshot.get('t');
  for (let i = 0; i < 5; i++) await assert.rejects(db.raw.put('k', 'v', { ttlSeconds: 1 }), /ttl is not enabled/);
  const loser = await db.begin();
  await db.transaction((txn) => txn.put('t', '1'));
  await loser.put('t', '2');
  await assert.rejects(loser.commit(), { name: 'WriteConflictError' });
  await browser.sleep(30_000);
  const { points } = await browser.get<Load>('load');
  const total = (field: 'requests' | 'failures' | 'conflicts'): number =>
    Math.round(points.reduce((sum, point) => sum + 10 * (point[field] ?? 0), 0));
  assert.ok(total('requests') >= 305 && total('requests') < 320, `${total('requests')} requests`);
  assert.deepEqual([total('failures'), total('conflicts')], [5, 1]);
  const { version, isEmbedded, stores, problems } = await browser.get<Overview>('overview');
  assert.deepEqual([version, stores[0]?.version, isEmbedded], [VERSION, VERSION, true]);
  assert.doesNotMatch(JSON.stringify(problems), /replica|tessera (ctl|backup)/);
  assert.deepEqual(await browser.get('events'), []);
});

consoleTest('a database without the option opens no port and reports no load', async (browser) => {
  await using db = await browser.open({ console: false });
  await browser.sleep(21_000);
  await assert.rejects(browser.request('/'), /ECONNREFUSED/);
  const { body } = await portsOf(db).network.request('http://127.0.0.1:2379/dashboard/api/load');
  assert.doesNotMatch(fromUtf8(body), /requests/);
});

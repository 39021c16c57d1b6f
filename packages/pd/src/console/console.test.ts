import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeStoreReport } from '@tessera/codec/store-report';
import type {
  Busy,
  Flame,
  Heat,
  Overview,
  RegionDetail,
  RegionList,
  Setting,
  SlowRequests,
  StoreSettings,
} from '@tessera/dashboard/api';
import type { HttpResponse } from '@tessera/env';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture, REGION, STORE } from '../testing/fixture.ts';
import { slowGroups } from './slow-groups.ts';

const { PD } = pdpb;

async function ask(
  f: Fixture,
  path: string,
  init: { method?: string; headers?: Record<string, string>; body?: string } = {},
): Promise<HttpResponse & { readonly text: string }> {
  const response = await f.env.network.request(`http://127.0.0.1:2379/dashboard${path}`, init);
  return { ...response, text: Buffer.from(response.body).toString() };
}

async function api<T>(f: Fixture, path: string): Promise<T> {
  const { status, text } = await ask(f, `/api/${path}`);
  assert.equal(status, 200, text);
  return JSON.parse(text) as T;
}

const CHANGE = { 'x-tessera-console': '1' };

async function beat(f: Fixture, stats: Partial<pdpb.StoreStatsInit> = {}, storeId = 1): Promise<void> {
  await f.call(PD.StoreHeartbeat, { stats: { storeId, capacity: 1000, available: 900, ...stats } });
}

test('console: the page and its assets are served locally, compressed and with ETags', async () => {
  const f = await Fixture.bootstrapped();
  assert.deepEqual([(await ask(f, '')).status, (await ask(f, '')).headers?.['location']], [308, '/dashboard/']);
  const page = await ask(f, '/');
  assert.match(page.headers?.['content-security-policy'] ?? '', /^default-src 'none'/);
  const named = [...page.text.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, name]) => name ?? '');
  assert.deepEqual(named.sort(), ['app.css', 'app.js', 'icon.svg']);
  let bytes = page.body?.length ?? 0;
  for (const name of named) {
    const file = await ask(f, `/${name}`, { headers: { 'accept-encoding': 'gzip, br' } });
    assert.deepEqual([file.status, file.headers?.['content-encoding']], [200, 'gzip']);
    bytes += file.body?.length ?? 0;
    const again = await ask(f, `/${name}`, { headers: { 'if-none-match': file.headers?.['etag'] ?? '' } });
    assert.deepEqual([again.status, again.text], [304, '']);
  }
  assert.ok(bytes < 100_000, `${bytes} bytes`);
  assert.equal((await ask(f, '/nothing')).status, 404);
  await f.close();
});

test('console: a page of another origin can neither write nor read', async () => {
  const f = await Fixture.bootstrapped();
  const body = JSON.stringify({ 'schedule.merge-schedule-limit': 3 });
  const foreign = await ask(f, '/api/settings', { method: 'POST', body });
  assert.deepEqual([foreign.status, JSON.parse(foreign.text)], [403, 'changes need the header x-tessera-console']);
  assert.equal((await ask(f, '/api/settings', { method: 'POST', body, headers: CHANGE })).status, 200);
  const limit = (await api<Setting[]>(f, 'settings')).find(({ key }) => key === 'schedule.merge-schedule-limit');
  assert.deepEqual([limit?.value, limit?.initial], ['3', '8']);
  const headers = { origin: 'http://elsewhere.example' };
  const stop = await f.env.network.request('http://127.0.0.1:2379/pd/api/v1/store/1', { method: 'DELETE', headers });
  assert.equal(stop.status, 403);
  assert.equal((await ask(f, '/api/overview', { headers: { host: 'pd.example:2379' } })).status, 403);
  const name = JSON.stringify({ 'dashboard.allowed-hosts': 'pd.example' });
  assert.equal((await ask(f, '/api/settings', { method: 'POST', body: name, headers: CHANGE })).status, 200);
  assert.equal((await ask(f, '/api/overview', { headers: { host: 'pd.example:2379' } })).status, 200);
  const passedOn = { 'pd-redirector': 'pd2', 'x-forwarded-host': 'elsewhere.example' };
  assert.equal((await ask(f, '/api/overview', { headers: passedOn })).status, 403);
  for (const host of ['localhost:2379', '[::1]:2379', '10.0.0.1']) {
    assert.equal((await ask(f, '/api/overview', { headers: { host } })).status, 200, host);
  }
  const wrong = await ask(f, '/api/settings', { method: 'POST', body: '{"name":"x"}', headers: CHANGE });
  assert.deepEqual([wrong.status, JSON.parse(wrong.text)], [400, 'name cannot be changed online']);
  await f.close();
});

test('console: describes problems and their remedies', async () => {
  const f = await Fixture.start({ 'replication.max-replicas': 1 });
  let ignored: string | undefined;
  const problems = async (): Promise<string[]> =>
    (await api<Overview>(f, 'overview')).problems
      .map(({ level, what, todo }) => `${level}: ${what} ${todo}`)
      .filter((text) => text !== ignored);
  assert.deepEqual(await problems(), [
    'info: The cluster has no store yet. Start a store: tessera store --pd 127.0.0.1:2379',
  ]);
  await f.call(PD.Bootstrap, { store: STORE, region: REGION });
  await beat(f);
  const stream = f.stream(PD.RegionHeartbeat);
  stream.send({ header: f.header, region: REGION, leader: { id: 3, storeId: 1 }, term: 6 });
  await f.pass(1000);
  const [single, ...rest] = await problems();
  assert.match(single ?? '', /^warn: 1 region has a single copy/);
  assert.deepEqual(rest, []);
  ignored = single;

  const at = (seconds: number) => ({ interval: { endTimestamp: Math.floor(f.env.clock.wallMs() / 1000) + seconds } });
  await beat(f, at(-2));
  assert.deepEqual(await problems(), []);
  await beat(f, at(600));
  assert.match(
    (await problems()).join(),
    /^warn: The clock of Store 1 .* is 10 minutes ahead of that of the PD leader/,
  );
  const limits = { 'load-interval-ms': 1, 'limit-descriptors': 1024, 'limit-memory-bytes': 2 ** 29 };
  await beat(f, { opLatencies: Object.entries(limits).map(([key, value]) => ({ key, value })) });
  assert.match((await problems()).join(), /^warn: .* may open only 1024 files.*,warn: .* has only 512 MiB of memory/);

  await beat(f, { available: 50, slowScore: 90 });
  assert.deepEqual(await problems(), [
    'bad: The disk of Store 1 (127.0.0.1:20160) is 95 % full. It receives no new replicas. Add a store, enlarge the disk, or delete data.',
    'warn: Store 1 (127.0.0.1:20160) is slow (slow score 90 of 100). Check its slow requests and its disk. It receives no leaders until it recovers.',
  ]);
  await beat(f, { corruptFiles: 1, quarantinedReplicas: 2 });
  assert.match((await problems()).join(), /^warn: Store 1 .* is repairing 2 replicas with corrupt data/);
  await beat(f, { corruptFiles: 1, quarantinedReplicas: 2, unrecoverableReplicas: 1 });
  assert.match((await problems()).join(), /^bad: Store 1 .* has corrupt data in 1 region, and no replica has/);
  await beat(f, { corruptFiles: 1 });
  assert.match((await problems()).join(), /^warn: Store 1 .* has found and replaced 1 corrupt file/);
  await beat(f);
  const troubles = async (): Promise<unknown> =>
    (await api<RegionList>(f, 'regions?state=troubled')).regions.map(({ peers }) => peers[0]?.trouble);
  assert.deepEqual(await troubles(), []);
  await f.pass(60_000);
  assert.deepEqual(await troubles(), ['down']);
  const silent = await problems();
  assert.match(silent[0] ?? '', /^bad: 1 region cannot be read or written/);
  assert.match(silent[1] ?? '', /^warn: Store 1 .* has sent no heartbeat for 60 seconds. Restart it/);

  await beat(f);
  await f.http('/pd/api/v1/config', 'POST', { 'halt-scheduling': true });
  assert.match((await problems())[0] ?? '', /^warn: Regions are not being balanced or repaired: scheduling is halted/);
  await f.close();
});

test('console: explains why regions remain on a store that is being removed', async () => {
  const f = await Fixture.bootstrapped({ 'replication.max-replicas': 1 });
  await beat(f);
  const stream = f.stream(PD.RegionHeartbeat);
  stream.send({ header: f.header, region: REGION, leader: { id: 3, storeId: 1 }, term: 6 });
  await f.pass(1000);
  const removed = await f.http('/pd/api/v1/store/1?force=true', 'DELETE');
  assert.equal(removed.status, 200);
  const { stores, problems } = await api<Overview>(f, 'overview');
  const [reason] = stores[0]?.leaving?.reasons ?? [];
  assert.deepEqual([reason?.regions, reason?.example], [1, 2]);
  assert.match(reason?.why ?? '', /no store can take another peer/);
  assert.match(
    problems.map(({ what, todo }) => what + todo).join(),
    /is being removed: 1 region left.*no store can take/,
  );
  await f.close();
});

test('console: a removal that cannot progress is a warning, whatever holds it up', async () => {
  for (const settings of [
    { 'replication.enable-placement-rules': true },
    { 'replication.enable-placement-rules': false },
    { 'replication.enable-placement-rules': false, 'schedule.enable-replace-offline-replica': false },
    { 'schedule.replica-schedule-limit': 0 },
    { 'schedule.halt-scheduling': true },
  ]) {
    const f = await Fixture.bootstrapped({ 'replication.max-replicas': 1, ...settings });
    await beat(f);
    f.stream(PD.RegionHeartbeat).send({ header: f.header, region: REGION, leader: { id: 3, storeId: 1 }, term: 6 });
    await f.pass(1000);
    await f.http('/pd/api/v1/store/1?force=true', 'DELETE');
    const problem = (await api<Overview>(f, 'overview')).problems.find(({ what }) => what.includes('being removed'));
    assert.equal(problem?.level, 'warn', problem?.todo);
    await f.close();
  }
});

test('console: heartbeats fill the heat map, and its keys lead to the region', async () => {
  const f = await Fixture.bootstrapped();
  await beat(f);
  const stream = f.stream(PD.RegionHeartbeat);
  const seconds = Math.floor(f.env.clock.wallMs() / 1000);
  const interval = { startTimestamp: seconds - 60, endTimestamp: seconds };
  const traffic = { bytesWritten: 6000, keysWritten: 60, approximateSize: 5 * 2 ** 20, interval };
  stream.send({ header: f.header, region: REGION, leader: { id: 3, storeId: 1 }, term: 6, ...traffic });
  await f.pass(1000);
  const heat = await api<Heat>(f, 'heat?metric=writtenKeys');
  const written = heat.rates.map((column, i) => {
    return ((column[0] ?? 0) * ((heat.endsMs[i] ?? 0) - (heat.startsMs[i] ?? 0))) / 1000;
  });
  assert.deepEqual([heat.keys, written.reduce((sum, value) => sum + value, 0)], [['', ''], 60]);
  const list = await api<RegionList>(f, 'regions?store=1&sort=written&from=61&to=62');
  const [region] = list.regions;
  assert.deepEqual([list.matching, region?.writtenBytes, region?.peers], [1, 100, [{ storeId: 1, role: 'leader' }]]);
  assert.equal((await api<RegionList>(f, 'regions?store=9')).matching, 0);
  assert.match((await api<RegionDetail>(f, 'regions/2')).verdict, /.+/);
  for (const path of ['regions?from=6', 'heat?metric=x', 'regions/x']) {
    assert.equal((await ask(f, `/api/${path}`)).status, 400, path);
  }
  assert.equal((await ask(f, '/api/regions/99')).status, 404);
  await f.close();
});

test('console: CPU profiles are summed by thread, and only the newest heap profile is used', async () => {
  const f = await Fixture.bootstrapped({ 'replication.max-replicas': 1 });
  await f.call(PD.PutStore, { store: { ...STORE, statusAddress: '127.0.0.1:20180' } });
  await beat(f);
  const nowMs = Math.floor(f.env.clock.wallMs());
  const profiles = [
    { id: 'a', kind: 'cpu', thread: 'main', time: nowMs - 60_000 },
    { id: 'b', kind: 'cpu', thread: 'main', time: nowMs - 120_000 },
    { id: 'c', kind: 'cpu', thread: 'helper', time: nowMs - 60_000 },
    { id: 'old', kind: 'cpu', thread: 'main', time: nowMs - 3_600_000 },
    { id: 'h1', kind: 'heap', thread: 'main', time: nowMs - 120_000 },
    { id: 'h2', kind: 'heap', thread: 'main', time: nowMs - 60_000 },
  ];
  await f.env.network.listen({
    host: '127.0.0.1',
    port: 20180,
    onHttpRequest: ({ target }) => {
      const tree = { name: 'all', value: 4, children: [{ name: 'read', value: 3, children: [] }] };
      return { status: 200, body: JSON.stringify(target === '/profiles' ? profiles : tree) };
    },
  });
  const leaf = (value: number) => [{ name: 'read', value, children: [] }];
  const cpu = await api<Flame>(f, 'flame?store=1&minutes=5');
  assert.deepEqual([cpu.found, cpu.used, cpu.root.value], [3, 3, 12]);
  assert.deepEqual(cpu.root.children, [
    { name: 'main', value: 8, children: leaf(6) },
    { name: 'helper', value: 4, children: leaf(3) },
  ]);
  assert.equal((await api<Flame>(f, 'flame?store=1&kind=heap')).root.value, 4);
  const later = `until=${nowMs + 1_500_000}&minutes=5`;
  assert.equal((await api<Flame>(f, `flame?store=1&kind=heap&${later}`)).root.value, 4, 'one sample in half an hour');
  assert.equal((await api<Flame>(f, `flame?store=1&until=${nowMs - 3_500_000}`)).found, 1);
  assert.equal((await api<Flame>(f, 'flame')).root.value, 0);
  await f.close();
});

test('console: a setting is changed on every store, and differing values are reported', async () => {
  const f = await Fixture.bootstrapped({ 'replication.max-replicas': 1 });
  const values = ['1s', '2s'];
  for (const [i, port] of [20180, 20181].entries()) {
    const store = { ...STORE, id: i + 1, address: `127.0.0.1:${port - 20}`, statusAddress: `127.0.0.1:${port}` };
    await f.call(PD.PutStore, { store });
    await beat(f, {}, i + 1);
    await f.env.network.listen({
      host: '127.0.0.1',
      port,
      onHttpRequest: ({ method, body }) => {
        if (method === 'POST') values[i] = JSON.parse(Buffer.from(body).toString())['slow-log-threshold'];
        if (values[i] === 'x') return { status: 500, body: 'no duration' };
        return {
          status: 200,
          body: method === 'POST' ? '' : JSON.stringify([{ key: 'slow-log-threshold', value: values[i] }]),
        };
      },
    });
  }
  const read = async (): Promise<unknown> => (await api<StoreSettings>(f, 'settings/stores')).settings;
  assert.deepEqual(await read(), [{ key: 'slow-log-threshold', value: '1s', others: [{ storeId: 2, value: '2s' }] }]);
  const change = (value: string) =>
    ask(f, '/api/settings/stores', {
      method: 'POST',
      headers: CHANGE,
      body: JSON.stringify({ 'slow-log-threshold': value }),
    });
  assert.equal((await change('3s')).status, 200);
  assert.deepEqual(await read(), [{ key: 'slow-log-threshold', value: '3s' }]);
  assert.match((await change('x')).text, /^"the change failed on some stores: store 1: HTTP 500: no duration/);
  await f.close();
});

test('console: lists slow requests of all stores, slowest first, and reports older and unreachable stores', async () => {
  const f = await Fixture.bootstrapped({ 'replication.max-replicas': 1 });
  const entry = { time: 5, type: 'KvGet', regionId: 2, details: {} };
  const samples = Array.from({ length: 20 }, () => ({ key: 'AB', regionId: 2, reads: true }));
  const noted = { requestsPerSecond: 3, samples };
  const asked: string[] = [];
  for (const [storeId, port] of [
    [1, 20180],
    [2, 20181],
    [3, 20182],
  ] as const) {
    const store = { ...STORE, id: storeId, address: `127.0.0.1:${port - 20}`, statusAddress: `127.0.0.1:${port}` };
    assert.equal((await f.call(PD.PutStore, { store })).header?.error, undefined);
    await beat(f, {}, storeId);
    if (storeId === 3) continue;
    await f.env.network.listen({
      host: '127.0.0.1',
      port,
      onHttpRequest: ({ target }) => {
        asked.push(target);
        if (storeId === 2) return { status: 404 };
        if (target === '/busy-keys') return { status: 200, body: JSON.stringify(noted) };
        return {
          status: 200,
          body: JSON.stringify([
            { ...entry, durationMs: 10 },
            { ...entry, durationMs: 700 },
          ]),
        };
      },
    });
  }
  const { requests, groups, sources } = await api<SlowRequests>(f, 'slow?since=3&limit=1');
  assert.equal(groups[0]?.count, 2, 'the limit does not apply to groups');
  assert.deepEqual(requests, [{ ...entry, durationMs: 700, storeId: 1 }]);
  assert.deepEqual(
    sources.map(({ storeId, state }) => [storeId, state]),
    [
      [1, 'ok'],
      [2, 'older'],
      [3, 'unreachable'],
    ],
  );
  assert.deepEqual(asked, ['/slow-log?since=3&limit=2500', '/slow-log?since=3&limit=2500']);
  assert.deepEqual(
    (await api<SlowRequests>(f, 'slow?store=2')).requests,
    [],
    'requests of other stores are filtered out',
  );
  const busy = await api<Busy>(f, 'busy');
  assert.deepEqual(busy.ranges, [
    { first: 'AB', last: 'AB', rate: 60, share: 1, reads: 1, regionIds: [2], storeIds: [1] },
  ]);
  assert.deepEqual(
    busy.sources.map(({ state }) => state),
    ['ok', 'older', 'unreachable'],
  );
  await f.close();
});

test('console: slow requests are grouped by type and cause, the most expensive group first', () => {
  const request = (type: string, durationMs: number, details: Record<string, number>, storeId = 1) => {
    return { storeId, time: durationMs, type, regionId: 2, durationMs, details };
  };
  const groups = slowGroups([
    request('KvPrewrite', 900, { commitMs: 800, persistMs: 790 }),
    request('KvPrewrite', 800, { commitMs: 700, persistMs: 5 }),
    request('KvGet', 700, { processMs: 1 }),
    ...Array.from({ length: 30 }, (_, i) => request('KvPrewrite', 130 - i, { latchWaitMs: 90 }, 1 + (i % 2))),
  ]);
  assert.deepEqual(
    groups.map(({ type, cause, count }) => `${count} ${type}: ${cause}`),
    [
      '30 KvPrewrite: latch wait (other requests on the same keys)',
      '1 KvPrewrite: disk sync',
      '1 KvPrewrite: Raft replication',
      '1 KvGet: outside the measured stages',
    ],
  );
  const { medianMs, maxMs, lastMs, storeIds, slowest } = groups[0] ?? assert.fail();
  assert.deepEqual([medianMs, maxMs, lastMs, storeIds, slowest.length], [115, 130, 130, [1, 2], 10]);
});

test('console: a shared disk is counted once, and each store is listed with its own release and memory', async () => {
  const f = await Fixture.bootstrapped();
  const counts = { intervalMs: 10_000, requests: 0, regionErrors: 0, conflicts: 0, failures: 0, latencies: [] };
  const report = (id: number) => {
    const disk = { id, totalBytes: 1000, freeBytes: 900 };
    return encodeStoreReport({
      load: {
        ...counts,
        cpuMs: 0,
        memoryBytes: 0,
        memoryHolders: { responses: id, memtables: 99 },
        disk,
        release: '0.3.1-rc.1',
        isEmbedded: false,
      },
    });
  };
  const stores: readonly (readonly [gitHash: string, stats: Partial<pdpb.StoreStatsInit>])[] = [
    ['tessera', { opLatencies: report(7) }],
    ['tessera', { opLatencies: report(7) }],
    // These two share another disk, but are limited to a tenth of it each.
    ['tessera', { opLatencies: report(8), capacity: 100, available: 40 }],
    ['tessera', { opLatencies: report(8), capacity: 100, available: 40 }],
    ['tessera', {}],
    ['a2c58c94', {}],
  ];
  for (const [i, [gitHash, stats]] of stores.entries()) {
    await f.call(PD.PutStore, { store: { ...STORE, id: i + 1, address: `127.0.0.1:${20_160 + i}`, gitHash } });
    await beat(f, stats, i + 1);
  }
  const overview = await api<Overview>(f, 'overview');
  assert.deepEqual(overview.disks, { count: 4, capacityBytes: 3200, availableBytes: 2780 });
  assert.deepEqual(
    overview.stores.slice(3).map(({ version }) => version),
    ['0.3.1-rc.1', 'unknown', 'TiKV 8.5.4'],
  );
  assert.deepEqual(
    overview.stores.slice(3).map(({ memoryHolders }) => memoryHolders.map(({ name, bytes }) => `${name} ${bytes}`)),
    [['memtables 99', 'responses 8'], [], []],
  );
  await f.close();
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as pdpb from '@tessera/proto/pdpb';
import { goDuration } from '../config/config.ts';
import { Fixture } from '../testing/fixture.ts';
import { byteSize } from './shapes.ts';

const { PD } = pdpb;
const V1 = '/pd/api/v1';
type Json = Record<string, unknown>;

async function json(f: Fixture, path: string): Promise<Json> {
  const response = await f.http(path);
  assert.equal(response.status, 200, path);
  return response.json as Json;
}

test('http: before bootstrap, cluster routes fail and the other routes work', async () => {
  const f = await Fixture.start();
  for (const path of ['stores', 'store/1', 'regions', 'region/id/2']) {
    const { status, json: text } = await f.http(`${V1}/${path}`);
    assert.equal(status, 500, path);
    assert.match(String(text), /^\[PD:cluster:ErrNotBootstrapped\]/);
  }
  for (const path of [
    `${V1}/version`,
    `${V1}/status`,
    `${V1}/health`,
    `${V1}/config`,
    `${V1}/cluster`,
    `${V1}/cluster/status`,
    '/health',
  ]) {
    assert.equal((await f.http(path)).status, 200, path);
  }
  assert.equal((await f.http('/ping')).status, 200);
  await f.close();
});

test('http: invalid requests get the appropriate status', async () => {
  const f = await Fixture.bootstrapped();
  const cases: [string, string, number][] = [
    ['GET', '/nowhere', 404],
    ['PUT', `${V1}/stores`, 405],
    ['GET', `${V1}/store/77`, 404],
    ['GET', `${V1}/store/one`, 400],
    ['GET', `${V1}/region/id/77`, 404],
    ['GET', `${V1}/region/key/zz?format=hex`, 400],
    ['GET', `${V1}/region/key/%zz`, 400],
    ['GET', `${V1}/regions/key?limit=many`, 400],
    ['GET', `${V1}/stores?state=9`, 400],
    ['POST', `${V1}/store/1/state?state=Gone`, 400],
    ['GET', `${V1}/stores/check?state=Gone`, 400],
  ];
  for (const [method, path, status] of cases) assert.equal((await f.http(path, method)).status, status, path);
  const broken = await f.env.network.request(`http://127.0.0.1:2379${V1}/config`, { method: 'POST', body: '{' });
  assert.equal(broken.status, 400);
  await f.close();
});

test('http: the member list has the exact 64-bit cluster ID', async () => {
  const f = await Fixture.start();
  const response = await f.env.network.request(`http://127.0.0.1:2379${V1}/members`);
  const text = Buffer.from(response.body).toString();
  assert.match(text, new RegExp(`"cluster_id": ${f.pd.clusterId}\\b`));
  await f.close();
});

test('http: stores with state, labels, sizes and counts', async () => {
  const f = await Fixture.bootstrapped();
  await f.call(PD.PutStore, {
    store: { id: 4, address: 'b:1', version: '8.5.4', labels: [{ key: 'zone', value: 'z' }] },
  });
  const state = async (id: number) => ((await json(f, `${V1}/store/${id}`))['store'] as Json)['state_name'];
  assert.equal(await state(4), 'Disconnected');
  const gib = 1 << 30;
  await f.call(PD.StoreHeartbeat, {
    stats: { storeId: 4, capacity: 100 * gib, available: 1.5 * gib, startTime: 1_767_225_000 },
  });
  const shown = await json(f, `${V1}/store/4`);
  assert.deepEqual((shown['store'] as Json)['labels'], [{ key: 'zone', value: 'z' }]);
  const status = shown['status'] as Json;
  assert.deepEqual([status['capacity'], status['available'], status['uptime']], ['100GiB', '1.5GiB', '10m0s']);
  assert.equal(await state(4), 'Up');
  f.env.clock.advance(21_000);
  assert.equal(await state(4), 'Disconnected');
  f.env.clock.advance(30 * 60_000);
  assert.equal(await state(4), 'Down');
  const stores = await json(f, `${V1}/stores`);
  assert.equal(stores['count'], 2);
  const first = (stores['stores'] as Json[])[0] as Json;
  assert.equal((first['status'] as Json)['region_count'], 1);
  await f.http(`${V1}/store/4`, 'DELETE');
  assert.equal((await json(f, `${V1}/stores`))['count'], 1);
  assert.equal((await json(f, `${V1}/stores?state=2`))['count'], 1);
  await f.close();
});

test('http: Prometheus finds the stores that have a status port', async () => {
  const f = await Fixture.bootstrapped();
  await f.call(PD.PutStore, { store: { id: 4, address: 'b:1', statusAddress: 'b:2', version: '8.5.4' } });
  const { status, json: targets } = await f.http('/prometheus/targets');
  assert.deepEqual([status, targets], [200, [{ targets: ['b:2'], labels: { job: 'tikv', store: '4' } }]]);
  await f.close();
});

test('http: labels are set, merged, removed and checked', async () => {
  const f = await Fixture.bootstrapped();
  const labels = async () => ((await json(f, `${V1}/store/1`))['store'] as Json)['labels'];
  const post = (body: unknown, query = '') => f.http(`${V1}/store/1/label${query}`, 'POST', body);
  assert.equal((await post({ zone: 'z1', host: 'h1' })).status, 200);
  assert.equal((await post({ zone: '' })).status, 200);
  assert.deepEqual(await labels(), [{ key: 'host', value: 'h1' }]);
  assert.equal((await post({ rack: 'r' }, '?force=true')).status, 200);
  assert.deepEqual(await labels(), [{ key: 'rack', value: 'r' }]);
  assert.equal((await post({ 'a b': 'x' })).status, 400);
  assert.equal((await post({ zone: 5 })).status, 400);
  await f.close();
});

test('http: regions by id, by key in hex and text, by store, and their statistics', async () => {
  const f = await Fixture.bootstrapped();
  const region = await json(f, `${V1}/region/id/2`);
  assert.deepEqual(
    [region['start_key'], region['end_key'], region['epoch'], region['peers']],
    ['', '', { conf_ver: 1, version: 1 }, [{ id: 3, store_id: 1, role_name: 'Voter' }]],
  );
  const none = await json(f, `${V1}/region/id/0`);
  assert.deepEqual([none['id'], none['leader'], none['peers']], [0, { role_name: '' }, undefined]);
  assert.equal((await json(f, `${V1}/region/key/abc`))['id'], 2);
  assert.equal((await json(f, `${V1}/region/key/7480FF?format=hex`))['id'], 2);
  assert.equal((await json(f, `${V1}/regions`))['count'], 1);
  assert.equal((await json(f, `${V1}/regions/key?key=a&end_key=b&limit=5`))['count'], 1);
  assert.equal((await json(f, `${V1}/regions/store/1`))['count'], 1);
  assert.equal((await json(f, `${V1}/regions/store/1?type=leader`))['count'], 0);
  assert.equal((await json(f, `${V1}/regions/store/9`))['count'], 0);
  assert.deepEqual((await f.http(`${V1}/regions/range-holes`)).json, []);
  const stats = await json(f, `${V1}/stats/region?start_key=&end_key=`);
  assert.deepEqual([stats['count'], stats['store_peer_count'], stats['store_leader_count']], [1, { 1: 1 }, {}]);
  const counted = await json(f, `${V1}/stats/region?start_key=&end_key=&count`);
  assert.deepEqual([counted['count'], counted['store_peer_count']], [1, null]);
  const top = (await json(f, `${V1}/regions/writequery`))['regions'] as Json[];
  assert.deepEqual(
    top.map(({ id }) => id),
    [2],
  );
  assert.equal((await json(f, `${V1}/regions/keyspace/id/0`))['count'], 1);
  assert.equal((await json(f, `${V1}/regions/keyspace/id/0?limit=0`))['count'], 1);
  await f.http(`${V1}/admin/cache/regions`, 'DELETE');
  assert.equal((await json(f, `${V1}/regions`))['count'], 0);
  await f.close();
});

test('http: log.level changes online, as TiDB requests it, until the member stops', async () => {
  const levels: string[] = [];
  const log = { child: () => log, setLevel: (level: string) => void levels.push(level) };
  const f = await Fixture.start({}, log);
  const shown = async (): Promise<unknown> => ((await json(f, `${V1}/config`))['log'] as Json)['level'];
  assert.equal((await f.http(`${V1}/config`, 'POST', { 'log.level': 'warn' })).status, 200);
  assert.deepEqual([levels, await shown()], [['warn'], 'warn']);
  await f.restart();
  assert.equal(await shown(), 'info');
  await f.close();
});

test('http: online changes are validated and override the file after a restart', async () => {
  const f = await Fixture.bootstrapped();
  const post = (body: unknown, path = 'config') => f.http(`${V1}/${path}`, 'POST', body);
  assert.equal((await post({ 'max-store-down-time': '1h', 'replication.max-replicas': 5 })).status, 200);
  assert.equal((await post({ 'max-snapshot-count': '32' }, 'config/schedule')).status, 200);
  const wrong: [unknown, RegExp][] = [
    [{ 'no-such-item': 1 }, /no-such-item not found/],
    [{ 'max-replicas': 'many' }, /replication.max-replicas must be a whole number/],
    [{ 'client-urls': 'http://x:1' }, /client-urls cannot be changed online/],
    [{ 'max-replicas': 7, 'max-store-down-time': 'soon' }, /schedule.max-store-down-time must be a duration/],
    [{}, /no config item/],
    [[], /must be an object/],
  ];
  for (const [body, message] of wrong) {
    const { status, json: text } = await post(body);
    assert.equal(status, 400);
    assert.match(String(text), message);
  }
  await f.restart();
  const schedule = await json(f, `${V1}/config/schedule`);
  assert.deepEqual([schedule['max-store-down-time'], schedule['max-snapshot-count']], ['1h0m0s', 32]);
  assert.equal((await json(f, `${V1}/config/replicate`))['max-replicas'], 5);
  assert.equal((await json(f, `${V1}/config`))['cluster-version'], '8.5.4');
  await f.close();
});

test('http: temporary settings expire, also while PD is down', async () => {
  const f = await Fixture.bootstrapped();
  const post = async (path: string, body: unknown) => (await f.http(`${V1}/${path}`, 'POST', body)).json;
  // The gauges show the effective settings, whereas the API shows the persistent ones.
  const inForce = async (item: string) => {
    const { body } = await f.env.network.request('http://127.0.0.1:2379/metrics');
    return new RegExp(`^pd_config_status\\{type="${item}"\\} (.*)$`, 'm').exec(Buffer.from(body).toString())?.[1];
  };
  const shown = async () => (await json(f, `${V1}/config/schedule`))['leader-schedule-limit'];
  const slow = { 'schedule.leader-schedule-limit': 1, 'schedule.enable-location-replacement': 'false' };
  assert.equal(await post('config?ttlSecond=300', slow), 'The ttl config is updated.');
  assert.deepEqual([await inForce('leader-schedule-limit'), await shown()], ['1', 4]);
  assert.match(
    String(await post('config', { 'leader-schedule-limit': 9 })),
    /clean up TTL first for schedule.leader-sch/,
  );
  await f.restart();
  assert.equal(await inForce('leader-schedule-limit'), '1');
  f.env.clock.advance(299_000);
  assert.equal(await inForce('leader-schedule-limit'), '1');
  f.env.clock.advance(1000);
  assert.equal(await inForce('leader-schedule-limit'), '4');
  assert.equal(await post('config', { 'leader-schedule-limit': 9 }), 'The config is updated.');

  await post('config?ttlSecond=300', { 'leader-schedule-limit': 2 });
  assert.equal(await inForce('leader-schedule-limit'), '2');
  assert.equal(await post('config?ttlSecond=0', { 'leader-schedule-limit': 2 }), 'The ttl config is deleted.');
  assert.equal(await inForce('leader-schedule-limit'), '9');
  for (const [path, body] of [
    ['config?ttlSecond=soon', slow],
    ['config?ttlSecond=-5', slow],
    ['config?ttlSecond=5', { 'no-such': 1 }],
    ['config?ttlSecond=5', { 'leader-schedule-limit': 'many' }],
    ['config?ttlSecond=5', { 'add-peer-1': 'many' }],
  ] as const) {
    assert.equal((await f.http(`${V1}/${path}`, 'POST', body)).status, 400, path);
  }
  await f.close();
});

test('http: flags are strings or booleans, as in TiKV PD', async () => {
  const f = await Fixture.bootstrapped();
  const config = (await json(f, `${V1}/config`)) as Record<string, Json>;
  assert.equal(config['schedule']?.['enable-make-up-replica'], 'true');
  assert.equal(config['replication']?.['strictly-match-label'], 'false');
  assert.equal(config['pd-server']?.['use-region-storage'], 'true');
  assert.equal(config['keyspace']?.['wait-region-split'], true);
  assert.equal(config['enable-prevote'], true);
  assert.equal((await json(f, `${V1}/config/replicate`))['enable-placement-rules'], 'true');
  await f.close();
});

test('http: the minimum resolved timestamp covers the stores with leaders and survives restarts', async () => {
  const f = await Fixture.bootstrapped();
  await f.call(PD.PutStore, { store: { id: 4, address: 'b:1', version: '8.5.4' } });
  await f.call(PD.PutStore, { store: { id: 5, address: 'c:1', version: '8.5.4' } });
  const beats = f.stream(PD.RegionHeartbeat);
  const lead = (id: number, start: string, end: string, storeId: number) => {
    const range = { startKey: Buffer.from(start), endKey: Buffer.from(end) };
    const peer = { id: id * 10, storeId };
    const region = { id, ...range, regionEpoch: { version: 2, confVer: 1 }, peers: [peer] };
    beats.send({ header: f.header, region, leader: peer, term: 6 });
  };
  const shown = async (query = '') => {
    f.env.clock.advance(1000);
    await f.call(PD.AllocID, { count: 5000 });
    return json(f, `${V1}/min-resolved-ts${query}`);
  };
  const report = (storeId: number, ts: bigint) => f.call(PD.ReportMinResolvedTS, { storeId, minResolvedTs: ts });
  await report(1, 500n);
  // The region has no leader yet, as after a PD restart, so its store may lag behind all others.
  assert.equal((await shown())['min_resolved_ts'], 0);
  lead(2, '', 'm', 1);
  lead(6, 'm', '', 4);
  await f.raw(PD.GetMembers, {});
  assert.equal((await shown())['min_resolved_ts'], 0);
  await report(4, 300n);
  // Store 5 has no leaders and does not report, so it does not hold back the minimum.
  assert.deepEqual(await shown(), {
    min_resolved_ts: 300,
    is_real_time: true,
    persist_interval: '1s',
    stores_min_resolved_ts: null,
  });
  const none = Number(2n ** 64n - 1n);
  assert.deepEqual((await shown('?scope=cluster'))['stores_min_resolved_ts'], { 1: 500, 4: 300, 5: none });
  assert.equal((await shown('?scope=1,5'))['min_resolved_ts'], 500);
  assert.equal((await f.http(`${V1}/min-resolved-ts?scope=one`)).status, 400);
  assert.equal((await shown('/5'))['min_resolved_ts'], none);
  await f.http(`${V1}/config`, 'POST', { 'min-resolved-ts-persistence-interval': '0s' });
  await report(4, 400n);
  assert.equal((await shown())['min_resolved_ts'], 300);
  await f.restart();
  assert.equal((await json(f, `${V1}/min-resolved-ts`))['min_resolved_ts'], 300);
  await f.close();
});

test('http: safe points are shown, gc_worker among them, and services can be removed', async () => {
  const f = await Fixture.bootstrapped();
  const shown = async () => {
    const all = await json(f, `${V1}/gc/safepoint`);
    return (all['service_gc_safe_points'] as Json[]).map((s) => [s['service_id'], s['safe_point']]);
  };
  assert.deepEqual(await shown(), [['gc_worker', 0]]);
  await f.call(PD.UpdateServiceGCSafePoint, { serviceId: Buffer.from('br/1'), ttl: 60n, safePoint: 9n });
  await f.call(PD.AdvanceTxnSafePoint, { target: 5n });
  assert.deepEqual(await shown(), [
    ['br/1', 9],
    ['gc_worker', 5],
  ]);
  assert.equal((await f.http(`${V1}/gc/safepoint/br%2F1`, 'DELETE')).status, 200);
  assert.deepEqual(await shown(), [['gc_worker', 5]]);
  // As in TiKV PD, deleting a missing service succeeds. gc_worker cannot be deleted.
  assert.equal((await f.http(`${V1}/gc/safepoint/br%2F1`, 'DELETE')).status, 200);
  assert.deepEqual(await f.http(`${V1}/gc/safepoint/gc_worker`, 'DELETE'), {
    status: 500,
    json: 'cannot remove service safe point of gc_worker',
  });
  await f.close();
});

test('http: metrics have the names of TiKV PD', async () => {
  const f = await Fixture.bootstrapped();
  await f.call(PD.StoreHeartbeat, { stats: { storeId: 1, capacity: 10 } });
  await f.stream(PD.Tso).ask({ header: f.header, count: 3 });
  const response = await f.env.network.request('http://127.0.0.1:2379/metrics');
  const text = Buffer.from(response.body).toString();
  for (const line of [
    /^pd_cluster_status\{type="store_up_count",engine="tikv",store=""\} 1$/m,
    /^pd_cluster_status\{type="region_count",engine="tikv",store=""\} 1$/m,
    /^pd_server_handle_tso_batch_size_sum 3$/m,
    /^pd_server_handle_tso_duration_seconds_count 1$/m,
    /^pd_txn_handle_txns_duration_seconds_count\{result="success"\} \d+$/m,
    /^pd_cluster_id\{type="idalloc"\} \d+$/m,
    /^pd_regions_label_level\{type="host"\} 1$/m,
    /^pd_tso_events\{type="save",dc="global"\} 1$/m,
    /^pd_service_audit_requests_total\{service="grpc",method="Bootstrap",caller_component=""\} 1$/m,
    /^etcd_disk_wal_fsync_duration_seconds_count \d+$/m,
  ]) {
    assert.match(text, line);
  }
  await f.close();
});

test('http: the routes that TiUP, TiDB Operator and TiDB Dashboard read respond', async () => {
  const f = await Fixture.bootstrapped();
  await f.call(PD.StoreHeartbeat, { stats: { storeId: 1, capacity: 10 } });
  const ofV1 = `version status health members leader cluster cluster/status config config/replicate config/schedule
    config/replication-mode config/rules schedulers operators labels store/1 stores stores/limit regions region/id/2
    regions/store/1 regions/readflow regions/writeflow regions/confver regions/version regions/size
    regions/check/miss-peer regions/check/pending-peer hotspot/regions/read hotspot/regions/write hotspot/stores
    admin/cluster/markers/snapshot-recovering`.split(/\s+/);
  for (const path of ['/pd/ping', '/pd/health', '/pd/api/v2/ready', ...ofV1.map((name) => `${V1}/${name}`)]) {
    assert.equal((await f.env.network.request(`http://127.0.0.1:2379${path}`)).status, 200, path);
  }
  await f.close();
});

test('http: sizes and durations are human-readable', () => {
  assert.deepEqual([0, 1023, 1024, 1_500_000_000, 100 * 2 ** 30].map(byteSize), [
    '0B',
    '1023B',
    '1KiB',
    '1.397GiB',
    '100GiB',
  ]);
  assert.deepEqual([0, 50, 1500, 59_000, 61_000, 172_800_000].map(goDuration), [
    '0s',
    '50ms',
    '1.5s',
    '59s',
    '1m1s',
    '48h0m0s',
  ]);
});

test('http: timestamps can be moved forward, not back, not too far unless forced', async () => {
  const f = await Fixture.start();
  const reset = (tso: bigint | string, force = false) =>
    f.http(`${V1}/admin/reset-ts`, 'POST', { tso: String(tso), 'force-use-larger': force });
  const ts = (ms: number) => BigInt(f.env.clock.wallMs() + ms) << 18n;
  assert.equal((await reset(ts(-1000))).status, 403);
  assert.equal((await reset(ts(25 * 3_600_000))).status, 403);
  assert.equal((await reset('soon')).status, 400);
  assert.equal((await reset(ts(3_600_000))).status, 200);
  const physical = async () => (await f.stream(PD.Tso).ask({ header: f.header, count: 1 })).timestamp?.physical ?? 0;
  assert.equal(await physical(), f.env.clock.wallMs() + 3_600_000);
  assert.equal((await reset(ts(48 * 3_600_000), true)).status, 200);
  assert.equal((await reset(ts(1000), true)).status, 200, 'it is later already');
  await f.crash();
  assert.ok((await physical()) >= f.env.clock.wallMs() + 48 * 3_600_000);
  await f.close();
});

test('http: stores see the restore marker', async () => {
  const f = await Fixture.start();
  const path = `${V1}/admin/cluster/markers/snapshot-recovering`;
  await f.http(path, 'POST');
  assert.equal((await f.call(PD.IsSnapshotRecovering, {})).marked, true);
  await f.http(path, 'DELETE');
  assert.equal((await f.call(PD.IsSnapshotRecovering, {})).marked, false);
  await f.close();
});

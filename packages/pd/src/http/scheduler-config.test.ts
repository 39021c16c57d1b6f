/** The requests in these tests are those that the source of pd-ctl 8.5.6 sends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Logger, silentLogger } from '@tessera/base';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture } from '../testing/fixture.ts';

const { PD } = pdpb;
const V1 = '/pd/api/v1';
const JOBS = '/scheduler-config/balance-range-scheduler';
const JOB = {
  name: 'balance-range-scheduler',
  engine: 'tikv',
  rule: 'leader-scatter',
  'start-key': 'a',
  'end-key': 'z',
};
type Json = Record<string, unknown>;

/** These routes respond with plain text. */
async function setMiddleware(f: Fixture, path: string, body: Json): Promise<void> {
  const url = `http://127.0.0.1:2379${V1}/service-middleware/config${path}`;
  assert.equal((await f.env.network.request(url, { method: 'POST', body: JSON.stringify(body) })).status, 200);
}

/** Starts PD with three stores. Scheduling begins when `report` is called. */
async function cluster() {
  const f = await Fixture.bootstrapped();
  for (const id of [2, 3]) await f.call(PD.PutStore, { store: { id, address: `s${id}:1`, version: '8.5.4' } });
  const send = async <T = Json>(method: string, path: string, body?: unknown, status = 200): Promise<T> => {
    const response = await f.http(V1 + path, method, body);
    assert.equal(response.status, status, `${path}: ${JSON.stringify(response.json)}`);
    return response.json as T;
  };
  const report = async (): Promise<void> => {
    await send('POST', '/checker/split', { delay: 1000 });
    for (const storeId of [1, 2, 3]) {
      const [interval, queryStats] = [
        { startTimestamp: 0, endTimestamp: 10 },
        { get: 70, put: 20 },
      ];
      await f.call(PD.StoreHeartbeat, {
        stats: { storeId, capacity: 2 ** 40, available: 2 ** 39, interval, queryStats },
      });
    }
    const peers = [1, 2, 3].map((storeId) => ({ id: storeId + 2, storeId }));
    const region = { id: 2, regionEpoch: { version: 1, confVer: 5 }, peers };
    f.stream(PD.RegionHeartbeat).send({ header: f.header, region, leader: peers[0], term: 6 });
    await f.raw(PD.GetMembers, {});
    for (let second = 0; second < 6; second++) await f.pass(1000);
  };
  const get = <T = Json>(path: string): Promise<T> => send<T>('GET', path);
  const post = (path: string, body: unknown, status = 200): Promise<string> => send<string>('POST', path, body, status);
  return { f, send, get, post, report };
}

test('balance-range: jobs are listed as in TiKV PD, and their progress survives a restart', async () => {
  const { f, send, get, post, report } = await cluster();
  await post('/schedulers', { ...JOB, alias: 'a', 'start-key': 'a,c%2C', 'end-key': 'b,z' });
  await send('PUT', `${JOBS}/job`, { ...JOB, alias: 'b', timeout: '1h' });
  await send('DELETE', `${JOBS}/job?job-id=2`);
  const [pending] = await get<Json[]>(`${JOBS}/list`);
  const create = String(pending?.['create']);
  assert.deepEqual(pending, {
    'job-id': 1,
    rule: 'leader-scatter',
    engine: 'tikv',
    timeout: 1800e9,
    ranges: [
      { 'start-key': '61', 'end-key': '62' },
      { 'start-key': '632c', 'end-key': '7a' },
    ],
    alias: 'a',
    create,
    status: 'pending',
  });
  await report();
  await f.restart();
  const [done, cancelled] = await get<Json[]>(`${JOBS}/list`);
  assert.deepEqual([done?.['status'], cancelled?.['status']], ['finished', 'cancelled']);
  assert.ok(String(done?.['start']) >= create && String(done?.['finish']) >= create, JSON.stringify(done));
  await send('DELETE', `${JOBS}/job?job-id=1`, undefined, 400);
  await send('DELETE', `${JOBS}/job?job-id=9`, undefined, 404);
  await post(`${JOBS}/config`, { jobs: 5 }, 400);
  await post('/schedulers', { ...JOB, alias: 'c', 'start-key': 'a,b' }, 400);
  await f.close();
});

test('schedulers: records of release 0.2.0 are loaded, and a job with monotonic times starts again', async () => {
  const { f, get, report } = await cluster();
  const job = { 'job-id': 4, engine: 'tikv', rule: 'peer-scatter', alias: 't', timeoutMs: 60_000 };
  const jobs = [
    { ...job, ranges: [{ startKey: 'a', endKey: 'b' }], status: 'running', startedMs: 5000, finishedMs: 0 },
  ];
  const saved = {
    'balance-range-scheduler': { jobs },
    'evict-leader-scheduler': { stores: [3] },
    'scatter-range-old': { 'range-name': 'old', 'start-key': 'a', 'end-key': 'b' },
  };
  for (const [name, config] of Object.entries(saved)) {
    const key = Buffer.from(`/pd/${f.pd.clusterId}/scheduler_config/${name}`);
    await f.raw(etcd.KV.Put, { key, value: Buffer.from(JSON.stringify({ config, pausedUntilWallMs: 0 })) });
  }
  await f.restart();
  await report();
  assert.equal((await get<Json[]>(`${JOBS}/list`))[0]?.['status'], 'finished');
  assert.equal((await get('/scheduler-config/evict-leader-scheduler/list'))['batch'], 3);
  assert.ok((await get<string[]>('/schedulers')).includes('scatter-range-scheduler-old'));
  await f.close();
});

test('schedulers: concurrent changes are all kept', async () => {
  const { f, get, post } = await cluster();
  const evictions = [1, 2, 3].map((id) => post('/schedulers', { name: 'evict-leader-scheduler', store_id: id }));
  await Promise.all([...evictions, ...['a', 'b', 'c'].map((alias) => post('/schedulers', { ...JOB, alias }))]);
  const evicted = await get<{ 'store-id-ranges': Json }>('/scheduler-config/evict-leader-scheduler/list');
  assert.deepEqual(Object.keys(evicted['store-id-ranges']), ['1', '2', '3']);
  assert.equal((await get<Json[]>(`${JOBS}/list`)).length, 3);
  await f.close();
});

test('schedulers: batch, roles, split-bucket, range names and pause times follow TiKV PD', async () => {
  const { f, send, get, post } = await cluster();
  const evict = '/scheduler-config/evict-leader-scheduler';
  const shuffle = '/scheduler-config/shuffle-region-scheduler';
  const bucket = '/scheduler-config/split-bucket-scheduler';
  await post('/schedulers', { name: 'evict-leader-scheduler', store_id: 1 });
  await post(`${evict}/config`, { batch: 11 }, 400);
  await post(`${evict}/config`, { batch: true });
  await post(`${evict}/config`, { name: 'evict-leader-scheduler', store_id: 2 });
  await send('DELETE', `${evict}/delete/1`);
  await post('/schedulers', { name: 'shuffle-region-scheduler' });
  assert.deepEqual(await get(`${shuffle}/list`), ['leader', 'follower', 'learner']);
  assert.equal(await post(`${shuffle}/roles`, ['chief'], 400), 'invalid role:chief');
  await post(`${shuffle}/roles`, ['learner']);
  await post('/schedulers', { name: 'split-bucket-scheduler' });
  await post(`${bucket}/config`, { degree: 10 });
  await post(`${bucket}/config`, { degree: -1 }, 400);
  for (const name of ['x', 'y'])
    await post('/schedulers', { name: 'scatter-range-scheduler', start_key: 'a', end_key: 'b', range_name: name });
  await send('DELETE', '/schedulers/scatter-range-y');
  await post('/schedulers/scatter-range-scheduler-x', { delay: 600 });
  await f.restart();
  const everything = [{ 'start-key': '', 'end-key': '' }];
  assert.deepEqual(await get(`${evict}/list`), { 'store-id-ranges': { 2: everything }, batch: 1 });
  assert.deepEqual(await get(`${shuffle}/roles`), ['learner']);
  assert.deepEqual(await get(`${bucket}/list`), { degree: 10, 'split-limit': 10 });
  assert.deepEqual(await get('/schedulers?status=paused'), ['scatter-range-scheduler-x']);
  const [pause] = await get<Record<string, string>[]>('/schedulers?status=paused&timestamp=true');
  assert.equal(Date.parse(pause?.['resume_at'] ?? '') - Date.parse(pause?.['paused_at'] ?? ''), 600_000);
  await send('DELETE', '/schedulers/scatter-range-scheduler-x');
  assert.ok(!(await get<string[]>('/schedulers')).some((name) => name.startsWith('scatter')));
  await f.close();
});

test('config: every section accepts what GET returned, and applies only the edits', async () => {
  const { f, get, post } = await cluster();
  for (const section of ['schedule', 'replicate', 'pd-server', 'replication-mode']) {
    const before = await get(`/config/${section}`);
    await post(`/config/${section}`, before);
    assert.deepEqual(await get(`/config/${section}`), before);
  }
  const before = await get<Json & { 'store-limit': Json }>('/config/schedule');
  const edits = {
    'leader-schedule-limit': 7,
    'max-merge-region-size': 5,
    'store-limit': { ...before['store-limit'], 2: { 'add-peer': 9, 'remove-peer': 8 } },
  };
  await post('/config/schedule', { ...before, ...edits });
  assert.deepEqual(await get('/config/schedule'), { ...before, ...edits, 'max-merge-region-keys': 50_000 });
  await post('/config/schedule?ttlSecond=10', before);
  const disabled = { 'schedulers-v2': [{ type: 'balance-leader', disable: true }] };
  assert.match(await post('/config/schedule', disabled, 400), /cannot disable balance-leader/);
  await post('/config/schedule', { 'no-such-item': 1 }, 400);
  await f.close();
});

test('pd-ctl: limit scenes, query rates, the audit switch and rate limits by label', async () => {
  const { f, get, post, report } = await cluster();
  await post('/stores/limit/scene/?type=remove-peer', { idle: 200 });
  await post('/stores/limit/scene', { busy: 1 }, 400);
  assert.deepEqual(await get('/stores/limit/scene?type=remove-peer'), { Idle: 200, Low: 50, Normal: 32, High: 12 });
  assert.equal((await get('/stores/limit/scene'))['Idle'], 100);
  await report();
  const rates = await get<Record<string, Json>>('/hotspot/stores');
  assert.deepEqual([rates['query-read-rate']?.[1], rates['query-write-rate']?.[1]], [7, 2]);
  const middleware = '/service-middleware/config';
  assert.deepEqual((await get(middleware))['audit'], { 'enable-audit': 'true' });
  await setMiddleware(f, '', { 'audit.enable-audit': 'false' });
  await setMiddleware(f, '/rate-limit', { type: 'label', label: 'GetRegionByID', qps: 5 });
  await f.restart();
  const shown = await get<Record<string, Json>>(middleware);
  assert.deepEqual(shown['audit'], { 'enable-audit': 'false' });
  assert.deepEqual(shown['rate-limit']?.['limiter-config'], {
    GetRegionByID: { QPS: 5, QPSBurst: 5, ConcurrencyLimit: 0 },
  });
  await f.close();
});

test('audit log: requests that change something are logged without their body, until it is disabled', async () => {
  const logged: unknown[] = [];
  const info = (message: string, details?: unknown): void => {
    if (message === 'audit log') logged.push(details);
  };
  const log: Logger = { ...silentLogger, info, child: () => log };
  const f = await Fixture.start({}, log);
  await f.http(`${V1}/config`);
  await f.http(`${V1}/config`, 'POST', { 'max-replicas': 5 });
  await setMiddleware(f, '', { 'enable-audit': 'false' });
  await f.http(`${V1}/config`, 'POST', { 'max-replicas': 3 });
  assert.deepEqual(logged, [
    { method: 'POST', target: `${V1}/config`, status: 200 },
    { method: 'POST', target: `${V1}/service-middleware/config`, status: 200 },
  ]);
  await f.close();
});

test('resource control: a new cluster has the controller config that TiKV stores wait for', async () => {
  const f = await Fixture.bootstrapped();
  const { kvs } = await f.raw(etcd.KV.Range, { key: Buffer.from('resource_group/controller') });
  const config = JSON.parse(Buffer.from(kvs[0]?.value ?? []).toString()) as Record<string, Json>;
  assert.equal(config['request-unit']?.['read-base-cost'], 0.125);
  await f.close();
});

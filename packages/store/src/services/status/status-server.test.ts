import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { Tikv } from '@tessera/proto/tikvpb';
import { parseStoreConfig } from '../../config/config.ts';
import { lsmOnly, TestCluster } from '../../testing/test-cluster.ts';

const CONFIG = '/store.toml';
const cluster = new TestCluster();
const levels: string[] = [];
let base: string;

before(async () => {
  const file = await cluster.env.disk.open(CONFIG, 'create');
  await file.write(utf8('# mine\n[log]\nlevel = "info" # quiet\n'), 0);
  await file.close();
  await cluster.startPd();
  const options = { configPath: CONFIG, setLogLevel: (level: string) => void levels.push(level) };
  base = `http://${(await cluster.startStore({}, options)).statusAddress}`;
});
after(() => cluster.close());

async function ask(path: string, method = 'GET', body?: unknown): Promise<[number, string]> {
  const init =
    body === undefined ? { method } : { method, body: typeof body === 'string' ? body : JSON.stringify(body) };
  const response = await cluster.env.network.request(base + path, init);
  return [response.status, fromUtf8(response.body)];
}

test('lists the settings that can change online, with their descriptions', lsmOnly(), async () => {
  const [status, body] = await ask('/config/online');
  const settings = JSON.parse(body) as { readonly key: string; readonly about: string; readonly value: string }[];
  assert.equal(status, 200);
  assert.equal(settings.find(({ key }) => key === 'slow-log-threshold')?.value, '1s');
  assert.deepEqual(
    settings.filter(({ about }) => about === '').map(({ key }) => key),
    [],
  );
});

test('cross-origin changes are rejected', lsmOnly(), async () => {
  const headers = { origin: 'http://elsewhere.example' };
  const response = await cluster.env.network.request(`${base}/config`, { method: 'POST', headers, body: '{}' });
  assert.equal(response.status, 403);
});

const fileText = async (): Promise<string> => fromUtf8(await cluster.env.disk.readFile(CONFIG));

test('a browser is served only under a known host name, and other clients under any name', async () => {
  const statusOf = async (path: string, headers: Record<string, string>, method = 'GET'): Promise<number> =>
    (await cluster.env.network.request(`${base}${path}`, { method, headers })).status;
  const host = 'rebound.example:20180';
  assert.equal(await statusOf('/config', { host, 'accept-language': 'en' }), 403);
  assert.equal(await statusOf('/config', { host, origin: `http://${host}` }, 'POST'), 403);
  assert.equal(await statusOf('/config', { host: 'localhost:20180', 'accept-language': 'en' }), 200);
  assert.equal(await statusOf('/status', { host, 'user-agent': 'Prometheus/2.53.0' }), 200);
});

test('metrics: use TiKV’s names and count the served requests', lsmOnly(), async () => {
  const context = cluster.context();
  const client = cluster.client();
  for (let i = 0; i < 3; i++) await client.unary(Tikv.RawGet, { context, key: utf8('k') });
  await client.unary(Tikv.KvCommit, { context, startVersion: 1n, commitVersion: 2n, keys: [utf8('k')] });
  const [status, text] = await ask('/metrics');
  assert.equal(status, 200);
  assert.match(text, /^tikv_storage_command_total\{type="commit"\} 1$/m);
  assert.match(text, /^tikv_scheduler_command_duration_seconds_count\{type="commit"\} 1$/m);
  assert.match(text, /^tikv_lock_manager_detector_leader_heartbeat 1$/m);
  assert.match(text, /^tikv_gcworker_autogc_safe_point\{type="safe_point"\} 0$/m);
  assert.match(text, /^tikv_resolved_ts_min_resolved_ts_gap_millis \d+$/m);
  assert.match(text, /^tikv_grpc_msg_duration_seconds_count\{type="raw_get",priority="unknown"\} 3$/m);
  assert.match(text, /^tikv_grpc_msg_duration_seconds_bucket\{type="raw_get",priority="unknown",le="\+Inf"\} 3$/m);
  assert.match(text, /^tikv_store_size_bytes\{type="capacity"\} [1-9]/m);
  assert.match(text, /^tikv_raftstore_region_count\{type="leader"\} 1$/m);
  assert.match(text, /^tikv_raftstore_snapshot_traffic_total\{type="applying"\} 0$/m);
  assert.match(text, /^tikv_server_info\{version="8\.5\.\d+",hash=""\} 1$/m);
  assert.match(text, /^tikv_pd_heartbeat_message_total\{type="store"\} [1-9]/m);
  assert.match(text, /^tikv_engine_num_files_at_level\{db="kv",cf="write",level="0"\} \d+$/m);
  assert.match(text, /^tikv_engine_compaction_reason\{db="kv",cf="write",reason="FilesMarkedForCompaction"\} 0$/m);
  assert.match(text, /^tikv_scheduler_throttle_flow 0$/m);
  assert.match(text, /^tikv_engine_memory_bytes\{db="kv",cf="all",type="mem-tables"\} [1-9]/m);
  assert.match(text, /^tikv_engine_titandb_num_live_blob_file\{db="kv",cf="default"\} 0$/m);
  assert.match(text, /^tikv_engine_titandb_blob_file_discardable_ratio\{db="kv",cf="default",ratio="le50"\} 0$/m);
  assert.match(text, /^tessera_engine_level_bytes\{cf="raft",level="0"\} [1-9]/m);
  assert.match(text, /^tessera_engine_table_entries\{cf="raft",type="all"\} [1-9]/m);
  assert.match(text, /^tikv_encryption_is_initialized 0$/m);
  assert.match(text, /^tikv_encryption_file_num 0$/m);
  for (const line of text.split('\n')) assert.match(line, /^(?:#.*|[a-z0-9_]+(?:\{[^}]*\})? [-+0-9.eInfa]+|)$/);
});

test('status, engine type, unknown paths and methods', async () => {
  assert.deepEqual(await ask('/status'), [200, '']);
  assert.deepEqual(await ask('/engine_type'), [200, 'raft-kv']);
  assert.deepEqual(await ask('/nowhere'), [404, 'path not found']);
  assert.deepEqual(await ask('/status', 'DELETE'), [404, 'path not found']);
});

test('region: as JSON, unknown, malformed', async () => {
  const { regionId } = cluster.context();
  const [status, body] = await ask(`/region/${regionId}`);
  assert.equal(status, 200);
  const region = JSON.parse(body);
  assert.deepEqual([region.id, region.epoch, region.start_key], [regionId, { conf_ver: 1, version: 1 }, '']);
  assert.deepEqual(await ask('/region/999'), [404, 'region(999) not found']);
  assert.deepEqual(await ask('/region/x'), [400, 'invalid region id: x']);
});

test('config: shows all keys in TiKV format, with their effective values', async () => {
  const [, short] = await ask('/config');
  const config = JSON.parse(short);
  // What clients and PD read before they choose an API version and the size of regions.
  assert.equal(config.storage['api-version'], 1);
  assert.equal(config.storage['enable-ttl'], false);
  assert.equal(config.storage.engine, 'raft-kv');
  assert.equal(config.coprocessor['region-split-size'], '96MiB');
  // BR reads these two keys, and never finishes a restore without the first.
  assert.equal(config.import['num-threads'], 4);
  assert.equal(config['log-backup'].enable, true);
  assert.equal(config.coprocessor['region-split-keys'], 960_000);
  assert.equal(config.server['grpc-min-message-size-to-compress'], 4096);
  assert.equal(config.storage['data-dir'], '/store');
  assert.equal(config['raft-engine'].dir, '/store/raft-engine');
  assert.equal(config.server['advertise-addr'], config.server.addr);
  assert.equal(`http://${config.server['advertise-status-addr']}`, base);
  assert.equal(config.raftstore['raft-max-election-timeout-ticks'], 20);
  assert.equal((await ask('/config?full=true'))[1], short);
  assert.equal((await ask('/config?full=maybe'))[0], 400);
});

test('config change: takes effect, is shown, and is kept with the comments', async () => {
  const context = cluster.context();
  const client = cluster.client();
  const put = async (): Promise<string> =>
    (await client.unary(Tikv.RawPut, { context, key: utf8('12345678901'), value: utf8('v') })).error;
  assert.equal(await put(), '');
  assert.deepEqual(await ask('/config', 'POST', { 'storage.max_key_size': '10B', 'log.level': 'debug' }), [200, '']);
  assert.equal(await put(), 'max key size exceeded, size: 11, limit: 10');
  assert.equal(levels.at(-1), 'debug');
  assert.equal(JSON.parse((await ask('/config'))[1]).storage['max-key-size'], 10);
  assert.equal(await fileText(), '# mine\n[log]\nlevel = "debug" # quiet\n\n[storage]\nmax-key-size = 10\n');
  assert.deepEqual(await ask('/config?persist=false', 'POST', { 'storage.max-key-size': '1KB' }), [200, '']);
  assert.equal(await put(), '');
  assert.match(await fileText(), /max-key-size = 10$/m);
});

test('config change: the write size limit, the log level and an interval take effect immediately', async () => {
  const context = cluster.context();
  const client = cluster.client();
  const put = async () =>
    (await client.unary(Tikv.RawPut, { context, key: utf8('k'), value: new Uint8Array(3000) })).regionError;
  assert.deepEqual(await ask('/config', 'POST', { 'raftstore.raft-entry-max-size': '2KiB' }), [200, '']);
  assert.equal((await put())?.raftEntryTooLarge?.entrySize, 3006);
  assert.deepEqual(await ask('/config', 'POST', { 'raftstore.raft-entry-max-size': '8MiB' }), [200, '']);
  assert.equal(await put(), undefined);

  for (const level of ['debug', 'info']) {
    await ask('/config', 'POST', { 'log.level': level });
    assert.equal(levels.at(-1), level);
  }

  const interval = 'raftstore.pd-store-heartbeat-tick-interval';
  await ask('/config', 'POST', { [interval]: '1h' });
  const before = cluster.pd.storeHeartbeats;
  await cluster.advance(15_000);
  assert.equal(cluster.pd.storeHeartbeats, before);
  await ask('/config', 'POST', { [interval]: '1s' });
  await cluster.advance(3000);
  assert.ok(cluster.pd.storeHeartbeats >= before + 2);
});

test('config change: an invalid change is rejected as a whole, and the error names the key', async () => {
  const before = (await ask('/config'))[1];
  for (const [change, text] of [
    [
      { 'log.level': 'warn', 'storage.data-dir': '/x' },
      'failed to update, error: storage.data-dir: can not be changed while running',
    ],
    [
      { 'log.level': 'warn', 'log.levle': 'x' },
      'failed to update, error: log.levle: unknown configuration key, did you mean log.level?',
    ],
    [{ 'log.level': 7 }, 'failed to update, error: log.level: must be a string, got 7'],
    ['[]', 'failed to decode, error: expected a JSON object of keys and values'],
    ['{', 'failed to decode, error: expected a JSON object of keys and values'],
  ] as const) {
    assert.deepEqual(await ask('/config', 'POST', change), [500, text]);
  }
  assert.equal((await ask('/config'))[1], before);
});

test('config change: a tuning key without effect is skipped with a warning, and an unkept promise is rejected', async () => {
  assert.deepEqual(await ask('/config', 'POST', { 'rocksdb.max-sub-compactions': 1, 'log.level': 'warn' }), [
    200,
    '{"warnings":["rocksdb.max-sub-compactions has no effect in Tessera"]}',
  ]);
  assert.equal(levels.at(-1), 'warn');
  const [status, text] = await ask('/config', 'POST', { 'quota.foreground-cpu-time': 1000, 'log.level': 'info' });
  assert.equal(status, 400);
  assert.match(text, /quota\.foreground-cpu-time: can not be changed: .* use resource groups/);
  assert.equal(levels.at(-1), 'warn');
});

test('config change: concurrent changes are all saved', async () => {
  const changes = [{ 'slow-log-threshold': '7s' }, { 'log.level': 'error' }, { 'storage.max-key-size': 777 }];
  await Promise.all(changes.map((change) => ask('/config', 'POST', change)));
  const saved = parseStoreConfig(await fileText());
  assert.deepEqual(
    [saved['slow-log-threshold'], saved['log.level'], saved['storage.max-key-size']],
    [7000, 'error', 777],
  );
});

test('log level: by its own route', async () => {
  assert.equal((await ask('/log-level', 'PUT', { log_level: 'warn' }))[0], 200);
  assert.equal(levels.at(-1), 'warn');
  assert.equal((await ask('/log-level', 'PUT', { log_level: 'loud' }))[0], 400);
  assert.equal((await ask('/log-level', 'PUT', '{}'))[0], 400);
});

test('config change: a failure to persist is reported', async () => {
  await cluster.env.disk.remove(CONFIG);
  const [status, text] = await ask('/config', 'POST', { 'log.level': 'error' });
  assert.equal(status, 200);
  assert.match(JSON.parse(text).warnings[0], /only until the store stops, because it cannot be saved: .*store\.toml/);
  assert.equal(levels.at(-1), 'error');
});

test('config change: without a configuration file, a change lasts until the store stops', async () => {
  await using other = new AsyncDisposableStack();
  const alone = new TestCluster();
  other.defer(() => alone.close());
  await alone.startPd();
  const { statusAddress } = await alone.startStore();
  const change = { method: 'POST', body: '{"storage.max-key-size":"7"}' };
  const { status, body } = await alone.env.network.request(`http://${statusAddress}/config`, change);
  assert.equal(status, 200);
  assert.match(fromUtf8(body), /only until the store stops, because the store has no configuration file/);
  const shown = await alone.env.network.request(`http://${statusAddress}/config`, { method: 'GET' });
  assert.equal(JSON.parse(fromUtf8(shown.body)).storage['max-key-size'], 7);
});

test('config change: a smaller region size splits regions, and the limits that were not set follow it', async (t) => {
  const own = new TestCluster();
  t.after(() => own.close());
  await own.startPd();
  const url = `http://${(await own.startStore({ 'coprocessor.region-max-keys': 5000 })).statusAddress}/config`;
  const change = {
    'raftstore.region-split-size': '16KiB',
    'raftstore.region-split-check-diff': '1KiB',
    'raftstore.split-region-check-tick-interval': '100ms',
  };
  const { status } = await own.env.network.request(`${url}?persist=false`, {
    method: 'POST',
    body: JSON.stringify(change),
  });
  assert.equal(status, 200);
  const { coprocessor } = JSON.parse(fromUtf8((await own.env.network.request(url, {})).body));
  assert.deepEqual([coprocessor['region-max-size'], coprocessor['region-max-keys']], ['24KiB', 5000]);
  const [client, context] = [own.client(), own.context()];
  const put = (key: string, bytes: number) =>
    client.unary(Tikv.RawPut, { context, key: utf8(key), value: new Uint8Array(bytes).fill(7) });
  for (let i = 0; i < 40; i++) await put(`key-${i}`, 1000);
  await own.advance(2000);
  assert.notEqual((await put('key-0', 1)).regionError, undefined, 'the region has been split');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ignoredKeyGroup, ignoredKeysOf } from '@tessera/base/config';
import {
  CONFIG,
  ConfigError,
  configJson,
  defaultPdConfig,
  inertKeys,
  parsePdConfig,
  samplePdConfig,
  unkeptPromisesOf,
} from './config.ts';

test('config: the sample is a valid config with the default values and garbage collection', () => {
  assert.deepEqual(parsePdConfig(samplePdConfig()), {
    ...defaultPdConfig(),
    'gc.enable': true,
  });
  assert.equal(defaultPdConfig()['security.cert-allowed-match'], 'exact');
});

test('config: values of every type are parsed from TOML', () => {
  const config = parsePdConfig(`
name = "a"
lease = 7
tso-save-interval = "3s"
quota-backend-bytes = "64MiB"
labels = { zone = "z1" }
[schedule]
max-store-down-time = "1h30m"
low-space-ratio = 0.9
enable-witness = true
[replication]
location-labels = ["zone", "host"]
`);
  assert.equal(config.name, 'a');
  assert.equal(config['tso-save-interval'], 3000);
  assert.equal(config['quota-backend-bytes'], 64 << 20);
  assert.deepEqual(config.labels, { zone: 'z1' });
  assert.equal(config['schedule.max-store-down-time'], 5_400_000);
  assert.deepEqual(config['replication.location-labels'], ['zone', 'host']);
  assert.deepEqual(inertKeys(config), ['lease', 'labels', 'schedule.enable-witness']);
});

const wrong: [string, RegExp][] = [
  [
    '[schedule]\nmax-store-down-tme = "1h"',
    /unknown config key schedule.max-store-down-tme, did you mean schedule.max-store-down-time\?/,
  ],
  [
    'nonsense-that-is-like-nothing = 1',
    /unknown config key nonsense-that-is-like-nothing; tessera pd --print-sample-config lists/,
  ],
  ['[schedule]\nmax-store-down-time = 5', /schedule.max-store-down-time must be a duration such as "10s", got 5/],
  ['gc.run-interval = "1ms"', /gc.run-interval must be at least 1m/],
  ['lease = "soon"', /lease must be a whole number, got "soon"/],
  ['[log]\nlevel = "loud"', /log.level must be one of debug, info/],
  ['[replication]\nmax-replicas = -1', /replication.max-replicas must be at least 1/],
  ['client-urls = "127.0.0.1:2379"', /client-urls must be http:\/\/host:port/],
  ['client-urls = "http://a:1,http://b:2"', /client-urls must have exactly one URL/],
  ['join = "a:b"', /join must be http:\/\/host:port/],
  ['initial-cluster = "a=http://a:2380,b=http://b:2380"', /initial-cluster must include this member, pd/],
  ['initial-cluster = "http://a:2380"', /initial-cluster must be name=url,name=url/],
  [
    'join = "a:1"\ninitial-cluster = "pd=http://a:2380,b=http://b:2380"',
    /join and initial-cluster are mutually exclusive/,
  ],
  ['client-urls = "https://a:1"', /client-urls uses https but no certificates are configured/],
  ['[security]\ncert-path = "x"', /must be set together or not at all/],
  ['[schedule]\nlow-space-ratio = 0.5', /low-space-ratio must not be below/],
  ['auto-compaction-retention-v2 = "often"', /auto-compaction-retention-v2 must be/],
  ['name = [', /the config is not valid TOML/],
];
for (const [toml, message] of wrong) {
  test(`config: ${JSON.stringify(toml)} is rejected with its path`, () => {
    assert.throws(
      () => parsePdConfig(toml),
      (error) => {
        assert.ok(error instanceof ConfigError);
        assert.match(error.message, message);
        return true;
      },
    );
  });
}

test('config: shown as nested JSON with units', () => {
  const json = configJson(defaultPdConfig());
  assert.equal(json['quota-backend-bytes'], '256MiB');
  assert.equal((json['schedule'] as Record<string, unknown>)['max-store-down-time'], '30m0s');
  assert.deepEqual(Object.keys(configJson(defaultPdConfig(), 'replication.')).slice(0, 2), [
    'max-replicas',
    'location-labels',
  ]);
});

test('config: command-line overrides are validated too', () => {
  assert.throws(() => parsePdConfig('', { 'log.level': 'loud' }), /log.level must be one of debug/);
  assert.equal(parsePdConfig('name = "a"', { name: 'b' }).name, 'b');
});

test('config: accepts empty strings, any case of log levels, aliases and ignored keys, as TiKV PD does', () => {
  const ignored: string[] = [];
  const toml = `
    name = ""
    client-urls = ""
    log-level = "WARN"
    auto-compaction-retention = "2h"
    [security]
    redact-info-log = "MARKER"
    [security.encryption]
    data-encryption-method = "plaintext"
    [security.encryption.master-key]
    type = "plaintext"
    key-id = ""
    [dashboard]
    disable-custom-prom-addr = false
    [schedule.schedulers-payload.balance-leader-scheduler]
    batch = 4
    [schedule.store-limit.1]
    add-peer = 3
  `;
  const config = parsePdConfig(toml, { 'data-dir': '' }, { onIgnored: (key) => ignored.push(key) });
  assert.deepEqual(
    [config.name, config['client-urls'], config['log.level'], config['auto-compaction-retention-v2']],
    ['pd', 'http://127.0.0.1:2379', 'warn', '2h'],
  );
  assert.deepEqual(ignored, [
    'schedule.schedulers-payload.balance-leader-scheduler.batch',
    'schedule.store-limit.1.add-peer',
  ]);
  assert.equal(config['security.redact-info-log'], true);
  assert.deepEqual(
    unkeptPromisesOf(config).map(({ key }) => key),
    ['schedule.store-limit.1.add-peer'],
  );
  assert.throws(
    () => parsePdConfig('[security.encryption]\ndata-encryption-method = "rot13"'),
    /must be one of plaintext, .*got "rot13"/,
  );
});

test('config: an error in a file is reported on one line with the file and line number', () => {
  const source = { file: 'pd.toml' };
  assert.throws(() => parsePdConfig('# a\n[log]\nlevle = "x"', {}, source), {
    message: 'pd.toml:3: unknown config key log.levle, did you mean log.level?',
  });
  assert.throws(() => parsePdConfig('name = \u201cx\u201d', {}, source), {
    message: 'pd.toml:1: \u201c is a typographic quotation mark: write "',
  });
  assert.throws(() => parsePdConfig('\nclient-urls = "a"', {}, source), {
    message: /^pd\.toml:2: client-urls must be http/,
  });
});

test('config: exactly the keys without effect are classified as ignored', () => {
  const isInert = (key: string): boolean => CONFIG.has(key) && CONFIG.item(key).inert === true;
  assert.deepEqual(
    CONFIG.keys.filter((key) => isInert(key) && ignoredKeyGroup('pd', key) === undefined),
    ['log-file', 'log-level'],
    'in a file, these are aliases of keys that apply',
  );
  assert.deepEqual(
    [...ignoredKeysOf('pd').keys()].filter((key) => CONFIG.has(key) && !isInert(key)),
    [],
  );
});

test('config: a deprecated switch applies unless the file also has its current name', () => {
  const makesUp = (keys: string): boolean => parsePdConfig(`[schedule]\n${keys}`)['schedule.enable-make-up-replica'];
  assert.equal(makesUp('disable-make-up-replica = true'), false);
  assert.equal(makesUp('disable-make-up-replica = false'), true);
  assert.equal(makesUp('enable-make-up-replica = true\ndisable-make-up-replica = true'), true);
  assert.equal(parsePdConfig('enable-redact-log = true')['security.redact-info-log'], true);
});

test("config: values of TiKV's PD are accepted, and reported if they are replaced", () => {
  const config = parsePdConfig(
    'tso-save-interval = "900µs"\nreplication.max-replicas = 0\nelection-interval = "500ms2s"',
  );
  assert.partialDeepStrictEqual(config, {
    'tso-save-interval': 100,
    'replication.max-replicas': 3,
    'election-interval': 2500,
  });
  assert.deepEqual(unkeptPromisesOf(config), [
    { key: 'tso-save-interval', reason: 'Tessera does not support "900µs", and uses "100ms" instead.' },
  ]);
});

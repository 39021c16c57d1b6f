import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ignoredKeysOf } from '@tessera/base/config';
import { txnDataKey, versionedKey } from '@tessera/codec';
import { factsFile } from '../../../../tests/support/reference-files.ts';
import {
  CONFIG,
  ConfigError,
  checkStoreConfig,
  configJson,
  defaultStoreConfig,
  parseAddress,
  parseStoreConfig,
  sampleStoreConfig,
} from './config.ts';
import { backgroundWriteRate, maxKeyBytes } from './engine-options.ts';
import { CONFIG_KEYS } from './items.ts';

function problem(toml: string, changes: Record<string, unknown> = {}): string {
  try {
    parseStoreConfig(toml, changes);
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    return error.message;
  }
  return assert.fail(`accepted: ${toml}`);
}

test('config: the sample file is complete and reads back as the defaults', () => {
  const config = parseStoreConfig(sampleStoreConfig());
  assert.deepEqual(config, defaultStoreConfig({ configuredKeys: [...CONFIG_KEYS].sort() }));
  assert.equal(config['security.cert-allowed-match'], 'exact');
  for (const key of CONFIG_KEYS) assert.match(sampleStoreConfig(), new RegExp(`^${key.split('.').pop()} = `, 'm'));
});

test('config: values in their units, sections and dotted keys, underscores too', () => {
  const config = parseStoreConfig(`
    log.level = "debug"
    [server]
    addr = "0.0.0.0:20170"
    advertise-addr = "store-1.example:20170"
    labels = { zone = "z1", "host_name" = "h.1" }
    health_feedback_interval = "1500ms"
    [raftstore]
    raft-entry-max-size = "4MB"
    [pd]
    endpoints = ["a:1", "b:2"]
  `);
  assert.equal(config['server.addr'], '0.0.0.0:20170');
  assert.equal(config['log.level'], 'debug');
  assert.deepEqual(config['server.labels'], { zone: 'z1', host_name: 'h.1' });
  assert.equal(config['server.health-feedback-interval'], 1500);
  assert.equal(config['raftstore.raft-entry-max-size'], 4 << 20);
  assert.deepEqual(config['pd.endpoints'], ['a:1', 'b:2']);
});

test('config: the configuration file of the Rust client is accepted, with its minimal split check threshold', () => {
  const config = parseStoreConfig(`
    [coprocessor]
    region-max-keys = 10
    region-split-keys = 7
    batch-split-limit = 100
    [raftstore]
    region-split-check-diff = "1B"
  `);
  assert.equal(config['raftstore.region-split-check-diff'], 1);
  assert.throws(() => parseStoreConfig('[raftstore]\nregion-split-check-diff = 0'), /must be at least 1B/);
});

test('config: the command line wins over the file', () => {
  const config = parseStoreConfig('[server]\naddr = "a:1"', { 'server.addr': 'b:2', 'pd.endpoints': 'x:1, y:2' });
  assert.equal(config['server.addr'], 'b:2');
  assert.deepEqual(config['pd.endpoints'], ['x:1', 'y:2']);
});

test('config: an invalid value is rejected with its path', () => {
  for (const [toml, text] of [
    ['[storage]\nmax-key-size = "big"', 'storage.max-key-size: must be a size such as "64MiB", got "big"'],
    ['[storage]\nmax-key-size = 0', 'storage.max-key-size: must be at least 1B, got 0'],
    ['[resource-metering]\nprecision = "1ms"', 'resource-metering.precision: must be at least 100ms, got "1ms"'],
    ['[log]\nlevel = "loud"', 'log.level: must be one of debug, info, warn, error, got "loud"'],
    ['[storage]\nenable-ttl = 1', 'storage.enable-ttl: must be true or false, got 1'],
    [
      '[raftstore]\nconsistency-check-interval = "1h"',
      'raftstore.consistency-check-interval: requires gc.enable-compaction-filter = false, because replicas run compactions at different times',
    ],
    ['[storage]\nengine = "memory"', 'storage.engine: must be one of raft-kv, got "memory"'],
    [
      '[storage]\napi-version = 2',
      'storage.enable-ttl: must be true in API V2, where every value may have a time to live',
    ],
    ['[pd]\nendpoints = 7', 'pd.endpoints: must be a list of strings, got 7'],
    ['[pd]\nendpoints = []', 'pd.endpoints: must name at least one member'],
    ['[server]\naddr = "nowhere"', 'server.addr: must be host:port, got "nowhere"'],
    ['[server]\naddr = ""', 'server.addr: must be host:port, got ""'],
    ['[server]\nadvertise-addr = "h:0"', 'server.advertise-addr: must be host:port, got "h:0"'],
    ['[server.labels]\nzone = "two words"', 'server.labels.zone: "two words" is not a valid label value'],
    ['[security]\nca-path = "ca.pem"', 'security.cert-path: ca, cert and private key should be all configured.'],
  ] as const) {
    assert.equal(problem(toml), text);
  }
  assert.match(problem('[server]\naddr = "0.0.0.0:1"'), /^server.advertise-addr: must be set/);
  assert.match(problem('server = ['), /^the configuration is not TOML: /);
});

test('config: an unknown key is rejected with a suggestion', () => {
  for (const [path, near] of [
    ['server.adr', 'server.addr'],
    ['server.status-address', 'server.status-addr'],
    ['storage.raft-entry-max-size', 'raftstore.raft-entry-max-size'],
    ['raftstore.hibernate-region', 'raftstore.hibernate-regions'],
  ] as const) {
    assert.equal(problem(`${path} = 1`), `${path}: unknown configuration key, did you mean ${near}?`);
  }
  assert.equal(
    problem('quite.something-else-entirely = 1'),
    'quite.something-else-entirely: unknown configuration key; tessera store --print-sample-config lists the keys',
  );
  assert.match(problem('', { 'server.adr': 'x' }), /did you mean server.addr/);
});

test('config: TiKV keys that have no effect are accepted and listed', () => {
  const { ignoredKeys } = parseStoreConfig(`
    [rocksdb.writecf]
    block-size = "64KB"
    [raftdb.defaultcf.titan]
    min-blob-size = "1KB"
    [raftstore]
    messages-per-tick = 1024
  `);
  const expected = [
    'raftdb.defaultcf.titan.min-blob-size',
    'raftstore.messages-per-tick',
    'rocksdb.writecf.block-size',
  ];
  assert.deepEqual(ignoredKeys.toSorted(), expected);
});

test('config: the size of regions follows from region-split-size, under its older name, too', () => {
  const limits = (toml: string): unknown[] => {
    const config = parseStoreConfig(toml);
    return (['max-size', 'split-size', 'max-keys', 'split-keys'] as const).map(
      (key) => config[`coprocessor.region-${key}`],
    );
  };
  const mib = 1 << 20;
  assert.deepEqual(limits(''), [144 * mib, 96 * mib, 1_440_000, 960_000]);
  const larger = [384 * mib, 256 * mib, 3_840_000, 2_560_000];
  assert.deepEqual(limits('[coprocessor]\nregion-split-size = "256MB"'), larger);
  assert.deepEqual(limits('[raftstore]\nregion-split-size = "256MB"'), larger);
  const all = 'region-split-size = "64MB"\nregion-max-size = "80MB"\nregion-split-keys = 100\nregion-max-keys = 120';
  assert.deepEqual(limits(`[coprocessor]\n${all}`), [80 * mib, 64 * mib, 120, 100]);
});

test('config: keys that only older releases of TiKV had are accepted and listed', () => {
  const { ignoredKeys } = parseStoreConfig(`
    [raftstore]
    sync-log = true
    [readpool.coprocessor]
    stack-size = "10MB"
    [rocksdb.ver-defaultcf]
    block-size = "64KB"
  `);
  const expected = ['raftstore.sync-log', 'readpool.coprocessor.stack-size', 'rocksdb.ver-defaultcf.block-size'];
  assert.deepEqual(ignoredKeys.toSorted(), expected);
});

test('config: an ignored key is an unkept promise only if its value promises something', () => {
  const unkept = (toml: string): string[] => parseStoreConfig(toml).unkeptPromises.map(({ key }) => key);
  assert.deepEqual(unkept('rocksdb = { wal-dir = "/fast", max-background-jobs = 4 }'), ['rocksdb.wal-dir']);
  assert.deepEqual(unkept('raftdb.defaultcf.ttl = "30d"'), ['raftdb.defaultcf.ttl']);
  assert.deepEqual(unkept('rocksdb = { wal-dir = "", wal-size-limit = "0KB", rate-limiter-mode = "write-only" }'), []);
  assert.deepEqual(unkept('server.end-point-recursion-limit = 1000'), []);
  assert.deepEqual(unkept('server.end-point-recursion-limit = 10'), ['server.end-point-recursion-limit']);
  assert.throws(() => unkept('security.cert-allowed-san = ["db.example"]'), /cert-allowed-san: has no effect without/);
});

test('config: no key is both applied and classified as ignored', () => {
  assert.deepEqual(
    [...ignoredKeysOf('store').keys()].filter((key) => CONFIG.has(key)),
    [],
  );
});

test('config: the lower of the two limits on background writes applies', () => {
  const rate = (engine: number, io: number): number =>
    backgroundWriteRate(
      defaultStoreConfig({ 'rocksdb.rate-bytes-per-sec': engine, 'storage.io-rate-limit.max-bytes-per-sec': io }),
    );
  assert.deepEqual([rate(0, 0), rate(5, 0), rate(0, 7), rate(5, 7), rate(9, 7)], [0, 5, 7, 5, 7]);
});

test('config: the shipped template of TiKV is known key by key', () => {
  const lines = readFileSync(factsFile('config-tikv.txt'), 'utf8')
    .split('\n')
    .filter((line) => /^[a-z][\w.-]* = /.test(line));
  assert.ok(lines.length > 300);
  assert.doesNotThrow(() => parseStoreConfig(lines.join('\n')));
});

test('config: shown as JSON with TOML spellings, short and full', () => {
  const config = defaultStoreConfig({ 'storage.max-key-size': 4096 });
  const short = configJson(config, false) as { storage: Record<string, unknown>; security?: object };
  assert.equal(short.storage['max-key-size'], 4096);
  assert.equal(short.storage['data-dir'], undefined);
  assert.equal(short.security, undefined);
  const full = configJson(config) as { log: { file: object }; security: object; raftstore: { capacity: string } };
  assert.deepEqual(full.log.file, { filename: '', 'max-size': 300, 'max-days': 0, 'max-backups': 0 });
  assert.equal(full.raftstore.capacity, '0KiB');
  assert.ok(full.security);
});

test('config: invalid election timeouts are rejected with the name of the key', () => {
  const problem = (values: string): string => {
    try {
      parseStoreConfig(`[raftstore]\n${values}`);
      return '';
    } catch (error) {
      return (error as Error).message;
    }
  };
  assert.match(problem('raft-heartbeat-ticks = 10'), /^raftstore\.raft-heartbeat-ticks: must be below/);
  assert.match(problem('raft-min-election-timeout-ticks = 9'), /^raftstore\.raft-min-election-timeout-ticks: must not/);
  assert.match(problem('raft-min-election-timeout-ticks = 20'), /^raftstore\.raft-max-election-timeout-ticks: must be/);
  assert.match(problem('raft-max-election-timeout-ticks = 10'), /^raftstore\.raft-max-election-timeout-ticks: must be/);
  assert.equal(problem('raft-min-election-timeout-ticks = 12\nraft-max-election-timeout-ticks = 13'), '');
});

test('config: a size that no large unit divides is written to the byte', () => {
  const config = defaultStoreConfig({ 'storage.block-cache.capacity': 1_000_000_001 });
  const { storage } = configJson(config) as { storage: { 'block-cache': { capacity: string } } };
  assert.equal(storage['block-cache'].capacity, '1000000001B');
});

test('config: addresses', () => {
  assert.deepEqual(parseAddress('[::1]:20160'), { host: '::1', port: 20160 });
  for (const bad of ['a', 'a:', ':1', 'a:65536', 'http://a:1', 'a b:1'])
    assert.equal(parseAddress(bad), undefined, bad);
  assert.equal(checkStoreConfig(defaultStoreConfig({ 'server.addr': '127.0.0.1:0' }))['server.addr'], '127.0.0.1:0');
});

test('config: the maximum key size is capped at the limit of the engine', () => {
  assert.equal(maxKeyBytes(defaultStoreConfig()), 8192);
  assert.equal(maxKeyBytes(defaultStoreConfig({ 'storage.kv-engine': 'lmdb' })), 1743);
  assert.equal(maxKeyBytes(defaultStoreConfig({ 'storage.kv-engine': 'lmdb', 'storage.max-key-size': 100 })), 100);
  // LMDB's limit, less the region prefix, the timestamp of a version, and the padding of the encoding.
  assert.ok(versionedKey(txnDataKey(new Uint8Array(1743)), 1n).length <= 1977);
  assert.ok(versionedKey(txnDataKey(new Uint8Array(1744)), 1n).length > 1977);
});

test('config: an error in a file names the file and line, and an error in a flag does not', () => {
  const file = 'x.toml';
  const errorOf = (toml: string, changes = {}): string => {
    try {
      parseStoreConfig(toml, changes, { file });
    } catch (error) {
      return (error as Error).message;
    }
    return assert.fail(`accepted: ${toml}`);
  };
  assert.equal(
    errorOf('\n[log]\nlevel = "loud"'),
    'x.toml:3: log.level: must be one of debug, info, warn, error, got "loud"',
  );
  assert.match(
    errorOf('[server]\n\nadr = 1'),
    /^x\.toml:3: server\.adr: unknown configuration key, did you mean server\.addr\?$/,
  );
  assert.equal(errorOf('a = 1\nb = x'), 'x.toml:2: a string must be quoted: b = "x"');
  assert.match(
    errorOf('[raftstore]\n# many\nraft_heartbeat_ticks = 50'),
    /^x\.toml:3: raftstore\.raft-heartbeat-ticks: /,
  );
  assert.match(errorOf('[log]\nlevel = "info"', { 'log.level': 'loud' }), /^log\.level: must be/);
});

test('config: TiKV spellings are accepted: log level aliases, memory percentages and older key names', () => {
  const read = (toml: string) => parseStoreConfig(toml, {}, { memoryBytes: 1000 });
  for (const [level, as] of [
    ['WARN', 'warn'],
    ['Warning', 'warn'],
    ['critical', 'error'],
    ['trace', 'debug'],
  ]) {
    assert.equal(read(`[log]\nlevel = "${level}"`)['log.level'], as);
    assert.equal(read(`log-level = "${level}"`)['log.level'], as);
  }
  assert.equal(read('log-level = "debug"\n[log]\nlevel = "error"')['log.level'], 'error');
  assert.equal(read('[storage.block-cache]\ncapacity = "45%"')['storage.block-cache.capacity'], 450);
  assert.equal(read('memory-usage-limit = "50%"')['memory-usage-limit'], 500);
  assert.equal(read('[server]\nsnap-max-write-bytes-per-sec = "1MB"')['server.snap-io-max-bytes-per-sec'], 1 << 20);
  assert.equal(
    read('[rocksdb.defaultcf.titan]\nblob-file-compression = "lz4"')['rocksdb.defaultcf.titan.blob-file-compression'],
    'zstd',
  );
  assert.deepEqual(read('[raftstore]\nstore-max-batch-size = 1024').ignoredKeys, ['raftstore.store-max-batch-size']);
});

test('config: values of TiKV are accepted, and reported if they are replaced', () => {
  for (const [key, text, value, isReplaced = false] of [
    ['server.snap-io-max-bytes-per-sec', '0', 0],
    ['cdc.incremental-scan-speed-limit', '"0MB"', 0],
    ['cdc.min-ts-interval', '"0s"', 1000],
    ['raftstore.split-region-check-tick-interval', '"0s"', 0],
    ['raftstore.max-peer-down-duration', '" 1h .5 m"', 3_630_000],
    ['raftstore.capacity', '"1e3 KB"', 1_024_000],
    ['server.grpc-memory-pool-quota', '"9223372036854775807B"', Number.MAX_SAFE_INTEGER],
    ['pd.retry-max-count', '9223372036854775807', Number.MAX_SAFE_INTEGER],
    ['gc.ratio-threshold', 'inf', Number.MAX_SAFE_INTEGER],
    ['rocksdb.defaultcf.titan.blob-run-mode', '"kReadOnly"', 'read-only'],
    ['server.labels', '{ rack = "_1" }', { rack: '_1' }],
    ['raftstore.raft-entry-max-size', '"3GB"', 2 ** 30, true],
    ['raftstore.pd-heartbeat-tick-interval', '"1ms"', 100, true],
    ['raftstore.pd-heartbeat-tick-interval', '"0s"', 3_600_000, true],
    ['causal-ts.renew-batch-min-size', '9000', 8192, true],
    ['storage.engine', '"partitioned-raft-kv"', 'raft-kv', true],
  ] as const) {
    const config = parseStoreConfig(`${key} = ${text}`);
    assert.deepEqual([config[key], config.unkeptPromises.map((one) => one.key)], [value, isReplaced ? [key] : []], key);
  }
  assert.match(problem('raftstore.raft-entry-max-size = "4GB"'), /must be at most 1GiB/);
});

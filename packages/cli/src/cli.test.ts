import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { PROCESS_LABEL } from '@tessera/base';
import { defaultStoreConfig, STORE_VERSION } from '@tessera/store';
import { runCli } from './cli.ts';
import { UsageError } from './common/failure.ts';
import { terminal } from './common/terminal.ts';
import { storeLayout, threadConfig } from './server/store-threads.ts';

let out = '';
let err = '';
const original = { ...terminal };

beforeEach(() => {
  out = '';
  err = '';
  terminal.out = (text) => {
    out += text;
  };
  terminal.err = (text) => {
    err += text;
  };
});

afterEach(() => {
  Object.assign(terminal, original);
});

test('cli: help of every command names its options and exits 0', async () => {
  for (const [args, word] of [
    [['--help'], 'playground'],
    [['playground', '--help'], '--pd-port'],
    [['pd', '--help'], '--client-urls'],
    [['store', '--help'], '--pd-endpoints'],
    [['ctl', '--help'], 'region'],
    [['ctl', 'raw', 'scan', '--help'], '--prefix'],
  ] as const) {
    out = '';
    assert.equal(await runCli(args), 0, args.join(' '));
    assert.ok(out.includes(word), `${args.join(' ')} mentions ${word}`);
  }
});

test('cli: --version prints the package version and the compatible TiKV version', async () => {
  const manifest = JSON.parse(readFileSync(join(import.meta.dirname, '../../../package.json'), 'utf8'));
  assert.equal(await runCli(['--version']), 0);
  assert.equal(out, `${manifest.version} (speaks as TiKV ${STORE_VERSION})\n`);
});

test('cli: a missing or unknown command, an unknown flag and a bad value exit 2 with an explanation', async () => {
  assert.equal(await runCli([]), 2);
  for (const [args, message] of [
    [['serve'], /unknown command 'serve'/],
    [['playground', '--prot', '1'], /unknown option '--prot'/],
    [['playground', '--pd-port', '70000'], /A port is a number from 0 to 65535/],
    [['store', '--labels', 'zone'], /"zone" is not of the form key=value/],
    [['ctl', 'raw', 'get'], /missing required argument 'key'/],
    [['ctl', '--format', 'xml', 'tso'], /Allowed choices are table, json/],
    [['ctl', '--timeout', 'x', 'tso'], /--timeout must be a positive number/],
    [['ctl', 'raw', 'scan', '--prefix', 'a', '--start', 'b'], /--prefix cannot be combined with --start or --end/],
    [['pd', '--config', '/nowhere/pd.toml'], /cannot read the config file \/nowhere\/pd.toml/],
  ] as const) {
    err = '';
    assert.equal(await runCli(args), 2, args.join(' '));
    assert.match(err, message);
  }
});

test('cli: a usage error is one line that names the cause and suggests a similar name', async () => {
  for (const [args, message] of [
    [['playgroud'], /^tessera: unknown command 'playgroud', did you mean playground\?\n$/],
    [['ctl', 'regoin', 'list'], /^tessera: unknown command 'regoin', did you mean region\?\n$/],
    [['ctl', '--pd', 'a:1', 'regoin', 'store', '1'], /^tessera: unknown command 'regoin', did you mean region\?\n$/],
    [['ctl', 'tso', '\u2014json'], /: "\u2014json" begins with a typographic dash, write --json\n$/],
    [['store', '--lables', 'a=b'], /^tessera: unknown option '--lables', did you mean --labels\?\n$/],
    [['ctl', 'raw', 'frobnicate'], /^tessera: unknown command 'frobnicate' \(see .+ ctl raw --help\)\n$/],
    [['ctl', '--pd', 'a,,b', 'tso'], /^tessera: An address is missing between commas\.\n$/],
    [['ctl', 'store', 'label', '4', 'zone'], /^tessera: "zone" is not of the form key=value\.\n$/],
    [['ctl', '--ca-path', '/nope', 'tso'], /^tessera: cannot read the CA certificate \/nope: there is no such file\n$/],
    [['ctl', '--ca-path', '/nope', 'store', 'list'], /^tessera: cannot read the CA certificate \/nope: /],
    [['ctl', 'raw', 'get', '--cf', 'defualt', 'k'], /^tessera: .*Allowed choices are default, lock, write\.\n$/],
    [['ctl', 'region', 'scatter', '--start', 'zz'], /^tessera: "zz" is not hex\n$/],
    [['playground', '--log-level', 'loud'], /^tessera: log\.level must be one of debug, [^\n]*, got "loud"\n$/],
    [['pd', '--log-level', 'loud'], /^tessera: log\.level must be one of debug, [^\n]*, got "loud"\n$/],
  ] as const) {
    err = '';
    assert.equal(await runCli(args), 2, args.join(' '));
    assert.match(err, message);
  }
  assert.equal(await runCli(['pd', '--log-level', 'WARNING', '--config-check']), 0, err);
});

test('cli: a config file with a wrong key exits 2 and names the path', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-cli-'));
  try {
    const file = join(directory, 'x.toml');
    writeFileSync(file, '[log]\nlevle = "info"\n');
    for (const command of ['pd', 'store']) {
      err = '';
      assert.equal(await runCli([command, '--config', file, '--config-check']), 2);
      assert.match(err, /log\.levle/);
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('cli: --config-check names file and line, and lists the keys without effect', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-cli-'));
  try {
    const file = join(directory, 'x.toml');
    const check = async (command: string, content: string | Uint8Array): Promise<number> => {
      out = err = '';
      writeFileSync(file, content);
      return await runCli([command, '--config', file, '--config-check']);
    };
    for (const command of ['pd', 'store']) {
      assert.equal(await check(command, '\ufeff# mine\r\n[log]\r\nlevel = "WARN"  \r\n'), 0, err);
      assert.equal(out, 'config check successful\n');
      assert.equal(await check(command, '[log]\nlevel = "loud"\n'), 2);
      assert.match(err, /^tessera: .*x\.toml:2: log\.level:? must be one of [^\n]*\n$/);
      assert.equal(await check(command, Buffer.from('\ufeff[log]\n', 'utf16le')), 2);
      assert.match(err, /x\.toml:1: the file is not UTF-8[^\n]*\n$/);
      assert.equal(await check(command, Buffer.from('[log]\n# caf\xe9\n', 'latin1')), 2);
      assert.match(err, /x\.toml:2: the file is not UTF-8[^\n]*\n$/);
    }
    const tls = '[security]\nca-path = "/nope/ca.pem "\ncert-path = "c"\nkey-path = "k"\n';
    assert.equal(await check('store', tls), 2);
    assert.equal(err, 'tessera: cannot read the file of security.ca-path, "/nope/ca.pem ": there is no such file\n');
    assert.equal(await check('store', '[raftstore]\nmessages-per-tick = 1\n'), 0);
    assert.equal(out, 'config check successful\nwithout effect here: 1 key\n  raftstore.messages-per-tick\n');
    assert.equal(await check('pd', 'lease = 9\n[label-property]\na = 1\n'), 0);
    assert.match(
      out,
      /^config check successful\nWARNING: label-property.a is not enforced.*\nwithout effect here: 1 key\n {2}lease\n$/,
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('cli: the sample config passes its own check', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-cli-'));
  try {
    for (const command of ['pd', 'store']) {
      out = '';
      assert.equal(await runCli([command, '--print-sample-config']), 0);
      const file = join(directory, `${command}.toml`);
      writeFileSync(file, out);
      assert.equal(await runCli([command, '--config', file, '--config-check']), 0, err);
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('cli: the store takes its PD endpoints by either name of the option', async () => {
  for (const name of ['--pd', '--pd-endpoints']) {
    out = '';
    assert.equal(await runCli(['store', name, '127.0.0.1:7,127.0.0.1:8', '--config-info']), 0, err);
    assert.match(out, /"127\.0\.0\.1:7",\s*"127\.0\.0\.1:8"/);
  }
});

test('cli: an unreachable endpoint exits 1 within the timeout', async () => {
  assert.equal(await runCli(['ctl', '--pd', '127.0.0.1:1', '--timeout', '0.3', 'tso']), 1);
  assert.match(err, /cannot connect/);
});

test('cli: stores in one process have separate ports and directories, one host label and a share of the memory', () => {
  const config = defaultStoreConfig({
    'server.addr': '127.0.0.1:20160',
    'server.advertise-addr': 'db1:0',
    'server.labels': { zone: 'z1' },
    'storage.data-dir': '/data',
    'storage.block-cache.capacity': 100,
    'rocksdb.write-buffer-limit': 300,
    'raft-engine.memory-limit': 3000,
    'rocksdb.max-open-files': 1000,
  });
  const layout = { count: 3, isFirstInRoot: false };
  const configs = [0, 1, 2].map((i) => threadConfig(config, i, layout));
  assert.deepEqual(
    configs.map((one) => [one['server.addr'], one['server.advertise-addr'], one['storage.data-dir']]),
    [
      ['127.0.0.1:20160', 'db1:0', '/data/store-1'],
      ['127.0.0.1:20161', 'db1:0', '/data/store-2'],
      ['127.0.0.1:20162', 'db1:0', '/data/store-3'],
    ],
  );
  assert.deepEqual(new Set(configs.map((one) => one['storage.block-cache.capacity'])), new Set([33]));
  assert.deepEqual(new Set(configs.map((one) => one['rocksdb.max-open-files'])), new Set([333]));
  assert.deepEqual(new Set(configs.map((one) => one['rocksdb.write-buffer-limit'])), new Set([100]));
  assert.deepEqual(new Set(configs.map((one) => one['raft-engine.memory-limit'])), new Set([1000]));
  const [first, second] = configs.map((one) => one['server.labels']);
  assert.deepEqual(first, second);
  assert.equal(first?.['zone'], 'z1');
  assert.match(first?.['host'] ?? '', /./);
  const beside = threadConfig({ ...config, 'server.addr': '127.0.0.1:20170' }, 0, layout)['server.labels'];
  assert.match(first?.[PROCESS_LABEL] ?? '', /^[\w./-]+$/);
  assert.notEqual(beside[PROCESS_LABEL], first?.[PROCESS_LABEL]);
  const labels = { host: 'h9' };
  assert.equal(threadConfig({ ...config, 'server.labels': labels }, 1, layout)['server.labels']['host'], 'h9');
  assert.throws(() => threadConfig({ ...config, 'raft-engine.dir': '/log' }, 0, layout), UsageError);
  const elsewhere = threadConfig({ ...config, 'server.advertise-addr': 'db2:0' }, 0, layout)['server.labels'];
  assert.notEqual(elsewhere[PROCESS_LABEL], first?.[PROCESS_LABEL], 'another machine with the same host name');
  const grown = [0, 1].map((i) => threadConfig(config, i, { count: 2, isFirstInRoot: true }));
  assert.deepEqual(
    grown.map((one) => `${one['storage.data-dir']} on ${one['server.labels']['host']}`),
    ['/data on db1', '/data/store-2 on db1'],
  );
});

test('cli: the number of stores follows the machine, and only an explicit number leaves out an existing store', () => {
  for (const [wanted, cores, gib, stores, expected] of [
    [undefined, 16, 64, '', '1 in the root'],
    ['auto', 1, 1, '', '1 in the root'],
    ['auto', 16, 64, '', '8'],
    ['auto', 16, 7, '', '3'],
    ['auto', 128, 512, '', '16'],
    ['auto', 8, 64, '.', '4 in the root'],
    ['auto', 2, 64, 'store-1 store-2 store-3', '3'],
    [undefined, 2, 64, '. store-2', '2 in the root'],
    [1, 2, 64, 'store-1 store-2', '1'],
    [2, 2, 64, '. store-1 store-2', '2'],
    [undefined, 2, 64, '. store-1 store-2', '1 in the root'],
  ] as const) {
    const machine = { cores, memoryBytes: gib * 2 ** 30 };
    const { count, isFirstInRoot } = storeLayout(wanted, machine, (name) => stores.split(' ').includes(name));
    assert.equal(`${count}${isFirstInRoot ? ' in the root' : ''}`, expected, `${wanted} ${cores} ${gib} ${stores}`);
  }
});

test('cli: an empty or reserved scope is rejected before the command connects', async () => {
  for (const [args, message] of [
    [['export', '-', '--prefix', ''], /--prefix is empty/],
    [['export', '-', '--table', ''], /--table is empty/],
    [['export', '-', '--app', 'default'], /use --namespace default/],
    [['backup', 'never-written', '--keyspace', ''], /--keyspace is empty/],
    [['restore', 'never-read', '--from-keyspace', ''], /--from-keyspace is empty/],
    [['ctl', 'raw', 'scan', '--prefix', ''], /--prefix is empty/],
    [['ctl', 'user', 'add', 'shop', '--write', ''], /Omit the value/],
    [['ctl', 'user', 'add', 'shop', '--read-table', ''], /Omit the value/],
  ] as const) {
    err = '';
    assert.equal(await runCli([...args, '--pd', '127.0.0.1:1']), 2, args.join(' '));
    assert.match(err, message);
  }
});

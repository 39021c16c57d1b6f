import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { parsePdConfig } from '@tessera/pd';
import { runCli } from '../cli.ts';
import { commandArguments } from '../common/server-names.ts';
import { terminal } from '../common/terminal.ts';

const top = mkdtempSync(join(tmpdir(), 'tessera-tools-'));
after(() => rmSync(top, { recursive: true }));

async function run(...args: string[]): Promise<{ readonly code: number; readonly text: string }> {
  const original = { ...terminal };
  let text = '';
  terminal.out = terminal.err = (more) => {
    text += more;
  };
  try {
    return { code: await runCli(args), text };
  } finally {
    Object.assign(terminal, original);
  }
}

function directoryWith(files: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync(join(top, 'data-'));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return directory;
}

test('official tools: the name of the program selects the server', () => {
  assert.deepEqual(commandArguments(['node', 'bin/tikv-server', '-V']), ['store', '-V']);
  assert.deepEqual(commandArguments(['node', '/pd-server']), ['pd']);
  assert.deepEqual(commandArguments(['node', '/pd-server/tessera', 'ctl']), ['ctl']);
});

test("official tools: a store honors TiKV's flags, their aliases and repetitions", async () => {
  const flags = '--capacity=10GB --store d --log warning --pd-endpoint a:1 --pd b:2,c:3 --label x=1 --labels y=2';
  const { text } = await run('store', ...flags.split(' '), '--metrics-addr', '', '--config-info', 'json');
  assert.partialDeepStrictEqual(JSON.parse(text), {
    'raftstore.capacity': 10 * 1024 ** 3,
    'storage.data-dir': 'd',
    'log.level': 'warn',
    'pd.endpoints': ['a:1', 'b:2', 'c:3'],
    'server.labels': { x: '1', y: '2' },
  });
});

test('official tools: the configuration checks of TiUP pass without endpoints and URLs', async () => {
  assert.equal((await run('store', '--config-check', '--pd', '', '--data-dir', join(top, 'new'))).code, 0);
  assert.equal((await run('pd', '--config-check=true', '--force-new-cluster=false', '--config=')).code, 0);
  const certificates = '[security]\ncacert-path = "ca"\ncert-path = "cert"\nkey-path = "key"';
  assert.equal(parsePdConfig(certificates)['client-urls'], 'https://127.0.0.1:2379');
  assert.throws(() => parsePdConfig(certificates, { 'client-urls': 'http://127.0.0.1:1' }), /is not https/);
});

test('official tools: what cannot be honored is rejected with the reason', async () => {
  for (const [args, reason] of [
    [['store', '--pd', '', '--data-dir', join(top, 'new')], /--pd is empty/],
    [['store', '--capacity', 'much', '--config-check'], /raftstore.capacity/],
    [['store', '--metrics-addr', '127.0.0.1:1'], /does not push metrics/],
    [['pd', '--metrics-addr=127.0.0.1:1'], /does not push metrics/],
    [['pd', 'services', 'tso', '--listen-addr=x'], /microservice mode/],
  ] as const) {
    const { code, text } = await run(...args);
    assert.equal(code, 2, args.join(' '));
    assert.match(text, reason);
  }
});

test("official tools: both servers reject TiKV's directories, and change nothing in them", async () => {
  for (const files of [
    { 'db/IDENTITY': '', 'store-ident.json': '' },
    { 'db/OPTIONS-000013': '' },
    { 'last_tikv.toml': '' },
    { 'tablets/2_5/CURRENT': '' },
    { 'raft/CURRENT': '' },
    { 'raft-engine/0000000000000007.raftlog': 'RAFT-LOG-FILE-HEADER-9986AB3E47F320B394C8E84916EB0ED5' },
    { 'member/wal/0000000000000000-0000000000000000.wal': '' },
    { 'member/snap/db': '' },
  ]) {
    const directory = directoryWith(files);
    const before = readdirSync(directory, { recursive: true });
    for (const args of ['store --config-check', 'store --replace', 'store --threads 2', 'pd --force-new-cluster']) {
      const { code, text } = await run(...args.split(' '), '--data-dir', directory, '--log-file', `${directory}/log`);
      assert.equal(code, 1, `${args}: ${text}`);
      assert.match(text, /TiKV.* was left unchanged .*tessera migrate/);
    }
    assert.deepEqual(readdirSync(directory, { recursive: true }), before);
  }
  const raftLog = directoryWith({ '0000000000000001.rewrite': '' });
  const config = join(directoryWith({ 'tikv.toml': `raft-engine.dir = '${raftLog}'` }), 'tikv.toml');
  assert.match((await run('store', '--config-check', '--config', config)).text, /TiKV store/);
});

test('official tools: leftovers of TiKV do not stop a server that has its own data in the directory', async () => {
  const store = directoryWith({ 'last_tikv.toml': '', 'store-ident.json': '', 'db/CURRENT': '' });
  assert.equal((await run('store', '--config-check', '--data-dir', store)).code, 0);
  const pd = directoryWith({ 'member/snap/db': '', 'journal/1.log': '' });
  assert.equal((await run('pd', '--config-check', '--data-dir', pd)).code, 0);
});

test('official tools: the configuration check predicts the start, also with threads', async () => {
  for (const [args, toml, isValid, pattern] of [
    ['store', 'memory-usage-limit = "100MiB"', false, /100MiB is less than/],
    ['store --threads 8', 'memory-usage-limit = "1GiB"', false, /128MiB is less than/],
    ['store --threads 2', 'raft-engine.dir = "log"', false, /cannot be used with --threads/],
    [
      'store',
      'memory-usage-limit = "1GiB"\nstorage.block-cache.capacity = "1GiB"',
      true,
      /WARNING: storage.block-cache/,
    ],
    ['pd', 'security.encryption.data-encryption-method = "aes128-ctr"', false, /configure the master key/],
  ] as const) {
    const config = join(directoryWith({ 'config.toml': toml }), 'config.toml');
    const { code, text } = await run(...args.split(' '), '--config-check', '--config', config);
    assert.equal(code === 0, isValid, text);
    assert.match(text, pattern);
  }
});

/** Settings as an operator meets them: warnings, certificate expiry, log files, and changes that must survive a restart. */

import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fromUtf8, silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { parsePdConfig } from '@tessera/pd';
import { parseStoreConfig } from '@tessera/store';
import { TestAuthority } from '../support/certificates.ts';
import { eventually } from '../support/eventually.ts';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../support/release.ts';
import { killAll, Program, run } from './program.ts';

const DAY_MS = 86_400_000;
const directory = mkdtempSync(join(tmpdir(), 'tessera-settings-'));
const path = (name: string): string => join(directory, name);
after(() => {
  killAll();
  rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
});

const logHas = (name: string, text: string): boolean =>
  existsSync(path(name)) && readFileSync(path(name), 'utf8').includes(text);

test('settings: unkept promises and an expiring certificate are reported everywhere, and SIGHUP reopens the logs', {
  timeout: 120_000,
}, async () => {
  const authority = await TestAuthority.create();
  const period = { notBefore: new Date(Date.now() - 300 * DAY_MS), notAfter: new Date(Date.now() + DAY_MS / 2) };
  const material = await authority.issue('server', period);
  for (const name of ['ca', 'cert', 'key'] as const) writeFileSync(path(name), material[name] ?? '');
  const { network } = createNodeEnv({ log: silentLogger });
  const get = async (url: string): Promise<string> =>
    fromUtf8((await network.request(url, { tls: { material: () => material } })).body);
  const pair = `cert-path = "${path('cert')}", key-path = "${path('key')}"`;
  writeFileSync(
    path('pd.toml'),
    `security = { cacert-path = "${path('ca')}", ${pair} }
    pd-server.server-memory-limit = 0.5`,
  );
  writeFileSync(
    path('store.toml'),
    `security = { ca-path = "${path('ca')}", ${pair} }
    server = { addr = "127.0.0.1:0", status-addr = "127.0.0.1:0" }
    quota.foreground-cpu-time = 1000
    rocksdb.max-sub-compactions = 4`,
  );
  const flags = (kind: string): string[] => [
    ...[kind, '--config', path(`${kind}.toml`), '--data-dir', path(kind), '--log-file', path(`${kind}.log`)],
    ...(kind === 'pd' ? ['--client-urls', 'https://127.0.0.1:0'] : []),
  ];

  const { code, out } = await run([...flags('store'), '--config-check']);
  assert.equal(code, 0);
  assert.match(out, /^WARNING: quota\.foreground-cpu-time is not enforced\. .*resource groups/m);
  assert.match(out, /^WARNING: the certificate expires at \d{4}-/m);
  assert.match(out, /^without effect here: 1 key\n {2}rocksdb\.max-sub-compactions$/m);

  const pd = new Program(flags('pd'));
  const [, pdUrl = ''] = await pd.waitFor(/^ready: pd (\S+),/m);
  // The stores of a process with several threads log through its main thread.
  const store = new Program([...flags('store'), '--pd', pdUrl, '--threads', '2']);
  const [, statusAddress] = await store.waitFor(/^ready: .*status (\S+)/m);
  assert.ok(logHas('pd.log', '["SETTING NOT ENFORCED"] [component=pd] [setting=pd-server.server-memory-limit]'));
  assert.ok(logHas('store.log', '[setting=quota.foreground-cpu-time]'));
  const expiry = `tessera_certificate_expiry_timestamp_seconds{type="server"} ${Math.floor(period.notAfter.getTime() / 1000)}\n`;
  for (const url of [pdUrl, `https://${statusAddress}`]) assert.ok((await get(`${url}/metrics`)).includes(expiry), url);
  const problems = [
    /The setting quota.foreground-cpu-time is not enforced on store \d+, store \d+/,
    /The setting pd-server.server-memory-limit is not enforced on PD/,
    /The TLS certificate of PD “pd”, store \d+, store \d+ expires in/,
  ];
  await eventually(async () => {
    const overview = await get(`${pdUrl}/dashboard/api/overview`);
    return problems.every((problem) => problem.test(overview));
  });
  const tls = ['ca', 'cert', 'key'].map((name) => `--${name}-path=${path(name)}`);
  const doctor = await run(['ctl', '--pd', pdUrl, ...tls, '--timeout', '60', 'doctor']);
  assert.equal(doctor.code, 1);
  assert.match(
    (await run(['ctl', '--pd', new URL(pdUrl).host, 'doctor'])).err,
    /If the cluster uses TLS, pass --profile/,
  );
  for (const problem of problems) assert.match(doctor.out, problem);

  for (const [name, server] of [
    ['store.log', store],
    ['pd.log', pd],
  ] as const) {
    renameSync(path(name), path(`${name}.1`));
    server.child.kill('SIGHUP');
    await eventually(() => logHas(name, 'reopened the log files'));
    assert.equal((await server.stop('SIGTERM')).code, 0);
  }
});

test('settings: an online change in a playground survives its restart, unless the response warns', async () => {
  const start = async (): Promise<{ readonly program: Program; readonly url: string }> => {
    const ports = ['--pd-port', '0', '--store-port', '0', '--status-port', '0'];
    const program = new Program(['playground', '--stores', '1', '--data-dir', path('playground'), ...ports]);
    const [, pd] = await program.waitFor(/^ready: pd (?:http:\/\/)?(\S+),/m);
    const targets = (await (await fetch(`http://${pd}/prometheus/targets`)).json()) as { targets: string[] }[];
    return { program, url: `http://${targets[0]?.targets[0]}/config` };
  };
  const first = await start();
  const change = async (body: object): Promise<string> =>
    (await fetch(first.url, { method: 'POST', body: JSON.stringify(body) })).text();
  assert.equal(await change({ 'slow-log-threshold': '7s', 'storage.max-key-size': 777 }), '');
  assert.match(
    await change({ 'log.level': 'error' }),
    /only until the store stops, because a command-line flag overrides/,
  );
  await first.program.stop('SIGTERM');
  const second = await start();
  const config = (await (await fetch(second.url)).json()) as {
    'slow-log-threshold': string;
    storage: Record<string, unknown>;
  };
  assert.deepEqual([config['slow-log-threshold'], config.storage['max-key-size']], ['7s', 777]);
  await second.program.stop('SIGTERM');
});

const skip = !hasRelease(RELEASES[PREVIOUS_RELEASE]) && 'the checkout has no history';

test('settings: every key and value that the previous release applied or ignored is still accepted', {
  skip,
}, async () => {
  unpackRelease(RELEASES[PREVIOUS_RELEASE], path('release'));
  const load = (file: string) => import(path(`release/packages/${file}`));
  const [oldStore, oldPd] = [await load('store/src/config/config.ts'), await load('pd/src/config/config.ts')];
  const { ignoredKeysOf } = await load('base/src/config/unapplied.ts');
  const storeKeys = [...oldStore.CONFIG.keys, ...ignoredKeysOf('store').keys()].map((key: string) =>
    key.replace('*cf', 'lockcf').replace('*.titan', 'raftdb.titan'),
  );
  const pdKeys = [...oldPd.CONFIG.keys, ...ignoredKeysOf('pd').keys()];
  const values = [
    '0',
    '-1',
    '1',
    '0.5',
    '100000',
    'true',
    'false',
    '""',
    '"text"',
    '"1KB"',
    '"32G"',
    '"1h"',
    '[]',
    '["a"]',
    '[1]',
    '{ a = 1 }',
  ];
  const accepts = (parse: (toml: string) => unknown, toml: string): boolean => {
    try {
      // The previous release reported some invalid settings, and started without them.
      const { unkeptPromises = [], ignoredKeys = [] } = parse(toml) as Partial<ReturnType<typeof parseStoreConfig>>;
      return !unkeptPromises.some(
        ({ key, reason }) => ignoredKeys.includes(key) && /^(The value|TLS is off)/.test(reason),
      );
    } catch {
      return false;
    }
  };
  for (const [keys, before, now] of [
    [storeKeys, oldStore.parseStoreConfig, parseStoreConfig],
    [pdKeys, oldPd.parsePdConfig, parsePdConfig],
  ] as const) {
    const files = keys
      .flatMap((key) => values.map((value) => `${key} = ${value}`))
      .filter((toml) => accepts(before, toml));
    assert.ok(files.length > 500);
    assert.deepEqual(
      files.filter((toml) => !accepts(now, toml)),
      [],
    );
  }
});

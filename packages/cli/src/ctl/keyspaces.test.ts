/** Tests `ctl` on an API V2 cluster: keys belong to a keyspace, and the API version is detected. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { connect } from '@tessera/client';
import { readExisting, replaceStored } from '@tessera/tables/catalog';
import { eventually } from '../../../../tests/support/eventually.ts';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

const original = { ...terminal };
let out = '';
let err = '';
let cluster: InProcessCluster;

before(async () => {
  cluster = await InProcessCluster.start({ api: 'V2' });
});
after(() => cluster.close());
beforeEach(() => {
  terminal.out = (text) => void (out += text);
  terminal.err = (text) => void (err += text);
});
afterEach(() => Object.assign(terminal, original));

async function ctl(...args: string[]): Promise<number> {
  out = err = '';
  return await runCli(['ctl', '--pd', cluster.pdUrl, '--timeout', '60', ...args]);
}

test('ctl: keys of a keyspace are read, written and flashed back', async () => {
  const here = ['--keyspace', 'DEFAULT'];
  assert.equal(await ctl(...here, 'raw', 'put', 'user/1', 'Ada'), 0, err);
  assert.equal(await ctl('--api-version', '2', 'raw', 'get', 'user/1'), 0, err);
  assert.equal(out, 'Ada\n');
  assert.equal(await ctl(...here, 'trace', '--txn', 'put', 'order/1', 'old'), 0, err);
  assert.equal(await ctl('--json', 'tso'), 0, err);
  const moment = /\d{18,}/.exec(out)?.[0] ?? assert.fail(out);
  assert.equal(await ctl(...here, 'trace', '--txn', 'put', 'order/1', 'newer'), 0, err);
  assert.equal(await ctl(...here, 'flashback', '--yes', '--prefix', 'order/', '--to', moment), 0, err);
  assert.equal(await ctl(...here, 'watch', '--prefix', 'order/', '--from', '1m', '--count', '3'), 0, err);
  assert.deepEqual(
    out
      .trimEnd()
      .split('\n')
      .map((line) => line.split(/ +/).slice(-2).join('=')),
    ['order/1=old', 'order/1=newer', 'order/1=old'],
  );
});

test('ctl: the region of a key is that of its kind and keyspace', { timeout: 120_000 }, async () => {
  const startOf = async (...args: string[]): Promise<string> => {
    assert.equal(await ctl('--json', '--keyspace', 'DEFAULT', 'region', 'key', ...args), 0, err);
    return (JSON.parse(out) as readonly { readonly start_key: string }[])[0]?.start_key ?? '';
  };
  // PD splits regions at keyspace boundaries.
  while (!(await startOf('--txn', 'user/1')).startsWith('78000000')) await ctl('tso');
  while (!(await startOf('user/1')).startsWith('72000000')) await ctl('tso');
});

test('ctl: commands with the wrong API version fail instead of silently doing nothing', async () => {
  for (const command of [
    ['flashback', '--yes', '--prefix', 'order/', '--to', '1s'],
    ['watch', '--prefix', 'order/', '--count', '1'],
    ['watch', '--raw', '--prefix', 'raw/', '--count', '1'],
    ['raw', 'get', 'user/1'],
  ]) {
    assert.equal(await ctl('--api-version', '1', ...command), 1, command.join(' '));
    assert.match(err, /see --api-version/, command.join(' '));
  }
});

test('ctl, import and shell: commands on keys detect API V2', async (t) => {
  const output = async (...args: string[]): Promise<string> => {
    assert.equal(await ctl(...args), 0, err);
    return out;
  };
  assert.match(await output('trace', '--txn', 'put', 'found/1', 'old'), /prewrite/i);
  const moment = /\d{18,}/.exec(await output('--json', 'tso'))?.[0] ?? assert.fail(out);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-keyspaces-'));
  t.after(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'keys.jsonl'), '{"key":"found/1","value":"newer"}\n');
  assert.equal(await runCli(['import', '--pd', cluster.pdUrl, join(directory, 'keys.jsonl')]), 0, err);
  await output('flashback', '--yes', '--prefix', 'found/', '--to', moment);
  assert.match(await output('watch', '--prefix', 'found/', '--from', '1m', '--count', '3'), /old\n.*newer\n.*old\n$/);
  await eventually(() => output('region', 'split', 'found'));
  assert.match(await output('--json', 'region', 'key', 'found/1'), /"start_key": "72000000666F756E/);
  terminal.read = async () => Buffer.from("await db.set('key', 1); return db.client.context.apiVersion");
  out = '';
  assert.equal(await runCli(['shell', cluster.pdUrl]), 0, err);
  assert.equal(out, '2\n');
});

test('ctl: raw and table commands detect API V2', async () => {
  assert.equal(await ctl('raw', 'put', 'detected', 'yes'), 0, err);
  assert.equal(await ctl('--api-version', '2', 'raw', 'get', 'detected'), 0, err);
  assert.equal(await ctl('raw', 'scan'), 0, err);
  assert.match(out, /detected/);
  await using client = await connect({ pdEndpoints: [cluster.pdUrl], apiVersion: 2 });
  await client.table({ name: 'items', columns: { id: 'int' }, primaryKey: 'id' });
  assert.equal(await ctl('table', 'check'), 0, err);
  assert.match(out, /^items: 0 rows/);
});

test('ctl watch: --from accepts the token of a watch that has read no change', async () => {
  await using client = await connect({ pdEndpoints: [cluster.pdUrl], apiVersion: 2 });
  await using watch = client.watch({ prefix: 'resumed' });
  await watch.startTs;
  const token = watch.token as string;
  await client.transaction((txn) => txn.put('resumed', '1'));
  assert.equal(
    await ctl('--api-version', '2', 'watch', '--prefix', 'resumed', '--from', token, '--count', '1'),
    0,
    err,
  );
  assert.match(out, /resumed/);
});

test('ctl: grants and placement rules take the names of keyspaces, namespaces and tables', async () => {
  const run = async (line: string): Promise<string> => {
    assert.equal(await ctl(...line.split(' ')), 0, err);
    return out;
  };
  await run('keyspace create shop');
  assert.match(await run('keyspace list'), /^1 +shop +ENABLED$/m);
  await using client = await connect({ pdEndpoints: [cluster.pdUrl], apiVersion: 2, keyspace: 'shop' });
  await client.table({ name: 'orders', columns: { id: 'int' }, primaryKey: 'id' });

  await run('--keyspace shop user add tenant --write');
  await run('--keyspace shop user add app --read-namespace carts --write-table orders');
  const users = await run('user list');
  assert.match(users, /tenant +write \* in shop, write raw \* in shop/);
  assert.match(users, /app +read namespace carts in shop, write table \d+ in shop, read definition of orders in shop/);
  assert.match(await run('user list --hex'), /tenant +write 78000001\*, write 72000001\*/);
  assert.equal(await ctl('--api-version', '2', 'user', 'add', 'other', '--write-table', 'orders'), 2);
  assert.match(err, /there is no table "orders".*; the tables are items/);
  await assert.rejects(
    connect({ pdEndpoints: [cluster.pdUrl], apiVersion: 2, keyspace: 'shpo' }),
    /did you mean "shop"/,
  );
  assert.equal(await ctl('user', 'remove', 'tennant'), 1);
  assert.match(err, /user tennant does not exist; did you mean "tenant"/);

  await run('store label 1 zone=eu');
  const starts = async (selection: string): Promise<string> => {
    await run(`--keyspace shop config placement-rules place eu --replicas 1 --labels zone=eu${selection}`);
    const rules = JSON.parse(await run('config placement-rules show --group eu')) as { start_key: string }[];
    return rules.map((rule) => rule.start_key).join(' ');
  };
  assert.match(await starts(''), /^78000001\w+ 72000001\w+$/);
  assert.match(await starts(' --table orders'), /^7800000174800001\w+$/);
  assert.match(await starts(' --namespace carts'), /^78000001f5\w+$/);
});

test('ctl user: a namespace is granted with its own tables, whatever their IDs, and with no others', async () => {
  assert.equal(await ctl('keyspace', 'create', 'apps'), 0, err);
  await using client = await connect({ pdEndpoints: [cluster.pdUrl], apiVersion: 2, keyspace: 'apps' });
  for (const name of ['early', 'secret', 'shop/late', 'plumless/first']) {
    await client.table({ name, columns: { id: 'int' }, primaryKey: 'id' });
  }
  await client.transaction(async (txn) => {
    const [early, secret] = [await readExisting(txn, 'early'), await readExisting(txn, 'secret')];
    // The first has an ID from the shared counter. The others are what the user of the namespace could forge.
    const forged = [secret, { ...secret, id: secret.id + 1 }].map((table, i) => ({
      ...table,
      name: `shop/forged${i}`,
    }));
    await replaceStored(txn, ['early'], [{ ...early, name: 'shop/early' }, ...forged]);
  });
  const grant = async (name: string): Promise<string> => {
    assert.equal(await ctl('--keyspace', 'apps', 'user', 'add', name, '--write-namespace', name), 0, err);
    const warning = err;
    await ctl('user', 'list');
    return `${warning}${new RegExp(`^${name} +(.*?)  `, 'm').exec(out)?.[1]}`;
  };
  assert.equal(await grant('shop'), `write namespace shop in apps, write table ${2 ** 40 + 1} in apps`);
  // Each pair of names has the same CRC-32. The first block is taken by a table, and the second by a grant.
  assert.match(await grant('buckeroo'), /share its table IDs with "plumless".*buckeroo without its tables in apps$/s);
  assert.equal(await grant('codding'), 'write namespace codding in apps');
  assert.match(await grant('gnu'), /share its table IDs with "codding".*gnu without its tables in apps$/s);

  const url = cluster.pdUrl.replace('http:', 'tessera:');
  out = err = '';
  assert.equal(await runCli(['ctl', 'table', 'list', '--pd', `${url}?keyspace=apps&app=plumless`]), 0, err);
  assert.match(out, /^NAME.*\nfirst .*\n$/);
  assert.equal(await runCli(['ctl', 'user', 'list', '--pd', `${url}?app=shop`]), 2);
  assert.match(err, /has no --app/);
});

test('ctl doctor: prints problems with an exit code, and ctl events lists the changes', async () => {
  assert.equal(await ctl('doctor'), 1);
  assert.match(out, /^warning: Garbage collection is off.*\n {2}.*gc\.enable true/m);
  assert.match(out, /^warning: No backup/m);
  assert.equal(await ctl('config', 'set', 'gc.enable', 'true'), 0, err);
  const exitCode = await ctl('--json', 'doctor', '--ignore-warnings');
  const { problems } = JSON.parse(out) as { problems: { level: string; problem: string }[] };
  assert.equal(exitCode, problems.some(({ level }) => level === 'critical') ? 1 : 0);
  assert.ok(!problems.some(({ problem }) => problem.startsWith('Garbage collection is off')));
  // PD writes events in the background, and in order with this change.
  assert.equal(await ctl('config', 'set', 'gc.enable', 'false'), 0, err);
  assert.equal(await ctl('events'), 0, err);
  assert.match(out, /Z +setting +Set gc\.enable = "?true/);
});

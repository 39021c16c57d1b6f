/** Walks the command tree of `ctl`: every command applies `--keyspace` to its keys or rejects it. */

import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { connect } from '@tessera/client';
import type { Command } from 'commander';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';
import { ctlCommand } from './ctl.ts';
import { checkGlobalOptions } from './global-options.ts';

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

function* leaves(command: Command, path: readonly string[] = []): Generator<[string, Command]> {
  if (command.commands.length === 0) yield [path.join(' '), command];
  for (const child of command.commands) yield* leaves(child, [...path, child.name()]);
}

/** Valid arguments for each command that accepts `--keyspace`. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  'raw get': 'k',
  'raw put': 'k v',
  'raw delete': 'k',
  'raw scan': '',
  'table list': '',
  'table migrations': '',
  'table describe': 't',
  'table rows': 't',
  'table drop-index': 't i',
  'table check': '',
  trace: 'get k',
  watch: '--count 1',
  flashback: '--yes --to 1s',
  'region key': 'k',
  'region split': 'k',
  'config placement-rules place': 'g --prefix k --labels zone=a',
  'user add': 'u --write',
  'user change': 'u --write',
};

test('ctl: every command rejects --keyspace, or fails because the keyspace does not exist', async () => {
  const root = await ctlCommand([]);
  root.setOptionValueWithSource('keyspace', 'missing', 'cli');
  let rejected = 0;
  for (const [path, command] of leaves(root)) {
    try {
      checkGlobalOptions(root, command);
    } catch (error) {
      assert.match(String(error), /does not support --keyspace/);
      rejected++;
      continue;
    }
    const args = ARGUMENTS[path] ?? assert.fail(`add arguments for "${path}" to this test`);
    assert.equal(
      await ctl('--keyspace', 'missing', ...`${path} ${args}`.trim().split(' ')),
      1,
      `${path}: ${out}${err}`,
    );
    assert.match(err, /keyspace/i, path);
  }
  assert.ok(rejected > 50);
  assert.equal(await ctl('store', 'list', '--keyspace', 'DEFAULT'), 2);
  assert.equal(await ctl('--keyspace', 'DEFAULT', 'region', 'split', '--region', '2'), 2);
  assert.equal(await ctl('--keyspace', 'DEFAULT', '--api-version', '1', 'raw', 'get', 'k'), 2);
});

test('ctl table check: applies every global option to a cluster, and rejects connection options with --embedded', async () => {
  // For each option: a value, and the output that proves that the command has used the value.
  const effects: Readonly<Record<string, readonly [value: string, output: RegExp]>> = {
    '--pd': [',', /address is missing/],
    '--embedded': ['missing', /--pd applies to a cluster/],
    '--store-config': ['missing.toml', /--store-config requires --embedded/],
    '--format': ['json', /"table": "items"/],
    '--json': ['', /"table": "items"/],
    '--timeout': ['0', /--timeout must be a positive number/],
    // Tables of API V1 are outside all keyspaces.
    '--api-version': ['1', /There are no tables/],
    '--keyspace': ['missing', /keyspace/i],
    '--profile': ['missing.toml', /missing\.toml/],
    '--ca-path': ['missing.pem', /missing\.pem/],
    '--cert-path': ['missing.pem', /must be used together/],
    '--key-path': ['missing.pem', /must be used together/],
    '--token-file': ['missing.token', /missing\.token/],
  };
  await using client = await connect({ pdEndpoints: [cluster.pdUrl], apiVersion: 2 });
  await client.table({ name: 'items', columns: { id: 'int' }, primaryKey: 'id' });
  assert.equal(await ctl('--api-version', '2', 'table', 'check'), 0, err);
  assert.equal(out, 'items: 0 rows, 0 index entries: ok\n');
  for (const { long = '' } of (await ctlCommand([])).options) {
    const [value, output] = effects[long] ?? assert.fail(`add ${long} to this test`);
    const args = [long, value, 'table', 'check'].filter((word) => word !== '');
    await ctl('--api-version', '2', ...args);
    assert.match(out + err, output, long);
    if (['--format', '--json', '--api-version', '--keyspace', '--embedded', '--store-config'].includes(long)) continue;
    err = '';
    assert.equal(await runCli(['ctl', ...args, '--embedded', 'missing']), 2);
    assert.match(err, long === '--timeout' ? output : new RegExp(`${long} applies to a cluster`));
  }
});

test('ctl: splits and placement rules use the encoded keys of the keyspace', async () => {
  const here = ['--json', '--keyspace', 'DEFAULT'];
  const startOfKey = async (): Promise<string | undefined> => {
    assert.equal(await ctl(...here, 'region', 'key', '--txn', 'm'), 0, err);
    return (JSON.parse(out) as { start_key: string }[])[0]?.start_key;
  };
  // PD may still be splitting at the boundaries of the keyspace.
  for (let attempt = 0; attempt < 20 && (await startOfKey()) !== '780000006D000000FC'; attempt++) {
    await ctl(...here, 'region', 'split', '--txn', 'm');
  }
  assert.equal(await startOfKey(), '780000006D000000FC');
  assert.equal(await ctl('--api-version', '1', 'region', 'split', 'n'), 2);
  assert.match(err, /the stores use API version 2/);

  assert.equal(await ctl('store', 'label', '1', 'zone=eu'), 0, err);
  assert.equal(
    await ctl(...here, 'config', 'placement-rules', 'place', 'eu', '--prefix', 'e', '--labels', 'zone=eu'),
    0,
    err,
  );
  assert.match((JSON.parse(out) as { message: string }).message, /successfully/);
  assert.equal(await ctl('config', 'placement-rules', 'show', '--group', 'eu'), 0, err);
  assert.deepEqual(
    (JSON.parse(out) as Record<string, unknown>[]).map((rule) => [rule['start_key'], rule['location_labels']]),
    [
      ['7800000065000000fc', ['host']],
      ['7200000065000000fc', ['host']],
    ],
  );
});

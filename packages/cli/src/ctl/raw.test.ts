/** Tests `ctl raw` against a store: keys and values round-trip in every output form. */

import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { utf8 } from '@tessera/base';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

const original = { ...terminal };
let out = '';
let err = '';
let cluster: InProcessCluster;

before(async () => {
  cluster = await InProcessCluster.start({ storeConfig: { 'slow-log-threshold': '1ms' } });
});
after(() => cluster.close());
beforeEach(() => {
  terminal.out = (text) => {
    out += text;
  };
  terminal.err = (text) => {
    err += text;
  };
});
afterEach(() => Object.assign(terminal, original));

async function raw(...args: string[]): Promise<string> {
  out = err = '';
  assert.equal(await runCli(['ctl', '--pd', cluster.pdUrl, ...args]), 0, `${args.join(' ')}: ${err}`);
  return out;
}

test('ctl raw: printable text is the same in every output format', async () => {
  await raw('raw', 'put', 'user/1', 'Ada');
  await raw('raw', 'put', 'user/2', '{"a":"x\\ny"}');
  assert.equal(await raw('raw', 'get', 'user/2'), '{"a":"x\\ny"}\n');
  assert.deepEqual(JSON.parse(await raw('--json', 'raw', 'scan', '--prefix', 'user/')), [
    { key: 'user/1', value: 'Ada' },
    { key: 'user/2', value: '{"a":"x\\ny"}' },
  ]);
  assert.equal(await raw('raw', 'scan', '--prefix', 'user/', '--limit', '1'), 'KEY     VALUE\nuser/1  Ada\n1 found\n');
  assert.deepEqual(JSON.parse(await raw('--json', 'raw', 'get', 'user/1')), { key: 'user/1', value: 'Ada' });
});

test('ctl raw: binary keys and values are printed losslessly, in a form that is valid input', async () => {
  await raw('raw', 'put', '--hex', '62FF00', '01FE');
  const shown = 'b\\377\\000';
  assert.match(
    await raw('raw', 'scan', '--start', 'b', '--end', 'c'),
    /^KEY +VALUE\nb\\377\\000 +\\001\\376\n1 found\n$/,
  );
  assert.equal(await raw('raw', 'get', '--escaped', shown), '\\001\\376\n');
  assert.equal(err, '');
  assert.deepEqual(JSON.parse(await raw('--json', 'raw', 'scan', '--start', 'b', '--end', 'c')), [
    { keyHex: '62FF00', valueHex: '01FE' },
  ]);
  assert.deepEqual(JSON.parse(await raw('--json', 'raw', 'get', '--hex', '62ff00')), { key: '62ff00', value: '01FE' });
  terminal.read = async () => Buffer.from('62FF00', 'hex');
  assert.equal(await raw('raw', 'get', '-'), '\\001\\376\n');
  assert.match(err, /^the value is not plain text, so it is shown escaped/);
  await raw('raw', 'delete', '--escaped', shown);
  assert.equal(await runCli(['ctl', '--pd', cluster.pdUrl, 'raw', 'get', '--escaped', shown]), 1);
  assert.match(err, /key "b\\377\\000" not found/);
});

test('ctl raw: a value from standard input is stored to the last byte', async () => {
  terminal.read = async () => utf8('two\nlines\n');
  await raw('raw', 'put', 'file', '-');
  assert.equal(await raw('raw', 'get', '--escaped', 'file'), 'two\\nlines\\n\n');
  assert.equal(await raw('raw', 'get', 'file'), 'two\nlines\n\n');
  assert.equal(await runCli(['ctl', 'raw', 'put', '-', '-']), 2);
  assert.match(err, /only one of key and value can come from standard input/);
});

test('ctl trace shows the stages of each request, and ctl slow-log then lists the request', async () => {
  assert.match(
    await raw('trace', 'put', 'traced', 'x'),
    /^RawPut at .* ms, region \d+\n.*\n(.*\n)*? +commit +[\d.]+ +[\d.]+$/m,
  );
  assert.match(await raw('trace', 'get', 'traced'), /^RawGet at /);
  const requests = JSON.parse(await raw('--json', 'trace', '--txn', 'put', 'of a transaction', 'x')) as {
    readonly command: string;
    readonly durationMs: number;
    readonly parts: readonly { readonly name: string; readonly beginMs: number; readonly durationMs: number }[];
  }[];
  const [prewrite] = requests;
  assert.equal(prewrite?.command, 'KvPrewrite');
  const last = prewrite.parts.at(-1);
  assert.ok(Math.abs((last?.beginMs ?? 0) + (last?.durationMs ?? 0) - prewrite.durationMs) < 0.01);
  const both = await raw('trace', '--txn', 'put', 'one', '1', 'two', '2');
  assert.match(both, /^\d+ requests? to 1 store, done after|^KvPrewrite at /);
  assert.match(await raw('trace', '--txn', 'get', 'one', 'two'), /^KvBatchGet at /m);
  const slow = JSON.parse(await raw('--json', 'slow-log')) as { readonly type: string }[];
  assert.ok(slow.length > 0 && slow.every(({ type }) => /^(Raw|Kv)/.test(type)), err);
  assert.equal(await runCli(['ctl', '--pd', cluster.pdUrl, 'trace', 'put', 'traced', 'x', 'y']), 2);
});

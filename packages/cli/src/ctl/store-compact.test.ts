import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { connect } from '@tessera/client';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';
import { someFreePort } from '../playground/ports.ts';

test('ctl store compact: reclaims disk space, keeps rows, and reports an unknown or unreachable store', async (t) => {
  const cluster = await InProcessCluster.start();
  const client = await connect({ pdEndpoints: [cluster.pdUrl] });
  const original = { ...terminal };
  t.after(async () => {
    Object.assign(terminal, original);
    await client.close();
    await cluster.close();
  });
  const compact = async (...args: string[]) => {
    const said = { out: '', err: '' };
    terminal.out = (text) => void (said.out += text);
    terminal.err = (text) => void (said.err += text);
    const code = await runCli(['ctl', '--pd', cluster.pdUrl, 'store', 'compact', ...args]);
    return { code, ...said };
  };
  const tableBytes = (): number =>
    readdirSync(cluster.storeDirectory(), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.sst'))
      .reduce(
        (sum, name) => sum + (statSync(join(cluster.storeDirectory(), name), { throwIfNoEntry: false })?.size ?? 0),
        0,
      );

  const keys = Array.from({ length: 200 }, (_, i) => `key ${i}`);
  await client.raw.batchPut(keys.map((key) => [key, randomBytes(4096)] as const));
  const first = await compact('all');
  assert.equal(first.code, 0, first.err);
  const [, id = ''] = /^store (\d+) compacted in [\d.]+ s\n$/.exec(first.out) ?? [];
  assert.ok(tableBytes() > 800_000, String(tableBytes()));

  await client.raw.batchDelete(keys.slice(1));
  const second = await compact(id, '--cf', 'default', '--json');
  assert.equal(second.err, `store ${id}: compacting default\n`);
  assert.equal(JSON.parse(second.out)[0].store, Number(id));
  // Files are removed in the background.
  for (let tries = 0; tableBytes() > 100_000; tries++) {
    assert.ok(tries < 500, String(tableBytes()));
    await setTimeout(20);
  }
  assert.equal((await client.raw.get('key 0'))?.length, 4096);

  const unknown = await compact('9999');
  assert.equal(unknown.code, 1);
  assert.match(unknown.err, /store 9999 does not exist; the stores are \d+/);

  await client.pd.putStore({ id: 9999, address: `127.0.0.1:${await someFreePort('127.0.0.1')}`, version: '8.5.4' });
  const away = await compact('all');
  assert.equal(away.code, 1);
  assert.match(away.out, /compacted in/);
  assert.match(away.err, /store 9999 has not compacted write: .*\n.*compaction failed on store 9999/);
});

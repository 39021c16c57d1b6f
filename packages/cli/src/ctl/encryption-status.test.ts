import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { connect } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { inspectFileHeader } from '@tessera/encryption';
import { createNodeEnv } from '@tessera/env/node';
import { eventually } from '../../../../tests/support/eventually.ts';
import { InProcessCluster } from '../../../../tests/support/in-process-cluster.ts';
import { filesContaining, rawFiles } from '../../../../tests/support/raw-files.ts';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

test('ctl store compact: leaves no file in plaintext or under a retired key, as the status and doctor show', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-encryption-'));
  const { disk } = createNodeEnv({ log: silentLogger });
  const logConfig = { 'raft-engine.dir': join(directory, 'log'), 'raft-engine.target-file-size': '1MiB' };
  const storeConfig = { ...logConfig, 'storage.data-dir': join(directory, 'store'), 'storage.reserve-space': 0 };
  const cluster = new InProcessCluster({ directory, storeConfig });
  const original = { ...terminal };
  t.after(async () => {
    Object.assign(terminal, original);
    await cluster.close();
    rmSync(directory, { recursive: true });
  });
  writeFileSync(join(directory, 'key'), `${'a'.repeat(64)}\n`);
  const using = (method: string) => ({
    'security.encryption.data-encryption-method': method,
    'security.encryption.master-key.type': 'file',
    'security.encryption.master-key.path': join(directory, 'key'),
  });
  const restart = async (ofPd: string, ofStore: string): Promise<void> => {
    await cluster.close();
    await cluster.addPd(using(ofPd));
    await cluster.addStore(using(ofStore));
  };
  const ctl = async (...args: string[]): Promise<string> => {
    let [out, err] = ['', ''];
    terminal.out = (text) => void (out += text);
    terminal.err = (text) => void (err += text);
    const target = cluster.pds.length > 0 ? ['--pd', cluster.pdUrl] : ['--embedded', directory];
    assert.ok((await runCli(['ctl', ...target, ...args])) === 0 || args[0] === 'doctor', err);
    return out;
  };
  const compactTo = async (method: string): Promise<void> => {
    await ctl('store', 'compact', 'all');
    assert.match(await ctl('encryption-status'), /PD \S+ +on +0 +0\nstore \d+ +on +0 +0\n/);
    assert.deepEqual(await filesContaining(disk, directory, 'PASSPORT'), []);
    for await (const { path, bytes } of rawFiles(disk, directory)) {
      assert.equal(inspectFileHeader(bytes)?.method ?? method, method, path);
    }
  };

  await restart('plaintext', 'plaintext');
  const values = Array.from({ length: 60 }, (_, i) => Buffer.concat([Buffer.from('PASSPORT'), randomBytes(i * 1500)]));
  {
    await using client = await connect({ pdEndpoints: [cluster.pdUrl] });
    for (const [i, value] of values.entries()) await client.raw.put(`PASSPORT${i}`, value);
  }
  // PD waits three seconds for a split, after which the command asks to be run again.
  await eventually(() => ctl('region', 'split', 'PASSPORT3'));
  for (const folder of [
    'store/db/lost+found',
    'store/db.replaced-1',
    'store/import',
    'log/lost+found',
    'pd/lost+found',
  ]) {
    const path = join(directory, folder, 'kept');
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, 'PASSPORT');
  }

  await restart('plaintext', 'aes128-ctr');
  assert.match(await ctl('encryption-status'), /PD \S+ +off +- +-\nstore \d+ +on +\d{7,} +0\n/);
  assert.match(await ctl('doctor'), /warning: Stores use encryption at rest, but the files of PD/);
  await restart('aes128-ctr', 'aes128-ctr');
  assert.doesNotMatch(await ctl('doctor'), /Stores use encryption/);
  await compactTo('aes128-ctr');

  // Another method retires the data key.
  await cluster.close();
  await using db = await openEmbedded(directory, {
    exclusive: false,
    storeConfig: { ...logConfig, ...using('aes256-ctr') },
  });
  assert.match(await ctl('encryption-status'), /store \d+ +on +0 +\d{7,}\n/);
  await compactTo('aes256-ctr');
  for (const [i, value] of values.entries()) assert.ok(value.equals((await db.raw.get(`PASSPORT${i}`)) ?? Buffer.of()));
});

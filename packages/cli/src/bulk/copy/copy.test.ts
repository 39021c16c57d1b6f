import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { open } from '@tessera/kv';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-copy-'));
const path = (name: string): string => join(root, name);
after(() => rmSync(root, { recursive: true, force: true }));
before(async () => {
  await using db = await open(path('source'));
  await db.set('k', 'v');
});

async function copy(...args: string[]): Promise<string> {
  const original = { ...terminal };
  let text = '';
  const append = (more: string): void => {
    text += more;
  };
  Object.assign(terminal, { out: append, err: append });
  const code = await runCli(['copy', ...args]).finally(() => Object.assign(terminal, original));
  return `${code}: ${text}`;
}

test('copy: a misspelled target is neither created by a cutover nor mixed with other files', async () => {
  assert.match(await copy('cutover', path('source'), path('typo')), /^2: .*no embedded database in .*typo/);
  assert.equal(existsSync(path('typo')), false);
  mkdirSync(path('admin'));
  writeFileSync(path('admin/profile.toml'), '');
  assert.match(await copy(path('source'), path('admin')), /^2: .*did you mean .*admin.profile\.toml\?/);
  assert.deepEqual(readdirSync(path('admin')), ['profile.toml']);
});

test('copy: a new target in the directory of a database is refused, and an existing one gets a warning', async () => {
  symlinkSync(path('source'), path('link'));
  const before = readdirSync(path('source'));
  for (const target of ['source/copy', 'source/store/a/b', 'link/copy'])
    assert.match(await copy(path('source'), path(target)), /^[12]: .*is in the directory of a database/);
  assert.deepEqual(readdirSync(path('source')), before);
  await (await open(path('source/old'))).close();
  assert.match(await copy(path('source'), path('source/old')), /^0: warning: .*is in the directory of a database/);
});

test('copy: each directory has its own encryption settings', async () => {
  writeFileSync(path('master.key'), `${'ab'.repeat(32)}\n`);
  const masterKey = `master-key = { type = "file", path = ${JSON.stringify(path('master.key'))} }`;
  const config = path('store.toml');
  writeFileSync(config, `[security.encryption]\ndata-encryption-method = "aes256-ctr"\n${masterKey}\n`);
  assert.match(await copy(path('source'), path('secret'), '--target-store-config', config), /^0: /);
  assert.match(await copy('status', path('secret')), /^1: [\s\S]*--store-config/);
  assert.match(await copy('status', path('secret'), '--store-config', config), /^0: open since/);
  const fromSecret = (target: string, ...flags: string[]) =>
    copy(path('secret'), path(target), '--store-config', config, ...flags);
  assert.match(await fromSecret('plain'), /^1: .*encrypted at rest.*--allow-plaintext/);
  assert.ok(!readdirSync(path('')).includes('plain'));
  await (await open(path('existing'))).close();
  assert.match(await fromSecret('existing'), /^1: .*encrypted at rest.*--allow-plaintext/);
  assert.match(await fromSecret('second-secret', '--target-store-config', config), /^0: /);
  assert.match(await fromSecret('plain', '--allow-plaintext'), /^0: .*without encryption/);
  for (const name of ['source', 'plain']) {
    await using db = await open(path(name));
    assert.equal(await db.get('k'), 'v');
  }
});

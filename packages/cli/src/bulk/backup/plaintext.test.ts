import assert from 'node:assert/strict';
import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { backup } from '@tessera/backup/program';
import { open } from '@tessera/kv';
import { runCli } from '../../cli.ts';
import { terminal } from '../../common/terminal.ts';

async function tessera(...args: string[]): Promise<string> {
  const original = { ...terminal };
  let text = '';
  const append = (more: string): void => {
    text += more;
  };
  Object.assign(terminal, { out: append, err: append });
  const code = await runCli(args).finally(() => Object.assign(terminal, original));
  return `${code}: ${text}`;
}

test('backup: a database that is encrypted at rest needs a key, or the permission for plaintext', async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'tessera-plaintext-'));
  const path = (name: string): string => join(root.path, name);
  writeFileSync(path('key'), `${'ab'.repeat(32)}\n`);
  const storeConfig = {
    'security.encryption.data-encryption-method': 'aes256-ctr',
    'security.encryption.master-key.type': 'file',
    'security.encryption.master-key.path': path('key'),
  };
  await using db = await open(path('db'), { storeConfig });
  await assert.rejects(backup(db, path('refused')), /encrypted at rest.*allowPlaintext/);
  await backup(db, path('with-key'), { key: new Uint8Array(32) });
  await backup(db, path('allowed'), { allowPlaintext: true });

  const run = (...args: string[]): Promise<string> => tessera('backup', ...args, '--embedded', path('db'));
  for (const command of [[], ['log', 'start'], ['schedule', 'set']])
    assert.match(await run(...command, path('refused')), /^1: .*encrypted at rest.*--allow-plaintext/);
  assert.equal(existsSync(path('refused')), false);
  assert.match(await run(path('full'), '--allow-plaintext'), /^0: /);
  assert.match(await run('log', 'start', path('plain-log'), '--allow-plaintext'), /^0: /);
  assert.match(await run('status'), /^0: [\s\S]*warning: the database is encrypted at rest, but these backups are not/);
  assert.match(await run('log', 'stop'), /^0: /);
  assert.match(await run('log', 'start', path('log'), '--crypter-key-file', path('key')), /^0: /);
  assert.match(await run('status'), /^0: log backup[^\n]*\n$/);
});

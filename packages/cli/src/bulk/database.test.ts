import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { type DatabaseOptions, withDatabase } from './database.ts';

const root = mkdtempSync(join(tmpdir(), 'tessera-database-'));
after(() => rmSync(root, { recursive: true, force: true }));

function open(options: Partial<DatabaseOptions>): Promise<void> {
  return withDatabase({ pd: '', apiVersion: '1', ...options }, async () => {});
}

test('--embedded: only commands that load data create a database or a keyspace', async () => {
  const embedded = join(root, 'data');
  await assert.rejects(open({ embedded }), /there is no embedded database in .*data/);
  await assert.rejects(open({ embedded: root }), /there is no embedded database/);
  assert.deepEqual(readdirSync(root), []);

  await open({ embedded, keyspace: 'shop', createIfMissing: true });
  await open({ embedded, keyspace: 'shop' });
  await assert.rejects(open({ embedded, keyspace: 'shpo' }), /cannot open keyspace "shpo"/);
});

test('--store-config: a closed encrypted directory opens with its master key', async () => {
  const [embedded, key, storeConfig] = ['encrypted', 'master.key', 'store.toml'].map((name) => join(root, name));
  writeFileSync(key as string, `${'ab'.repeat(32)}\n`);
  const settings = [
    'data-encryption-method = "aes256-ctr"',
    'data-key-rotation-period = "3d"',
    `master-key = { type = "file", path = '${key}' }`,
  ];
  writeFileSync(
    storeConfig as string,
    `[storage.block-cache]\ncapacity = "16MiB"\n[security.encryption]\n${settings.join('\n')}`,
  );
  const options = { pd: '', embedded: embedded as string };
  await withDatabase({ ...options, storeConfig, createIfMissing: true }, (client) => client.raw.put('key', 'secret'));
  await assert.rejects(open(options), /master key.*--store-config/s);
  await withDatabase({ ...options, storeConfig }, async (client) => {
    assert.equal(Buffer.from((await client.raw.get('key')) ?? []).toString(), 'secret');
  });
});

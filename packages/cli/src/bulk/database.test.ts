import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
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

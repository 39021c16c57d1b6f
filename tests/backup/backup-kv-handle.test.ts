import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { backUp, flashback, restore } from '@tessera/backup/program';
import { open } from '@tessera/kv';

test('backup: the functions accept a handle of the key-value API, and reject other values', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-kv-backup-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const storage = join(directory, 'backup');
  await using source = await open(join(directory, 'source'));
  await source.set(['k'], 'saved');
  const { ts } = await backUp(source, storage);
  await source.set(['k'], 'changed');
  await flashback(source, ts);
  assert.equal(await source.get(['k']), 'saved');

  await using target = await open(join(directory, 'target'));
  await restore(target, storage);
  assert.equal(await target.get(['k']), 'saved');
  for (const wrong of [undefined, './data', {}, Promise.resolve(source)]) {
    await assert.rejects(backUp(wrong as never, join(directory, 'other')), /expected a database from open/);
  }
});

test('backup: an option that cannot be honored is rejected before anything changes', async () => {
  await using db = await open(':memory:');
  await db.set('k', 'before');
  const ts = await db.client.pd.getTimestamp();
  await db.set('k', 'after');
  await assert.rejects(backUp(db, 'unused', { crypterKeyFile: 'key' } as never), /pass the bytes as "key"/);
  await assert.rejects(backUp(db, 'unused', { key: 'secret' } as never), /key must be a Uint8Array/);
  await assert.rejects(restore(db, 'unused', { to: new Date() } as never), /no option "to"/);
  await assert.rejects(flashback(db, ts, { prefx: 'k' } as never), /did you mean "prefix"/);
  await assert.rejects(flashback(db, ts, { prefix: ['k'] } as never), /prefix must be a string or bytes/);
  await assert.rejects(flashback(db, ts, { prefix: 'k' }), /not entries or rows/);
  for (const call of [backUp, restore]) await assert.rejects(call(db, 'unused'), /:memory: database cannot/);
  assert.equal(await db.get('k'), 'after');
});

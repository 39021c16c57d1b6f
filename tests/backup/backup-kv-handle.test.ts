import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { backup, flashback, restore } from '@tessera/backup/program';
import { type Database, open } from '@tessera/kv';

test('backup: the functions accept a handle of the key-value API, and reject other values', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-kv-backup-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const storage = join(directory, 'backup');
  await using source = await open(join(directory, 'source'));
  await source.set(['k'], 'saved');
  const { ts } = await backup(source, storage);
  await source.set(['k'], 'changed');
  await flashback(source, ts);
  assert.equal(await source.get(['k']), 'saved');

  await using target = await open(join(directory, 'target'));
  await restore(target, storage);
  assert.equal(await target.get(['k']), 'saved');
  for (const wrong of [undefined, './data', {}, Promise.resolve(source)]) {
    await assert.rejects(backup(wrong as never, join(directory, 'other')), /expected a database from open/);
  }
});

test('backup: an option that cannot be honored is rejected before anything changes', async () => {
  await using db = await open(':memory:');
  await db.set('k', 'before');
  const ts = await db.client.pd.getTimestamp();
  await db.set('k', 'after');
  await assert.rejects(backup(db, 'unused', { crypterKeyFile: 'key' } as never), /pass the bytes as "key"/);
  await assert.rejects(backup(db, 'unused', { key: 'secret' } as never), /key must be a Uint8Array(?!.*secret)/);
  await assert.rejects(restore(db, 'unused', { to: new Date() } as never), /no option "to"/);
  await assert.rejects(flashback(db, ts, { prefx: 'k' } as never), /did you mean "prefix"/);
  await assert.rejects(flashback(db, ts, { prefix: ['k'] } as never), /prefix must be a string or bytes/);
  for (const prefix of ['', undefined as never])
    await assert.rejects(flashback(db, ts, { prefix }), /flashback: prefix /);
  await assert.rejects(flashback(db, ts, { prefix: 'k' }), /not entries or rows/);
  for (const call of [backup, restore]) await assert.rejects(call(db, 'unused'), /:memory: database cannot/);
  assert.equal(await db.get('k'), 'after');
});

test('backup: the handle of an app changes only that app', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-kv-backup-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const definition = (name: string) => ({ name, columns: { id: 'int', v: 'text' }, primaryKey: ['id'] }) as const;
  // One name begins with the other.
  await using shop = await open(join(directory, 'db'), { app: 'shop' });
  await using other = await open(join(directory, 'db'), { app: 'shop2' });
  await using plain = await open(join(directory, 'db'));
  const handles = [shop, other, plain];
  const write = async (db: Database, v: string): Promise<void> => {
    await db.set(['k'], v);
    await (await db.table(definition('rows'))).upsert({ id: 1, v });
    await (await db.table(definition(v))).insert({ id: 1, v });
  };
  const read = async (db: Database): Promise<unknown[]> => [
    await db.get(['k']),
    (await (await db.table('rows')).get(1))?.['v'],
    (await db.tables()).map(({ name }) => name).filter((name) => !name.includes('/')),
  ];
  for (const db of handles) await write(db, 'old');
  const ts = await shop.client.pd.getTimestamp();
  for (const db of handles) await write(db, 'new');
  await flashback(shop, ts);
  assert.deepEqual(await read(shop), ['old', 'old', ['old', 'rows']]);
  for (const db of [other, plain]) assert.deepEqual(await read(db), ['new', 'new', ['new', 'old', 'rows']]);
  assert.equal(await (await shop.table(definition('new'))).count(), 0);
  await assert.rejects(restore(shop, join(directory, 'backup')), /only for the app "shop"/);
});

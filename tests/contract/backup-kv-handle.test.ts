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

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { test } from 'node:test';
import { backup } from '@tessera/backup/program';
import { openEmbedded } from '@tessera/embedded';

const skip = process.platform === 'win32' && 'Windows has no file modes';

for (const [umask, directoryMode, fileMode] of [
  [0o022, 0o750, 0o640],
  [0o002, 0o770, 0o660],
  [0o077, 0o700, 0o600],
] as const) {
  test(`file modes: a database and its backup are closed to others under umask ${umask.toString(8)}`, {
    skip,
  }, async (t) => {
    using root = fs.mkdtempDisposableSync(join(tmpdir(), 'tessera-modes-'));
    const before = process.umask(umask);
    t.after(() => process.umask(before));
    // As root, the directory belongs to the group of a service, which must be able to use what root creates in it.
    if (process.geteuid?.() === 0) fs.chownSync(root.path, 0, 4321);
    const { gid } = fs.statSync(root.path);
    const db = await openEmbedded(join(root.path, 'new/db'));
    await db.transaction((txn) => txn.put('key', 'value'));
    await backup(db, join(root.path, 'backup'));
    await db.close();
    const names = fs.readdirSync(root.path, { recursive: true, encoding: 'utf8' });
    assert.ok(names.some((name) => /^backup.*\.sst$/.test(name)));
    // SQLite creates the lock files, which have no data.
    for (const name of names.filter((one) => !one.endsWith('LOCK'))) {
      const stats = fs.statSync(join(root.path, name));
      assert.deepEqual([stats.mode & 0o777, stats.gid], [stats.isDirectory() ? directoryMode : fileMode, gid], name);
    }
  });
}

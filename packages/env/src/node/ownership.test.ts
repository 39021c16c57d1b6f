import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openRemoteDisk } from '../helpers.ts';
import { nodeDisk } from './disk.ts';
import { nodeOwnership } from './ownership.ts';

test('ownership: the disk of a helper thread changes nothing in a directory that has replaced the owned one', async (t) => {
  const root = fs.mkdtempSync(join(tmpdir(), 'tessera-ownership-'));
  const directory = join(root, 'db');
  fs.mkdirSync(directory);
  const claim = await nodeOwnership(nodeDisk)?.claim(directory, { onSocket: () => undefined, onLost: () => undefined });
  t.after(() => claim?.release().then(() => fs.rmSync(root, { recursive: true })));
  const disk = await openRemoteDisk(claim?.disk.remote ?? assert.fail());
  await (await disk.open(join(directory, '1.sst'), 'create')).close();
  fs.renameSync(directory, `${directory}.old`);
  fs.mkdirSync(directory);
  fs.writeFileSync(join(directory, '1.sst'), 'new');
  await assert.rejects(disk.open(join(directory, '2.sst'), 'create'), { errno: 'ESTALE' });
  await assert.rejects(disk.remove(join(directory, '1.sst')), { errno: 'ESTALE' });
  assert.deepEqual(fs.readdirSync(directory), ['1.sst']);
});

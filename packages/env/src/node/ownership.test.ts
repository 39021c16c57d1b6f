import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openRemoteDisk } from '../helpers.ts';
import { nodeDisk } from './disk.ts';
import { nodeOwnership } from './ownership.ts';

test('ownership: where a socket has no changeable mode, a private directory protects it', async (t) => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'tessera-ownership-'));
  t.after(() => fs.rmSync(directory, { recursive: true }));
  t.mock.method(fs, 'chmodSync', () => assert.fail('EINVAL'));
  const ownership = nodeOwnership(nodeDisk) ?? assert.fail();
  const claim = await ownership.claim(directory, { onSocket: () => undefined, onLost: () => undefined });
  const entries = (): string[] => fs.readdirSync(directory).filter((name) => name.startsWith('owner-'));
  assert.equal((await ownership.find(directory))?.name, `process ${process.pid}`);
  const socket = fs.realpathSync(join(directory, entries()[0] ?? ''));
  assert.equal(fs.statSync(join(socket, '..')).mode & 0o777, 0o700);
  await claim?.release();
  assert.deepEqual(entries(), []);
});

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

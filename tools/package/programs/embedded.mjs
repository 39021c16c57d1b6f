/**
 * Exercises the embedded database of the installed package on the current runtime: locking, sharing, a kill, flushes and
 * compactions on helper threads, encryption, a backup, and the key-value API. The argument is an empty directory.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { backup, restore } from 'tessera-kv/backup';
import { openEmbedded } from 'tessera-kv/embedded';
import { open } from 'tessera-kv/kv';

const root = resolve(process.argv[2], 'with a blank');
const KEYS = 40;
const valueFor = (text) => createHash('shake256', { outputLength: 100_000 }).update(text).digest();

// A killed process loses no acknowledged write, and its lock is released.
const killed = join(root, 'a', 'b', 'killed');
const holder = spawn(process.execPath, [fileURLToPath(new URL('holder.mjs', import.meta.url)), killed], {
  stdio: ['pipe', 'pipe', 'inherit'],
});
const exited = once(holder, 'exit');
try {
  assert.match(String(await Promise.race([once(holder.stdout, 'data'), exited])), /^holding/);
  await assert.rejects(openEmbedded(killed), { code: 'Embedded:Locked' });
} finally {
  holder.kill('SIGKILL');
  await exited;
}
for (const location of [killed, pathToFileURL(killed)]) {
  const kv = await open(location);
  assert.equal(await kv.get(['starts']), 1);
  await assert.rejects(openEmbedded(killed), { code: 'Embedded:Locked' });
  const attached = await open(location);
  const count = await attached.increment(['shared']);
  await kv.close();
  assert.equal(await attached.increment(['shared']), count + 1);
  await attached.close();
}
const memory = await open(':memory:');
await memory.set(['users', 1], { born: new Date(5) });
assert.deepEqual(await memory.get(['users', 1]), { born: new Date(5) });
await memory.close();

// Small files cause flushes, compactions and the reuse of Raft log segments.
const keyFile = join(root, 'master.key');
writeFileSync(keyFile, `${'ab'.repeat(32)}\n`);
const storeConfig = {
  'rocksdb.defaultcf.write-buffer-size': '1MiB',
  'rocksdb.defaultcf.level0-file-num-compaction-trigger': 2,
  'raft-engine.target-file-size': '1MiB',
  'raft-engine.purge-threshold': '2MiB',
  'security.encryption.data-encryption-method': 'aes256-ctr',
  'security.encryption.master-key.type': 'file',
  'security.encryption.master-key.path': keyFile,
};
const errors = [];
const log = { error: (...line) => errors.push(line), child: () => log };
const timeoutMs = 120_000;

async function verify(db, round) {
  const snapshot = await db.snapshot();
  for (let i = 0; i < KEYS; i++) assert.ok(valueFor(`${round}/${i}`).equals(await snapshot.get(`key/${i}`)));
}

for (const round of [0, 1]) {
  const db = await openEmbedded(join(root, 'data'), { storeConfig, log, timeoutMs });
  if (round > 0) await verify(db, round - 1);
  for (let i = 0; i < KEYS; i++) await db.transaction((txn) => txn.put(`key/${i}`, valueFor(`${round}/${i}`)));
  assert.ok(readdirSync(join(root, 'data/store/db')).some((name) => name.endsWith('.sst')));
  if (round > 0) await backup(db, join(root, 'backups', 'monday'), { allowPlaintext: true });
  await db.close();
}
const copy = await openEmbedded(join(root, 'copy'), { log, timeoutMs });
await restore(copy, join(root, 'backups', 'monday'));
await verify(copy, 1);
await copy.close();
assert.deepEqual(errors, []);
// On Windows, this fails if a file is still open.
rmSync(root, { recursive: true });
console.log('passed');

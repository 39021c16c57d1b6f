import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { nodeDisk } from './disk.ts';
import { Lane } from './thread-pool.ts';

test('thread pool: a log is written and synced while more readers hang than there are threads', {
  timeout: 60_000,
}, async (t) => {
  const directory = mkdtempSync(`${tmpdir()}/thread-pool-`);
  // Opening a named pipe blocks its thread until the pipe has a writer.
  execFileSync('mkfifo', [`${directory}/pipe`]);
  const readers = Array.from({ length: 64 }, () => nodeDisk.open(`${directory}/pipe`, 'read'));
  t.after(async () => {
    const writer = openSync(`${directory}/pipe`, 'r+');
    for (const reader of readers) await (await reader).close();
    closeSync(writer);
    rmSync(directory, { recursive: true });
  });
  const log = await nodeDisk.open(`${directory}/log`, 'create');
  await log.writeDurably?.(new Uint8Array(512), 0);
  await log.sync();
  assert.equal(await log.sizeBytes(), 512);
  await log.close();
});

test('thread pool: the groups of a lane are served round-robin, also after a failure', async () => {
  const lane = new Lane(() => 1);
  const started: string[] = [];
  const run = (name: string) => lane.run(name.charAt(0), () => Promise.reject(started.push(name)));
  await Promise.allSettled(['a1', 'a2', 'a3', 'a4', 'b1', 'b2'].map(run));
  assert.deepEqual(started, ['a1', 'a2', 'b1', 'a3', 'b2', 'a4']);
});

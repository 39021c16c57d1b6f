/** An embedded database must not end its host, whatever the host does to the process. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ROOT } from '../../tools/house.ts';

const TOP = mkdtempSync(join(tmpdir(), 'tessera-host-'));
after(() => rmSync(TOP, { recursive: true }));

/** Returns the output of `body`, which runs with at most 256 descriptors and must exit normally. */
function run(body: string, variables: Readonly<Record<string, string>> = {}): string {
  const script = `
    import fs from 'node:fs';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { open } from '@tessera/kv';
    const storeConfig = { 'rocksdb.defaultcf.write-buffer-size': '1MiB', 'raftstore.pd-store-heartbeat-tick-interval': '1s' };
    const openHandle = () => open(process.argv[1], { storeConfig, timeoutMs: 60_000, onError() {} });
    const fill = async (db) => { for (let i = 0; i < 6; i++) await db.set([i], new Uint8Array(500_000)); };
    ${body}`;
  const command = [process.execPath, '--input-type=module', '-e', script, mkdtempSync(join(TOP, 'data-'))];
  const env = { ...process.env, ...variables, NODE_NO_WARNINGS: '1' };
  return execFileSync('sh', ['-c', 'ulimit -n 256; exec "$@"', 'sh', ...command], { cwd: ROOT, env, encoding: 'utf8' });
}

test('host: writes and a takeover wait while the application holds every descriptor', () => {
  const output = run(`
    async function exhausted(work) {
      const held = [];
      const grab = () => { try { for (;;) held.push(fs.openSync('/dev/null')); } catch {} };
      grab();
      const [timer, done] = [setInterval(grab, 1), work()];
      await sleep(2500);
      clearInterval(timer);
      for (const descriptor of held) fs.closeSync(descriptor);
      await done;
    }
    const [owner, db] = [await openHandle(), await openHandle()];
    await db.increment('count');
    await exhausted(() => fill(owner));
    await exhausted(() => owner.close().catch(() => {}));
    console.log(await db.increment('count'), (await db.get([5])).length);`);
  assert.equal(output, '2 500000\n');
});

test('host: its preloads and the messages of node --watch do not reach helper threads', () => {
  const preload = join(TOP, 'preload.cjs');
  writeFileSync(preload, `if (!require('node:worker_threads').isMainThread) throw new Error('preloaded');`);
  const body = `
    process.on('warning', ({ message }) => console.log(message));
    process.once('worker', () => console.log('thread'));
    const db = await openHandle();
    await fill(db);
    await db.close();`;
  assert.equal(run(body, { NODE_OPTIONS: `--require ${preload}`, WATCH_REPORT_DEPENDENCIES: '1' }), 'thread\n');
});

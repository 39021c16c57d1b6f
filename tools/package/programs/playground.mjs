/**
 * Exercises the playground of the installed package on the current runtime. A graceful stop must shut every store down
 * cleanly, the data must survive it, and no store may outlive a killed playground. The argument is an empty directory.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'tessera-kv';

const root = resolve(process.argv[2], 'with a blank');
const STORES = 2;

async function start() {
  const ports = ['--pd-port', '0', '--store-port', '0', '--status-port', '0'];
  const files = ['--data-dir', join(root, 'data'), '--log-file', join(root, 'log'), '-L', 'info'];
  const args = ['node_modules/tessera-kv/bin/tessera.js', 'playground', '--stores', `${STORES}`, ...ports, ...files];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit', 'ipc'] });
  const exited = once(child, 'exit');
  let output = '';
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    output += chunk;
    const pd = /^ready: pd (\S+?),/m.exec(output)?.[1];
    if (pd === undefined) continue;
    const pids = [...output.matchAll(/ pid (\d+) /g)].map(([, pid]) => Number(pid));
    assert.equal(pids.length, STORES);
    return { child, exited, pids, client: await connect({ pdEndpoints: [pd], timeoutMs: 120_000 }) };
  }
  throw new Error(`the playground exited before it was ready: ${output}`);
}

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

const first = await start();
await first.client.transaction((txn) => txn.put('greeting', 'hello'));
await first.client.close();
// A program cannot send Ctrl-C on Windows. This message starts the same shutdown.
first.child.send('stop');
assert.deepEqual(await first.exited, [0, null]);
for (let i = 1; i <= STORES; i++) assert.match(readFileSync(join(root, `log.store-${i}`), 'utf8'), /\["?stopped"?\]/);
assert.ok(!first.pids.some(isRunning));

const second = await start();
assert.equal(new TextDecoder().decode(await (await second.client.snapshot()).get('greeting')), 'hello');
await second.client.close();
second.child.kill('SIGKILL');
await second.exited;
// The caller's timeout limits this wait.
while (second.pids.some(isRunning)) await sleep(100);
console.log('passed');

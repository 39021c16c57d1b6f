/** Checks which modules a command loads. Every module costs CPU time, and scripts often call `ctl` many times. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';

const ROOT = join(import.meta.dirname, '../..');
/** The hook writes to a file, because an exiting process may lose the end of its output if the pipe is read late. */
const HOOK = `import { writeFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
const lines = [];
registerHooks({ load(url, context, next) { lines.push('loads ' + url); return next(url, context); } });
process.on('exit', () => {
  for (const name of process.moduleLoadList) lines.push('builtin ' + name);
  writeFileSync(process.env.TESSERA_TEST_LOADS, lines.join('\\n'));
});`;
const directory = mkdtempSync(join(tmpdir(), 'tessera-loading-'));
after(() => rmSync(directory, { recursive: true, force: true }));

function loads(...args: string[]): string {
  const hook = `data:text/javascript,${encodeURIComponent(HOOK)}`;
  const command = ['--import', hook, join(ROOT, 'packages/cli/bin/tessera.js'), ...args];
  const file = join(directory, 'loads');
  spawnSync(process.execPath, command, { env: { ...process.env, TESSERA_TEST_LOADS: file } });
  return readFileSync(file, 'utf8');
}

test('loading: a ctl command loads no server, no logger and no unused Node module', () => {
  const raw = loads('ctl', '--pd', '127.0.0.1:1', '--timeout', '0.1', 'raw', 'get', 'x');
  assert.match(raw, /loads .*packages\/client\//);
  assert.doesNotMatch(
    raw,
    /loads .*(?:packages\/(?:pd|store|engine|raftstore|storage)\/(?!src\/core\/common\/version\.ts)|node_modules\/pino\/)/,
  );
  assert.doesNotMatch(raw, /builtin .*undici/);
  const tso = loads('ctl', '--pd', '127.0.0.1:1', '--timeout', '0.1', 'tso');
  assert.match(tso, /loads .*packages\/pd-client\//);
  assert.doesNotMatch(
    tso,
    /loads .*(?:packages\/(?:client-core\/src\/txn|client\/src\/client|base\/src\/config)|smol-toml)/,
  );
  const store = loads('ctl', '--pd', '127.0.0.1:1', 'store', 'list');
  assert.match(store, /builtin NativeModule http$/m);
  assert.doesNotMatch(
    store,
    /loads .*packages\/(?:client|client-core|proto|grpc)\/(?!src\/token\.ts)|builtin .*undici/,
  );
});

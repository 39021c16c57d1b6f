import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { missingV8Flags } from './v8-flags.ts';

test('V8 flags: those of the user keep their values', () => {
  assert.equal(
    missingV8Flags(['--parallel_scavenge', '--heap-growing-percent=5']).length,
    missingV8Flags([]).length - 2,
  );
});

test('V8 flags: a server gets them on its command line, and executes itself only once', () => {
  const script = `import { relaunch } from ${JSON.stringify(import.meta.resolve('./memory-launch.ts'))};
    relaunch(undefined);
    console.log(JSON.stringify(process.execArgv.slice(0, -3)));`;
  const output = execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  assert.deepEqual(JSON.parse(output), process.platform === 'win32' ? [] : missingV8Flags([]));
});

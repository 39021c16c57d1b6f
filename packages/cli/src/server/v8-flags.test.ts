import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { missingV8Flags } from './v8-flags.ts';

test("V8 flags: they depend on V8's version, and those of the user keep their values", () => {
  for (const flag of ['--no-separate-gc-phases', '--no-memory-reducer-favors-memory']) {
    const hasFlag = (version: string): boolean => missingV8Flags([], version).includes(flag);
    assert.deepEqual(['12.4.254', '13.6.233', '14.6.202'].map(hasFlag), [false, true, false]);
  }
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

test('V8 flags: on Node.js 24, idle collections return pages only after the heap has been large', () => {
  // The running V8 does not have the flag, so the script records it.
  const script = `import { syncBuiltinESMExports } from 'node:module';
    import v8 from 'node:v8';
    import { favorMemoryOfLargeHeap } from ${JSON.stringify(import.meta.resolve('./v8-flags.ts'))};
    const [checks, flags] = [[], []];
    v8.setFlagsFromString = (flag) => flags.push(flag);
    syncBuiltinESMExports();
    globalThis.setInterval = (callback) => (checks.push(callback), { unref() {} });
    const report = () => (checks.forEach((check) => check()), console.log(JSON.stringify(flags)));
    for (const value of ['14.6.202', '13.6.233']) {
      Object.defineProperty(process.versions, 'v8', { value });
      favorMemoryOfLargeHeap();
    }
    report();
    globalThis.heap = Array.from({ length: 24 }, () => new Array(2 ** 20).fill(0));
    report();`;
  const args = [...missingV8Flags([]), '--input-type=module', '-e', script];
  assert.equal(execFileSync(process.execPath, args, { encoding: 'utf8' }), '[]\n["--memory-reducer-favors-memory"]\n');
});

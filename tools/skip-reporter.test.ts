import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

test('gate: a skipped test fails the run unless the list explains its reason', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-skips-'));
  const run = (skip: string | boolean): [number | null, string] => {
    const file = join(directory.path, 'one.test.mjs');
    writeFileSync(file, `import { test } from 'node:test'; test('one', { skip: ${JSON.stringify(skip)} }, () => {});`);
    const args = ['--test', `--test-reporter=${import.meta.resolve('./skip-reporter.ts')}`, file];
    // Without the variables of this run, the child is a test runner of its own.
    const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', env: {} });
    return [status, stdout];
  };
  assert.deepEqual(run('needs root'), [0, '']);
  assert.deepEqual(run('flaky'), [1, 'skipped without an entry in .ci/skips.json: one (flaky)\n']);
  assert.equal(run(true)[0], 1);
});

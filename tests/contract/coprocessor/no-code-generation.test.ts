import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

test('coprocessor: functions run in an application that disallows code generation', () => {
  const script = `import { measure } from '@tessera/coprocessor/testing';
    console.log(String(measure('PlusInt', [40n, 2n]).result));`;
  const flags = ['--disallow-code-generation-from-strings', '--input-type=module', '--eval', script];
  assert.equal(execFileSync(process.execPath, flags, { cwd: import.meta.dirname, encoding: 'utf8' }), '42\n');
});

/** Runs real processes whose output is a broken pipe, a full disk or a closed descriptor. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const MAIN = join(import.meta.dirname, 'main.ts');

/** Runs a shell script in which `tessera` is available as a command. */
function shell(script: string): Promise<{ code: number; out: string; err: string }> {
  const whole = `tessera() { "${process.execPath}" "${MAIN}" "$@"; }; set -o pipefail; ${script}`;
  return new Promise((resolve) => {
    execFile('/bin/bash', ['-c', whole], { env: { ...process.env, FORCE_COLOR: '1' } }, (error, out, err) => {
      resolve({ code: Number(error?.code ?? 0), out, err });
    });
  });
}

test('output: a closed stdout or stderr pipe does not cause a stack trace', async () => {
  const head = await shell('tessera store --print-sample-config | head -1');
  assert.deepEqual([head.code, head.err], [0, '']);
  assert.match(head.out, /^# Configuration of a Tessera store/);
  const deaf = await shell('tessera ctl frobnicate 2>&1 | true; echo $PIPESTATUS');
  assert.deepEqual(deaf, { code: 0, out: '2\n', err: '' });
});

test('output: a full disk is reported in one line', { skip: !existsSync('/dev/full') && 'no /dev/full' }, async () => {
  const { code, err } = await shell('tessera store --print-sample-config > /dev/full');
  assert.equal(code, 1);
  assert.match(err, /^tessera: cannot write to standard output: ENOSPC[^\n]*\n$/);
});

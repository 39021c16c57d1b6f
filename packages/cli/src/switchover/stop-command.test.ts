import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stopCommandOf } from './stop-command.ts';

async function errorsOf(command: string): Promise<string> {
  return (await stopCommandOf(command).check())
    .flatMap(({ severity, message }) => (severity === 'error' ? [message] : []))
    .join();
}

test('stop command: is checked without being run, unless it has the placeholder for its signal', async () => {
  assert.equal(await errorsOf('exit 3'), '');
  assert.match(await errorsOf('./no-such-script.sh --all'), /no-such-script.sh, which does not exist/);
  assert.match(await errorsOf('if true; then'), /syntax error/);
  assert.equal(await errorsOf('test {signal} = 0'), '');
  assert.match(await errorsOf('test {signal} = 9'), /trial with the signal 0.*code 1/);
  await stopCommandOf('test {signal} = 9').run();
});

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runCli } from '../cli.ts';
import { terminal } from '../common/terminal.ts';

test('shell: piped input runs as a script, and failures set the exit code', async (t) => {
  let output = '';
  for (const stream of ['out', 'err'] as const) t.mock.method(terminal, stream, (text: string) => (output += text));
  const run = async (location: string, script: string): Promise<string> => {
    output = '';
    t.mock.method(terminal, 'read', async () => Buffer.from(script));
    return `${await runCli(['shell', location])} ${output}`;
  };
  assert.equal(await run(':memory:', "await db.set('a', { n: 1n });\nreturn await db.get('a');"), '0 { n: 1n }\n');
  assert.match(await run(':memory:', 'await db.get([])'), /^1 tessera: .*a key must have at least one part/);
  assert.match(await run('/no/such/directory', ''), /^2 tessera: there is no embedded database in/);
});

test('shell: the REPL has db, awaits at the top level and survives errors', async () => {
  const main = fileURLToPath(new URL('../main.ts', import.meta.url));
  const asTerminal = 'data:text/javascript,process.stdin.isTTY=true';
  const child = spawn(process.execPath, ['--import', asTerminal, main, 'shell', ':memory:'], { timeout: 120_000 });
  const exited = once(child, 'exit');
  const lines = ["const n = await db.increment('n', 41)", 'await db.get([])', "await db.increment('n')"];
  let output = '';
  for await (const chunk of child.stdout) {
    output += chunk;
    if (!output.endsWith('tessera> ')) continue;
    if (lines.length === 0) child.stdin.end();
    else child.stdin.write(`${lines.shift()}\n`);
  }
  assert.match(output, /at least one part.*tessera> 42\n/s);
  assert.deepEqual(await exited, [0, null]);
});

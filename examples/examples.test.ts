/** Runs every example against a placement driver and a store on real sockets. The manual shows them in full. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { format, promisify } from 'node:util';
import { connect } from '@tessera/client';
import { EXPECTED, RAW } from '../tests/support/example-outputs.ts';
import { InProcessCluster } from '../tests/support/in-process-cluster.ts';

const HERE = new URL('.', import.meta.url);
/** This example has its own test. */
const EXPORT = 'export.ts';
/** These run in a child process, which also verifies that the process exits. */
const IN_CHILD_PROCESS = new Set(['hello-kv.ts', 'hello-cluster.ts']);
const DIRECTORY = mkdtempSync(join(tmpdir(), 'tessera-examples-'));

let raw: InProcessCluster;
let transactional: InProcessCluster;

before(async () => {
  raw = await InProcessCluster.start({ api: 'V1ttl' });
  transactional = await InProcessCluster.start();
});

after(async () => {
  await raw.close();
  await transactional.close();
  rmSync(DIRECTORY, { recursive: true, force: true });
});

test('examples: every program has an expected output', async () => {
  const files = (await readdir(HERE)).filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'));
  assert.deepEqual(files.sort(), [...Object.keys(EXPECTED), EXPORT].sort());
});

let runs = 0;

/** Runs an example in an empty working directory, and returns what it prints. */
async function output(t: TestContext, name: string, args: readonly string[]): Promise<string> {
  const file = new URL(name, HERE);
  const cwd = mkdtempSync(join(DIRECTORY, 'run-'));
  if (IN_CHILD_PROCESS.has(name)) {
    const run = promisify(execFile);
    return (await run(process.execPath, [fileURLToPath(file), ...args], { cwd })).stdout.trimEnd();
  }
  const log = t.mock.method(console, 'log', () => {});
  const [argv, home] = [process.argv, process.cwd()];
  process.argv = [process.execPath, fileURLToPath(file), ...args];
  process.chdir(cwd);
  try {
    // The query makes Node evaluate the module again on each run.
    await import(`${file.href}?run=${++runs}`);
    return log.mock.calls.map((call) => format(...call.arguments)).join('\n');
  } finally {
    process.argv = argv;
    process.chdir(home);
    log.mock.restore();
  }
}

for (const [name, expected] of Object.entries(EXPECTED)) {
  test(`examples: ${name} prints the expected output`, async (t) => {
    const printed = await output(t, name, [(name in RAW ? raw : transactional).pdUrl]);
    // Seconds may pass on a slow machine.
    assert.equal(printed.replace(/(seconds left:) 2\d/, '$1 30'), expected);
  });
}

test('examples: export.ts saves a snapshot of all keys and loads it again', async (t) => {
  const pdEndpoints = [transactional.pdUrl];
  const [pd = ''] = pdEndpoints;
  const file = join(DIRECTORY, 'pairs.txt');
  await using client = await connect({ pdEndpoints });
  const pairs = async (): Promise<string[]> => {
    const found: string[] = [];
    const snapshot = await client.snapshot();
    for await (const { key, value } of snapshot.scan()) found.push(`${Buffer.from(key)} ${Buffer.from(value)}`);
    return found;
  };
  await client.transaction((txn) =>
    txn.batchPut(Array.from({ length: 2500 }, (_, i) => [`export/${i}`, `value ${i}`] as const)),
  );
  const before = await pairs();
  assert.equal(await output(t, EXPORT, ['save', pd, file]), `${before.length} keys`);
  await client.deleteRange(new Uint8Array([0]), new Uint8Array([255]));
  assert.deepEqual(await pairs(), []);
  assert.equal(await output(t, EXPORT, ['load', pd, file]), `${before.length} keys`);
  assert.deepEqual(await pairs(), before);
});

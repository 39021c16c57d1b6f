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
import { silentLogger } from '@tessera/base';
import { connect } from '@tessera/client';
import { createNodeEnv } from '@tessera/env/node';
import { parsePdConfig } from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import { createStore, parseStoreConfig } from '@tessera/store';
import { EXPECTED, RAW } from '../tests/support/example-outputs.ts';

const HERE = new URL('.', import.meta.url);
/** This example has its own test. */
const EXPORT = 'export.ts';
/** These run in a child process, which also verifies that the process exits. */
const IN_CHILD_PROCESS = new Set(['hello-kv.ts', 'hello-cluster.ts']);
const DIRECTORY = mkdtempSync(join(tmpdir(), 'tessera-examples-'));

interface Cluster {
  readonly pdEndpoints: readonly string[];
  stop(): Promise<void>;
}

async function startCluster(enableTtl: boolean): Promise<Cluster> {
  const env = createNodeEnv({ log: silentLogger });
  const directory = join(DIRECTORY, enableTtl ? 'raw' : 'transactional');
  const pd = await createPd(
    env,
    parsePdConfig('', { 'data-dir': join(directory, 'pd'), 'client-urls': 'http://127.0.0.1:0' }),
  );
  const config = parseStoreConfig('', {
    'server.addr': '127.0.0.1:0',
    'server.status-addr': '',
    'storage.data-dir': join(directory, 'store'),
    'storage.enable-ttl': enableTtl,
    'pd.endpoints': [pd.clientUrl],
  });
  const store = await createStore(env, config);
  return {
    pdEndpoints: [pd.clientUrl],
    async stop() {
      await store.close();
      await pd.close();
    },
  };
}

let raw: Cluster;
let transactional: Cluster;

before(async () => {
  raw = await startCluster(true);
  transactional = await startCluster(false);
});

after(async () => {
  await raw.stop();
  await transactional.stop();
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
    const printed = await output(t, name, (name in RAW ? raw : transactional).pdEndpoints);
    // Seconds may pass on a slow machine.
    assert.equal(printed.replace(/(seconds left:) 2\d/, '$1 30'), expected);
  });
}

test('examples: export.ts saves a snapshot of all keys and loads it again', async (t) => {
  const { pdEndpoints } = transactional;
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

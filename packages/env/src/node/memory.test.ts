import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { totalmem } from 'node:os';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { allowCollections, nodeMemory, received } from './memory.ts';

test('memory: reports the limit and usage, divides them among stores, and collects garbage', () => {
  const whole = nodeMemory(1);
  assert.ok(whole.totalBytes > 2 ** 27 && whole.totalBytes <= totalmem());
  assert.ok(whole.usedBytes() > 2 ** 24 && whole.usedBytes() < whole.totalBytes);
  const share = nodeMemory(4);
  assert.equal(share.totalBytes, Math.floor(whole.totalBytes / 4));
  assert.ok(share.usedBytes() < whole.usedBytes() / 2);
  const before = process.memoryUsage().arrayBuffers;
  let garbage: Uint8Array | undefined = new Uint8Array(2 ** 26);
  assert.equal(garbage.length, 2 ** 26);
  garbage = undefined;
  whole.collect();
  assert.ok(process.memoryUsage().arrayBuffers < before + 2 ** 25);
  assert.equal(runInNewContext('typeof gc'), typeof globalThis.gc, 'the flags of V8 are unchanged');
});

const hasGlibc = 'glibcVersionRuntime' in (process.report.getReport() as { header: object }).header;

test('memory: only a server returns the pages between live buffers', { skip: !hasGlibc && 'needs glibc' }, () => {
  const script = `import { nodeMemory } from ${JSON.stringify(import.meta.resolve('./memory.ts'))};
    const memory = nodeMemory(1);
    const buffers = Array.from({ length: 4096 }, () => new Uint8Array(32 * 1024).fill(1));
    const before = memory.usedBytes();
    for (let i = 0; i < buffers.length; i++) if (i % 8 !== 7) buffers[i] = undefined;
    memory.collect();
    console.log(before - memory.usedBytes());
    memory.allowCollections();
    memory.collect();
    console.log(before - memory.usedBytes());
    globalThis.kept = buffers;`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' });
  assert.equal(stderr, '');
  const [inApplication, inServer] = stdout.split('\n').map(Number) as [number, number];
  assert.ok(inApplication < 2 ** 26 && inServer > 2 ** 26, `${inApplication} and ${inServer} bytes were returned`);
});

test('memory: received buffers are collected after enough bytes have arrived', async () => {
  using _ = allowCollections();
  const before = process.memoryUsage().arrayBuffers;
  const receive = (): void => {
    for (let i = 0; i < 40; i++) received(new Uint8Array(2 ** 20).length);
  };
  receive();
  // The memory is freed by a background thread.
  for (let tries = 0; process.memoryUsage().arrayBuffers > before + 2 ** 24; tries++) {
    assert.ok(tries < 1000, 'the buffers were not collected');
    await pause(5);
  }
});

test('memory: a collection is not requested from an application with a large heap, unless its buffers are larger', () => {
  const script = `import { syncBuiltinESMExports } from 'node:module';
    import vm from 'node:vm';
    import { nodeMemory } from ${JSON.stringify(import.meta.resolve('./memory.ts'))};
    let requests = 0;
    vm.measureMemory = async () => void requests++;
    syncBuiltinESMExports();
    const report = () => (nodeMemory(1).requestCollection(), console.log(requests));
    report();
    globalThis.heap = Array.from({ length: 20 }, () => new Array(2 ** 20).fill(0));
    report();
    globalThis.buffers = new ArrayBuffer(2 ** 28);
    report();`;
  assert.equal(
    execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' }),
    '1\n1\n2\n',
  );
});

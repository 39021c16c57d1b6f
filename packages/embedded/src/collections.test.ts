import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { promisify } from 'node:util';

/** The second handle is attached, so its values pass through a socket as those of a cluster's client do. */
const APPLICATION = `
import { syncBuiltinESMExports } from 'node:module';
import v8 from 'node:v8';
const { setFlagsFromString } = v8;
v8.setFlagsFromString = (flag) => (console.log('flag', flag), setFlagsFromString(flag));
syncBuiltinESMExports();
const { openEmbedded } = await import(${JSON.stringify(import.meta.resolve('./index.ts'))});
for (const limit of [{}, { 'memory-usage-limit': '1GiB' }]) {
  const options = { exclusive: false, storeConfig: { ...limit, 'rocksdb.defaultcf.write-buffer-size': '4MiB' }, timeoutMs: 300_000 };
  await using owner = await openEmbedded(process.argv[1], options);
  await using attached = await openEmbedded(process.argv[1], options);
  for (let i = 0; i < 6; i++) await owner.raw.put('own' + i, new Uint8Array(2 ** 20));
  for (let i = 0; i < 6; i++) await attached.raw.put('copy' + i, await attached.raw.get('own' + i));
  console.log('finished');
}`;

test('collections: a database sets no V8 flag, which a forced collection needs, unless it has a memory limit', async () => {
  using directory = mkdtempDisposableSync(`${tmpdir()}/tessera-`);
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--input-type=module',
    '-e',
    APPLICATION,
    directory.path,
  ]);
  assert.match(stdout, /^finished\nflag --expose-gc\n/);
});

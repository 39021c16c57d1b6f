import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unusedPort } from './cluster.ts';
import { Process } from './process.ts';

test('ports: another process cannot choose a port whose server has not started yet', async () => {
  const port = await unusedPort();
  const program = `import('${import.meta.resolve('./cluster.ts')}').then(({ unusedPort }) => unusedPort())`;
  const env = { ...process.env, TEST_PORTS: `${port}-${port + 1}` };
  assert.match((await new Process([process.execPath, '-e', program], { env }).finished).err, /no free port/);
});

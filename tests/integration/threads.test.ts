/** `tessera store --threads N`: several stores in one process. */
import assert from 'node:assert/strict';
import { cp, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from '@tessera/client';
import { until } from '../support/cluster.ts';
import { killAll, Program } from './program.ts';

after(killAll);

test('store --threads: two stores in one process serve, stop together, restart with their data, and shrink to one', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-test-'));
  const pd = new Program(['pd', '--client-urls', 'http://127.0.0.1:0', '--data-dir', join(directory, 'pd')]);
  const [, address = ''] = await pd.waitFor(/^ready: pd http:\/\/(\S+), /m);
  const args = ['store', '--threads', '2', '--pd', address, '--addr', '127.0.0.1:0', '--status-addr', '127.0.0.1:0'];
  const start = async (...more: string[]): Promise<{ store: Program; ids: Set<number> }> => {
    const store = new Program([...args, '--data-dir', join(directory, 'stores'), ...more]);
    const [, a, b] = await store.waitFor(/^ready: store (\d) .*\n*ready: store (\d) /m);
    return { store, ids: new Set([Number(a), Number(b)]) };
  };
  const first = await start();
  const client = await connect({ pdEndpoints: [address] });
  await client.raw.put('k', 'v');
  if (process.platform === 'linux') assert.equal(await diskThreads(first.store), 32, 'as many as two processes have');
  const hosts = (await client.pd.getAllStores()).map((store) => store.labels.find(({ key }) => key === 'host')?.value);
  assert.equal(hosts.length, 2);
  assert.ok(hosts[0] !== undefined && hosts[0] === hosts[1]);
  await first.store.stop('SIGKILL');
  // If one store cannot start, all of them stop, and the process reports the reason.
  const ident = join(directory, 'stores', 'store-2', 'store-ident.json');
  const bytes = await readFile(ident);
  await writeFile(ident, 'not an identity');
  const { code, err } = await new Program([...args, '--data-dir', join(directory, 'stores')]).finished;
  assert.equal(code, 1);
  assert.match(err, /store-2\/store-ident\.json is corrupt or is not a store identity file/);
  await writeFile(ident, bytes);

  // The store that will be removed gets the only replica.
  const directoryOf = (n: number): string => join(directory, 'stores', `store-${n}`);
  const [{ region } = assert.fail()] = await client.pd.scanRegions(new Uint8Array(), new Uint8Array(), 1);
  if (region.peers[0]?.storeId === [...first.ids][0]) {
    for (const [from, to] of [
      [1, 3],
      [2, 1],
      [3, 2],
    ] as const)
      await rename(directoryOf(from), directoryOf(to));
  }
  const copy = join(directory, 'copy');
  await cp(directoryOf(2), copy, { recursive: true, filter: (path) => !path.includes('placeholder') });
  const expectOneStore = async (program: Program): Promise<void> => {
    const isDeleted = async () => !String(await readdir(join(directory, 'stores'))).includes('store-2');
    await until('the extra store is deleted', 90_000, isDeleted);
    assert.equal(Buffer.from((await client.raw.get('k')) ?? []).toString(), 'v');
    assert.equal((await program.stop('SIGTERM')).code, 0);
  };
  const shrink = ['--threads', '1', '--shrink'];
  const again = await start(...shrink);
  assert.deepEqual(again.ids, first.ids);
  await expectOneStore(again.store);
  // A crash can leave the directory of a tombstone.
  await rename(copy, directoryOf(2));
  await expectOneStore(new Program([...args, '--data-dir', join(directory, 'stores'), ...shrink]));
  await client.close();
  assert.equal((await pd.stop('SIGTERM')).code, 0);
  await rm(directory, { recursive: true });
});

async function diskThreads({ child }: Program): Promise<number> {
  const tasks = `/proc/${child.pid}/task`;
  const names = await Promise.all((await readdir(tasks)).map((id) => readFile(join(tasks, id, 'comm'), 'utf8')));
  return names.filter((name) => name.startsWith('libuv-worker')).length;
}

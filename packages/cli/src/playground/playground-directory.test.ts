import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError } from '@tessera/env';
import { MemoryDisk } from '@tessera/env/memory';
import { readIdent, writeIdent } from '@tessera/store/ident';
import { UsageError } from '../common/failure.ts';
import { checkDirectory, directoryFault, nameStores, storeFault } from './playground-directory.ts';

const IDENT = { region: undefined, bootstrapped: true, engineUsed: true } as const;

/** Creates the directories of a PD and three stores of cluster 7. Store IDs begin at 5. */
async function playground(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await checkDirectory(disk, '/d', { stores: 3, pds: 1 });
  await disk.makeDirectory('/d/pd');
  await nameStores(disk, '/d', 7n, 3, async () => 5);
  return disk;
}

test('playground directory: new stores have ids in the order of their directories, old ones keep theirs', async () => {
  const disk = await playground();
  const ids = async () => [1, 2, 3].map(async (i) => (await readIdent(disk, `/d/store-${i}`))?.storeId);
  assert.deepEqual(await Promise.all(await ids()), [5, 6, 7]);
  await checkDirectory(disk, '/d', { stores: 3, pds: 1 });
  await nameStores(disk, '/d', 7n, 3, () => assert.fail('no ids are wanted'));
  assert.deepEqual(await Promise.all(await ids()), [5, 6, 7]);
});

test('playground directory: a mismatch is reported with advice', async () => {
  const disk = await playground();
  await assert.rejects(checkDirectory(disk, '/d', { stores: 1, pds: 1 }), {
    message: /\/d holds .* 3 stores: add --stores 3, or choose/,
  });
  await assert.rejects(
    nameStores(disk, '/d', 8n, 3, async () => 1),
    { message: /store-1 belongs to a different cluster/ },
  );
  await disk.remove('/d/pd');
  await assert.rejects(checkDirectory(disk, '/d', { stores: 3, pds: 1 }), {
    message: /restore \/d\/pd, or choose another --data-dir/,
  });
  const taken = directoryFault(new DiskError('lock', '/d/pd', 'ELOCKED'), '/d');
  assert.match(String(taken), /\/d is in use by another process: stop that playground first/);
});

test('playground directory: data of another API version names the option it was written with', async () => {
  const disk = await playground();
  const cause = new Error('the store says no');
  assert.equal(await storeFault(cause, disk, '/d', 'V1'), cause);
  await writeIdent(disk, '/d/store-1', { ...IDENT, clusterId: 7n, storeId: 5, api: 'V2' });
  assert.equal(await storeFault(cause, disk, '/d', 'V2'), cause);
  const fault = await storeFault(cause, disk, '/d', 'V1');
  assert.ok(fault instanceof UsageError);
  assert.match(fault.message, /written with --api-version 2/);
});

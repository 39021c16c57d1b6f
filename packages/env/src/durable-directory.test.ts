import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeDurableDirectory } from './durable-directory.ts';
import { DiskError } from './faults.ts';
import { MemoryDisk } from './memory/disk.ts';

test('durable directory: the directory and its new parents survive a power loss, and existing ones are untouched', async () => {
  const disk = new MemoryDisk();
  await makeDurableDirectory(disk, '/a/b/c/');
  await disk.makeDirectory('/plain');
  await makeDurableDirectory(disk, '/a/b/c');
  const after = disk.afterCrash();
  assert.ok(await after.stat('/a/b/c'));
  assert.equal(await after.stat('/plain'), undefined);
});

test('durable directory: a directory that a killed process left unsynced is made durable', async () => {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/made');
  await disk.makeDirectory('/parent');
  await makeDurableDirectory(disk, '/made');
  await makeDurableDirectory(disk, '/parent/below');
  const after = disk.afterCrash();
  assert.ok(await after.stat('/made'));
  assert.ok(await after.stat('/parent/below'));
});

test('durable directory: an unreadable parent does not prevent a store from using its directory', async () => {
  const disk = new MemoryDisk();
  await makeDurableDirectory(disk, '/locked/mine');
  const sync = disk.syncDirectory.bind(disk);
  disk.syncDirectory = async (path) => {
    if (path === '/locked') throw new DiskError('sync directory', path, 'EACCES');
    await sync(path);
  };
  await makeDurableDirectory(disk, '/locked/mine');
  await makeDurableDirectory(disk, '/locked/mine/db');
  await assert.rejects(makeDurableDirectory(disk, '/locked/other'), DiskError);
});

test('durable directory: if Windows denies the sync of the parent, the new directory itself is synced', async () => {
  const synced: string[] = [];
  const before = (operation: string, path: string): void => {
    if (operation !== 'sync directory') return;
    if (path === '/') throw new DiskError(operation, path, 'EPERM');
    synced.push(path);
  };
  await makeDurableDirectory(new MemoryDisk({ before }), '/data');
  assert.deepEqual(synced, ['/data']);
});

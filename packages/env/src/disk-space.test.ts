import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import {
  placeholderBytesFor,
  type ReserveOptions,
  reserveOf,
  SPACE_PLACEHOLDER_FILE,
  SpacePlaceholder,
  usageOfSpace,
} from './disk-space.ts';
import { MemoryDisk } from './memory/disk.ts';

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;
const USUAL: ReserveOptions = {
  wantedBytes: 5 * GIB,
  isConfigured: false,
  leastBytes: 256 * MIB,
  capacityBytes: 1000 * GIB,
  spaceBytes: 1000 * GIB,
};

test('usage: almost full within the reserve, already full in its second half', () => {
  assert.deepEqual(
    [101, 100, 51, 50, 0].map((available) => usageOfSpace(available, 100)),
    [0, 1, 1, 2, 2],
  );
  assert.equal(usageOfSpace(0, 0), 0, 'nothing is reserved');
});

test('reserve: 5 GiB by default, less on a small or crowded disk, and a configured value is kept', () => {
  assert.equal(reserveOf(USUAL), 5 * GIB);
  assert.equal(reserveOf({ ...USUAL, capacityBytes: 20 * GIB, spaceBytes: 20 * GIB }), GIB);
  assert.equal(reserveOf({ ...USUAL, capacityBytes: 2 * GIB, spaceBytes: 2 * GIB }), 256 * MIB);
  assert.equal(reserveOf({ ...USUAL, spaceBytes: 4 * GIB }), GIB, 'others have filled the disk');
  const configured = { ...USUAL, isConfigured: true };
  assert.equal(reserveOf(configured), 50 * GIB);
  assert.equal(reserveOf({ ...configured, capacityBytes: 20 * GIB, spaceBytes: GIB }), 5 * GIB);
  assert.equal(reserveOf({ ...configured, wantedBytes: 0 }), 0);
});

test('placeholder: grows with the data, up to a fifth of the reserve', () => {
  assert.equal(placeholderBytesFor(0, 5 * GIB), 64 * 1024);
  assert.equal(placeholderBytesFor(40 * MIB, 5 * GIB), 10 * MIB);
  assert.equal(placeholderBytesFor(40 * GIB, GIB), Math.floor(GIB / 5));
  assert.equal(placeholderBytesFor(40 * GIB, 100 * GIB), GIB);
  assert.equal(placeholderBytesFor(40 * GIB, 0), 0);
});

test('placeholder: each start on a full disk gets half of what is left', async () => {
  const quota = { totalBytes: 10 * MIB };
  const disk = new MemoryDisk({ quota });
  const ports = { disk, random: new Prng(1) };
  const sizeOf = async (): Promise<number> => (await disk.stat(`/${SPACE_PLACEHOLDER_FILE}`))?.sizeBytes ?? 0;
  const { placeholder } = await SpacePlaceholder.open(ports, '/');
  await placeholder.settle(4 * MIB);
  assert.equal(await sizeOf(), 4 * MIB);
  await placeholder.settle(4.5 * MIB);
  assert.equal(await sizeOf(), 4 * MIB, 'not for so little');
  await placeholder.settle(11 * MIB);
  assert.equal(await sizeOf(), 4 * MIB, 'never at the price of a full disk');

  assert.equal((await SpacePlaceholder.open(ports, '/')).gaveBytes, 0);
  for (const left of [2, 1, 0.5]) {
    quota.totalBytes = await sizeOf();
    assert.equal((await SpacePlaceholder.open(ports, '/')).gaveBytes, left * MIB);
    assert.equal(await sizeOf(), left * MIB);
  }
  quota.totalBytes = 10 * MIB;
  const { placeholder: again } = await SpacePlaceholder.open(ports, '/');
  await again.settle(4 * MIB);
  assert.equal(await sizeOf(), 4 * MIB);
  await again.settle(0);
  assert.equal(await sizeOf(), 0);
});

import assert from 'node:assert/strict';
import { statfsSync } from 'node:fs';
import { test } from 'node:test';
import { fileSystemSize } from './file-system-size.ts';

test('file system size: it does not depend on the transfer size, even if Node.js reports no other', () => {
  const { type, bsize, blocks, bavail } = statfsSync('/');
  const expected = { totalBytes: bsize * blocks, freeBytes: bsize * bavail };
  const found = { type, bsize: 256 * bsize, blocks, bavail };
  assert.deepEqual(fileSystemSize('/', { ...found, frsize: bsize }), expected);
  assert.deepEqual(fileSystemSize('/', found), expected);
});

import assert from 'node:assert/strict';
import { statfsSync } from 'node:fs';
import { test } from 'node:test';
import { fileSystemSize } from './file-system-size.ts';

test('file system size: it does not depend on the transfer size', () => {
  const found = statfsSync('/');
  const expected = { totalBytes: found.bsize * found.blocks, freeBytes: found.bsize * found.bavail };
  assert.deepEqual(fileSystemSize({ ...found, bsize: 256 * found.bsize }), expected);
});

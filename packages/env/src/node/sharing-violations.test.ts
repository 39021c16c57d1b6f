import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retryWhileInUse } from './sharing-violations.ts';

/** Returns an operation that fails with each of `codes` in turn, and then succeeds. */
function failing(codes: string[]): () => void {
  return () => {
    const code = codes.shift();
    if (code !== undefined) throw Object.assign(new Error(code), { code });
  };
}

test('sharing violations: an operation is retried only while the file is in use, and only a limited number of times', async () => {
  await retryWhileInUse(failing(['EPERM', 'EBUSY']), [0, 0]);
  await assert.rejects(retryWhileInUse(failing(['EPERM', 'EPERM', 'EBUSY']), [0, 0]), { code: 'EBUSY' });
  await assert.rejects(retryWhileInUse(failing(['EIO']), [0, 0]), { code: 'EIO' });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { Request } from '@tessera/proto/coprocessor';
import { ScannedRegions } from './scanned-regions.ts';

const scan = (start: string, end: string, startTs = 1n, context = {}) =>
  Request.decode(Request.encode({ context, startTs, ranges: [{ start: utf8(start), end: utf8(end) }] }));

test('scanned regions: the pages of one query are not cached, and any second scan is', () => {
  for (const second of [scan('a', 'z'), scan('b', 'c', 2n), scan('b', 'c', 1n, { taskId: 7n })]) {
    const scanned = new ScannedRegions();
    const analyze = scan('a', 'z', 3n, { notFillCache: true });
    const admitted = [analyze, scan('a', 'z'), scan('m', 'z'), scan('a', 'm'), second, scan('m', 'z'), analyze].map(
      (request) => scanned.admits(1, request),
    );
    assert.deepEqual(admitted, [false, false, false, false, true, true, false]);
    assert.equal(scanned.admits(2, second), false);
  }
});

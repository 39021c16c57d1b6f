import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, latin1 } from './bytes.ts';
import { earlierEnd, type KeyRange, laterEnd, overlapOf, rangeContains, rangesOverlap } from './key-range.ts';

const BOUNDS = ['', '\0', 'a', 'a\0', '\xff'];
const KEYS = [...BOUNDS, '\xff\xff'];

test('key ranges: every operation agrees with sets of keys, also for unbounded ends', () => {
  const ranges = BOUNDS.flatMap((start) =>
    BOUNDS.filter((end) => end === '' || start < end).map((end) => ({
      startKey: fromLatin1(start),
      endKey: fromLatin1(end),
    })),
  );
  const keysOf = ({ startKey, endKey }: KeyRange): string[] =>
    KEYS.filter((key) => key >= latin1(startKey) && key < (latin1(endKey) || '\uffff'));
  const countBefore = (endKey: Uint8Array): number => keysOf({ startKey: fromLatin1(''), endKey }).length;
  for (const a of ranges) {
    const contained = KEYS.filter((key) => rangeContains(a, fromLatin1(key)));
    assert.deepEqual(contained, keysOf(a));
    for (const b of ranges) {
      const common = keysOf(a).filter((key) => keysOf(b).includes(key));
      const overlap = overlapOf(a, b);
      assert.deepEqual(overlap && keysOf(overlap), common.length > 0 ? common : undefined);
      assert.equal(rangesOverlap(a, b), common.length > 0);
      const counts = [countBefore(a.endKey), countBefore(b.endKey)];
      assert.equal(countBefore(earlierEnd(a.endKey, b.endKey)), Math.min(...counts));
      assert.equal(countBefore(laterEnd(a.endKey, b.endKey)), Math.max(...counts));
    }
  }
});

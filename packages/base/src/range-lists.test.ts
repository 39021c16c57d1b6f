import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from './bytes.ts';
import { type KeyRange, rangeCovers, rangesOverlap } from './key-range.ts';
import { Prng } from './prng.ts';
import { overlapping, unionOf, widened } from './range-lists.ts';

const rangeOf = (start: string, end: string): KeyRange => ({ startKey: utf8(start), endKey: utf8(end) });

test('ranges: a search and a widening of drawn ranges miss no key', () => {
  const prng = new Prng(1);
  const draw = (): KeyRange => {
    const start = prng.int(100, 900);
    return rangeOf(`${start}`, prng.chance(0.02) ? '' : `${start + prng.int(1, 60)}`);
  };
  for (let round = 0; round < 200; round++) {
    const [all, wanted, countMax] = [unionOf(Array.from({ length: prng.int(0, 20) }, draw)), draw(), prng.int(1, 8)];
    assert.deepEqual(
      overlapping(all, wanted),
      all.filter((one) => rangesOverlap(one, wanted)),
    );
    const wide = widened(all, countMax);
    assert.equal(wide.length, Math.min(all.length, countMax));
    assert.ok(all.every((one) => wide.some((outer) => rangeCovers(outer, one))));
  }
});

test('ranges: widening joins the ranges with the longest common prefix', () => {
  const wide = widened([rangeOf('a', 'b'), rangeOf('t/1', 't/2'), rangeOf('t/5', 't/6')], 2);
  assert.deepEqual(
    wide.map(({ startKey, endKey }) => `${fromUtf8(startKey)}-${fromUtf8(endKey)}`),
    ['a-b', 't/1-t/6'],
  );
});

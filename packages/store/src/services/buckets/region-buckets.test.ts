import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { type Measure, RegionBuckets } from './region-buckets.ts';

const SIZES = { bytes: 100, mergeRatio: 0.33 };
const NO_KEYS = { sizeBytes: 0, keys: [] };

/** `rows` are the keys of rows of ten bytes each. */
function measured(rows: readonly string[]): Measure {
  return ({ startKey, endKey }, pieceBytes) => {
    const [start, end] = [fromUtf8(startKey), fromUtf8(endKey)];
    const inside = rows.filter((row) => row >= start && (end === '' || row < end)).sort();
    const step = pieceBytes / 10;
    const keys = inside.filter((_, i) => i > 0 && i % step === 0 && inside.length - i >= step / 2);
    return { sizeBytes: inside.length * 10, keys: inside.length * 10 >= 2 * pieceBytes ? keys.map(utf8) : [] };
  };
}

const bordersOf = (buckets: RegionBuckets): string[] => buckets.keys.map(fromUtf8);
const row = (i: number): string => String(i).padStart(4, '0');

test('buckets: a region is split into equal buckets, and only buckets that have grown are split again', () => {
  const buckets = new RegionBuckets({ startKey: utf8('0000'), endKey: utf8('9') });
  const rows = Array.from({ length: 40 }, (_, i) => row(i * 10));
  assert.equal(buckets.refine(measured(rows), SIZES), true);
  assert.deepEqual(bordersOf(buckets), ['0000', '0100', '0200', '0300', '9']);
  for (let i = 100; i < 110; i++) buckets.wrote(utf8(row(i)), 9);
  buckets.take();
  assert.equal(
    buckets.refine(() => assert.fail('nothing may have outgrown its bucket'), SIZES),
    false,
  );
  for (let i = 111; i < 120; i++) {
    rows.push(row(i));
    buckets.wrote(utf8(row(i)), 10);
  }
  for (let i = 121; i < 130; i++) {
    rows.push(row(i));
    buckets.wrote(utf8(row(i)), 10);
  }
  assert.equal(buckets.refine(measured(rows), SIZES), true);
  assert.deepEqual(bordersOf(buckets), ['0000', '0100', '0119', '0129', '0200', '0300', '9']);
});

test('buckets: a bucket whose data was deleted is merged into its neighbor', () => {
  const buckets = new RegionBuckets({ startKey: utf8(''), endKey: utf8('') });
  const rows = Array.from({ length: 40 }, (_, i) => row(i));
  buckets.refine(measured(rows), SIZES);
  for (let i = 0; i < 20; i++) buckets.wrote(utf8(row(25)), 10);
  assert.equal(buckets.refine(measured(rows.filter((key) => key < '0020' || key > '0028')), SIZES), true);
  assert.deepEqual(bordersOf(buckets), ['', '0010', '0030', '']);
  for (let i = 0; i < 20; i++) buckets.wrote(utf8('0000'), 10);
  assert.equal(
    buckets.refine(() => NO_KEYS, SIZES),
    false,
    'the first has no left neighbor',
  );
});

test('buckets: traffic is counted in the bucket of its key, and a range read is shared among its buckets', () => {
  const buckets = new RegionBuckets({ startKey: utf8(''), endKey: utf8('') });
  buckets.refine(() => ({ sizeBytes: 300, keys: [utf8('b'), utf8('c')] }), SIZES);
  buckets.wrote(utf8('a'), 7);
  buckets.wrote(utf8('b'), 5);
  buckets.wrote(utf8('zz'), 1);
  buckets.read(utf8('b5'), utf8('b5'), 100, 1);
  buckets.read(utf8('a'), utf8('c'), 600, 6);
  buckets.read(utf8('b'), utf8(''), 40, 4);
  assert.equal(buckets.isBusy, true);
  const stats = buckets.take();
  assert.deepEqual(stats.writeBytes, [7, 5, 1]);
  assert.deepEqual(stats.writeKeys, [1, 1, 1]);
  assert.deepEqual(stats.readBytes, [300, 420, 20]);
  assert.deepEqual(stats.readKeys, [3, 6, 2]);
  assert.equal(buckets.isBusy, false);
  assert.deepEqual(buckets.take().readBytes, [0, 0, 0]);
});

test('buckets: boundaries always ascend within the region, and nothing is counted twice', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const random = new Prng(seed);
    const buckets = new RegionBuckets({ startKey: utf8('0100'), endKey: utf8('0900') });
    const rows = new Set<string>();
    for (let round = 0; round < 20; round++) {
      let bytes = 0;
      for (let i = random.int(0, 60); i > 0; i--) {
        const key = row(random.int(100, 899));
        if (random.chance(0.2)) rows.delete(key);
        else rows.add(key);
        buckets.wrote(utf8(key), 10);
        bytes += 10;
      }
      assert.equal(
        buckets.take().writeBytes.reduce((sum, each) => sum + each, 0),
        bytes,
      );
      buckets.refine(measured([...rows]), SIZES);
      const borders = bordersOf(buckets);
      assert.deepEqual([borders[0], borders.at(-1)], ['0100', '0900']);
      assert.deepEqual(borders, [...new Set(borders)].sort());
    }
  }
});

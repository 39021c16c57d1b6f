import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from './prng.ts';

const draw = (seed: number, count: number): number[] => {
  const prng = new Prng(seed);
  return Array.from({ length: count }, () => prng.u32());
};

test('prng: the sequence for a seed never changes', () => {
  assert.deepEqual(draw(42, 100), draw(42, 100));
  // These values are recorded because simulator seeds in bug reports must stay valid.
  assert.deepEqual(draw(1, 3), [393_288_148, 2_174_103_013, 3_814_759_091]);
});

test('prng: neighbouring seeds, zero and negative ones too, have nothing in common', () => {
  const seen = new Set([-1, 0, 1, 2].flatMap((seed) => draw(seed, 500)));
  assert.ok(seen.size > 1990);
});

test('prng: int, float, chance and pick stay in their ranges and reach both ends', () => {
  const prng = new Prng(7);
  const ints = new Set(Array.from({ length: 500 }, () => prng.int(-2, 3)));
  assert.deepEqual(
    [...ints].sort((a, b) => a - b),
    [-2, -1, 0, 1, 2],
  );
  const floats = Array.from({ length: 2000 }, () => prng.float());
  assert.ok(floats.every((x) => x >= 0 && x < 1) && Math.min(...floats) < 0.01 && Math.max(...floats) > 0.99);
  assert.deepEqual(new Set(Array.from({ length: 100 }, () => prng.pick(['a', 'b']))), new Set(['a', 'b']));
  const hits = Array.from({ length: 4000 }, () => prng.chance(0.25)).filter(Boolean).length;
  assert.ok(hits > 850 && hits < 1150, `${hits} hits`);
  assert.equal(prng.chance(0), false);
  assert.equal(prng.chance(1), true);
});

test('prng: pick throws on an empty list', () => {
  assert.throws(() => new Prng(1).pick([]), RangeError);
});

test('prng: fill reaches every byte and returns its argument', () => {
  const bytes = new Uint8Array(1000);
  assert.equal(new Prng(3).fill(bytes), bytes);
  assert.ok(new Set(bytes).size > 200);
});

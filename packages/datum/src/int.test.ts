import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import {
  addInts,
  bigOf,
  divideInts,
  type Int,
  intOf,
  lowBits,
  multiplyInts,
  remainderOfInts,
  subtractInts,
} from './int.ts';

test('int: the arithmetic is that of bigints, and each value has one form', () => {
  const prng = new Prng(1);
  const formOf = (value: bigint): Int => (Number.isSafeInteger(Number(value)) ? Number(value) : value);
  const draw = (): bigint =>
    prng.pick([1n, -1n]) *
    (2n ** BigInt(prng.pick([0, 31, 32, 52, 53, 63, 64, prng.int(0, 64)])) + BigInt(prng.int(-2, 3)));
  for (let i = 0; i < 5000; i++) {
    const [a, b] = [draw(), draw() || 1n];
    const [x, y] = [formOf(a), formOf(b)];
    assert.deepEqual(
      [
        intOf(a),
        bigOf(x),
        lowBits(x, 32),
        addInts(x, y),
        subtractInts(x, y),
        multiplyInts(x, y),
        divideInts(x, y),
        remainderOfInts(x, y),
      ],
      [x, a, Number(BigInt.asIntN(32, a)), ...[a + b, a - b, a * b, a / b, a % b].map(formOf)],
      `${a} and ${b}`,
    );
  }
  // A shift multiplies by a double.
  assert.equal(multiplyInts(3, 2 ** 63), 3n << 63n);
});

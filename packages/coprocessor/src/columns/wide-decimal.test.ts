/** The operations on the words of vectors against the general ones of the `datum` package. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { ByteSink } from '@tessera/datum/byte-sink';
import { ByteSource } from '@tessera/datum/byte-source';
import { Decimal } from '@tessera/datum/decimal';
import { addDecimals } from '@tessera/datum/decimal-arithmetic';
import { parseDecimal } from '@tessera/datum/decimal-conversion';
import { DecimalDecoder } from './stored-decimal.ts';
import { Vector } from './vector.ts';
import { accumulateWide, compareWide } from './wide-decimal.ts';

/** Returns a function that draws the stored values of one column. Runs of 0 and 9 cause carries and empty words. */
function drawColumn(prng: Prng): () => Uint8Array {
  const length = prng.int(1, 66);
  const decimal = prng.int(0, Math.min(length, 31));
  const signs = prng.pick([[''], ['-'], ['', '-']]);
  const digits = (count: number): string => {
    const alphabet = prng.pick(['0', '9', '09', '0123456789']);
    return Array.from({ length: count }, () => prng.pick([...alphabet])).join('');
  };
  return () => {
    const text = `${prng.pick(signs)}0${digits(prng.int(0, length - decimal + 1))}.${digits(decimal)}`;
    const sink = new ByteSink();
    parseDecimal(text)?.value.writeAs({ length, decimal }, sink);
    return sink.take();
  };
}

const read = (bytes: Uint8Array): Decimal => Decimal.read(new ByteSource(bytes));

test('wide decimals: decoding gives the words of the general decoder, and declines what that rejects', () => {
  const prng = new Prng(1);
  const vector = new Vector('Decimal', 2);
  const general = new Vector('Decimal', 2);
  const decoder = new DecimalDecoder();
  let decoded = 0;
  for (let i = 0; i < 6000; i++) {
    const bytes = drawColumn(prng)();
    if (prng.chance(0.3)) bytes[prng.int(0, bytes.length)] = prng.int(0, 256);
    const end = prng.chance(0.05) ? bytes.length - 1 : bytes.length;
    if (!decoder.decode(vector, 1, bytes, 0, end)) continue;
    general.set(1, read(bytes.subarray(0, end)));
    assert.deepEqual(vector.get(1), general.get(1));
    // Keys and orders depend on the form of a value.
    for (const part of ['states', 'numbers', 'extras'] as const) assert.equal(vector[part][1], general[part][1], part);
    decoded++;
  }
  assert.ok(decoded > 4000, `${decoded} values were decoded`);
});

test('wide decimals: orders and sums are those of the general arithmetic', () => {
  const prng = new Prng(2);
  const [values, sums] = [new Vector('Decimal', 2), new Vector('Decimal', 2)];
  let [compared, added] = [0, 0];
  for (let column = 0; column < 300; column++) {
    const draw = drawColumn(prng);
    let [sum, last] = [Decimal.zero, Decimal.zero];
    for (let i = 0; i < 30; i++) {
      const value = read(draw());
      values.set(0, last);
      values.set(1, value);
      const order = compareWide(values, 0, values, 1);
      if (order !== undefined) compared++;
      assert.ok(order === undefined || Math.sign(order) === Math.sign(last.compare(value)), `${last} and ${value}`);
      sums.set(1, sum);
      const expected = addDecimals(sum, value).value;
      const isAdded = accumulateWide(sums, 1, values, 1);
      assert.deepEqual(sums.get(1), isAdded ? expected : sum, `${sum} + ${value}`);
      if (isAdded) added++;
      [sum, last] = [expected, value];
    }
  }
  assert.ok(compared > 1000 && added > 2000, `${compared} comparisons and ${added} sums`);
});

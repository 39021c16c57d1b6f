/** The loops that read words, against single bytes and Node's decoder. A small buffer has no view, and a large one has. */
import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import { test } from 'node:test';
import { concatBytes, Prng, utf8 } from '@tessera/base';
import { copyRange } from './byte-sink.ts';
import { asciiEnd, checkUtf8, countCharacters } from './utf8.ts';
import { forgetWordViews, VIEWED_BYTES_MIN, wordViewOf } from './word-view.ts';

const VALID = [
  'a',
  'abcd',
  '\0',
  '\x7f',
  '\x80',
  '\u07ff',
  '\u1000',
  '\ucfff',
  '\uffff',
  '\u0800',
  '\ud7ff',
  '\u{10ffff}',
].map(utf8);
const INVALID = [
  '80',
  'c0af',
  'c1bf',
  'c2',
  'c241',
  'e09fbf',
  'e4b8',
  'e4b841',
  'eda080',
  'f08fbfbf',
  'f4908080',
  'ff',
].map((hex) => Buffer.from(hex, 'hex'));

/** Places a string among random bytes, often at an end of the buffer. */
function placed(text: Uint8Array, prng: Prng): { bytes: Uint8Array; start: number; end: number } {
  const spare = prng.pick([9, VIEWED_BYTES_MIN, VIEWED_BYTES_MIN]);
  const bytes = prng.fill(new Uint8Array(3 + spare + text.length)).subarray(3);
  const start = prng.pick([0, spare, spare - prng.int(0, 4), prng.int(0, spare)]);
  bytes.set(text, start);
  return { bytes, start, end: start + text.length };
}

test('word views: UTF-8 is checked and counted as by the native decoder', () => {
  const prng = new Prng(1);
  for (let round = 0; round < 5000; round++) {
    const parts = VALID.slice(0, prng.pick([4, 6, 9, 9, VALID.length]));
    const draw = (): Uint8Array => prng.pick(prng.chance(0.03) ? INVALID : parts);
    const text = concatBytes(...Array.from({ length: prng.int(0, prng.pick([4, 12, 70])) }, draw));
    const { bytes, start, end } = placed(text, prng);
    const shown = Buffer.from(text).toString('hex');
    const other = text.findIndex((byte) => byte >= 0x80);
    assert.equal(asciiEnd(bytes, start, end), other < 0 ? end : start + other, shown);
    if (isUtf8(text)) {
      const count = [...Buffer.from(text).toString()].length;
      assert.deepEqual([checkUtf8(bytes, start, end), countCharacters(bytes, start, end)], [count, count], shown);
      continue;
    }
    let valid = text.length;
    while (!isUtf8(text.subarray(0, valid))) valid--;
    assert.throws(() => checkUtf8(bytes, start, end), new RegExp(`valid_up_to: ${valid},`), shown);
  }
});

test('word views: a copy of any length changes only its range', () => {
  const prng = new Prng(2);
  for (let round = 0; round < 2000; round++) {
    const text = prng.fill(new Uint8Array(round % 150));
    const [source, target] = [placed(text, prng), placed(new Uint8Array(text.length), prng)];
    const expected = target.bytes.slice();
    expected.set(text, target.start);
    copyRange(source.bytes, source.start, source.end, target.bytes, target.start);
    assert.deepEqual(target.bytes, expected);
  }
});

test('word views: each buffer gets its own view, which is reused until it is forgotten', () => {
  const prng = new Prng(3);
  const buffers = Array.from({ length: 20 }, (_, i) => new Uint8Array(VIEWED_BYTES_MIN).fill(i));
  for (let round = 0; round < 1000; round++) {
    const bytes = prng.pick(buffers);
    const view = wordViewOf(bytes);
    assert.equal(view?.getUint8(0), bytes[0]);
    const forgets = prng.chance(0.02);
    if (forgets) forgetWordViews();
    assert.equal(wordViewOf(bytes) === view, !forgets);
  }
});

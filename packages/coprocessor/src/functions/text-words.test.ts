/** The string functions that read words or tables, against plain mappings and Node's search. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { Budget, complete } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { lowerGb18030, upperGbk } from '@tessera/datum/charset-case';
import { Span } from '@tessera/datum/span';
import { lowerCase, upperCase } from '@tessera/datum/unicode';
import { VIEWED_BYTES_MIN } from '@tessera/datum/word-view';
import { indexOf } from '../data/substring-search.ts';
import { writeAsciiCase, writeCase } from './letter-case.ts';

/** Places a string in a buffer that may have a view, often at one of its ends. */
function placed(text: Uint8Array, prng: Prng): Span {
  const spare = prng.pick([3, VIEWED_BYTES_MIN, VIEWED_BYTES_MIN]);
  const bytes = new Uint8Array(spare + text.length).fill(prng.pick([0x61, 0x80, 0]));
  const start = prng.pick([0, spare, prng.int(0, spare)]);
  bytes.set(text, start);
  return new Span(bytes, start, start + text.length);
}

/** They include the letters whose other case has another width in UTF-8. */
const LETTERS = [...'\0@AZ[`az{\x7fäÄßÿıİſȺⱥɐⱯиИ\u07ff\u0800K中\u{10400}\u{10428}'];

test('letter case: a string has the mapped characters, whatever their widths and the space in the sink', () => {
  const prng = new Prng(1);
  for (let round = 0; round < 3000; round++) {
    const isAscii = prng.chance(0.3);
    const draw = (): number =>
      isAscii ? prng.int(0, 0x80) : prng.chance(0.2) ? prng.int(0, 0x900) : (prng.pick(LETTERS).codePointAt(0) ?? 0);
    const codes = Array.from({ length: prng.int(0, prng.pick([10, 10, 80, 1500])) }, draw);
    const map = prng.pick(isAscii ? [upperCase, lowerCase] : [upperCase, lowerCase, upperGbk, lowerGb18030]);
    const text = placed(utf8(String.fromCodePoint(...codes)), prng);
    const prefix = 'x'.repeat(prng.int(0, 4));
    const out = new ByteSink(prng.pick([5, 64, VIEWED_BYTES_MIN])).text(prefix);
    if (isAscii) writeAsciiCase(text, map === upperCase, out);
    else complete(writeCase(text, map, out, new Budget()));
    assert.equal(out.toString(), prefix + String.fromCodePoint(...codes.map((code) => map(code))));
  }
});

test('substring search: the first occurrence is that of the native search', () => {
  const prng = new Prng(2);
  const units = [0, 1, 0x60, 0x61, 0x7f, 0x80, 0x81, 0xff];
  const draw = (length: number): Uint8Array => Uint8Array.from({ length }, () => prng.pick(units));
  for (let round = 0; round < 5000; round++) {
    const [text, needle] = [draw(prng.int(0, prng.pick([12, 60, 400]))), draw(prng.int(1, 4))];
    const span = placed(text, prng);
    const from = prng.int(0, Math.min(5, text.length + 1));
    const found = Buffer.from(text).indexOf(needle, from);
    assert.equal(indexOf(span, placed(needle, prng), span.start + from), found < 0 ? -1 : span.start + found);
  }
});

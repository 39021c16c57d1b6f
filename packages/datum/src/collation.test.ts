import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import { test } from 'node:test';
import { compareBytes, concatBytes, Prng, toHex, utf8 } from '@tessera/base';
import { ByteSink } from './byte-sink.ts';
import { CollationKey, collationOf } from './collation.ts';
import { FieldType } from './field-type.ts';
import { checkUtf8 } from './utf8.ts';

/** Letters that differ in case or accent, expand, are ignored or are beyond the tables, and then invalid sequences. */
const CHARACTERS = [...'aAsS  \0\t\u00e4\u00c4\u00df\u0301\u043f\u041f\u20ac\u4e2d\u6587\ufdfa\u{1f600}\u{1f601}'].map(
  utf8,
);
const INVALID = [[0xc3], [0x80], [0xc1, 0xbf], [0xe4, 0xb8], [0xed, 0xa0, 0x80], [0xf5]].map((bytes) =>
  Uint8Array.from(bytes),
);

function drawText(prng: Prng): Uint8Array {
  return concatBytes(
    ...Array.from({ length: prng.int(0, 5) }, () => prng.pick(prng.chance(0.04) ? INVALID : CHARACTERS)),
  );
}

test('collation: strings compare like their keys', () => {
  const prng = new Prng(1);
  for (const collate of [-45, -224, -255, -87, -28, -46, -248, -249]) {
    const collation = collationOf(new FieldType({ type: 253, collate }));
    const keyOf = (text: Uint8Array): Uint8Array => {
      const key = new CollationKey();
      collation.buildKey(text, 0, text.length, key, false);
      return key.bytes.slice(key.start, key.end);
    };
    for (let i = 0; i < 5000; i++) {
      const prefix = drawText(prng);
      const [a, b] = [concatBytes(prefix, drawText(prng)), concatBytes(prefix, drawText(prng))];
      const order = collation.compare(a, 0, a.length, b, 0, b.length);
      assert.equal(
        Math.sign(order),
        Math.sign(compareBytes(keyOf(a), keyOf(b))),
        `${collate}: ${toHex(a)} and ${toHex(b)}`,
      );
    }
  }
});

test('UTF-8: characters are counted and written, and invalid strings are rejected', () => {
  const prng = new Prng(2);
  for (let i = 0; i < 5000; i++) {
    const text = concatBytes(drawText(prng), utf8('a\u00e4\u4e2d'.repeat(prng.pick([0, 30]))), drawText(prng));
    const count = (): number => checkUtf8(concatBytes(text, Uint8Array.of(0x80)), 0, text.length);
    if (!isUtf8(text)) {
      assert.throws(count, /Utf8Error/);
      continue;
    }
    const characters = [...Buffer.from(text).toString()];
    assert.equal(count(), characters.length);
    const sink = new ByteSink();
    for (const character of characters) sink.character(character.codePointAt(0) as number);
    assert.deepEqual(sink.take(), text);
  }
});

test('collation: a key is the keys of its characters, whether they are new or known', () => {
  const prng = new Prng(3);
  const key = new CollationKey();
  for (const collate of [-45, -224, -255, -87, -28]) {
    const collation = collationOf(new FieldType({ type: 253, collate }));
    const keyOf = (text: Uint8Array): Uint8Array => {
      collation.buildKey(text, 0, text.length, key, false);
      return key.bytes.slice(key.start, key.end);
    };
    for (let i = 0; i < 300; i++) {
      const draw = (): Uint8Array => utf8(String.fromCodePoint(prng.int(0x21, prng.pick([0x80, 0x800, 0xd800]))));
      const characters = Array.from({ length: prng.int(0, 60) }, draw);
      const expected = concatBytes(...characters.map(keyOf));
      assert.deepEqual(keyOf(concatBytes(...characters)), expected, `${collate}: ${toHex(concatBytes(...characters))}`);
    }
  }
});

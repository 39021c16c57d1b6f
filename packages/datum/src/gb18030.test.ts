import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import * as fc from 'fast-check';
import { lowerGb18030, upperGb18030 } from './charset-case.ts';
import { collationOf } from './collation.ts';
import { ColumnType, FieldType } from './field-type.ts';
import { decodeGb18030, encodeGb18030, gb18030Code } from './gb18030.ts';
import { orderOf } from './order.ts';

test('gb18030: characters have their standard codes, except where TiKV differs', () => {
  const codes = { 中: 0xd6d0, '€': 0xa2e3, ḿ: 0xa8bc, ǹ: 0xa8bf, 䦃: 0xfe89, a: 0x61, '\ue7c7': 0x8135f437 };
  for (const [character, code] of Object.entries(codes)) {
    assert.equal(gb18030Code(character.codePointAt(0) as number), code, character);
  }
  assert.equal(gb18030Code(0xe5e5), 0xa3a0);
  assert.equal(gb18030Code(0x1_0000), 0x90308130);
  assert.equal(gb18030Code(0x10_ffff), 0xe3329a35);
});

test('gb18030: every string round-trips, and invalid bytes are rejected', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      assert.equal(decodeGb18030(encodeGb18030(text)), text);
    }),
  );
  const all = Array.from({ length: 0x1_0000 - 0x800 }, (_, i) => String.fromCharCode(i < 0xd800 ? i : i + 0x800));
  assert.equal(decodeGb18030(encodeGb18030(all.join(''))), all.join(''));
  for (const wrong of [[0x80], [0xff], [0x81], [0x81, 0x7f], [0x81, 0x30, 0x81]]) {
    assert.equal(decodeGb18030(Uint8Array.from(wrong)), undefined);
  }
});

test('gb18030_bin: orders by numeric code and ignores trailing spaces', () => {
  const compare = orderOf(new FieldType({ type: ColumnType.VarChar, collate: -249 }));
  const sorted = ['', 'a', 'b', 'ḿ', '中', '中a', '\ue7c7', '😀'];
  for (const [i, text] of sorted.entries()) {
    assert.equal(compare(utf8(text), utf8(`${text}  `)), 0);
    for (const other of sorted.slice(i + 1)) assert.ok(compare(utf8(text), utf8(other)) < 0, `${text} ${other}`);
  }
});

test('gb18030_chinese_ci: Chinese characters sort last by pinyin, and letter case is ignored', () => {
  const chinese = collationOf(new FieldType({ type: ColumnType.VarChar, collate: -248 }));
  const keys = {
    中: 'ffa09bc1',
    䦃: 'ffa09e8a',
    '€': 'a2e3',
    '\ue7c7': 'ff001d21',
    ḿ: 'ff001d20',
    ǹ: 'ff000154',
    a: '41',
  };
  for (const [text, key] of Object.entries(keys))
    assert.equal(Buffer.from(chinese.sortKey(utf8(text))).toString('hex'), key);
  const compare = orderOf(new FieldType({ type: ColumnType.VarChar, collate: -248 }));
  const sorted = ['', 'A', 'b', '€', 'ǹ', '啊', '北京', '上海', '重庆', '蓙'];
  for (const [i, text] of sorted.entries()) {
    assert.equal(compare(utf8(text), utf8(`${text.toLowerCase()} `)), 0);
    for (const other of sorted.slice(i + 1)) assert.ok(compare(utf8(text), utf8(other)) < 0, `${text} ${other}`);
  }
  assert.ok(chinese.likeClass(0x61) === chinese.likeClass(0x41) && chinese.likeClass(0x61) !== chinese.likeClass(0x62));
});

test('gb18030: letters without a case mapping are unchanged', () => {
  const cases = [
    ...(['aA', 'ßß', 'ıI', 'ᾀᾈ', 'ᾳᾼ', 'µµ', 'ςς', 'ꙡꙡ', 'აა'] as const).map((pair) => [upperGb18030, pair] as const),
    ...(['Aa', 'ẞß', 'İi', 'ᾈᾀ', 'µμ', 'ςσ', 'ϐβ', 'ꙠꙠ', 'ჇჇ'] as const).map((pair) => [lowerGb18030, pair] as const),
  ];
  for (const [change, pair] of cases) {
    const [from = '', to] = Array.from(pair);
    assert.equal(String.fromCodePoint(change(from.codePointAt(0) as number)), to, `${change.name} ${from}`);
  }
});

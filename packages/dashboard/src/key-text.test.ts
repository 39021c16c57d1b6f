/** Tests how the console displays keys and values: distinct bytes look distinct, and editing text is lossless. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { format, isText, parse, show } from '../app/key-text.ts';

const hex = (text: string): string => Buffer.from(text).toString('hex').toUpperCase();

test('console: keys and values with byte order marks, NUL and line endings round-trip', () => {
  const values = [
    'plain',
    '\ufeffsaved by a spreadsheet',
    'a\0b',
    'a\r\nb',
    'a\nb',
    '\u202ebackwards',
    '\\x00',
    '<b>',
    '',
  ];
  for (const value of values.map(hex)) {
    for (const encoding of ['text', 'escaped', 'hex'] as const) {
      if (encoding === 'text' && !isText(value)) continue;
      assert.equal(parse(format(value, encoding), encoding), value, `${value} as ${encoding}`);
    }
  }
  // A textarea normalizes line endings, so CRLF cannot be edited as text.
  assert.equal(isText(hex('a\r\nb')), false);
  assert.equal(new Set(values.map((value) => show(hex(value)))).size, values.length);
});

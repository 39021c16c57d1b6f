/** Tests how the console displays keys and values: distinct bytes look distinct, and editing text is lossless. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { format, isText, parse, show, showBoundary, toBoundary } from '../app/key-text.ts';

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

test("console: a region boundary has the names of TiDB's table and index, but only in their keyspace", () => {
  const tidb = new Map([[112, { id: 112, name: 'shop.orders/p0', indexes: { 2: 'by_customer_and_city' } }]]);
  const key = '7480000000000000705F698000000000000002038000000000000007';
  const shown = (prefix: string, keyspace?: string): string =>
    showBoundary(toBoundary(prefix + key), { keyspace, own: new Map(), tidb });
  assert.equal(shown(''), 'table shop.orders/p0 index by_customer_and_city (7)');
  assert.equal(shown('78000003', '3'), 'keyspace 3: table shop.orders/p0 index by_customer_and_city (7)');
  assert.equal(shown('78000004', '3'), 'keyspace 4: table 112 index 2 (7)');
});

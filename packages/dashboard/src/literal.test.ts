/** Tests the notation of keys and values: what the console shows, it reads back unchanged. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatLiteral, LiteralError, parseKeyLiteral, parseLiteral } from '../app/literal.ts';

const text = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.string({ unit: fc.constantFrom(...' \n\r\\"\'u{}$\u00a0\ud800') }),
  fc.constantFrom('__proto__', '$date'),
);
const date = fc.date({ noInvalidDate: true });
const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(text, fc.double(), fc.bigInt(), fc.boolean(), fc.constantFrom(null, undefined), date, fc.uint8Array()),
    date.map((one) => one.toTemporalInstant()),
    date.map((one) => one.toTemporalInstant().toZonedDateTimeISO('UTC').toPlainDate()),
    fc.array(tie('value'), { maxLength: 4 }),
    fc.array(tie('value'), { maxLength: 4 }).map((items) => new Set(items)),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 4 }).map((pairs) => new Map(pairs)),
    fc.array(fc.tuple(text, tie('value')), { maxLength: 4 }).map(Object.fromEntries),
  ),
}));

test('literal: every value is read back from its text, on one line or indented', async () => {
  await fc.assert(
    fc.property(value, fc.constantFrom(undefined, ''), (one, indent) => {
      const parsed = parseLiteral(formatLiteral(one, indent));
      assert.deepEqual(parsed, one);
      assert.equal(formatLiteral(parsed), formatLiteral(one));
    }),
    { numRuns: 500, seed: 1 },
  );
});

test('literal: a text that is invalid, or would be changed by parsing, is rejected', () => {
  const invalid = ['', 'ada', '[1 2]', '[1', '"a', '"\\q"', '"\\u{110000}"', '1 1', '0xF', '007', '1e999', 'Map([1])'];
  const lossy = ['9007199254740993', '{a: 1, a: 2}', 'Date(2030-02-30T00:00Z)', 'Date(2030-01-31T12:00)'];
  for (const one of [
    ...invalid,
    ...lossy,
    'PlainDate(2030-02-30)',
    'PlainDate(2030-01-31T23:00:00)',
    '['.repeat(100_000),
  ]) {
    assert.throws(() => parseLiteral(one), LiteralError, one.slice(0, 40));
  }
});

test('literal: a key may name its app, and may be written as in JavaScript', () => {
  assert.deepEqual(parseKeyLiteral(' "shop" : [\'a\', 5n,] '), { app: 'shop', parts: ['a', 5n] });
  assert.deepEqual(parseKeyLiteral('"a"'), { app: undefined, parts: ['a'] });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from './bytes.ts';
import { parseRequestJson } from './request-json.ts';

const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);

test('request JSON: nesting and the number of values are limited', () => {
  assert.ok(Array.isArray(parseRequestJson(utf8(`[${nested(99)},${nested(99)}]`))));
  assert.throws(() => parseRequestJson(utf8(nested(101))), /limit of 100 levels of nesting/);
  assert.throws(() => parseRequestJson(utf8(`[${'0,'.repeat(1 << 20)}0]`)), /limit of 1048576 values/);
});

test('request JSON: brackets in strings do not count', () => {
  const value = { text: `"${'['.repeat(200)}\\` };
  assert.deepEqual(parseRequestJson(utf8(JSON.stringify(value))), value);
});

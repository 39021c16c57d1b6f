import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nameHint } from './nearest.ts';

test('nameHint: suggests the nearest name, and otherwise lists the valid ones', () => {
  assert.equal(nameHint('nmae', ['id', 'name'], 'columns'), 'did you mean "name"?');
  assert.equal(nameHint('colour', ['id', 'name', 'id'], 'columns'), 'the columns are id, name');
  assert.equal(nameHint('colour', [], 'columns'), 'there are no columns');
  assert.equal(nameHint(undefined as never, ['id'], 'columns'), 'the columns are id');
});

test('nameHint: does not compare very long names', () => {
  const long = 'a'.repeat(2000);
  assert.match(nameHint(`${long}b`, [long], 'rules'), /^the rules are/);
});

test('nameHint: shortens a long list', () => {
  const names = Array.from({ length: 1000 }, (_, i) => `t${i}`);
  assert.match(nameHint('orders', names, 'tables'), /^the tables are t0, .*, t29 and 970 more$/);
});

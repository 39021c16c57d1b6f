import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import * as fc from 'fast-check';
import { Budget, complete } from './budget.ts';
import type { Json } from './json.ts';
import { withChild } from './json-build.ts';
import { parseJsonText } from './json-parse.ts';
import { Span } from './span.ts';

const jsonOf = (value: unknown): Json => complete(parseJsonText(new Span(utf8(JSON.stringify(value))), new Budget()));
const keys = fc.constantFrom('', 'a', 'ab', 'b', 'long key', 'é');
const values = fc.constantFrom<unknown>(null, true, false, 1, -0.5, '', 'text', 'x'.repeat(200), [], [1, [null]], {
  a: {},
});
const changes = fc.option(values, { nil: undefined, freq: 3 });

function check(parent: unknown, place: Span | number, value: unknown, expected: unknown): void {
  const changed = withChild(jsonOf(parent), place, value === undefined ? undefined : jsonOf(value), new Budget());
  assert.deepEqual([changed.type, changed.value], [jsonOf(expected).type, jsonOf(expected).value]);
}

test('withChild: gives the bytes of an object that is built with the change', async () => {
  const property = fc.property(fc.dictionary(keys, values), keys, changes, (object, key, value) =>
    check(object, new Span(utf8(key)), value, { ...object, [key]: value }),
  );
  await fc.assert(property, { numRuns: 2000, seed: 1 });
});

test('withChild: gives the bytes of an array that is built with the change', async () => {
  const property = fc.property(fc.array(values, { maxLength: 5 }), fc.nat(6), changes, (array, index, value) =>
    check(array, index, value, value === undefined ? array.toSpliced(index, 1) : array.toSpliced(index, 1, value)),
  );
  await fc.assert(property, { numRuns: 2000, seed: 1 });
});

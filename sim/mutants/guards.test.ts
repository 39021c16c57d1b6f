import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { GUARDS, originalOf } from './guards.ts';

test('guards: each edit marks one expression, and its text occurs once in the product', () => {
  const sources = globSync(`${import.meta.dirname}/../../packages/*/src/**/*.ts`)
    .filter((path) => !path.endsWith('.test.ts'))
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n');
  const stale = GUARDS.filter(({ edits }) =>
    edits.some((edit) => !/^[^«»]*«[^«»]+»[^«»]*$/.test(edit[0]) || sources.split(originalOf(edit)).length !== 2),
  );
  assert.deepEqual(
    stale.map(({ name }) => name),
    [],
  );
});

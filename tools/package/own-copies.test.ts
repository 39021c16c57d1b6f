import assert from 'node:assert/strict';
import { test } from 'node:test';
import { transformSync } from 'esbuild';
import { filesMatching, readText } from '../house.ts';
import { checkOwnCopies } from './own-copies.ts';

test('own copies: no copied function of the coprocessor refers to its module', () => {
  const users = filesMatching('packages/coprocessor/src/**/*.ts')
    .map(readText)
    .filter((text) => text.includes('ownCopies('));
  assert.ok(users.length > 0);
  for (const text of users)
    assert.equal(checkOwnCopies(transformSync(text, { loader: 'ts' }).code), text.split('ownCopies(').length - 1);
});

test('own copies: a constant or a helper from outside the function is rejected', () => {
  const module = (body: string): string => `const NULL=1;function loop2(a){${body}}const loopOf=ownCopies(loop2);`;
  assert.equal(checkOwnCopies(module('const {NULL}=a;return Math.min(NULL,a.size)')), 1);
  assert.throws(() => checkOwnCopies(module('if(a.rare){return NULL}')), /loop2 .* cannot refer to NULL$/);
  assert.throws(() => checkOwnCopies(module('return __name(a,"a")')), /cannot refer to __name$/);
  assert.throws(() => checkOwnCopies('const loop=()=>1,loopOf=ownCopies(loop);'), /needs a function declaration/);
});

import assert from 'node:assert/strict';
import test from 'node:test';
import { circlesOf, layerViolations } from './circles.ts';

const file = (name: string, ...imports: string[]) => ({
  path: `packages/a/src/${name}.ts`,
  text: imports.map((target) => `import { x } from '${target}';\n`).join(''),
});
const paths = (...names: string[]) => names.map((name) => `packages/a/src/${name}.ts`);

test('circles: files that reach each other are one circle, whatever leads in and out', () => {
  const files = [
    file('a', './b.ts', '@tessera/base'),
    file('b', './wing/c.ts', './out.ts'),
    file('wing/c', '../a.ts'),
    file('in', './a.ts'),
    file('out'),
  ];
  assert.deepEqual(circlesOf(files), [paths('a', 'b', 'wing/c')]);
});

test('circles: two ways to the same file are none', () => {
  assert.deepEqual(circlesOf([file('a', './b.ts', './c.ts'), file('b', './d.ts'), file('c', './d.ts'), file('d')]), []);
});

test('circles: an import of a type counts', () => {
  const typed = { path: 'packages/a/src/b.ts', text: "import type { A } from './a.ts';\n" };
  assert.deepEqual(circlesOf([file('a', './b.ts'), typed]), [paths('a', 'b')]);
});

test('layers: a folder imports only from itself and from lower folders', () => {
  const check = (...files: ReturnType<typeof file>[]) => layerViolations(files, { a: ['low', 'high'] });
  assert.deepEqual(check(file('top', './high/b.ts'), file('high/b', '../low/c.ts'), file('low/c', './d.ts')), []);
  assert.match(check(file('low/c', '../high/b.ts')).join(), /low\/c.ts: imports .*high\/b.ts/);
  assert.match(check(file('high/b', '../top.ts')).join(), /higher layer/);
  assert.match(check(file('new/e')).join(), /has no layer/);
});

test('layers: a file belongs to the longest listed path, which may be a nested folder or a file', () => {
  const check = (...files: ReturnType<typeof file>[]) =>
    layerViolations(files, { a: ['ports.ts', 'core/low', 'core', 'extras/one'] });
  assert.deepEqual(check(file('extras/one/a', '../../core/b.ts'), file('core/b', './low/c.ts', '../ports.ts')), []);
  assert.match(check(file('core/low/c', '../b.ts')).join(), /higher layer/);
  assert.match(check(file('ports', './core/low/c.ts')).join(), /higher layer/);
  assert.match(check(file('extras/two/d')).join(), /has no layer/);
});

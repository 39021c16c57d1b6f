import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { SOURCE_INDEX_FILE, sourceOf } from '@tessera/env/source-index';
import { build } from 'esbuild';
import { restoreConstants } from './constants.ts';
import { replaceSourceMaps } from './source-index.ts';
import { readSourceMaps } from './source-map.ts';

test('source index: a position in a minified bundle maps to its source file and line', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'tessera sources-'));
  t.after(() => rmSync(root, { recursive: true }));
  const [sources, outdir] = [join(root, 'packages/a/src'), join(root, 'dist')];
  mkdirSync(sources, { recursive: true });
  writeFileSync(join(sources, 'inner.ts'), '// A comment.\n\nexport const inner = (): Error => new Error();\n');
  writeFileSync(
    join(sources, 'outer.ts'),
    "import { inner } from './inner.ts';\nexport function outer(): Error {\n  const e = inner();\n  return e;\n}\n",
  );
  writeFileSync(join(root, 'package.json'), '{ "type": "module" }');
  const entryPoints = [join(sources, 'outer.ts')];
  await build({ entryPoints, outdir, bundle: true, format: 'esm', minifyWhitespace: true, sourcemap: 'external' });
  const maps = readSourceMaps(outdir);
  restoreConstants(outdir, maps);
  replaceSourceMaps(outdir, maps);
  assert.deepEqual(readdirSync(outdir).sort(), ['outer.js', SOURCE_INDEX_FILE]);

  const url = pathToFileURL(join(outdir, 'outer.js')).href;
  const { outer } = (await import(url)) as { outer(): Error };
  const frames = [...(outer().stack ?? '').matchAll(/outer\.js:(\d+):(\d+)/g)];
  assert.deepEqual(
    frames.map(([, line, column]) => sourceOf(url, Number(line), Number(column))),
    [
      { file: 'packages/a/src/inner.ts', line: 3 },
      { file: 'packages/a/src/outer.ts', line: 3 },
    ],
  );
  for (const file of [join(outdir, 'other.js'), join(root, 'plain.js'), 'node:fs']) {
    assert.deepEqual(sourceOf(file, 7, 1), { file, line: 7 });
  }
});

test('constants: a bundle declares our constants and classes as such, and leaves every other variable', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'tessera sources-'));
  t.after(() => rmSync(root, { recursive: true }));
  const [sources, library, outdir] = [join(root, 'packages/a/src'), join(root, 'node_modules/b'), join(root, 'dist')];
  for (const folder of [sources, library]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(library, 'index.js'), 'export const borrowed = [1];\n');
  const lines = [
    "import { borrowed } from 'b';",
    'const [first, second] = borrowed;',
    'export const limit = first + 1;',
    'let count = 0;',
    'export abstract class Base {}',
    'export const next = async () => { using none = second; return ++count + limit; };',
  ];
  writeFileSync(join(sources, 'main.ts'), lines.join('\n'));
  const options = {
    bundle: true,
    format: 'esm',
    minifyWhitespace: true,
    sourcemap: 'external',
    target: 'node22',
  } as const;
  await build({ ...options, entryPoints: [join(sources, 'main.ts')], outdir });
  restoreConstants(outdir, readSourceMaps(outdir));
  const text = readFileSync(join(outdir, 'main.js'), 'utf8');
  assert.deepEqual(text.match(/const(?:\[| \w+=)/g)?.slice(0, 4), [
    'const[',
    'const limit=',
    'const Base=',
    'const next=',
  ]);
  for (const name of ['borrowed', 'count', '_stack']) assert.ok(text.includes(`var ${name}=`), name);
  const { next } = await import(`data:text/javascript,${encodeURIComponent(text)}`);
  assert.equal(await next(), 3);
});

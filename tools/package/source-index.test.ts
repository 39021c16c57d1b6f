import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { SOURCE_INDEX_FILE, sourceOf } from '@tessera/env/source-index';
import { build } from 'esbuild';
import { replaceSourceMaps } from './source-index.ts';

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
  replaceSourceMaps(outdir);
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

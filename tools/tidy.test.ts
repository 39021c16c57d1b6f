import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { ROOT, readText } from './house.ts';
import { compatibilityProblems, fileProblems, lockFileProblems, tidyProblems } from './tidy.ts';

const OPENING = '/** What it is. */\n';

describe('rules', () => {
  const broken: readonly [name: string, path: string, text: string][] = [
    ['no opening comment', 'packages/x/src/a.ts', "import { y } from './y.ts';\n"],
    ['unfinished work', 'packages/x/src/a.ts', `${OPENING}// ${'TO'}${'DO'} later\n`],
    ['a drawer for everything', 'packages/x/src/utils.ts', OPENING],
    ['a drawer in the name', 'packages/x/src/key-util.ts', OPENING],
    ['ambient randomness', 'packages/x/src/a.ts', `${OPENING}const x = Math.${'random'}();\n`],
    ['a detour to ambient things', 'packages/x/src/a.ts', `${OPENING}const x = global${'This'}.Date;\n`],
    ['locale order', 'packages/x/src/a.ts', `${OPENING}a.locale${'Compare'}(b);\n`],
    ['a paraphrase of a standard term', 'packages/x/src/a.ts', `${OPENING}// The store starts a${'new'}.\n`],
    ['a paraphrase in a test', 'tests/a.test.ts', `${OPENING}// The store starts a${'new'}.\n`],
    ['a fragment as a doc comment', 'packages/x/src/a.ts', `${OPENING}/** ${'Of'} a user. */\n`],
    ['silenced types', 'tools/a.ts', `${OPENING}// @ts-${'ignore'}\n`],
    ['the address of a registry', 'tools/a.ts', `${OPENING}// https://${'registry'}.example.org\n`],
    ['a section of a page that has none', 'tools/a.ts', `${OPENING}// As ${'DESIGN'}.md section 2 says.\n`],
    ['a fact by its number', 'packages/x/DESIGN.md', `${OPENING}Region errors (${'facts'} 6.1).\n`],
    ['a page that is not here', 'tools/a.ts', `${OPENING}// See notes/${'missing'}.md.\n`],
  ];
  for (const [name, path, text] of broken) {
    test(`refused: ${name}`, () => assert.equal(fileProblems(path, text).length, 1, String(fileProblems(path, text))));
  }

  test('fine: opening comment, a long file, tests without a comment, randomness in tools', () => {
    assert.deepEqual(fileProblems('packages/x/src/a.ts', `${OPENING}${'x();\n\n// why\n'.repeat(1000)}`), []);
    assert.deepEqual(fileProblems('packages/x/src/a.test.ts', 'x();\n'.repeat(600)), []);
    assert.deepEqual(fileProblems('tools/a.ts', `#!/usr/bin/env node\nMath.${'random'}();\n`), []);
    assert.deepEqual(fileProblems('packages/x/src/utility-of-it.ts', OPENING), []);
  });

  test('fine: pages of this repository, or that a build writes, sections of an RFC, pages of others by their address', () => {
    const text = `${OPENING}// docs/README.md, dist-api/index.md, RFC 9113 section 5.2, two facts; github.com/lz4/lz4, doc/lz4_Block_format.md\n`;
    assert.deepEqual(fileProblems('packages/x/src/a.ts', text), []);
  });

  test('a lock file names no registry', () => {
    assert.deepEqual(lockFileProblems('"resolved": "packages/base"'), []);
    assert.equal(lockFileProblems(`"resolved": "https:${'//'}example.org/x.tgz"`).length, 1);
  });
});

describe('linter', () => {
  const ambient = `${OPENING}
import { readFileSync } from 'node:fs';
import { createHash, randomBytes } from 'node:crypto';
export const all = [Date.now(), performance.now(), process.pid, setTimeout, readFileSync, createHash, randomBytes];
`;
  const allowed = ['packages/env/src/node/a.ts', 'packages/cli/src/a.ts', 'packages/store/src/a.test.ts', 'tools/a.ts'];
  const refused = 'packages/store/src/a.ts';

  test('ambient time, files, randomness and the process are refused in packages, but where the world is touched', () => {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-tidy-'));
    const config = JSON.parse(readText('biome.json')) as Record<string, unknown>;
    writeFileSync(join(directory, 'biome.json'), JSON.stringify({ ...config, vcs: { enabled: false } }));
    for (const path of [refused, ...allowed]) {
      mkdirSync(join(directory, dirname(path)), { recursive: true });
      writeFileSync(join(directory, path), ambient);
    }
    const biome = join(ROOT, 'node_modules/.bin/biome');
    const { stdout } = spawnSync(biome, ['lint', '--reporter=github'], { cwd: directory, encoding: 'utf8' });
    rmSync(directory, { recursive: true });
    const found = stdout.split('\n').filter((line) => line.includes('noRestricted'));
    assert.deepEqual(
      found.filter((line) => !line.includes(`/${refused},`)),
      [],
    );
    // Date, performance, process, setTimeout; node:fs and randomBytes, but not createHash.
    assert.equal(found.filter((line) => line.includes('noRestrictedGlobals')).length, 4, stdout);
    assert.equal(found.filter((line) => line.includes('noRestrictedImports')).length, 2, stdout);
  });
});

test('the house: is tidy', () => {
  assert.deepEqual(tidyProblems(), []);
});

test('tidy: release numbers appear only in the list of changes, whose entries are all in use', () => {
  const problemsOf = (line: string) => fileProblems('packages/pd/src/a.ts', `// A file.\n${line}`).length;
  assert.deepEqual(
    ['// Release 0.3.0 did.', '// Since 0.10.0.', "listen('0.0.0.0', '127.0.0.1')"].map(problemsOf),
    [1, 1, 0],
  );
  const sources = [{ path: 'packages/pd/src/a.ts', text: '`SINCE.used` and `SINCE.unknown`' }];
  assert.deepEqual(compatibilityProblems(sources, ['used', 'stale']), [
    'packages/pd/src/a.ts: SINCE has no entry unknown',
    'packages/base/src/compatibility.ts: stale is unused',
  ]);
});

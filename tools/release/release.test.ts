import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../house.ts';
import { CHECKS } from './checks.ts';
import { verdictOf } from './compatibility-page.ts';
import { runChecks } from './run-checks.ts';
import { SECTIONS } from './subjects.ts';

test('release check: it records each result, resumes, and repeats what a change of the code has outdated', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'tessera-release-'));
  const root = join(directory.path, 'checkout');
  mkdirSync(join(root, 'tests/releases'), { recursive: true });
  const commit = (name: string): void => {
    writeFileSync(join(root, name), name);
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false'];
    for (const args of [
      ['init', '-q'],
      ['add', '.'],
      [...identity, 'commit', '-qm', name],
    ])
      execFileSync('git', args, { cwd: root });
  };
  commit('first.ts');
  const checks = [
    { name: 'good', command: 'cat installed && echo $SEED | tee -a ../../seeds', needs: ['present'] },
    { name: 'bad', command: 'echo why; exit 1', needs: [] },
    { name: 'absent', command: 'true', needs: ['present', 'missing'] },
  ];
  const programs = { present: () => '1.2', missing: () => undefined };
  const run = (version = '1.0.0', repeats = false) =>
    runChecks(checks, {
      root,
      version,
      programs,
      directory: directory.path,
      install: 'cp first.ts installed; echo >> installed',
      jobs: 2,
      repeats,
      print() {},
    });
  const seeds = () => readFileSync(join(directory.path, 'seeds'), 'utf8').trim().split('\n');

  const results = await run();
  const { good, bad, absent } = results.checks;
  assert.deepEqual([good?.status, good?.summary, good?.versions['present']], ['passed', seeds()[0], '1.2']);
  assert.deepEqual([bad?.status, readFileSync(join(directory.path, 'bad.log'), 'utf8')], ['failed', 'why\n']);
  assert.deepEqual([absent?.status, absent?.summary], ['not run', 'it needs missing']);
  const verdicts = [['good'], ['good', 'absent'], ['good', 'bad'], [], ['unknown']].map((names) =>
    verdictOf({ name: '', checks: names, limits: '' }, results),
  );
  assert.deepEqual(verdicts, ['Works', 'Not tested', 'Does not work', 'Not tested', 'Not tested']);

  commit('README.md');
  await run();
  assert.equal(seeds().length, 1);
  await run('1.0.0', true);
  commit('second.ts');
  await run();
  await run('1.1.0');
  assert.equal(new Set(seeds()).size, 4);
  writeFileSync(join(root, 'second.ts'), 'changed');
  await assert.rejects(run(), /commit or remove these changes:\n.*second\.ts/);
});

test('release check: it covers every opt-in suite, and the page names only checks that exist', () => {
  const listing = execFileSync(process.execPath, ['tools/suites.ts'], { cwd: ROOT, encoding: 'utf8' });
  const suites = [...listing.matchAll(/^([\w-]+) \(needs /gm)].map(([, name]) => name);
  const words = new Set(CHECKS.flatMap(({ command }) => command.split(' ')));
  assert.deepEqual([suites.length > 20, suites.filter((name) => !words.has(name ?? ''))], [true, []]);
  const named = SECTIONS.flatMap(({ subjects }) =>
    subjects.flatMap(({ checks }) => (checks === 'unsupported' ? [] : checks)),
  );
  assert.deepEqual(
    named.filter((name) => !CHECKS.some((check) => check.name === name)),
    [],
  );
});

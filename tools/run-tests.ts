/**
 * Runs test files with the test runner of Node.js.
 *
 *   npm test                   the fast tier
 *   npm run test:all           both tiers; `-- --slow` runs only the slow tier
 *   npm test -- PART...        the files of either tier that have one of these parts in their path
 *   npm run coverage           the fast tier with a coverage report; accepts `--all` and parts of paths
 *
 * `--check-skips` fails the run if a test is skipped for a reason that `.ci/skips.json` does not list. Other options go
 * to the runner. The opt-in suites have their own command (`suites.ts`).
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT, testNodeOptions } from './house.ts';
import { FAST_TIER as fast, processesOf, SLOW_TIER as slow } from './test-tiers.ts';

const COVERAGE = [
  '--experimental-test-coverage',
  '--test-coverage-include=packages/*/src/**',
  '--test-coverage-exclude=**/{*.test.ts,testing/**,gen/**}',
];

const CHECK_SKIPS = [
  `--test-reporter=${import.meta.resolve('./skip-reporter.ts')}`,
  // One destination for this reporter, and one for `spec`.
  '--test-reporter-destination=stdout',
  '--test-reporter-destination=stdout',
];

/** The limit for the whole run, twice what a slow machine needs. */
const LIMIT_MS = 80 * 60_000;

const given = process.argv.slice(2);
const options = given
  .filter((argument) => argument.startsWith('-') && !['--all', '--slow'].includes(argument))
  .flatMap((option) => ({ '--coverage': COVERAGE, '--check-skips': CHECK_SKIPS })[option] ?? [option]);
const filters = given.filter((argument) => !argument.startsWith('-'));

const wantsBoth = given.includes('--all') || filters.length > 0;
const tier = given.includes('--slow') ? slow : wantsBoth ? [...slow, ...fast] : fast;
const files = tier.filter((path) => filters.length === 0 || filters.some((part) => path.includes(part)));
if (files.length === 0) {
  console.error(`no test file has ${filters.join(' or ')} in its path`);
  process.exit(1);
}

const entryDirectory = mkdtempSync(join(tmpdir(), 'tessera-tests-'));
process.once('exit', () => rmSync(entryDirectory, { recursive: true, force: true }));

// The runner starts its files in alphabetical order.
const entries = processesOf(files).map((paths, i) => {
  const entry = join(entryDirectory, `${String(i).padStart(3, '0')}-${paths[0]?.replaceAll('/', '-')}.mjs`);
  const urls = paths.map((path) => pathToFileURL(join(ROOT, path)).href);
  writeFileSync(entry, urls.map((url) => `import ${JSON.stringify(url)};\n`).join(''));
  return entry;
});

// Tests of real processes spend part of their time waiting, so one more file than there are cores keeps all cores busy.
const concurrency = Math.min(8, availableParallelism() + 1);
const runner = ['--test', `--test-concurrency=${concurrency}`, '--test-reporter=spec', '--test-timeout=600000'];
const setup = ['--import', pathToFileURL(join(ROOT, 'tools/test-setup.ts')).href];
// Each process loads hundreds of modules. The compile cache saves two thirds of that time.
const env = {
  NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache'),
  TESSERA_RELEASES: entryDirectory,
  ...process.env,
  NODE_OPTIONS: testNodeOptions(),
};
const child = spawn(process.execPath, [...setup, ...runner, ...options, ...entries], {
  cwd: ROOT,
  stdio: 'inherit',
  env,
});
// A test that blocks its thread cannot time out. On SIGINT, the runner reports the file that was running.
const limit = setTimeout(() => child.kill('SIGINT'), LIMIT_MS);
child.once('exit', (code) => {
  clearTimeout(limit);
  process.exitCode = code ?? 1;
});

/**
 * `npm run suite -- previous [--changed] [PART...]` runs the previous release's tests of the public API and of the commands
 * (`public-imports.ts`) in a copy of this checkout. A test may fail only if `exceptions.ts` lists it, and a listed test must fail.
 *
 * `--changed` omits the files that this checkout still has byte for byte, because `npm run test:all` runs those.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, matchesGlob } from 'node:path';
import { run } from 'node:test';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { ROOT, testNodeOptions } from '../../tools/house.ts';
import { extractRelease, hasRelease, linkLibraries, PREVIOUS_RELEASE, RELEASES } from '../support/release.ts';
import { EXCEPTIONS } from './exceptions.ts';
import { PublicImports } from './public-imports.ts';

const PUBLIC =
  '{packages/{cli,client,client-core,embedded,kv,tables},tests/{integration,sharing},examples}/**/*.test.ts';
/** These tests start still older releases. */
const OMITTED = '**/*-upgrade.test.ts';

const { values, positionals } = parseArgs({ options: { changed: { type: 'boolean' } }, allowPositionals: true });
const commit = RELEASES[PREVIOUS_RELEASE];
if (!hasRelease(commit)) throw new Error(`this clone lacks release ${PREVIOUS_RELEASE}; fetch the full history`);
const git = (...args: string[]): Buffer => execFileSync('git', args, { cwd: ROOT, maxBuffer: 2 ** 26 });
const pathsOf = (...args: string[]): string[] =>
  git(...args)
    .toString()
    .split('\0')
    .slice(0, -1);

const work = mkdtempSync(join(tmpdir(), 'tessera-previous-'));
process.once('exit', () => rmSync(work, { recursive: true, force: true }));
const [release, copy] = [join(work, 'release'), join(work, 'checkout')];
extractRelease(commit, release);
const imports = new PublicImports(release);
const texts = new Map<string, string>();
for (const path of pathsOf('ls-tree', '-rz', '--name-only', commit)) {
  if (!matchesGlob(path, PUBLIC) || matchesGlob(path, OMITTED)) continue;
  const text = await imports.rewrite(path, readFileSync(join(release, path), 'utf8'));
  if (text !== undefined) texts.set(path, text);
}
if (texts.size === 0) throw new Error(`release ${PREVIOUS_RELEASE} has no test of the public API`);
const all = [...texts.keys()];
const changed = new Set(pathsOf('diff', '-z', '--name-only', '--no-renames', commit));
const files = all
  .filter((path) => values.changed !== true || changed.has(path))
  .filter((path) => positionals.length === 0 || positionals.some((part) => path.includes(part)));
if (files.length === 0 && values.changed !== true)
  throw new Error(`no test file has ${positionals.join(' or ')} in its path`);

// Tests that run the copy as another user skip themselves, because its links to the libraries would be broken there.
mkdirSync(copy, { mode: 0o700 });
for (const path of pathsOf('ls-files', '-z', '--cached', '--others', '--exclude-standard')) {
  if (existsSync(join(ROOT, path))) cpSync(join(ROOT, path), join(copy, path));
}
linkLibraries(copy);
for (const path of files) {
  mkdirSync(dirname(join(copy, path)), { recursive: true });
  writeFileSync(join(copy, path), texts.get(path) ?? '');
}

process.env['NODE_COMPILE_CACHE'] = join(copy, '.compile-cache');
process.env['NODE_OPTIONS'] = testNodeOptions();
const execArgv = ['--import', pathToFileURL(join(copy, 'tools/test-setup.ts')).href];
const expected = new Set(EXCEPTIONS.filter(({ file }) => files.includes(file)).flatMap(({ tests }) => tests));
const counts = { passed: 0, excepted: 0, failed: 0 };
// A test that fails as expected may leave a client open.
const options = { cwd: copy, files, execArgv, concurrency: 2, timeout: 600_000, forceExit: true };
for await (const { type, data } of run(options)) {
  if (type === 'test:stderr') process.stderr.write(data.message);
  if (type === 'test:pass' && data.skip === undefined) counts.passed++;
  if (type !== 'test:fail' || Reflect.get(data.details.error, 'failureType') === 'subtestsFailed') continue;
  if (expected.delete(data.name)) counts.excepted++;
  else {
    counts.failed++;
    console.log(`FAILED ${data.name}\n`, data.details.error.cause ?? data.details.error);
  }
}
for (const name of expected) console.log(`FAILED ${name}\n  It is listed as an exception, but did not fail.`);
console.log(`${files.length} of ${all.length} test files of ${PREVIOUS_RELEASE}:`, counts);
const ranNothing = files.length > 0 && counts.passed === 0;
process.exitCode = counts.failed + expected.size === 0 && !ranNothing ? 0 : 1;

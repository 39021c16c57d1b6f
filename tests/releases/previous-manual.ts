/**
 * `npm run suite -- previous [names] [commands] [examples]` checks this checkout against what the previous release's manual
 * teaches: the names of the API in its code, its command lines, and its example programs with their output. Every finding
 * must belong to an intended break in `breaks.ts`, and every finding that is listed there must occur.
 */
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from 'node:test';
import { ROOT, readText } from '../../tools/house.ts';
import { commandChecker, commandLines } from '../../tools/manual/commands.ts';
import { extractFiles, PREVIOUS_RELEASE, RELEASES } from '../support/release.ts';
import { BREAKS } from './breaks.ts';
import { lostNames } from './taught-names.ts';

const API_REPORT = 'etc/tessera-kv.api.md';
const OUTPUTS = 'tests/support/example-outputs.ts';

using release = mkdtempDisposableSync(join(tmpdir(), 'tessera-previous-'));
const inRelease = (path: string): string => join(release.path, path);
extractFiles(RELEASES[PREVIOUS_RELEASE], release.path, ['README.md', 'docs', 'examples', API_REPORT, OUTPUTS]);
const pages = globSync(['README.md', 'docs/**/*.md'], { cwd: release.path, exclude: ['docs/internals/**'] }).map(
  (path) => readFileSync(inRelease(path), 'utf8'),
);

/** Each part yields its findings, with the reason of each. */
const PARTS: Readonly<Record<string, () => AsyncIterable<readonly [subject: string, reason: unknown]>>> = {
  async *names() {
    for (const name of lostNames(pages.join('\n'), readFileSync(inRelease(API_REPORT), 'utf8'), readText(API_REPORT)))
      yield [name, `${API_REPORT} no longer has it`];
  },
  async *commands() {
    const refusalOf = await commandChecker();
    for (const command of pages.flatMap(commandLines)) {
      const refusal = await refusalOf(command);
      if (refusal !== undefined) yield [command.args.join(' '), refusal];
    }
  },
  async *examples() {
    // The release's programs import this checkout's packages, and its tests start this checkout's servers.
    const harness = globSync('tests/support/*.ts', { cwd: ROOT }).filter((path) => path !== OUTPUTS);
    for (const path of ['node_modules', 'tools', 'tests/integration', ...harness])
      symlinkSync(join(ROOT, path), inRelease(path));
    cpSync(join(ROOT, 'package.json'), inRelease('package.json'));
    const files = ['examples/examples.test.ts', 'examples/issue-tracker/tracker.test.ts'];
    let passed = 0;
    // An example that fails may leave a client open.
    for await (const { type, data } of run({ cwd: release.path, files, timeout: 600_000, forceExit: true })) {
      if (type === 'test:pass') passed++;
      if (type === 'test:fail') yield [/^examples: (\S+\.ts)/.exec(data.name)?.[1] ?? data.name, data.details.error];
    }
    if (passed === 0) throw new Error('no example has passed');
  },
};

const listed = BREAKS.flatMap(({ findings }) => findings);
for (const part of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS)) {
  const check = PARTS[part];
  if (check === undefined) throw new Error(`unknown part ${part}; use ${Object.keys(PARTS).join(', ')}`);
  const found = new Map<string, unknown>(
    await Array.fromAsync(check(), ([subject, reason]) => [`${part}: ${subject}`, reason] as const),
  );
  const unlisted = [...found].filter(([finding]) => !listed.includes(finding));
  const absent = listed.filter((finding) => finding.startsWith(`${part}: `) && !found.has(finding));
  for (const [finding, reason] of unlisted) console.log(`FAILED '${finding}' is not listed in breaks.ts:`, reason);
  for (const finding of absent) console.log(`FAILED '${finding}' is listed in breaks.ts, but does not occur`);
  console.log(
    `${part} of ${PREVIOUS_RELEASE}: ${found.size - unlisted.length} intended breaks, ${unlisted.length} others`,
  );
  if (unlisted.length + absent.length > 0) process.exitCode = 1;
}

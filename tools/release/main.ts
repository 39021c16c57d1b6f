/** `npm run release-check` runs the checks of a release, records their results, and writes the compatibility page. */
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { describeError } from '@tessera/base';
import { ROOT } from '../house.ts';
import { GENERATED_NOTE } from '../manual/markdown.ts';
import { CHECKS } from './checks.ts';
import { COMPATIBILITY_PAGE, compatibilityPage, currentResults } from './compatibility-page.ts';
import { PROGRAMS } from './programs.ts';
import { RESULTS_FILE } from './results.ts';
import { isCurrent, runChecks } from './run-checks.ts';

const USAGE = `usage: npm run release-check -- [NAME...] [--jobs N] [--list]

Without names, it runs every check that has not passed on the code of this commit, so the same command resumes a run.
Named checks run again in any case, and the others keep their results. "simulator" and "mutants" name all their parts.
A check is recorded as not run if a program is missing. A name in capitals is a variable with the program's path, which must be absolute.

  --jobs N   runs N checks at a time (1)
  --list     prints each check with its last result, its command and its programs

The results are in ${RESULTS_FILE}. The exit code is 1 if a check has failed or has no result.`;

const OPTIONS = {
  jobs: { type: 'string', default: '1' },
  list: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;

const isNamed = (name: string, wanted: string): boolean => name === wanted || name.replace(/-\d+$/, '') === wanted;

function stateOf(name: string): string {
  const result = currentResults().checks[name];
  if (result === undefined) return 'no result';
  return result.status === 'not run' || isCurrent(ROOT, result.commit)
    ? result.status
    : `${result.status} on earlier code`;
}

async function main(): Promise<number> {
  const { values, positionals: names } = parseArgs({ options: OPTIONS, allowPositionals: true });
  const jobs = Number(values.jobs);
  if (!Number.isInteger(jobs) || jobs < 1) throw new Error(`--jobs must be a positive integer, not ${values.jobs}`);
  const unknown = names.find((wanted) => !CHECKS.some(({ name }) => isNamed(name, wanted)));
  if (unknown !== undefined) throw new Error(`there is no check ${unknown}; --list prints their names`);
  const checks = CHECKS.filter(({ name }) => names.length === 0 || names.some((wanted) => isNamed(name, wanted)));
  if (values.help) console.log(USAGE);
  else if (values.list) {
    for (const { name, command, needs } of checks)
      console.log(`${name} (${stateOf(name)})\n  ${command}${needs.length > 0 ? `\n  needs ${needs.join(', ')}` : ''}`);
  }
  if (values.help || values.list) return 0;
  const { version } = currentResults();
  const directory = join(tmpdir(), `tessera-release-${version}`);
  // The page shows the checks that have ended, also after an interruption.
  process.once('exit', () =>
    writeFileSync(join(ROOT, COMPATIBILITY_PAGE), GENERATED_NOTE + compatibilityPage(currentResults())),
  );
  const options = { root: ROOT, version, programs: PROGRAMS, directory, install: 'npm ci', jobs, print: console.log };
  await runChecks(checks, { ...options, repeats: names.length > 0 });
  const byState = Map.groupBy(checks, ({ name }) => stateOf(name));
  for (const [state, found] of byState)
    console.log(`${found.length} ${state}: ${found.map(({ name }) => name).join(' ')}`);
  return byState.has('failed') || byState.has('no result') ? 1 : 0;
}

// The running checks are killed when this process exits.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
process.exitCode = await main().catch((error: unknown) => {
  console.error(describeError(error));
  return 2;
});

/** Generates the compatibility page from the results of the release check and the limits in `subjects.ts`. */
import { join } from 'node:path';
import { ROOT, readText } from '../house.ts';
import { CHECKS } from './checks.ts';
import { RESULTS_FILE, type Result, type Results, readResults } from './results.ts';
import { SECTIONS, type Subject } from './subjects.ts';

export const COMPATIBILITY_PAGE = 'docs/reference/compatibility.md';

export function currentResults(): Results {
  return readResults(join(ROOT, RESULTS_FILE), (JSON.parse(readText('package.json')) as { version: string }).version);
}

/** The results of the last release check. They are those of the previous release until the next check starts. */
export function recordedResults(): Results {
  return JSON.parse(readText(RESULTS_FILE)) as Results;
}

/** A subject works only if all of its checks have passed. */
export function verdictOf({ checks, versionOf }: Subject, results: Results): string {
  if (checks === 'unsupported') return 'Does not work';
  const found = checks.map((name) => results.checks[name]);
  const version = found.map((result) => result?.versions[versionOf ?? '']).find((one) => one !== undefined);
  const suffix = version === undefined ? '' : ` (${version})`;
  if (found.some((result) => result?.status === 'failed')) return `Does not work${suffix}`;
  return found.length > 0 && found.every((result) => result?.status === 'passed') ? `Works${suffix}` : 'Not tested';
}

function introduction({ version, checks }: Results): string {
  const named = (status: Result['status']): string[] =>
    CHECKS.filter(({ name }) => (checks[name]?.status ?? 'not run') === status).map(({ name }) => name);
  const [passed, failed, notRun] = [named('passed'), named('failed'), named('not run')];
  const commits = new Set([...passed, ...failed].map((name) => checks[name]?.commit));
  const where =
    commits.size > 1 ? ` They ran on ${commits.size} commits, because not every check is repeated after a fix.` : '';
  const list = (label: string, names: readonly string[]): string =>
    names.length === 0 ? '' : ` ${label}: \`${names.join('`, `')}\`.`;
  return `This page shows what was tested with Tessera ${version}, on Linux x64 and with all servers on one machine. It has no results of earlier releases.
The tested version of the other software is in parentheses if it was recorded, and software that is not listed is not tested. One failed test marks
all software that its check covers as not working.

Of the ${CHECKS.length} [checks of a release](../../CONTRIBUTING.md#releasing), ${passed.length} have passed.${where}
[The results](../../${RESULTS_FILE}) name the commit and the command of each.${list('Failed', failed)}${list('Not run', notRun)}`;
}

export function compatibilityPage(results: Results): string {
  const sections = SECTIONS.map(({ heading, text, subjects }) => {
    const rows = subjects.map((subject) => `| ${subject.name} | ${verdictOf(subject, results)} | ${subject.limits} |`);
    const table = ['| Software | Result | Scope and limits |', '|---|---|---|', ...rows].join('\n');
    return [`## ${heading}`, ...(text === undefined ? [] : [text]), table].join('\n\n');
  });
  return `${['# Compatibility', introduction(results), ...sections].join('\n\n')}\n`;
}

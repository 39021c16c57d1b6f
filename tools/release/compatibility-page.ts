/** Generates the compatibility page from the results of the release check and the limits in `subjects.ts`. */
import { join } from 'node:path';
import { ROOT, readText } from '../house.ts';
import { CHECKS } from './checks.ts';
import { RESULTS_FILE, type Results, readResults } from './results.ts';
import { SECTIONS, type Subject } from './subjects.ts';

export const COMPATIBILITY_PAGE = 'docs/reference/compatibility.md';

export function currentResults(): Results {
  return readResults(join(ROOT, RESULTS_FILE), (JSON.parse(readText('package.json')) as { version: string }).version);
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
  const ran = CHECKS.flatMap(({ name }) => checks[name] ?? []).filter(({ status }) => status !== 'not run');
  const commits = new Set(ran.map(({ commit }) => commit));
  const failed = CHECKS.filter(({ name }) => checks[name]?.status === 'failed').map(({ name }) => `\`${name}\``);
  const where =
    commits.size > 1 ? ` They ran on ${commits.size} commits, because not every check is repeated after a fix.` : '';
  const caveat =
    failed.length === 0
      ? ''
      : ` Failed: ${failed.join(', ')}. One failed test marks all software that its check covers as not working.`;
  return `This page shows what was tested with Tessera ${version}, on Linux x64 and with all servers on one machine. It has no results of earlier releases.
The tested version of the other software is in parentheses if it was recorded, and software that is not listed is not tested. Where the result is
"Not tested", the scope describes what is implemented or what the check would cover.

Of the ${CHECKS.length} [checks of a release](../../CONTRIBUTING.md#releasing), ${ran.length - failed.length} have passed, ${failed.length} have failed and ${CHECKS.length - ran.length} have not run.${where}
[The results](../../${RESULTS_FILE}) name the commit and the command of each.${caveat}`;
}

export function compatibilityPage(results: Results): string {
  const sections = SECTIONS.map(({ heading, text, subjects }) => {
    const rows = subjects.map((subject) => `| ${subject.name} | ${verdictOf(subject, results)} | ${subject.limits} |`);
    const table = ['| Software | Result | Scope and limits |', '|---|---|---|', ...rows].join('\n');
    return [`## ${heading}`, ...(text === undefined ? [] : [text]), table].join('\n\n');
  });
  return `${['# Compatibility', introduction(results), ...sections].join('\n\n')}\n`;
}

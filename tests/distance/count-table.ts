/** Compares measured counts with the committed table, `round-trips.md`. `npm run round-trips` rewrites the table instead. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import type { Counts } from './sites.ts';

const TABLE = new URL('round-trips.md', import.meta.url);
const MANUAL = new URL('../../docs/guides/latency.md', import.meta.url);
const HEADER = [
  '| Call | N | Round trips | at 10 N | Bucket requests | at 10 N | KiB | at 10 N |',
  '|---|--:|--:|--:|--:|--:|--:|--:|',
];
/** Bytes vary with heartbeats and the widths of integers, so they may exceed the table by this part and one KiB. */
const BYTES_SLACK = 0.1;
const FIRST_BYTES_COLUMN = 4;

const IS_REWRITING: boolean = process.env['TESSERA_REWRITE_COUNTS'] === '1';

export interface Row {
  /** The name of the row, which explains what N counts. */
  readonly call: string;
  readonly size: number;
  /** Called with `size`, and then with ten times `size`. */
  measure(size: number): Promise<Counts>;
}

/** Returns the text of the table, with the introduction first and then one element for each section. */
function readSections(): string[] {
  return readFileSync(TABLE, 'utf8')
    .trimEnd()
    .split(/\n\n(?=## )/);
}

/** Returns N and the six counts of each row. */
function parseRows(text: string): Map<string, number[]> {
  const rows = Array.from(text.matchAll(/^\| (.*) \|$/gm), ([, line = '']) => line.split(' | '));
  return new Map(rows.filter(([call]) => call !== 'Call').map(([call = '', ...cells]) => [call, cells.map(Number)]));
}

/** Measures the rows of one section, and fails if a count has risen or the table has other rows. */
export async function checkCounts(section: string, rows: readonly Row[]): Promise<void> {
  const isOwn = (text: string): boolean => text.startsWith(`## ${section}\n`);
  const committed = parseRows(readSections().find(isOwn) ?? '');
  const lines: string[] = [];
  const problems: string[] = [];
  for (const { call, size, measure } of rows) {
    const both = [await measure(size), await measure(10 * size)];
    const counts = [
      ...both.map(({ roundTrips }) => roundTrips),
      ...both.map(({ bucketRequests }) => bucketRequests),
      ...both.map(({ bytes }) => Math.ceil(bytes / 1024)),
    ];
    const [oldSize, ...old] = committed.get(call) ?? [];
    const limits = old.map((count, i) => (i < FIRST_BYTES_COLUMN ? count : count * (1 + BYTES_SLACK) + 1));
    if (oldSize !== size) problems.push(`${call}: the table has no row for N = ${size}`);
    else if (counts.some((count, i) => count > (limits[i] ?? 0)))
      problems.push(`${call}: the counts were ${old.join(', ')}, and are ${counts.join(', ')}`);
    committed.delete(call);
    lines.push(`| ${[call, size, ...counts].join(' | ')} |`);
  }
  for (const call of committed.keys()) problems.push(`${call}: the row is no longer measured`);
  if (!IS_REWRITING) {
    assert.ok(problems.length === 0, `${problems.join('\n')}\nIf that is intended, run "npm run round-trips".`);
    return;
  }
  const sections = readSections();
  const at = sections.findIndex(isOwn);
  sections[at < 0 ? sections.length : at] = [`## ${section}`, '', ...HEADER, ...lines].join('\n');
  writeFileSync(TABLE, `${sections.join('\n\n')}\n`);
}

/** Fails unless the calls that the manual lists have the round trips of the table at its larger size. */
export function checkManual(): void {
  const committed = parseRows(readSections().join('\n'));
  const page = readFileSync(MANUAL, 'utf8');
  const expected = page.replaceAll(/^\| ([^|]+) \|[ \d]+\| \d+ \|$/gm, (_, call: string) => {
    const [size = 0, , roundTrips] = committed.get(call) ?? assert.fail(`the table has no row "${call}"`);
    return `| ${call} |${/\bN\b/.test(call) ? ` ${10 * size}` : ''} | ${roundTrips} |`;
  });
  if (IS_REWRITING) writeFileSync(MANUAL, expected);
  else assert.equal(page, expected);
}

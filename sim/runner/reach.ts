// biome-ignore-all lint/style/noRestrictedImports: this reads the sources, and starts the simulator again
/** Reports what random runs reach: the probes in the product's sources, and the lines of its core packages. */
import { globSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { run } from 'node:test';
import type { TestEvent } from 'node:test/reporters';

type Print = (text: string) => void;
type CoveredFile = (TestEvent & { type: 'test:coverage' })['data']['summary']['files'][number];

const PACKAGES = join(import.meta.dirname, '../../packages');
const CORE = [
  'raft/src',
  'raft-log/src',
  'raftstore/src',
  'storage/src',
  'engine/src/lsm',
  'store/src/core/rpc',
  'client-core/src/routing',
  'client-core/src/txn',
  'kv/src',
  'kv-format/src',
];
const LISTED_FILES = 5;

/** `runs` has the runs that reached each probe. Returns false if a probe has none. */
export function reportProbes(runs: ReadonlyMap<string, readonly string[]>, print: Print): boolean {
  const names = globSync(`${PACKAGES}/*/src/**/*.ts`)
    .filter((path) => !path.endsWith('.test.ts'))
    .flatMap((path) =>
      Array.from(readFileSync(path, 'utf8').matchAll(/^ *probe\(\s*'([^']+)'/gm), ([, name = '']) => name),
    );
  for (const name of names.sort()) {
    const reached = runs.get(name);
    print(`${name}: ${reached === undefined ? 'NOT REACHED' : `${reached.length} runs, first in ${reached[0]}`}`);
  }
  return names.length > 0 && names.every((name) => runs.has(name));
}

/** Runs the simulator with `argv` under the coverage tool of Node.js. Returns false if a run fails. */
export async function reportCoverage(argv: readonly string[], print: Print): Promise<boolean> {
  const events: AsyncIterable<TestEvent> = run({
    files: [join(import.meta.dirname, '../main.ts')],
    argv,
    coverage: true,
    coverageIncludeGlobs: CORE.map((directory) => `${PACKAGES}/${directory}/**`),
    coverageExcludeGlobs: ['**/testing/**'],
  });
  let hasPassed = true;
  for await (const { type, data } of events) {
    if (type === 'test:stdout' || type === 'test:stderr') print(data.message.trimEnd());
    else if (type === 'test:fail') hasPassed = false;
    else if (type === 'test:coverage') for (const directory of CORE) printLines(directory, data.summary.files, print);
  }
  return hasPassed;
}

function printLines(directory: string, all: readonly CoveredFile[], print: Print): void {
  const files = all.filter(({ path }) => path.startsWith(`${PACKAGES}/${directory}/`));
  const missedIn = (file: CoveredFile): number => file.totalLineCount - file.coveredLineCount;
  const total = files.reduce((sum, file) => sum + file.totalLineCount, 0);
  const covered = files.reduce((sum, file) => sum + file.coveredLineCount, 0);
  print(`${directory}: ${Math.floor((100 * covered) / total)} % of ${total} lines`);
  for (const file of files.sort((a, b) => missedIn(b) - missedIn(a)).slice(0, LISTED_FILES))
    print(`  ${missedIn(file)} missed in ${relative(PACKAGES, file.path)}`);
}

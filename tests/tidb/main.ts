/**
 * `npm run test:tidb -- [NAME...] [--suites DIRECTORY] [--stores N]` runs TiDB and BR on Tessera. See README.md.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { killAll } from '../integration/program.ts';
import { SCENARIOS } from './scenarios.ts';
import { type Difference, runSuiteFile } from './suite-file.ts';
import { startTidb } from './tidb.ts';

/** By file: the lines of the statements whose output may differ, and the reason. */
type KnownDifferences = Record<string, readonly { readonly lines: readonly number[]; readonly why: string }[]>;

const SHOWN_CHARACTERS = 400;

const options = { suites: { type: 'string' }, stores: { type: 'string', default: '1' } } as const;
const { values, positionals: wanted } = parseArgs({ options, allowPositionals: true });
const isWanted = (name: string): boolean => wanted.length === 0 || wanted.some((one) => name.startsWith(one));
const root = mkdtempSync(join(tmpdir(), 'tessera-tidb-'));
const totals = { passed: 0, failed: 0 };

async function report(name: string, run: () => Promise<string>): Promise<void> {
  const startMs = performance.now();
  const [outcome] = await Promise.allSettled([run()]);
  const took = `${((performance.now() - startMs) / 1000).toFixed(0)} s`;
  totals[outcome.status === 'fulfilled' ? 'passed' : 'failed']++;
  if (outcome.status === 'fulfilled') console.log(`ok ${name} (${took}${outcome.value})`);
  else console.log(`FAIL ${name} (${took}): ${outcome.reason}`);
}

async function runScenarios(): Promise<void> {
  for (const [name, { needs, run, ...setup }] of Object.entries(SCENARIOS).filter(([one]) => isWanted(one))) {
    if (needs !== undefined && !process.env[needs]) {
      console.log(`skipped ${name}: set ${needs} to the path of the program`);
      continue;
    }
    await report(name, async () => {
      await using tidb = await startTidb({ directory: join(root, name), ...setup });
      await run(tidb);
      return '';
    });
  }
}

function describe({ line, statement, expected, actual }: Difference): string {
  const show = (text: string): string => JSON.stringify(text.slice(0, SHOWN_CHARACTERS));
  return `\n  line ${line}: ${show(statement)}\n    expected ${show(expected)}\n    actual   ${show(actual)}`;
}

async function runSuites(directory: string): Promise<void> {
  const known: KnownDifferences = JSON.parse(readFileSync(join(import.meta.dirname, 'known-differences.json'), 'utf8'));
  const files = readdirSync(join(directory, 't'), { recursive: true, encoding: 'utf8' });
  // The files named collation_* need a second server with the old collations.
  const names = files.flatMap((file) => /^((?!collation).*)\.test$/.exec(file)?.[1] ?? []).filter(isWanted);
  if (names.length === 0) return;
  const config = `split-table = false\n${readFileSync(join(directory, 'config.toml'), 'utf8')}`;
  const place = { directory: join(root, 'suites'), workingDirectory: directory };
  await using tidb = await startTidb({ ...place, stores: Number(values.stores), config });
  for (const name of names.sort()) {
    await report(name, async () => {
      const { statements, differences } = await runSuiteFile(tidb, directory, name);
      const unknown = differences.filter(({ line }) => !known[name]?.some(({ lines }) => lines.includes(line)));
      if (unknown.length > 0) throw new Error(`${unknown.length} statements differ${unknown.map(describe).join('')}`);
      return `, ${statements} statements, ${differences.length} known differences`;
    });
  }
}

// An interrupted run must not leave servers behind. Each of them is killed when this process exits.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
process.once('exit', killAll);

if (!process.env['TIDB_BIN']) console.error('set TIDB_BIN to the path of the program');
else await (values.suites === undefined ? runScenarios() : runSuites(resolve(values.suites)));
console.log(`${totals.passed} passed, ${totals.failed} failed`);
if (totals.failed > 0) console.log(`the logs are in ${root}`);
else rmSync(root, { recursive: true });
process.exitCode = totals.failed > 0 || totals.passed === 0 ? 1 : 0;

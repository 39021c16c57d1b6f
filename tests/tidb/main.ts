/**
 * `npm run suite -- tidb [NAME...] [--suites DIRECTORY] [--stores N] [--jobs N]` runs TiDB and BR on Tessera. See README.md.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { killAll } from '../integration/program.ts';
import { SCENARIOS } from './scenarios.ts';
import { SuiteRunner, suitesIn } from './suites.ts';
import { startTidb } from './tidb.ts';

const options = {
  suites: { type: 'string' },
  stores: { type: 'string', default: '1' },
  jobs: { type: 'string', default: '1' },
} as const;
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

async function runSuites(directory: string): Promise<void> {
  const suites = suitesIn(directory, root, wanted);
  console.log(`running ${suites.length} files; the logs and differences are in ${root}`);
  // The jobs share one iterator, so each takes the next file when it is free.
  const queue = suites.entries();
  const job = async (_: unknown, id: number): Promise<void> => {
    await using runner = new SuiteRunner(join(root, `job${id + 1}`), Number(values.stores));
    for (const [at, suite] of queue) await report(`${at + 1}/${suites.length} ${suite.name}`, () => runner.run(suite));
  };
  await Promise.all(Array.from({ length: Number(values.jobs) }, job));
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

/**
 * `npm run suite -- tidb [NAME...] [--suites DIRECTORY | --realtikvtest PATH | --copr-test DIRECTORY] [--stores N] [--jobs N]`
 * runs TiDB and its tools on Tessera. See README.md.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { killAll } from '../integration/program.ts';
import { QueryRunner, queryFilesIn } from './copr-test.ts';
import { GoTestRunner, goTestsIn } from './real-tikv-tests.ts';
import { SCENARIOS } from './scenarios.ts';
import { SuiteRunner, suitesIn } from './suites.ts';
import { startTidb } from './tidb.ts';

const options = {
  suites: { type: 'string' },
  realtikvtest: { type: 'string' },
  'copr-test': { type: 'string' },
  stores: { type: 'string' },
  jobs: { type: 'string', default: '1' },
} as const;
const { values, positionals: wanted } = parseArgs({ options, allowPositionals: true });
const isWanted = (name: string): boolean => wanted.length === 0 || wanted.some((one) => name.startsWith(one));
const root = mkdtempSync(join(tmpdir(), 'tessera-tidb-'));
const totals = { passed: 0, failed: 0, skipped: 0 };
// Some of the Go tests need three replicas.
const stores = Number(values.stores ?? (values.realtikvtest === undefined ? 1 : 3));

/** `run` resolves with a remark, or with undefined if it has skipped itself. */
async function report(name: string, run: () => Promise<string | undefined>): Promise<void> {
  const startMs = performance.now();
  const [outcome] = await Promise.allSettled([run()]);
  const took = `${((performance.now() - startMs) / 1000).toFixed(0)} s`;
  totals[outcome.status === 'rejected' ? 'failed' : outcome.value === undefined ? 'skipped' : 'passed']++;
  if (outcome.status === 'rejected') console.log(`FAIL ${name} (${took}): ${outcome.reason}`);
  else console.log(outcome.value === undefined ? `skipped ${name}` : `ok ${name} (${took}${outcome.value})`);
}

async function runScenarios(): Promise<void> {
  for (const [name, { needs, run, ...setup }] of Object.entries(SCENARIOS).filter(([one]) => isWanted(one))) {
    if (needs !== undefined && !process.env[needs]) {
      console.log(`skipped ${name}: set ${needs} to the path of the program`);
      totals.skipped++;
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
    await using runner = new SuiteRunner(join(root, `job${id + 1}`), stores);
    for (const [at, suite] of queue) await report(`${at + 1}/${suites.length} ${suite.name}`, () => runner.run(suite));
  };
  await Promise.all(Array.from({ length: Number(values.jobs) }, job));
}

async function runGoTests(path: string): Promise<void> {
  const tests = goTestsIn(path).filter(({ name }) => isWanted(name));
  console.log(`running ${tests.length} tests; the logs are in ${root}`);
  await using runner = new GoTestRunner(root, stores);
  for (const test of tests) await report(test.name, () => runner.run(test));
}

async function runQueries(checkout: string): Promise<void> {
  const files = queryFilesIn(checkout).filter(isWanted);
  console.log(`running ${files.length} files; the logs and differences are in ${root}`);
  await using runner = new QueryRunner(checkout, root);
  await runner.start(stores);
  for (const file of files) await report(file, () => runner.run(file));
}

// An interrupted run must not leave servers behind. Each of them is killed when this process exits.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
process.once('exit', killAll);

if (values.realtikvtest !== undefined) await runGoTests(resolve(values.realtikvtest));
else if (!process.env['TIDB_BIN']) console.error('set TIDB_BIN to the path of the program');
else if (values['copr-test'] !== undefined) await runQueries(resolve(values['copr-test']));
else await (values.suites === undefined ? runScenarios() : runSuites(resolve(values.suites)));
console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
if (totals.failed > 0) console.log(`the logs are in ${root}`);
else rmSync(root, { recursive: true });
process.exitCode = totals.failed > 0 || totals.passed === 0 ? 1 : 0;

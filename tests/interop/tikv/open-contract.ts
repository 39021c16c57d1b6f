/**
 * Runs the tests of entries, transactions, tables and queues on three real stores. `migration.ts` describes the variables.
 * `STORES=tessera` uses Tessera's stores in place of TiKV's, which shows whether a failure is specific to TiKV.
 *
 * The tests are those of the packages. `real-clusters.ts` replaces their in-memory clusters.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Implementation } from '@tessera/switchover';
import { runCommand } from '../command.ts';
import { type CaseResult, RUN_TIMEOUT_MS, type ScenarioSuite } from '../suite.ts';
import { MixedCluster } from './mixed-cluster.ts';

const PACKAGES = join(import.meta.dirname, '../../../packages');
const REAL_CLUSTERS = join(import.meta.dirname, 'real-clusters.ts');

/** The beginnings of test titles, by file. These tests need neither virtual time nor injected faults. */
const TESTS: Readonly<Record<string, readonly string[]>> = {
  'kv/src/database.test.ts': ['options:', 'transaction:', 'order: overlapping', 'list:', 'scan:'],
  'kv/src/serializable.test.ts': [
    'serializable: concurrent bookings',
    'serializable: only a change',
    'serializable: many writers',
    'serializable: a pessimistic transaction',
    'serializable: a column',
  ],
  'kv/src/filter.test.ts': ['filter:', 'patch:'],
  'kv/src/queue.test.ts': ['queue: concurrent calls', 'queue: a backlog', 'queue: the jobs that version'],
  'tables/src/table.test.ts': ['table: rows are', 'table: unique', 'table: uncommitted'],
  'tables/src/application.test.ts': ['query:', 'page:', 'insert:', 'update and delete:', 'include:'],
  'tables/src/constraints.test.ts': ['constraints: a violation', 'constraints: single calls', 'constraints: a step'],
  'tables/src/read/planner.test.ts': ['planner:', 'groupBy:'],
};

async function runFile(file: string, titles: readonly string[], pd: string): Promise<CaseResult[]> {
  const patterns = titles.map((title) => `--test-name-pattern=^${title}`);
  const args = ['--import', REAL_CLUSTERS, '--test-reporter=tap', '--test-force-exit', ...patterns];
  const options = { env: { REAL_PD: pd, PLANNER_SEEDS: '3,4' }, timeoutMs: 4 * RUN_TIMEOUT_MS };
  const { code, output } = await runCommand(process.execPath, [...args, join(PACKAGES, file)], options);
  const results: CaseResult[] = [...output.matchAll(/^(not )?ok \d+ - (.*)\n((?: .*\n)*)/gm)].map(
    ([, failed, name = '', details = '']) => (failed === undefined ? { name } : { name, failure: `\n${details}` }),
  );
  for (const title of titles) {
    if (!results.some(({ name }) => name.startsWith(title))) results.push({ name: title, failure: 'no such test ran' });
  }
  if (code !== 0 && !results.some(({ failure }) => failure?.startsWith('\n')))
    results.push({ name: file, failure: output.slice(-3000) });
  return results;
}

async function runOn(implementation: Implementation): Promise<CaseResult[]> {
  const { TIKV_BIN: tikv = '', PD_BIN: pd, PORT_BASE: port = '23000' } = process.env;
  const directory = mkdtempSync(join(tmpdir(), 'tessera-interop-open-'));
  const cluster = new MixedCluster({ directory, tikv, pd, firstPort: Number(port), settings: '' });
  const results: CaseResult[] = [];
  try {
    await cluster.addStores(implementation, 3);
    await cluster.replicated();
    for (const [file, titles] of Object.entries(TESTS)) {
      console.log(`  running ${file}`);
      results.push(...(await runFile(file, titles, cluster.pd.address)));
      cluster.checkAlive();
    }
  } catch (error) {
    results.push({ name: 'cluster', failure: String(error) });
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true });
  }
  return results;
}

const STORES: Implementation = process.env['STORES'] === 'tessera' ? 'tessera' : 'tikv';

export const TIKV_OPEN: ScenarioSuite = {
  name: 'tikv-open',
  missing: () =>
    process.env['TIKV_BIN'] || STORES === 'tessera' ? undefined : 'TIKV_BIN is not set to the path of a tikv-server',
  prepare: async () => {},
  run: () => runOn(STORES),
};

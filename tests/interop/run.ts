/**
 * `npm run suite -- interop [-- SUITE... --minutes N --kills --seed N]` runs official third-party clients against the real
 * program.
 *
 * For each API mode, a playground starts on free ports with an empty directory. Every suite whose toolchain is
 * installed runs against it, and the rest report in one line what is missing. Scenarios then start their own clusters
 * and inject faults, briefly or for `--minutes`. With `--kills`, the suites run against three stores that are killed
 * and restarted continuously, and each suite repeats until it has survived a few kills. The last line is `N passed, N
 * failed, N skipped`. A run in which nothing has passed fails.
 */
import { parseArgs } from 'node:util';
import { CLIENT_SUITES } from './clients.ts';
import { ETCD } from './etcd.ts';
import { FULL_DISK } from './full-disk.ts';
import { GO_YCSB } from './go-ycsb.ts';
import { type Ground, hurtGround, quietGround } from './ground.ts';
import { HELM } from './helm.ts';
import { IMPORTER } from './importer.ts';
import { PROMETHEUS } from './prometheus.ts';
import { PUSH_DOWN } from './push-down.ts';
import { RAFT_RS } from './raft-rs.ts';
import { READ_ONLY_USERS } from './read-only-users.ts';
import type { CaseResult, Mode, ScenarioSuite, Suite } from './suite.ts';
import { TIKV_COPROCESSOR } from './tikv/coprocessor.ts';
import { TIKV_MIGRATION } from './tikv/migration.ts';
import { TIKV_OPEN } from './tikv/open-contract.ts';
import { UNDER_FAULTS } from './under-faults.ts';

const SUITES: readonly Suite[] = [...CLIENT_SUITES, ...PUSH_DOWN, IMPORTER, GO_YCSB];
const SCENARIOS: readonly ScenarioSuite[] = [
  RAFT_RS,
  ETCD,
  FULL_DISK,
  PROMETHEUS,
  HELM,
  ...READ_ONLY_USERS,
  ...UNDER_FAULTS,
  TIKV_COPROCESSOR,
  ...TIKV_MIGRATION,
  TIKV_OPEN,
];
/** The number of kills that a suite must survive. */
const KILLS_MIN = 3;

const totals = { passed: 0, failed: 0, skipped: 0 };

interface Wish {
  readonly minutes: number;
  /** The seed for the kills, or undefined for no kills. */
  readonly seed: number | undefined;
}

async function main(wanted: readonly string[], { minutes, seed }: Wish): Promise<number> {
  const names = [...SUITES, ...SCENARIOS].map((suite) => suite.name);
  const unknown = wanted.filter((name) => !names.includes(name));
  if (unknown.length > 0) {
    console.error(`no suite ${unknown.join(', ')}; there are ${names.join(', ')}`);
    return 2;
  }
  const isWanted = ({ name }: { readonly name: string }): boolean => wanted.length === 0 || wanted.includes(name);
  const ready = await prepare(SUITES.filter(isWanted));
  for (const mode of ['v1', 'v1ttl', 'v2'] as const) {
    const suites = ready.filter((suite) => suite.modes.includes(mode));
    // Raw suites run first, and must leave no region boundary that transactional clients cannot decode.
    if (suites.length > 0) await runMode(mode, suites, seed);
  }
  // Scenarios inject their own faults.
  const scenarios = SCENARIOS.filter((one) => isWanted(one) && (seed === undefined || wanted.length > 0));
  for (const scenario of await prepare(scenarios)) {
    const start = performance.now();
    const results = await scenario.run(minutes);
    report(scenario.name, results, performance.now() - start);
  }
  console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
  return totals.failed > 0 || totals.passed === 0 ? 1 : 0;
}

async function prepare<S extends Suite | ScenarioSuite>(suites: readonly S[]): Promise<S[]> {
  const ready: S[] = [];
  for (const suite of suites) {
    const missing = suite.missing();
    if (missing !== undefined) {
      console.log(`${suite.name}: skipped, ${missing}`);
      totals.skipped++;
      continue;
    }
    try {
      await suite.prepare();
      ready.push(suite);
    } catch (error) {
      report(suite.name, [{ name: 'build', failure: String(error) }], 0);
    }
  }
  return ready;
}

async function runMode(mode: Mode, suites: readonly Suite[], seed: number | undefined): Promise<void> {
  const name = seed === undefined ? mode : `${mode} under kills with seed ${seed}`;
  let ground: Ground;
  try {
    ground = await (seed === undefined ? quietGround(mode) : hurtGround(mode, seed));
  } catch (error) {
    report(`cluster ${name}`, [{ name: 'start', failure: String(error) }], 0);
    return;
  }
  for (const suite of suites) {
    const faultsWanted = ground.faults + (seed === undefined ? 0 : KILLS_MIN);
    let failed = false;
    do {
      const start = performance.now();
      const results = await suite.run({ mode, pd: ground.pd, hurt: seed !== undefined });
      failed = report(`${suite.name} ${name}`, results, performance.now() - start);
    } while (!failed && ground.faults < faultsWanted);
  }
  try {
    await ground.stop();
    if (seed !== undefined) console.log(`  the cluster is healthy after ${ground.faults} kills`);
  } catch (error) {
    report(`cluster ${name}`, [{ name: 'all-well-afterwards', failure: String(error) }], 0);
  }
}

/** Prints the results and returns whether any case failed. */
function report(name: string, reported: readonly CaseResult[], ms: number): boolean {
  const results = reported.length > 0 ? reported : [{ name: 'run', failure: 'the suite reported no case' }];
  const failed = results.filter((result) => result.failure !== undefined);
  const passed = results.length - failed.length;
  totals.passed += passed;
  totals.failed += failed.length;
  console.log(`${name}: ${passed} of ${results.length} passed in ${(ms / 1000).toFixed(1)} s`);
  for (const { name: test, failure } of failed) console.log(`  FAIL ${test}: ${failure}`);
  return failed.length > 0;
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    minutes: { type: 'string', default: '0' },
    kills: { type: 'boolean', default: false },
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
  },
});
process.exitCode = await main(positionals, {
  minutes: Number(values.minutes),
  seed: values.kills ? Number(values.seed) : undefined,
});

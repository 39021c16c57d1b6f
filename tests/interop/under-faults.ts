/**
 * Checks the guarantees under process crashes and network partitions. `chaos/main.ts` starts a cluster and injects
 * faults, and a driver generates load through client-go and checks the results. `go/linear` checks that the raw KV API
 * is linearizable, using porcupine. `go/isolation` checks snapshot isolation and durability exactly, by commit
 * timestamps. Runs are short unless `--minutes` is given.
 */
import { join } from 'node:path';
import { namespacesMissing } from './chaos/network.ts';
import { mustRun, runCommand, works } from './command.ts';
import { BUILD_TIMEOUT_MS, CACHE, type CaseResult, parseCases, type ScenarioSuite } from './suite.ts';

const SHORT_SECONDS = 16;
/** The time allowed for startup, shutdown, the final reads and the check. */
const AROUND_MS = 5 * 60_000;
const CHAOS = join(import.meta.dirname, 'chaos/main.ts');

interface Faults {
  readonly name: string;
  missing(): string | undefined;
  /** The arguments of `chaos/main.ts`, and its wrapper command. */
  readonly args: readonly string[];
  readonly within: readonly string[];
}

async function run(driver: string, { args, within }: Faults, minutes: number): Promise<CaseResult[]> {
  const seconds = minutes > 0 ? Math.round(minutes * 60) : SHORT_SECONDS;
  const [program = '', ...rest] = [...within, process.execPath, CHAOS, '--driver', driver, ...args];
  const timeoutMs = seconds * 1000 + AROUND_MS;
  const { code, output, timedOut } = await runCommand(program, [...rest, '--seconds', String(seconds)], { timeoutMs });
  const results = parseCases(output);
  for (const line of output.split('\n')) if (/^(stats|story|files) /.test(line)) console.log(`  ${line}`);
  if (timedOut) return [...results, { name: 'program', failure: `did not end within ${timeoutMs / 1000} s` }];
  if (code !== 0 && results.every((result) => result.failure === undefined)) {
    return [...results, { name: 'program', failure: `ended with ${code}: ${output.slice(-1000)}` }];
  }
  return results;
}

const noGo = (): string | undefined => (works('go', 'version') ? undefined : 'Go is not installed');

const FAULTS: readonly Faults[] = [
  { name: 'kills', missing: noGo, args: [], within: [] },
  { name: 'partitions', missing: () => noGo() ?? namespacesMissing(), args: ['--net'], within: ['unshare', '-n'] },
];

function scenarios(name: string, program: string): ScenarioSuite[] {
  const driver = join(CACHE, `go-${program}`);
  return FAULTS.map((faults) => ({
    name: `${name}-${faults.name}`,
    missing: () => faults.missing(),
    async prepare() {
      const cwd = join(import.meta.dirname, 'go');
      await mustRun('go', ['build', '-o', driver, `./${program}`], { cwd, timeoutMs: BUILD_TIMEOUT_MS });
    },
    run: (minutes) => run(driver, faults, minutes),
  }));
}

export const UNDER_FAULTS: readonly ScenarioSuite[] = [
  ...scenarios('linearizable', 'linear'),
  ...scenarios('txn', 'isolation'),
];

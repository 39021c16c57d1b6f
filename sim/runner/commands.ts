/**
 * `npm run sim` runs consecutive seeds, for a given count or duration (see `--help`). A failure prints its replay
 * command and a shrunk trace.
 */
// biome-ignore lint/style/noRestrictedImports: a program of its own, not a part of a store
import { spawnSync } from 'node:child_process';
// biome-ignore lint/style/noRestrictedImports: the same
import process from 'node:process';
import { describeError } from '@tessera/base';
import { enableInvariantChecks } from '@tessera/engine/invariants';
import { compareSchedulers } from '../balance/compare-schedulers.ts';
import { checkSettling } from '../balance/settling.ts';
import { checkSpreading } from '../balance/simulated-site.ts';
import { checkCopies } from '../copy/copy-run.ts';
import { runMutants } from '../mutants/mutation.ts';
import { runProcedures } from '../pd/procedures.ts';
import { SCENARIOS } from '../scenarios/scenarios.ts';
import { type Command, HELP, parseCommand, UsageError } from './options.ts';
import { formatIds } from './plan.ts';
import { reportCoverage, reportProbes } from './reach.ts';
import { type RunOptions, type RunResult, replayLine, runOnce, secondsOf } from './run.ts';
import { shrink } from './shrink.ts';

const SHRINK_RUNS = 150;

type RunCommand = Command & { kind: 'run' };

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** Repeats the run in a fresh process, which has no state from earlier runs. */
function runApart({ seed, scenario, seconds, keep }: RunOptions): Pick<RunResult, 'summary' | 'trace'> {
  const only = keep === undefined ? [] : ['--keep', formatIds([...keep].sort((a, b) => a - b))];
  const args = [String(seed), '--scenario', scenario, '--seconds', String(seconds), '--trace', '--no-shrink', ...only];
  const { stdout } = spawnSync(process.execPath, [`${import.meta.dirname}/../main.ts`, ...args], {
    encoding: 'utf8',
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  const lines = stdout.split('\n');
  const name = `${scenario} ${seed}: `;
  const last = lines.findIndex((line) => line.startsWith(name));
  return { summary: lines[last]?.slice(name.length) ?? 'it did not end', trace: lines.slice(0, Math.max(0, last)) };
}

async function runSeed(options: RunOptions, command: RunCommand, probes: Map<string, string[]>): Promise<boolean> {
  const name = `${options.scenario} ${options.seed}`;
  const first = await runOnce(options);
  for (const probe of first.probes) probes.set(probe, [...(probes.get(probe) ?? []), name]);
  if (command.drawn) for (const [choice, value] of first.drawn) print(`${choice} = ${JSON.stringify(value)}`);
  if (command.trace) print(first.trace.join('\n'));
  if (first.failure === undefined) {
    const second = command.twice ? runApart(options) : first;
    if (second.summary === first.summary) {
      print(`${name}: ${first.summary}`);
      return true;
    }
    print(`${name}: TWO RUNS DIFFER\n  ${first.summary}\n  ${second.summary}`);
    const at = first.trace.findIndex((line, i) => line !== second.trace[i]);
    print(`  first difference:\n  ${first.trace[at]}\n  ${second.trace[at]}`);
    return false;
  }
  print(`${name}: FAILED ${describeError(first.failure)}`);
  if (first.failure instanceof Error && first.failure.name !== 'CheckFailure') print(first.failure.stack ?? '');
  print(`  replay: ${replayLine(options)}`);
  if (!command.shrink || options.keep !== undefined) return false;
  const small = await shrink(options, first, SHRINK_RUNS);
  print(`  shrunk after ${small.runs} runs to ${small.keep.length} of ${first.plan.length} items:`);
  print(`  replay: ${replayLine({ ...options, keep: new Set(small.keep) })}`);
  print(small.trace.map((line) => `    ${line}`).join('\n'));
  return false;
}

/** The limit is on CPU time, so that a busy machine runs as many seeds as an idle one. */
function hasTimeLeft(minutes = Number.POSITIVE_INFINITY): boolean {
  const { user, system } = process.cpuUsage();
  return user + system < minutes * 60_000_000;
}

async function runSeeds(command: RunCommand): Promise<boolean> {
  const { from, seeds, seconds, keep, minutes, scenarios } = command;
  const probes = new Map<string, string[]>();
  let runs = 0;
  let failed = 0;
  for (let seed = from; seed < from + seeds && hasTimeLeft(minutes); seed++) {
    for (const scenario of scenarios) {
      runs++;
      const options = { seed, scenario, seconds: seconds ?? secondsOf(scenario, seed), keep };
      if (!(await runSeed(options, command, probes))) failed++;
    }
  }
  print(`${runs - failed} of ${runs} runs passed`);
  return (!command.probes || reportProbes(probes, print)) && failed === 0;
}

async function runMemberSeeds({ from, seeds, minutes, trace }: Command & { kind: 'members' }): Promise<boolean> {
  let [runs, failed] = [0, 0];
  for (let seed = from; seed < from + seeds && hasTimeLeft(minutes); seed++, runs++) {
    const result = await runProcedures(seed);
    if (trace) print(result.trace.join('\n'));
    print(`members ${seed}: ${result.summary}`);
    if (result.failure === undefined) continue;
    failed++;
    if (!trace) for (const line of result.trace.slice(-20)) print(`  ${line}`);
    print(`  replay: npm run sim -- --members ${seed} --trace`);
  }
  print(`${runs - failed} of ${runs} runs passed`);
  return failed === 0;
}

async function run(command: Command): Promise<boolean> {
  switch (command.kind) {
    case 'help':
      process.stdout.write(HELP);
      return true;
    case 'list':
      for (const [name, { about }] of Object.entries(SCENARIOS)) print(`${name.padEnd(22)} ${about}`);
      return true;
    case 'coverage':
      return await reportCoverage(command.args, print);
    case 'mutants':
      return await runMutants(command.names, command.seeds, command.seconds, print);
    case 'schedulers':
      compareSchedulers(command, print);
      return true;
    case 'settling':
      return await checkSettling(command, print);
    case 'spreading':
      return await checkSpreading(command, print);
    case 'copy':
      return await checkCopies(command, print);
    case 'members':
      return await runMemberSeeds(command);
    case 'run':
      return await runSeeds(command);
  }
}

async function main(): Promise<number> {
  enableInvariantChecks();
  // Clients warn about the clocks that the faults have set wrong.
  process.removeAllListeners('warning');
  try {
    return (await run(parseCommand(process.argv.slice(2)))) ? 0 : 1;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    process.stderr.write(`sim: ${error.message} (see --help)\n`);
    return 2;
  }
}

process.exit(await main());

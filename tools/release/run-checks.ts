/**
 * Runs checks on the commit of a checkout, and records each result as soon as it is known. Each job has its own clone, because
 * the checks install and build in their working directory.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { runConcurrently } from '@tessera/base';
import { Process } from '../../tests/support/process.ts';
import type { Check } from './checks.ts';
import type { VersionOf } from './programs.ts';
import { RESULTS_FILE, type Result, type Results, readResults, writeResults } from './results.ts';

export interface RunOptions {
  readonly root: string;
  readonly version: string;
  readonly programs: Readonly<Record<string, VersionOf>>;
  /** Receives the clones and the logs. */
  readonly directory: string;
  /** The command that prepares a clone. */
  readonly install: string;
  readonly jobs: number;
  /** Whether a check that has passed on this code runs again. */
  readonly repeats: boolean;
  print(line: string): void;
}

/** The files that can affect a result. Pages are covered by `.ci/run`, which the release workflow runs on the tag. */
const CODE = ['--', '.', `:!${RESULTS_FILE}`, ':!*.md'];
const SEED_MAX = 2_000_000_000;

function git(root: string, ...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
}

/** Whether the checkout has the same code as that commit. */
export function isCurrent(root: string, commit: string): boolean {
  return spawnSync('git', ['diff', '--quiet', commit, ...CODE], { cwd: root }).status === 0;
}

/** Throws unless the code of the checkout is that of its commit, and returns the commit. */
function cleanCommit(root: string): string {
  const changed = git(root, 'status', '--porcelain', ...CODE);
  if (changed !== '')
    throw new Error(`a result must belong to a commit, so commit or remove these changes:\n${changed}`);
  return git(root, 'rev-parse', '--short=8', 'HEAD');
}

async function cloneAt(path: string, commit: string, { root, install }: RunOptions): Promise<string> {
  git(root, 'clone', '--quiet', '--no-checkout', '.', path);
  git(path, 'checkout', '--quiet', '--detach', commit);
  await new Process(['bash', '-c', install], { cwd: path }).succeeds();
  return path;
}

async function run(check: Check, commit: string, cwd: string, { programs, directory }: RunOptions): Promise<Result> {
  const versions: Record<string, string> = { 'Node.js': process.versions.node };
  for (const name of check.needs) {
    const version = programs[name]?.();
    if (version !== undefined) versions[name] = version;
  }
  const missing = check.needs.filter((name) => versions[name] === undefined);
  if (missing.length > 0) return { status: 'not run', commit, versions, summary: `it needs ${missing.join(', ')}` };
  const command = check.command.replace('$SEED', `${randomInt(SEED_MAX)}`);
  const logFile = join(directory, `${check.name}.log`);
  rmSync(logFile, { force: true });
  const startMs = performance.now();
  const program = new Process(['bash', '-c', command], { cwd, logFile, isGroup: true });
  const status = (await program.finished).code === 0 ? 'passed' : 'failed';
  const seconds = Math.round((performance.now() - startMs) / 1000);
  // The line of a failure may name paths of this machine, and is in the log.
  const summary = status === 'passed' ? (program.output.trimEnd().split('\n').at(-1) ?? '') : '';
  return { status, commit, versions, summary, command, seconds };
}

export async function runChecks(checks: readonly Check[], options: RunOptions): Promise<Results> {
  const { root, version, directory, jobs, repeats, print } = options;
  const commit = cleanCommit(root);
  const path = join(root, RESULTS_FILE);
  mkdirSync(directory, { recursive: true });
  const clones = mkdtempSync(join(directory, 'clones-'));
  process.once('exit', () => rmSync(clones, { recursive: true, force: true, maxRetries: 3 }));
  const idle: string[] = [];
  await runConcurrently(checks, jobs, async (check) => {
    const last = readResults(path, version).checks[check.name];
    if (!repeats && last?.status === 'passed' && isCurrent(root, last.commit)) return;
    print(`running ${check.name}`);
    const clone = idle.pop() ?? (await cloneAt(join(clones, check.name), commit, options));
    const result = await run(check, commit, clone, options);
    idle.push(clone);
    const detail = result.status === 'failed' ? `see ${join(directory, check.name)}.log` : result.summary;
    print(`${check.name} ${result.status === 'not run' ? 'was not run' : result.status}: ${detail}`);
    // A machine without a program does not erase what another has found on the same code.
    if (result.status === 'not run' && last !== undefined && isCurrent(root, last.commit)) return;
    // Another run, of other checks, may have written the file since.
    writeResults(path, { version, checks: { ...readResults(path, version).checks, [check.name]: result } });
  });
  return readResults(path, version);
}

// Runs fixed seeds. The nightly workflow runs fresh ones.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

/** Ends a run whose product is in an endless loop. */
const HANG_MS = 20 * 60_000;

/** The simulator needs its own process, in which it loads the product with variable thresholds. */
function simulate(args: string): string {
  const argv = [`${import.meta.dirname}/../main.ts`, '--no-shrink', ...args.split(' ')];
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8', timeout: HANG_MS });
  assert.equal(status, 0, `npm run sim -- ${args}\n${stdout}${stderr}`);
  return stdout;
}

test('simulator: every scenario passes, and every probe is reached', () => {
  simulate('1 --scenario all --seconds 4 --probes');
});

test('simulator: two runs of one seed are identical', () => {
  simulate('7 --scenario mix,embedded --seconds 4 --twice');
});

test('simulator: detects a lease that is too long, and writes that are acknowledged too early', () => {
  simulate('--mutants lease-5s,ack-before-commit --seeds 20');
});

test('simulator: detects a call that succeeds although it must fail, and one that fails for no reason', () => {
  assert.match(simulate('--mutants job-any-holder,read-rejected --seeds 20 --seconds 4'), /unexplained error/);
});

test('simulator: the general workloads reach an early read, a stale ingestion and a blob file under a snapshot', () => {
  simulate('--mutants read-before-apply,ingestion-old-epoch,blob-deleted-early --seeds 30');
});

test('simulator: a history has a dependency cycle under snapshot isolation', () => {
  assert.match(simulate('--mutants not-serializable --seeds 10 --seconds 4'), /dependency cycle/);
});

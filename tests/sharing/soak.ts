/**
 * Several processes run a bank and a queue on one directory, while its owner is killed or closed again and again.
 * Afterwards, every acknowledged transfer must exist, the balances must follow from the transfers, and every transfer
 * must have exactly one receipt. A failed run keeps its directory.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open } from '@tessera/kv';
import { eventually } from '../support/eventually.ts';
import { issueReceipts, type Report, readAll, type Transfer } from './bank.ts';

const STALL_MS = 180_000;

export interface SoakOptions {
  readonly processes: number;
  isDone(takeovers: number): boolean;
  log(line: string): void;
}

export interface SoakResult {
  readonly transfers: number;
  /** The times from an owner's exit until a write that started after it was acknowledged. */
  readonly takeoversMs: number[];
}

export async function soak({ processes, isDone, log }: SoakOptions): Promise<SoakResult> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-soak-'));
  const children = new Map<ChildProcess, { probed: number; watched: number }>();
  const acknowledged: string[] = [];
  const takeoversMs: number[] = [];
  let [started, probedMs] = [0, 0];
  const start = (): void => {
    const env = { NODE_COMPILE_CACHE: join(directory, 'compile-cache'), ...process.env };
    const child = fork(new URL('./bank.worker.ts', import.meta.url), [directory, `p${++started}`], {
      env,
      execArgv: [],
    });
    const counts = { probed: 0, watched: 0 };
    children.set(child, counts);
    child.on('message', (report: Report) => {
      if (report.kind === 'transferred') acknowledged.push(report.id);
      else counts[report.kind] = report.count;
      if (report.kind === 'probed') probedMs = Math.max(probedMs, report.startedMs);
    });
  };
  const hasExited = (child: ChildProcess): boolean => (child.exitCode ?? child.signalCode) !== null;
  const stop = async (child: ChildProcess, signal: NodeJS.Signals): Promise<void> => {
    children.delete(child);
    if (!hasExited(child) && child.kill(signal)) await once(child, 'exit');
    assert.ok(!child.exitCode, `a process failed; the data is in ${directory}`);
  };
  const checkAlive = (): void =>
    assert.ok(![...children.keys()].some(hasExited), `a process failed; the data is in ${directory}`);
  const progress = (what: string, condition: () => boolean): Promise<void> =>
    eventually(condition, { what, timeoutMs: STALL_MS, pauseMs: 10, needs: [{ checkAlive }] }).then(checkAlive);
  const stopOwner = async (signal: NodeJS.Signals): Promise<void> => {
    let owner: ChildProcess | undefined;
    await progress('an owner', () => {
      const names = readdirSync(directory);
      owner = [...children.keys()].find(({ pid }) => names.some((name) => name.startsWith(`owner-${pid}-`)));
      return owner !== undefined;
    });
    await stop(owner as ChildProcess, signal);
  };
  try {
    for (let round = 0; !isDone(round); round++) {
      while (children.size < processes) start();
      const goals = Array.from(children.values(), (counts) => ({ counts, goal: counts.probed }));
      await progress('every watch', () => goals.every(({ counts, goal }) => counts.watched > goal));
      const goal = acknowledged.length + randomInt(10, 200);
      await progress('transfers', () => acknowledged.length >= goal);
      const signal = round % 4 === 1 ? 'SIGTERM' : 'SIGKILL';
      await stopOwner(signal);
      // The successor dies while it recovers.
      if (round % 4 === 2) await stopOwner(signal);
      const stoppedMs = Date.now();
      await progress('a takeover', () => probedMs > stoppedMs);
      takeoversMs.push(Date.now() - stoppedMs);
      log(`${signal}: takeover in ${takeoversMs.at(-1)} ms; ${acknowledged.length} transfers`);
    }
  } finally {
    await Promise.all(Array.from(children.keys(), (child) => stop(child, 'SIGKILL')));
  }
  const transfers = await verify(directory, acknowledged);
  rmSync(directory, { recursive: true });
  return { transfers, takeoversMs };
}

async function verify(directory: string, acknowledged: readonly string[]): Promise<number> {
  await using db = await open(directory, { exclusive: true });
  const transfers = await readAll<Transfer>(db, 'transfer');
  assert.deepEqual(
    acknowledged.filter((id) => !transfers.has(id)),
    [],
    'acknowledged transfers were lost',
  );
  const balances = new Map<unknown, number>();
  for (const { from, to, amount } of transfers.values()) {
    balances.set(from, (balances.get(from) ?? 0) - amount);
    balances.set(to, (balances.get(to) ?? 0) + amount);
  }
  assert.deepEqual(await readAll(db, 'account'), balances);
  issueReceipts(db);
  await eventually(async () => (await readAll(db, 'receipt')).size >= transfers.size, {
    timeoutMs: STALL_MS,
    pauseMs: 1000,
  });
  assert.deepEqual(await readAll(db, 'receipt'), new Map([...transfers.keys()].map((id) => [id, 1])));
  return transfers.size;
}

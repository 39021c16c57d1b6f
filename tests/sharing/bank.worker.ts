/** One process of the soak test. Any failed call ends it, which fails the test. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LeaseLostError, open } from '@tessera/kv';
import { ACCOUNTS, issueReceipts, type Report, readAll, transfer } from './bank.ts';

const [directory = '', name = ''] = process.argv.slice(2);
const report = (message: Report): void => void process.send?.(message);
process.on('disconnect', () => process.exit(1));
let isClosing = false;

function fail(error: unknown): void {
  if (isClosing || error instanceof LeaseLostError || (error as Error).cause instanceof LeaseLostError) return;
  console.error(`process ${name}:`, error);
  process.exit(1);
}

async function repeat(pauseMs: number, step: (round: number) => Promise<void>): Promise<void> {
  for (let round = 1; !isClosing; round++) {
    await step(round).catch(fail);
    await sleep(pauseMs);
  }
}

const opening = open(directory, { onError: fail, timeoutMs: 60_000 });
process.on('SIGTERM', async () => {
  isClosing = true;
  await (await opening).close();
  process.exit(0);
});
const db = await opening;

/** After its first event, the watch must deliver every increment of this process's probe, once and in order. */
async function watchProbes(): Promise<void> {
  let last: number | undefined;
  for await (const change of db.watch({ prefix: ['probe', name] })) {
    assert.ok('value' in change);
    if (last !== undefined) assert.equal(change.value, last + 1, 'the watch skipped or repeated a change');
    last = change.value as number;
    report({ kind: 'watched', count: last });
  }
}

if (!isClosing) issueReceipts(db);
watchProbes().catch(fail);
void repeat(50, async (round) => {
  const startedMs = Date.now();
  const count = await db.increment(['probe', name, 'count']);
  assert.equal(count, round, 'an increment was lost or applied twice');
  report({ kind: 'probed', startedMs, count });
});
void repeat(1, async (round) => {
  const id = `${name}-${round}`;
  await transfer(db, { id, from: randomInt(ACCOUNTS), to: randomInt(ACCOUNTS), amount: randomInt(1, 100) });
  report({ kind: 'transferred', id });
});
void repeat(500, async () => {
  const balances = await readAll<number>(db, 'account');
  assert.equal(
    [...balances.values()].reduce((sum, balance) => sum + balance, 0),
    0,
    'a snapshot has half of a transfer',
  );
  // This drops the owner's POSIX locks, as a copy of the directory does.
  for (const path of ['LOCK', 'pd/LOCK', 'store/LOCK', 'store/db/LOCK']) readFileSync(join(directory, path));
});

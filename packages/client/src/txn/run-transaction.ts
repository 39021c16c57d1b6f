/** Runs a function in a transaction, and retries it after conflicts until it commits or the attempts are exhausted. */

import { sleep } from '@tessera/env';
import { backoffMs } from '@tessera/pd-client';
import { AbortedError, InvalidArgumentError } from '../common/errors.ts';
import { checkArgument, FUNCTION } from '../common/option-check.ts';
import type { Claim, Contender } from './conflict-queues.ts';
import type { Transaction } from './transaction.ts';
import type { TxnContext, TxnEnv } from './txn-context.ts';
import { ReadConflictError, TransactionError, WriteConflictError } from './txn-errors.ts';
import type { BeginOptions } from './txn-options.ts';

/** Options of `client.transaction`. */
export interface RunOptions extends BeginOptions {
  /** The maximum number of attempts, after which the last error is thrown. Default: 10. */
  readonly maxAttempts?: number;
}

const DEFAULT_ATTEMPTS = 10;
/** The backoff lets the winner finish, so that the losers do not all conflict with each other again. */
const PAUSE = { baseMs: 2, capMs: 500, jitter: 'equal' } as const;

export async function runTransaction<T>(
  context: TxnContext,
  begin: () => Promise<Transaction>,
  work: (txn: Transaction) => Promise<T>,
  { maxAttempts = DEFAULT_ATTEMPTS, signal }: RunOptions,
): Promise<T> {
  checkArgument('transaction', 'the first argument', work, FUNCTION);
  if (!(maxAttempts >= 1)) throw new InvalidArgumentError(`maxAttempts must be at least 1, not ${maxAttempts}`);
  const contender = context.conflicts.contender();
  try {
    for (let attempt = 1; ; attempt++) {
      const txn = await begin();
      const beganMs = context.env.clock.monotonicMs();
      /** The key on which this attempt lost a conflict, or on which other transactions are queued. */
      let lost: Claim | undefined;
      try {
        const result = await work(txn);
        // A transaction yields to the queue only on its first attempt.
        const mayGiveWay = attempt === 1 && maxAttempts > 1 && txn.state === 'active' && !txn.isPessimistic;
        if (mayGiveWay && !context.conflicts.isEmpty) lost = context.conflicts.contended(txn.bufferedWrites());
        if (lost === undefined) {
          if (txn.state === 'active') await txn.commit();
          return result;
        }
        await txn.rollback();
      } catch (error) {
        await txn.rollback();
        const isRetryable = error instanceof TransactionError && error.retryable;
        if (!isRetryable || attempt >= maxAttempts) throw error;
        if (error instanceof ReadConflictError) lost = contender.lose(error.queueKey);
        else if (error instanceof WriteConflictError) lost = contender.lose(context.keys.storeKey(error.conflict.key));
      }
      contender.measure(context.env.clock.monotonicMs() - beganMs);
      await pause(context.env, contender, txn, lost, attempt, signal);
    }
  } finally {
    contender.end();
  }
}

async function pause(
  { clock, random }: TxnEnv,
  contender: Contender,
  txn: Transaction,
  lost: Claim | undefined,
  attempt: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  try {
    // A transaction that lost although it was first in the queue is competing with other clients, so it backs off.
    const lostSlices = lost === undefined ? attempt : contender.slices;
    contender.backoffMs = lostSlices > 0 ? backoffMs(PAUSE, lostSlices - 1, random) : 0;
    if (lost !== undefined) await contender.waitForSlice(lost, signal, txn.bufferedWrites());
    if (lostSlices > 0) await sleep(clock, contender.backoffMs, signal);
  } catch (error) {
    throw new AbortedError('transaction was aborted', { cause: error });
  }
}

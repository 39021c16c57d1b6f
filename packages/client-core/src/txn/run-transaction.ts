/**
 * Runs a function in a transaction, and retries it after conflicts until it commits or the attempts are exhausted.
 * `contention.ts` decides when a retry runs. In an embedded database, a transaction also runs again if its writes must wait
 * for memory (`write-memory.ts`). While a range command holds its keys (`range-fence.ts`), its attempts are not counted.
 */

import { RANGE_FENCED } from '@tessera/codec/error-texts';
import { InvalidArgumentError } from '../common/errors.ts';
import { checkArgument, FUNCTION } from '../common/option-check.ts';
import { BufferMemory } from '../common/write-memory.ts';
import type { Supervisor } from './committer.ts';
import { ContentionManager } from './contention.ts';
import { EarlierWrites } from './earlier-writes.ts';
import type { Operation } from './operation.ts';
import { Transaction } from './transaction.ts';
import type { TxnContext } from './txn-context.ts';
import { SnapshotTooOldError, TransactionAbortedError, TransactionError } from './txn-errors.ts';
import { BEGIN_OPTIONS, type BeginOptions, type RunOptions } from './txn-options.ts';

const DEFAULT_ATTEMPTS = 10;

export async function beginTransaction(
  context: TxnContext,
  options: BeginOptions,
  supervisor?: Supervisor,
  earlier?: EarlierWrites,
): Promise<Transaction> {
  BEGIN_OPTIONS.check('transaction', options);
  const startTs = context.tryTimestamp(options) ?? (await context.timestamp(context.operation('begin', options)));
  return new Transaction(context, startTs, options, supervisor, earlier);
}

export async function runTransaction<T>(
  context: TxnContext,
  work: (txn: Transaction) => Promise<T>,
  options: RunOptions,
  isOrdered = false,
): Promise<T> {
  const { maxAttempts = DEFAULT_ATTEMPTS } = options;
  checkArgument('transaction', 'the first argument', work, FUNCTION);
  if (!(maxAttempts >= 1)) throw new InvalidArgumentError(`maxAttempts must be at least 1, not ${maxAttempts}`);
  const { env, router } = context;
  const contention = new ContentionManager(context, options);
  const earlier = isOrdered ? EarlierWrites.now(context) : undefined;
  const memory = router.directStore && new BufferMemory(router.directStore);
  /** The wait for the range commands that have rejected a commit. */
  let fenced: Operation | undefined;
  try {
    const waiting = contention.waitForFirstAttempt();
    if (waiting !== undefined) await waiting;
    for (let attempt = 1; ; attempt++) {
      const beganMs = env.clock.monotonicMs();
      const txn = await beginTransaction(context, options, contention, earlier);
      txn.reserveIn(memory);
      let failure: TransactionError | undefined;
      try {
        const result = await contention.runAttempt(txn, work, attempt >= maxAttempts);
        const isActive = txn.state === 'active';
        if (isActive && memory?.isDenied === true) throw memory.error();
        if (!(isActive && contention.mustGiveWay(txn))) {
          if (isActive) await txn.commit();
          contention.noteCommitted(txn, beganMs);
          return result;
        }
        await txn.rollback();
      } catch (error) {
        await txn.rollback();
        if (memory?.isDenied === true && txn.state === 'rolled back' && attempt < maxAttempts) {
          txn.discardWrites();
          contention.endAttempt();
          await waitForMemory(context, memory, options);
          // Each wait doubles the reservation, so their number is limited without counting them.
          attempt--;
          continue;
        }
        if (error instanceof TransactionAbortedError && RANGE_FENCED.isIn(error.message)) {
          contention.endAttempt();
          contention.noteBlocked();
          fenced ??= context.operation('transaction', options);
          await fenced.pause('rangeFenced', error.message, () => error);
          // The wait is limited by the timeout.
          attempt--;
          continue;
        }
        const isRetryable = error instanceof TransactionError && (error.retryable || hasOutlivedHistory(txn, error));
        if (!isRetryable || attempt >= maxAttempts) throw error;
        failure = error;
      }
      const attemptMs = env.clock.monotonicMs() - beganMs;
      if (earlier !== undefined) await earlier.waitAfterAbort(options);
      await contention.waitAfter(txn, failure, attempt, attemptMs);
    }
  } finally {
    contention.endAttempt();
    memory?.release();
  }
}

/** The error can also be that of an older snapshot which the callback reads, and which a retry would read again. */
function hasOutlivedHistory({ startTs, state }: Transaction, error: TransactionError): boolean {
  return (
    error instanceof SnapshotTooOldError && state === 'rolled back' && startTs < (error.details['safePoint'] as bigint)
  );
}

async function waitForMemory({ env, router, core }: TxnContext, memory: BufferMemory, options: RunOptions) {
  const { timeoutMs, signal } = router.limits(options);
  try {
    await memory.wait(env.clock, timeoutMs, AbortSignal.any(signal ? [signal, core.closed] : [core.closed]));
  } catch (error) {
    core.closed.throwIfAborted();
    throw error;
  }
}

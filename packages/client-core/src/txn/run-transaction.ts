/**
 * Runs a function in a transaction, and retries it after conflicts until it commits or the attempts are exhausted.
 * `contender.ts` decides when a retry runs. In an embedded database, a transaction also runs again if its writes must wait
 * for memory (`write-memory.ts`).
 */

import { InvalidArgumentError } from '../common/errors.ts';
import { checkArgument, FUNCTION } from '../common/option-check.ts';
import { BufferMemory } from '../common/write-memory.ts';
import { Contender, type Obstacle } from './contender.ts';
import { type Supervisor, Transaction } from './transaction.ts';
import type { TxnContext } from './txn-context.ts';
import { SnapshotTooOldError, TransactionError } from './txn-errors.ts';
import { BEGIN_OPTIONS, type BeginOptions } from './txn-options.ts';

/** Options of `client.transaction`. */
export interface RunOptions extends BeginOptions {
  /** The maximum number of attempts, after which the last error is thrown. Default: 10. */
  readonly maxAttempts?: number;
  /** @internal A key or topic that the transaction will involve. If it is contended, even the first attempt waits. */
  readonly expectedKey?: Uint8Array | undefined;
  /** @internal Whether the transaction can avoid its rivals, and may thus run during their turns (`turn-share.ts`). */
  readonly sharesTurns?: boolean;
  /** @internal The ordered call that the transaction belongs to. It is notified when the transaction has to wait. */
  readonly call?: { noteBlocked(): void } | undefined;
}

const DEFAULT_ATTEMPTS = 10;

export async function beginTransaction(
  context: TxnContext,
  options: BeginOptions,
  supervisor?: Supervisor,
): Promise<Transaction> {
  BEGIN_OPTIONS.check('transaction', options);
  const startTs = context.tryTimestamp(options) ?? (await context.timestamp(context.operation('begin', options)));
  return new Transaction(context, startTs, options, supervisor);
}

export async function runTransaction<T>(
  context: TxnContext,
  work: (txn: Transaction) => Promise<T>,
  options: RunOptions,
): Promise<T> {
  const { maxAttempts = DEFAULT_ATTEMPTS } = options;
  checkArgument('transaction', 'the first argument', work, FUNCTION);
  if (!(maxAttempts >= 1)) throw new InvalidArgumentError(`maxAttempts must be at least 1, not ${maxAttempts}`);
  const { env, router } = context;
  const contender = new Contender(context, options);
  const memory = router.directStore && new BufferMemory(router.directStore);
  try {
    const waiting = contender.waitForFirstAttempt();
    if (waiting !== undefined) await waiting;
    for (let attempt = 1; ; attempt++) {
      const beganMs = env.clock.monotonicMs();
      const txn = await beginTransaction(context, options, contender);
      txn.reserveIn(memory);
      let obstacle: Obstacle | undefined;
      try {
        const result = await contender.runAttempt(txn, work, attempt >= maxAttempts);
        if (txn.state === 'active') {
          if (memory?.isDenied === true) throw memory.error();
          obstacle = contender.queueAhead(txn);
          if (obstacle === undefined) await txn.commit();
        }
        if (obstacle === undefined) {
          contender.noteCommitted(txn, beganMs);
          return result;
        }
        await txn.rollback();
      } catch (error) {
        await txn.rollback();
        if (memory?.isDenied === true && txn.state === 'rolled back' && attempt < maxAttempts) {
          txn.discardWrites();
          contender.endAttempt();
          await waitForMemory(context, memory, options);
          // Each wait doubles the reservation, so their number is limited without counting them.
          attempt--;
          continue;
        }
        const isRetryable = error instanceof TransactionError && (error.retryable || hasOutlivedHistory(txn, error));
        if (!isRetryable || attempt >= maxAttempts) throw error;
        obstacle = { kind: 'error', error };
      }
      await contender.waitAfter(txn, obstacle, attempt, env.clock.monotonicMs() - beganMs);
    }
  } finally {
    contender.end();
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

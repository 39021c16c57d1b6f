/**
 * One run of one migration. It calls `up`, skips the steps that the record lists, and performs the others as a
 * sequence of recorded transitions. After each transition it continues from what the record says, which may be the
 * work of another runner.
 */
import { describeError } from '@tessera/base';
import { AbortedError, ClosedError, InvalidArgumentError } from '../common/errors.ts';
import type { RunOptions } from '../txn/run-transaction.ts';
import type { Transaction } from '../txn/transaction.ts';
import type { TxnContext } from '../txn/txn-context.ts';
import { KeyLockedError, TransactionError } from '../txn/txn-errors.ts';
import { checkNotRewriting } from './alter-table.ts';
import { createStored, readStored, writeStored } from './catalog.ts';
import type { MigrationLog, MigrationRecord, Progress, RecordChanges, Transact } from './migration-log.ts';
import { announced } from './rewrite-states.ts';
import { RewriteFailure, type RewritePlan, RowRewrite } from './row-rewrite.ts';
import type { StoredRewrite, StoredTable } from './stored-table.ts';
import { LOCKING, type TableClient } from './table-client.ts';
import { MigrationError } from './table-errors.ts';

/** A transition loses only to other runners, to other schema changes and to deadlocks. */
const ATTEMPTS = 20;

export interface MigrationContext<Tx> {
  readonly client: TableClient;
  readonly txn: TxnContext;
  /** Precedes the names of all tables. */
  readonly prefix: string;
  /** Runs the transaction of the step `transaction`, which must be optimistic. */
  readonly transact: Transact<Tx>;
  readonly signal: AbortSignal | undefined;
}

export type Step<Tx> = { readonly name: string } & (
  | { readonly kind: 'transaction'; work(tx: Tx): unknown }
  | { readonly kind: 'create table'; readonly table: StoredTable }
  | { readonly kind: 'alter' | 'drop index'; readonly table: string; change(table: StoredTable): StoredTable }
  | {
      readonly kind: 'rewrite';
      readonly table: string;
      readonly tracks: StoredRewrite['tracks'];
      readonly plan: RewritePlan;
    }
);

export class MigrationRun<Tx> {
  readonly #context: MigrationContext<Tx>;
  readonly #log: MigrationLog;
  readonly #rewrite: RowRewrite;
  #record: MigrationRecord;
  #stepCount = 0;
  /** Settles after the last step that was called. Once a step has failed, all later ones do. */
  #steps: Promise<void> = Promise.resolve();
  #isOver = false;
  /** A step that the callback of a transaction awaits would wait for that transaction forever. */
  #isInTransaction = false;

  constructor(context: MigrationContext<Tx>, log: MigrationLog, record: MigrationRecord) {
    this.#context = context;
    this.#log = log;
    this.#record = record;
    this.#rewrite = new RowRewrite(context.client, context.txn);
  }

  /** Calls `up`, which adds the steps. Returns false if another runner has finished the migration first. */
  async run(up: () => unknown): Promise<boolean> {
    try {
      try {
        await up();
      } finally {
        for (let last: unknown; last !== this.#steps; ) {
          last = this.#steps;
          await this.#steps.catch(() => {});
        }
        this.#isOver = true;
      }
      await this.#steps;
      return await this.#finish();
    } catch (error) {
      if (error instanceof ClosedError || error instanceof AbortedError) throw error;
      const reason = error instanceof Error ? error.message : describeError(error);
      // The failure matters more to the caller than a failure to record it.
      await this.#advance(async () => (this.#record.finishedAt === null ? { error: reason } : {})).catch(() => {});
      if (this.#record.finishedAt !== null) return false;
      throw new MigrationError(this.#record.name, reason, error instanceof RewriteFailure ? error.cause : error);
    }
  }

  /** Runs a step after the earlier ones. `define` checks its arguments at once. */
  add(define: () => Step<Tx>): Promise<void> {
    if (this.#isOver || this.#isInTransaction) {
      const when = this.#isOver ? 'after its up() had returned' : 'during its transaction()';
      const text = `a step of migration "${this.#record.name}" was called ${when}; await the steps one after another`;
      return Promise.reject(new InvalidArgumentError(text));
    }
    const position = this.#stepCount++;
    const defined = (async () => define())();
    defined.catch(() => {});
    this.#steps = this.#steps.then(async () => this.#perform(position, await defined));
    // `run` reports the failure of a step that `up` does not await.
    this.#steps.catch(() => {});
    return this.#steps;
  }

  async #finish(): Promise<boolean> {
    let isFinishedHere = false;
    while (this.#record.finishedAt === null) {
      const { steps, progress } = this.#record;
      if (steps.length > this.#stepCount) throw changed(this.#stepCount, steps[this.#stepCount] as string, 'missing');
      if (progress !== null) await this.#abandon(progress, 'missing');
      else {
        const finishedAt = await this.#log.now();
        await this.#advance(async () => ({ finishedAt, error: null }));
        isFinishedHere = this.#record.finishedAt === finishedAt;
      }
    }
    return isFinishedHere;
  }

  async #perform(position: number, step: Step<Tx>): Promise<void> {
    for (;;) {
      const { steps, progress, finishedAt } = this.#record;
      const recorded = steps[position];
      if (recorded !== undefined && recorded !== step.name) throw changed(position, recorded, step.name);
      if (recorded !== undefined || finishedAt !== null) return;
      const { signal } = this.#context;
      if (signal?.aborted === true) throw new AbortedError('migrate was aborted', { cause: signal.reason });
      if (progress === null) await this.#begin(step);
      else if (progress.step !== step.name) await this.#abandon(progress, step.name);
      else if (progress.phase === 'cleanup' || progress.phase === 'cancelled') await this.#end(progress);
      else if (step.kind === 'rewrite') await this.#continue(progress, step.plan);
    }
  }

  #done(step: string): RecordChanges {
    return { steps: [...this.#record.steps, step], progress: null, error: null };
  }

  async #begin(step: Step<Tx>): Promise<void> {
    const { transact } = this.#context;
    if (step.kind === 'transaction') {
      this.#record = await this.#log.advance(this.#record, transact, async (_, tx) => {
        this.#isInTransaction = true;
        try {
          await step.work(tx);
        } finally {
          this.#isInTransaction = false;
        }
        return this.#done(step.name);
      });
      return;
    }
    await this.#advance(async (txn) => {
      if (step.kind === 'create table') {
        if ((await readStored(txn, step.table.name)) === undefined) await createStored(txn, step.table);
        return this.#done(step.name);
      }
      const before = await readStored(txn, step.table);
      if (before === undefined) {
        throw new InvalidArgumentError(
          `table "${step.table}" does not exist; create it with createTable() in an earlier step or migration`,
        );
      }
      checkNotRewriting(before);
      const after =
        step.kind === 'rewrite'
          ? announced(before, this.#record.name, step.tracks, step.plan.target)
          : step.change(before);
      if (after !== before) await writeStored(txn, after);
      if (step.kind === 'alter') return this.#done(step.name);
      const phase = after.rewrite
        ? ({ phase: 'announced', rewriteId: after.rewrite.id } as const)
        : ({ phase: 'cleanup' } as const);
      const isInPlace = step.kind === 'rewrite' && step.plan.target === undefined;
      return {
        progress: { step: step.name, table: step.table, rows: 0, ...phase, ...(isInPlace && { isInPlace }) },
        error: null,
      };
    });
  }

  async #continue(progress: Progress, plan: RewritePlan): Promise<void> {
    await this.#rewrite.prepare(progress);
    const { version } = this.#record;
    const effect = async (txn: Transaction): Promise<RecordChanges> => ({
      progress: await this.#rewrite.advance(txn, progress, plan),
      error: null,
    });
    try {
      if (progress.range !== undefined) await this.#advanceBatch(effect);
      else await this.#advance(effect);
    } catch (error) {
      if (!(error instanceof RewriteFailure)) throw error;
      await this.#advance(async (txn) => ({
        error: error.message,
        // Changes that `updateRows` has committed cannot be undone, so it resumes at the batch that failed.
        ...((plan.target !== undefined || error.cause === undefined) && {
          progress: await this.#rewrite.cancel(txn, progress),
        }),
      }));
      // A failure that is based on an outdated record means nothing.
      if (this.#record.version !== version + 1 || this.#record.error === null) return;
      if (this.#record.progress?.phase === 'cancelled') await this.#end(this.#record.progress);
      throw new RewriteFailure(`${progress.step}: ${error.message}`, { cause: error.cause });
    }
  }

  async #end(progress: Progress): Promise<void> {
    await this.#rewrite.prepare(progress);
    await this.#advance(async (txn) => {
      await this.#rewrite.end(txn, progress);
      return progress.phase === 'cleanup' ? this.#done(progress.step) : { progress: null };
    });
  }

  /** The step in progress is no longer in the migration, which is allowed only if it has failed and can be undone. */
  async #abandon(progress: Progress, replacement: string): Promise<void> {
    if (progress.phase === 'cancelled') return await this.#end(progress);
    if (this.#record.error === null || progress.phase === 'cleanup' || (progress.isInPlace && progress.rows > 0)) {
      throw changed(this.#record.steps.length, progress.step, replacement);
    }
    await this.#advance(async (txn) => ({ progress: await this.#rewrite.cancel(txn, progress) }));
  }

  /** A batch takes no locks unless it has lost to a writer, because those of a killed runner would block its rows. */
  async #advanceBatch(effect: (txn: Transaction) => Promise<RecordChanges>): Promise<void> {
    try {
      await this.#advance(effect, { maxAttempts: 1 });
    } catch (error) {
      const hasLost = error instanceof KeyLockedError || (error instanceof TransactionError && error.retryable);
      if (!hasLost) throw error;
      await this.#advance(effect, { maxAttempts: ATTEMPTS, ...LOCKING });
    }
  }

  async #advance(
    effect: (txn: Transaction) => Promise<RecordChanges>,
    options: RunOptions = { maxAttempts: ATTEMPTS },
  ): Promise<void> {
    const transact: Transact<undefined> = (work) =>
      this.#context.client.transaction((txn) => work(txn, undefined), options);
    this.#record = await this.#log.advance(this.#record, transact, effect);
  }
}

function changed(position: number, recorded: string, current: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `step ${position + 1} was recorded as ${recorded}, but is now ${current}; restore the step, and put the change ` +
      'into a new migration',
  );
}

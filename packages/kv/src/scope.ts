/**
 * Where an operation runs: in a snapshot or transaction of its own ({@link AutoScope}), or as one step of the
 * application's transaction ({@link Attempt}). Entries, locks and queues are written once against this interface.
 *
 * The only clock for expiry is the database's steady time at the snapshot's or transaction's timestamp.
 */

import { isError, type KeySpan } from '@tessera/base';
import {
  type Client,
  ClosedError,
  InvalidArgumentError,
  type RunOptions,
  type Snapshot,
  type Transaction,
  TransactionEndedError,
} from '@tessera/client';
import {
  type CursorStamp,
  type InternalClient,
  newStepQueue,
  type PrefetchHint,
  type SharedServices,
  type StepQueue,
  strayCall,
} from '@tessera/client/extension';
import type { Clock } from '@tessera/env';
import { holdProcess } from '@tessera/env/application';
import { deleteRecord, type JobTransaction, type Layout, putRecord, type Reader } from '@tessera/kv-format';
import type { IdlePolls } from './idle-polls.ts';
import type { LockLines } from './lock-lines.ts';
import { checkArity } from './options.ts';
import { isValidating } from './schema.ts';
import { type Span, type Tracer, traced } from './tracing.ts';

/** The job that `onError` receives with an error of its handler or of its acknowledgment. */
export interface FailedJob {
  readonly id: string;
  /** The name of the job's queue. */
  readonly queue: string;
  readonly value: unknown;
  /** The number of this delivery, starting at 1. */
  readonly attempt: number;
}

/** What all objects of one open database share. */
export interface Context {
  readonly client: Client;
  /** Runs the calls that have passed the guard of transaction callbacks. */
  readonly internal: InternalClient;
  readonly services: SharedServices;
  readonly stamp: CursorStamp;
  readonly layout: Layout;
  readonly clock: Clock;
  /** Aborted with ClosedError when the database starts to close. */
  readonly closing: AbortSignal;
  /** Reports a failure of background work, with the job that it concerns. */
  readonly report: (error: unknown, job?: FailedJob) => void;
  readonly consumers: Set<LocalConsumer>;
  readonly idlePolls: IdlePolls;
  /** The calls of this handle that wait for locks, which learn of its releases without polling. */
  readonly lockLines: LockLines;
  /** Present with the option `tracing`. */
  readonly tracer: Tracer | undefined;
}

/** A consumer in this process, which learns of this handle's commits without polling. */
interface LocalConsumer {
  notify(queue: string, dueMs: number): void;
  notifyCancelled(id: string): void;
  stop(options: { readonly timeoutMs: number }): Promise<void>;
}

export interface Scope {
  readonly context: Context;
  /** The transaction that must not commit if a write of this scope fails unnoticed. */
  readonly affected: Pick<Transaction, 'trackWrite'> | undefined;
  /** The call takes effect after the earlier calls that named one of the same stored `keys`. */
  read<T>(span: Span, work: (reader: Reader) => Promise<T>, keys?: readonly Uint8Array[]): Promise<T>;
  /**
   * Reads a batch of a range. Later calls do not wait for `work`, so it must capture its view before it awaits anything.
   * `first` is the reader of the first batch, if this is a later one.
   */
  scan(span: Span, work: (reader: Reader) => Promise<void>, range: KeySpan, first: Reader | undefined): Promise<void>;
  /** Like `read`, but `work` may run several times. `readAhead` makes its reads, if those are not exactly `keys`. */
  write<T>(
    span: Span,
    work: (attempt: Attempt) => Promise<T>,
    keys?: readonly Uint8Array[],
    options?: Pick<RunOptions, 'expectedKey' | 'canSpread'>,
    readAhead?: PrefetchHint['readAhead'],
  ): Promise<T>;
}

/** Higher than the client's default, because a counter that many processes share is an ordinary use of this API. */
const ATTEMPTS = 50;

export class AutoScope implements Scope {
  readonly context: Context;
  readonly #tracer: Tracer | undefined;

  /** Calls that the handle makes `inBackground`, such as polls, get no spans from the tracer. */
  constructor(context: Context, { inBackground = false } = {}) {
    this.context = context;
    this.#tracer = inBackground ? undefined : context.tracer;
  }

  /** In a callback, the writes of this scope are rejected. */
  get affected(): Scope['affected'] {
    return this.context.services.guard.current;
  }

  read<T>(span: Span, work: (reader: Reader) => Promise<T>, keys?: readonly Uint8Array[]): Promise<T> {
    return holdProcess(traced(this.#tracer, span, async () => await work(await this.readerOf(span.operation, keys))));
  }

  scan(span: Span, work: (reader: Reader) => Promise<void>, range: KeySpan, first: Reader | undefined): Promise<void> {
    const read = async (): Promise<void> => {
      if (first !== undefined) this.context.services.closed.throwIfAborted();
      await work(first ?? (await this.readerOf(span.operation, [range])));
    };
    return holdProcess(traced(this.#tracer, span, read));
  }

  /** Returns a snapshot that has the writes of `keys` that were called earlier, and no later ones. */
  readerOf(operation: string, keys: readonly (Uint8Array | KeySpan)[] | undefined): Promise<Reader> {
    return this.#inOrder(operation, 'read', keys, () => this.reader());
  }

  #inOrder<T>(
    operation: string,
    kind: 'read' | 'write',
    keys: readonly (Uint8Array | KeySpan)[] | undefined,
    work: (call?: RunOptions['call']) => Promise<T>,
  ): Promise<T> {
    if (this.affected !== undefined) return Promise.reject(strayCall(operation));
    // A schema that reads the database must not wait for the write that is waiting for the schema.
    return keys === undefined || isValidating() ? work() : this.context.services.order.run(kind, () => keys, work);
  }

  async reader(): Promise<Reader> {
    const { internal, services } = this.context;
    const source = await internal.snapshot();
    return { source, nowMs: services.clock.steadyMs(source.ts) };
  }

  write<T>(
    span: Span,
    work: (attempt: Attempt) => Promise<T>,
    keys?: readonly Uint8Array[],
    options?: RunOptions,
  ): Promise<T> {
    // A single call locks or writes what it depends on, and workers must not conflict over the ranges that they search.
    const isolation = span.operation === 'transaction' ? 'serializable' : 'snapshot';
    // The application's transaction names no keys, so it waits for the earlier writes when it commits.
    const isOrdered = span.operation === 'transaction' && keys === undefined && !isValidating();
    const commit = (call: RunOptions['call']): Promise<T> =>
      this.#commit(
        span,
        work,
        { maxAttempts: ATTEMPTS, expectedKey: keys?.[0], call, isolation, ...options },
        isOrdered,
      );
    return holdProcess(traced(this.#tracer, span, () => this.#inOrder(span.operation, 'write', keys, commit)));
  }

  /**
   * Deletes keys of a range in several transactions, after the earlier calls on the range and before the later writes.
   * `batch` returns the number of its keys, and the state for its next call unless it was the last one.
   */
  async deleteInBatches<State>(
    span: Span,
    range: KeySpan,
    first: State,
    batch: (attempt: Attempt, state: State) => Promise<{ readonly deleted: number; readonly rest: State | undefined }>,
  ): Promise<number> {
    const { guard, order } = this.context.services;
    guard.check(span.operation);
    const run = async (call?: RunOptions['call']): Promise<number> => {
      for (let [state, total] = [first, 0]; ; call?.noteBlocked()) {
        const { deleted, rest } = await this.write(span, (attempt) => batch(attempt, state), undefined, { call });
        total += deleted;
        if (rest === undefined) return total;
        state = rest;
      }
    };
    return await holdProcess(isValidating() ? run() : order.runBatches(range, run));
  }

  async #commit<T>(
    span: Span,
    work: (attempt: Attempt) => Promise<T>,
    options: RunOptions,
    isOrdered: boolean,
  ): Promise<T> {
    const { client, internal } = this.context;
    const { attempt, result } = await internal.transaction(
      async (txn) => {
        this.#tracer?.noteAttempt(span);
        const attempt = new Attempt(this.context, txn);
        const result = await work(attempt);
        await attempt.finish();
        return { attempt, result };
      },
      options,
      isOrdered,
    );
    for (const callback of attempt.afterCommit) callback();
    // A process that exited now would leave locks on the secondary keys, which delay other clients.
    void holdProcess(client.drain());
    return result;
  }
}

/** One attempt of a transaction. Overlapping steps run in the order of the calls, and share their round trips. */
export class Attempt implements Scope, JobTransaction {
  readonly context: Context;
  readonly source: Transaction;
  readonly nowMs: number;
  readonly afterCommit: (() => void)[] = [];
  #queue: StepQueue | undefined;
  /** The number of scans in flight. */
  #scans = 0;
  #isFinished = false;

  constructor(context: Context, txn: Transaction) {
    this.context = context;
    this.source = txn;
    this.nowMs = context.services.clock.steadyMs(txn.startTs);
  }

  get affected(): Transaction {
    return this.source;
  }

  read<T>(span: Span, work: (reader: Reader) => Promise<T>, keys?: readonly Uint8Array[]): Promise<T> {
    return this.#step(span, (queue) => queue.run(() => work(this), keys && { readAhead: (read) => read(keys) }));
  }

  scan(span: Span, work: (reader: Reader) => Promise<void>): Promise<void> {
    return this.#step(span, async (queue) => {
      const { scanned } = await queue.run(async () => {
        const scanned = work(this).finally(() => this.#scans--);
        if (++this.#scans > queue.width) await scanned;
        return { scanned };
      });
      await scanned;
    });
  }

  write<T>(
    span: Span,
    work: (attempt: Attempt) => Promise<T>,
    keys?: readonly Uint8Array[],
    _options?: unknown,
    readAhead: PrefetchHint['readAhead'] = keys && ((read) => read(keys)),
  ): Promise<T> {
    return this.#step(span, (queue) => queue.run(() => work(this), keys && { writes: () => keys, readAhead }), true);
  }

  #step<T>(span: Span, run: (queue: StepQueue) => Promise<T>, isWrite = false): Promise<T> {
    if (this.#isFinished) {
      return Promise.reject(
        new TransactionEndedError(this.source.startTs, 'finished; await every call in its callback'),
      );
    }
    const result = traced(this.context.tracer, span, () => run((this.#queue ??= newStepQueue(this.source))));
    // The public methods track the writes (`trackWrites`).
    return isWrite ? result : this.source.trackRead(result);
  }

  /** Waits for the steps that the application did not await, and rejects later ones. */
  async finish(): Promise<void> {
    if (this.source.hasUnsettledWrites) await this.source.settleWrites();
    this.#isFinished = true;
  }

  get calendarMs(): number {
    return this.context.services.clock.toCalendarMs(this.nowMs);
  }

  onJobDue(queue: string, dueMs: number): void {
    this.afterCommit.push(() => {
      for (const consumer of this.context.consumers) consumer.notify(queue, dueMs);
    });
  }

  /**
   * Writes a record and keeps the expiry index up to date. The caller must not modify `key` or `record` afterwards.
   * `old` is the record that it replaces, if that was read.
   */
  put(key: Uint8Array, record: Uint8Array, expiresMs: number | undefined, old?: Uint8Array): void {
    putRecord(this.source, this.context.layout, key, record, expiresMs, old);
  }

  delete(key: Uint8Array, old: Uint8Array | undefined): void {
    deleteRecord(this.source, this.context.layout, key, old);
  }
}

/** Reserves the memory of a value that a call has encoded, or throws OverloadedError. It applies to embedded databases. */
export function reserveRecord(scope: Scope, record: Uint8Array | Promise<Uint8Array>): Disposable | undefined {
  if ('then' in record) return undefined;
  if (!(scope instanceof Attempt)) return scope.context.services.reserveArguments(record.length);
  scope.source.reserve(record.length);
  return undefined;
}

/** The `tx` of a `db.transaction` callback. */
export interface TransactionHandle {
  readonly [Symbol.toStringTag]: 'KvTransaction';
}

/** Connects each `KvTransaction` to its attempt without making that part of the public API. */
export const attempts = new WeakMap<object, Attempt>();

export function attemptOf(tx: object, context: Context): Attempt {
  const attempt = attempts.get(tx);
  if (attempt?.context === context) return attempt;
  throw new InvalidArgumentError('within: expected the argument of a db.transaction callback of the same database');
}

/** Checks a method of a lock or job that takes no arguments. Ignoring a transaction would silently lose atomicity. */
export function checkNoArguments(method: string, args: ArrayLike<unknown>): void {
  if (attempts.has(args[0] as object))
    throw new InvalidArgumentError(`${method} takes no arguments; use within(tx).${method}()`);
  checkArity(method, args, 0);
}

export function isClosed(error: unknown): boolean {
  return error instanceof ClosedError || (isError(error) && error.cause instanceof ClosedError);
}

/** Returns the timestamp at which a reader of a {@link Scope} reads. */
export function readTsOf(reader: Reader): bigint {
  return reader instanceof Attempt ? reader.source.startTs : (reader.source as Snapshot).ts;
}

/**
 * Where an operation runs: in a snapshot or transaction of its own ({@link AutoScope}), or as one step of the
 * application's transaction ({@link Attempt}). Entries, locks and queues are written once against this interface.
 *
 * The only clock for expiry is the database's steady time at the snapshot's or transaction's timestamp.
 */

import { tracingChannel } from 'node:diagnostics_channel';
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
  newStepQueue,
  type PrefetchHint,
  type SharedServices,
  type StepQueue,
} from '@tessera/client/extension';
import type { Clock } from '@tessera/env';
import { holdProcess } from '@tessera/env/application';
import { expiryOf, type JobTransaction, type KeyPart, type Layout, type Reader } from '@tessera/kv-format';
import type { IdlePolls } from './idle-polls.ts';
import type { LockLines } from './lock-lines.ts';
import { checkArity } from './options.ts';
import { isValidating } from './schema.ts';

/** The context of the events on the `tessera-kv` tracing channel of `node:diagnostics_channel`. */
export interface Span {
  /** The name of the operation, such as `get`, `transaction` or `queue.enqueue`. */
  readonly operation: string;
  /** The key, prefix, lock name or queue name, if the operation has exactly one. */
  readonly key?: readonly KeyPart[] | undefined;
}

const channel = tracingChannel<Span>('tessera-kv');

export function traced<T>(span: Span, work: () => Promise<T>): Promise<T> {
  return channel.hasSubscribers ? channel.tracePromise(work, span) : work();
}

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
}

/** A consumer in this process, which learns of this handle's commits without polling. */
interface LocalConsumer {
  notify(queue: string, dueMs: number): void;
  notifyCancelled(id: string): void;
  stop(options: { readonly timeoutMs: number }): Promise<void>;
}

export interface Scope {
  readonly context: Context;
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

/** The writes that are normally meant to be part of a surrounding transaction. Locks and renewals are not. */
const DATA_WRITES = /^(set|insert|delete|deletePrefix|increment|transaction|job\.ack|queue\.(?!take).*)$/;

/** Higher than the client's default, because a counter that many processes share is an ordinary use of this API. */
const ATTEMPTS = 50;

export class AutoScope implements Scope {
  readonly context: Context;

  constructor(context: Context) {
    this.context = context;
  }

  read<T>(span: Span, work: (reader: Reader) => Promise<T>, keys?: readonly Uint8Array[]): Promise<T> {
    return holdProcess(traced(span, async () => await work(await this.readerOf(keys))));
  }

  scan(span: Span, work: (reader: Reader) => Promise<void>, range: KeySpan, first: Reader | undefined): Promise<void> {
    const read = async (): Promise<void> => {
      if (first !== undefined) this.context.services.closed.throwIfAborted();
      await work(first ?? (await this.readerOf([range])));
    };
    return holdProcess(traced(span, read));
  }

  /** Returns a snapshot that has the writes of `keys` that were called earlier, and no later ones. */
  readerOf(keys: readonly (Uint8Array | KeySpan)[] | undefined): Promise<Reader> {
    return this.#inOrder('read', keys, () => this.reader());
  }

  #inOrder<T>(
    kind: 'read' | 'write',
    keys: readonly (Uint8Array | KeySpan)[] | undefined,
    work: (call?: RunOptions['call']) => Promise<T>,
  ): Promise<T> {
    // A schema that reads the database must not wait for the write that is waiting for the schema.
    return keys === undefined || isValidating() ? work() : this.context.services.order.run(kind, () => keys, work);
  }

  async reader(): Promise<Reader> {
    const { client, services } = this.context;
    const source = await client.snapshot();
    return { source, nowMs: services.clock.steadyMs(source.ts) };
  }

  write<T>(
    span: Span,
    work: (attempt: Attempt) => Promise<T>,
    keys?: readonly Uint8Array[],
    options?: RunOptions,
  ): Promise<T> {
    if (DATA_WRITES.test(span.operation)) this.context.services.noteStandaloneWrite(`${span.operation}()`);
    // A single call locks or writes what it depends on, and workers must not conflict over the ranges that they search.
    const isolation = span.operation === 'transaction' ? 'serializable' : 'snapshot';
    const commit = (call: RunOptions['call']): Promise<T> =>
      this.#commit(work, { maxAttempts: ATTEMPTS, expectedKey: keys?.[0], call, isolation, ...options });
    return holdProcess(traced(span, () => this.#inOrder('write', keys, commit)));
  }

  async #commit<T>(work: (attempt: Attempt) => Promise<T>, options: RunOptions): Promise<T> {
    const { client } = this.context;
    const { attempt, result } = await client.transaction(async (txn) => {
      const attempt = new Attempt(this.context, txn);
      const result = await work(attempt);
      await attempt.finish();
      return { attempt, result };
    }, options);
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
  readonly #pending = new Set<Promise<unknown>>();
  #isFinished = false;

  constructor(context: Context, txn: Transaction) {
    this.context = context;
    this.source = txn;
    this.nowMs = context.services.clock.steadyMs(txn.startTs);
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
    return this.#step(span, (queue) => queue.run(() => work(this), keys && { writes: () => keys, readAhead }));
  }

  #step<T>(span: Span, run: (queue: StepQueue) => Promise<T>): Promise<T> {
    if (this.#isFinished) {
      return Promise.reject(
        new TransactionEndedError(this.source.startTs, 'finished; await every call in its callback'),
      );
    }
    const result = traced(span, () => run((this.#queue ??= newStepQueue(this.source))));
    const forget = (): void => void this.#pending.delete(result);
    this.#pending.add(result);
    result.then(forget, forget);
    return result;
  }

  /** Waits for the steps that the application did not await. If one of them fails, so does the transaction. */
  async settle(): Promise<void> {
    while (this.#pending.size > 0) await Promise.all(this.#pending);
  }

  /** Like {@link settle}, and rejects later steps. */
  async finish(): Promise<void> {
    while (this.#pending.size > 0) await this.settle();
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
    if (expiresMs === undefined) this.source.putOwned(key, record, false);
    else this.source.putAllOwned(this.context.layout.expiringPairs(key, record, expiresMs));
    if (expiryOf(old) !== expiresMs) this.#unindex(key, old);
  }

  delete(key: Uint8Array, old: Uint8Array | undefined): void {
    this.source.deleteOwned(key);
    this.#unindex(key, old);
  }

  #unindex(key: Uint8Array, old: Uint8Array | undefined): void {
    const expiresMs = expiryOf(old);
    if (expiresMs !== undefined) this.source.deleteOwned(this.context.layout.expiryKey(expiresMs, key));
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

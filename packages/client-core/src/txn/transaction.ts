/**
 * A transaction reads the snapshot at its start timestamp plus its own writes, buffers writes in memory, and commits
 * them atomically. Two concurrent transactions that write the same key cannot both commit. Unless it has only snapshot
 * isolation, it also records its reads, and the commit validates them (`read-validator.ts`).
 *
 * Keys and values are UTF-8 strings or bytes, and are copied. Methods reject with ClientError only. If `commit` fails,
 * the transaction is rolled back, except after UndeterminedError. A pessimistic transaction that is neither committed
 * nor rolled back keeps its locks until its client is closed.
 */

import { copyBytes, EMPTY_BYTES, fromLatin1, latin1 } from '@tessera/base';
import { outsideCallbacks } from '../common/callback-guard.ts';
import { InvalidArgumentError, UndeterminedError } from '../common/errors.ts';
import { type FindWrite, Latch, Latches } from '../common/latches.ts';
import { checkArgument, checkCall, FUNCTION, LIST } from '../common/option-check.ts';
import type { BufferMemory } from '../common/write-memory.ts';
import type { ContextExtra } from '../routing/call.ts';
import type { StoreRange } from '../routing/fan-out.ts';
import { type Bytes, isByteArray, ownRange, rangeOf, toBytes } from '../routing/key-arguments.ts';
import type { KvPair } from '../routing/kv-pair.ts';
import type { CallOptions } from '../routing/router.ts';
import { type CommitPlan, Committer, type Supervisor } from './committer.ts';
import { EarlierWrites } from './earlier-writes.ts';
import { Heartbeat } from './heartbeat.ts';
import { type HeldLock, leavesLock, mutationsOf } from './mutations.ts';
import type { Operation } from './operation.ts';
import { type LockWish, PessimisticLocks } from './pessimistic-locks.ts';
import { ReadSet } from './read-set.ts';
import { ReadValidator, type RepeatableQuery } from './read-validator.ts';
import { type PendingWrite, PendingWrites, type ReadView } from './read-view.ts';
import { Snapshot } from './snapshot.ts';
import { type PrefetchHint, StepQueue } from './step-queue.ts';
import type { TxnContext } from './txn-context.ts';
import { AlreadyExistsError, ReadConflictError, TransactionEndedError } from './txn-errors.ts';
import {
  type BeginOptions,
  CALL_OPTIONS,
  LOCK_KEYS_OPTIONS,
  LOCK_OPTIONS,
  type LockKeysOptions,
  type LockOptions,
  type ReadOptions,
  type RunOptions,
  readingOf,
  TXN_PUT_OPTIONS,
  TXN_SCAN_OPTIONS,
  type TxnScanOptions,
  transactionExtraOf,
} from './txn-options.ts';
import { type Checkpoint, detached, WriteBuffer } from './write-buffer.ts';
import { trackWrites, WriteTracker } from './write-tracker.ts';

const DEFAULT_MAX_BYTES = 100 * 1024 * 1024;

/** The state of a transaction. `undetermined` means that the commit response was lost and the outcome is unknown. */
export type TransactionState = 'active' | 'committing' | 'committed' | 'rolled back' | 'undetermined';

type Keys = readonly (Uint8Array | StoreRange)[];

/** The purpose of a lock request. */
interface LockPurpose {
  readonly returnValues?: boolean;
  readonly mustBeNew?: boolean;
  readonly isShared?: boolean;
}

/**
 * An ACID transaction over any keys and regions, serializable by default. Reads see the data committed before it began,
 * and its own writes, which are buffered in memory until the commit. Calls may overlap. Finish it with `commit` or
 * `rollback`. With `await using`, an uncommitted transaction is rolled back automatically.
 */
export class Transaction {
  /** The start timestamp. The transaction sees all commits up to and including it. */
  readonly startTs: bigint;
  /** If true, writes lock their keys immediately and wait for other locks. Otherwise `commit` detects conflicts. */
  readonly isPessimistic: boolean;
  /** @internal Present if `client.transaction` runs this transaction. */
  readonly supervisor: Supervisor | undefined;
  readonly #context: TxnContext;
  readonly #options: RunOptions;
  readonly #limits: CallOptions | undefined;
  readonly #extra: ContextExtra | undefined;
  readonly #snapshot: Snapshot;
  readonly #hold: Disposable;
  /** Present if the transaction is serializable. */
  readonly #reads: ReadSet<RepeatableQuery> | undefined;
  /** What the commit validates: all reads of a serializable transaction, and otherwise those of {@link validatedView}. */
  #validated: ReadSet<RepeatableQuery> | undefined;
  readonly #buffer: WriteBuffer;
  readonly #heartbeat: Heartbeat;
  readonly #locks: PessimisticLocks;
  #commitLimits: Map<object, () => Promise<bigint>> | undefined;
  /** Calls that the commit waits for: those that take locks and then write, and queued ones. */
  readonly #underWay = new Set<Promise<unknown>>();
  /** The calls of {@link Transaction.enqueue}. */
  #queue: StepQueue | undefined;
  /** All queues whose calls read ahead. */
  #readingQueues: StepQueue[] | undefined;
  /** Orders the calls of a pessimistic transaction, whose writes reach the buffer only when they have their locks. */
  #order: Latches | undefined;
  readonly #earlier: EarlierWrites | undefined;
  #tracker: WriteTracker | undefined;
  #state: TransactionState = 'active';

  static {
    trackWrites(Transaction.prototype, ['batchPut', 'insert', 'lockKeys'], (txn) => txn);
  }

  /** Use `client.begin`. */
  constructor(
    context: TxnContext,
    startTs: bigint,
    options: BeginOptions,
    supervisor?: Supervisor,
    earlier?: EarlierWrites,
  ) {
    this.#earlier = earlier;
    this.#context = context;
    this.supervisor = supervisor;
    this.startTs = startTs;
    this.isPessimistic = options.pessimistic ?? false;
    this.#options = options;
    const { timeoutMs, signal } = options;
    const hasLimits = timeoutMs !== undefined || signal !== undefined;
    this.#limits = hasLimits ? { ...(timeoutMs && { timeoutMs }), ...(signal && { signal }) } : undefined;
    this.#extra = transactionExtraOf(options);
    const { isolation = 'serializable', maxTxnBytes: maxBytes = DEFAULT_MAX_BYTES } = options;
    const reads = isolation === 'serializable' ? new ReadSet<RepeatableQuery>() : undefined;
    this.#validated = this.#reads = reads;
    this.#snapshot = new Snapshot(context, startTs, this.#extra, readingOf(options), {
      isHeld: true,
      reads,
      supervisor,
    });
    this.#buffer = new WriteBuffer(maxBytes);
    this.#heartbeat = new Heartbeat(context, startTs);
    this.#locks = new PessimisticLocks(context, startTs, this.#extra, this.#heartbeat, options.lockTtlMs);
    this.#hold = context.holds.hold(startTs);
  }

  /** The current state. Unless it is 'active', reads, writes and `commit` reject with {@link TransactionEndedError}. */
  get state(): TransactionState {
    return this.#state;
  }

  /** @internal Whether the client with this context has begun the transaction. */
  belongsTo(context: TxnContext): boolean {
    return context === this.#context;
  }

  /** @internal Makes the writes reserve their memory. The caller releases it. */
  reserveIn(memory: BufferMemory | undefined): void {
    this.#buffer.memory = memory;
  }

  /** @internal Reserves memory for writes that are about to be buffered, or throws OverloadedError. */
  reserve(bytes: number): void {
    this.#buffer.memory?.fit(this.#buffer.sizeBytes + bytes);
  }

  /** @internal Throws TxnTooLargeError unless writes of this size would fit. */
  checkRoom(bytes: number): void {
    this.#buffer.checkSize(this.#buffer.sizeBytes + bytes);
  }

  /** @internal Frees the writes of a transaction that has been rolled back. */
  discardWrites(): void {
    this.#buffer.clear();
  }

  /** @internal What the transaction has written, locked, and read for its commit to validate. */
  get accesses(): { writes: WriteBuffer; locks: ReadonlyMap<string, HeldLock>; reads: ReadSet | undefined } {
    return { writes: this.#buffer, locks: this.#locks.held, reads: this.#validated };
  }

  // The callback

  /**
   * Calls `work`, whose calls on the client are then allowed in this transaction's callback. They are independent of the
   * transaction: they do not see its writes, are not validated or rolled back, and are repeated if the callback is retried.
   */
  outside<T>(work: () => T): T {
    checkArgument('outside', 'the argument', work, FUNCTION);
    return outsideCallbacks(work, this);
  }

  /** @internal Runs the application's callback under the guard, and then settles the writes that it has left. */
  async runCallback<T>(callback: () => T | Promise<T>): Promise<T> {
    const result = await this.#context.core.guard.run(this, callback, () => this.#tracker?.beginSettling());
    if (this.hasUnsettledWrites) await this.settleWrites();
    return result;
  }

  /** @internal Returns the promise that the application gets for a write. If its error is not handled, the commit fails. */
  trackWrite<T>(write: Promise<T>): Promise<T> {
    if (this.#state !== 'active') return write;
    return (this.#tracker ??= new WriteTracker(this.#context.env.tasks)).track(write);
  }

  /** @internal Makes the commit wait for a read of entries or rows that the application may not have awaited. */
  trackRead<T>(read: Promise<T>): Promise<T> {
    if (this.#state === 'active') (this.#tracker ??= new WriteTracker(this.#context.env.tasks)).trackRead(read);
    return read;
  }

  /** @internal Whether {@link Transaction.settleWrites} has anything to wait for or to report. */
  get hasUnsettledWrites(): boolean {
    return this.#state === 'active' && this.#tracker?.isSettled === false;
  }

  /** @internal Waits for the writes that the application has not awaited, and rejects with an error that it has not handled. */
  async settleWrites(): Promise<void> {
    if (this.hasUnsettledWrites) await this.#tracker?.settle();
  }

  /** @internal Returns the application's keys that are locked in the stores. */
  lockedKeys(): Uint8Array[] {
    return [...this.#locks.held.values()].flatMap(({ key, isHeld }) =>
      isHeld ? [this.#context.keys.userKey(key)] : [],
    );
  }

  // The order among the calls of the client

  /** @internal The writes that were pending when the application called this transaction, or the single call that runs it. */
  get earlierWrites(): EarlierWrites | undefined {
    const { call } = this.#options;
    return this.#earlier ?? (call instanceof Latch ? new EarlierWrites(this.#context, call.position) : undefined);
  }

  /** @internal Waits for some of the {@link Transaction.earlierWrites}. Returns undefined if they have all ended. */
  waitForWrites(writes: FindWrite, options: LockOptions): Promise<void> | undefined {
    if (writes() === undefined) return undefined;
    // They may be waiting for their turn on a contended key.
    this.supervisor?.endAttempt();
    const { core, router } = this.#context;
    const limits = this.#limited(options);
    const onBlocked = (): void => {
      this.#options.call?.noteBlocked();
      const mayHoldLocks = this.#locks.held.size > 0 || this.#underWay.size > 1;
      const mustNotWait = mayHoldLocks || (options.lockWaitMs ?? this.#options.lockWaitMs) !== undefined;
      if (this.isPessimistic && mustNotWait && this.#earlier !== undefined) throw this.#earlier.abortFor(writes);
    };
    return core.order.awaitWrites(writes, this.isPessimistic ? router.limits(limits) : limits, onBlocked);
  }

  /** HOT */
  #waitForKeys(writes: readonly { readonly key: Uint8Array }[], options: LockOptions): Promise<void> | undefined {
    const { core, keys } = this.#context;
    if (this.#earlier === undefined || !core.order.hasWrites) return undefined;
    return this.waitForWrites(this.#earlier.ofKeys(writes.map(({ key }) => keys.userKey(key))), options);
  }

  // Reads

  /** Returns the value of `key`, or undefined if it does not exist. */
  async get(key: Bytes, options: ReadOptions = {}): Promise<Uint8Array | undefined> {
    CALL_OPTIONS.check('txn.get', options);
    const storeKey = this.#start(key);
    const written = this.#order?.hasWrites
      ? await this.#inOrder('read', [storeKey], options, async () => this.#buffer.get(storeKey))
      : this.#known(storeKey, options);
    if (written !== undefined) return detached(written.value);
    return await this.#snapshot.getStoreKey(storeKey, this.#limited(options));
  }

  /** @internal Like {@link Transaction.get}, but the commit does not depend on the value. */
  async peek(key: Uint8Array): Promise<Uint8Array | undefined> {
    const storeKey = this.#start(key);
    const written = this.#buffer.get(storeKey);
    if (written !== undefined) return detached(written.value);
    return await this.#snapshot.recordedBy(undefined).getStoreKey(storeKey, this.#limited({}));
  }

  /** Returns the values in the order of `keys`, with undefined for each key that does not exist. */
  async batchGet(keys: Iterable<Bytes>, options: ReadOptions = {}): Promise<(Uint8Array | undefined)[]> {
    checkArgument('txn.batchGet', 'the keys', keys, LIST);
    CALL_OPTIONS.check('txn.batchGet', options);
    const storeKeys = Array.from(keys, (key) => this.#start(key));
    const written = this.#order?.hasWrites
      ? await this.#inOrder('read', storeKeys, options, async () => this.#ownWrites(storeKeys))
      : storeKeys.map((key) => this.#known(key, options));
    const unknown = storeKeys.filter((_, i) => written[i] === undefined);
    return newest(written, await this.#snapshot.valuesOf(unknown, 'batchGet', this.#limited(options)));
  }

  /**
   * Iterates over a range in key order, including the writes that this transaction made before the iteration began.
   * Writes during the iteration do not affect it. Leaving the loop stops the scan.
   */
  scan(options: TxnScanOptions = {}): AsyncGenerator<KvPair, void, undefined> {
    TXN_SCAN_OPTIONS.check('txn.scan', options);
    return this.#scan(ownRange(options));
  }

  /** @internal Returns a view whose scans all ignore the writes that are made from now on. */
  frozen(): Pick<Transaction, 'scan'> {
    const checkpoint = this.#buffer.checkpoint();
    return { scan: (options = {}) => this.#scan(options, checkpoint) };
  }

  async *#scan(options: TxnScanOptions, shared?: Checkpoint): AsyncGenerator<KvPair, void, undefined> {
    this.#check();
    const { keys } = this.#context;
    const { limit = Number.POSITIVE_INFINITY, reverse = false, keyOnly = false } = options;
    const range = rangeOf(keys, options);
    const checkpoint =
      shared ??
      (this.#order?.hasWrites
        ? await this.#inOrder('read', [range], options, async () => this.#buffer.checkpoint())
        : this.#buffer.checkpoint());
    // Keys deleted in this transaction still count toward the store's limit, so the limit cannot be pushed down.
    const storeLimit = limit > 0 && this.#buffer.touches(range) ? Number.POSITIVE_INFINITY : limit;
    let left = limit;
    for await (const { pairs, covered } of this.#snapshot.steps(range, this.#limited(options), storeLimit)) {
      for (const pair of this.#buffer.merge(checkpoint, pairs, covered, reverse, keys.storeKey, keys.userKey)) {
        yield keyOnly ? { key: pair.key, value: pair.value.subarray(0, 0) } : pair;
        if (--left <= 0) return;
      }
    }
  }

  /** @internal The view is meant for `range`, which has the application's keys, without a keyspace prefix. */
  readView(range: StoreRange): ReadView {
    this.#check();
    const { keys } = this.#context;
    const buffer = this.#buffer;
    // The queries that a validation may repeat keep their views alive.
    this.#validated?.reserve(buffer.historyBytes);
    buffer.historyBytes = 0;
    const writes = buffer.touches(rangeOf(keys, range)) ? new PendingWrites(buffer, keys) : undefined;
    return { snapshot: this.#snapshot, writes, reads: this.#reads, options: this.#limited({}) };
  }

  /**
   * @internal Returns a view of all keys whose reads the commit validates, under any isolation level. If one of them has
   * changed, `query` decides whether that is a conflict.
   */
  validatedView(query: RepeatableQuery | undefined): ReadView {
    const reads = (this.#validated ??= new ReadSet());
    const view = this.readView({ start: EMPTY_BYTES, end: EMPTY_BYTES });
    return { ...view, reads, snapshot: this.#snapshot.recordedBy(query === undefined ? reads : reads.of(query)) };
  }

  /** @internal Returns the current writes in a range of the application's keys, in key order. */
  writesIn(range: StoreRange): PendingWrite[] {
    return [...(this.readView(range).writes?.within(range) ?? [])];
  }

  // Writes

  /** Writes a value. In a pessimistic transaction this locks the key, as every write does. */
  put(key: Bytes, value: Bytes, options: LockOptions = {}): Promise<void> {
    return this.#writeOne(options, () => {
      TXN_PUT_OPTIONS.check('txn.put', options ?? {});
      const write = { key: this.#start(key), value: own(value) };
      this.reserve(write.value.length);
      return write;
    });
  }

  /** HOT: a write that succeeds at once needs no tracking. */
  #writeOne(options: LockOptions, prepare: () => PendingWrite): Promise<void> {
    try {
      const { key, value } = prepare();
      const write = (): void => (value === undefined ? this.#buffer.delete(key) : this.#buffer.put(key, value));
      return this.isPessimistic ? this.trackWrite(this.#write([key], options, write)) : Promise.resolve(write());
    } catch (error) {
      return this.trackWrite(Promise.reject(error));
    }
  }

  /** Writes many values. A pessimistic transaction locks all their keys in one operation. */
  async batchPut(pairs: Iterable<readonly [Bytes, Bytes]>, options: LockOptions = {}): Promise<void> {
    checkArgument('txn.batchPut', 'the pairs', pairs, LIST);
    TXN_PUT_OPTIONS.check('txn.batchPut', options ?? {});
    const writes = Array.from(pairs, (pair) => {
      if (!Array.isArray(pair)) throw new InvalidArgumentError('batchPut: each entry must be an array [key, value]');
      return { key: this.#start(pair[0]), value: own(pair[1]) };
    });
    await this.#writeAll(writes, options);
  }

  /** @internal Puts values and deletes the keys that have none. If it fails, nothing is written. */
  async batchWrite(changes: Iterable<readonly [Bytes, Bytes | undefined]>): Promise<void> {
    const writes = Array.from(changes, ([key, value]) => ({
      key: this.#start(key),
      value: value === undefined ? undefined : own(value),
    }));
    await this.#writeAll(writes, {});
  }

  /** @internal Like {@link Transaction.batchWrite} for latin1 keys. It does not copy the values, which must not change. */
  async writeNamed(changes: ReadonlyMap<string, Uint8Array | undefined>): Promise<void> {
    this.#check();
    const { keys } = this.#context;
    const [names, writes]: [string[], PendingWrite[]] = [[], []];
    changes.forEach((value, name) => {
      const key = keys.storeKey(fromLatin1(name));
      names.push(key.length === name.length ? name : latin1(key));
      writes.push({ key, value });
    });
    await this.#writeAll(writes, {}, () => this.#buffer.writeDistinct(names, writes));
  }

  /**
   * @internal Buffers a write of an optimistic transaction without copying its bytes. With `mustBeNew`, it behaves like
   * {@link Transaction.insert}.
   */
  putOwned(key: Uint8Array, value: Uint8Array, mustBeNew: boolean): void {
    this.#check();
    const storeKey = this.#context.keys.storeKey(key);
    if (mustBeNew) this.#buffer.insert(storeKey, value, key, false);
    else this.#buffer.put(storeKey, value);
  }

  /** @internal Like {@link Transaction.putOwned} for several keys. If it fails, nothing is written. */
  putAllOwned(changes: readonly (readonly [key: Uint8Array, value: Uint8Array])[]): void {
    this.#check();
    this.#buffer.writeAll(changes.map(([key, value]) => ({ key: this.#context.keys.storeKey(key), value })));
  }

  /** @internal Buffers a deletion of an optimistic transaction without copying its key. */
  deleteOwned(key: Uint8Array): void {
    this.#check();
    this.#buffer.delete(this.#context.keys.storeKey(key));
  }

  #writeAll(
    writes: readonly PendingWrite[],
    options: LockOptions,
    write = (): void => this.#buffer.writeAll(writes),
  ): Promise<void> {
    this.reserve(writes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0));
    const storeKeys = writes.map(({ key }) => key);
    return this.#write(storeKeys, options, write);
  }

  /**
   * @internal Runs `work` after all work that was enqueued before it has settled, so that operations of several steps
   * do not interleave. The commit waits for it. `work` must not wait for other enqueued work.
   */
  enqueue<T>(work: () => Promise<T>, hint?: PrefetchHint): Promise<T> {
    return this.#beforeCommit((this.#queue ??= this.newStepQueue()).run(work, hint));
  }

  /** @internal Returns a queue for calls of several steps. The commit does not wait for them. */
  newStepQueue(): StepQueue {
    const { router } = this.#context;
    // A locking read has an effect, and a store in this process needs no round trip.
    if (this.isPessimistic || router.directStore !== undefined) return new StepQueue(router, undefined);
    const queue = new StepQueue(router, (keys, options) => this.batchGet(keys, options));
    (this.#readingQueues ??= []).push(queue);
    return queue;
  }

  /**
   * Writes a value for a key that must not exist. If it does, a pessimistic transaction rejects here with {@link
   * AlreadyExistsError}, and an optimistic one rejects in `commit`.
   */
  async insert(key: Bytes, value: Bytes, options: LockOptions = {}): Promise<void> {
    TXN_PUT_OPTIONS.check('txn.insert', options ?? {});
    const storeKey = this.#start(key);
    const bytes = own(value);
    this.reserve(bytes.length);
    await this.#inOrder('write', [storeKey], options, () => this.#insert(storeKey, bytes, options));
  }

  async #insert(storeKey: Uint8Array, bytes: Uint8Array, options: LockOptions): Promise<void> {
    const isBuffered = this.#buffer.get(storeKey) !== undefined;
    const asks = this.isPessimistic && !isBuffered;
    const insert = (): void => this.#buffer.insert(storeKey, bytes, this.#context.keys.userKey(storeKey), asks);
    if (!asks) {
      // If the key is deleted again, the commit checks its absence but does not lock it.
      if (!isBuffered) this.#reads?.addKeys([storeKey]);
      return insert();
    }
    try {
      await this.#lock([storeKey], { mustBeNew: true }, options, insert);
    } catch (error) {
      // The error reveals the newest state without locking it, so a serializable transaction's snapshot must agree.
      const isRead = error instanceof AlreadyExistsError && this.#reads !== undefined;
      if (!isRead || (await this.#snapshot.getStoreKey(storeKey, this.#limited({}))) !== undefined) throw error;
      throw new ReadConflictError(error.key, this.startTs, 0n, storeKey);
    }
  }

  /** Deletes a key. Deleting a key that does not exist succeeds. */
  delete(key: Bytes, options: LockOptions = {}): Promise<void> {
    return this.#writeOne(options, () => {
      checkCall('txn.delete', arguments, 1);
      LOCK_OPTIONS.check('txn.delete', options ?? {});
      return { key: this.#start(key), value: undefined };
    });
  }

  // Locks

  /** @internal Makes the first lock request use the start timestamp, which saves a round trip if it follows at once. */
  lockAtStart(): void {
    this.#locks.useStartTs();
  }

  /**
   * Ensures that no other transaction changes these keys before this one finishes. A pessimistic transaction locks them
   * now. An optimistic one checks them in `commit`, which rejects with {@link WriteConflictError}.
   */
  async lockKeys(keys: Iterable<Bytes>, options: LockKeysOptions = {}): Promise<void> {
    checkArgument('txn.lockKeys', 'the keys', keys, LIST);
    LOCK_KEYS_OPTIONS.check('txn.lockKeys', options);
    const storeKeys = Array.from(keys, (key) => this.#start(key));
    await this.#inOrder('write', storeKeys, options, () =>
      this.#lock(storeKeys, { isShared: options.shared === true }, options),
    );
  }

  /**
   * Locks a key like {@link Transaction.lockKeys} and returns its value. That is the transaction's own write if there
   * is one. Otherwise it is the newest committed value in a pessimistic transaction, and the snapshot's value in an
   * optimistic one.
   */
  async getForUpdate(key: Bytes, options: LockOptions = {}): Promise<Uint8Array | undefined> {
    return (await this.batchGetForUpdate([key], options))[0];
  }

  /** Like {@link Transaction.getForUpdate} for many keys. Returns the values in the order of `keys`. */
  batchGetForUpdate(keys: Iterable<Bytes>, options: LockOptions = {}): Promise<(Uint8Array | undefined)[]> {
    return this.#getLocked(keys, false, options);
  }

  /** Like {@link Transaction.getForUpdate}, but takes a shared lock. See {@link LockKeysOptions.shared}. */
  async getForShare(key: Bytes, options: LockOptions = {}): Promise<Uint8Array | undefined> {
    return (await this.#getLocked([key], true, options))[0];
  }

  /** Like {@link Transaction.getForShare} for many keys. Returns the values in the order of `keys`. */
  batchGetForShare(keys: Iterable<Bytes>, options: LockOptions = {}): Promise<(Uint8Array | undefined)[]> {
    return this.#getLocked(keys, true, options);
  }

  async #getLocked(
    keys: Iterable<Bytes>,
    isShared: boolean,
    options: LockOptions,
  ): Promise<(Uint8Array | undefined)[]> {
    checkArgument('a locking read', 'the keys', keys, LIST);
    LOCK_OPTIONS.check('a locking read', options);
    const storeKeys = Array.from(keys, (key) => this.#start(key));
    const { written, values } = await this.#inOrder('write', storeKeys, options, async () => ({
      written: this.#ownWrites(storeKeys),
      values: await this.#lock(storeKeys, { returnValues: true, isShared }, options),
    }));
    if (!this.isPessimistic) {
      const unknown = storeKeys.filter((_, i) => written[i] === undefined);
      const name = isShared ? 'batchGetForShare' : 'batchGetForUpdate';
      return newest(written, await this.#snapshot.valuesOf(unknown, name, this.#limited(options)));
    }
    return newest(
      written,
      storeKeys.filter((_, i) => written[i] === undefined).map((key) => values.get(latin1(key))),
    );
  }

  // Commit and rollback

  /**
   * Commits the transaction, including pending writes that were not awaited. If a write has failed and its error was not
   * handled, it rolls back and rejects with that error. Returns the commit timestamp, or the start timestamp if nothing
   * was written. Rejects with {@link UndeterminedError} if the response was lost and the outcome is unknown.
   */
  async commit(options: CallOptions = {}): Promise<bigint> {
    CALL_OPTIONS.check('txn.commit', options);
    while (this.#underWay.size > 0 || this.hasUnsettledWrites) {
      try {
        await this.settleWrites();
      } catch (error) {
        await this.rollback();
        throw error;
      }
      await Promise.allSettled(this.#underWay);
    }
    this.#check();
    const { held } = this.#locks;
    const mutations = mutationsOf(this.#buffer, held);
    const primary = this.#locks.primary ?? (mutations.find(leavesLock) ?? mutations[0])?.key;
    const reads = this.#validated;
    // Locking reads see newer data than the snapshot, so a serializable transaction validates even if it wrote nothing.
    if (
      primary === undefined ||
      (this.isPessimistic && this.#buffer.size === 0 && (reads === undefined || held.size === 0))
    ) {
      this.#end('committed');
      await this.#locks.release([...held.values()]);
      return this.startTs;
    }
    this.#state = 'committing';
    const { asyncCommit = true, onePc = true, causalConsistency = false } = this.#options;
    const plan: CommitPlan = {
      startTs: this.startTs,
      mutations,
      primary,
      forUpdateTs: this.#locks.forUpdateTs,
      asyncCommit,
      onePc,
      causalConsistency: causalConsistency && !this.#locks.isAheadOfOracle,
      commitLimit: this.#commitLimits === undefined ? undefined : () => this.#commitLimit(),
      validator: reads && this.#validatorOf(reads, options),
      extra: this.#extra,
      heartbeat: this.#heartbeat,
      supervisor: this.supervisor,
    };
    try {
      // A pessimistic transaction has waited before it locked each key.
      const waiting = this.isPessimistic ? undefined : this.#waitForKeys(mutations, options);
      if (waiting !== undefined) await waiting;
      const operation = this.#operation('commit', options);
      const prepared = this.supervisor?.prepareCommit(plan, operation) ?? plan;
      const commitTs = await new Committer(
        this.#context,
        'then' in prepared ? await prepared : prepared,
        operation,
      ).run(this.#limited(options));
      this.#end('committed');
      return commitTs === 0n ? this.startTs : commitTs;
    } catch (error) {
      this.#end(error instanceof UndeterminedError ? 'undetermined' : 'rolled back');
      throw error;
    }
  }

  /** HOT: returns undefined if the prewrite checks every key that was read. */
  #validatorOf(reads: ReadSet<RepeatableQuery>, options: CallOptions): ReadValidator | undefined {
    const isChecked = (name: string): boolean => {
      // A pessimistic lock protects its key only from the time at which it was acquired.
      if (this.isPessimistic) return false;
      const write = this.#buffer.named(name);
      return write === undefined ? this.#locks.held.has(name) : write.value !== undefined || !write.mustBeNew;
    };
    if (!ReadValidator.isNeeded({ reads, isChecked })) return undefined;
    const validation = { reads, isChecked, startTs: this.startTs, extra: this.#extra, options: this.#limited(options) };
    return new ReadValidator(this.#context, validation);
  }

  /**
   * For internal use. Registers a function that returns the maximum commit timestamp, or throws to prevent the commit.
   * It is called when the commit starts, and again if that limit is exceeded. Only the first function of each owner is
   * kept.
   */
  limitCommit(owner: object, limit: () => Promise<bigint>): void {
    this.#commitLimits ??= new Map();
    if (!this.#commitLimits.has(owner)) this.#commitLimits.set(owner, limit);
  }

  async #commitLimit(): Promise<bigint> {
    let least = 0n;
    for (const limit of this.#commitLimits?.values() ?? []) {
      const ts = await limit();
      if (least === 0n || ts < least) least = ts;
    }
    return least;
  }

  /** Discards all writes and releases all locks. It has no effect if the transaction is no longer active. */
  async rollback(): Promise<void> {
    if (this.#state !== 'active') return;
    this.#end('rolled back');
    await this.#locks.release([...this.#locks.held.values()].filter(({ isHeld }) => isHeld));
  }

  /** Rolls back the transaction unless it was committed. Called by `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.rollback();
  }

  #operation(name: string, options: CallOptions): Operation {
    return this.#context.operation(name, this.#limited(options));
  }

  /** Applies the transaction's timeout and signal to a call that does not specify its own. */
  #limited<O extends CallOptions>(options: O): O {
    return this.#limits === undefined ? options : { ...this.#limits, ...options };
  }

  #end(state: TransactionState): void {
    this.#state = state;
    this.#hold[Symbol.dispose]();
    this.#heartbeat.stop();
  }

  #check(): void {
    if (this.#state !== 'active') throw new TransactionEndedError(this.startTs, this.#state);
  }

  /** Validates the state and the key, and returns a private copy of the store key. */
  #start(key: Bytes): Uint8Array {
    this.#check();
    if (key?.length === 0) throw new InvalidArgumentError('a key must not be empty');
    return this.#context.keys.storeKey(own(key));
  }

  /** Returns the transaction's own write of a key, or else the value that a call has read ahead. */
  #known(key: Uint8Array, options: ReadOptions): PendingWrite | undefined {
    const written = this.#buffer.get(key);
    if (written !== undefined || this.#readingQueues === undefined) return written;
    for (const { values } of this.#readingQueues) {
      // A call that was aborted while it waited must fail, as its request would.
      if (values === undefined || this.#limited(options).signal?.aborted === true) continue;
      const name = latin1(this.#context.keys.userKey(key));
      if (values.has(name)) return { key, value: values.get(name) };
    }
    return undefined;
  }

  /** A read takes these before it waits for the store, so that its result excludes later writes. */
  #ownWrites(storeKeys: readonly Uint8Array[]): (PendingWrite | undefined)[] {
    return storeKeys.map((key) => this.#buffer.get(key));
  }

  /** Runs `write`. A pessimistic transaction locks the keys first. */
  async #write(storeKeys: readonly Uint8Array[], options: LockOptions, write: () => void): Promise<void> {
    if (this.isPessimistic)
      await this.#inOrder('write', storeKeys, options, () => this.#lock(storeKeys, {}, options, write));
    else write();
  }

  /** In a pessimistic transaction, runs `work` after the earlier calls on `keys`. The commit waits for it. */
  #inOrder<T>(kind: 'read' | 'write', keys: Keys, options: CallOptions, work: () => Promise<T>): Promise<T> {
    if (!this.isPessimistic) return work();
    const { env, router } = this.#context;
    this.#order ??= new Latches(env.clock, router.limits({}).timeoutMs, true);
    const checked = (): Promise<T> => {
      this.#check();
      return work();
    };
    return this.#beforeCommit(this.#order.run(kind, () => keys, checked, this.#limited(options)));
  }

  #beforeCommit<T>(result: Promise<T>): Promise<T> {
    const forget = (): void => void this.#underWay.delete(result);
    this.#underWay.add(result);
    result.then(forget, forget);
    return result;
  }

  /** Locks keys. A pessimistic transaction runs `then` as part of the call, and returns values by latin1 key. */
  async #lock(
    storeKeys: readonly Uint8Array[],
    { returnValues = false, mustBeNew = false, isShared = false }: LockPurpose,
    options: LockOptions,
    then: () => void = () => {},
  ): Promise<Map<string, Uint8Array>> {
    const { held } = this.#locks;
    if (!this.isPessimistic) {
      for (const key of storeKeys) {
        held.set(latin1(key), { key, isHeld: false, lockedAt: 0n, isShared: false } satisfies HeldLock);
      }
      return new Map();
    }
    const wanted = new Map<string, { readonly key: Uint8Array; readonly mustBeNew: boolean }>();
    for (const key of storeKeys) {
      if (returnValues || mustBeNew || !this.#locks.holds(key, isShared)) wanted.set(latin1(key), { key, mustBeNew });
    }
    if (wanted.size === 0) {
      then();
      return new Map();
    }
    const wish: LockWish = {
      returnValues,
      isShared,
      isPushable: this.#reads === undefined,
      lockWaitMs: options?.lockWaitMs ?? this.#options.lockWaitMs,
    };
    const requests = [...wanted.values()];
    const waiting = this.#waitForKeys(requests, options ?? {});
    if (waiting !== undefined) await waiting.then(() => this.#check());
    const values = await this.#locks.lock(requests, wish, this.#operation('lock', options ?? {}));
    if (this.#state !== 'active') await this.#giveBack(requests);
    then();
    return values;
  }

  /** Releases locks that were granted after a rollback, for example because another call in a `Promise.all` failed. */
  async #giveBack(locks: readonly { readonly key: Uint8Array }[]): Promise<never> {
    this.#heartbeat.stop();
    await this.#locks.release(locks);
    throw new TransactionEndedError(this.startTs, this.#state);
  }
}

/** Merges the transaction's own writes of some keys with the `committed` values of the keys that it has not written. */
function newest(
  written: readonly (PendingWrite | undefined)[],
  committed: readonly (Uint8Array | undefined)[],
): (Uint8Array | undefined)[] {
  let next = 0;
  return written.map((write) => (write === undefined ? committed[next++] : detached(write.value)));
}

/** A private copy. Bytes stay a plain Uint8Array, because reads of the transaction's own writes return that type. */
function own(bytes: Bytes): Uint8Array {
  return isByteArray(bytes) ? copyBytes(bytes) : toBytes(bytes);
}

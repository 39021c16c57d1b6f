/**
 * Read and write latches on keys and ranges, which are granted in FIFO order. They make the calls of a client take effect
 * in the order in which they were made, and they queue the retries of transactions (`txn/contention.ts`). The rule is:
 *
 *   A latch waits for the earlier latches that it conflicts with, but a blocked one conflicts only with writes of its keys.
 *
 * Two latches conflict if they share a key and one of them writes. A latch is *blocked* once its call reports that it waits
 * for a lock, another transaction or a retry, or while it waits for a blocked write. A read of versioned keys holds its
 * latch only until it has its timestamp. A latch waits only for earlier ones, so there is no deadlock.
 *
 * HOT: the keys of a call are computed only if it overlaps in time with a write.
 */
import { fromLatin1, type KeySpan, probe } from '@tessera/base';
import { type Clock, endsWithin, orAborted } from '@tessera/env';
import { TaskLocal } from './callback-context.ts';
import { AbortedError, DeadlineExceededError, InvalidArgumentError, UndeterminedError } from './errors.ts';
import { KeyIndex, KeySet } from './key-index.ts';
import { unansweredOf } from './unanswered.ts';

/** The key of a call, or a function that returns its keys and ranges, or the predicate that selects them. */
export type CallKeys = Uint8Array | (() => Iterable<Uint8Array | KeySpan> | Predicate);

/** A query that takes only some keys of its ranges. It conflicts on those keys, and with the writes that can add to them. */
export interface Predicate {
  readonly ranges: readonly (Uint8Array | KeySpan)[];
  /** Only a payload that has one of these bits among its tags can affect the query. */
  readonly tags: number;
  isAffectedBy(payload: Payload): boolean;
  /** Returns the keys that the query selects now, or undefined if they are unknown. Never rejects. */
  find(observer: WaitObserver): Promise<readonly Uint8Array[] | undefined>;
}

/** What a call writes or sends, for the predicates and the batches of other calls. */
export interface Payload {
  readonly tags: number;
}

export interface WaitObserver {
  /** Called when a call waits for a lock, another transaction or a retry. */
  noteBlocked(): void;
}

/** Returns a write that has not ended yet, out of some selection, or undefined if there is none. */
export type FindWrite = () => Latch | undefined;

export interface WaitLimits {
  readonly signal?: AbortSignal | undefined;
  /** Without it, the call waits as long as the earlier calls make progress. */
  readonly timeoutMs?: number | undefined;
}

/**
 * A waiting scan makes the writes after it wait for those before it, whatever their keys. No snapshot can avoid that, so
 * it is limited. Behind more `calls` than this, a scan holds back only the writes of its own asynchronous task. Behind
 * more `scans`, that task ends at its next `await`, because it may be a loop that starts the handlers of a server.
 */
const WAITING_MAX = { calls: 8, scans: 4 } as const;
/** A search tests at most this many pairs of a predicate and a payload, and then assumes a conflict. */
const PREDICATE_TESTS_MAX = 512; // DRAWN: 1
const NO_KEYS = new KeySet([]);

/** Only {@link Latches} assigns its fields. */
export class Latch implements WaitObserver {
  readonly #owner: Latches;
  readonly isWrite: boolean;
  readonly keys: CallKeys;
  readonly payload: Payload | undefined;
  position: number;
  isReleased = false;
  isBlocked = false;
  /** Whether the database was unavailable for this call or, until it ends, for one that it has waited for. */
  sawOutage = false;
  /** The call of {@link Latches.runBatches} that this latch belongs to, or that it waits for directly or indirectly. */
  batches: Latch | undefined = undefined;
  /** The time that the call has waited, unless that counts against its timeout. */
  creditMs = 0;
  /** The index among the latches whose keys have not been computed, or -1. */
  unindexedAt = -1;
  set = NO_KEYS;
  predicate: Predicate | undefined = undefined;
  /** The ranges of the predicate, once `set` has the selected keys instead. */
  predicateSet: KeySet | undefined = undefined;
  /** The scans that hold back only the task of this call. */
  taskScans: KeyIndex<Latch> | undefined = undefined;
  unindex: (() => void) | undefined = undefined;
  unindexPredicate: (() => void) | undefined = undefined;
  /** Resolves when the latches that wait for this one must look for their conflicts again. */
  changed: { readonly promise: Promise<void>; resolve(): void } | undefined = undefined;

  constructor(owner: Latches, position: number, isWrite: boolean, keys: CallKeys, payload: Payload | undefined) {
    this.#owner = owner;
    this.position = position;
    this.isWrite = isWrite;
    this.keys = keys;
    this.payload = payload;
  }

  noteBlocked(): void {
    this.#owner.block(this);
  }

  /** Replaces the ranges of the predicate by the keys that it has selected. */
  narrow(keys: () => readonly Uint8Array[]): void {
    this.#owner.narrow(this, keys);
  }
}

export class Latches {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #taskScans: TaskLocal<KeyIndex<Latch>> | undefined;
  readonly #callersLocks: (() => readonly Uint8Array[]) | undefined;
  readonly #reads = new KeyIndex<Latch>();
  readonly #writes = new KeyIndex<Latch>();
  readonly #blockedWrites = new KeyIndex<Latch>();
  /** The ranges of the predicates that are in the other indexes with their keys. */
  readonly #predicates = new KeyIndex<Latch>();
  /** The granted latches whose keys have not been computed. They are one write, or any number of reads. */
  readonly #unindexed: Latch[] = [];
  readonly #counts = { reads: 0, writes: 0, waiting: 0, waitingScans: 0 };
  #nextPosition = 0;

  /**
   * `timeoutMs` limits the waits during an outage. The calls of one transaction all count as one task. `callersLocks`
   * returns the keys that the transactions which are waiting for the current call have locked.
   */
  constructor(clock: Clock, timeoutMs: number, isOneTask = false, callersLocks?: () => readonly Uint8Array[]) {
    this.#callersLocks = callersLocks;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#taskScans = isOneTask ? undefined : new TaskLocal();
  }

  get hasWrites(): boolean {
    return this.#counts.writes > 0;
  }

  /** All latches that exist now precede this position. */
  get nextPosition(): number {
    return this.#nextPosition;
  }

  get waiting(): number {
    return this.#counts.waiting;
  }

  /** Runs `work` under a latch. If no earlier latch conflicts with it, it starts before this method returns. */
  run<T>(
    kind: 'read' | 'write',
    keys: CallKeys,
    work: (latch: Latch) => Promise<T>,
    limits?: WaitLimits,
    payload?: Payload,
    onEnqueue?: (latch: Latch) => void,
  ): Promise<T> {
    const latch = new Latch(this, this.#nextPosition++, kind === 'write', keys, payload);
    onEnqueue?.(latch);
    if (this.#enqueue(latch)) return this.#execute(latch, work);
    return this.#wait(latch, limits ?? {}, latch.position).then(() => this.#execute(latch, work));
  }

  /**
   * Runs a write of a whole range that takes several transactions. Later writes in the range wait for all of them. It
   * must report that it is blocked when the first one has not finished the work, so that reads wait no longer.
   */
  runBatches<T>(range: KeySpan, work: (latch: Latch) => Promise<T>, limits: WaitLimits = {}): Promise<T> {
    return this.run(
      'write',
      () => [range],
      work,
      limits,
      undefined,
      (latch) => (latch.batches = latch),
    );
  }

  /** Returns a write on one of the keys that precedes `position`, whether or not it is blocked. */
  writeBefore(set: KeySet, position: number): Latch | undefined {
    this.#indexAll();
    return this.#blockedWrites.findBefore({ position, set }) ?? this.#writes.findBefore({ position, set });
  }

  /** Waits until `find` returns no write, without delaying other calls. `onBlocked` may throw to end the wait. */
  async awaitWrites(find: FindWrite, limits: WaitLimits, onBlocked?: () => void): Promise<void> {
    const clock = this.#clock;
    const deadlineMs = clock.monotonicMs() + this.#timeoutMs;
    const wait = async (): Promise<void> => {
      for (let write = find(); write !== undefined; write = find()) {
        this.#checkNotWaitingForCaller(write.batches);
        if (write.isBlocked) onBlocked?.();
        const changed = (write.changed ??= Promise.withResolvers()).promise;
        if (!write.sawOutage || limits.timeoutMs !== undefined) await changed;
        else if (!(await endsWithin(clock, Math.max(0, deadlineMs - clock.monotonicMs()), changed)))
          throw timedOut(this.#timeoutMs);
      }
    };
    await withinLimits(clock, wait(), limits);
  }

  /**
   * Acquires a write latch, which the caller must release. It waits for the holders of its keys and for the waiters with
   * a lower `position`, which must be positive. An instance serves either this method or {@link run}.
   */
  async acquire(keys: CallKeys, position: number, signal: AbortSignal | undefined): Promise<Latch> {
    const latch = new Latch(this, position, true, keys, undefined);
    // A holder precedes all waiters.
    if (this.#enqueue(latch)) this.#grant(latch, -position);
    else await this.#wait(latch, { signal }, -position);
    return latch;
  }

  /** Returns a write on one of `keys` that precedes `position`. The position 0 finds the holders of {@link acquire}. */
  writeOf(keys: Iterable<Uint8Array>, position = Number.POSITIVE_INFINITY): Latch | undefined {
    this.#indexAll();
    return this.#writes.findBefore({ position, set: new KeySet(keys) });
  }

  /** Yields the latches that follow a granted write of one key in its queue, up to the first that waits for a range. */
  *queueBehind({ set }: Latch): Generator<Latch, void> {
    const [writes, reads] = [this.#writes, this.#reads].map((index) => index.queueOf(set.keys[0] ?? ''));
    for (let [w, r] = [1, 0]; ;) {
      const [write, read] = [writes?.[w], reads?.[r]];
      const next = write === undefined || (read !== undefined && read.position < write.position) ? read : write;
      if (next === undefined || this.#conflictOf(next, hasRanges) !== undefined) return;
      yield next;
      if (next === write) w++;
      else r++;
    }
  }

  /** Implements {@link Latch.noteBlocked}. */
  block(latch: Latch): void {
    if (latch.isBlocked || latch.isReleased) return;
    this.#indexAll();
    latch.isBlocked = true;
    this.#update(latch);
  }

  /** Implements {@link Latch.narrow}. */
  narrow(latch: Latch, keys: () => readonly Uint8Array[]): void {
    if (latch.isReleased) return;
    this.#indexAll();
    if (latch.predicate === undefined) return;
    latch.predicateSet ??= latch.set;
    latch.set = new KeySet(keys());
    this.#update(latch);
  }

  /** It is idempotent. */
  release(latch: Latch, sawOutage = false): void {
    if (latch.isReleased) return;
    latch.isReleased = true;
    latch.sawOutage = sawOutage;
    if (latch.isWrite) this.#counts.writes--;
    else this.#counts.reads--;
    if (latch.unindexedAt < 0) this.#update(latch);
    else {
      const last = this.#unindexed.pop() as Latch;
      if (last !== latch) this.#unindexed[(last.unindexedAt = latch.unindexedAt)] = last;
    }
    if (latch.taskScans?.isEmpty === true) this.#taskScans?.clear(latch.taskScans);
  }

  // Conflicts

  /** Returns whether the latch is granted. */
  #enqueue(latch: Latch): boolean {
    const counts = this.#counts;
    const isAlone = counts.writes === 0 && (!latch.isWrite || counts.reads === 0);
    if (isAlone) latch.unindexedAt = this.#unindexed.push(latch) - 1;
    else {
      this.#indexAll();
      this.#computeKeys(latch);
      if (latch.isWrite) latch.taskScans = this.#taskScans?.get();
    }
    if (latch.isWrite) counts.writes++;
    else counts.reads++;
    return isAlone || this.#conflictOf(latch) === undefined;
  }

  #conflictOf(latch: Latch, test?: (earlier: Latch) => boolean): Latch | undefined {
    const { isWrite, payload } = latch;
    if (!isWrite) return this.#writes.findBefore(latch, test);
    const earlier =
      this.#blockedWrites.findBefore(latch, test) ??
      this.#writes.findBefore(latch, test) ??
      this.#reads.findBefore(latch, test) ??
      latch.taskScans?.findBefore(latch, test);
    if (earlier !== undefined || payload === undefined || this.#predicates.isEmpty) return earlier;
    const isAffected = limited(({ predicate }) => predicate?.isAffectedBy(payload) === true);
    return this.#predicates.findBefore(latch, isAffected, payload.tags);
  }

  #indexAll(): void {
    for (let latch = this.#unindexed.pop(); latch !== undefined; latch = this.#unindexed.pop()) {
      latch.unindexedAt = -1;
      this.#computeKeys(latch);
    }
  }

  #computeKeys(latch: Latch): void {
    const keys = typeof latch.keys === 'function' ? latch.keys() : [latch.keys];
    if ('isAffectedBy' in keys) latch.predicate = keys;
    latch.set = new KeySet('isAffectedBy' in keys ? keys.ranges : keys);
    this.#update(latch);
  }

  /** Moves a latch to the indexes that match its state and to `position`, and wakes the latches that wait for it. */
  #update(latch: Latch, position = latch.position): void {
    const { isWrite, isBlocked, set, predicate, predicateSet } = latch;
    latch.unindex?.();
    latch.unindexPredicate?.();
    latch.changed?.resolve();
    latch.unindex = latch.unindexPredicate = latch.changed = undefined;
    latch.position = position;
    // A blocked latch keeps only the keys that it is known to write.
    if (latch.isReleased || (isBlocked && (!isWrite || (predicate !== undefined && predicateSet === undefined))))
      return;
    const index = isBlocked ? this.#blockedWrites : isWrite ? this.#writes : (latch.taskScans ?? this.#reads);
    latch.unindex = index.add(latch, set, latch.payload?.tags ?? 0);
    if (predicate !== undefined && predicateSet !== undefined && !isBlocked)
      latch.unindexPredicate = this.#predicates.add(latch, predicateSet, predicate.tags);
  }

  // Waiting

  /** Resolves when the latch has been granted at `position`. If it rejects, the latch has been released. */
  async #wait(latch: Latch, limits: WaitLimits, position: number): Promise<void> {
    const counts = this.#counts;
    const scans = Number(!latch.isWrite && latch.predicate === undefined && hasRanges(latch));
    counts.waiting++;
    counts.waitingScans += scans;
    if (scans > 0 && counts.waiting > WAITING_MAX.calls && this.#taskScans !== undefined) {
      latch.taskScans = this.#taskScans.get() ?? new KeyIndex();
      this.#taskScans.set(latch.taskScans, counts.waitingScans > WAITING_MAX.scans);
      this.#update(latch);
    }
    try {
      await withinLimits(this.#clock, this.#waitForConflicts(latch, limits.timeoutMs === undefined, position), limits);
    } catch (error) {
      this.release(latch, latch.sawOutage);
      throw error;
    } finally {
      counts.waiting--;
      counts.waitingScans -= scans;
    }
  }

  async #waitForConflicts(latch: Latch, hasDefaultTimeout: boolean, position: number): Promise<void> {
    const clock = this.#clock;
    const sinceMs = clock.monotonicMs();
    const leftMs = (): number => Math.max(0, sinceMs + this.#timeoutMs - clock.monotonicMs());
    // A query first waits for the writes that can add unknown keys to it, and then finds its keys while the others run.
    let { predicate } = latch;
    while (!latch.isReleased) {
      const added: Uint8Array[] = [];
      const earlier =
        predicate === undefined ? this.#conflictOf(latch) : this.#unknownAddition(latch, predicate, added);
      if (earlier !== undefined) {
        if (latch.isWrite) this.#checkNotWaitingForCaller(earlier.batches);
        if (latch.batches !== latch) latch.batches = earlier.batches;
        if (earlier.isBlocked) this.block(latch);
        const changed = (earlier.changed ??= Promise.withResolvers()).promise;
        // During an outage, queued calls fail together instead of waiting for one timeout each.
        await (earlier.sawOutage && hasDefaultTimeout ? endsWithin(clock, leftMs(), changed) : changed);
        latch.sawOutage ||= earlier.sawOutage;
        if (latch.sawOutage && hasDefaultTimeout && leftMs() === 0) throw timedOut(this.#timeoutMs);
      } else if (predicate !== undefined) {
        // Without keys, the latch keeps its ranges until its work has selected them.
        const found = await predicate.find(latch);
        if (found !== undefined) this.narrow(latch, () => [...found, ...added]);
        predicate = undefined;
      } else {
        if (hasDefaultTimeout && !latch.sawOutage) latch.creditMs = clock.monotonicMs() - sinceMs;
        return this.#grant(latch, position);
      }
    }
  }

  /** A write of a range waits for the locks in it, so the callback of their transaction cannot wait for that write. */
  #checkNotWaitingForCaller(batches: Latch | undefined): void {
    const locked = batches === undefined || batches.isReleased ? [] : (this.#callersLocks?.() ?? []);
    if (locked.length === 0) return;
    const set = new KeySet(locked);
    if (batches?.set.ranges.some((range) => set.hasKeyIn(range)) !== true) return;
    throw new InvalidArgumentError(
      'the call would wait for an earlier deletion of its range, which waits for a lock of the transaction whose ' +
        'callback has made the call; use within(tx), or make the call after the transaction',
    );
  }

  /** Returns an earlier write that can add unknown keys to the predicate. Otherwise `added` gets those that writes can add. */
  #unknownAddition(latch: Latch, predicate: Predicate, added: Uint8Array[]): Latch | undefined {
    const isUnknown = limited((write) => {
      if (write.payload === undefined || !predicate.isAffectedBy(write.payload)) return false;
      for (const key of write.set.keys) added.push(fromLatin1(key));
      return hasRanges(write);
    });
    return this.#writes.findBefore(latch, isUnknown, predicate.tags);
  }

  #grant(latch: Latch, position: number): void {
    if (!latch.isBlocked && position === latch.position) return;
    this.#indexAll();
    latch.isBlocked = false;
    this.#update(latch, position);
  }

  /** A write that has rejected with a request in flight keeps its latch until that is answered (`unanswered.ts`). */
  #execute<T>(latch: Latch, work: (latch: Latch) => Promise<T>): Promise<T> {
    const succeed = (value: T): T => {
      this.release(latch);
      return value;
    };
    const fail = (error: unknown): never => {
      const answered = unansweredOf(error);
      if (answered === undefined)
        this.release(latch, error instanceof DeadlineExceededError || error instanceof UndeterminedError);
      else {
        latch.sawOutage = true;
        this.#indexAll();
        this.#update(latch);
        void answered.then(() => {
          probe('a call waited for the response to an abandoned write', latch.changed !== undefined);
          this.release(latch, true);
        });
      }
      throw error;
    };
    try {
      return work(latch).then(succeed, fail);
    } catch (error) {
      return Promise.reject(error).catch(fail);
    }
  }
}

/** Settles like `wait`, unless the call is aborted or times out first. */
export async function withinLimits(clock: Clock, wait: Promise<unknown>, limits: WaitLimits): Promise<void> {
  const { signal } = limits;
  const timeoutMs = Number(limits.timeoutMs);
  try {
    if (!Number.isFinite(timeoutMs)) await orAborted(wait, signal);
    else if (!(await endsWithin(clock, timeoutMs, orAborted(wait, signal)))) throw timedOut(timeoutMs);
  } catch (cause) {
    if (signal?.aborted !== true || cause !== signal.reason) throw cause;
    throw new AbortedError('the call was aborted while it waited for an earlier call on the same key', { cause });
  }
}

function hasRanges({ set }: Latch): boolean {
  return set.ranges.length > 0;
}

function limited(test: (latch: Latch) => boolean): (latch: Latch) => boolean {
  let tests = 0;
  return (latch) => ++tests > PREDICATE_TESTS_MAX || test(latch);
}

function timedOut(timeoutMs: number): DeadlineExceededError {
  return new DeadlineExceededError(`timed out after waiting ${timeoutMs} ms for earlier calls on the same key`);
}

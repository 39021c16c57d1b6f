/**
 * Makes the calls of one client take effect in the order in which they were made. There is one rule:
 *
 *   A call waits for the earlier calls that it conflicts with, but a blocked call conflicts only with writes of its keys.
 *
 * Two calls conflict if they share a key and one of them writes. A call is *blocked* once it reports that it waits for a
 * lock, another transaction or a retry, or while it waits for a blocked write. A read of versioned keys takes part only
 * until it has its timestamp, which fixes its result. A call waits only for earlier calls, so there is no cycle.
 *
 *   waiting --> running --> finished     A write that has rejected with a request in flight keeps running until that
 *      |                       ^         request is answered (`unanswered.ts`).
 *      +-----------------------+         A call that is aborted or times out while it waits is never sent.
 *
 * A waiting call follows one conflicting call at a time, and looks for the next when that one changes. DESIGN.md lists
 * every wait with its cause and its limit.
 *
 * HOT: the keys of a call are computed only if it overlaps in time with a write.
 */
import { fromLatin1, type KeySpan, probe } from '@tessera/base';
import type { Clock, Timer } from '@tessera/env';
import { CallIndex, type IndexEntry, KeySet } from './call-index.ts';
import { currentCaller, markCaller } from './callback-context.ts';
import { AbortedError, type ClientError, DeadlineExceededError, UndeterminedError } from './errors.ts';
import { unansweredOf } from './unanswered.ts';

/** The key of a call, or a function that returns its keys and ranges, or the query that selects them. */
export type CallKeys = Uint8Array | (() => Iterable<Uint8Array | KeySpan> | KeySelection);

/** A query that takes only some keys of its ranges. It conflicts on those keys, and with the writes that can add to them. */
export interface KeySelection {
  readonly ranges: readonly (Uint8Array | KeySpan)[];
  /** Only a change that has one of these bits among its tags can affect the query. */
  readonly tags: number;
  /** Whether a write can make the query select a further key. */
  isAffectedBy(change: ValueChange): boolean;
  /** Returns the keys that the query selects now, or undefined if they are unknown. Never rejects. */
  find(call: RunningCall): Promise<readonly Uint8Array[] | undefined>;
}

/** Describes the values that a write assigns, for the selections that it overlaps with. */
export interface ValueChange {
  readonly tags: number;
}

export interface WaitLimits {
  readonly signal?: AbortSignal | undefined;
  /** Without it, the call waits as long as the earlier calls make progress. */
  readonly timeoutMs?: number | undefined;
}

export interface CallDetails<Item> {
  /** What the combiner gets if it runs this call, which must have exactly one key. */
  readonly item?: Item | undefined;
  readonly change?: ValueChange | undefined;
}

/** What the work of a call knows about its position, and reports to the order. */
export interface RunningCall {
  /** The time that the call has waited, unless that counts against its timeout. */
  readonly creditMs: number;
  /** Reports that the call waits for a lock, another transaction or a retry. */
  noteBlocked(): void;
  /** Reports the keys that the call's query has selected. */
  noteSelected(keys: () => readonly Uint8Array[]): void;
}

/** Runs consecutive waiting calls of one key with one request, so that a hot key does not cost a round trip for each. */
export interface Combiner<Item> {
  /** Returns how many of the leading items one request can carry. The first item is a write. */
  count(items: Iterable<Item>): number;
  /** Returns the result of each item, or undefined if none has taken effect and they must run separately. */
  send(items: readonly Item[], limits: Deadline): Promise<readonly unknown[] | undefined>;
}

interface Deadline {
  readonly deadlineMs: number;
  readonly timeoutMs: number;
}

interface OrderOptions<Item> {
  readonly combiner?: Combiner<Item>;
  /** Whether all calls come from one caller, so that {@link BACKLOG_RANGE_READS} does not apply. */
  readonly hasOneCaller?: boolean;
}

type Work<T> = (call: RunningCall) => Promise<T>;

/** The part of a call that exists from a conflict until the call starts or settles. */
interface Waiter {
  /** Settles the call with the result of `outcome`, which runs in the caller's asynchronous context. */
  readonly resolve: (outcome: () => unknown) => void;
  readonly reject: (error: unknown) => void;
  readonly work: Work<unknown>;
  readonly sinceMs: number;
  readonly timeoutMs: number | undefined;
  readonly isRangeRead: boolean;
  readonly stopListening: () => void;
}

/** The interval at which the calls behind an unanswered request are checked for their timeout. */
const UNANSWERED_CHECK_MS = 100;
/**
 * A waiting range read links the writes before it to those after it, whatever their keys. The handlers of a busy server
 * would so run one at a time. With more waiting range reads than this, such a read therefore holds back only the writes
 * that its caller makes before it awaits anything.
 */
const BACKLOG_RANGE_READS = 4;
/** A search tests at most this many pairs of a selection and a change, and then assumes a conflict. */
const AFFECTED_TESTS_MAX = 512; // DRAWN: 1
/** A position after all calls. */
const END = Number.POSITIVE_INFINITY;
const NO_KEYS = new KeySet([]);

class Call<Item> implements RunningCall {
  readonly #order: CallOrder<Item>;
  readonly id: number;
  readonly isWrite: boolean;
  readonly change: ValueChange | undefined;
  keys: CallKeys;
  item: Item | undefined;
  /** A `selecting` call waits for the result of {@link KeySelection.find}. */
  state: 'waiting' | 'selecting' | 'running' | 'finished' = 'waiting';
  isBlocked = false;
  creditMs = 0;
  /** In a backlog, a range read holds back only the writes that have its caller and a position before `visibleUntil`. */
  caller: object | undefined = undefined;
  visibleUntil = END;
  /** Whether the database was unavailable for this call or, until it starts, for one that it has waited for. */
  sawOutage = false;
  /** The index among the calls whose keys have not been computed, or -1. */
  unindexedAt = -1;
  set = NO_KEYS;
  index: CallIndex<Call<Item>> | undefined = undefined;
  entry: IndexEntry<Call<Item>> | undefined = undefined;
  selection: KeySelection | undefined = undefined;
  /** Present from when a selection has replaced its ranges by keys. It has those ranges. */
  selectionEntry: IndexEntry<Call<Item>> | undefined = undefined;
  /** Whether {@link KeySelection.find} has been called, and whether `set` has the selected keys instead of the ranges. */
  hasSearched = false;
  hasSelected = false;
  /** The call that this one waits for, and the calls that wait or have waited for this one. */
  leader: Call<Item> | undefined = undefined;
  followers: Call<Item>[] | undefined = undefined;
  waiter: Waiter | undefined = undefined;

  constructor(order: CallOrder<Item>, id: number, isWrite: boolean, keys: CallKeys, details?: CallDetails<Item>) {
    this.#order = order;
    this.id = id;
    this.isWrite = isWrite;
    this.keys = keys;
    this.item = details?.item;
    this.change = details?.change;
  }

  holdsBack(write: Call<Item>): boolean {
    return this.caller === undefined || this.caller === write.caller || this.set.ranges.length === 0;
  }

  noteBlocked(): void {
    this.#order.block(this);
  }

  noteSelected(keys: () => readonly Uint8Array[]): void {
    this.#order.narrow(this, keys);
  }

  /** The calls that wait for this one, directly or through other calls. */
  dependents(): Set<Call<Item>> {
    const found = new Set(this.followers);
    for (const call of found) for (const follower of call.followers ?? []) found.add(follower);
    return found;
  }
}

export class CallOrder<Item = never> {
  /** The number of times that a call has become blocked. Models expect the exact order while it is constant. */
  timesBlocked = 0;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #options: OrderOptions<Item>;
  readonly #reads = new CallIndex<Call<Item>>();
  readonly #writes = new CallIndex<Call<Item>>();
  readonly #blockedWrites = new CallIndex<Call<Item>>();
  /** The ranges of the selections that are in the other indexes with their keys. */
  readonly #selections = new CallIndex<Call<Item>>();
  /** The running calls whose keys have not been computed. They are one write, or any number of reads. */
  readonly #unindexed: Call<Item>[] = [];
  /** The calls whose followers must look for their conflicts again. */
  readonly #changed: Call<Item>[] = [];
  #nextId = 0;
  #pending = 0;
  #pendingWrites = 0;
  readonly #waiting = { all: 0, writes: 0, rangeReads: 0 };

  constructor(clock: Clock, timeoutMs: number, options: OrderOptions<Item> = {}) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#options = options;
  }

  get hasWrites(): boolean {
    return this.#pendingWrites > 0;
  }

  /** The number of unsettled calls that have not started on their own. */
  get waiting(): number {
    return this.#waiting.all;
  }

  /** Whether a pending write names the single key `name`, which is a latin1 string. */
  isBeingWritten(name: string): boolean {
    this.#indexAll();
    return this.#writes.callsOf(name).length > 0;
  }

  /** Runs `work` after the earlier calls that conflict with it. If there are none, it starts before this method returns. */
  run<T>(
    kind: 'read' | 'write',
    keys: CallKeys,
    work: Work<T>,
    limits?: WaitLimits,
    details?: CallDetails<Item>,
  ): Promise<T> {
    const call = new Call(this, this.#nextId++, kind === 'write', keys, details);
    const isAlone = (call.isWrite ? this.#pending : this.#pendingWrites) === 0;
    if (isAlone) call.unindexedAt = this.#unindexed.push(call) - 1;
    else {
      this.#indexAll();
      this.#computeKeys(call);
    }
    this.#pending++;
    if (call.isWrite) {
      this.#pendingWrites++;
      call.caller = currentCaller();
    }
    if (isAlone || this.#conflictOf(call) === undefined) return this.#execute(call, work);
    return this.#wait(call, work, limits ?? {}) as Promise<T>;
  }

  // Conflicts

  #conflictOf(call: Call<Item>): Call<Item> | undefined {
    const { id, set, change } = call;
    if (!call.isWrite) return this.#writes.findBefore(id, set);
    return (
      this.#blockedWrites.findBefore(id, set) ??
      this.#writes.findBefore(id, set) ??
      this.#reads.findBefore(id, set, (read) => read.holdsBack(call)) ??
      (change === undefined
        ? undefined
        : findAffected(
            this.#selections,
            call,
            change.tags,
            ({ selection }) => selection?.isAffectedBy(change) === true,
          ))
    );
  }

  #indexAll(): void {
    for (let call = this.#unindexed.pop(); call !== undefined; call = this.#unindexed.pop()) {
      call.unindexedAt = -1;
      this.#computeKeys(call);
    }
  }

  #computeKeys(call: Call<Item>): void {
    const keys = typeof call.keys === 'function' ? call.keys() : [call.keys];
    if ('isAffectedBy' in keys) call.selection = keys;
    call.set = new KeySet('isAffectedBy' in keys ? keys.ranges : keys);
    this.#reindex(call);
  }

  /** Puts a call into the index that matches its state. A blocked call keeps only the keys that it is known to write. */
  #reindex(call: Call<Item>): void {
    this.#unindex(call);
    if (call.state === 'finished' || call.isBlocked) {
      if (call.selectionEntry !== undefined) this.#selections.remove(call.selectionEntry);
      call.selectionEntry = undefined;
      if (call.state === 'finished' || !call.isWrite || (call.selection !== undefined && !call.hasSelected)) return;
    }
    call.index = call.isBlocked ? this.#blockedWrites : call.isWrite ? this.#writes : this.#reads;
    call.entry = call.index.add(call, call.set, call.change?.tags ?? 0);
  }

  #unindex(call: Call<Item>): void {
    if (call.entry !== undefined) call.index?.remove(call.entry);
    call.entry = undefined;
  }

  /** Implements {@link RunningCall.noteBlocked}. */
  block(call: Call<Item>): void {
    if (call.isBlocked || call.state === 'finished') return;
    this.#indexAll();
    call.isBlocked = true;
    this.timesBlocked++;
    this.#reindex(call);
    this.#notifyFollowers(call);
  }

  /** Implements {@link RunningCall.noteSelected}. */
  narrow(call: Call<Item>, keys: () => readonly Uint8Array[]): void {
    if (call.state === 'finished') return;
    this.#indexAll();
    if (call.selection === undefined) return;
    if (!call.hasSelected && !call.isBlocked)
      call.selectionEntry = this.#selections.add(call, call.set, call.selection.tags);
    call.hasSelected = true;
    call.set = new KeySet(keys());
    this.#reindex(call);
    this.#notifyFollowers(call);
  }

  // Waiting

  #wait(call: Call<Item>, work: Work<unknown>, { signal, timeoutMs }: WaitLimits): Promise<unknown> {
    const abort = (): void => {
      const message = 'the call was aborted while it waited for an earlier call on the same key';
      this.#cancel(call, new AbortedError(message, { cause: signal?.reason }));
    };
    const limitMs = Number(timeoutMs);
    const timer = Number.isFinite(limitMs)
      ? this.#clock.setTimer(limitMs, () => this.#cancel(call, timedOut(limitMs)))
      : undefined;
    const stopListening = (): void => {
      timer?.cancel();
      signal?.removeEventListener('abort', abort);
    };
    const { promise, resolve, reject } = Promise.withResolvers<() => unknown>();
    const isRangeRead = !call.isWrite && call.set.ranges.length > 0;
    call.waiter = { resolve, reject, work, timeoutMs, isRangeRead, stopListening, sinceMs: this.#clock.monotonicMs() };
    this.#countWaiting(call, isRangeRead, 1);
    if (isRangeRead && this.#hasBacklog()) {
      call.caller = markCaller();
      void Promise.resolve().then(() => this.#stopHolding(call));
    }
    if (signal?.aborted === true) abort();
    else {
      signal?.addEventListener('abort', abort);
      this.#advance(call);
    }
    return promise.then((outcome) => outcome());
  }

  #countWaiting({ isWrite }: Call<Item>, isRangeRead: boolean, change: number): void {
    this.#waiting.all += change;
    if (isWrite) this.#waiting.writes += change;
    if (isRangeRead) this.#waiting.rangeReads += change;
  }

  #hasBacklog(): boolean {
    const { writes, rangeReads } = this.#waiting;
    return this.#options.hasOneCaller !== true && writes > 0 && rangeReads > BACKLOG_RANGE_READS;
  }

  /** No write that is called from now on has the read's caller, so the index need not offer the read to them. */
  #stopHolding(read: Call<Item>): void {
    read.visibleUntil = this.#nextId;
    this.#reindex(read);
  }

  /** Makes a waiting call follow its next conflict, or starts it if there is none. */
  #advance(call: Call<Item>): void {
    const selection = call.hasSearched ? undefined : call.selection;
    const added: KeySet[] = [];
    // A write that can add keys to the selection need not end first, as long as it is known which keys those are.
    const addsUnknownKeys = ({ change, set }: Call<Item>): boolean => {
      if (change === undefined || selection?.isAffectedBy(change) !== true) return false;
      if (set.ranges.length === 0) added.push(set);
      return set.ranges.length > 0;
    };
    const leader =
      selection === undefined
        ? this.#conflictOf(call)
        : findAffected(this.#writes, call, selection.tags, addsUnknownKeys);
    if (leader !== undefined) {
      call.leader = leader;
      (leader.followers ??= []).push(call);
      if (leader.isBlocked) this.block(call);
    } else if (selection !== undefined) void this.#select(call, selection, added);
    else if (!this.#combine(call)) this.#start(call);
  }

  /** Finds every key that a selection can have after the earlier calls, while those run. Its work selects again. */
  async #select(call: Call<Item>, selection: KeySelection, added: readonly KeySet[]): Promise<void> {
    call.state = 'selecting';
    call.hasSearched = true;
    const keys = await selection.find(call);
    if (call.state !== 'selecting') return;
    call.state = 'waiting';
    // Without keys, the call conflicts on its whole ranges until its work reports them.
    if (keys !== undefined)
      this.narrow(call, () => [...keys, ...added.flatMap((set) => set.keys.map((key) => fromLatin1(key)))]);
    this.#advance(call);
  }

  #notifyFollowers(leader: Call<Item>): void {
    // A chain of calls is processed in a loop, and not by recursion.
    if (leader.followers === undefined || this.#changed.push(leader) > 1) return;
    for (const changed of this.#changed) {
      const { followers = [] } = changed;
      changed.followers = undefined;
      for (const call of followers) {
        if (call.leader !== changed || call.state !== 'waiting') continue;
        call.leader = undefined;
        call.sawOutage ||= changed.sawOutage;
        if (!(call.sawOutage && this.#cancelIfOverdue(call))) this.#advance(call);
      }
    }
    this.#changed.length = 0;
  }

  #takeWaiter(call: Call<Item>): Waiter | undefined {
    const { waiter } = call;
    if (waiter === undefined) return undefined;
    call.waiter = undefined;
    this.#countWaiting(call, waiter.isRangeRead, -1);
    waiter.stopListening();
    return waiter;
  }

  #cancel(call: Call<Item>, error: ClientError): void {
    // Only a combined call is running while it has a waiter.
    const isSent = call.state === 'running';
    this.#takeWaiter(call)?.reject(
      isSent && call.isWrite ? new UndeterminedError(`outcome unknown (${error.message})`, { cause: error }) : error,
    );
    if (!isSent) this.#finish(call, call.sawOutage);
  }

  /** During an outage, queued calls fail together instead of waiting for one timeout each. */
  #cancelIfOverdue(call: Call<Item>): boolean {
    const { waiter } = call;
    if (waiter === undefined || waiter.timeoutMs !== undefined) return false;
    if (this.#clock.monotonicMs() - waiter.sinceMs < this.#timeoutMs) return false;
    this.#cancel(call, timedOut(this.#timeoutMs));
    return true;
  }

  // Running

  #start(call: Call<Item>): void {
    const { work, resolve, sinceMs, timeoutMs } = this.#takeWaiter(call) as Waiter;
    call.creditMs = call.sawOutage || timeoutMs !== undefined ? 0 : this.#clock.monotonicMs() - sinceMs;
    call.state = 'running';
    if (call.isBlocked) {
      call.isBlocked = false;
      this.#reindex(call);
    }
    resolve(() => this.#execute(call, work));
  }

  #execute<T>(call: Call<Item>, work: Work<T>): Promise<T> {
    call.state = 'running';
    let result: Promise<T>;
    try {
      result = work(call);
    } catch (error) {
      result = Promise.reject(error);
    }
    return result.then(
      (value) => {
        this.#finish(call, false);
        return value;
      },
      (error: unknown) => {
        this.#failed(call, error);
        throw error;
      },
    );
  }

  #failed(call: Call<Item>, error: unknown): void {
    const answered = unansweredOf(error);
    if (answered === undefined) {
      this.#finish(call, isOutage(error));
      return;
    }
    let timer: Timer | undefined;
    const check = (): void => {
      for (const dependent of call.dependents()) this.#cancelIfOverdue(dependent);
      timer = this.#clock.setTimer(UNANSWERED_CHECK_MS, check);
    };
    check();
    void answered.then(() => {
      probe('a call waited for the response to an abandoned write', call.followers !== undefined);
      timer?.cancel();
      this.#finish(call, true);
    });
  }

  #finish(call: Call<Item>, sawOutage: boolean): void {
    call.state = 'finished';
    call.sawOutage = sawOutage;
    call.leader = undefined;
    this.#pending--;
    if (call.isWrite) this.#pendingWrites--;
    if (call.unindexedAt >= 0) {
      const last = this.#unindexed.pop() as Call<Item>;
      if (last !== call) this.#unindexed[(last.unindexedAt = call.unindexedAt)] = last;
    } else {
      this.#reindex(call);
      this.#notifyFollowers(call);
    }
  }

  // Combining

  /** Yields `first`, and the following calls of its key as long as they have items and wait only for each other. */
  *#queueFrom(first: Call<Item>, taken: Call<Item>[]): Generator<Item, void> {
    const key = first.set.keys[0] as string;
    for (let call: Call<Item> | undefined = first; call?.item !== undefined; ) {
      if (call.state !== 'waiting' || this.#conflictOf(call) !== undefined) return;
      taken.push(call);
      this.#unindex(call);
      yield call.item;
      const [write, read] = [this.#writes.callsOf(key)[0], this.#reads.callsOf(key)[0]];
      call = write === undefined || (read !== undefined && read.id < write.id) ? read : write;
    }
  }

  /** Starts a write together with the calls behind it, or returns false. */
  #combine(first: Call<Item>): boolean {
    const { combiner } = this.#options;
    if (combiner === undefined || !first.isWrite || first.item === undefined || first.followers === undefined)
      return false;
    const calls: Call<Item>[] = [];
    const count = combiner.count(this.#queueFrom(first, calls));
    for (const call of calls.toReversed()) this.#reindex(call);
    if (count < 2) return false;
    calls.length = count;
    const nowMs = this.#clock.monotonicMs();
    let latest: Deadline = { deadlineMs: 0, timeoutMs: 0 };
    for (const call of calls) {
      call.state = 'running';
      call.leader = undefined;
      const { sinceMs, timeoutMs } = call.waiter as Waiter;
      const deadlineMs =
        (first.sawOutage || timeoutMs !== undefined ? sinceMs : nowMs) + Number(timeoutMs ?? this.#timeoutMs);
      if (deadlineMs > latest.deadlineMs) latest = { deadlineMs, timeoutMs: timeoutMs ?? this.#timeoutMs };
    }
    const items = calls.map(({ item }) => item as Item);
    combiner.send(items, latest).then(
      (results) => {
        if (results === undefined) return this.#separate(calls);
        for (const [i, call] of calls.entries()) {
          this.#takeWaiter(call)?.resolve(() => results[i]);
          this.#finish(call, false);
        }
      },
      (error: unknown) => {
        for (const call of calls) {
          this.#takeWaiter(call)?.reject(!call.isWrite && error instanceof UndeterminedError ? error.cause : error);
          if (call !== first) this.#finish(call, isOutage(error));
        }
        this.#failed(first, error);
      },
    );
    return true;
  }

  #separate(calls: readonly Call<Item>[]): void {
    for (const call of calls) call.item = undefined;
    for (const call of calls) {
      call.state = 'waiting';
      if (call.waiter === undefined) this.#finish(call, false);
      else this.#advance(call);
    }
  }
}

function findAffected<Item>(
  index: CallIndex<Call<Item>>,
  { id, set }: Call<Item>,
  tags: number,
  test: (other: Call<Item>) => boolean,
): Call<Item> | undefined {
  let tests = 0;
  return index.findBefore(id, set, (other) => ++tests > AFFECTED_TESTS_MAX || test(other), tags);
}

function isOutage(error: unknown): boolean {
  return error instanceof DeadlineExceededError || error instanceof UndeterminedError;
}

function timedOut(timeoutMs: number): DeadlineExceededError {
  return new DeadlineExceededError(`timed out after waiting ${timeoutMs} ms for earlier calls on the same key`);
}

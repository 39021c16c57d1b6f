/**
 * Makes the calls of one client on the same key take effect in the order in which they were made. A read waits for the
 * earlier writes of its keys and ranges, and a write for all earlier calls on them. Conflicting calls are never in flight
 * together, so the order does not depend on routing, retries, connections or the queues of a store.
 *
 *   waiting --> running --> finished --> leaves when no earlier conflicting call remains
 *      |           |           ^
 *      |           +-----------+  rejected with a request in flight: when that is answered (`unanswered.ts`)
 *      +-----------------------+  aborted or timed out: it is never sent
 *
 * A call waits only for earlier calls, so there is no cycle. Conflicts between keys are found in maps. A conflict with a range
 * is found by a search of the pending calls, one conflict at a time, so that the memory stays linear.
 *
 * HOT: without a conflict, a call costs one object and one promise.
 */
import { isBytes, type KeySpan, latin1, probe, TransientMap } from '@tessera/base';
import type { Clock, Timer } from '@tessera/env';
import { AbortedError, type ClientError, DeadlineExceededError, UndeterminedError } from './errors.ts';
import { unansweredOf } from './unanswered.ts';

/** The key of a call, or its keys and ranges, which are computed only if another call overlaps with it. */
export type CallKeys = Uint8Array | (() => Iterable<Uint8Array | KeySpan>);

export interface WaitLimits {
  readonly signal?: AbortSignal | undefined;
  /** Without it, the call waits as long as the earlier calls make progress. */
  readonly timeoutMs?: number | undefined;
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
  /** Whether writes wait for every earlier range read, even in a backlog. */
  readonly isStrict?: boolean;
}

/** `creditMs` is the time that the call has waited, unless that counts against its timeout. */
type Work<T> = (creditMs: number) => Promise<T>;

interface Range {
  readonly start: string;
  readonly end: string;
}

/** The part of a call that exists from a conflict until the call starts or settles. */
interface Waiter<Item> {
  /** Settles the call with the result of `outcome`, which runs in the caller's asynchronous context. */
  readonly resolve: (outcome: () => unknown) => void;
  readonly reject: (error: unknown) => void;
  readonly work: Work<unknown>;
  readonly sinceMs: number;
  readonly timeoutMs: number | undefined;
  readonly stopListening: () => void;
  item: Item | undefined;
}

const NONE: readonly never[] = [];
/** Sorts after every latin1 string. */
const UNBOUNDED = '\u0100';
/** The interval at which the calls behind an unanswered request are checked for their timeout. */
const UNANSWERED_CHECK_MS = 100;
/** Up to this many pending range calls, no write passes a read. */
const STRICT_RANGES_MAX = 4;

class Call<Item> {
  /** Writes from this ID on do not wait for this range read. */
  firstPassingId = Number.POSITIVE_INFINITY;
  readonly id: number;
  readonly isWrite: boolean;
  readonly keys: CallKeys;
  state: 'waiting' | 'running' | 'finished' = 'running';
  names: readonly string[] = NONE;
  ranges: readonly Range[] = NONE;
  #isSorted = false;
  /** The neighbors among the pending calls. */
  previous: Call<Item> | undefined = undefined;
  next: Call<Item> | undefined = undefined;
  /** The number of calls that have this one among their `followers`. */
  blockers = 0;
  followers: Call<Item>[] | undefined = undefined;
  waiter: Waiter<Item> | undefined = undefined;
  /** Whether the database was unavailable for this call or, until it starts, for one that it has waited for. */
  sawOutage = false;

  constructor(id: number, isWrite: boolean, keys: CallKeys) {
    this.id = id;
    this.isWrite = isWrite;
    this.keys = keys;
  }

  computeKeys(): void {
    if (typeof this.keys !== 'function') {
      this.names = [latin1(this.keys)];
      return;
    }
    const names: string[] = [];
    const ranges: Range[] = [];
    for (const key of this.keys()) {
      if (isBytes(key)) names.push(latin1(key));
      else ranges.push({ start: latin1(key.start), end: latin1(key.end) || UNBOUNDED });
    }
    this.names = names;
    this.ranges = ranges;
  }

  follow(earlier: Call<Item> | undefined): void {
    if (earlier === undefined || earlier === this || earlier.followers?.at(-1) === this) return;
    (earlier.followers ??= []).push(this);
    this.blockers++;
  }

  /** Whether a range of this call conflicts with a key or a range of `other`. */
  hasRangeOver(other: Call<Item>): boolean {
    if (this.isWrite || other.isWrite) for (const range of this.ranges) if (other.touches(range)) return true;
    return false;
  }

  touches({ start, end }: Range): boolean {
    for (const range of this.ranges) if (range.start < end && start < range.end) return true;
    if (!this.#isSorted && this.names.length > 1) this.names = this.names.toSorted();
    this.#isSorted = true;
    for (let low = 0, high = this.names.length; low < high; ) {
      const middle = (low + high) >>> 1;
      const name = this.names[middle] as string;
      if (name < start) low = middle + 1;
      else if (name >= end) high = middle;
      else return true;
    }
    return false;
  }

  /** The calls that wait for this one, directly or through other calls. */
  dependents(): Set<Call<Item>> {
    const found = new Set(this.followers);
    for (const call of found) for (const follower of call.followers ?? NONE) found.add(follower);
    return found;
  }
}

export class CallOrder<Item = never> {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #isStrict: boolean;
  readonly #combiner: Combiner<Item> | undefined;
  /** The last pending write of each key, and the pending reads that were called after it. */
  readonly #lastWrites = new TransientMap<string, Call<Item>>();
  readonly #lastReads = new TransientMap<string, Set<Call<Item>>>();
  /** The pending calls with ranges for which later calls wait, in call order. */
  readonly #ranged = new Set<Call<Item>>();
  #last: Call<Item> | undefined;
  /** The keys of the calls from this one on have not been computed. They are one write, or any number of reads. */
  #firstUnlisted: Call<Item> | undefined;
  #nextId = 0;
  #writes = 0;
  #waiting = 0;

  constructor(clock: Clock, timeoutMs: number, { combiner, isStrict = false }: OrderOptions<Item> = {}) {
    this.#isStrict = isStrict;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#combiner = combiner;
  }

  get hasWrites(): boolean {
    return this.#writes > 0;
  }

  /** The number of unsettled calls that have not started on their own. */
  get waiting(): number {
    return this.#waiting;
  }

  /**
   * Runs `work` after the earlier calls on its keys. If there are none, it starts before this method returns. A call of one
   * key that has an `item` may be given to the combiner instead.
   */
  run<T>(kind: 'read' | 'write', keys: CallKeys, work: Work<T>, limits?: WaitLimits, item?: Item): Promise<T> {
    const call = new Call<Item>(this.#nextId++, kind === 'write', keys);
    this.#enter(call);
    return call.blockers === 0
      ? this.#execute(call, work, 0)
      : (this.#wait(call, work, limits ?? {}, item) as Promise<T>);
  }

  /**
   * Starts the reads that wait for a running write of `key`. That write is blocked by an open transaction of this client,
   * which may itself be waiting for one of the reads.
   */
  releaseReads(key: Uint8Array): void {
    const range = { start: latin1(key), end: `${latin1(key)}\0` };
    for (let call = this.#last; call !== undefined; call = call.previous) {
      if (!call.isWrite || call.state !== 'running' || !call.touches(range)) continue;
      for (const read of call.dependents()) {
        if (read.isWrite || read.state !== 'waiting') continue;
        this.#start(read);
        // The transaction may also be waiting for a write of another key, which is queued behind the read.
        this.#ranged.delete(read);
        if (read.names.length > 0) continue;
        for (const follower of read.followers?.splice(0) ?? NONE) if (this.#unblock(follower)) this.#leave(follower);
      }
    }
  }

  // Conflicts

  #enter(call: Call<Item>): void {
    if (this.#writes === 0 && (!call.isWrite || this.#last === undefined)) this.#firstUnlisted ??= call;
    else {
      call.computeKeys();
      for (let other = this.#firstUnlisted; other !== undefined; other = other.next) {
        this.#firstUnlisted = other.next;
        other.computeKeys();
        this.#list(other);
      }
      this.#list(call);
    }
    call.previous = this.#last;
    if (this.#last !== undefined) this.#last.next = call;
    this.#last = call;
    if (call.isWrite) this.#writes++;
    const blocker = call.blockers === 0 ? this.#rangeConflict(call) : undefined;
    call.follow(blocker);
    if (blocker === undefined || call.isWrite || call.ranges.length === 0 || !this.#isInBacklog(blocker)) return;
    // The handlers of a server that write and list one range would all run one at a time. This read therefore holds back
    // only the writes that its caller makes before it awaits anything.
    void Promise.resolve().then(() => (call.firstPassingId = this.#nextId));
  }

  /** Whether many range calls are pending, and `write` waits for one that reads. */
  #isInBacklog(write: Call<Item>): boolean {
    if (this.#isStrict || this.#ranged.size <= STRICT_RANGES_MAX) return false;
    for (const other of this.#ranged) {
      if (other.id >= write.id) break;
      if (!other.isWrite && write.id < other.firstPassingId && other.hasRangeOver(write)) return true;
    }
    return false;
  }

  #list(call: Call<Item>): void {
    if (call.ranges.length > 0) this.#ranged.add(call);
    for (const name of call.names) {
      call.follow(this.#lastWrites.get(name));
      const reads = this.#lastReads.get(name);
      if (call.isWrite) {
        this.#lastWrites.set(name, call);
        if (reads === undefined) continue;
        for (const read of reads) call.follow(read);
        this.#lastReads.delete(name);
      } else if (reads === undefined) this.#lastReads.set(name, new Set<Call<Item>>().add(call));
      else reads.add(call);
    }
  }

  /** Returns the last earlier call that conflicts with `call` through a range of either. */
  #rangeConflict(call: Call<Item>): Call<Item> | undefined {
    let found: Call<Item> | undefined;
    if (call.ranges.length > 0) {
      found = call.previous;
      while (found !== undefined && !call.hasRangeOver(found)) found = found.previous;
    }
    if (found !== undefined || call.names.length === 0 || this.#ranged.size === 0) return found;
    for (const other of this.#ranged) {
      if (other.id >= call.id) break;
      if (call.id < other.firstPassingId && other.hasRangeOver(call)) found = other;
    }
    return found;
  }

  // Waiting

  #wait(call: Call<Item>, work: Work<unknown>, { signal, timeoutMs }: WaitLimits, item?: Item): Promise<unknown> {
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
    call.state = 'waiting';
    call.waiter = { resolve, reject, work, item, timeoutMs, stopListening, sinceMs: this.#clock.monotonicMs() };
    this.#waiting++;
    if (signal?.aborted === true) abort();
    else signal?.addEventListener('abort', abort);
    return promise.then((outcome) => outcome());
  }

  #takeWaiter(call: Call<Item>): Waiter<Item> | undefined {
    const { waiter } = call;
    if (waiter === undefined) return undefined;
    call.waiter = undefined;
    this.#waiting--;
    waiter.stopListening();
    return waiter;
  }

  /** A cancelled call keeps its position, so that later calls do not overtake the earlier ones. */
  #cancel(call: Call<Item>, error: ClientError): void {
    const isSent = call.isWrite && call.state === 'running';
    this.#takeWaiter(call)?.reject(
      isSent ? new UndeterminedError(`outcome unknown (${error.message})`, { cause: error }) : error,
    );
    if (call.state === 'waiting') call.state = 'finished';
  }

  /** During an outage, queued calls fail together instead of waiting for one timeout each. */
  #cancelIfOverdue(call: Call<Item>): void {
    const { waiter } = call;
    if (waiter === undefined || waiter.timeoutMs !== undefined) return;
    if (this.#clock.monotonicMs() - waiter.sinceMs >= this.#timeoutMs) this.#cancel(call, timedOut(this.#timeoutMs));
  }

  /** Removes one blocker, and starts the call after the last one. Returns true if the call is ready to leave instead. */
  #unblock(call: Call<Item>): boolean {
    if (--call.blockers === 0) call.follow(this.#rangeConflict(call));
    if (call.blockers > 0) return false;
    if (call.sawOutage) this.#cancelIfOverdue(call);
    if (call.state === 'waiting') this.#start(call);
    return call.state === 'finished';
  }

  // Running

  #start(call: Call<Item>): void {
    if (call.isWrite && call.followers !== undefined && this.#combine(call)) return;
    const { work, resolve, sinceMs, timeoutMs } = this.#takeWaiter(call) as Waiter<Item>;
    const creditMs = call.sawOutage || timeoutMs !== undefined ? 0 : this.#clock.monotonicMs() - sinceMs;
    call.state = 'running';
    resolve(() => this.#execute(call, work, creditMs));
  }

  #execute<T>(call: Call<Item>, work: Work<T>, creditMs: number): Promise<T> {
    let result: Promise<T>;
    try {
      result = work(creditMs);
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
    if (call.blockers === 0) this.#leave(call);
  }

  #leave(first: Call<Item>): void {
    let ready: Call<Item>[] | undefined;
    for (let call: Call<Item> | undefined = first; call !== undefined; call = ready?.pop()) {
      this.#remove(call);
      for (const follower of call.followers ?? NONE) {
        follower.sawOutage ||= call.sawOutage;
        if (this.#unblock(follower)) (ready ??= []).push(follower);
      }
      call.followers = undefined;
    }
  }

  #remove(call: Call<Item>): void {
    const { previous, next } = call;
    if (previous !== undefined) previous.next = next;
    if (next !== undefined) next.previous = previous;
    else this.#last = previous;
    // A promoted call would otherwise keep all later ones alive until a full collection.
    call.previous = call.next = undefined;
    if (this.#firstUnlisted === call) this.#firstUnlisted = next;
    if (call.isWrite) this.#writes--;
    if (call.ranges.length > 0) this.#ranged.delete(call);
    for (const name of call.names) {
      if (!call.isWrite) {
        const reads = this.#lastReads.get(name);
        if (reads?.delete(call) === true && reads.size === 0) this.#lastReads.delete(name);
      } else if (this.#lastWrites.get(name) === call) this.#lastWrites.delete(name);
    }
  }

  // Combining

  /** Yields `first`, and the following calls of its key as long as they wait only for each other and have items. */
  *#queueFrom(first: Call<Item>): Generator<Call<Item>, void> {
    yield first;
    for (let write: Call<Item> | undefined = first; write !== undefined; ) {
      const followers: readonly Call<Item>[] = write.followers ?? NONE;
      let reads = 0;
      write = undefined;
      for (const call of followers) {
        if (call.ranges.length > 0) continue;
        if (call.waiter?.item === undefined || call.blockers !== 1 + (call.isWrite ? reads : 0)) return;
        if (this.#rangeConflict(call) !== undefined) return;
        yield call;
        if (call.isWrite) write = call;
        else reads++;
      }
    }
  }

  /** Starts a write together with the calls behind it, or returns false. */
  #combine(first: Call<Item>): boolean {
    const combiner = this.#combiner;
    if (combiner === undefined || first.waiter?.item === undefined) return false;
    const itemOf = (call: Call<Item>): Item => call.waiter?.item as Item;
    const queue = this.#queueFrom(first);
    const calls: Call<Item>[] = [];
    function* items(): Iterable<Item> {
      for (const call of queue) {
        calls.push(call);
        yield itemOf(call);
      }
    }
    calls.length = combiner.count(items());
    if (calls.length < 2) return false;
    for (const call of calls) call.state = 'running';
    const nowMs = this.#clock.monotonicMs();
    let latest: Deadline = { deadlineMs: 0, timeoutMs: 0 };
    for (const { waiter } of calls) {
      const { sinceMs, timeoutMs } = waiter as Waiter<Item>;
      const deadlineMs =
        (first.sawOutage || timeoutMs !== undefined ? sinceMs : nowMs) + Number(timeoutMs ?? this.#timeoutMs);
      if (deadlineMs > latest.deadlineMs) latest = { deadlineMs, timeoutMs: timeoutMs ?? this.#timeoutMs };
    }
    combiner.send(calls.map(itemOf), latest).then(
      (results) => {
        if (results === undefined) return this.#separate(first, calls);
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

  #separate(first: Call<Item>, calls: readonly Call<Item>[]): void {
    for (const call of calls) {
      call.state = call.waiter === undefined ? 'finished' : 'waiting';
      if (call.waiter !== undefined) call.waiter.item = undefined;
    }
    if (first.state === 'waiting') this.#start(first);
    else this.#leave(first);
  }
}

function isOutage(error: unknown): boolean {
  return error instanceof DeadlineExceededError || error instanceof UndeterminedError;
}

function timedOut(timeoutMs: number): DeadlineExceededError {
  return new DeadlineExceededError(`timed out after waiting ${timeoutMs} ms for earlier calls on the same key`);
}

/**
 * Snapshot reads, which return each value as it was committed at or before one timestamp, across all regions. Blocking
 * locks are resolved. A reader waits only for transactions that may still commit before its timestamp.
 */

import { EMPTY_BYTES, type KeySpan, must } from '@tessera/base';
import { RANGE_DELETED } from '@tessera/codec/error-texts';
import type { ClientError } from '../common/errors.ts';
import type { WaitObserver } from '../common/latches.ts';
import { checkArgument, LIST } from '../common/option-check.ts';
import { PageEntries } from '../common/page-entries.ts';
import { reportRead } from '../common/read-observer.ts';
import type {
  CallTarget,
  Command,
  ContextExtra,
  RegionRequest,
  RegionResponse,
  ReplicaChoice,
} from '../routing/call.ts';
import { fanOutGets, type Route, type StoreRange } from '../routing/fan-out.ts';
import { type Bytes, ownRange, pagingOf, rangeOf, toBytes } from '../routing/key-arguments.ts';
import type { KvPair, Page } from '../routing/kv-pair.ts';
import { remainder, scanPosition } from '../routing/page-queue.ts';
import { PAGE_BYTES, type Step, walk, withStop } from '../routing/scan.ts';
import { IMMEDIATE_KEYS_MAX, type ImmediateReads } from './immediate-reads.ts';
import { type Lock, Locked } from './key-errors.ts';
import type { LockResolver, ReadMarks } from './lock-resolver.ts';
import type { Operation } from './operation.ts';
import { cutRanges, DAG_REQUEST, type PlanPart, spanOf } from './plan-ranges.ts';
import type { ReadRecorder } from './read-set.ts';
import type { PlanPage } from './txn-commands.ts';
import type { TxnContext } from './txn-context.ts';
import { KeyLockedError, SnapshotTooOldError } from './txn-errors.ts';
import { CALL_OPTIONS, type ReadOptions, TXN_SCAN_OPTIONS, type TxnScanOptions } from './txn-options.ts';

/** The limit of lock marks per request. Marks are only an optimization, so the oldest ones are dropped. */
const MAX_MARKS = 256; // DRAWN: 8
const NO_OPTIONS: ReadOptions = {};
const FIRST_KEY = { limit: 1, pageBytes: PAGE_BYTES, reverse: false, keyOnly: true } as const;

/** What the creator of a snapshot changes in it. */
interface SnapshotHooks {
  /** Whether any later timestamp would do as well, until the first read has returned. */
  readonly isMovable?: boolean;
  /** Whether the transaction holds GC back until it ends, so that an unfinished iterator must not. */
  readonly isHeld?: boolean;
  /** Records every read of a serializable transaction. */
  readonly reads?: ReadRecorder | undefined;
  readonly supervisor?: WaitObserver | undefined;
  /** Replaces the client's handling of blocking locks. */
  readonly resolver?: Pick<LockResolver, 'makeWay'>;
}

export const MOVABLE: SnapshotHooks = { isMovable: true };

/**
 * A consistent, read-only view of the database at one timestamp. Reads are repeatable until garbage collection passes
 * that timestamp. Create one with `client.snapshot`. It does not need to be closed, so it holds garbage collection back
 * only during a scan. Use a transaction for other reads that take minutes.
 */
export class Snapshot implements ReadMarks {
  #ts: bigint;
  /** Whether nothing depends on the timestamp yet, so that a range deletion may move the snapshot past itself. */
  #isMovable: boolean;
  readonly #context: TxnContext;
  readonly #base: ContextExtra | undefined;
  readonly #reading: ReplicaChoice | undefined;
  readonly #hooks: SnapshotHooks | undefined;
  #marks: Record<'resolved' | 'committed', Set<bigint>> | undefined;
  #extra: ContextExtra | undefined;

  constructor(
    context: TxnContext,
    ts: bigint,
    extra: ContextExtra | undefined,
    reading: ReplicaChoice | undefined,
    hooks?: SnapshotHooks,
  ) {
    this.#hooks = hooks;
    this.#context = context;
    this.#ts = ts;
    this.#isMovable = hooks?.isMovable === true;
    this.#base = extra;
    this.#extra = extra;
    this.#reading = reading;
  }

  /** The snapshot sees all commits up to and including this timestamp. */
  get ts(): bigint {
    this.#isMovable = false;
    return this.#ts;
  }

  /** @internal Holds GC back at this snapshot until the result is disposed, unless its transaction does that. */
  hold(): Disposable | undefined {
    return this.#hooks?.isHeld === true ? undefined : this.#context.holds.hold(this.#ts);
  }

  /** @internal Returns the same snapshot with another recorder of its reads, or with none. */
  recordedBy(reads: ReadRecorder | undefined): Snapshot {
    return new Snapshot(this.#context, this.#ts, this.#base, this.#reading, { ...this.#hooks, reads });
  }

  /** Returns the value of `key`, or undefined if it does not exist. */
  get(key: Bytes, options: ReadOptions = {}): Promise<Uint8Array | undefined> {
    CALL_OPTIONS.check('snapshot.get', options);
    return this.getStoreKey(this.#context.keys.storeKey(toBytes(key)), options);
  }

  /** Returns the values in the order of `keys`, with undefined for each key that does not exist. */
  async batchGet(keys: Iterable<Bytes>, options: ReadOptions = {}): Promise<(Uint8Array | undefined)[]> {
    checkArgument('snapshot.batchGet', 'the keys', keys, LIST);
    CALL_OPTIONS.check('snapshot.batchGet', options);
    const storeKeys = Array.from(keys, (key) => this.#context.keys.storeKey(toBytes(key)));
    return await this.valuesOf(storeKeys, 'batchGet', options);
  }

  /** @internal Returns the values of store keys in their order. `name` is that of the operation. */
  async valuesOf(
    storeKeys: readonly Uint8Array[],
    name: string,
    options: ReadOptions,
  ): Promise<(Uint8Array | undefined)[]> {
    const { keys } = this.#context;
    const values: (Uint8Array | undefined)[] = [];
    // A range deletion between two parts could no longer move the snapshot.
    const mayReadParts = !this.#isMovable || storeKeys.length <= IMMEDIATE_KEYS_MAX;
    while (mayReadParts && values.length < storeKeys.length) {
      const part = storeKeys.slice(values.length, values.length + IMMEDIATE_KEYS_MAX);
      let found = this.#immediate()?.getAll(part, this.#ts, options);
      const pause = found === undefined ? this.#immediate()?.nextIteration() : undefined;
      if (pause !== undefined) {
        await pause;
        found = this.#immediate()?.getAll(part, this.#ts, options);
      }
      if (found === undefined) break;
      this.#isMovable = false;
      for (const key of part) reportRead(keys, key);
      this.#record(part, found);
      values.push(...found);
    }
    if (values.length === storeKeys.length && values.length > 0) return values;
    const rest = storeKeys.slice(values.length);
    const found = await this.getStoreKeys(rest, this.#context.operation(name, options));
    return values.concat(rest.map((key) => found.get(keys.regionKey(key))));
  }

  /** Iterates over a range in key order. Leaving the loop stops the scan. */
  scan(options: TxnScanOptions = {}): AsyncGenerator<KvPair, void, undefined> {
    TXN_SCAN_OPTIONS.check('snapshot.scan', options);
    const own = ownRange(options);
    const { limit = Number.POSITIVE_INFINITY } = own;
    return new PageEntries(() => this.steps(rangeOf(this.#context.keys, own), own, limit), pairsOf);
  }

  /** For internal use. Reads a value by its store key. */
  async getStoreKey(key: Uint8Array, options: ReadOptions): Promise<Uint8Array | undefined> {
    reportRead(this.#context.keys, key);
    let value = this.#getNow(key, options);
    const pause = value === 'declined' ? this.#immediate()?.nextIteration() : undefined;
    if (pause !== undefined) {
      await pause;
      value = this.#getNow(key, options);
    }
    if (value === 'declined') {
      const { keys, commands } = this.#context;
      const place = { key: keys.regionKey(key) };
      const request = (version: bigint) => ({ key, version });
      value = await this.#ask(commands.get, request, place, this.#context.operation('get', options));
    }
    this.#isMovable = false;
    if (this.#hooks?.reads !== undefined) this.#record([key], [value]);
    return value;
  }

  /** Only a read that has succeeded is recorded. The commit must not need the permission for one that was denied. */
  #record(keys: readonly Uint8Array[], values: Iterable<Uint8Array | undefined>): void {
    const reads = this.#hooks?.reads;
    if (reads === undefined) return;
    reads.addKeys(keys);
    for (const value of values) reads.noteValue(value);
  }

  #getNow(key: Uint8Array, options: ReadOptions): Uint8Array | undefined | 'declined' {
    const immediate = this.#immediate();
    return immediate === undefined ? 'declined' : immediate.get(key, this.#ts, options);
  }

  /** For internal use. Runs a coprocessor plan on the first region of `ranges`, or in reverse on the last. */
  async runPlan(
    data: Uint8Array,
    { ranges, reverse, pagingSize, pageBytes = 0, type = DAG_REQUEST, countsUpTo = 0 }: PlanPart,
    options: ReadOptions,
    stop: AbortSignal | undefined,
  ): Promise<PlanPage> {
    const { keys, commands } = this.#context;
    const operation = this.#context.operation('query', options);
    const span = must(spanOf(ranges), 'a range');
    reportRead(keys, span.start);
    const request = (startTs: bigint) => ({
      tp: type,
      startTs,
      data,
      pagingSize: this.#context.core.batchSize(pagingSize),
      pagingSizeBytes: pageBytes,
      countsUpTo: Math.min(countsUpTo, Number.MAX_SAFE_INTEGER),
      wanted: ranges,
      ranges: [],
    });
    const place = scanPosition(keys, reverse, span);
    const page = await this.#ask(commands.plan, request, place, operation.with(withStop(operation.limits, stop)));
    if (this.#hooks?.reads !== undefined) {
      const covered = page.covered ?? { start: keys.startOf(page.region.start), end: keys.endOf(page.region.end) };
      // The page stands for everything from the beginning of the scan to where the next page starts.
      const read = reverse ? { start: covered.start, end: EMPTY_BYTES } : { start: EMPTY_BYTES, end: covered.end };
      for (const range of cutRanges(ranges, read)) this.#hooks.reads.addRange(range, false);
    }
    return page;
  }

  /** Sends a request to one region, and retries it after resolving any blocking locks. */
  async #ask<Request extends RegionRequest, Response extends RegionResponse, Output>(
    command: Command<Request, Response, Output | Locked>,
    request: (ts: bigint) => Request,
    place: CallTarget,
    operation: Operation,
  ): Promise<Output> {
    const { router, safePoints } = this.#context;
    if (safePoints.needsCheck(this.#ts)) await safePoints.check(this.#ts);
    for (;;) {
      // Only pinned calls settle with MOVED.
      const send = (ts: bigint) => router.run(command, request(ts), this.#replica(place), operation.limits);
      const output = (await this.#read(send, operation)) as Output | Locked;
      // The safe point may have passed this snapshot while the request was being retried.
      if (safePoints.needsCheck(this.#ts)) await safePoints.check(this.#ts);
      if (!(output instanceof Locked)) return output;
      await this.#wait(output.locks, await this.#resolver.makeWay(output.locks, this.#ts, this, operation), operation);
    }
  }

  /** HOT: runs one request at the snapshot's timestamp. */
  #read<T>(send: (ts: bigint) => Promise<T>, operation: Operation): Promise<T> {
    return this.#isMovable ? this.#readFirst(send, operation) : send(this.#ts);
  }

  /** A range deletion that overtakes the first read does not fail it. The snapshot then begins after the deletion. */
  async #readFirst<T>(send: (ts: bigint) => Promise<T>, operation: Operation): Promise<T> {
    for (;;) {
      const ts = this.#ts;
      try {
        const output = await send(ts);
        if (ts !== this.#ts) continue;
        this.#isMovable = false;
        return output;
      } catch (error) {
        if (!(error instanceof SnapshotTooOldError && RANGE_DELETED.isIn(error.message))) throw error;
        const now = await this.#context.timestamp(operation);
        if (ts === this.#ts && !this.#isMovable) throw error;
        if (ts === this.#ts) this.#ts = now;
      }
    }
  }

  /** For internal use. Reads values by store key, and returns them indexed by region key. */
  async getStoreKeys(storeKeys: readonly Uint8Array[], operation: Operation): Promise<Map<string, Uint8Array>> {
    const { keys, commands, safePoints } = this.#context;
    if (safePoints.needsCheck(this.#ts)) await safePoints.check(this.#ts);
    for (const key of storeKeys) reportRead(keys, key);
    const found = new Map<string, Uint8Array>();
    let wanted: readonly Uint8Array[] = storeKeys;
    const send = (version: bigint) => {
      const request = (part: readonly Uint8Array[]) => ({ keys: part, version, pageBytes: PAGE_BYTES });
      return fanOutGets(this.#route, commands.batchGet, request, wanted, operation.limits);
    };
    for (;;) {
      const answers = await this.#read(send, operation);
      if (safePoints.needsCheck(this.#ts)) await safePoints.check(this.#ts);
      const locks: Lock[] = [];
      let all = false;
      for (const answer of answers) {
        for (const { key, value } of answer.pairs) found.set(keys.regionKey(key), value);
        locks.push(...answer.locks);
        all ||= answer.all;
      }
      if (locks.length === 0) {
        this.#record(storeKeys, found.values());
        return found;
      }
      await this.#wait(locks, await this.#resolver.makeWay(locks, this.#ts, this, operation), operation);
      // If a whole request was rejected, its keys are unknown here, so all keys without a value are read again.
      wanted = all ? wanted.filter((key) => !found.has(keys.regionKey(key))) : locks.map(({ key }) => key);
    }
  }

  /** For internal use. Yields pages with user keys, each with the part of the range that it covers. */
  steps(range: StoreRange, options: TxnScanOptions, limit: number): AsyncGenerator<Step, void, undefined> {
    const { reverse = false, keyOnly = false } = options;
    reportRead(this.#context.keys, range.start, range.end);
    const pageSize = Math.min(this.#context.core.batchSize(pagingOf(options).pageSize), limit);
    const kind = { reverse, keyOnly };
    const steps = walk(
      this.#context.route,
      { range, reverse, limit, pageSize, snapshot: this },
      async (part, most, stop, pageBytes) => {
        let page = this.#immediate()?.page(part, most, kind, this.#ts, options);
        const pause = page === undefined ? this.#immediate()?.nextIteration() : undefined;
        if (pause !== undefined) {
          await pause;
          page = this.#immediate()?.page(part, most, kind, this.#ts, options);
        }
        this.#isMovable &&= page === undefined;
        if (page !== undefined) return page;
        const operation = this.#context.operation('scan', options);
        return await this.page(
          part,
          { limit: most, pageBytes, reverse, keyOnly },
          operation.with(withStop(operation.limits, stop)),
        );
      },
    );
    return this.#hooks?.reads === undefined ? steps : recorded(steps, this.#hooks.reads, keyOnly);
  }

  /** @internal HOT: returns the first key of a range, which should lie in few regions. It costs much less than a scan. */
  async firstKeyIn({ start, end }: KeySpan): Promise<Uint8Array | undefined> {
    const { keys } = this.#context;
    for (let rest: StoreRange | undefined = { start: keys.storeKey(start), end: keys.storeKey(end) }; rest;) {
      const page: Page =
        this.#immediate()?.page(rest, 1, FIRST_KEY, this.#ts, NO_OPTIONS) ??
        (await this.page(rest, FIRST_KEY, this.#context.operation('scan', NO_OPTIONS)));
      this.#isMovable = false;
      if (page.pairs[0] !== undefined) return page.pairs[0].key;
      rest = remainder(keys, false, rest, page);
    }
    return undefined;
  }

  /** @internal Reads one page from the first region of `range`, or in reverse from the last. */
  async page(
    range: StoreRange,
    { limit, pageBytes, reverse, keyOnly }: { limit: number; pageBytes: number; reverse: boolean; keyOnly: boolean },
    operation: Operation,
  ): Promise<Page> {
    const { router, keys, commands, safePoints } = this.#context;
    const { start, end } = range;
    if (safePoints.needsCheck(this.#ts)) await safePoints.check(this.#ts);
    for (;;) {
      const place = this.#replica(scanPosition(keys, reverse, range));
      const send = (version: bigint) => {
        const request = {
          startKey: start,
          endKey: end,
          lower: start,
          upper: end,
          limit,
          version,
          keyOnly,
          reverse,
          pageBytes,
        };
        return router.run(commands.scan, request, place, operation.limits);
      };
      const page = await this.#read(send, operation);
      if (safePoints.needsCheck(this.#ts)) await safePoints.check(this.#ts);
      if (typeof page === 'symbol') continue;
      const { entries, refusedFor, region, full } = page;
      const locks = refusedFor === undefined ? entries.filter(isLock) : [refusedFor];
      if (locks.length > 0) {
        const waitMs = await this.#resolver.makeWay(locks, this.#ts, this, operation);
        if (refusedFor !== undefined) {
          await this.#wait(locks, waitMs, operation);
          continue;
        }
      }
      const last = full ? entries.at(-1)?.key : undefined;
      const values =
        locks.length === 0
          ? undefined
          : await this.getStoreKeys(
              locks.map(({ key }) => key),
              operation,
            );
      return { pairs: this.#fill(entries, values, keyOnly), region, last };
    }
  }

  /** Converts scan entries to key-value pairs with user keys. `values` has those of the keys that were locked. */
  #fill(entries: readonly (KvPair | Lock)[], values: Map<string, Uint8Array> | undefined, keyOnly: boolean): KvPair[] {
    const { keys } = this.#context;
    const pairs: KvPair[] = [];
    for (const entry of entries) {
      const value = isLock(entry) ? values?.get(keys.regionKey(entry.key)) : entry.value;
      if (value === undefined) continue;
      pairs.push({ key: keys.userKey(entry.key), value: keyOnly ? value.subarray(0, 0) : value });
    }
    return pairs;
  }

  async #wait(locks: readonly Lock[], waitMs: number, operation: Operation): Promise<void> {
    const [lock] = locks as [Lock];
    const late = (): ClientError =>
      new KeyLockedError(operation.name, this.#context.keys.userKey(lock.key), lock.startTs);
    if (waitMs > 0 && operation.isBlockedBy(locks)) this.#hooks?.supervisor?.noteBlocked();
    if (waitMs > 0) await operation.pause('txnLockFast', 'a key is locked', late, waitMs);
    else await operation.pause('txnLockGone', 'blocked by a lock', late);
  }

  /** Returns the reads that need no call, if the store is in this process and this snapshot has no special needs. */
  #immediate(): ImmediateReads | undefined {
    const { immediate, safePoints } = this.#context;
    if (immediate === undefined || this.#extra !== undefined || this.#reading !== undefined) return undefined;
    return safePoints.needsCheck(this.#ts) ? undefined : immediate;
  }

  /** Adds this snapshot's context and choice of replica to the location of a request. */
  #replica(place: CallTarget): CallTarget {
    if (this.#extra === undefined && this.#reading === undefined) return place;
    return { ...place, extra: this.#extra, reading: this.#reading };
  }

  get #resolver(): Pick<LockResolver, 'makeWay'> {
    return this.#hooks?.resolver ?? this.#context.resolver;
  }

  get #route(): Route {
    return { ...this.#context.route, extra: this.#extra, reading: this.#reading };
  }

  // Results of lock resolution

  /** For internal use. Marks a transaction whose locks this snapshot may ignore. */
  resolved(startTs: bigint): void {
    this.#mark('resolved', startTs);
  }

  /** For internal use. Marks a transaction whose locks this snapshot may read as committed. */
  committed(startTs: bigint): void {
    this.#mark('committed', startTs);
  }

  #mark(kind: 'resolved' | 'committed', startTs: bigint): void {
    this.#marks ??= { resolved: new Set(), committed: new Set() };
    const { resolved, committed, [kind]: marks } = this.#marks;
    if (marks.size >= MAX_MARKS) marks.delete(marks.values().next().value as bigint);
    marks.add(startTs);
    this.#extra = { ...this.#base, resolvedLocks: [...resolved], committedLocks: [...committed] };
  }
}

async function* recorded(
  steps: AsyncIterable<Step>,
  reads: ReadRecorder,
  keyOnly: boolean,
): AsyncGenerator<Step, void, undefined> {
  for await (const step of steps) {
    reads.addRange(step.covered, keyOnly);
    yield step;
  }
}

function pairsOf({ pairs }: Step): readonly KvPair[] {
  return pairs;
}

function isLock(entry: KvPair | Lock): entry is Lock {
  return 'primary' in entry;
}

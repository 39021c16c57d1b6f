/**
 * Delivers the writes of one region to its subscribers. The difficult part is the handover from the scan to live
 * entries:
 *
 *   log     ... 41   42   43   44   45   46 ...
 *                    |snapshot
 *   scan    [ all up to 42, in key order ........................ ] INITIALIZED
 *   live         -   -    43   44   45   46 ...
 *
 * The snapshot is taken and this listener is attached in one event-loop iteration, so every entry is either in the
 * snapshot or after `Subscription.fromIndex`. Scanned and live rows are sent concurrently. A COMMIT may therefore
 * arrive before the scan sends its PREWRITE, and subscribers match the two after INITIALIZED. Resolved timestamps start
 * only then.
 *
 * Entries are queued while data must be read first: the region's existing locks (once), and previous values. The queue
 * preserves the order of entries and resolved timestamps. It counts against the quota (feed-quota.ts), as the locks do.
 */
import { assert, compareBytes, must } from '@tessera/base';
import { earlierTs, type RawApi } from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import { runRead } from '@tessera/engine';
import type { ErrorInit } from '@tessera/proto/cdcpb';
import type { Region } from '@tessera/proto/metapb';
import type { ChangeListener } from '@tessera/raftstore';
import { mvcc, type RegionRejection, type RegionSnapshot } from '@tessera/storage';
import { isolate } from '../../core/common/isolation.ts';
import type { DeletedRange } from '../../core/history/range-deleter.ts';
import { type ChangeRow, gapRow } from './change-row.ts';
import type { FeedQuota, RegionHolder } from './feed-quota.ts';
import { type LockPage, scanLocks } from './incremental-scan.ts';
import { LockTable } from './lock-table.ts';
import { readRawChanges } from './raw-changes.ts';
import type { Subscription } from './subscription.ts';
import { type Lookup, TxnChanges } from './txn-changes.ts';

export interface RegionFeedOptions {
  readonly region: Region;
  readonly api: RawApi;
  readonly quota: FeedQuota;
  /** Runs the task later, outside the event-loop iteration that applies entries. */
  defer(task: () => void): void;
  /** Resolves when the next page of locks may be read. */
  pause(): Promise<void>;
  /** Returns a snapshot of the region's current data. */
  snapshot(): RegionSnapshot | RegionRejection;
  /** Called when subscribers have received changes and are waiting for a resolved timestamp. */
  changesDelivered(): void;
  /** Called when the feed has no subscribers or cannot continue. It must receive no further entries. */
  ended(feed: RegionFeed): void;
  /** Called with the exception that ends the feed. */
  failed(error: unknown): void;
}

type Item =
  | { readonly kind: 'entry'; readonly index: number; readonly operations: Uint8Array }
  | { readonly kind: 'gap'; readonly start: Uint8Array; readonly end: Uint8Array }
  | { readonly kind: 'destroyed'; readonly range: DataRange }
  | { readonly kind: 'checked' }
  | { readonly kind: 'settled'; readonly ts: bigint; readonly rawTs: bigint | undefined };

/** A page of previous values ends after this many lookups or at this size. */
const LOOKUPS_A_PAGE = 64; // DRAWN: 2
const LOOKUP_PAGE_BYTES = 128 * 1024; // DRAWN: 512
const ITEM_BYTES = 64;
/** With fewer rows or subscriptions, sorting the rows costs more than it saves. */
const SORTED_FROM = 16; // DRAWN: 1

export class RegionFeed implements ChangeListener, RegionHolder {
  readonly options: RegionFeedOptions;
  readonly regionId: number;
  /** The region that the feed currently covers. */
  region: Region;
  readonly subscriptions = new Set<Subscription>();
  /** Whether the feed tracks locks, which transactional subscriptions require. */
  knowsLocks = true;
  readonly #locks = new LockTable();
  #changes: TxnChanges | undefined;
  #queue: Item[] = [];
  /** The size of the entries that have not been delivered. */
  #queueBytes = 0;
  /** The size of the values that have been read for the current entry. */
  #lookupBytes = 0;
  /** The size that the quota knows. */
  #reportedBytes = 0;
  #lastIndex = 0;
  #due = false;
  #reading = false;
  #ended = false;
  #newestRaw = 0n;

  constructor(options: RegionFeedOptions) {
    this.options = options;
    this.region = options.region;
    this.regionId = options.region.id;
  }

  get pendingBytes(): number {
    return this.#ended ? 0 : this.#queueBytes + this.#lookupBytes + this.#locks.sizeBytes;
  }

  dropLockKeys(): void {
    this.#locks.dropKeys();
    this.#report();
  }

  congested(): void {
    this.end({ congested: { regionId: this.regionId } });
  }

  /** The quota may end the feed during this call. */
  #report(): void {
    const deltaBytes = this.pendingBytes - this.#reportedBytes;
    this.#reportedBytes += deltaBytes;
    if (deltaBytes !== 0) this.options.quota.regionChanged(deltaBytes);
  }

  /** Whether the region's locks have been loaded, so that timestamps can be resolved. */
  get ready(): boolean {
    return this.#changes !== undefined;
  }

  /**
   * Whether the feed can continue across a split. No subscriber may need the locks, and no read may be pending, which
   * rows of the new regions could overtake.
   */
  get followsOnlyRaw(): boolean {
    if (!this.ready || this.#reading) return false;
    for (const { options } of this.subscriptions) if (options.kind !== 'live-raw') return false;
    return true;
  }

  // HOT: every entry of the region passes here.
  applied(index: number, operations: Uint8Array): void {
    if (this.#ended) return;
    assert(index > this.#lastIndex, 'a feed receives entries in log order, each once');
    this.#lastIndex = index;
    this.#queueBytes += operations.length + ITEM_BYTES;
    this.#report();
    if (!this.#ended) this.#add({ kind: 'entry', index, operations: operations.slice() });
  }

  /**
   * Advances the resolved timestamps. No later change has a timestamp at or below `ts`, except for transactions that
   * hold locks, and no later raw version has one at or below `rawTs`. `rawTs` is undefined while writes are in flight;
   * their timestamps are above that of the newest applied version.
   */
  settle(ts: bigint, rawTs: bigint | undefined): void {
    if (!this.ready || this.#ended) return;
    // In most regions, nothing is queued.
    if (this.#queue.length === 0 && !this.#reading) isolate(this, () => this.#settled(ts, rawTs ?? this.#newestRaw));
    else this.#add({ kind: 'settled', ts, rawTs });
  }

  /** Reports an SST ingestion into a range of user keys. */
  missed(start: Uint8Array, end: Uint8Array): void {
    if (!this.#ended) this.#add({ kind: 'gap', start, end });
  }

  /** A range that overlaps the region has been deleted, or may have been. */
  rangeDeleted(range: DeletedRange): void {
    const { startKey, endKey, lower, upper, ts, isReplicated } = range;
    for (const subscription of this.subscriptions) {
      if (subscription.options.kind !== 'live-raw') subscription.addGap(startKey, endKey, ts);
      // Raw keys of API V1 are not encoded. Their subscribers see replicated deletions in the raft entry.
      else if (!isReplicated) subscription.addGap(lower.subarray(1), upper.subarray(1), ts);
    }
    if (!isReplicated && !this.#ended) this.#add({ kind: 'destroyed', range });
    this.options.changesDelivered();
  }

  /** Subscribers register again from their last resolved timestamp, and the scan finds whatever was missed here. */
  abort(error: unknown): void {
    this.options.failed(error);
    this.end({ regionNotFound: { regionId: this.regionId } });
  }

  /** Starts with the locks of the first subscription's snapshot. */
  async begin(snapshot: RegionSnapshot): Promise<void> {
    await this.#scanLocks(snapshot, (locks) => {
      for (const [key, startTs] of locks) this.#locks.set(key, startTs);
      this.#report();
      return true;
    });
    this.#changes = new TxnChanges(this.#locks);
    this.#run();
  }

  /** Starts a feed that has only raw subscriptions. */
  beginWithoutLocks(): void {
    this.knowsLocks = false;
    this.#changes = new TxnChanges(this.#locks);
  }

  /** Finds the keyless transactions that have released their last lock (lock-table.ts). */
  async #checkLocks(): Promise<void> {
    const snapshot = this.options.snapshot();
    if (snapshot.kind === 'refused') throw new Error(snapshot.error.message);
    this.#locks.beginCheck();
    await this.#scanLocks(snapshot, (locks) => {
      for (const [, startTs] of locks) this.#locks.confirm(startTs);
      return this.#locks.hasUnconfirmed;
    });
    if (!this.#ended) this.#add({ kind: 'checked' });
  }

  /** Passes pages of locks to `visit` until it returns false or the feed ends. Other requests run between the pages. */
  async #scanLocks(snapshot: RegionSnapshot, visit: (locks: LockPage['locks']) => boolean): Promise<void> {
    snapshot.retain();
    try {
      for await (const { locks, isLast } of scanLocks(snapshot)) {
        if (this.#ended || !visit(locks) || isLast) return;
        await this.options.pause();
      }
    } finally {
      snapshot.release();
    }
  }

  /** Ends all subscriptions with `error`. This is deferred, because raftstore may be in the middle of an event. */
  end(error: ErrorInit | (() => ErrorInit)): void {
    if (this.#ended) return;
    this.#release();
    this.options.defer(() => {
      const ownError = typeof error === 'function' ? error() : error;
      // Subscriptions that were inherited in a split know the region by another id.
      const moved = { epochNotMatch: {} };
      for (const one of [...this.subscriptions]) one.end(one.options.regionId === this.regionId ? ownError : moved);
    });
  }

  remove(subscription: Subscription): void {
    this.subscriptions.delete(subscription);
    if (subscription.part !== undefined) this.#locks.forget(subscription.part);
    if (this.subscriptions.size === 0 && !this.#ended) this.#release();
  }

  #release(): void {
    this.#ended = true;
    this.#queue = [];
    this.#locks.clear();
    this.#report();
    this.options.ended(this);
  }

  #add(item: Item): void {
    this.#queue.push(item);
    if (this.#due) return;
    this.#due = true;
    this.options.defer(() => {
      this.#due = false;
      this.#run();
    });
  }

  #run(): void {
    isolate(this, () => this.#drain());
  }

  #drain(): void {
    if (this.#reading || this.#ended || this.#changes === undefined) return;
    const queue = this.#queue;
    let done = 0;
    while (done < queue.length && !this.#ended) {
      const item = queue[done++] as Item;
      if (item.kind === 'settled') this.#settled(item.ts, item.rawTs ?? this.#newestRaw);
      else if (item.kind === 'destroyed') this.#locks.deleteRange(item.range.lower, item.range.upper);
      else if (item.kind === 'checked') {
        if (this.#locks.endCheck()) this.options.changesDelivered();
      } else if (item.kind === 'gap') {
        const rows = [gapRow(item.start, item.end)];
        this.#deliver(0, rows, rows);
      } else if (!this.#entry(item.index, item.operations, this.#changes)) break;
      this.#report();
    }
    if (!this.#ended) queue.splice(0, done);
  }

  /** Returns false if data must be read from disk first. The entry is then delivered when the read completes. */
  #entry(index: number, operations: Uint8Array, changes: TxnChanges): boolean {
    const txnRows: ChangeRow[] = [];
    const lookups: Lookup[] = [];
    changes.read(operations, txnRows, lookups);
    const rawRows: ChangeRow[] = [];
    if (this.#has('raw') || this.#has('live-raw')) {
      const newest = readRawChanges(operations, this.options.api, rawRows);
      if (newest > this.#newestRaw) this.#newestRaw = newest;
    }
    const wanted = this.#has('txn') ? this.#wantedLookups(lookups) : [];
    const deliver = (): void => {
      this.#queueBytes -= operations.length + ITEM_BYTES;
      assert(this.#queueBytes >= 0, 'a queued entry is released once');
      this.#lookupBytes = 0;
      if (!this.#ended) this.#deliver(index, txnRows, rawRows);
    };
    if (wanted.length === 0) {
      deliver();
      return true;
    }
    const reading = this.#look(wanted, deliver);
    if (reading === undefined) return true;
    this.#reading = true;
    reading.then(
      () => {
        this.#reading = false;
        this.#report();
        this.#run();
      },
      (error: unknown) => this.abort(error),
    );
    return false;
  }

  #has(kind: Subscription['options']['kind']): boolean {
    for (const { options } of this.subscriptions) if (options.kind === kind) return true;
    return false;
  }

  #wantedLookups(lookups: readonly Lookup[]): readonly Lookup[] {
    for (const { options } of this.subscriptions) if (options.oldValues) return lookups;
    return lookups.filter(({ needsValue }) => needsValue);
  }

  /**
   * Reads the values that the rows lack, and calls `deliver` while they are valid. Returns undefined if everything was
   * in memory and the rows have been delivered.
   */
  #look(lookups: readonly Lookup[], deliver: () => void): Promise<void> | undefined {
    const view = this.options.snapshot();
    if (view.kind === 'refused') return Promise.reject(new Error(view.error.message));
    let at = 0;
    /** Continues at the same lookup if it is restarted. Returns true if lookups remain. */
    const page = (): boolean => {
      using reader = new mvcc.MvccReader(view.data);
      const end = Math.min(lookups.length, at + LOOKUPS_A_PAGE);
      for (const endBytes = this.#lookupBytes + LOOKUP_PAGE_BYTES; at < end && this.#lookupBytes < endBytes; at++) {
        this.#lookupBytes += look(reader, must(lookups[at], 'a lookup'));
      }
      this.#report();
      return at < lookups.length && !this.#ended;
    };
    let more = runRead(view.engine, view.data, page);
    while (more === true) more = runRead(view.engine, view.data, page);
    if (more === false) {
      deliver();
      return undefined;
    }
    view.retain();
    return this.#lookOn(view, more, page, deliver);
  }

  async #lookOn(
    view: RegionSnapshot,
    first: Promise<boolean>,
    page: () => boolean,
    deliver: () => void,
  ): Promise<void> {
    try {
      for (let more = await first; more;) more = await runRead(view.engine, view.data, page);
      deliver();
    } finally {
      view.release();
    }
  }

  /** `index` is that of the rows' raft entry. It is 0 for a gap, which no initial scan covers. */
  #deliver(index: number, txnRows: readonly ChangeRow[], rawRows: readonly ChangeRow[]): void {
    this.options.changesDelivered();
    const [txnOrder, rawOrder] = [this.#keyOrderOf(txnRows), this.#keyOrderOf(rawRows)];
    for (const subscription of [...this.subscriptions]) {
      const { state, fromIndex, options } = subscription;
      if (state === 'ended') this.remove(subscription);
      if ((index > 0 && index <= fromIndex) || (state !== 'scanning' && state !== 'live')) continue;
      const rows =
        options.kind === 'txn' ? subscription.select(txnRows, txnOrder) : subscription.select(rawRows, rawOrder);
      if (rows.length > 0 && !options.output.rows(subscription, index, rows)) {
        subscription.end({ congested: { regionId: options.regionId } });
        this.remove(subscription);
      }
    }
  }

  /** Sorts the rows of a large entry once, so that each of many subscriptions need not test them all. */
  #keyOrderOf(rows: readonly ChangeRow[]): number[] | undefined {
    if (Math.min(rows.length, this.subscriptions.size) < SORTED_FROM) return undefined;
    // A gap or a range deletion has no single key.
    if (rows.some(({ opType, startTs }) => opType === 0 && startTs === 0n)) return undefined;
    return [...rows.keys()].sort((a, b) => compareBytes((rows[a] as ChangeRow).key, (rows[b] as ChangeRow).key));
  }

  #settled(ts: bigint, rawTs: bigint): void {
    assert(this.#changes !== undefined && !this.#reading, 'a resolved timestamp waits for all earlier changes');
    if (this.#locks.needsCheck) this.#checkLocks().catch((error: unknown) => this.abort(error));
    const regionTs = earlierTs(ts, this.#locks.oldest() ?? ts);
    const txnTsOf = ({ part }: Subscription): bigint =>
      part === undefined || regionTs === ts ? regionTs : earlierTs(ts, this.#locks.oldest(part) ?? ts);
    for (const subscription of this.subscriptions) {
      if (subscription.state === 'ended') this.remove(subscription);
      if (subscription.state !== 'live') continue;
      subscription.resolve(subscription.options.kind === 'txn' ? txnTsOf(subscription) : rawTs);
    }
  }
}

/** Returns the number of bytes that the row has gained. */
function look(reader: mvcc.MvccReader, { row, dataKey, oldValueTs, needsValue }: Lookup): number {
  if (needsValue) row.value = reader.loadLongValue(dataKey, row.startTs);
  row.oldValue = reader.get(dataKey, oldValueTs, oldValueTs);
  return (row.oldValue?.length ?? 0) + (needsValue ? (row.value?.length ?? 0) : 0);
}

/**
 * What is written to one region, on its way to those who follow it. The difficulty is the hand-over from what was there to what comes:
 *
 *   log     ... 41   42   43   44   45   46 ...
 *                    |snapshot
 *   scan    [ all up to 42, in key order ........................ ] INITIALIZED
 *   live         -   -    43   44   45   46 ...
 *
 * In one turn of the store the region is asked for a snapshot and this listener is attached, so that every entry is on exactly one side: in
 * the snapshot, or behind `Subscription.fromIndex`. Both go out side by side, nothing is kept back: a COMMIT may arrive before the scan tells
 * of its PREWRITE, and subscribers match the two when INITIALIZED has come. Timestamps are settled only after that.
 *
 * Entries wait here while something must be read first: the locks that the region had (once), and values that were replaced. Their order, and
 * that of timestamps between them, is kept. When more than `queueBytesMax` waits, the feed ends as congested, and subscribers come back.
 */
import { must } from '@tessera/base';
import type { RawApi } from '@tessera/codec';
import { runRead } from '@tessera/engine';
import type { ErrorInit } from '@tessera/proto/cdcpb';
import type { Region } from '@tessera/proto/metapb';
import type { ChangeListener } from '@tessera/raftstore';
import { mvcc, type RegionRefusal, type RegionSnapshot } from '@tessera/storage';
import { isolate } from '../raft/isolation.ts';
import type { DataRange, DeletedRange } from '../range-deletion/range-deleter.ts';
import { type ChangeRow, gapRow } from './change-row.ts';
import { readRawChanges } from './raw-changes.ts';
import type { Subscription } from './subscription.ts';
import { LockTable, type Lookup, TxnChanges } from './txn-changes.ts';

export interface RegionFeedOptions {
  readonly region: Region;
  readonly api: RawApi;
  readonly queueBytesMax: number;
  /** Runs later, outside of the turn in which the store applies. */
  defer(task: () => void): void;
  /** What the region holds now. */
  snapshot(): RegionSnapshot | RegionRefusal;
  /** Subscribers have got changes, and wait for a timestamp behind them. */
  told(): void;
  /** Nobody follows it any more, or it cannot go on: it hears nothing from now on. */
  ended(feed: RegionFeed): void;
  /** Called with the exception that ends the feed. */
  failed(error: unknown): void;
}

type Item =
  | { readonly kind: 'entry'; readonly index: number; readonly operations: Uint8Array }
  | { readonly kind: 'gap'; readonly start: Uint8Array; readonly end: Uint8Array }
  | { readonly kind: 'destroyed'; readonly range: DataRange }
  | { readonly kind: 'settled'; readonly ts: bigint; readonly rawTs: bigint | undefined };

/** Rows whose replaced values are read in one go. */
const LOOKUPS_A_PAGE = 64;
const ITEM_BYTES = 64;

export class RegionFeed implements ChangeListener {
  readonly options: RegionFeedOptions;
  readonly regionId: number;
  /** As it is followed. */
  region: Region;
  readonly subscriptions = new Set<Subscription>();
  /** It can be followed by transactions too. */
  knowsLocks = true;
  #changes: TxnChanges | undefined;
  #queue: Item[] = [];
  #queueBytes = 0;
  #due = false;
  #reading = false;
  #ended = false;
  #newestRaw = 0n;

  constructor(options: RegionFeedOptions) {
    this.options = options;
    this.region = options.region;
    this.regionId = options.region.id;
  }

  /** Bytes of entries that wait, and of known locks. */
  get pendingBytes(): number {
    return this.#queueBytes + (this.#changes?.locks.sizeBytes ?? 0);
  }

  /** It knows the region's locks, so that timestamps can be settled. */
  get ready(): boolean {
    return this.#changes !== undefined;
  }

  /** Nothing waits for a read, so that what other regions tell can not overtake it; and nobody needs the locks. */
  get followsOnlyRaw(): boolean {
    if (!this.ready || this.#reading) return false;
    for (const { options } of this.subscriptions) if (options.kind !== 'live-raw') return false;
    return true;
  }

  // HOT: every entry of the region.
  applied(index: number, operations: Uint8Array): void {
    if (this.#ended) return;
    this.#queueBytes += operations.length + ITEM_BYTES;
    if (this.#queueBytes > this.options.queueBytesMax) {
      this.end({ congested: { regionId: this.regionId } });
      return;
    }
    this.#add({ kind: 'entry', index, operations: operations.slice() });
  }

  /**
   * No change that is applied from now on has a timestamp at or below `ts`, but for those of transactions that hold locks; and no raw version
   * one at or below `rawTs`. Undefined: writes are under way, whose timestamps follow that of the newest version.
   */
  settle(ts: bigint, rawTs: bigint | undefined): void {
    if (!this.ready || this.#ended) return;
    // Nothing is before it, in most regions.
    if (this.#queue.length === 0 && !this.#reading) isolate(this, () => this.#settled(ts, rawTs ?? this.#newestRaw));
    else this.#add({ kind: 'settled', ts, rawTs });
  }

  /** Tables were loaded into a range of user keys. */
  missed(start: Uint8Array, end: Uint8Array): void {
    if (!this.#ended) this.#add({ kind: 'gap', start, end });
  }

  /** A range that overlaps the region has been deleted, or may have been. */
  rangeDeleted(range: DeletedRange): void {
    const { startKey, endKey, lower, upper, ts, isReplicated } = range;
    for (const subscription of this.subscriptions) {
      if (subscription.options.kind !== 'live-raw') subscription.rangeDeleted(startKey, endKey, ts);
      // Raw keys of API V1 are not encoded. Their subscribers see replicated deletions in the raft entry.
      else if (!isReplicated) subscription.rangeDeleted(lower.subarray(1), upper.subarray(1), ts);
    }
    if (!isReplicated && !this.#ended) this.#add({ kind: 'destroyed', range });
    this.options.told();
  }

  /** Subscribers register again from their last resolved timestamp, and the scan finds whatever was missed here. */
  abort(error: unknown): void {
    this.options.failed(error);
    this.end({ regionNotFound: { regionId: this.regionId } });
  }

  /** The locks of the snapshot from which the first subscription begins; undefined: nobody will follow transactions. */
  begin(locks: LockTable | undefined): void {
    if (this.#ended) return;
    this.knowsLocks = locks !== undefined;
    this.#changes = new TxnChanges(locks ?? new LockTable());
    this.#run();
  }

  /** Whoever follows the region hears `error`, later when the store is at work. */
  end(error: ErrorInit | (() => ErrorInit)): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#queue = [];
    this.#queueBytes = 0;
    this.options.ended(this);
    this.options.defer(() => {
      const told = typeof error === 'function' ? error() : error;
      // Those that came with a split know another region.
      const moved = { epochNotMatch: {} };
      for (const one of [...this.subscriptions]) one.end(one.options.regionId === this.regionId ? told : moved);
    });
  }

  remove(subscription: Subscription): void {
    this.subscriptions.delete(subscription);
    if (this.subscriptions.size > 0 || this.#ended) return;
    this.#ended = true;
    this.#queue = [];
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
      else if (item.kind === 'destroyed') this.#changes.locks.deleteRange(item.range.lower, item.range.upper);
      else if (item.kind === 'gap') {
        const rows = [gapRow(item.start, item.end)];
        this.#deliver(Number.POSITIVE_INFINITY, rows, rows);
      } else {
        this.#queueBytes -= item.operations.length + ITEM_BYTES;
        if (!this.#entry(item.index, item.operations, this.#changes)) break;
      }
    }
    if (!this.#ended) queue.splice(0, done);
  }

  /** False: something must be read first, and the entry goes out when that is there. */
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
    const deliver = (): void => this.#deliver(index, txnRows, rawRows);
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

  /** Fills in what the rows miss, then runs `deliver` while that is valid. Undefined: all of it was in memory, and that is done. */
  #look(lookups: readonly Lookup[], deliver: () => void): Promise<void> | undefined {
    const view = this.options.snapshot();
    if (view.kind === 'refused') return Promise.reject(new Error(view.error.message));
    let at = 0;
    /** Goes on where it was when it runs again. True: there is more. */
    const page = (): boolean => {
      using reader = new mvcc.MvccReader(view.data);
      for (const end = Math.min(lookups.length, at + LOOKUPS_A_PAGE); at < end; at++) {
        look(reader, must(lookups[at], 'a lookup'));
      }
      return at < lookups.length;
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
      for (let more = await first; more; ) more = await runRead(view.engine, view.data, page);
      if (!this.#ended) deliver();
    } finally {
      view.release();
    }
  }

  #deliver(index: number, txnRows: readonly ChangeRow[], rawRows: readonly ChangeRow[]): void {
    this.options.told();
    for (const subscription of [...this.subscriptions]) {
      const { state, fromIndex, options } = subscription;
      if (state === 'ended') this.remove(subscription);
      if (index <= fromIndex || (state !== 'scanning' && state !== 'live')) continue;
      const rows = (options.kind === 'txn' ? txnRows : rawRows).filter((row) => subscription.wants(row));
      if (rows.length > 0 && !options.output.rows(subscription, index, rows)) {
        subscription.end({ congested: { regionId: options.regionId } });
        this.remove(subscription);
      }
    }
  }

  #settled(ts: bigint, rawTs: bigint): void {
    const oldest = this.#changes?.locks.oldest();
    const txnTs = oldest !== undefined && oldest < ts ? oldest : ts;
    for (const subscription of this.subscriptions) {
      if (subscription.state === 'ended') this.remove(subscription);
      if (subscription.state !== 'live') continue;
      subscription.resolve(subscription.options.kind === 'txn' ? txnTs : rawTs);
    }
  }
}

function look(reader: mvcc.MvccReader, { row, dataKey, oldValueTs, needsValue }: Lookup): void {
  if (needsValue) row.value = reader.loadLongValue(dataKey, row.startTs);
  row.oldValue = reader.get(dataKey, oldValueTs, oldValueTs);
}

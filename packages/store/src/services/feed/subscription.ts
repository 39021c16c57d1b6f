/** One subscriber's subscription to one region: which rows it wants, and how far it has advanced. */
import {
  assert,
  compareBytes,
  EMPTY_BYTES,
  endsNoLater,
  isBeforeEnd,
  type KeyRange,
  partitionPoint,
} from '@tessera/base';
import { decodeBound } from '@tessera/codec';
import type { ErrorInit } from '@tessera/proto/cdcpb';
import type { Region } from '@tessera/proto/metapb';
import { type ChangeRow, GAP, gapRow, isWantedSource } from './change-row.ts';

/** `live-raw` is for raw keys of API V1, which have no history. */
export type FeedKind = 'txn' | 'raw' | 'live-raw';

/** The destination of a subscription's events. */
export interface FeedOutput {
  /** Returns false, and drops the rows, if the buffer is full. */
  rows(subscription: Subscription, index: number, rows: readonly ChangeRow[]): boolean;
  resolved(subscription: Subscription, ts: bigint): void;
  error(subscription: Subscription, error: ErrorInit): void;
  /** Called when the subscription has ended. */
  forget(subscription: Subscription): void;
}

export interface SubscriptionOptions {
  readonly output: FeedOutput;
  readonly regionId: number;
  readonly requestId: number;
  readonly kind: FeedKind;
  readonly checkpointTs: bigint;
  readonly regionVersion: number;
  /** The subscribed range, in region keys. An empty bound is unbounded. */
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
  readonly filterLoop: boolean;
  readonly oldValues: boolean;
  /** Whether the subscriber understands {@link gapRow}. */
  readonly supportsGapEvents: boolean;
}

export class Subscription {
  readonly options: SubscriptionOptions;
  /**
   * The lifecycle of the subscription:
   *
   *   waiting    is queued for its initial scan, and receives nothing
   *   scanning   receives the entries after `fromIndex`, and the scanned changes up to it
   *   live       has completed its scan, and also receives resolved timestamps
   */
  state: 'waiting' | 'scanning' | 'live' | 'ended' = 'waiting';
  /** The entries up to this index are in the snapshot of the initial scan. */
  fromIndex = 0;
  resolvedTs = 0n;
  /** The subscribed range, in the form of the rows' keys. */
  readonly #start: Uint8Array;
  readonly #end: Uint8Array;
  /** Whether the subscribed range covers the whole region. */
  #isWhole = false;
  /** Each gap row waits until the resolved timestamp reaches its `commitTs`. */
  #gaps: ChangeRow[] = [];

  constructor(options: SubscriptionOptions) {
    this.options = options;
    const decode = options.kind === 'live-raw' ? (key: Uint8Array) => key : decodeBound;
    this.#start = decode(options.startKey);
    this.#end = decode(options.endKey);
  }

  get ended(): boolean {
    return this.state === 'ended';
  }

  /** The subscribed range in region keys, or undefined if it covers the whole region. It is always the same object. */
  get part(): KeyRange | undefined {
    return this.#isWhole ? undefined : this.options;
  }

  begin(region: Region, fromIndex: number): void {
    const { startKey, endKey } = this.options;
    assert(this.state === 'waiting', 'a subscription begins once');
    this.state = 'scanning';
    this.fromIndex = fromIndex;
    const coversEnd = endsNoLater(region.endKey, endKey);
    this.#isWhole = compareBytes(startKey, region.startKey) <= 0 && coversEnd;
  }

  wants(row: ChangeRow): boolean {
    if (!isWantedSource(row.txnSource, this.options.filterLoop)) return false;
    if (row.type === GAP && !this.options.supportsGapEvents) return false;
    if (this.#isRange(row)) return this.#meets(row.key, row.value ?? EMPTY_BYTES);
    if (this.#isWhole) return true;
    return compareBytes(row.key, this.#start) >= 0 && isBeforeEnd(row.key, this.#end);
  }

  #isRange(row: ChangeRow): boolean {
    return row.type === GAP || (row.opType === 0 && this.options.kind === 'live-raw');
  }

  /** Returns the wanted rows in their order. `byKey` has their indexes sorted by key, if none of them is a range. */
  select(rows: readonly ChangeRow[], byKey: readonly number[] | undefined): ChangeRow[] {
    if (byKey === undefined || this.#isWhole) return rows.filter((row) => this.wants(row));
    const rowAt = (at: number): ChangeRow => rows[byKey[at] as number] as ChangeRow;
    const from = partitionPoint(byKey.length, (at) => compareBytes(rowAt(at).key, this.#start) < 0);
    const to = partitionPoint(byKey.length, (at) => isBeforeEnd(rowAt(at).key, this.#end));
    const inRange = byKey.slice(from, to).sort((a, b) => a - b);
    return inRange.map((index) => rows[index] as ChangeRow).filter((row) => this.wants(row));
  }

  /** Reports a gap after all changes up to `ts`, so that no version that a range deletion has destroyed can follow it. */
  addGap(start: Uint8Array, end: Uint8Array, ts: bigint, isUnproven = false): void {
    let delivered = this.options.checkpointTs;
    if (this.resolvedTs > delivered) delivered = this.resolvedTs;
    const row = gapRow(start, end, ts > delivered ? ts : delivered + 1n, isUnproven);
    if (this.wants(row)) this.#gaps.push(row);
  }

  /** Sends the resolved timestamp, after the gaps that it passes. */
  resolve(ts: bigint): void {
    assert(this.state === 'live', 'a subscription is resolved only after its initial scan');
    const { output, regionId } = this.options;
    if (ts > this.resolvedTs) this.resolvedTs = ts;
    if (this.#gaps.length > 0) {
      const due = this.#gaps.filter(({ commitTs }) => commitTs <= this.resolvedTs);
      this.#gaps = this.#gaps.filter(({ commitTs }) => commitTs > this.resolvedTs);
      if (due.length > 0 && !output.rows(this, 0, due)) {
        this.end({ congested: { regionId } });
        return;
      }
    }
    if (this.resolvedTs > 0n) output.resolved(this, this.resolvedTs);
  }

  #meets(start: Uint8Array, end: Uint8Array): boolean {
    return isBeforeEnd(start, this.#end) && isBeforeEnd(this.#start, end);
  }

  /** Releases the subscription, and sends `error` to the subscriber if there is one. */
  end(error?: ErrorInit): void {
    if (this.state === 'ended') return;
    this.state = 'ended';
    const { output } = this.options;
    output.forget(this);
    if (error !== undefined) output.error(this, error);
  }
}

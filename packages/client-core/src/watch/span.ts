/**
 * The part of a watched range that is located in one region. It assembles changes from the rows that the leader sends:
 *
 *   before INITIALIZED   scanned and live rows in any order; a COMMIT waits for the PREWRITE that has its value
 *   after INITIALIZED    prewrites followed by their commits, in order for each key
 *   resolved timestamp   every change up to it has arrived
 *
 * When the subscription is lost, the next one starts at the last resolved timestamp and receives later changes again.
 */
import { EMPTY_BYTES, fromLatin1, isBeforeEnd, latin1 } from '@tessera/base';
import * as cdcpb from '@tessera/proto/cdcpb';
import type { KeySpace } from '../common/key-space.ts';
import type { ValueSlab } from '../common/value-slab.ts';
import { CHANGE_BYTES, type Found, type RawChange } from './change.ts';

const { UNKNOWN, PREWRITE, COMMIT, ROLLBACK, COMMITTED, INITIALIZED } = cdcpb.Event_LogType;
const { PUT, DELETE } = cdcpb.Event_Row_OpType;

/** The state that all spans of a watch share. */
export interface SpanHost {
  readonly keys: KeySpace;
  readonly slab: ValueSlab;
  /**
   * If true, changes are delivered immediately, in order for each key. Otherwise the watch takes them in commit order.
   */
  readonly atOnce: boolean;
  /** Whether the application asked for previous values. TiKV sends them regardless of the request. */
  readonly previous: boolean;
  /** Whether to drop a gap that says only that PD has lost its records. Its `generation` is not 0. */
  readonly skipsUnprovenGaps: boolean;
  /** The number of bytes buffered in all spans. */
  waitingBytes: number;
  found(changes: readonly Found[]): void;
  /** Called when the initial scan of the span is complete. */
  initialized(span: Span): void;
}

interface Prewrite {
  readonly startTs: bigint;
  readonly value: Uint8Array;
  readonly previous: Uint8Array;
  readonly generation: number;
}

export class Span {
  readonly start: string;
  /** The exclusive end as a region key. An empty end is unbounded. */
  end: string;
  /** Every change up to this timestamp has arrived, or was delivered earlier. */
  resolvedTs: bigint;
  initialized = false;
  readonly #host: SpanHost;
  #changes: Found[] = [];
  #prewrites = new Map<string, Prewrite>();
  #early: cdcpb.Event_Row[] = [];
  /** For each key, the newest change that was delivered ahead of the resolved timestamp. */
  #left = new Map<string, bigint>();
  /** Ranges whose changes had been delivered up to a later timestamp than the span's when spans were joined. */
  #ahead: { readonly start: string; readonly end: string; readonly ts: bigint }[] = [];
  #bytes = 0;
  /** Gaps wait for a resolved timestamp, so that no older change can follow them. */
  #gaps: { readonly start: Uint8Array; readonly end: Uint8Array; readonly ts: bigint }[] = [];

  constructor(host: SpanHost, start: string, end: string, resolvedTs: bigint) {
    this.#host = host;
    this.start = start;
    this.end = end;
    this.resolvedTs = resolvedTs;
  }

  /** Discards the unresolved changes after the subscription was lost. The next subscription receives them again. */
  reset(): void {
    this.initialized = false;
    this.#prewrites.clear();
    this.#early = [];
    this.#keepOnly(this.#changes.filter(({ commitTs }) => commitTs <= this.resolvedTs));
  }

  #keepOnly(changes: Found[]): void {
    this.#changes = changes;
    this.#take(changes.reduce((sum, { sizeBytes }) => sum + sizeBytes, -this.#bytes));
  }

  /** Joins the adjacent span `next` to this one. Neither has a subscription. */
  absorb(next: Span): void {
    if (this.#host.atOnce) {
      const { start, end, resolvedTs: ts } = this.resolvedTs > next.resolvedTs ? this : next;
      this.#ahead.push(...next.#ahead, { start, end, ts });
    }
    this.end = next.end;
    if (next.resolvedTs < this.resolvedTs) this.resolvedTs = next.resolvedTs;
    const changes = [...this.#changes, ...next.#changes];
    next.#keepOnly([]);
    this.#keepOnly(changes.filter(({ commitTs }) => commitTs <= this.resolvedTs));
    for (const [key, ts] of next.#left) this.#left.set(key, ts);
    this.#gaps.push(...next.#gaps);
  }

  /** Splits off and returns the part from `border` on. Neither part has a subscription. */
  cut(border: string): Span {
    const rest = new Span(this.#host, border, this.end, this.resolvedTs);
    for (const [key, ts] of this.#left) rest.#left.set(key, ts);
    rest.#gaps.push(...this.#gaps);
    rest.#ahead.push(...this.#ahead);
    this.end = border;
    const { keys } = this.#host;
    const isHere = ({ key }: Found): boolean => keys.regionKey(fromLatin1(key)) < border;
    rest.#keepOnly(this.#changes.filter((found) => !isHere(found)));
    this.#keepOnly(this.#changes.filter(isHere));
    return rest;
  }

  rows(rows: readonly cdcpb.Event_Row[]): void {
    for (const row of rows) {
      switch (row.type) {
        case COMMITTED:
          this.#change(row, row.value, this.#previousOf(row));
          break;
        case PREWRITE:
          this.#prewrite(row);
          break;
        case COMMIT:
          this.#commit(row);
          break;
        case ROLLBACK:
          if (this.initialized) this.#forget(idOf(row));
          else this.#keep(row);
          break;
        case INITIALIZED:
          this.#initialize();
          break;
        case UNKNOWN:
          if (row.generation !== 0 && this.#host.skipsUnprovenGaps) break;
          this.#gaps.push({ start: row.key.slice(), end: row.value.slice(), ts: row.commitTs });
          break;
        default:
      }
    }
    if (this.#host.atOnce && this.initialized) this.#leave();
  }

  /** Yields the start timestamp of each lock that the store has reported and that is not yet committed or rolled back. */
  *lockTimestamps(): Generator<bigint> {
    for (const { startTs } of this.#prewrites.values()) yield startTs;
  }

  /** Applies a resolved timestamp, and returns whether the span has advanced. */
  settled(ts: bigint): boolean {
    if (!this.initialized || ts <= this.resolvedTs) return false;
    const before = this.resolvedTs;
    this.resolvedTs = ts;
    if (this.#gaps.length > 0) this.#reportGaps(before);
    for (const [key, left] of this.#left) if (left <= ts) this.#left.delete(key);
    if (this.#ahead.length > 0) this.#ahead = this.#ahead.filter((part) => part.ts > ts);
    return true;
  }

  #reportGaps(resolvedBefore: bigint): void {
    const { keys, atOnce } = this.#host;
    const gaps: Found[] = [];
    for (const gap of this.#gaps.splice(0)) {
      const { start, end, ts } = gap;
      // Stores batch resolved timestamps, so a lower one than the gap's can arrive first.
      if (ts > this.resolvedTs) {
        this.#gaps.push(gap);
        continue;
      }
      const [first, last] = this.#clip(start, end);
      // The gap belongs to a neighbour, because spans can be split while gaps wait.
      if (!isBeforeEnd(first, last)) continue;
      const change = { kind: 'gap', start: keys.userKey(first), end: keys.userKey(last) } as const;
      // A range deletion keeps its own timestamp, so that a watch that resumes from an earlier token receives it again.
      const commitTs = ts > resolvedBefore ? ts : this.resolvedTs;
      gaps.push({ change, commitTs, key: latin1(first), sizeBytes: CHANGE_BYTES });
    }
    if (gaps.length === 0) return;
    if (atOnce) this.#host.found(gaps);
    else {
      this.#changes.push(...gaps);
      this.#take(gaps.length * CHANGE_BYTES);
    }
  }

  /**
   * Limits a range of store keys to this span. Spans that share a region all receive its range events, each in order
   * only with its own keys.
   */
  #clip(start: Uint8Array, end: Uint8Array): [start: Uint8Array, end: Uint8Array] {
    const { keys } = this.#host;
    const isBeyond = end.length === 0 || (this.end !== '' && keys.regionKey(end) > this.end);
    return [
      keys.regionKey(start) < this.start ? keys.startOf(this.start) : start,
      isBeyond ? keys.endOf(this.end) : end,
    ];
  }

  /** Removes and returns the changes up to `ts`, unsorted. */
  takeUpTo(ts: bigint): Found[] {
    const taken = this.#changes.filter(({ commitTs }) => commitTs <= ts);
    if (taken.length === 0) return taken;
    this.#changes = this.#changes.filter(({ commitTs }) => commitTs > ts);
    this.#take(-taken.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
    return taken;
  }

  #take(bytes: number): void {
    this.#bytes += bytes;
    this.#host.waitingBytes += bytes;
  }

  #prewrite(row: cdcpb.Event_Row): void {
    const id = idOf(row);
    const known = this.#prewrites.get(id);
    // A PREWRITE that only renews the lock has no value.
    if (known !== undefined && (row.value.length === 0 || row.generation < known.generation)) return;
    this.#forget(id);
    const { slab } = this.#host;
    const prewrite = {
      startTs: row.startTs,
      value: slab.copy(row.value),
      previous: slab.copy(this.#previousOf(row)),
      generation: row.generation,
    };
    this.#prewrites.set(id, prewrite);
    this.#take(bytesOf(id, prewrite));
  }

  #previousOf({ oldValue }: cdcpb.Event_Row): Uint8Array {
    return this.#host.previous ? oldValue : EMPTY_BYTES;
  }

  #forget(id: string): void {
    const known = this.#prewrites.get(id);
    if (known === undefined) return;
    this.#prewrites.delete(id);
    this.#take(-bytesOf(id, known));
  }

  #commit(row: cdcpb.Event_Row): void {
    const id = idOf(row);
    const prewrite = this.#prewrites.get(id);
    // During the initial scan rows arrive in any order, so a later PREWRITE may still bring the value.
    if (prewrite === undefined || (!this.initialized && (prewrite.value.length === 0 || prewrite.generation > 0))) {
      if (!this.initialized) this.#keep(row);
      return;
    }
    this.#change(row, row.value.length > 0 ? row.value : prewrite.value, prewrite.previous);
    this.#forget(id);
  }

  /** Keeps a row until the initial scan is complete. */
  #keep(row: cdcpb.Event_Row): void {
    this.#early.push(row);
    this.#take(row.key.length + CHANGE_BYTES);
  }

  #initialize(): void {
    this.initialized = true;
    const early = this.#early;
    this.#early = [];
    // A COMMIT that still has no PREWRITE was also sent as COMMITTED by the scan.
    for (const row of early) {
      this.#take(-row.key.length - CHANGE_BYTES);
      if (row.type === COMMIT) this.#commit(row);
      else this.#forget(idOf(row));
    }
    this.#host.initialized(this);
  }

  #change(row: cdcpb.Event_Row, value: Uint8Array, previous: Uint8Array): void {
    const { commitTs } = row;
    const { keys, slab } = this.#host;
    if (commitTs !== 0n && commitTs <= this.resolvedTs) return;
    const key = latin1(row.key);
    if (commitTs !== 0n && ((this.#left.get(key) ?? -1n) >= commitTs || this.#hasLeft(row))) return;
    let change: RawChange;
    const userKey = slab.copy(keys.userKey(row.key));
    const more = previous.length === 0 ? {} : { previous: slab.copy(previous) };
    if (row.opType === PUT) change = { kind: 'put', key: userKey, value: slab.copy(value), ...more, commitTs };
    else if (row.opType === DELETE) change = { kind: 'delete', key: userKey, ...more, commitTs };
    else {
      const [start, end] = this.#clip(userKey, slab.copy(value));
      change = { kind: 'deleteRange', start, end };
    }
    const sizeBytes = 2 * key.length + value.length + previous.length + CHANGE_BYTES;
    this.#changes.push({ change, commitTs, key, sizeBytes });
    this.#take(sizeBytes);
  }

  #hasLeft({ key, commitTs }: cdcpb.Event_Row): boolean {
    if (this.#ahead.length === 0) return false;
    const at = this.#host.keys.regionKey(key);
    return this.#ahead.some(({ start, end, ts }) => commitTs <= ts && at >= start && (end === '' || at < end));
  }

  #leave(): void {
    const changes = this.#changes;
    if (changes.length === 0) return;
    this.#changes = [];
    this.#take(-changes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
    // The sort is stable, so changes without timestamps keep their order of arrival.
    changes.sort((a, b) => (a.commitTs < b.commitTs ? -1 : a.commitTs > b.commitTs ? 1 : 0));
    for (const { key, commitTs } of changes) if (commitTs !== 0n) this.#left.set(key, commitTs);
    this.#host.found(changes);
  }
}

const idOf = ({ key, startTs }: cdcpb.Event_Row): string => `${startTs}/${latin1(key)}`;
const bytesOf = (id: string, { value, previous }: Prewrite): number =>
  id.length + value.length + previous.length + CHANGE_BYTES;

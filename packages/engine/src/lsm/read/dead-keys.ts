/**
 * Tracks the dead keys that an iterator skips on the way to the next row. A dead key is one that is deleted or was
 * written after the snapshot.
 *
 * A read that misses a block restarts from the beginning after the load. The snapshot remembers the ranges that were
 * found empty, so that the retry skips them. Large ranges are also shared with other snapshots (`gaps.ts`). An iterator
 * that skips very many dead keys periodically throws a miss in order to yield to the event loop.
 */
import { latin1 } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { Gap, Gaps } from '../common/gaps.ts';

/** `[first, end)` contains no row, except for entries newer than `sequence`. */
export interface DeadRange {
  readonly first: string;
  readonly end: string;
  readonly sequence: number;
}

interface OwnRange extends DeadRange {
  readonly cf: ColumnFamily;
}

/** The iterator saves one in this many keys as a string, so a retry skips fewer than this many keys again. */
const KEEP_EVERY = 64; // DRAWN: 2
/** Keys skipped between two yields, which takes a few tenths of a millisecond. */
export const PAUSE_EVERY = 1024; // DRAWN: 64
/** One operation rarely iterates over more ranges than this at once. */
const RANGES_MAX = 32; // DRAWN: 2

/** The dead ranges of one snapshot. Entries newer than the snapshot are irrelevant to them. */
export class DeadRanges {
  #ranges: OwnRange[] = [];

  find(cf: ColumnFamily, key: string): DeadRange | undefined {
    return this.#ranges.find((range) => range.cf === cf && range.first <= key && key < range.end);
  }

  /** Adds a range and merges it with the ranges that it touches. */
  add(cf: ColumnFamily, from: string, to: string): void {
    let first = from;
    let end = to;
    const others = this.#ranges.filter((range) => {
      if (range.cf !== cf || range.end < from || range.first > to) return true;
      if (range.first < first) first = range.first;
      if (range.end > end) end = range.end;
      return false;
    });
    this.#ranges = [...others.slice(-RANGES_MAX), { cf, first, end, sequence: SEQUENCE_MAX }];
  }
}

export interface DeadKeysOwner {
  readonly sequence: number;
  readonly dead: DeadRanges;
  readonly gaps: Gaps;
  readonly versionGaps: Gaps;
  /** Throws a miss whose load only yields to the event loop. */
  pause(): never;
}

/** The dead keys skipped by one move of an iterator, in either direction. */
export class DeadKeys {
  readonly #owner: DeadKeysOwner;
  readonly #cf: ColumnFamily;
  readonly #every: number;
  #count = 0;
  /**
   * The first and the latest recorded key of the move. Both have been skipped, except for `#last` if `#open` is set.
   */
  #first: string | undefined;
  #last = '';
  #open = false;
  /** The range that the iterator has just jumped over. The next key may be in another one. */
  #leapt: DeadRange | undefined;
  /** The oldest sequence number among the gaps that the move has jumped over. */
  #oldest = Number.POSITIVE_INFINITY;

  /**
   * Set while the iterator is in a version gap. Its keys exist but are invisible to this MVCC reader, so the skipped
   * range must not be recorded for other readers.
   */
  versionGap: Gap | undefined;

  constructor(owner: DeadKeysOwner, cf: ColumnFamily) {
    this.#owner = owner;
    this.#cf = cf;
    this.#every = Math.min(KEEP_EVERY, owner.gaps.keysMin);
  }

  /** Whether to publish the skipped range as a gap, because it is large or its existing gaps need renewal. */
  get shouldPublish(): boolean {
    const { gaps, sequence } = this.#owner;
    if (this.#first === undefined || this.versionGap !== undefined) return false;
    return this.#count >= gaps.keysMin || (this.#oldest < gaps.renewBefore && sequence >= gaps.renewBefore);
  }

  /**
   * Publishes the gap of a forward move that reached a row or its bound at `end`. Undefined means the end of the data.
   */
  publishTo(end: string | undefined): void {
    const first = this.#first as string;
    this.#publish(first, end ?? this.#leapt?.end ?? `${this.#last}\0`);
  }

  /** Publishes the gap of a backward move, which starts at `first`. */
  publishFrom(first: string): void {
    this.#publish(first, `${this.#first}\0`);
  }

  #publish(first: string, end: string): void {
    const { gaps, sequence } = this.#owner;
    if (first < end) gaps.add(this.#cf, { first, end, sequence });
  }

  /** Called when a move starts or finishes. */
  reset(): void {
    this.#count = 0;
    this.#first = undefined;
    this.#leapt = undefined;
    this.#oldest = Number.POSITIVE_INFINITY;
  }

  /**
   * Records a skipped key, and returns a known dead range that contains it, if any. With `open`, only one version was
   * skipped, and an older version may still be visible. May throw a miss, in which case the entry counts as skipped.
   */
  pass(bytes: Uint8Array, start: number, end: number, open = false): DeadRange | undefined {
    if (this.versionGap !== undefined) {
      if (++this.#count % PAUSE_EVERY === 0) this.#dropGap();
      return undefined;
    }
    const count = ++this.#count;
    // Concurrent writers leave isolated newer versions everywhere, which are not worth creating a string for.
    if ((count > 1 || open) && count % this.#every !== 0 && this.#leapt === undefined) return undefined;
    this.#last = latin1(bytes, start, end);
    this.#open = open;
    this.#first ??= this.#last;
    if (count % PAUSE_EVERY === 0 && this.#hasProgress()) {
      this.keep();
      this.#owner.pause();
    }
    return this.#find();
  }

  /** The number of dead keys that may be skipped without calling {@link pass}. */
  get quiet(): number {
    return this.#first === undefined || this.versionGap !== undefined || this.#leapt !== undefined
      ? 0
      : this.#every - 1 - (this.#count % this.#every);
  }

  passMany(keys: number): void {
    this.#count += keys;
  }

  /** Saves the progress of an interrupted move. */
  keep(): void {
    if (this.#count < this.#every) return;
    if (this.versionGap !== undefined) {
      this.#owner.versionGaps.remove(this.#cf, this.versionGap);
      return;
    }
    const range = this.#passed();
    if (range === undefined) return;
    this.#owner.dead.add(this.#cf, range.first, range.end);
    if (this.shouldPublish) this.#publish(range.first, range.end);
  }

  /**
   * Whether a retry would get further than this move did. Progress is saved in whole keys, so a pause among the newer
   * versions of one key would otherwise repeat forever.
   */
  #hasProgress(): boolean {
    const range = this.#passed();
    if (range === undefined) return false;
    const known = this.#owner.dead.find(this.#cf, range.first);
    return known === undefined || known.end < range.end;
  }

  /** Drops a version gap that contains too many newer entries. Without the gap, the reader can save its progress. */
  #dropGap(): never {
    this.#owner.versionGaps.remove(this.#cf, this.versionGap as Gap);
    this.#owner.pause();
  }

  #find(): DeadRange | undefined {
    const { dead, gaps, sequence } = this.#owner;
    const found = dead.find(this.#cf, this.#last) ?? gaps.find(this.#cf, this.#last, sequence);
    // Entries newer than a gap are skipped one by one, so finding the same gap again does not move the iterator.
    const leaps = found !== undefined && found !== this.#leapt;
    this.#leapt = leaps ? found : undefined;
    if (!leaps) return undefined;
    this.#oldest = Math.min(this.#oldest, found.sequence);
    return found;
  }

  #passed(): { readonly first: string; readonly end: string } | undefined {
    const first = this.#first;
    const last = this.#last;
    if (first === undefined) return undefined;
    if (first > last) return { first: this.#open ? `${last}\0` : last, end: `${first}\0` };
    if (first === last && this.#open) return undefined;
    return { first, end: this.#open ? last : `${last}\0` };
  }
}

/**
 * An iterator whose bounds overlap lost ranges. It iterates over the intact range that contains the key of the last
 * seek, and fails when a move would enter or cross a lost range. A scan that ends earlier therefore succeeds.
 */
import { fromLatin1, latin1, must } from '@tessera/base';
import type { EngineIterator, IteratorOptions, LostRange, RowBatch } from '../../kv-engine.ts';

export interface GuardedSource {
  /** Creates an iterator that ignores lost ranges. */
  open(bounds: IteratorOptions): EngineIterator;
  fail(range: LostRange): never;
}

export class GuardedIterator implements EngineIterator {
  readonly #source: GuardedSource;
  /** The lost ranges that overlap the bounds, in key order. */
  readonly #lost: readonly LostRange[];
  readonly #lower: string;
  readonly #upper: string | undefined;
  #inner: EngineIterator | undefined;
  /** The lost ranges on either side of the current intact range. */
  #before: LostRange | undefined;
  #after: LostRange | undefined;
  #isForward = true;
  #horizon: Uint8Array | undefined;

  constructor(source: GuardedSource, lost: readonly LostRange[], lower: string, upper: string | undefined) {
    this.#source = source;
    this.#lost = lost;
    this.#lower = lower;
    this.#upper = upper;
  }

  get valid(): boolean {
    return this.#inner?.valid === true;
  }

  get #current(): EngineIterator {
    return must(this.#inner, 'the iterator is positioned');
  }

  seekToFirst(): void {
    this.seek(fromLatin1(this.#lower));
  }

  seekToLast(): void {
    this.#enter(false, this.#lost.length).seekToLast();
    this.#checkEnd();
  }

  seek(key: Uint8Array): void {
    const text = latin1(key);
    const isPastBounds = this.#upper !== undefined && text >= this.#upper;
    const passed = isPastBounds ? this.#lost.length : this.#lost.filter(({ end }) => end <= text).length;
    this.#enter(true, passed).seek(key);
    this.#checkEnd();
  }

  seekForPrev(key: Uint8Array): void {
    const text = latin1(key);
    const passed = text < this.#lower ? 0 : this.#lost.filter(({ start }) => start <= text).length;
    // A key inside a lost range is below the intact range that follows it, so the seek finds nothing and fails.
    this.#enter(false, passed).seekForPrev(key);
    this.#checkEnd();
  }

  setHorizon(horizon: Uint8Array | undefined): void {
    this.#horizon = horizon;
    if (this.#inner === undefined) return;
    this.#inner.setHorizon(this.#clippedHorizon());
    this.#checkEnd();
  }

  next(): void {
    if (!this.#isForward) this.#horizon = undefined;
    this.#isForward = true;
    this.#current.next();
    this.#checkEnd();
  }

  prev(): void {
    if (this.#isForward) this.#horizon = undefined;
    this.#isForward = false;
    this.#current.prev();
    this.#checkEnd();
  }

  key(): Uint8Array {
    return this.#current.key();
  }

  value(): Uint8Array {
    return this.#current.value();
  }

  rows(wanted?: number, keysOnly?: boolean): RowBatch {
    return this.#current.rows(wanted, keysOnly);
  }

  nextRows(): void {
    this.#current.nextRows();
    this.#checkEnd();
  }

  [Symbol.dispose](): void {
    this.#inner?.[Symbol.dispose]();
  }

  /** Returns an iterator over the intact range that follows the first `passed` lost ranges. */
  #enter(isForward: boolean, passed: number): EngineIterator {
    this.#isForward = isForward;
    const [before, after] = [this.#lost[passed - 1], this.#lost[passed]];
    if (this.#inner !== undefined && before === this.#before && after === this.#after) return this.#inner;
    this.#before = before;
    this.#after = after;
    const upper = after?.start ?? this.#upper;
    this.#inner?.[Symbol.dispose]();
    this.#inner = this.#source.open({
      lower: fromLatin1(before?.end ?? this.#lower),
      upper: upper === undefined ? undefined : fromLatin1(upper),
    });
    this.#inner.setHorizon(this.#clippedHorizon());
    return this.#inner;
  }

  /** A horizon replaces the bound of the inner iterator, so it must not be outside the intact range. */
  #clippedHorizon(): Uint8Array | undefined {
    if (this.#horizon === undefined) return undefined;
    const text = latin1(this.#horizon);
    if (this.#after !== undefined && text > this.#after.start) return fromLatin1(this.#after.start);
    return this.#before !== undefined && text < this.#before.end ? fromLatin1(this.#before.end) : this.#horizon;
  }

  /** Fails if the move stopped at a lost range rather than at a bound or the horizon. */
  #checkEnd(): void {
    const edge = this.#isForward ? this.#after : this.#before;
    if (edge === undefined || this.#current.valid) return;
    const horizon = this.#horizon && latin1(this.#horizon);
    if (horizon !== undefined && (this.#isForward ? horizon <= edge.start : horizon >= edge.end)) return;
    this.#source.fail(edge);
  }
}

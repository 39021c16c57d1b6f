/** Buffers changes between a watch and its reader, with marks that record up to which timestamp they are complete. */
import { ClosedError } from '../common/errors.ts';
import type { Found, RawChange } from './change.ts';
import type { Place } from './token.ts';

type Waiting = PromiseWithResolvers<IteratorResult<RawChange, undefined>>;
type Item = Found | { readonly upTo: bigint };

export class ChangeQueue {
  #items: Item[] = [];
  #at = 0;
  #bytes = 0;
  readonly #waiting: Waiting[] = [];
  #end: { readonly error: unknown } | 'closed' | undefined;
  /** Whether anything has happened since the last `takeAll`, and the reader that waits for that. */
  #hasChanged = false;
  #onChanged: (() => void) | undefined;
  /** The position of the reader. */
  place: Place;
  /** Whether changes arrive in commit order, so that each one defines a position. */
  readonly #isOrdered: boolean;
  readonly #drained: () => void;

  constructor(place: Place, isOrdered: boolean, drained: () => void) {
    this.place = place;
    this.#isOrdered = isOrdered;
    this.#drained = drained;
  }

  get bytes(): number {
    return this.#bytes;
  }

  push(found: readonly Found[]): void {
    for (const one of found) {
      this.#items.push(one);
      this.#bytes += one.sizeBytes;
    }
    this.#serve();
  }

  /** Records that every change up to `ts` has been queued. */
  mark(ts: bigint): void {
    this.#items.push({ upTo: ts });
    this.#serve();
  }

  /** The error is thrown after the queued changes have been read. */
  fail(error: unknown): void {
    this.#end ??= { error };
    this.#serve();
  }

  close(): void {
    this.#end = 'closed';
    this.#items = [];
    this.#at = 0;
    this.#bytes = 0;
    this.#serve();
  }

  next(): Promise<IteratorResult<RawChange, undefined>> {
    const waiting: Waiting = Promise.withResolvers();
    this.#waiting.push(waiting);
    this.#serve();
    return waiting.promise;
  }

  /** Resolves when there are changes, a new position or an error that {@link takeAll} has not delivered. */
  changed(): Promise<void> {
    if (this.#hasChanged || this.#end !== undefined) return Promise.resolve();
    return new Promise((resolve) => (this.#onChanged = resolve));
  }

  /** Removes all queued changes. Throws if the watch has ended. */
  takeAll(): RawChange[] {
    if (this.#end !== undefined) throw this.#end === 'closed' ? new ClosedError() : this.#end.error;
    const changes: RawChange[] = [];
    for (let change = this.#take(); change !== undefined; change = this.#take()) changes.push(change);
    this.#hasChanged = this.#at < this.#items.length;
    return changes;
  }

  #serve(): void {
    this.#hasChanged = true;
    this.#onChanged?.();
    this.#onChanged = undefined;
    // The position advances over leading marks even if no reader is waiting.
    this.#skipMarks();
    for (let reader = this.#waiting[0]; reader !== undefined; reader = this.#waiting[0]) {
      const value = this.#take();
      if (value === undefined && this.#end === undefined) return;
      this.#waiting.shift();
      if (value !== undefined) reader.resolve({ done: false, value });
      else if (this.#end === 'closed') reader.resolve({ done: true, value: undefined });
      else {
        reader.reject(this.#end?.error);
        this.#end = 'closed';
      }
    }
  }

  #take(): RawChange | undefined {
    this.#skipMarks();
    const item = this.#items[this.#at] as Found | undefined;
    if (item === undefined) return undefined;
    this.#at++;
    this.#bytes -= item.sizeBytes;
    if (this.#isOrdered) this.place = { ts: item.commitTs, key: item.key };
    this.#skipMarks();
    this.#drained();
    return item.change;
  }

  #skipMarks(): void {
    for (let item = this.#items[this.#at]; item !== undefined && 'upTo' in item; item = this.#items[this.#at]) {
      this.#at++;
      // A watch without a start timestamp cannot be resumed, so it has no position.
      if (this.place.ts > 0n) this.place = { ts: item.upTo };
    }
    if (this.#at === this.#items.length || this.#at > 4096) {
      this.#items = this.#items.slice(this.#at);
      this.#at = 0;
    }
  }
}

// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** Range reads with cursors. A cursor is the last key that was returned, so it stays valid while entries change. */

import { compareBytes, type KeySpan, laterStart, successor } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client';
import { frozenView, holdHistory } from '@tessera/client/extension';
import {
  cursorOf,
  decodeValue,
  expiryOf,
  isLive,
  type Key,
  type KeyPart,
  type KeyPartInput,
  parseCursor,
  partsOf,
  type Reader,
} from '@tessera/kv-format';
import { ANY, COUNT, checkArity, checkOptions, FLAG, PREFIX, type Rules, show } from './options.ts';
import { Attempt, type Context, readTsOf, type Scope } from './scope.ts';

/** A key and its value. */
export interface Entry<T> {
  /** The key. In a collection, it does not include the collection's prefix. */
  readonly key: KeyPart[];
  readonly value: T;
  /** When the entry expires. It is absent if the entry has no TTL. */
  readonly expiresAt?: Date;
}

/** Options of `list`. The entries must satisfy all of `prefix`, `start` and `end`. */
export interface ListOptions {
  /** Lists the keys that start with these parts and have at least one more. Default: all keys. */
  readonly prefix?: readonly KeyPartInput[];
  /** The lowest key, inclusive. It is a whole key, not the part after `prefix`. */
  readonly start?: Key | undefined;
  /** The highest key, exclusive. It is a whole key, not the part after `prefix`. */
  readonly end?: Key | undefined;
  /** Lists in descending key order. */
  readonly reverse?: boolean | undefined;
  /** The maximum number of entries. Default: no limit. */
  readonly limit?: number | undefined;
  /** Continues after the page that returned this cursor. Pass the same other options as for that page. */
  readonly cursor?: string | null | undefined;
}

/** The result of {@link Listing.page}. */
export interface Page<T> {
  readonly entries: Entry<T>[];
  /** The `cursor` option for the next page, or undefined if this is the last page. It is safe in a URL. */
  readonly cursor: string | undefined;
}

const USE_LIST = 'pass limit and cursor to list()';
const LIST: Rules<ListOptions> = { prefix: PREFIX, start: ANY, end: ANY, reverse: FLAG, limit: COUNT, cursor: ANY };
/** The client's default page size for scans. */
const BATCH = 256; // DRAWN: 2, 5
/** A batch also ends at this size, as a page of a scan does. */
export const BATCH_BYTES: number = 1024 * 1024; // DRAWN: 500

/** Returns the number of entries that fill a batch, if they are like the `count` entries that took `bytes`. */
export function entriesPerBatch(count: number, bytes: number, countMax: number): number {
  return Math.min(countMax, Math.ceil((count * BATCH_BYTES) / Math.max(1, bytes)));
}

export function entryOf<T>({ services }: Context, key: KeyPart[], storedKey: Uint8Array, record: Uint8Array): Entry<T> {
  const value = decodeValue<T>(storedKey, record);
  const expiresMs = expiryOf(record);
  if (expiresMs === undefined) return { key, value };
  return { key, value, expiresAt: new Date(services.clock.toCalendarMs(expiresMs)) };
}

/** The entries of a range, returned by `list`. Each iteration or call reads them from one consistent snapshot. */
export class Listing<T> implements AsyncIterable<Entry<T>> {
  readonly #scope: Scope;
  readonly #base: readonly KeyPart[];
  readonly #prefix: readonly KeyPart[];
  readonly #range: KeySpan;
  readonly #reverse: boolean;
  readonly #limit: number;
  readonly #cursor: string;

  /** @internal */
  constructor(scope: Scope, base: readonly KeyPart[], options: ListOptions) {
    checkOptions('list', options, LIST);
    const { prefix = [], reverse = false, limit = Infinity, cursor } = options;
    const { data } = scope.context.layout;
    const stored = (key: Key): Uint8Array => data.key([...base, ...partsOf(key)]);
    this.#prefix = [...base, ...partsOf(prefix)];
    const whole = data.range(this.#prefix);
    let { start, end } = whole;
    const bound = (name: string, key: Key): Uint8Array => {
      const bytes = stored(key);
      // The range begins right after the key of the prefix itself, which is a valid bound too.
      if (compareBytes(successor(bytes), whole.start) >= 0 && compareBytes(bytes, whole.end) < 0) return bytes;
      throw new InvalidArgumentError(`list: ${name} ${show(key)} must be a whole key that begins with ${show(prefix)}`);
    };
    if (options.start !== undefined) start = laterStart(start, bound('start', options.start));
    if (options.end !== undefined) end = bound('end', options.end);
    // `URLSearchParams.get` returns null or an empty string for the first page.
    if (cursor !== undefined && cursor !== null && cursor !== '') {
      const last = data.key([...this.#prefix, ...parseCursor(scope.context.stamp.remove('cursor', cursor))]);
      if (!reverse) start = laterStart(start, successor(last));
      else if (compareBytes(last, end) < 0) end = last;
    }
    this.#scope = scope;
    this.#base = base;
    this.#range = { start, end };
    this.#reverse = reverse;
    this.#limit = limit;
    this.#cursor = cursor ?? '';
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Entry<T>, void, undefined> {
    for await (const batch of this.#batches(this.#limit)) yield* batch;
  }

  /** Returns all entries, up to `limit`. */
  async toArray(): Promise<Entry<T>[]> {
    checkArity('toArray', arguments, 0, USE_LIST);
    return this.#collect(this.#limit);
  }

  /** Returns all entries, up to `limit`, as {@link Listing.toArray} does. */
  async all(): Promise<Entry<T>[]> {
    checkArity('all', arguments, 0, USE_LIST);
    return this.#collect(this.#limit);
  }

  /** Returns up to `limit` entries, and the cursor of the next page if there are more. */
  async page(): Promise<Page<T>> {
    checkArity('page', arguments, 0, USE_LIST);
    let readTs = 0n;
    const entries = await this.#collect(this.#limit + 1, (ts) => (readTs = ts));
    if (entries.length <= this.#limit) return { entries, cursor: undefined };
    entries.pop();
    const rest = (entries.at(-1) as Entry<T>).key.slice(this.#prefix.length - this.#base.length);
    return { entries, cursor: this.#scope.context.stamp.add(cursorOf(rest), readTs) };
  }

  async #collect(limit: number, onBegin?: (readTs: bigint) => void): Promise<Entry<T>[]> {
    const entries: Entry<T>[] = [];
    for await (const batch of this.#batches(limit, onBegin)) entries.push(...batch);
    return entries;
  }

  /** Each batch is a step of its own, so that a transaction can write while it iterates. No batch sees those writes. */
  async *#batches(limit: number, onBegin?: (readTs: bigint) => void): AsyncGenerator<Entry<T>[], void, undefined> {
    const { data } = this.#scope.context.layout;
    const reverse = this.#reverse;
    let { start, end } = this.#range;
    let first: Reader | undefined;
    let hold: Disposable | undefined;
    let frozen: ReturnType<typeof frozenView> | undefined;
    const sizeMax = this.#scope.context.services.batchSize(BATCH);
    try {
      for (let left = limit, size = Math.min(limit, sizeMax); left > 0 && compareBytes(start, end) < 0;) {
        const entries: Entry<T>[] = [];
        let [scanned, bytes] = [0, 0];
        const read = async (reader: Reader): Promise<void> => {
          if (reader instanceof Attempt) frozen ??= frozenView(reader.source);
          if (first === undefined) {
            first = reader;
            if (!(reader instanceof Attempt)) hold = holdHistory(this.#scope.context.client, readTsOf(reader));
            onBegin?.(readTsOf(reader));
            if (this.#cursor !== '') await this.#scope.context.stamp.checkNotRestored(this.#cursor);
          }
          let last: Uint8Array | undefined;
          for await (const { key, value } of (frozen ?? first.source).scan({ start, end, reverse, limit: size })) {
            scanned++;
            bytes += value.length;
            last = key;
            if (isLive(value, first.nowMs)) {
              entries.push(entryOf(this.#scope.context, data.parts(key).slice(this.#base.length), key, value));
              left--;
            }
            if (left === 0 || bytes >= BATCH_BYTES) break;
          }
          if (last === undefined) return;
          if (reverse) end = last;
          else start = successor(last);
        };
        await this.#scope.scan({ operation: 'list', key: this.#prefix }, read, this.#range, first);
        yield entries;
        if (scanned < size && bytes < BATCH_BYTES) return;
        // A scan that is left early has fetched a page in vain.
        size = entriesPerBatch(scanned, bytes, sizeMax);
      }
    } finally {
      hold?.[Symbol.dispose]();
    }
  }
}

// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** The public interface of a watch: an iterator of changes that continues until it is closed or fails. */
import type { TemporalInstant } from '@tessera/base';
import type { RawChange } from './change.ts';
import type { Place } from './token.ts';
import type { Watcher } from './watcher.ts';

/** The keys to watch. The default is all keys. */
export interface WatchRange {
  /** Watch only the keys with this prefix. */
  readonly prefix?: string | Uint8Array;
  /** The inclusive start key, as an alternative to `prefix`. The default is the first key. */
  readonly start?: string | Uint8Array;
  /** The exclusive end key. By default the range is unbounded. */
  readonly end?: string | Uint8Array;
}

/** Options for {@link Client.watch} and {@link RawClient.watch}. */
export interface WatchOptions extends WatchRange {
  /**
   * Deliver the changes after this timestamp (`Snapshot.ts`, `commitTs`), date, or `token` of an earlier watch. The
   * default is the current time. It must not be older than the GC safe point (10 minutes by default). Raw keys of API
   * V1 have no history and do not support this option.
   */
  readonly from?: bigint | Date | TemporalInstant | string;
  /**
   * With `commit` (the default), changes are delivered in commit order across all regions, after a short delay until
   * every region has reached their timestamp. With `key`, they are delivered immediately and are ordered only for each
   * key; a watch that resumes from a token may then repeat changes. Raw keys of API V1 always use `key`.
   */
  readonly order?: 'commit' | 'key';
  /** Include the replaced value in each change, which costs the store one read. Raw watches ignore this option. */
  readonly previous?: boolean;
  /** The memory limit for changes that are unread or wait for the slowest region. The default is 256 MiB. */
  readonly maxBufferBytes?: number;
  /** Aborts the watch. */
  readonly signal?: AbortSignal;
}

/** A stream of changes, created by {@link Client.watch}. It supports one reader at a time. */
export class Watch<C extends RawChange> implements AsyncIterableIterator<C, undefined>, AsyncDisposable {
  /**
   * Resolves with the timestamp after which changes are delivered. A snapshot at this timestamp and the watch together
   * miss nothing. For raw keys of API V1 it resolves with 0 once all regions are subscribed, and any read from then on
   * can take the place of the snapshot.
   */
  readonly startTs: Promise<bigint>;
  /** Resolves when the watch has started. Every later commit is reported, so read the current state after this. */
  readonly ready: Promise<void>;
  readonly #watcher: Promise<Watcher>;
  readonly #tokenOf: (place: Place) => string;
  #open: Watcher | undefined;

  constructor(watcher: Promise<Watcher>, tokenOf: (place: Place) => string) {
    this.#tokenOf = tokenOf;
    this.#watcher = watcher;
    this.startTs = watcher.then(async (open) => {
      this.#open = open;
      await open.covered;
      return open.beganAt;
    });
    // The reader receives the same error from `next`.
    this.startTs.catch(() => {});
    this.ready = this.startTs.then(() => {});
    this.ready.catch(() => {});
  }

  /**
   * The position after the last change that was read. Pass it as `from` to resume in a later watch. It is undefined
   * before the watch has started, and for raw keys of API V1, which have no history.
   */
  get token(): string | undefined {
    const place = this.#open?.queue.place;
    return place === undefined || place.ts === 0n ? undefined : this.#tokenOf(place);
  }

  /** Waits for the next change. If the watch cannot continue, this rejects with a ClientError and the watch ends. */
  async next(): Promise<IteratorResult<C, undefined>> {
    const { queue } = this.#open ?? (await this.#watcher);
    return (await queue.next()) as IteratorResult<C, undefined>;
  }

  /** Closes the watch. Leaving a `for await` loop calls this method. */
  async return(): Promise<IteratorResult<C, undefined>> {
    await this.close();
    return { done: true, value: undefined };
  }

  /** Closes the watch, and completes pending calls of `next` with `done`. This method is idempotent. */
  async close(): Promise<void> {
    const watcher = await this.#watcher.catch(() => undefined);
    watcher?.close();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** A watch as programs hold it: an iterator of changes that never ends by itself. */
import type { RawChange } from './change.ts';
import { tokenOf } from './token.ts';
import type { Watcher } from './watcher.ts';

/** All keys, unless it says otherwise. */
export interface WatchRange {
  /** Only keys that begin with it. */
  readonly prefix?: string | Uint8Array;
  /** Inclusive; instead of `prefix`. Default: the first key. */
  readonly start?: string | Uint8Array;
  /** Exclusive. Default: after the last key. */
  readonly end?: string | Uint8Array;
}

/** Of {@link Client.watch} and {@link RawClient.watch}. */
export interface WatchOptions extends WatchRange {
  /**
   * Changes after this moment: a timestamp (`Snapshot.ts`, `commitTs`), a time, or the `token` of an earlier watch. Default: from now on. It must
   * not be older than what garbage collection keeps (10 minutes by default). API V1 keeps no past of raw pairs.
   */
  readonly from?: bigint | Date | string;
  /**
   * `commit`: as they were committed, over all regions; a change is told when every region has come so far, a moment later. `key`: at once,
   * in the order of each key; a program that starts again from a token may hear of some a second time. Default `commit`; raw pairs of API V1 have
   * only `key`.
   */
  readonly order?: 'commit' | 'key';
  /** Changes say what they replaced. Costs the stores a read for each. Not for raw pairs. */
  readonly previous?: boolean;
  /** Memory for changes that are not read, and for those that wait for the slowest region. Default 256 MiB. */
  readonly maxBufferBytes?: number;
  /** Ends the watch. */
  readonly signal?: AbortSignal;
}

/** Changes as they happen; made by {@link Client.watch}. One reader at a time. */
export class Watch<C extends RawChange> implements AsyncIterableIterator<C, undefined>, AsyncDisposable {
  /**
   * Resolves with the timestamp after which changes are told: a snapshot of that timestamp and the watch together miss nothing. For pairs of API V1
   * with 0, when the watch has begun everywhere: what is read from then on and the watch together miss nothing.
   */
  readonly startTs: Promise<bigint>;
  /** @deprecated Use {@link Watch.startTs}, which is the same promise. */
  readonly begun: Promise<bigint>;
  readonly #watcher: Promise<Watcher>;
  #open: Watcher | undefined;

  constructor(watcher: Promise<Watcher>) {
    this.#watcher = watcher;
    this.startTs = watcher.then(async (open) => {
      this.#open = open;
      await open.covered;
      return open.beganAt;
    });
    // Whoever reads hears of it.
    this.startTs.catch(() => {});
    this.begun = this.startTs;
  }

  /**
   * Everything up to the change that was taken last, for `from` of a later watch. Undefined before the watch has begun, and for pairs of API V1,
   * of which there is no past.
   */
  get token(): string | undefined {
    const place = this.#open?.queue.place;
    return place === undefined || place.ts === 0n ? undefined : tokenOf(place);
  }

  /** Waits for the next change. Rejects with a ClientError when the watch cannot go on, and ends then. */
  async next(): Promise<IteratorResult<C, undefined>> {
    const { queue } = this.#open ?? (await this.#watcher);
    return (await queue.next()) as IteratorResult<C, undefined>;
  }

  /** Ends the watch, also by leaving a loop. */
  async return(): Promise<IteratorResult<C, undefined>> {
    await this.close();
    return { done: true, value: undefined };
  }

  /** Whoever waits for a change hears that there is none. Idempotent. */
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

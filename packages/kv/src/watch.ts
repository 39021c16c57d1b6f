/** Decodes the client's change feed into changes of entries. */

import { successor } from '@tessera/base';
import { type Change, InvalidArgumentError, type Watch } from '@tessera/client';

import { holdProcess } from '@tessera/env/application';
import {
  decodeValue,
  isLive,
  type Key,
  type KeyPart,
  type KeyPartInput,
  partsOf,
  type Section,
} from '@tessera/kv-format';
import { type Entry, entryOf } from './listing.ts';
import { ANY, checkOptions, checkScope, given, NAME, PREFIX, type Rules, SIGNAL } from './options.ts';
import type { Context } from './scope.ts';

/** Options of `watch`. Without `prefix` or `key`, it watches all entries. */
export interface KvWatchOptions {
  /** Watches the keys that start with these parts and have at least one more. */
  readonly prefix?: readonly KeyPartInput[];
  /** Watches this key only. */
  readonly key?: Key;
  /** Resumes after the `token` of an earlier watch, which must not be older than the GC safe point. */
  readonly from?: string | undefined;
  /** Aborts the watch. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A change of an entry. `previous` is the value that was replaced, unless there was none or it had expired. `expire` is
 * reported when an expired entry is removed, some seconds after reads stopped returning it. `gap` means that entries
 * may have changed without being reported, for example in a restore, so the application must read them again. All
 * changes of a transaction have the same `commitTs`.
 */
export type KvChange<T> =
  | (Entry<T> & { readonly kind: 'set'; readonly previous: T | undefined; readonly commitTs: bigint })
  | {
      readonly kind: 'delete';
      readonly key: KeyPart[];
      readonly value?: undefined;
      readonly previous: T;
      readonly commitTs: bigint;
    }
  | {
      readonly kind: 'expire';
      readonly key: KeyPart[];
      readonly value?: undefined;
      readonly previous?: undefined;
      readonly commitTs: bigint;
    }
  | { readonly kind: 'gap'; readonly value?: undefined; readonly previous?: undefined };

const WATCH: Rules<KvWatchOptions> = { prefix: PREFIX, key: ANY, from: NAME, signal: SIGNAL };

/** The committed changes of entries, in commit order. A loop that waits for a change keeps the process alive. */
export class KvWatch<T> implements AsyncIterableIterator<KvChange<T>, undefined>, AsyncDisposable {
  readonly #watch: Watch<Change>;
  readonly #context: Context;
  readonly #data: Section;
  readonly #baseLength: number;

  /** @internal */
  constructor(context: Context, base: readonly KeyPart[], options: KvWatchOptions) {
    const { client, layout } = context;
    checkOptions('watch', options, WATCH);
    checkScope('watch', options, 'key');
    const { prefix, key, from, signal } = options;
    if (prefix !== undefined && key !== undefined)
      throw new InvalidArgumentError('watch: pass prefix or key, not both');
    const only = key === undefined ? undefined : layout.data.key([...base, ...partsOf(key)]);
    const range =
      only === undefined ? layout.data.range([...base, ...(prefix ?? [])]) : { start: only, end: successor(only) };
    this.#watch = client.watch({ ...range, previous: true, ...given({ from, signal }) });
    this.#context = context;
    this.#data = layout.data;
    this.#baseLength = base.length;
  }

  /** Resolves when the watch has started. Every later commit is reported, so read the current state after this. */
  get ready(): Promise<void> {
    return holdProcess(this.#watch.ready);
  }

  /** Resolves at the same time as `ready`, with the timestamp after which changes are delivered. */
  get startTs(): Promise<bigint> {
    return holdProcess(this.#watch.startTs);
  }

  /** The position after the last change that was read. Pass it as `from` to resume. */
  get token(): string | undefined {
    return this.#watch.token;
  }

  /** Waits for the next change. */
  async next(): Promise<IteratorResult<KvChange<T>, undefined>> {
    for (;;) {
      const result = await holdProcess(this.#watch.next());
      if (result.done) return result;
      const value = this.#decode(result.value);
      if (value === undefined) continue;
      // Released applications compare and serialize changes, and JSON cannot represent a bigint.
      if (result.value.kind !== 'gap') Object.defineProperty(value, 'commitTs', { value: result.value.commitTs });
      return { done: false, value: value as KvChange<T> };
    }
  }

  #decode(change: Change): (Partial<KvChange<T>> & object) | undefined {
    if (change.kind === 'gap') return { kind: 'gap' };
    const key = this.#data.parts(change.key).slice(this.#baseLength);
    const old = change.previous;
    const committedMs = this.#context.services.clock.estimateSteadyMs(change.commitTs);
    const previous = isLive(old, committedMs) ? decodeValue<T>(change.key, old) : undefined;
    if (change.kind === 'put')
      return { kind: 'set', ...entryOf<T>(this.#context, key, change.key, change.value), previous };
    if (previous !== undefined) return { kind: 'delete', key, previous };
    return old === undefined ? undefined : { kind: 'expire', key };
  }

  /** Closes the watch. Leaving a `for await` loop calls this method. */
  async return(): Promise<IteratorResult<KvChange<T>, undefined>> {
    await this.close();
    return { done: true, value: undefined };
  }

  /** Closes the watch, and ends a loop that is waiting for a change. */
  close(): Promise<void> {
    return holdProcess(this.#watch.close());
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

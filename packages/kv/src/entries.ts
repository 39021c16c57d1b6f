/** The operations on keys and values that a database, a transaction and a collection have in common. */

import { type KeySpan, successor } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client';
import { trackWrites } from '@tessera/client/extension';
import {
  decodeValue,
  expiryOf,
  isLive,
  type Key,
  type KeyPart,
  type KeyPartInput,
  partsOf,
  type Reader,
} from '@tessera/kv-format';
import { KeyExistsError } from './errors.ts';
import { BATCH_BYTES, type Entry, entryOf, Listing, type ListOptions } from './listing.ts';
import { checkArgument, checkArity, checkOptions, DURATION, FLAG, given, PREFIX, type Rules, show } from './options.ts';
import { encodeValid, type Schema } from './schema.ts';
import { Attempt, type AutoScope, reserveRecord, type Scope } from './scope.ts';

/** Options of `get`, `getEntry` and `getMany`. */
export interface GetOptions {
  /**
   * In a transaction, retries the transaction if another one changes the key before the commit. Keys that the
   * transaction writes are always checked in this way.
   */
  readonly forUpdate?: boolean | undefined;
}

/** Options of `set`, `insert` and `increment`. */
export interface SetOptions {
  /** The time after which the entry expires, counted from the start of the transaction. Default: it never expires. */
  readonly ttlMs?: number | undefined;
}

/** Options of `db.collection`. */
export interface CollectionOptions<Input = unknown, Output = Input> {
  /** Validates each value that is written. The schema's output is stored, and reads return it without validation. */
  readonly schema?: Schema<Input, Output> | undefined;
  /** The TTL of the entries that are written without one. */
  readonly ttlMs?: number | undefined;
}

const USE_ARRAY = "write a key of several parts as an array, such as ['users', 7]";
/** Small enough that a conflict with the application repeats little work. */
const DELETE_BATCH = 256;
const GET: Rules<GetOptions> = { forUpdate: FLAG };
const SET: Rules<SetOptions> = { ttlMs: DURATION };

/**
 * Reads and writes entries. `Value` is the type that reads return, and `Input` the type that writes accept. Outside a
 * transaction, each call is atomic, and a write is durable when it resolves.
 */
export class Entries<Value = unknown, Input = Value> {
  readonly #scope: Scope;
  readonly #prefix: readonly KeyPart[];
  readonly #options: CollectionOptions<unknown, unknown>;

  static {
    trackWrites(
      Entries.prototype,
      ['set', 'insert', 'delete', 'deletePrefix', 'increment'],
      (own) => own.#scope.affected,
    );
  }

  /** @internal */
  constructor(scope: Scope, prefix: readonly KeyPart[] = [], options: CollectionOptions<unknown, unknown> = {}) {
    this.#scope = scope;
    this.#prefix = prefix;
    this.#options = options;
  }

  /** Returns the value of `key`, or undefined if there is none or it has expired. */
  async get<T extends Value = Value>(key: Key, options: GetOptions = {}): Promise<T | undefined> {
    checkArity('get', arguments, 2);
    const { storedKey, record } = await this.#read('get', key, options);
    return record && decodeValue<T>(storedKey, record);
  }

  /** Like `get`, but also returns when the entry expires. */
  async getEntry<T extends Value = Value>(key: Key, options: GetOptions = {}): Promise<Entry<T> | undefined> {
    checkArity('getEntry', arguments, 2);
    const { storedKey, record } = await this.#read('getEntry', key, options);
    return record && entryOf<T>(this.#scope.context, [...partsOf(key)], storedKey, record);
  }

  #read(operation: string, key: Key, options: GetOptions): Promise<{ storedKey: Uint8Array; record?: Uint8Array }> {
    checkOptions(operation, options, GET);
    const { parts, storedKey } = this.#locate(key);
    return this.#scope.read(
      { operation, key: parts },
      async (reader) => {
        if (options.forUpdate === true) await lock(reader, [storedKey]);
        const record = await reader.source.get(storedKey);
        return isLive(record, reader.nowMs) ? { storedKey, record } : { storedKey };
      },
      [storedKey],
    );
  }

  /** Returns the values of `keys` from one snapshot, in the same order. */
  async getMany<T extends Value = Value>(keys: readonly Key[], options: GetOptions = {}): Promise<(T | undefined)[]> {
    checkArity('getMany', arguments, 2);
    checkOptions('getMany', options, GET);
    if (!Array.isArray(keys)) throw new InvalidArgumentError(`getMany: expected an array of keys, not ${show(keys)}`);
    const storedKeys = Array.from(keys, (key: Key) => this.#locate(key).storedKey);
    return await this.#scope.read(
      { operation: 'getMany' },
      async (reader) => {
        if (options.forUpdate === true) await lock(reader, storedKeys);
        const records = await reader.source.batchGet(storedKeys);
        return records.map((record, i) =>
          isLive(record, reader.nowMs) ? decodeValue<T>(storedKeys[i] as Uint8Array, record) : undefined,
        );
      },
      storedKeys,
    );
  }

  /** Lists entries in key order. Iterate over the result with `for await`, or call its `page` or `toArray`. */
  list<T extends Value = Value>(options: ListOptions = {}): Listing<T> {
    checkArity('list', arguments, 1);
    return new Listing(this.#scope, this.#prefix, options);
  }

  /** Stores a value. It replaces the previous value and its TTL. */
  set(key: Key, value: Input, options: SetOptions = {}): Promise<void> {
    return this.#store('set', arguments, key, value, options);
  }

  /** Stores a value for a key that has none. Otherwise it rejects with {@link KeyExistsError}. */
  insert(key: Key, value: Input, options: SetOptions = {}): Promise<void> {
    return this.#store('insert', arguments, key, value, options);
  }

  // HOT
  async #store(
    operation: 'set' | 'insert',
    args: IArguments,
    key: Key,
    value: Input,
    options: SetOptions,
  ): Promise<void> {
    checkArity(operation, args, 3);
    checkOptions(operation, options, SET);
    const { parts, storedKey } = this.#locate(key);
    const record = encodeValid(this.#options.schema, value, () => show(parts));
    const ttlMs = options.ttlMs ?? this.#options.ttlMs;
    // A plain write reads nothing. If it replaces an expiring entry, the sweeper removes the old index key later.
    const isPlain = operation === 'set' && ttlMs === undefined;
    const write = async (attempt: Attempt): Promise<void> => {
      const old = isPlain ? undefined : await attempt.source.get(storedKey);
      if (operation === 'insert' && isLive(old, attempt.nowMs)) throw new KeyExistsError(parts);
      attempt.put(storedKey, await record, expiry(attempt, ttlMs), old);
    };
    // The build turns `using` into closures and an array, even if there is nothing to dispose.
    const reserved = reserveRecord(this.#scope, record);
    try {
      await this.#scope.write(
        { operation, key: parts },
        write,
        [storedKey],
        undefined,
        isPlain ? readNothing : undefined,
      );
    } finally {
      reserved?.[Symbol.dispose]();
    }
  }

  /** Deletes an entry. Returns false if there was none. */
  async delete(key: Key): Promise<boolean> {
    checkArity('delete', arguments, 1, USE_ARRAY);
    const { parts, storedKey } = this.#locate(key);
    return await this.#scope.write(
      { operation: 'delete', key: parts },
      async (attempt) => {
        const old = await attempt.source.get(storedKey);
        attempt.delete(storedKey, old);
        return isLive(old, attempt.nowMs);
      },
      [storedKey],
    );
  }

  /**
   * Deletes the entries that `list({ prefix })` would return, and returns their number. Outside a transaction it commits
   * in batches, so there may be any number of entries. Later writes under the prefix wait for it. Call it again after a
   * failure.
   */
  async deletePrefix(prefix: readonly KeyPartInput[]): Promise<number> {
    checkArity('deletePrefix', arguments, 1, USE_ARRAY);
    checkArgument('deletePrefix', 'the prefix', prefix, PREFIX);
    const key = [...this.#prefix, ...partsOf(prefix)];
    if (key.length === 0) throw new InvalidArgumentError('deletePrefix: the empty prefix would delete every entry');
    const scope = this.#scope;
    const span = { operation: 'deletePrefix', key };
    const range = scope.context.layout.data.range(key);
    if (scope instanceof Attempt) return (await scope.write(span, (attempt) => deleteFirst(attempt, range))).deleted;
    const limit = scope.context.services.batchSize(DELETE_BATCH);
    return await (scope as AutoScope).deleteInBatches(span, range, range, (attempt, rest) =>
      deleteFirst(attempt, rest, limit, BATCH_BYTES),
    );
  }

  /**
   * Atomically adds `by` to a counter, which starts at zero, and returns the new value. `ttlMs` applies only if this
   * call creates the counter, so a counter with a TTL counts the events of a fixed window.
   */
  increment(key: Key, by?: number, options?: SetOptions): Promise<number>;
  /** Atomically adds `by` to a bigint counter, and returns the new value. */
  increment(key: Key, by: bigint, options?: SetOptions): Promise<bigint>;
  async increment(key: Key, by: number | bigint = 1, options: SetOptions = {}): Promise<number | bigint> {
    checkArity('increment', arguments, 3);
    checkOptions('increment', options, SET);
    if (typeof by !== 'bigint' && !Number.isFinite(by)) {
      throw new InvalidArgumentError(`increment: the amount must be a finite number or a bigint, not ${show(by)}`);
    }
    const { parts, storedKey } = this.#locate(key);
    const ttlMs = options.ttlMs ?? this.#options.ttlMs;
    return await this.#scope.write(
      { operation: 'increment', key: parts },
      async (attempt) => {
        const old = await attempt.source.get(storedKey);
        const exists = isLive(old, attempt.nowMs);
        const sum = add(parts, exists ? decodeValue(storedKey, old) : typeof by === 'bigint' ? 0n : 0, by);
        const record = await encodeValid(this.#options.schema, sum, () => show(parts));
        attempt.put(storedKey, record, exists ? expiryOf(old) : expiry(attempt, ttlMs), old);
        return sum;
      },
      [storedKey],
    );
  }

  #locate(key: Key): { parts: readonly KeyPart[]; storedKey: Uint8Array } {
    const own = partsOf(key);
    if (own.length === 0) throw new InvalidArgumentError('a key must have at least one part, but it is []');
    const parts = [...this.#prefix, ...own];
    return { parts, storedKey: this.#scope.context.layout.data.key(parts) };
  }
}

/** Deletes the first entries of a range. It counts those that had not expired, and returns the range that remains. */
async function deleteFirst(
  attempt: Attempt,
  range: KeySpan,
  limit?: number,
  bytesMax = Infinity,
): Promise<{ deleted: number; rest: KeySpan | undefined }> {
  let [visited, deleted, bytes] = [0, 0, 0];
  for await (const { key, value } of attempt.source.scan({ ...range, ...given({ limit }) })) {
    attempt.delete(key, value);
    if (isLive(value, attempt.nowMs)) deleted++;
    bytes += value.length;
    if (++visited === limit || bytes >= bytesMax) return { deleted, rest: { start: successor(key), end: range.end } };
  }
  return { deleted, rest: undefined };
}

async function readNothing(): Promise<void> {}

function expiry({ nowMs }: Attempt, ttlMs: number | undefined): number | undefined {
  return ttlMs === undefined ? undefined : nowMs + Math.ceil(ttlMs);
}

function lock(reader: Reader, storedKeys: readonly Uint8Array[]): Promise<void> {
  if (reader instanceof Attempt) return reader.source.lockKeys(storedKeys);
  throw new InvalidArgumentError(
    'forUpdate needs a transaction; use tx.get or collection.within(tx) in db.transaction',
  );
}

function add(key: readonly KeyPart[], value: unknown, by: number | bigint): number | bigint {
  if (typeof value === 'bigint' && typeof by === 'bigint') return value + by;
  if (typeof value !== 'number' || typeof by !== 'number') {
    throw new InvalidArgumentError(
      `increment: the value of ${show(key)} is ${show(value)}, which is not a ${typeof by}`,
    );
  }
  if (Math.abs(value + by) <= Number.MAX_SAFE_INTEGER) return value + by;
  throw new InvalidArgumentError(
    `increment: ${value} + ${by} in ${show(key)} would lose precision; use a bigint counter`,
  );
}

/**
 * An `abstract-level` database. It stores each value at `['level', name, key]`, where the key is bytes. Iterators read
 * the snapshot of the time at which they were created.
 */

import { compareBytes, type KeySpan, successor } from '@tessera/base';
import type { KvPair } from '@tessera/client';
import { holdHistory } from '@tessera/client/extension';
import { holdProcess } from '@tessera/env/application';
import { decodeValue, encodeValue, type Reader, type Section } from '@tessera/kv-format';
import { type AbstractDatabaseOptions, AbstractIterator, AbstractLevel } from 'abstract-level';
import { type Collection, type Database, scopeOf } from './database.ts';
import { BATCH_BYTES, entriesPerBatch } from './listing.ts';
import { checkScope } from './options.ts';
import { type Attempt, type AutoScope, readTsOf } from './scope.ts';

// The peer dependency accepts every version, so that it never blocks an installation. `hasMany` is new in version 3.
if (typeof AbstractLevel.prototype.hasMany !== 'function') {
  throw new Error('tessera-kv/level needs abstract-level 3 or newer: run "npm install abstract-level@3"');
}

/** Options of {@link TesseraLevel}, in addition to those of `abstract-level`. */
export interface TesseraLevelOptions<K, V> extends AbstractDatabaseOptions<K, V> {
  /** Separates several Level databases in one Tessera database. Default: 'default'. */
  readonly name?: string;
}

interface RangeOptions {
  readonly gt?: Uint8Array;
  readonly gte?: Uint8Array;
  readonly lt?: Uint8Array;
  readonly lte?: Uint8Array;
  readonly reverse: boolean;
  /** A negative number means no limit. */
  readonly limit: number;
}

type Operation = { readonly key: Uint8Array } & ({ type: 'put'; value: Uint8Array } | { type: 'del' });
type HeldReader = Reader & { readonly hold: Disposable };
type Pair = [key: Uint8Array, value: Uint8Array];

const BATCH = 256; // DRAWN: 1, 3
/** The keys that `clear` deletes in one transaction. Larger ones would hardly save more of the cost of a commit. */
const CLEAR_BATCH = 1024; // DRAWN: 1, 3
const MANIFEST = {
  encodings: { view: true },
  permanence: true,
  seek: true,
  has: true,
  implicitSnapshots: true,
  createIfMissing: false,
  errorIfExists: false,
};

function spanOf(data: Section, prefix: readonly string[], { gt, gte, lt, lte }: RangeOptions): KeySpan {
  const keyOf = (key: Uint8Array): Uint8Array => data.key([...prefix, key]);
  const all = data.range(prefix);
  return {
    start: gte ? keyOf(gte) : gt ? successor(keyOf(gt)) : all.start,
    end: lte ? successor(keyOf(lte)) : lt ? keyOf(lt) : all.end,
  };
}

/** Reads the ranges of one Level database from a snapshot, and holds GC back until it is disposed. */
class RangeReader implements Disposable {
  readonly #data: Section;
  readonly #prefix: readonly string[];
  readonly #snapshot: Promise<HeldReader>;
  readonly #reverse: boolean;
  #batchSize = BATCH;
  readonly #whole: KeySpan;
  #rest: KeySpan;

  constructor(scope: AutoScope, prefix: readonly string[], options: RangeOptions) {
    this.#data = scope.context.layout.data;
    this.#prefix = prefix;
    this.#reverse = options.reverse;
    this.#whole = spanOf(this.#data, prefix, options);
    this.#rest = this.#whole;
    this.#snapshot = scope
      .readerOf('iterator', [this.#whole])
      .then((reader) => ({ ...reader, hold: holdHistory(scope.context.client, readTsOf(reader)) }));
    this.#snapshot.catch(() => {});
  }

  [Symbol.dispose](): void {
    this.#snapshot.then(({ hold }) => hold[Symbol.dispose]()).catch(() => {});
  }

  #key(key: Uint8Array): Uint8Array {
    return this.#data.key([...this.#prefix, key]);
  }

  seek(target: Uint8Array): void {
    const { start, end } = this.#whole;
    const key = this.#key(target);
    if (compareBytes(key, start) < 0 || compareBytes(key, end) >= 0) this.#rest = { start, end: start };
    else this.#rest = this.#reverse ? { start, end: successor(key) } : { start: key, end };
  }

  /** Returns the next stored keys and records, or none at the end of the range. */
  async read(limit: number): Promise<KvPair[]> {
    const { start, end } = this.#rest;
    const pairs: KvPair[] = [];
    if (compareBytes(start, end) >= 0) return pairs;
    const { source } = await this.#snapshot;
    const size = Math.min(limit, this.#batchSize);
    let bytes = 0;
    for await (const pair of source.scan({ start, end, limit: size, reverse: this.#reverse })) {
      pairs.push(pair);
      bytes += pair.key.length + pair.value.length;
      if (bytes >= BATCH_BYTES) break;
    }
    const last = pairs.at(-1)?.key;
    if (last === undefined) return pairs;
    this.#rest = this.#reverse ? { start, end: last } : { start: successor(last), end };
    this.#batchSize = entriesPerBatch(pairs.length, bytes, BATCH);
    return pairs;
  }

  decode({ key, value }: KvPair): Pair {
    return [this.#data.parts(key).at(-1) as Uint8Array, decodeValue(key, value)];
  }
}

class LevelIterator<K, V> extends AbstractIterator<TesseraLevel<K, V>, K, V> {
  readonly #reader: RangeReader;
  /** The pairs that were read ahead, with the next one last. */
  #ahead: Pair[] = [];

  constructor(db: TesseraLevel<K, V>, options: RangeOptions, reader: RangeReader) {
    super(db, options as never);
    this.#reader = reader;
  }

  async _next(): Promise<Pair | undefined> {
    if (this.#ahead.length === 0) {
      const limit = Math.max(1, Math.min(BATCH, this.limit - this.count));
      const pairs = await holdProcess(this.#reader.read(limit));
      this.#ahead = pairs.map((pair) => this.#reader.decode(pair)).reverse();
    }
    return this.#ahead.pop();
  }

  _seek(target: Uint8Array): void {
    this.#ahead = [];
    this.#reader.seek(target);
  }

  async _close(): Promise<void> {
    this.#reader[Symbol.dispose]();
  }
}

/** An `abstract-level` database: `new TesseraLevel(db)`. Closing it does not close the Tessera database. */
export class TesseraLevel<K = string, V = string> extends AbstractLevel<Uint8Array, K, V> {
  readonly #db: Database;
  readonly #prefix: readonly string[];
  readonly #entries: Collection<Uint8Array>;

  constructor(db: Database, options: TesseraLevelOptions<K, V> = {}) {
    checkScope('TesseraLevel', options, 'name');
    const { name = 'default', ...rest } = options;
    super(MANIFEST, rest);
    this.#db = db;
    this.#prefix = ['level', name];
    this.#entries = db.collection(this.#prefix);
  }

  protected _get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#entries.get(key);
  }

  protected _getMany(keys: Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    return this.#entries.getMany(keys);
  }

  protected async _has(key: Uint8Array): Promise<boolean> {
    return (await this._get(key)) !== undefined;
  }

  protected async _hasMany(keys: Uint8Array[]): Promise<boolean[]> {
    return (await this.#entries.getMany(keys)).map((value) => value !== undefined);
  }

  protected _put(key: Uint8Array, value: Uint8Array): Promise<void> {
    return this.#entries.set(key, value);
  }

  protected async _del(key: Uint8Array): Promise<void> {
    await this.#entries.delete(key);
  }

  protected async _batch(operations: readonly Operation[]): Promise<void> {
    const { data } = scopeOf(this.#db).context.layout;
    const keys = operations.map(({ key }) => data.key([...this.#prefix, key]));
    await this.#write(
      keys,
      operations.map((each) => (each.type === 'put' ? each.value : undefined)),
    );
  }

  /** Writes the `values` in one transaction, and deletes the stored keys that have none. It reads nothing. */
  #write(keys: readonly Uint8Array[], values: readonly (Uint8Array | undefined)[]): Promise<void> {
    const write = async ({ source }: Attempt): Promise<void> => {
      for (const [i, key] of keys.entries()) {
        const value = values[i];
        if (value === undefined) source.deleteOwned(key);
        else source.putOwned(key, encodeValue(value), false);
      }
    };
    return scopeOf(this.#db).write({ operation: 'transaction' }, write, keys);
  }

  protected async _clear(options: RangeOptions): Promise<void> {
    const scope = scopeOf(this.#db);
    const { reverse } = options;
    const range = spanOf(scope.context.layout.data, this.#prefix, options);
    const first = { ...range, left: options.limit < 0 ? Infinity : options.limit };
    if (first.left === 0 || compareBytes(range.start, range.end) >= 0) return;
    await scope.deleteInBatches({ operation: 'clear' }, range, first, async ({ source }, { start, end, left }) => {
      const limit = Math.min(left, CLEAR_BATCH);
      const keys = await Array.fromAsync(source.scan({ start, end, limit, reverse, keyOnly: true }), ({ key }) => key);
      for (const key of keys) source.deleteOwned(key);
      const last = limit < left ? keys[limit - 1] : undefined;
      const rest = last && {
        ...(reverse ? { start, end: last } : { start: successor(last), end }),
        left: left - limit,
      };
      return { deleted: keys.length, rest };
    });
  }

  protected _iterator(options: RangeOptions): AbstractIterator<TesseraLevel<K, V>, K, V> {
    return new LevelIterator(this, options, new RangeReader(scopeOf(this.#db), this.#prefix, options));
  }
}

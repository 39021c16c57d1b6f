/**
 * A `KvEngine` backed by LMDB, a native memory-mapped B+ tree (the optional dependency `lmdb`). It is a reference for
 * differential tests, and an alternative for users who prefer an established library. All column families share one
 * database, and each key has a one-byte column family prefix.
 *
 * Every write is a separate transaction. LMDB syncs transactions in order in the background, so a crash leaves a prefix
 * of the writes. Reads never throw a miss; data that is not in memory causes a blocking page fault. Stored keys are
 * limited to {@link LMDB_KEY_BYTES_MAX} bytes, but a key of any length can be a bound, or be looked up or deleted. LMDB
 * accesses its files directly, which bypasses the disk port and encryption at rest.
 */

import { assert, compareBytes, copyBytes, EMPTY_BYTES, equalBytes, fromLatin1 } from '@tessera/base';
import type { Database, RootDatabase, Transaction } from 'lmdb';
import {
  type BlockMiss,
  COLUMN_FAMILIES,
  type ColumnFamily,
  EngineError,
  type EngineIterator,
  type EngineSignals,
  type EngineSnapshot,
  type IteratorOptions,
  type KvEngine,
  type RangeStats,
  type RowBatch,
} from '../kv-engine.ts';
import { SingleRow } from '../single-row.ts';
import { BATCH_DELETE, BATCH_PUT, BatchCursor, type WriteBatch } from '../write-batch.ts';
import { SizeSample } from './size-sample.ts';

type Store = Database<Uint8Array, Uint8Array>;
type Root = RootDatabase<Uint8Array, Uint8Array>;

/** LMDB's key size limit with 4 KiB pages, minus the column family prefix. */
const LMDB_KEY_BYTES_MAX = 1977;
const META_FAMILY = 255;
const SEQUENCE_KEY = Uint8Array.of(META_FAMILY, 0x73);

export interface LmdbOptions {
  readonly directory: string;
  /** For tests only, because a power loss can then destroy the database. */
  readonly noSync?: boolean;
  /** Decides whether a put whose key is too long may be skipped. By default, such a put fails its batch. */
  readonly isDispensable?: (cf: ColumnFamily, value: Uint8Array) => boolean;
}

export class LmdbEngine implements KvEngine {
  readonly #options: LmdbOptions;
  readonly #db: Root;
  #sequence: number;
  #persisted: number;
  #closed = false;
  readonly #snapshots = new Set<LmdbSnapshot>();
  readonly #sizes = new SizeSample();

  private constructor(db: Root, sequence: number, options: LmdbOptions) {
    this.#options = options;
    this.#db = db;
    this.#sequence = sequence;
    this.#persisted = sequence;
    for (const { key, value } of db.getRange({ start: Uint8Array.of(1) }))
      this.#sizes.set(key, key.length + value.length);
  }

  /** Opens or creates the database, and reads it once to sample its sizes. Rejects if `lmdb` is not installed. */
  static async open(options: LmdbOptions): Promise<LmdbEngine> {
    let lmdb: typeof import('lmdb');
    try {
      lmdb = await import('lmdb');
    } catch (cause) {
      throw new EngineError(
        'KV:Engine:Invalid',
        'the engine "lmdb" needs the optional package lmdb: npm install lmdb',
        {
          cause,
        },
      );
    }
    let db: Root;
    try {
      db = lmdb.open<Uint8Array, Uint8Array>({
        path: options.directory,
        keyEncoding: 'binary',
        encoding: 'binary',
        noSubdir: false,
        cache: false,
        maxReaders: 4096,
        noSync: options.noSync ?? false,
      } as never);
    } catch (cause) {
      throw new EngineError('KV:Engine:Io', `cannot open LMDB in ${options.directory}`, { cause });
    }
    const stored = db.get(SEQUENCE_KEY);
    return new LmdbEngine(db, stored === undefined ? 0 : Number(Buffer.from(stored).readBigUInt64LE()), options);
  }

  get sequence(): number {
    return this.#sequence;
  }

  get persistedSequence(): number {
    return this.#persisted;
  }

  #check(): void {
    if (this.#closed) throw new EngineError('KV:Engine:Closed', 'the engine is closed');
  }

  write(batch: WriteBatch): number {
    this.#check();
    if (batch.count === 0) return this.#sequence;
    const sequence = this.#sequence + batch.count;
    const encoded = batch.encoded();
    checkKeys(encoded, this.#options);
    this.#db.transactionSync(() => {
      const cursor = new BatchCursor(encoded);
      while (cursor.next()) this.#apply(cursor);
      const value = Buffer.alloc(8);
      value.writeBigUInt64LE(BigInt(sequence));
      this.#db.putSync(SEQUENCE_KEY, value);
    });
    this.#sequence = sequence;
    return sequence;
  }

  #apply(cursor: BatchCursor): void {
    const { cf } = cursor;
    const key = cursor.bytes.subarray(cursor.keyStart, cursor.keyEnd);
    const value = cursor.bytes.subarray(cursor.valueStart, cursor.valueEnd);
    if (cursor.kind === BATCH_PUT || cursor.kind === BATCH_DELETE) {
      if (key.length > LMDB_KEY_BYTES_MAX) return;
      if (cursor.kind === BATCH_PUT) this.#put(prefixed(cf, key), copyBytes(value));
      else this.#remove(prefixed(cf, key));
    } else {
      const range = rangeOf(cf, key, value);
      if (compareBytes(range.start, range.end) >= 0) return;
      const doomed = [...this.#db.getKeys(range)].map((found) => copyBytes(found));
      for (const found of doomed) this.#remove(found);
    }
  }

  #put(key: Uint8Array, value: Uint8Array): void {
    this.#db.putSync(key, value);
    this.#sizes.set(key, key.length + value.length);
  }

  #remove(key: Uint8Array): void {
    this.#db.removeSync(key);
    this.#sizes.set(key, 0);
  }

  snapshot(): EngineSnapshot {
    this.#check();
    // LMDB's shared read transaction may predate the last write.
    this.#db.resetReadTxn();
    const snapshot = new LmdbSnapshot(this.#db, this.#db.useReadTransaction(), this.#sequence, this.#snapshots);
    this.#snapshots.add(snapshot);
    return snapshot;
  }

  load(_miss: BlockMiss): Promise<void> {
    throw new EngineError('KV:Engine:Invalid', 'the LMDB engine has no block misses to load');
  }

  approximateStats(cf: ColumnFamily, start?: Uint8Array, end?: Uint8Array): RangeStats {
    this.#check();
    const range = rangeOf(cf, start, end);
    return this.#sizes.stats(range.start, range.end);
  }

  approximateSplitKeys(cf: ColumnFamily, pieceBytes: number, start?: Uint8Array, end?: Uint8Array): Uint8Array[] {
    this.#check();
    const range = rangeOf(cf, start, end);
    return this.#sizes.splitKeys(range.start, range.end, pieceBytes).map((key) => fromLatin1(key.slice(1)));
  }

  signals(): EngineSignals {
    const zeros = COLUMN_FAMILIES.map(() => 0);
    return { immutableMemtables: 0, memtableBytes: 0, level0Files: zeros, pendingCompactionBytes: zeros };
  }

  async flush(): Promise<void> {
    this.#check();
    const sequence = this.#sequence;
    await this.#db.flushed;
    this.#persisted = Math.max(this.#persisted, sequence);
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    for (const snapshot of this.#snapshots) snapshot[Symbol.dispose]();
    await this.#db.close();
  }
}

/** Validates key sizes before the transaction starts, so that a batch is never applied partially. */
function checkKeys(encoded: Uint8Array, { isDispensable }: LmdbOptions): void {
  const cursor = new BatchCursor(encoded);
  while (cursor.next()) {
    const length = cursor.keyEnd - cursor.keyStart;
    if (length <= LMDB_KEY_BYTES_MAX || cursor.kind !== BATCH_PUT) continue;
    if (isDispensable?.(cursor.cf, cursor.bytes.subarray(cursor.valueStart, cursor.valueEnd)) !== true) {
      throw new EngineError(
        'KV:Engine:Invalid',
        `key of ${length} bytes exceeds LMDB's limit of ${LMDB_KEY_BYTES_MAX} bytes`,
      );
    }
  }
}

/**
 * Returns the key prefix of a column family. It is never zero, because the `lmdb` package treats the key `00` as the
 * end of a reverse scan.
 */
function prefixOf(cf: ColumnFamily): number {
  return cf + 1;
}

function prefixed(cf: ColumnFamily, key: Uint8Array): Uint8Array {
  const bytes = Buffer.alloc(key.length + 1);
  bytes[0] = prefixOf(cf);
  bytes.set(key, 1);
  return bytes;
}

/** Returns the first prefixed key at or after `key` that LMDB accepts. No stored key is between the two. */
function ceilingOf(cf: ColumnFamily, key: Uint8Array): Uint8Array {
  const bytes = floorOf(cf, key);
  if (key.length <= LMDB_KEY_BYTES_MAX) return bytes;
  // The search stops at the prefix of the column family at the latest.
  const last = bytes.findLastIndex((byte) => byte !== 0xff);
  bytes[last] = (bytes[last] as number) + 1;
  return bytes.subarray(0, last + 1);
}

/** Returns the last prefixed key at or before `key` that LMDB accepts. */
function floorOf(cf: ColumnFamily, key: Uint8Array): Uint8Array {
  return prefixed(cf, key.subarray(0, LMDB_KEY_BYTES_MAX));
}

function rangeOf(cf: ColumnFamily, start?: Uint8Array, end?: Uint8Array): { start: Uint8Array; end: Uint8Array } {
  const last = end === undefined ? Buffer.from([prefixOf(cf) + 1]) : ceilingOf(cf, end);
  return { start: ceilingOf(cf, start ?? EMPTY_BYTES), end: last };
}

class LmdbSnapshot implements EngineSnapshot {
  readonly sequence: number;
  readonly db: Store;
  readonly transaction: Transaction;
  readonly #live: Set<LmdbSnapshot>;
  disposed = false;

  constructor(db: Store, transaction: Transaction, sequence: number, live: Set<LmdbSnapshot>) {
    this.db = db;
    this.transaction = transaction;
    this.sequence = sequence;
    this.#live = live;
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    assert(!this.disposed, 'snapshot used after its end');
    if (key.length > LMDB_KEY_BYTES_MAX) return undefined;
    const value = this.db.get(prefixed(cf, key), { transaction: this.transaction });
    return value === undefined ? undefined : new Uint8Array(value);
  }

  multiGet(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[] {
    return keys.map((key) => this.get(cf, key));
  }

  iterator(cf: ColumnFamily, options: IteratorOptions = {}): EngineIterator {
    assert(!this.disposed, 'snapshot used after its end');
    return new LmdbIterator(this, cf, options);
  }

  unpin(): void {}

  [Symbol.dispose](): void {
    if (this.disposed) return;
    this.disposed = true;
    this.#live.delete(this);
    this.transaction.done();
  }
}

interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

class LmdbIterator implements EngineIterator {
  readonly #snapshot: LmdbSnapshot;
  readonly #cf: ColumnFamily;
  readonly #lower: Uint8Array;
  readonly #upper: Uint8Array;
  #walk: Iterator<Entry> | undefined;
  #reverse = false;
  #key: Uint8Array = new Uint8Array(0);
  #value: Uint8Array = this.#key;
  readonly #row = new SingleRow();
  #valid = false;

  constructor(snapshot: LmdbSnapshot, cf: ColumnFamily, options: IteratorOptions) {
    this.#snapshot = snapshot;
    this.#cf = cf;
    ({ start: this.#lower, end: this.#upper } = rangeOf(cf, options.lower, options.upper));
  }

  get valid(): boolean {
    return this.#valid;
  }

  seekToFirst(): void {
    this.#from(this.#lower, false, true);
  }

  seekToLast(): void {
    this.#from(this.#upper, true, false);
  }

  seek(key: Uint8Array): void {
    const target = ceilingOf(this.#cf, key);
    this.#from(compareBytes(target, this.#lower) < 0 ? this.#lower : target, false, true);
  }

  seekForPrev(key: Uint8Array): void {
    const target = floorOf(this.#cf, key);
    if (compareBytes(target, this.#upper) >= 0) this.#from(this.#upper, true, false);
    else this.#from(target, true, true);
  }

  setHorizon(): void {}

  next(): void {
    assert(this.#valid, 'next needs a valid iterator');
    assert(!this.#snapshot.disposed, 'iterator used after its snapshot');
    if (this.#reverse) this.#from(this.#key, false, false);
    else this.#step();
  }

  prev(): void {
    assert(this.#valid, 'prev needs a valid iterator');
    assert(!this.#snapshot.disposed, 'iterator used after its snapshot');
    if (this.#reverse) this.#step();
    else this.#from(this.#key, true, false);
  }

  key(): Uint8Array {
    assert(this.#valid, 'key needs a valid iterator');
    return this.#key.subarray(1);
  }

  value(): Uint8Array {
    assert(this.#valid, 'value needs a valid iterator');
    return this.#value;
  }

  rows(): RowBatch {
    return this.#row.set(this.key(), this.value());
  }

  nextRows(): void {
    if (this.#reverse) this.prev();
    else this.next();
  }

  [Symbol.dispose](): void {
    this.#valid = false;
    this.#end();
  }

  /** Starts iterating at `from`. The iterator checks its own bounds instead of relying on LMDB's. */
  #from(from: Uint8Array, reverse: boolean, inclusive: boolean): void {
    assert(!this.#snapshot.disposed, 'iterator used after its snapshot');
    this.#end();
    this.#reverse = reverse;
    const { db, transaction } = this.#snapshot;
    this.#walk = db
      .getRange({ start: from, reverse, transaction, snapshot: true } as never)
      [Symbol.iterator]() as Iterator<Entry>;
    this.#step(inclusive ? undefined : from);
  }

  #step(except?: Uint8Array): void {
    const walk = this.#walk as Iterator<Entry>;
    let { done, value } = walk.next();
    if (except !== undefined && done !== true && equalBytes(value.key, except)) ({ done, value } = walk.next());
    this.#valid =
      done !== true && compareBytes(value.key, this.#lower) >= 0 && compareBytes(value.key, this.#upper) < 0;
    if (!this.#valid) {
      this.#end();
      return;
    }
    this.#key = copyBytes((value as Entry).key);
    this.#value = copyBytes((value as Entry).value);
  }

  #end(): void {
    this.#walk?.return?.();
    this.#walk = undefined;
  }
}

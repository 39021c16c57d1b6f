/**
 * The storage engine interface: ordered keys in a few column families, atomic write batches, and snapshots.
 * `MemoryEngine`, `LsmEngine` and `LmdbEngine` implement it, and `tests/contract/kv-engine.ts` tests the contract.
 *
 * Reads are synchronous. A read that needs data from disk throws a {@link BlockMiss}. The caller awaits
 * `engine.load(miss)` and retries the operation on the same snapshot (see {@link runRead}). Read operations must
 * therefore be safe to retry: read first, and cause side effects only after all reads have succeeded.
 *
 * Keys are compared as unsigned bytes, and a prefix sorts before any longer key. Ranges are half-open.
 */
import { assert, type KeySpan } from '@tessera/base';
import type { FoundFile, Job } from '@tessera/env';
import type { ColumnFamily } from './column-family.ts';
import { EngineError } from './engine-error.ts';
import type { SstSummary } from './table-summary.ts';
import type { WriteBatch } from './write-batch.ts';

export * from './column-family.ts';
export * from './engine-error.ts';

/**
 * Thrown by a read whose data is not in memory. It is not an Error, because it is not a failure and needs no stack
 * trace. Once loaded, the missing blocks stay pinned by the snapshot until `unpin()`, so a retry makes progress
 * regardless of the cache size.
 */
export class BlockMiss {
  readonly snapshot: EngineSnapshot;
  /** Engine-specific descriptions of the missing blocks. Never empty. */
  readonly blocks: readonly unknown[];
  /** Disk read statistics, filled in by the load. */
  readonly loaded: BlockLoads = { blockReads: 0, blockReadBytes: 0 };

  constructor(snapshot: EngineSnapshot, blocks: readonly unknown[]) {
    assert(blocks.length > 0, 'a miss lists at least one block');
    this.snapshot = snapshot;
    this.blocks = blocks;
  }
}

/** The number of blocks read from disk, and their size in memory. */
export interface BlockLoads {
  blockReads: number;
  blockReadBytes: number;
}

export function addLoads(to: BlockLoads, { blockReads, blockReadBytes }: BlockLoads): void {
  to.blockReads += blockReads;
  to.blockReadBytes += blockReadBytes;
}

/** Half-open iterator bounds. An absent bound is unbounded. The engine copies the bounds. */
export interface IteratorOptions {
  readonly lower?: Uint8Array | undefined;
  readonly upper?: Uint8Array | undefined;
  /** The highest upper bound that the caller may pass to {@link EngineIterator.moveOn}. */
  readonly reach?: Uint8Array | undefined;
}

/**
 * A read-only batch of decoded rows, stored as offsets into buffers. For `i` in `[begin, end)`, the key of row `i`
 * is `keyBytes[places[4 * i], places[4 * i + 1])` and its value is
 * `valueSources[i][places[4 * i + 2], places[4 * i + 3])`. Values are valid until the snapshot is disposed, like those of `value()`.
 */
export interface RowBatch {
  readonly keyBytes: Uint8Array;
  readonly valueSources: readonly Uint8Array[];
  readonly places: Int32Array;
  readonly begin: number;
  readonly end: number;
}

/** Receives rows where they are stored, without their keys being rebuilt. See {@link EngineIterator.offerRows}. */
export interface RowTaker {
  /** Announces the buffer of the rows, and a buffer that begins with the key of the last row passed until the iterator moves again. */
  begin(bytes: Uint8Array, view: DataView, lastKey: Uint8Array, lastKeyView: DataView): void;
  /**
   * Returns whether the iterator may pass a row. Its key has `keyLength` bytes, of which exactly the first `common` equal
   * those of the last key. Each later byte `i` is `bytes[keyAt + i]`. The value is `bytes[valueStart, valueEnd)`.
   */
  take(common: number, keyLength: number, keyAt: number, valueStart: number, valueEnd: number): boolean;
}

/**
 * An iterator over one column family of a snapshot. It is invalid until the first seek, and again after it moves past
 * either bound. If a move throws {@link BlockMiss}, the position is undefined until the caller loads the miss and
 * either repeats the call or seeks again. Writes do not affect the iterator. It must not be used after its snapshot is
 * disposed.
 */
export interface EngineIterator extends Disposable {
  /** Moves to the first key within the bounds. */
  seekToFirst(): void;
  /** Moves to the last key within the bounds. */
  seekToLast(): void;
  /** Moves to the first key >= `key` within the bounds. `key` is borrowed for the call. */
  seek(key: Uint8Array): void;
  /** Moves to the last key <= `key` within the bounds. */
  seekForPrev(key: Uint8Array): void;
  /**
   * Sets a temporary bound for the current iteration and the next seek, so that the iterator does not skip over many
   * tombstones in a range that the caller may never need. An iterator that stopped at the horizon resumes when the
   * horizon is extended. `undefined` or a change of direction removes the horizon.
   *
   * The key is retained, not copied. An engine that finds the next key cheaply may ignore the horizon. May throw
   * {@link BlockMiss}.
   */
  setHorizon(horizon: Uint8Array | undefined): void;
  /**
   * Replaces the bounds and moves to the first key within them, which is cheaper than opening another iterator. The keys
   * are retained, not copied. Returns false without any effect unless they are between the current upper bound and
   * `reach`. Absent in engines that would not benefit. After a {@link BlockMiss}, the caller must seek.
   */
  moveOn?(lower: Uint8Array, upper: Uint8Array): boolean;
  /** Requires `valid`. */
  next(): void;
  /** Requires `valid`. */
  prev(): void;
  readonly valid: boolean;
  /** Returns the current key, which is read-only and borrowed until the iterator moves. Requires `valid`. */
  key(): Uint8Array;
  /**
   * Returns the current value, which is read-only and borrowed until the snapshot is disposed. Requires `valid`. May
   * throw {@link BlockMiss}.
   */
  value(): Uint8Array;
  /**
   * Returns the current row and the rows that follow it in iteration order, without a view or a call per row. The batch
   * has at least one row, and up to about `wanted` if they only need decoding. It is borrowed until the iterator moves,
   * and the iterator stays on its first row.
   *
   * With `keysOnly`, no values are read and the value offsets are meaningless. Requires `valid`. May throw
   * {@link BlockMiss}.
   */
  rows(wanted?: number, keysOnly?: boolean): RowBatch;
  /** Moves past all rows of the last `rows()` call, in the current direction. */
  nextRows(): void;
  /**
   * Offers the rows that follow the last `rows()` call of a forward scan, for as long as they are in one block and only need
   * decoding. If any is taken, the iterator moves to the last such row and returns true. Otherwise nothing changes. Absent
   * in engines that would not benefit. May throw {@link BlockMiss}.
   */
  offerRows?(taker: RowTaker): boolean;
  /**
   * Reports that no row in `[first, end)` is visible to an MVCC read at timestamp `at` or later. Absent in engines that
   * would not benefit.
   */
  reportGap?(first: Uint8Array, end: Uint8Array, at: bigint): void;
  /**
   * If the current row is in a range reported by {@link reportGap}, skips to the end of the range or to a row that was
   * written there since. `at` is the read timestamp. Call it before `rows()`. Requires `valid`. May throw
   * {@link BlockMiss}.
   */
  passGap?(at: bigint): void;
}

/** The result of {@link EngineSnapshot.nearest}. */
export interface NearRow {
  /** Borrowed until the next lookup. */
  key(): Uint8Array;
  /** Read-only, and borrowed until the snapshot is disposed. */
  value(): Uint8Array;
}

/** The rows that an MVCC read at timestamp `at` or later finds in a range that has no lock and no later version. */
export interface Tally extends DataRange {
  readonly at: bigint;
  readonly rows: number;
  /** The size of the rows, if the read has measured it. */
  readonly bytes: number | undefined;
}

/**
 * The engine's state at one sequence number. Taking a snapshot copies nothing. Dispose of it promptly, because it
 * prevents space from being reclaimed.
 */
export interface EngineSnapshot extends Disposable {
  /** The sequence number of the last visible write. */
  readonly sequence: number;
  /**
   * Returns the value, which is read-only and borrowed until the snapshot is disposed. `key` is borrowed for the call.
   */
  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined;
  /**
   * Returns the result of `get` for each key, in order. One miss lists the missing blocks of all keys. Once the values
   * have reached `bytesMax`, the engine may leave out the remaining keys.
   */
  multiGet(cf: ColumnFamily, keys: readonly Uint8Array[], bytesMax?: number): (Uint8Array | undefined)[];
  /**
   * Returns the first row at or after `key` if it shares the first `prefixLength` bytes with `key`. This is a seek
   * without an iterator. The result is borrowed until the next lookup on any snapshot. Rows at or after `end` may be
   * omitted, which lets the engine skip SST files that hold only older versions. Absent in engines whose iterators are
   * equally cheap.
   */
  nearest?(cf: ColumnFamily, key: Uint8Array, prefixLength: number, end?: Uint8Array): NearRow | undefined;
  /** Creates an iterator. This never throws a miss, but the first seek may. */
  iterator(cf: ColumnFamily, options?: IteratorOptions): EngineIterator;
  /**
   * Throws a {@link BlockMiss} whose load only yields to the event loop. Use it in a read that skips many entries
   * without finding a result. Absent in engines whose reads never miss.
   */
  pause?(): never;
  /** Keeps a tally of this snapshot in memory, and retains its keys. Absent in engines that cannot tell what has changed. */
  reportTally?(tally: Tally): void;
  /** Returns the first reported tally within the range that is still true of this snapshot. */
  findTally?(range: DataRange): Tally | undefined;
  /** Unpins the blocks that were loaded for misses. Call it after an operation, or after each page of a long scan. */
  unpin(): void;
}

export interface RangeStats {
  /** The size as stored, which is after compression in SST files. */
  readonly sizeBytes: number;
  /** The size of the keys and values before compression. */
  readonly rawBytes: number;
  readonly keys: number;
}

/**
 * The inputs of flow control. They are zero in an engine without background work. Arrays are indexed by column family
 * ID.
 */
export interface EngineSignals {
  /** The number of full memtables that are waiting to be flushed. */
  readonly immutableMemtables: number;
  readonly memtableBytes: number;
  readonly level0Files: readonly number[];
  readonly pendingCompactionBytes: readonly number[];
}

/** The engine's keys in `[lower, upper)`. Unlike a `KeyRange`, it is always bounded. */
export interface DataRange {
  readonly lower: Uint8Array;
  readonly upper: Uint8Array;
}

export interface CfRange extends DataRange {
  readonly cf: ColumnFamily;
}

/** The input of a background read job. */
export interface SnapshotInput<I> {
  /** An opaque description of the snapshot. The job passes it to `openSnapshot`. */
  readonly snapshot: unknown;
  readonly input: I;
}

/** The engine's side of a snapshot that another thread reads. */
export interface SharedSnapshot {
  /** Returns the plain data that the thread passes to `ReaderCache.open`. */
  ship(): unknown;
  /** Records `ReaderSnapshot.findings`, so that later reads skip the same deleted keys. */
  learn(findings: unknown): void;
  /** Rejects with an error of the thread as if a local read had failed. Corruption starts a repair. */
  rethrow(error: unknown): Promise<never>;
}

/** An SST file that was created outside the engine. */
export interface ExternalSst {
  readonly cf: ColumnFamily;
  readonly path: string;
  /**
   * The file's summary, if this process wrote the file or verified it with `checkTable`. The engine then does not read
   * the file again.
   */
  readonly checked?: SstSummary | undefined;
}

export interface FlushOptions {
  /** No request is waiting for the flush, so it is subject to the background write rate limit. */
  readonly inBackground?: boolean;
}

/** A key range in which a corrupt file held entries. Every read that touches it fails with KV:Engine:Corruption. */
export interface LostRange extends KeySpan<string> {
  readonly cf: ColumnFamily;
  /** The path of the corrupt file. */
  readonly file: string;
}

/** A missing or corrupt file, and an upper bound of the number of entries that are unreadable without it. */
export interface LostFile {
  readonly path: string;
  readonly entriesMax: number;
}

/** An SST or blob file. */
export interface EngineFile {
  readonly number: number;
  readonly sizeBytes: number;
}

/** The numbers of files that were found corrupt, and that were replaced, since the engine was opened. */
export interface DamageCounts {
  corruptFiles: number;
  replacedFiles: number;
}

/** Finds corrupt files and reports what they have cost. */
export interface EngineDamage {
  readonly counts: Readonly<DamageCounts>;
  /** Lets the owner replace the error of reads in a lost range, for example because it cannot be repaired. */
  explain: ((range: LostRange) => Error | undefined) | undefined;
  /**
   * Returns the lost ranges, sorted by start key. They survive restarts. A range deletion makes its range readable
   * again, so one batch that deletes a lost range and writes its contents repairs it atomically.
   */
  lostRanges(): readonly LostRange[];
  /** Returns the files whose intact copies would undo the loss of `ranges`. */
  lostFiles(ranges: readonly LostRange[]): LostFile[];
  /** Undoes the losses whose files are readable again. Opening the engine does this too. */
  restore(): Promise<void>;
  /** Lists the engine's `lost+found` directory. */
  keptFiles(): Promise<FoundFile[]>;
  /** Deletes the files that `LsmOptions.defersCleanup` has left, or moves them to `lost+found` if `isDamaged`. */
  clearLeftovers(isDamaged: boolean): Promise<void>;
  /** Makes the remains of lost ranges readable. Keys may be missing there, and older or deleted values may reappear. */
  acceptLoss(cf: ColumnFamily, spans: readonly KeySpan<string>[]): Promise<void>;
  /** Returns the current files, oldest first. */
  files(): readonly EngineFile[];
  /**
   * Reads a whole file and resolves with false if it is corrupt, once its lost ranges are recorded. A file that no
   * longer exists counts as intact. `throttle` is awaited after each read.
   */
  verify(number: number, throttle: (bytes: number) => Promise<void>): Promise<boolean>;
}

export interface KvEngine {
  /** Absent in engines without checksums. */
  readonly damage?: EngineDamage;
  /** The sequence number of the last write, or 0 if there has been none. */
  readonly sequence: number;
  /**
   * Writes up to this sequence number survive a crash. It stays 0 in an in-memory engine. Writes become durable in
   * order, through `flush` or background flushes.
   */
  readonly persistedSequence: number;
  /**
   * Applies the operations of a batch atomically and in order, and returns the batch's sequence number. Later snapshots
   * see the whole batch, and earlier snapshots see none of it. The batch is borrowed for the call and can be reused
   * afterwards. An empty batch has no effect.
   *
   * Throws KV:Engine:Busy, without writing anything, if the memory for unflushed writes is exhausted. Flow control (see
   * `signals`) must throttle writes before that happens.
   */
  write(batch: WriteBatch): number;
  snapshot(): EngineSnapshot;
  /**
   * Runs a job that scans a snapshot and would block the event loop, in a helper thread if one is available. `ranges`
   * has at most one range per column family. The caller must keep the snapshot until the job has finished. Rejects with
   * the job's error. Absent in engines that can only be read on the event loop.
   */
  readInBackground?<I, O>(
    job: Job<SnapshotInput<I>, O>,
    snapshot: EngineSnapshot,
    ranges: readonly CfRange[],
    input: I,
  ): Promise<O>;
  /**
   * Prepares a snapshot for a reader thread, which must stay within `ranges`. The conditions of {@link readInBackground}
   * apply. Neither method causes a flush.
   */
  share?(snapshot: EngineSnapshot, ranges: readonly CfRange[]): SharedSnapshot;
  /** Loads the blocks listed in `miss`. If it rejects with an {@link EngineError}, the read must fail too. */
  load(miss: BlockMiss): Promise<void>;
  /**
   * Estimates the size of `[start, end)` without reading any data block. The estimate includes obsolete versions,
   * except those covered by a newer range deletion. An absent bound is unbounded.
   */
  approximateStats(cf: ColumnFamily, start?: Uint8Array, end?: Uint8Array): RangeStats;
  /** Like {@link approximateStats}, but reads enough data to get `rawBytes` and `keys` right to within a quarter. */
  measureRange?(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<RangeStats>;
  /**
   * Returns keys that split `[start, end)` into parts of about `pieceBytes` before compression. It uses only SST file
   * metadata and ignores unflushed writes, so the result may be empty.
   */
  approximateSplitKeys(cf: ColumnFamily, pieceBytes: number, start?: Uint8Array, end?: Uint8Array): Uint8Array[];
  signals(): EngineSignals;
  /**
   * Ingests SST files atomically. Their keys are newer than every write before the call, and are durable when the
   * promise resolves. Absent in engines without SST files.
   */
  ingest?(tables: readonly ExternalSst[]): Promise<void>;
  /**
   * Deletes the SST files that are entirely within `[start, end)`. Older versions may reappear, so use it only on
   * ranges that are no longer read or written. Absent in engines without SST files.
   */
  deleteFilesInRange?(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void>;
  /** Resolves when every write made before the call is in files (see `persistedSequence`). */
  flush(options?: FlushOptions): Promise<void>;
  /** Stops background work and closes files, without flushing. Reads and writes throw afterwards. */
  close(): Promise<void>;
}

/** Maximum number of retries of one read. Each retry must follow a load of blocks that were missing before. */
const RERUN_LIMIT = 100_000;

/**
 * Runs a read operation and retries it after each miss. If all data is in memory, the result is returned without a
 * promise. After retries, the snapshot is unpinned but not disposed. Disk reads are added to `loads`.
 */
export function runRead<T>(
  engine: Pick<KvEngine, 'load'>,
  snapshot: EngineSnapshot,
  operation: () => T,
  loads?: BlockLoads,
): T | Promise<T> {
  try {
    return operation();
  } catch (thrown) {
    if (!(thrown instanceof BlockMiss)) throw thrown;
    return retryRead(engine, snapshot, operation, thrown, loads);
  }
}

/** Continues like {@link runRead} for a caller that has made the first attempt itself, and has caught `first`. */
export async function retryRead<T>(
  engine: Pick<KvEngine, 'load'>,
  snapshot: EngineSnapshot,
  operation: () => T,
  first: BlockMiss,
  loads?: BlockLoads,
): Promise<T> {
  let miss = first;
  try {
    for (let run = 0; run < RERUN_LIMIT; run++) {
      await engine.load(miss);
      if (loads !== undefined) addLoads(loads, miss.loaded);
      try {
        return operation();
      } catch (thrown) {
        if (!(thrown instanceof BlockMiss)) throw thrown;
        miss = thrown;
      }
    }
    throw new EngineError(
      'KV:Engine:Invalid',
      `a read was retried ${RERUN_LIMIT} times after cache misses; read the range in smaller pages`,
    );
  } finally {
    snapshot.unpin();
  }
}

/**
 * The storage engine as everything above sees it: ordered bytes in a few column families, atomic batches,
 * snapshots as values. `MemoryEngine` and `LsmEngine` implement it; `tests/contract/kv-engine.ts` is its contract.
 *
 * Reads are plain synchronous calls. Data that is not in memory is a *miss*: the read throws one {@link BlockMiss},
 * the driver awaits `engine.load(miss)` and runs the same operation again on the same snapshot ({@link runRead}).
 * Code between a driver and the engine must therefore be repeatable: read first, act when all reads have succeeded.
 *
 * Keys order as unsigned bytes, shorter first on a tie. Ranges are half open.
 */
import { assert } from '@tessera/base';
import type { Job } from '@tessera/env';
import type { ColumnFamily } from './column-family.ts';
import { EngineError } from './engine-error.ts';
import type { TableSummary } from './lsm/table/table-summary.ts';
import type { WriteBatch } from './write-batch.ts';

export * from './column-family.ts';
export * from './engine-error.ts';

/**
 * Thrown by a read whose data is not in memory. Not an Error: it carries no stack and is not a failure. The blocks
 * it names stay pinned in its snapshot once loaded, until `unpin()`, so that running the operation again makes progress
 * whatever the cache's size.
 */
export class BlockMiss {
  readonly snapshot: EngineSnapshot;
  /** What is missing; the engine's own business. Never empty. */
  readonly blocks: readonly unknown[];
  /** What was read from the disk for it, once it is loaded. */
  readonly loaded: BlockLoads = { blockReads: 0, blockReadBytes: 0 };

  constructor(snapshot: EngineSnapshot, blocks: readonly unknown[]) {
    assert(blocks.length > 0, 'a miss names blocks');
    this.snapshot = snapshot;
    this.blocks = blocks;
  }
}

/** Blocks that were read from the disk, and their size in memory. */
export interface BlockLoads {
  blockReads: number;
  blockReadBytes: number;
}

export function addLoads(to: BlockLoads, { blockReads, blockReadBytes }: BlockLoads): void {
  to.blockReads += blockReads;
  to.blockReadBytes += blockReadBytes;
}

/** Half-open bounds; absent means unbounded. The engine copies what it keeps. */
export interface IteratorOptions {
  readonly lower?: Uint8Array | undefined;
  readonly upper?: Uint8Array | undefined;
}

/**
 * Rows that lie ready, as places in two buffers: the key of row `i` is `keyBytes[places[4 * i], places[4 * i + 1])`, its value
 * `valueBytes[places[4 * i + 2], places[4 * i + 3])`, for `i` from `begin` up to `end`. Read only. Values stay until the snapshot is disposed, as
 * those of `value()` do.
 */
export interface RowBatch {
  readonly keyBytes: Uint8Array;
  readonly valueBytes: Uint8Array;
  readonly places: Int32Array;
  readonly begin: number;
  readonly end: number;
}

/**
 * A cursor over one family of a snapshot. It starts invalid; a seek positions it. Moving past either bound makes it
 * invalid; only a seek makes it valid again. After a move that threw {@link BlockMiss}, load the miss and repeat the same
 * call, or seek anew; its place is undefined until then. Disposing the snapshot ends it. Writes never disturb it.
 */
export interface EngineIterator extends Disposable {
  /** First key of the range. */
  seekToFirst(): void;
  /** Last key of the range. */
  seekToLast(): void;
  /** First key >= `key` (borrowed for the call) within the bounds. */
  seek(key: Uint8Array): void;
  /** Last key <= `key` within the bounds. */
  seekForPrev(key: Uint8Array): void;
  /**
   * From now on, and in the walk that begins next, moves need look no further than this key of the range, where they end as at its bound: so a walk
   * does not pay for what lies behind many deleted keys before it gets there. A walk that ended there goes on when it may look further;
   * undefined: to the bound. The key is kept, not copied. An engine that finds the next key at once may look further than asked. May throw {@link BlockMiss}. Turning forgets it.
   */
  lookTo(horizon: Uint8Array | undefined): void;
  /** Needs `valid`. */
  next(): void;
  /** Needs `valid`. */
  prev(): void;
  readonly valid: boolean;
  /** Borrowed until the iterator moves; read only. Needs `valid`. */
  key(): Uint8Array;
  /** Borrowed until the snapshot is disposed; read only. Needs `valid`. May throw {@link BlockMiss}. */
  value(): Uint8Array;
  /**
   * The current row and rows that follow it in the order of the walk, for readers of many: no view, no call a row. At least one; more where they
   * cost no more than decoding, about `wanted` at most. Borrowed until the iterator moves, which it does from the first of them on, as if
   * they had not been asked for. With `keysOnly` places of values mean nothing, and none is read for them. Needs `valid`. May throw {@link BlockMiss}.
   */
  rows(wanted?: number, keysOnly?: boolean): RowBatch;
  /** Moves past all rows of the last `rows()`, in the order of the walk: onwards after a move forward, back after one back. */
  nextRows(): void;
  /**
   * Reads of versioned keys may tell that the rows in `[first, end)` show nothing to whoever reads at `at` or later. Absent where it would spare nothing.
   */
  tellGap?(first: Uint8Array, end: Uint8Array, at: bigint): void;
  /**
   * Where the current row is in a range that was told so ({@link tellGap}), goes on behind it, or at a row in it that was written since. For a reader at
   * `at`, before it asks for rows. Needs `valid`. May throw {@link BlockMiss}.
   */
  passGap?(at: bigint): void;
}

/** A row that was looked up alone. */
export interface NearRow {
  /** Borrowed until the next look. */
  key(): Uint8Array;
  /** Borrowed until the snapshot is disposed; read only. */
  value(): Uint8Array;
}

/** The engine's state at one sequence number: taking and holding it copies nothing. Dispose of it soon: it holds back space. */
export interface EngineSnapshot extends Disposable {
  /** The last write it sees. */
  readonly sequence: number;
  /** The value, borrowed until the snapshot is disposed and read only, or undefined. `key` is borrowed for the call. */
  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined;
  /** As `get` for each key, in their order; a miss names the blocks of all of them. */
  multiGet(cf: ColumnFamily, keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
  /**
   * The first row at or after `key`, when it begins with the same `prefixLength` bytes: what an iterator's seek finds, for one look. Borrowed until
   * the next look of any snapshot. Absent where an iterator costs no more. A row from `end` on may be left out: then tables with
   * older versions only are not read.
   */
  nearest?(cf: ColumnFamily, key: Uint8Array, prefixLength: number, end?: Uint8Array): NearRow | undefined;
  /** Never misses; the first seek may. */
  iterator(cf: ColumnFamily, options?: IteratorOptions): EngineIterator;
  /** Throws a {@link BlockMiss} that ends with the turn of others: for reads that pass very much without a result. Absent where reads never miss. */
  pause?(): never;
  /** Lets go of blocks loaded for misses: the end of an operation, or of a page of a long scan. */
  unpin(): void;
}

export interface RangeStats {
  readonly sizeBytes: number;
  readonly keys: number;
}

/** What flow control watches; zeros where an engine never falls behind. Per-family items are indexed by id. */
export interface EngineSignals {
  /** Full memtables that wait for their flush. */
  readonly immutableMemtables: number;
  readonly memtableBytes: number;
  readonly level0Files: readonly number[];
  readonly pendingCompactionBytes: readonly number[];
}

/** Half open, of one family. */
export interface FamilyRange {
  readonly cf: ColumnFamily;
  readonly lower: Uint8Array;
  readonly upper: Uint8Array;
}

/** What a job that reads beside the loop is given. */
export interface SnapshotInput<I> {
  /** The engine's own business: `openSnapshot` opens it there. */
  readonly snapshot: unknown;
  readonly input: I;
}

/** A file in the format of the engine's tables, made elsewhere. */
export interface ExternalTable {
  readonly cf: ColumnFamily;
  readonly path: string;
  /** What it holds, from whoever wrote it in this process or looked through it (`checkTable`): it is not read once more. */
  readonly checked?: TableSummary | undefined;
}

export interface FlushOptions {
  /** No request waits for it: it keeps to the limit of background writes. */
  readonly inBackground?: boolean;
}

export interface KvEngine {
  /** The last write's sequence number, 0 when there was none. */
  readonly sequence: number;
  /**
   * Writes up to this one survive a crash. Stays 0 in an engine that keeps nothing on disk. Writes become durable by
   * `flush`, by background flushes in order, and with a log by `syncLog` of the implementation.
   */
  readonly persistedSequence: number;
  /**
   * Applies the batch atomically, in the order of its operations, and returns its sequence number. Later snapshots see all of
   * it, earlier ones nothing. The batch is borrowed for the call and may be cleared and used again. An empty one changes nothing.
   * Throws KV:Engine:Busy, with nothing written, when memory for unflushed writes is exhausted: flow control (`signals`) must act before.
   */
  write(batch: WriteBatch): number;
  snapshot(): EngineSnapshot;
  /**
   * Runs a job that reads ranges of a snapshot, one a family, from front to back and would hold up the loop: in a helper thread where there are any. The snapshot
   * is the caller's, and stays until the job has ended. Rejects with what the job throws. Absent where an engine is read on the loop only.
   */
  readBeside?<I, O>(
    job: Job<SnapshotInput<I>, O>,
    snapshot: EngineSnapshot,
    ranges: readonly FamilyRange[],
    input: I,
  ): Promise<O>;
  /** Brings in what `miss` names. Rejects with {@link EngineError} when that fails; the operation must then fail too. */
  load(miss: BlockMiss): Promise<void>;
  /**
   * Estimate for `[start, end)`: live and dead versions alike, but for what newer range deletions cover; absent bounds are open. Cheap: no data
   * block is read.
   */
  approximateStats(cf: ColumnFamily, start?: Uint8Array, end?: Uint8Array): RangeStats;
  /**
   * Keys that cut `[start, end)` into pieces of about `pieceBytes`, from what tables say of themselves: writes that are only in
   * memory are not asked, so there may be none.
   */
  approximateSplitKeys(cf: ColumnFamily, pieceBytes: number, start?: Uint8Array, end?: Uint8Array): Uint8Array[];
  signals(): EngineSignals;
  /** Takes over tables, all or none; newer than every write before the call. On disk when it resolves. Absent where an engine has no tables. */
  ingest?(tables: readonly ExternalTable[]): Promise<void>;
  /** Frees what lies wholly in `[start, end)`; older versions may show instead. Only for ranges that nobody reads or writes; absent likewise. */
  deleteFilesInRange?(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): Promise<void>;
  /** Resolves when every write made before the call is in files (see `persistedSequence`). */
  flush(options?: FlushOptions): Promise<void>;
  /** Ends background work and releases files; does not flush. Reads and writes throw afterwards. */
  close(): Promise<void>;
}

/** No operation is run again more often: each run must have loaded blocks the one before lacked. */
const RERUN_LIMIT = 100_000;

/**
 * Runs a repeatable read operation: at once and without a promise when its data is in memory, else as often as
 * blocks are missing. Unpins the snapshot at its end; the snapshot stays the caller's. `loads` counts what came from the disk.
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
    return rerun(engine, snapshot, operation, thrown, loads);
  }
}

async function rerun<T>(
  engine: Pick<KvEngine, 'load'>,
  snapshot: EngineSnapshot,
  operation: () => T,
  first: BlockMiss,
  loads: BlockLoads | undefined,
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
    throw new EngineError('KV:Engine:Invalid', `a read missed ${RERUN_LIMIT} times: split it into pages`);
  } finally {
    snapshot.unpin();
  }
}

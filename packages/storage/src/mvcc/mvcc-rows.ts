/**
 * A pull-based cursor over the rows of a region at one timestamp, for the coprocessor. Keys are user keys.
 *
 * A scan can stop and resume at any point: after a block miss or `pause`, it seeks past the last row that it returned.
 */
import { compareBytes, copyBytes, EMPTY_BYTES } from '@tessera/base';
import { briefDataKey, txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import { BlockMiss, type EngineSnapshot } from '@tessera/engine';
import { type RowSample, selectRow } from '../common/read-load.ts';
import { afterVersions, DeletedKeyRun } from './deleted-key-run.ts';
import type { ReadView } from './lock-info.ts';
import { MvccFailure } from './mvcc-error.ts';
import { MvccReader, type MvccStats, newMvccStats } from './mvcc-reader.ts';
import { MvccScan, type ScanOptions } from './mvcc-scan.ts';
import { pointGet } from './point-get.ts';
import { RowBlock } from './row-block.ts';

/** The blocks of closed cursors. Allocating the buffers of one costs as much as reading twenty rows. */
const spareBlocks: RowBlock[] = [];
const SPARE_BLOCKS_MAX = 16;

/** Thrown when a read cannot continue, usually because of a lock. */
export class BlockedRead extends Error {
  readonly failure: MvccFailure;

  constructor(failure: MvccFailure) {
    super('a read is blocked');
    this.failure = failure;
  }
}

export interface RowsOptions {
  /** Returns empty values and does not load long ones. */
  readonly keyOnly?: boolean;
  /** With `report`, a blocked row is returned with its `failure` and the scan continues. The default is to throw. */
  readonly onBlockedRow?: 'throw' | 'report';
  /** See {@link ScanOptions.expectedRows}. */
  readonly expectedRows?: number;
  /** The block that `nextRows` fills. Callers that consume each block immediately can share one. */
  readonly block?: RowBlock;
}

export class MvccRows {
  /** Borrowed until the snapshot is disposed. */
  value: Uint8Array = EMPTY_BYTES;
  commitTs = 0n;
  /** The failure of the current row, if `onBlockedRow` is `report`. */
  failure: MvccFailure | undefined;
  readonly stats: MvccStats = newMvccStats();
  /** Increases with each finished lookup and whenever a scan has passed keys that it will not read again. */
  progress = 0;
  /** If set, it receives the keys of some of the rows. */
  sample: RowSample | undefined;
  readonly #data: EngineSnapshot;
  #view: ReadView;
  #withCommitTs = false;
  #metNewer: boolean | undefined;
  #reader: MvccReader | undefined;
  #scan: MvccScan | undefined;
  /** The scan of the previous range, until the next read moves it on. */
  #earlier: MvccScan | undefined;
  /** A user key; see {@link seek}. */
  #reach: Uint8Array | undefined;
  readonly #options: RowsOptions;
  #lower: Uint8Array | undefined;
  #upper: Uint8Array | undefined;
  #reverse = false;
  /** The data key up to which the scan is complete. */
  #passed: Uint8Array | undefined;
  /** The data key of the current row. The user key is decoded on demand. */
  #dataKey: Uint8Array | undefined;
  #key: Uint8Array | undefined = EMPTY_BYTES;
  #block: RowBlock | undefined;
  readonly #dead = new DeletedKeyRun();
  /** The last deleted key that had been passed at the latest miss. */
  #deadPassed: Uint8Array | undefined;

  constructor(data: EngineSnapshot, view: ReadView, options: RowsOptions = {}) {
    this.#data = data;
    this.#view = view;
    this.#options = options;
  }

  /** The user key of the last row returned. */
  get key(): Uint8Array {
    this.#key ??= userKeyOfDataKey(this.#dataKey as Uint8Array);
    return this.#key;
  }

  /**
   * Makes `commitTs` available for each row. Locks of committed transactions have no commit timestamp, so they then
   * block the read like any other lock.
   */
  needCommitTs(): void {
    this.#withCommitTs = true;
    this.#view = { ...this.#view, committedLocks: [] };
  }

  /** Starts the tracking that `holdsForLater` needs. It covers the reads from now on. */
  needHoldsForLater(): void {
    this.#metNewer = false;
    if (this.#reader !== undefined) this.#reader.metNewer = false;
  }

  /** Whether a read at any later timestamp would see the same rows, provided that the region is not written to. */
  get holdsForLater(): boolean {
    return (this.#reader === undefined ? this.#metNewer : this.#reader.metNewer) === false;
  }

  get(key: Uint8Array): boolean {
    const dataKey = briefDataKey(key);
    const found = this.#read((reader) => {
      reader.findNewer(dataKey, this.#view.ts);
      return pointGet(reader, dataKey, this.#view, this.#withCommitTs);
    });
    this.progress++;
    if (found === undefined) return false;
    this.#key = key;
    if (this.sample !== undefined) this.#sampleRow(this.sample);
    if (found instanceof MvccFailure) {
      this.#blocked(found);
      return true;
    }
    this.failure = undefined;
    this.value = found.value;
    this.commitTs = found.commitTs;
    return true;
  }

  /**
   * Starts a scan. Both bounds are required and must be within the region. `reach` is the end of the last range that may
   * follow. Ascending ranges up to it share their iterators.
   */
  seek(
    { start, end }: { readonly start: Uint8Array; readonly end: Uint8Array },
    backward: boolean,
    reach?: Uint8Array,
  ): void {
    const upper = txnDataKey(end);
    const earlier = backward || this.#reverse ? undefined : (this.#scan ?? this.#earlier);
    if (earlier === undefined) this.seekData(txnDataKey(start), upper, backward);
    else {
      this.#dead.end(undefined);
      this.#earlier = earlier;
      this.#scan = this.#passed = undefined;
      this.#lower = txnDataKey(start);
      this.#upper = upper;
    }
    this.#reach = backward ? undefined : reach;
  }

  /** Like {@link seek}, but with data keys. An absent bound is unbounded. */
  seekData(lower: Uint8Array | undefined, upper: Uint8Array | undefined, backward: boolean): void {
    this.pause();
    this.#dead.end(undefined);
    this.#lower = lower;
    this.#upper = upper;
    this.#reverse = backward;
    this.#reach = undefined;
  }

  next(): boolean {
    const scan = this.#read((reader) => {
      const found = this.#walk(reader);
      return found.next() ? found : undefined;
    });
    if (scan === undefined) return false;
    this.failure = undefined;
    if (scan.failure !== undefined) this.#blocked(scan.failure);
    this.#at(scan.key, scan.key);
    if (this.sample !== undefined) this.#sampleRow(this.sample);
    this.value = scan.value;
    this.commitTs = scan.commitTs;
    return true;
  }

  /**
   * Returns up to `most` further rows, or undefined at the end of the scan. The key offsets in the block are valid only
   * with `withKeys`. Afterwards `key` is that of the last row, but `value` and `commitTs` may not be.
   */
  nextRows(most: number, withKeys: boolean): RowBlock | undefined {
    const block = (this.#block ??= this.#options.block ?? spareBlocks.pop() ?? new RowBlock());
    const { sample } = this;
    // Only the last key of a block is always known, so a block ends at the next row of the sample.
    const count = sample === undefined ? most : Math.min(most, sample.next - sample.rows + 1);
    const rowKey = this.#withCommitTs
      ? undefined
      : this.#read((reader) => this.#walk(reader).plainRows(block, count, withKeys));
    if (rowKey === undefined) {
      if (!this.next()) return undefined;
      const { key, value } = this;
      block.reset(key, 1);
      block.push(0, key.length, value, 0, value.length);
      return block;
    }
    this.failure = undefined;
    this.#at((this.#scan as MvccScan).key, rowKey);
    if (sample !== undefined) this.#sampleRow(sample, block.count);
    return block;
  }

  /** Counts `rows`, of which the current row is the last. */
  #sampleRow(sample: RowSample, rows = 1): void {
    sample.rows += rows;
    while (sample.rows > sample.next) selectRow(sample, copyBytes(this.key));
  }

  /** Releases the engine iterators. The scan resumes after the last row that it returned. */
  pause(): void {
    if (this.#passed !== undefined) {
      if (this.#reverse) this.#upper = this.#passed;
      else this.#lower = afterVersions(this.#passed);
    }
    this.#passed = undefined;
    this.#scan?.[Symbol.dispose]();
    this.#earlier?.[Symbol.dispose]();
    this.#scan = this.#earlier = undefined;
    if (this.#reader === undefined) return;
    this.#metNewer = this.#reader.metNewer;
    this.#reader[Symbol.dispose]();
    this.#reader = undefined;
  }

  /** Like {@link pause}, but also gives up the block that `nextRows` returned. */
  close(): void {
    this.pause();
    const block = this.#block;
    this.#block = undefined;
    if (block === undefined || block === this.#options.block || spareBlocks.length >= SPARE_BLOCKS_MAX) return;
    block.clear();
    spareBlocks.push(block);
  }

  #blocked(failure: MvccFailure): void {
    if (this.#options.onBlockedRow !== 'report') throw new BlockedRead(failure);
    this.failure = failure;
  }

  #at(passed: Uint8Array, dataKey: Uint8Array): void {
    this.progress++;
    this.#passed = passed;
    this.#dataKey = dataKey;
    this.#key = undefined;
  }

  #walk(reader: MvccReader): MvccScan {
    if (this.#scan !== undefined) return this.#scan;
    const earlier = this.#earlier;
    const hasMoved = earlier?.moveOn(this.#lower as Uint8Array, this.#upper as Uint8Array) === true;
    this.#earlier = undefined;
    if (hasMoved) return (this.#scan = earlier);
    earlier?.[Symbol.dispose]();
    const reach = this.#reach && txnDataKey(this.#reach);
    const { keyOnly, expectedRows = 0 } = this.#options;
    const options: ScanOptions = {
      lower: this.#lower,
      upper: this.#upper,
      reach: reach !== undefined && compareBytes(reach, this.#upper as Uint8Array) > 0 ? reach : undefined,
      reverse: this.#reverse,
      keyOnly,
      // In reverse, the last key of each batch takes the slow path, so a long scan resumes with large batches.
      expectedRows: Math.max(expectedRows, this.#reverse ? this.stats.processedVersions : 0),
    };
    this.#scan = new MvccScan(reader, this.#view, options, this.#dead);
    return this.#scan;
  }

  #read<T>(operation: (reader: MvccReader) => T): T {
    if (this.#reader === undefined) {
      this.#reader = new MvccReader(this.#data, this.stats);
      this.#reader.metNewer = this.#metNewer;
    }
    try {
      return operation(this.#reader);
    } catch (thrown) {
      // After a block miss, the iterator positions are invalid.
      if (thrown instanceof BlockMiss) {
        const { passed } = this.#dead;
        if (passed !== undefined && passed !== this.#deadPassed) this.progress++;
        this.#deadPassed = passed;
        this.#passed = passed ?? this.#passed;
        this.pause();
      }
      throw thrown;
    }
  }
}

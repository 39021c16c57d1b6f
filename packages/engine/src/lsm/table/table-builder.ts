/**
 * Builds one SST file in RocksDB's block-based format from entries in internal key order. It does no I/O. The caller
 * drains and writes the output between entries, so memory usage is one chunk plus the index and filter.
 *
 * All versions of a user key are stored in one data block. Separators are therefore user keys, and a point read
 * accesses one block.
 */
import { assert, copyInto, copyRange, LastView, latin1, viewOf } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import type { SizeSample, SstSummary } from '../../table-summary.ts';
import {
  ByteWriter,
  KIND_BLOB,
  KIND_DELETE,
  KIND_PUT,
  TRAILER_BYTES,
  trailerHigh,
  trailerLow,
} from '../common/coding.ts';
import { BlobUses } from './blob-uses.ts';
import { FILTER_NAME, FilterBuilder, filteredBytes, VERSIONED_FILTER_NAME } from './bloom.ts';
import { IndexBuilder, shortenToSeparator } from './index-builder.ts';
import { deletionBlock, encodedHandle, namedBlock, type RangeDeletion } from './named-block.ts';
import { NEWEST_VERSION, NewestVersion } from './newest-version.ts';
import { PendingBlocks } from './pending-blocks.ts';
import { Checksum, type Compression, checksumContextOf, PackingTrials, placeOf, sealBlock } from './sealed-block.ts';
import { writeCheckedFooter, writeFooter } from './table-footer.ts';
import {
  type BlockBuilder,
  type BlockHandle,
  INDEX_BLOCK,
  PROPERTIES_BLOCK,
  RANGE_DELETION_BLOCK,
} from './table-format.ts';
import { tableProperties } from './table-properties.ts';

/**
 * Collects properties, such as MVCC statistics or expiry times, while one SST file is written. It sees every entry in
 * order and must not retain the buffers.
 */
export interface TableCollector {
  add(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    isPut: boolean,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void;
  /** Returns the properties to store. Their names must not begin with `rocksdb.`. */
  finish(): ReadonlyMap<string, Uint8Array>;
}

export interface TableOptions {
  /** A data block is closed when it reaches this size. */
  readonly blockBytes: number;
  readonly restartInterval: number;
  /** 0 disables the bloom filter. */
  readonly bloomBitsPerKey: number;
  /** Whether keys end in a timestamp, which the bloom filter omits. */
  readonly versioned?: boolean;
  readonly compression: Compression;
  /** The zstd level, from 1 to 22. The default is the library's. */
  readonly compressionLevel?: number;
  /** The distance in the file between size samples, which are used for split keys and range estimates. */
  readonly sampleEveryBytes: number;
  readonly collectors?: readonly TableCollector[] | undefined;
  /** Makes the file ingestible by RocksDB. */
  readonly forRocksDb?: boolean;
}

/** Data that compresses better than this is sampled by its uncompressed size, so that regions still split evenly. */
const SAMPLED_RATIO_MAX = 8;

const NO_COLLECTORS: readonly TableCollector[] = [];

export class SstBuilder {
  readonly #out: ByteWriter;
  readonly #blocks: PendingBlocks;
  readonly #options: TableOptions;
  readonly #cf: ColumnFamily;
  readonly #collectors: readonly TableCollector[];
  /** Every RocksDB version supports CRC-32C. XXH3 requires 6.27 or later. */
  readonly #checksum: Checksum;
  readonly #isVersioned: boolean;
  readonly #data: BlockBuilder;
  readonly #index = new IndexBuilder();
  readonly #filter = new FilterBuilder();
  /** The last added user key is the first `#lastKeyLength` bytes. */
  #last = new Uint8Array(256);
  #lastView = viewOf(this.#last);
  #lastKeyLength = -1;
  /** Cached views of the buffers passed to {@link add}. */
  readonly #keyView = new LastView();
  readonly #valueView = new LastView();
  readonly #tombstones: RangeDeletion[] = [];
  #fileNumber = 0;
  #entries = 0;
  #deletions = 0;
  #rawKeyBytes = 0;
  #rawValueBytes = 0;
  #referredBytes = 0;
  #dataBlocks = 0;
  readonly #packing = new PackingTrials();
  #smallest: string | undefined;
  #smallestSequence = Number.MAX_SAFE_INTEGER;
  #largestSequence = 0;
  #samples: SizeSample[] = [];
  #sampledBytes = 0;
  readonly #blobs = new BlobUses();
  readonly #newest = new NewestVersion();

  /** `out` can be the buffer of a finished builder, to reuse its memory. */
  constructor(cf: ColumnFamily, options: TableOptions, out = new ByteWriter(64 * 1024)) {
    this.#out = out;
    this.#blocks = new PendingBlocks(out, options.restartInterval);
    this.#data = this.#blocks.growing;
    this.#cf = cf;
    this.#options = options;
    this.#collectors = options.collectors ?? [];
    this.#isVersioned = options.versioned ?? false;
    this.#checksum = options.forRocksDb ? Checksum.crc32c : Checksum.xxh3;
  }

  /**
   * Makes each block valid only at its own offset in the engine's file `number`, which reveals misdirected writes. This
   * needs format version 6, so files that leave the store are built without it.
   */
  bindToFile(number: number): void {
    assert(this.empty, 'an SST file gets its number before its entries');
    this.#fileNumber = number;
  }

  /** The size of the file so far, without meta blocks. */
  get sizeBytes(): number {
    return this.#blocks.sizeBytes;
  }

  /** The number of bytes that {@link drain} would return. */
  get readyBytes(): number {
    return this.#blocks.readyBytes;
  }

  get empty(): boolean {
    return this.#entries === 0 && this.#tombstones.length === 0;
  }

  /** Returns the complete blocks, which the caller appends to the file. They are borrowed until more data is added. */
  drain(): Uint8Array {
    return this.#blocks.drain();
  }

  /** Like {@link drain}, but transfers the buffer to the caller and continues in `next`. */
  take(next: Uint8Array): Uint8Array {
    return this.#blocks.take(next);
  }

  /** HOT. Entries must be added in internal key order. All buffers are borrowed for the call. */
  add(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    sequence: number,
    kind: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    const keyView = this.#keyView.of(keyBytes);
    const value = this.#valueView.of(valueBytes);
    const common = this.#commonWith(keyBytes, keyStart, keyEnd);
    this.append(keyView, keyStart, keyEnd, common, sequence, kind, value, valueStart, valueEnd);
  }

  /**
   * HOT. Like `add`, for callers that already know `common`, the length of the prefix shared with the previous key. It
   * is ignored for the first key. If `value` is undefined, the caller copies the value to the end of the block.
   */
  append(
    key: DataView,
    keyStart: number,
    keyEnd: number,
    common: number,
    sequence: number,
    kind: number,
    value: DataView | undefined,
    valueStart: number,
    valueEnd: number,
  ): void {
    this.#blocks.settle();
    const keyLength = keyEnd - keyStart;
    const valueLength = valueEnd - valueStart;
    const isNewKey = this.#entries === 0 || common !== keyLength || common !== this.#lastKeyLength;
    if (isNewKey) {
      this.closeFullBlock();
      if (this.#index.isWaiting) {
        this.#index.add(this.#last, shortenToSeparator(this.#last, this.#lastKeyLength, key, keyStart, keyEnd));
      }
      this.#setLast(key, keyStart, keyLength, this.#entries === 0 ? 0 : common);
    }
    const [low, high] = [trailerLow(sequence, kind), trailerHigh(sequence)];
    this.#data.addVersion(this.#lastView, keyLength, common, low, high, value, valueStart, valueLength);
    this.#entries++;
    if (sequence < this.#smallestSequence) this.#smallestSequence = sequence;
    if (sequence > this.#largestSequence) this.#largestSequence = sequence;
    this.#rawKeyBytes += keyLength + TRAILER_BYTES;
    this.#rawValueBytes += valueLength;
    if (kind === KIND_PUT && this.#collectors.length === 0) return;
    this.#count(kind, keyLength, valueLength);
  }

  /** Adds the value that the last entry refers to in a blob file to the size samples. */
  countReferred(valueBytes: number): void {
    this.#referredBytes += valueBytes;
    // One block of blob indexes can stand for several regions.
    if (valueBytes > 0) this.#sampleIfDue();
  }

  /** HOT. Closes the current block if it is full, and returns whether it did. Call it only between two user keys. */
  closeFullBlock(): boolean {
    const data = this.#data;
    if (data.sizeBytes < this.#options.blockBytes || data.count === 0) return false;
    this.#closeBlock();
    return true;
  }

  /** Updates the statistics and collectors for the entry that was just added. */
  #count(kind: number, keyLength: number, valueLength: number): void {
    const { bytes, length } = this.#out;
    if (kind === KIND_DELETE) this.#deletions++;
    else if (kind === KIND_BLOB) this.#blobs.add(bytes, length - valueLength, length);
    // Collectors do not see blob entries, because their values are not available here.
    for (const collector of kind === KIND_BLOB ? NO_COLLECTORS : this.#collectors) {
      collector.add(this.#last, 0, keyLength, kind === KIND_PUT, bytes, length - valueLength, length);
    }
  }

  /**
   * HOT. Adds a put without a sequence number to an external SST file whose collectors need only the length of the
   * value. The key is `key[0, keyLength)`. Both buffers are borrowed for the call.
   */
  put(key: Uint8Array, keyLength: number, value: Uint8Array): void {
    const keyView = this.#keyView.of(key);
    this.append(keyView, 0, keyLength, this.#commonWith(key, 0, keyLength), 0, KIND_PUT, undefined, 0, value.length);
    // Copy the array directly. Each value has its own view, and creating a DataView for it would cost as much as the
    // copy.
    const { bytes, length } = this.#out;
    copyInto(bytes, length - value.length, value);
  }

  /** Returns the length of the prefix that the key shares with the previous key. */
  #commonWith(key: Uint8Array, start: number, end: number): number {
    const last = this.#last;
    const limit = Math.min(end - start, this.#lastKeyLength);
    let common = 0;
    while (common < limit && last[common] === key[start + common]) common++;
    return common;
  }

  /** Adds a range deletion. They may be added in any order before `finish`. */
  addTombstone(start: string, end: string, sequence: number): void {
    this.#tombstones.push({ start, end, sequence });
  }

  /** Appends the meta blocks and the footer. The file must not be empty. */
  finish(): SstSummary {
    assert(!this.empty, 'an SST file is not empty');
    this.#blocks.settle();
    if (this.#data.count > 0) this.#closeBlock();
    if (this.#entries > (this.#samples.at(-1)?.entries ?? 0)) this.#sample();
    if (this.#index.isWaiting) this.#index.add(this.#last, this.#lastKeyLength);
    const dataSize = this.#blocks.sizeBytes;
    const meta = new Map<string, BlockHandle>();
    const filter = this.#filter.build(this.#options.bloomBitsPerKey);
    const filterName = this.#isVersioned ? VERSIONED_FILTER_NAME : FILTER_NAME;
    if (filter !== undefined) meta.set(filterName, this.#writeBlock(filter));
    const index = this.#writeBlock(this.#index.finish());
    if (this.#tombstones.length > 0) meta.set(RANGE_DELETION_BLOCK, this.#writeBlock(deletionBlock(this.#tombstones)));
    meta.set(PROPERTIES_BLOCK, this.#writeProperties(dataSize, index.size, meta.get(filterName)?.size ?? 0));
    if (this.#fileNumber !== 0) meta.set(INDEX_BLOCK, index);
    const handles = [...meta].map(([name, handle]) => [name, encodedHandle(handle)] as const);
    const metaindex = this.#writeBlock(namedBlock(handles));
    if (this.#fileNumber === 0) writeFooter(this.#out, this.#checksum, metaindex, index);
    else writeCheckedFooter(this.#out, this.#checksum, metaindex, checksumContextOf(this.#fileNumber));
    this.#data.begin();
    return this.#summary();
  }

  #summary(): SstSummary {
    let smallest = this.#smallest;
    let largest = this.#entries === 0 ? '' : latin1(this.#last, 0, this.#lastKeyLength);
    let largestExclusive = false;
    for (const tombstone of this.#tombstones) {
      if (smallest === undefined || tombstone.start < smallest) smallest = tombstone.start;
      if (tombstone.end > largest) {
        largest = tombstone.end;
        largestExclusive = true;
      }
      this.#smallestSequence = Math.min(this.#smallestSequence, tombstone.sequence);
      this.#largestSequence = Math.max(this.#largestSequence, tombstone.sequence);
    }
    return {
      sizeBytes: this.#blocks.sizeBytes,
      entries: this.#entries,
      deletions: this.#deletions,
      rangeDeletions: this.#tombstones.length,
      smallest: smallest ?? '',
      largest,
      largestExclusive,
      smallestSequence: this.#smallestSequence,
      largestSequence: this.#largestSequence,
      samples: this.#samples,
      blobs: this.#blobs.list(),
    };
  }

  /** Saves a new user key and adds it to the filter. Its first `common` bytes are already saved. */
  #setLast(key: DataView, keyStart: number, keyLength: number, common: number): void {
    if (keyLength > this.#last.length) {
      const grown = new Uint8Array(keyLength * 2);
      grown.set(this.#last);
      this.#last = grown;
      this.#lastView = viewOf(grown);
    }
    copyRange(this.#lastView, common, key, keyStart + common, keyLength - common);
    this.#lastKeyLength = keyLength;
    this.#smallest ??= latin1(this.#last, 0, keyLength);
    if (this.#isVersioned) this.#newest.add(this.#last, keyLength);
    if (this.#options.bloomBitsPerKey > 0) {
      this.#filter.add(this.#lastView, filteredBytes(keyLength, this.#isVersioned));
    }
  }

  #closeBlock(): void {
    this.#blocks.settle();
    this.#data.finish();
    this.#index.closed(this.#sealData());
    this.#data.begin();
    this.#dataBlocks++;
    this.#sampleIfDue();
  }

  #sampleIfDue(): void {
    if (this.#entries === this.#samples.at(-1)?.entries) return;
    const written = this.#blocks.sizeBytes + this.#blobs.bytes;
    const rawDistance = this.#rawBytes - (this.#samples.at(-1)?.sizeBytes ?? 0);
    if (Math.max(written - this.#sampledBytes, rawDistance / SAMPLED_RATIO_MAX) < this.#options.sampleEveryBytes)
      return;
    this.#sampledBytes = written;
    this.#sample();
  }

  get #rawBytes(): number {
    return (
      this.#rawKeyBytes -
      TRAILER_BYTES * this.#entries +
      this.#rawValueBytes +
      Math.max(this.#referredBytes, this.#blobs.bytes)
    );
  }

  #sample(): void {
    const key = latin1(this.#last, 0, this.#lastKeyLength);
    this.#samples.push({ key, sizeBytes: this.#rawBytes, entries: this.#entries });
  }

  #sealData(): BlockHandle {
    const { start } = this.#data;
    if (!this.#packing.isNext()) return this.#sealFrom(start, 'none');
    const length = this.#out.length - start;
    const handle = this.#sealFrom(start, this.#options.compression, this.#options.compressionLevel);
    this.#packing.tried(handle.size < length);
    return handle;
  }

  #writeProperties(dataSize: number, indexSize: number, filterSize: number): BlockHandle {
    const values = tableProperties({
      cf: this.#cf,
      compression: this.#options.compression,
      fileNumber: this.#fileNumber,
      forRocksDb: this.#options.forRocksDb ?? false,
      entries: this.#entries + this.#tombstones.length,
      deletions: this.#deletions + this.#tombstones.length,
      rangeDeletions: this.#tombstones.length,
      rawKeyBytes: this.#rawKeyBytes,
      rawValueBytes: this.#rawValueBytes,
      dataBlocks: this.#dataBlocks,
      dataSize,
      indexSize,
      filterSize,
    });
    if (this.#isVersioned) values.set(NEWEST_VERSION, this.#newest.property());
    for (const collector of this.#collectors) for (const [name, value] of collector.finish()) values.set(name, value);
    return this.#writeBlock(namedBlock([...values]));
  }

  #writeBlock(contents: Uint8Array): BlockHandle {
    this.#out.append(contents);
    return this.#sealFrom(this.#out.length - contents.length, 'none');
  }

  #sealFrom(start: number, compression: Compression, level?: number): BlockHandle {
    const offset = this.#blocks.drainedBytes + start;
    const place = placeOf(checksumContextOf(this.#fileNumber), offset);
    return { offset, size: sealBlock(this.#out, start, this.#checksum, compression, level, place) };
  }
}

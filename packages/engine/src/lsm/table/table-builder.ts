/**
 * Builds one table in RocksDB's block-based format from entries in internal order. Pure: bytes pile up in `out`, which the driver
 * writes and empties between entries, so that memory stays at one chunk plus index and filter.
 *
 * Invariants: all versions of a user key are in one data block, so that separators are user keys and a point read looks into one block.
 */
import { assert, copyInto, LastView, latin1, viewOf } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import { BlobUses } from '../blob/blob-uses.ts';
import { FILTER_NAME, FilterBuilder, filteredBytes, VERSIONED_FILTER_NAME } from './bloom.ts';
import {
  ByteWriter,
  copyRange,
  KIND_BLOB,
  KIND_DELETE,
  KIND_PUT,
  TRAILER_BYTES,
  trailerHigh,
  trailerLow,
} from './coding.ts';
import { IndexBuilder, shortenToSeparator } from './index-builder.ts';
import { deletionBlock, encodedHandle, namedBlock, type RangeDeletion } from './named-block.ts';
import { NEWEST_VERSION, NewestVersion } from './newest-version.ts';
import { PendingBlocks } from './pending-blocks.ts';
import { Checksum, type Compression, PackingTrials, sealBlock } from './sealed-block.ts';
import { writeFooter } from './table-footer.ts';
import { type BlockBuilder, type BlockHandle, PROPERTIES_BLOCK, RANGE_DELETION_BLOCK } from './table-format.ts';
import { tableProperties } from './table-properties.ts';
import type { SizeSample, TableSummary } from './table-summary.ts';

/**
 * Gathers properties of one table while it is written (MVCC statistics, expiry times): sees every entry in order and names
 * what goes into the table's properties block. One object a table; it must not keep the buffers.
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
  /** Names must not begin with `rocksdb.`. */
  finish(): ReadonlyMap<string, Uint8Array>;
}

export interface TableOptions {
  /** A data block is closed when it reaches this. */
  readonly blockBytes: number;
  readonly restartInterval: number;
  /** 0 writes no filter. */
  readonly bloomBitsPerKey: number;
  /** Keys end in a timestamp, which the filter leaves out. */
  readonly versioned?: boolean;
  readonly compression: Compression;
  /** Of zstd, 1 to 22; default: the library's. */
  readonly compressionLevel?: number;
  /** A size sample (for split keys and range sizes) each so many bytes. */
  readonly sampleEveryBytes: number;
  readonly collectors?: readonly TableCollector[] | undefined;
  /** RocksDB can ingest the table. */
  readonly forRocksDb?: boolean;
}

const NO_COLLECTORS: readonly TableCollector[] = [];

export class TableBuilder {
  readonly #out: ByteWriter;
  readonly #blocks: PendingBlocks;
  readonly #options: TableOptions;
  readonly #cf: ColumnFamily;
  readonly #collectors: readonly TableCollector[];
  /** Every RocksDB knows crc32c, XXH3 those from 6.27 on. */
  readonly #checksum: Checksum;
  readonly #isVersioned: boolean;
  readonly #data: BlockBuilder;
  readonly #index = new IndexBuilder();
  readonly #filter = new FilterBuilder();
  /** The last added user key is the first `#lastKeyLength` bytes. */
  #last = new Uint8Array(256);
  #lastView = viewOf(this.#last);
  #lastKeyLength = -1;
  /** Of what {@link add} is given. */
  readonly #keyView = new LastView();
  readonly #valueView = new LastView();
  readonly #tombstones: RangeDeletion[] = [];
  #entries = 0;
  #deletions = 0;
  #rawKeyBytes = 0;
  #rawValueBytes = 0;
  #dataBlocks = 0;
  readonly #packing = new PackingTrials();
  #smallest: string | undefined;
  #smallestSequence = Number.MAX_SAFE_INTEGER;
  #largestSequence = 0;
  #samples: SizeSample[] = [];
  #sampledBytes = 0;
  readonly #blobs = new BlobUses();
  readonly #newest = new NewestVersion();

  /** `out`: of a builder that has ended, which this one follows. */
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

  /** Size of the file if it ended here, without its meta blocks. */
  get sizeBytes(): number {
    return this.#blocks.sizeBytes;
  }

  /** What {@link drain} would hand out. */
  get readyBytes(): number {
    return this.#blocks.readyBytes;
  }

  get empty(): boolean {
    return this.#entries === 0 && this.#tombstones.length === 0;
  }

  /** Takes the complete blocks, borrowed until more is added; the driver writes them at the position after what it took before. */
  drain(): Uint8Array {
    return this.#blocks.drain();
  }

  /** As {@link drain}, but the memory is the caller's then; `next` is that for what follows. */
  take(next: Uint8Array): Uint8Array {
    return this.#blocks.take(next);
  }

  /** HOT. Entries come in internal order; all buffers are borrowed for the call. */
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

  /** HOT. As `add`, for callers that know how much the key has in common with the last one that was added: `common` is at least that for the first key.
   * Without `value` the caller fills the end of the block. */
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

  /** HOT. Between two user keys. Whether there was such a block. */
  closeFullBlock(): boolean {
    const data = this.#data;
    if (data.sizeBytes < this.#options.blockBytes || data.count === 0) return false;
    this.#closeBlock();
    return true;
  }

  /** What is more to know of the entry that was just added. */
  #count(kind: number, keyLength: number, valueLength: number): void {
    const { bytes, length } = this.#out;
    if (kind === KIND_DELETE) this.#deletions++;
    else if (kind === KIND_BLOB) this.#blobs.add(bytes, length - valueLength, length);
    // What a value says is not known here when it is in a blob file.
    for (const collector of kind === KIND_BLOB ? NO_COLLECTORS : this.#collectors) {
      collector.add(this.#last, 0, keyLength, kind === KIND_PUT, bytes, length - valueLength, length);
    }
  }

  /** HOT. A pair without a sequence, for tables that travel and have no collectors; both are borrowed for the call. The key is `key[0, keyLength)`. */
  put(key: Uint8Array, keyLength: number, value: Uint8Array): void {
    const keyView = this.#keyView.of(key);
    this.append(keyView, 0, keyLength, this.#commonWith(key, 0, keyLength), 0, KIND_PUT, undefined, 0, value.length);
    // Copied once, and by the runtime, since values come in views of their own: another view of each would cost as much.
    const { bytes, length } = this.#out;
    copyInto(bytes, length - value.length, value);
  }

  /** How much the key has in common with the last one. */
  #commonWith(key: Uint8Array, start: number, end: number): number {
    const last = this.#last;
    const limit = Math.min(end - start, this.#lastKeyLength);
    let common = 0;
    while (common < limit && last[common] === key[start + common]) common++;
    return common;
  }

  /** In any order, before `finish`. */
  addTombstone(start: string, end: string, sequence: number): void {
    this.#tombstones.push({ start, end, sequence });
  }

  /** Appends everything behind the data blocks. The table must not be empty. */
  finish(): TableSummary {
    assert(!this.empty, 'an empty table is not written');
    this.#blocks.settle();
    if (this.#data.count > 0) this.#closeBlock();
    if (this.#index.isWaiting) this.#index.add(this.#last, this.#lastKeyLength);
    const dataSize = this.#blocks.sizeBytes;
    const meta = new Map<string, BlockHandle>();
    const filter = this.#filter.build(this.#options.bloomBitsPerKey);
    const filterName = this.#isVersioned ? VERSIONED_FILTER_NAME : FILTER_NAME;
    if (filter !== undefined) meta.set(filterName, this.#writeBlock(filter));
    const index = this.#writeBlock(this.#index.finish());
    if (this.#tombstones.length > 0) meta.set(RANGE_DELETION_BLOCK, this.#writeBlock(deletionBlock(this.#tombstones)));
    meta.set(PROPERTIES_BLOCK, this.#writeProperties(dataSize, index.size, meta.get(filterName)?.size ?? 0));
    const handles = [...meta].map(([name, handle]) => [name, encodedHandle(handle)] as const);
    const metaindex = this.#writeBlock(namedBlock(handles));
    writeFooter(this.#out, this.#checksum, metaindex, index);
    this.#data.begin();
    return this.#summary();
  }

  #summary(): TableSummary {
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

  /** A new user key: remembers it and, for the filter, its hash. The first `common` bytes are there already. */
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
    const written = this.#blocks.sizeBytes + this.#blobs.bytes;
    if (written - this.#sampledBytes < this.#options.sampleEveryBytes) return;
    this.#sampledBytes = written;
    const key = latin1(this.#last, 0, this.#lastKeyLength);
    this.#samples.push({ key, sizeBytes: written, entries: this.#entries });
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
    return {
      offset: this.#blocks.drainedBytes + start,
      size: sealBlock(this.#out, start, this.#checksum, compression, level),
    };
  }
}

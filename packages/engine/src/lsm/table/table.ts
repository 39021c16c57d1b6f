/**
 * An SST file opened for reading. Cached data is available synchronously in `meta` (index and filter) and `blocks`. A
 * {@link BlockSource} reports anything else as a miss, which `loadMeta` or `loadBlocks` resolves. Every block's
 * checksum is verified when it is loaded.
 */
import { TransientMap, viewOf } from '@tessera/base';
import { EngineError } from '../../kv-engine.ts';
import { corruption } from '../common/coding.ts';
import { type AllocateBuffer, type BlockBufferPool, bytesOf } from './block-buffer-pool.ts';
import { type BlockCache, CacheEntry } from './block-cache.ts';
import { FILTER_NAME, filteredBytes, mayContain, VERSIONED_FILTER_NAME } from './bloom.ts';
import { LazyFile, type TableFiles } from './lazy-file.ts';
import { readMetaindex, readProperties, readTombstones } from './meta-blocks.ts';
import { NEWEST_VERSION, NewestVersion } from './newest-version.ts';
import { RangeTombstones } from './range-tombstones.ts';
import { BLOCK_TRAILER_BYTES, Checksum, checkBlock, isPacked, openBlock } from './sealed-block.ts';
import type { SortedKeys } from './sorted-keys.ts';
import { FOOTER_BYTES, readFooter } from './table-footer.ts';
import {
  type BlockHandle,
  INDEX_BLOCK,
  joinIndex,
  PROPERTIES_BLOCK,
  RANGE_DELETION_BLOCK,
  readIndex,
  restartsOf,
  startsWithin,
  type TableIndex,
} from './table-format.ts';
import {
  checkFileNumber,
  checkSupported,
  expansionOf,
  hasTwoLevels,
  indexShapeOf,
  type Layout,
} from './table-layout.ts';

/**
 * The size of the first read. It covers the footer, metaindex, properties and range deletions of nearly every file,
 * which saves event-loop round trips.
 */
const TAIL_BYTES = 16 * 1024; // DRAWN: 64, 512

/**
 * Reloading an index costs about as much as reading ten data blocks, and is never done synchronously. It therefore stays
 * cached for this many more rounds of the clock than a data block.
 */
const META_GRACE_ROUNDS = 8;
/** A filter is evicted before its index, because a read can do without it. */
const FILTER_GRACE_ROUNDS = 4;
/** A filter is loaded again after this many lookups that it could have saved, which together cost about as much. */
const FUTILE_LOOKUPS_MAX = 4; // DRAWN: 1

/** The data that a read is missing: the index or the filter if `first` is -1, otherwise blocks `[first, last]`. */
export interface MissingBlocks {
  readonly table: Table;
  readonly first: number;
  readonly last: number;
  /** Set if only this value of block `first` is missing. It is a key of `Table.detached`. */
  readonly detachedId?: number;
}

/** Supplies blocks to readers synchronously, or throws a miss. */
export interface BlockSource {
  meta(table: Table): TableMeta;
  /** `ahead` is the number of further blocks that the reader expects to need, which determines the read-ahead. */
  block(table: Table, ordinal: number, ahead: number): DataBlock;
}

/** A key that is tested against bloom filters. */
export interface HashedKey {
  readonly length: number;
  /** Returns `hashKey` of the first `length` bytes. */
  hash(length: number): number;
}

export interface CachedValue extends CacheEntry {
  readonly value: Uint8Array;
}

interface BlocksLoad {
  readonly blocks: Promise<DataBlock[]>;
  /**
   * Whether several reads wait for this load. One of them may use a block after its eviction, so the buffers are not
   * reused.
   */
  isShared: boolean;
}

export class DataBlock extends CacheEntry {
  readonly table: Table;
  readonly ordinal: number;
  readonly bytes: Uint8Array;
  /** A view of the same memory, for copying keys word by word. */
  readonly view: DataView;
  readonly restartsAt: number;
  readonly restarts: number;
  /** The pool that receives the buffer when the block is evicted. */
  pool: BlockBufferPool | undefined;

  /** The block is the first `length` bytes. */
  constructor(
    table: Table,
    ordinal: number,
    bytes: Uint8Array,
    length = bytes.length,
    view = viewOf(bytes),
    graceRounds = 0,
  ) {
    super(length + 256, graceRounds);
    this.table = table;
    this.ordinal = ordinal;
    this.bytes = bytes;
    this.view = view;
    const shape = restartsOf(bytes, length, table.path, table.offsetOf(ordinal));
    this.restartsAt = shape.at;
    this.restarts = shape.count;
  }

  /** Returns a copy with its own buffer. */
  copy(): DataBlock {
    return new DataBlock(this.table, this.ordinal, this.bytes.slice(0, this.restartsAt + this.restarts * 4 + 4));
  }

  drop(): void {
    if (this.table.blocks[this.ordinal] === this) this.table.blocks[this.ordinal] = undefined;
    this.pool?.leave(this.view);
    this.pool = undefined;
  }
}

/**
 * A bloom filter stays cached only while it rules keys out. Most keys that are sought in the last level are there, and
 * its filters are nine tenths of all, so they make way for indexes and data.
 */
export class TableFilter extends CacheEntry {
  readonly bits: Uint8Array;
  readonly #meta: TableMeta;

  constructor(meta: TableMeta, bits: Uint8Array) {
    super(bits.length + 200, FILTER_GRACE_ROUNDS);
    this.#meta = meta;
    this.bits = bits;
  }

  override get isFilter(): boolean {
    return true;
  }

  mayContain(hash: number): boolean {
    if (mayContain(this.bits, hash)) return true;
    this.touched = true;
    return false;
  }

  drop(): void {
    if (this.#meta.filter === this) this.#meta.filter = undefined;
  }
}

export class TableMeta extends CacheEntry {
  readonly table: Table;
  readonly index: TableIndex;
  /** Undefined if the file has no filter, or if it is not in memory. */
  filter: TableFilter | undefined;
  /** Whether the next point read should report the filter as missing. */
  wantsFilter = false;
  /** The newest version suffix in the file, if its keys have one. */
  readonly newest: NewestVersion;
  /** Whether the filter hashes keys without their timestamps. */
  readonly isVersioned: boolean;
  readonly #hasFilter: boolean;
  #futileLookups = 0;

  constructor(table: Table, index: TableIndex, { filter, isVersioned, properties }: Layout) {
    super(index.separators.sizeBytes + index.offsets.byteLength + index.sizes.byteLength + 200, META_GRACE_ROUNDS);
    this.table = table;
    this.index = index;
    this.newest = NewestVersion.of(properties.get(NEWEST_VERSION));
    this.isVersioned = isVersioned;
    this.#hasFilter = filter !== undefined;
  }

  /** Returns false only if the file does not contain the key. */
  mayContain(key: HashedKey): boolean {
    return this.filter === undefined || this.filter.mayContain(key.hash(filteredBytes(key.length, this.isVersioned)));
  }

  /** Whether the filter hashes exactly the prefix `key[0, length)`. */
  filtersBeginning(key: HashedKey, length: number): boolean {
    return this.isVersioned && length === filteredBytes(key.length, true);
  }

  /** Records a lookup that passed {@link mayContain} and found nothing. */
  searchedInVain(cache: BlockCache): void {
    if (this.filter !== undefined || !this.#hasFilter) return;
    if (++this.#futileLookups >= FUTILE_LOOKUPS_MAX && cache.hasSpaceForFilters) this.wantsFilter = true;
  }

  setFilter(bits: Uint8Array): void {
    this.filter ??= new TableFilter(this, bits);
    this.wantsFilter = false;
    this.#futileLookups = 0;
  }

  /** Returns the first block that may hold `key`, or the block count if all keys are smaller. */
  find(key: Uint8Array): number {
    return this.index.separators.lowerBound(key);
  }

  drop(): void {
    if (this.table.meta !== this) return;
    this.table.meta = undefined;
    this.table.separators = undefined;
  }
}

/** Rows and index keys compress by up to this factor. A large value can compress a thousandfold. */
const USUAL_EXPANSION = 8;

export class Table {
  readonly path: string;
  readonly sizeBytes: number;
  /** If positive, the sequence number of every entry. It is set for ingested files, which store none of their own. */
  readonly globalSequence: number;
  meta: TableMeta | undefined;
  readonly blocks: (DataBlock | undefined)[] = [];
  /** The cached values that `blocks` refer to; see `detached-values.ts`. */
  detached: Map<number, CachedValue> | undefined;
  /** Set while the index is loaded, if the checksums do not depend on positions. It reveals misplaced blocks instead. */
  separators: SortedKeys | undefined;
  /** Undefined until the file is first read. */
  tombstones: RangeTombstones | undefined;
  /** The first and last key as bytes, cached by the first point read. */
  bounds: { readonly smallest: Uint8Array; readonly largest: Uint8Array } | undefined;
  /** Whether the last block read was compressed, which predicts that the next one is. */
  packs = false;
  /** The mean factor by which decompression enlarges a block. It is 1 until the file is first read. */
  expansion = 1;
  #layout: Layout | undefined;
  /** The checksum type of every block. It is set from the footer, which is read first. */
  #checksum: Checksum = Checksum.crc32c;
  #context = 0;
  #loadingMeta: Promise<TableMeta> | undefined;
  #loadingFilter: Promise<Uint8Array> | undefined;
  readonly #loadingBlocks = new TransientMap<string, BlocksLoad>();
  readonly #file: LazyFile;
  /** Block locations from the last loaded index. They keep blocks addressable after the index is evicted. */
  #offsets: Float64Array = new Float64Array(0);
  #sizes: Uint32Array = new Uint32Array(0);

  constructor(disk: TableFiles, path: string, sizeBytes: number, globalSequence = 0) {
    this.#file = new LazyFile(disk, path);
    this.path = path;
    this.sizeBytes = sizeBytes;
    this.globalSequence = globalSequence;
  }

  get blockCount(): number {
    return this.#offsets.length;
  }

  /** Whether {@link blockNow} may succeed. */
  get readsNow(): boolean {
    return this.#file.readsNow;
  }

  async loadProperties(): Promise<ReadonlyMap<string, Uint8Array>> {
    this.#layout ??= await this.#loadLayout();
    return this.#layout.properties;
  }

  offsetOf(ordinal: number): number {
    return this.#offsets[ordinal] ?? 0;
  }

  /** Returns the size of a block in the file, including its trailer. */
  storedBytes(ordinal: number): number {
    return (this.#sizes[ordinal] ?? 0) + BLOCK_TRAILER_BYTES;
  }

  /** Returns the estimated size of the largest block in memory, or 0 if the index has never been loaded. */
  largestBlockBytes(): number {
    return Math.ceil(this.#sizes.reduce((largest, size) => Math.max(largest, size), 0) * this.expansion);
  }

  /**
   * Returns the last block in `[first, last]` that a read of `bytes` covers, and at least `first`. Large values make
   * blocks large. The read is shorter if its blocks would take much more memory than usual when they are decompressed.
   */
  lastWithin(first: number, last: number, bytes: number): number {
    const end = this.offsetOf(first) + bytes / Math.max(1, this.expansion / USUAL_EXPANSION);
    let found = first;
    while (found < last && found + 1 < this.blockCount && this.#endOf(found + 1) <= end) found++;
    return found;
  }

  /**
   * Reads and verifies the index and filter and, on the first call, the footer, properties and range deletions.
   * Concurrent callers share one read, and a cached index is returned as it is, so the filter may be absent.
   */
  loadMeta(withFilter = true): Promise<TableMeta> {
    this.#loadingMeta ??= this.#loadMeta(withFilter).finally(() => {
      this.#loadingMeta = undefined;
    });
    return this.#loadingMeta;
  }

  /** Reads and verifies the filter of a file that has one and whose index has been loaded. */
  loadFilter(): Promise<Uint8Array> {
    this.#loadingFilter ??= this.#readBlock(this.#layout?.filter as BlockHandle).finally(() => {
      this.#loadingFilter = undefined;
    });
    return this.#loadingFilter;
  }

  /**
   * Reads blocks `[first, last]` with one read, ignoring any past the end of the file. The index must have been loaded.
   * Concurrent identical calls share the read. The blocks take their buffers from `pool` and return them on eviction.
   */
  loadBlocks(first: number, last: number, pool: BlockBufferPool): Promise<DataBlock[]> {
    const key = `${first}-${last}`;
    const known = this.#loadingBlocks.get(key);
    if (known !== undefined) {
      known.isShared = true;
      return known.blocks;
    }
    const [offset, length] = this.#extent(first, last);
    const buffer = pool.take(length);
    const blocks = this.#read(offset, length, bytesOf(buffer, length))
      .finally(() => this.#loadingBlocks.delete(key))
      .then((raw) => {
        const allocate = (bytes: number): DataView => pool.take(bytes);
        const found =
          first === last
            ? [this.#open(raw, first, buffer, allocate)]
            : this.#blocksIn(raw, offset, first, last, allocate);
        // Blocks that were decompressed or copied do not reference the buffer of the read.
        if (found[0]?.view !== buffer) pool.leave(buffer);
        if (!load.isShared) for (const block of found) block.pool = pool;
        return found;
      });
    const load: BlocksLoad = { blocks, isShared: false };
    this.#loadingBlocks.set(key, load);
    return blocks;
  }

  /**
   * Reads a block synchronously if the disk can return it immediately. It is read into `buffer` if that is large
   * enough, and decompressed into a buffer from `allocate`. For a corrupt block it returns undefined, so that
   * `loadBlocks` fails and reports it.
   */
  blockNow(ordinal: number, buffer: DataView, allocate: AllocateBuffer): DataBlock | undefined {
    const offset = this.#offsets[ordinal];
    if (offset === undefined || !this.#file.readsNow) return undefined;
    const length = this.storedBytes(ordinal);
    const fits = buffer.byteLength >= length;
    const raw = fits ? bytesOf(buffer, length) : new Uint8Array(length);
    if (!this.#file.readNow(raw, offset)) return undefined;
    try {
      return this.#open(raw, ordinal, fits ? buffer : undefined, allocate);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      return undefined;
    }
  }

  /**
   * Verifies and decodes the block in `raw`, which is a prefix of `buffer` if that is given. The `view` of the result
   * is the pooled buffer that holds it, if any.
   */
  #open(
    raw: Uint8Array,
    ordinal: number,
    buffer: DataView | undefined,
    allocate: AllocateBuffer | undefined,
  ): DataBlock {
    const offset = this.offsetOf(ordinal);
    this.packs = isPacked(raw);
    if (!this.packs) {
      checkBlock(raw, this.#checksum, this.path, offset, this.#context);
      return this.#inPlace(new DataBlock(this, ordinal, raw, raw.length - BLOCK_TRAILER_BYTES, buffer));
    }
    let taken: DataView | undefined;
    const take = allocate && ((length: number): DataView => (taken = allocate(length)));
    const bytes = openBlock(raw, this.#checksum, this.path, offset, this.#context, take);
    const view = taken?.buffer === bytes.buffer ? taken : undefined;
    return this.#inPlace(new DataBlock(this, ordinal, bytes, bytes.length, view));
  }

  #inPlace(block: DataBlock): DataBlock {
    const { separators, path } = this;
    const { bytes, ordinal, restartsAt } = block;
    if (separators === undefined || restartsAt === 0 || startsWithin(bytes, separators, ordinal, path)) return block;
    throw corruption(path, this.offsetOf(ordinal), 'the index does not match the first key of the block');
  }

  /**
   * Like `loadBlocks`, for a sequential reader that bypasses the cache. The blocks are read into `buffer`, or into a
   * new buffer if it is too small. Returns the buffer that was used.
   */
  async loadRun(first: number, last: number, buffer: Uint8Array): Promise<{ blocks: DataBlock[]; buffer: Uint8Array }> {
    const [offset, length] = this.#extent(first, last);
    const own = buffer.length >= length ? buffer : new Uint8Array(length);
    const raw = await this.#read(offset, length, own.subarray(0, length));
    return { blocks: this.#blocksIn(raw, offset, first, last), buffer: own };
  }

  /**
   * Synchronously reads about `bytes` of blocks starting at `first`, and at least one block, into `buffer` or a larger
   * buffer. Returns undefined if the disk cannot return them immediately. Throws on corruption.
   */
  runNow(first: number, bytes: number, buffer: Uint8Array): { blocks: DataBlock[]; buffer: Uint8Array } | undefined {
    if (!this.#file.readsNow) return undefined;
    const offset = this.offsetOf(first);
    const last = this.lastWithin(first, this.blockCount, bytes);
    const length = this.#endOf(last) - offset;
    const own = buffer.length >= length ? buffer : new Uint8Array(length);
    const raw = own.subarray(0, length);
    return this.#file.readNow(raw, offset)
      ? { blocks: this.#blocksIn(raw, offset, first, last), buffer: own }
      : undefined;
  }

  /** Verifies blocks `[first, last]` of a file that is entirely in memory, and returns them as views. */
  blocksOf(file: Uint8Array, first: number, last: number): DataBlock[] {
    return this.#blocksIn(file, 0, first, last);
  }

  /** Returns the file offset after a block's trailer. */
  #endOf(ordinal: number): number {
    return (this.#offsets[ordinal] as number) + (this.#sizes[ordinal] as number) + BLOCK_TRAILER_BYTES;
  }

  async #loadMeta(withFilter: boolean): Promise<TableMeta> {
    if (this.meta !== undefined) return this.meta;
    const layout = this.#layout ?? (await this.#loadLayout());
    const shape = indexShapeOf(layout);
    const open = async (handle: BlockHandle): Promise<TableIndex> =>
      readIndex(await this.#readBlock(handle), shape, this.path, handle.offset, this.sizeBytes);
    const [top, filter] = await Promise.all([
      open(layout.index),
      layout.filter === undefined || !withFilter ? undefined : this.#readBlock(layout.filter),
    ]);
    const index = hasTwoLevels(layout) ? await joinIndex(top, open, this.path) : top;
    this.#offsets = index.offsets;
    this.#sizes = index.sizes;
    // In RocksDB's own files, a key may span two blocks. Their index has internal keys, and they cannot be ingested.
    if (this.#context === 0 && (shape.userKeys || this.globalSequence > 0)) this.separators = index.separators;
    const meta = new TableMeta(this, index, layout);
    if (filter !== undefined) meta.setFilter(filter);
    return meta;
  }

  /** Returns the byte range of blocks `[first, last]`. */
  #extent(first: number, last: number): readonly [offset: number, length: number] {
    const end = Math.min(last, this.blockCount - 1);
    const from = this.#offsets[first];
    if (from === undefined) throw new EngineError('KV:Engine:Invalid', `${this.path} has no block ${first}`);
    return [from, this.#endOf(end) - from];
  }

  /**
   * Verifies and decodes blocks `[first, last]` of `raw`, which was read at offset `from`. With `allocate`, they are
   * copied so that none keeps `raw` alive.
   */
  #blocksIn(raw: Uint8Array, from: number, first: number, last: number, allocate?: AllocateBuffer): DataBlock[] {
    const blocks: DataBlock[] = [];
    const end = Math.min(last, this.blockCount - 1);
    for (let i = first; i <= end; i++) {
      const at = this.offsetOf(i) - from;
      let stored = raw.subarray(at, at + this.storedBytes(i));
      const buffer = isPacked(stored) ? undefined : allocate?.(stored.length);
      if (buffer !== undefined) {
        const copy = bytesOf(buffer, stored.length);
        copy.set(stored);
        stored = copy;
      }
      blocks.push(this.#open(stored, i, buffer, allocate));
    }
    return blocks;
  }

  evictFrom(cache: BlockCache): void {
    if (this.meta?.filter !== undefined) cache.remove(this.meta.filter);
    if (this.meta !== undefined) cache.remove(this.meta);
    for (const block of this.blocks) if (block !== undefined) cache.remove(block);
    for (const value of this.detached?.values() ?? []) cache.remove(value);
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  async #loadLayout(): Promise<Layout> {
    if (this.sizeBytes < FOOTER_BYTES) throw corruption(this.path, 0, 'file is too short to be an SST file');
    const tailStart = Math.max(0, this.sizeBytes - TAIL_BYTES);
    const tail = await this.#read(tailStart, this.sizeBytes - tailStart);
    const footerAt = this.sizeBytes - FOOTER_BYTES;
    const footer = readFooter(tail.subarray(tail.length - FOOTER_BYTES), this.path, footerAt);
    this.#checksum = footer.checksum;
    this.#context = footer.context;
    const metaindex = await this.#readBlock(footer.metaindex, tail);
    const handles = readMetaindex(metaindex, this.path, footer.metaindex.offset, footerAt);
    const properties = await this.#loadProperties(handles.get(PROPERTIES_BLOCK), tail);
    const tombstones = await this.#loadTombstones(handles.get(RANGE_DELETION_BLOCK), tail);
    const versioned = handles.get(VERSIONED_FILTER_NAME);
    const filter = versioned ?? handles.get(FILTER_NAME);
    const index = footer.index ?? handles.get(INDEX_BLOCK);
    if (index === undefined) throw corruption(this.path, footer.metaindex.offset, 'metaindex has no index block');
    const layout = { index, filter, isVersioned: versioned !== undefined, properties };
    checkSupported(layout, this.path);
    if (this.globalSequence === 0) checkFileNumber(layout, this.path);
    this.tombstones = tombstones;
    this.expansion = expansionOf(layout);
    this.#layout = layout;
    return layout;
  }

  async #loadProperties(handle: BlockHandle | undefined, tail: Uint8Array): Promise<Map<string, Uint8Array>> {
    if (handle === undefined) return new Map();
    return readProperties(await this.#readBlock(handle, tail), this.path, handle.offset);
  }

  async #loadTombstones(handle: BlockHandle | undefined, tail: Uint8Array): Promise<RangeTombstones> {
    if (handle === undefined) return new RangeTombstones();
    return readTombstones(await this.#readBlock(handle, tail), this.path, handle.offset, this.globalSequence);
  }

  /** Reads a block. If it is within `tail`, the end of the file, no I/O is needed. */
  async #readBlock(handle: BlockHandle, tail?: Uint8Array): Promise<Uint8Array> {
    const length = handle.size + BLOCK_TRAILER_BYTES;
    const at = handle.offset - this.sizeBytes + (tail?.length ?? 0);
    const raw =
      tail !== undefined && at >= 0 ? tail.subarray(at, at + length) : await this.#read(handle.offset, length);
    return openBlock(raw, this.#checksum, this.path, handle.offset, this.#context);
  }

  async #read(offset: number, length: number, bytes: Uint8Array = new Uint8Array(length)): Promise<Uint8Array> {
    const read = await this.#file.read(bytes, offset);
    if (read !== length) throw corruption(this.path, offset + read, `file ends ${length - read} bytes early`);
    return bytes;
  }
}

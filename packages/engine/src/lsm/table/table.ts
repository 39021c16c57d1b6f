/**
 * A table file open for reading. What is in memory of it is found synchronously: `meta` (index and filter) and `blocks`; what is
 * not, a {@link BlockSource} reports as missing and `loadMeta` or `loadBlocks` bring in. Every block's checksum is checked when it is loaded.
 */
import { lowerBound, TransientMap, viewOf } from '@tessera/base';
import { EngineError } from '../../kv-engine.ts';
import { type BlockBufferPool, bytesOf, type RoomFor } from './block-buffer-pool.ts';
import { CacheEntry } from './block-cache.ts';
import { FILTER_NAME, filteredBytes, mayContain, VERSIONED_FILTER_NAME } from './bloom.ts';
import { corruption } from './coding.ts';
import { LazyFile, type TableFiles } from './lazy-file.ts';
import { readMetaindex, readProperties, readTombstones } from './meta-blocks.ts';
import { NEWEST_VERSION, NewestVersion } from './newest-version.ts';
import { RangeTombstones } from './range-tombstones.ts';
import { BLOCK_TRAILER_BYTES, Checksum, checkBlock, isPacked, openBlock } from './sealed-block.ts';
import { FOOTER_BYTES, readFooter } from './table-footer.ts';
import {
  type BlockHandle,
  INDEX_BLOCK,
  joinIndex,
  PROPERTIES_BLOCK,
  RANGE_DELETION_BLOCK,
  readIndex,
  restartsOf,
  type TableIndex,
} from './table-format.ts';
import { checkSupported, hasTwoLevels, indexShapeOf, type Layout } from './table-layout.ts';

/** Read at first: footer, metaindex and properties of nearly any table, and its range deletions. Each further read would take turns of the loop. */
const TAIL_BYTES = 16 * 1024;

/** What a read must bring in: the table's meta (`first` is -1) or its blocks `[first, last]`. */
export interface MissingBlocks {
  readonly table: Table;
  readonly first: number;
  readonly last: number;
}

/** Where readers get blocks from: synchronously, or by throwing a miss. */
export interface BlockSource {
  meta(table: Table): TableMeta;
  /** `ahead`: how many blocks in a row the reader took before this one; a guess of how many it will want. */
  block(table: Table, ordinal: number, ahead: number): DataBlock;
}

/** A key that filters are asked for. */
export interface HashedKey {
  readonly length: number;
  /** `hashKey` of its first `length` bytes. */
  hash(length: number): number;
}

interface BlocksLoad {
  readonly blocks: Promise<DataBlock[]>;
  /** Several wait for it: one may still want a block that the cache has let go, so its memory is not used again. */
  isShared: boolean;
}

export class DataBlock extends CacheEntry {
  readonly table: Table;
  readonly ordinal: number;
  readonly bytes: Uint8Array;
  /** Of the same memory, from the same byte on: readers copy keys in words. */
  readonly view: DataView;
  readonly restartsAt: number;
  readonly restarts: number;
  /** Where its memory goes when the cache lets go of it. */
  rooms: BlockBufferPool | undefined;

  /** The block is the first `length` bytes. */
  constructor(table: Table, ordinal: number, bytes: Uint8Array, length = bytes.length, view = viewOf(bytes)) {
    super(length + 256);
    this.table = table;
    this.ordinal = ordinal;
    this.bytes = bytes;
    this.view = view;
    const shape = restartsOf(bytes, length, table.path, table.offsetOf(ordinal));
    this.restartsAt = shape.at;
    this.restarts = shape.count;
  }

  /** In memory of its own. */
  copy(): DataBlock {
    return new DataBlock(this.table, this.ordinal, this.bytes.slice(0, this.restartsAt + this.restarts * 4 + 4));
  }

  drop(): void {
    if (this.table.blocks[this.ordinal] === this) this.table.blocks[this.ordinal] = undefined;
    this.rooms?.leave(this.view);
    this.rooms = undefined;
  }
}

export class TableMeta extends CacheEntry {
  readonly table: Table;
  readonly index: TableIndex;
  readonly filter: Uint8Array | undefined;
  /** Of its keys, where they end in one. */
  readonly newest: NewestVersion;
  /** The filter has keys without their timestamps. */
  readonly isVersioned: boolean;

  constructor(table: Table, index: TableIndex, filter: Uint8Array | undefined, { isVersioned, properties }: Layout) {
    super(index.sizeBytes + (filter?.length ?? 0) + 200);
    this.table = table;
    this.index = index;
    this.filter = filter;
    this.newest = NewestVersion.of(properties.get(NEWEST_VERSION));
    this.isVersioned = isVersioned;
  }

  /** False: the table surely lacks the key. */
  mayContain(key: HashedKey): boolean {
    return this.filter === undefined || mayContain(this.filter, key.hash(filteredBytes(key.length, this.isVersioned)));
  }

  /** False: the table surely has no key that begins with `key[0, length)`. */
  mayHoldBeginning(key: HashedKey, length: number): boolean {
    const isKnown = this.filter !== undefined && this.isVersioned && length === filteredBytes(key.length, true);
    return !isKnown || mayContain(this.filter, key.hash(length));
  }

  /** First block that may hold `key`, the number of blocks when all keys are smaller. */
  find(key: string): number {
    return lowerBound(this.index.separators, key);
  }

  drop(): void {
    if (this.table.meta === this) this.table.meta = undefined;
  }
}

export class Table {
  readonly path: string;
  readonly sizeBytes: number;
  /** When above 0, the sequence of every entry: an ingested file, which carries none itself. */
  readonly globalSequence: number;
  meta: TableMeta | undefined;
  readonly blocks: (DataBlock | undefined)[] = [];
  /** Undefined until the table was first read. */
  tombstones: RangeTombstones | undefined;
  /** Its first and last key as bytes, from the first point read on. */
  bounds: { readonly smallest: Uint8Array; readonly largest: Uint8Array } | undefined;
  /** The block that was read last was packed: so the next one will be, most likely. */
  packs = false;
  #layout: Layout | undefined;
  /** Of every block; the footer, which is read first, says which. */
  #checksum: Checksum = Checksum.crc32c;
  #context = 0;
  #loadingMeta: Promise<TableMeta> | undefined;
  readonly #loadingBlocks = new TransientMap<string, BlocksLoad>();
  readonly #file: LazyFile;
  /** Of the last loaded index: blocks stay addressable while it is evicted. */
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

  /** What a block takes in the file, with its trailer. */
  storedBytes(ordinal: number): number {
    return (this.#sizes[ordinal] ?? 0) + BLOCK_TRAILER_BYTES;
  }

  /** The last of blocks `[first, last]` that a read of `bytes` takes in, `first` at least. A block is as large as the values in it. */
  lastWithin(first: number, last: number, bytes: number): number {
    const end = this.offsetOf(first) + bytes;
    let found = first;
    while (found < last && found + 1 < this.blockCount && this.#endOf(found + 1) <= end) found++;
    return found;
  }

  /** Reads and checks footer, properties, range deletions (the first time), index and filter. Callers at one time share one read. */
  loadMeta(): Promise<TableMeta> {
    this.#loadingMeta ??= this.#loadMeta().finally(() => {
      this.#loadingMeta = undefined;
    });
    return this.#loadingMeta;
  }

  /**
   * Reads blocks `[first, last]` in one go; those beyond the table are left out. The meta was loaded before. Equal reads at one time are one.
   * The blocks take their memory from `rooms`, and give it back when the cache lets go of them.
   */
  loadBlocks(first: number, last: number, rooms: BlockBufferPool): Promise<DataBlock[]> {
    const key = `${first}-${last}`;
    const known = this.#loadingBlocks.get(key);
    if (known !== undefined) {
      known.isShared = true;
      return known.blocks;
    }
    const [offset, length] = this.#extent(first, last);
    const room = first === last && !this.packs ? rooms.take(length) : undefined;
    const blocks = this.#read(offset, length, room && bytesOf(room, length))
      .finally(() => this.#loadingBlocks.delete(key))
      .then((raw) => {
        const roomFor = (bytes: number): DataView => rooms.take(bytes);
        const found =
          first === last ? [this.#open(raw, first, room, roomFor)] : this.#blocksIn(raw, offset, first, last, roomFor);
        if (!load.isShared) for (const block of found) block.rooms = rooms;
        return found;
      });
    const load: BlocksLoad = { blocks, isShared: false };
    this.#loadingBlocks.set(key, load);
    return blocks;
  }

  /**
   * The block, if the disk gives it at once. It is read into `room` where that is large enough, and unpacked into what `roomFor` gives.
   * A damaged one is left to `loadBlocks`, whose failure stops the engine.
   */
  blockNow(ordinal: number, room: DataView, roomFor: RoomFor): DataBlock | undefined {
    const offset = this.#offsets[ordinal];
    if (offset === undefined || !this.#file.readsNow) return undefined;
    const length = this.storedBytes(ordinal);
    const fits = room.byteLength >= length;
    const raw = fits ? bytesOf(room, length) : new Uint8Array(length);
    if (!this.#file.readNow(raw, offset)) return undefined;
    try {
      return this.#open(raw, ordinal, fits ? room : undefined, roomFor);
    } catch {
      return undefined;
    }
  }

  /** The block in `raw`, checked. `room`: what `raw` is the beginning of. Its `view` is the room that it lies in, where it has one. */
  #open(raw: Uint8Array, ordinal: number, room: DataView | undefined, roomFor: RoomFor | undefined): DataBlock {
    const offset = this.offsetOf(ordinal);
    this.packs = isPacked(raw);
    if (!this.packs) {
      checkBlock(raw, this.#checksum, this.path, offset, this.#context);
      return new DataBlock(this, ordinal, raw, raw.length - BLOCK_TRAILER_BYTES, room);
    }
    let taken: DataView | undefined;
    const take = roomFor && ((length: number): DataView => (taken = roomFor(length)));
    const bytes = openBlock(raw, this.#checksum, this.path, offset, this.#context, take);
    return new DataBlock(this, ordinal, bytes, bytes.length, taken?.buffer === bytes.buffer ? taken : undefined);
  }

  /**
   * As `loadBlocks` for a reader that walks the table once and keeps the blocks for itself: they lie in `room`, or in what replaces it when it
   * is too small. Hands back where they lie.
   */
  async loadRun(first: number, last: number, room: Uint8Array): Promise<{ blocks: DataBlock[]; room: Uint8Array }> {
    const [offset, length] = this.#extent(first, last);
    const own = room.length >= length ? room : new Uint8Array(length);
    const raw = await this.#read(offset, length, own.subarray(0, length));
    return { blocks: this.#blocksIn(raw, offset, first, last), room: own };
  }

  /**
   * Blocks from `first` on, about `bytes` of them and one at least, in `room` or what replaces it when it is too small; undefined: the disk does not
   * give them at once. Damage is thrown.
   */
  runNow(first: number, bytes: number, room: Uint8Array): { blocks: DataBlock[]; room: Uint8Array } | undefined {
    if (!this.#file.readsNow) return undefined;
    const offset = this.offsetOf(first);
    const last = this.lastWithin(first, this.blockCount, bytes);
    const length = this.#endOf(last) - offset;
    const own = room.length >= length ? room : new Uint8Array(length);
    const raw = own.subarray(0, length);
    return this.#file.readNow(raw, offset)
      ? { blocks: this.#blocksIn(raw, offset, first, last), room: own }
      : undefined;
  }

  /** Blocks `[first, last]`, checked, as views of the whole file in memory. */
  blocksOf(file: Uint8Array, first: number, last: number): DataBlock[] {
    return this.#blocksIn(file, 0, first, last);
  }

  /** Where a block and its trailer end in the file. */
  #endOf(ordinal: number): number {
    return (this.#offsets[ordinal] as number) + (this.#sizes[ordinal] as number) + BLOCK_TRAILER_BYTES;
  }

  async #loadMeta(): Promise<TableMeta> {
    if (this.meta !== undefined) return this.meta;
    const layout = this.#layout ?? (await this.#loadLayout());
    const shape = indexShapeOf(layout);
    const open = async (handle: BlockHandle): Promise<TableIndex> =>
      readIndex(await this.#readBlock(handle), shape, this.path, handle.offset, this.sizeBytes);
    const [top, filter] = await Promise.all([
      open(layout.index),
      layout.filter === undefined ? undefined : this.#readBlock(layout.filter),
    ]);
    const index = hasTwoLevels(layout) ? await joinIndex(top, open, this.path) : top;
    this.#offsets = index.offsets;
    this.#sizes = index.sizes;
    return new TableMeta(this, index, filter, layout);
  }

  /** Where blocks `[first, last]` are in the file. */
  #extent(first: number, last: number): readonly [offset: number, length: number] {
    const end = Math.min(last, this.blockCount - 1);
    const from = this.#offsets[first];
    if (from === undefined) throw new EngineError('KV:Engine:Invalid', `${this.path} has no block ${first}`);
    return [from, this.#endOf(end) - from];
  }

  /** Blocks `[first, last]`, checked, out of `raw`, which was read at `from`. With `roomFor` none of them keeps `raw` alive. */
  #blocksIn(raw: Uint8Array, from: number, first: number, last: number, roomFor?: RoomFor): DataBlock[] {
    const blocks: DataBlock[] = [];
    const end = Math.min(last, this.blockCount - 1);
    for (let i = first; i <= end; i++) {
      const at = this.offsetOf(i) - from;
      let stored = raw.subarray(at, at + this.storedBytes(i));
      const room = isPacked(stored) ? undefined : roomFor?.(stored.length);
      if (room !== undefined) {
        const copy = bytesOf(room, stored.length);
        copy.set(stored);
        stored = copy;
      }
      blocks.push(this.#open(stored, i, room, roomFor));
    }
    return blocks;
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  async #loadLayout(): Promise<Layout> {
    if (this.sizeBytes < FOOTER_BYTES) throw corruption(this.path, 0, 'file is too short for a table');
    const tailStart = Math.max(0, this.sizeBytes - TAIL_BYTES);
    const tail = await this.#read(tailStart, this.sizeBytes - tailStart);
    const footerAt = this.sizeBytes - FOOTER_BYTES;
    const footer = readFooter(tail.subarray(tail.length - FOOTER_BYTES), this.path, footerAt);
    this.#checksum = footer.checksum;
    this.#context = footer.context;
    const metaindex = await this.#readBlock(footer.metaindex, tail);
    const handles = readMetaindex(metaindex, this.path, footer.metaindex.offset, footerAt);
    const properties = await this.#loadProperties(handles.get(PROPERTIES_BLOCK), tail);
    this.tombstones = await this.#loadTombstones(handles.get(RANGE_DELETION_BLOCK), tail);
    const versioned = handles.get(VERSIONED_FILTER_NAME);
    const filter = versioned ?? handles.get(FILTER_NAME);
    const index = footer.index ?? handles.get(INDEX_BLOCK);
    if (index === undefined) throw corruption(this.path, footer.metaindex.offset, 'metaindex names no index');
    const layout = { index, filter, isVersioned: versioned !== undefined, properties };
    checkSupported(layout, this.path);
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

  /** `tail` is the end of the file; a block that lies in it is a view of it. */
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

/**
 * The parts of RocksDB's block-based SST format that are needed to write files and to read RocksDB's. See
 * docs/internals/formats/engine-tables.md for the file layout.
 *
 * Every block is followed by a trailer (`sealed-block.ts`), and the file ends with a footer (`table-footer.ts`).
 */
import { copyRange, latin1, viewOf } from '@tessera/base';
import { ByteReader, ByteWriter, corruption, readU32, TRAILER_BYTES, writeU32 } from '../common/coding.ts';
import { BLOCK_BYTES_MAX, BLOCK_TRAILER_BYTES } from './sealed-block.ts';
import { SortedKeys } from './sorted-keys.ts';

export const INDEX_BLOCK = 'rocksdb.index';
export const PROPERTIES_BLOCK = 'rocksdb.properties';
export const RANGE_DELETION_BLOCK = 'rocksdb.range_del';

/** The location of a block. `size` excludes the trailer. */
export interface BlockHandle {
  readonly offset: number;
  readonly size: number;
}

export function writeHandle(target: ByteWriter, handle: BlockHandle): void {
  target.varint(handle.offset);
  target.varint(handle.size);
}

export function readHandle(reader: ByteReader): BlockHandle {
  const offset = reader.varint();
  const size = reader.varint();
  if (size > BLOCK_BYTES_MAX) reader.fail(`block size ${size} is too large`);
  return { offset, size };
}

/** Locates and validates the restart array of `block[0, length)`. */
export function restartsOf(
  block: Uint8Array,
  length: number,
  file: string,
  offset: number,
): { at: number; count: number } {
  // The top bit indicates a hash index, which RocksDB writes only if configured to. Such a block is rejected here.
  const count = length < 4 ? 0 : readU32(block, length - 4);
  const at = length - 4 - count * 4;
  if (count === 0 || at < 0) throw corruption(file, offset, 'block has no valid restart array');
  return { at, count };
}

/**
 * Calls `callback` with the complete key and the value of each entry of a meta block (metaindex, properties or range
 * deletions). Both arguments are borrowed.
 */
export function eachEntry(
  block: Uint8Array,
  file: string,
  offset: number,
  callback: (key: Uint8Array, value: Uint8Array) => void,
): void {
  const restarts = restartsOf(block, block.length, file, offset);
  const reader = new ByteReader(block.subarray(0, restarts.at), file, offset);
  const key = new ByteWriter();
  while (!reader.done) {
    const shared = reader.varint();
    const unshared = reader.varint();
    const valueLength = reader.varint();
    nextKey(reader, key, shared, unshared);
    callback(key.view(), reader.take(valueLength));
  }
}

/** Decodes the next key into `key`, which holds the previous one. */
function nextKey(reader: ByteReader, key: ByteWriter, shared: number, unshared: number): void {
  if (shared > key.length) reader.fail('shared prefix is longer than the previous key');
  const start = reader.pass(unshared);
  key.length = shared;
  key.append(reader.bytes, start, start + unshared);
}

/**
 * A decoded index block. Block `i` holds the keys in `(separators[i - 1], separators[i]]`. The lower bound is inclusive
 * if the versions of one key span two blocks.
 */
export interface TableIndex {
  readonly separators: SortedKeys;
  readonly offsets: Float64Array;
  readonly sizes: Uint32Array;
}

/** Whether the first key of a data block is in the range that the index gives to block `ordinal`. */
export function startsWithin(block: Uint8Array, separators: SortedKeys, ordinal: number, file: string): boolean {
  const reader = new ByteReader(block, file);
  reader.varint();
  const length = reader.varint();
  reader.varint();
  const start = reader.pass(length);
  const end = Math.max(start, start + length - TRAILER_BYTES);
  return separators.lowerBound(block, start, end) === ordinal;
}

export interface IndexShape {
  /** Whether separators are user keys rather than internal keys. */
  readonly userKeys: boolean;
  /** Whether values have no length prefix and, between restart points, store only the difference in block size. */
  readonly deltaValues: boolean;
}

const BLOCKS_OUT_OF_ORDER = 'indexed blocks overlap or are out of order';

/** Rejects blocks that are not in file order, because consecutive blocks are loaded with one read. */
export function readIndex(block: Uint8Array, shape: IndexShape, file: string, offset: number, end: number): TableIndex {
  const restarts = restartsOf(block, block.length, file, offset);
  const reader = new ByteReader(block.subarray(0, restarts.at), file, offset);
  const separators: string[] = [];
  const offsets: number[] = [];
  const sizes: number[] = [];
  const key = new ByteWriter();
  let handle: BlockHandle = { offset: 0, size: 0 };
  let previousEnd = 0;
  while (!reader.done) {
    const shared = reader.varint();
    const unshared = reader.varint();
    if (!shape.deltaValues) reader.varint();
    nextKey(reader, key, shared, unshared);
    if (shape.deltaValues && shared > 0) {
      const zigzag = reader.varint();
      const delta = zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
      handle = { offset: previousEnd, size: handle.size + delta };
    } else {
      handle = readHandle(reader);
    }
    const length = shape.userKeys ? key.length : key.length - TRAILER_BYTES;
    if (length < 0) reader.fail('index key is too short');
    const separator = latin1(key.bytes, 0, length);
    if (separators.length > 0 && separator < (separators[separators.length - 1] as string))
      reader.fail('index keys are out of order');
    if (handle.offset < previousEnd) reader.fail(BLOCKS_OUT_OF_ORDER);
    previousEnd = handle.offset + handle.size + BLOCK_TRAILER_BYTES;
    if (handle.size < 0 || previousEnd > end) reader.fail('index points past the end of the file');
    separators.push(separator);
    offsets.push(handle.offset);
    sizes.push(handle.size);
  }
  return {
    separators: new SortedKeys(separators),
    offsets: Float64Array.from(offsets),
    sizes: Uint32Array.from(sizes),
  };
}

/**
 * Flattens a two-level index. `top` lists the index partitions, and `open` reads one. The partitions do not overlap
 * (see {@link readIndex}), which bounds their total size by the file size.
 */
export async function joinIndex(
  top: TableIndex,
  open: (handle: BlockHandle) => Promise<TableIndex>,
  file: string,
): Promise<TableIndex> {
  const separators: string[] = [];
  const offsets: number[] = [];
  const sizes: number[] = [];
  let previousEnd = 0;
  for (const [i, offset] of top.offsets.entries()) {
    const part = await open({ offset, size: top.sizes[i] as number });
    for (let ordinal = 0; ordinal < part.separators.count; ordinal++) {
      const separator = part.separators.at(ordinal);
      if (separator < (separators.at(-1) ?? '')) throw corruption(file, offset, 'index keys are out of order');
      const [start, size] = [part.offsets[ordinal] as number, part.sizes[ordinal] as number];
      if (start < previousEnd) throw corruption(file, offset, BLOCKS_OUT_OF_ORDER);
      previousEnd = start + size + BLOCK_TRAILER_BYTES;
      separators.push(separator);
      offsets.push(start);
      sizes.push(size);
    }
  }
  return {
    separators: new SortedKeys(separators),
    offsets: Float64Array.from(offsets),
    sizes: Uint32Array.from(sizes),
  };
}

/** Builds the prefix-compressed entries and the restart array of one block. */
export class BlockBuilder {
  readonly out: ByteWriter;
  readonly #restartInterval: number;
  /** The offset of the block in {@link out}. A caller that moves the bytes must update it. */
  start: number;
  #restarts: number[] = [0];
  #sinceRestart = 0;
  /** A cached view of `out.bytes`. */
  #target: DataView = new DataView(new ArrayBuffer(0));
  #targetBytes: Uint8Array | undefined;
  #last = new Uint8Array(64);
  #lastLength = 0;
  count = 0;

  constructor(out: ByteWriter, restartInterval: number) {
    this.out = out;
    this.start = out.length;
    this.#restartInterval = restartInterval;
  }

  /** The current size of the block, including its restart array. */
  get sizeBytes(): number {
    return this.out.length - this.start + this.#restarts.length * 4 + 4;
  }

  /**
   * HOT. Adds a data block entry. `key[0, keyLength)` is the user key, which shares `common` bytes with the previous
   * entry. If `value` is undefined, the caller fills the last `valueLength` bytes of {@link out}.
   */
  addVersion(
    key: DataView,
    keyLength: number,
    common: number,
    trailerLow: number,
    trailerHigh: number,
    value: DataView | undefined,
    valueStart: number,
    valueLength: number,
  ): void {
    const out = this.out;
    let shared = common;
    if (this.#sinceRestart === this.#restartInterval) {
      this.#restarts.push(out.length - this.start);
      this.#sinceRestart = 0;
      shared = 0;
    } else if (this.count === 0) shared = 0;
    const unshared = keyLength - shared;
    out.reserve(unshared + valueLength + 32);
    if (this.#targetBytes !== out.bytes) {
      this.#targetBytes = out.bytes;
      this.#target = viewOf(out.bytes);
    }
    const target = this.#target;
    let at = out.length;
    if ((shared | (unshared + TRAILER_BYTES) | valueLength) < 0x80) {
      target.setUint8(at, shared);
      target.setUint8(at + 1, unshared + TRAILER_BYTES);
      target.setUint8(at + 2, valueLength);
      at += 3;
    } else {
      out.varint(shared);
      out.varint(unshared + TRAILER_BYTES);
      out.varint(valueLength);
      at = out.length;
    }
    copyRange(target, at, key, shared, unshared);
    at += unshared;
    target.setInt32(at, trailerLow, true);
    target.setInt32(at + 4, trailerHigh, true);
    at += TRAILER_BYTES;
    if (value !== undefined) copyRange(target, at, value, valueStart, valueLength);
    out.length = at + valueLength;
    this.#sinceRestart++;
    this.count++;
  }

  /** Adds an entry whose complete stored key is `key[0, keyLength)`. */
  add(key: Uint8Array, keyLength: number, value: Uint8Array, valueStart: number, valueEnd: number): void {
    const out = this.out;
    const last = this.#last;
    let shared = 0;
    if (this.#sinceRestart === this.#restartInterval) {
      this.#restarts.push(out.length - this.start);
      this.#sinceRestart = 0;
    } else if (this.count > 0) {
      const limit = Math.min(keyLength, this.#lastLength);
      while (shared < limit && key[shared] === last[shared]) shared++;
    }
    out.reserve(keyLength - shared + valueEnd - valueStart + 24);
    out.varint(shared);
    out.varint(keyLength - shared);
    out.varint(valueEnd - valueStart);
    const { bytes } = out;
    let at = out.length;
    for (let i = shared; i < keyLength; i++) bytes[at++] = key[i] as number;
    out.length = at;
    out.append(value, valueStart, valueEnd);
    this.#remember(key, shared, keyLength);
    this.#sinceRestart++;
    this.count++;
  }

  /** Appends the restart array. The block then extends from {@link start} to the end of `out`. */
  finish(): void {
    for (const restart of this.#restarts) this.out.u32(restart);
    this.out.u32(this.#restarts.length);
  }

  /** Starts a new block at the end of `out`. */
  begin(): void {
    this.start = this.out.length;
    this.#restarts = [0];
    this.#sinceRestart = 0;
    this.#lastLength = 0;
    this.count = 0;
  }

  #remember(key: Uint8Array, shared: number, keyLength: number): void {
    if (keyLength > this.#last.length) {
      const grown = new Uint8Array(keyLength * 2);
      grown.set(this.#last.subarray(0, shared));
      this.#last = grown;
    }
    const last = this.#last;
    for (let i = shared; i < keyLength; i++) last[i] = key[i] as number;
    this.#lastLength = keyLength;
  }
}

/** Fixed-width property values. */
export function fixed32(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  writeU32(bytes, 0, value);
  return bytes;
}

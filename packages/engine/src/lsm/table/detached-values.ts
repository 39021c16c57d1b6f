/**
 * Keeps large values out of the blocks that readers hold. An iterator needs one block of every sorted run, but only for
 * its keys. A value that is not in a blob file can make that block thousands of times as large as usual.
 *
 * Such a block is therefore rewritten in memory when it is read. Each large value becomes a cache entry of its own, and
 * the block keeps a reference of the kind of a blob index, so readers fetch the value only if they return it:
 *
 *     reference = 0xff, block number, offset in the block (varints), path of the SST file
 */
import { fromUtf8, utf8, viewOf } from '@tessera/base';
import { ByteReader, ByteWriter, KIND_BLOB, KIND_PUT, TRAILER_BYTES } from '../common/coding.ts';
import type { BlockBufferPool } from './block-buffer-pool.ts';
import { type BlockCache, CacheEntry } from './block-cache.ts';
import { BlockCursor } from './block-cursor.ts';
import { type CachedValue, DataBlock, type Table } from './table.ts';
import { BlockBuilder } from './table-format.ts';

/** No stored blob index begins with this byte. */
export const DETACHED_TYPE = 0xff;
const RESTART_INTERVAL = 16;
/** The rest of a block is small, but loading it again means reading its values. */
const GRACE_ROUNDS = 8;
/** Blocks are smaller than this. */
const OFFSETS_PER_BLOCK = 2 ** 31;

interface DetachedReference {
  readonly path: string;
  readonly ordinal: number;
  /** The key in `Table.detached`. */
  readonly id: number;
}

class DetachedValue extends CacheEntry implements CachedValue {
  readonly table: Table;
  readonly id: number;
  readonly value: Uint8Array;
  /** The pooled buffer of the block, if this is its only large value. */
  lent: { readonly pool: BlockBufferPool; readonly buffer: DataView } | undefined;

  constructor(table: Table, id: number, value: Uint8Array) {
    super(value.length + 160);
    this.table = table;
    this.id = id;
    this.value = value;
  }

  override get isValue(): boolean {
    return true;
  }

  override get valueId(): string {
    return `${this.table.path}:${this.id}`;
  }

  drop(): void {
    this.table.detached?.delete(this.id);
    this.lent?.pool.leave(this.lent.buffer);
    this.lent = undefined;
  }
}

export function decodeDetached(bytes: Uint8Array, start: number, end: number): DetachedReference {
  const reader = new ByteReader(bytes.subarray(start + 1, end), 'a blob index');
  const [ordinal, offset] = [reader.varint(), reader.varint()];
  return { ordinal, id: idOf(ordinal, offset), path: fromUtf8(reader.bytes.subarray(reader.position)) };
}

function idOf(ordinal: number, offset: number): number {
  return ordinal * OFFSETS_PER_BLOCK + offset;
}

/**
 * Returns the block without its large values, and caches those. `found` is called for each of them before the cache can
 * evict it. `block` must not be cached, and must own its buffer.
 */
export function detachValues(
  block: DataBlock,
  cache: BlockCache,
  found?: (id: number, value: CachedValue) => void,
): DataBlock {
  if (block.restartsAt < cache.detachedBytesMin) return block;
  const { table, ordinal, bytes, pool } = block;
  const builder = new BlockBuilder(new ByteWriter(), RESTART_INTERVAL);
  const large: (readonly [start: number, end: number])[] = [];
  const cursor = new BlockCursor();
  cursor.enter(block);
  while (cursor.nextInBlock()) {
    const { keyBytes, keyEnd, valueStart, valueEnd } = cursor;
    if (cursor.kind !== KIND_PUT || valueEnd - valueStart < cache.detachedBytesMin) {
      builder.add(keyBytes, keyEnd + TRAILER_BYTES, bytes, valueStart, valueEnd);
      continue;
    }
    const key = keyBytes.slice(0, keyEnd + TRAILER_BYTES);
    key[keyEnd] = KIND_BLOB;
    const reference = new ByteWriter();
    reference.u8(DETACHED_TYPE);
    reference.varint(ordinal);
    reference.varint(valueStart);
    reference.append(utf8(table.path));
    builder.add(key, key.length, reference.bytes, 0, reference.length);
    large.push([valueStart, valueEnd]);
  }
  if (large.length === 0) return block;
  builder.finish();
  table.detached ??= new Map();
  for (const [start, end] of large) {
    const id = idOf(ordinal, start);
    const cached = table.detached.get(id);
    if (cached !== undefined) {
      found?.(id, cached);
      continue;
    }
    // One of several values would keep the others in memory.
    const isAlone = large.length === 1;
    const value = new DetachedValue(table, id, isAlone ? bytes.subarray(start, end) : copyOf(bytes, start, end));
    if (isAlone && pool !== undefined) value.lent = { pool, buffer: block.view };
    table.detached.set(id, value);
    found?.(id, value);
    cache.insert(value);
  }
  const rest = copyOf(builder.out.bytes, 0, builder.out.length);
  return new DataBlock(table, ordinal, rest, rest.length, viewOf(rest), GRACE_ROUNDS);
}

/** The `slice` of a Buffer would not copy. */
function copyOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return new Uint8Array(bytes.subarray(start, end));
}

/**
 * A snapshot of the LSM engine consists of a sequence number and a view. It also supplies blocks to its reads, from the
 * cache or by throwing a {@link BlockMiss}. It pins the blocks loaded for its misses, so that the retried read finds
 * them.
 */
import { assert, latin1, prefixEnd } from '@tessera/base';
import {
  BlockMiss,
  type ColumnFamily,
  type DataRange,
  type EngineIterator,
  type EngineSnapshot,
  type IteratorOptions,
  type LostRange,
  type NearRow,
  type Tally,
} from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import type { MissingBlob } from '../blob/blob-file.ts';
import { corruption, KIND_BLOB, KIND_DELETE, KIND_PUT } from '../common/coding.ts';
import type { Gaps } from '../common/gaps.ts';
import type { Health } from '../common/health.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import { FrozenIterator } from '../memtable/frozen-iterator.ts';
import { MemtableIterator } from '../memtable/memtable-iterator.ts';
import { decodeBlobIndex } from '../table/blob-format.ts';
import type { BlockCache, CacheEntry } from '../table/block-cache.ts';
import { BlockCursor, Found } from '../table/block-cursor.ts';
import { DETACHED_TYPE, decodeDetached } from '../table/detached-values.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import type { BlockSource, DataBlock, MissingBlocks, Table, TableMeta } from '../table/table.ts';
import { fileAtOrAfter, overlaps, type TableFile } from '../version/version.ts';
import { DeadRanges } from './dead-keys.ts';
import { Deletions } from './deletions.ts';
import { GuardedIterator } from './guarded-iterator.ts';
import type { InlineBlockReader } from './inline-block-reader.ts';
import { LookupKey } from './lookup-key.ts';
import { LsmIterator } from './lsm-iterator.ts';
import { MergingIterator } from './merging-iterator.ts';
import type { NearRowLookup } from './near-row.ts';
import { RunIterator, SHORT_SCAN_BLOCKS } from './run-iterator.ts';
import { mayHoldKey } from './transient-filter.ts';
import type { View } from './view.ts';

/** Maximum blocks that a long forward scan loads with one disk read. */
const READ_AHEAD_BLOCKS_MAX = 32; // DRAWN: 2
/** Maximum read-ahead in a blob file. */
const BLOB_AHEAD_BYTES_MAX = 1024 * 1024; // DRAWN: 1024

/** A pseudo-block that a long-running iterator reports as missing in order to yield to the event loop. */
export const PAUSE = 'pause';

/**
 * A pseudo-block whose load always fails. A read of a lost range thus fails in the same place as a read of a corrupt
 * block, and callers need only one error path.
 */
export interface MissingRange {
  readonly lost: LostRange;
}

export type Missing = MissingBlocks | MissingBlob | MissingRange | typeof PAUSE;

/** Returns the estimated size in memory of what a miss lists, with at most `aheadBytes` of read-ahead for each file. */
export function missingBytes(missing: readonly Missing[], aheadBytes: number): number {
  let bytes = 0;
  for (const one of missing) {
    if (one === PAUSE || 'lost' in one) continue;
    if ('blob' in one)
      bytes += Math.max(Math.ceil((one.size * one.blob.valueBytes) / one.blob.recordBytes), one.size, one.ahead);
    else if (one.first >= 0) {
      const blockBytes = Math.ceil(one.table.storedBytes(one.first) * one.table.expansion);
      bytes += Math.max(blockBytes, Math.min(aheadBytes, blockBytes * (one.last - one.first + 1)));
    }
  }
  return bytes;
}

/** The parts of the engine that a snapshot needs. */
export interface SnapshotOwner {
  readonly cache: BlockCache;
  readonly inlineReader: InlineBlockReader;
  readonly health: Health;
  readonly nearRowLookup: NearRowLookup;
  released(snapshot: LsmSnapshot): void;
}

// HOT
export class LsmSnapshot implements EngineSnapshot, BlockSource {
  readonly sequence: number;
  readonly view: View;
  /** The snapshot's position in creation order; see `SnapshotList`. */
  number = 0;
  /** Live snapshots form a linked list in creation order. */
  older: LsmSnapshot | undefined;
  newer: LsmSnapshot | undefined;
  readonly #owner: SnapshotOwner;
  #dead: DeadRanges | undefined;
  #pinned: CacheEntry[] = [];
  #disposed = false;
  #lost: readonly LostRange[] | undefined;

  constructor(owner: SnapshotOwner, view: View, sequence: number, older: LsmSnapshot | undefined) {
    this.#owner = owner;
    this.view = view.retain();
    this.sequence = sequence;
    this.older = older;
  }

  get(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    this.#assertLive();
    if (this.view.version.lost.length > 0) this.#checkKey(cf, key);
    for (const memtable of this.view.memtables) {
      const entry = memtable.get(cf, key, this.sequence);
      if (entry === 0) continue;
      const isThere = memtable.kind(entry) === KIND_PUT && !this.#isCovered(cf, key, memtable.sequence(entry));
      return isThere ? memtable.value(entry) : undefined;
    }
    return this.#getFromTables(cf, key);
  }

  multiGet(
    cf: ColumnFamily,
    keys: readonly Uint8Array[],
    bytesMax = Number.POSITIVE_INFINITY,
  ): (Uint8Array | undefined)[] {
    const values: (Uint8Array | undefined)[] = [];
    let missing: unknown[] | undefined;
    let bytes = 0;
    for (const key of keys) {
      if (bytes >= bytesMax) break;
      try {
        const value = this.get(cf, key);
        values.push(value);
        bytes += value?.length ?? 0;
      } catch (thrown) {
        if (!(thrown instanceof BlockMiss)) throw thrown;
        missing ??= [];
        missing.push(...thrown.blocks);
        bytes += missingBytes(thrown.blocks as readonly Missing[], 0);
      }
    }
    if (missing !== undefined) throw new BlockMiss(this, missing);
    return values;
  }

  nearest(cf: ColumnFamily, key: Uint8Array, prefixLength: number, end?: Uint8Array): NearRow | undefined {
    this.#assertLive();
    if (this.view.version.lost.length > 0) return this.#seekNearest(cf, key, prefixLength);
    const lookup = this.#owner.nearRowLookup;
    if (lookup.find(this, cf, key, prefixLength, end)) {
      if (!lookup.found) return undefined;
      if (lookup.kind === KIND_PUT && !this.#isCovered(cf, lookup.key(), lookup.sequence)) return lookup;
    }
    return this.#seekNearest(cf, key, prefixLength);
  }

  /** This is a separate method because V8 pays the setup cost of `using` whenever the enclosing block is entered. */
  #seekNearest(cf: ColumnFamily, key: Uint8Array, prefixLength: number): NearRow | undefined {
    const end = prefixEnd(key.subarray(0, prefixLength));
    using iterator = this.iterator(cf, end.length > 0 ? { upper: end } : {});
    iterator.seek(key);
    return iterator.valid ? this.#owner.nearRowLookup.takeRow(iterator.key(), iterator.value()) : undefined;
  }

  iterator(cf: ColumnFamily, options: IteratorOptions = {}): EngineIterator {
    this.#assertLive();
    return this.view.version.lost.length > 0
      ? this.#guardedIterator(cf, { ...options, reach: undefined })
      : this.#iterator(cf, options);
  }

  reportTally(tally: Tally): void {
    this.view.tallies?.add(tally, this.sequence);
  }

  findTally(range: DataRange): Tally | undefined {
    return this.view.tallies?.find(range, this.sequence);
  }

  /** The ranges that this snapshot cannot read. */
  get lost(): readonly LostRange[] {
    this.#lost ??= this.view.lostAt(this.sequence);
    return this.#lost;
  }

  #checkKey(cf: ColumnFamily, key: Uint8Array): void {
    const text = latin1(key);
    const lost = this.lost.find((range) => range.cf === cf && range.start <= text && text < range.end);
    if (lost !== undefined) this.#missLost(lost);
  }

  #missLost(lost: LostRange): never {
    const missing: MissingRange = { lost };
    throw new BlockMiss(this, [missing]);
  }

  #guardedIterator(cf: ColumnFamily, options: IteratorOptions): EngineIterator {
    const lower = options.lower === undefined ? '' : latin1(options.lower);
    const upper = options.upper === undefined ? undefined : latin1(options.upper);
    const lost = this.lost.filter(
      (range) =>
        range.cf === cf && range.end > lower && (upper === undefined || (range.start < upper && lower < upper)),
    );
    if (lost.length === 0) return this.#iterator(cf, options);
    const source = {
      open: (bounds: IteratorOptions) => this.#iterator(cf, bounds),
      fail: (range: LostRange) => this.#missLost(range),
    };
    return new GuardedIterator(source, lost, lower, upper);
  }

  #iterator(cf: ColumnFamily, options: IteratorOptions): EngineIterator {
    const children: MergeInput[] = [];
    for (const memtable of this.view.memtables) {
      // A memtable that is empty now can only receive entries that this snapshot does not see.
      if (memtable.entries[cf] === 0) continue;
      const frozen = memtable.frozen?.[cf];
      children.push(frozen ? new FrozenIterator(memtable, frozen, this.sequence) : new MemtableIterator(memtable, cf));
    }
    const lower = options.lower === undefined ? '' : latin1(options.lower);
    const upper = options.upper === undefined ? undefined : latin1(options.upper);
    const isFurther = upper !== undefined && options.reach !== undefined && latin1(options.reach) > upper;
    const reach = isFurther ? latin1(options.reach) : upper;
    const levels = this.view.version.levels[cf] as readonly (readonly TableFile[])[];
    for (let level = 0; level < levels.length; level++) {
      const files = levels[level] as readonly TableFile[];
      if (files.length === 0) continue;
      if (level === 0) {
        for (const file of files) if (overlaps(file, lower, reach)) children.push(new RunIterator([file], this, upper));
        continue;
      }
      const run = within(files, lower, reach);
      if (run.length > 0) children.push(new RunIterator(run, this, upper));
    }
    return new LsmIterator(this, cf, new MergingIterator(children), options);
  }

  /** Returns all range deletions of the column family. May throw a miss. */
  deletions(cf: ColumnFamily): Deletions {
    const tombstones = this.view.memtableTombstones(cf);
    const ofTables = this.#tableTombstones(cf);
    if (ofTables !== undefined) tombstones.push(ofTables);
    return new Deletions(tombstones, this.sequence);
  }

  get dead(): DeadRanges {
    this.#dead ??= new DeadRanges();
    return this.#dead;
  }

  get gaps(): Gaps {
    return this.view.gaps;
  }

  get versionGaps(): Gaps {
    return this.view.versionGaps;
  }

  pause(): never {
    throw new BlockMiss(this, [PAUSE]);
  }

  get disposed(): boolean {
    return this.#disposed;
  }

  unpin(): void {
    if (this.#pinned.length === 0) return;
    for (const entry of this.#pinned) entry.pins--;
    this.#pinned = [];
    this.#owner.cache.shrink();
  }

  /** Keeps a freshly loaded entry until `unpin`. */
  pin(entry: CacheEntry): void {
    if (this.#disposed) return;
    entry.pins++;
    this.#pinned.push(entry);
  }

  [Symbol.dispose](): void {
    if (this.#disposed) return;
    this.#disposed = true;
    this.unpin();
    this.view.release();
    this.#owner.released(this);
  }

  meta(table: Table): TableMeta {
    const { meta } = table;
    if (meta === undefined) return this.#miss(table, -1, -1);
    meta.touched = true;
    return meta;
  }

  block(table: Table, ordinal: number, ahead: number): DataBlock {
    const { inlineReader: reader } = this.#owner;
    const block =
      table.blocks[ordinal] ?? (ahead < SHORT_SCAN_BLOCKS ? reader.read(table, ordinal) : reader.scan(table, ordinal));
    if (block === undefined) return this.#miss(table, ordinal, ordinal + Math.min(ahead, READ_AHEAD_BLOCKS_MAX - 1));
    block.touched = true;
    readCounts.blocksUsed++;
    return block;
  }

  /** Returns a block for a single lookup, or undefined if it must be loaded first. See `InlineBlockReader.pass`. */
  passingBlock(table: Table, ordinal: number): DataBlock | undefined {
    const block = table.blocks[ordinal] ?? this.#owner.inlineReader.pass(table, ordinal);
    if (block === undefined) return undefined;
    block.touched = true;
    readCounts.blocksUsed++;
    return block;
  }

  #miss(table: Table, first: number, last: number): never {
    return this.miss([{ table, first, last }]);
  }

  miss(missing: readonly MissingBlocks[]): never {
    throw new BlockMiss(this, missing);
  }

  #getFromTables(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    const levels = this.view.version.levels[cf] as readonly (readonly TableFile[])[];
    sought.set(key, 0, key.length);
    if (!mayHoldKey(this.view.version, cf, sought)) return undefined;
    for (const file of levels[0] as readonly TableFile[]) if (this.#findIn(file, key)) return this.#found(cf, key);
    for (let level = 1; level < levels.length; level++) {
      const files = levels[level] as readonly TableFile[];
      if (files.length === 0) continue;
      const at = sought.firstOf(files);
      if (at < files.length && this.#findIn(files[at] as TableFile, key)) return this.#found(cf, key);
    }
    return undefined;
  }

  /** Positions the shared cursor on the newest visible version of the key, and returns whether there is one. */
  #findIn(file: TableFile, key: Uint8Array): boolean {
    if (!sought.isWithin(file)) return false;
    const { table } = file;
    const meta = this.meta(table);
    if (meta.wantsFilter) this.#miss(table, -1, -1);
    if (!meta.mayContain(sought)) return false;
    for (let ordinal = meta.find(key); ordinal < table.blockCount; ordinal++) {
      const block = this.passingBlock(table, ordinal) ?? this.#miss(table, ordinal, ordinal);
      const found = pointCursor.find(block, key, this.sequence);
      if (found === Found.yes) return true;
      if (found !== Found.beyond) break;
    }
    this.searchedInVain(meta);
    return false;
  }

  searchedInVain(meta: TableMeta): void {
    meta.searchedInVain(this.#owner.cache);
  }

  #found(cf: ColumnFamily, key: Uint8Array): Uint8Array | undefined {
    const { kind, valueBytes, valueStart, valueEnd } = pointCursor;
    if (kind === KIND_DELETE || this.#isCovered(cf, key, pointCursor.sequence)) return undefined;
    if (kind === KIND_BLOB) return this.blobValue(valueBytes, valueStart, valueEnd, 0);
    return this.kept(valueBytes, valueStart, valueEnd);
  }

  kept(bytes: Uint8Array, start: number, end: number): Uint8Array {
    return this.#owner.inlineReader.kept(bytes, start, end);
  }

  blobValue(bytes: Uint8Array, start: number, end: number, ahead: number): Uint8Array {
    if (bytes[start] === DETACHED_TYPE) return this.#detachedValue(bytes, start, end);
    const { number, offset, size } = decodeBlobIndex(bytes, start, end, 'a blob index');
    const use = this.view.version.blobs.get(number);
    assert(use !== undefined, 'a version lists every referenced blob file');
    const found =
      use.file.values.get(offset) ?? (ahead > 0 ? undefined : this.#owner.inlineReader.value(use.file, offset, size));
    if (found === undefined) {
      // Limit read-ahead to what a small cache can hold until it is needed.
      const aheadMax = Math.min(BLOB_AHEAD_BYTES_MAX, this.#owner.cache.capacityBytes / 16);
      const missing: MissingBlob = { blob: use.file, offset, size, ahead: Math.min(ahead * size, aheadMax) };
      throw new BlockMiss(this, [missing]);
    }
    found.touched = true;
    return found.value;
  }

  #detachedValue(bytes: Uint8Array, start: number, end: number): Uint8Array {
    const { path, ordinal, id } = decodeDetached(bytes, start, end);
    const table = this.view.version.tableAt(path);
    if (table === undefined) throw corruption('a blob index', 0, 'blob index of unknown type');
    const found = table.detached?.get(id) ?? this.miss([{ table, first: ordinal, last: ordinal, detachedId: id }]);
    found.touched = true;
    return found.value;
  }

  /** Whether a visible range deletion covers the version of `key` at `sequence`. */
  #isCovered(cf: ColumnFamily, key: Uint8Array, sequence: number): boolean {
    for (const memtable of this.view.memtables) {
      if (this.#hides(memtable.tombstones[cf] as RangeTombstones, key, sequence)) return true;
    }
    const ofTables = this.#tableTombstones(cf);
    return ofTables !== undefined && this.#hides(ofTables, key, sequence);
  }

  /** Check the sequence number first, because range deletions usually date from when the region's data arrived. */
  #hides(tombstones: RangeTombstones, key: Uint8Array, sequence: number): boolean {
    return tombstones.newest >= sequence && tombstones.cover(latin1(key), this.sequence) >= sequence;
  }

  #tableTombstones(cf: ColumnFamily): RangeTombstones | undefined {
    const tombstones = this.view.version.tombstones(cf);
    if (tombstones instanceof RangeTombstones) return tombstones.empty ? undefined : tombstones;
    return this.miss(tombstones.map((file) => ({ table: file.table, first: -1, last: -1 })));
  }

  #assertLive(): void {
    assert(!this.#disposed, 'snapshot used after its end');
    this.#owner.health.check();
  }
}

/** Point reads are synchronous and keep no state, so they all share one cursor and one key. */
const pointCursor = new BlockCursor();
const sought = new LookupKey();

/** The part of a sorted level that may hold keys in the bounds. */
function within(files: readonly TableFile[], lower: string, upper: string | undefined): readonly TableFile[] {
  const from = fileAtOrAfter(files, lower);
  let to = files.length;
  if (upper !== undefined) {
    to = fileAtOrAfter(files, upper);
    if (to < files.length && (files[to] as TableFile).smallest < upper) to++;
  }
  return from === 0 && to === files.length ? files : files.slice(from, to);
}

/**
 * Finds the first row at or after a key among the rows that share its prefix, which is how MVCC reads a key at a
 * timestamp. An iterator gives the same result, but allocates an object and buffers for each run. This lookup allocates
 * only the views of the result.
 *
 * It checks every memtable and SST file that may hold the prefix, newest first, and takes the smallest key. If that key
 * is deleted, or the prefix may continue in the next file, the caller falls back to an iterator.
 */
import type { ColumnFamily, NearRow } from '../../kv-engine.ts';
import { compareRanges, KIND_PUT, SEQUENCE_MAX } from '../common/coding.ts';
import { VERSION_BYTES } from '../common/key-schema.ts';
import { type FrozenRange, positionOf, versionOf } from '../memtable/frozen-range.ts';
import type { Memtable } from '../memtable/memtable.ts';
import { keyEndOf } from '../memtable/memtable-entries.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import type { DataBlock, MissingBlocks, Table, TableMeta } from '../table/table.ts';
import type { TableFile } from '../version/version.ts';
import { LookupKey } from './lookup-key.ts';
import type { View } from './view.ts';

/** The parts of a snapshot that the lookup needs. */
export interface NearSource {
  readonly sequence: number;
  readonly view: View;
  /** Returns undefined if the block must be loaded first. */
  passingBlock(table: Table, ordinal: number): DataBlock | undefined;
  /** Called if a file's filter, had it been in memory, might have saved reading a block. */
  searchedInVain(meta: TableMeta): void;
  /** Throws a `BlockMiss`. */
  miss(missing: readonly MissingBlocks[]): never;
  /** Returns a stable view of a value in the most recently returned block. */
  kept(bytes: Uint8Array, start: number, end: number): Uint8Array;
}

/** Most keys are shorter. */
const VIEWED_BYTES_MAX = 128; // DRAWN: 8

function noViews(): (Uint8Array | undefined)[] {
  return new Array<Uint8Array | undefined>(VIEWED_BYTES_MAX + 1).fill(undefined);
}

/** The snapshots of an engine share one instance, which is also the result. It is valid until the next lookup. */
// HOT
export class NearRowLookup implements NearRow {
  #value: Uint8Array = new Uint8Array(0);
  kind = KIND_PUT;
  sequence = 0;
  found = false;
  #key = new Uint8Array(VIEWED_BYTES_MAX);
  #length = 0;
  /** Cached views of the key, by length. Creating a view costs as much as a bloom filter check. */
  #keyViews = noViews();
  readonly #cursor = new BlockCursor();
  readonly #sought = new LookupKey();

  key(): Uint8Array {
    const length = this.#length;
    return length > VIEWED_BYTES_MAX
      ? this.#key.subarray(0, length)
      : (this.#keyViews[length] ??= this.#key.subarray(0, length));
  }

  value(): Uint8Array {
    return this.#value;
  }

  /** Returns false if the caller must use an iterator. Otherwise, {@link found} indicates whether there is a row. */
  find(
    source: NearSource,
    cf: ColumnFamily,
    key: Uint8Array,
    prefixLength: number,
    end: Uint8Array | undefined,
  ): boolean {
    // Use `end` as the initial candidate, so that only smaller keys are accepted.
    if (end === undefined) this.#length = -1;
    else this.#take(end, 0, end.length, KIND_PUT, 0);
    this.found = false;
    for (const memtable of source.view.memtables) {
      if (memtable.entries[cf] === 0) continue;
      if (memtable.frozen === undefined) this.#searchMemtable(memtable, source, cf, key, prefixLength);
      else this.#searchFrozen(memtable, memtable.frozen[cf] as FrozenRange, source.sequence, key, prefixLength);
    }
    return this.#searchSsts(source, cf, key, prefixLength);
  }

  #searchMemtable(
    memtable: Memtable,
    { sequence }: NearSource,
    cf: ColumnFamily,
    key: Uint8Array,
    prefixLength: number,
  ): void {
    const { tree } = memtable;
    tree.locate(cf, key, 0, key.length);
    let { leaf, index } = tree;
    while (leaf !== 0) {
      const entry = tree.entryAt(leaf, index);
      if (entry === 0) {
        leaf = tree.nextNode(leaf);
        index = 0;
        continue;
      }
      const end = keyEndOf(memtable.words, entry);
      if (!beginsAs(memtable.bytes, entry, end, key, prefixLength)) return;
      const version = memtable.versionAt(entry, sequence);
      if (version !== 0) {
        this.#offer(memtable, entry, end, version);
        return;
      }
      index++;
    }
  }

  #searchFrozen(memtable: Memtable, range: FrozenRange, sequence: number, key: Uint8Array, prefixLength: number): void {
    const { bytes, words } = memtable;
    for (let at = positionOf(range, bytes, words, key); at < range.keys.length; at++) {
      const entry = range.keys[at] as number;
      const end = keyEndOf(words, entry);
      if (!beginsAs(bytes, entry, end, key, prefixLength)) return;
      const version = versionOf(range, words, entry, sequence);
      if (memtable.sequence(version) > sequence) continue;
      this.#offer(memtable, entry, end, version);
      return;
    }
  }

  #offer(memtable: Memtable, keyEntry: number, keyEnd: number, version: number): void {
    if (!this.#isNearer(memtable.bytes, keyEntry, keyEnd)) return;
    this.#take(memtable.bytes, keyEntry, keyEnd, memtable.kind(version), memtable.sequence(version));
    this.#value = memtable.value(version);
  }

  #searchSsts(source: NearSource, cf: ColumnFamily, key: Uint8Array, prefixLength: number): boolean {
    const levels = source.view.version.levels[cf] as readonly (readonly TableFile[])[];
    const sought = this.#sought;
    sought.set(key, 0, key.length);
    // The missing indexes of all files are thrown as one miss, because a throw costs more than searching a file.
    let missing: MissingBlocks[] | undefined;
    for (let level = 0; level < levels.length; level++) {
      const files = levels[level] as readonly TableFile[];
      if (files.length === 0) continue;
      const first = level === 0 ? 0 : sought.firstOf(files);
      const last = level === 0 ? files.length - 1 : Math.min(first, files.length - 1);
      for (let i = first; i <= last; i++) {
        const file = files[i] as TableFile;
        if (level === 0 && this.#isOutdone(file.table.meta, prefixLength)) continue;
        if (sought.isAfter(file) || sought.prefixIsBefore(file, prefixLength)) continue;
        const outcome = this.#searchSst(file.table, source, key, prefixLength);
        if (typeof outcome === 'object') {
          (missing ??= []).push(outcome);
          // The block probably has the row, and then the older versions in deeper files need not be read.
          if (outcome.first >= 0) source.miss(missing);
        }
        const next = level > 0 && outcome === false ? files[i + 1] : undefined;
        if (next !== undefined && !sought.prefixIsBefore(next, prefixLength)) return false;
      }
    }
    if (missing !== undefined) source.miss(missing);
    return true;
  }

  /**
   * Searches one SST file. Returns false if the first matching row could still be in the next file, and returns what
   * must be loaded if the search cannot finish.
   */
  #searchSst(table: Table, source: NearSource, key: Uint8Array, prefixLength: number): boolean | MissingBlocks {
    const { meta } = table;
    if (meta === undefined) return { table, first: -1, last: -1 };
    meta.touched = true;
    if (this.#isOutdone(meta, prefixLength)) return false;
    const isFiltered = meta.filtersBeginning(this.#sought, prefixLength);
    if (isFiltered && meta.wantsFilter) return { table, first: -1, last: -1 };
    if (isFiltered && !meta.mayContain(this.#sought)) return false;
    const cursor = this.#cursor;
    for (let ordinal = meta.find(key); ordinal < table.blockCount; ordinal++) {
      const block = source.passingBlock(table, ordinal);
      if (block === undefined) return { table, first: ordinal, last: ordinal };
      cursor.enter(block);
      for (let at = cursor.seekInBlock(key, SEQUENCE_MAX); at; at = cursor.nextInBlock()) {
        const { keyBytes, keyEnd } = cursor;
        if (!beginsAs(keyBytes, 0, keyEnd, key, prefixLength)) {
          if (isFiltered) source.searchedInVain(meta);
          return true;
        }
        if (cursor.sequence > source.sequence) continue;
        if (this.#isNearer(keyBytes, 0, keyEnd)) {
          this.#take(keyBytes, 0, keyEnd, cursor.kind, cursor.sequence);
          this.#value = source.kept(cursor.valueBytes, cursor.valueStart, cursor.valueEnd);
        }
        return true;
      }
    }
    if (isFiltered) source.searchedInVain(meta);
    return false;
  }

  /** Whether the row found so far is at least as new as any version in the file. */
  #isOutdone(meta: TableMeta | undefined, prefixLength: number): boolean {
    if (meta === undefined || this.#length !== prefixLength + VERSION_BYTES) return false;
    meta.touched = true;
    return meta.newest.isAtMost(this.#key, prefixLength);
  }

  /** An equal key does not replace the candidate, because the one found first is newer. */
  #isNearer(bytes: Uint8Array, start: number, end: number): boolean {
    return this.#length < 0 || compareRanges(bytes, start, end, this.#key, 0, this.#length) < 0;
  }

  #take(bytes: Uint8Array, start: number, end: number, kind: number, sequence: number): void {
    const length = end - start;
    if (length > this.#key.length) {
      this.#key = new Uint8Array(length * 2);
      this.#keyViews = noViews();
    }
    const key = this.#key;
    for (let i = 0; i < length; i++) key[i] = bytes[start + i] as number;
    this.#length = length;
    this.found = true;
    this.kind = kind;
    this.sequence = sequence;
  }

  /** Stores the row that the fallback iterator found. */
  takeRow(key: Uint8Array, value: Uint8Array): this {
    this.#take(key, 0, key.length, KIND_PUT, 0);
    this.#value = value;
    return this;
  }
}

/** Compares a prefix backward, because adjacent keys differ near its end. */
function beginsAs(bytes: Uint8Array, start: number, end: number, key: Uint8Array, length: number): boolean {
  if (end - start < length) return false;
  for (let i = length - 1; i >= 0; i--) if (bytes[start + i] !== key[i]) return false;
  return true;
}

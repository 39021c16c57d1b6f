/**
 * A memtable holds the recent writes of all column families in one fixed SharedArrayBuffer. It manages the entries and
 * their version chains (`memtable-entries.ts`), and a {@link MemtableTree} orders the keys. There is one writer. Other
 * threads may read the memtable once it is immutable, and before that only a frozen range (`frozen-range.ts`).
 *
 * A version that no snapshot sees is overwritten in place. A deleted key of the transient column family is removed from
 * the tree if its tombstone would hide nothing. Range deletions are rare and are stored outside the arena as
 * {@link RangeTombstones}.
 */
import { assert, compareBytes, copyPart, copyRange, LONG_COPY_BYTES, latin1, viewOf } from '@tessera/base';
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import { BATCH_DELETE, BATCH_DELETE_RANGE, BATCH_PUT, BatchCursor } from '../../write-batch.ts';
import { compareRanges, KIND_DELETE, KIND_PUT } from '../common/coding.ts';
import { NO_FAMILY } from '../common/key-schema.ts';
import { RangeTombstones } from '../table/range-tombstones.ts';
import type { Arenas } from './arenas.ts';
import { type FrozenRange, positionOf, versionOf } from './frozen-range.ts';
import {
  EXPRESS,
  HEADER_WORDS,
  HEADS_BYTES,
  headerOf,
  IS_VERSION,
  KIND_MASK,
  keyEndOf,
  NEWER,
  NEWEST,
  OLDER,
  SEQUENCE_HIGH,
  SEQUENCE_LOW,
  sequenceOfEntry,
  VALUE_LENGTH,
  WORD_BASE,
} from './memtable-entries.ts';
import { AGE_MAX, EMPTY_TREES_BYTES, MemtableTree, treeBytesMax } from './memtable-tree.ts';

/** The spacing of express links. Halving it doubles the links, and doubling it doubles the steps between two links. */
const EXPRESS_EVERY = 64; // DRAWN: 2, 4
/** The overhead of an entry: its header and alignment padding. */
const ENTRY_BYTES_MAX = HEADER_WORDS * 4 + 3;
/** Minimum number of keys that an estimate samples, if there are that many. */
const SAMPLE = 256;
/** More than the number of adjacent locks that a small transaction holds. */
const ADJACENT_DELETIONS_MIN = 8; // DRAWN: 2
const NO_VIEW: DataView = new DataView(new ArrayBuffer(0));

/** The data that is older than a memtable, in the transient column family. */
export interface OlderKeys {
  /** Returns false only if no older memtable and no SST file holds the key `bytes[start, end)`. */
  mayHold(cf: ColumnFamily, bytes: Uint8Array, start: number, end: number): boolean;
}

const ANY_KEY: OlderKeys = { mayHold: () => true };

// HOT
export class Memtable {
  readonly buffer: SharedArrayBuffer;
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  readonly view: DataView;
  /** Orders the key entries of every column family. */
  readonly tree: MemtableTree;
  /** See `KeySchema.transientFamily`. */
  readonly #transientFamily: number;
  readonly tombstones: RangeTombstones[] = COLUMN_FAMILIES.map(() => new RangeTombstones());
  readonly entries: number[] = COLUMN_FAMILIES.map(() => 0);
  /** For each column family, the number of point deletes that may have left gaps, and the key entry of the last one. */
  readonly deletions: number[] = COLUMN_FAMILIES.map(() => 0);
  readonly lastDeleted: number[] = COLUMN_FAMILIES.map(() => 0);
  /** Keys added to each tree, and keys removed again from the tree of the transient column family. */
  readonly #keys: number[] = COLUMN_FAMILIES.map(() => 0);
  #removedKeys = 0;
  /** The first and last sequence number, or 0 if the memtable is empty. */
  firstSequence = 0;
  lastSequence = 0;
  /** The number of views that contain the memtable. */
  #references = 0;
  /** The pool that receives the arena when the last reference is released. */
  readonly #arenas: Arenas | undefined;
  /** The number of the memtable's write-ahead log, if it has one. */
  logNumber = 0;
  /** Bytes of range deletions, which are outside the arena. */
  #tombstoneBytes = 0;
  /** The offset after the last entry. */
  #used = HEADS_BYTES;
  /** Another thread may read the entries up to this offset. */
  #frozenMax = 0;
  /** In a thread that reads another thread's active memtable, these ranges replace the trees of the column families. */
  frozen: readonly FrozenRange[] | undefined = undefined;
  /** Bytes of keys and values that were written without allocating an entry. */
  #overwrittenBytes = 0;
  /** A view of the batch that is being applied. */
  #batchView = NO_VIEW;
  /** The leaf of the last delete in the transient column family, and the number of adjacent deletes before it. */
  #lastDeletionLeaf = 0;
  #adjacentDeletions = 0;
  #random = 0x2545f491;

  private constructor(buffer: SharedArrayBuffer, arenas?: Arenas, transientFamily: number = NO_FAMILY) {
    this.buffer = buffer;
    this.bytes = new Uint8Array(buffer);
    this.words = new Int32Array(buffer);
    this.view = new DataView(buffer);
    this.tree = new MemtableTree(this.bytes, this.words, this.view);
    this.#transientFamily = transientFamily;
    this.#arenas = arenas;
  }

  /** Returns the arena size for a given capacity. */
  static arenaBytes(capacityBytes: number): number {
    return (capacityBytes + HEADS_BYTES + EMPTY_TREES_BYTES + 3) & ~3;
  }

  static create(capacityBytes: number, arenas?: Arenas, transientFamily?: ColumnFamily): Memtable {
    const size = Memtable.arenaBytes(capacityBytes);
    const buffer = arenas?.take(size) ?? new SharedArrayBuffer(size);
    // Clear only the tree heads. The rest of a reused arena may contain stale data.
    new Uint8Array(buffer, 0, HEADS_BYTES).fill(0);
    return new Memtable(buffer, arenas, transientFamily);
  }

  retain(): void {
    this.#references++;
  }

  /** The memtable must not be used after the last release. */
  release(): void {
    if (--this.#references === 0) this.#arenas?.give(this.buffer);
  }

  /** Wraps the arena of another thread's memtable for iteration. State outside the arena is not included. */
  static attach(buffer: SharedArrayBuffer): Memtable {
    return new Memtable(buffer);
  }

  /** The current memory usage. */
  get memoryBytes(): number {
    return this.#used + this.tree.treeBytes + this.#tombstoneBytes;
  }

  /** The total bytes written, including overwritten data. This is what a replay would have to write. */
  get writtenBytes(): number {
    return this.memoryBytes + this.#overwrittenBytes;
  }

  get empty(): boolean {
    return this.lastSequence === 0;
  }

  /** Returns a capacity that is guaranteed to hold a batch of this size. */
  static bytesFor(encodedBytes: number, operations: number): number {
    return encodedBytes + operations * ENTRY_BYTES_MAX + treeBytesMax(operations);
  }

  /** Whether a batch of this size is guaranteed to fit. */
  fits(encodedBytes: number, operations: number): boolean {
    let keys = 0;
    for (let cf = 0; cf < this.#keys.length; cf++) keys += this.#keys[cf] as number;
    const bytes = encodedBytes + operations * ENTRY_BYTES_MAX + this.tree.growthBytesMax(keys, operations);
    return this.memoryBytes + bytes <= this.bytes.length;
  }

  /**
   * Applies a batch that {@link fits}, numbering its operations from `firstSequence`. Versions newer than
   * `seenSequence`, the sequence number of the newest snapshot, may be overwritten in place.
   */
  apply(encoded: Uint8Array, firstSequence: number, seenSequence: number, olderKeys = ANY_KEY): void {
    assert(firstSequence > this.lastSequence, 'a batch is newer than those before it');
    this.#batchView = viewOf(encoded);
    const cursor = new BatchCursor(encoded);
    const first = this.firstSequence || firstSequence;
    let sequence = firstSequence;
    while (cursor.next()) {
      this.tree.age = Math.min(sequence - first, AGE_MAX);
      if (cursor.kind === BATCH_DELETE_RANGE) this.#deleteRange(cursor, sequence);
      else this.#insert(cursor, sequence, seenSequence, olderKeys);
      sequence++;
    }
    this.#batchView = NO_VIEW;
    if (sequence === firstSequence) return;
    if (this.firstSequence === 0) this.firstSequence = firstSequence;
    this.lastSequence = sequence - 1;
  }

  /** Returns the newest entry of `key` at or before `sequence`, or 0. */
  get(cf: ColumnFamily, key: Uint8Array, sequence: number): number {
    if (this.frozen !== undefined) return this.#getFrozen(this.frozen[cf] as FrozenRange, key, sequence);
    if (!this.tree.locate(cf, key, 0, key.length)) return 0;
    return this.versionAt(this.tree.entryAt(this.tree.leaf, this.tree.index), sequence);
  }

  #getFrozen(range: FrozenRange, key: Uint8Array, sequence: number): number {
    const { bytes, words } = this;
    const entry = range.keys[positionOf(range, bytes, words, key)];
    if (entry === undefined || compareRanges(bytes, entry, keyEndOf(words, entry), key, 0, key.length) !== 0) return 0;
    const version = versionOf(range, words, entry, sequence);
    return this.sequence(version) <= sequence ? version : 0;
  }

  /** Prepares `[lower, upper)` for another thread. The entries that exist now are no longer overwritten in place. */
  freeze(cf: ColumnFamily, lower: Uint8Array, upper: Uint8Array): FrozenRange {
    this.#frozenMax = this.#used;
    return { ...this.tree.copyRange(cf, lower, compareBytes(lower, upper) < 0 ? upper : lower), entryMax: this.#used };
  }

  kind(entry: number): number {
    return (this.words[headerOf(entry)] as number) & KIND_MASK;
  }

  sequence(entry: number): number {
    return sequenceOfEntry(this.words, entry);
  }

  /** Returns the offset of an entry's value. */
  valueAt(entry: number): number {
    return entry + ((this.words[headerOf(entry)] as number) >>> 4);
  }

  /** Returns an entry's value as a view of the arena. */
  value(entry: number): Uint8Array {
    const start = this.valueAt(entry);
    return this.bytes.subarray(start, start + (this.words[headerOf(entry) + VALUE_LENGTH] as number));
  }

  /** Returns the newest version of a key entry at or before `sequence`, or 0 if all versions are newer. */
  versionAt(keyEntry: number, sequence: number): number {
    const { words } = this;
    let version = words[headerOf(keyEntry) + NEWEST] as number;
    if (this.sequence(version) <= sequence) return version;
    let express = words[headerOf(keyEntry) + EXPRESS] as number;
    while (express !== 0 && this.sequence(express) > sequence) {
      version = express;
      express = words[headerOf(express) + EXPRESS] as number;
    }
    do {
      if (version === keyEntry) return 0;
      version = words[headerOf(version) + OLDER] as number;
    } while (this.sequence(version) > sequence);
    return version;
  }

  /** Estimates the number of keys in a range and their size with their newest values. */
  stats(
    cf: ColumnFamily,
    start: Uint8Array | undefined,
    end: Uint8Array | undefined,
    samplesMin = SAMPLE,
  ): { sizeBytes: number; keys: number } {
    const found = { sizeBytes: 0, keys: 0 };
    const total = (this.#keys[cf] as number) - (cf === this.#transientFamily ? this.#removedKeys : 0);
    if (total === 0) return found;
    if (start !== undefined && end !== undefined && compareRanges(start, 0, start.length, end, 0, end.length) >= 0) {
      return found;
    }
    const { words } = this;
    this.tree.sample(cf, total, samplesMin, start, end, (entry, keys) => {
      const newest = words[headerOf(entry) + NEWEST] as number;
      const valueBytes = words[headerOf(newest) + VALUE_LENGTH] as number;
      found.keys += keys;
      found.sizeBytes += (keyEndOf(words, entry) - entry + valueBytes) * keys;
    });
    return found;
  }

  /** Returns keys that divide the range into parts of very roughly `partKeys` keys. */
  dividingKeys(cf: ColumnFamily, start: Uint8Array, end: Uint8Array, partKeys: number): Uint8Array[] {
    const total = this.#keys[cf] as number;
    const keys: Uint8Array[] = [];
    if (total <= partKeys || compareBytes(start, end) >= 0) return keys;
    this.tree.sample(cf, total, Math.ceil(total / partKeys), start, end, (entry) => {
      keys.push(new Uint8Array(this.buffer, entry, keyEndOf(this.words, entry) - entry).slice());
    });
    return keys.filter((key) => compareBytes(key, start) > 0 && compareBytes(key, end) < 0);
  }

  #insert(cursor: BatchCursor, sequence: number, seenSequence: number, olderKeys: OlderKeys): void {
    const { cf, bytes, keyStart, keyEnd } = cursor;
    const { tree } = this;
    const isThere = tree.locateToWrite(cf, bytes, this.#batchView, keyStart, keyEnd);
    const isTransient = cf === this.#transientFamily && cursor.kind === BATCH_DELETE;
    if (isTransient && (!isThere || this.#mayLeave(seenSequence)) && !olderKeys.mayHold(cf, bytes, keyStart, keyEnd)) {
      if (isThere) {
        tree.remove(tree.leaf, tree.index);
        this.#removedKeys++;
      }
      // The delete still occupies space in the log.
      this.#overwrittenBytes += keyEnd - keyStart;
      return;
    }
    if (isThere) {
      const keyEntry = tree.entryAt(tree.leaf, tree.index);
      tree.noteAge(tree.leaf);
      if (cursor.kind === BATCH_DELETE) this.#noteDeletion(cf, keyEntry);
      if (this.#overwrite(cursor, sequence, seenSequence, keyEntry)) return;
      this.#addVersion(cursor, sequence, keyEntry);
    } else {
      const entry = this.#newEntry(cursor, sequence, (keyEnd - keyStart) << 4, keyStart);
      this.words[headerOf(entry) + NEWEST] = entry;
      this.#keys[cf] = (this.#keys[cf] as number) + 1;
      tree.addKey(cf, entry);
      if (cursor.kind === BATCH_DELETE) this.#noteDeletion(cf, entry);
    }
    this.entries[cf] = (this.entries[cf] as number) + 1;
  }

  /**
   * Whether the located key may be removed: it is not the first in its leaf, and no snapshot sees even its oldest
   * version.
   */
  #mayLeave(seenSequence: number): boolean {
    return this.tree.index > 0 && this.sequence(this.tree.entryAt(this.tree.leaf, this.tree.index)) > seenSequence;
  }

  #noteDeletion(cf: ColumnFamily, keyEntry: number): void {
    if (cf === this.#transientFamily) {
      // Every transaction deletes its locks, but they are scattered, and new locks soon appear between them. Only large
      // transactions leave gaps.
      const isAdjacent =
        this.tree.leaf === this.#lastDeletionLeaf || this.tree.previousNode(this.tree.leaf) === this.#lastDeletionLeaf;
      this.#lastDeletionLeaf = this.tree.leaf;
      this.#adjacentDeletions = isAdjacent ? Math.min(this.#adjacentDeletions + 1, ADJACENT_DELETIONS_MIN) : 0;
      if (this.#adjacentDeletions < ADJACENT_DELETIONS_MIN) return;
    }
    this.deletions[cf] = (this.deletions[cf] as number) + 1;
    this.lastDeleted[cf] = keyEntry;
  }

  /** Overwrites the newest version of a key in place, if no snapshot sees it and the new value fits. */
  #overwrite(cursor: BatchCursor, sequence: number, seenSequence: number, keyEntry: number): boolean {
    const { words } = this;
    const { keyStart, valueStart, valueEnd } = cursor;
    const entry = words[headerOf(keyEntry) + NEWEST] as number;
    if (this.sequence(entry) <= seenSequence || entry <= this.#frozenMax) return false;
    const header = headerOf(entry);
    const valueAt = this.valueAt(entry);
    // Entries are aligned, so the padding can be used too.
    const endAt = (valueAt + (words[header + VALUE_LENGTH] as number) + 3) & ~3;
    if (valueAt + valueEnd - valueStart > endAt) return false;
    this.#fill(header, cursor, sequence, (words[header] as number) & ~KIND_MASK);
    this.#copy(cursor, valueStart, valueAt);
    this.#overwrittenBytes += valueEnd - keyStart;
    return true;
  }

  /** Adds a version at the head of a key's version chain. */
  #addVersion(cursor: BatchCursor, sequence: number, keyEntry: number): void {
    const { words } = this;
    const entry = this.#newEntry(cursor, sequence, IS_VERSION, cursor.valueStart);
    const header = headerOf(entry);
    const keyHeader = headerOf(keyEntry);
    const older = words[keyHeader + NEWEST] as number;
    words[header + NEWER] = -keyEntry;
    words[header + OLDER] = older;
    words[headerOf(older) + NEWER] = entry;
    words[keyHeader + NEWEST] = entry;
    if (this.#draw() % EXPRESS_EVERY !== 0) return;
    words[header + EXPRESS] = words[keyHeader + EXPRESS] as number;
    words[keyHeader + EXPRESS] = entry;
  }

  /** Appends an entry with the operation's bytes from `from` on. The caller sets its links. */
  #newEntry(cursor: BatchCursor, sequence: number, first: number, from: number): number {
    const { words } = this;
    const header = this.#used >>> 2;
    const entry = this.#used + HEADER_WORDS * 4;
    const end = entry + cursor.valueEnd - from;
    assert(end <= this.bytes.length - this.tree.treeBytes, 'a memtable write was reserved');
    this.#used = (end + 3) & ~3;
    this.#fill(header, cursor, sequence, first);
    words[header + NEWER] = 0;
    words[header + EXPRESS] = 0;
    this.#copy(cursor, from, entry);
    return entry;
  }

  /** Writes the version fields of a header. `first` is its first word without the kind. */
  #fill(header: number, { valueStart, valueEnd, kind }: BatchCursor, sequence: number, first: number): void {
    const { words } = this;
    words[header] = first | (kind === BATCH_PUT ? KIND_PUT : KIND_DELETE);
    words[header + VALUE_LENGTH] = valueEnd - valueStart;
    words[header + SEQUENCE_LOW] = sequence | 0;
    words[header + SEQUENCE_HIGH] = Math.floor(sequence / WORD_BASE);
  }

  /** Copies the operation's bytes from `from` on to offset `at`. */
  #copy({ bytes, valueEnd }: BatchCursor, from: number, at: number): void {
    if (valueEnd - from >= LONG_COPY_BYTES) copyPart(this.bytes, at, bytes, from, valueEnd);
    else copyRange(this.view, at, this.#batchView, from, valueEnd - from);
  }

  #deleteRange(cursor: BatchCursor, sequence: number): void {
    const start = latin1(cursor.bytes, cursor.keyStart, cursor.keyEnd);
    const end = latin1(cursor.bytes, cursor.valueStart, cursor.valueEnd);
    (this.tombstones[cursor.cf] as RangeTombstones).add(start, end, sequence);
    this.#tombstoneBytes += start.length + end.length + 64;
  }

  #draw(): number {
    let x = this.#random;
    x ^= x << 13;
    x ^= x >>> 17;
    x ^= x << 5;
    this.#random = x;
    return x >>> 2;
  }
}

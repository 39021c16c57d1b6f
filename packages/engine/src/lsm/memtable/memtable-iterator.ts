/**
 * Iterates over one column family of a memtable in both directions. Keys and values point into the arena.
 *
 * The position is a slot in a leaf. Inserts between two moves may shift the current key within its leaf or into the
 * next one, so the iterator checks that the key is still in its slot and searches for it if not. A transient key that
 * its snapshot does not see may also have been removed from the tree.
 */
import type { ColumnFamily } from '../../kv-engine.ts';
import { KIND_PUT, TRAILER_BYTES } from '../common/coding.ts';
import type { DecodedEntries } from '../common/decoded-entries.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import type { Rows } from '../common/rows.ts';
import type { Memtable } from './memtable.ts';
import {
  headerOf,
  IS_VERSION,
  KIND_MASK,
  keyEndOf,
  NEWER,
  NEWEST,
  OLDER,
  SEQUENCE_HIGH,
  SEQUENCE_LOW,
  VALUE_LENGTH,
} from './memtable-entries.ts';
import { AGE_MAX, type MemtableTree } from './memtable-tree.ts';

/** Maximum entries that one `fillRows` call examines, which matters if most are tombstones. */
export const FILL_STEPS_MAX = 4096; // DRAWN: 2, 16

// HOT
export class MemtableIterator implements MergeInput {
  valid = false;
  keyBytes: Uint8Array;
  keyStart = 0;
  keyEnd = 0;
  sameKey = false;
  sequence = 0;
  kind = 0;
  valueBytes: Uint8Array;
  valueStart = 0;
  valueEnd = 0;
  readonly keyView: DataView;
  readonly valueView: DataView;
  readonly #memtable: Memtable;
  readonly #tree: MemtableTree;
  readonly #cf: ColumnFamily;
  /** The current version, and the slot where its key entry was last seen. */
  #entry = 0;
  #leaf = 0;
  #index = 0;
  /** The key entry that was current before the last step. */
  #previousKey = 0;

  constructor(memtable: Memtable, cf: ColumnFamily) {
    this.#memtable = memtable;
    this.#tree = memtable.tree;
    this.#cf = cf;
    this.keyBytes = memtable.bytes;
    this.valueBytes = memtable.bytes;
    this.keyView = memtable.view;
    this.valueView = memtable.view;
  }

  get common(): number {
    return this.#tree.commonBytes(this.#previousKey, this.keyStart);
  }

  get newestSequence(): number {
    return this.#newestIn(this.#leaf);
  }

  seekToFirst(): void {
    this.#leaf = this.#tree.firstLeaf(this.#cf);
    this.#index = 0;
    this.#enterSlot(true);
  }

  seekToLast(): void {
    this.#leaf = this.#tree.lastLeaf(this.#cf);
    this.#index = this.#tree.count(this.#leaf) - 1;
    this.#enterSlot(false);
  }

  seek(key: Uint8Array, sequence: number): void {
    const memtable = this.#memtable;
    const tree = this.#tree;
    if (this.#locate(key)) {
      const keyEntry = tree.entryAt(this.#leaf, this.#index);
      const version = memtable.versionAt(keyEntry, sequence);
      if (version !== 0) {
        this.#setKey(keyEntry);
        this.#setVersion(version);
        return;
      }
      this.#index++;
    }
    this.#enterSlot(true);
  }

  seekBefore(key: Uint8Array, sequence: number): void {
    const memtable = this.#memtable;
    const tree = this.#tree;
    if (this.#locate(key)) {
      const keyEntry = tree.entryAt(this.#leaf, this.#index);
      const version = memtable.versionAt(keyEntry, sequence);
      const newer = version === 0 ? keyEntry : (memtable.words[headerOf(version) + NEWER] as number);
      if (newer > 0) {
        this.#setKey(keyEntry);
        this.#setVersion(newer);
        return;
      }
    }
    this.#index--;
    this.#enterSlot(false);
  }

  /** Moves to the slot of `key` or of the next greater key, and returns whether `key` exists. */
  #locate(key: Uint8Array): boolean {
    const tree = this.#tree;
    const found = tree.locate(this.#cf, key, 0, key.length);
    this.#leaf = tree.leaf;
    this.#index = tree.index;
    return found;
  }

  next(): void {
    const { words } = this.#memtable;
    const header = headerOf(this.#entry);
    this.#previousKey = this.keyStart;
    if (((words[header] as number) & IS_VERSION) !== 0) {
      this.sameKey = true;
      this.#setVersion(words[header + OLDER] as number);
      return;
    }
    this.sameKey = false;
    this.#settle(this.#entry);
    this.#index++;
    this.#enterSlot(true);
  }

  prev(): void {
    const newer = this.#memtable.words[headerOf(this.#entry) + NEWER] as number;
    if (newer > 0) {
      this.#setVersion(newer);
      return;
    }
    if (this.#settle(newer < 0 ? -newer : this.#entry)) this.#index--;
    this.#enterSlot(false);
  }

  leap(key: Uint8Array, sequence: number): void {
    this.#settle(this.keyStart);
    let [leaf, index] = [this.#leaf, 0];
    if (this.#newestIn(leaf) > sequence) return;
    const tree = this.#tree;
    tree.locate(this.#cf, key, 0, key.length);
    while (leaf !== tree.leaf && this.#newestIn(leaf) <= sequence) leaf = tree.nextNode(leaf);
    if (this.#newestIn(leaf) <= sequence) index = tree.index;
    this.#leaf = leaf;
    this.#index = index;
    this.#enterSlot(true);
  }

  skipBack(key: Uint8Array, sequence: number): void {
    this.#settle(this.keyStart);
    let leaf = this.#leaf;
    if (this.#newestIn(leaf) > sequence) return;
    const tree = this.#tree;
    tree.locate(this.#cf, key, 0, key.length);
    while (leaf !== tree.leaf && this.#newestIn(leaf) <= sequence) leaf = tree.previousNode(leaf);
    this.#index = (this.#newestIn(leaf) <= sequence ? tree.index : tree.count(leaf)) - 1;
    this.#leaf = leaf;
    this.#enterSlot(false);
  }

  #newestIn(leaf: number): number {
    const { firstSequence, lastSequence } = this.#memtable;
    const age = this.#tree.newestAge(leaf);
    return age === AGE_MAX ? lastSequence : firstSequence + age;
  }

  fillRows(rows: Rows, snapshot: number): boolean {
    const memtable = this.#memtable;
    const tree = this.#tree;
    const { words } = memtable;
    const bytes = this.keyBytes;
    rows.keyBytes = bytes;
    rows.push(this.keyStart, this.keyEnd, bytes, this.valueStart, this.valueEnd);
    this.#settle(this.keyStart);
    const { max, deletedBelow } = rows;
    let leaf = this.#leaf;
    let index = this.#index;
    let key = this.keyStart;
    let version = this.#entry;
    let isLimitNear = this.#reachesLimit(leaf, rows);
    let decided = true;
    for (let steps = 0; rows.end < max && steps < FILL_STEPS_MAX; steps++) {
      if (((words[headerOf(version)] as number) & IS_VERSION) !== 0)
        version = words[headerOf(version) + OLDER] as number;
      else {
        let next = tree.entryAt(leaf, index + 1);
        if (next !== 0) index++;
        else {
          // At the end, stay on the last entry and let `next` invalidate the iterator.
          if (tree.nextNode(leaf) === 0) break;
          leaf = tree.nextNode(leaf);
          tree.fetch(leaf);
          isLimitNear = this.#reachesLimit(leaf, rows);
          index = 0;
          next = tree.entryAt(leaf, 0);
        }
        key = next;
        version = words[headerOf(key) + NEWEST] as number;
        decided = false;
        if (isLimitNear && rows.isBeyond(bytes, key, keyEndOf(words, key))) break;
      }
      if (decided) continue;
      const sequence = memtable.sequence(version);
      if (sequence > snapshot) continue;
      if (sequence < deletedBelow) break;
      decided = true;
      if (memtable.kind(version) !== KIND_PUT) continue;
      const valueStart = memtable.valueAt(version);
      rows.push(
        key,
        keyEndOf(words, key),
        bytes,
        valueStart,
        valueStart + (words[headerOf(version) + VALUE_LENGTH] as number),
      );
    }
    this.#leaf = leaf;
    this.#index = index;
    this.#setKey(key);
    this.#setVersion(version);
    return decided;
  }

  /** Whether the last key of a leaf is at or after the limit of a batch. */
  #reachesLimit(leaf: number, rows: Rows): boolean {
    const last = this.#tree.entryAt(leaf, this.#tree.count(leaf) - 1);
    return rows.isBeyond(this.keyBytes, last, keyEndOf(this.#memtable.words, last));
  }

  /** A chunk stays within one leaf, and the position of an entry is its key entry. */
  decode(into: DecodedEntries, after: number, isBackward: boolean, most: number): number {
    const tree = this.#tree;
    const { words, view } = this.#memtable;
    if (after >= 0 && !this.#stepUnlessLast(isBackward)) return -1;
    // A key that was removed from the tree has no slot to continue from.
    let left = this.#settle(this.keyStart) ? most : 1;
    into.reserve(left);
    const first = into.end;
    const leaf = this.#leaf;
    const common = tree.commonIn(leaf);
    let index = this.#index;
    let key = this.keyStart;
    let version = this.#entry;
    let shared = 0;
    let bytes = 0;
    for (;;) {
      const header = headerOf(version);
      const flags = words[header] as number;
      const low = words[header + SEQUENCE_LOW] as number;
      const keyEnd = keyEndOf(words, key);
      const valueStart = version + (flags >>> 4);
      const valueEnd = valueStart + (words[header + VALUE_LENGTH] as number);
      const high = ((words[header + SEQUENCE_HIGH] as number) << 8) | (low >>> 24);
      into.add(shared, key + shared, keyEnd, valueStart, valueEnd, key, (low << 8) | (flags & KIND_MASK), high);
      bytes += keyEnd - key + TRAILER_BYTES;
      if (--left === 0) break;
      const other = isBackward
        ? (words[header + NEWER] as number)
        : (flags & IS_VERSION) === 0
          ? 0
          : (words[header + OLDER] as number);
      if (other > 0) {
        version = other;
        shared = keyEnd - key;
        continue;
      }
      const slot = isBackward ? index - 1 : index + 1;
      const next = slot < 0 ? 0 : tree.entryAt(leaf, slot);
      if (next === 0) break;
      index = slot;
      key = next;
      version = isBackward ? key : (words[headerOf(key) + NEWEST] as number);
      shared = common;
    }
    this.#index = index;
    this.#setKey(key);
    this.#setVersion(version);
    into.rebuildKeys(view, first, bytes, 0, 0);
    return first;
  }

  /** Returns false, and stays on the current key, if no entry follows in that direction. */
  #stepUnlessLast(isBackward: boolean): boolean {
    const leaf = this.#leaf;
    if (isBackward) this.prev();
    else this.next();
    if (!this.valid) this.#leaf = leaf;
    return this.valid;
  }

  /** The slot may be left behind. The next move finds it again. */
  resumeAt(entries: DecodedEntries, entry: number): void {
    const key = entries.position(entry);
    this.#setKey(key);
    this.#setVersion(this.#memtable.versionAt(key, entries.sequence(entry)));
  }

  /** Finds the current slot of a key entry. If the key was removed, moves to the slot before it and returns false. */
  #settle(keyEntry: number): boolean {
    const tree = this.#tree;
    if (tree.entryAt(this.#leaf, this.#index) === keyEntry) return true;
    const found = tree.locateEntry(this.#cf, keyEntry);
    this.#leaf = tree.leaf;
    this.#index = found ? tree.index : tree.index - 1;
    return found;
  }

  /**
   * Moves to the newest or oldest version of the key in the current slot. The slot may be just past the end of its leaf
   * if `newest` is set, and otherwise just before its start.
   */
  #enterSlot(newest: boolean): void {
    const memtable = this.#memtable;
    const tree = this.#tree;
    let entry = this.#leaf === 0 || this.#index < 0 ? 0 : tree.entryAt(this.#leaf, this.#index);
    if (entry === 0 && this.#leaf !== 0) {
      // No leaf is empty.
      this.#leaf = newest ? tree.nextNode(this.#leaf) : tree.previousNode(this.#leaf);
      this.#index = newest || this.#leaf === 0 ? 0 : tree.count(this.#leaf) - 1;
      if (this.#leaf !== 0) {
        tree.fetch(this.#leaf);
        entry = tree.entryAt(this.#leaf, this.#index);
      }
    }
    if (entry === 0) {
      this.valid = false;
      return;
    }
    this.#setKey(entry);
    this.#setVersion(newest ? (memtable.words[headerOf(entry) + NEWEST] as number) : entry);
  }

  #setKey(keyEntry: number): void {
    this.keyStart = keyEntry;
    this.keyEnd = keyEndOf(this.#memtable.words, keyEntry);
  }

  /** Makes a version of the current key the current entry. */
  #setVersion(entry: number): void {
    const memtable = this.#memtable;
    this.#entry = entry;
    this.valid = true;
    const valueAt = memtable.valueAt(entry);
    this.valueStart = valueAt;
    this.valueEnd = valueAt + (memtable.words[headerOf(entry) + VALUE_LENGTH] as number);
    this.kind = memtable.kind(entry);
    this.sequence = memtable.sequence(entry);
  }
}

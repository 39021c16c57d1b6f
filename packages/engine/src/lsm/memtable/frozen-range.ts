/**
 * Lets another thread read a key range of the active memtable while its writer continues. Writes rearrange the tree's
 * nodes, so the reader gets a copy of the range's entry offsets, four bytes for each key. Keys and values stay in the arena.
 *
 * The entries that existed at the time of the copy are never overwritten (`Memtable.freeze`). Only their `newest`, `newer`
 * and `express` links change, each with one aligned write, and only to later entries. The reader recognizes such a link by
 * its offset and never follows it, so it needs no lock and does not depend on the CPU's memory ordering.
 */
import { compareRanges } from '../common/coding.ts';
import { headerOf, keyEndOf, NEWER, NEWEST, OLDER, sequenceOfEntry } from './memtable-entries.ts';

/** A part has 64 consecutive keys, like a full leaf. */
export const PART_SHIFT = 6;

export interface FrozenRange {
  /** The key entries in key order. */
  readonly keys: Int32Array;
  /** For each part, an upper bound for the ages of its versions. See `MemtableTree.newestAge`. */
  readonly ages: Int32Array;
  /** Entries with a higher offset were written later. */
  readonly entryMax: number;
}

// HOT
/** Returns the position of the first key that is not before `key`. */
export function positionOf({ keys }: FrozenRange, bytes: Uint8Array, words: Int32Array, key: Uint8Array): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const entry = keys[middle] as number;
    if (compareRanges(bytes, entry, keyEndOf(words, entry), key, 0, key.length) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

// HOT
/** Returns the newest version of a key at or before `sequence`, or the oldest version if all are newer. */
export function versionOf({ entryMax }: FrozenRange, words: Int32Array, keyEntry: number, sequence: number): number {
  let version = words[headerOf(keyEntry) + NEWEST] as number;
  if (version > entryMax) {
    for (let next = keyEntry; next > 0 && next <= entryMax; next = words[headerOf(next) + NEWER] as number)
      version = next;
  }
  while (version !== keyEntry && sequenceOfEntry(words, version) > sequence) {
    version = words[headerOf(version) + OLDER] as number;
  }
  return version;
}

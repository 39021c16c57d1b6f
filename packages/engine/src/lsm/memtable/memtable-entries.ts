/**
 * The layout of memtable entries. Each write is one entry in the arena, a fixed SharedArrayBuffer. Entries grow from
 * the start of the arena, and tree nodes (`memtable-tree.ts`) grow from its end.
 *
 * A key entry holds a key and its oldest version. An entry is identified by the byte offset of its data, which is a
 * multiple of 4. A header of 32-bit words directly precedes the data, so header and key are fetched together:
 *    +------------------+--------+----------+----------+-------+--------+---------+-----+-------+
 *    | key length << 4  | value  | sequence | sequence | newer | newest | express | key | value |
 *    | | kind           | length | low 32   | high 21  |       |        |         |     |       |
 *    +------------------+--------+----------+----------+-------+--------+---------+-----+-------+
 * A version entry holds a later version of that key, without the key:
 *    | 8 | kind         | as above                     | newer | older  | express | value       |
 *
 * Links are entry offsets, and 0 means none. In the newest version, `newer` is the negated offset of the key entry, or
 * 0 if the key entry itself is the newest. One version in 64 is also linked into the `express` list, so that an old
 * snapshot does not traverse all versions of a hot key. Apart from its links, an entry is modified only if no snapshot
 * sees it.
 */
import { COLUMN_FAMILIES } from '../../kv-engine.ts';

/** Word offsets within a header. */
export const VALUE_LENGTH = 1;
export const SEQUENCE_LOW = 2;
export const SEQUENCE_HIGH = 3;
export const NEWER = 4;
export const NEWEST = 5;
export const OLDER = 5;
export const EXPRESS = 6;
export const HEADER_WORDS = 7;
/** The flag that marks a version entry. */
export const IS_VERSION = 8;
export const KIND_MASK = IS_VERSION - 1;
/** Each column family's tree has a head of this many words at the start of the arena, so no entry has offset 0. */
export const HEAD_WORDS = 4;
export const HEADS_BYTES = COLUMN_FAMILIES.length * HEAD_WORDS * 4;
export const WORD_BASE = 4_294_967_296;

// HOT
/** Returns the word index of an entry's header. */
export function headerOf(entry: number): number {
  return (entry >>> 2) - HEADER_WORDS;
}

// HOT
/** Returns the offset at which the key of a key entry ends. The key begins at the entry's own offset. */
export function keyEndOf(words: Int32Array, keyEntry: number): number {
  return keyEntry + ((words[headerOf(keyEntry)] as number) >>> 4);
}

// HOT
export function sequenceOfEntry(words: Int32Array, entry: number): number {
  const header = headerOf(entry);
  return (words[header + SEQUENCE_HIGH] as number) * WORD_BASE + ((words[header + SEQUENCE_LOW] as number) >>> 0);
}

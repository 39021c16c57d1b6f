/**
 * The entries of a memtable, one a write, in an arena that is one fixed SharedArrayBuffer. Entries grow from its start, the nodes of
 * the trees that order them (`memtable-tree.ts`) from its end.
 *
 * A key entry holds a key and the oldest version of it. An entry is named by where its bytes begin, in bytes, a multiple of 4; a header of 32-bit words
 * lies before them, so header and key are fetched at once:
 *   +------------------+--------+----------+----------+-------+--------+---------+-----+-------+
 *   | key length << 4  | value  | sequence | sequence | newer | newest | express | key | value |
 *   | | kind           | length | low 32   | high 21  |       |        |         |     |       |
 *   +------------------+--------+----------+----------+-------+--------+---------+-----+-------+
 * A version entry holds a later version of that key, without the key:
 *   | 8 | kind         | as above                     | newer | older  | express | value       |
 * Links are names of entries, 0 is none. `newer` of the newest version is minus its key entry (0 in a key entry that is the newest). One version
 * in 64 is also in a list of its own, `express`, so that an old snapshot does not walk all versions of a key that is written often.
 * Entries change only in these links, and where no snapshot looks.
 */
import { COLUMN_FAMILIES } from '../../kv-engine.ts';

/** Words of a header, by name as drawn above. */
export const VALUE_LENGTH = 1;
export const SEQUENCE_LOW = 2;
export const SEQUENCE_HIGH = 3;
export const NEWER = 4;
export const NEWEST = 5;
export const OLDER = 5;
export const EXPRESS = 6;
export const HEADER_WORDS = 7;
/** In the kind of a version entry. */
export const IS_VERSION = 8;
export const KIND_MASK = IS_VERSION - 1;
/** At the start of the arena, of each family's tree; so no entry is named 0. */
export const HEAD_WORDS = 4;
export const HEADS_BYTES = COLUMN_FAMILIES.length * HEAD_WORDS * 4;
export const WORD_BASE = 4_294_967_296;

// HOT
/** The first word of an entry's header. */
export function headerOf(entry: number): number {
  return (entry >>> 2) - HEADER_WORDS;
}

// HOT
/** Returns the offset at which the key of a key entry ends. The key begins at the entry's own offset. */
export function keyEndOf(words: Int32Array, keyEntry: number): number {
  return keyEntry + ((words[headerOf(keyEntry)] as number) >>> 4);
}

/**
 * The key prefixes of applications' data, which the client writes and grants refer to (docs/internals/formats).
 *
 * A grant is a key prefix, and the keys of a table begin with its ID. The tables of a namespace therefore take their IDs
 * from one block, so that a grant also covers those that are created later. The block follows from a hash of the name,
 * and not from a stored counter, so it is the same in every database, and no restore gives it to another namespace.
 */
import { concatBytes, crc32, equalBytes, fromUtf8, startsWith, utf8 } from '@tessera/base';
import { tablePrefix } from './api-v2.ts';

/** The ID under which the definitions of tables are stored. All tables have IDs between it and its double. */
export const CATALOG_ID: number = 2 ** 40;
/** The prefix of the catalog and of all tables. */
export const ALL_TABLES_PREFIX: Uint8Array = tablePrefix(CATALOG_ID).slice(0, 4);
/** The key of a definition is this prefix, followed by the name of the table. */
export const DEFINITION_PREFIX: Uint8Array = concatBytes(tablePrefix(CATALOG_ID), utf8('_r/'));
/** The keys of entries, locks and queues begin with these bytes, and then their namespace as a string part. */
export const KV_PREFIX: Uint8Array = Uint8Array.of(0xf5, 0x6b, 0x76);

/** The IDs of a block differ only in their last two bytes. */
export const TABLE_BLOCK_IDS: number = 2 ** 16;
const BLOCKS = CATALOG_ID / TABLE_BLOCK_IDS;
/** The first blocks have the IDs of the tables without a namespace, which count up from the catalog's. */
const SHARED_BLOCKS = 2 ** 16;
/** The IDs from this one on belong to the blocks of namespaces. */
export const FIRST_BLOCK_ID: number = CATALOG_ID + SHARED_BLOCKS * TABLE_BLOCK_IDS;
const STRING_PART = 0x02;

/** Returns the first ID of a namespace's block, which no table has. Two names share a block once in 16 million pairs. */
export function tableBlockOf(namespace: string): number {
  return CATALOG_ID + (SHARED_BLOCKS + (crc32(utf8(namespace)) % (BLOCKS - SHARED_BLOCKS))) * TABLE_BLOCK_IDS;
}

/** Returns the prefix of the keys of all tables in a namespace's block. */
export function tableBlockPrefix(namespace: string): Uint8Array {
  return tablePrefix(tableBlockOf(namespace)).slice(0, -2);
}

/** Returns the prefix of a namespace's entries, locks and queues. A string part escapes its zero bytes, and ends with one. */
export function entriesPrefix(namespace: string): Uint8Array {
  const escaped = [...utf8(namespace)].flatMap((byte) => (byte === 0 ? [0, 0xff] : byte));
  return Uint8Array.of(...KV_PREFIX, STRING_PART, ...escaped, 0);
}

/** Returns the prefix of the definitions of a namespace's tables. */
export function definitionsPrefix(namespace: string): Uint8Array {
  return concatBytes(DEFINITION_PREFIX, utf8(`${namespace}/`));
}

/** Returns the namespace of a table with this stored name, such as `shop` for `shop/users`. */
export function namespaceOfTable(name: string): string | undefined {
  return /^([^/]+)\//.exec(name)?.[1];
}

/** Returns the namespace that a key, or a prefix, of an entry, a lock, a queue or a definition names. */
export function namespaceOfKey(key: Uint8Array): string | undefined {
  if (startsWith(key, DEFINITION_PREFIX)) return namespaceOfTable(fromUtf8(key.subarray(DEFINITION_PREFIX.length)));
  const start = KV_PREFIX.length + 1;
  if (!equalBytes(key.subarray(0, start), Uint8Array.of(...KV_PREFIX, STRING_PART))) return undefined;
  const end = key.indexOf(0, start);
  return end > start ? fromUtf8(key.subarray(start, end)) : undefined;
}

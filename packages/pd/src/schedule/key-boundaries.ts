/**
 * Recognizes TiDB tables and API V2 keyspaces in region boundaries (latin1 strings). Both use the memcomparable
 * encoding: groups of eight bytes, each followed by 0xff, except that the last marker is 0xff minus the number of
 * padding zeros.
 */

import type { KeyRange } from '@tessera/base';
import { KEYSPACE_ID_MAX, KEYSPACE_PREFIX_BYTES, RAW_KEY_BYTE, TXN_KEY_BYTE } from '@tessera/codec';

const GROUP = 8;
const MODES = [RAW_KEY_BYTE, TXN_KEY_BYTE].map((byte) => String.fromCharCode(byte));
/** A table prefix is `t` and an eight-byte ID. */
const TABLE_PREFIX = 9;

/**
 * Decodes enough leading bytes of a memcomparable key to cover both prefixes. Returns undefined if the key has another
 * format.
 */
function decodeHead(key: string): string | undefined {
  let head = '';
  for (let at = 0; head.length < KEYSPACE_PREFIX_BYTES + TABLE_PREFIX; at += GROUP + 1) {
    const padding = 0xff - key.charCodeAt(at + GROUP);
    if (!(padding >= 0 && padding <= GROUP)) return undefined;
    const end = at + GROUP - padding;
    head += key.slice(at, end);
    if (padding > 0) return key.slice(end, at + GROUP) === '\0'.repeat(padding) ? head : undefined;
  }
  return head;
}

/**
 * Returns the table prefix of a region's start key, including the keyspace under API V2. Returns undefined for a key
 * outside any table.
 */
export function tableOf(startKey: string): string | undefined {
  const head = decodeHead(startKey);
  if (head === undefined) return undefined;
  const at = head.charCodeAt(0) === TXN_KEY_BYTE ? KEYSPACE_PREFIX_BYTES : 0;
  return head.length >= at + TABLE_PREFIX && head[at] === 't' ? head.slice(0, at + TABLE_PREFIX) : undefined;
}

/**
 * Returns the keyspace that starts exactly at this key in either mode, or undefined. The previous keyspace ends at the
 * same key.
 */
export function keyspaceFrom(key: string): number | undefined {
  const head = decodeHead(key);
  if (head?.length !== KEYSPACE_PREFIX_BYTES || !MODES.includes(head.charAt(0))) return undefined;
  return (head.charCodeAt(1) << 16) | (head.charCodeAt(2) << 8) | head.charCodeAt(3);
}

/** Maximum number of boundaries per operator. The remaining ones are handled when the new regions are checked. */
const BOUNDARIES_MAX = 100;

/** Returns the start key of a keyspace in one mode, which is also the end key of the previous keyspace. */
function boundaryOf(mode: string, id: number): string {
  return `${mode}${String.fromCharCode(id >>> 16, (id >>> 8) & 0xff, id & 0xff)}\0\0\0\0\xfb`;
}

/** Returns all boundaries of a keyspace, as in TiKV PD's label rules. */
export function keyspaceBoundaries(id: number): string[] {
  return MODES.flatMap((mode) => [boundaryOf(mode, id), ...(id < KEYSPACE_ID_MAX ? [boundaryOf(mode, id + 1)] : [])]);
}

/**
 * HOT: almost always returns an empty list without a keyspace lookup. Returns the keyspace boundaries inside a region,
 * in order. `next` returns the first existing keyspace at or after an ID.
 */
export function keyspaceBoundariesIn(region: KeyRange<string>, next: (fromId: number) => number | undefined): string[] {
  const { startKey, endKey } = region;
  const borders: string[] = [];
  for (const mode of MODES) {
    let id = firstBoundaryAfter(startKey, mode);
    while (id <= KEYSPACE_ID_MAX && borders.length < BOUNDARIES_MAX) {
      if (endKey !== '' && boundaryOf(mode, id) >= endKey) break;
      const keyspace = next(Math.max(0, id - 1));
      if (keyspace === undefined) break;
      // Either the previous keyspace ends here, or this or a later keyspace starts.
      id = Math.max(id, keyspace);
      const border = boundaryOf(mode, id);
      if (endKey !== '' && border >= endKey) break;
      borders.push(border);
      id++;
    }
  }
  return borders;
}

/** Returns the lowest ID whose boundary is after the key, or a value above all IDs if there is none. */
function firstBoundaryAfter(key: string, mode: string): number {
  if (key < mode) return 0;
  if (!key.startsWith(mode)) return KEYSPACE_ID_MAX + 1;
  const byte = (at: number): number => (at < key.length ? key.charCodeAt(at) : 0);
  const id = (byte(1) << 16) | (byte(2) << 8) | byte(3);
  return boundaryOf(mode, id) > key ? id : id + 1;
}

/**
 * API V2 puts a mode and a keyspace in front of every user key: 'r' (raw) or 'x' (transactions), then the keyspace
 * id in three bytes. 'm' and 't' are TiDB's own V1 keys, which a V2 store serves too. The prefixes are those of TiKV's
 * `components/api_version/src/api_v2.rs`.
 */
export type KeyMode = 'raw' | 'txn' | 'tidb' | 'unknown';

/** The first byte of a raw key, and of a transactional key. */
export const RAW_KEY_BYTE = 0x72;
export const TXN_KEY_BYTE = 0x78;
/** The first bytes of the keys of API V1 that a store of API V2 serves. */
export const TIDB_KEY_BYTES: readonly number[] = [0x6d, 0x74];
const MODES: Readonly<Record<number, KeyMode>> = {
  [RAW_KEY_BYTE]: 'raw',
  [TXN_KEY_BYTE]: 'txn',
  ...Object.fromEntries(TIDB_KEY_BYTES.map((byte) => [byte, 'tidb'])),
};
export const KEYSPACE_PREFIX_BYTES = 4;
export const KEYSPACE_ID_MAX = 0xffffff;
export const DEFAULT_KEYSPACE_ID = 0;

export function keyModeOf(key: Uint8Array): KeyMode {
  return MODES[key[0] ?? -1] ?? 'unknown';
}

/**
 * Returns the mode of a range. Both ends must have the same first byte, or `end` must be exactly the next first byte.
 */
export function rangeModeOf(start: Uint8Array, end: Uint8Array): KeyMode {
  const first = start[0];
  if (first === undefined || end.length === 0) return 'unknown';
  return end[0] === first || (end.length === 1 && end[0] === first + 1) ? keyModeOf(start) : 'unknown';
}

/** Returns the key prefix of a TiDB table: `t` and the id, with the sign bit flipped so that ids sort in order. */
export function tablePrefix(tableId: number): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = 0x74;
  new DataView(key.buffer).setBigUint64(1, BigInt(tableId) ^ (1n << 63n));
  return key;
}

/** Whether a user key belongs to a TiDB table, inside or outside of a keyspace. Table IDs are positive. */
export function isTidbTableKey(key: Uint8Array): boolean {
  const at = keyModeOf(key) === 'txn' ? KEYSPACE_PREFIX_BYTES : 0;
  return key.length >= at + 9 && key[at] === 0x74 && key[at + 1] === 0x80;
}

/** Returns the mode of a key that begins like those of the first 65,536 keyspaces. Few keys of API V1 look like that. */
export function keyspaceModeOf(key: Uint8Array): 'raw' | 'txn' | undefined {
  const mode = keyModeOf(key);
  return (mode === 'raw' || mode === 'txn') && (key[1] ?? 0) === 0 ? mode : undefined;
}

export function keyspacePrefix(mode: 'raw' | 'txn', keyspaceId: number): Uint8Array {
  return new Uint8Array([
    mode === 'raw' ? RAW_KEY_BYTE : TXN_KEY_BYTE,
    keyspaceId >>> 16,
    keyspaceId >>> 8,
    keyspaceId,
  ]);
}

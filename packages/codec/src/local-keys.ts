/**
 * Engine keys, as in TiKV's `components/keys`. User data has the prefix 'z', and a store's own records have 0x01.
 *
 *    01 01                          store ident
 *    01 02 | region id u64 | 03     apply state
 *    01 03 | region id u64 | 01     region local state
 */
import { concatBytes } from '@tessera/base';
import { writeU64Number } from './fixed64.ts';

export const DATA_PREFIX = 0x7a;
const DATA_PREFIX_BYTES = new Uint8Array([DATA_PREFIX]);
/** Exclusive end of all data keys: "{". */
export const DATA_END_KEY: Uint8Array = new Uint8Array([DATA_PREFIX + 1]);

/** 'z' + `key`, owned by the caller. */
export function dataKey(key: Uint8Array): Uint8Array {
  return concatBytes(DATA_PREFIX_BYTES, key);
}

/** The exclusive end of a range of data keys: an empty `key` is the end of all of them. */
export function dataEndKey(key: Uint8Array): Uint8Array {
  return key.length === 0 ? DATA_END_KEY : dataKey(key);
}

export const STORE_IDENT_KEY: Uint8Array = new Uint8Array([1, 1]);

const REGION_RAFT = 2;
const REGION_META = 3;

function regionKey(group: number, regionId: number, suffix: number): Uint8Array {
  const out = new Uint8Array(11);
  out[0] = 1;
  out[1] = group;
  writeU64Number(out, 2, regionId);
  out[10] = suffix;
  return out;
}

export function applyStateKey(regionId: number): Uint8Array {
  return regionKey(REGION_RAFT, regionId, 3);
}

export function regionStateKey(regionId: number): Uint8Array {
  return regionKey(REGION_META, regionId, 1);
}

/** The initial log index and term of a region that is created by bootstrap or by a split. */
export const RAFT_INIT_LOG_INDEX = 5; // DRAWN: 2_147_483_620, 4_294_967_270
export const RAFT_INIT_LOG_TERM = 5; // DRAWN: 2_147_483_645, 4_294_967_293

/** The user keys that an ingested SST file covers. */
import { EMPTY_BYTES, type KeyRange, successor } from '@tessera/base';
import { CodecError, decodeBytes } from '@tessera/codec';
import type { SSTMeta } from '@tessera/proto/import_sstpb';

/** Importers need not specify the range of a file. It is then unbounded. */
export function rangeOfSst({ range }: SSTMeta): KeyRange {
  const { start = EMPTY_BYTES, end = EMPTY_BYTES } = range ?? {};
  return { startKey: userKey(start), endKey: end.length === 0 ? end : successor(userKey(end)) };
}

function userKey(key: Uint8Array): Uint8Array {
  try {
    return decodeBytes(key);
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    // Raw keys of API V1 are not encoded.
    return key;
  }
}

/**
 * Finds the restores that have written to a cluster. A restore keeps the original commit timestamps, so no scan for
 * recent changes finds its keys. `restore-record.ts` in the backup package writes these records.
 */
import { EMPTY_BYTES, fromHex, fromUtf8, prefixEnd, utf8 } from '@tessera/base';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import type { PdCallOptions } from './options.ts';
import type { PdClient } from './pd-client.ts';

export const RESTORE_RECORDS = '/tessera/restore/';

export interface RestoredRange {
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
  /** When the restore last reported its progress. */
  readonly ts: bigint;
}

/** Returns the ranges of raw or transactional keys into which a restore has written after `since`. */
export async function restoresSince(
  pd: Pick<PdClient, 'call'>,
  isRaw: boolean,
  since: bigint,
  options?: PdCallOptions,
): Promise<RestoredRange[]> {
  const prefix = utf8(`${RESTORE_RECORDS}${isRaw ? 'raw' : 'txn'}`);
  const { kvs } = await pd.call(MetaStorage.Get, { key: prefix, rangeEnd: prefixEnd(prefix) }, options);
  return kvs.flatMap(({ key, value }) => {
    const ts = BigInt((JSON.parse(fromUtf8(value)) as { writtenTs: string }).writtenTs);
    const startKey = fromHex(fromUtf8(key.subarray(prefix.length + 1))) ?? EMPTY_BYTES;
    return ts > since ? [{ startKey, endKey: prefixEnd(startKey), ts }] : [];
  });
}

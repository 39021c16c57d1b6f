/**
 * The records of restores and copies. They bring only the newest version of each key, so the history before them is
 * missing. A record covers the raw or the transactional keys with one prefix, usually that of a keyspace:
 *
 *   /tessera/restore/txn[-PREFIX]      the progress of `tessera restore` (`restore-record.ts` in the backup package)
 *   /tessera/restore/raw[-PREFIX]
 *   /tessera/restore/txn-PREFIX/TS     written by a copy, and by a store that ingests a backup of another tool
 *
 * PREFIX is in hex. The value is JSON, with timestamps as decimal strings. Every user may read the records of
 * transactional keys, because clients validate cursors with them.
 */

import { EMPTY_BYTES, fromHex, fromUtf8, type KeyRange, prefixRange, toHex, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { digits, type StoredPair } from './meta-keys.ts';

export const RESTORE_PREFIX = PD_KEYS.restores;

export interface Restore extends KeyRange {
  readonly isRaw: boolean;
  /** When the restore last reported its progress. */
  readonly writtenTs: bigint;
  /** Reads before this timestamp would omit keys. */
  readonly historyTs: bigint;
}

export function restoreKey(isRaw: boolean, keyPrefix: Uint8Array): string {
  return `${RESTORE_PREFIX}${isRaw ? 'raw' : 'txn'}${keyPrefix.length === 0 ? '' : `-${toHex(keyPrefix)}`}`;
}

export function missingHistoryRecord(keyPrefix: Uint8Array, historyTs: bigint, writtenTs: bigint): StoredPair {
  const value = utf8(JSON.stringify({ writtenTs: `${writtenTs}`, historyTs: `${historyTs}` }));
  return { key: `${RESTORE_PREFIX}txn-${toHex(keyPrefix)}/${digits(historyTs)}`, value };
}

/** A copy of release 0.4.0 left only its progress, which shows that the history is complete since it was last saved. */
export function recordsOfEarlierCopy(list: (prefix: string) => readonly StoredPair[]): StoredPair[] {
  return list(PD_KEYS.incomingCopy).flatMap(({ value }) => {
    const [, savedTs] = /"savedTs":"(\d+)"/.exec(fromUtf8(value)) ?? [];
    return savedTs === undefined ? [] : [missingHistoryRecord(EMPTY_BYTES, BigInt(savedTs), BigInt(savedTs))];
  });
}

export function restoresOf(pairs: readonly StoredPair[]): Restore[] {
  return pairs.map(({ key, value }) => {
    const [, kind, prefix = ''] = /^(raw|txn)-?(\w*)/.exec(key.slice(RESTORE_PREFIX.length)) ?? [];
    // Records of releases before 0.5.0 have only the newest timestamp that was restored.
    const { writtenTs, newestTs, historyTs = newestTs } = JSON.parse(fromUtf8(value));
    const range = prefixRange(fromHex(prefix) ?? EMPTY_BYTES);
    return { ...range, isRaw: kind === 'raw', writtenTs: BigInt(writtenTs), historyTs: BigInt(historyTs) };
  });
}

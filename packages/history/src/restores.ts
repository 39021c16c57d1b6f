/**
 * The records of restores and copies. They bring only the newest version of each key, so the history before them is
 * missing. A record covers the raw or the transactional keys with one prefix, usually that of a keyspace:
 *
 *   /tessera/restore/txn[-PREFIX]      the progress of `tessera restore` ({@link RestoreRecord})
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

/** The progress of a restore. The record of a copy or of a store has only `historyTs` and `writtenTs`. */
export interface RestoreRecord {
  /** The source cluster, and the restored key ranges as the source had them. */
  readonly clusterId: bigint;
  readonly ranges: string;
  /** The timestamp of the full backup that the chain started with. */
  readonly baseTs: bigint;
  /** The target has everything that the source had at this timestamp. It is 0 until the full backup is complete. */
  readonly completeTs: bigint;
  /** The target has nothing newer than this timestamp from the source. */
  readonly newestTs: bigint;
  /** Reads before this timestamp would omit keys. Without it, that is `newestTs`. */
  readonly historyTs?: bigint | undefined;
  /** The marker of the newest backup that has been restored. */
  readonly markTs?: bigint | undefined;
  readonly startId?: number | undefined;
  /** False while the command runs, and after it was interrupted. */
  readonly isFinished: boolean;
  /** Whether the data set was restored as a part of a whole cluster. */
  readonly isWhole?: boolean | undefined;
  /** Whether the target may have had keys of its own, which no later restore may delete. */
  readonly isMerged?: boolean | undefined;
  /** Set while the chain has had no keys in the data set, so that the target did not have to be empty. */
  readonly isUnchecked?: boolean | undefined;
  /** Set until the keys of an earlier restore, which this one replaces, have been deleted. */
  readonly mustClear?: boolean | undefined;
  /** The checksum of the raw keys after the restore of a whole cluster. */
  readonly rawChecksum?: string | undefined;
  /** Maps the table IDs of the source to those of the target, if the tables were added to an existing catalog. */
  readonly tableIds?: Readonly<Record<number, number>> | undefined;
  /** The target's own timestamp when this record was written. */
  readonly writtenTs: bigint;
}

const BIGINT_FIELDS: ReadonlySet<string> = new Set([
  'clusterId',
  'baseTs',
  'completeTs',
  'newestTs',
  'historyTs',
  'markTs',
  'writtenTs',
]);

export function encodeRestoreRecord(record: RestoreRecord | Pick<Restore, 'writtenTs' | 'historyTs'>): Uint8Array {
  return utf8(JSON.stringify(record, (_, value: unknown) => (typeof value === 'bigint' ? `${value}` : value)));
}

export function decodeRestoreRecord(bytes: Uint8Array): RestoreRecord {
  const revive = (name: string, value: unknown): unknown => (BIGINT_FIELDS.has(name) ? BigInt(`${value}`) : value);
  return JSON.parse(fromUtf8(bytes), revive) as RestoreRecord;
}

export function restoreKey(isRaw: boolean, keyPrefix: Uint8Array): string {
  return `${RESTORE_PREFIX}${isRaw ? 'raw' : 'txn'}${keyPrefix.length === 0 ? '' : `-${toHex(keyPrefix)}`}`;
}

export function missingHistoryRecord(keyPrefix: Uint8Array, historyTs: bigint, writtenTs: bigint): StoredPair {
  const value = encodeRestoreRecord({ writtenTs, historyTs });
  return { key: `${RESTORE_PREFIX}txn-${toHex(keyPrefix)}/${digits(historyTs)}`, value };
}

/**
 * A copy of a release before `SINCE.historyRecords` left only its progress, which shows that the history is complete
 * since it was last saved.
 */
export function recordsOfEarlierCopy(list: (prefix: string) => readonly StoredPair[]): StoredPair[] {
  return list(PD_KEYS.incomingCopy).flatMap(({ value }) => {
    const [, savedTs] = /"savedTs":"(\d+)"/.exec(fromUtf8(value)) ?? [];
    return savedTs === undefined ? [] : [missingHistoryRecord(EMPTY_BYTES, BigInt(savedTs), BigInt(savedTs))];
  });
}

export function restoresOf(pairs: readonly StoredPair[]): Restore[] {
  return pairs.map(({ key, value }) => {
    const [, kind, prefix = ''] = /^(raw|txn)-?(\w*)/.exec(key.slice(RESTORE_PREFIX.length)) ?? [];
    // Records of releases before `SINCE.historyRecords` have only the newest timestamp that was restored.
    const { writtenTs, newestTs, historyTs = newestTs } = decodeRestoreRecord(value);
    const range = prefixRange(fromHex(prefix) ?? EMPTY_BYTES);
    return { ...range, isRaw: kind === 'raw', writtenTs, historyTs };
  });
}

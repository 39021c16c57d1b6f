/**
 * The records of range deletions and ingestions. The store that executes such a request writes an intent first, and
 * replaces it with the outcome. An intent that remains stands for an unknown outcome.
 *
 *   /tessera/range-deletions/END_TS/TS/HASH      tesserapb.RangeDeletion
 *   /tessera/history/ingestions/END_TS/TS/HASH   tesserapb.Ingestion
 *
 * Concurrent requests can share both timestamps, so HASH identifies the key range. Records are ordered by `endTs`, so
 * that listing recent records and pruning old ones are both range operations.
 */

import { createHash } from 'node:crypto';
import { assert, compareBytes, type KeyRange, laterEnd, must } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { composeTimestamp, earlierTs, laterTs } from '@tessera/codec/timestamp';
import * as tesserapb from '@tessera/proto/tesserapb';
import { digits, type MetaKeys } from './meta-keys.ts';

/** Beyond this number the oldest records are merged, which bounds their size even if GC never runs. */
const RECORDS_MAX = 4096;
/** The number of wider records that replace the merged ones. */
const MERGED_RECORDS = 32;
/** How long after its first timestamp a request without a recorded outcome may still take effect: 30 seconds. */
export const OUTCOME_WINDOW = composeTimestamp(30_000, 0);

export interface RangeRecord extends KeyRange {
  readonly ts: bigint;
  readonly endTs: bigint;
  readonly completed: boolean;
}

/** See `tesserapb.RangeDeletion` for the meaning of the fields. */
export interface RangeDeletion extends RangeRecord {
  readonly loggedTs: bigint;
  readonly emptyUntilTs: bigint;
  readonly isGarbage: boolean;
}

/** See `tesserapb.Ingestion` for the meaning of the fields. */
export interface Ingestion extends RangeRecord {
  readonly oldestTs: bigint;
  readonly logTaskId: number;
  readonly hasDeletes: boolean;
}

interface RecordKind<T extends RangeRecord> {
  readonly prefix: string;
  readonly codec: { encode(record: T): Uint8Array; decode(bytes: Uint8Array): T };
  /** Returns the fields of a record that stands for both, and that every reader treats at least as cautiously. */
  merge(a: T, b: T): Omit<T, keyof RangeRecord>;
}

export const DELETIONS: RecordKind<RangeDeletion> = {
  prefix: PD_KEYS.rangeDeletions,
  codec: tesserapb.RangeDeletion,
  merge: (a, b) => ({
    loggedTs: earlierTs(a.loggedTs, b.loggedTs),
    emptyUntilTs: earlierTs(a.emptyUntilTs, b.emptyUntilTs),
    isGarbage: a.isGarbage && b.isGarbage,
  }),
};

export const INGESTIONS: RecordKind<Ingestion> = {
  prefix: PD_KEYS.ingestions,
  codec: tesserapb.Ingestion,
  merge: (a, b) => ({
    oldestTs: earlierTs(a.oldestTs, b.oldestTs),
    logTaskId: a.logTaskId === b.logTaskId ? a.logTaskId : 0,
    hasDeletes: a.hasDeletes || b.hasDeletes,
  }),
};

export class RangeRecords<T extends RangeRecord> {
  readonly #keys: MetaKeys;
  readonly #kind: RecordKind<T>;

  constructor(keys: MetaKeys, kind: RecordKind<T>) {
    this.#keys = keys;
    this.#kind = kind;
  }

  /** Returns the requests that may have taken effect after `ts`, ordered by `endTs`. */
  async since(ts: bigint): Promise<T[]> {
    const { prefix, codec } = this.#kind;
    return (await this.#keys.list(prefix, digits(ts + 1n))).map(({ value }) => codec.decode(value));
  }

  put(record: T): Promise<void> {
    assert(record.ts <= record.endTs, 'a request does not end before it begins');
    return this.#keys.put(this.#kind.prefix + recordId(record), this.#kind.codec.encode(record));
  }

  remove(record: T): Promise<void> {
    return this.#keys.remove(this.#kind.prefix + recordId(record));
  }

  /**
   * Removes the records up to the GC safe point, below which no backup, watch or flashback can start. If too many
   * remain, the oldest are replaced by wider records with an unknown outcome, which readers treat conservatively.
   */
  async prune(safePoint: bigint, now: bigint): Promise<void> {
    await this.#removeBefore(safePoint + 1n);
    const all = await this.since(safePoint);
    const boundary = all.length > RECORDS_MAX ? all.at(-RECORDS_MAX / 2) : undefined;
    if (boundary === undefined) return;
    // Stores may still be adding records within the window.
    const endTs = earlierTs(boundary.endTs, now - OUTCOME_WINDOW);
    const old = all.filter((one) => one.endTs < endTs).sort((a, b) => compareBytes(a.startKey, b.startKey));
    if (old.length <= MERGED_RECORDS) return;
    const size = Math.ceil(old.length / MERGED_RECORDS);
    for (let i = 0; i * size < old.length; i++) {
      // The offset makes the keys unique. The old records go last, so that a crash loses nothing.
      await this.put(this.#merge(old.slice(i * size, (i + 1) * size), endTs + BigInt(i)));
    }
    await this.#removeBefore(endTs);
  }

  #removeBefore(endTs: bigint): Promise<void> {
    return this.#keys.remove(this.#kind.prefix, this.#kind.prefix + digits(endTs));
  }

  /** `group` is sorted by start key and is not empty. */
  #merge(group: readonly T[], endTs: bigint): T {
    const both = (a: T, b: T): T => ({
      ...a,
      ...this.#kind.merge(a, b),
      endKey: laterEnd(a.endKey, b.endKey),
      // The latest timestamp, because readers ask whether any of the requests came after a given time.
      ts: laterTs(a.ts, b.ts),
      endTs,
      completed: false,
    });
    const merged = group.reduce(both, must(group[0], 'a group is not empty'));
    assert(
      group.every((one) => one.endTs < endTs && compareBytes(merged.startKey, one.startKey) <= 0),
      'a merged record covers the keys of its group, and outlives it',
    );
    return merged;
  }
}

/** Whether the deletion may have destroyed versions that a read at `ts` needs. */
export function takesFromSnapshot(deletion: RangeDeletion, ts: bigint): boolean {
  return !deletion.isGarbage && deletion.emptyUntilTs < ts && ts < deletion.ts;
}

/** Returns the timestamp after which a log may lack changes that the deletion has destroyed, if there is one. */
export function uncertainAfter({
  completed,
  ts,
  loggedTs,
  emptyUntilTs,
  isGarbage,
}: RangeDeletion): bigint | undefined {
  const certainTs = laterTs(loggedTs, emptyUntilTs);
  return isGarbage || (completed && certainTs + 1n >= ts) ? undefined : certainTs;
}

/** Returns a string that is unique to the record among those of its kind, and that sorts by `endTs`. */
export function recordId({ startKey, endKey, ts, endTs }: RangeRecord): string {
  const hash = createHash('sha256').update(tesserapb.RangeDeletion.encode({ startKey, endKey })).digest('hex');
  return `${digits(endTs)}/${digits(ts)}/${hash.slice(0, 32)}`;
}

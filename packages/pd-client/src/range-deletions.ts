/**
 * The journal of range deletions in PD's meta storage.
 *
 * A range deletion destroys MVCC versions and writes none, so no scan can discover it later. The store that executes it
 * therefore records it here, where the record is independent of leaders, splits, merges and snapshots. Incremental
 * backups, log backups, watches and flashback read the journal.
 *
 *   /tessera/range-deletions/END_TS/TS/HASH   tesserapb.RangeDeletion
 *
 * Both timestamps have 20 decimal digits. Concurrent deletions can share them, so HASH identifies the key range.
 *
 * Records are ordered by `endTs`, so that listing recent records and pruning old ones are both range operations.
 */

import { createHash } from 'node:crypto';
import { compareBytes, endsNoLater, laterEnd, prefixEnd, utf8 } from '@tessera/base';
import { laterTs } from '@tessera/codec/timestamp';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import * as tesserapb from '@tessera/proto/tesserapb';
import type { PdCallOptions } from './options.ts';
import type { PdClient } from './pd-client.ts';

const PREFIX = '/tessera/range-deletions/';
const PAGE_RECORDS = 256;
/** Beyond this number the oldest records are merged, which bounds the journal even if GC never runs. */
const RECORDS_MAX = 4096;
/** The number of wider records that replace the merged ones. */
const MERGED_RECORDS = 32;
/** How long after its first timestamp a deletion without a recorded outcome may still take effect: 30 seconds. */
export const RANGE_DELETION_WINDOW = 30_000n << 18n;

/** See `tesserapb.RangeDeletion` for the meaning of the fields. */
export interface RangeDeletion {
  readonly startKey: Uint8Array;
  readonly endKey: Uint8Array;
  readonly ts: bigint;
  readonly endTs: bigint;
  readonly loggedTs: bigint;
  readonly completed: boolean;
}

export class RangeDeletionJournal {
  readonly #pd: Pick<PdClient, 'call'>;
  readonly #options: PdCallOptions;

  constructor(pd: Pick<PdClient, 'call'>, options: PdCallOptions = {}) {
    this.#pd = pd;
    this.#options = options;
  }

  /** Returns the deletions that may have taken effect after `ts`, ordered by `endTs`. */
  async since(ts: bigint): Promise<RangeDeletion[]> {
    const found: RangeDeletion[] = [];
    const rangeEnd = prefixEnd(utf8(PREFIX));
    let key = firstKeyAt(ts + 1n);
    for (;;) {
      const request = { key, rangeEnd, limit: PAGE_RECORDS };
      const page = await this.#pd.call(MetaStorage.Get, request, this.#options);
      for (const { value } of page.kvs) found.push(tesserapb.RangeDeletion.decode(new Uint8Array(value)));
      const last = found.at(-1);
      if (!page.more || last === undefined) return found;
      key = prefixEnd(keyOf(last));
    }
  }

  async put(deletion: RangeDeletion): Promise<void> {
    const request = { key: keyOf(deletion), value: tesserapb.RangeDeletion.encode(deletion) };
    await this.#pd.call(MetaStorage.Put, request, this.#options);
  }

  async remove(deletion: RangeDeletion): Promise<void> {
    await this.#pd.call(MetaStorage.Delete, { key: keyOf(deletion) }, this.#options);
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
    const endTs = minTs(boundary.endTs, now - RANGE_DELETION_WINDOW);
    const old = all.filter((one) => one.endTs < endTs).sort((a, b) => compareBytes(a.startKey, b.startKey));
    if (old.length <= MERGED_RECORDS) return;
    const size = Math.ceil(old.length / MERGED_RECORDS);
    for (let i = 0; i * size < old.length; i++) {
      // The offset makes the keys unique. The old records go last, so that a crash loses nothing.
      await this.put(merge(old.slice(i * size, (i + 1) * size), endTs + BigInt(i)));
    }
    await this.#removeBefore(endTs);
  }

  async #removeBefore(endTs: bigint): Promise<void> {
    const request = { key: utf8(PREFIX), rangeEnd: firstKeyAt(endTs) };
    await this.#pd.call(MetaStorage.Delete, request, this.#options);
  }
}

/**
 * Whether later completed deletions among `others` cover the whole range of `deletion`, which makes its own outcome
 * irrelevant. This is the usual result when a client retries after a store failure.
 */
export function isSuperseded(deletion: RangeDeletion, others: readonly RangeDeletion[]): boolean {
  const later = others.filter(({ completed, ts }) => completed && ts > deletion.ts);
  let covered = deletion.startKey;
  for (const { startKey, endKey } of later.sort((a, b) => compareBytes(a.startKey, b.startKey))) {
    if (compareBytes(startKey, covered) > 0) return false;
    if (endsNoLater(deletion.endKey, endKey)) return true;
    if (compareBytes(endKey, covered) > 0) covered = endKey;
  }
  return false;
}

/** Returns a string that is unique to the record, and that sorts by `endTs`. */
export function rangeDeletionId({ startKey, endKey, ts, endTs }: RangeDeletion): string {
  const hash = createHash('sha256').update(tesserapb.RangeDeletion.encode({ startKey, endKey })).digest('hex');
  return `${digits(endTs)}/${digits(ts)}/${hash.slice(0, 32)}`;
}

/** `group` is sorted by start key and is not empty. */
function merge(group: readonly RangeDeletion[], endTs: bigint): RangeDeletion {
  return group.reduce(
    (a, b) => ({
      startKey: a.startKey,
      endKey: laterEnd(a.endKey, b.endKey),
      // The latest timestamp, because readers ask whether any of the deletions came after a given time.
      ts: laterTs(a.ts, b.ts),
      endTs,
      loggedTs: minTs(a.loggedTs, b.loggedTs),
      completed: false,
    }),
    group[0] as RangeDeletion,
  );
}

const minTs = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const digits = (ts: bigint): string => ts.toString().padStart(20, '0');
const firstKeyAt = (endTs: bigint): Uint8Array => utf8(`${PREFIX}${digits(endTs)}/`);
const keyOf = (deletion: RangeDeletion): Uint8Array => utf8(PREFIX + rangeDeletionId(deletion));

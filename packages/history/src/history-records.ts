/**
 * The records of where a cluster's history is irregular. Backups, logs, copies, watches and flashback rely on one
 * complete history, in which every version appears at its commit timestamp. They read the exceptions here:
 *
 *   what happened                           written by                     file
 *   a range was destroyed                   the store                      range-records.ts
 *   versions arrived with old timestamps    the store                      range-records.ts
 *   the history before a time is missing    a restore, a copy, the store   restores.ts
 *   the timeline may have forked            PD, a volume recovery          forks.ts
 *   a recovery may have lost writes         PD, the store                  forks.ts
 *
 * The records are in PD's meta storage, where they are independent of leaders, splits, merges and snapshots. Servers of
 * TiKV write none, so a reader calls {@link HistoryRecords.blindSpots} to learn what they cannot show.
 */
import { assert, EMPTY_BYTES, fromUtf8 } from '@tessera/base';
import { composeTimestamp, laterTs } from '@tessera/codec/timestamp';
import type { PdCallOptions, PdClient } from '@tessera/pd-client';
import {
  MARKERS,
  RESTARTS,
  type RecoveryCause,
  type Restart,
  recordOfLossyRecovery,
  restartName,
  restartOfName,
  START_ID_KEY,
  START_KEY,
  type TimelineMarker,
} from './forks.ts';
import { digits, MetaKeys } from './meta-keys.ts';
import { DELETIONS, INGESTIONS, type Ingestion, type RangeDeletion, RangeRecords } from './range-records.ts';
import { missingHistoryRecord, RESTORE_PREFIX, type Restore, restoresOf } from './restores.ts';

/** Older markers are removed at this interval, which is one minute. */
const MARKERS_INTERVAL = composeTimestamp(60_000, 0);
/** Stores that record ingestions have their release in the git hash that they register. */
const RECORDING_STORE = /^tessera-\d+\.\d+\./;

/** Something that may have happened to the cluster without a record. */
export interface BlindSpot {
  readonly kind: 'fork' | 'ingestion';
  readonly text: string;
}

type Pd = Pick<PdClient, 'call' | 'callWithoutHeader' | 'getTimestamp' | 'getAllStores'>;

export class HistoryRecords {
  readonly deletions: RangeRecords<RangeDeletion>;
  readonly ingestions: RangeRecords<Ingestion>;
  readonly #pd: Pd;
  readonly #options: PdCallOptions;
  readonly #keys: MetaKeys;
  #markersRemovedTs = 0n;

  constructor(pd: Pd, options: PdCallOptions = {}) {
    this.#pd = pd;
    this.#options = options;
    this.#keys = new MetaKeys(pd, options);
    this.deletions = new RangeRecords(this.#keys, DELETIONS);
    this.ingestions = new RangeRecords(this.#keys, INGESTIONS);
  }

  /** Returns the restores of raw or transactional keys that have written to the cluster after `ts`. */
  async restoresSince(ts: bigint, isRaw: boolean): Promise<Restore[]> {
    const all = restoresOf(await this.#keys.list(RESTORE_PREFIX + (isRaw ? 'raw' : 'txn')));
    return all.filter(({ writtenTs }) => writtenTs > ts);
  }

  /** Records that the transactional keys with the prefix have no history before `historyTs`. */
  async recordMissingHistory(keyPrefix: Uint8Array, historyTs: bigint): Promise<void> {
    const { key, value } = missingHistoryRecord(keyPrefix, historyTs, await this.#pd.getTimestamp(this.#options));
    await this.#keys.put(key, value);
  }

  /** Returns the restarts that have ended after `ts`, oldest first. */
  async restartsSince(ts: bigint): Promise<Restart[]> {
    return (await this.#keys.list(RESTARTS, digits(ts + 1n))).flatMap(({ key, value }) => {
      const restart = restartOfName(key);
      return restart === undefined ? [] : [value.length === 0 ? restart : { ...restart, cause: fromUtf8(value) }];
    });
  }

  /** Returns the restarts that can concern a position with a marker at or after `ts`: also the last one before it. */
  async timelineSince(ts: bigint): Promise<Restart[]> {
    const all = await this.restartsSince(0n);
    return all.filter((_, at) => (all[at + 1]?.gapEndTs ?? ts + 1n) > ts);
  }

  /** Changes whenever PD restarts or changes its leader. It is 0 if that has never been recorded. */
  async startId(): Promise<number> {
    const [stored] = await this.#keys.list(START_ID_KEY);
    return stored === undefined ? 0 : Number(fromUtf8(stored.value));
  }

  /** Whether PD records its own starts and recoveries, which TiKV's PD does not. */
  async isKeptByPd(): Promise<boolean> {
    return (await this.#keys.list(START_KEY)).length > 0;
  }

  /** Records that everything after `ts` is being removed from the cluster. */
  async recordRollback(ts: bigint): Promise<void> {
    const gapEndTs = laterTs(await this.#pd.getTimestamp(this.#options), ts + 1n);
    const restart = { lastMarkTs: ts, gapStartTs: ts + 1n, gapEndTs, startId: await this.startId() };
    await this.#keys.put(RESTARTS + restartName(restart), EMPTY_BYTES);
  }

  /** Begins a new timeline, because acknowledged writes may be lost. `startId` is a random 32-bit number. */
  async recordLossyRecovery(cause: RecoveryCause, startId: number): Promise<void> {
    for (;;) {
      // A restart between the timestamp and the write would be the last one, and its ID must then stay the current one.
      const revision = await this.#keys.revisionOf(START_ID_KEY);
      const writes = recordOfLossyRecovery(cause, await this.#pd.getTimestamp(this.#options), startId);
      if (await this.#keys.putIfUnchanged(START_ID_KEY, revision, writes)) return;
      // After a lost response, the retry finds the effect of the first attempt.
      if ((await this.startId()) === startId) return;
    }
  }

  /** Writes a timeline marker. A timeline that has the marker has all that was committed before it. */
  async writeMarker(knownStartId?: number): Promise<TimelineMarker> {
    // An ID that the caller has read earlier saves a round trip, and is checked below like any other.
    for (let startId = knownStartId ?? (await this.startId()); ; startId = await this.startId()) {
      const markTs = await this.#pd.getTimestamp(this.#options);
      await this.#keys.put(MARKERS + digits(markTs), EMPTY_BYTES);
      // A PD that has just started may not have counted the marker. It records its start before it issues a timestamp.
      const laterThanMarker = await this.#pd.getTimestamp(this.#options);
      if ((await this.startId()) !== startId) continue;
      assert(laterThanMarker > markTs, 'the timestamps of one start only grow');
      if (markTs - this.#markersRemovedTs > MARKERS_INTERVAL) {
        await this.#keys.remove(MARKERS, MARKERS + digits(markTs));
        this.#markersRemovedTs = markTs;
      }
      return { markTs, startId };
    }
  }

  /** Returns what the records cannot show of the time since `ts`. */
  async blindSpots(ts: bigint): Promise<BlindSpot[]> {
    const [[start], stores] = await Promise.all([
      this.#keys.list(START_KEY),
      this.#pd.getAllStores({ ...this.#options, excludeTombstoneStores: true }),
    ]);
    const silent = stores.filter(({ gitHash }) => !RECORDING_STORE.test(gitHash)).map(({ id }) => id);
    const spots: BlindSpot[] = [];
    if (start === undefined) {
      spots.push({ kind: 'fork', text: 'this PD does not record whether the cluster was put back from a cold copy' });
    } else if (ts < BigInt(fromUtf8(start.value))) {
      spots.push({ kind: 'ingestion', text: 'PD has no records of the imports before it was upgraded or rebuilt' });
    }
    if (silent.length > 0)
      spots.push({ kind: 'ingestion', text: `store ${silent.join(', ')} does not record imports` });
    return spots;
  }
}

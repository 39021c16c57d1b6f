/**
 * Detects forks. If a cluster's directories are put back from a copy, it continues on a new timeline, and nothing in it
 * remembers the old one. Only a follower does: a backup, a log, a standby or a watch. PD therefore records at each start
 * which timestamps this timeline has skipped, and {@link forkOf} compares a follower's position with these records.
 *
 *                         copy
 *   old timeline   ---M1---+-------P------M2---X
 *   new timeline   ---M1---+--|                      |---------->
 *                   lastMarkTs gapStartTs            gapEndTs
 *
 * A position that the old timeline reached after the copy violates one of three rules, which no position of this
 * timeline violates:
 *
 * 1. `isInGap`: this timeline has issued no timestamp in a gap. That misses the few seconds between the copy of a running
 *    PD and the end of its timestamp window.
 * 2. `lacksMarker`: a follower that can write stores a fresh timestamp in PD, a *timeline marker*, before it publishes
 *    anything. This timeline has all of its markers, so it made none between `lastMarkTs` and `gapEndTs`.
 * 3. `startOf`: if the clock of the old timeline was ahead, its positions are after the gap. Each start of PD therefore
 *    draws an ID, and a marker names the start in which it was made.
 *
 * A recovery that can lose writes or records is a *lossy recovery*: a restart whose gap covers the whole past, because
 * the loss can be of any age. Every earlier position then violates rule 1, also for the readers of a release before
 * `SINCE.lossyRecoveries`.
 *
 *   /tessera/history/start                              since when PD records restarts, as a decimal timestamp
 *   /tessera/history/id                                 the decimal ID of the last restart
 *   /tessera/history/restarts/GAP_END-GAP_START-MARK-ID the cause of a lossy recovery, or empty
 *   /tessera/history/marks/TS                           empty; only the newest matters
 *   /tessera/history/lost                               empty; the next start of PD is a lossy recovery
 */

import { assert, EMPTY_BYTES, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { laterTs, logicalOf } from '@tessera/codec/timestamp';
import { digits, type StoredPair } from './meta-keys.ts';
import { recordsOfEarlierCopy } from './restores.ts';

export const START_KEY = PD_KEYS.historyStart;
export const START_ID_KEY = PD_KEYS.historyId;
export const RESTARTS = PD_KEYS.restarts;
export const MARKERS = PD_KEYS.timelineMarkers;
/** An embedded database restarts whenever it is opened. Each record takes about 100 bytes of PD's state. */
const RESTARTS_MAX = 1024;
/** The gap of a lossy recovery begins here. The timestamp 0 stands for the absence of a position. */
const FIRST_TS = 1n;

/**
 * With `lost-journal`, only PD's history records are lost. With every other cause, the stores may have lost
 * acknowledged writes.
 */
export type RecoveryCause = 'unsafe-recovery' | 'lost-blocks' | 'older-copy' | 'corrupt-log' | 'lost-journal';

export interface Restart {
  /** The newest marker that PD had stored before it started, or 0. */
  readonly lastMarkTs: bigint;
  /** The timestamps in `[gapStartTs, gapEndTs)` do not belong to this timeline. */
  readonly gapStartTs: bigint;
  readonly gapEndTs: bigint;
  /** A random number that identifies the time from this restart until the next one. */
  readonly startId: number;
  /** The {@link RecoveryCause} of a lossy recovery. Only PD's record has it, and a later release may write other values. */
  readonly cause?: string;
}

export interface TimelineMarker {
  readonly markTs: bigint;
  /** The ID of the last restart before the marker, or 0 if PD records none. */
  readonly startId: number;
}

/** A point in the history of a cluster, with the marker that was made when it was read, if any. */
export interface Position {
  readonly ts: bigint;
  readonly markTs?: bigint | undefined;
  readonly startId?: number | undefined;
}

/**
 * Returns the restart which shows that the position is on another timeline than the cluster that had the restarts. They
 * are sorted, and none is missing between the first one and `knownTs`.
 */
export function forkOf(restarts: readonly Restart[], position: Position, knownTs?: bigint): Restart | undefined {
  const { ts, markTs = 0n, startId } = position;
  assert(
    restarts.every(({ gapEndTs }, i) => (restarts[i - 1]?.gapEndTs ?? 0n) <= gapEndTs),
    'the restarts are sorted',
  );
  // A timestamp without a logical part stands for a time, which may be one at which the cluster was only stopped.
  const isFromOracle = logicalOf(ts) !== 0;
  const skipped = restarts.find(
    (one) => lacksMarker(one, markTs) || ((isFromOracle || isLossyRecovery(one)) && isInGap(one, ts)),
  );
  const readTs = laterTs(ts, markTs);
  if (skipped !== undefined || markTs === 0n || readTs > (knownTs ?? readTs)) return skipped;
  const start = startOf(restarts, readTs);
  return start?.startId === startId ? undefined : start;
}

/**
 * Like {@link forkOf}, for a follower that compares its data with the cluster. A PD that has lost some of its history
 * records cannot tell whether it once had the position, so that alone is no fork.
 */
export function provenForkOf(restarts: readonly Restart[], position: Position): Restart | undefined {
  const lost = restarts.findLast(hasLostRecords);
  const known = restarts.filter((one) => !hasLostRecords(one));
  if (lost === undefined) return forkOf(known, position);
  // The start in which an earlier marker was made may be among the lost records.
  const isBefore = laterTs(position.ts, position.markTs ?? 0n) < lost.gapEndTs;
  const start = { ...lost, lastMarkTs: lost.gapEndTs, gapStartTs: lost.gapEndTs };
  const all = [...known, start].sort((a, b) => Number(a.gapEndTs - b.gapEndTs));
  return forkOf(all, position, isBefore ? 0n : undefined);
}

export function isInGap({ gapStartTs, gapEndTs }: Restart, ts: bigint): boolean {
  return gapStartTs <= ts && ts < gapEndTs;
}

function lacksMarker({ lastMarkTs, gapEndTs }: Restart, markTs: bigint): boolean {
  return lastMarkTs < markTs && markTs < gapEndTs;
}

/** Returns the restart after which this timeline has issued the timestamp. */
export function startOf(restarts: readonly Restart[], ts: bigint): Restart | undefined {
  return restarts.findLast(({ gapEndTs }) => gapEndTs <= ts);
}

export function isLossyRecovery({ gapStartTs }: Restart): boolean {
  return gapStartTs === FIRST_TS;
}

export function hasLostRecords({ cause }: Restart): boolean {
  return cause === ('lost-journal' satisfies RecoveryCause);
}

const RECOVERY_TEXTS: Readonly<Record<RecoveryCause, string>> = {
  'unsafe-recovery': 'an unsafe recovery may have lost acknowledged writes',
  'lost-blocks': 'an operator accepted the loss of corrupt data',
  'older-copy': 'a store continued from an older copy of its directory',
  'corrupt-log': 'a store continued with an incomplete raft log',
  'lost-journal': 'PD lost its record of earlier range deletions and imports in a recovery',
};

/** Returns a clause that says what has happened, given that the restart has turned out to be a fork. */
export function forkText(restart: Restart): string {
  if (!isLossyRecovery(restart)) return 'the cluster was put back to an earlier state';
  return RECOVERY_TEXTS[restart.cause as RecoveryCause] ?? 'a recovery began a new timeline';
}

/** Returns the name of a restart's key or file. Names sort by `gapEndTs`. */
export function restartName({ lastMarkTs, gapStartTs, gapEndTs, startId }: Restart): string {
  assert(gapStartTs <= gapEndTs, 'the gap of a restart does not end before it starts');
  assert(Number.isSafeInteger(startId) && startId >= 0, 'the ID of a start can be parsed from its name');
  return [...[gapEndTs, gapStartTs, lastMarkTs].map(digits), startId].join('-');
}

/** Parses the end of a key or a path. */
export function restartOfName(name: string): Restart | undefined {
  const [, end, start = '', marker = '', startId] = /(\d{20})-(\d{20})-(\d{20})-(\d+)$/.exec(name) ?? [];
  if (end === undefined || start > end) return undefined;
  return { lastMarkTs: BigInt(marker), gapStartTs: BigInt(start), gapEndTs: BigInt(end), startId: Number(startId) };
}

/** Skips the names that are not those of restarts. */
export function restartsOfNames(names: readonly string[]): Restart[] {
  return names.flatMap((name) => restartOfName(name) ?? []);
}

/** An undefined value deletes the key. */
export interface KeyWrite {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

/**
 * Returns the writes that begin a new timeline at `ts`. They must be applied atomically, before any other restart that
 * has a later timestamp, and before the cluster serves the state that results from the loss.
 */
export function recordOfLossyRecovery(cause: RecoveryCause, ts: bigint, startId: number): StoredPair[] {
  assert(ts > FIRST_TS, 'a lossy recovery has a past to leave behind');
  return [
    {
      key: RESTARTS + restartName({ lastMarkTs: 0n, gapStartTs: FIRST_TS, gapEndTs: ts, startId }),
      value: utf8(cause),
    },
    { key: START_ID_KEY, value: utf8(`${startId}`) },
    // This marker stands for those that PD may have lost, which later restarts must not lack.
    { key: MARKERS + digits(ts), value: EMPTY_BYTES },
  ];
}

/**
 * Returns the writes with which a new PD leader records its start. They must be durable before it issues a timestamp.
 * `limitTs` is the end of the previous timestamp window, or 0 in a new cluster, and `firstTs` begins the new one.
 */
export function recordOfRestart(
  list: (prefix: string) => readonly StoredPair[],
  limitTs: bigint,
  firstTs: bigint,
  startId: number,
): KeyWrite[] {
  const writes: KeyWrite[] = [];
  if (list(START_KEY).length === 0)
    writes.push({ key: START_KEY, value: utf8(`${limitTs}`) }, ...recordsOfEarlierCopy(list));
  for (const { key } of list(RESTARTS).slice(0, 1 - RESTARTS_MAX)) writes.push({ key, value: undefined });
  const gapEndTs = laterTs(limitTs, firstTs);
  if (list(PD_KEYS.historyLost).length > 0) {
    const handled = { key: PD_KEYS.historyLost, value: undefined };
    return [...writes, handled, ...recordOfLossyRecovery('lost-journal', gapEndTs, startId)];
  }
  const lastMarkTs = BigInt(/\d{20}$/.exec(list(MARKERS).at(-1)?.key ?? '')?.[0] ?? 0);
  // The first start has skipped nothing. It is recorded for its ID.
  const restart = { lastMarkTs, gapStartTs: limitTs === 0n ? firstTs : limitTs, gapEndTs, startId };
  return [
    ...writes,
    { key: RESTARTS + restartName(restart), value: EMPTY_BYTES },
    { key: START_ID_KEY, value: utf8(`${startId}`) },
  ];
}

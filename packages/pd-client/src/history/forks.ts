/**
 * Detects forks. If a cluster's directories are put back from a copy, it continues on a new timeline, and nothing in it
 * remembers the old one. Only a follower does: a backup, a log, a standby or a watch. PD therefore records at each start
 * which timestamps this timeline has skipped, and a follower whose position lies among them is on another timeline.
 *
 *                         copy
 *   old timeline   ---M1---+-------P------M2---X
 *   new timeline   ---M1---+--|                      |---------->
 *                     markedTs  ts                   endTs
 *
 * A PD that was not shut down knows only the end of its timestamp window (`ts`), which is up to a few seconds after the
 * copy. A follower that can write closes that gap with a mark: a fresh timestamp that it stores in PD before it
 * publishes anything. A mark after `markedTs` that this timeline never stored is proof of a fork, however short.
 *
 * The old timeline may have passed `endTs`, because its clock was ahead. Both have then issued the same timestamps. Each
 * start of PD therefore draws an ID, and a mark names the start in which it was made.
 *
 *   /tessera/history/start                              since when PD records restarts, as a decimal timestamp
 *   /tessera/history/id                                 the decimal ID of the last restart
 *   /tessera/history/restarts/END_TS-TS-MARKED_TS-ID    empty
 *   /tessera/history/marks/TS                           empty; only the newest matters
 */

import { EMPTY_BYTES, utf8 } from '@tessera/base';
import { PD_KEYS } from '@tessera/codec';
import { laterTs, logicalOf } from '@tessera/codec/timestamp';
import { digits, type StoredPair } from './meta-keys.ts';
import { recordsOfEarlierCopy } from './restores.ts';

export const START_KEY = PD_KEYS.historyStart;
export const START_ID_KEY = PD_KEYS.historyId;
export const RESTARTS = PD_KEYS.restarts;
export const MARKS = PD_KEYS.marks;
/** An embedded database restarts whenever it is opened. Each record takes about 100 bytes of PD's state. */
const RESTARTS_MAX = 1024;

/** See `tesserapb.Restart` for the meaning of the fields. */
export interface Restart {
  readonly markedTs: bigint;
  readonly ts: bigint;
  readonly endTs: bigint;
  readonly startId: number;
}

export interface Mark {
  readonly markTs: bigint;
  /** The ID of the last restart before the mark, or 0 if PD records none. */
  readonly startId: number;
}

/** A point in the history of a cluster, with the mark that was made when it was read, if any. */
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
  // A timestamp without a logical part stands for a time, which may be one at which the cluster was stopped.
  const isSkipped = (one: Restart): boolean =>
    (one.markedTs < markTs && markTs < one.endTs) || (logicalOf(ts) !== 0 && isForeignTs(one, ts));
  const skipped = restarts.find(isSkipped);
  const readTs = laterTs(ts, markTs);
  if (skipped !== undefined || markTs === 0n || readTs > (knownTs ?? readTs)) return skipped;
  const start = restarts.findLast(({ endTs }) => endTs <= readTs);
  return start?.startId === startId ? undefined : start;
}

/** Whether the restart shows that a timestamp from the oracle was issued on another timeline. */
export function isForeignTs(restart: Restart, ts: bigint): boolean {
  return restart.ts <= ts && ts < restart.endTs;
}

/** Returns the name of a restart's key or file. Names sort by `endTs`. */
export function restartName({ markedTs, ts, endTs, startId }: Restart): string {
  return [...[endTs, ts, markedTs].map(digits), startId].join('-');
}

/** Parses the end of a key or a path. */
export function restartOfName(name: string): Restart | undefined {
  const [, endTs, ts = '', markedTs = '', startId] = /(\d{20})-(\d{20})-(\d{20})-(\d+)$/.exec(name) ?? [];
  if (endTs === undefined) return undefined;
  return { markedTs: BigInt(markedTs), ts: BigInt(ts), endTs: BigInt(endTs), startId: Number(startId) };
}

/** An undefined value deletes the key. */
export interface KeyWrite {
  readonly key: string;
  readonly value: Uint8Array | undefined;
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
  const markedTs = BigInt(/\d{20}$/.exec(list(MARKS).at(-1)?.key ?? '')?.[0] ?? 0);
  // The first start has skipped nothing. It is recorded for its ID.
  const restart = { markedTs, ts: limitTs === 0n ? firstTs : limitTs, endTs: laterTs(limitTs, firstTs), startId };
  const obsolete = list(RESTARTS).slice(0, 1 - RESTARTS_MAX);
  return [
    ...writes,
    ...obsolete.map(({ key }) => ({ key, value: undefined })),
    { key: RESTARTS + restartName(restart), value: EMPTY_BYTES },
    { key: START_ID_KEY, value: utf8(`${startId}`) },
  ];
}

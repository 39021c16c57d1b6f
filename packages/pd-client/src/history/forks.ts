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
 *   /tessera/history/start                           since when PD records restarts, as a decimal timestamp
 *   /tessera/history/restarts/END_TS-TS-MARKED_TS    empty
 *   /tessera/history/marks/TS                        empty; only the newest matters
 */
import { EMPTY_BYTES, utf8 } from '@tessera/base';
import { laterTs } from '@tessera/codec/timestamp';
import { digits, type StoredPair } from './meta-keys.ts';
import { recordsOfEarlierCopy } from './restores.ts';

export const START_KEY = '/tessera/history/start';
export const RESTARTS = '/tessera/history/restarts/';
export const MARKS = '/tessera/history/marks/';
/** An embedded database restarts whenever it is opened. Each record takes about 100 bytes of PD's state. */
const RESTARTS_MAX = 1024;

/** See `tesserapb.Restart` for the meaning of the fields. */
export interface Restart {
  readonly markedTs: bigint;
  readonly ts: bigint;
  readonly endTs: bigint;
}

/** Whether the restart shows that the mark was made on another timeline. 0 stands for no mark. */
export function isLostMark({ markedTs, endTs }: Restart, markTs: bigint): boolean {
  return markedTs < markTs && markTs < endTs;
}

/** Whether the restart shows that a timestamp from the oracle was issued on another timeline. */
export function isForeignTs(restart: Restart, ts: bigint): boolean {
  return restart.ts <= ts && ts < restart.endTs;
}

/** Returns the name of a restart's key or file. Names sort by `endTs`. */
export function restartName({ markedTs, ts, endTs }: Restart): string {
  return [endTs, ts, markedTs].map(digits).join('-');
}

/** Parses the end of a key or a path. */
export function restartOfName(name: string): Restart | undefined {
  const [, endTs, ts = '', markedTs = ''] = /(\d{20})-(\d{20})-(\d{20})$/.exec(name) ?? [];
  return endTs === undefined ? undefined : { markedTs: BigInt(markedTs), ts: BigInt(ts), endTs: BigInt(endTs) };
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
): KeyWrite[] {
  const writes: KeyWrite[] = [];
  if (list(START_KEY).length === 0)
    writes.push({ key: START_KEY, value: utf8(`${limitTs}`) }, ...recordsOfEarlierCopy(list));
  if (limitTs === 0n) return writes;
  const markedTs = BigInt(/\d{20}$/.exec(list(MARKS).at(-1)?.key ?? '')?.[0] ?? 0);
  const restart = { markedTs, ts: limitTs, endTs: laterTs(limitTs, firstTs) };
  const key = RESTARTS + restartName(restart);
  const obsolete = list(RESTARTS).slice(0, 1 - RESTARTS_MAX);
  return [...writes, ...obsolete.map((one) => ({ key: one.key, value: undefined })), { key, value: EMPTY_BYTES }];
}

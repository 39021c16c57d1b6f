/** The GC safe points of a cluster, and the rule for which of them applies to a key. */

import { RAW_KEY_BYTE, TXN_KEY_BYTE } from './api-v2.ts';
import { earlierTs, laterTs } from './timestamp.ts';

export interface GcSafePoints {
  /** The cluster's safe point, which applies to every key outside `keyspaces`. */
  readonly safePoint: bigint;
  /** The safe points of the keyspaces that have their own, by keyspace ID. They may be lower or higher. */
  readonly keyspaces?: ReadonlyMap<number, bigint> | undefined;
}

/** Returns the keyspace ID of the plain or encoded API V2 key at `offset`, or -1 for a key of API V1. */
// HOT
export function keyspaceIdAt(bytes: Uint8Array, offset: number): number {
  if (bytes[offset] !== RAW_KEY_BYTE && bytes[offset] !== TXN_KEY_BYTE) return -1;
  return ((bytes[offset + 1] ?? 0) << 16) | ((bytes[offset + 2] ?? 0) << 8) | (bytes[offset + 3] ?? 0);
}

export function safePointOf({ safePoint, keyspaces }: GcSafePoints, keyspaceId: number): bigint {
  return keyspaces?.get(keyspaceId) ?? safePoint;
}

export function lowestSafePoint({ safePoint, keyspaces }: GcSafePoints): bigint {
  return [...(keyspaces?.values() ?? [])].reduce(earlierTs, safePoint);
}

export function highestSafePoint({ safePoint, keyspaces }: GcSafePoints): bigint {
  return [...(keyspaces?.values() ?? [])].reduce(laterTs, safePoint);
}

/** Whether `next` allows the removal of any version that `known` does not. */
export function hasAdvanced(known: GcSafePoints, next: GcSafePoints): boolean {
  const ids = [-1, ...(known.keyspaces?.keys() ?? []), ...(next.keyspaces?.keys() ?? [])];
  return ids.some((id) => safePointOf(next, id) > safePointOf(known, id));
}

/** Returns the later of both safe points for every key. */
export function laterSafePoints(known: GcSafePoints, next: GcSafePoints): GcSafePoints {
  // A keyspace that `known` lacks was created since, so the cluster's safe point has never applied to it.
  const keyspaces = new Map(next.keyspaces);
  // If `next` lacks a keyspace, it is either older than the keyspace, or from a PD that applies the cluster's safe point.
  const unlisted = next.safePoint > known.safePoint ? next.safePoint : 0n;
  for (const [id, ts] of known.keyspaces ?? []) keyspaces.set(id, laterTs(ts, keyspaces.get(id) ?? unlisted));
  return { safePoint: laterTs(known.safePoint, next.safePoint), keyspaces };
}

/** Returns the cluster's safe point, followed by `,{id}:{safe point}` for each keyspace. All numbers are decimal. */
export function formatSafePoints({ safePoint, keyspaces }: GcSafePoints): string {
  const own = [...(keyspaces ?? [])].sort(([a], [b]) => a - b);
  return [safePoint, ...own.map(([id, ts]) => `${id}:${ts}`)].join(',');
}

/** Returns undefined unless the string has the form of {@link formatSafePoints}. */
export function parseSafePoints(text: string): GcSafePoints | undefined {
  const [first = '', ...rest] = text.split(',');
  if (!/^\d{1,20}$/.test(first)) return undefined;
  const keyspaces = new Map<number, bigint>();
  for (const entry of rest) {
    const [, id, ts] = /^(\d{1,8}):(\d{1,20})$/.exec(entry) ?? [];
    if (ts === undefined) return undefined;
    keyspaces.set(Number(id), BigInt(ts));
  }
  return { safePoint: BigInt(first), keyspaces };
}

/** The IDs of the GC barriers and service safe points with which clients protect their work in progress begin with this. */
export const CLIENT_HOLD_PREFIX = 'tessera-client-';
/** The hold of a client that has crashed expires after this time. It outlasts a restart of PD. */
export const CLIENT_HOLD_TTL_SECONDS = 600n;
/** The IDs of the barriers that keep the tokens of watches valid while an embedded database is idle begin with this. */
export const IDLE_WATCH_HOLD_PREFIX = 'tessera-watch-idle-';

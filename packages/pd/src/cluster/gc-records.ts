/**
 * The stored records of {@link Gc}: barriers in the format of TiKV PD's service safe points, and the transaction
 * timestamps that TiDB servers report.
 */

import { fromUtf8, latin1 } from '@tessera/base';
import { CLIENT_HOLD_PREFIX, IDLE_WATCH_HOLD_PREFIX } from '@tessera/codec';

export interface Barrier {
  readonly id: string;
  readonly ts: bigint;
  /** In Unix seconds. Undefined means that the barrier never expires. */
  readonly expiresAt: number | undefined;
}

/** The service ID under which the old API exposes the txn safe point. */
export const GC_WORKER = 'gc_worker';
/** The protocol's value for "never expires". */
export const FOREVER = 2n ** 63n - 1n;

/** Whether a barrier protects the work in progress of a client. Every user may set such a barrier, so PD limits it. */
export function isClientHold(id: string): boolean {
  return id.startsWith(CLIENT_HOLD_PREFIX);
}

/** The ID that the barrier of idle watches gets when its TTL begins. */
export const WATCH_HOLD_PREFIX = 'tessera-watch-';

export function isIdleWatchHold(id: string): boolean {
  return id.startsWith(IDLE_WATCH_HOLD_PREFIX);
}

/** Formats a barrier as TiKV PD's JSON. It is built manually because JSON.stringify cannot write 64-bit integers. */
export function formatBarrier(id: string, ts: bigint, expiresAt: number | undefined): string {
  const expiry = expiresAt === undefined ? FOREVER.toString() : expiresAt.toString();
  return `{"service_id":${JSON.stringify(id)},"expired_at":${expiry},"safe_point":${ts}}`;
}

export function parseBarrier(bytes: Uint8Array): Barrier | undefined {
  const text = fromUtf8(bytes);
  const id = /"service_id":("(?:[^"\\]|\\.)*")/.exec(text)?.[1];
  const expiry = /"expired_at":(\d{1,20})\b/.exec(text)?.[1];
  const ts = /"safe_point":(\d{1,20})\b/.exec(text)?.[1];
  if (id === undefined || expiry === undefined || ts === undefined) return undefined;
  const seconds = BigInt(expiry);
  return {
    id: JSON.parse(id) as string,
    ts: BigInt(ts),
    expiresAt: seconds > BigInt(Number.MAX_SAFE_INTEGER) ? undefined : Number(seconds),
  };
}

/** Formats the GC safe point of one keyspace as TiKV PD stores it. */
export function formatGcSafePoint(keyspaceId: number, safePoint: bigint): string {
  return `{"keyspace_id":${keyspaceId},"safe_point":${safePoint}}`;
}

export function parseGcSafePoint(bytes: Uint8Array): { keyspaceId: number; safePoint: bigint } | undefined {
  const [, keyspaceId, safePoint] = /^\{"keyspace_id":(\d{1,10}),"safe_point":(\d{1,20})\}$/.exec(latin1(bytes)) ?? [];
  if (keyspaceId === undefined || safePoint === undefined) return undefined;
  return { keyspaceId: Number(keyspaceId), safePoint: BigInt(safePoint) };
}

/** Returns undefined if the bytes are absent or are not a 64-bit decimal number. */
export function readDecimal(bytes: Uint8Array | undefined): bigint | undefined {
  const digits = bytes === undefined ? '' : latin1(bytes);
  if (!/^\d{1,20}$/.test(digits)) return undefined;
  const value = BigInt(digits);
  return value < 2n ** 64n ? value : undefined;
}

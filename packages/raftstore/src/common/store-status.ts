/**
 * The part of a liveness heartbeat that tells other stores whether its sender can take leaders. It travels in
 * `end_key`:
 *
 *   disk condition (1) | flags (1) | disk delay in ms (u32, little-endian)
 *   flags: 1 = stopping, 2 = the raft log is stalled, 4 = the receiver should not stop yet
 */
import type { DiskCondition } from '@tessera/env';

export interface StoreStatus {
  readonly condition: DiskCondition;
  readonly isStopping: boolean;
  readonly isLogStalled: boolean;
  /** The receiver is stopping, but the sender's leaders still need it (`planned-stops.ts`). */
  readonly needsReceiver: boolean;
  /** See `DiskHealth.delayMs`. Undefined if the store does not announce it. */
  readonly delayMs: number | undefined;
}

export const UNANNOUNCED: StoreStatus = {
  condition: 'healthy',
  isStopping: false,
  isLogStalled: false,
  needsReceiver: false,
  delayMs: undefined,
};

/** In the order of their codes. */
const CONDITIONS: readonly DiskCondition[] = ['healthy', 'slow', 'stalled'];
const STATUS_BYTES = 6;
const STOPPING = 1;
const LOG_STALLED = 2;
const NEEDS_RECEIVER = 4;

export function encodeStatus({
  condition,
  isStopping,
  isLogStalled,
  needsReceiver,
  delayMs = 0,
}: StoreStatus): Uint8Array {
  const flags = (isStopping ? STOPPING : 0) | (isLogStalled ? LOG_STALLED : 0) | (needsReceiver ? NEEDS_RECEIVER : 0);
  const delay = Math.min(delayMs, 0xffff_ffff);
  return Uint8Array.of(CONDITIONS.indexOf(condition), flags, delay, delay >>> 8, delay >>> 16, delay >>> 24);
}

export function decodeStatus(bytes: Uint8Array): StoreStatus {
  if (bytes.length < STATUS_BYTES) return UNANNOUNCED;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return {
    condition: CONDITIONS[view.getUint8(0)] ?? 'healthy',
    isStopping: (view.getUint8(1) & STOPPING) !== 0,
    isLogStalled: (view.getUint8(1) & LOG_STALLED) !== 0,
    needsReceiver: (view.getUint8(1) & NEEDS_RECEIVER) !== 0,
    delayMs: view.getUint32(2, true),
  };
}

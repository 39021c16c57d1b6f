/** The mutations that a transaction prewrites, and the TTLs of their locks. */
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { Measure } from '../routing/fan-out.ts';
import type { BufferedWrite, WriteBuffer } from './write-buffer.ts';

const { Op } = kvrpcpb;

export interface Mutation {
  readonly op: kvrpcpb.Op;
  /** The store key. */
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  readonly isLocked: boolean;
  /** The for-update timestamp that the key's pessimistic lock must have, or 0 for any. */
  readonly lockedAt: bigint;
}

export const MUTATION: Measure<Mutation> = {
  key: ({ key }) => key,
  sizeBytes: ({ key, value }) => key.length + (value?.length ?? 0),
};

/**
 * Returns the mutations in key order. `locks` has the keys that must not change before the commit, as latin1 strings.
 */
export function mutationsOf(buffer: WriteBuffer, locks: ReadonlyMap<string, HeldLock>): Mutation[] {
  let names = buffer.names();
  if (locks.size > 0) names = [...new Set([...names, ...locks.keys()])].sort();
  return names.map((name) => {
    const write = buffer.named(name);
    const lock = locks.size === 0 ? undefined : locks.get(name);
    const isLocked = lock?.isHeld === true;
    const { key } = write ?? (lock as HeldLock);
    return { op: opOf(write, lock), key, value: write?.value, isLocked, lockedAt: isLocked ? lock.lockedAt : 0n };
  });
}

function opOf(write: BufferedWrite | undefined, lock: HeldLock | undefined): kvrpcpb.Op {
  if (write === undefined) return lock?.isShared === true ? Op.SharedLock : Op.Lock;
  if (write.value !== undefined) return write.mustBeNew ? Op.Insert : Op.Put;
  // A key that was inserted and then deleted needs no write, but the commit must still check that it did not exist.
  return write.mustBeNew ? Op.CheckNotExists : Op.Del;
}

/** A key that the transaction has locked or, in an optimistic transaction, will lock when it commits. */
export interface HeldLock {
  readonly key: Uint8Array;
  /** Whether the store holds a pessimistic lock for the key. */
  readonly isHeld: boolean;
  /** The for-update timestamp of that lock, or 0 if it is not checked. */
  readonly lockedAt: bigint;
  /** Whether other transactions may hold the lock too. A shared key is not written. */
  readonly isShared: boolean;
}

/** Whether prewriting this mutation creates a lock. */
export function leavesLock({ op }: Mutation): boolean {
  return op !== Op.CheckNotExists;
}

// The TTLs match client-go's (`txnkv/transaction/2pc.go`), so that both clients wait equally long for each other.

/** The TTL of locks that heartbeats renew. */
export const MANAGED_TTL_MS = 20_000;
export const SHORTEST_TTL_MS = 3000;
const TTL_MS_PER_ROOT_MIB = 6000;
const MIB = 1024 * 1024;
/** Transactions of at least this size start with the TTL that heartbeats maintain. */
export const RENEWED_FROM_BYTES = MIB;

/** Returns the TTL of optimistic locks. It counts from the start timestamp, and covers the rest of the commit. */
export function lockTtlMs(ageMs: number, sizeBytes: number): number {
  const bySize = sizeBytes >= RENEWED_FROM_BYTES ? MANAGED_TTL_MS : TTL_MS_PER_ROOT_MIB * Math.sqrt(sizeBytes / MIB);
  const ttlMs = Math.min(MANAGED_TTL_MS, Math.max(SHORTEST_TTL_MS, Math.ceil(bySize)));
  return ageMs + ttlMs;
}

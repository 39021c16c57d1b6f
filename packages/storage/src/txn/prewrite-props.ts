/** The per-transaction and per-key parameters of a prewrite. */
import type { LockKind } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { fail, type MvccFailure } from '../mvcc/mvcc-error.ts';

/** The commit protocol. A request may fall back to `twoPhase` between two keys. */
export type CommitKind = 'twoPhase' | 'async' | 'onePc';

export interface PrewriteProps {
  readonly startTs: bigint;
  /** The primary key as a user key, not encoded. */
  readonly primary: Uint8Array;
  readonly pessimistic: boolean;
  /** 0 in optimistic transactions. */
  readonly forUpdateTs: bigint;
  /** The caller guarantees that there is no newer data. For optimistic transactions only. */
  readonly skipConstraintCheck: boolean;
  readonly lockTtlMs: number;
  readonly txnSize: number;
  readonly minCommitTs: bigint;
  /** 0 means no limit. */
  readonly maxCommitTs: bigint;
  readonly assertionLevel: kvrpcpb.AssertionLevel;
  readonly txnSource: number;
  readonly isRetry: boolean;
  /** Positive for pipelined DML. */
  readonly generation: number;
}

export interface PrewriteKey {
  readonly mutation: kvrpcpb.Mutation;
  /** Data key of the mutation. */
  readonly key: Uint8Array;
  readonly pessimisticAction: kvrpcpb.PrewriteRequest_PessimisticAction;
  readonly expectedForUpdateTs: bigint | undefined;
  /** Set for async commit. The primary key lists the secondary user keys, and all other keys have an empty list. */
  readonly secondaries: readonly Uint8Array[] | undefined;
  readonly commitKind: CommitKind;
}

/**
 * Rejects the modes that shared locks do not support. A computed commit timestamp could collide with another holder's
 * record on the same key.
 */
export function refusalOfShared(generation: number, commitKind: CommitKind): MvccFailure | undefined {
  if (generation > 0) {
    const text = `shared lock prewrite does not support non-zero generation, generation: ${generation}`;
    return fail({ kind: 'Other', text });
  }
  if (commitKind === 'twoPhase') return undefined;
  const text =
    commitKind === 'onePc'
      ? 'shared lock prewrite is incompatible with one-phase commit'
      : 'shared lock prewrite cannot use async-commit, falling back to 2PC';
  return fail({ kind: 'Other', text });
}

/** Returns undefined for a mutation that is only checked and writes nothing. */
export function lockKindOf(op: kvrpcpb.Op): LockKind | undefined | MvccFailure {
  switch (op) {
    case kvrpcpb.Op.Put:
    case kvrpcpb.Op.Insert:
      return 'put';
    case kvrpcpb.Op.Del:
      return 'delete';
    case kvrpcpb.Op.Lock:
    case kvrpcpb.Op.SharedLock:
      return 'lock';
    case kvrpcpb.Op.CheckNotExists:
      return undefined;
    default:
      return fail({ kind: 'Other', text: `mismatch Op in prewrite mutations: ${op}` });
  }
}

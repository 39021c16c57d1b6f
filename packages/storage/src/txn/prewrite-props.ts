/** What prewrite is told: of its transaction, and of each key. */
import type { LockKind } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { fail, type MvccFailure } from '../mvcc/mvcc-error.ts';

/** How a transaction means to commit; a request may fall back to `twoPhase` between keys. */
export type CommitKind = 'twoPhase' | 'async' | 'onePc';

export interface PrewriteProps {
  readonly startTs: bigint;
  /** Raw key. */
  readonly primary: Uint8Array;
  readonly pessimistic: boolean;
  /** 0 in optimistic transactions. */
  readonly forUpdateTs: bigint;
  /** The caller vouches that there is no newer data; optimistic only. */
  readonly skipConstraintCheck: boolean;
  readonly lockTtlMs: number;
  readonly txnSize: number;
  readonly minCommitTs: bigint;
  /** 0: no limit. */
  readonly maxCommitTs: bigint;
  readonly assertionLevel: kvrpcpb.AssertionLevel;
  readonly txnSource: number;
  readonly isRetry: boolean;
  /** Above 0: pipelined DML. */
  readonly generation: number;
}

export interface PrewriteKey {
  readonly mutation: kvrpcpb.Mutation;
  /** Data key of the mutation. */
  readonly key: Uint8Array;
  readonly pessimisticAction: kvrpcpb.PrewriteRequest_PessimisticAction;
  readonly expectedForUpdateTs: bigint | undefined;
  /** Set in async commit: raw keys, empty except for the primary. */
  readonly secondaries: readonly Uint8Array[] | undefined;
  readonly commitKind: CommitKind;
}

/** What a shared key cannot do: a commit timestamp that is computed could be that of another holder's record on the same key. */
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

/** Undefined: nothing is written, only checked. */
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

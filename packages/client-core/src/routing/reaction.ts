/**
 * Decides how to handle a region error, as one pure function. It follows `onRegionError` in client-go's
 * `internal/locate/region_request.go`.
 *
 * Only the error field that is set matters, and an error with just a `message` is classified as 'Other'. A reaction
 * affects three things: the cached region, the cached store, and the backoff before the next attempt.
 */
import { PERMISSION_DENIED, RANGE_FENCED, REQUEST_FAILED } from '@tessera/codec/error-texts';
import type { BackoffPolicy } from '@tessera/env';
import type * as errorpb from '@tessera/proto/errorpb';
import type * as metapb from '@tessera/proto/metapb';

/**
 * Backoff policies, with client-go's values. Each call counts attempts per class, so a busy store does not lengthen the
 * backoff after a split.
 */
export const BACKOFF = {
  /** The first leader switch has no backoff (see RetryBudget). Later ones do, in case replicas name each other as leader. */
  updateLeader: { baseMs: 1, capMs: 100, jitter: 'equal' },
  regionMiss: { baseMs: 2, capMs: 500, jitter: 'none' },
  regionScheduling: { baseMs: 2, capMs: 500, jitter: 'none' },
  staleCommand: { baseMs: 2, capMs: 1000, jitter: 'none' },
  maxTsNotSynced: { baseMs: 2, capMs: 500, jitter: 'none' },
  regionNotInitialized: { baseMs: 2, capMs: 1000, jitter: 'none' },
  tikvRpc: { baseMs: 100, capMs: 2000, jitter: 'equal' },
  recoveryInProgress: { baseMs: 100, capMs: 10_000, jitter: 'equal' },
  /** A writer encountered the lock of another transaction. */
  txnLock: { baseMs: 10, capMs: 3000, jitter: 'equal' },
  /** A reader encountered the lock of another transaction, and has tried to push its commit timestamp. */
  txnLockFast: { baseMs: 2, capMs: 3000, jitter: 'equal' },
  /** A lock was resolved. The first retry has no backoff (see RetryBudget). Later ones do, in case locks keep appearing. */
  txnLockGone: { baseMs: 2, capMs: 500, jitter: 'equal' },
  /** A range command has fenced the keys. A long wait has longer pauses (see RetryBudget). */
  rangeFenced: { baseMs: 2, capMs: 500, jitter: 'equal' },
  /** A secondary lock exists, but the primary lock of its transaction does not exist yet. */
  txnNotFound: { baseMs: 2, capMs: 500, jitter: 'none' },
  pdRpc: { baseMs: 500, capMs: 3000, jitter: 'equal' },
  diskFull: { baseMs: 500, capMs: 5000, jitter: 'none' },
  isWitness: { baseMs: 1000, capMs: 10_000, jitter: 'equal' },
  serverBusy: { baseMs: 2000, capMs: 10_000, jitter: 'equal' },
} as const satisfies Readonly<Record<string, BackoffPolicy>>;

export type BackoffClass = keyof typeof BACKOFF;

export type RegionAction =
  /** The cached region is correct. */
  | { readonly kind: 'keep' }
  /** Evicts the region, so that the next attempt queries PD. */
  | { readonly kind: 'invalidate' }
  /** Switches to another leader, or evicts the region if that peer is not one of its replicas. */
  | { readonly kind: 'switch-leader'; readonly leader: metapb.Peer }
  /** Replaces the region with these regions, or evicts it if the list is empty. */
  | { readonly kind: 'replace'; readonly regions: readonly metapb.Region[] }
  /**
   * Tries another replica, and reloads the region in the background because all cached replicas may have been replaced.
   * The cached region stays in use meanwhile, so that a failover does not depend on PD.
   */
  | { readonly kind: 'next-peer' };

export interface Reaction {
  /** The name of the error, as in errorpb. */
  readonly reason: string;
  readonly region: RegionAction;
  /** The backoff before the next attempt. If absent, the call is retried immediately. */
  readonly backoff?: BackoffClass;
  /** The backoff that the store requested. It is used if it is longer than that of the class. */
  readonly pauseMs?: number;
  /** The store's address must be looked up in PD again. */
  readonly resolveStore?: true;
  /** The call fails with the message and is not retried. */
  readonly fatal?: true;
  /** The command may have been proposed, so a non-idempotent write has an unknown outcome. */
  readonly maybeApplied?: true;
}

const KEEP: RegionAction = { kind: 'keep' };
const INVALIDATE: RegionAction = { kind: 'invalidate' };
const NEXT_PEER: RegionAction = { kind: 'next-peer' };

export function reactTo(error: errorpb.Error): Reaction {
  if (error.notLeader !== undefined) return notLeader(error.notLeader.leader);
  if (error.epochNotMatch !== undefined) {
    const regions = error.epochNotMatch.currentRegions;
    return { reason: 'EpochNotMatch', region: { kind: 'replace', regions }, backoff: 'regionMiss' };
  }
  if (error.serverIsBusy !== undefined) return serverIsBusy(error.serverIsBusy);
  if (error.regionNotFound !== undefined) return miss('RegionNotFound');
  if (error.keyNotInRegion !== undefined) return miss('KeyNotInRegion');
  if (error.mismatchPeerId !== undefined) return miss('MismatchPeerId');
  if (error.storeNotMatch !== undefined) {
    return { reason: 'StoreNotMatch', region: INVALIDATE, backoff: 'regionMiss', resolveStore: true };
  }
  if (error.staleCommand !== undefined) {
    return { reason: 'StaleCommand', region: KEEP, backoff: 'staleCommand', maybeApplied: true };
  }
  return rareError(error);
}

function rareError(error: errorpb.Error): Reaction {
  if (error.maxTimestampNotSynced !== undefined) return keep('MaxTimestampNotSynced', 'maxTsNotSynced');
  if (error.readIndexNotReady !== undefined)
    return keep('ReadIndexNotReady', RANGE_FENCED.isIn(error.message) ? 'rangeFenced' : 'regionScheduling');
  if (error.proposalInMergingMode !== undefined) return keep('ProposalInMergingMode', 'regionScheduling');
  if (error.regionNotInitialized !== undefined) return keep('RegionNotInitialized', 'regionNotInitialized');
  if (error.recoveryInProgress !== undefined) return keep('RecoveryInProgress', 'recoveryInProgress');
  if (error.diskFull !== undefined) return keep('DiskFull', 'diskFull');
  if (error.isWitness !== undefined) return { reason: 'IsWitness', region: INVALIDATE, backoff: 'isWitness' };
  if (error.raftEntryTooLarge !== undefined) {
    if (REQUEST_FAILED.isIn(error.message)) return fatal('RequestFailed');
    // Scans have no error field of their own, so a store denies access with this error, which clients do not retry.
    return fatal(PERMISSION_DENIED.isIn(error.message) ? 'PermissionDenied' : 'RaftEntryTooLarge');
  }
  if (error.flashbackInProgress !== undefined) return fatal('FlashbackInProgress');
  if (error.flashbackNotPrepared !== undefined) return fatal('FlashbackNotPrepared');
  if (error.undeterminedResult !== undefined) {
    return { reason: 'UndeterminedResult', region: KEEP, backoff: 'staleCommand', maybeApplied: true };
  }
  if (error.dataIsNotReady !== undefined) return keep('DataIsNotReady', 'regionMiss');
  return { reason: 'Other', region: NEXT_PEER, backoff: 'regionScheduling' };
}

function notLeader(leader: metapb.Peer | undefined): Reaction {
  if (leader === undefined || leader.id === 0) {
    return { reason: 'NotLeader', region: NEXT_PEER, backoff: 'regionScheduling' };
  }
  return { reason: 'NotLeader', region: { kind: 'switch-leader', leader }, backoff: 'updateLeader' };
}

function serverIsBusy(busy: errorpb.ServerIsBusy): Reaction {
  const base: Reaction = { reason: 'ServerIsBusy', region: KEEP, backoff: 'serverBusy' };
  return busy.backoffMs > 0 ? { ...base, pauseMs: busy.backoffMs } : base;
}

const miss = (reason: string): Reaction => ({ reason, region: INVALIDATE, backoff: 'regionMiss' });
const keep = (reason: string, backoff: BackoffClass): Reaction => ({ reason, region: KEEP, backoff });
const fatal = (reason: string): Reaction => ({ reason, region: KEEP, fatal: true });

/**
 * Decides whether a transaction may read or write keys that have a range fence (`fence-steps.ts`).
 *
 * A lease ends by timestamps and not by a clock: a request passes only if PD has issued a timestamp after the lease. An
 * owner that gets a timestamp within its lease therefore knows that no request has passed before.
 */
import { ignoreFault, type KeyRange, overlapping, successor } from '@tessera/base';
import { earlierTs, laterTs, TS_MAX } from '@tessera/codec';
import { beforeDeletion, beforeRevertedTables } from '@tessera/codec/error-texts';
import { RangeCommand, type RangeFence, type Region } from '@tessera/proto/metapb';
import { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { describeRunning, describeUnfinished } from './fence-steps.ts';

/** A region in the term in which a request has found it. */
interface Place {
  readonly region: Region;
  readonly term: number;
}

/** Clients retry the region error after a backoff. */
export type FenceRejection = { readonly regionError: RegionError } | { readonly error: kvrpcpb.KeyErrorInit };

export class FenceGuard {
  readonly #timestamp: () => Promise<bigint>;
  /** For each list of fences, the timestamp after which none of them affects a request. */
  readonly #horizons = new WeakMap<readonly RangeFence[], bigint>();
  /** The latest timestamp that {@link now} has received. */
  #issuedTs = 0n;
  #isAsking = false;

  constructor(timestamp: () => Promise<bigint>) {
    this.#timestamp = timestamp;
  }

  /** Fetches a timestamp from PD. */
  async now(): Promise<bigint> {
    const ts = await this.#timestamp();
    this.#issuedTs = laterTs(this.#issuedTs, ts);
    return ts;
  }

  /** HOT: whether any fence of the region may affect a request at `ts`. */
  concerns({ rangeFences }: Region, ts: bigint, context: kvrpcpb.Context | undefined): boolean {
    if (rangeFences.length === 0 || context?.passesRangeFences === true) return false;
    return ts === TS_MAX || ts <= this.#horizons.getOrInsertComputed(rangeFences, horizonOf);
  }

  /** Returns why a transaction cannot prewrite these keys. It may have read them before a change, so it must begin again. */
  rejectionOfWrite(
    place: Place,
    startTs: bigint,
    keys: readonly Uint8Array[],
    ownTs = 0n,
  ): kvrpcpb.KeyErrorInit | undefined {
    const isOwn = ({ ownerTs, command }: RangeFence): boolean =>
      ownerTs === ownTs && command === RangeCommand.Transaction;
    return this.#rejectionOfCommit(place, startTs, keys.map(rangeOfKey), isOwn);
  }

  /** Returns why a serializable transaction that has read these ranges at `readTs` cannot commit. */
  rejectionOfCheck(place: Place, readTs: bigint, ranges: readonly KeyRange[]): kvrpcpb.KeyErrorInit | undefined {
    return this.#rejectionOfCommit(place, readTs, ranges, ({ sealedTs }) => sealedTs === 0n);
  }

  #rejectionOfCommit(
    place: Place,
    ts: bigint,
    ranges: readonly KeyRange[],
    mayPass: (fence: RangeFence) => boolean,
  ): kvrpcpb.KeyErrorInit | undefined {
    for (const fence of fencesOf(place, ranges)) {
      if (!mayPass(fence) && this.#isLive(fence, place, ts)) return { retryable: describeRunning(fence) };
      if (fence.unfinished !== RangeCommand.NoCommand) return { abort: describeUnfinished(fence) };
      if (ts < fence.writeFloorTs) return changedSince(ts, fence);
    }
    return undefined;
  }

  /** Returns why these ranges cannot be read at `ts`. */
  rejectionOfRead(
    place: Place,
    ts: bigint,
    ranges: readonly KeyRange[],
    context: kvrpcpb.Context | undefined,
  ): FenceRejection | undefined {
    // The requests of other clients do not show whether their timestamp is that of a running transaction.
    const readsPresent = context?.requestOrigin === kvrpcpb.RequestOrigin.RequestOriginTessera && !context.readsHistory;
    for (const fence of fencesOf(place, ranges)) {
      const waiting = this.#rejectionOfSeal(fence, place, ts);
      if (waiting !== undefined) return waiting;
      const floorTs = readsPresent ? laterTs(fence.readFloorTs, fence.restoreTs) : fence.readFloorTs;
      const describe = fence.command === RangeCommand.Flashback ? beforeRevertedTables : beforeDeletion;
      if (ts < floorTs) return { error: { abort: (ts < fence.readFloorTs ? beforeDeletion : describe)(ts, floorTs) } };
    }
    return undefined;
  }

  /**
   * Returns why a range cannot be backed up at `ts`. A backup finds deletions in the history. It must not depend on an
   * interrupted one, because the range may be that of a dropped table, which no application reads.
   */
  rejectionOfBackup(place: Place, ts: bigint, range: KeyRange): FenceRejection | undefined {
    for (const fence of fencesOf(place, [range])) {
      const waiting = this.#rejectionOfSeal(fence, place, ts);
      if (waiting !== undefined && ('regionError' in waiting || fence.unfinished !== RangeCommand.Deletion))
        return waiting;
    }
    return undefined;
  }

  /**
   * Returns why these keys cannot be locked pessimistically. A lock alone changes nothing, and its prewrite is checked, so
   * it needs no more than a read does.
   */
  rejectionOfLock(place: Place, request: kvrpcpb.PessimisticLockRequest): FenceRejection | undefined {
    const { mutations, startVersion, forUpdateTs, returnValues, checkExistence } = request;
    for (const fence of fencesOf(
      place,
      mutations.map(({ key }) => rangeOfKey(key)),
    )) {
      const waiting = this.#rejectionOfSeal(fence, place, forUpdateTs);
      if (waiting !== undefined) return waiting;
      if ((returnValues || checkExistence) && startVersion < fence.writeFloorTs)
        return { error: changedSince(startVersion, fence) };
    }
    return undefined;
  }

  /** Keeps a resolved timestamp before the versions that a flashback may still write, because it takes no locks. */
  limitResolvedTs({ rangeFences }: Region, ts: bigint): bigint {
    let limited = ts;
    for (const { command, unfinished, sealedTs, leaseTs, ownerTs } of rangeFences) {
      const mayWrite = unfinished === RangeCommand.Flashback || (command === RangeCommand.Flashback && ts <= leaseTs);
      if (mayWrite && sealedTs > 0n) limited = earlierTs(limited, ownerTs);
    }
    return limited;
  }

  #rejectionOfSeal(fence: RangeFence, place: Place, ts: bigint): FenceRejection | undefined {
    if (fence.sealedTs === 0n || ts < fence.sealedTs) return undefined;
    if (this.#isLive(fence, place, ts)) {
      const reason = describeRunning(fence);
      return { regionError: { message: reason, readIndexNotReady: { reason, regionId: place.region.id } } };
    }
    return fence.unfinished === RangeCommand.NoCommand ? undefined : { error: { abort: describeUnfinished(fence) } };
  }

  /** A rejected request asks PD for the time, so that its retry passes if the lease has ended. */
  #isLive({ leaseTs, pinnedTerm }: RangeFence, { term }: Place, ts: bigint): boolean {
    if (pinnedTerm !== 0 && pinnedTerm === term) return true;
    if (this.#issuedTs > leaseTs || (ts > leaseTs && ts !== TS_MAX) || leaseTs === 0n) return false;
    if (!this.#isAsking) {
      this.#isAsking = true;
      void this.now()
        .catch(ignoreFault)
        .finally(() => (this.#isAsking = false));
    }
    return true;
  }
}

function horizonOf(fences: readonly RangeFence[]): bigint {
  let horizon = 0n;
  for (const { unfinished, pinnedTerm, leaseTs, writeFloorTs } of fences) {
    if (unfinished !== RangeCommand.NoCommand || pinnedTerm !== 0) return TS_MAX;
    horizon = laterTs(horizon, laterTs(leaseTs, writeFloorTs));
  }
  return horizon;
}

function fencesOf({ region }: Place, ranges: readonly KeyRange[]): Set<RangeFence> {
  return new Set(ranges.flatMap((range) => overlapping(region.rangeFences, range)));
}

export function rangeOfKey(key: Uint8Array): KeyRange {
  return { startKey: key, endKey: successor(key) };
}

function changedSince(startTs: bigint, { writeFloorTs }: RangeFence): kvrpcpb.KeyErrorInit {
  const text = `a deletion, flashback, import or restore has changed the key range at ${writeFloorTs}`;
  return { retryable: `${text}, after the transaction began at ${startTs}; retry the transaction` };
}

/**
 * The range fences of a region, and the steps that change them (docs/internals/adr/0012-range-fences.md). Every replica
 * applies the steps in log order, so these functions depend only on their arguments.
 *
 *   free --Hold--> held --Seal--> sealed --Begin or Persist--> unfinished --Complete--> free, with floors
 *                    \_______________\__ Abandon, or the lease ends --> free
 *
 * An import is never unfinished, because its keys are valid in any order. Begin pins its fence until Unpin instead.
 */
import {
  clip,
  compareBytes,
  copyBytes,
  gapsOf,
  type KeyRange,
  overlapping,
  unionOf,
  widened,
  without,
} from '@tessera/base';
import { keyAtBoundary, laterTs } from '@tessera/codec';
import { FENCE_LOST, RANGE_FENCED, REQUEST_FAILED } from '@tessera/codec/error-texts';
import { RangeCommand, RangeFence, type RangeFenceStep, RangeFenceStep_Kind, type Region } from '@tessera/proto/metapb';
import type { RegionError } from '../common/raft-kv.ts';
import { flashbackInProgress } from '../common/region-errors.ts';

const { Hold, Renew, Seal, Persist, Begin, Unpin, Abandon, Complete } = RangeFenceStep_Kind;
const { NoCommand, Deletion, Flashback, Import, Transaction } = RangeCommand;

/** A region's metadata is rewritten by every step. Beyond this number, the floors of neighboring fences are combined. */
const IDLE_FENCES_MAX = 256; // DRAWN: 2, 16
/** With this many fences in use, further commands wait. */
const BUSY_FENCES_MAX = 1024;

const NAMES: Readonly<Record<number, string>> = {
  [Deletion]: 'range deletion',
  [Flashback]: 'flashback',
  [Import]: 'import',
  [RangeCommand.Restore]: 'restore',
  [Transaction]: 'transaction',
};

export function describeRunning({ command }: RangeFence): string {
  return `${RANGE_FENCED.text} by a running ${NAMES[command]}; try again when it has finished`;
}

export function describeUnfinished({ unfinished }: RangeFence): string {
  const call = unfinished === Deletion ? 'deleteRange or deleteApp' : NAMES[unfinished];
  return (
    `an interrupted ${NAMES[unfinished]} has changed only a part of this key range. Repeat the ${call} to finish it, ` +
    'or keep the keys as they are with "tessera ctl unsafe release-range"'
  );
}

/** Clients do not retry this region error, and show its message. */
function refusal(text: string): RegionError {
  return { message: `${REQUEST_FAILED.text}${text}`, raftEntryTooLarge: {} };
}

export function fenceLost(): RegionError {
  return refusal(FENCE_LOST.text);
}

/** Limits ranges of user keys to a region. One that ends at a raw key may have no transactional keys at all. */
function clipToRegion<T extends KeyRange>(ranges: readonly T[], start: Uint8Array, end: Uint8Array): T[] {
  const [startKey, endKey] = [keyAtBoundary(start), keyAtBoundary(end)];
  return end.length > 0 && endKey.length === 0 ? [] : clip(ranges, { startKey, endKey });
}

function rangesIn({ startKey, endKey }: Region, { ranges }: RangeFenceStep): KeyRange[] {
  return clipToRegion(unionOf(ranges), startKey, endKey);
}

/** Returns the fences of a region after a split or a step of a merge. The new epoch rejects pending ingestions. */
export function fencesWithin(fences: readonly RangeFence[], startKey: Uint8Array, endKey: Uint8Array): RangeFence[] {
  if (fences.length === 0) return [];
  return clipToRegion(fences, startKey, endKey).map((fence) => ({ ...fence, pinnedTerm: 0 }));
}

/** Returns an error unless the step's owner still holds all of its keys in the region. */
export function lossOfFence(region: Region, step: RangeFenceStep): RegionError | undefined {
  const own = region.rangeFences.filter(({ ownerTs, leaseTs }) => ownerTs === step.ownerTs && leaseTs > 0n);
  return without(rangesIn(region, step), own).length === 0 ? undefined : fenceLost();
}

export function takesOverFlashback({ kind, command }: RangeFenceStep): boolean {
  return kind === Hold && command === Flashback;
}

/** Returns the region's fences after a step that was proposed in `term`. */
export function fencesAfter(region: Region, step: RangeFenceStep, term: number): RangeFence[] | { error: RegionError } {
  const ranges = rangesIn(region, step).map(({ startKey, endKey }) => ({
    startKey: copyBytes(startKey),
    endKey: copyBytes(endKey),
  }));
  const before = region.rangeFences;
  const inside = ranges.flatMap((range) => clip(overlapping(before, range), range));
  const error = rejectionOf(region, inside, step, term);
  if (error !== undefined) return { error };
  const outside = before.flatMap((fence) =>
    gapsOf(fence, overlapping(ranges, fence)).map((gap) => ({ ...fence, ...gap })),
  );
  // A delayed Hold must also find the keys that its owner has abandoned without having held them.
  const isTaking = step.kind === Hold || step.kind === Abandon;
  const added = (isTaking ? without(ranges, inside) : []).map((range) => ({ ...new RangeFence(), ...range }));
  const changed = [...inside, ...added].map((fence) =>
    step.kind === Hold ? held(fence, step, region.isInFlashback) : advanced(fence, step, term),
  );
  return compacted([...outside, ...changed], step.pruneTs, term);
}

function rejectionOf(
  region: Region,
  inside: readonly RangeFence[],
  step: RangeFenceStep,
  term: number,
): RegionError | undefined {
  const { kind, ownerTs, command } = step;
  if (command === Transaction && kind !== Hold && kind !== Abandon)
    return refusal('a transaction can only hold a range');
  if (kind === Unpin || kind === Abandon || kind === Complete) return undefined;
  if (kind !== Hold) return lossOfFence(region, step);
  if (region.isInFlashback && !takesOverFlashback(step)) return flashbackInProgress(region.id, region.flashbackStartTs);
  for (const fence of inside) {
    if (fence.ownerTs === ownerTs) {
      if (fence.leaseTs === 0n) return fenceLost();
    } else if (fence.ownerTs > ownerTs || fence.leaseTs >= ownerTs || fence.pinnedTerm === term) {
      return refusal(describeRunning(fence));
    } else if (fence.unfinished !== NoCommand && (command === Import || command === Transaction))
      return refusal(describeUnfinished(fence));
  }
  const busy = region.rangeFences.filter((fence) => !isIdle(fence, ownerTs, term));
  return busy.length < BUSY_FENCES_MAX ? undefined : refusal(describeRunning(busy[0] as RangeFence));
}

function held(fence: RangeFence, { ownerTs, command, leaseTs }: RangeFenceStep, isInFlashback: boolean): RangeFence {
  if (fence.ownerTs === ownerTs) return fence;
  const taken = { ...fence, ownerTs, command, leaseTs, pinnedTerm: 0 };
  if (isInFlashback) return { ...taken, unfinished: Flashback, sealedTs: 1n };
  return fence.unfinished === NoCommand ? { ...taken, sealedTs: 0n } : taken;
}

function advanced(fence: RangeFence, step: RangeFenceStep, term: number): RangeFence {
  const { kind, ownerTs, command } = step;
  if (fence.ownerTs === 0n && kind === Abandon) return { ...fence, ownerTs, command };
  if (fence.ownerTs !== ownerTs) return fence;
  if (kind === Unpin) return { ...fence, pinnedTerm: 0 };
  if (fence.leaseTs === 0n) return fence;
  const leaseTs = laterTs(fence.leaseTs, step.leaseTs);
  switch (kind) {
    case Renew:
      return { ...fence, leaseTs };
    case Seal:
      return { ...fence, leaseTs, sealedTs: fence.sealedTs || ownerTs };
    case Persist:
      return { ...begun(fence, step), leaseTs };
    case Begin:
      return command === Import ? { ...withFloors(fence, step), pinnedTerm: term } : begun(fence, step);
    case Abandon:
      // An ingestion may still be in flight, and keeps its pin.
      return { ...fence, leaseTs: 0n };
    case Complete:
      return { ...withFloors(fence, step), leaseTs: 0n, sealedTs: 0n, unfinished: NoCommand };
    default:
      return fence;
  }
}

function begun(fence: RangeFence, step: RangeFenceStep): RangeFence {
  // A restore adds versions with old timestamps, so no earlier read is complete either.
  const sealedTs = step.command === RangeCommand.Restore ? 1n : fence.sealedTs;
  return { ...withFloors(fence, step), sealedTs, unfinished: step.isGarbage ? NoCommand : step.command };
}

function withFloors(fence: RangeFence, { command, changeTs, revertsTables }: RangeFenceStep): RangeFence {
  const readFloorTs = command === Deletion ? laterTs(fence.readFloorTs, changeTs) : fence.readFloorTs;
  const restoreTs =
    command === RangeCommand.Restore || revertsTables ? laterTs(fence.restoreTs, changeTs) : fence.restoreTs;
  return { ...fence, writeFloorTs: laterTs(fence.writeFloorTs, changeTs), readFloorTs, restoreTs };
}

/** Whether only the floors of the fence matter from `ts` on. */
function isIdle({ leaseTs, unfinished, pinnedTerm }: RangeFence, ts: bigint, term: number): boolean {
  return leaseTs < ts && unfinished === NoCommand && pinnedTerm !== term;
}

/** Sorts the fences, and bounds their number. Wider floors can only reject more requests of old transactions. */
function compacted(fences: readonly RangeFence[], pruneTs: bigint, term: number): RangeFence[] {
  const kept = fences
    .filter((fence) => !isIdle(fence, pruneTs, term) || laterTs(fence.ownerTs, fence.writeFloorTs) >= pruneTs)
    .sort((a, b) => compareBytes(a.startKey, b.startKey));
  // No command has begun after this timestamp, so an earlier lease has ended.
  const nowTs = kept.reduce((ts, { ownerTs }) => laterTs(ts, ownerTs), 0n);
  const idle = kept.filter((fence) => isIdle(fence, nowTs, term));
  if (idle.length <= IDLE_FENCES_MAX) return kept;
  const busy = kept.filter((fence) => !isIdle(fence, nowTs, term));
  const floored = idle.filter(({ writeFloorTs }) => writeFloorTs > 0n);
  const combined = without(widened(floored, Math.ceil(IDLE_FENCES_MAX / 2)), busy).flatMap((range) => {
    const parts = overlapping(floored, range);
    return parts.length === 0 ? [] : [{ ...parts.reduce(combine), ...range, leaseTs: 0n, sealedTs: 0n, pinnedTerm: 0 }];
  });
  return [...busy, ...combined].sort((a, b) => compareBytes(a.startKey, b.startKey));
}

function combine(a: RangeFence, b: RangeFence): RangeFence {
  return {
    ...a,
    ownerTs: laterTs(a.ownerTs, b.ownerTs),
    writeFloorTs: laterTs(a.writeFloorTs, b.writeFloorTs),
    readFloorTs: laterTs(a.readFloorTs, b.readFloorTs),
    restoreTs: laterTs(a.restoreTs, b.restoreTs),
  };
}

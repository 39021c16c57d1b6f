/**
 * Proposes the steps of range fences (`fence/fence-steps.ts`): those of FenceRange, and those around the change that a
 * request with `Context.range_fence` makes.
 */
import { describeError } from '@tessera/base';
import { lowestSafePoint, TS_MAX } from '@tessera/codec';
import { sleep } from '@tessera/env';
import { RangeCommand, RangeFenceStep_Kind, type RangeFenceStepInit } from '@tessera/proto/metapb';
import type { FenceRangeRequest, FenceRangeResponseInit } from '@tessera/proto/tesserapb';
import type { StorageApi } from '../common/api-check.ts';
import { EMPTY_CONTEXT } from '../common/empty-context.ts';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { serverIsBusy } from '../common/region-errors.ts';
import { fenceLost } from '../fence/fence-steps.ts';
import { apiRejection, boundsRejection } from './txn-command.ts';
import type { TxnScheduler } from './txn-scheduler.ts';

const { Hold, Begin, Unpin } = RangeFenceStep_Kind;
/** A step is rejected during a leader transfer or a membership change, which take a few round trips. */
const UNPIN_RETRY_MS = 100;
/** More than the time by which a commit timestamp can be ahead of PD (`max-ts-limit.ts`). */
const AHEAD_MS = 200;
/** An import or a restore names a few ranges. Each may become a fence in the region's metadata. */
const RANGES_MAX = 1024;

export async function fenceRange(
  scheduler: TxnScheduler,
  api: StorageApi,
  { context = EMPTY_CONTEXT, step }: FenceRangeRequest,
): Promise<FenceRangeResponseInit> {
  if (step === undefined || step.kind === Begin || step.kind === Unpin || step.ranges.length > RANGES_MAX)
    return { error: `invalid FenceRange request: it needs a client's step with at most ${RANGES_MAX} ranges` };
  let error = apiRejection('delete_range', context, api);
  // Both bounds of an import can be a byte longer than a valid key.
  const limit = step.command === RangeCommand.Deletion ? scheduler.options.maxKeySizeBytes : Number.POSITIVE_INFINITY;
  for (const range of step.ranges) error ??= boundsRejection(range, limit);
  if (error !== undefined) return { error };
  const { admissions, concurrency } = scheduler.regions.of(context.regionId);
  const regionError = await propose(scheduler, context, step);
  if (regionError !== undefined || step.kind !== Hold) return { regionError };
  // The commands of another leader were applied before the step, or will never be.
  await admissions.drain();
  // One of them may have chosen a commit timestamp that is slightly ahead of PD, and so of the command's own.
  if (concurrency.limit?.isVisible(concurrency.maxTs + 1n, 0n) === false)
    await sleep(scheduler.options.clock, AHEAD_MS);
  return {};
}

/**
 * Marks the fence of the context before its keys change. Resolves with an error unless it has been held without a gap:
 * once the mark is applied nothing can pass the fence, and a timestamp within the lease proves that nothing has.
 */
export async function beginChange(scheduler: TxnScheduler, context: kvrpcpb.Context): Promise<RegionError | undefined> {
  const { fences } = scheduler;
  const step = context.rangeFence;
  // An owner without a deadline has marked all its regions. Every write checks that it still holds them.
  if (step === undefined || step.leaseTs === TS_MAX) return undefined;
  const checkLease = async (): Promise<RegionError | undefined> => {
    const now = await fences.now().catch(describeError);
    if (typeof now === 'string') return serverIsBusy(`cannot check the fence of the key range with PD: ${now}`, 0);
    return now > step.leaseTs ? fenceLost() : undefined;
  };
  // The first check keeps a late request from marking keys that it will not change.
  return (await checkLease()) ?? (await propose(scheduler, context, { ...step, kind: Begin })) ?? (await checkLease());
}

/** Runs an ingestion under the fence of its context, if it has one. */
export async function ingestFenced(
  scheduler: TxnScheduler,
  context: kvrpcpb.Context,
  ingest: () => Promise<RegionError | undefined>,
): Promise<RegionError | undefined> {
  const step = context.rangeFence;
  if (step?.command !== RangeCommand.Import) return (await beginChange(scheduler, context)) ?? (await ingest());
  const region = scheduler.regions.of(context.regionId);
  const { term } = region;
  // One pin must not end while another ingestion relies on it.
  return await region.pins.run(async () => {
    try {
      return (await beginChange(scheduler, context)) ?? (await ingest());
    } finally {
      // Another term or range has no pin.
      const isPinned = (): boolean =>
        term !== 0 &&
        region.term === term &&
        region.region?.rangeFences.some((one) => one.pinnedTerm === term) === true;
      const unpin = (): Promise<RegionError | undefined> =>
        propose(scheduler, { ...context, regionEpoch: region.region?.regionEpoch }, { ...step, kind: Unpin });
      while (isPinned() && (await unpin()) !== undefined && !scheduler.regions.isClosed)
        await sleep(scheduler.options.clock, UNPIN_RETRY_MS);
    }
  });
}

function propose(
  { options }: TxnScheduler,
  context: kvrpcpb.Context,
  step: RangeFenceStepInit,
): Promise<RegionError | undefined> {
  const { kv, gcThreshold } = options;
  const pruneTs = lowestSafePoint(gcThreshold.safePoints);
  return new Promise((written) => {
    if (kv.stepFence === undefined) written({ message: 'range fences are not supported by this store' });
    else kv.stepFence(context, { ...step, pruneTs }, { written });
  });
}

/**
 * Commands that process a whole region in a series of latched writes: KvResolveLock and KVPessimisticRollback without
 * keys. Each step finds keys without latches and then rechecks them under latches, on a new snapshot.
 */
import { EMPTY_BYTES } from '@tessera/base';
import type { kvrpcpb } from '../common/messages.ts';
import { keyErrorOf, MvccFailure } from '../mvcc/mvcc-error.ts';
import { pessimisticLocksOf, pessimisticRollbackKey } from '../txn/cleanup.ts';
import { type LocksToResolve, locksToResolve, resolveKeys, statusesOf } from '../txn/resolve-lock.ts';
import { RegionScanner } from './region-scanner.ts';
import type { StepOutcome, TxnScheduler } from './txn-scheduler.ts';

const ALL: readonly Uint8Array[] = [EMPTY_BYTES];

export async function resolveRegion(
  scheduler: TxnScheduler,
  request: kvrpcpb.ResolveLockRequest,
  receivedMs: number,
): Promise<kvrpcpb.ResolveLockResponseInit> {
  for (const prefix of request.onlyPrefixes.length === 0 ? ALL : request.onlyPrefixes) {
    const answer = await resolvePart(scheduler, request, receivedMs, prefix);
    if (answer.regionError !== undefined || answer.error !== undefined) return answer;
  }
  return {};
}

async function resolvePart(
  scheduler: TxnScheduler,
  request: kvrpcpb.ResolveLockRequest,
  receivedMs: number,
  prefix: Uint8Array,
): Promise<kvrpcpb.ResolveLockResponseInit> {
  const statuses = statusesOf(request);
  if (statuses instanceof MvccFailure) return { error: keyErrorOf(statuses) };
  const walk = new RegionScanner(scheduler, 'resolve_lock', request.context, receivedMs, prefix);
  for (let from: Uint8Array | undefined; ;) {
    const read = await walk.read((reader, { lower, upper }) => {
      // Ignore in-memory pessimistic locks. They belong to live transactions and disappear with the leader.
      reader.memoryLocks = undefined;
      return locksToResolve(reader, statuses, from ?? lower, upper);
    });
    if ('failure' in read) return read.failure;
    const found: LocksToResolve = read.found;
    if (found.locks.length === 0) {
      if (found.next === undefined) return {};
      from = found.next;
      continue;
    }
    let next: Uint8Array | undefined;
    let failure: MvccFailure | undefined;
    const keys = found.locks.map(({ key }) => key);
    const outcome = await walk.write(keys, 0n, (reader, txn) => {
      const result = resolveKeys(found, statuses, reader, txn);
      if (result instanceof MvccFailure) failure = result;
      else next = result.next;
    });
    if (outcome.regionError !== undefined || outcome.error !== undefined) return outcome;
    if (failure !== undefined) return { error: keyErrorOf(failure) };
    if (next === undefined) return {};
    from = next;
  }
}

export async function rollBackPessimisticLocks(
  scheduler: TxnScheduler,
  request: kvrpcpb.PessimisticRollbackRequest,
  receivedMs: number,
): Promise<kvrpcpb.PessimisticRollbackResponseInit> {
  for (const prefix of request.onlyPrefixes.length === 0 ? ALL : request.onlyPrefixes) {
    const answer = await rollBackPart(scheduler, request, receivedMs, prefix);
    if (answer.regionError !== undefined || answer.errors !== undefined) return answer;
  }
  return {};
}

async function rollBackPart(
  scheduler: TxnScheduler,
  request: kvrpcpb.PessimisticRollbackRequest,
  receivedMs: number,
  prefix: Uint8Array,
): Promise<kvrpcpb.PessimisticRollbackResponseInit> {
  const { startVersion, forUpdateTs } = request;
  const walk = new RegionScanner(scheduler, 'pessimistic_rollback', request.context, receivedMs, prefix);
  for (let from: Uint8Array | undefined; ;) {
    const read = await walk.read((reader, { lower, upper }) =>
      pessimisticLocksOf(reader, startVersion, forUpdateTs, from ?? lower, upper),
    );
    const failed = 'failure' in read ? read.failure : undefined;
    if (failed !== undefined) return asErrors(failed);
    const { keys, next } = (read as { found: ReturnType<typeof pessimisticLocksOf> }).found;
    if (keys.length === 0) {
      if (next === undefined) return {};
      from = next;
      continue;
    }
    const outcome = await walk.write(keys, startVersion, (reader, txn) => {
      for (const key of keys) pessimisticRollbackKey(txn, reader, key, forUpdateTs);
    });
    if (outcome.regionError !== undefined || outcome.error !== undefined) return asErrors(outcome);
    if (next === undefined) return {};
    from = next;
  }
}

function asErrors({ regionError, error }: StepOutcome): kvrpcpb.PessimisticRollbackResponseInit {
  return error === undefined ? { regionError } : { errors: [error] };
}

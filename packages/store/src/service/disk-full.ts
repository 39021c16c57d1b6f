/**
 * What goes on when disks are full, beside what the context of a request allows (`disk_full_opt`):
 *
 * - when they are almost full, as in TiKV (`set_allowed_on_disk_almost_full`): raw writes;
 * - when they are full, too: deletions, and what ends transactions. TiKV stops those there; but then nobody could make room, and reads
 *   would meet locks that never go.
 */
import { Context, DiskFullOpt, type Mutation, Op } from '@tessera/proto/kvrpcpb';
import type { RequestType } from '../metrics/request-metrics.ts';

const { NotAllowedOnFull, AllowedOnAlmostFull, AllowedOnAlreadyFull } = DiskFullOpt;

interface ContextRequest {
  context: Context | undefined;
}

const ALLOWED: Partial<Record<RequestType, DiskFullOpt>> = {
  raw_put: AllowedOnAlmostFull,
  raw_batch_put: AllowedOnAlmostFull,
  raw_compare_and_swap: AllowedOnAlmostFull,
  raw_atomic: AllowedOnAlmostFull,
  raw_delete: AllowedOnAlreadyFull,
  raw_batch_delete: AllowedOnAlreadyFull,
  raw_delete_range: AllowedOnAlreadyFull,
  kv_delete_range: AllowedOnAlreadyFull,
  kv_commit: AllowedOnAlreadyFull,
  kv_cleanup: AllowedOnAlreadyFull,
  kv_batch_rollback: AllowedOnAlreadyFull,
  kv_pessimistic_rollback: AllowedOnAlreadyFull,
  kv_txn_heart_beat: AllowedOnAlreadyFull,
  kv_check_txn_status: AllowedOnAlreadyFull,
  kv_check_secondary_locks: AllowedOnAlreadyFull,
  kv_resolve_lock: AllowedOnAlreadyFull,
};

function ofMutations(request: ContextRequest): DiskFullOpt {
  const { mutations } = request as unknown as { readonly mutations: readonly Mutation[] };
  const removes = mutations.every(({ op }) => op === Op.Del || op === Op.Lock || op === Op.CheckNotExists);
  return removes ? AllowedOnAlreadyFull : NotAllowedOnFull;
}

/** A frozen context is shared with other requests. Its copy is kept, because it costs three times as much as to decode one. */
function raised(context: Context, diskFullOpt: DiskFullOpt, copies: WeakMap<Context, Context>): Context {
  const own = Object.isFrozen(context) ? Object.assign(new Context(), context) : context;
  own.diskFullOpt = diskFullOpt;
  if (own !== context) copies.set(context, own);
  return own;
}

/** Raises `disk_full_opt` of a request to what its command allows by itself; undefined: there is nothing to raise. */
export function diskFullRule(type: RequestType): ((request: ContextRequest) => void) | undefined {
  const own = ALLOWED[type];
  const isPrewrite = type === 'kv_prewrite' || type === 'kv_flush';
  if (own === undefined && !isPrewrite) return undefined;
  // A rule raises to one value only.
  const copies = new WeakMap<Context, Context>();
  return (request) => {
    const { context } = request;
    if (context === undefined) return;
    const diskFullOpt = own ?? ofMutations(request);
    if (diskFullOpt > context.diskFullOpt)
      request.context = copies.get(context) ?? raised(context, diskFullOpt, copies);
  };
}

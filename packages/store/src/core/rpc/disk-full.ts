/**
 * The commands that are allowed on a full disk, in addition to what the request context allows (`disk_full_opt`):
 *
 * - On an almost full disk, raw writes are allowed, as in TiKV (`set_allowed_on_disk_almost_full`).
 * - On a full disk, deletions and commands that finish transactions are allowed. TiKV rejects those, but then no client
 *   could free space, and reads would be blocked by locks that can never be resolved.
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

/**
 * A frozen context is shared with other requests. Its copy is cached, because copying costs three times as much as
 * decoding.
 */
function raised(context: Context, diskFullOpt: DiskFullOpt, copies: WeakMap<Context, Context>): Context {
  const own = Object.isFrozen(context) ? Object.assign(new Context(), context) : context;
  own.diskFullOpt = diskFullOpt;
  if (own !== context) copies.set(context, own);
  return own;
}

/**
 * Returns a function that raises a request's `disk_full_opt` to what its command always allows, or undefined if the
 * command has no such exemption.
 */
export function diskFullRule(type: RequestType): ((request: ContextRequest) => void) | undefined {
  const own = ALLOWED[type];
  const isPrewrite = type === 'kv_prewrite' || type === 'kv_flush';
  if (own === undefined && !isPrewrite) return undefined;
  // Each rule raises to a single value, so one copy per context is enough.
  const copies = new WeakMap<Context, Context>();
  return (request) => {
    const { context } = request;
    if (context === undefined) return;
    const diskFullOpt = own ?? ofMutations(request);
    if (diskFullOpt > context.diskFullOpt)
      request.context = copies.get(context) ?? raised(context, diskFullOpt, copies);
  };
}

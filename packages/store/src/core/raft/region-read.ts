/** Obtains a region snapshot that stays valid across event-loop iterations. */
import type { Context } from '@tessera/proto/kvrpcpb';
import type { ReadIndexRequestInit } from '@tessera/proto/raft_cmdpb';
import type { RaftKv, RegionRejection, RegionSnapshot } from '@tessera/storage';

/** The caller must release the snapshot. `joined` is called synchronously when the snapshot is granted. */
export async function holdRegion(
  kv: RaftKv,
  context: Context,
  lockCheck?: ReadIndexRequestInit,
  joined?: () => void,
): Promise<RegionSnapshot | RegionRejection> {
  const held = (grant: RegionSnapshot | RegionRejection): RegionSnapshot | RegionRejection => {
    if (grant.kind === 'snapshot') {
      grant.retain();
      joined?.();
    }
    return grant;
  };
  const grant = kv.read(context, lockCheck);
  if (grant.kind !== 'wait') return held(grant);
  return await new Promise((resolve) => grant.onReady((ready) => resolve(held(ready))));
}

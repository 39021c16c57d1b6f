/** Serves `GET /region/ID` on the status port: the local state of a region, with TiKV's field names. */
import { toHex } from '@tessera/base';
import type { BucketMetaInit, Peer, Region } from '@tessera/proto/metapb';
import type { MergeState } from '@tessera/proto/raft_serverpb';

interface RegionState {
  readonly region: Region;
  readonly peerId: number;
  readonly term: number;
  readonly leader: Peer | undefined;
  readonly merge: MergeState | undefined;
  readonly buckets: BucketMetaInit | undefined;
}

/** Indexed by the values of metapb.PeerRole. */
const ROLES = ['Voter', 'Learner', 'IncomingVoter', 'DemotingVoter'];

export function regionStatus({ region, peerId, term, leader, merge, buckets }: RegionState): Record<string, unknown> {
  const mergeState = merge && { min_index: merge.minIndex, commit: merge.commit, region_id: merge.target?.id };
  return {
    id: region.id,
    group_state: 'ordered',
    start_key: toHex(region.startKey),
    end_key: toHex(region.endKey),
    epoch: { conf_ver: region.regionEpoch?.confVer, version: region.regionEpoch?.version },
    peers: region.peers.map(({ id, storeId, role, isWitness }) => ({
      id,
      store_id: storeId,
      role: ROLES[role],
      is_witness: isWitness,
    })),
    raft_status: { id: peerId, hard_state: { term }, soft_state: { leader_id: leader?.id ?? 0 } },
    region_state: { state: merge === undefined ? 'Normal' : 'Merging', merge_state: mergeState ?? null },
    bucket_keys: buckets?.keys?.map(toHex) ?? [],
  };
}

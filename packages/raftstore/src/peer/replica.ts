/** What the rest of the store may know about a peer. `peer.ts` documents the members. */
import type { BucketMetaInit, Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import type { MergeState } from '@tessera/proto/raft_serverpb';
import type { PeerStats, ReadTraffic } from './peer-stats.ts';

/** A read-only view of this store's replica of a region. It follows the replica, also after that is destroyed. */
export interface Replica {
  readonly peerId: number;
  readonly region: Region;
  readonly initialized: boolean;
  readonly installing: boolean;
  readonly quarantined: boolean;
  readonly destroyed: boolean;
  readonly term: number;
  readonly isLeader: boolean;
  readonly leader: MetaPeer | undefined;
  readonly applied: number;
  readonly lastIndex: number;
  readonly logLag: number | undefined;
  readonly merging: boolean;
  readonly merge: MergeState | undefined;
  readonly changingRange: boolean;
  readonly changingMembers: boolean;
  readonly buckets: BucketMetaInit | undefined;
  /** The reads and the work since the replica was created. */
  readonly stats: ReadTraffic & Readonly<Pick<PeerStats, 'work' | 'timedMs' | 'offLoopMs'>>;
}

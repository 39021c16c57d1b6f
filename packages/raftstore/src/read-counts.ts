/** Cumulative read counters for metrics, by how the read was served. HOT: plain numbers. */
import { Hook } from '@tessera/base';
import type { RegionError, RegionRejection, RegionSnapshot } from '@tessera/storage';

export class ReadCounts {
  all = 0;
  /** Reads served immediately under the leader's lease. */
  leased = 0;
  /** Stale reads, served from a replica's applied data. */
  stale = 0;
  /** Follower reads that were requested, and those that were served. */
  follower = 0;
  followerServed = 0;
  /** Reads that waited because the lease had expired, or for committed entries to be applied. */
  leaseExpired = 0;
  behind = 0;
  /** Called when a read that had to wait is granted. */
  readonly waited = new Hook<(durationMs: number) => void>();
  /** Rejected reads, by reason. */
  readonly refused = { no_region: 0, no_lease: 0, epoch: 0, other: 0 };

  wait(isFollower: boolean, isLeased: boolean): void {
    if (isFollower) this.follower++;
    else if (isLeased) this.behind++;
    else this.leaseExpired++;
  }

  local(region: RegionSnapshot | RegionRejection): RegionSnapshot | RegionRejection {
    if (region.kind !== 'refused') this.stale++;
    return region;
  }

  refuse(error: RegionError): RegionRejection {
    const { refused } = this;
    if (error.regionNotFound !== undefined) refused.no_region++;
    else if (error.notLeader !== undefined) refused.no_lease++;
    else if (error.epochNotMatch !== undefined) refused.epoch++;
    else refused.other++;
    return { kind: 'refused', error };
  }
}

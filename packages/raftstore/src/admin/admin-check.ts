/** The leader's preconditions for leader transfers and membership changes, beyond the checks in `region.ts`. */

import { DiskUsage } from '@tessera/proto/disk_usage';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { type Peer as MetaPeer, PeerRole, type Region } from '@tessera/proto/metapb';
import { AdminCmdType, type AdminRequest, ChangePeerRequest } from '@tessera/proto/raft_cmdpb';
import type { ConfChangeV2 } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';
import { encodeAdmin } from '../region/command.ts';
import { changeMembers, peerById, toConfChange } from '../region/region.ts';
import type { DiskSpace } from '../store/disk-space.ts';
import { type ReportingStore, silentMs } from './region-stats.ts';

interface CheckingStore extends ReportingStore {
  readonly space: DiskSpace;
}

/**
 * Returns the reason to reject a leader transfer, if any. Writes block during a transfer. A transfer to a failed member
 * ends only by timeout, and PD may request it repeatedly.
 */
export function transferFlaw(store: CheckingStore, peer: Peer, to: MetaPeer | undefined): string | undefined {
  const target = to === undefined ? undefined : peerById(peer.region, to.id);
  if (target === undefined) return 'the transfer target is not a member of the region';
  if (peer.raft.peer(target.id)?.isLearner === true) return 'a learner cannot become the leader';
  // The target would reject every write. If this disk is full too, the target is no worse.
  if (store.space.usage === DiskUsage.Normal && store.space.usageOf(target.storeId) !== DiskUsage.Normal) {
    return `the disk of store ${target.storeId} is full`;
  }
  if (store.remoteStores.ownPdLink === 'connected' && store.remoteStores.pdLinkOf(target.storeId) === 'isolated') {
    return `store ${target.storeId} cannot reach PD`;
  }
  const { isStopping, condition } = store.remoteStores.statusOf(target.storeId);
  if (isStopping) return `store ${target.storeId} is stopping`;
  // A slow disk is no worse than this one if this one is slow too, or is about to stop.
  const isFit = store.diskHealth.condition === 'healthy' && !store.isStopping;
  if (condition === 'stalled' || (condition === 'slow' && isFit)) {
    return `the disk of store ${target.storeId} is ${condition}`;
  }
  // The change may leave a joint state and demote the target, which would then lose its new leadership.
  if (peer.raft.confChangePending) return 'a membership change is in progress';
  // The leader's in-memory locks would follow the split in the log and be rejected for their stale epoch.
  if (peer.changingRange) return 'a split or merge is in progress';
  const { tickMs, transferLagMax } = store.config;
  // A new leader does not know any member's match index yet.
  const match = peer.raft.matchOf(target.id);
  const lag = peer.raft.lastIndex - match;
  if (match > 0 && lag > transferLagMax) {
    return `the transfer target, peer ${target.id}, lags behind by ${lag} entries`;
  }
  // A hibernated region receives no messages. The transfer wakes it.
  const isSilent = silentMs(store, peer, target) >= peer.raft.electionTicks * tickMs;
  return isSilent ? `the transfer target, peer ${target.id}, is not responding` : undefined;
}

/** TiKV removes a peer only if all its fields match, so they are taken from the region. */
function exactChanges(region: Region, request: AdminRequest): ChangePeerRequest[] {
  return (request.changePeerV2?.changes ?? []).map((change) => {
    const present = peerById(region, change.peer?.id ?? 0);
    const isRemoval = change.changeType === ConfChangeType.RemoveNode && present?.storeId === change.peer?.storeId;
    if (!isRemoval) return change;
    const exact = new ChangePeerRequest();
    exact.changeType = change.changeType;
    exact.peer = present;
    return exact;
  });
}

export function encodeChange({ region, peerId }: Peer, request: AdminRequest): ConfChangeV2 {
  const changes = exactChanges(region, request);
  const order = { cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes } };
  return toConfChange(changes, encodeAdmin(region, order, peerById(region, peerId)));
}

export function changeFlaw(peer: Peer, request: AdminRequest): string | undefined {
  const changes = request.changePeerV2?.changes;
  if (changes === undefined) return 'invalid ChangePeerV2 request: the change_peer_v2 field is missing';
  for (const { changeType, peer: changed } of changes) {
    if (changed?.id !== peer.peerId) continue;
    if (changeType === ConfChangeType.RemoveNode) return 'the leader cannot remove itself; transfer leadership first';
    // In a joint state the leader keeps leading and transfers leadership before it leaves that state. PD moves leaders
    // this way.
    if (changeType === ConfChangeType.AddLearnerNode && changes.length === 1)
      return 'the leader cannot demote itself; transfer leadership first';
  }
  const isLeave = changes.length === 0;
  if (isLeave && peerById(peer.region, peer.peerId)?.role === PeerRole.DemotingVoter) {
    return 'the leader cannot demote itself; transfer leadership first';
  }
  // A new leader does not know the commit index yet, so its region may be stale.
  if (peer.appliedTerm !== peer.term) return 'the leader has not applied an entry of its term';
  const result = changeMembers(peer.region, exactChanges(peer.region, request));
  return typeof result === 'string' ? result : undefined;
}

/** Why a transfer of leadership or a change of members is refused by the leader, beyond what regions say. */

import { DiskUsage } from '@tessera/proto/disk_usage';
import { ConfChangeType } from '@tessera/proto/eraftpb';
import { type Peer as MetaPeer, PeerRole } from '@tessera/proto/metapb';
import { AdminCmdType, type AdminRequest, ChangePeerRequest } from '@tessera/proto/raft_cmdpb';
import type { ConfChangeV2 } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';
import type { RaftStore } from '../raftstore.ts';
import { changeMembers, type MemberRules, peerById, toConfChange } from '../region/region.ts';
import { silentMs } from '../region/region-stats.ts';
import { encodeAdmin } from './command.ts';

/** Writes wait for the end of a transfer, which one to a dead member finds only by time: PD may order it again and again. */
export function transferFlaw(store: RaftStore, peer: Peer, to: MetaPeer | undefined): string | undefined {
  const target = to === undefined ? undefined : peerById(peer.region, to.id);
  if (target === undefined) return 'the target of the transfer is no member';
  if (peer.raft.peer(target.id)?.isLearner === true) return 'a learner can not lead';
  // It would refuse every write. Among full disks any is as good.
  if (store.space.usage === DiskUsage.Normal && store.space.usageOf(target.storeId) !== DiskUsage.Normal) {
    return `the disk of store ${target.storeId} is full`;
  }
  if (store.others.ownPdLink === 'connected' && store.others.pdLinkOf(target.storeId) === 'isolated') {
    return `store ${target.storeId} cannot reach PD`;
  }
  // It may be the end of a joint state that demotes the target, which would give up what it has just got.
  if (peer.raft.confChangePending) return 'a change of members is under way';
  // Locks of the leader's memory would come behind it in the log, and be refused for their epoch.
  if (peer.changingRange) return 'a split is under way';
  const { tickMs, transferLagMax } = store.config;
  // A leader that has just begun does not know it of anybody.
  const match = peer.raft.matchOf(target.id);
  const lag = peer.raft.lastIndex - match;
  if (match > 0 && lag > transferLagMax) {
    return `the target of the transfer, peer ${target.id}, lags behind by ${lag} entries`;
  }
  // A region that sleeps hears of nobody; the order wakes it.
  const isSilent = !peer.asleep && silentMs(store, peer, target) >= peer.raft.electionTicks * tickMs;
  return isSilent ? `the target of the transfer, peer ${target.id}, does not answer` : undefined;
}

/** What all members of the region can carry out alike. */
export function memberRules(store: RaftStore, peer: Peer): MemberRules {
  return store.others.has(peer.region, 'release1') ? 'release1' : 'tikv';
}

/** A change of members as an entry. TiKV removes a member only when all that was said of it is right: the region knows. */
export function encodeChange({ region, peerId }: Peer, request: AdminRequest, rules: MemberRules): ConfChangeV2 {
  const changes = (request.changePeerV2?.changes ?? []).map((change) => {
    if (change.changeType !== ConfChangeType.RemoveNode) return change;
    const exact = new ChangePeerRequest();
    exact.changeType = change.changeType;
    exact.peer = peerById(region, change.peer?.id ?? 0);
    return exact;
  });
  const order = { cmdType: AdminCmdType.ChangePeerV2, changePeerV2: { changes } };
  return toConfChange(changes, encodeAdmin(region, order, rules === 'tikv' ? peerById(region, peerId) : undefined));
}

export function changeFlaw(peer: Peer, request: AdminRequest): string | undefined {
  const changes = request.changePeerV2?.changes;
  if (changes === undefined) return 'a change of members without changes';
  for (const { changeType, peer: changed } of changes) {
    if (changed?.id !== peer.peerId) continue;
    if (changeType === ConfChangeType.RemoveNode) return 'the leader can not remove itself';
    // In a joint state it still leads, and hands over before the end of that: so PD moves a leader.
    if (changeType === ConfChangeType.AddLearnerNode && changes.length === 1) return 'the leader can not demote itself';
  }
  const isLeave = changes.length === 0;
  if (isLeave && peerById(peer.region, peer.peerId)?.role === PeerRole.DemotingVoter) {
    return 'the leader can not demote itself';
  }
  // A new leader does not know yet what is committed; what it would check against may be out of date.
  if (peer.appliedTerm !== peer.term) return 'the leader has not applied an entry of its term';
  // The rules agree on what fits, once a member that is to be removed is named in full.
  const result = changeMembers(peer.region, changes, 'release1');
  return typeof result === 'string' ? result : undefined;
}

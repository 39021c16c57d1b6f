/** etcdserverpb.Cluster and Maintenance: the read-only calls for the member list and status. */
import * as etcd from '@tessera/proto/etcdserverpb';
import type { MemberContext } from '../context.ts';
import type { Group } from '../members/group.ts';
import { etcdHeader } from './etcd-header.ts';
import type { Rpc } from './rpc.ts';

/** The etcd version that PD reports. etcd clients reject servers older than 3.x. */
const ETCD_VERSION = '3.5.15';

export function etcdMembers(group: Group): etcd.MemberInit[] {
  return group.members.map(({ memberId, name, peerUrls, clientUrls }) => ({
    id: memberId,
    name,
    peerURLs: peerUrls,
    clientURLs: clientUrls,
    isLearner: group.isLearner(memberId),
  }));
}

export function registerEtcdCluster(rpc: Rpc, pd: MemberContext): void {
  rpc.unary(etcd.Cluster.MemberList, () => ({
    header: etcdHeader(pd),
    members: etcdMembers(pd.group),
  }));
  rpc.unary(etcd.Maintenance.Status, () => {
    const { log } = pd.group;
    return {
      header: etcdHeader(pd),
      version: ETCD_VERSION,
      dbSize: log.state.kv.sizeBytes,
      dbSizeInUse: log.state.kv.sizeBytes,
      leader: log.leaderId ?? 0n,
      raftIndex: log.raft.committed,
      raftAppliedIndex: log.appliedIndex,
      raftTerm: log.term,
    };
  });
  // There are never alarms. A full quota rejects writes, and the condition clears when space is freed.
  rpc.unary(etcd.Maintenance.Alarm, () => ({ header: etcdHeader(pd) }));
}

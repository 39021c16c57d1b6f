/**
 * etcdserverpb.Cluster and Maintenance: the leader's calls to add, remove and promote members and to transfer
 * leadership.
 */
import { describeError } from '@tessera/base';
import { GrpcError, Status } from '@tessera/grpc';
import * as etcd from '@tessera/proto/etcdserverpb';
import { checkUrl } from '../config/config.ts';
import type { PdContext } from '../context.ts';
import type { Refusal } from '../state/refusal.ts';
import { etcdMembers } from './etcd-cluster.ts';
import { etcdHeader, rejectedError } from './etcd-header.ts';
import type { Rpc } from './rpc.ts';

/** Every member parses a peer URL when it applies the change, so an invalid one must never reach the log. */
function checked(peerUrls: readonly string[]): readonly string[] {
  try {
    if (peerUrls.length === 0) throw new Error('at least one peer URL is required');
    for (const url of peerUrls) checkUrl('a peer URL', url);
  } catch (error) {
    throw new GrpcError(Status.INVALID_ARGUMENT, `etcdserver: given member URLs are invalid: ${describeError(error)}`);
  }
  return peerUrls;
}

export function registerEtcdMembership(rpc: Rpc, pd: PdContext): void {
  const { group, membership } = pd;
  const respond = async (change: Promise<Refusal | undefined>) => {
    const refused = await change;
    if (refused !== undefined) throw rejectedError(refused);
    return { header: etcdHeader(pd), members: etcdMembers(group) };
  };
  rpc.unary(etcd.Cluster.MemberAdd, async ({ peerURLs, isLearner }) => {
    const added = await membership.add(checked(peerURLs), isLearner);
    if ('kind' in added) throw rejectedError(added);
    const members = etcdMembers(group);
    return { header: etcdHeader(pd), members, member: members.find(({ id }) => id === added.memberId) };
  });
  rpc.unary(etcd.Cluster.MemberRemove, ({ id }) => respond(membership.remove(id)));
  rpc.unary(etcd.Cluster.MemberUpdate, ({ id, peerURLs }) =>
    respond(membership.update(id, { peerUrls: checked(peerURLs) })),
  );
  rpc.unary(etcd.Cluster.MemberPromote, ({ id }) => respond(membership.promote(id)));
  rpc.unary(etcd.Maintenance.MoveLeader, async ({ targetID }) => {
    const refused = await membership.handOver(targetID);
    if (refused !== undefined) throw rejectedError(refused);
    return { header: etcdHeader(pd) };
  });
}

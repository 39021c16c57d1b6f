/** pdpb.PD: the member list and the leader. Every member serves these calls, without checking the cluster ID. */
import { VERSION } from '@tessera/base/version';
import * as pdpb from '@tessera/proto/pdpb';
import type { MemberContext } from '../context.ts';
import type { Rpc } from './rpc.ts';

const { PD } = pdpb;

/** Clients learn the cluster ID from these two calls. */
export function registerMemberService(rpc: Rpc, { group }: MemberContext): void {
  rpc.unary(PD.GetMembers, () => {
    const { members, leader } = group;
    return { header: rpc.header, members, leader, etcdLeader: leader, release: VERSION };
  });
  rpc.unary(PD.GetClusterInfo, () => ({ header: rpc.header, serviceModes: [pdpb.ServiceMode.PD_SVC_MODE] }));
}

/** HTTP routes about the members. Both the leader and followers serve them. */

import { PD_GIT_HASH, PD_VERSION } from '../common/version.ts';
import type { MemberContext } from '../context.ts';
import { HttpError, type Router, rawResponse } from '../port/router.ts';
import { memberJson } from './shapes.ts';

export const V1 = '/pd/api/v1';
export const V2 = '/pd/api/v2';

export function registerMemberApi(router: Router, member: MemberContext): void {
  const { group } = member;
  const ping = () => rawResponse({ status: 200, body: '' });
  for (const prefix of ['', '/pd', V1]) router.on('GET', `${prefix}/ping`, ping);
  router.on('GET', `${V1}/version`, () => ({ version: PD_VERSION }));
  router.on('GET', '/version', () => ({ version: PD_VERSION }));
  router.on('GET', `${V1}/status`, () => ({
    build_ts: '',
    version: PD_VERSION,
    git_hash: PD_GIT_HASH,
    start_timestamp: Math.floor(member.startedMs / 1000),
  }));
  const health = () =>
    group.members.map(({ name, memberId, clientUrls }) => ({
      name,
      member_id: memberId,
      client_urls: clientUrls,
      health:
        memberId === member.memberId
          ? !member.closing.aborted && !group.log.disks.own.isStalled
          : group.isHealthy(memberId),
      disk: group.diskProblemOf(memberId),
    }));
  // Only the leader is in contact with all members, so its view of their health is preferred.
  for (const prefix of ['/pd', V1]) router.on('GET', `${prefix}/health`, health, { leaderFirst: true });
  router.on('GET', '/health', health);
  const encryption = () =>
    group.members.map(({ name, memberId }) => ({
      name,
      ...(memberId === member.memberId ? member.notices.own : member.notices.of(memberId))?.encryption,
    }));
  router.on('GET', `${V1}/encryption`, encryption, { leaderFirst: true });
  router.on('GET', `${V1}/members`, () => {
    const leader = group.leader === undefined ? null : memberJson(group.leader);
    return {
      header: { cluster_id: member.clusterId },
      members: group.members.map(memberJson),
      leader,
      etcd_leader: leader,
    };
  });
  router.on('GET', `${V1}/leader`, () => {
    if (group.leader === undefined) throw new HttpError(503, 'no leader');
    return memberJson(group.leader);
  });
}

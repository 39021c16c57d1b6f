/** One member's view of the PD cluster: its members, its leader, and which members are healthy. */
import { compareBytes } from '@tessera/base';
import * as pdpb from '@tessera/proto/pdpb';
import { sharesUrl } from '../config/config.ts';
import type { Command } from '../state/commands.ts';
import { raftIdOf } from '../state/members.ts';
import type { ReplicatedLog } from '../state/replicated-log.ts';

export class Group {
  readonly log: ReplicatedLog;
  /** The URL at which other members reach this one. Undefined if the peer port is not open. */
  readonly peerUrl: string | undefined;
  /** This member's record from its config. The replicated record may still be older. */
  readonly #self: pdpb.Member;

  constructor(log: ReplicatedLog, self: pdpb.Member, peerUrl: string | undefined) {
    this.log = log;
    this.#self = self;
    this.peerUrl = peerUrl;
  }

  get self(): pdpb.Member {
    const leaderPriority = this.log.state.members.get(this.#self.memberId)?.member?.leaderPriority ?? 0;
    return leaderPriority === 0 ? this.#self : Object.assign(new pdpb.Member(), this.#self, { leaderPriority });
  }

  /** Sorted by id. */
  get members(): pdpb.Member[] {
    const members = this.log.state.members.all().map(({ member }) => member ?? new pdpb.Member());
    return members.map((member) => (member.memberId === this.#self.memberId ? this.self : member));
  }

  /** Undefined while there is no known leader. */
  get leader(): pdpb.Member | undefined {
    const { leaderId } = this.log;
    return leaderId === undefined ? undefined : this.members.find(({ memberId }) => memberId === leaderId);
  }

  isLearner(memberId: bigint): boolean {
    const { learners, learnersNext } = this.log.confState;
    return [...learners, ...learnersNext].includes(raftIdOf(memberId));
  }

  /**
   * Returns whether a member is known to be responsive, with a disk that is not stalled. The leader tracks all members;
   * a follower tracks only the leader.
   */
  isHealthy(memberId: bigint): boolean {
    const { raft, leaderId, memberId: own } = this.log;
    if (this.log.disks.of(raftIdOf(memberId))?.isStalled === true) return false;
    if (memberId === own) return leaderId !== undefined;
    return raft.isLeader ? (raft.peer(raftIdOf(memberId))?.isResponsive ?? false) : memberId === leaderId;
  }

  /** Describes the member's disk if it is slow or stalled. A follower knows only its own disk and the leader's. */
  diskProblemOf(memberId: bigint): string | undefined {
    const { raft, leaderId, memberId: own, disks } = this.log;
    if (!raft.isLeader && memberId !== own && memberId !== leaderId) return undefined;
    return disks.of(raftIdOf(memberId))?.problem || undefined;
  }

  /**
   * The member whose name or peer URL `member` must not take. If two learners claim the same name, the one with the
   * lower id keeps it.
   */
  rivalOf(member: pdpb.Member): pdpb.Member | undefined {
    const known = this.log.state.members.get(member.memberId)?.member;
    return this.members.find((other) => {
      if (other.memberId === member.memberId) return false;
      if (other.name === member.name && known?.name !== member.name) return true;
      if (sharesUrl(other.peerUrls, member.peerUrls) && !sharesUrl(other.peerUrls, known?.peerUrls ?? [])) return true;
      if (other.name !== member.name || !this.isLearner(member.memberId)) return false;
      return !this.isLearner(other.memberId) || other.memberId < member.memberId;
    });
  }

  /** The command that publishes this member's name and URLs, or undefined if there is nothing to publish. */
  get introduction(): Command | undefined {
    const record = this.log.state.members.get(this.#self.memberId);
    if (record === undefined || sameMember(record.member, this.self)) return undefined;
    if (this.rivalOf(this.self) !== undefined) return undefined;
    return { kind: 'put-member', record: { ...record, member: this.self } };
  }
}

function sameMember(known: pdpb.Member | undefined, self: pdpb.Member): boolean {
  return known !== undefined && compareBytes(pdpb.Member.encode(known), pdpb.Member.encode(self)) === 0;
}

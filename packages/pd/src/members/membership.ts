/**
 * Membership changes on the leader: adding, promoting and removing members, and transferring leadership.
 *
 * A new member starts as a learner and is promoted when it has caught up, so a member that never starts does not affect
 * the quorum. A voter is demoted to a learner before it is removed, because the other members may need its vote until
 * they have learned of the change.
 */
import { assert } from '@tessera/base';
import { type Clock, type Random, sleep } from '@tessera/env';
import * as pdpb from '@tessera/proto/pdpb';
import { MemberRecord } from '@tessera/proto/pdpeer';
import { ConfChangeSingle, ConfChangeType, ConfChangeV2 } from '@tessera/raft';
import { sharesUrl } from '../config/config.ts';
import type { Command } from '../state/commands.ts';
import { raftIdOf } from '../state/members.ts';
import { REFUSALS, type Refusal } from '../state/refusal.ts';
import type { Forwarding } from './forwarding.ts';
import type { Group } from './group.ts';

/** The maximum time that a membership change waits for the previous one. */
const CHANGE_TIMEOUT_MS = 5000;
const CHANGE_RETRY_MS = 20;
const PROMOTE_MS = 200;
/** The interval at which leader priorities are checked. TiKV PD uses one minute. */
const PRIORITY_MS = 10_000;

export interface MembershipParts {
  readonly group: Group;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborted when this member loses leadership. */
  readonly closing: AbortSignal;
  every(intervalMs: number, task: () => void): void;
}

export class Membership {
  readonly #member: MembershipParts;

  readonly #forwarding: Forwarding;
  /** Whether a timer is pending that checks if learners have caught up. */
  #isWaiting = false;

  constructor(member: MembershipParts, forwarding: Forwarding) {
    this.#member = member;
    this.#forwarding = forwarding;
    member.closing.addEventListener(
      'abort',
      member.group.log.onApplied(() => this.#promoteLater()),
    );
    this.#promoteLater();
    member.every(PRIORITY_MS, () => this.#enforcePriorities());
  }

  /** Adds a learner and returns it. The new member has no name until it starts. */
  async add(peerUrls: readonly string[], staysLearner: boolean): Promise<pdpb.Member | Refusal> {
    const { group, random } = this.#member;
    if (group.peerUrl === undefined) return REFUSALS.noPeerUrl;
    const isTaken = (): boolean => group.members.some((other) => sharesUrl(other.peerUrls, peerUrls));
    if (isTaken()) return REFUSALS.peerUrlExists;
    const bytes = Buffer.from(random.fill(new Uint8Array(8)));
    const memberId = bytes.readBigUInt64BE() | 1n;
    const record = { member: { memberId, peerUrls }, staysLearner };
    const refused = await this.#change(ConfChangeType.AddLearnerNode, memberId, MemberRecord.encode(record), () =>
      isTaken() ? REFUSALS.peerUrlExists : undefined,
    );
    return refused ?? pdpb.Member.decode(pdpb.Member.encode(record.member));
  }

  /**
   * Returns undefined on success. A leader cannot remove itself, so it transfers leadership and asks the new leader.
   */
  async remove(memberId: bigint): Promise<Refusal | undefined> {
    const { group } = this.#member;
    if (!group.members.some((member) => member.memberId === memberId)) return REFUSALS.memberNotFound;
    if (memberId === group.log.memberId) return await this.#removeThroughSuccessor();
    const refused = group.isLearner(memberId) ? undefined : await this.#demote(memberId);
    return refused ?? (await this.#change(ConfChangeType.RemoveNode, memberId));
  }

  async #removeThroughSuccessor(): Promise<Refusal | undefined> {
    const refused = await this.handOver();
    if (refused === undefined) await this.#forwarding.removeMember(this.#member.group.log.memberId);
    return refused;
  }

  /** Makes a voter a learner, unless the healthy ones among the remaining voters would lack a quorum. */
  async #demote(memberId: bigint): Promise<Refusal | undefined> {
    const { group } = this.#member;
    const others = group.members.filter((other) => other.memberId !== memberId && !group.isLearner(other.memberId));
    const healthy = others.filter((other) => group.isHealthy(other.memberId));
    if (healthy.length <= others.length / 2) return REFUSALS.notEnoughMembers;
    // Prevent the demoted member from being promoted again automatically.
    const record = group.log.state.members.get(memberId);
    await group.log.submit({ kind: 'put-member', record: { ...record, staysLearner: true } });
    return await this.#change(ConfChangeType.AddLearnerNode, memberId);
  }

  async promote(memberId: bigint): Promise<Refusal | undefined> {
    const { group } = this.#member;
    if (!group.members.some((member) => member.memberId === memberId)) return REFUSALS.memberNotFound;
    if (!group.isLearner(memberId)) return REFUSALS.notLearner;
    if (!group.log.raft.caughtUp(raftIdOf(memberId))) return REFUSALS.learnerNotReady;
    return await this.#change(ConfChangeType.AddNode, memberId);
  }

  /** Changes the URLs or the leader priority of a member. */
  async update(memberId: bigint, changes: pdpb.MemberInit): Promise<Refusal | undefined> {
    const { log } = this.#member.group;
    const record = log.state.members.get(memberId);
    if (record === undefined) return REFUSALS.memberNotFound;
    const others = this.#member.group.members.filter((other) => other.memberId !== memberId);
    if (others.some((other) => sharesUrl(other.peerUrls, changes.peerUrls ?? []))) return REFUSALS.peerUrlExists;
    const command: Command = { kind: 'put-member', record: { ...record, member: { ...record.member, ...changes } } };
    const result = await log.submit(command);
    return result.kind === 'refused' ? result : undefined;
  }

  /** Transfers leadership to the given member or to the best candidate. Resolves when another member is the leader. */
  async handOver(memberId?: bigint): Promise<Refusal | undefined> {
    const { group, clock } = this.#member;
    if (memberId === group.log.memberId) return undefined;
    const until = clock.monotonicMs() + CHANGE_TIMEOUT_MS;
    const { log } = group;
    // Also wait while there is no leader, because this member may be re-elected.
    while (log.raft.isLeader || log.leaderId === undefined) {
      const isInProgress = !log.raft.isLeader || log.handOver(memberId);
      if (!isInProgress || clock.monotonicMs() > until) return REFUSALS.noSuccessor;
      await sleep(clock, CHANGE_RETRY_MS);
    }
    return undefined;
  }

  /** `recheck` runs before each attempt, because the change that this one waits for may make it invalid. */
  async #change(
    changeType: ConfChangeType,
    memberId: bigint,
    context?: Uint8Array,
    recheck?: () => Refusal | undefined,
  ): Promise<Refusal | undefined> {
    const { clock, closing, group } = this.#member;
    assert(memberId !== group.log.memberId, 'a leader hands over before its own membership changes');
    const until = clock.monotonicMs() + CHANGE_TIMEOUT_MS;
    while (!closing.aborted && clock.monotonicMs() < until) {
      const refused = recheck?.();
      if (refused !== undefined) return refused;
      const change = new ConfChangeV2();
      const single = new ConfChangeSingle();
      single.changeType = changeType;
      single.nodeId = raftIdOf(memberId);
      change.changes = [single];
      if (context !== undefined) change.context = context;
      const { promise, resolve } = Promise.withResolvers<Refusal | undefined>();
      if (group.log.changeMembers(change, (result) => resolve(result.kind === 'refused' ? result : undefined))) {
        return await promise;
      }
      await sleep(clock, CHANGE_RETRY_MS);
    }
    return closing.aborted ? REFUSALS.notLeader : REFUSALS.unhealthy;
  }

  /** Polls only while there are learners, so that an idle member is not woken needlessly. */
  #promoteLater(): void {
    const { clock, closing, group } = this.#member;
    const { learners, learnersNext } = group.log.confState;
    if (this.#isWaiting || closing.aborted || learners.length + learnersNext.length === 0) return;
    this.#isWaiting = true;
    clock.setTimer(PROMOTE_MS, () => {
      this.#isWaiting = false;
      if (closing.aborted) return;
      this.#promoteReady();
      this.#promoteLater();
    });
  }

  #promoteReady(): void {
    const { group } = this.#member;
    for (const { member, staysLearner } of group.log.state.members.all()) {
      if (member === undefined || staysLearner || !group.isLearner(member.memberId)) continue;
      if (group.rivalOf(member) !== undefined) continue;
      if (member.name !== '' && group.log.raft.caughtUp(raftIdOf(member.memberId))) void this.promote(member.memberId);
    }
  }

  #enforcePriorities(): void {
    const { group } = this.#member;
    const own = group.self.leaderPriority;
    const better = group.members
      .filter((member) => member.leaderPriority > own && group.isHealthy(member.memberId))
      .filter(({ memberId }) => !group.isLearner(memberId) && group.diskProblemOf(memberId) === undefined)
      .sort((a, b) => b.leaderPriority - a.leaderPriority)[0];
    if (better !== undefined) group.log.handOver(better.memberId);
  }
}

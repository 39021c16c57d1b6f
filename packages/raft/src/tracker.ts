/**
 * Tracks the active configuration, the progress of each member and the votes of an election.
 *
 * Invariant: there is exactly one Progress for each member, sorted by id, so that iteration over peers is
 * deterministic. Groups are small, so lookups are linear.
 */
import { type Configuration, EMPTY_CONFIGURATION, isMember } from './confchange.ts';
import { Progress } from './progress.ts';
import { type AckedIndex, jointCommittedIndex, jointVoteResult, spannedIndex, type VoteResult } from './quorum.ts';

/** The voters that form a quorum. A joint configuration needs a majority of both sets. */
export interface Voters {
  readonly voters: readonly number[];
  readonly outgoing: readonly number[];
}

const NO_GROUPS = { of: new Map<number, number>(), enforced: false };

export class Tracker implements AckedIndex {
  configuration: Configuration = EMPTY_CONFIGURATION;
  /** Sorted by id. */
  peers: readonly Progress[] = [];
  readonly votes = new Map<number, boolean>();
  /** The configuration's voters, excluding those that are {@link lost}. */
  deciding: Voters = EMPTY_CONFIGURATION;
  #lost: readonly number[] = [];
  /** The commit group of each member by id, 0 or missing if unknown. For `enforced`, see {@link committedIndex}. */
  groups: { readonly of: ReadonlyMap<number, number>; readonly enforced: boolean } = NO_GROUPS;
  readonly #maxInflightMsgs: number;
  readonly #maxInflightBytes: number;

  constructor(maxInflightMsgs: number, maxInflightBytes: number) {
    this.#maxInflightMsgs = maxInflightMsgs;
    this.#maxInflightBytes = maxInflightBytes;
  }

  find(id: number): Progress | undefined {
    for (const progress of this.peers) if (progress.id === id) return progress;
    return undefined;
  }

  ackedIndex(id: number): number | undefined {
    return this.find(id)?.match;
  }

  /**
   * Returns the largest index acknowledged by a quorum and, if commit groups are enforced, by members of two groups.
   */
  committedIndex(acked: AckedIndex = this): number {
    const index = jointCommittedIndex(this.deciding.voters, this.deciding.outgoing, acked);
    return this.groups.enforced && this.#lost.length === 0 ? Math.min(index, this.spannedIndex(acked)) : index;
  }

  /** Returns the largest index that members of two commit groups have, or Infinity if there is only one group. */
  spannedIndex(acked: AckedIndex = this): number {
    const { voters, outgoing } = this.deciding;
    return Math.min(spannedIndex(voters, acked, this.groups.of), spannedIndex(outgoing, acked, this.groups.of));
  }

  /** Whether the group has a single voter. */
  get isSingleton(): boolean {
    return this.configuration.voters.length === 1 && this.configuration.outgoing.length === 0;
  }

  /** Returns whether a quorum has been active since {@link startActivityCheck}. */
  quorumActive(): boolean {
    const heard = new Map<number, boolean>();
    for (const progress of this.peers) heard.set(progress.id, progress.recentActive);
    return jointVoteResult(this.deciding.voters, this.deciding.outgoing, heard) === 'won';
  }

  startActivityCheck(self: number): void {
    for (const progress of this.peers) {
      progress.wasActive = progress.recentActive;
      if (progress.id !== self) progress.recentActive = false;
    }
  }

  /** Records a node's vote. Duplicate responses are ignored. */
  recordVote(id: number, granted: boolean): void {
    if (!this.votes.has(id)) this.votes.set(id, granted);
  }

  electionResult(): VoteResult {
    return jointVoteResult(this.deciding.voters, this.deciding.outgoing, this.votes);
  }

  /** Members that are permanently lost, along with what they acknowledged. Quorums are computed without them. */
  get lost(): readonly number[] {
    return this.#lost;
  }

  set lost(ids: readonly number[]) {
    this.#lost = ids;
    this.#decide();
  }

  #decide(): void {
    const { voters, outgoing } = this.configuration;
    const remains = (id: number): boolean => !this.#lost.includes(id);
    this.deciding =
      this.#lost.length === 0
        ? this.configuration
        : { voters: voters.filter(remains), outgoing: outgoing.filter(remains) };
  }

  /** Activates `configuration`. Existing members keep their progress, and new ones are probed at `lastIndex`. */
  switchTo(configuration: Configuration, lastIndex: number): void {
    const peers = this.peers.filter((progress) => isMember(configuration, progress.id));
    for (const ids of [configuration.voters, configuration.outgoing, configuration.learners]) {
      for (const id of ids) {
        if (peers.some((progress) => progress.id === id)) continue;
        const next = Math.max(lastIndex, 1);
        const added = new Progress(id, false, next, this.#maxInflightMsgs, this.#maxInflightBytes);
        // Otherwise the leader could fail its quorum check before the new member has had time to respond.
        added.recentActive = true;
        peers.push(added);
      }
    }
    for (const progress of peers) progress.isLearner = configuration.learners.includes(progress.id);
    peers.sort((a, b) => a.id - b.id);
    this.peers = peers;
    this.configuration = configuration;
    this.#decide();
  }
}

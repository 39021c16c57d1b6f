/**
 * A leader's record of the members that have fortified it (`fortification.ts`). Such a member votes for no other
 * candidate while its store supports the leader's store in the same support epoch. The leader therefore holds a lease
 * while a quorum is fortified and supported, without any message for this region.
 */
import { PeerRole, type Region } from '@tessera/proto/metapb';

/** The support that this store has from another store. `store-support.ts` updates it in place. */
export interface Support {
  /** 0 if the store has given no support yet. */
  readonly epoch: number;
  /** The epoch lasts at least until this local monotonic time. */
  readonly untilMs: number;
}

interface FortifiedMember {
  readonly peerId: number;
  readonly support: Support;
  readonly epoch: number;
}

// HOT: every read after the region's own lease has expired.
export class StoreLease {
  #term = 0;
  #members: FortifiedMember[] = [];

  /** The term in which the peer has asked its members to fortify it, or 0. */
  get term(): number {
    return this.#term;
  }

  /** Forgets all members. Pass 0 once no follower needs to be released from the previous term. */
  reset(term: number): void {
    this.#term = term;
    this.#members = [];
  }

  add(peerId: number, support: Support, epoch: number): void {
    this.remove(peerId);
    this.#members.push({ peerId, support, epoch });
  }

  remove(peerId: number): void {
    this.#members = this.#members.filter((member) => member.peerId !== peerId);
  }

  /** Whether the member is fortified in its store's latest known epoch. */
  has(peerId: number): boolean {
    return this.#untilMs(peerId) !== undefined;
  }

  #untilMs(peerId: number): number | undefined {
    for (const member of this.#members) {
      if (member.peerId === peerId) return member.epoch === member.support.epoch ? member.support.untilMs : undefined;
    }
    return undefined;
  }

  /** Whether a majority of the voters is bound to `leaderId` at `nowMs`. Always false in a joint configuration. */
  holds(region: Region, leaderId: number, nowMs: number): boolean {
    let voters = 0;
    let bound = 0;
    for (const { id, role } of region.peers) {
      if (role === PeerRole.Learner) continue;
      if (role !== PeerRole.Voter) return false;
      voters++;
      if (id === leaderId || nowMs < (this.#untilMs(id) ?? nowMs)) bound++;
    }
    return bound * 2 > voters;
  }
}

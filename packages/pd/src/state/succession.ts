/** Chooses the next leader, both for a leadership transfer and after a leader failure. */
import type { Random } from '@tessera/env';
import type { ConfState, Raft } from '@tessera/raft';

/** Returns the active member of `voters` with the most complete log, or 0 if there is none. */
export function successorOf(raft: Raft, voters: readonly number[]): number {
  const others = voters.filter((id) => id !== raft.id);
  // Right after a quorum check, no member has responded yet.
  const sign = others.some((id) => raft.peer(id)?.recentActive) ? 'recentActive' : 'isResponsive';
  let best = 0;
  let bestMatch = 0;
  for (const id of others) {
    const match = raft.peer(id)?.[sign] === true ? raft.matchOf(id) : 0;
    if (match > bestMatch) [best, bestMatch] = [id, match];
  }
  return best;
}

/** The ticks between the election timeouts of consecutive members. Two ticks are enough for a vote's round trip. */
const STAGGER_TICKS = 2;

/**
 * Sets this member's election timeout by its position after the leader in ID order, so that members campaign one after
 * another and do not split the vote. Call it again when the voters change.
 */
export function staggerElection(raft: Raft, { voters }: ConfState, random: Random): void {
  if (raft.isLeader || !voters.includes(raft.id) || !voters.includes(raft.leader)) return;
  const order = [...voters].sort((a, b) => a - b);
  const distance = (order.indexOf(raft.id) - order.indexOf(raft.leader) - 1 + 2 * order.length) % order.length;
  raft.setElectionTimeout(raft.electionTicks + 1 + distance * STAGGER_TICKS + (random.u32() % STAGGER_TICKS));
}

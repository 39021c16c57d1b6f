/**
 * Quorum arithmetic over one set of voters or two (joint consensus needs a majority of each).
 *
 * An empty set agrees to everything, so a configuration without outgoing voters needs no special case.
 * HOT: `committedIndex` runs for every acknowledgement and does not allocate.
 */

/** Looks up the highest index that a voter has acknowledged. Undefined means that the voter has not responded. */
export interface AckedIndex {
  ackedIndex(id: number): number | undefined;
}

export type VoteResult = 'pending' | 'lost' | 'won';

/** Grown on demand; groups have 3 to 7 voters. */
let scratch = new Float64Array(8);

/** The largest index that a majority of `voters` has acknowledged; Infinity for no voters. */
export function committedIndex(voters: readonly number[], acked: AckedIndex): number {
  const count = voters.length;
  if (count === 0) return Number.POSITIVE_INFINITY;
  if (scratch.length < count) scratch = new Float64Array(count * 2);
  for (let i = 0; i < count; i++) {
    const index = acked.ackedIndex(voters[i] as number) ?? 0;
    // Insertion sort, descending: the values are few and nearly sorted.
    let at = i;
    while (at > 0 && (scratch[at - 1] as number) < index) {
      scratch[at] = scratch[at - 1] as number;
      at--;
    }
    scratch[at] = index;
  }
  // At least floor(count / 2) + 1 voters are at or above this one.
  return scratch[count >> 1] as number;
}

/** The largest index committed in both sets. */
export function jointCommittedIndex(
  incoming: readonly number[],
  outgoing: readonly number[],
  acked: AckedIndex,
): number {
  return Math.min(committedIndex(incoming, acked), committedIndex(outgoing, acked));
}

/**
 * Returns the largest index that voters of two different commit groups have acknowledged, or Infinity if all voters are
 * in one group. If some voter's group is unknown (0) and the rest are in one group, returns the index that all voters
 * have acknowledged.
 */
export function spannedIndex(
  voters: readonly number[],
  acked: AckedIndex,
  groups: ReadonlyMap<number, number>,
): number {
  let best = Number.NEGATIVE_INFINITY;
  let bestGroup = 0;
  let second = Number.NEGATIVE_INFINITY;
  let all = Number.POSITIVE_INFINITY;
  let areKnown = true;
  for (const id of voters) {
    const index = acked.ackedIndex(id) ?? 0;
    const group = groups.get(id) ?? 0;
    all = Math.min(all, index);
    if (group === 0) areKnown = false;
    else if (group === bestGroup) best = Math.max(best, index);
    else if (index > best) {
      second = best;
      best = index;
      bestGroup = group;
    } else second = Math.max(second, index);
  }
  if (second >= 0) return second;
  return areKnown ? Number.POSITIVE_INFINITY : all;
}

/** Returns `won` if a majority granted the vote, and `lost` if a majority is no longer possible. */
export function voteResult(voters: readonly number[], votes: ReadonlyMap<number, boolean>): VoteResult {
  const needed = (voters.length >> 1) + 1;
  if (voters.length === 0) return 'won';
  let granted = 0;
  let missing = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  if (granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}

export function jointVoteResult(
  incoming: readonly number[],
  outgoing: readonly number[],
  votes: ReadonlyMap<number, boolean>,
): VoteResult {
  const first = voteResult(incoming, votes);
  const second = voteResult(outgoing, votes);
  if (first === 'lost' || second === 'lost') return 'lost';
  return first === 'won' && second === 'won' ? 'won' : 'pending';
}

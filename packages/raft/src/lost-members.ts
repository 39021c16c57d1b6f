/**
 * Determines whether a region still has a quorum without its lost members. Stores and PD both use this function for
 * unsafe recovery, because they must agree on the result.
 */
import { type Peer, PeerRole } from '@tessera/proto/metapb';

/** In a joint state, both voter sets need a majority. With `afterwards`, only the incoming set is checked. */
export function hasQuorumWithout(
  members: readonly Peer[],
  isLost: (member: Peer) => boolean,
  afterwards = false,
): boolean {
  const decides = (other: PeerRole): boolean => {
    const voters = members.filter(({ role }) => role === PeerRole.Voter || role === other);
    return 2 * voters.filter((voter) => !isLost(voter)).length > voters.length;
  };
  return decides(PeerRole.IncomingVoter) && (afterwards || decides(PeerRole.DemotingVoter));
}

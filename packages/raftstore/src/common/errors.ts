/** Region errors that are specific to replication. */
import { TesseraError } from '@tessera/base';
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import type { ProposeResult } from '@tessera/raft';
import { notLeader, type RegionError, raftEntryTooLarge } from '@tessera/storage';

/**
 * A committed entry contains an operation that this version cannot apply. Other replicas may have applied it, so
 * skipping it would make this replica diverge. The peer halts before the entry instead (`Peer.halted`).
 */
export class UnknownEntryError extends TesseraError {
  override name = 'UnknownEntryError';

  constructor(what: string) {
    super('KV:Raftstore:UnknownEntry', what);
  }
}

/** The fields of a peer that its errors include. */
interface Refusing {
  readonly peerId: number;
  readonly region: Region;
  readonly leader: MetaPeer | undefined;
  readonly halted: { readonly index: number; readonly reason: string } | undefined;
}

export function raftstoreIsBusy(): RegionError {
  return { message: 'raftstore is busy', serverIsBusy: { reason: 'raftstore is busy' } };
}

/** The write may or may not have taken effect. */
export function undetermined(message: string): RegionError {
  return { message, undeterminedResult: { message } };
}

/** The error for requests to a halted replica. Another replica can serve them. */
export function peerHalted({ peerId, region, halted }: Refusing): RegionError {
  return {
    message: `peer ${peerId} of region ${region.id} stopped before entry ${halted?.index}: ${halted?.reason}`,
  };
}

/** Returns the client's error for a proposal that raft dropped. */
export function proposalRefused({ region, leader }: Refusing, result: ProposeResult, bytes: number): RegionError {
  switch (result) {
    case 'entry-too-large':
      return raftEntryTooLarge(region.id, bytes);
    case 'uncommitted-limit':
      return raftstoreIsBusy();
    case 'transferring':
      // A transfer finishes quickly. Clients retry NotLeader within milliseconds, but back off for seconds on
      // ServerIsBusy.
      return notLeader(region.id, undefined);
    case 'conf-change-pending':
    case 'conf-change-invalid':
      return { message: `membership change rejected: ${result}` };
    default:
      return notLeader(region.id, leader);
  }
}

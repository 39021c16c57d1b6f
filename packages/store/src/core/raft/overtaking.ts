/**
 * Decides which raft messages overtake the backlog of a stream, so that the bulk writes of some regions delay neither the
 * heartbeats nor the small writes of other regions. Raft tolerates any order, but it would send entries again. An append
 * therefore overtakes only while its region has nothing in the backlog.
 */
import { MessageType } from '@tessera/proto/eraftpb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';

/** Behind more unsent bytes than this, a heartbeat may arrive too late to renew a lease or to prevent an election. */
const BACKLOG_BYTES = 1024 * 1024;
/** The size at which client-go divides the writes of a large transaction. */
const BULK_BYTES = 16 * 1024;
/** The messages that do not depend on the appends before them. */
const INDEPENDENT: ReadonlySet<MessageType | undefined> = new Set([
  MessageType.MsgHeartbeat,
  MessageType.MsgHeartbeatResponse,
  MessageType.MsgAppendResponse,
  MessageType.MsgRequestPreVote,
  MessageType.MsgRequestPreVoteResponse,
  MessageType.MsgRequestVote,
  MessageType.MsgRequestVoteResponse,
  MessageType.MsgReadIndex,
  MessageType.MsgReadIndexResp,
]);

export function entryBytesOf({ message }: RaftMessage): number {
  let bytes = 0;
  if (message !== undefined) for (const { data } of message.entries) bytes += data.length;
  return bytes;
}

// HOT
export class Overtaking {
  /** The size of all entries that have been queued. */
  #position = 0;
  /**
   * The position of each region's last queued append. Small appends are not recorded before there is a backlog, because a
   * region that writes steadily would then never leave it.
   */
  readonly #positions = new Map<number, number>();
  /** The size of a compressed backlog does not show which entries have left it, until it is empty. */
  readonly #isCompressed: boolean;

  constructor(isCompressed: boolean) {
    this.#isCompressed = isCompressed;
  }

  /** Whether the message takes the second stream. The sizes are the unsent bytes of the two streams. */
  admits(envelope: RaftMessage, firstBytes: number, secondBytes: number): boolean {
    if (firstBytes <= BACKLOG_BYTES) return false;
    const { regionId, message } = envelope;
    // The liveness heartbeats of a store have the region id 0.
    if (message?.msgType !== MessageType.MsgAppend) return regionId === 0 || INDEPENDENT.has(message?.msgType);
    if (secondBytes > BACKLOG_BYTES || entryBytesOf(envelope) >= BULK_BYTES) return false;
    const last = this.#positions.get(regionId);
    return last === undefined || (!this.#isCompressed && this.#position - last >= firstBytes);
  }

  /** Records that the message takes the first stream, after `firstBytes` unsent bytes. */
  queued(envelope: RaftMessage, firstBytes: number): void {
    if (envelope.message?.msgType !== MessageType.MsgAppend) return;
    if (firstBytes === 0 && this.#positions.size > 0) this.#positions.clear();
    const bytes = entryBytesOf(envelope);
    this.#position += bytes;
    if (firstBytes > BACKLOG_BYTES || bytes >= BULK_BYTES) this.#positions.set(envelope.regionId, this.#position);
  }
}

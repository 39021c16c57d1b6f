/**
 * Holds back appends for a region created by a split that this store has not applied yet. The other stores elect a
 * leader and write while the data here still belongs to the parent region. The uninitialized peer has no log to append
 * to, and rejecting the append would make the leader send a needless snapshot, so the entries wait for the split.
 *
 * The wait is limited, because the covering region may instead be a merged one that only a snapshot can replace.
 */
import { copyBytes, endsNoLater } from '@tessera/base';
import type { Region } from '@tessera/proto/metapb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import { type Message, MessageType } from '@tessera/raft';

/** The leader retries after each heartbeat response. */
const TRIES_MAX = 10;

export class AwaitedSplit {
  /** The region's key range according to its leader. */
  #range: { readonly start: Uint8Array; readonly end: Uint8Array } | undefined;
  #tries = 0;
  /** The most recent append that arrived before the split. */
  append: Message | undefined;
  /** The most recent vote request. It is not held back, but the split may destroy the peer before it responds. */
  voteRequest: Message | undefined;

  /** Returns true if `message` is held until after the split. `regionAt` finds the local region that contains a key. */
  keeps(
    { message, startKey, endKey }: RaftMessage,
    regionAt: (key: Uint8Array) => { readonly region: Region } | undefined,
  ): boolean {
    // Copy the keys, which are views into the message.
    if (startKey.length + endKey.length > 0) this.#range = { start: copyBytes(startKey), end: copyBytes(endKey) };
    if (message?.msgType === MessageType.MsgRequestVote) this.voteRequest = message;
    const range = this.#range;
    if (message?.msgType !== MessageType.MsgAppend || range === undefined || this.#tries >= TRIES_MAX) return false;
    const end = regionAt(range.start)?.region.endKey;
    if (end === undefined) return false;
    const isCovered = endsNoLater(range.end, end);
    if (!isCovered) return false;
    this.#tries++;
    this.append = message;
    return true;
  }
}

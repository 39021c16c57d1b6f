/**
 * Classifies a message from another store: which peer it is for, whether the sender or the receiver is stale, and
 * whether to create a peer. This module only decides, and the store acts.
 *
 * The log determines a region's members at confVer c. A sender that is not a member at c and has a lower confVer was
 * therefore removed, and can be notified. A sender with confVer 0 is uninitialized and is never considered removed.
 */
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import type { RaftMessage } from '@tessera/proto/raft_serverpb';
import { MessageType } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';
import type { Tombstone } from '../region/local-state.ts';
import { confVer, isInitialized, peerById } from '../region/region.ts';

export type Verdict =
  | { readonly kind: 'step'; readonly peer: Peer }
  | { readonly kind: 'create'; readonly peerId: number }
  /** The local peer is stale and must be destroyed. A member on this store at a later confVer is a different peer. */
  | { readonly kind: 'destroy'; readonly peer: Peer; readonly confVer: number }
  /** Notify the sender that it was removed as of `region`. */
  | { readonly kind: 'sender-removed'; readonly sender: MetaPeer; readonly region: Region }
  /** Notify the sender that its region was merged into `target`. */
  | { readonly kind: 'sender-merged'; readonly sender: MetaPeer; readonly region: Region; readonly target: Region }
  | { readonly kind: 'drop' };

const DROP: Verdict = { kind: 'drop' };

/** `tombstone` is the region's tombstone on this store, if it has one. */
export function classify(
  message: RaftMessage,
  storeId: number,
  peer: Peer | undefined,
  tombstone: Tombstone | undefined,
): Verdict {
  const { fromPeer, toPeer, regionEpoch } = message;
  if (fromPeer === undefined || toPeer === undefined || toPeer.storeId !== storeId) return DROP;
  // Raft reserves the id 0 for "no peer".
  if (fromPeer.id === 0 || toPeer.id === 0) return DROP;
  const sentConfVer = regionEpoch?.confVer ?? 0;
  if (message.isTombstone) {
    const stale = peer !== undefined && peer.peerId === toPeer.id && sentConfVer > confVer(peer.region);
    return stale ? { kind: 'destroy', peer, confVer: sentConfVer - 1 } : DROP;
  }
  const known = peer?.region ?? tombstone?.region;
  // A tombstone that was not created by an applied entry has no member list.
  if (known !== undefined && isInitialized(known) && sentConfVer > 0 && sentConfVer < confVer(known)) {
    if (peerById(known, fromPeer.id) === undefined) return { kind: 'sender-removed', sender: fromPeer, region: known };
  }
  if (peer === undefined && tombstone?.mergedInto !== undefined) {
    // The region no longer exists. Its remaining peers must not wait forever, but they cannot simply be destroyed
    // either, because their local target may need them.
    return { kind: 'sender-merged', sender: fromPeer, region: tombstone.region, target: tombstone.mergedInto };
  }
  if (peer !== undefined) {
    if (toPeer.id === peer.peerId) return { kind: 'step', peer };
    // Peer ids only increase. A higher id belongs to a successor of the local peer, which was therefore removed.
    const newer = toPeer.id > peer.peerId && sentConfVer > confVer(peer.region);
    return newer ? { kind: 'destroy', peer, confVer: sentConfVer - 1 } : DROP;
  }
  if (tombstone !== undefined && sentConfVer <= confVer(tombstone.region)) return DROP;
  return opensPeer(message.message?.msgType) ? { kind: 'create', peerId: toPeer.id } : DROP;
}

function opensPeer(msgType: number | undefined): boolean {
  return (
    msgType === MessageType.MsgRequestVote ||
    msgType === MessageType.MsgRequestPreVote ||
    msgType === MessageType.MsgAppend ||
    msgType === MessageType.MsgHeartbeat
  );
}

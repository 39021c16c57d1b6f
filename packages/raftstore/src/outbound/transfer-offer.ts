/** The messages of TiKV's leader transfer handshake, which `leader-transfer.ts` describes. */
import { EMPTY_BYTES } from '@tessera/base';
import { PeerRole } from '@tessera/proto/metapb';
import { Message, MessageType } from '@tessera/raft';
import type { Peer } from '../peer/peer.ts';
import { peerById } from '../region/region.ts';
import type { Outbox } from './outbox.ts';

interface SendingStore {
  readonly outbox: Outbox;
  schedule(): void;
}

/** The context of the acknowledgement of a TransferLeader command (`TransferLeaderContext::CommandReply`). */
const COMMAND_REPLY = Uint8Array.of(1);

/**
 * Tells the leader that this peer is ready, unless the peer may not lead. `isReply` is true when the peer has applied a
 * TransferLeader command, and false when it has received an offer.
 */
export function acceptTransfer(store: SendingStore, peer: Peer, isReply: boolean): void {
  const { raft, region, peerId } = peer;
  // To replace a leader, PD transfers its leadership to the incoming voter while the configuration is joint.
  const role = peerById(region, peerId)?.role;
  const mayLead = (role === PeerRole.Voter || role === PeerRole.IncomingVoter) && peer.halted === undefined;
  if (peer.isLeader || raft.leader === 0 || peer.installing || !mayLead) return;
  const acknowledgement = handshakeMessage(peer, raft.leader);
  acknowledgement.index = peer.applied;
  acknowledgement.context = isReply ? COMMAND_REPLY : EMPTY_BYTES;
  store.outbox.add(peer, acknowledgement);
  store.schedule();
}

/** An offer, or the start of an acknowledgement. */
export function handshakeMessage(peer: Peer, to: number): Message {
  const message = new Message();
  message.msgType = MessageType.MsgTransferLeader;
  message.from = peer.peerId;
  message.to = to;
  message.logTerm = peer.term;
  return message;
}

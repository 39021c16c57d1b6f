/**
 * Leader transfer. Between Tessera stores, the leader sends MsgTimeoutNow as soon as the target has the whole log.
 * With a TiKV peer on either side, the transfer follows TiKV's handshake:
 *
 *   leader                                           target
 *     |  MsgTransferLeader (offer)  ------------------>  |
 *     |  <-------  MsgTransferLeader (applied index)     |
 *     |  MsgTimeoutNow  ------------------------------>  |  campaigns
 *
 * A TiKV peer ignores MsgTimeoutNow until it has applied the last configuration change, and the leader accepts no
 * writes until the transfer times out. The applied index in the acknowledgement rules this out. If the target is not
 * ready, nothing happens, and PD repeats its operator.
 *
 * A TiKV leader that has in-memory pessimistic locks proposes them after the acknowledgement, followed by a
 * TransferLeader command. The target acknowledges again when it has applied that command.
 */
import type { Peer as MetaPeer } from '@tessera/proto/metapb';
import { type Message, MessageType } from '@tessera/raft';
import type { WriteListener } from '@tessera/storage';
import type { Outbox } from '../outbound/outbox.ts';
import { acceptTransfer, handshakeMessage } from '../outbound/transfer-offer.ts';
import type { Peer } from '../peer/peer.ts';
import { peerById } from '../region/region.ts';
import type { DiskSpace } from '../store/disk-space.ts';
import { transferFlaw } from './admin-check.ts';
import type { ReportingStore } from './region-stats.ts';

export interface TransferringStore extends ReportingStore {
  readonly outbox: Outbox;
  readonly space: DiskSpace;
}

const IGNORE_RESULT: WriteListener = { written: () => {} };

/** Starts to transfer the leadership of `peer` to `target`, which has passed {@link transferFlaw}. */
export function beginTransfer(store: TransferringStore, peer: Peer, target: MetaPeer): void {
  if (store.remoteStores.kindOf(target.storeId) !== 'tikv') {
    transfer(store, peer, target.id);
    return;
  }
  // The target can only apply the last configuration change when it knows that the change is committed.
  peer.raft.announceCommit();
  store.outbox.add(peer, handshakeMessage(peer, target.id));
}

/** Proposes the pessimistic locks that are only in the leader's memory, then tells the successor to campaign. */
function transfer(store: TransferringStore, peer: Peer, to: number): void {
  const nowMs = store.nowMs();
  const batch = store.observer.beforeTransfer?.(peer.region.id);
  if (batch !== undefined) peer.write(batch, IGNORE_RESULT, nowMs);
  peer.flush(nowMs);
  peer.raft.transferLeader(to);
}

/** Handles an offer or an acknowledgement. Returns false for any other message, which raft must step. */
export function stepTransferHandshake(store: TransferringStore, peer: Peer, message: Message): boolean {
  // Handshake messages have term 0 and carry the sender's term in `logTerm`.
  if (message.msgType !== MessageType.MsgTransferLeader || message.term !== 0) return false;
  if (message.logTerm !== peer.term) return true;
  if (peer.isLeader) onAcknowledged(store, peer, message);
  else if (message.from === peer.raft.leader) acceptTransfer(store, peer, false);
  return true;
}

function onAcknowledged(store: TransferringStore, peer: Peer, { from, index: applied }: Message): void {
  if (applied < peer.raft.lastConfChangeIndex || peer.raft.transferee !== 0) return;
  // The region may have changed since the offer.
  if (peer.merging || peer.forced || peer.region.isInFlashback) return;
  if (transferFlaw(store, peer, peerById(peer.region, from)) !== undefined) return;
  transfer(store, peer, from);
  store.activate(peer);
}
